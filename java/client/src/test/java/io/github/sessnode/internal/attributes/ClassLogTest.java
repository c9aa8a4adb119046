package io.github.sessnode.internal.attributes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.io.Serializable;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.DayOfWeek;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ClassLogTest {
    private static final ClassLoader LOADER = ClassLogTest.class.getClassLoader();

    @Test
    void theLoggedFilterReadsWhatWasWrittenAndNothingElse() throws IOException {
        List<String> lines = new ArrayList<>();
        Serializer learning = new Serializer(LOADER, null, null, new ClassLog(lines::add));
        Object proxy = Proxy.newProxyInstance(LOADER, new Class<?>[] {Runnable.class},
                (InvocationHandler & Serializable) (self, method, arguments) -> "proxy");
        Object value = List.of(new HashMap<>(Map.of("n", 1)), Instant.EPOCH, EnumSet.of(DayOfWeek.MONDAY), proxy);
        byte[] bytes = learning.serialize(value);
        learning.serialize(value);
        learning.allowsUnlistedClasses();
        assertEquals(1, lines.size());
        String filter = lines.get(0).replaceFirst(".* ", "");
        assertFalse(filter.matches(".*([Pp]roxy\\d|0x).*"), filter);
        Serializer strict = new Serializer(LOADER, null, filter);
        assertEquals(value.toString(), strict.deserialize(bytes).toString());
        assertThrows(IOException.class, () -> strict.deserialize(strict.serialize(new Date())));
    }

    @ParameterizedTest
    @CsvSource({",true", "*,true", "maxdepth=9,true", "java.**,true", "!com.example.**,true", "java.**;!*,false"})
    void onlyAClosedListRestrictsTheClasses(String filter, boolean open) {
        assertEquals(open, new Serializer(LOADER, null, filter).allowsUnlistedClasses());
    }
}
