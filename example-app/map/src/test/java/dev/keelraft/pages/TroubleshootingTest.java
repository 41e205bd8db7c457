package dev.keelraft.pages;

import static dev.keelraft.pages.CarelessGroup.THREE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.CampaignResult;
import dev.keelraft.ProposalResult.Outcome;
import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.StepResult;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfChange;
import dev.keelraft.model.ConfChange.Change;
import dev.keelraft.model.ConfChange.ChangeType;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.ProgressState;
import dev.keelraft.model.RaftRole;
import dev.keelraft.model.Snapshot;
import dev.keelraft.pages.CarelessGroup.Duty;
import dev.keelraft.pages.CarelessGroup.Member;
import dev.keelraft.testsupport.Checkout;
import dev.keelraft.wal.SnapshotFile;
import dev.keelraft.wal.SnapshotInUse;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Produces each symptom of {@code kernel/docs/troubleshooting.md}, and asserts what its row says that the reader sees.
 * A test has the name of its row's cause.
 */
class TroubleshootingTest {
    /** Ten election timeouts. */
    private static final int LONG_WAIT = 100;

    private final CarelessGroup group = new CarelessGroup(false);
    private final CarelessGroup asyncGroup = new CarelessGroup(true);

    @Test
    void each_cause_on_the_page_has_a_test() throws IOException {
        String page = Checkout.read(Checkout.ROOT.resolve("kernel/docs/troubleshooting.md"));
        List<String> causes = Pattern.compile("(?m)^\\|[^|]+\\| \\*\\*(.+?)\\.\\*\\*")
                .matcher(page)
                .results()
                .map(row -> row.group(1).toLowerCase(Locale.ROOT).replaceAll("\\W+", "_"))
                .toList();
        assertThat(causes).hasSize(page.split("\n\\| (?!you see|---)", -1).length - 1);
        assertThat(Stream.of(getClass().getDeclaredMethods())
                        .filter(method -> method.isAnnotationPresent(Test.class))
                        .map(method -> method.getName())
                        .filter(name -> !name.equals("each_cause_on_the_page_has_a_test")))
                .containsExactlyInAnyOrderElementsOf(causes);
    }

    // There is no leader

    @Test
    void the_host_does_not_take_readys() {
        group.startThree();
        group.settle();
        group.members().forEach(member -> member.omitted().add(Duty.TAKE_READY));
        group.tick(LONG_WAIT);
        assertThat(group.leaders()).isEmpty();
        assertThat(group.members()).allMatch(member -> member.node().hasReady());
        group.members().forEach(member -> member.omitted().clear());
        group.tick(LONG_WAIT);
        assertThat(group.leaders()).hasSize(1);
    }

    @Test
    void the_host_does_not_advance() {
        group.startThree(Duty.ADVANCE);
        group.tick(LONG_WAIT);
        assertThat(group.leaders()).isEmpty();
        assertThat(group.members()).allSatisfy(member -> {
            assertThat(member.node().readysOut()).isPositive();
            assertThat(member.status().diskStallTicks()).isGreaterThan(LONG_WAIT / 2);
        });
    }

    @Test
    void no_member_has_bootstrapped() {
        THREE.forEach(id -> group.start(id, List.of()));
        group.tick(LONG_WAIT);
        assertThat(group.leaders()).isEmpty();
        assertThat(group.members())
                .allSatisfy(member ->
                        assertThat(member.status().confState().voters()).isEmpty());
    }

    @Test
    void the_host_does_not_tick() {
        group.startThree(Duty.TICK);
        group.tick(LONG_WAIT);
        assertThat(group.members()).extracting(Member::role).containsOnly(RaftRole.FOLLOWER);
        assertThat(group.member(1).node().campaign()).isEqualTo(CampaignResult.STARTED);
        group.settle();
        assertThat(group.leaders()).hasSize(1);
    }

    @Test
    void the_transport_confuses_the_members() {
        group.startThree();
        group.receiver = message -> 6 - message.from() - message.to();
        group.tick(LONG_WAIT);
        assertThat(group.leaders()).isEmpty();
        assertThat(group.member(1).status().dropped()).containsOnlyKeys(StepResult.NOT_FOR_US);
    }

