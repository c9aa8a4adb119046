package io.github.sessnode.internal.locks;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Reads the calls and exception handlers of a class's methods. Chapter 4 of the JVM specification defines the format. */
final class ClassFile {
    private final Object[] constants;
    /** These are the methods of the class's lambdas, by the index of their bootstrap method. */
    private final Map<Integer, Pair> lambdas = new HashMap<>();
    private String className;

    /** A constant that consists of the indexes of two others. */
    private record Pair(int first, int second) {
    }

    /** A constant that is a handle for the member with this index. */
    private record Handle(int member) {
    }

    enum Kind { INVOKE, LAMBDA, READ, WRITE, STATIC_WRITE }

    /** A call of a method, the creation of a lambda, or an access to a field. A write to an array has the owner {@link Shape#ARRAY}. */
    record Call(Kind kind, String owner, String name, String descriptor, int offset, int line, boolean ignoresResult) {
        String parameters() {
            return descriptor.substring(0, descriptor.indexOf(')') + 1);
        }

        /** Reports whether the method's result or the field has a type. */
        boolean yields(String type) {
            return descriptor.startsWith(Shape.descriptorOf(type), parameters().length());
        }

        boolean hasEffect() {
            return kind != Kind.LAMBDA && kind != Kind.READ && !owner.equals(Shape.ARRAY);
        }
    }

    /** The lines of a synchronized block, a try with a finally block or a try with resources, and the calls that clean up after it. */
    record Block(Set<Integer> lines, boolean isSynchronized, List<Call> cleanup) {
    }

