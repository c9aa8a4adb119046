package io.github.sessnode.internal.codec;

/** A request whose record is a List. That includes Consume and Listen. */
public interface ListRequest extends Request {
    @Override
    default int flag() {
        return 1 << 3;
    }
}
