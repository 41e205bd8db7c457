package dev.keelraft.tool;

import dev.keelraft.host.RequestFailure;
import dev.keelraft.host.internal.admin.AdminWire;
import dev.keelraft.host.internal.net.Address;
import dev.keelraft.host.internal.net.Lookup;
import dev.keelraft.host.internal.net.Names;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say how to reach a member, and the requests to it. */
final class Remote {
    private static final long USUAL_SECONDS = 60;

    /** Unless it is the last one, a member that sends no part of its backup for so long is left for the next. */
    private static final long BACKUP_IDLE_NANOS = TimeUnit.SECONDS.toNanos(60);

    private static final Set<String> CHANGES = Set.of("add", "remove", "transfer", "raise");

    private static final String PASSWORD = "KEEL_STORE_PASSWORD";

    @Option(
            names = "--at",
            paramLabel = "HOST:PORT",
            defaultValue = "${env:KEEL_AT:-127.0.0.1:7200}",
            description =
                    "Admin ports, with commas or spaces between them. If a member fails, the next one is tried. Default: the environment variable KEEL_AT, or 127.0.0.1:7200.")
    List<String> addresses = List.of();

    @Option(
            names = "--timeout",
            paramLabel = "SECONDS",
            description = "Time for the whole command, at all members together. Default: " + USUAL_SECONDS + ", and "
                    + Deadline.LONG_SECONDS + " for add and backup.")
    @Nullable
    Integer timeoutSeconds;

    @Option(names = "--group", paramLabel = "ID", description = "Id of the group, if the member runs several groups.")
    @Nullable
    Long group;

    @Option(
            names = "--keystore",
            paramLabel = "FILE",
            description =
                    "PKCS12 file with the operator's key; enables TLS. The password is read from the environment variable "
                            + PASSWORD + ".")
    @Nullable
    Path keystore;

    @Option(
            names = "--truststore",
            paramLabel = "FILE",
            description = "PKCS12 file with the certificate authority of the members. Default: the keystore.")
    @Nullable
    Path truststore;

    /** The time of the earlier requests of this command. A wait for the operator's confirmation does not count. */
    private long spentNanos;

    /** The members in the order in which they are tried; empty before the first request. */
    private final List<Target> members = new ArrayList<>();

    private final Names names;

    Remote() {
        this(InetAddress::getAllByName);
    }

    Remote(Lookup lookup) {
        names = new Names(lookup, Deadline::startDaemon, System::nanoTime);
    }

    /** What a command does with one member. */
    interface Attempt<T> {
        T run(Exchange exchange) throws IOException;
    }

    /**
     * Sends a request to one member after the other. Each change names its goal, so it is safe to repeat.
     *
     * @param isEnough whether a result ends the search. If none does, the last result is returned
     */
    <T> T ask(Attempt<T> attempt, Predicate<T> isEnough, String verb, String... arguments) throws IOException {
        List<String> request = Stream.concat(
                        Stream.of(verb, group == null ? "" : group.toString()), Stream.of(arguments))
                .toList();
        parseMembers();
        SSLContext tls = tls();
        List<String> problems = new ArrayList<>();
        int exitCode = Failure.UNREACHABLE;
        T result = null;
        for (int i = 0; i < members.size() && nanosLeft(verb) > 0; i++) {
            InetAddress ip;
            try {
                ip = resolve(i, verb);
            } catch (IOException e) {
                problems.add(members.get(i) + ": " + e.getMessage());
                continue;
            }
            long begin = System.nanoTime();
            Exchange exchange = new Exchange(
                    members.get(i).address(), ip, tls, request, idleNanos(verb, members.size() - i), nanosLeft(verb));
            try {
                result = attempt.run(exchange);
                if (isEnough.test(result)) {
                    Collections.rotate(members, -i);
                    return result;
                }
            } catch (Failure e) {

                problems.add(members.get(i) + ": " + e.getMessage() + advice(e, verb, exchange));
                exitCode = e.exitCode == Failure.FAILED ? Failure.FAILED : exitCode;
                if (isFinal(exchange.code(), verb)) {
                    break;
                }
            } catch (IOException e) {
                if (!exchange.hasBegun()) {
                    throw e;
                }
                problems.add(members.get(i) + ": " + e.getMessage());
                exitCode = Failure.FAILED;
            } finally {
                spentNanos += System.nanoTime() - begin;
            }
        }
        if (result != null) {
            return result;
        }
        throw new Failure(
                exitCode,
                (nanosLeft(verb) > 0 ? "no member has accepted the request. " : "the time of --timeout is over. ")
                        + String.join("; ", problems));
    }

