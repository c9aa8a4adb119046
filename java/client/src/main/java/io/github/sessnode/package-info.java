/**
 * The client of a sessnode cluster. Start at {@link io.github.sessnode.SessnodeClient}.
 *
 * <p>The packages under {@code io.github.sessnode.internal} are not for applications: they change between releases.
 */
package io.github.sessnode;
