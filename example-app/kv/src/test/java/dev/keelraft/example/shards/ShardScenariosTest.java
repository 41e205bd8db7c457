package dev.keelraft.example.shards;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.keelraft.example.shards.SimulatedGroups.Client;
import dev.keelraft.example.shards.SimulatedGroups.Member;
import dev.keelraft.example.shards.wire.StoreAnswer;
import dev.keelraft.example.shards.wire.StoreAnswer.Outcome;
import dev.keelraft.example.shards.wire.StoreCommand;
import dev.keelraft.example.shards.wire.Write;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests what clients see while groups join, leave and stop, in virtual time on a network without faults. */
@LongRun
class ShardScenariosTest {
    private final SimulatedGroups groups = new SimulatedGroups(1, 0);

    /** The values that were written, by their keys. */
    private final Map<Integer, Long> written = new TreeMap<>();

    private <T> T await(CompletableFuture<T> answer) {
        assertThat(groups.runUntil(answer::isDone)).as("%s", groups).isTrue();
        return answer.join();
    }

    private void settle() {
        assertThat(groups.runUntil(groups::isSettled))
                .as("%s %s", groups, groups.newest())
                .isTrue();
        assertThat(groups.violations()).isEmpty();
    }

    private void write(int keys) {
        Client client = groups.new Client();
        for (int key = 0; key < keys; key++) {
            long before = await(client.put(key));
            assertThat(before).as("key %d", key).isEqualTo(written.getOrDefault(key, 0L));
            written.put(key, await(client.get(key)));
        }
    }

    /** Stops the controller and all groups, and starts them again after some time. */
    private void stopAllFor(long millis) {
        groups.controller().stop();
        groups.stores().values().forEach(Member::stop);
        groups.runFor(millis);
        groups.controller().start();
        groups.stores().values().forEach(Member::start);
    }

    private void check() {
        Client client = groups.new Client();
        written.forEach((key, value) ->
                assertThat(await(client.get(key))).as("key %d", key).isEqualTo(value));
    }

