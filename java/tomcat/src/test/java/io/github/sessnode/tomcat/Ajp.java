package io.github.sessnode.tomcat;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Enough of AJP 1.3 for one GET. */
final class Ajp {
    private static final int SEND_BODY = 3;
    private static final int SEND_HEADERS = 4;
    private static final int END_RESPONSE = 5;

    private Ajp() {
    }

    /** Returns the status, a space and the body. */
    static String get(Server server, String path, String query) throws IOException {
        ByteArrayOutputStream request = new ByteArrayOutputStream();
        DataOutputStream fields = new DataOutputStream(request);
        fields.write(new byte[] {2, 2}); // forward request, GET
        for (String text : List.of("HTTP/1.1", path, "127.0.0.1", "localhost", "localhost")) {
            fields.writeUTF(text);
            fields.write(0);
        }
        fields.write(new byte[] {0, 80, 0, 0, 0, 5}); // port, no TLS, no headers, the query follows
        fields.writeUTF(query.substring(1));
        fields.write(new byte[] {0, -1});
        try (Socket socket = new Socket("127.0.0.1", server.ajp.getLocalPort())) {
            socket.setSoTimeout(120_000);
            socket.getOutputStream().write(ByteBuffer.allocate(4 + request.size()).putShort((short) 0x1234).putShort((short) request.size())
                    .put(request.toByteArray()).array());
            DataInputStream in = new DataInputStream(socket.getInputStream());
            StringBuilder result = new StringBuilder();
            while (true) {
                ByteBuffer packet = ByteBuffer.wrap(in.readNBytes(in.readInt() & 0xffff));
                byte type = packet.get();
                if (type == END_RESPONSE) {
                    return result.toString();
                } else if (type == SEND_HEADERS) {
                    result.append(packet.getShort()).append(' ');
                } else if (type == SEND_BODY) {
                    result.append(new String(packet.array(), 3, packet.getShort(), StandardCharsets.US_ASCII));
                }
            }
        }
    }
}
