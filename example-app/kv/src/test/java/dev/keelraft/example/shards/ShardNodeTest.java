package dev.keelraft.example.shards;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.example.Identities;
import dev.keelraft.example.shards.wire.Configuration;
import dev.keelraft.example.shards.wire.ControllerAnswer;
import dev.keelraft.example.shards.wire.ControllerCommand;
import dev.keelraft.example.shards.wire.Group;
import dev.keelraft.example.shards.wire.Split;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.Garbage;
import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Ports;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests three nodes with a real network and real logs. */
@LongRun
class ShardNodeTest {
    private static final HostOptions OPTIONS =
            HostOptions.builder().tick(Duration.ofMillis(20)).build();

    private static final ControllerCommand LEAVE_2 =
            ControllerCommand.newBuilder().addLeave(2).build();
    private static final ControllerCommand LEAVE_3 =
            ControllerCommand.newBuilder().addLeave(3).build();

    @TempDir
    private Path directory = Path.of("");

    private static ControllerCommand join(long group, List<Long> nodes) {
        return ControllerCommand.newBuilder()
                .addJoin(Group.newBuilder().setName(group).addAllNodes(nodes))
                .build();
    }

    private final List<ShardNode> running = new ArrayList<>();

    @AfterEach
    void close() {
        running.forEach(ShardNode::close);
    }

    private static Map<Long, Node> threeNodes() throws IOException {
        return nodes(3);
    }

    private static Map<Long, Node> nodes(int count) throws IOException {
        List<Integer> ports = Ports.reserve(2 * count);
        return Node.parse(IntStream.range(0, count)
                .mapToObj(i -> (i + 1) + "=127.0.0.1:" + ports.get(2 * i) + ":" + ports.get(2 * i + 1))
                .collect(Collectors.joining(", ")));
    }

    private ShardNode start(long id, Map<Long, Node> nodes) throws IOException {
        ShardNode node = new ShardNode(id, directory.resolve("node" + id), nodes, OPTIONS, TcpOptions.defaults());
        running.add(node);
        return node;
    }

    /** Waits until a node has the data of these groups, and of no others. */
    private static void awaitGroups(ShardNode node, long... ids) {
        List<Long> expected = Arrays.stream(ids).boxed().toList();
        Await.that("groups " + expected, () -> node.groups().equals(expected));
    }

    private void stop(ShardNode node) {
        running.remove(node);
        node.close();
    }

    /** Node 4 shares no group with the controller. */
    @ParameterizedTest
    @ValueSource(longs = {3, 4})
    void the_controller_of_another_deployment_does_not_make_a_node_delete_its_group(long id) throws Exception {
        Map<Long, Node> nodes = nodes((int) id);
        List<Long> members = id == 3 ? List.of(1L, 2L, 3L) : List.of(id);
        try (ShardClient client = new ShardClient(nodes, Await.PATIENCE);
                Asker early = new Asker(nodes);
                ShardClient other = new ShardClient(nodes, Await.PATIENCE)) {
            deploy("node", nodes);
            client.change(join(2, members));
            client.put("key", "own");
            Await.that("an answer", () -> failureOf(early).isEmpty());
            List.copyOf(running).forEach(this::stop);

            deploy("other", nodes);
            other.change(join(2, members));
            other.change(join(3, members));
            other.change(LEAVE_2);
            Await.that("a refusal", () -> failureOf(early).contains("the clusters differ"));
            ShardNode last = running.get(running.size() - 1);
            Await.that(
                    "the end of group 2",
                    () -> last.groups().contains(3L) && !last.groups().contains(2L));
            stop(last);
            ShardNode old = start(id, nodes);

            // Its own controller has no majority, and the other nodes must refuse it.
            assertThatThrownBy(old.askForConfiguration()::join).hasCauseInstanceOf(StatusRuntimeException.class);
            assertThat(old.groups()).contains(2L).doesNotContain(3L);
        }
    }

    private static String failureOf(Asker asker) {
        return asker.newest()
                .thenApply(answer -> "")
                .exceptionally(Throwable::toString)
                .join();
    }

    private void deploy(String name, Map<Long, Node> nodes) throws IOException {
        for (long id : nodes.keySet()) {
            running.add(new ShardNode(id, directory.resolve(name + id), nodes, OPTIONS, TcpOptions.defaults()));
        }
        nodes.keySet().forEach(id -> Identities.await(directory.resolve(name + id)));
    }

