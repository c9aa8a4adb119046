/**
 * Routes requests to primaries and retries them. One I/O thread owns the connections, the layout and every request that is in flight, so
 * they need no locks. A caller's thread only encodes its request, sends the first attempt and waits. Times are nanoseconds of
 * {@link io.github.sessnode.internal.cluster.Config#clock}.
 */
package io.github.sessnode.internal.cluster;
