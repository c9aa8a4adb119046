package io.github.sessnode.internal.attributes;

import java.lang.reflect.Proxy;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** Collects the classes that a deserialization filter is asked about, and logs a filter that allows exactly those. */
public final class ClassLog {
    private static final int CLASSES_MAX = 2000;
    // The names of generated classes differ between JVMs after these prefixes.
    private static final Pattern PROXY = Pattern.compile("(jdk\\.proxy|\\$Proxy).*");
    private static final Pattern GENERATED = Pattern.compile("(\\$\\$[A-Za-z]*|\\$HibernateProxy|\\$ByteBuddy).*");

    private final Set<String> patterns = new ConcurrentSkipListSet<>();
    private final AtomicBoolean grown = new AtomicBoolean();
    private final Consumer<String> log;

    public ClassLog(Consumer<String> log) {
        this.log = log;
    }

    /** Notes a class. As in the JDK's filters, an array stands for the class of its elements. */
    void add(Class<?> type) {
        if (type.isArray()) {
            add(type.getComponentType());
        } else if (!type.isPrimitive() && patterns.size() < CLASSES_MAX
                && patterns.add((Proxy.isProxyClass(type) ? PROXY : GENERATED).matcher(type.getName()).replaceFirst("$1*"))) {
            grown.set(true);
        }
    }

    /** Logs the whole filter if it has grown. */
    void flush() {
        if (grown.getAndSet(false)) {
            log.accept((patterns.size() < CLASSES_MAX ? "" : "further classes are left out, so allow whole packages; ")
                    + "the sessions so far need this deserialization filter: " + String.join(";", patterns) + ";!*");
        }
    }
}
