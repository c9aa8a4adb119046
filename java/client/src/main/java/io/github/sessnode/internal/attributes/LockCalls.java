package io.github.sessnode.internal.attributes;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The source lines at which a class takes and releases {@code java.util.concurrent} locks. They tell whether a stack frame is between
 * the two calls, wherever the lock is kept. Chapter 4 of the JVM specification defines the class file from which they are read.
 */
final class LockCalls {
    private static final String PACKAGE = "java/util/concurrent/locks/";
    private static final byte INVOKEVIRTUAL = (byte) 0xb6;
    private static final byte INVOKEINTERFACE = (byte) 0xb9;

    private final Object[] constants;
    private final List<Method> methods = new ArrayList<>();

    /** A constant that refers to a method, by the indexes of two other constants. */
    private record MethodRef(int owner, int name) {
    }

    /** The lines of a method, and those of its calls. The compiler's copies of a finally block have the same lines, and so count once. */
    private record Method(String name, NavigableSet<Integer> lines, NavigableSet<Integer> locks, NavigableSet<Integer> unlocks) {
        /** A lock is held if the rest of the method releases one that it has not taken first. */
        boolean holdsAt(int line) {
            return lines.contains(line) && unlocks.tailSet(line).stream()
                    .anyMatch(end -> unlocks.subSet(line, true, end, true).size() > locks.subSet(line, false, end, true).size());
        }
    }

    LockCalls(byte[] classFile) throws IOException {
        try {
            ByteBuffer in = ByteBuffer.wrap(classFile);
            take(in, 8); // Skip the magic number and the version.
            constants = new Object[in.getChar()];
            readConstants(in);
            take(in, 6); // Skip the flags, the class and its superclass.
            take(in, 2 * in.getChar()); // Skip the interfaces.
            readMembers(in); // The fields come first, and then the methods.
            readMembers(in);
        } catch (BufferUnderflowException | IndexOutOfBoundsException | ClassCastException e) {
            throw new IOException("malformed class file", e);
        }
    }

    boolean holdsAt(StackTraceElement frame) {
        return methods.stream().anyMatch(method -> method.name.equals(frame.getMethodName()) && method.holdsAt(frame.getLineNumber()));
    }

    /** Reports whether the class does its own locking, and each method releases what it takes. Then {@link #holdsAt} is conclusive. */
    boolean arePaired() {
        return methods.stream().anyMatch(method -> !method.locks.isEmpty())
                && methods.stream().allMatch(method -> method.locks.isEmpty() == method.unlocks.isEmpty());
    }

    boolean mentionsLock() {
        return Arrays.stream(constants).anyMatch(constant -> constant instanceof String text && LockFields.namesLock(text));
    }

    private void readConstants(ByteBuffer in) throws IOException {
        int index = 1;
        while (index < constants.length) {
            int tag = in.get();
            constants[index] = switch (tag) {
                case 1 -> UTF_8.decode(take(in, in.getChar())).toString();
                case 7 -> in.getChar(); // This names a class.
                case 12 -> take(in, 4).getChar(); // This names a member, whose type is skipped.
                case 10, 11 -> new MethodRef(in.getChar(), in.getChar());
                case 8, 16, 19, 20 -> take(in, 2);
                case 15 -> take(in, 3);
                case 3, 4, 9, 17, 18 -> take(in, 4);
                case 5, 6 -> take(in, 8);
                default -> throw new IOException("unknown kind of constant: " + tag);
            };
            index += tag == 5 || tag == 6 ? 2 : 1; // A long or a double takes two entries.
        }
    }

    private void readMembers(ByteBuffer in) {
        for (int left = in.getChar(); left > 0; left--) {
            String name = (String) constants[take(in, 6).getChar(2)]; // The name is between the flags and the type.
            attributes(in, "Code").forEach(code -> methods.add(readMethod(name, code)));
        }
    }

    private Method readMethod(String name, ByteBuffer in) {
        take(in, 4); // Skip the sizes of the stack and of the local variables.
        ByteBuffer code = take(in, in.getInt());
        take(in, 8 * in.getChar()); // Skip the exception handlers.
        NavigableMap<Integer, Integer> lineByOffset = new TreeMap<>(Map.of(0, -1)); // A frame without a line number reports -1.
        for (ByteBuffer table : attributes(in, "LineNumberTable")) {
            for (int left = table.getChar(); left > 0; left--) {
                lineByOffset.put((int) table.getChar(), (int) table.getChar());
            }
        }
        Method method = new Method(name, new TreeSet<>(lineByOffset.values()), new TreeSet<>(), new TreeSet<>());
        // Instructions are not decoded, because operands hardly ever spell the three bytes of a call to a lock.
        for (int offset = 0; offset + 2 < code.limit(); offset++) {
            if (code.get(offset) == INVOKEVIRTUAL || code.get(offset) == INVOKEINTERFACE) {
                noteCall(method, code.getChar(offset + 1), lineByOffset.floorEntry(offset).getValue());
            }
        }
        return method;
    }

    private void noteCall(Method method, int index, int line) {
        if (index < constants.length && constants[index] instanceof MethodRef call && nameAt(call.owner).startsWith(PACKAGE)) {
            String name = nameAt(call.name);
            if (name.startsWith("unlock")) {
                method.unlocks.add(line);
            } else if (name.matches("lock.*|try.*Lock") || nameAt(call.owner).endsWith("StampedLock") && name.matches("(read|write).*")) {
                method.locks.add(line);
            }
        }
    }

    private String nameAt(int index) {
        return (String) constants[(Character) constants[index]];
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
