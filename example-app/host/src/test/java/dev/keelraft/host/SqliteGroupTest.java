package dev.keelraft.host;

import static dev.keelraft.host.fixtures.VirtualHosts.GROUP;
import static dev.keelraft.host.fixtures.VirtualHosts.upTo;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.LocalNetwork;
import dev.keelraft.host.fixtures.LogLines;
import dev.keelraft.host.fixtures.NumberFile;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.RealFiles;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.state.DiskStates;
import dev.keelraft.sqlite.SqliteStateMachine;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the host does for keel-sqlite: the gate, the time, migrations that fail, and digests in parts. */
@ExtendWith(QuietHosts.class)
@LongRun
class SqliteGroupTest {
    private static final String USERS = "CREATE TABLE users (mail)";
    private static final String UNIQUE = "CREATE UNIQUE INDEX mails ON users (mail)";

    private final RealFiles files = new RealFiles();
    private final List<Path> stores = new ArrayList<>();
    private final Map<Long, Path> lastStores = new TreeMap<>();
    private final Map<Long, RaftGroup<Sql>> groups = new TreeMap<>();
    private final LogLines log = new LogLines(GroupContext.class, Level.INFO);
    private boolean holdsBack;
    private boolean isOnRequest = true;

    private final VirtualHosts hosts = new VirtualHosts(
            1,
            options -> options.holdBackNewFormats(holdsBack)
                    .raiseVersionOnRequest(isOnRequest)
                    .compareStatesEvery(Duration.ofSeconds(2)));

    static final class Sql extends SqliteStateMachine {
        Sql(Path directory, String... schema) throws IOException {
            super(directory, schema);
        }

        @Override
        protected byte[] apply(Connection db, long index, byte[] command) throws SQLException {
            db.createStatement().executeUpdate(new String(command, UTF_8));
            return "ok".getBytes(UTF_8);
        }

        String ask(String sql) {
            return query(db -> db.createStatement().executeQuery(sql).getString(1));
        }
    }

    @AfterEach
    void close() throws IOException {
        groups.keySet().forEach(hosts::close);
        log.close();
        files.close();
    }

    private RaftGroup<Sql> start(long id, String... schema) throws IOException {
        if (groups.containsKey(id)) {
            hosts.close(id);
        }
        DiskStateMachine.Opener<Sql> opener = simulated -> {
            stores.add(files.next());
            Path real = Files.createDirectories(stores.get(NumberFile.readOrWrite(simulated, stores.size() - 1)));
            lastStores.put(id, real);
            return new Sql(real, schema);
        };
        RaftHost host = hosts.start(id);
        groups.put(id, id > 3 ? host.joinOnDisk(GROUP, opener, upTo(id)) : host.groupOnDisk(GROUP, opener, upTo(3)));
        return at(id);
    }

    private void startAll(String... schema) throws IOException {
        for (long id = 1; id <= 3; id++) {
            start(id, schema);
        }
        hosts.leaderOf(groups);
    }

    private RaftGroup<Sql> at(long id) {
        return requireNonNull(groups.get(id));
    }

    private String run(long id, String sql) {
        return new String(hosts.answer(at(id).propose(sql.getBytes(UTF_8))), UTF_8);
    }

    private String ask(long id, String sql) {
        return hosts.answer(at(id).read(state -> state.ask(sql)));
    }

    private void pass(int seconds) {
        var _ = hosts.network.runUntil(seconds * 1_000L, () -> false);
    }

