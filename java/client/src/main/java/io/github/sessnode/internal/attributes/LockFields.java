package io.github.sessnode.internal.attributes;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;

/** Looks for {@code java.util.concurrent} locks that serialization does not show, in the fields of the application's classes. */
final class LockFields {
    static final String JSP_PACKAGE = "org.apache.jsp.";

    /** Matches the type of a lock, and of an array or collection of locks. */
    private static final Pattern LOCK_TYPE = Pattern.compile("java\\.util\\.concurrent\\.locks\\.\\w*Lock\\b");
    /** The locks of these packages do not guard an application's objects. */
    private static final List<String> LIBRARIES = List.of("java.", "javax.", "jakarta.", "jdk.", "sun.", "com.sun.", "org.apache.",
            "org.jboss.", "org.springframework.", "io.github.sessnode.internal.");

    private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            List<Field> fields = new ArrayList<>();
            try {
                for (Class<?> owner = type; owner != null && isOfApplication(owner.getName()); owner = owner.getSuperclass()) {
                    Arrays.stream(owner.getDeclaredFields())
                            .filter(field -> LOCK_TYPE.matcher(field.getGenericType().getTypeName()).find()).forEach(fields::add);
                }
            } catch (LinkageError | TypeNotPresentException e) {
                return fields; // The type of some field is in a library that the application lacks.
            }
            return fields;
        }
    };

    private LockFields() {
    }

    /** Reports whether another thread holds the lock in a field of an object, which may be static or transient. */
    static boolean isAnyTaken(Object object) {
        return FIELDS.get(object.getClass()).stream().anyMatch(field -> Locks.isTaken(read(field, object)));
    }

    /** Reports whether another thread holds a lock of a class. Only a static lock can be examined, so the caller decides about others. */
    static boolean isAnyTaken(String className, ClassLoader loader, boolean assumeHeld) {
        return fieldsOf(className, loader).stream()
                .anyMatch(field -> isOneStaticLock(field) ? Locks.isTaken(read(field, null)) : assumeHeld);
    }

    /** Reports whether a name or descriptor from a class file contains the type of a lock. */
    static boolean namesLock(String descriptor) {
        return LOCK_TYPE.matcher(descriptor.replace('/', '.')).find();
    }

    static boolean isOfApplication(String className) {
        return className.startsWith(JSP_PACKAGE) || LIBRARIES.stream().noneMatch(className::startsWith);
    }

    private static boolean isOneStaticLock(Field field) {
        return Modifier.isStatic(field.getModifiers()) && LOCK_TYPE.matcher(field.getType().getName()).matches();
    }

    /** Returns the fields with locks of a class, and of the classes that enclose it. */
    private static List<Field> fieldsOf(String className, ClassLoader loader) {
        List<Field> fields = new ArrayList<>();
        try {
            for (Class<?> type = Class.forName(className, false, loader); type != null; type = type.getEnclosingClass()) {
                fields.addAll(FIELDS.get(type));
            }
        } catch (ClassNotFoundException | LinkageError e) {
            return fields; // Lambdas and JSPs have classes that the application's loader does not know.
        }
        return fields;
    }

    /** Returns the value of a field, or null if its module is closed. */
    private static Object read(Field field, Object object) {
        try {
            return field.trySetAccessible() ? field.get(object) : null;
        } catch (IllegalAccessException e) {
            return null;
        }
    }
}
