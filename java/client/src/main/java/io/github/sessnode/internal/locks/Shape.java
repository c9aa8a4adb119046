package io.github.sessnode.internal.locks;

import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The types of the mutable objects that make up a value. Code that uses none of them cannot change the value.
 *
 * @param types the names of their classes, superclasses and interfaces
 * @param isBare whether the value itself has a library's class, as a map has, so that code can change it without naming an own type
 * @param guardsItself whether it has a volatile field, an atomic variable or a synchronized method, so that readers need no other lock
 */
public record Shape(Set<String> types, boolean isBare, boolean guardsItself) {
    /** This stands for all types of arrays. */
    static final String ARRAY = "[]";

    private static final ClassValue<Boolean> GUARDS_ITSELF = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            if (!Packages.isOfApplication(type.getName())) {
                return type.getPackageName().equals("java.util.concurrent.atomic");
            }
            try {
                return Arrays.stream(type.getDeclaredFields()).anyMatch(field -> Modifier.isVolatile(field.getModifiers()))
                        || Arrays.stream(type.getDeclaredMethods()).anyMatch(method -> Modifier.isSynchronized(method.getModifiers()))
                        || get(type.getSuperclass());
            } catch (LinkageError e) {
                return false; // Some member names a library that the application lacks.
            }
        }
    };

    public static Shape of(Object value, List<Object> parts) {
        Set<String> types = new HashSet<>();
        add(value.getClass(), types);
        parts.forEach(part -> add(part.getClass(), types));
        return new Shape(types, value.getClass().isArray() || !Packages.isOfApplication(value.getClass().getName()),
                parts.stream().anyMatch(part -> GUARDS_ITSELF.get(part.getClass())));
    }

    /** Reports whether a type is one of the application's, and part of the value. */
    boolean hasOwn(String type) {
        return types.contains(type) && !type.equals(ARRAY) && Packages.isOfApplication(type);
    }

    boolean hasOwnIn(String descriptor) {
        return types.stream().anyMatch(type -> hasOwn(type) && descriptor.contains(descriptorOf(type)));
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
