package dev.keelraft.loop.example;

import static dev.keelraft.loop.example.Flags.require;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.keelraft.RaftConfig;
import dev.keelraft.ReadPolicy;
import dev.keelraft.loop.AsyncLoop;
import dev.keelraft.loop.Compaction;
import dev.keelraft.loop.Database;
import dev.keelraft.loop.Health;
import dev.keelraft.loop.Leadership;
import dev.keelraft.loop.Machine;
import dev.keelraft.loop.Outcome;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalException;
import dev.keelraft.wal.WalOptions;
import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;

/** Runs an {@link AsyncLoop} as a process: it adds the log, the threads, the timer, and one HTTP port for clients and members. */
public final class Member implements AutoCloseable {
    /** Serves the requests of clients, each on its own thread. An exception gives status 500, but an {@link IllegalArgumentException} before a write gives 400. */
    public interface Api {
        Answer serve(Member member, HttpExchange request) throws IOException;

        /** Begins the tasks of a leader, on the loop's thread. This must not block. */
        default void lead(Leadership leadership) {}
    }

    /** A status of HTTP, with its body. The index of a successful call becomes the header {@code Raft-Index}. */
    public record Answer(int status, byte[] body, long index) {
        public Answer(int status, byte[] body) {
            this(status, body, 0);
        }

        public Answer(int status, String text) {
            this(status, text.getBytes(UTF_8));
        }
    }

    /** Opens a state in the directory of a member. */
    public interface Opener<T> {
        T open(Path data) throws Exception;
    }

    static final WalOptions OPTIONS = WalOptions.defaults().onItsOwnThread();
    private static final Answer UNKNOWN = new Answer(504, "no answer from a majority; a command may still take effect");

    final AsyncLoop loop;
    final Wal wal;
    private final ExecutorService thread = Executors.newSingleThreadExecutor();
    private final ExecutorService blocking = Executors.newCachedThreadPool();
    private final Effects effects = new Effects();
    private final Flags flags;
    private final Api api;
    private final Links links;
    private final HttpServer http;

    /** Runs a member until it is stopped or removed. Exits with 1 if the member or any thread has failed, and with 2 if a flag is wrong. */
    public static void run(Machine machine, String[] args, Api api) {
        run(_ -> machine, OPTIONS, args, api, new Compaction() {});
    }

    /** Does the same for a state that survives a restart. */
    public static void runDatabase(Opener<Database> database, String[] args, Api api) {
        WalOptions options = OPTIONS.withUncheckedSnapshots().withSegmentBytes(16 << 20);
        run(data -> Machine.of(database.open(data)), options, args, api, new Compaction() {});
    }

    static void run(Opener<Machine> machine, WalOptions options, String[] args, Api api, Compaction compaction) {
        if (List.of(args).contains("--help")) {
            System.out.println(Flags.USAGE);
            return;
        }
        byte[][] reserve = {new byte[4 << 20]}; // A full heap needs some room to print the cause.
        Thread.setDefaultUncaughtExceptionHandler((failed, cause) -> {
            try {
                Arrays.fill(reserve, null);
                cause.printStackTrace();
            } finally {
                Runtime.getRuntime().halt(1); // A shutdown hook could wait for the thread that has failed.
            }
        });
        try {
            Member member = new Member(machine, options, Flags.parse(args), api, compaction);
            Runtime.getRuntime().addShutdownHook(new Thread(member::close));
            System.err.println(member.loop.stopped().join() ? "the group has removed this member" : "stopped");
            System.exit(0);
        } catch (IllegalArgumentException e) {
            System.err.println(e.getMessage() + "\n" + Flags.USAGE);
            System.exit(2);
        } catch (IOException | WalException e) {
            System.err.println(e);
            System.exit(1);
        }
    }