    /** The calls at the offsets in {@code onOwnObjects} are on objects that the method has made and kept to itself. */
    record Method(String owner, String name, String descriptor, Code code, Set<Integer> lines, List<Call> calls, List<Block> blocks,
            Set<Integer> onOwnObjects) {
        Stream<Call> effects() {
            return calls.stream().filter(Call::hasEffect);
        }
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
            take(in, 2); // Skip the flags.
            file.className = file.nameOfClass(in.getChar());
            take(in, 2); // Skip the superclass.
            take(in, 2 * in.getChar()); // Skip the interfaces.
            file.readMembers(in); // The fields come first.
            List<Supplier<Method>> methods = file.readMembers(in);
            file.attributes(in, "BootstrapMethods").forEach(file::readLambdas);
            return methods.stream().map(Supplier::get).toList();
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
                // This is a class and its member, a name and its type, or a bootstrap method and its call site.
                case 9, 10, 11, 12, 18 -> new Pair(in.getChar(), in.getChar());
                case 8, 16, 19, 20 -> take(in, 2);
                case 15 -> new Handle(take(in, 3).getChar(1));
                case 3, 4, 17 -> take(in, 4);
                case 5, 6 -> take(in, 8);
                default -> throw new IOException("unknown kind of constant: " + tag);
            };
            index += tag == 5 || tag == 6 ? 2 : 1; // A long or a double takes two entries.
        }
    }

    /** The code is read later, because the table of lambdas follows the methods. */
    private List<Supplier<Method>> readMembers(ByteBuffer in) {
        List<Supplier<Method>> methods = new ArrayList<>();
        for (int left = in.getChar(); left > 0; left--) {
            boolean isSynchronized = Modifier.isSynchronized(in.getChar());
            String name = (String) constants[in.getChar()];
            String descriptor = (String) constants[in.getChar()];
            attributes(in, "Code").forEach(code -> methods.add(() -> readMethod(name, descriptor, isSynchronized, code)));
        }
        return methods;
    }

    private void readLambdas(ByteBuffer in) {
        int count = in.getChar();
        for (int index = 0; index < count; index++) {
            take(in, 2); // Skip the bootstrap method itself.
            ByteBuffer arguments = take(in, 2 * in.getChar());
            // The second argument of LambdaMetafactory is the method that implements the lambda.
            if (arguments.limit() > 2 && constants[arguments.getChar(2)] instanceof Handle handle) {
                lambdas.put(index, (Pair) constants[handle.member]);
            }
        }
    }

    private Method readMethod(String name, String descriptor, boolean isSynchronized, ByteBuffer in) {
        take(in, 4); // Skip the sizes of the stack and of the local variables.
        ByteBuffer instructions = take(in, in.getInt());
        List<Code.Handler> handlers = new ArrayList<>();
        for (int left = in.getChar(); left > 0; left--) {
            handlers.add(new Code.Handler(in.getChar(), in.getChar(), in.getChar(), nameOfClass(in.getChar())));
        }
        Code code = new Code(instructions, handlers);
        NavigableMap<Integer, Integer> lines = new TreeMap<>(Map.of(0, -1)); // A frame without a line number reports -1.
        for (ByteBuffer table : attributes(in, "LineNumberTable")) {
            for (int left = table.getChar(); left > 0; left--) {
                lines.put((int) table.getChar(), (int) table.getChar());
            }
        }
        NavigableMap<Integer, Call> calls = readCalls(code, lines);
        List<Block> blocks = readBlocks(code, lines, calls);
        if (isSynchronized) {
            blocks.add(new Block(Set.copyOf(lines.values()), true, List.of()));
        }
        return new Method(className, name, descriptor, code, Set.copyOf(lines.values()), List.copyOf(calls.values()), blocks,
                OwnObjects.callsIn(code, calls, this::descriptorOf));
    }

    /** Returns the calls by their offsets in the code. */
    private NavigableMap<Integer, Call> readCalls(Code code, NavigableMap<Integer, Integer> lines) {
        NavigableMap<Integer, Call> calls = new TreeMap<>();
        for (int offset = 0; offset < code.length(); offset = code.next(offset)) {
            int opcode = code.opcode(offset);
            int line = lines.floorEntry(offset).getValue();
            Pair target = targetOf(code, offset);
            if (target != null) {
                Pair member = (Pair) constants[target.second];
                int following = code.opcode(code.next(offset));
                calls.put(offset, new Call(kindOf(opcode), nameOfClass(target.first), (String) constants[member.first],
                        (String) constants[member.second], offset, line, following == Code.POP || following == Code.POP2));
            } else if (opcode >= Code.IASTORE && opcode <= Code.SASTORE) {
                calls.put(offset, new Call(Kind.WRITE, Shape.ARRAY, "[]", "", offset, line, false));
            }
        }
        return calls;
    }

    /** Returns the class and the member that an instruction uses, or null. */
    private Pair targetOf(Code code, int offset) {
        int opcode = code.opcode(offset);
        if (opcode == Code.INVOKEDYNAMIC) {
            return lambdas.get(((Pair) constants[code.constant(offset)]).first);
        }
        return opcode >= Code.PUTSTATIC && opcode <= Code.INVOKEINTERFACE ? (Pair) constants[code.constant(offset)] : null;
    }

    private static Kind kindOf(int opcode) {
        return switch (opcode) {
            case Code.PUTSTATIC -> Kind.STATIC_WRITE;
            case Code.GETFIELD -> Kind.READ;
            case Code.PUTFIELD -> Kind.WRITE;
            case Code.INVOKEDYNAMIC -> Kind.LAMBDA;
            default -> Kind.INVOKE;
        };
    }

    private static List<Block> readBlocks(Code code, NavigableMap<Integer, Integer> lines, NavigableMap<Integer, Call> calls) {
        List<Block> blocks = new ArrayList<>();
        for (Code.Handler handler : code.handlers) {
            Set<Integer> covered = Set.copyOf(lines.subMap(lines.floorKey(handler.start()), handler.end()).values());
            int start = handler.target();
            int end = start;
            while (end < code.length() && code.opcode(end) != Code.ATHROW) {
                end = code.next(end);
            }
            List<Call> cleanup = calls.subMap(start, end).values().stream().filter(Call::hasEffect).toList();
            if (handler.type() == null) {
                // The handler of a synchronized block stores the exception, loads the object and leaves its monitor.
                int third = end > code.next(start) ? code.next(code.next(start)) : end;
                blocks.add(new Block(covered, third < end && code.opcode(third) == Code.MONITOREXIT, cleanup));
            } else if (handler.type().equals("java.lang.Throwable") && !cleanup.isEmpty() && cleanup.get(0).name.equals("close")) {
                blocks.add(new Block(covered, false, cleanup.subList(0, 1)));
            }
        }
        return blocks;
    }

    private String descriptorOf(int index) {
        Pair member = (Pair) constants[((Pair) constants[index]).second];
        return (String) constants[member.second];
    }

    /** Returns null for the index 0. */
    private String nameOfClass(int index) {
        return index == 0 ? null : ((String) constants[(Character) constants[index]]).replace('/', '.');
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
