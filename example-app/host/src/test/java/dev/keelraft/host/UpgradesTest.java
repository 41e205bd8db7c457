package dev.keelraft.host;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.VersionedCounter;
import dev.keelraft.host.fixtures.VirtualHosts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Versions under the operator's control, and commands that end a group. */
@ExtendWith(QuietHosts.class)
class UpgradesTest {
    private static final byte[] COMMAND = {1};

    @TempDir
    Path directory;

    private final VirtualHosts hosts = new VirtualHosts(
            1, options -> options.raiseVersionOnRequest(true).compareStatesEvery(Duration.ofSeconds(1)));
    private final Map<Long, RaftGroup<VersionedCounter>> groups = new TreeMap<>();

    private RaftGroup<VersionedCounter> start(long id, int code) throws IOException {
        if (groups.containsKey(id)) {
            hosts.close(id);
        }
        groups.put(
                id,
                hosts.start(id)
                        .group(
                                VirtualHosts.GROUP,
                                () -> new VersionedCounter(code, new AtomicInteger()),
                                VirtualHosts.upTo(3)));
        return group(id);
    }

    private RaftGroup<VersionedCounter> group(long id) {
        return requireNonNull(groups.get(id));
    }

    private void startUsedGroup() throws IOException {
        for (long id = 1; id <= 3; id++) {
            start(id, 1);
        }
        hosts.answer(group(1).propose(COMMAND));
    }

    @Test
    void the_first_command_and_the_first_read_of_a_new_group_see_its_newest_version() throws IOException {
        List<CompletableFuture<Integer>> versions = new ArrayList<>();
        for (long id = 1; id <= 3; id++) {
            RaftGroup<VersionedCounter> group = start(id, 3).withTimeout(Duration.ofSeconds(30));
            versions.add(group.propose(COMMAND).thenApply(answer -> group.version()));
            versions.add(group.read(counter -> counter.version));
        }
        assertThat(versions).allMatch(version -> hosts.answer(version) == 3);
        assertThat(hosts.answer(group(1).read(VersionedCounter::digest)))
                .as("each command adds its version")
                .isEqualTo(9);
    }

    @Test
    void a_founder_that_starts_late_with_old_code_still_runs_the_group() throws IOException {
        hosts.allowBootstrapByMajority();
        start(1, 2);
        hosts.answer(start(2, 2).withTimeout(Duration.ofSeconds(30)).propose(COMMAND));

        RaftGroup<VersionedCounter> late = start(3, 1).withTimeout(Duration.ofSeconds(30));
        int version = hosts.answer(late.read(counter -> counter.version));
        assertThat(version).isEqualTo(1);
    }

    @Test
    void a_version_waits_for_the_request_and_the_request_names_the_members_with_old_code() throws IOException {
        startUsedGroup();
        start(1, 2);
        start(2, 2);
        hosts.answer(group(1).propose(COMMAND));
        assertThat(hosts.thrown(group(1).raiseVersion(2)))
                .hasMessageContaining("the members [3] do not answer, or do not have the code for version 2");

        start(3, 2);
        hosts.network.run(20 * VirtualHosts.ELECTION_MILLIS);
        assertThat(groups.values()).allMatch(group -> group.version() == 1);

        long follower = hosts.leaderOf(groups) % 3 + 1;
        assertThat(hosts.answer(group(follower).raiseVersion(2))).isEqualTo(2);
        assertThat(hosts.answer(group(follower).raiseVersion(1))).isEqualTo(2);
        assertThat(groups.values()).allMatch(group -> hosts.answer(group.read(counter -> counter.migrations)) == 2);
    }

    @Test
    void one_follower_with_the_option_holds_the_version() throws IOException {
        startUsedGroup();
        start(3, 2);
        for (long id = 1; id <= 2; id++) {
            hosts.close(id);
            groups.put(
                    id,
                    hosts.start(
                                    id,
                                    VirtualHosts.address(id),
                                    HostOptions.builder().priority(1),
                                    () -> {})
                            .group(
                                    VirtualHosts.GROUP,
                                    () -> new VersionedCounter(2, new AtomicInteger()),
                                    VirtualHosts.upTo(3)));
        }
        hosts.network.run(30 * VirtualHosts.ELECTION_MILLIS);
        assertThat(hosts.leaderOf(groups)).isNotEqualTo(3);
        assertThat(group(1).version()).isEqualTo(1);
    }

    /** Appends each command, and throws in the middle of an empty one. */
    private static final class Fragile implements StateMachine {
        private final ByteArrayOutputStream seen = new ByteArrayOutputStream();

        @Override
        public byte[] apply(long index, byte[] command) {
            seen.writeBytes("<".getBytes(UTF_8));
            seen.write(command[0]);
            return new byte[0];
        }

        @Override
        public SnapshotWriter snapshot() {
            String copy = "[" + seen.toString(UTF_8) + "]";
            return out -> out.write(copy.getBytes(UTF_8));
        }

        @Override
        public void restore(InputStream in) {
            throw new AssertionError("the log has all commands");
        }
    }

    @Test
    void the_backup_of_a_group_that_a_command_has_ended_has_all_earlier_commands_and_no_part_of_that_one()
            throws IOException {
        RaftGroup<Fragile> group = hosts.start(1).group(VirtualHosts.GROUP, Fragile::new, VirtualHosts.upTo(1));
        hosts.answer(group.propose("a".getBytes(UTF_8)));
        hosts.answer(group.propose("b".getBytes(UTF_8)));
        assertThat(hosts.failure(group.propose(new byte[0]))).isEqualTo(RequestFailure.STOPPED);
        hosts.network.run(100);

        Backup backup = hosts.answer(group.backup(directory.resolve("backup")));

        assertThat(backup.isCurrent()).isFalse();
        assertThat(new String(Files.readAllBytes(backup.file()), StandardCharsets.ISO_8859_1))
                .contains("[<a<b]");
    }
}
