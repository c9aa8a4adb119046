package io.github.sessnode.tomcat;

import io.github.sessnode.internal.attributes.Attributes;
import jakarta.servlet.http.HttpSessionActivationListener;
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
    /** The activation listeners that need no sessionDidActivate any more, by name. */
    private final Map<String, Object> active = new ConcurrentHashMap<>(0);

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
        String name = (String) key;
        Object value = attributes.get(name);
        if (value instanceof HttpSessionActivationListener listener && active.put(name, value) != value) {
            session.didActivate(listener);
        }
        return value;
    }

    @Override
    public Object put(String name, Object value) {
        Object old = readable(name);
        active.compute(name, (key, before) -> value instanceof HttpSessionActivationListener ? value : null);
        if (session.staysLocal(name, value)) {
            attributes.setLocal(name, value);
            localNames.add(name);
        } else {
            attributes.set(name, value);
            localNames.remove(name);
        }
        return old;
    }

    @Override
    public Object remove(Object key) {
        String name = (String) key;
        Object old = readable(name);
        attributes.remove(name);
        localNames.remove(name);
        active.remove(name);
        return old;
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
            return get(name);
        } catch (IllegalStateException unreadable) {
            return null;
        }
    }
}