    @Test
    void the_host_sends_only_one_list_of_messages() {
        group.startThree(Duty.SEND_AFTER_PERSIST);
        Set<MessageType> sent = EnumSet.noneOf(MessageType.class);
        group.isLost = message -> {
            sent.add(message.type());
            return false;
        };
        group.tick(LONG_WAIT);
        assertThat(group.members()).extracting(Member::role).containsOnly(RaftRole.PRE_CANDIDATE);
        assertThat(sent).containsExactly(MessageType.PRE_VOTE);
    }

    @Test
    void no_majority_answers() {
        Member alone = group.start(1, THREE);
        group.tick(LONG_WAIT);
        assertThat(alone.role()).isEqualTo(RaftRole.PRE_CANDIDATE);
        assertThat(alone.node().term()).isEqualTo(1);
        assertThat(alone.status().dropped()).isEmpty();
        group.start(2, THREE);
        group.tick(LONG_WAIT);
        assertThat(group.leaders()).hasSize(1);
    }

    @Test
    void a_new_voter_does_not_run() {
        Member founder = group.start(1, List.of(1L));
        group.tick(LONG_WAIT);
        founder.node().proposeConfChange(ConfChange.of(new Change(ChangeType.ADD_VOTER, 2)));
        group.tick(LONG_WAIT);
        assertThat(founder.role()).isEqualTo(RaftRole.PRE_CANDIDATE);
        assertThat(founder.status().confState().voters()).containsExactly(1L, 2L);
        group.start(2, List.of());
        group.tick(LONG_WAIT);
        assertThat(group.leaders()).hasSize(1);
    }

    // The leader changes, or there are several

    @Test
    void the_leader_pauses() {
        Member leader = group.startAndElect();
        long term = leader.node().term();
        leader.omitted().add(Duty.TICK);
        group.tick(9);
        assertThat(leader.node().term()).isEqualTo(term);
        group.tick(LONG_WAIT);
        assertThat(leader.node().term()).isGreaterThan(term);
        assertThat(leader.status().diskStallTicks()).isZero();
    }

    @Test
    void the_disk_of_the_leader_stalls() {
        Member leader = asyncGroup.startAndElect();
        leader.omitted().add(Duty.PERSISTED);
        leader.node().propose(new byte[1]);
        asyncGroup.tick(15);
        assertThat(asyncGroup.leaders()).containsExactly(leader);
        asyncGroup.tick(10);
        assertThat(leader.status().diskStallTicks()).isGreaterThanOrEqualTo(20);
        assertThat(asyncGroup.leaders()).hasSize(1).doesNotContain(leader);
    }

    @Test
    void a_snapshot_has_had_the_wrong_members() {
        group.rewrite = this::withPresentMembersFor3;
        replaceTwoVotersWhile3IsAway(group);
        assertThat(group.leaders())
                .extracting(member -> member.status().confState().voters())
                .containsExactly(List.of(3L), List.of(3L, 4L, 5L));

        CarelessGroup careful = new CarelessGroup(false);
        replaceTwoVotersWhile3IsAway(careful);
        assertThat(careful.leaders()).hasSize(1);
    }

    private Message withPresentMembersFor3(Message message) {
        if (message.to() != 3 || !(message.body() instanceof Body.InstallSnapshot install)) {
            return message;
        }
        Snapshot old = install.snapshot();
        ConfState present = group.member(message.from()).status().confState();
        Body body = new Body.InstallSnapshot(new Snapshot(old.index(), old.term(), present, old.data()));
        return new Message(message.type(), message.from(), message.to(), message.term(), body, message.incarnation());
    }

    /** Member 3 then gets a snapshot, and the entries that add 4 and 5 as learners, but no later ones. */
    private static void replaceTwoVotersWhile3IsAway(CarelessGroup group) {
        Member leader = group.startAndElect();
        group.isLost = message -> message.to() == 3 || message.from() == 3;
        leader.node().propose(new byte[1]);
        group.settle();
        compact(leader);
        for (long id = 4; id <= 5; id++) {
            group.start(id, List.of());
            change(group, ChangeType.ADD_LEARNER, id);
        }
        long learnersIndex = leader.commit();
        leader.node().propose(new byte[1 << 20]); // This entry does not fit into the append with the learners.
        group.settle();
        change(group, ChangeType.ADD_VOTER, 4);
        change(group, ChangeType.ADD_VOTER, 5);
        change(group, ChangeType.REMOVE, 2);
        change(group, ChangeType.REMOVE, 1);
        group.isLost = message ->
                (message.to() == 3 || message.from() == 3) && group.member(3).commit() >= learnersIndex;
        group.tick(LONG_WAIT);
    }

