package dev.keelraft.multiraft.internal.rescue;

import static dev.keelraft.multiraft.internal.loop.Outcomes.ok;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.FOUNDERS;
import static dev.keelraft.multiraft.internal.loop.VirtualCluster.TIMEOUT;
import static dev.keelraft.multiraft.internal.rescue.Finding.Verdict.FORCE_ELSEWHERE;
import static dev.keelraft.multiraft.internal.rescue.Finding.Verdict.FORCE_HERE;
import static dev.keelraft.multiraft.internal.rescue.Finding.Verdict.HAS_MAJORITY;
import static dev.keelraft.multiraft.internal.rescue.Finding.Verdict.NO_DATA;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.ConfChange;
import dev.keelraft.multiraft.internal.loop.NumberSet;
import dev.keelraft.multiraft.internal.loop.VirtualCluster;
import dev.keelraft.multiraft.internal.model.Limits;
import dev.keelraft.multiraft.internal.rescue.Finding.Verdict;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.wal.WalException;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A rescue keeps all that a remaining member has, and never splits a group. */
class RescueTest {
    private Path folder;
    private VirtualCluster cluster = new VirtualCluster(1);

    RescueTest(@TempDir Path folder) {
        this.folder = folder;
    }

    @ParameterizedTest
    @ValueSource(ints = {2, Integer.MAX_VALUE})
    void the_last_of_three_continues_and_a_repeat_forces_nothing(int entriesPerSnapshot) throws IOException {
        cluster = new VirtualCluster(3, new Limits(VirtualCluster.BUDGET, Integer.MAX_VALUE, entriesPerSnapshot));
        IntStream.range(0, 5).forEach(i -> cluster.writeAll(0));
        cluster.pass(3 * TIMEOUT);
        stopAll();

        assertThat(verdicts(open(2, 1, 3).plan())).containsExactly(FORCE_HERE, FORCE_HERE, FORCE_HERE);
        assertThat(force(2, 1, 3)).containsOnly(FORCE_HERE);
        assertThat(force(2, 3, 1, 1)).isEmpty();

        start(2);
        cluster.writeAll(0);
        assertThat(cluster.hasAll(2)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6})
    void a_repeat_completes_a_rescue_that_has_lost_power(int operations) throws IOException {
        cluster = new VirtualCluster(6);
        cluster.writeAll(0);
        cluster.pass(TIMEOUT);
        stopAll();
        Rescue rescue = open(1, 2, 3);
        cluster.member(1).disk.losePowerAt(operations, cluster.dice);
        assertThatThrownBy(rescue::force).isInstanceOf(WalException.class);
        cluster.losePower(1);
        cluster.member(1).disk.heal();

        assertThat(force(1, 2, 3)).contains(FORCE_HERE);

        start(1);
        cluster.writeAll(0);
        assertThat(cluster.hasAll(1)).isTrue();
    }

    @Test
    void a_wrong_list_of_the_lost_is_refused() throws IOException {
        stopAll();

        assertThatThrownBy(() -> force(1, 1, 2)).hasMessageContaining("this is its directory");
        assertThatThrownBy(() -> force(1, 2)).hasMessageContaining("[3] are not named as lost");
        assertThatThrownBy(() -> force(1, 2, 7)).hasMessageContaining("[3] are not named as lost");
        assertThat(force(1, 2, 3)).containsExactly(FORCE_HERE);
        assertThatThrownBy(() -> force(2, 1, 3)).hasMessageContaining("process 1 is named as lost, but has a survey");
        assertThatThrownBy(() -> force(2, 3)).hasMessageContaining("[1] are not named as lost");
    }

