package dev.keelraft.host;

import static dev.keelraft.host.fixtures.VirtualHosts.GROUP;
import static dev.keelraft.host.fixtures.VirtualHosts.upTo;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.NumberFile;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.RealFiles;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.internal.state.StoreHooks;
import dev.keelraft.model.MessageType;
import dev.keelraft.simulator.internal.ObservedHooks;
import dev.keelraft.sqlite.UnequalSql;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Members of keel-sqlite that have other engines or other limits keep equal states, at whole hosts in virtual time. */
@ExtendWith(QuietHosts.class)
class UnequalMembersTest {
    private static final int BURST = 20;
    private static final String ROW = "INSERT INTO t VALUES (1)";
    private static final String LARGE = "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 300000)"
            + " INSERT INTO t SELECT zeroblob(100) FROM n";
    private static final String ENDLESS = LARGE.replace(" LIMIT 300000", "");
    private static final String REFUSED =
            "error: the SQL has run for too long, written too much, or needed too much memory";

    private final RealFiles files = new RealFiles();
    private final List<Path> stores = new ArrayList<>();
    private final Map<Long, RaftGroup<Member>> groups = new TreeMap<>();
    private final VirtualHosts hosts = new VirtualHosts(
            1, options -> options.requestTimeout(Duration.ofSeconds(20)).raiseVersionOnRequest(true));

    // These hold from the next start of a member on.
    private final Map<Long, Long> engines = new TreeMap<>();
    private final Set<Long> limited = new HashSet<>();
    private List<String> schema = List.of("CREATE TABLE t (a)");
    private boolean hidesStore;
    private boolean hasOwnThread;

    /** Lets the host see a store with another engine. */
    private final class Member implements DiskStateMachine, VersionedStateMachine {
        final UnequalSql store;
        final StoreHooks hooks;
        final boolean isHidden = hidesStore;
        private final long id;

        Member(long id, Path directory) throws IOException {
            this.id = id;
            long engine = engines.getOrDefault(id, 1L);
            store = new UnequalSql(directory, limited.contains(id) ? 1 << 20 : 1 << 30, schema);
            hooks = isHidden
                    ? StoreHooks.of(store).orElseThrow()
                    : new ObservedHooks(StoreHooks.of(store).orElseThrow(), files.uses) {
                        @Override
                        public long engine() {
                            return engine;
                        }

                        @Override
                        public String describe(long any) {
                            return "engine " + any;
                        }
                    };
        }

        @Override
        public byte[] apply(long index, byte[] command) {
            hosts.spend(id, hasOwnThread ? Duration.ofMillis(20).toNanos() : 0);
            return store.apply(index, command);
        }

        @Override
        public void commit(Map<Integer, byte[]> rows) throws IOException {
            store.commit(rows);
        }

        @Override
        public Map<Integer, byte[]> hostRows() throws IOException {
            return store.hostRows();
        }

        @Override
        public void sync() {
            store.sync();
        }

        @Override
        public SnapshotWriter snapshot() {
            return store.snapshot();
        }

        @Override
        public void restore(InputStream in) throws IOException {
            store.restore(in);
        }

        @Override
        public void close() throws IOException {
            store.close();
        }

        @Override
        public int highestVersion() {
            return store.highestVersion();
        }

        @Override
        public void useVersion(int version) {
            store.useVersion(version);
        }

        @Override
        public void migrateTo(int version) {
            store.migrateTo(version);
        }
    }

    static {
        StoreHooks.register(Member.class, member -> member.isHidden ? null : member.hooks);
    }

    @AfterEach
    void close() throws IOException {
        groups.keySet().forEach(hosts::close);
        files.close();
    }

    private void start(long... ids) throws IOException {
        for (long id : ids) {
            stop(id);
            DiskStateMachine.Opener<Member> opener = simulated -> {
                stores.add(files.next());
                return new Member(
                        id, Files.createDirectories(stores.get(NumberFile.readOrWrite(simulated, stores.size() - 1))));
            };
            RaftHost host = hosts.start(id);
            if (hasOwnThread) {
                host.group(GROUP + 1, Diary::new, upTo(3));
            }
            groups.put(
                    id, id > 3 ? host.joinOnDisk(GROUP, opener, upTo(id)) : host.groupOnDisk(GROUP, opener, upTo(3)));
        }
    }

