package dev.keelraft.host.internal.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.CommandName;
import dev.keelraft.host.Outcome.Kind;
import dev.keelraft.host.internal.state.SessionTable.Verdict;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.statistics.Statistics;
import net.jqwik.api.statistics.StatisticsReport;
import net.jqwik.api.statistics.StatisticsReport.StatisticsReportMode;

/**
 * Processes propose commands several times, restart, and lose their sessions, while old copies of everything arrive in
 * any order.
 */
class SessionTablePropertyTest {
    private static final int MAX_SESSIONS = 3;

    /**
     * An entry of the log.
     *
     * @param appliedIndex for a registration: how far its process had applied the log
     */
    private record Copy(boolean isRegistration, CommandName name, long appliedIndex) {}

    /** What the table should do, with lists that are searched from end to end, and without ever forgetting a result. */
    private static final class Model {
        /** The open sessions, and when each was last used. */
        final Map<Long, Long> open = new HashMap<>();

        final Map<Long, Long> acknowledgedBelow = new HashMap<>();
        final Map<List<Long>, Long> executedAt = new HashMap<>();
        long removedAt;

        Kind register(CommandName name, long appliedIndex, long index) {
            if (!open.containsKey(name.session())) {
                if (appliedIndex < removedAt) {
                    return Kind.UNKNOWN_SESSION;
                }
                if (open.size() == MAX_SESSIONS) {
                    open.remove(Collections.min(open.entrySet(), Map.Entry.comparingByValue())
                            .getKey());
                    removedAt = index;
                }
            }
            open.merge(name.session(), index, Math::max);
            acknowledge(name);
            return Kind.REGISTERED;
        }

        private void acknowledge(CommandName name) {
            acknowledgedBelow.merge(name.session(), name.acknowledgedBelow(), Math::max);
        }

        /** Returns what becomes of a command. An executed command has the index of its execution as its result. */
        Kind apply(CommandName name, long index) {
            if (!open.containsKey(name.session())) {
                return Kind.UNKNOWN_SESSION;
            }
            acknowledge(name);
            if (name.sequence() < acknowledgedBelow.getOrDefault(name.session(), 0L)) {
                return Kind.NOT_EXECUTED;
            }
            if (executedAt.putIfAbsent(List.of(name.session(), name.sequence()), index) == null) {
                open.put(name.session(), index);
            }
            return Kind.EXECUTED;
        }
    }

    /** A process, which opens another session when it restarts. */
    private static final class Sender {
        long session;
        long lastSequence;
        long acknowledgedBelow;
    }

    /** One log, which the table and the model apply. */
    private static final class Run {
        final Model model = new Model();
        final List<Copy> sent = new ArrayList<>();
        final Set<CommandName> executed = new HashSet<>();
        SessionTable table = new SessionTable(MAX_SESSIONS);
        long index;

        void run(long seed, int steps) throws IOException {
            Random random = new Random(seed);
            List<Sender> processes = List.of(new Sender(), new Sender(), new Sender(), new Sender());
            for (int i = 0; i < steps; i++) {
                Sender process = processes.get(random.nextInt(processes.size()));
                int action = random.nextInt(100);
                if (process.session == 0 || action < 10) {
                    process.session = 1L + i;
                    process.lastSequence = 1;
                    process.acknowledgedBelow = 1;
                    sent.add(new Copy(true, new CommandName(process.session, 1, 1), index));
                } else if (action < 50) {
                    process.lastSequence++;
                    process.acknowledgedBelow +=
                            random.nextInt((int) (process.lastSequence - process.acknowledgedBelow + 1));
                    sent.add(new Copy(
                            false,
                            new CommandName(process.session, process.lastSequence, process.acknowledgedBelow),
                            0));
                } else if (action < 55) {
                    table = SessionTableTest.copyOf(table, MAX_SESSIONS);
                }
                if (action < 90) {
                    apply(random.nextInt(4) > 0 ? sent.get(sent.size() - 1) : sent.get(random.nextInt(sent.size())));
                }
                if (!model.open.containsKey(process.session) && random.nextInt(4) == 0) {
                    process.session = 0;
                }
            }
        }

        private void apply(Copy copy) {
            index++;
            CommandName name = copy.name;
            if (copy.isRegistration) {
                assertThat(table.register(name, copy.appliedIndex, index))
                        .as("%s at %d", copy, index)
                        .isEqualTo(model.register(name, copy.appliedIndex, index));
                return;
            }
            Verdict verdict = table.verdict(name);
            Kind expected = model.apply(name, index);
            assertThat(verdict.kind()).as("%s at %d", copy, index).isEqualTo(expected);
            Statistics.label("outcome").collect(expected);
            if (verdict.mustExecute()) {
                assertThat(executed.add(new CommandName(name.session(), name.sequence(), 0)))
                        .as("%s is executed for the first time", copy)
                        .isTrue();
                table.executed(name, index, resultOf(index));
            } else if (expected == Kind.EXECUTED) {
                assertThat(verdict.result())
                        .isEqualTo(
                                resultOf(model.executedAt.getOrDefault(List.of(name.session(), name.sequence()), 0L)));
            }
        }
    }

    @Property
    @StatisticsReport(StatisticsReportMode.OFF)
    @LongRun
    void every_command_is_executed_once_at_most_and_otherwise_answered_as_the_model_says(
            @ForAll long seed, @ForAll @IntRange(min = 1, max = 400) int steps) throws IOException {
        new Run().run(seed, steps);
        Statistics.label("outcome").coverage(coverage -> {
            coverage.check(Kind.UNKNOWN_SESSION).percentage(share -> share > 1);
            coverage.check(Kind.NOT_EXECUTED).percentage(share -> share > 1);
            coverage.check(Kind.EXECUTED).percentage(share -> share > 10);
        });
    }

    private static byte[] resultOf(long executedAt) {
        return Long.toString(executedAt).getBytes(StandardCharsets.US_ASCII);
    }
}
