package io.github.sessnode.internal.attributes;

import java.io.IOException;

/** The serialized form of a value is larger than any commit. */
public final class TooLargeException extends IOException {
    private static final long serialVersionUID = 1;

    TooLargeException(int bytesMax) {
        super("the value has more than " + bytesMax + " bytes; store less in it");
    }
}
