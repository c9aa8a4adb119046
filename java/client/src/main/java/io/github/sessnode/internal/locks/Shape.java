package io.github.sessnode.internal.locks;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The types of the mutable objects that make up a value. Code that uses none of them cannot change the value.
 *
 * @param types the names of their classes, superclasses and interfaces
 * @param isBare whether the value itself has a library's class, as a map has, so that code can change it without naming an own type
 * @param guarded the names of the volatile fields and synchronized methods of the application's classes among them
 */
public record Shape(Set<String> types, boolean isBare, Set<String> guarded) {
    /** This stands for all types of arrays. */
    static final String ARRAY = "[]";

    private static final ClassValue<List<String>> GUARDED = new ClassValue<>() {
        @Override
        protected List<String> computeValue(Class<?> type) {
            if (!Packages.isOfApplication(type.getName())) {
                return List.of();
            }
            try {
                Stream<Field> fields = Arrays.stream(type.getDeclaredFields()).filter(field -> Modifier.isVolatile(field.getModifiers()));
                Stream<Method> methods = Arrays.stream(type.getDeclaredMethods())
                        .filter(method -> Modifier.isSynchronized(method.getModifiers()));
                return Stream.concat(fields.map(Field::getName), methods.map(Method::getName)).toList();
            } catch (LinkageError e) {
                return List.of(); // Some member names a library that the application lacks.
            }
        }
    };

    public static Shape of(Object value, List<Object> parts) {
        boolean isBare = value.getClass().isArray() || !Packages.isOfApplication(value.getClass().getName());
        Shape shape = new Shape(new HashSet<>(), isBare, new HashSet<>());
        shape.add(value.getClass());
        parts.forEach(part -> shape.add(part.getClass()));
        return shape;
    }

    /** Reports whether other threads can read what a field or a method of the value writes, without any further lock. */
    boolean guards(String owner, String member) {
        return owner.startsWith("java.util.concurrent.atomic.") || hasOwn(owner) && guarded.contains(member);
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

    private void add(Class<?> type) {
        if (type != null && type != Object.class && types.add(type.isArray() ? ARRAY : type.getName())) {
            guarded.addAll(GUARDED.get(type));
            add(type.getSuperclass());
            Arrays.stream(type.getInterfaces()).forEach(this::add);
        }
    }
}
