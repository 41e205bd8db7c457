package dev.keelraft.proto;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.keelraft.testsupport.LongRun;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.sessions.JqwikSession;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the codec against the running code of etcd's own package: the test builds the programs in {@code src/test/go}
 * and exchanges messages with them. Without Go, or if Go's modules cannot be downloaded, the test is skipped and says
 * so; {@link EtcdCompatibilityTest} still tests the recordings.
 */
@LongRun
class EtcdInteropTest {
    private static final File SOURCE = new File("src/test/go").getAbsoluteFile();
    private static final long SEED = 20_261_121;
    private static final int SAMPLES = 1_000;

    @TempDir
    static Path folder;

    private static String program = "";
    private static String olderProgram = "";

    @BeforeAll
    static void build() throws IOException, InterruptedException {
        program = build(SOURCE, "interop");
        olderProgram = build(new File(SOURCE, "older"), "older");
    }

    private static String build(File source, String name) throws IOException, InterruptedException {
        Path built = folder.resolve(name);
        GoProgram.build(source, built);
        return built.toString();
    }

    @Test
    void what_is_recorded_is_what_etcd_says_today() throws IOException, InterruptedException {
        List<String> golden = lines(List.of(program, "golden"), "");

        assertThat(golden).isEqualTo(Recorded.lines("golden"));
        assertThat(lines(List.of(program, "schema"), "")).isEqualTo(Recorded.lines("schema"));
        assertThat(lines(List.of(olderProgram), String.join("\n", golden))).isEqualTo(Recorded.lines("golden-3.5"));
    }

    @Test
    void etcd_reads_what_we_write_as_what_we_meant() throws IOException, InterruptedException {
        List<String> input = new ArrayList<>();
        List<String> expected = new ArrayList<>();
        for (Map.Entry<String, Object> value : EtcdCases.all().entrySet()) {
            Object meant = value.getValue();
            input.add(new Recorded.Value(Recorded.type(meant), value.getKey(), Recorded.encode(meant)).toString());
            expected.add(value.getKey() + " equal");
        }

        assertThat(lines(List.of(program, "check"), String.join("\n", input))).isEqualTo(expected);
    }

    @Test
    void random_values_pass_through_etcd_unchanged_but_for_our_own_fields() throws IOException, InterruptedException {
        List<Object> values = new ArrayList<>();
        JqwikSession.run(() -> {
            sample(KernelArbitraries.messages(), values);
            sample(KernelArbitraries.entries(), values);
            sample(KernelArbitraries.hardStates(), values);
            sample(KernelArbitraries.confStates(), values);
            sample(KernelArbitraries.snapshots(), values);
            sample(KernelArbitraries.confChanges(), values);
        });
        List<String> input = new ArrayList<>();
        List<String> expected = new ArrayList<>();
        for (Object value : values) {
            byte[] encoded = Recorded.encode(value);
            String type = Recorded.type(value);
            input.add(type + " " + Recorded.toHex(encoded));
            expected.add(Recorded.toHex(OwnFields.without(type, encoded)));
        }

        assertThat(lines(List.of(program, "echo"), String.join("\n", input))).isEqualTo(expected);
        assertThat(values).hasSize(6 * SAMPLES);
    }

    private static void sample(Arbitrary<?> arbitrary, List<Object> values) {
        RandomGenerator<?> generator = arbitrary.generator(SAMPLES);
        Random random = new Random(SEED);
        for (int i = 0; i < SAMPLES; i++) {
            values.add(generator.next(random).value());
        }
    }

    @Test
    void of_what_etcds_nodes_say_to_each_other_nothing_is_lost()
            throws IOException, InterruptedException, MalformedMessageException, InvalidProtocolBufferException {
        List<Recorded.Value> run = lines(List.of(program, "run"), "").stream()
                .map(Recorded.Value::parse)
                .toList();

        EtcdCompatibilityTest.checkNothingIsLost(run);
    }

    private static List<String> lines(List<String> command, String input) throws IOException, InterruptedException {
        GoProgram.Output output = GoProgram.run(SOURCE, command, input);
        assertThat(output.exitCode()).as(output.text()).isZero();
        return output.text().lines().toList();
    }
}