    private void stop(long id) {
        if (groups.remove(id) != null) {
            hosts.close(id);
        }
    }

    private RaftGroup<Member> at(long id) {
        return requireNonNull(groups.get(id));
    }

    private CompletableFuture<String> propose(long id, String sql) {
        return at(id).propose(sql.getBytes(UTF_8)).thenApply(answer -> new String(answer, UTF_8));
    }

    private String run(long id, String sql) {
        return hosts.answer(propose(id, sql));
    }

    private void letLead(long id) {
        hosts.network.run(1_000);
        hosts.answer(at(hosts.leaderOf(groups)).transferLeadership(id));
    }

    private void assertRows(int rows, long... ids) {
        hosts.network.run(5_000);
        for (long id : ids) {
            String found = hosts.answer(at(id).read(member -> member.store.ask("SELECT count(*) FROM t")));
            assertThat(found).as("the rows of member %d", id).isEqualTo(Integer.toString(rows));
        }
    }

    private void assertExecutesNothing(long id, long own, long needed) {
        String reason = "this member has engine " + own + ", but the next commands need engine " + needed;
        assertThat(hosts.thrown(propose(id, ROW))).hasMessageContaining(reason);
        Health health = hosts.answer(at(id).health());
        assertThat(health.state()).isEqualTo(Health.State.BEHIND);
        assertThat(health.reason()).contains(reason);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void a_founder_with_another_engine_executes_nothing_until_it_has_that_of_the_majority(long odd) throws IOException {
        long other = odd % 3 + 1;
        engines.put(odd, 7L);
        start(1, 2, 3);
        hosts.leaderOf(groups);
        assertExecutesNothing(odd, 7, 1);

        assertThat(run(other, ROW)).isEqualTo("ok");
        hosts.network.run(5_000);
        assertExecutesNothing(odd, 7, 1);
        assertThat(hosts.thrown(at(odd).read(member -> true))).hasMessageContaining("engine 7");
        assertThat(hosts.sent).noneMatch(message -> message.type() == MessageType.INSTALL_SNAPSHOT);

        engines.clear();
        start(odd);
        assertRows(1, 1, 2, 3);
    }

    @Test
    void a_member_with_another_engine_still_votes() throws IOException {
        engines.put(3L, 7L);
        start(1, 2, 3);
        letLead(1);
        run(1, ROW);
        stop(1);

        assertThat(run(2, ROW)).isEqualTo("ok");
        assertRows(2, 2);
    }

    @ParameterizedTest
    @CsvSource({"1, true", "2, true", "3, true", "1, false", "3, false"})
    void a_rolling_restart_gives_the_group_a_new_engine(long leader, boolean isBusy) throws IOException {
        start(1, 2, 3);
        letLead(leader);
        int rows = 0;
        for (long id = 1; id <= 3; id++) {
            engines.put(id, 2L);
            start(id);
            for (int i = 0; isBusy && i < 30; i++) {
                // A client goes on to the next member if its command was not executed.
                for (long tried = 3; !isExecutedAt(tried); tried = tried % 3 + 1) {
                    hosts.network.run(100);
                }
                rows++;
                hosts.network.run(100);
            }
            hosts.network.run(5_000);
        }
        run(3, ROW);
        assertRows(rows + 1, 1, 2, 3);

        engines.put(4L, 2L);
        start(4);
        hosts.answer(at(1).add(4, VirtualHosts.address(4)));
        assertRows(rows + 1, 4);
    }

    private boolean isExecutedAt(long id) {
        CompletableFuture<String> answer = propose(id, ROW);
        hosts.until(answer::isDone);
        assertThat(hosts.network.millis()).isLessThan(300_000);
        if (answer.isCompletedExceptionally()) {
            assertThat(hosts.failure(answer)).isEqualTo(RequestFailure.NOT_READY);
        }
        return !answer.isCompletedExceptionally();
    }

    @Test
    void members_that_all_return_with_a_new_engine_serve_their_first_command() throws IOException {
        start(1, 2, 3);
        run(1, ROW);
        hosts.network.run(1_000);
        engines.putAll(Map.of(1L, 2L, 2L, 2L, 3L, 2L));
        start(1, 2, 3);

        assertThat(run(2, ROW)).isEqualTo("ok");
        assertRows(2, 1, 2, 3);
    }

    @Test
    void commands_that_only_the_old_engine_may_execute_need_one_member_with_it() throws IOException {
        start(1, 2, 3);
        letLead(1);
        engines.putAll(Map.of(2L, 2L, 3L, 2L));
        start(3);
        stop(2);
        run(1, ROW);
        stop(1);
        start(2);
        hosts.network.run(20_000);
        assertExecutesNothing(2, 2, 1);

        start(1);
        hosts.network.run(20_000);
        assertThat(run(2, ROW)).isEqualTo("ok");
        assertRows(2, 2, 3);
    }

    @ParameterizedTest
    @CsvSource({"1, false, false", "2, false, false", "2, true, false", "1, true, true"})
    void members_that_exceed_their_limit_execute_what_another_one_has(long proposer, boolean areTwo, boolean isSlow)
            throws IOException {
        hasOwnThread = isSlow;
        limited.addAll(areTwo ? Set.of(2L, 3L) : Set.of(2L));
        start(1, 2, 3);
        letLead(1);

        assertThat(burst(proposer, LARGE)).containsOnly("ok");
        assertRows(300_000 + 4 * BURST, 1, 2, 3);
    }

    /** Returns the results of a batch with some SQL in its middle. */
    private List<String> burst(long id, String sql) {
        for (int round = 0; round < 2; round++) {
            Stream.generate(() -> propose(id, ROW)).limit(BURST).toList().forEach(hosts::answer);
        }
        List<String> commands = new ArrayList<>(Collections.nCopies(2 * BURST, ROW));
        commands.add(BURST, sql);
        return commands.stream().map(each -> propose(id, each)).toList().stream()
                .map(hosts::answer)
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true"})
    void runaway_sql_costs_only_its_own_request(boolean isOneDown, boolean isSlow) throws IOException {
        hasOwnThread = isSlow;
        limited.addAll(Set.of(1L, 2L, 3L));
        start(1, 2, 3);
        letLead(1);
        if (isOneDown) {
            stop(3);
        }

        List<String> results = burst(2, ENDLESS);

        assertThat(results.get(BURST)).startsWith(REFUSED);
        assertThat(results).filteredOn("ok"::equals).hasSize(2 * BURST);
        start(3);
        assertRows(4 * BURST, 1, 2, 3);
    }

    @Test
    void a_later_member_that_executes_a_refused_command_gets_the_state_of_the_others() throws IOException {
        limited.addAll(Set.of(1L, 2L, 3L));
        start(1, 2, 3);
        assertThat(run(1, LARGE)).startsWith(REFUSED);
        hosts.network.run(1_000);

        start(4);
        hosts.answer(at(1).add(4, VirtualHosts.address(4)));

        assertRows(0, 4);
    }

    @Test
    void a_majority_refuses_no_command_whose_proposer_may_have_acknowledged_it() throws IOException {
        limited.addAll(Set.of(2L, 3L));
        start(1, 2, 3);
        letLead(1);
        assertThat(run(1, LARGE)).isEqualTo("ok");
        stop(1);
        hosts.network.run(30_000);
        assertThat(hosts.answer(at(2).health()).reason())
                .contains("has no result here", "start the members that are down");

        start(1);
        assertRows(300_000, 1, 2, 3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_migration_succeeds_or_fails_alike(boolean areAllLimited) throws IOException {
        limited.addAll(areAllLimited ? Set.of(1L, 2L, 3L) : Set.of(3L));
        start(1, 2, 3);
        run(1, ROW);
        schema = List.of(schema.get(0), LARGE.replace("FROM n LIMIT", "FROM n, t LIMIT"));
        start(1, 2, 3);
        hosts.network.run(5_000);

        CompletableFuture<Integer> rise = at(1).raiseVersion(2);

        if (areAllLimited) {
            assertThat(hosts.thrown(rise)).hasMessageContaining("written too much");
        }
        assertRows(areAllLimited ? 1 : 300_001, 1, 2, 3);
    }

    @Test
    void a_wrapped_store_that_exceeds_its_limit_stops_its_member() throws IOException {
        hidesStore = true;
        limited.add(3L);
        start(1, 2, 3);
        letLead(1);

        assertThat(run(1, LARGE)).isEqualTo("ok");

        assertThat(hosts.answer(at(3).ended()).orElseThrow()).hasMessageContaining("has no result");
        limited.clear();
        start(3);
        assertRows(300_000, 1, 2, 3);
    }
}
