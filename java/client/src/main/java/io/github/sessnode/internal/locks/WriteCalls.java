package io.github.sessnode.internal.locks;

import io.github.sessnode.internal.locks.ClassFile.Call;
import io.github.sessnode.internal.locks.ClassFile.Kind;
import io.github.sessnode.internal.locks.ClassFile.Method;
import io.github.sessnode.internal.locks.Place.Frame;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Decides from a method's code whether it writes to a value. It mostly tells objects apart by their types. One thread uses it. */
final class WriteCalls {
    /** Calls are followed into this many of the application's methods, and to this depth. A further one may write anything. */
    private static final int METHODS_MAX = 500;
    private static final int DEPTH_MAX = 8;
    private static final Pattern MUTATING = Pattern.compile("(add|append|clear|compareAnd|compute|decrement|delete|drain|getAnd|increment"
            + "|insert|merge|offer|poll|pop|push|put|remove|replace|retain|set|sort|take|update).*");
    private static final Pattern READING = Pattern.compile("(get(?!And)|is|has|to|contains|equals|find|count)([A-Z].*)?"
            + "|size|length|iterator|next|stream|values|keySet|entrySet|hashCode|valueOf|of|<init>");
    /** The JDK's methods with these names have finished with their lambda when they return. */
    private static final Pattern RUNNING_AT_ONCE = Pattern.compile("(compute|forEach|ifPresent).*|merge|removeIf|replaceAll|sort");
    /** The JDK, Spring, Commons BeanUtils and Jackson write to any object through these methods. */
    private static final Pattern REFLECTING = Pattern.compile("java\\.lang\\.(reflect\\.Field|invoke\\.VarHandle)\\.set(?!Accessible).*"
            + "|org\\.(springframework|apache\\.commons)\\..*\\.(copyProperties|populate|setField|writeField|setProperty(Values?)?)"
            + "|com\\.fasterxml\\..*\\.(readerForUpdating|updateValue)");
    /** These classes neither change the objects that they are given, nor run the application's code. */
    private static final Pattern HARMLESS = Pattern.compile("java\\.(io|math|net|nio|sql|text|time|util\\.(logging|zip))\\..*"
            + "|java\\.lang\\.(?!Runnable|reflect|invoke).*|(javax|jakarta)\\.(servlet|sql)\\..*|org\\.slf4j\\..*"
            + "|java\\.util\\.(Objects|concurrent\\.(locks\\..*|atomic\\..*|Semaphore|TimeUnit|CountDownLatch))");

    private final Classes classes;
    private final Shape shape;
    private final Map<Code, Evidence> followed = new HashMap<>();
    private boolean hasSeenPublishing;

    WriteCalls(Classes classes, Shape shape) {
        this.classes = classes;
        this.shape = shape;
    }

    Writes examine(Frame frame) {
        return classes.methodsAt(frame.element()).stream().map(method -> examine(method, frame)).reduce(Writes::and).orElse(Writes.UNKNOWN);
    }

    private Writes examine(Method method, Frame frame) {
        List<Call> onLine = method.calls().stream().filter(call -> call.line() == frame.element().getLineNumber()).toList();
        List<Call> running = onLine.stream().filter(call -> call.name().equals(frame.callee())).toList();
        List<Integer> here = Stream.of(running, onLine).filter(calls -> !calls.isEmpty()).findFirst().orElse(method.calls())
                .stream().map(Call::offset).toList();
        Set<Integer> before = method.code().before(here);
        Set<Integer> after = method.code().after(here, false);
        Set<Integer> caught = method.code().after(here, true);
        caught.removeAll(after);
        Set<Integer> loop = after.stream().filter(before::contains).collect(Collectors.toSet());
        if (frame.isInnermost()) { // No further frame tells how far this call has come.
            before.addAll(here);
            after.addAll(here);
        }
        Predicate<Call> isBefore = call -> before.contains(call.offset()) && call.offset() <= here.get(here.size() - 1);
        Predicate<Call> isAfter = call -> after.contains(call.offset()) && call.offset() >= here.get(0);
        Predicate<Call> isCaught = call -> caught.contains(call.offset()) && call.offset() > here.get(0);
        Predicate<Call> repeats = call -> frame.isCallback() || loop.contains(call.offset());
        return new Writes(evidenceIn(method, isBefore, 0), evidenceIn(method, isAfter, 0),
                evidenceIn(method, isCaught, 0), evidenceIn(method, repeats, 0),
                delegates(method, isBefore, here, 0), canReach(method), hasSeenPublishing,
                method.calls().stream().filter(repeats).map(Call::line).collect(Collectors.toSet()));
    }

