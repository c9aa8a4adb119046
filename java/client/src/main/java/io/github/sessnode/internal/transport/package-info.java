/** One TLS connection to a node, with its keys, lanes, flow control and pings. It owns no thread, and does not look into frames. */
package io.github.sessnode.internal.transport;
