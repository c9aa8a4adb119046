package io.github.sessnode.internal.locks;

import java.util.List;

/** Tells an application's classes from those of libraries. An unknown library counts as the application, which is the safe side. */
final class Packages {
    private static final String JSP = "org.apache.jsp.";
    /** The JDK, Tomcat and database drivers hold monitors of their own around a request and its I/O. */
    private static final List<String> PLATFORM = List.of("java.io.", "java.net.", "jdk.", "sun.", "org.apache.catalina.",
            "org.apache.coyote.", "org.apache.tomcat.", "com.microsoft.sqlserver.", "com.mysql.", "com.zaxxer.", "oracle.jdbc.",
            "oracle.net.", "org.h2.", "org.mariadb.", "org.postgresql.");
    /** These may synchronize for the application, but their other locks and their finally blocks do not guard its objects. */
    private static final List<String> FRAMEWORKS = List.of("java.", "javax.", "jakarta.", "com.fasterxml.", "com.sun.", "freemarker.",
            "io.micrometer.", "io.opentelemetry.", "org.apache.", "org.eclipse.", "org.glassfish.", "org.hibernate.", "org.jboss.",
            "org.springframework.", "org.thymeleaf.", "org.attoparser.", "io.github.sessnode.");
    /** These call the application's code in loops. */
    private static final List<String> ITERATING = List.of("java.util.stream.", "org.springframework.jdbc.core.");

    private Packages() {
    }

    static boolean isJsp(String className) {
        return className.startsWith(JSP);
    }

    static boolean isIterating(String className) {
        return isIn(ITERATING, className);
    }

    static boolean isOfPlatform(String className) {
        return isIn(PLATFORM, className);
    }

    static boolean isOfApplication(String className) {
        return isJsp(className) || !isIn(FRAMEWORKS, className) && !isOfPlatform(className);
    }

    static boolean isIn(List<String> prefixes, String className) {
        for (String prefix : prefixes) {
            if (className.startsWith(prefix)) {
                return true;
            }
        }
        return false;
    }
}
