package io.github.sessnode.internal.codec;

/** An AdminRequest with the command {@code user}. Any node can run it, and the user's name only spreads the load. */
public record UserRequest(String operation, String user, String argument) implements Request {
    static final int ADMIN_FRAME_TYPE = 68;

    /** Returns no flag, because this frame has none. */
    @Override
    public int flag() {
        return 0;
    }

    @Override
    public int slot(int slots) {
        return Ids.slotOf(user, slots);
    }

    @Override
    public void write(Writer out, Envelope envelope) {
        String members = argument.substring(1); // The argument is an object that has members.
        out.text("user").text("{\"not_after\":" + envelope.notAfterMillis() + "," + members);
    }

    @Override
    public Writer frame(long token, Envelope envelope) {
        Writer out = new Writer().uvarint(ADMIN_FRAME_TYPE);
        int payload = out.beginRecord();
        write(out.uvarint(token), envelope);
        return out.endRecord(payload);
    }

    /** Leaves out the user's name and the session ids. */
    @Override
    public String toString() {
        return "user command " + operation;
    }
}
