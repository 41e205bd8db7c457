package dev.keelraft.loop.example;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.keelraft.RaftConfig;
import dev.keelraft.loop.example.DiskMember.Transfer;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.testkit.Dice;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.testkit.WalDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the recipes for a state on disk, and for a follower that sends a snapshot. Member 1 leads, and member 3 lags. */
class DiskMemberTest {
    private static final List<Long> VOTERS = List.of(1L, 2L, 3L);
    private static final long GROUP = 7;

    private final Map<Long, WalDisk> disks = new TreeMap<>();
    private final Map<Long, DiskMember> members = new TreeMap<>();
    private final Queue<Message> network = new ArrayDeque<>();
    private final Queue<Message> requests = new ArrayDeque<>();
    private Dice dice = new Dice(1);
    private long written;

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4})
    void the_power_may_fail_at_each_step_of_receiving_installing_and_compacting(long seed) throws IOException {
        dice = new Dice(seed);
        int operations = 0;
        boolean wasInterrupted = true;
        while (wasInterrupted) {
            wasInterrupted = losesPowerAt(++operations);
            assertThatCode(this::recover)
                    .as("seed %d, operation %d", seed, operations)
                    .doesNotThrowAnyException();
        }
        assertThat(operations).isGreaterThan(15);
    }

    @Test
    void a_file_that_cannot_be_deleted_does_not_prevent_a_start(@TempDir Path data) throws IOException {
        try (Wal wal =
                Wal.create(data, new WalIdentity(1, 1), WalOptions.defaults().withSegmentBytes(1 << 16))) {
            Files.createDirectories(wal.snapshotDirectory().resolve("kept/inner"));
            assertThatCode(() -> DiskMember.prepareEmptyFile(wal)).doesNotThrowAnyException();
        }
    }

    private boolean losesPowerAt(int operations) throws IOException {
        Message request = lagUntilRequest();
        disk(3).losePowerAt(operations, dice);
        try {
            deliver(member(1).transferFor(request).orElseThrow());
            write(1);
            member(3).compact(Long.MAX_VALUE);
            write(1);
        } catch (IOException | RuntimeException e) {
            if (!disk(3).isOff()) {
                throw e;
            }
        }
        return disk(3).isOff();
    }

    private void recover() throws IOException {
        for (long id : VOTERS) {
            disk(id).losePower(dice);
            disk(id).heal();
            start(id);
        }
        tick(60);
        for (Message request : List.copyOf(requests)) {
            deliver(member(request.from()).transferFor(request).orElseThrow());
        }
        assertAllHaveEachWrite();
    }

    @Test
    void a_follower_sends_its_newer_state_and_the_leader_continues_with_entries() throws IOException {
        Message request = lagUntilRequest();
        Transfer transfer = member(2).transferForLeader(request).orElseThrow();
        write(1);
        deliver(transfer);
        assertAllHaveEachWrite();
        assertThat(requests).isEmpty();
    }

    @Test
    void a_member_that_is_behind_the_leaders_snapshot_refuses_and_the_leader_asks_again() throws IOException {
        Message request = lagUntilRequest();
        assertThat(member(3).transferForLeader(request)).isEmpty();
        member(1).node.reportSnapshot(3, false);
        tick(15);
        deliver(member(2).transferForLeader(requests.remove()).orElseThrow());
        assertAllHaveEachWrite();
    }

    @Test
    void after_a_change_of_leader_a_follower_refuses_and_a_late_transfer_still_counts() throws IOException {
        Message request = lagUntilRequest();
        Transfer late = member(2).transferForLeader(request).orElseThrow();
        member(2).compact(Long.MAX_VALUE);
        member(1).node.transferLeadership(2);
        tick(3);
        write(2);
        assertThat(member(2).transferForLeader(request)).isEmpty();
        deliver(late);
        assertThat(member(3).store.sum()).isEqualTo(3);
        deliver(member(1).transferForLeader(requests.remove()).orElseThrow());
        assertAllHaveEachWrite();
    }

    /** Starts a new group, and returns the leader's message with a snapshot that is older than its state. */
    private Message lagUntilRequest() throws IOException {
        network.clear();
        requests.clear();
        written = 0;
        for (long id : VOTERS) {
            disks.put(id, new WalDisk(id, dice, WalOptions.defaults()));
            start(id);
        }
        tick(1);
        member(1).node.campaign();
        tick(1);
        DiskMember absent = requireNonNull(members.remove(3L));
        write(1);
        member(1).compact(Long.MAX_VALUE);
        write(1);
        members.put(3L, absent);
        tick(5);
        return requests.remove();
    }

    private void start(long id) throws IOException {
        Wal wal = WalDisk.walOf(disk(id).open());
        DiskStore store = new DiskStore(wal.snapshotDirectory().getFileSystem().getPath("/data"));
        RaftConfig config = RaftConfig.builder(id, dice).build();
        members.put(
                id, new DiskMember(config, VOTERS, wal, GROUP, DiskMember.prepareEmptyFile(wal), store, network::add));
    }

    private void write(long leader) throws IOException {
        assertThat(member(leader).node.propose(new byte[1]).isAccepted()).isTrue();
        written++;
        tick(1);
    }

    private void deliver(Transfer transfer) throws IOException {
        Message message = transfer.message();
        member(message.to()).receive(transfer);
        member(message.from()).node.reportSnapshot(message.to(), true);
        tick(2);
    }

    private void tick(int count) throws IOException {
        for (int i = 0; i < count; i++) {
            for (DiskMember member : members.values()) {
                member.node.tick();
                member.handleReadys();
            }
            while (!network.isEmpty()) {
                Message message = network.remove();
                if (message.type() == MessageType.INSTALL_SNAPSHOT) {
                    requests.add(message);
                } else if (members.containsKey(message.to())) {
                    member(message.to()).node.step(message);
                    member(message.to()).handleReadys();
                }
            }
        }
    }

    private void assertAllHaveEachWrite() {
        assertThat(members.values()).extracting(member -> member.store.sum()).containsOnly(written);
    }

    private DiskMember member(long id) {
        return requireNonNull(members.get(id));
    }

    private WalDisk disk(long id) {
        return requireNonNull(disks.get(id));
    }
}
