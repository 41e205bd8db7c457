package dev.keelraft.host;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.fixtures.LocalNetwork;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalIdentity;
import dev.keelraft.wal.WalOptions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whole hosts, with their threads and real files, in one JVM. */
@LongRun
class RaftHostTest {
    private static final long CLUSTER = SingleMember.CLUSTER;
    private static final long GROUP = 9;
    private static final Map<Long, String> THREE = Map.of(1L, "a", 2L, "b", 3L, "c");

    @TempDir
    Path directory;

    @AutoClose
    private final LocalNetwork network = new LocalNetwork();

    private final Map<Long, RaftGroup<Words>> groups = new HashMap<>();

    /** Appends words to a text. */
    private static final class Words implements StateMachine {
        private String text = "";

        @Override
        public byte[] apply(long index, byte[] command) {
            String word = new String(command, UTF_8);
            if (word.equals("fail")) {
                throw new IllegalStateException("a defect of the application");
            }
            text += word;
            return Integer.toString(text.length()).getBytes(UTF_8);
        }

        @Override
        public SnapshotWriter snapshot() {
            String copy = text;
            return out -> out.write(copy.getBytes(UTF_8));
        }

        @Override
        public void restore(InputStream in) throws IOException {
            text = new String(in.readAllBytes(), UTF_8);
        }
    }

    private RaftHost open(long member) throws IOException {
        return open(member, 100);
    }

    private RaftHost open(long member, int electionTicks) throws IOException {
        HostOptions options = HostOptions.builder()
                .tick(Duration.ofMillis(10))
                .electionTicks(electionTicks)
                .snapshotLogBytes(2000)
                .requestTimeout(Await.PATIENCE)
                .build();
        Path data = Files.createDirectories(directory.resolve("m" + member));
        return network.open(data, member, options);
    }

    private void startThree() throws IOException {
        for (long member : THREE.keySet()) {
            groups.put(member, open(member).group(GROUP, Words::new, THREE));
        }
    }

    private RaftGroup<Words> on(long member) {
        return Objects.requireNonNull(groups.get(member));
    }

    private static String say(RaftGroup<Words> group, String word) {
        return new String(group.propose(word.getBytes(UTF_8)).join(), UTF_8);
    }

    private static String read(RaftGroup<Words> group) {
        return group.read(words -> words.text).join();
    }

