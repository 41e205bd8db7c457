package dev.keelraft.example.shards;

import dev.keelraft.example.shards.wire.Configuration;
import dev.keelraft.example.shards.wire.ControllerAnswer;
import dev.keelraft.example.shards.wire.ControllerCommand;
import dev.keelraft.example.shards.wire.Group;
import dev.keelraft.example.shards.wire.Move;
import dev.keelraft.example.shards.wire.Split;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.tcp.TcpOptions;
import dev.keelraft.wal.WalException;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The command {@code shards}: a store over many groups, its nodes, its groups and its keys. */
@Command(
        name = "shards",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "COMMAND",
        description = "A key-value store whose keys are spread over many groups.")
public final class ShardsCommand implements Runnable {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @Spec
    private CommandSpec spec = CommandSpec.create();

    /** Prints the usage, because no command was given. */
    @Override
    public void run() {
        spec.commandLine().usage(spec.commandLine().getOut());
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }

    /** The option that all commands but the demo have. */
    static final class Cluster {
        @Option(
                names = "--nodes",
                required = true,
                paramLabel = "ID=HOST:PORT:CLIENT_PORT,...",
                description = "all nodes")
        private String nodes = "";
    }

    private Map<Long, Node> nodes(Cluster cluster) {
        try {
            return Node.parse(cluster.nodes);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), "--nodes: " + e.getMessage(), e);
        }
    }

    @Command(
            name = "demo",
            mixinStandardHelpOptions = true,
            description = "Starts four nodes, lets groups join and leave while one is killed, and checks all writes.")
    int demo(
            @Option(names = "--seconds", paramLabel = "N", defaultValue = "20", description = "5 to 600 (default: 20)")
                    int seconds)
            throws IOException, InterruptedException {
        if (seconds < 5 || seconds > 600) {
            throw new ParameterException(spec.commandLine(), "--seconds " + seconds + ": must be from 5 to 600");
        }
        return new ShardsDemo(Duration.ofSeconds(seconds), out()).run() ? 0 : 1;
    }

    @Command(
            name = "server",
            mixinStandardHelpOptions = true,
            description = "Runs a node until it is stopped. The nodes with the lowest ids run the controller.")
    int server(
            @Option(names = "--id", required = true, paramLabel = "ID", description = "which of the nodes this is")
                    long id,
            @Option(names = "--data-dir", required = true, paramLabel = "DIR", description = "where its log is")
                    Path directory,
            @Option(
                            names = "--plaintext",
                            description =
                                    "allows an address beyond the loopback, and nodes of other users. Any caller can then read and change all keys")
                    boolean allowsPlaintext,
            @Mixin Cluster cluster) {
        Map<Long, Node> all = nodes(cluster);
        Node self = all.get(id);
        if (self == null) {
            throw new ParameterException(spec.commandLine(), "--id " + id + ": is not in --nodes " + cluster.nodes);
        }
        try {
            if (!allowsPlaintext && !InetAddress.getByName(self.clientHost()).isLoopbackAddress()) {
                throw new ParameterException(
                        spec.commandLine(),
                        "the store has no TLS, so any process that reaches " + self.peers()
                                + " could read and change all keys. Use 127.0.0.1, or pass --plaintext if you trust the whole network");
            }
            TcpOptions.Builder tcp = allowsPlaintext ? TcpOptions.builder().plaintext() : TcpOptions.builder();
            ShardNode node = new ShardNode(id, directory, all, HostOptions.defaults(), tcp.build());
            Runtime.getRuntime().addShutdownHook(new Thread(node::close));
            return node.ended().join().map(this::failed).orElse(0);
        } catch (IOException | WalException e) {
            return failed(e);
        }
    }

    private int failed(Throwable failure) {
        spec.commandLine().getErr().println("error: " + failure.getMessage());
        return 1;
    }

    private int withClient(Cluster cluster, Function<ShardClient, String> action) {
        try (ShardClient client = new ShardClient(nodes(cluster), PATIENCE)) {
            out().println(action.apply(client));
            return 0;
        } catch (IllegalStateException e) {
            return failed(e);
        }
    }

    private int change(Cluster cluster, ControllerCommand.Builder command) {
        return withClient(cluster, client -> {
            ControllerAnswer answer = client.change(command.build());
            if (!answer.getRefusal().isEmpty()) {
                throw new IllegalStateException(answer.getRefusal());
            }
            return picture(answer.getConfiguration());
        });
    }

    @Command(
            name = "join",
            mixinStandardHelpOptions = true,
            description = "Lets a group join on these nodes, and gives it shards.")
    int join(
            @Mixin Cluster cluster,
            @Parameters(paramLabel = "GROUP", description = "its name: a number") long group,
            @Parameters(paramLabel = "NODE", arity = "1..*", description = "the nodes that run it")
                    List<Long> members) {
        if (group <= 0) {
            throw new ParameterException(spec.commandLine(), "GROUP " + group + ": must be 1 or more");
        }
        if (!nodes(cluster).keySet().containsAll(members)) {
            throw new ParameterException(
                    spec.commandLine(), "NODE " + members + ": not all are in --nodes " + cluster.nodes);
        }
        return change(
                cluster,
                ControllerCommand.newBuilder()
                        .addJoin(Group.newBuilder().setName(group).addAllNodes(members)));
    }

    @Command(name = "leave", mixinStandardHelpOptions = true, description = "Takes all shards from a group.")
    int leave(@Mixin Cluster cluster, @Parameters(paramLabel = "GROUP", description = "the group") long group) {
        return change(cluster, ControllerCommand.newBuilder().addLeave(group));
    }

    @Command(
            name = "split",
            mixinStandardHelpOptions = true,
            description = "Gives half of a group's shards to a new group on the same nodes. No data is sent.")
    int split(
            @Mixin Cluster cluster,
            @Parameters(paramLabel = "GROUP", description = "the group") long group,
            @Parameters(paramLabel = "NEW_GROUP", description = "the name of the new one: a number") long begins) {
        return change(
                cluster,
                ControllerCommand.newBuilder()
                        .setSplit(Split.newBuilder().setGroup(group).setBegins(begins)));
    }

    @Command(name = "move", mixinStandardHelpOptions = true, description = "Gives a shard to a group.")
    int move(
            @Mixin Cluster cluster,
            @Parameters(paramLabel = "SHARD", description = "a number, 0 or more") int shard,
            @Parameters(paramLabel = "GROUP", description = "the group") long group) {
        return change(
                cluster,
                ControllerCommand.newBuilder()
                        .setMove(Move.newBuilder().setShard(shard).setGroup(group)));
    }

    @Command(name = "status", mixinStandardHelpOptions = true, description = "Prints which group has which shard.")
    int status(@Mixin Cluster cluster) {
        return withClient(cluster, client -> picture(client.configuration()));
    }

    @Command(
            name = "put",
            mixinStandardHelpOptions = true,
            description = "Writes a key, and prints its previous value.")
    int put(
            @Mixin Cluster cluster,
            @Parameters(paramLabel = "KEY", description = "the key") String key,
            @Parameters(paramLabel = "VALUE", description = "the value; empty to delete the key") String value) {
        return withClient(cluster, client -> client.put(key, value));
    }

    @Command(name = "get", mixinStandardHelpOptions = true, description = "Prints the value of a key.")
    int get(@Mixin Cluster cluster, @Parameters(paramLabel = "KEY", description = "the key") String key) {
        return withClient(cluster, client -> client.get(key));
    }

    /** Returns the name of each shard's owner, in the order of the shards. */
    static String picture(Configuration configuration) {
        Map<Long, Long> names =
                configuration.getGroupsList().stream().collect(Collectors.toMap(Group::getId, Group::getName));
        return "configuration " + configuration.getNumber() + ": "
                + configuration.getShardsList().stream()
                        .map(shard -> names.containsKey(shard.getOwner()) ? "" + names.get(shard.getOwner()) : "-")
                        .collect(Collectors.joining(" "));
    }
}
