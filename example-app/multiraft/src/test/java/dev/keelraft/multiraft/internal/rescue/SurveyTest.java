package dev.keelraft.multiraft.internal.rescue;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;

/** Pins the bytes of the newest survey. {@code StoredDirectoriesTest} reads the earlier versions. */
class SurveyTest {
    private static final String VERSION_3 = """
            0014 6b65656c2d67726f757073207375727665792033
            00000005 0000000000000001 0000000000000002 0000000000000003 0000000000000004 0000000000000005
            00000001 0000000000000006
            00000001 0000000000000007
            00000001 0000000000000008
            00000001 0000000000000009
            00000001 000000000000000a
            00000004 000000000000000b 000000000000000c 000000000000000d 000000000000000e
            00000001 000000000000000f
            00000001 00000001 0000000000000010 00000000
            """;

    @Test
    void version_3_has_these_bytes() throws IOException {
        Survey.Log log =
                new Survey.Log(11, 12, 13, 14, List.of(15L), List.of(new Survey.Voters(List.of(16L), List.of())));
        Survey survey = new Survey(
                1, 2, 3, 4, 5, List.of(6L), List.of(7L), List.of(8L), List.of(9L), Set.of(10L), List.of(log));

        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(survey.encode()))) {
            assertThat(HexFormat.of().formatHex(in.readAllBytes())).isEqualTo(VERSION_3.replaceAll("\\s", ""));
        }
        assertThat(Survey.decode(survey.encode())).isEqualTo(survey);
    }
}
