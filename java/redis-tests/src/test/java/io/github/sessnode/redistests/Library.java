package io.github.sessnode.redistests;

/** A session library with its settings. Each has a database of its own. */
enum Library {
    SPRING(""),
    SPRING_INDEXED(""),
    /** With the expiration store that docs/guide/redis-libraries.md recommends. */
    SPRING_INDEXED_WITHOUT_MINUTE_SETS(""),
    REDISSON(""),
    REDISSON_AFTER_REQUEST("updateMode=AFTER_REQUEST"),
    REDISSON_BROADCAST("broadcastSessionEvents=true"),
    REDISSON_MEMORY("broadcastSessionEvents=true readMode=MEMORY"),
    REDISSON_MEMORY_AFTER_REQUEST("broadcastSessionEvents=true readMode=MEMORY updateMode=AFTER_REQUEST");

    /** The attributes of Tomcat's Manager element, separated by spaces. */
    final String attributes;

    Library(String attributes) {
        this.attributes = attributes;
    }

    int database() {
        return ordinal();
    }

    boolean isRedisson() {
        return name().startsWith("REDISSON");
    }

    boolean broadcastsEvents() {
        return attributes.contains("broadcastSessionEvents");
    }

    /** Whether a server answers from its own copy, which learns of other servers' changes a moment later. */
    boolean readsFromMemory() {
        return attributes.contains("MEMORY");
    }
}
