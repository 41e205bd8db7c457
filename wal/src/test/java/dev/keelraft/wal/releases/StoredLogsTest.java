package dev.keelraft.wal.releases;

import static dev.keelraft.wal.releases.LogContents.OPTIONS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.Applied;
import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.model.RaftRole;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalMustRejoin;
import dev.keelraft.wal.WalRepair;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** This build opens the logs that the releases have written. {@code .ci/compat/README.md} describes the data. */
@LongRun
class StoredLogsTest {
    private static final WalIdentity MEMBER_OF_0_7_0 = new WalIdentity(70, 1);
    private static final long NEW_GROUP = 1_000_000;

    private final Path folder;

    StoredLogsTest(@TempDir Path folder) {
        this.folder = folder;
    }

    @ParameterizedTest
    @MethodSource("dev.keelraft.wal.releases.StoredData#releases")
    void each_log_has_the_contents_that_its_release_reads(String release) throws IOException {
        StoredData.unpack(release, "", folder);
        List<String> found = new ArrayList<>();
        for (String name : LogContents.namesIn(folder)) {
            found.add(name + ": " + LogContents.describe(folder.resolve(name)));
        }
        assertThat(found).isNotEmpty().containsExactlyElementsOf(StoredData.expectedLogs(release));
    }

    @ParameterizedTest
    @CsvSource({"0.1.0, killed", "0.4.0, log", "0.6.0, old/groups", "0.7.0, old/copies", "0.7.0, old/full"})
    void a_log_takes_more_segments_and_keeps_its_contents(String release, String name) throws IOException {
        Path directory = unpack(release, name);
        WalIdentity identity = LogContents.identityOf(directory);
        // More than the largest stored segment of these logs, which has 4 MiB.
        List<String> commands =
                IntStream.range(0, 100).mapToObj(i -> i + "x".repeat(50_000)).toList();
        List<Long> oldGroups;
        String before;
        try (Wal wal = Wal.open(directory, identity, OPTIONS)) {
            oldGroups = List.copyOf(wal.groups());
            before = LogContents.describe(wal, oldGroups);
            RawNode node = RawNode.bootstrap(config(), wal.storage(NEW_GROUP), List.of(1L));
            assertThat(electsItself(node, wal, NEW_GROUP)).isTrue();
            for (String command : commands) {
                node.propose(command.getBytes(UTF_8));
                handleReadys(node, wal, NEW_GROUP);
            }
        }
        try (Wal wal = Wal.open(directory, identity, OPTIONS)) {
            assertThat(LogContents.describe(wal, oldGroups)).isEqualTo(before);
            assertThat(payloads(wal, NEW_GROUP)).containsSequence(commands);
        }
    }

    @Test
    void a_new_leaders_entry_replaces_copied_entries() throws IOException {
        Path directory = unpack("0.7.0", "old/copies");
        assertThat(directory.resolve("raft/wal/RESERVE")).exists();
        try (Wal wal = Wal.open(directory, MEMBER_OF_0_7_0, OPTIONS)) {
            assertThat(payloads(wal, 1)).endsWith("entry 4 of 1", "replaces two copies");
            assertThat(payloads(wal, 39)).endsWith("entry 4 of 39", "entry 5 of 39", "entry 6 of 39");
        }
    }

    @Test
    void a_group_that_was_removed_on_a_full_disk_stays_removed() throws IOException {
        try (Wal wal = Wal.open(unpack("0.7.0", "old/full"), MEMBER_OF_0_7_0, OPTIONS)) {
            assertThat(IntStream.range(0, 40).filter(wal::isRemoved)).containsExactly(3);
        }
    }

    @Test
    void a_cut_log_opens_only_after_its_rescue() throws IOException {
        Path directory = unpack("0.7.0", "old/cut");
        assertThatThrownBy(() -> Wal.open(directory, MEMBER_OF_0_7_0, OPTIONS)).isInstanceOf(WalMustRejoin.class);

        WalRepair.of(directory).rescue(MEMBER_OF_0_7_0);

        try (Wal wal = Wal.open(directory, MEMBER_OF_0_7_0, OPTIONS)) {
            assertThat(payloads(wal, 2)).contains("entry 6 of 2").doesNotContain("after the damage");
            assertThat(wal.recovered(1).snapshot().index()).isEqualTo(7);
            assertThat(IntStream.rangeClosed(0, 4).filter(wal::isRemoved)).containsExactly(3, 4);
            assertThat(electsItself(restart(wal), wal, 0)).isTrue();
        }
    }

    @ParameterizedTest
    @CsvSource({"0.6.0, 60", "0.7.0, 70"})
    void a_joiner_whose_entries_make_it_the_only_voter_does_not_elect_itself(String release, long cluster)
            throws IOException {
        Path directory = unpack(release, "old/joiner/m1");
        // The second start reads what the first one has made of the mark.
        for (int start = 1; start <= 2; start++) {
            try (Wal wal = Wal.open(directory, new WalIdentity(cluster, 1), OPTIONS)) {
                RawNode node = restart(wal);
                assertThat(electsItself(node, wal, 0)).isFalse();
                assertThat(node.status().confState().voters()).containsExactly(1L);
                assertThat(wal.storage().hardState().catchUpIndex())
                        .isGreaterThan(wal.storage().lastIndex());
            }
        }
    }

    private Path unpack(String release, String name) throws IOException {
        StoredData.unpack(release, name + "/", folder);
        return folder.resolve(name);
    }

    private static RawNode restart(Wal wal) {
        return RawNode.restart(
                config(), wal.storage(), Applied.of(wal.recovered().snapshot()));
    }

    /* The incarnation is that of the stored joiners. */
    private static RaftConfig config() {
        return RaftConfig.builder(1, new Random(1)).incarnation(101).build();
    }

    private static boolean electsItself(RawNode node, Wal wal, long group) {
        for (int tick = 0; tick < 200; tick++) {
            node.tick();
            handleReadys(node, wal, group);
        }
        return node.status().softState().role() == RaftRole.LEADER;
    }

    private static void handleReadys(RawNode node, Wal wal, long group) {
        while (node.hasReady()) {
            Ready ready = node.ready();
            wal.append(group, ready);
            wal.sync();
            ready.committedEntries().stream()
                    .filter(entry -> entry.type().isConfChange())
                    .forEach(node::applyConfChange);
            node.advance(ready);
        }
    }

    private static List<String> payloads(Wal wal, long group) {
        return LogContents.entriesOf(wal.storage(group)).stream()
                .map(entry -> new String(entry.data(), UTF_8))
                .toList();
    }
}
