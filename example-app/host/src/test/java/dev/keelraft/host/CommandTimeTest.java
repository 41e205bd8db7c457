package dev.keelraft.host;

import static dev.keelraft.host.fixtures.VirtualHosts.GROUP;
import static dev.keelraft.host.fixtures.VirtualHosts.upTo;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.LogLines;
import dev.keelraft.host.fixtures.NewFilesStore;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.model.MessageType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The contract of {@link TimedStateMachine}, at whole hosts in virtual time. */
@ExtendWith(QuietHosts.class)
class CommandTimeTest {
    private final Map<Long, RaftGroup<Diary>> groups = new TreeMap<>();
    private boolean holdsBack;
    private boolean needsAll = true;
    private final VirtualHosts hosts = new VirtualHosts(
            1,
            options -> options.snapshotLogBytes(2_000)
                    .holdBackNewFormats(holdsBack)
                    .requireAllFounders(needsAll));

    private static final class Timed extends Diary implements TimedStateMachine {
        final List<Optional<Instant>> calls = new ArrayList<>();

        @Override
        public void useTime(Optional<Instant> time) {
            calls.add(time);
        }
    }

    private static final class TimedStore extends NewFilesStore implements TimedStateMachine {
        final List<Optional<Instant>> calls = new ArrayList<>();

        TimedStore(Path directory) throws IOException {
            super(directory);
        }

        @Override
        public void useTime(Optional<Instant> time) {
            calls.add(time);
        }
    }

    private void start(long id, Supplier<Diary> code) throws IOException {
        if (groups.containsKey(id)) {
            hosts.close(id);
        }
        groups.put(id, hosts.start(id).group(GROUP, code, upTo(3)));
    }

    private void startAll() throws IOException {
        for (long id = 1; id <= 3; id++) {
            start(id, Timed::new);
        }
    }

    private RaftGroup<Diary> at(long id) {
        return requireNonNull(groups.get(id)).withTimeout(Duration.ofSeconds(20));
    }

    private void write(long id, String line) {
        hosts.answer(at(id).propose(Diary.bytes(line)));
    }

    private void letLead(long id) {
        hosts.answer(at(hosts.leaderOf(groups)).transferLeadership(id));
    }

    private List<Optional<Instant>> callsAt(long id) {
        return hosts.answer(at(id).read(state -> List.copyOf(((Timed) state).calls)));
    }

    private List<Optional<Instant>> callsAt(RaftGroup<TimedStore> group) {
        return hosts.answer(group.read(store -> List.copyOf(store.calls)));
    }

    @Test
    void only_commands_get_a_time_and_a_restored_member_gets_the_last_one_again() throws IOException {
        startAll();
        write(1, "a");
        write(2, "x".repeat(5_000));
        hosts.network.run(1_000);
        hosts.answer(at(1).openSession());
        List<Optional<Instant>> calls = callsAt(3);
        assertThat(calls).hasSize(2).allMatch(Optional::isPresent);

        start(3, Timed::new);

        assertThat(callsAt(3)).containsExactly(calls.get(1));
    }