    @Test
    void the_first_commands_have_the_time_although_a_founder_starts_much_later() throws IOException {
        hosts.allowBootstrapByMajority();
        start(1, USERS);
        start(2, USERS);
        pass(1);
        hosts.leaderOf(groups);
        long before = hosts.network.millis() / 1_000;
        byte[] insert = "INSERT INTO users VALUES (unixepoch(CURRENT_TIMESTAMP))".getBytes(UTF_8);
        for (CompletableFuture<byte[]> answer :
                List.of(at(1).propose(insert), at(1).propose(insert), at(2).propose(insert))) {
            assertThat(hosts.answer(answer)).asString(UTF_8).isEqualTo("ok");
        }
        pass(20);
        run(2, "INSERT INTO users VALUES (unixepoch() - 20)");
        start(3, USERS);
        pass(5);
        assertThat(ask(3, "SELECT count(*) FROM users WHERE mail - " + before + " BETWEEN 0 AND 2"))
                .isEqualTo("4");
    }

    @Test
    void a_wrapper_has_the_time_and_is_told_once_what_it_loses() throws IOException {
        try (LogLines warnings = new LogLines(DiskStates.class, Level.WARNING)) {
            start(1, USERS);
            assertThat(warnings.messages).isEmpty();
            Path real = Files.createDirectories(files.next());
            DiskStateMachine.Opener<DiskStateMachine> opener = simulated -> {
                NumberFile.readOrWrite(simulated, 0);
                Sql store = new Sql(real, USERS);
                return (DiskStateMachine) Proxy.newProxyInstance(
                        Sql.class.getClassLoader(),
                        SqliteStateMachine.class.getInterfaces(),
                        (proxy, method, arguments) -> method.invoke(store, arguments));
            };

            RaftGroup<?> group = hosts.host(1).groupOnDisk(GROUP + 1, opener, upTo(1));

            assertThat(warnings.count("wraps a SqliteStateMachine", "a migration that fails"))
                    .isOne();
            assertThat(hosts.answer(group.propose("INSERT INTO users VALUES (CURRENT_DATE)".getBytes(UTF_8))))
                    .asString(UTF_8)
                    .isEqualTo("ok");
        }
    }