    @Test
    void keys_stay_while_their_shards_move_and_nodes_restart() throws Exception {
        Map<Long, Node> nodes = threeNodes();
        try (ShardClient client = new ShardClient(nodes, Await.PATIENCE)) {
            ShardNode first = start(1, nodes);
            start(2, nodes);
            start(3, nodes);
            client.change(join(2, List.of(1L, 2L, 3L)));
            for (int i = 0; i < 50; i++) {
                assertThat(client.put("key" + i, "first")).isEmpty();
            }
            client.change(join(3, List.of(1L, 2L, 3L)));
            for (int i = 0; i < 50; i++) {
                assertThat(client.put("key" + i, "second")).isEqualTo("first");
            }
            client.change(LEAVE_2);
            stop(first);
            start(1, nodes);
            for (int i = 0; i < 50; i++) {
                assertThat(client.get("key" + i)).isEqualTo("second");
            }
            assertThat(ShardsCommand.picture(client.configuration())).endsWith(": 3" + " 3".repeat(Shards.COUNT - 1));
        }
    }

    @Test
    void a_group_is_split_and_a_node_that_was_down_follows() throws Exception {
        Map<Long, Node> nodes = threeNodes();
        try (ShardClient client = new ShardClient(nodes, Await.PATIENCE)) {
            start(1, nodes);
            ShardNode second = start(2, nodes);
            ShardNode third = start(3, nodes);
            client.change(join(2, List.of(1L, 2L, 3L)));
            for (int i = 0; i < 50; i++) {
                assertThat(client.put("key" + i, "first")).isEmpty();
            }
            stop(third);
            client.change(ControllerCommand.newBuilder()
                    .setSplit(Split.newBuilder().setGroup(2).setBegins(3))
                    .build());
            for (int i = 0; i < 50; i++) {
                assertThat(client.put("key" + i, "second")).isEqualTo("first");
            }
            ShardNode back = start(3, nodes);
            awaitGroups(back, 1, 2, 3);
            stop(second);
            for (int i = 0; i < 50; i++) {
                assertThat(client.put("key" + i, "third")).isEqualTo("second");
            }
        }
    }

    @Test
    void a_group_that_has_left_is_deleted_also_on_a_node_that_was_down_and_can_join_again() throws Exception {
        Map<Long, Node> nodes = threeNodes();
        try (ShardClient client = new ShardClient(nodes, Await.PATIENCE)) {
            ShardNode first = start(1, nodes);
            ShardNode second = start(2, nodes);
            ShardNode third = start(3, nodes);
            client.change(join(2, List.of(1L, 2L, 3L)));
            client.change(join(3, List.of(1L, 2L)));
            assertThat(client.put("key", "value")).isEmpty();
            awaitGroups(first, 1, 2, 3);
            awaitGroups(third, 1, 2);
            stop(third);
            client.change(LEAVE_2);
            awaitGroups(first, 1, 3);
            awaitGroups(second, 1, 3);

            ShardNode back = start(3, nodes);
            awaitGroups(back, 1);

            client.change(join(2, List.of(1L, 2L, 3L)));
            client.change(LEAVE_3);
            awaitGroups(first, 1, 4);
            awaitGroups(back, 1, 4);
            assertThat(client.get("key")).isEqualTo("value");
        }
    }

    @Test
    void a_group_that_has_left_frees_its_state() throws Exception {
        Map<Long, Node> nodes = nodes(1);
        Garbage garbage = new Garbage();
        try (ShardClient client = new ShardClient(nodes, Await.PATIENCE)) {
            ShardNode node = start(1, nodes);
            client.change(join(2, List.of(1L)));
            client.put("key", "value");
            node.store(2).read(state -> garbage.watch("the state", state)).join();
            assertThat(garbage.reachable()).containsExactly("the state");

            client.change(join(3, List.of(1L)));
            client.change(LEAVE_2);
            awaitGroups(node, 1, 3);

            Await.that("the state is unreachable", () -> garbage.reachable().isEmpty());
            assertThat(client.get("key")).isEqualTo("value");
        }
    }

    @Test
    void a_copy_of_a_command_that_comes_late_does_not_change_the_configuration() throws Exception {
        Map<Long, Node> nodes = threeNodes();
        start(1, nodes);
        start(2, nodes);
        start(3, nodes);
        try (ShardClient client = new ShardClient(nodes, Await.PATIENCE);
                Asker late = new Asker(nodes)) {
            client.change(join(3, List.of(1L)));
            long session = late.openSession().join();
            ControllerAnswer answer =
                    late.change(session, join(2, List.of(1L, 2L))).join();
            Configuration left = client.change(LEAVE_2).getConfiguration();
            assertThat(late.change(session, join(2, List.of(1L, 2L))).join()).isEqualTo(answer);
            assertThat(client.configuration().getShardsList()).isEqualTo(left.getShardsList());
        }
    }

    @Test
    void a_wrong_list_of_nodes_is_refused_with_the_part_that_is_wrong() {
        assertThatThrownBy(() -> Node.parse("1=127.0.0.1:7001"))
                .hasMessageContaining("\"1=127.0.0.1:7001\" is not ID=");
        assertThatThrownBy(() -> Node.parse("1=a:1:2,1=b:3:4")).hasMessage("there are two nodes 1");
        assertThat(Node.parse("7=[::1]:7001:8001")).containsEntry(7L, new Node(7, "[::1]:7001", "[::1]", 8001));
    }
}