    private long leader() throws InterruptedException {
        Await.that(
                "a leader",
                () -> groups.values().stream().anyMatch(group -> group.status().leader() != 0));
        return groups.values().stream()
                .mapToLong(group -> group.status().leader())
                .filter(id -> id != 0)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void every_member_takes_commands_and_reads_what_all_have_written() throws IOException {
        startThree();
        assertThat(say(on(1), "one ")).isEqualTo("4");
        assertThat(say(on(2), "two ")).isEqualTo("8");
        assertThat(say(on(3), "three")).isEqualTo("13");
        for (RaftGroup<Words> group : groups.values()) {
            assertThat(read(group)).isEqualTo("one two three");
        }
    }

    /* An election time-out has more time than the test waits. */
    @Test
    void new_groups_have_their_leaders_at_once_and_each_founder_leads_some() throws Exception {
        List<RaftGroup<Words>> some = new ArrayList<>();
        for (long member : THREE.keySet()) {
            RaftHost host = open(member, 6000);
            for (long id = 1; id <= 9; id++) {
                some.add(host.group(id, Words::new, THREE));
            }
        }
        Await.that(
                "leaders of all groups",
                () -> some.stream().allMatch(group -> group.status().leader() != 0));
        assertThat(some.stream().map(group -> group.status().leader()).distinct())
                .containsExactlyInAnyOrder(1L, 2L, 3L);
    }

    @Test
    void a_host_continues_after_a_restart_with_its_snapshots_and_its_log() throws IOException {
        RaftGroup<Words> alone = open(1).group(GROUP, Words::new, Map.of(1L, "a"));
        for (int i = 0; i < 100; i++) {
            say(alone, "x");
        }
        network.host(1).close();
        assertThat(read(open(1).group(GROUP, Words::new, Map.of(1L, "a")))).isEqualTo("x".repeat(100));
    }

    @Test
    void a_new_member_gets_the_state_and_a_vote_and_a_removed_leader_ends() throws Exception {
        startThree();
        for (int i = 0; i < 100; i++) {
            say(on(1), "x"); // more than the log keeps: the new member needs a snapshot
        }
        groups.put(4L, open(4).join(GROUP, Words::new, Map.of(1L, "a", 2L, "b", 3L, "c", 4L, "d")));
        List<GroupMember> members = on(2).add(4, "d").join();
        assertThat(members).contains(new GroupMember(4, "d", true)).hasSize(4);
        assertThat(read(on(4))).isEqualTo("x".repeat(100));

        long leader = leader();
        long other = leader % 3 + 1;
        assertThat(on(other).remove(leader).join()).extracting(GroupMember::id).doesNotContain(leader);
        Optional<Throwable> end = on(leader).ended().get(Await.SECONDS, TimeUnit.SECONDS);
        assertThat(end).containsInstanceOf(MemberRemovedException.class);
        assertThatThrownBy(() -> say(on(leader), "y")).hasRootCauseInstanceOf(RequestFailedException.class);
        assertThat(say(on(4), "y")).isEqualTo("101");
    }

    @Test
    void a_member_moves_to_another_process_with_one_call_also_if_it_leads() throws Exception {
        startThree();
        say(on(1), "x");
        long old = leader();
        groups.put(4L, open(4).join(GROUP, Words::new, Map.of(1L, "a", 2L, "b", 3L, "c", 4L, "d")));
        assertThat(on(old % 3 + 1).replace(old, 4, "d").join())
                .hasSize(3)
                .contains(new GroupMember(4, "d", true))
                .extracting(GroupMember::id)
                .doesNotContain(old);
        assertThat(on(old).ended().get(Await.SECONDS, TimeUnit.SECONDS))
                .containsInstanceOf(MemberRemovedException.class);
        assertThat(say(on(4), "y")).isEqualTo("2");
    }

    @Test
    void suggested_steps_move_a_member_away_from_a_process_that_is_to_be_empty() throws Exception {
        startThree();
        say(on(1), "x");
        groups.put(4L, open(4).join(GROUP, Words::new, Map.of(1L, "a", 2L, "b", 3L, "c", 4L, "d")));
        Set<Long> others = Set.of(2L, 3L, 4L);
        List<Move.Kind> taken = new ArrayList<>();
        Await.that("the new members", () -> {
            long leader = groups.values().stream()
                    .map(RaftGroup::status)
                    .max(Comparator.comparingLong(GroupStatus::term))
                    .orElseThrow()
                    .leader();
            if (leader == 0) {
                return false;
            }
            List<Move> moves = Placement.suggestMoves(Map.of(GROUP, on(leader).status()), others, 3, 1);
            for (Move move : moves) {
                try {
                    on(leader).take(move, "d").join();
                    taken.add(move.kind());
                } catch (CompletionException e) {
                    // The leader has changed, or the new member has not caught up: then there are other steps.
                }
            }
            return moves.isEmpty() && on(leader).status().leader() == leader;
        });
        assertThat(taken).contains(Move.Kind.ADD_LEARNER, Move.Kind.PROMOTE, Move.Kind.REMOVE);
        assertThat(on(1).ended().get(Await.SECONDS, TimeUnit.SECONDS)).containsInstanceOf(MemberRemovedException.class);
        assertThat(say(on(4), "y")).isEqualTo("2");
        assertThat(on(4).status().members()).extracting(GroupMember::id).containsExactly(2L, 3L, 4L);
    }

    @Test
    void a_removal_that_would_leave_no_running_majority_is_refused() throws Exception {
        startThree();
        say(on(1), "x");
        long leader = leader();
        long dead = leader % 3 + 1;
        long alive = dead % 3 + 1;
        network.host(dead).close();
        assertThatThrownBy(() -> on(leader).remove(alive).join())
                .rootCause()
                .isInstanceOfSatisfying(
                        RequestFailedException.class,
                        e -> assertThat(e.failure()).isEqualTo(RequestFailure.NOT_READY));
        assertThat(on(leader).remove(dead).join()).hasSize(2);
    }

    @Test
    void a_group_whose_state_machine_fails_ends_alone() throws Exception {
        RaftHost host = open(1);
        RaftGroup<Words> broken = host.group(1, Words::new, Map.of(1L, "a"));
        RaftGroup<Words> sound = host.group(2, Words::new, Map.of(1L, "a"));
        assertThatThrownBy(() -> say(broken, "fail")).hasRootCauseInstanceOf(RequestFailedException.class);
        assertThat(broken.ended().get(Await.SECONDS, TimeUnit.SECONDS)).isPresent();
        assertThat(say(sound, "x")).isEqualTo("1");
    }

    @Test
    void a_command_of_a_client_is_executed_once_at_whichever_members_it_is_repeated() throws IOException {
        startThree();
        long session = on(1).openSession().join();
        for (RaftGroup<Words> group : groups.values()) {
            assertThat(group.propose(session, 1, new byte[] {'x'}).join()).isEqualTo(new byte[] {'1'});
        }
        assertThat(on(2).propose(session, 2, new byte[] {'y'}).join()).isEqualTo(new byte[] {'2'});
        assertThat(read(on(3))).isEqualTo("xy");
        CompletableFuture<byte[]> old = on(3).propose(session, 1, new byte[] {'x'});
        assertThatThrownBy(old::join).hasRootCauseInstanceOf(RequestFailedException.class);
    }

    @Test
    void the_others_notice_a_member_that_comes_back_with_an_empty_disk() throws Exception {
        startThree();
        say(on(1), "x");
        long leader = leader();
        long wiped = leader % 3 + 1;
        // The group knows the disks of all members once each of them has written something.
        for (RaftGroup<Words> group : groups.values()) {
            say(group, "y");
        }
        say(on(leader), "z");
        network.host(wiped).close();
        Files.move(directory.resolve("m" + wiped), directory.resolve("lost"));
        RaftGroup<Words> back = open(wiped).group(GROUP, Words::new, THREE);
        assertThat(back.ended().get(Await.SECONDS, TimeUnit.SECONDS)).isPresent();
        assertThat(say(on(leader), "!")).isEqualTo("6");
    }

    @Test
    void a_group_that_runs_cannot_be_started_a_second_time() throws IOException {
        RaftHost host = open(1);
        RaftGroup<Words> group = host.group(GROUP, Words::new, Map.of(1L, "a"));
        assertThatThrownBy(() -> host.join(GROUP, Words::new, Map.of(1L, "a")))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("runs on this member already");
        assertThat(say(group, "x")).isEqualTo("1");
    }

    @Test
    void a_group_whose_state_machine_cannot_be_split_says_so_and_goes_on() throws IOException {
        RaftGroup<Words> group = open(1).group(GROUP, Words::new, Map.of(1L, "a"));
        assertThatThrownBy(() -> group.split(GROUP + 1, new byte[0]).join())
                .hasRootCauseInstanceOf(UnsupportedOperationException.class);
        assertThat(say(group, "x")).isEqualTo("1");
    }

    @Test
    void a_group_that_was_deleted_is_gone_and_the_member_can_join_it_again() throws Exception {
        startThree();
        say(on(1), "one ");
        RaftGroup<Words> other = network.host(3).group(GROUP + 1, Words::new, Map.of(3L, "c"));
        say(other, "stays");
        on(1).remove(3).join();
        assertThat(network.host(3).groups()).containsExactly(GROUP, GROUP + 1);

        network.host(3).delete(GROUP).join();

        assertThatThrownBy(() -> say(on(3), "lost")).hasMessageContaining("has stopped");
        assertThatThrownBy(() -> network.host(3).group(GROUP, Words::new, THREE))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("can only join");
        network.host(3).close();
        RaftHost again = open(3);
        assertThat(again.groups()).as("none of them runs yet").containsExactly(GROUP + 1);
        assertThat(read(again.group(GROUP + 1, Words::new, Map.of(3L, "c")))).isEqualTo("stays");
        assertThatThrownBy(() -> again.group(GROUP, Words::new, THREE)).isInstanceOf(IllegalStateException.class);
        groups.put(3L, again.join(GROUP, Words::new, THREE));
        on(1).add(3, "c").join();
        say(on(3), "two");
        assertThat(read(on(3))).isEqualTo("one two");
        network.host(leader() == 1 ? 2 : 1).stop();
        assertThat(say(on(3), "!")).as("its vote counts").isEqualTo("8");
    }

    @Test
    void a_group_that_is_rarely_written_does_not_keep_the_log_of_the_others() throws Exception {
        Path data = Files.createDirectories(directory.resolve("m1"));
        WalOptions small = WalOptions.defaults().onItsOwnThread().withSegmentBytes(64 << 10);
        Wal wal = Wal.create(data, new WalIdentity(CLUSTER, 1), small);
        HostOptions options = HostOptions.builder()
                .tick(Duration.ofMillis(10))
                .electionTicks(50)
                .build();
        RaftHost host = RaftHost.over(wal, CLUSTER, 1, network.of(1), options);
        network.hosts.put(1L, host);
        RaftGroup<Words> quiet = host.group(1, Words::new, Map.of(1L, "a"));
        RaftGroup<Words> busy = host.group(2, Words::new, Map.of(1L, "a"));
        say(quiet, "once");
        for (int i = 0; i < 100; i++) {
            say(busy, "x".repeat(20_000));
        }
        Await.that(
                "the deletion of old segments",
                () -> Objects.requireNonNull(data.resolve("raft/wal").toFile().list()).length < 12);
        assertThat(read(quiet)).isEqualTo("once");
        assertThat(say(busy, "!")).isEqualTo("2000001");
    }
}
