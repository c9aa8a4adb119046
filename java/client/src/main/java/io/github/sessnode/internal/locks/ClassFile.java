package io.github.sessnode.internal.locks;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/** Reads the calls and exception handlers of a class's methods. Chapters 4 and 6 of the JVM specification define the format. */
final class ClassFile {
    private static final int POP = 0x57;
    private static final int POP2 = 0x58;
    private static final int IINC = 0x84;
    private static final int TABLESWITCH = 0xaa;
    private static final int LOOKUPSWITCH = 0xab;
    private static final int PUTSTATIC = 0xb3;
    private static final int PUTFIELD = 0xb5;
    private static final int INVOKEVIRTUAL = 0xb6;
    private static final int INVOKEINTERFACE = 0xb9;
    private static final int ATHROW = 0xbf;
    private static final int MONITOREXIT = 0xc3;
    private static final int WIDE = 0xc4;
    /** The length of each instruction by its opcode, in groups of 16. The length is 0 if it varies. */
    private static final String LENGTHS = "1111111111111111" + "2323322222111111" + "1111111111111111" + "1111112222211111"
            + "1111111111111111" + "1111111111111111" + "1111111111111111" + "1111111111111111"
            + "1111311111111111" + "1111111113333333" + "3333333332001111" + "1133333335532311" + "3311043355";

    private final Object[] constants;

    /** A constant that consists of the indexes of two others. */
    private record Pair(int first, int second) {
    }

    /** A call of a method, or a write to a field. */
    record Call(String owner, String name, String descriptor, int line, boolean ignoresResult) {
    }

    /** The lines of a synchronized block, a try with a finally block or a try with resources, and the calls that clean up after it. */
    record Block(Set<Integer> lines, boolean isSynchronized, List<Call> cleanup) {
    }

    record Method(String name, String descriptor, Set<Integer> lines, List<Call> calls, List<Block> blocks) {
    }

    private ClassFile(int constantCount) {
        constants = new Object[constantCount];
    }

    /** Returns the methods that have code. */
    static List<Method> methodsOf(byte[] classFile) throws IOException {
        try {
            ByteBuffer in = ByteBuffer.wrap(classFile);
            take(in, 8); // Skip the magic number and the version.
            ClassFile file = new ClassFile(in.getChar());
            file.readConstants(in);
            take(in, 6); // Skip the flags, the class and its superclass.
            take(in, 2 * in.getChar()); // Skip the interfaces.
            file.readMembers(in); // The fields come first.
            return file.readMembers(in);
        } catch (BufferUnderflowException | IndexOutOfBoundsException | ClassCastException e) {
            throw new IOException("malformed class file", e);
        }
    }

    private void readConstants(ByteBuffer in) throws IOException {
        int index = 1;
        while (index < constants.length) {
            int tag = in.get();
            constants[index] = switch (tag) {
                case 1 -> UTF_8.decode(take(in, in.getChar())).toString();
                case 7 -> in.getChar(); // This names a class.
                case 9, 10, 11, 12 -> new Pair(in.getChar(), in.getChar()); // This is a class and its member, or a name and its type.
                case 8, 16, 19, 20 -> take(in, 2);
                case 15 -> take(in, 3);
                case 3, 4, 17, 18 -> take(in, 4);
                case 5, 6 -> take(in, 8);
                default -> throw new IOException("unknown kind of constant: " + tag);
            };
            index += tag == 5 || tag == 6 ? 2 : 1; // A long or a double takes two entries.
        }
    }

    private List<Method> readMembers(ByteBuffer in) {
        List<Method> methods = new ArrayList<>();
        for (int left = in.getChar(); left > 0; left--) {
            boolean isSynchronized = Modifier.isSynchronized(in.getChar());
            String name = (String) constants[in.getChar()];
            String descriptor = (String) constants[in.getChar()];
            attributes(in, "Code").forEach(code -> methods.add(readMethod(name, descriptor, isSynchronized, code)));
        }
        return methods;
    }

