package io.github.sessnode.tomcat;

import io.github.sessnode.SessnodeClient;

/**
 * Converts between stored ids and the ids that Tomcat and browsers see. Load balancers take what follows the first dot for the route, so
 * the latter lack the dot of the stored id.
 */
final class CookieIds {
    private static final int TAG_LENGTH = 6;

    private final String routeSuffix;

    /** The route is this server's jvmRoute, or null. */
    CookieIds(String route) {
        routeSuffix = route == null || route.isEmpty() ? "" : "." + route;
    }

    /** Returns the stored id for an id with any route, or null if the manager cannot have made it. */
    static String stored(String cookieId) {
        if (cookieId == null) {
            return null;
        }
        int dot = cookieId.indexOf('.');
        int end = dot < 0 ? cookieId.length() : dot;
        if (end <= TAG_LENGTH) {
            return null;
        }
        String id = cookieId.substring(0, TAG_LENGTH) + '.' + cookieId.substring(TAG_LENGTH, end);
        return SessnodeClient.isId(id) ? id : null;
    }

    /** Reports whether an id has this server's route, or none if the server has none. */
    boolean hasOwnRoute(String cookieId) {
        int dot = cookieId.indexOf('.');
        return routeSuffix.equals(dot < 0 ? "" : cookieId.substring(dot));
    }

    /** Returns the id with this server's route. */
    String cookie(String storedId) {
        return storedId.substring(0, TAG_LENGTH) + storedId.substring(TAG_LENGTH + 1) + routeSuffix;
    }
}
