package io.github.sessnode.internal.codec;

/** The contents of a Request frame. Every retry sends the same bytes. */
public interface Request {
    /** The type of the frame. */
    int FRAME_TYPE = 64;

    /** Returns the frame's flag for this kind of request. */
    int flag();

    /** Returns the slot whose primary executes the request, in a cluster with so many slots. */
    int slot(int slots);

    /** Reports whether the primary may hold its reply back for up to 200 ms, as for a lock or for a Listen that waits for notices. */
    default boolean waits() {
        return false;
    }

    /** Writes the fields of the request's record. */
    void write(Writer out, Envelope envelope);

    /** Returns the whole frame. */
    default Writer frame(long token, Envelope envelope) {
        Writer out = new Writer(192).uvarint(FRAME_TYPE);
        int payload = out.beginRecord();
        int fields = out.uvarint(token).u8(0).u8(flag()).beginRecord();
        write(out, envelope);
        return out.endRecord(fields).endRecord(payload);
    }

    /** What the client adds to a request: a fresh request id, which is client and number, and the end of its timeout. */
    record Envelope(long client, long number, long notAfterMillis) {
    }
}
