package io.github.sessnode;

/** One attribute of a {@link SessionVersion}. Its value has changed only if its stamp has. */
public final class Attribute {
    private final String name;
    private final Stamp stamp;
    private final byte[] value;
    private final long hash;

    Attribute(String name, Stamp stamp, byte[] value, long hash) {
        this.name = name;
        this.stamp = stamp;
        this.value = value;
        this.hash = hash;
    }

    /** Returns the name. Names that begin with {@code sessnode:} are reserved. */
    public String name() {
        return name;
    }

    /** Returns the stamp of the commit that set the value. */
    public Stamp stamp() {
        return stamp;
    }

    /** Returns the value. Versions share the array, so do not modify it. */
    public byte[] value() {
        return value;
    }

    /** Returns this attribute's term of the session's digest. */
    long hash() {
        return hash;
    }
}