    /**
     * Gives each IP address of a name its own turn, and returns the first one. A name is looked up only in its turn, so
     * that a slow lookup does not delay the members before it.
     */
    private InetAddress resolve(int turn, String verb) throws IOException {
        long begin = System.nanoTime();
        try {
            members.addAll(turn + 1, members.get(turn).resolve(names, idleNanos(verb, members.size() - turn)));
            members.remove(turn);
            return Objects.requireNonNull(members.get(turn).ip());
        } finally {
            spentNanos += System.nanoTime() - begin;
        }
    }

    /* Another member would give the same answer, and would run a failed migration once more for it. */
    private static boolean isFinal(String code, String verb) {
        return code.equals(RequestFailure.CHANGE_REFUSED.name())
                || (verb.equals("raise") && code.equals(RequestFailure.NOT_READY.name()));
    }

    private static String advice(Failure failure, String verb, Exchange exchange) {
        if (exchange.code().equals(AdminWire.NOT_LEADER_CODE)) {
            return "; add the leader's admin port to --at";
        }
        return failure.exitCode == Failure.UNREACHABLE && exchange.isSent() && CHANGES.contains(verb)
                ? ", and the change may or may not have been made"
                : "";
    }

    private void parseMembers() {
        if (members.isEmpty()) {
            try {
                Address.ofList(addresses).forEach(address -> members.add(new Target(address, null)));
            } catch (IllegalArgumentException e) {
                throw new Failure(Failure.USAGE, "--at has an " + e.getMessage());
            }
        }
        if (members.isEmpty()) {
            throw new Failure(Failure.USAGE, "--at has no address");
        }
    }

    private long nanosLeft(String verb) {
        return TimeUnit.SECONDS.toNanos(seconds(verb)) - spentNanos;
    }

    /** Returns the time for all requests of the command. */
    long seconds(String verb) {
        long usual = verb.equals("add") || verb.equals("backup") ? Deadline.LONG_SECONDS : USUAL_SECONDS;
        return timeoutSeconds == null ? usual : Deadline.checked(timeoutSeconds);
    }

    /* A stuck member must leave time for the others. */
    private long idleNanos(String verb, int membersLeft) {
        long share = nanosLeft(verb) / membersLeft;
        return verb.equals("backup") && membersLeft > 1 ? Math.min(share, BACKUP_IDLE_NANOS) : share;
    }

    private @Nullable SSLContext tls() {
        if (keystore == null) {
            if (truststore != null) {
                throw new Failure(
                        Failure.USAGE, "--truststore needs --keystore: the port asks for the operator's certificate");
            }
            return null;
        }
        char[] password = System.getProperty(PASSWORD, System.getenv().getOrDefault(PASSWORD, ""))
                .toCharArray();
        Path file = keystore;
        try {
            KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keys.init(withKey(KeyStore.getInstance(file.toFile(), password)), password);
            file = Objects.requireNonNullElse(truststore, keystore);
            TrustManagerFactory trusted = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trusted.init(withCertificate(KeyStore.getInstance(file.toFile(), password)));
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), trusted.getTrustManagers(), null);
            return context;
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            throw new Failure(
                    Failure.USAGE,
                    "cannot use " + file + " as a PKCS12 file with the password in " + PASSWORD + ": "
                            + e.getMessage());
        }
    }

    private static KeyStore withKey(KeyStore store) throws KeyStoreException {
        for (String alias : Collections.list(store.aliases())) {
            if (store.entryInstanceOf(alias, KeyStore.PrivateKeyEntry.class)) {
                return store;
            }
        }
        throw new KeyStoreException("it has no private key, which --keystore needs");
    }

    /* The JDK skips a certificate without a key unless keytool's attribute marks it as trusted. */
    private static KeyStore withCertificate(KeyStore store) throws KeyStoreException {
        if (store.size() == 0) {
            throw new KeyStoreException(
                    "it has no certificate that Java trusts. Add the authority with keytool -importcert");
        }
        return store;
    }
}