    Member(Opener<Machine> machine, WalOptions options, Flags flags, Api api, Compaction compaction)
            throws IOException {
        this.flags = flags;
        this.api = api;
        // A directory without a log may be mistyped or not mounted. Only the operator knows that a member is new.
        Path data = flags.data();
        boolean hasLog = Wal.exists(data);
        require(hasLog || flags.isFirstStart(), data + " has no log: correct --data, or see --first-start");
        require(!hasLog || !flags.isFirstStart(), data + " already has a log: omit --first-start");
        require(Files.isDirectory(data.resolveSibling(".")), "the parent of " + data + " is no directory");
        boolean fits = !hasLog || Wal.identityIn(data).orElseThrow().equals(flags.identity());
        require(fits, data + " was created with other --founders or another --id: give those of its first start");
        System.setProperty("sun.net.httpserver.nodelay", "true"); // Otherwise an answer waits for a delayed ACK.
        System.setProperty("sun.net.httpserver.maxReqTime", "30");
        System.setProperty("sun.net.httpserver.maxIdleConnections", "4096"); // Further ones are closed without notice.
        var address = flags.ownAddress();
        links = new Links(flags);
        http = HttpServer.create(address, 1024); // Before the log: a first start that fails here can be repeated.
        // Before the log too: after a crash, a restart without the backup must not begin an empty group.
        Path backupDue = data.resolve("began-from-backup");
        if (!hasLog && flags.backup().isPresent() && flags.founders().containsKey(flags.id())) {
            Files.createDirectories(data);
            Files.write(backupDue, new byte[0]);
        } else if (!hasLog) {
            Files.deleteIfExists(backupDue);
        }
        wal = hasLog ? Wal.open(data, flags.identity(), options) : Wal.create(data, flags.identity(), options);
        require(
                flags.backup().isPresent() || !wal.storage().isNew() || Files.notExists(backupDue),
                "the first start has not stored its backup: give --from-backup again");
        RaftConfig config = RaftConfig.builder(flags.id(), new SecureRandom())
                .asyncStorageWrites(true)
                .applyBeforeSync(true)
                .build();
        try (InputStream backup = flags.backup().isEmpty()
                ? null
                : Files.newInputStream(flags.backup().get())) {
            AsyncLoop.Builder builder = AsyncLoop.builder(config, flags.founders(), machine.open(data), links)
                    .address(flags.id(), flags.address())
                    .forwarding()
                    .onLeadership(api::lead)
                    .compaction(compaction)
                    .warnings(System.err::println);
            loop = (backup == null ? builder : builder.fromBackup(backup)).start(wal, thread, blocking);
        } catch (IOException | WalException e) {
            throw e;
        } catch (Exception e) { // It is from the machine, and is no wrong flag.
            throw new IllegalStateException("cannot start from " + data, e);
        }
        blocking.execute(this::keepTime);
        http.createContext("/", this::handle);
        http.setExecutor(blocking);
        http.start();
        blocking.execute(this::join);
    }

    private void keepTime() {
        while (!loop.stopped().isDone()) {
            loop.tick();
            LockSupport.parkNanos(MILLISECONDS.toNanos(100));
        }
    }

    /** A member without a vote, or with a lasting problem, asks to be added, at the founders' addresses. A removed one then prints the refusal. */
    private void join() {
        byte[] request = (flags.id() + " " + flags.replaced() + " " + flags.address()).getBytes(UTF_8);
        for (int seconds = 0; !loop.stopped().isDone(); LockSupport.parkNanos(SECONDS.toNanos(1))) {
            Health health = loop.health();
            seconds = health.problem().isPresent() ? seconds + 1 : 0;
            boolean isNew = !flags.founders().containsKey(flags.id())
                    && !health.members().voters().contains(flags.id());
            if (isNew || seconds > 5) {
                flags.founders().values().forEach(address -> links.post(address, "/raft/join", request));
            }
        }
    }

    /** Executes a command, and returns its result. After status 504, the command may still take effect. */
    public Answer write(byte[] command) {
        return effects.write(() -> await(loop.propose(command)));
    }

    /** Answers a question on this member. The answer reflects each write that was acknowledged before this call. */
    public Answer read(byte[] question) {
        return effects.note(await(loop.read(question, ReadPolicy.LINEARIZABLE)));
    }

