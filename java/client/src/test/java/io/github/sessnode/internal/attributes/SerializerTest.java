package io.github.sessnode.internal.attributes;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.ObjectInputFilter;
import java.io.Serializable;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SerializerTest {
    private static final ClassLoader LOADER = SerializerTest.class.getClassLoader();
    private static final Serializer PLAIN = new Serializer(LOADER, null, null);

    @Test
    void classesAndProxiesComeFromTheGivenLoader() throws Exception {
        byte[] bytes = PLAIN.serialize(new Object[] {new Handler(), proxy(), int.class});
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (Application application = new Application()) {
            Object[] values = (Object[]) new Serializer(application, null, null).deserialize(bytes);
            assertSame(application, values[0].getClass().getClassLoader());
            assertSame(application, values[1].getClass().getInterfaces()[0].getClassLoader());
            assertSame(int.class, values[2]);
        }
        assertSame(before, Thread.currentThread().getContextClassLoader());
        assertRefused("ClassNotFound", new Serializer(ClassLoader.getPlatformClassLoader(), null, null), bytes);
    }

    @Test
    void nameFilterAppliesBeforeAClassIsLoaded() throws Exception {
        try (Application application = new Application()) {
            Serializer filtered = new Serializer(application, name -> name.startsWith("java."), null);
            assertEquals(List.of(1), filtered.deserialize(PLAIN.serialize(new ArrayList<>(List.of(1)))));
            assertRefused("Handler", filtered, PLAIN.serialize(new ArrayList<>(List.of(new Handler()))));
            assertRefused("Service", filtered, PLAIN.serialize(proxy()));
            assertFalse(application.used);
        }
    }

    @Test
    void patternAsPeopleTypeIt() throws Exception {
        Serializer filtered = new Serializer(LOADER, null, " java.**;\r\n  !* ");
        assertEquals(1, filtered.deserialize(PLAIN.serialize(1)));
        assertRefused("Handler", filtered, PLAIN.serialize(new Handler()));
        assertThrows(IllegalArgumentException.class, () -> new Serializer(LOADER, null, "!a.*, !b.*"));
        assertThrows(IllegalArgumentException.class, () -> new Serializer(LOADER, null, "maxdepth=many"));
    }

    @Test
    void jvmWideFilterStillApplies() throws Exception {
        // It cannot be unset, so it rejects only a class that no other test uses.
        if (ObjectInputFilter.Config.getSerialFilter() == null) {
            ObjectInputFilter.Config.setSerialFilter(ObjectInputFilter.Config.createFilter("!" + Banned.class.getName()));
        }
        assertRefused("jdk.serialFilter", new Serializer(LOADER, null, "*"), PLAIN.serialize(new Banned()));
    }

    @Test
    void fewBytesAllocateNoLargeArray() throws Exception {
        byte[] array = PLAIN.serialize(new long[0]);
        ByteBuffer.wrap(array).putInt(array.length - 4, 1 << 30);
        assertRefused("too long", PLAIN, array);
        byte[] map = PLAIN.serialize(new HashMap<>());
        ByteBuffer.wrap(map).putInt(map.length - 5, 1 << 28);
        assertRefused("too long", PLAIN, map);
        // Each of these arrays alone is within the limit.
        byte[] nested = PLAIN.serialize(new Object[] {new Object[0]});
        ByteBuffer.wrap(nested).putInt(nested.length - 4, 60_000).putInt(nested.length - 14, 60_000);
        assertRefused("too long", PLAIN, nested);
    }

    @Test
    void largeHonestValuesPass() throws Exception {
        Map<Integer, Object> map = new HashMap<>(16, 0.25f);
        for (int i = 0; i < 33_000; i++) {
            map.put(i, null);
        }
        assertEquals(map, PLAIN.deserialize(PLAIN.serialize(map)));
        assertArrayEquals(new byte[1 << 20], (byte[]) PLAIN.deserialize(PLAIN.serialize(new byte[1 << 20])));
    }

    @Test
    void depthReferencesAndBytesAreLimited() throws Exception {
        Object[] deep = {};
        for (int i = 0; i < Serializer.DEPTH_MAX; i++) {
            deep = new Object[] {deep};
        }
        assertRefused("maxdepth", PLAIN, PLAIN.serialize(deep));
        assertArrayEquals(deep, (Object[]) new Serializer(LOADER, null, "maxdepth=500").deserialize(PLAIN.serialize(deep)));
        Object[] many = new Object[Serializer.REFERENCES_MAX + 1];
        many[many.length - 1] = 1;
        assertRefused("maxrefs", PLAIN, PLAIN.serialize(many));
        assertRefused("limit", PLAIN, new byte[Serializer.BYTES_MAX + 1]);
    }

    @Test
    void damagedBytesThrowOnlyIoException() throws Exception {
        byte[] good = PLAIN.serialize(new HashMap<>(Map.of("list", new ArrayList<>(List.of(1L, "x")), "array", new int[3])));
        Random random = new Random(1);
        int refused = 0;
        for (int i = 0; i < 1000; i++) {
            byte[] bad = Arrays.copyOf(good, i % 4 == 0 ? 1 + random.nextInt(good.length) : good.length);
            bad[random.nextInt(bad.length)] = (byte) random.nextInt();
            try {
                PLAIN.deserialize(bad);
            } catch (IOException e) {
                refused++;
            }
        }
        assertTrue(refused > 500, "refused " + refused);
    }

    private static void assertRefused(String reason, Serializer serializer, byte[] bytes) {
        String message = assertThrows(IOException.class, () -> serializer.deserialize(bytes)).getMessage();
        assertTrue(message.contains(reason), message);
    }

    private static Object proxy() {
        return Proxy.newProxyInstance(LOADER, new Class<?>[] {Service.class}, new Handler());
    }

    interface Service {
    }

    private record Banned() implements Serializable {
    }

    private static final class Handler implements InvocationHandler, Serializable {
        private static final long serialVersionUID = 1;

        @Override
        public Object invoke(Object proxy, Method method, Object[] arguments) {
            return null;
        }
    }

    /** Has its own copies of the test's classes, like a web application. */
    private static final class Application extends URLClassLoader {
        boolean used;

        Application() {
            super(new URL[] {SerializerTest.class.getProtectionDomain().getCodeSource().getLocation()}, getPlatformClassLoader());
        }

        @Override
        protected Class<?> findClass(String name) throws ClassNotFoundException {
            used = true;
            return super.findClass(name);
        }
    }
}
