package io.github.sessnode.spring;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/** Collects what Spring Boot logs, until it is closed. */
final class Console implements AutoCloseable {
    /** With this property, a server logs our warnings. */
    static final String WARNINGS = "logging.level.io.github.sessnode.spring=warn";

    private final PrintStream before = System.out;
    private final ByteArrayOutputStream log = new ByteArrayOutputStream();

    Console() {
        System.setOut(new PrintStream(log, true, StandardCharsets.UTF_8));
    }

    long count(String text) {
        return toString().lines().filter(line -> line.contains(text)).count();
    }

    @Override
    public String toString() {
        return log.toString(StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        System.setOut(before);
    }
}