    private Method readMethod(String name, String descriptor, boolean isSynchronized, ByteBuffer in) {
        take(in, 4); // Skip the sizes of the stack and of the local variables.
        ByteBuffer code = take(in, in.getInt());
        ByteBuffer handlers = take(in, 8 * in.getChar());
        NavigableMap<Integer, Integer> lines = new TreeMap<>(Map.of(0, -1)); // A frame without a line number reports -1.
        for (ByteBuffer table : attributes(in, "LineNumberTable")) {
            for (int left = table.getChar(); left > 0; left--) {
                lines.put((int) table.getChar(), (int) table.getChar());
            }
        }
        NavigableMap<Integer, Call> calls = readCalls(code, lines);
        List<Block> blocks = readBlocks(handlers, code, lines, calls);
        if (isSynchronized) {
            blocks.add(new Block(Set.copyOf(lines.values()), true, List.of()));
        }
        return new Method(name, descriptor, Set.copyOf(lines.values()), List.copyOf(calls.values()), blocks);
    }

    /** Returns the calls by their offsets in the code. */
    private NavigableMap<Integer, Call> readCalls(ByteBuffer code, NavigableMap<Integer, Integer> lines) {
        NavigableMap<Integer, Call> calls = new TreeMap<>();
        for (int offset = 0; offset < code.limit(); offset = next(code, offset)) {
            int opcode = opcode(code, offset);
            if (opcode >= INVOKEVIRTUAL && opcode <= INVOKEINTERFACE || opcode == PUTFIELD || opcode == PUTSTATIC) {
                Pair target = (Pair) constants[code.getChar(offset + 1)];
                Pair member = (Pair) constants[target.second];
                String owner = ((String) constants[(Character) constants[target.first]]).replace('/', '.');
                int line = lines.floorEntry(offset).getValue();
                int following = opcode(code, next(code, offset));
                calls.put(offset, new Call(owner, (String) constants[member.first], (String) constants[member.second], line,
                        following == POP || following == POP2));
            }
        }
        return calls;
    }

    private List<Block> readBlocks(ByteBuffer handlers, ByteBuffer code, NavigableMap<Integer, Integer> lines,
            NavigableMap<Integer, Call> calls) {
        List<Block> blocks = new ArrayList<>();
        while (handlers.hasRemaining()) {
            Set<Integer> covered = Set.copyOf(lines.subMap(lines.floorKey((int) handlers.getChar()), (int) handlers.getChar()).values());
            int start = handlers.getChar();
            int caught = handlers.getChar();
            int end = start;
            while (end < code.limit() && opcode(code, end) != ATHROW) {
                end = next(code, end);
            }
            List<Call> cleanup = List.copyOf(calls.subMap(start, end).values());
            if (caught == 0) {
                // The handler of a synchronized block stores the exception, loads the object and leaves its monitor.
                int third = end > next(code, start) ? next(code, next(code, start)) : end;
                blocks.add(new Block(covered, third < end && opcode(code, third) == MONITOREXIT, cleanup));
            } else if (constants[(Character) constants[caught]].equals("java/lang/Throwable")
                    && !cleanup.isEmpty() && cleanup.get(0).name.equals("close")) {
                blocks.add(new Block(covered, false, cleanup.subList(0, 1)));
            }
        }
        return blocks;
    }

    /** Returns the offset of the instruction that follows another. */
    private static int next(ByteBuffer code, int offset) {
        int table = offset + 4 & ~3; // The operands of a switch are aligned.
        return Math.max(offset + 1, switch (opcode(code, offset)) {
            case TABLESWITCH -> table + 12 + 4 * (code.getInt(table + 8) - code.getInt(table + 4) + 1);
            case LOOKUPSWITCH -> table + 8 + 8 * code.getInt(table + 4);
            case WIDE -> offset + (opcode(code, offset + 1) == IINC ? 6 : 4);
            default -> offset + LENGTHS.charAt(opcode(code, offset)) - '0';
        });
    }

    private static int opcode(ByteBuffer code, int offset) {
        return Byte.toUnsignedInt(code.get(offset));
    }

    /** Reads a table of attributes, and returns the contents of those that have a name. */
    private List<ByteBuffer> attributes(ByteBuffer in, String name) {
        List<ByteBuffer> found = new ArrayList<>();
        for (int left = in.getChar(); left > 0; left--) {
            boolean wanted = name.equals(constants[in.getChar()]);
            ByteBuffer contents = take(in, in.getInt());
            if (wanted) {
                found.add(contents);
            }
        }
        return found;
    }

    private static ByteBuffer take(ByteBuffer in, int sizeBytes) {
        ByteBuffer part = in.slice(in.position(), sizeBytes);
        in.position(in.position() + sizeBytes);
        return part;
    }
}
