/**
 * A session manager for Tomcat. {@link io.github.sessnode.tomcat.SessnodeManager} is its only public class.
 *
 * <p>The valve opens a {@code RequestScope} for each request. The scope commits its {@code RequestSessions} when the
 * {@code ResponseGate} reports the first or last byte, and when the request ends. A {@code SessnodeSession} is what Tomcat sees, and its
 * {@code StoredSession} talks to the cluster. {@code Copies} keeps sessions between requests, and {@code EndEvents} runs listeners for
 * those that end in the cluster.
 */
package io.github.sessnode.tomcat;
