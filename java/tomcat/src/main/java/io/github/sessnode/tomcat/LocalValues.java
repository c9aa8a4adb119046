package io.github.sessnode.tomcat;

import io.github.sessnode.internal.attributes.Attributes;
import io.github.sessnode.internal.attributes.Holder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The values of a session that exist only in this JVM. Other servers cannot see them, so the session stores a counter for each name.
 * The counter is odd while some server has such a value, and whoever removes or overwrites the attribute increments it. If two servers
 * change the counters at once, a value may stay bound until the session ends.
 */
final class LocalValues {
    /** An attribute whose name has this prefix belongs to one server, also in a distributable application. */
    static final String PREFIX = "sessnode.local.";

    private static final String WEBSOCKET_PACKAGE = "org.apache.tomcat.websocket.";
    /** For each name, this attribute has the first 8 bytes of the name's version 3 UUID, and a big-endian 64-bit counter. */
    private static final String COUNTERS = "sessnode:tomcat:local";
    /** A further name takes the place of the one that was removed longest ago. If all names have values, it gets no counter. */
    private static final int COUNTERS_MAX = 256;
    private static final int COUNTER_BYTES = 2 * Long.BYTES;
    private static final long UNCOUNTED = Long.MAX_VALUE;

    private final Attributes attributes;
    /** Changes need this object's monitor, which keeps the map in step with the attributes. */
    private final Map<String, Local> values = new ConcurrentHashMap<>(0);

    private record Local(Object value, long counter) {
    }

    LocalValues(Attributes attributes) {
        this.attributes = attributes;
    }

    static boolean isOfWebSockets(Object value) {
        return value.getClass().getName().startsWith(WEBSOCKET_PACKAGE);
    }

    boolean isEmpty() {
        return values.isEmpty();
    }

    /** Reports whether a name has a local value of which other servers know nothing. */
    boolean isPrivate(String name) {
        Local local = values.get(name);
        return local != null && local.counter() == UNCOUNTED;
    }

    /** Sets a local value, and returns the object that it replaces. The local values of other servers stay. */
    synchronized Object setLocal(String name, Object value) {
        boolean isPrivate = name.startsWith(PREFIX) || isOfWebSockets(value);
        values.put(name, new Local(value, isPrivate ? UNCOUNTED : count(name, true)));
        return attributes.setLocal(name, value);
    }

    /** Sets a value for all servers, or with null removes it. It returns the object that it replaces. */
    synchronized Object setShared(Holder holder, String name, Object value) {
        Local local = values.get(name);
        if (local == null || local.value() != value) {
            values.remove(name);
            count(name, false);
        }
        return attributes.set(holder, name, value);
    }

    /** Notes that a value could not be serialized, and reports whether that is news. */
    synchronized boolean notSerialized(String name) {
        Object value = attributes.objects().get(name);
        return value != null && !values.containsKey(name) && values.put(name, new Local(value, count(name, true))) == null;
    }

    /** Notes the values of a commit. One that could not be serialized before is no longer local. */
    synchronized void serialized(Map<String, byte[]> committed) {
        values.keySet().removeIf(name -> committed.get(name) != null);
    }

    /** Removes and returns the values that another server has removed or overwritten. The caller unbinds them. */
    Map<String, Object> takeReplaced() {
        return take(false);
    }

    /** Removes and returns all values, and changes nothing for other servers. The caller unbinds them. */
    Map<String, Object> takeAll() {
        return take(true);
    }

    private synchronized Map<String, Object> take(boolean all) {
        Map<String, Object> objects = attributes.objects();
        Map<Long, Long> counters = counters();
        Map<String, Object> taken = new TreeMap<>();
        values.forEach((name, local) -> {
            if (all || objects.get(name) != local.value() || counters.getOrDefault(hash(name), 0L) > local.counter()) {
                attributes.forget(name, local.value());
                taken.put(name, local.value());
            }
        });
        values.keySet().removeAll(taken.keySet());
        return taken;
    }

    /** Makes the counter of a name say whether it has a local value, and returns the counter. */
    private long count(String name, boolean isLocal) {
        Map<Long, Long> counters = counters();
        long counter = counters.isEmpty() ? 0 : counters.getOrDefault(hash(name), 0L);
        if (isLocal == (counter % 2 == 1)) {
            return counter;
        }
        counters.remove(hash(name)); // The counter that changed last comes last.
        counters.put(hash(name), counter + 1);
        if (counters.size() > COUNTERS_MAX && !forgetOldestRemoved(counters)) {
            return UNCOUNTED;
        }
        ByteBuffer encoded = ByteBuffer.allocate(counters.size() * COUNTER_BYTES);
        counters.forEach((key, value) -> encoded.putLong(key).putLong(value));
        attributes.setReserved(COUNTERS, encoded.array());
        return counter + 1;
    }

    /** Removes the first even counter, and reports whether there was one. A server that has not seen it yet keeps its value. */
    private static boolean forgetOldestRemoved(Map<Long, Long> counters) {
        Iterator<Long> all = counters.values().iterator();
        while (all.hasNext()) {
            if (all.next() % 2 == 0) {
                all.remove();
                return true;
            }
        }
        return false;
    }

    private Map<Long, Long> counters() {
        Map<Long, Long> counters = new LinkedHashMap<>();
        byte[] stored = attributes.getReserved(COUNTERS);
        if (stored != null) {
            ByteBuffer encoded = ByteBuffer.wrap(stored);
            while (encoded.remaining() >= COUNTER_BYTES) {
                counters.put(encoded.getLong(), encoded.getLong());
            }
        }
        return counters;
    }

    private static long hash(String name) {
        return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)).getMostSignificantBits();
    }
}
