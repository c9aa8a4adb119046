package io.github.sessnode.internal.locks;

import java.lang.reflect.Method;
import java.util.stream.Stream;

/**
 * Lists the JVM's virtual threads. Java has no public method for that, so this reads the containers from which the JDK makes its thread
 * dumps. It works only if the operator has opened {@code java.lang}, as Tomcat's scripts do.
 */
record VirtualThreads(Object root, Method children, Method threads) {
    private static final String PACKAGE = "jdk.internal.vm";
    private static final int THREADS_MAX = 10_000;

    static boolean isVirtual(Thread thread) {
        return thread.getClass().getName().equals("java.lang.VirtualThread");
    }

    /** Gets access to the containers, or throws an exception that says why that is impossible. */
    static VirtualThreads open() throws ReflectiveOperationException {
        Method export = Module.class.getDeclaredMethod("implAddExports", String.class, Module.class);
        if (!export.trySetAccessible()) {
            throw new IllegalAccessException("Java was started without --add-opens=java.base/java.lang=ALL-UNNAMED");
        }
        export.invoke(Thread.class.getModule(), PACKAGE, VirtualThreads.class.getModule());
        Class<?> registry = Class.forName(PACKAGE + ".ThreadContainers");
        if (Boolean.FALSE.equals(registry.getMethod("trackAllThreads").invoke(null))) {
            throw new IllegalAccessException("the system property jdk.trackAllThreads is false");
        }
        Class<?> container = Class.forName(PACKAGE + ".ThreadContainer");
        return new VirtualThreads(registry.getMethod("root").invoke(null), streamOf(container, "children"), streamOf(container, "threads"));
    }

    /** Returns the threads of the root container, and those of the executors, which are its children. */
    Stream<Thread> list() {
        return Stream.concat(Stream.of(root), call(children, root)).flatMap(container -> call(threads, container)).limit(THREADS_MAX)
                .map(Thread.class::cast).filter(VirtualThreads::isVirtual);
    }

    private static Method streamOf(Class<?> container, String name) throws NoSuchMethodException {
        Method method = container.getMethod(name);
        if (method.getReturnType() != Stream.class) {
            throw new NoSuchMethodException(method + " returns no stream");
        }
        return method;
    }

    private static Stream<?> call(Method method, Object container) {
        try {
            return (Stream<?>) method.invoke(container);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("the virtual threads cannot be listed", e);
        }
    }
}
