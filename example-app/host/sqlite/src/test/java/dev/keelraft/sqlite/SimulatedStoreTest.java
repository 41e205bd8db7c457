package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.simulator.GroupSimulation;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/** keel-simulator treats a store as a host does. Each run itself checks that the hosts use plans, views and digests. */
class SimulatedStoreTest {
    private static final String VISITS =
            "CREATE TABLE visits (page, time DEFAULT CURRENT_TIMESTAMP); INSERT INTO visits VALUES (0, 0)";

    /** Fails until a command has deleted the first row. Only the empty database of the schema's trial is too early. */
    private static final String UNIQUE =
            "INSERT INTO visits SELECT 0, 0 WHERE date() > '2029-01-01'; CREATE UNIQUE INDEX pages ON visits (page)";

    private static final class Visits extends SqliteStateMachine {
        Visits(Path directory, String... schema) throws IOException {
            super(directory, schema);
        }

        @Override
        protected byte[] apply(Connection db, long index, byte[] command) throws SQLException {
            return new byte[] {(byte) db.createStatement().executeUpdate(new String(command, UTF_8))};
        }
    }

    private static byte[] command(RandomGenerator random) {
        String sql = random.nextInt(8) == 0
                ? "DELETE FROM visits"
                : "INSERT INTO visits (page) VALUES (" + random.nextInt(40) + ")";
        return sql.getBytes(UTF_8);
    }

    @Test
    @Sampled
    void a_group_survives_a_migration_that_fails() {
        GroupSimulation<Visits> simulation = GroupSimulation.onDisk(directory -> new Visits(directory, VISITS, UNIQUE))
                .commands(SimulatedStoreTest::command)
                .trustingFiles();

        Seeds.of(1, 3)
                .forEach(seed -> assertThat(simulation.runSeed(seed).commands()).isPositive());
    }

    private static GroupSimulation<DiskStateMachine> wrapped(String schema) {
        return GroupSimulation.onDisk(directory -> {
                    Visits store = new Visits(directory, schema);
                    return (DiskStateMachine) Proxy.newProxyInstance(
                            Visits.class.getClassLoader(),
                            SqliteStateMachine.class.getInterfaces(),
                            (proxy, method, arguments) -> method.getName().equals("toString")
                                    ? store.query(db -> db.createStatement()
                                            .executeQuery("SELECT 'at ' || total(unixepoch(time)) FROM visits")
                                            .getString(1))
                                    : method.invoke(store, arguments));
                })
                .commands(SimulatedStoreTest::command);
    }

    @Test
    @LongRun
    void a_wrapped_store_gets_the_same_time_in_and_outside_of_the_group() {
        assertThat(wrapped(VISITS).comparing(Object::toString).run(1).commands())
                .isPositive();
    }

    @Test
    @LongRun
    void a_failure_that_only_a_wrapper_causes_names_the_remedy() {
        assertThatThrownBy(() -> wrapped(VISITS).trustingFiles().run(1))
                .hasMessageContaining("GroupSimulation.comparing");
        assertThatThrownBy(() -> wrapped("CREATE TABLE t AS SELECT date()").run(1))
                .hasStackTraceContaining("to version 2");
    }
}
