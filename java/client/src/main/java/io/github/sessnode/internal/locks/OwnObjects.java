package io.github.sessnode.internal.locks;

import io.github.sessnode.internal.locks.ClassFile.Call;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Finds the calls on objects that a method has made and kept to itself, such as the rows of an export. Those are no part of a session.
 * It follows the operand stack through simple expressions, and forgets the stack at any other instruction.
 */
final class OwnObjects {
    private static final Pattern PARAMETER = Pattern.compile("\\[*(L[^;]+;|[A-Z])");
    // An operand is one of these two, or the index of the variable from which it was loaded.
    private static final int UNKNOWN = -1;
    private static final int MADE = -2;

    private final Deque<Integer> operands = new ArrayDeque<>();
    /** This says for each variable whether all of its values so far were made here, and have not been passed on. */
    private final Map<Integer, Boolean> isOwn = new HashMap<>();
    private final Set<Integer> offsets = new HashSet<>();

    private OwnObjects() {
    }

    /** Returns the offsets of those calls. The function gives the descriptor of the method that a constant names. */
    static Set<Integer> callsIn(Code code, Map<Integer, Call> calls, Function<Integer, String> descriptors) {
        OwnObjects objects = new OwnObjects();
        Set<Integer> targets = new HashSet<>();
        for (int offset = 0; offset < code.length(); offset = code.next(offset)) {
            if (targets.contains(offset)) {
                objects.forget();
            }
            targets.addAll(code.jumps(offset));
            int opcode = code.opcode(offset);
            if (opcode > Code.PUTFIELD && opcode <= Code.INVOKEDYNAMIC) {
                boolean hasReceiver = opcode != Code.INVOKESTATIC && opcode != Code.INVOKEDYNAMIC;
                objects.invoke(descriptors.apply(code.constant(offset)), hasReceiver ? calls.get(offset) : null);
            } else {
                objects.step(code, offset);
            }
        }
        return objects.offsets;
    }

    private void step(Code code, int offset) {
        int opcode = code.opcode(offset);
        int loaded = code.loadedVariable(offset);
        int stored = code.storedVariable(offset);
        if (loaded >= 0) {
            isOwn.putIfAbsent(loaded, false); // It is a parameter.
            operands.push(loaded);
        } else if (stored >= 0) {
            isOwn.merge(stored, passOn() == MADE, Boolean::logicalAnd);
        } else if (opcode == Code.NEW) {
            operands.push(MADE);
        } else if (opcode == Code.DUP && !operands.isEmpty()) {
            operands.push(operands.peek());
        } else if (opcode == Code.GETFIELD) {
            operands.poll();
            operands.push(UNKNOWN);
        } else if (code.onlyPushes(offset)) {
            operands.push(UNKNOWN);
        } else if (opcode != Code.CHECKCAST) {
            forget();
        }
    }

    /** The call is null if it has no receiver. */
    private void invoke(String descriptor, Call call) {
        PARAMETER.matcher(descriptor).region(0, descriptor.indexOf(')')).results().forEach(parameter -> passOn());
        if (call != null && isOwn.getOrDefault(operands.poll(), false)) {
            offsets.add(call.offset());
        }
        if (!descriptor.endsWith(")V")) {
            operands.push(call != null && call.owner().startsWith("org.springframework.jdbc.") ? MADE : UNKNOWN);
        }
    }

    private int passOn() {
        int operand = operands.isEmpty() ? UNKNOWN : operands.pop();
        isOwn.replace(operand, false);
        return operand;
    }

    private void forget() {
        while (!operands.isEmpty()) {
            passOn();
        }
    }
}
