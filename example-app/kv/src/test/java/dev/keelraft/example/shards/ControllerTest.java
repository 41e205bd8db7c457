package dev.keelraft.example.shards;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.example.shards.wire.Configuration;
import dev.keelraft.example.shards.wire.ControllerAnswer;
import dev.keelraft.example.shards.wire.ControllerCommand;
import dev.keelraft.example.shards.wire.Group;
import dev.keelraft.example.shards.wire.Move;
import dev.keelraft.example.shards.wire.Ownership;
import dev.keelraft.example.shards.wire.Split;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class ControllerTest {
    private final Controller controller = new Controller();
    private long index;

    private ControllerAnswer ask(ControllerCommand.Builder command) throws IOException {
        return ControllerAnswer.parseFrom(
                controller.apply(++index, command.build().toByteArray()));
    }

    private ControllerAnswer join(long id) throws IOException {
        return ask(ControllerCommand.newBuilder()
                .addJoin(Group.newBuilder().setName(id).addNodes(id)));
    }

    private ControllerAnswer leave(long id) throws IOException {
        return ask(ControllerCommand.newBuilder().addLeave(id));
    }

    private static Map<Long, Long> sizes(Configuration configuration) {
        return configuration.getShardsList().stream()
                .map(Ownership::getOwner)
                .collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
    }

    private static int moved(Configuration before, Configuration after) {
        int moved = 0;
        for (int shard = 0; shard < Shards.COUNT; shard++) {
            moved +=
                    before.getShards(shard).getOwner() == after.getShards(shard).getOwner() ? 0 : 1;
        }
        return moved;
    }

    @Test
    void a_split_gives_half_of_the_shards_to_a_new_group_on_the_same_nodes() throws IOException {
        join(2);
        Configuration before = join(3).getConfiguration();
        Configuration after = split(2, 4).getConfiguration();
        assertThat(sizes(after)).isEqualTo(Map.of(2L, 6L, 3L, 12L, 4L, 6L));
        assertThat(moved(before, after)).isEqualTo(6);
        Group begins = Shards.splitOff(after, 2).orElseThrow();
        assertThat(begins.getNodesList()).containsExactly(2L);
        assertThat(Shards.splitOff(leave(3).getConfiguration(), 2))
                .as("only once")
                .isEmpty();

        assertThat(split(9, 5).getRefusal()).isEqualTo("group 9 has not joined");
        assertThat(split(2, 4).getRefusal()).contains("needs a name that no other group has");
        ask(ControllerCommand.newBuilder()
                .addJoin(Group.newBuilder().setName(6).addNodes(1))
                .addLeave(2)
                .addLeave(4));
        for (int i = 0; i < 5; i++) {
            split(6, 10 + i);
        }
        assertThat(split(6, 20).getRefusal()).isEqualTo("group 6 has only one shard");
    }

    private ControllerAnswer split(long name, long newName) throws IOException {
        return ask(ControllerCommand.newBuilder()
                .setSplit(Split.newBuilder().setGroup(name).setBegins(newName)));
    }

    @Test
    void the_first_group_gets_all_shards_and_after_the_last_one_nobody_has_any() throws IOException {
        assertThat(sizes(controller.newest())).containsOnlyKeys(0L);
        assertThat(sizes(join(2).getConfiguration())).containsOnlyKeys(2L);
        assertThat(sizes(leave(2).getConfiguration())).containsOnlyKeys(0L);
        assertThat(controller.newest().getNumber()).isEqualTo(2);
        assertThat(sizes(controller.at(1).orElseThrow())).containsOnlyKeys(2L);
        assertThat(controller.at(3)).isEmpty();
    }

    @Test
    void shards_are_spread_evenly_and_only_those_move_that_must() throws IOException {
        Random random = new Random(1);
        for (int i = 0; i < 200; i++) {
            Configuration before = controller.newest();
            long id = 2L + random.nextInt(9);
            Configuration after = (random.nextBoolean() ? join(id) : leave(id)).getConfiguration();
            checkSpread(before, after);
        }
    }

    @Test
    void groups_that_join_and_leave_in_one_command_make_one_configuration() throws IOException {
        Random random = new Random(2);
        for (int i = 0; i < 200; i++) {
            Configuration before = controller.newest();
            ControllerCommand.Builder command = ControllerCommand.newBuilder();
            for (long name = 1; name <= 9; name++) {
                boolean joined = isJoined(before, name);
                if (random.nextInt(3) == 0 && joined) {
                    command.addLeave(name);
                } else if (random.nextInt(3) == 0) {
                    command.addJoin(Group.newBuilder().setName(name).addNodes(name));
                }
            }
            Configuration after = ask(command).getConfiguration();
            assertThat(after.getNumber()).isBetween(before.getNumber(), before.getNumber() + 1);
            command.getJoinList()
                    .forEach(group ->
                            assertThat(isJoined(after, group.getName())).isTrue());
            command.getLeaveList()
                    .forEach(name -> assertThat(isJoined(after, name)).isFalse());
            checkSpread(before, after);
        }
    }

    private static boolean isJoined(Configuration configuration, long name) {
        return configuration.getGroupsList().stream().anyMatch(group -> group.getJoined() && group.getName() == name);
    }

    /** Checks that the sizes differ by one at most, and that as many shards have stayed as sizes like these allow. */
    private static void checkSpread(Configuration before, Configuration after) {
        List<Long> joined = after.getGroupsList().stream()
                .filter(Group::getJoined)
                .map(Group::getId)
                .toList();
        if (joined.isEmpty()) {
            assertThat(sizes(after)).containsOnlyKeys(Shards.NOBODY);
            return;
        }
        assertThat(sizes(after)).containsOnlyKeys(joined);
        long most = sizes(after).values().stream().max(Long::compare).orElseThrow();
        assertThat(sizes(after).values()).allMatch(size -> size >= most - 1);
        List<Long> had = joined.stream()
                .map(group -> sizes(before).getOrDefault(group, 0L))
                .sorted(Comparator.reverseOrder())
                .toList();
        int stayed = 0;
        for (int i = 0; i < had.size(); i++) {
            int share = Shards.COUNT / joined.size() + (i < Shards.COUNT % joined.size() ? 1 : 0);
            stayed += Math.min(had.get(i).intValue(), share);
        }
        assertThat(moved(before, after)).isEqualTo(Shards.COUNT - stayed);
    }

    @Test
    void ten_clients_at_once_leave_exactly_the_groups_that_should_be_there_on_all_members() throws IOException {
        List<List<ControllerCommand.Builder>> clients = new ArrayList<>();
        for (long client = 1; client <= 10; client++) {
            Group.Builder own = Group.newBuilder().setName(client).addNodes(1);
            Group.Builder passing = Group.newBuilder().setName(100 + client).addNodes(1);
            clients.add(new ArrayList<>(List.of(
                    ControllerCommand.newBuilder().addJoin(passing),
                    ControllerCommand.newBuilder().addJoin(own),
                    ControllerCommand.newBuilder().addLeave(100 + client))));
        }
        Controller other = new Controller();
        Random random = new Random(3);
        while (!clients.isEmpty()) {
            List<ControllerCommand.Builder> client = clients.get(random.nextInt(clients.size()));
            ControllerCommand.Builder command = client.remove(0);
            assertThat(ask(command).getRefusal()).isEmpty();
            other.apply(index, command.build().toByteArray());
            clients.removeIf(List::isEmpty);
        }
        assertThat(controller.newest().getGroupsList().stream()
                        .filter(Group::getJoined)
                        .map(Group::getName))
                .containsExactlyInAnyOrder(1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L, 9L, 10L);
        assertThat(other.newest()).isEqualTo(controller.newest());
    }

    @Test
    void old_configurations_are_there_after_a_restart() throws IOException {
        join(2);
        join(3);
        leave(2);
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        controller.snapshot().writeTo(snapshot);
        Controller restarted = new Controller();
        restarted.restore(new ByteArrayInputStream(snapshot.toByteArray()));
        for (int number = 0; number <= 3; number++) {
            assertThat(restarted.at(number)).isPresent().isEqualTo(controller.at(number));
        }
        assertThat(restarted.at(4)).isEmpty();
    }

    @Test
    void a_group_ends_only_after_it_has_left_and_is_a_new_one_when_it_joins_again() throws IOException {
        long first = join(2).getConfiguration().getGroups(0).getId();
        ControllerCommand.Builder end = ControllerCommand.newBuilder().setEnd(first);
        assertThat(Shards.hasEnded(ask(end).getConfiguration(), first)).isFalse();
        leave(2);
        Configuration ended = ask(end).getConfiguration();
        assertThat(Shards.hasEnded(ended, first)).isTrue();
        assertThat(Shards.hasEnded(ended, first + 1)).as("a group to come").isFalse();
        assertThat(Shards.hasEnded(ended, Shards.CONTROLLER)).isFalse();
        Configuration again = join(2).getConfiguration();
        assertThat(again.getGroups(0).getId()).isGreaterThan(first);
        assertThat(again.getGroups(0).getSince()).isEqualTo(again.getNumber());
        assertThat(Shards.hasEnded(again, first)).isTrue();
    }

    @Test
    void a_shard_goes_where_it_is_told() throws IOException {
        join(2);
        Configuration before = join(3).getConfiguration();
        Configuration after = ask(ControllerCommand.newBuilder()
                        .setMove(Move.newBuilder().setShard(5).setGroup(3)))
                .getConfiguration();
        assertThat(after.getNumber()).isEqualTo(before.getNumber() + 1);
        assertThat(after.getShards(5).getOwner())
                .isNotEqualTo(before.getShards(5).getOwner())
                .isEqualTo(after.getGroups(1).getId());
        assertThat(moved(before, after)).isEqualTo(1);
        assertThat(ask(ControllerCommand.newBuilder()
                                .setMove(Move.newBuilder().setShard(5).setGroup(4)))
                        .getRefusal())
                .isEqualTo("group 4 has not joined");
        assertThat(leave(4).getRefusal()).isEqualTo("group 4 has not joined");
    }

    @Test
    void a_repeated_command_changes_nothing() throws IOException {
        join(2);
        assertThat(join(2).getConfiguration().getNumber()).isEqualTo(1);
        assertThat(join(2).getRefusal()).isEmpty();
        assertThat(ask(ControllerCommand.newBuilder()
                                .addJoin(Group.newBuilder().setName(2).addNodes(9)))
                        .getRefusal())
                .isEqualTo("group 2 has other nodes: [2]");
    }
}
