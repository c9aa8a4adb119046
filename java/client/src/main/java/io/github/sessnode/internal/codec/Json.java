package io.github.sessnode.internal.codec;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/** A JSON object whose numbers are integers. A missing member reads as empty, zero or false. */
public final class Json {
    private static final int DEPTH_MAX = 16;

    private final Map<String, Object> members = new LinkedHashMap<>();

    /** Reads a document. An invalid one is a {@link MalformedException}. */
    public static Json parse(String document) {
        try {
            if (new Parser(document).value(0) instanceof Json object) {
                return object;
            }
        } catch (IndexOutOfBoundsException | NumberFormatException e) {
            throw new MalformedException("a JSON document is truncated or invalid");
        }
        throw new MalformedException("a JSON document is not an object");
    }

    /** Sets a member to a text, a number, a boolean or null. */
    public Json with(String name, Object value) {
        members.put(name, value);
        return this;
    }

    public String text(String name) {
        return members.get(name) instanceof String text ? text : "";
    }

    public long number(String name) {
        return members.get(name) instanceof Long number ? number : 0;
    }

    public boolean is(String name) {
        return Boolean.TRUE.equals(members.get(name));
    }

    public List<Json> objects(String name) {
        return members.get(name) instanceof List<?> items ? items.stream().map(Json.class::cast).toList() : List.of();
    }

    /** Returns the document for the members that {@link #with} has set. */
    public String encode() {
        StringJoiner out = new StringJoiner(",", "{", "}");
        members.forEach((name, value) -> out.add(quote(name) + ":" + (value instanceof String text ? quote(text) : value)));
        return out.toString();
    }

    private static String quote(String text) {
        StringBuilder out = new StringBuilder("\"");
        for (char c : text.toCharArray()) {
            if (c < ' ' || c == '"' || c == '\\') {
                out.append("\\u").append(HexFormat.of().toHexDigits(c));
            } else {
                out.append(c);
            }
        }
        return out.append('"').toString();
    }

    /** Reads the compact form that nodes write, which has no white space. */
    private static final class Parser {
        private final String document;
        private int at;

        Parser(String document) {
            this.document = document;
        }

        Object value(int depth) {
            if (depth > DEPTH_MAX) {
                throw new MalformedException("a JSON document has more than " + DEPTH_MAX + " levels");
            }
            if (skip('{')) {
                Json object = new Json();
                items('}', () -> {
                    String name = text();
                    expect(':');
                    object.with(name, value(depth + 1));
                });
                return object;
            }
            if (skip('[')) {
                List<Object> list = new ArrayList<>();
                items(']', () -> list.add(value(depth + 1)));
                return list;
            }
            return document.charAt(at) == '"' ? text() : literal();
        }

        private void items(char end, Runnable readItem) {
            if (!skip(end)) {
                do {
                    readItem.run();
                } while (skip(','));
                expect(end);
            }
        }

        private String text() {
            expect('"');
            StringBuilder out = new StringBuilder();
            while (!skip('"')) {
                if (!skip('\\')) {
                    out.append(document.charAt(at++));
                } else if (skip('u')) {
                    out.append((char) Integer.parseInt(document, at, at + 4, 16));
                    at += 4;
                } else {
                    out.append("\"\\/\b\f\n\r\t".charAt("\"\\/bfnrt".indexOf(document.charAt(at++))));
                }
            }
            return out.toString();
        }

        private Object literal() {
            int from = at;
            while (",]}".indexOf(document.charAt(at)) < 0) {
                at++;
            }
            String word = document.substring(from, at);
            return switch (word) {
                case "null" -> null;
                case "true", "false" -> Boolean.valueOf(word);
                default -> Long.valueOf(word);
            };
        }

        private boolean skip(char c) {
            boolean isNext = document.charAt(at) == c;
            at += isNext ? 1 : 0;
            return isNext;
        }

        private void expect(char c) {
            if (!skip(c)) {
                throw new MalformedException("a JSON document lacks " + c + " at index " + at);
            }
        }
    }
}
