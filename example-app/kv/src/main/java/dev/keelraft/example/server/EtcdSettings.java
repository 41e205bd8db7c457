package dev.keelraft.example.server;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * The settings of etcd 3.6 that have no effect in this server, and what happens if somebody uses one: it is accepted with a line in the log, or
 * it stops the start. All other settings are options of {@link ServerCommand}. This class adds hidden options to them, so the same table decides
 * for flags, variables and files.
 */
final class EtcdSettings {
    /**
     * Settings that have no effect for the same reason.
     *
     * @param harmless the values with which the server starts, as a regular expression
     */
    private record Row(String harmless, String reason, List<String> names) {}

    private static final String ANY = "(?s).*";
    private static final String FALSE = "(?i)false|f|0";

    private static final List<Row> TABLE = List.of(
            accepted(
                    "the data is in memory, and has no database file",
                    "backend-batch-interval backend-batch-limit backend-bbolt-freelist-type +bootstrap-defrag-threshold-megabytes"
                            + " +compaction-batch-limit +compaction-sleep-interval +memory-mlock experimental-stop-grpc-service-on-defrag"
                            + " experimental-txn-mode-write-with-shared-buffer v2-deprecation"),
            accepted(
                    "--snapshot-log-bytes decides about snapshots and the log",
                    "max-snapshots max-wals snapshot-count +snapshot-catchup-entries experimental-snapshot-catch-up-entries"),
            accepted(
                    "the server always syncs, uses pre-votes, and checks changes of the members",
                    "initial-election-tick-advance max-learners pre-vote strict-reconfig-check unsafe-no-fsync"),
            accepted(
                    "the server has fixed settings for its connections",
                    "grpc-keepalive-interval grpc-keepalive-min-time grpc-keepalive-timeout raft-read-timeout raft-write-timeout"
                            + " socket-options socket-reuse-address socket-reuse-port +peer-skip-client-san-verification"),
            accepted(
                    "the server has no feature gates, compares no hashes by itself, and gives leases their full TTL after an election",
                    "feature-gates +compact-hash-check-time +corrupt-check-time +downgrade-check-time experimental-compact-hash-check-enabled"
                            + " experimental-enable-lease-checkpoint experimental-enable-lease-checkpoint-persist"
                            + " experimental-initial-corrupt-check"),
            accepted(
                    "the server has one set of metrics and one logger, and neither traces nor profiles",
                    "+distributed-tracing-address +distributed-tracing-instance-id +distributed-tracing-sampling-rate"
                            + " +distributed-tracing-service-name +enable-distributed-tracing enable-pprof log-rotation-config-json logger"
                            + " metrics +warning-apply-duration +warning-unary-request-duration"),
            accepted(
                    "the server has no JSON gateway, and allows no cross-origin requests to read its answers",
                    "client-cert-file client-key-file cors enable-grpc-gateway"),
            accepted(
                    "it belongs to a feature that stops the start if it is turned on",
                    "auth-token-ttl bcrypt-cost discovery-cacert discovery-cert discovery-dial-timeout discovery-fallback"
                            + " discovery-insecure-skip-tls-verify discovery-insecure-transport discovery-keepalive-time"
                            + " discovery-keepalive-timeout discovery-key discovery-password discovery-proxy discovery-request-timeout"
                            + " discovery-srv-name discovery-user self-signed-cert-validity"),
            accepted(
                    "etcd ignores it too",
                    "cluster-active-size cluster-remove-delay cluster-sync-interval config force max-result-buffer max-retry-attempts"
                            + " peer-election-timeout peer-heartbeat-interval retry-interval snapshot"),
            refusedUnless("simple", "the server has no users and roles. Use --trusted-ca-file", "auth-token"),
            refusedUnless(
                    FALSE,
                    "the server makes no certificates. Use --cert-file and --peer-cert-file",
                    "auto-tls peer-auto-tls"),
            refusedUnless(
                    "", "a member calls others with --peer-cert-file", "peer-client-cert-file peer-client-key-file"),
            refusedUnless(
                    "\\*", "the server does not check the host of a request. Use --trusted-ca-file", "host-whitelist"),
            refusedUnless(
                    "",
                    "the server has no discovery. Name the members with --initial-cluster",
                    "discovery discovery-config discovery-endpoints discovery-srv discovery-token"),
            refusedUnless(
                    FALSE, "use keel-kv snapshot restore with the data directory of this member", "force-new-cluster"),
            refusedUnless("", "the log is in --data-dir", "wal-dir"),
            refusedUnless("", "--listen-client-urls and --listen-metrics-urls serve HTTP", "listen-client-http-urls"),
            refusedUnless(
                    "((default|stderr|stdout|systemd/journal),?)+",
                    "the server logs to its standard error",
                    "log-outputs"),
            refusedUnless(FALSE, "the server logs to its standard error", "enable-log-rotation"),
            refusedUnless("1572864", "a request can have 1572864 bytes", "max-request-bytes"),
            refusedUnless("128", "a transaction can have 128 operations", "max-txn-ops"),
            refusedUnless("[0-9]{5,}", "a connection can have 10000 open calls", "max-concurrent-streams"));

    private static Row accepted(String reason, String names) {
        return refusedUnless(ANY, reason, names);
    }

    /* A plus says that the name also exists with "experimental-" before it. */
    private static Row refusedUnless(String harmless, String reason, String names) {
        return new Row(
                harmless,
                reason,
                Stream.of(names.split(" "))
                        .flatMap(name -> name.startsWith("+")
                                ? Stream.of("--" + name.substring(1), "--experimental-" + name.substring(1))
                                : Stream.of("--" + name))
                        .toList());
    }

    private EtcdSettings() {}

    /** Lets a command take these settings. */
    static void addTo(CommandSpec command) {
        for (Row row : TABLE) {
            for (String name : row.names) {
                command.addOption(OptionSpec.builder(name)
                        .type(String.class)
                        .arity("0..1")
                        .fallbackValue("true")
                        .hidden(true)
                        .build());
            }
        }
    }

    /**
     * Returns a line for the log for each of these settings that has a value.
     *
     * @throws IllegalArgumentException if one of them stops the start; the message names it, and says why
     */
    static List<String> check(CommandSpec command) {
        List<String> lines = new ArrayList<>();
        for (Row row : TABLE) {
            for (String name : row.names) {
                String value = command.findOption(name).getValue();
                if (value == null || value.isBlank()) {
                    continue;
                }
                if (!value.strip().matches(row.harmless)) {
                    throw new IllegalArgumentException(
                            name + " (" + EtcdVariables.nameOf(name) + ") is not offered: " + row.reason);
                }
                lines.add(name + " has no effect: " + row.reason);
            }
        }
        return lines;
    }
}
