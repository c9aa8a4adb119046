package io.github.sessnode.internal.codec;

import io.github.sessnode.SessnodeException;

/** A node sent bytes that do not follow the protocol. */
public final class MalformedException extends SessnodeException {
    private static final long serialVersionUID = 1;

    public MalformedException(String what) {
        super("malformed message from a node: " + what, null);
    }
}
