package io.github.sessnode.internal.locks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares what we read from class files with what javap prints. */
final class ClassFileTest {
    private static final Pattern CALL =
            Pattern.compile(": (?:invoke(?!dynamic)\\w+|putfield|putstatic) .*?// \\w+ (?:[^:.]*\\.)?\"?([^:\"]+)\"?:(\\S+)");
    private static final Pattern JUMP = Pattern.compile("(?m)^ +(?:-?\\d+|default): (?:(?:if|goto)\\w* +)?(\\d+)$");

    @ParameterizedTest
    @ValueSource(strings = {"java.util.concurrent.ConcurrentHashMap", "java.util.regex.Pattern", "java.math.BigDecimal",
        "java.util.GregorianCalendar", "java.io.ObjectInputStream"})
    void findsTheSameCallsAndJumpsAsJavap(String name) throws IOException {
        StringWriter listing = new StringWriter();
        PrintWriter out = new PrintWriter(listing);
        assertEquals(0, ToolProvider.findFirst("javap").orElseThrow().run(out, out, "-c", "-p", name));
        List<String> want = CALL.matcher(listing.toString()).results().map(call -> call.group(1) + call.group(2)).toList();
        assertEquals(want, ClassFile.methodsOf(read(name)).stream().flatMap(ClassFile.Method::effects)
                .map(call -> call.name() + call.descriptor()).toList());
        assertEquals(JUMP.matcher(listing.toString()).results().map(jump -> Integer.valueOf(jump.group(1))).toList(),
                ClassFile.methodsOf(read(name)).stream().map(ClassFile.Method::code)
                        .flatMap(code -> Stream.iterate(0, offset -> offset < code.length(), code::next).map(code::jumps))
                        .flatMap(List::stream).toList());
    }

    @Test
    void truncatedFileIsRefused() throws IOException {
        byte[] file = read("com.example.Waits");
        for (int size = 0; size < file.length; size++) {
            byte[] part = Arrays.copyOf(file, size);
            assertThrows(IOException.class, () -> ClassFile.methodsOf(part));
        }
    }

    private static byte[] read(String className) throws IOException {
        try (InputStream in = ClassLoader.getSystemResourceAsStream(className.replace('.', '/') + ".class")) {
            return in.readAllBytes();
        }
    }
}