    /** Answers a question without the other members, from a state that has at least this index. */
    public Answer query(byte[] question, long minIndex) {
        return effects.note(await(loop.query(question, minIndex)));
    }

    /** Replaces the file {@code backup} in the member's directory. */
    public synchronized Answer backUp() throws IOException {
        Path next = flags.data().resolve("backup.tmp");
        try (FileOutputStream out = new FileOutputStream(next.toFile())) {
            Outcome<Long> outcome = loop.backup(out).join();
            if (outcome.kind() != Outcome.Kind.OK) {
                return answerOf(outcome);
            }
            out.getFD().sync();
            Path backup = Files.move(next, next.resolveSibling("backup"), StandardCopyOption.ATOMIC_MOVE);
            if (File.separatorChar == '/') { // Windows cannot sync a directory.
                try (FileChannel directory = FileChannel.open(flags.data())) {
                    directory.force(true);
                }
            }
            return new Answer(200, backup + "\n");
        } finally {
            Files.deleteIfExists(next);
        }
    }

    private static Answer await(CompletableFuture<? extends Outcome<?>> request) {
        return request.orTimeout(5, SECONDS)
                .handle((outcome, timeout) -> timeout == null ? answerOf(outcome) : UNKNOWN)
                .join();
    }

    private static Answer answerOf(Outcome<?> outcome) {
        return switch (outcome.kind()) {
            case OK ->
                new Answer(
                        200,
                        outcome.result() instanceof byte[] result ? result : "votes".getBytes(UTF_8),
                        outcome.index());
            case INVALID -> new Answer(400, outcome.toString());
            case NOT_LEADER, UNAVAILABLE -> new Answer(503, outcome + "; try again");
            case UNKNOWN -> UNKNOWN;
        };
    }

    private void handle(HttpExchange exchange) throws IOException {
        Answer answer = answer(exchange);
        try (exchange) {
            // A browser must not run what another client has stored.
            exchange.getResponseHeaders().set("Content-Type", "text/plain; charset=utf-8");
            exchange.getResponseHeaders().set("X-Content-Type-Options", "nosniff");
            exchange.getResponseHeaders().set("Raft-Index", Long.toString(answer.index()));
            int length = exchange.getRequestMethod().equals("HEAD") ? 0 : answer.body().length;
            exchange.sendResponseHeaders(answer.status(), length > 0 ? length : -1);
            exchange.getResponseBody().write(answer.body(), 0, length);
        }
    }

    private Answer answer(HttpExchange request) {
        String path = request.getRequestURI().getPath();
        try {
            return switch (path) {
                case "/raft/health" -> answerOf(loop.health());
                case "/raft/packets" -> links.serve(request, body -> Links.receive(body, loop::receive));
                case "/raft/join" -> links.serve(request, body -> admit(new String(body, UTF_8).split(" ", 3)));
                default ->
                    path.startsWith("/raft/")
                            ? new Answer(404, "unknown path: " + path)
                            : effects.serve(() -> api.serve(this, request));
            };
        } catch (IllegalArgumentException e) {
            return new Answer(400, String.valueOf(e.getMessage()));
        } catch (IOException | RuntimeException e) {
            e.printStackTrace();
            return new Answer(500, "the request has failed: " + e);
        }
    }

    private static Answer answerOf(Health health) {
        return new Answer(
                health.problem().isEmpty() ? 200 : 503, health.problem().orElse("ready") + "\n" + health + "\n");
    }

    private Answer admit(String[] words) {
        return await(loop.addVoter(Long.parseLong(words[0]), words[2], Long.parseLong(words[1])));
    }

    /** Lets another member lead, and then stops. */
    @Override
    public void close() {
        loop.handOver().completeOnTimeout(false, 5, SECONDS).join();
        loop.stop();
        loop.stopped().exceptionally(failure -> false).join();
        http.stop(0);
        thread.shutdown();
        blocking.shutdown();
    }
}
