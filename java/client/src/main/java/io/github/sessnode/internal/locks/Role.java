package io.github.sessnode.internal.locks;

import java.util.List;

/** Why a thread runs, as the frames of libraries at the bottom of its stack show. */
enum Role {
    /** Tomcat runs a request on the thread. */
    REQUEST,
    /** The thread was made for the application's code that it runs. */
    DEDICATED,
    /** A pool, a scheduler or a message listener may give the thread work from anywhere. */
    SHARED;

    /** These run a single task on a new thread, or only pass a call on. */
    private static final List<String> STARTERS = List.of("java.lang.", "jdk.internal.", "java.util.concurrent.CompletableFuture",
            "java.util.concurrent.Executors$", "java.util.concurrent.FutureTask", "java.util.concurrent.ThreadPerTaskExecutor",
            "org.springframework.aop.", "org.springframework.core.task.", "org.springframework.security.concurrent.",
            "org.springframework.transaction.", "org.springframework.util.");

    static Role of(StackTraceElement[] stack) {
        Role role = DEDICATED;
        for (int i = stack.length - 1; i >= 0 && !Packages.isOfApplication(stack[i].getClassName()); i--) {
            if (stack[i].getClassName().equals("org.apache.catalina.connector.CoyoteAdapter")) {
                return REQUEST;
            }
            role = Packages.isIn(STARTERS, stack[i].getClassName()) ? role : SHARED;
        }
        return role;
    }
}
