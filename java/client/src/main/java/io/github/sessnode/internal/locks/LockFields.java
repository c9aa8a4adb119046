package io.github.sessnode.internal.locks;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;

/** Looks for {@code java.util.concurrent} locks that serialization does not show, in the fields of the application's classes. */
final class LockFields {
    /** Matches the type of a lock, and of an array or collection of locks. */
    private static final Pattern LOCK_TYPE = Pattern.compile("java\\.util\\.concurrent\\.locks\\.\\w*Lock\\b");

    private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            List<Field> fields = new ArrayList<>();
            try {
                for (Class<?> owner = type; owner != null && Packages.isOfApplication(owner.getName()); owner = owner.getSuperclass()) {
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

    /** Reports whether another thread holds the lock in a field of an object, which may be transient. */
    static boolean isAnyTaken(Object object, boolean withStatic) {
        for (Field field : FIELDS.get(object.getClass())) {
            if ((withStatic || !Modifier.isStatic(field.getModifiers())) && Locks.isTakenLock(read(field, object))) {
                return true;
            }
        }
        return false;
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
