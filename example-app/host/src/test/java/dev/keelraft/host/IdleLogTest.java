package dev.keelraft.host;

import static dev.keelraft.host.fixtures.VirtualHosts.ELECTION_MILLIS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.VirtualHosts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class IdleLogTest {
    private final VirtualHosts hosts = new VirtualHosts(1, options -> options.snapshotLogBytes(2 << 20));

    @Test
    void a_single_group_that_falls_idle_gets_the_space_of_a_large_release_back() throws IOException {
        RaftGroup<Diary> group = hosts.startDiary(1, 1);
        long most = 0;
        for (int i = 0; i < 2000 && segments() >= most; i++) {
            most = segments();
            hosts.answer(group.propose(Diary.bytes(i + "x".repeat(7000))));
        }
        long whenIdle = segments();

        hosts.network.run(200 * ELECTION_MILLIS);

        assertThat(segments()).isLessThan(whenIdle - 32);
    }

    private long segments() throws IOException {
        try (Stream<Path> files = Files.list(hosts.directory(1).resolve("raft/wal"))) {
            return files.filter(file -> file.toString().endsWith(".wal")).count();
        }
    }
}
