package dev.keelraft.example.bench;

import dev.keelraft.example.etcd.EtcdClient;
import io.grpc.StatusRuntimeException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The command {@code bench}. The exit code is 0 if requests succeeded, 1 if none succeeded or an endpoint does not
 * answer, and 2 if the arguments are wrong.
 */
@Command(
        name = "bench",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Measures the throughput and the latency of puts or gets. Each client sends its next request as soon as the"
                    + " last one is answered.",
            "Works with any server that has etcd's API."
        })
public final class BenchCommand implements Callable<Integer> {
    /** Less than the limit for a request, to leave room for the key. */
    private static final int VALUE_BYTES_MAX = 1024 * 1024;

    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(5);

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--endpoints",
            split = ",",
            paramLabel = "URL",
            defaultValue = "http://127.0.0.1:2379",
            description = "the members among which the clients are distributed (default: ${DEFAULT-VALUE})")
    private List<String> endpoints = List.of();

    @Option(
            names = "--request",
            paramLabel = "put|get|serializable-get",
            defaultValue = "put",
            description = "what the clients send (default: ${DEFAULT-VALUE})")
    private Bench.Request request = Bench.Request.PUT;

    @Option(
            names = "--clients",
            paramLabel = "N",
            defaultValue = "64",
            description = "the number of clients, each with one request at a time (default: ${DEFAULT-VALUE})")
    private int clients;

    @Option(
            names = "--value-bytes",
            paramLabel = "N",
            defaultValue = "128",
            description = "the length of each value (default: ${DEFAULT-VALUE})")
    private int valueBytes;

    @Option(
            names = "--seconds",
            paramLabel = "N",
            defaultValue = "10",
            description = "how long to measure (default: ${DEFAULT-VALUE})")
    private int seconds;

    @Option(
            names = "--warm-up",
            paramLabel = "N",
            defaultValue = "2",
            description = "seconds of load before the measurement starts (default: ${DEFAULT-VALUE})")
    private int warmUpSeconds;

    @Option(
            names = "--key-space",
            paramLabel = "N",
            defaultValue = "100000",
            description = "the number of different keys (default: ${DEFAULT-VALUE})")
    private int keySpace;

    @Option(
            names = "--seed",
            paramLabel = "N",
            defaultValue = "1",
            description = "the seed of the random keys and values (default: ${DEFAULT-VALUE})")
    private long seed;

    @Option(names = "--json", description = "print the result as one line of JSON")
    private boolean json;

    @Override
    public Integer call() throws InterruptedException {
        require("--clients", clients, 1, 100_000);
        require("--value-bytes", valueBytes, 0, VALUE_BYTES_MAX);
        require("--seconds", seconds, 1, 86_400);
        require("--warm-up", warmUpSeconds, 0, 86_400);
        require("--key-space", keySpace, 1, Integer.MAX_VALUE);
        List<EtcdClient> connections = new ArrayList<>();
        try {
            for (String endpoint : endpoints) {
                connections.add(client(endpoint));
            }
            return run(connections);
        } finally {
            connections.forEach(EtcdClient::close);
        }
    }

    private void require(String option, int value, int min, int max) {
        if (value < min || value > max) {
            throw new ParameterException(
                    spec.commandLine(), option + " " + value + ": must be from " + min + " to " + max);
        }
    }

    private EtcdClient client(String endpoint) {
        try {
            return new EtcdClient(endpoint.strip());
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), "--endpoints: " + e.getMessage(), e);
        }
    }

    private int run(List<EtcdClient> connections) throws InterruptedException {
        for (EtcdClient connection : connections) {
            try {
                connection.status(STATUS_TIMEOUT);
            } catch (StatusRuntimeException e) {
                spec.commandLine()
                        .getErr()
                        .println("keel-kv bench: " + connection.endpoint() + " does not answer: "
                                + EtcdClient.reason(e));
                return 1;
            }
        }
        Bench.Load load = new Bench.Load(
                request,
                clients,
                valueBytes,
                keySpace,
                seed,
                Duration.ofSeconds(warmUpSeconds),
                Duration.ofSeconds(seconds));
        Result result = new Bench(load, connections).run();
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            result.printJson(out);
        } else {
            result.print(out);
        }
        return result.answered() > 0 ? 0 : 1;
    }
}
