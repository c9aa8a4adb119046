package io.github.sessnode.tomcat;

import io.github.sessnode.internal.attributes.Attributes;
import java.util.AbstractMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/** Takes the place of the map in StandardSession, so that Tomcat's own code checks arguments and calls listeners. */
final class AttributeMap extends AbstractMap<String, Object> implements ConcurrentMap<String, Object> {
    private final SessnodeSession session;
    private final Attributes attributes;
    private final Set<String> localNames = ConcurrentHashMap.newKeySet(0);

    AttributeMap(SessnodeSession session, Attributes attributes) {
        this.session = session;
        this.attributes = attributes;
    }

    /** Returns the names of the attributes that stay in this JVM. */
    Set<String> localNames() {
        return localNames;
    }

    @Override
    public Object get(Object key) {
        return attributes.get(RequestScope.holderOf(session), (String) key);
    }

    @Override
    public Object put(String name, Object value) {
        readable(name); // Listeners get the old value as an object.
        if (session.staysLocal(name, value)) {
            localNames.add(name);
            return attributes.setLocal(name, value);
        }
        localNames.remove(name);
        return attributes.set(RequestScope.holderOf(session), name, value);
    }

    @Override
    public Object remove(Object key) {
        String name = (String) key;
        readable(name);
        session.stored.unserializable.remove(name);
        localNames.remove(name);
        return attributes.set(RequestScope.holderOf(session), name, null);
    }

    @Override
    public Set<String> keySet() {
        return attributes.names();
    }

    @Override
    public Set<Entry<String, Object>> entrySet() {
        Map<String, Object> all = new HashMap<>();
        keySet().forEach(name -> all.compute(name, (key, none) -> readable(key)));
        return Map.copyOf(all).entrySet();
    }

    @Override
    public Object putIfAbsent(String name, Object value) {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean remove(Object name, Object value) {
        throw new UnsupportedOperationException();
    }

    @Override
    public boolean replace(String name, Object old, Object value) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Object replace(String name, Object value) {
        throw new UnsupportedOperationException();
    }

    /** Returns null for an unreadable value under any policy, because setting or removing it is the remedy. */
    Object readable(String name) {
        try {
            return attributes.inspect(name);
        } catch (IllegalStateException unreadable) {
            return null;
        }
    }
}
