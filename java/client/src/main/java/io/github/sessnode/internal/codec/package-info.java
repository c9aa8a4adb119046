/** Encodes and decodes the frames of docs/reference/protocol.md. It does no I/O. */
package io.github.sessnode.internal.codec;
