package io.github.sessnode.tomcat;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Level;
import java.util.logging.Logger;

/** Collects the warnings of a site on the shared servers, also before it is deployed. */
final class Warnings implements AutoCloseable {
    private final List<String> all = new CopyOnWriteArrayList<>();
    private final List<Logger> logs;

    Warnings(String site) {
        logs = List.of(Server.A, Server.B).stream()
                .map(server -> Logger.getLogger(server.tomcat.getHost().getLogName() + ".[/" + site + "]")).toList();
        for (Logger log : logs) {
            log.setLevel(Level.WARNING);
            log.setFilter(record -> !all.add(record.getMessage()));
        }
    }

    long count(String text) {
        return all.stream().filter(warning -> warning.contains(text)).count();
    }

    @Override
    public String toString() {
        return all.toString();
    }

    @Override
    public void close() {
        for (Logger log : logs) {
            log.setLevel(null);
            log.setFilter(null);
        }
    }
}
