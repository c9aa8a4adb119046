package io.github.sessnode.tomcat;

import java.util.Arrays;
import org.apache.catalina.Manager;
import org.apache.catalina.util.ServerInfo;

/** Refuses a Tomcat that is too old. It looks at the classes, because operators hide the version number and vendors backport changes. */
final class TomcatVersion {
    private TomcatVersion() {
    }

    /** Throws an {@link IllegalArgumentException} that names the supported versions. */
    static void check() {
        if (Arrays.stream(Manager.class.getMethods()).noneMatch(method -> method.getName().equals("rotateSessionId"))) {
            throw new IllegalArgumentException(ServerInfo.getServerInfo() + " is too old, because it lacks Manager.rotateSessionId, "
                    + "which logins need; use at least Tomcat 9.0.30, 10.1.0 or 11.0.0");
        }
    }
}
