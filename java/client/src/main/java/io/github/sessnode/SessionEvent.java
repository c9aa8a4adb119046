package io.github.sessnode;

import java.time.Instant;
import java.util.Map;

/** What a {@link ConsumerGroup} is told about a session. It is immutable, and only this library implements it. */
public interface SessionEvent {
    /** What happened. */
    enum Kind {
        /** The session had its first commit. */
        CREATED,
        /** The session got a new id. */
        RENEWED,
        /** The session was logged out. */
        DESTROYED,
        /** The idle timeout or the deadline has passed. */
        EXPIRED,
        /** Stands for events that the group will not get; see {@link SessionEvent#cause}. Every group gets this kind. */
        DROPPED
    }

    /** Why a session has ended. */
    enum Reason {
        /** The event is no end, or the node did not record why. */
        UNKNOWN,
        /** The application destroyed the session. */
        LOGOUT,
        /** An operator destroyed the session. */
        OPERATOR,
        /** The session was not used for its idle timeout. */
        IDLE_TIMEOUT,
        /** The session reached its deadline. */
        LIFETIME,
        /** The user or the device was logged out; see {@link User}. */
        REVOKED,
        /** The session made room for a new login; see {@link UserLimit}. */
        SESSION_LIMIT
    }

    /** Why events were dropped. */
    enum Cause {
        /** The backlog had no room or time for {@link SessionEvent#count} events. */
        BACKLOG,
        /** One event has used up {@link ConsumerGroup#withAttempts}. The methods about the session describe that event. */
        ATTEMPTS,
        /** The group had vanished, by a restart without disks or by lying idle. Nobody knows how many events it has missed. */
        LOST
    }

    /** Handles events. Calls run in parallel, but an event waits until the earlier ones of its session have been handled. */
    @FunctionalInterface
    interface Handler {
        /** Handles one event. If it throws, the group gets the event again. */
        void handle(SessionEvent event) throws Exception;
    }

    /** Returns an id that is the same in every delivery of the event. Unlike the session's id, it may be logged. */
    String id();

    /** Returns what happened. */
    Kind kind();

    /** Returns the session's id: the new one for {@link Kind#RENEWED}, and the empty text if dropped events have none. */
    String sessionId();

    /** Returns the former id for {@link Kind#RENEWED}, otherwise the empty text. */
    String previousId();

    /** Returns the session's principal, or the empty text. */
    String principal();

    /** Returns the time of the event, by the clock of the session's primary. */
    Instant time();

    /** Returns when the session got its id; for {@link Kind#RENEWED}, the previous one. */
    Instant created();

    /** Returns the session's last use before the event. */
    Instant lastAccessed();

    /** Counts the deliveries of the event from 1. It begins again after a failover, so 1 does not rule out a repeat. */
    int attempt();

    /** Returns the number of lost events for {@link Kind#DROPPED}, or 0 if it is unknown or the kind is another. */
    long count();

    /**
     * Returns the last attributes of a session that has ended, except {@link #principal}. Do not modify the arrays. The map is empty
     * for other kinds, without {@link ConsumerGroup#withContents}, and if {@link #contentsDropped}.
     */
    Map<String, byte[]> contents();

    /** Reports whether the group asks for contents, but they could not be kept for this event. */
    boolean contentsDropped();

    /** Returns why the session has ended. */
    default Reason reason() {
        return Reason.UNKNOWN;
    }

    /** Returns the session's {@link Device#label}, or the empty text. */
    default String label() {
        return "";
    }

    /** Returns the session's {@link Device#handle}, or the empty text if it has no user. */
    default String handle() {
        return "";
    }

    /** Returns the cause for {@link Kind#DROPPED}, otherwise null. */
    default Cause cause() {
        return kind() == Kind.DROPPED ? Cause.BACKLOG : null;
    }

    /** Returns the kind of the event that was given up for {@link Cause#ATTEMPTS}, otherwise null. */
    default Kind givenUpKind() {
        return null;
    }

    /** Returns the id of the event that was given up for {@link Cause#ATTEMPTS}, otherwise the empty text. */
    default String givenUpId() {
        return "";
    }
}
