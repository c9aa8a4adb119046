package io.github.sessnode.internal.events;

import io.github.sessnode.SessnodeException;
import io.github.sessnode.UnavailableException;
import io.github.sessnode.internal.cluster.Cluster;
import io.github.sessnode.internal.cluster.Layout;
import io.github.sessnode.internal.codec.Reply;
import io.github.sessnode.internal.codec.SlotList;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** Lists the sessions of a principal. A node answers for all its slots that fit one reply, so it usually takes one request a node. */
public final class Listing {
    private static final int REQUESTS_MAX = 64; // at once
    private static final String FORMER = "former:"; // begins the ids of the copies that the Go middleware leaves at a login

    private Listing() {
    }

    /** Returns the sorted ids when every slot has answered. */
    public static List<String> sessionsOf(Cluster cluster, String principal) {
        Layout layout = cluster.layout();
        int slots = layout.slots();
        BitSet left = new BitSet();
        left.set(0, slots);
        Set<String> ids = new TreeSet<>(); // a slot may be answered twice if its primary changes
        while (!left.isEmpty()) {
            List<SlotList> requests = new ArrayList<>();
            Set<Long> asked = new HashSet<>();
            for (int slot = left.nextSetBit(0); slot >= 0 && requests.size() < REQUESTS_MAX; slot = left.nextSetBit(slot + 1)) {
                if (asked.add(layout.primary(slot))) {
                    requests.add(SlotList.ofPrincipal(slot, cluster.application(), principal, "", slots - 1 - slot));
                }
            }
            List<CompletableFuture<Reply>> replies = requests.stream().map(cluster::callAsync).toList();
            for (int i = 0; i < requests.size(); i++) {
                SlotList request = requests.get(i);
                Reply reply = await(replies.get(i));
                ids.addAll(reply.ids());
                while (reply.slots().length == 0 && reply.ids().size() >= SlotList.IDS_MAX) {
                    String last = reply.ids().get(reply.ids().size() - 1);
                    reply = cluster.call(SlotList.ofPrincipal(request.slot(), cluster.application(), principal, last, request.moreSlots()));
                    ids.addAll(reply.ids());
                }
                left.clear(request.slot());
                left.andNot(Loop.slotsOf(reply, slots));
            }
        }
        return ids.stream().filter(id -> !id.startsWith(FORMER)).toList();
    }

    private static Reply await(CompletableFuture<Reply> reply) {
        try {
            return reply.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof SessnodeException known ? known : new SessnodeException(e.getMessage(), e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new UnavailableException("the list of sessions was interrupted", false, e);
        }
    }
}
