package io.github.sessnode.internal.transport;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;

/**
 * TLS on a non-blocking socket. No method waits, so an interrupt of a writing thread does not close the socket. One thread at a time
 * may read while another writes; the handshake is both.
 */
final class TlsChannel {
    /** Room for three records. */
    static final int BUFFER_BYTES = 52 << 10;

    private final SocketChannel socket;
    private final SSLEngine engine;
    /** Bytes from the socket, between position and limit. */
    private final ByteBuffer received = ByteBuffer.allocate(BUFFER_BYTES).limit(0);
    /** Bytes for the socket, before position. */
    private final ByteBuffer unsent = ByteBuffer.allocate(BUFFER_BYTES);

    /** Prepares the ClientHello at once: a cold JVM needs long for it, and a node waits only 2 s after the connect. */
    TlsChannel(SocketChannel socket, SSLEngine engine) throws SSLException {
        this.socket = socket;
        this.engine = engine;
        engine.wrap(ByteBuffer.allocate(0), unsent);
    }

    /** Continues the handshake, and reports whether it is complete. Its last flight goes out with the first data. */
    boolean handshake(ByteBuffer plain) throws IOException {
        while (true) {
            switch (engine.getHandshakeStatus()) {
                case NEED_TASK -> runTasks();
                case NEED_WRAP -> check(engine.wrap(ByteBuffer.allocate(0), unsent));
                case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> {
                    if (!drain() || !decrypt(plain) && !receive()) {
                        return false;
                    }
                }
                default -> {
                    return true;
                }
            }
        }
    }

    /** Reads from the socket once, and reports whether anything came. */
    boolean receive() throws IOException {
        int count = socket.read(received.compact());
        received.flip();
        if (count < 0) {
            throw new EOFException("the peer closed the connection");
        }
        return count > 0;
    }

    /** Appends the contents of the next received record; false if none is complete. */
    boolean decrypt(ByteBuffer plain) throws IOException {
        if (!received.hasRemaining()) {
            return false;
        }
        SSLEngineResult result = check(engine.unwrap(received, plain));
        if (result.getHandshakeStatus() == SSLEngineResult.HandshakeStatus.NEED_TASK) {
            runTasks();
        }
        return result.bytesConsumed() > 0;
    }

    /** Encrypts up to 16 KiB, after {@link #drain} has returned true or the handshake has ended. */
    void encrypt(ByteBuffer plain) throws IOException {
        while (plain.hasRemaining()) {
            if (check(engine.wrap(plain, unsent)).bytesProduced() == 0) {
                throw new SSLException("the TLS engine takes no data");
            }
        }
    }

    /** Writes what the socket takes, and reports whether that was all. */
    boolean drain() throws IOException {
        if (hasUnsent()) {
            socket.write(unsent.flip());
            unsent.compact();
        }
        return !hasUnsent();
    }

    boolean hasUnsent() {
        return unsent.position() > 0;
    }

    private void runTasks() {
        for (Runnable task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
            task.run();
        }
    }

    private static SSLEngineResult check(SSLEngineResult result) throws IOException {
        return switch (result.getStatus()) {
            case CLOSED -> throw new EOFException("the peer closed the connection");
            case BUFFER_OVERFLOW -> throw new SSLException("a TLS message does not fit its buffer");
            default -> result;
        };
    }
}