    @Test
    void one_member_can_hold_the_gate_back_and_old_migrations_still_run() throws IOException {
        holdsBack = true;
        // The cluster is older than this group.
        for (long id = 1; id <= 3; id++) {
            hosts.answer(hosts.start(id)
                    .group(GROUP + id, Diary::new, Map.of(id, VirtualHosts.address(id)))
                    .openSession());
            hosts.close(id);
        }
        try (LogLines warnings = new LogLines(SqliteStateMachine.class, Level.WARNING)) {
            startAll(USERS);
            run(1, "INSERT INTO users VALUES (1)");
            run(1, "SELECT 1");
            pass(1);
            assertThat(warnings.count("rules from before format 5", "holdBackNewFormats"))
                    .as("once on each member")
                    .isEqualTo(3);
        }
        String[] schema = {USERS, UNIQUE, "UPDATE users SET mail = CURRENT_DATE"};
        start(3, schema);
        holdsBack = false;
        start(1, schema);
        start(2, schema);
        pass(10);
        assertThat(run(1, "SELECT CURRENT_DATE")).contains("would differ");
        assertThat(hosts.answer(at(1).raiseVersion(2))).isEqualTo(2);
        assertThat(hosts.thrown(at(1).raiseVersion(3))).hasMessageContaining("holdBackNewFormats");
        start(3, schema);
        hosts.leaderOf(groups);
        assertThat(hosts.answer(at(1).raiseVersion(3))).isEqualTo(3);
        assertThat(ask(3, "SELECT mail FROM users")).isEqualTo("1970-01-01");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void a_group_never_has_the_refusals_of_format_6(boolean beginsInFormat5) throws IOException {
        holdsBack = beginsInFormat5;
        startAll(USERS);
        assertThat(run(1, "SELECT mode(1)")).isEqualTo("ok");
        holdsBack = false;
        startAll(USERS);
        pass(10);

        assertThat(run(1, "SELECT mode(1)")).isEqualTo("ok");
        assertThat(log.count("format 6")).isZero();
        assertThat(log.count("format 8")).isOne();
    }

    @Test
    void a_failed_migration_says_why_and_fails_alike_for_old_and_for_corrected_code() throws IOException {
        startAll(USERS);
        run(1, "INSERT INTO users VALUES (1), (1)");
        startAll(USERS, UNIQUE);
        assertThat(hosts.thrown(at(2).raiseVersion(2))).hasMessageContaining("UNIQUE constraint failed: users.mail");
        assertThat(log.count("stays at version 1", "UNIQUE constraint")).isEqualTo(3);
        assertThat(run(3, "INSERT INTO users VALUES (1)")).isEqualTo("ok");

        String[] corrected = {USERS, "UPDATE users SET mail = rowid; " + UNIQUE};
        start(4, USERS);
        hosts.answer(at(1).add(4, VirtualHosts.address(4)));
        start(5, corrected);
        hosts.answer(at(1).add(5, VirtualHosts.address(5)));
        assertThat(List.of(4L, 5L))
                .allMatch(id -> ask(id, "SELECT group_concat(mail) FROM users").equals("1,1,1"));
        start(4, corrected);
        hosts.leaderOf(groups);
        assertThat(hosts.thrown(at(5).raiseVersion(2))).hasMessageContaining("[1, 2, 3] have other SQL");
        startAll(corrected);
        assertThat(hosts.answer(at(5).raiseVersion(2))).isEqualTo(2);
        assertThat(ask(4, "SELECT group_concat(mail) FROM users")).isEqualTo("1,2,3");
    }

    @Test
    void a_failed_migration_is_tried_ever_less_often_and_succeeds_on_corrected_data() throws IOException {
        isOnRequest = false;
        startAll(USERS);
        run(1, "INSERT INTO users VALUES (1), (1)");
        startAll(USERS, UNIQUE);
        pass(60);
        assertThat(log.count("UNIQUE constraint"))
                .as("three attempts on three members")
                .isEqualTo(9);
        run(1, "DELETE FROM users");
        hosts.until(() -> at(1).version() == 2);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void a_founder_with_other_sql_stops_and_the_majority_serves(long edited) throws IOException {
        for (long id = 1; id <= 3; id++) {
            start(id, id == edited ? "CREATE TABLE users (mail UNIQUE)" : USERS);
        }
        assertThat(hosts.answer(at(edited).ended()).orElseThrow())
                .hasMessageContaining("differs from what the group has run");
        pass(5);
        assertThat(run(edited % 3 + 1, "INSERT INTO users VALUES (CURRENT_DATE), (CURRENT_DATE)"))
                .isEqualTo("ok");
    }

    @Test
    void an_edit_in_the_last_part_of_an_idle_state_is_found_and_equal_parts_do_not_clear_it() throws Exception {
        startAll(USERS + "; CREATE TABLE large ("
                + IntStream.range(0, 500).mapToObj(i -> "c" + i).collect(Collectors.joining(",")) + ")");
        run(1, "WITH n(i) AS (SELECT 1 UNION ALL SELECT 1 FROM n LIMIT 2200) INSERT INTO large (c0) SELECT i FROM n");
        assertThat(ask(3, "SELECT count(*) FROM large")).isEqualTo("2200");
        hosts.close(3);
        groups.remove(3L);
        String schema;
        try (Connection outside = DriverManager.getConnection(
                "jdbc:sqlite:" + requireNonNull(lastStores.get(3L)).resolve("state.db"))) {
            outside.createStatement().executeUpdate("INSERT INTO users VALUES ('by hand')");
            schema = outside.createStatement()
                    .executeQuery("SELECT sql FROM sqlite_schema WHERE name = 'large'")
                    .getString(1);
        }
        hosts.until(start(3, USERS + "; " + schema)::differs);
        pass(2);
        run(1, "SELECT 1");
        assertThat(hosts.network.runUntil(5_000, () -> !at(3).differs() || at(1).differs()))
                .isFalse();
    }

    @Test
    void an_endless_query_ends_at_the_timeout_of_its_read() throws IOException {
        startAll(USERS);
        assertThat(hosts.failure(at(1).read(state -> state.query(db -> {
                    ResultSet row = db.createStatement()
                            .executeQuery("WITH n(i) AS (SELECT 1 UNION ALL SELECT 1 FROM n) SELECT i FROM n");
                    for (int rows = 0; rows < 30 && row.next(); rows++) {
                        hosts.spend(1, TimeUnit.SECONDS.toNanos(1));
                    }
                    return true;
                }))))
                .isEqualTo(RequestFailure.TIMEOUT);
    }

    @Test
    void a_new_group_takes_its_first_command_at_its_newest_version_even_if_that_needs_many_entries()
            throws IOException {
        startAll(IntStream.range(0, 20)
                .mapToObj(i -> i == 0 ? USERS : "PRAGMA foreign_keys = " + i % 2 + "; INSERT INTO users VALUES (1)")
                .toArray(String[]::new));
        run(2, "DELETE FROM users");
        assertThat(at(2).version()).isEqualTo(20);
        assertThat(ask(3, "SELECT count(*) FROM users")).isEqualTo("0");
    }

    @Test
    void a_zone_that_a_running_program_sets_is_noticed() throws IOException {
        startAll(USERS);
        run(1, "SELECT 1");
        pass(5);
        TimeZone usual = TimeZone.getDefault();
        try {
            TimeZone.setDefault(TimeZone.getTimeZone("GMT+01:15"));
            pass(5);

            assertThat(log.count("this member has SQLite 3.", "UTC+01:15", "executes none"))
                    .isEqualTo(3);
            assertThat(log.count("which the group uses from now on")).isOne();
            assertThat(run(2, "SELECT 1")).isEqualTo("ok");
        } finally {
            TimeZone.setDefault(usual);
        }
    }

    @Test
    void a_waiter_learns_of_a_change_before_the_next_tick() throws IOException {
        startAll(USERS);
        for (int rows = 0; rows < 5; rows++) {
            CompletableFuture<String> wait =
                    at(2).awaitChange(state -> state.ask("SELECT count(*) FROM users"), "" + rows);
            pass(1);
            assertThat(wait).isNotDone();
            run(2, "INSERT INTO users VALUES (1)");
            hosts.network.run(10);
            assertThat(wait).isCompletedWithValue("" + (rows + 1));
        }
    }

    @Test
    void a_slow_waiter_holds_up_no_other_and_sees_the_change_during_its_query(@TempDir Path directory)
            throws IOException {
        HostOptions options =
                HostOptions.builder().requestTimeout(Await.PATIENCE).build();
        try (LocalNetwork network = new LocalNetwork();
                RaftHost host = RaftHost.open(directory, 5, 1, network.of(1), options)) {
            RaftGroup<Sql> group = host.groupOnDisk(GROUP, store -> new Sql(store, USERS), Map.of(1L, "a"))
                    .withTimeout(Duration.ofDays(1));
            group.propose("DELETE FROM users".getBytes(UTF_8)).join();
            CompletableFuture<String> seen = new CompletableFuture<>();
            CompletableFuture<Boolean> mayReturn = new CompletableFuture<>();
            CompletableFuture<String> slow = group.awaitChange(
                    state -> {
                        String rows = state.ask("SELECT count(*) FROM users");
                        seen.complete(rows);
                        mayReturn.join();
                        return rows;
                    },
                    "0");
            assertThat(seen).succeedsWithin(Await.PATIENCE).isEqualTo("0");
            group.propose("INSERT INTO users VALUES (1)".getBytes(UTF_8)).join();
            assertThat(group.awaitChange(state -> state.ask("SELECT count(*) FROM users"), "0"))
                    .succeedsWithin(Await.PATIENCE)
                    .isEqualTo("1");
            mayReturn.complete(true);
            assertThat(slow).succeedsWithin(Await.PATIENCE).isEqualTo("1");
        }
    }
}
