package io.github.sessnode.internal.attributes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class LabelsTest {
    @Test
    void longLabelKeepsTheWholeCharactersThatFit() {
        String fitting = "x" + "\uD83D\uDCF1".repeat(63);
        assertEquals(fitting, new String(Labels.encode(fitting + "\uD83D\uDCF1 and more"), StandardCharsets.UTF_8));
        assertEquals(256, Labels.encode("x".repeat(256)).length);
    }
}