    private static void change(CarelessGroup group, ChangeType type, long id) {
        group.member(1).node().proposeConfChange(ConfChange.of(new Change(type, id)));
        group.tick(5);
    }

    @Test
    void each_member_has_bootstrapped_its_own_group() {
        THREE.forEach(id -> group.start(id, List.of(id)));
        group.tick(LONG_WAIT);
        assertThat(group.leaders())
                .extracting(member -> member.status().confState().voters())
                .containsExactly(List.of(1L), List.of(2L), List.of(3L));
    }

    // Proposals do not complete

    @Test
    void the_transport_drops_large_messages() {
        Member leader = group.startAndElect();
        long commit = leader.commit();
        group.isLost =
                message -> message.body() instanceof Body.Append append && Entry.wireBytes(append.entries()) > 1000;
        leader.node().propose(new byte[2000]);
        assertThat(leader.node().propose(new byte[1]).outcome()).isEqualTo(Outcome.ACCEPTED);
        group.tick(LONG_WAIT + 1);
        assertThat(leader.commit()).isEqualTo(commit);
        assertThat(leader.peer(2).recentlyActive()).isTrue();
        assertThat(leader.peer(2).match()).isEqualTo(commit);
        group.isLost = message -> false;
        group.tick(LONG_WAIT);
        assertThat(leader.commit()).isEqualTo(commit + 2);
    }

    @Test
    void the_host_has_closed_the_windows() {
        Member leader = group.startAndElect();
        long commit = leader.commit();
        THREE.forEach(id -> leader.node().limitInflightBytes(id, 0));
        leader.node().propose(new byte[1]);
        group.tick(LONG_WAIT);
        assertThat(leader.commit()).isEqualTo(commit);
        assertThat(leader.peer(2).maxInflightBytes()).isZero();
        THREE.forEach(id -> leader.node().limitInflightBytes(id, Long.MAX_VALUE));
        group.tick(1);
        assertThat(leader.commit()).isEqualTo(commit + 1);
    }

