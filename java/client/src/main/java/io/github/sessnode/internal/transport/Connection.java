package io.github.sessnode.internal.transport;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.github.sessnode.internal.codec.Ids;
import io.github.sessnode.internal.codec.MalformedException;
import io.github.sessnode.internal.codec.Reader;
import io.github.sessnode.internal.codec.Writer;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLEngine;

/**
 * One connection to a node. Any thread may call {@link #send}, {@link #flush} and {@link #isResponsive}; the other methods belong to the
 * thread of the selector, which also runs the handler. No method waits. Times are nanoseconds.
 */
public final class Connection {
    private static final long CONNECT_TIMEOUT = MILLISECONDS.toNanos(1000);
    private static final long HANDSHAKE_TIMEOUT = MILLISECONDS.toNanos(5000);
    private static final int IDLE_TIMEOUT_MILLIS = 5000;
    /** After this much silence, requests prefer other nodes. */
    private static final long SUSPECT_AFTER = MILLISECONDS.toNanos(300);
    private static final int SMALL_FRAME_BYTES_MAX = 16 << 10;
    private static final int CREDIT_STEP_BYTES = Chunk.WINDOW_BYTES / 4;
    /** A thread writes at most this many records in a row, and leaves the rest to the selector's thread. */
    private static final int RECORDS_PER_FLUSH = 8;

    private final Credentials credentials;
    private final Handler handler;
    private final SSLEngine engine;
    private final SocketChannel socket;
    private final TlsChannel tls;
    private final SelectionKey key;
    private final Outbox outbox = new Outbox();

    // Only for the selector's thread.
    private final ByteBuffer chunks = ByteBuffer.allocate(TlsChannel.BUFFER_BYTES);
    private final FrameAssembler[] lanes = {new FrameAssembler(), new FrameAssembler(), new FrameAssembler()};
    private final int[] takenBytes = new int[Chunk.LANES];
    private final FrameAssembler.Sink sink;
    private final Pinger pinger = new Pinger();
    private final Inflow inflow;
    private State state = State.CONNECTING;
    private long stateSince;

    /** The thread that sets this writes for all, and owns {@link #record}. It is set until the handshake has ended. */
    private final AtomicBoolean writing = new AtomicBoolean(true);
    private final ByteBuffer record = ByteBuffer.allocate(Chunk.HEADER_BYTES + Chunk.PAYLOAD_MAX);
    /** The outbox may have something that no writer has seen. */
    private volatile boolean dirty;
    /** The selector's thread continues when the socket is writable; until then nobody tries. */
    private volatile boolean deferred;
    private volatile boolean sentData;
    private volatile boolean responsive;
    private volatile Exception writeFailure;

    private enum State { CONNECTING, HANDSHAKING, OPENING, OPEN, CLOSED }

    /** Receives the events of a connection. */
    public interface Handler {
        /** Handles a frame. The reader is valid only during the call. An exception closes the connection. */
        void frame(Connection from, long type, Reader payload) throws IOException;

        /** Reports whether something that was sent on a connection still needs an answer. */
        boolean awaitsReply(Connection connection);

        /** Runs once, when the connection has ended. */
        void closed(Connection connection, IOException cause);
    }

    /** Begins to connect. The selection key's attachment is this connection. */
    public Connection(InetSocketAddress address, Credentials credentials, Selector selector, Handler handler, long now) throws IOException {
        this.credentials = credentials;
        this.handler = handler;
        this.sink = (type, payload) -> handler.frame(this, type, payload);
        this.stateSince = now;
        this.inflow = new Inflow(now);
        this.engine = credentials.engineFor(address);
        this.socket = SocketChannel.open();
        try {
            tls = new TlsChannel(socket, engine);
            socket.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
            key = socket.register(selector, socket.connect(address) ? SelectionKey.OP_WRITE : SelectionKey.OP_CONNECT, this);
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw explain(e);
        }
    }

    /** Queues a frame for the next {@link #flush}; false if too much is queued. The frame must not change afterwards. */
    public boolean send(Writer frame) {
        return queue(frame.size() > SMALL_FRAME_BYTES_MAX ? 2 : 1, frame);
    }