    @ParameterizedTest
    @CsvSource({"4, 5", "5, 4"})
    void of_two_survivors_of_five_only_the_better_log_is_forced(int ahead, int behind) throws IOException {
        createOnFive();
        cluster.losePower(behind);
        write(1, 0);
        stopAll();

        assertThatThrownBy(() -> force(behind, 1, 2, 3)).hasMessageContaining("have no survey");
        assertThat(force(ahead, 1, 2, 3)).containsExactly(NO_DATA, FORCE_HERE);
        assertThat(force(behind, 1, 2, 3)).containsExactly(NO_DATA, FORCE_ELSEWHERE);

        start(4, 5);
        assertThat(cluster.read(ahead, 1)).is(ok("all below 1, and 0 more"));
        assertThat(cluster.voters(1)).containsExactly(4, 5);
    }

    @Test
    void a_survey_that_is_out_of_date_or_incomplete_is_refused() throws IOException {
        createOnFive();
        cluster.losePower(5);
        open(5, 1, 2, 3);
        start(5);
        write(1, 0);
        cluster.losePower(4);
        write(1, 1);
        stopAll();

        assertThat(force(4, 1, 2, 3)).containsExactly(NO_DATA, FORCE_HERE);
        assertThatThrownBy(() -> force(5, 1, 2, 3)).hasMessageContaining("has changed since its survey");
        byte[] survey = Files.readAllBytes(folder.resolve("4.survey"));
        Files.write(folder.resolve("4.survey"), Arrays.copyOf(survey, survey.length - 1));
        assertThatThrownBy(() -> force(5, 1, 2, 3)).hasMessageContaining("4.survey");
    }

    @Test
    void a_group_that_has_moved_on_without_this_member_is_not_touched() throws IOException {
        cluster.add();
        cluster.add();
        cluster.losePower(1);
        assertThat(List.of(cluster.move(0, 1, 4), cluster.move(0, 2, 5))).are(ok());
        write(0, 0);
        stopAll();
        open(4, 2, 3);
        open(5, 2, 3);

        assertThat(force(1, 2, 3)).containsExactly(HAS_MAJORITY);
    }

    @Test
    void a_new_directory_counts_only_for_the_groups_that_it_has() throws IOException {
        cluster = new VirtualCluster(2);
        cluster.wipe(2);
        cluster.pass(3 * TIMEOUT);
        assertThat(cluster.move(0, 2, 2)).is(ok());
        write(0, 0);
        stopAll();
        open(2, 3);

        assertThat(force(1, 3)).containsExactly(HAS_MAJORITY, FORCE_HERE);
        force(2, 3);

        start(1, 2);
        assertThat(cluster.leaders()).isEqualTo(2);
        assertThat(cluster.group(1, 0).members().state().voters()).hasSize(3);
    }

    @Test
    void empty_directories_that_wait_for_a_founder_do_not_keep_it_from_its_rescue() throws IOException {
        write(0, 0);
        cluster.losePower(1);
        cluster.wipe(2);
        cluster.wipe(3);
        cluster.pass(TIMEOUT);
        open(2);
        open(3);

        assertThat(force(1)).containsExactly(FORCE_HERE);

        start(1, 2, 3);
        assertThat(cluster.read(1, 0)).is(ok("all below 1"));
    }

    @Test
    void no_serial_of_the_lost_entries_returns() throws IOException {
        cluster.add();
        cluster.losePower(1);
        assertThat(cluster.move(0, 2, 4)).is(ok());
        long earlier = cluster.group(4, 0).member;
        cluster.ask(reply -> cluster.gateway(4).discard(0, reply));
        stopAll();
        open(4, 2, 3);

        assertThat(force(1, 2, 3)).containsExactly(FORCE_HERE);
        force(4, 2, 3);

        start(1, 4);
        write(0, 0);
        assertThat(cluster.move(0, 1, 4)).is(ok());
        write(0, 1);
        assertThat(cluster.group(4, 0).member).isGreaterThan(earlier);
        assertThat(cluster.read(4, 0)).is(ok("all below 2, and 0 more"));
    }