    @Test
    void the_host_does_not_confirm_what_it_applies() {
        Member leader = asyncGroup.startAndElect();
        long applied = leader.status().applied();
        leader.omitted().add(Duty.APPLIED);
        List<Outcome> outcomes = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            outcomes.add(leader.node().propose(new byte[1 << 18]).outcome());
            asyncGroup.tick(1);
        }
        assertThat(outcomes).startsWith(Outcome.ACCEPTED).endsWith(Outcome.LOG_FULL);
        assertThat(leader.status().applied()).isEqualTo(applied);
        assertThat(leader.commit()).isEqualTo(applied + 4);
        assertThat(leader.node().readysOut()).isPositive();
    }

    // A member does not catch up

    @Test
    void the_member_cannot_answer() {
        Member leader = group.startAndElect();
        Member learner = group.start(4, List.of());
        group.isLost = message -> message.from() == 4;
        leader.node().proposeConfChange(ConfChange.of(new Change(ChangeType.ADD_LEARNER, 4)));
        group.tick(LONG_WAIT + 1);
        assertThat(leader.peer(4).recentlyActive()).isFalse();
        assertThat(leader.peer(4).match()).isZero();
        assertThat(learner.node().leader()).isEqualTo(1);
    }

    @Test
    void the_member_gets_no_messages() {
        Member leader = group.startAndElect();
        Member learner = group.start(4, List.of());
        group.isLost = message -> message.to() == 4;
        leader.node().proposeConfChange(ConfChange.of(new Change(ChangeType.ADD_LEARNER, 4)));
        group.tick(LONG_WAIT + 1);
        assertThat(leader.peer(4).recentlyActive()).isFalse();
        assertThat(learner.node().leader()).isZero();
    }

    @Test
    void the_host_has_not_reported_a_snapshot() {
        Member leader = leaderWithLaggingMember3();
        compact(leader);
        leader.omitted().add(Duty.REPORT_SNAPSHOT);
        group.isLost = message -> message.type() == MessageType.INSTALL_SNAPSHOT;
        group.tick(5);
        group.isLost = message -> false;
        group.tick(LONG_WAIT);
        assertThat(leader.peer(3).state()).isEqualTo(ProgressState.SNAPSHOT);
        leader.node().reportSnapshot(3, false);
        group.tick(LONG_WAIT);
        assertThat(leader.peer(3).match()).isEqualTo(leader.commit());
    }

    @Test
    void the_snapshot_does_not_arrive() {
        Member leader = leaderWithLaggingMember3();
        long match = leader.peer(3).match();
        compact(leader);
        group.isLost = message -> message.type() == MessageType.INSTALL_SNAPSHOT;
        group.tick(LONG_WAIT);
        assertThat(snapshotsOf(leader)).isGreaterThan(5);
        assertThat(leader.peer(3).match()).isEqualTo(match);
        group.isLost = message -> false;
        group.tick(LONG_WAIT);
        assertThat(leader.peer(3).match()).isEqualTo(leader.commit());
    }

    @Test
    void the_storage_has_no_snapshot_for_its_compacted_entries() {
        Member leader = leaderWithLaggingMember3();
        Snapshot snapshot = leader.node().snapshotOfApplied(new byte[0]).orElseThrow();
        leader.log().compact(leader.commit());
        group.tick(LONG_WAIT + 1);
        assertThat(leader.peer(3).recentlyActive()).isTrue();
        assertThat(leader.peer(3).state()).isNotEqualTo(ProgressState.SNAPSHOT);
        assertThat(snapshotsOf(leader)).isZero();
        assertThat(leader.peer(3).next()).isLessThan(leader.status().firstIndex());
        leader.log().saveSnapshot(snapshot);
        group.tick(LONG_WAIT);
        assertThat(leader.peer(3).match()).isEqualTo(leader.commit());
    }

    private static void compact(Member member) {
        member.log().saveSnapshot(member.node().snapshotOfApplied(new byte[0]).orElseThrow());
        member.log().compact(member.commit());
    }

    private static long snapshotsOf(Member leader) {
        return leader.readys().stream()
                .flatMap(ready -> Stream.concat(ready.messages().stream(), ready.messagesAfterPersist().stream()))
                .filter(message -> message.type() == MessageType.INSTALL_SNAPSHOT)
                .count();
    }

    private Member leaderWithLaggingMember3() {
        Member leader = group.startAndElect();
        group.isLost = message -> message.to() == 3;
        leader.node().propose(new byte[1]);
        leader.node().propose(new byte[1]);
        group.settle();
        group.isLost = message -> false;
        return leader;
    }

    // A read or a removal does not complete

    @Test
    void the_host_does_not_count_empty_entries() {
        Member leader = group.startAndElect();
        leader.node().readIndex(new byte[1]);
        group.tick(LONG_WAIT);
        long lastWithPayload = leader.readys().stream()
                .flatMap(ready -> ready.committedEntries().stream())
                .filter(entry -> entry.payloadBytes() > 0)
                .mapToLong(Entry::index)
                .max()
                .orElseThrow();
        assertThat(leader.readys().stream().flatMap(ready -> ready.readStates().stream()))
                .singleElement()
                .satisfies(read -> assertThat(read.index())
                        .isGreaterThan(lastWithPayload)
                        .isEqualTo(leader.status().applied()));
    }

    @Test
    void the_host_ignores_failed_reads() {
        group.startAndElect();
        Member follower = group.member(2);
        group.isLost = message -> message.to() == 1 || message.from() == 1;
        follower.node().readIndex(new byte[1]);
        assertThat(follower.status().pendingReads()).isEqualTo(1);
        group.tick(LONG_WAIT);
        assertThat(follower.status().pendingReads()).isZero();
        assertThat(follower.readys()).flatMap(Ready::readStates).isEmpty();
        assertThat(follower.readys()).flatMap(Ready::failedReads).hasSize(1);
    }

    @Test
    void the_member_was_away_at_its_removal() {
        Member leader = group.startAndElect();
        group.isLost = message -> message.to() == 3;
        long removal = leader.node()
                .proposeConfChange(ConfChange.of(new Change(ChangeType.REMOVE, 3)))
                .index();
        group.tick(LONG_WAIT);
        group.isLost = message -> false;
        group.tick(LONG_WAIT);
        assertThat(leader.status().confState().voters()).containsExactly(1L, 2L);
        assertThat(group.member(3).node().isRemoved()).isFalse();
        assertThat(group.member(3).status().lastIndex()).isLessThan(removal);
    }

    @Test
    void the_host_drops_the_address_of_a_removed_member() {
        Member leader = group.startAndElect();
        group.isLost = message ->
                !group.member(message.from()).status().confState().voters().contains(message.to());
        long removal = leader.node()
                .proposeConfChange(ConfChange.of(new Change(ChangeType.REMOVE, 3)))
                .index();
        group.tick(LONG_WAIT);
        assertThat(group.member(3).status().lastIndex()).isGreaterThanOrEqualTo(removal);
        assertThat(leader.status().confState().voters()).containsExactly(1L, 2L);
        assertThat(group.member(3).node().isRemoved()).isFalse();
        group.isLost = message -> false;
        group.tick(LONG_WAIT);
        assertThat(group.member(3).node().isRemoved()).isTrue();
    }

    // The log keeps its disk space

    @Test
    void the_host_does_not_close_or_delete_its_snapshot_files(@TempDir Path directory) throws IOException {
        try (Wal wal = create(directory, WalOptions.defaults())) {
            fillAndSaveSnapshot(wal);
            List<SnapshotInUse> received = new ArrayList<>();
            for (int i = 0; i < 5; i++) {
                received.add(wal.newSnapshotFile());
                Files.write(received.get(i).path(), new byte[1]);
                wal.deleteUnusedSnapshots();
            }
            assertThat(files(wal.snapshotDirectory())).isEqualTo(6);
            received.forEach(SnapshotInUse::close);
            assertThat(files(wal.snapshotDirectory())).isEqualTo(6);
            wal.deleteUnusedSnapshots();
            assertThat(files(wal.snapshotDirectory())).isEqualTo(1);
        }
    }

    @Test
    void the_host_does_not_release(@TempDir Path directory) throws IOException {
        try (Wal wal = create(directory, WalOptions.defaults())) {
            fillAndSaveSnapshot(wal);
            assertThat(segmentsAfterSyncs(wal, directory)).isGreaterThan(30);
            assertThat(wal.groupsHolding(2)).containsExactly(0L);
            assertThat(wal.storage().firstIndex()).isEqualTo(1);
        }
    }

    @Test
    void the_storage_has_not_seen_the_release(@TempDir Path directory) throws IOException {
        try (Wal wal = create(directory, WalOptions.defaults().onItsOwnThread())) {
            wal.release(fillAndSaveSnapshot(wal));
            assertThat(segmentsAfterSyncs(wal, directory)).isGreaterThan(30);
            assertThat(wal.storage().firstIndex()).isEqualTo(1);
            assertThat(wal.groupsHolding(2)).containsExactly(0L);
            wal.storage().catchUp();
            assertThat(segmentsAfterSyncs(wal, directory)).isLessThan(8);
        }
    }

    @Test
    void the_host_does_not_sync_an_idle_log(@TempDir Path directory) throws IOException {
        try (Wal wal = create(directory, WalOptions.defaults())) {
            wal.release(fillAndSaveSnapshot(wal));
            assertThat(segments(directory)).isGreaterThan(8);
            assertThat(wal.groupsHolding(2)).isEmpty();
            assertThat(segmentsAfterSyncs(wal, directory)).isLessThan(8);
        }
    }

    private static Wal create(Path directory, WalOptions options) {
        return Wal.create(directory, new WalIdentity(1, 1), options.withSegmentBytes(64 << 10));
    }

    /** Fills about 40 segments, and returns the index of the snapshot that covers them. */
    private static long fillAndSaveSnapshot(Wal wal) throws IOException {
        RawNode node = RawNode.bootstrap(RaftConfig.builder(1, new Random(1)).build(), wal.storage(), List.of(1L));
        for (int i = 0; i < 42; i++) {
            node.campaign();
            node.propose(new byte[40 << 10]);
            while (node.hasReady()) {
                Ready ready = node.ready();
                wal.append(ready);
                wal.sync();
                wal.storage().catchUp();
                ready.committedEntries().stream()
                        .filter(entry -> entry.type().isConfChange())
                        .forEach(node::applyConfChange);
                node.advance(ready);
            }
        }
        Snapshot snapshot = node.snapshotOfApplied(new byte[0]).orElseThrow();
        try (SnapshotInUse file = wal.newSnapshotFile()) {
            wal.saveSnapshot(snapshot, SnapshotFile.of(Files.write(file.path(), new byte[1])));
        }
        return snapshot.index();
    }

    private static long segmentsAfterSyncs(Wal wal, Path directory) throws IOException {
        for (int i = 0; i < 50; i++) {
            wal.sync();
        }
        return segments(directory);
    }

    private static long segments(Path directory) throws IOException {
        return files(directory.resolve("raft/wal"));
    }

    private static long files(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.count();
        }
    }
}
