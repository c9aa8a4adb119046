package io.github.sessnode.tomcat;

import java.util.Arrays;
import org.apache.catalina.Manager;
import org.apache.catalina.util.ServerInfo;

/** Warns of a Tomcat before 9.0.30. It looks at the classes, because operators hide the version number and vendors backport changes. */
final class TomcatVersion {
    private TomcatVersion() {
    }

    static void warnIfOld(Store store) {
        if (Arrays.stream(Manager.class.getMethods()).noneMatch(method -> method.getName().equals("rotateSessionId"))) {
            store.warnOnce("on " + ServerInfo.getServerInfo() + ", a FORM login works only if the request after j_security_check reaches "
                    + "the same server, and otherwise shows the form again; use sticky routing, or Tomcat 9.0.30 or later", null);
        }
    }
}