    /** Queues a control message, also before the connection is open. */
    public void sendControl(Writer frame) {
        queue(0, frame);
    }

    /** Writes what is queued. If another thread is writing, that one takes it along. */
    public void flush() {
        int records = 0;
        while (dirty && !deferred && writing.compareAndSet(false, true)) {
            try {
                dirty = false;
                records = write(records);
            } catch (IOException | RuntimeException e) {
                writeFailure = e;
                return; // writing stays set; the next tick closes the connection
            }
            writing.set(false);
        }
    }

    /** Reports whether the connection is open and the node answers pings. */
    public boolean isResponsive() {
        return responsive;
    }

    /** Reports whether the node is sending much. A reply that is late is then probably queued behind others. */
    public boolean isBusy(long now) {
        return inflow.isBusy(now);
    }

    /** Reports whether a large frame has not been written whole yet. */
    public boolean holds(Writer frame) {
        return outbox.holds(2, frame.array());
    }

    /** Reports whether the node has admitted the connection, and it has not ended. */
    public boolean isOpen() {
        return state == State.OPEN;
    }

    public boolean isClosed() {
        return state == State.CLOSED;
    }

    /** Returns for how long the node has owed an answer to a ping, and sent nothing. */
    public long silence(long now) {
        return pinger.silence(now);
    }

    /** Does what the socket is ready for. */
    public void ready(long now) {
        try {
            if (state == State.CONNECTING && socket.finishConnect()) {
                enter(State.HANDSHAKING, now);
            }
            if (state == State.HANDSHAKING) {
                handshake(now);
            } else if (state == State.OPENING || state == State.OPEN) {
                if (key.isWritable()) {
                    key.interestOps(SelectionKey.OP_READ);
                    deferred = false;
                }
                if (key.isReadable()) {
                    read(now);
                }
            }
        } catch (IOException | RuntimeException e) {
            close(explain(e));
        } catch (Error e) {
            close(new IOException(e)); // a frame may be half processed
            throw e;
        }
    }

    /**
     * Sends pings, and applies the time limits. Those are judged as of a time before the socket was last polled, so that a pause of this
     * JVM is not taken for the node's silence.
     */
    public void tick(long polledAt, long now) {
        if (writeFailure != null) {
            close(explain(writeFailure));
        } else if (state == State.OPEN) {
            boolean sent = sentData;
            if (sent) {
                sentData = false;
            }
            signal(pinger.tick(now, sent, () -> handler.awaitsReply(this)));
            responsive = silence(polledAt) < SUSPECT_AFTER;
            if (silence(polledAt) >= MILLISECONDS.toNanos(IDLE_TIMEOUT_MILLIS)) {
                close(new IOException("the node has not answered for " + IDLE_TIMEOUT_MILLIS + " ms"));
            }
        } else if (polledAt - stateSince >= (state == State.CONNECTING ? CONNECT_TIMEOUT : HANDSHAKE_TIMEOUT)) {
            close(explain(new IOException(state == State.CONNECTING ? "no answer; check that firewalls allow TCP" : "no answer in time")));
        }
    }