    /** The member of process 2 moves to process 4. Each round stops one change of a log later. */
    @ParameterizedTest
    @LongRun
    @ValueSource(strings = {"1 2", "1 3", "1 4", "2 3", "2 4", "3 4", "2", "4"})
    void a_group_has_one_leader_after_a_loss_at_each_step_of_a_move(String survivors) throws IOException {
        int[] remaining = IntStream.rangeClosed(1, 4)
                .filter(id -> survivors.contains("" + id))
                .toArray();
        long[] lost = LongStream.rangeClosed(1, 4)
                .filter(id -> !survivors.contains("" + id))
                .toArray();
        Set<Verdict> seen = new HashSet<>();
        boolean isMoving = true;
        for (int steps = 0; isMoving; steps++) {
            folder = Files.createDirectory(folder.resolve("f"));
            cluster = new VirtualCluster(1);
            cluster.add();
            write(0, 0);
            long written = cluster.group(1, 0).storage.lastIndex();
            cluster.leaderOf(0).gateway().voters(0, cluster.votersAfter(0, 2, 4), outcome -> {});
            for (int i = 0; i < steps; i++) {
                long before = progress();
                isMoving = cluster.until(3 * TIMEOUT, () -> progress() != before);
            }
            stopAll();
            Rescue last = open(remaining[remaining.length - 1], lost);
            // Only the learner can lack the write, and its plan then says so.
            boolean hasWrite =
                    !survivors.equals("4") || last.plan().stream().anyMatch(each -> each.lastIndex() >= written);
            List<Verdict> verdicts = new ArrayList<>();
            for (int id : remaining) {
                verdicts.addAll(force(id, lost));
            }
            seen.addAll(verdicts);
            if (remaining.length == 1 && verdicts.stream().allMatch(Verdict.NO_DATA::equals)) {
                continue; // The member has not arrived yet, or has left.
            }

            start(remaining);
            assertThat(cluster.leaders()).as("after %d steps", steps).isOne();
            write(0, 1);
            assertThat(cluster.read((int) cluster.leaderOf(0).id, 0))
                    .is(ok(hasWrite ? "all below 2, and 0 more" : "all below 0, and 1 more"));
        }
        assertThat(seen.contains(FORCE_HERE)).isEqualTo(!survivors.equals("1 3"));
    }

    @Test
    void a_member_whose_log_has_its_own_removal_can_be_the_last_copy() throws IOException {
        write(0, 0);
        int leader = (int) cluster.leaderOf(0).id;
        int last = leader % 3 + 1;
        long end = cluster.group(last, 0).storage.lastIndex();
        ConfChange removal = ConfChange.of(new ConfChange.Change(ConfChange.ChangeType.REMOVE, last));
        cluster.host(leader)
                .call(
                        0,
                        node -> assertThat(node.proposeConfChange(removal).isAccepted())
                                .isTrue());
        assertThat(cluster.until(TIMEOUT, () -> cluster.group(last, 0).storage.lastIndex() > end))
                .isTrue();
        stopAll();

        assertThat(force(last, leader, last % 3 + 1)).containsExactly(FORCE_HERE);

        start(last);
        assertThat(cluster.read(last, 0)).is(ok("all below 1, and 0 more"));
    }

    @Test
    void a_log_with_a_higher_term_loses_to_one_with_a_committed_entry() {
        List<Survey.Voters> five = List.of(new Survey.Voters(List.of(1L, 2L, 3L, 4L, 5L), List.of()));
        Survey.Log committed = new Survey.Log(0, 1, 0, 6, List.of(2L), five);
        Survey.Log higher = new Survey.Log(0, 2, 0, 5, List.of(1L, 3L, 3L), five);

        assertThat(new Survivors(List.of(committed, higher), List.of()).best()).isEqualTo(committed);
    }

