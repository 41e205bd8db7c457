package dev.keelraft.example.server;

import dev.keelraft.example.etcd.EtcdServices;
import dev.keelraft.example.etcd.Retention;
import dev.keelraft.example.net.Endpoint;
import dev.keelraft.example.server.ServerOptions.ClusterState;
import java.net.URI;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Runs one member until a signal stops it: {@code keel-kv server}. The flags and defaults are etcd's. */
@Command(
        name = "server",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Runs one member of a cluster.",
        defaultValueProvider = EtcdVariables.class,
        footer = {
            "",
            "Example: the first of three members on one machine:",
            "",
            "  C=m1=http://127.0.0.1:2380,m2=http://127.0.0.1:2381,m3=http://127.0.0.1:2382",
            "  keel-kv server --name m1 --initial-cluster $C \\",
            "    --listen-client-urls http://127.0.0.1:2379 \\",
            "    --listen-peer-urls http://127.0.0.1:2380",
            "",
            "URLS are one or more of http://HOST:PORT or https://HOST:PORT, separated by",
            "commas. The address of a host name may change: it is looked up again for each",
            "new connection. Changed certificates are noticed within seconds.",
            "",
            "As in etcd, an environment variable can replace a flag, for example",
            "ETCD_INITIAL_CLUSTER for --initial-cluster. The flag takes precedence.",
            "Any other flag of etcd 3.6 is accepted and logged if it has no effect here;",
            "otherwise the member refuses to start.",
            "",
            "SIGTERM or SIGINT (Ctrl-C) stops the member. A leader first transfers leadership",
            "to another member. For systemd use Type=notify: the unit has started when the",
            "member has a leader.",
            "",
            "All data is on the heap (java -Xmx). When the data has used up its share of the",
            "heap, the member refuses writes that add data; reads and deletes continue. The",
            "limit on open files (ulimit -n) also limits the number of client connections,",
            "because some files are reserved for the log and the other members.",
            "",
            "Exit codes: 0 the member was stopped, 1 it could not start, 2 wrong flags, 3 its",
            "data is damaged, 4 its disk has failed, 5 it was removed from the cluster, or",
            "its log is not consistent with the cluster, 6 it was out of memory or had",
            "another fatal error: start it again. The last line of the log says what to do."
        })
public final class ServerCommand implements Callable<Integer> {
    private static final Logger LOG = LoggerFactory.getLogger(ServerCommand.class);

    /** The maximum election time-out, as in etcd. */
    private static final int MAX_ELECTION_MILLIS = 50_000;

