package dev.keelraft.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.NoTransport;
import dev.keelraft.host.fixtures.ScriptedStore;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.WindowsRules;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a host on real files that refuse what Windows refuses. */
@LongRun
class WindowsRulesTest {
    private static final long CLUSTER = 7;
    private static final Map<Long, String> FOUNDERS = Map.of(1L, "member-1:1");

    @TempDir
    private Path real;

    private final WindowsRules windows = new WindowsRules();

    private RaftHost open(String name, long cluster) throws IOException {
        return RaftHost.open(windows.of(real.resolve(name)), cluster, 1, new NoTransport() {}, HostOptions.defaults());
    }

    private static RaftGroup<ScriptedStore> start(RaftHost host) throws IOException {
        return host.groupOnDisk(1, new ScriptedStore.Script()::open, FOUNDERS);
    }

    @Test
    void a_store_is_created_opened_again_saved_and_restored() throws IOException {
        Path backup = windows.of(real.resolve("backup"));
        for (int run = 0; run < 2; run++) {
            try (RaftHost host = open("first", CLUSTER)) {
                RaftGroup<ScriptedStore> group = start(host);
                group.propose(new byte[1]).join();
                windows.refuseRenames(2);
                group.backup(backup).join();
            }
        }

        Restore restore = Restore.of(List.of(backup), FOUNDERS);
        long cluster = restore.newCluster();
        restore.into(windows.of(real.resolve("second")), cluster, 1);

        try (RaftHost host = open("second", cluster)) {
            assertThat(start(host).read(ScriptedStore::count).join()).isEqualTo(2);
        }
    }
}
