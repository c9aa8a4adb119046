package io.github.sessnode.internal.locks;

import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The types of the mutable objects that make up a value. Code that uses none of them cannot change the value.
 *
 * @param types the names of their classes, superclasses and interfaces
 * @param isBare whether the value itself has a library's class, as a map has, so that code can change it without naming an own type
 */
public record Shape(Set<String> types, boolean isBare) {
    /** This stands for all types of arrays. */
    static final String ARRAY = "[]";

    public static Shape of(Object value, List<Object> parts) {
        Set<String> types = new HashSet<>();
        add(value.getClass(), types);
        parts.forEach(part -> add(part.getClass(), types));
        return new Shape(types, value.getClass().isArray() || !Packages.isOfApplication(value.getClass().getName()));
    }

    /** Reports whether a type is one of the application's, and part of the value. */
    boolean hasOwn(String type) {
        return types.contains(type) && !type.equals(ARRAY) && Packages.isOfApplication(type);
    }

    /** Reports whether the descriptor of a method or a field names one of the types. */
    boolean isNamedIn(String descriptor) {
        return types.stream().anyMatch(type -> descriptor.contains(descriptorOf(type)));
    }

    static String descriptorOf(String type) {
        return type.equals(ARRAY) ? "[" : "L" + type.replace('.', '/') + ";";
    }

    private static void add(Class<?> type, Set<String> types) {
        if (type != null && type != Object.class && types.add(type.isArray() ? ARRAY : type.getName())) {
            add(type.getSuperclass(), types);
            Arrays.stream(type.getInterfaces()).forEach(each -> add(each, types));
        }
    }
}
