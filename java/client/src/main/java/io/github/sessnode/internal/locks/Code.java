package io.github.sessnode.internal.locks;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;

/** The instructions of one method, and the order in which they can run. Chapter 6 of the JVM specification defines them. */
final class Code {
    static final int IASTORE = 0x4f;
    static final int SASTORE = 0x56;
    static final int POP = 0x57;
    static final int POP2 = 0x58;
    static final int DUP = 0x59;
    static final int PUTSTATIC = 0xb3;
    static final int GETFIELD = 0xb4;
    static final int PUTFIELD = 0xb5;
    static final int INVOKESTATIC = 0xb8;
    static final int INVOKEINTERFACE = 0xb9;
    static final int INVOKEDYNAMIC = 0xba;
    static final int NEW = 0xbb;
    static final int ATHROW = 0xbf;
    static final int CHECKCAST = 0xc0;
    static final int MONITOREXIT = 0xc3;

    private static final int ALOAD = 0x19;
    private static final int ALOAD_0 = 0x2a;
    private static final int ASTORE = 0x3a;
    private static final int ASTORE_0 = 0x4b;
    private static final int IINC = 0x84;
    private static final int IFEQ = 0x99;
    private static final int GOTO = 0xa7;
    private static final int JSR = 0xa8;
    private static final int TABLESWITCH = 0xaa;
    private static final int LOOKUPSWITCH = 0xab;
    private static final int RETURN = 0xb1;
    private static final int GETSTATIC = 0xb2;
    private static final int WIDE = 0xc4;
    private static final int IFNULL = 0xc6;
    private static final int IFNONNULL = 0xc7;
    private static final int GOTO_W = 0xc8;
    /** The length of each instruction by its opcode, in groups of 16. The length is 0 if it varies. */
    private static final String LENGTHS = "1111111111111111" + "2323322222111111" + "1111111111111111" + "1111112222211111"
            + "1111111111111111" + "1111111111111111" + "1111111111111111" + "1111111111111111"
            + "1111311111111111" + "1111111113333333" + "3333333332001111" + "1133333335532311" + "3311043355";

    final List<Handler> handlers;
    private final ByteBuffer bytes;

    /** The code at {@code target} handles exceptions from {@code start} up to {@code end}. The type is null for a finally block. */
    record Handler(int start, int end, int target, String type) {
    }

    Code(ByteBuffer bytes, List<Handler> handlers) {
        this.bytes = bytes;
        this.handlers = handlers;
    }

    int length() {
        return bytes.limit();
    }

    int opcode(int offset) {
        return Byte.toUnsignedInt(bytes.get(offset));
    }

    /** Returns the index of the constant that an instruction names. */
    int constant(int offset) {
        return bytes.getChar(offset + 1);
    }

    /** Returns the variable from which an instruction loads an object, or -1. */
    int loadedVariable(int offset) {
        return variable(offset, ALOAD, ALOAD_0);
    }

    /** Returns the variable in which an instruction stores an object, or -1. */
    int storedVariable(int offset) {
        return variable(offset, ASTORE, ASTORE_0);
    }

    /** Reports whether an instruction pushes a constant, a variable or a static field. */
    boolean onlyPushes(int offset) {
        return opcode(offset) > 0 && opcode(offset) < ALOAD_0 + 4 || opcode(offset) == GETSTATIC;
    }

    /** Returns the offset of the instruction that follows another. */
    int next(int offset) {
        int table = tableOf(offset);
        return Math.max(offset + 1, switch (opcode(offset)) {
            case TABLESWITCH -> table + 12 + 4 * (bytes.getInt(table + 8) - bytes.getInt(table + 4) + 1);
            case LOOKUPSWITCH -> table + 8 + 8 * bytes.getInt(table + 4);
            case WIDE -> offset + (opcode(offset + 1) == IINC ? 6 : 4);
            default -> offset + LENGTHS.charAt(opcode(offset)) - '0';
        });
    }

    /** Returns the offsets of the instructions that can run after the given ones, with or without catch blocks. */
    Set<Integer> after(List<Integer> offsets, boolean catches) {
        return reach(offsets, offset -> successors(offset, catches));
    }

    /** Returns the offsets of the instructions that can have run before the given ones. */
    Set<Integer> before(List<Integer> offsets) {
        Map<Integer, List<Integer>> predecessors = new HashMap<>();
        for (int offset = 0; offset < length(); offset = next(offset)) {
            for (int successor : successors(offset, true)) {
                predecessors.computeIfAbsent(successor, key -> new ArrayList<>()).add(offset);
            }
        }
        return reach(offsets, offset -> predecessors.getOrDefault(offset, List.of()));
    }

    /** Returns the offsets to which an instruction can jump. */
    List<Integer> jumps(int offset) {
        int opcode = opcode(offset);
        if (opcode == TABLESWITCH || opcode == LOOKUPSWITCH) {
            int table = tableOf(offset); // The table begins with the default case.
            IntStream cases = IntStream.iterate(table + 12, at -> at < next(offset), at -> at + (opcode == TABLESWITCH ? 4 : 8));
            return IntStream.concat(cases, IntStream.of(table)).mapToObj(at -> offset + bytes.getInt(at)).toList();
        }
        if (opcode >= IFEQ && opcode <= JSR || opcode == IFNULL || opcode == IFNONNULL) {
            return List.of(offset + bytes.getShort(offset + 1));
        }
        return opcode == GOTO_W ? List.of(offset + bytes.getInt(offset + 1)) : List.of();
    }

    /** The first four variables have opcodes of their own. */
    private int variable(int offset, int general, int first) {
        int index = opcode(offset) - first;
        return opcode(offset) == general ? Byte.toUnsignedInt(bytes.get(offset + 1)) : index >= 0 && index < 4 ? index : -1;
    }

    private List<Integer> successors(int offset, boolean catches) {
        List<Integer> successors = new ArrayList<>(jumps(offset));
        int opcode = opcode(offset);
        boolean leaves = opcode == GOTO || opcode > JSR && opcode <= RETURN || opcode == ATHROW || opcode == GOTO_W;
        if (!leaves && next(offset) < length()) {
            successors.add(next(offset));
        }
        for (Handler handler : handlers) {
            if (handler.start <= offset && offset < handler.end && (catches || handler.type == null)) {
                successors.add(handler.target);
            }
        }
        return successors;
    }

    private static Set<Integer> reach(List<Integer> starts, Function<Integer, List<Integer>> neighbours) {
        Set<Integer> reached = new HashSet<>();
        Deque<Integer> pending = new ArrayDeque<>(starts);
        while (!pending.isEmpty()) {
            neighbours.apply(pending.pop()).stream().filter(reached::add).forEach(pending::push);
        }
        return reached;
    }

    /** The operands of a switch are aligned to four bytes. */
    private static int tableOf(int offset) {
        return offset + 4 & ~3;
    }
}