    /* Names and tokens are written between separators in the file CLUSTER and in --initial-cluster. */
    private static final Pattern PLAIN = Pattern.compile("[^\\s,=\\p{Cntrl}]{1,256}");

    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--name",
            paramLabel = "NAME",
            defaultValue = "default",
            description = "Name of this member (default: ${DEFAULT-VALUE}).")
    private String name = "default";

    @Option(
            names = "--data-dir",
            paramLabel = "DIR",
            description = "Directory for the data of this member only (default: NAME.keel).")
    private @Nullable Path dataDirectory;

    @Option(
            names = "--listen-client-urls",
            paramLabel = "URLS",
            defaultValue = "http://localhost:2379",
            description = "Addresses where this member listens for clients (default: ${DEFAULT-VALUE}).")
    private String listenClientUrls = "";

    @Option(
            names = "--advertise-client-urls",
            paramLabel = "URLS",
            description =
                    "Addresses that clients should use (default: as --listen-client-urls; for 0.0.0.0 the host of the peer URL).")
    private @Nullable String advertiseClientUrls;

    @Option(
            names = "--listen-metrics-urls",
            paramLabel = "URLS",
            description =
                    "More addresses for /metrics, /health, /livez and /readyz, which the URLs for clients serve too (default: none).")
    private @Nullable String listenMetricsUrls;

    @Option(
            names = "--listen-peer-urls",
            paramLabel = "URLS",
            defaultValue = "http://localhost:2380",
            description = "Addresses where this member listens for the other members (default: ${DEFAULT-VALUE}).")
    private String listenPeerUrls = "";

    @Option(
            names = "--initial-advertise-peer-urls",
            paramLabel = "URLS",
            description = "Addresses that the other members try one after the other (default: as --listen-peer-urls).")
    private @Nullable String initialAdvertisePeerUrls;

    @Option(
            names = "--initial-cluster",
            paramLabel = "NAME=URL,...",
            description = {
                "All members of a new cluster with their peer URLs, the same on each member",
                "(default: only this member; on a later start: as on the first start)."
            })
    private @Nullable String initialCluster;

    @Option(
            names = "--initial-cluster-state",
            paramLabel = "new|existing",
            defaultValue = "new",
            description = {
                "new if the members start a cluster; existing if this one joins a running cluster, after",
                "etcdctl member add (default: ${DEFAULT-VALUE})."
            })
    private String initialClusterState = "";

    @Option(
            names = "--initial-cluster-token",
            paramLabel = "TOKEN",
            defaultValue = "etcd-cluster",
            description = "Distinguishes clusters that have the same URLs (default: ${DEFAULT-VALUE}).")
    private String initialClusterToken = "";

    @Option(
            names = "--heartbeat-interval",
            paramLabel = "MS",
            defaultValue = "100",
            description = "Milliseconds between two heartbeats of a leader (default: ${DEFAULT-VALUE}).")
    private int heartbeatMillis = 100;

    @Option(
            names = "--election-timeout",
            paramLabel = "MS",
            defaultValue = "1000",
            description = "Milliseconds without a leader before an election starts (default: ${DEFAULT-VALUE}).")
    private int electionMillis = 1000;

    @Option(
            names = "--snapshot-log-bytes",
            paramLabel = "BYTES",
            defaultValue = "67108864",
            description =
                    "Bytes that the log grows between two snapshots; a lower value makes a restart faster (default: ${DEFAULT-VALUE}).")
    private long snapshotLogBytes;

    @Mixin
    private RetentionFlags kept = new RetentionFlags();

    @Option(
            names = {"--watch-progress-notify-interval", "--experimental-watch-progress-notify-interval"},
            paramLabel = "TIME",
            defaultValue = "10m",
            description = "Interval of progress notifications for a watch without events, if its client requests"
                    + " them; in seconds or more, such as 5s (default: ${DEFAULT-VALUE}).")
    private String watchProgressInterval = "10m";

    @Mixin
    private TlsFlags tls = new TlsFlags();

    @Option(
            names = "--log-level",
            paramLabel = "LEVEL",
            defaultValue = "info",
            description = "debug, info, warn or error (default: ${DEFAULT-VALUE}).")
    private String logLevel = "info";

    @Option(
            names = "--log-format",
            paramLabel = "FORMAT",
            defaultValue = "console",
            description = "console, or json: an object for each line (default: ${DEFAULT-VALUE}).")
    private String logFormat = "console";

    @Option(
            names = "--config-file",
            paramLabel = "FILE",
            description = {
                "YAML file with the names of flags as keys, as etcd has it. Then all other flags and",
                "variables are ignored; if one of them restricts access, the member refuses to start."
            })
    private @Nullable Path configFile;

    @Spec
    void describedBy(CommandSpec command) {
        spec = command;
        EtcdSettings.addTo(command);
    }

    /** Runs the member until it ends, and returns the exit code for the process. */
    @Override
    public Integer call() throws InterruptedException {
        lookNamesUpAnew();
        ServerOptions options = configFile == null ? options() : optionsOf(configFile);
        List<String> unknown = configFile == null ? new EtcdVariables().unknown(spec) : List.of();
        if (!unknown.isEmpty()) {
            LOG.warn("ignores these environment variables, which etcd 3.6 does not know either: {}", unknown);
        }
        FatalErrors errors = FatalErrors.ofThisProcess();
        Thread.setDefaultUncaughtExceptionHandler(errors);
        try {
            return MemberProcess.run(options, System.getenv(ReadyNotice.VARIABLE), errors)
                    .map(ServerCommand::exitCodeOf)
                    .orElse(0);
        } catch (ServerFailure e) {
            if (e.kind() == ServerFailure.Kind.USAGE) {
                throw new ParameterException(spec.commandLine(), e.getMessage(), e);
            }
            return exitCodeOf(e);
        }
    }

    /* By default, the JVM remembers the address of a name for 30 seconds, and that a name has no address for 10
     * seconds. But a member that has moved must be found at once.
     * These settings have no effect after the first lookup. */
    private static void lookNamesUpAnew() {
        Security.setProperty("networkaddress.cache.ttl", "0");
        Security.setProperty("networkaddress.cache.negative.ttl", "0");
    }

    private static int exitCodeOf(ServerFailure failure) {
        LOG.error("exit code {}: {}", failure.kind().exitCode(), failure.getMessage());
        return failure.kind().exitCode();
    }

    /** Returns the options in a configuration file. */
    ServerOptions optionsOf(Path file) {
        if (tls.restricts()) {
            throw wrong("--config-file " + file
                    + ": flags and variables are ignored when a file is given, but some of them restrict access."
                    + " Move --trusted-ca-file and the other settings for TLS into the file");
        }
        ServerCommand command = new ServerCommand();
        CommandLine line =
                new CommandLine(command).setDefaultValueProvider(null).setOverwrittenOptionsAllowed(true);
        try {
            EtcdSettings.check(spec);
            ConfigFile config = ConfigFile.read(file, spec);
            line.parseArgs(config.flags().toArray(String[]::new));
            ServerOptions options = command.options();
            if (!config.unknown().isEmpty()) {
                LOG.warn("ignores these keys of {}, which etcd 3.6 does not know either: {}", file, config.unknown());
            }
            return options;
        } catch (IllegalArgumentException e) {
            throw wrong(e.getMessage());
        } catch (ParameterException e) {
            throw wrong("--config-file " + file + ": " + e.getMessage());
        }
    }

    private void setLogging() {
        if (!Logging.setLevel(logLevel)) {
            throw wrong("--log-level " + logLevel + ": must be debug, info, warn or error");
        }
        switch (logFormat.strip()) {
            case "console" -> {}
            case "json" -> Logging.useJson();
            default -> throw wrong("--log-format " + logFormat + ": must be console or json");
        }
    }

    /** Checks the flags, and returns them as options. */
    ServerOptions options() {
        setLogging();
        plain("--name", name, "m1");
        if (dataDirectory != null && dataDirectory.toString().isBlank()) {
            throw wrong("--data-dir is empty: name a directory, for example " + name + ".keel, or leave the flag out");
        }
        plain("--initial-cluster-token", initialClusterToken, "etcd-cluster");
        List<URI> clients = urls("--listen-client-urls", listenClientUrls);
        List<URI> peers = urls("--listen-peer-urls", listenPeerUrls);
        List<URI> advertisedPeers = initialAdvertisePeerUrls == null
                ? peers
                : urls("--initial-advertise-peer-urls", initialAdvertisePeerUrls);
        List<URI> advertisedClients = advertiseClientUrls == null
                ? reachable(clients, advertisedPeers.get(0))
                : urls("--advertise-client-urls", advertiseClientUrls);
        if (snapshotLogBytes < ServerOptions.MIN_SNAPSHOT_LOG_BYTES) {
            throw wrong("--snapshot-log-bytes " + snapshotLogBytes + ": must be at least "
                    + ServerOptions.MIN_SNAPSHOT_LOG_BYTES + ", for example 67108864");
        }
        checkTimes();
        Retention retention;
        TlsOptions security;
        long quota;
        try {
            EtcdSettings.check(spec).forEach(LOG::warn);
            retention = kept.retention();
            quota = kept.quotaBytes();
            security = tls.security();
        } catch (IllegalArgumentException e) {
            throw wrong(e.getMessage());
        }
        return new ServerOptions(
                name,
                dataDirectory == null ? Path.of(name + ".keel") : dataDirectory,
                clients,
                advertisedClients,
                listenMetricsUrls == null || listenMetricsUrls.isBlank()
                        ? List.of()
                        : urls("--listen-metrics-urls", listenMetricsUrls),
                peers,
                advertisedPeers,
                initialCluster == null ? Map.of() : members(initialCluster, advertisedPeers),
                state(),
                initialClusterToken,
                Duration.ofMillis(heartbeatMillis),
                Duration.ofMillis(electionMillis),
                snapshotLogBytes,
                quota,
                retention,
                watchProgressInterval(),
                security);
    }

    /* Clients that ask for the members call these URLs, and 0.0.0.0 would be their own machine. */
    private static List<URI> reachable(List<URI> listen, URI peerUrl) {
        return listen.stream()
                .map(Endpoint::of)
                .map(own -> own.host().matches("0\\.0\\.0\\.0|\\[[0:]+]")
                        ? new Endpoint(Endpoint.of(peerUrl).host(), own.port(), own.isSecure())
                        : own)
                .map(Endpoint::url)
                .toList();
    }

    private Duration watchProgressInterval() {
        Duration interval = GoDuration.parse(watchProgressInterval)
                .orElseThrow(() -> wrong("--watch-progress-notify-interval " + watchProgressInterval
                        + ": must be a time, for example 5s or 10m"));
        // The default of etcd's flag is 0.
        return interval.isZero() ? EtcdServices.DEFAULT_PROGRESS_INTERVAL : interval;
    }

    private void checkTimes() {
        if (heartbeatMillis < 1) {
            throw wrong(
                    "--heartbeat-interval " + heartbeatMillis + ": must be at least 1 millisecond, for example 100");
        }
        long least = (long) ServerOptions.MIN_ELECTION_HEARTBEATS * heartbeatMillis;
        if (electionMillis < least) {
            throw wrong("--election-timeout " + electionMillis + ": must be at least "
                    + ServerOptions.MIN_ELECTION_HEARTBEATS + " times --heartbeat-interval, that is " + least
                    + " or more here");
        }
        if (electionMillis > MAX_ELECTION_MILLIS) {
            throw wrong("--election-timeout " + electionMillis + ": must be at most " + MAX_ELECTION_MILLIS
                    + ", for example 1000");
        }
    }

    private ClusterState state() {
        return switch (initialClusterState) {
            case "new" -> ClusterState.NEW;
            case "existing" -> ClusterState.EXISTING;
            default -> throw wrong("--initial-cluster-state " + initialClusterState + ": must be new or existing");
        };
    }

    private Map<String, List<URI>> members(String text, List<URI> advertised) {
        Map<String, List<URI>> members = new LinkedHashMap<>();
        for (String part : text.split(",", -1)) {
            int equals = part.indexOf('=');
            if (equals <= 0) {
                throw wrong("--initial-cluster " + text + ": \"" + part
                        + "\" is not NAME=URL; write, for example, m1=http://127.0.0.1:2380,m2=http://127.0.0.1:2381");
            }
            String member = part.substring(0, equals).strip();
            plain("--initial-cluster " + text + ": the name", member, "m1");
            members.computeIfAbsent(member, ignored -> new ArrayList<>())
                    .add(url("--initial-cluster", part.substring(equals + 1)));
        }
        List<URI> own = members.get(name);
        if (own == null) {
            throw wrong("--initial-cluster " + text + ": --name " + name
                    + " is not among its members; add " + name + "=" + advertised.get(0) + ", or use one of the names "
                    + members.keySet());
        }
        List<URI> listed = own.stream().sorted().toList();
        List<URI> expected = advertised.stream().sorted().toList();
        if (!listed.equals(expected)) {
            throw wrong("--initial-cluster has " + listed + " for " + name
                    + ", but --initial-advertise-peer-urls (default: as --listen-peer-urls) has " + expected
                    + "; they must be the same");
        }
        List<URI> all = members.values().stream().flatMap(List::stream).toList();
        if (all.stream().distinct().count() < all.size()) {
            throw wrong("--initial-cluster " + text + ": two members have the same URL");
        }
        return members;
    }

    private List<URI> urls(String flag, String text) {
        return Arrays.stream(text.split(",", -1)).map(part -> url(flag, part)).toList();
    }

    private URI url(String flag, String text) {
        try {
            return Endpoint.parse(text).url();
        } catch (IllegalArgumentException e) {
            throw wrong(flag + " " + (text.isBlank() ? "(nothing)" : text.strip()) + ": " + e.getMessage());
        }
    }

    private void plain(String what, String text, String example) {
        if (!PLAIN.matcher(text).matches()) {
            throw wrong(what + " \"" + text
                    + "\": must be 1 to 256 characters without spaces, commas and equals signs, for example "
                    + example);
        }
    }

    private ParameterException wrong(@Nullable String text) {
        return new ParameterException(spec.commandLine(), text);
    }
}
