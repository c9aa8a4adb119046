package io.github.sessnode.internal.locks;

import io.github.sessnode.internal.locks.ClassFile.Call;
import io.github.sessnode.internal.locks.ClassFile.Method;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Decides from a method's code whether one of its lines runs under a lock, wherever that lock is kept. One thread uses it. */
final class LockCalls {
    /** Calls are followed through this many of the application's methods, to find the locks that those wrap. */
    private static final int DEPTH_MAX = 2;
    private static final Pattern LOCK_TYPE = Pattern.compile(".*(Lock|Mutex|Semaphore|FileChannel)\\w*");
    private static final Pattern TAKING = Pattern.compile("(lock|acquire|tryAcquire)\\w*|try\\w*Lock");
    private static final Pattern RELEASING = Pattern.compile("(unlock|release)\\w*|close");
    private static final Pattern JOINING = Pattern.compile("add|put|putIfAbsent|incrementAndGet|getAndIncrement|compareAndSet");
    private static final Pattern CLAIMING = Pattern.compile("java\\.util\\..*(Set\\.add|\\.(compareAndSet|getAndSet|putIfAbsent))");
    private static final Pattern FREEING = Pattern.compile("set|lazySet|compareAndSet|remove");
    private static final Pattern LEAVING = Pattern.compile("un(subscribe|register)\\w*|remove\\w*Listener");
    /** A finally block that uses only these classes releases no lock. */
    private static final List<String> HARMLESS = List.of("jakarta.servlet.jsp.", "javax.servlet.jsp.", "org.apache.jasper.",
            "jakarta.servlet.ServletOutputStream", "javax.servlet.ServletOutputStream", "java.io.", "java.lang.", "java.util.logging.",
            "java.util.zip.", "org.slf4j.");

    private final Classes classes;

    private enum Effect { NONE, TAKES, RELEASES }

    /** What surrounds a line. Monitors are apart from the other locks, because {@code Object.wait} frees them. */
    record Line(boolean isSynchronized, Evidence locking) {
    }

    LockCalls(Classes classes) {
        this.classes = classes;
    }

    Line examine(StackTraceElement frame) {
        int line = frame.getLineNumber();
        List<Method> methods = classes.methodsAt(frame);
        boolean isSynchronized = methods.stream().flatMap(method -> method.blocks().stream())
                .anyMatch(block -> block.isSynchronized() && block.lines().contains(line));
        Evidence locking = Evidence.NONE;
        if (methods.stream().anyMatch(method -> holdsLock(method, line))) {
            locking = Evidence.CERTAIN;
        } else if (methods.stream().anyMatch(method -> mayRelease(method, line) || commitsLater(method, line) || holdsFlag(method, line))
                || methods.isEmpty() && Packages.isJsp(frame.getClassName())) {
            locking = Evidence.POSSIBLE;
        }
        return new Line(isSynchronized, locking);
    }

    /** Reports whether a method returns with a lock that another method of its class releases. */
    boolean keepsLock(String className, String methodName) {
        return classes.methodsNamed(className, methodName).stream()
                .anyMatch(method -> !linesWith(Effect.TAKES, method).isEmpty() && linesWith(Effect.RELEASES, method).isEmpty())
                && classes.methodsOf(className).stream().anyMatch(method -> !linesWith(Effect.RELEASES, method).isEmpty());
    }

    /**
     * A lock is held if one was taken before, and the rest of the method releases more than it takes. The compiler's copies of a finally
     * block have the same lines, and so count once.
     */
    private boolean holdsLock(Method method, int line) {
        NavigableSet<Integer> takes = linesWith(Effect.TAKES, method);
        NavigableSet<Integer> releases = takes.floor(line) == null ? new TreeSet<>() : linesWith(Effect.RELEASES, method);
        return releases.tailSet(line).stream()
                .anyMatch(end -> releases.subSet(line, true, end, true).size() > takes.subSet(line, false, end, true).size());
    }

    private NavigableSet<Integer> linesWith(Effect effect, Method method) {
        return method.effects().filter(call -> effectOf(call, DEPTH_MAX) == effect).map(Call::line)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private Effect effectOf(Call call, int depth) {
        boolean isOwn = Packages.isOfApplication(call.owner());
        boolean isStamped = call.owner().endsWith(".StampedLock");
        if (LOCK_TYPE.matcher(call.owner()).matches() || isOwn && !call.name().equals("close")) {
            if (TAKING.matcher(call.name()).matches() || isStamped && call.name().matches("(read|write)Lock.*")) {
                return Effect.TAKES;
            }
            if (RELEASING.matcher(call.name()).matches()) {
                return Effect.RELEASES;
            }
        }
        if (!isOwn || depth == 0) {
            return Effect.NONE;
        }
        Set<Effect> effects = innerCalls(call).map(inner -> effectOf(inner, depth - 1))
                .filter(effect -> effect != Effect.NONE).collect(Collectors.toSet());
        return effects.size() == 1 ? effects.iterator().next() : Effect.NONE;
    }

    private static boolean mayRelease(Method method, int line) {
        return method.blocks().stream().filter(block -> block.lines().contains(line)).flatMap(block -> block.cleanup().stream())
                .anyMatch(call -> !Packages.isIn(HARMLESS, call.owner()) && !unsubscribes(call, method));
    }

    /** A long poll joins a collection or a count, and leaves it in a finally block. A lock would have to check the result of joining. */
    private static boolean unsubscribes(Call cleanup, Method method) {
        List<Call> joins = method.effects()
                .filter(call -> call.owner().equals(cleanup.owner()) && JOINING.matcher(call.name()).matches()).toList();
        return LEAVING.matcher(cleanup.name()).matches()
                || cleanup.owner().startsWith("java.util.") && joins.stream().allMatch(Call::ignoresResult)
                        && joins.stream().anyMatch(join -> join.line() < cleanup.line());
    }

    private static boolean commitsLater(Method method, int line) {
        return method.effects().anyMatch(call -> call.line() > line && call.name().startsWith("commit"));
    }

    /** A home-made lock needs no finally block. It checks the result of an atomic step, and later undoes that step. */
    private boolean holdsFlag(Method method, int line) {
        return method.effects().filter(call -> call.line() < line).flatMap(this::withInner)
                .filter(call -> CLAIMING.matcher(call.owner() + "." + call.name()).matches() && !call.ignoresResult())
                .anyMatch(claim -> method.effects().filter(call -> call.line() > line).flatMap(this::withInner)
                        .anyMatch(call -> call.owner().equals(claim.owner()) && FREEING.matcher(call.name()).matches()));
    }

    private Stream<Call> withInner(Call call) {
        return Packages.isOfApplication(call.owner()) ? innerCalls(call) : Stream.of(call);
    }

    private Stream<Call> innerCalls(Call call) {
        return classes.targetsOf(call, call.owner()).flatMap(Method::effects);
    }
}
