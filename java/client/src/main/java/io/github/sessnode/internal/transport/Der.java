package io.github.sessnode.internal.transport;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Locale;

/** Encodes the few ASN.1 types of a certificate, because the JDK has no public API that makes one. */
final class Der {
    private Der() {
    }

    /** Encodes a value of less than 64 KiB. */
    static byte[] value(int tag, byte[]... parts) {
        byte[] contents = concat(parts);
        int length = contents.length;
        byte[] size = length < 0x80 ? new byte[] {(byte) length}
                : length < 0x100 ? new byte[] {(byte) 0x81, (byte) length} : new byte[] {(byte) 0x82, (byte) (length >> 8), (byte) length};
        return concat(new byte[] {(byte) tag}, size, contents);
    }

    static byte[] sequence(byte[]... parts) {
        return value(0x30, parts);
    }

    static byte[] octets(byte[] contents) {
        return value(0x04, contents);
    }

    static byte[] bits(byte[] wholeBytes) {
        return value(0x03, new byte[1], wholeBytes);
    }

    static byte[] oid(String encodedHex) {
        return value(0x06, hex(encodedHex));
    }

    static byte[] printable(String text) {
        return value(0x13, text.getBytes(StandardCharsets.US_ASCII));
    }

    /** Encodes a GeneralizedTime. */
    static byte[] time(Instant time) {
        String text = DateTimeFormatter.ofPattern("uuuuMMddHHmmss'Z'", Locale.ROOT).format(time.atOffset(ZoneOffset.UTC));
        return value(0x18, text.getBytes(StandardCharsets.US_ASCII));
    }

    static byte[] hex(String digits) {
        return HexFormat.of().parseHex(digits);
    }

    static byte[] concat(byte[]... parts) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            out.writeBytes(part);
        }
        return out.toByteArray();
    }
}
