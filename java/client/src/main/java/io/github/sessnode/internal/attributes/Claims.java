package io.github.sessnode.internal.attributes;

import io.github.sessnode.internal.attributes.Entry.Held;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Knows which requests and jobs have the mutable objects of one session. The monitor of the {@link Attributes} guards it. */
final class Claims {
    /** A job never says when it is done with an object, so only the last threads that got it are remembered. */
    private static final int JOBS_MAX = 8;

    private final List<Holder> holders = new ArrayList<>(2);
    private final Object token = new Object();

    /** Notes that a request has an entry's object. It returns the claim if that is new, or else null. */
    Claim handOut(Holder holder, Entry entry) {
        Held held = entry.held;
        Claim known = holder.claimOf(entry, held.value);
        if (known != null && known.held == held) {
            return null;
        }
        held.handouts++;
        if (!holders.contains(holder)) {
            holders.add(holder);
        }
        return holder.claim(entry, held);
    }

    /** Reports whether another request or a job may be using the object of a request's claim. */
    boolean isShared(Entry entry, Claim claim) {
        for (Holder other : holders) {
            if (other != claim.holder && !other.finished && other.claimOf(entry, claim.held.value) != null) {
                return true;
            }
        }
        return claim.held.lent && claim.held.jobs.stream().anyMatch(Claim::isWorthALook);
    }

    /** Reports whether another request has an object, even if that request is already committing. */
    boolean hasOther(Holder asker, Entry entry, Held held) {
        return hasOtherThan(asker) && holders.stream().filter(other -> other != asker).map(other -> other.claimOf(entry, held.value))
                .anyMatch(claim -> claim != null && !claim.isPending);
    }

    /** Notes that this thread has an object outside any request. It returns the claim if that is new and a request runs, or else null. */
    Claim lend(Held held) {
        Task task = Task.begin(token);
        if (task.method().isEmpty() || held.jobs.stream().anyMatch(job -> job.renew(task))) {
            return null;
        }
        Claim claim = new Claim(new Holder(), held, task);
        held.jobs = Stream.concat(Stream.of(claim), held.jobs.stream()).limit(JOBS_MAX).toList();
        return holders.isEmpty() ? null : claim;
    }

    void release(Holder holder) {
        holders.remove(holder);
    }

    /** Reports whether another request than the given one, which may be null, has any object. */
    boolean hasOtherThan(Holder holder) {
        return holders.size() > (holders.contains(holder) ? 1 : 0);
    }

    boolean isUsed(Entry entry) {
        return holders.stream().anyMatch(holder -> holder.parts.containsKey(entry));
    }

    /** Returns the record of an object that some request has, or null. */
    Held recordOf(Entry entry, Object value) {
        for (Holder holder : holders) {
            Claim claim = holder.claimOf(entry, value);
            if (claim != null) {
                return claim.held;
            }
        }
        return null;
    }

    /** Returns the claims on an object of the other requests that run the application's code. */
    List<Claim> ofRequests(Holder asker, Entry entry, Held held) {
        if (!hasOtherThan(asker)) {
            return List.of();
        }
        return holders.stream().filter(other -> other != asker && other.isRunning())
                .flatMap(other -> Stream.ofNullable(other.claimOf(entry, held.value))).toList();
    }
}