    /** Reports whether a method has made a lambda that writes, and that another thread may still be running. */
    private boolean delegates(Method method, Predicate<Call> counts, List<Integer> running, int depth) {
        return method.calls().stream().filter(counts.and(call -> call.kind() == Kind.LAMBDA)).anyMatch(lambda -> {
            boolean hasEnded = method.effects().filter(call -> call.offset() > lambda.offset()).limit(1)
                    .anyMatch(taker -> taker.owner().startsWith("java.") && RUNNING_AT_ONCE.matcher(taker.name()).matches()
                            && !running.contains(taker.offset()));
            if (!hasEnded || depth == DEPTH_MAX) {
                return evidenceOf(lambda, method, depth) == Evidence.CERTAIN;
            }
            return classes.targetsOf(lambda, lambda.owner()).anyMatch(body -> delegates(body, call -> true, List.of(), depth + 1));
        });
    }

    /** Most threads change some map or list, so a task counts for such a value only if it has captured one. */
    private boolean canReach(Method method) {
        return !shape.isBare() || shape.hasOwn(method.owner())
                || method.name().startsWith("lambda$") && shape.isNamedIn(method.descriptor())
                || method.name().matches("run|call")
                        && method.calls().stream().anyMatch(call -> call.kind() == Kind.READ && shape.isNamedIn(call.descriptor()));
    }

    private Evidence evidenceIn(Method method, Predicate<Call> counts, int depth) {
        Evidence most = Evidence.NONE;
        for (Call call : method.calls()) {
            Evidence evidence = counts.test(call) ? evidenceOf(call, method, depth) : Evidence.NONE;
            hasSeenPublishing |= evidence == Evidence.CERTAIN && shape.guards(call.owner(), call.name());
            most = most.max(evidence);
        }
        return most;
    }

    private Evidence evidenceOf(Call call, Method caller, int depth) {
        boolean isOnPart = shape.types().contains(call.owner());
        boolean initializes = caller.name().equals("<init>") && (call.kind() == Kind.WRITE || !Packages.isOfApplication(call.owner()));
        if (call.kind() == Kind.READ || call.kind() == Kind.STATIC_WRITE || initializes || call.kind() == Kind.WRITE && !isOnPart) {
            return Evidence.NONE;
        }
        if (call.kind() != Kind.WRITE && Packages.isOfApplication(call.owner())) {
            return follow(call, depth + 1);
        }
        if (REFLECTING.matcher(call.owner() + "." + call.name()).matches()) {
            boolean hasValue = shape.hasOwn(caller.owner()) || shape.hasOwnIn(caller.descriptor())
                    || caller.calls().stream().anyMatch(other -> shape.hasOwn(other.owner()));
            return hasValue ? Evidence.CERTAIN : Evidence.POSSIBLE;
        }
        if (caller.onOwnObjects().contains(call.offset())) {
            return Evidence.NONE;
        }
        if (call.kind() == Kind.WRITE || isOnPart && MUTATING.matcher(call.name()).matches()) {
            // A list or an array may be a local one, unless the code has got it from the value.
            boolean isOfValue = shape.isBare() || shape.hasOwn(caller.owner())
                    || caller.calls().stream().anyMatch(other -> shape.hasOwn(other.owner())
                            && (other == call || other.kind() != Kind.WRITE && other.yields(call.owner())));
            return isOfValue ? Evidence.CERTAIN : Evidence.POSSIBLE;
        }
        return !isOnPart && HARMLESS.matcher(call.owner()).matches() && !call.name().equals("arraycopy") ? Evidence.NONE : guess(call);
    }

    /** A call on a part of the value can run the method of a subclass or a superclass, and the shape has both. */
    private Evidence follow(Call call, int depth) {
        Stream<String> owners = shape.hasOwn(call.owner()) ? shape.types().stream().filter(shape::hasOwn) : Stream.of(call.owner());
        return owners.flatMap(owner -> classes.targetsOf(call, owner)).map(method -> follow(method, depth))
                .reduce(Evidence::max).orElseGet(() -> guess(call));
    }

    private Evidence follow(Method method, int depth) {
        if (depth <= DEPTH_MAX && followed.size() < METHODS_MAX && followed.putIfAbsent(method.code(), Evidence.POSSIBLE) == null) {
            followed.put(method.code(), evidenceIn(method, call -> true, depth));
        }
        return followed.getOrDefault(method.code(), Evidence.POSSIBLE);
    }

    /** Judges a call whose code is unknown, such as that of an interface. One that is given a part of the value counts as a write. */
    private Evidence guess(Call call) {
        if (READING.matcher(call.name()).matches()) {
            return Evidence.NONE;
        }
        boolean getsPart = shape.types().contains(call.owner()) || shape.isNamedIn(call.parameters());
        if (Packages.isOfApplication(call.owner())) {
            return getsPart ? Evidence.CERTAIN : Evidence.POSSIBLE;
        }
        // The JDK has views of collections and runs callbacks. Another library has to be given the object.
        return getsPart || call.owner().startsWith("java.") || call.parameters().contains("Ljava/lang/Object;")
                ? Evidence.POSSIBLE : Evidence.NONE;
    }
}
