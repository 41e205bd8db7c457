package dev.keelraft.loop.example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.loop.testkit.SimulatedLoop;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The page's database passes the testkit's check, and each mistake in it gets its cause. */
class PairsTest {
    enum Mistake {
        COMMIT_FOR_EACH_COMMAND("not stored atomically"),
        POSITION_AFTER_COMMIT("not stored atomically"),
        POSITION_BEFORE_COMMANDS("not stored atomically"),
        LOST_POSITION("position() does not return"),
        LATE_CAPTURE("pin the state in capture()"),
        EMPTY_CLEAR("clear() has left"),
        REVERSED_BATCH("another result"),
        IGNORED_EMPTY_BATCH("position() does not return");

        final String cause;

        Mistake(String cause) {
            this.cause = cause;
        }
    }

    private static void check(long seed, SimulatedLoop.Opener<Pairs> opener) {
        SimulatedLoop.checkDatabase(
                seed,
                opener,
                random -> (random.nextInt(8) + "=" + random.nextInt()).getBytes(UTF_8),
                random -> Integer.toString(random.nextInt(8)).getBytes(UTF_8));
    }

    @Test
    @Sampled
    void it_gets_each_command_once_whatever_a_crash_leaves() {
        Seeds.of(3, 30).forEach(seed -> check(seed, Pairs::new));
    }

    @ParameterizedTest
    @EnumSource
    void the_check_names_a_mistake(Mistake mistake) {
        assertThatThrownBy(() ->
                        LongStream.range(0, 5).forEach(seed -> check(seed, folder -> new Faulty(folder, mistake))))
                .hasMessageStartingWith("seed ")
                .hasMessageContaining(mistake.cause);
    }

    private static final class Faulty extends Pairs {
        private final Mistake mistake;

        Faulty(Path folder, Mistake mistake) throws SQLException {
            super(folder);
            this.mistake = mistake;
        }

        @Override
        public List<byte[]> apply(List<Command> commands, byte[] position) throws SQLException {
            List<byte[]> results = new ArrayList<>();
            switch (mistake) {
                case COMMIT_FOR_EACH_COMMAND -> {
                    for (Command command : commands) {
                        results.addAll(super.apply(List.of(command), position));
                    }
                }
                case POSITION_AFTER_COMMIT -> results.addAll(super.apply(commands, position()));
                case POSITION_BEFORE_COMMANDS -> {
                    var _ = super.apply(List.of(), position);
                    return super.apply(commands, position);
                }
                case LOST_POSITION -> {
                    return super.apply(commands, new byte[0]);
                }
                case REVERSED_BATCH -> {
                    return super.apply(commands.reversed(), position).reversed();
                }
                case IGNORED_EMPTY_BATCH -> {
                    return commands.isEmpty() ? results : super.apply(commands, position);
                }
                case LATE_CAPTURE, EMPTY_CLEAR -> {
                    return super.apply(commands, position);
                }
            }
            var _ = super.apply(List.of(), position);
            return results;
        }

        @Override
        public Capture capture() throws SQLException {
            return mistake != Mistake.LATE_CAPTURE
                    ? super.capture()
                    : snapshot -> {
                        Capture late = super.capture();
                        late.writeTo(snapshot);
                        late.close();
                    };
        }

        @Override
        public void clear() throws SQLException {
            if (mistake != Mistake.EMPTY_CLEAR) {
                super.clear();
            }
        }
    }
}
