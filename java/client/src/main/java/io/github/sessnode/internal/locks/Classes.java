package io.github.sessnode.internal.locks;

import io.github.sessnode.internal.locks.ClassFile.Call;
import io.github.sessnode.internal.locks.ClassFile.Method;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Reads an application's class files, and keeps them for one examination. One thread uses it. */
final class Classes {
    private final ClassLoader loader;
    private final File jspDirectory;
    private final Map<String, List<Method>> methods = new HashMap<>();

    /** The directory has the classes of compiled JSPs, and may be null. */
    Classes(ClassLoader loader, File jspDirectory) {
        this.loader = loader;
        this.jspDirectory = jspDirectory;
    }

    /** Returns no methods if the class has no readable file, as is the case for proxies. */
    List<Method> methodsOf(String className) {
        return methods.computeIfAbsent(className, this::read);
    }

    List<Method> methodsNamed(String className, String name) {
        return methodsOf(className).stream().filter(method -> method.name().equals(name)).toList();
    }

    /** Returns the method that a call runs if its object has the given class, unless that class inherits the method. */
    Stream<Method> targetsOf(Call call, String className) {
        return methodsNamed(className, call.name()).stream().filter(method -> method.descriptor().equals(call.descriptor()));
    }

    /** Returns the methods that a frame can stand for. A frame has no descriptor, so only its line tells overloads apart. */
    List<Method> methodsAt(StackTraceElement frame) {
        return methodsNamed(frame.getClassName(), frame.getMethodName()).stream()
                .filter(method -> method.lines().contains(frame.getLineNumber())).toList();
    }

    /** Returns when a JSP was last compiled, or 0 for another class. */
    long compiledMillis(String className) {
        File jsp = jspFile(className);
        return jsp == null ? 0 : jsp.lastModified();
    }

    private List<Method> read(String className) {
        File jsp = jspFile(className);
        try (InputStream in = jsp != null && jsp.exists() ? new FileInputStream(jsp) : loader.getResourceAsStream(pathOf(className))) {
            return in == null ? List.of() : ClassFile.methodsOf(in.readAllBytes());
        } catch (IOException | IllegalStateException e) { // The loader of a stopped application throws the latter.
            return List.of();
        }
    }

    private File jspFile(String className) {
        return jspDirectory != null && Packages.isJsp(className) ? new File(jspDirectory, pathOf(className)) : null;
    }

    private static String pathOf(String className) {
        return className.replace('.', '/') + ".class";
    }
}
