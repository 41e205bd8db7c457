package dev.keelraft.host;

import static dev.keelraft.host.fixtures.VirtualHosts.ELECTION_MILLIS;
import static dev.keelraft.host.fixtures.VirtualHosts.upTo;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.host.fixtures.Diary;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.VirtualHosts;
import dev.keelraft.host.internal.state.NewCluster;
import dev.keelraft.host.internal.state.RestoredId;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Which founders a restore gives a group, and what the others do. In virtual time. */
@ExtendWith(QuietHosts.class)
class RestoredGroupsTest {
    private static final Instant NOW = Instant.parse("2027-01-01T00:00:00Z");

    @TempDir
    Path directory;

    private final VirtualHosts next = new VirtualHosts();

    private static Map<Long, String> addresses(List<Long> ids) {
        return ids.stream().collect(toMap(id -> id, VirtualHosts::address));
    }

    private static List<RaftGroup<Diary>> start(VirtualHosts hosts, long group, List<Long> founders, List<Long> running)
            throws IOException {
        List<RaftGroup<Diary>> started = new ArrayList<>();
        for (long id : running) {
            started.add(hosts.host(id).group(group, Diary::new, addresses(founders)));
        }
        return started;
    }

    /** Returns the backups of the groups from 1 on, with these voters, and with one command each. */
    private List<Path> backups(List<List<Long>> voters) throws IOException {
        VirtualHosts old = new VirtualHosts();
        voters.stream().flatMap(List::stream).distinct().forEach(old::start);
        List<Path> files = new ArrayList<>();
        for (List<Long> ids : voters) {
            RaftGroup<Diary> group = start(old, files.size() + 1, ids, ids).get(0);
            old.answer(group.propose(Diary.bytes("saved")));
            files.add(
                    old.answer(group.backup(directory.resolve("" + group.id()))).file());
        }
        return files;
    }

    /** Restores some founders, and returns the voters of their groups. */
    private Map<Long, List<Long>> restore(NewCluster cluster, long... founders) {
        next.cluster = cluster.idAt(NOW);
        Map<Long, List<Long>> voters = new TreeMap<>();
        for (long id : founders) {
            next.withLog(id, wal -> {
                cluster.begin(wal, next.cluster);
                for (long group : wal.groups().subList(1, wal.groups().size())) {
                    voters.put(
                            group, wal.recovered(group).snapshot().confState().voters());
                    assertThat(voters.get(group)).contains(id);
                }
                return true;
            });
        }
        return voters;
    }

    @Test
    void each_group_keeps_its_size_and_the_voters_that_are_founders() throws IOException {
        List<Path> files = backups(List.of(
                List.of(1L, 2L, 3L), List.of(1L, 8L, 9L), List.of(9L), List.of(5L, 6L, 7L, 8L, 9L), List.of(1L, 2L)));

        assertThat(restore(new NewCluster(files, upTo(4), Map.of(5L, Set.of(2L))), 1, 2, 3, 4)
                        .values())
                .containsExactly(
                        List.of(1L, 2L, 3L), List.of(1L, 3L, 4L), List.of(4L), List.of(1L, 2L, 3L, 4L), List.of(2L));
    }

    @Test
    void a_few_groups_with_the_same_voters_get_all_founders() throws IOException {
        List<Path> files = backups(List.of(List.of(1L), List.of(1L)));

        assertThat(restore(new NewCluster(files, upTo(3)), 1).values()).containsOnly(List.of(1L, 2L, 3L));
    }

    @Test
    void voters_that_are_no_founders_and_founders_with_other_voters_are_refused() throws IOException {
        List<Path> files = backups(List.of(List.of(1L)));
        long id = Restore.of(files, upTo(3)).newCluster();

        assertThatThrownBy(() -> Restore.of(files, upTo(3), Map.of(1L, Set.of(4L))))
                .hasMessageContaining("name one or more of the founders [1, 2, 3]");
        assertThatThrownBy(() -> Restore.of(files, upTo(3), Map.of(1L, Set.of())))
                .hasMessageContaining("name one or more");
        assertThatThrownBy(() -> Restore.of(files, upTo(3), Map.of(2L, Set.of(1L))))
                .hasMessageContaining("group 2 has voters, but no backup");
        assertThatThrownBy(
                        () -> Restore.of(files, upTo(3), Map.of(1L, Set.of(1L))).into(directory.resolve("data"), id, 1))
                .hasMessageContaining("is not that of a new cluster");
    }

    @Test
    void founders_that_did_not_get_a_group_do_not_bootstrap_it() throws IOException {
        restore(new NewCluster(backups(List.of(List.of(1L))), upTo(3), Map.of(1L, Set.of(1L))), 1, 2, 3);
        LongStream.of(2, 3).forEach(next::start);

        List<RaftGroup<Diary>> others = start(next, 1, List.of(1L, 2L, 3L), List.of(2L, 3L));
        next.network.run(15 * ELECTION_MILLIS);

        assertThat(others).allMatch(group -> group.status().term() == 0);
        next.answer(next.startDiary(1, 3).add(2, VirtualHosts.address(2)));
        assertThat(next.answer(others.get(0).read(Diary::lines))).containsExactly("saved");
    }

    @Test
    @LongRun
    void founders_that_were_not_restored_bootstrap_nothing_and_get_the_data_from_one_that_was() throws IOException {
        restore(new NewCluster(backups(List.of(List.of(1L))), upTo(3)), 3);
        List<RaftGroup<Diary>> empty = new ArrayList<>(List.of(next.startDiary(1, 3), next.startDiary(2, 3)));
        empty.addAll(start(next, 2, List.of(1L), List.of(1L)));

        next.network.run(15 * ELECTION_MILLIS);

        assertThat(empty).allMatch(group -> group.status().term() == 0);
        next.startDiary(3, 3);
        next.until(() -> empty.get(0).status().leader() != 0);
        assertThat(next.answer(empty.get(0).read(Diary::lines))).containsExactly("saved");
    }

    @Test
    void restored_founders_and_later_processes_bootstrap_new_groups() throws IOException {
        next.allowBootstrapByMajority();
        restore(new NewCluster(backups(List.of(List.of(1L))), upTo(3)), 1, 2);
        LongStream.of(1, 2, 4, 5).forEach(next::start);

        RaftGroup<Diary> ofFounders =
                start(next, 2, List.of(1L, 2L, 3L), List.of(1L, 2L)).get(0);
        RaftGroup<Diary> ofLater =
                start(next, 3, List.of(4L, 5L, 6L), List.of(4L, 5L)).get(0);

        next.until(() -> ofFounders.status().leader() != 0 && ofLater.status().leader() != 0);
    }

    @Test
    @LongRun
    void each_second_has_an_id_that_its_founders_accept_and_recognize() throws IOException {
        NewCluster cluster = new NewCluster(backups(List.of(List.of(1L))), upTo(3));
        for (int day = 0; day < 20_000; day += 7) {
            Instant now = NOW.plus(Duration.ofDays(day));
            cluster.check(cluster.idAt(now), 1, now.plus(Duration.ofHours(23)));
            assertThat(RestoredId.covers(cluster.idAt(now), 3)).isTrue();
        }
        assertThatThrownBy(() -> cluster.check(cluster.idAt(NOW), 1, NOW.minus(Duration.ofDays(11))))
                .hasMessageContaining("the right date");
        assertThat(LongStream.rangeClosed(-1000, 100_000)).noneMatch(id -> RestoredId.covers(id, 3));
    }

    @Test
    void an_id_stays_recognizable_for_later_releases() {
        assertThat(RestoredId.covers(4665979905868938022L, 3)).isTrue();
    }
}