    /** Returns a key that a group has now. */
    private int keyOf(Member<ShardStore> group) {
        return IntStream.iterate(0, key -> key + 1)
                .filter(key -> group.machine().served().containsKey(SimulatedGroups.shardOf(key)))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void with_one_of_two_groups_down_the_keys_of_the_other_answer() {
        groups.join(1, 2);
        write(50);
        settle();
        groups.store(2).stop();
        Map<Integer, CompletableFuture<Long>> answers = new TreeMap<>();
        written.keySet().forEach(key -> answers.put(key, groups.new Client().get(key)));
        groups.runFor(2_000);
        answers.forEach((key, answer) -> assertThat(answer.isDone())
                .as("key %d", key)
                .isEqualTo(groups.store(1).machine().served().containsKey(SimulatedGroups.shardOf(key))));
        assertThat(answers.values()).anyMatch(CompletableFuture::isDone).anyMatch(answer -> !answer.isDone());
        groups.store(2).start();
        answers.forEach((key, answer) -> assertThat(await(answer)).isEqualTo(written.get(key)));
    }

    @Test
    void a_split_sends_no_data_and_clients_find_the_new_group() {
        groups.join(1);
        write(50);
        settle();
        Client client = groups.new Client();
        await(client.get(0));
        groups.split(1, 2);
        settle();
        assertThat(groups.store(1).machine().served()).hasSize(Shards.COUNT / 2);
        assertThat(groups.store(2).machine().served()).hasSize(Shards.COUNT / 2);
        assertThat(groups.moves()).isZero();
        written.forEach((key, value) -> assertThat(await(client.get(key))).isEqualTo(value));
        write(50);
        groups.leave(1);
        settle();
        check();
    }

    @Test
    void all_keys_stay_after_groups_have_joined_and_left_and_were_deleted() {
        groups.join(1);
        write(30);
        groups.join(2);
        check();
        write(30);
        groups.leave(1);
        settle();
        assertThat(groups.stores()).as("the group that has left").hasSize(1);
        check();
        groups.join(1);
        settle();
        write(30);
    }

    @Test
    void the_last_group_keeps_all_data_until_another_one_joins() {
        groups.join(1);
        write(10);
        groups.leave(1);
        groups.runFor(5_000);
        assertThat(groups.stores()).hasSize(1);
        groups.join(2);
        settle();
        check();
    }

    @Test
    void a_group_refuses_what_it_has_given_away_and_a_client_finds_the_new_owner() {
        groups.join(1);
        write(10);
        Member<ShardStore> old = groups.store(1);
        Client client = groups.new Client();
        int key = 3;
        await(client.get(key));
        groups.join(2);
        groups.leave(1);
        groups.runUntil(() -> old.machine().served().isEmpty());
        assertThat(old.machine().get(ByteString.copyFromUtf8("key" + key)).getOutcome())
                .isEqualTo(Outcome.NOT_HERE);
        assertThat(await(client.get(key))).isEqualTo(written.get(key));
    }

    @Test
    void a_write_that_is_repeated_at_the_new_owner_is_not_executed_again() throws IOException {
        groups.join(1);
        byte[] write = StoreCommand.newBuilder()
                .setWrite(Write.newBuilder()
                        .setClient(77)
                        .setNumber(1)
                        .setKey(ByteString.copyFromUtf8("key3"))
                        .setValue(ByteString.copyFromUtf8("5")))
                .build()
                .toByteArray();
        groups.runUntil(() -> !groups.store(1).machine().served().isEmpty());
        byte[] answer = groups.store(1).apply(write);
        assertThat(await(groups.new Client().put(3))).isEqualTo(5);
        groups.join(2);
        groups.leave(1);
        groups.runUntil(groups::isSettled);
        assertThat(groups.store(2).apply(write)).isEqualTo(answer);
        assertThat(StoreAnswer.parseFrom(answer).getOutcome()).isEqualTo(Outcome.DONE);
        assertThat(await(groups.new Client().get(3))).isNotEqualTo(5);
    }

    @Test
    void shards_go_on_to_move_after_all_groups_were_down_at_once() {
        groups.join(1, 2);
        write(20);
        groups.join(3);
        groups.runUntil(() -> !groups.store(3).machine().arriving().isEmpty());
        stopAllFor(1_000);
        settle();
        check();
    }

    @Test
    void a_group_that_was_away_adopts_each_configuration_in_turn() {
        groups.join(1, 2, 3);
        write(20);
        settle();
        Member<ShardStore> sleeper = groups.store(2);
        long last = sleeper.machine().configuration();
        sleeper.stop();
        for (int i = 0; i < 5; i++) {
            groups.leave(3);
            groups.join(3);
            groups.runFor(100);
        }
        sleeper.start();
        List<Long> adopted = new ArrayList<>(List.of(last));
        groups.runUntil(() -> {
            long now = sleeper.machine().configuration();
            if (adopted.get(adopted.size() - 1) != now) {
                adopted.add(now);
            }
            return groups.isSettled();
        });
        assertThat(adopted)
                .hasSizeGreaterThan(10)
                .isEqualTo(IntStream.range(0, adopted.size())
                        .mapToObj(i -> last + i)
                        .toList());
        check();
    }

    /** The groups restart between all steps, so also between sending a shard and deleting it. */
    @Test
    void what_has_moved_is_deleted_where_it_was() {
        groups.restartAtEachStep();
        groups.digits(1_000);
        groups.join(1);
        write(30);
        for (int i = 0; i < 10; i++) {
            groups.join(2 + i % 3);
            groups.runFor(300);
            groups.leave(2 + i % 3);
            groups.runFor(300);
        }
        settle();
        check();
        int members = 3;
        int bytes = groups.stores().values().stream()
                .mapToInt(group -> members * group.snapshot().length)
                .sum();
        assertThat(bytes).isLessThan(117_000);
    }

    @Test
    void shards_that_stay_are_served_while_others_come_and_go_and_a_group_is_dead() {
        groups.join(1, 2, 3);
        settle();
        int key = keyOf(groups.store(1));
        groups.store(3).stop();
        int[] reads = new int[1];
        read(groups.new Client(), key, reads);
        for (int i = 0; i < 20; i++) {
            groups.join(4);
            groups.runFor(100);
            groups.leave(4);
            groups.runFor(100);
        }
        assertThat(reads[0]).as("reads in 4 s").isGreaterThan(100);
    }

    private static void read(Client client, int key, int[] reads) {
        var _ = client.get(key).thenAccept(answer -> {
            reads[0]++;
            read(client, key, reads);
        });
    }

    @Test
    void a_shard_is_served_when_it_has_arrived_and_does_not_wait_for_others() {
        groups.join(1, 2);
        write(50);
        settle();
        Map<Integer, Integer> fromFirst = groups.store(1).machine().served();
        groups.store(2).stop();
        groups.join(3);
        Member<ShardStore> third = groups.store(3);
        groups.runFor(3_000);
        assertThat(third.machine().served()).isNotEmpty();
        assertThat(fromFirst).containsAllEntriesOf(third.machine().served());
        assertThat(third.machine().arriving()).isNotEmpty();
        groups.store(2).start();
        settle();
        check();
    }

    @Test
    void with_two_of_five_groups_down_the_keys_of_the_others_answer_in_two_seconds() {
        groups.join(1, 2, 3, 4, 5);
        settle();
        groups.store(2).stop();
        groups.store(4).stop();
        List<CompletableFuture<Long>> answers = new ArrayList<>();
        for (long name : List.of(1L, 3L, 5L)) {
            answers.add(groups.new Client().put(keyOf(groups.store(name))));
        }
        groups.runFor(2_000);
        assertThat(answers).allMatch(CompletableFuture::isDone);
    }

    @Test
    void a_join_waits_for_a_group_that_it_needs() {
        groups.join(1);
        write(10);
        groups.store(1).stop();
        groups.join(2);
        groups.runFor(5_000);
        assertThat(groups.store(2).machine().served()).isEmpty();
        groups.store(1).start();
        settle();
        assertThat(groups.store(2).machine().served()).isNotEmpty();
        check();
    }

    @Test
    void the_next_leaders_finish_a_change_that_was_interrupted() {
        groups.join(1, 2);
        write(20);
        for (int i = 0; i < 5; i++) {
            if (i % 2 == 0) {
                groups.join(3);
            } else {
                groups.leave(3);
            }
            groups.runUntil(() -> groups.stores().values().stream()
                    .anyMatch(group -> !group.machine().arriving().isEmpty()));
            stopAllFor(200);
            settle();
            check();
        }
    }

    @Test
    void what_a_former_leader_proposes_too_late_changes_nothing() {
        groups.join(1, 2);
        write(20);
        groups.join(3);
        groups.leave(2);
        settle();
        write(20);
        for (Member<ShardStore> group : groups.stores().values()) {
            byte[] before = group.snapshot();
            group.log().forEach(group::apply);
            assertThat(group.snapshot()).isEqualTo(before);
        }
    }

    @Test
    void without_the_controller_keys_are_still_read_and_written() {
        groups.join(1, 2);
        Client client = groups.new Client();
        for (int key = 0; key < 20; key++) {
            await(client.put(key));
        }
        groups.controller().stop();
        for (int key = 0; key < 20; key++) {
            assertThat(await(client.put(key))).isPositive();
            assertThat(await(client.get(key))).isPositive();
        }
    }
}