    private RaftGroup<TimedStore> store(long id, long founders) throws IOException {
        return id > founders
                ? hosts.start(id).joinOnDisk(GROUP, TimedStore::new, upTo(id))
                : hosts.start(id).groupOnDisk(GROUP, TimedStore::new, upTo(founders));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_restarted_store_has_the_time_for_its_first_read_and_all_members_get_that_call(boolean holds)
            throws IOException {
        holdsBack = holds;
        List<RaftGroup<TimedStore>> stores = List.of(store(1, 3), store(2, 3), store(3, 3));
        hosts.network.run(3_000);
        hosts.answer(stores.get(0).propose(new byte[5_000]));
        hosts.network.run(3_000);
        int before = callsAt(stores.get(1)).size();
        hosts.close(3);

        RaftGroup<TimedStore> restarted = store(3, 3);
        List<CompletableFuture<Integer>> reads = Stream.generate(() -> restarted.read(store -> store.calls.size()))
                .limit(10)
                .toList();

        assertThat(reads.stream().map(hosts::answer)).containsOnly(1);
        assertThat(callsAt(restarted).get(0)).isPresent();
        assertThat(callsAt(stores.get(1)))
                .hasSize(before + 1)
                .endsWith(callsAt(restarted).get(0));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_new_store_has_the_time_for_a_read_before_the_first_command(boolean holds) throws IOException {
        holdsBack = holds;
        for (RaftGroup<TimedStore> store : List.of(store(1, 3), store(2, 3), store(3, 3))) {
            assertThat(callsAt(store.withTimeout(Duration.ofSeconds(20))))
                    .last()
                    .matches(Optional::isPresent);
        }
    }

    @Test
    void a_store_from_a_snapshot_gets_the_last_time_although_the_leader_needs_none() throws IOException {
        RaftGroup<TimedStore> first = store(1, 1);
        hosts.answer(first.propose(new byte[5_000]));
        // These entries get no time, and move the command out of the log.
        for (int i = 0; i < 200; i++) {
            hosts.answer(first.openSession());
        }
        hosts.network.run(3_000);
        List<Optional<Instant>> before = callsAt(first);
        hosts.close(1);

        RaftGroup<?> untimed = hosts.start(1).groupOnDisk(GROUP, NewFilesStore::new, upTo(1));
        RaftGroup<TimedStore> joined = store(2, 1);
        hosts.answer(untimed.add(2, VirtualHosts.address(2)));

        assertThat(hosts.answer(joined.awaitChange(store -> List.copyOf(store.calls), List.of())))
                .isEqualTo(before);
    }

    @Test
    void a_local_read_of_a_store_without_the_time_fails_until_the_group_takes_commands() throws IOException {
        RaftGroup<TimedStore> first = store(1, 2);
        store(2, 2);
        hosts.answer(first.propose(new byte[5_000]));
        hosts.network.run(3_000);
        hosts.close(1);
        hosts.close(2);

        RaftGroup<TimedStore> alone = store(1, 2);
        assertThat(hosts.thrown(alone.readLocal(0, store -> store.calls.size())))
                .hasMessageContaining("the store has had no time since it was opened");

        store(2, 2);
        hosts.until(() -> alone.status().leader() != 0);
        assertThat(hosts.answer(alone.readLocal(0, store -> store.calls.size())).value())
                .isOne();
    }

    @Test
    void a_group_without_sql_stays_in_format_6() throws IOException {
        try (LogLines log = new LogLines(GroupContext.class, Level.INFO)) {
            startAll();
            write(1, "a");
            hosts.network.run(10_000);

            assertThat(log.count("format 6")).isOne();
            assertThat(log.count("format 7")).isZero();
        }
    }

    @Test
    void a_command_without_a_time_gets_that_of_the_leader_or_else_that_of_the_last_command() throws IOException {
        startAll();
        write(1, "a");
        start(3, Diary::new);
        hosts.network.run(3_000);
        letLead(1);
        write(3, "forwarded");
        letLead(3);
        write(3, "of a leader with older code");

        List<Instant> times = callsAt(2).stream().map(Optional::orElseThrow).toList();
        assertThat(times.get(1)).isAfter(times.get(0)).isEqualTo(times.get(2));
    }

    @Test
    void the_first_commands_have_a_time_although_a_founder_stores_entries_and_does_not_report() throws IOException {
        needsAll = false;
        hosts.network.drop(message -> message.from() == 3 && message.type() != MessageType.APPEND_RESPONSE);
        startAll();
        hosts.until(() -> at(1).status().leader() != 0);

        List.of(at(1).propose(Diary.bytes("a")), at(2).propose(Diary.bytes("b")))
                .forEach(hosts::answer);

        assertThat(callsAt(1)).hasSize(2).allMatch(Optional::isPresent);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_new_cluster_holds_back_only_the_formats_after_5(boolean allHoldBack) throws IOException {
        holdsBack = allHoldBack;
        start(1, Timed::new);
        start(3, Timed::new);
        holdsBack = true;
        start(2, Timed::new);
        write(2, "a");
        hosts.answer(at(1).openSession());

        assertThat(callsAt(1))
                .as("a call for each entry: the format, the command and the session")
                .map(Optional::isPresent)
                .containsExactly(false, true, true);
    }

    @ParameterizedTest
    @CsvSource({"true, 0", "false, 1"})
    void a_new_group_of_an_older_cluster_locks_out_no_absent_member_that_reads_only_format_5(boolean holds, int rises)
            throws IOException {
        holdsBack = holds;
        needsAll = false;
        start(1, Diary::new);
        start(2, Diary::new);
        write(1, "a");
        try (LogLines log = new LogLines(GroupContext.class, Level.INFO)) {
            for (long id = 1; id <= 2; id++) {
                start(id, Diary::new);
                groups.put(id, hosts.host(id).group(GROUP + 1, Timed::new, upTo(3)));
            }
            write(1, "b");

            assertThat(log.count("format 6")).isZero();
            assertThat(log.count("format 5")).isEqualTo(rises);
        }
    }

    private void assertLastTimeIsRight(long member) {
        List<Optional<Instant>> calls = callsAt(member);
        assertThat(calls.get(calls.size() - 1).orElseThrow().toEpochMilli())
                .isCloseTo(hosts.network.millis(), within(1_000L));
    }

    @ParameterizedTest
    @CsvSource({"1, 86400, 1", "2, 86400, 1", "1, -90, 1", "2, -90, 1", "1, 5, 0"})
    void a_wrong_clock_gives_no_command_its_time_and_its_member_warns_once(long wrong, int seconds, int warnings)
            throws IOException {
        hosts.clockOffsets.put(wrong, Duration.ofSeconds(seconds));
        try (LogLines log = new LogLines(GroupContext.class, Level.WARNING)) {
            startAll();
            letLead(1);
            for (long id = 1; id <= 3; id++) {
                write(id, "a");
                assertLastTimeIsRight(id);
            }
            hosts.network.run(5_000);

            assertThat(log.count("that of the majority")).isEqualTo(warnings);
        }
    }

    @Test
    void three_clocks_that_all_differ_give_the_median() throws IOException {
        hosts.clockOffsets.putAll(Map.of(1L, Duration.ofHours(5), 3L, Duration.ofHours(-2)));
        startAll();
        letLead(1);
        write(3, "a");

        assertLastTimeIsRight(3);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void the_clock_of_a_member_that_has_failed_still_counts(long leader) throws IOException {
        hosts.clockOffsets.put(1L, Duration.ofDays(1));
        startAll();
        letLead(leader);
        hosts.network.run(2_000);
        hosts.kill(3);
        hosts.network.run(60_000);

        write(1, "a");
        assertLastTimeIsRight(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void two_clocks_that_contradict_each_other_give_no_time_until_one_is_corrected_or_a_third_decides(boolean corrects)
            throws IOException {
        startAll();
        write(1, "a");
        hosts.close(3);
        groups.remove(3L);
        hosts.clockOffsets.put(1L, Duration.ofDays(-1));
        start(1, Timed::new);
        start(2, Timed::new);

        for (long id = 1; id <= 2; id++) {
            assertThat(hosts.thrown(at(id).propose(Diary.bytes("b"))))
                    .hasMessageContaining("the clocks of the voters are 86")
                    .matches(thrown ->
                            !((RequestFailedException) thrown).failure().mayBeExecuted());
            assertThat(callsAt(id)).hasSize(1);
            assertThat(hosts.answer(at(id).health()).reason()).contains("the clocks of the voters");
            assertThat(hosts.answer(at(id).health()).isReady()).isFalse();
        }

        hosts.clockOffsets.clear();
        start(corrects ? 1 : 3, Timed::new);
        write(1, "c");
        assertLastTimeIsRight(2);
    }
}
