package io.github.sessnode.internal.codec;

import java.nio.charset.StandardCharsets;

/**
 * A List request: for ids, or with a {@link Consume} or a {@link Listen} as its extension.
 *
 * @param extension null if ids are wanted
 */
public record SlotList(int slot, String application, String principal, byte[] after, int moreSlots, byte[] prefix, Extension extension)
        implements ListRequest {
    /** The most ids in a reply that covers a slot only in part, and in a check. */
    public static final int IDS_MAX = 1000;

    // No id begins like this, so a node that takes an extension for a plain list finds nothing.
    private static final byte[] NO_PREFIX = {0, -1, -1, -1};

    /** A record that follows the fields of the list. */
    public interface Extension {
        /** Returns its flag in the field more. */
        int flag();

        /** See {@link Request#waits}. */
        boolean waits();

        /** Writes the fields of the record. */
        void write(Writer out);
    }

    public static SlotList ofPrincipal(int slot, String application, String principal, String after, int moreSlots) {
        return new SlotList(slot, application, principal, after.getBytes(StandardCharsets.UTF_8), moreSlots, new byte[0], null);
    }

    public static SlotList of(int slot, String application, Extension extension) {
        return new SlotList(slot, application, "", NO_PREFIX, 0, NO_PREFIX, extension);
    }

    @Override
    public int slot(int slots) {
        return slot % slots; // a cluster that was bootstrapped again may have fewer
    }

    @Override
    public boolean waits() {
        return extension != null && extension.waits();
    }

    @Override
    public void write(Writer out, Envelope envelope) {
        out.uvarint(slot).text(application).text(principal).bytes(after).uvarint(envelope.notAfterMillis()).uvarint(moreSlots);
        if (extension != null) {
            int fields = out.bytes(prefix).u8(extension.flag()).beginRecord();
            extension.write(out);
            out.endRecord(fields);
        }
    }

    /** Names the request in errors, without the session ids in it. */
    @Override
    public String toString() {
        return (extension == null ? "list" : extension instanceof Consume ? "consume" : "listen") + " at slot " + slot;
    }
}
