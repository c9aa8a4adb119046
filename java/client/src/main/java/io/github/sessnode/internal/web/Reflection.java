package io.github.sessnode.internal.web;

import java.lang.reflect.Field;
import java.util.List;
import java.util.Map;

/** Reaches into frameworks that only the application's class loader may have. A missing member causes an IllegalStateException. */
public final class Reflection {
    private Reflection() {
    }

    /** Returns the beans of a type in a Spring application context, or none if the application lacks that type. */
    public static List<Object> beans(Object context, String typeName) {
        try {
            // The context's own class loader defaults to that of the calling thread, which may be Tomcat's.
            ClassLoader loader = (ClassLoader) call(call(context, "getAutowireCapableBeanFactory"), "getBeanClassLoader");
            Class<?> type = Class.forName(typeName, false, loader);
            return List.copyOf(((Map<?, ?>) call(context, "getBeansOfType", type)).values());
        } catch (ClassNotFoundException | NoClassDefFoundError absent) {
            return List.of();
        }
    }

    /** Calls the public method whose parameters have exactly the classes of the arguments. */
    public static Object call(Object target, String method, Object... arguments) {
        Class<?>[] types = new Class<?>[arguments.length];
        for (int i = 0; i < types.length; i++) {
            types[i] = arguments[i].getClass();
        }
        return invoke(target, method, types, arguments);
    }

    /** Calls a method without parameters through a public type, which also works if the target's own class is not public. */
    public static Object callAs(Object target, String typeName, String method) {
        try {
            return Class.forName(typeName, false, target.getClass().getClassLoader()).getMethod(method).invoke(target);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot call " + target.getClass().getName() + "." + method, e);
        }
    }

    static Object invoke(Object target, String method, Class<?>[] types, Object... arguments) {
        try {
            return target.getClass().getMethod(method, types).invoke(target, arguments);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot call " + target.getClass().getName() + "." + method, e);
        }
    }

    /** Reports whether an object, which may be null, is an instance of the named type. */
    public static boolean isA(Object value, String typeName) {
        try {
            return value != null && Class.forName(typeName, false, value.getClass().getClassLoader()).isInstance(value);
        } catch (ClassNotFoundException absent) {
            return false;
        }
    }

    /** Returns the value of a field, which may be private. */
    public static Object get(Object target, String name) {
        try {
            return field(target, name).get(target);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot read " + target.getClass().getName() + "." + name, e);
        }
    }

    static void set(Object target, String name, Object value) {
        try {
            field(target, name).set(target, value);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot set " + target.getClass().getName() + "." + name, e);
        }
    }

    private static Field field(Object target, String name) throws NoSuchFieldException {
        Field field = target.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