    @Test
    void members_that_are_a_majority_before_an_open_change_are_rivals() {
        List<Survey.Voters> change =
                List.of(new Survey.Voters(FOUNDERS, List.of()), new Survey.Voters(List.of(1L, 4L, 5L), FOUNDERS));
        List<Survey.Log> logs = FOUNDERS.stream()
                .map(id -> new Survey.Log(0, id, 0, 5, List.of(2L, 2L), change))
                .toList();
        List<Survey> surveys = logs.stream()
                .map(log -> new Survey(
                        0,
                        log.member(),
                        log.member(),
                        0,
                        0,
                        List.of(4L, 5L),
                        List.of(),
                        List.of(),
                        List.of(),
                        Set.of(),
                        List.of(log)))
                .toList();

        Plan plan = new Plan(1, surveys);

        assertThat(verdicts(plan.findings())).containsExactly(FORCE_HERE);
        assertThat(FOUNDERS).map(plan::rivalsIn).containsExactly(Set.of(), Set.of(0L), Set.of(0L));
    }

    @Test
    void a_survey_of_version_2_is_read_and_ends_no_rescue() throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(new GZIPOutputStream(bytes))) {
            out.writeUTF("keel-groups survey 2");
            for (long[] numbers : new long[][] {{9, 2, 2, 77}, {3}, {1, 3}, {40}}) {
                out.writeInt(numbers.length);
                for (long number : numbers) {
                    out.writeLong(number);
                }
            }
        }

        assertThat(Survey.decode(bytes.toByteArray()))
                .isEqualTo(new Survey(
                        9,
                        2,
                        2,
                        77,
                        Long.MAX_VALUE,
                        List.of(3L),
                        List.of(1L, 3L),
                        List.of(40L),
                        List.of(),
                        Set.of(),
                        List.of()));
    }

    private long progress() {
        return cluster.running()
                .flatMap(member -> member.groups.ofUser().stream())
                .mapToLong(group -> 1
                        + group.storage.lastIndex()
                        + group.storage.hardState().commit())
                .sum();
    }

    private void createOnFive() {
        cluster.add();
        cluster.add();
        List<Long> stores = cluster.running().map(member -> member.store).toList();
        cluster.running().forEach(member -> member.gateway().create(1, stores, outcome -> {}));
        cluster.pass(5 * TIMEOUT);
    }

    private void write(long group, long number) {
        assertThat(cluster.insist(
                        reply -> cluster.leaderOf(group).gateway().write(group, NumberSet.add(number, ""), reply)))
                .is(ok("added"));
        cluster.pass(TIMEOUT);
    }

    @Test
    void a_group_whose_creation_can_still_end_is_not_forced() throws IOException {
        cluster.add();
        List<Long> stores = List.of(2L, 3L, cluster.member(4).store);
        cluster.ask(reply -> cluster.gateway(3).create(5, stores, reply));
        stopAll();
        open(4, 1, 2);

        assertThat(force(3, 1, 2)).containsExactly(FORCE_HERE, HAS_MAJORITY);
        force(4, 1, 2);

        start(3, 4);
        assertThat(cluster.ask(reply -> cluster.gateway(4).create(5, stores, reply)))
                .is(ok());
        assertThat(cluster.write(5)).is(ok());
        assertThat(cluster.voters(5)).containsExactly(2, 3, 4);
    }

    @Test
    void the_absent_member_of_a_removed_group_is_not_forced() throws IOException {
        cluster.kill(1);
        cluster.pass(TIMEOUT);
        assertThat(cluster.ask(reply -> cluster.gateway(2).removeEverywhere(0, reply)))
                .is(ok());
        stopAll();
        open(2, 3);

        assertThat(force(1, 3)).isEmpty();
    }

    private void stopAll() {
        cluster.running().toList().forEach(member -> cluster.kill((int) member.id));
    }

    private void start(int... ids) {
        for (int id : ids) {
            cluster.losePower(id);
            cluster.start(id);
        }
        cluster.pass(10 * TIMEOUT);
    }

    private Rescue open(int id, long... lost) throws IOException {
        return cluster.openForRescue(id, Arrays.stream(lost).boxed().toList(), folder);
    }

    private List<Verdict> force(int id, long... lost) throws IOException {
        return verdicts(open(id, lost).force());
    }

    private static List<Verdict> verdicts(List<Finding> plan) {
        return plan.stream().map(Finding::verdict).toList();
    }
}