    /** Ends the connection, and tells the node if that needs no waiting. */
    public void close(IOException cause) {
        if (state == State.CLOSED) {
            return;
        }
        flush();
        signal(Chunk.CLOSE);
        flush();
        state = State.CLOSED;
        responsive = false;
        try {
            socket.close();
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
        handler.closed(this, cause);
    }

    private boolean queue(int lane, Writer frame) {
        if (!outbox.add(lane, ByteBuffer.wrap(frame.array(), 0, frame.size()))) {
            return false;
        }
        sentData = true;
        dirty = true;
        return true;
    }

    private void signal(int kind) {
        if (kind != Pinger.NOTHING) {
            outbox.signal(kind);
            dirty = true;
        }
    }

    /** Writes until the outbox is empty or the rest is deferred. It counts the records of this flush. */
    private int write(int recordsBefore) throws IOException {
        int records = recordsBefore;
        for (; tls.drain() && records < RECORDS_PER_FLUSH; records++) {
            outbox.fill(record.clear());
            if (record.position() == 0) {
                return records;
            }
            tls.encrypt(record.flip());
        }
        dirty = true;
        deferred = true;
        key.interestOps(SelectionKey.OP_READ | SelectionKey.OP_WRITE).selector().wakeup();
        return records;
    }

    private void handshake(long now) throws IOException {
        if (!tls.handshake(chunks)) {
            key.interestOps(tls.hasUnsent() ? SelectionKey.OP_WRITE : SelectionKey.OP_READ);
            return;
        }
        credentials.checkNode(engine);
        enter(State.OPENING, now);
        key.interestOps(SelectionKey.OP_READ);
        outbox.open(IDLE_TIMEOUT_MILLIS);
        outbox.fill(record.clear());
        tls.encrypt(record.flip()); // in one write with the handshake's end, so that a refusal arrives as an alert and not as a reset
        dirty = true;
        writing.set(false);
        flush();
    }

    private void read(long now) throws IOException {
        if (tls.receive()) {
            pinger.heard(now);
            responsive = state == State.OPEN;
        }
        while (state != State.CLOSED && tls.decrypt(chunks)) {
            chunks.flip();
            while (chunks.remaining() >= Chunk.HEADER_BYTES && state != State.CLOSED) {
                int header = chunks.getInt(chunks.position());
                int length = header & 0xffff;
                if (length > Chunk.PAYLOAD_MAX) {
                    throw new MalformedException("a chunk of " + length + " bytes");
                }
                if (chunks.remaining() < Chunk.HEADER_BYTES + length) {
                    break;
                }
                int at = chunks.position() + Chunk.HEADER_BYTES;
                chunks.position(at + length);
                chunk(header >>> 24, header >> 16 & 0xff, at, length, now);
            }
            chunks.compact();
        }
    }

    private void chunk(int kind, int argument, int at, int length, long now) throws IOException {
        boolean onLane = kind == Chunk.DATA || kind == Chunk.CREDIT;
        if (onLane && (argument >= Chunk.LANES || state != State.OPEN) || kind == Chunk.CREDIT && length < 4) {
            throw new MalformedException("a chunk of kind " + kind + " with " + length + " bytes for lane " + argument);
        }
        switch (kind) {
            case Chunk.OPEN -> opened(argument, now);
            case Chunk.DATA -> {
                inflow.add(length, now);
                data(argument, at, length);
            }
            case Chunk.CREDIT -> {
                outbox.credit(argument, Integer.toUnsignedLong(chunks.getInt(at)));
                dirty = true;
            }
            case Chunk.PING -> signal(Chunk.PONG);
            case Chunk.PONG -> pinger.pong();
            case Chunk.CLOSE -> throw closedByNode(argument, new String(chunks.array(), at, Math.min(length, 200), StandardCharsets.UTF_8));
            default -> {
                // A pad, or a kind of a later version.
            }
        }
    }

    private void opened(int laneCount, long now) {
        if (state != State.OPENING) {
            return;
        }
        if (laneCount != Chunk.LANES) {
            throw new MalformedException("the node opened " + laneCount + " lanes");
        }
        enter(State.OPEN, now);
        responsive = true;
    }

    private void data(int lane, int at, int length) throws IOException {
        takenBytes[lane] += length;
        if (takenBytes[lane] >= CREDIT_STEP_BYTES) {
            outbox.returnCredit(lane, takenBytes[lane]);
            takenBytes[lane] = 0;
            dirty = true;
        }
        lanes[lane].add(chunks.array(), at, length, sink);
    }

    private void enter(State next, long now) {
        state = next;
        stateSince = now;
    }

    private static IOException closedByNode(int code, String reason) {
        String text = "the node closed the connection: " + Ids.printable(reason);
        return code == 3 ? new RefusedException(text, null) : new IOException(text);
    }

    private IOException explain(Exception failure) {
        if (failure instanceof ConnectException) {
            return new IOException(failure.getMessage() + "; is a node running there, and is its TCP port open?", failure);
        }
        IOException cause = failure instanceof IOException io ? io
                : new IOException(failure instanceof MalformedException ? failure.getMessage() : failure.toString(), failure);
        return state == State.HANDSHAKING || state == State.OPENING ? credentials.explain(engine, cause) : cause;
    }
}
