package dev.keelraft.multiraft.internal.loop;

import static dev.keelraft.multiraft.Outcome.Kind.NOT_LEADER;
import static dev.keelraft.multiraft.Outcome.Kind.OK;
import static dev.keelraft.multiraft.Outcome.Kind.UNAVAILABLE;
import static dev.keelraft.multiraft.Outcome.Kind.UNKNOWN;
import static dev.keelraft.multiraft.Status.Condition.AWAKE;
import static dev.keelraft.multiraft.internal.loop.Outcomes.ofKind;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.RaftConfig;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Snapshot;
import dev.keelraft.multiraft.Database;
import dev.keelraft.multiraft.Leader;
import dev.keelraft.multiraft.Outcome;
import dev.keelraft.multiraft.StateMachine;
import dev.keelraft.multiraft.Status;
import dev.keelraft.multiraft.internal.disk.Founders;
import dev.keelraft.multiraft.internal.disk.LogWriter;
import dev.keelraft.multiraft.internal.disk.Marks;
import dev.keelraft.multiraft.internal.group.Group;
import dev.keelraft.multiraft.internal.group.Groups;
import dev.keelraft.multiraft.internal.group.Quiescence;
import dev.keelraft.multiraft.internal.model.Clock;
import dev.keelraft.multiraft.internal.model.Events;
import dev.keelraft.multiraft.internal.model.Ids;
import dev.keelraft.multiraft.internal.model.Limits;
import dev.keelraft.multiraft.internal.peers.FailureDetector;
import dev.keelraft.multiraft.internal.peers.Outbox;
import dev.keelraft.multiraft.internal.rescue.Finding;
import dev.keelraft.multiraft.internal.rescue.Rescue;
import dev.keelraft.multiraft.internal.snapshots.Healer;
import dev.keelraft.multiraft.internal.state.HeapState;
import dev.keelraft.multiraft.internal.wire.Offer;
import dev.keelraft.multiraft.internal.wire.Packet;
import dev.keelraft.multiraft.internal.wire.Response;
import dev.keelraft.testkit.Dice;
import dev.keelraft.wal.Wal;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.testkit.WalDisk;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Hosts with their real logs in virtual milliseconds. The first three are the founders. Packets and disk jobs take one millisecond. */
public final class VirtualCluster {
    public static final int TICK = 100;
    public static final int TIMEOUT = 10 * TICK;
    public static final List<Long> FOUNDERS = List.of(1L, 2L, 3L);
    public static final long BUDGET = 16 << 10;
    public static final Limits NO_SNAPSHOTS = new Limits(BUDGET, Integer.MAX_VALUE, Integer.MAX_VALUE);
    public static final byte[] COMMAND = NumberSet.add(0, "");

    public final List<Member> members = new ArrayList<>();
    public final int groups;
    public final Dice dice;

    /** Tells from which process to which one nothing passes. */
    public BiPredicate<Long, Long> isCut = (from, to) -> false;

    public final VirtualLines lines = new VirtualLines();

    /** Each packet takes up to so much longer, and may overtake others. */
    int jitterMillis;

    boolean repeatsPackets;

    /** The function that each process gets at its next start. */
    public final Map<Long, BiFunction<Long, List<Integer>, Integer>> preferences = new HashMap<>();

    /** Gets the changes of the members from all processes. */
    Events observer = new Events() {};

    /** The process whose job runs. */
    @SuppressWarnings("NullAway.Init")
    public Member current;

    /** Gets each process that has started its groups. */
    Consumer<Member> onStart = process -> {};

    /** Gets each process that names another leader of a group, or none. */
    BiConsumer<Member, Long> onLeader = (process, group) -> {};

    /** Without this, a member applies at most one entry in each millisecond. */
    public boolean readsAtOnce;

    public final List<Long> founderIds;

    /** Until the {@link #upgrade}, each process waits for one that does not exist. So no directory gets a catalog. */
    boolean lacksCatalog;

    public long maxResultBytes = 256 << 20;
    public boolean keepsPackets = true;
    public boolean knowsAllAddresses = true;
    public long now;
    final Arrivals arrivals = new Arrivals(this);
    private final List<Member> strangers = new ArrayList<>();
    private final Limits limits;
    private final Supplier<? extends StateMachine> machines;
    private final boolean isOnDisk;
    private final TreeMap<Long, List<Runnable>> events = new TreeMap<>();
    private final long[] written;

    public VirtualCluster(int groups) {
        this(groups, NO_SNAPSHOTS);
    }

    public VirtualCluster(int groups, Limits limits) {
        this(groups, limits, NumberSet::new, 1);
    }

    public VirtualCluster(int groups, Limits limits, Supplier<? extends StateMachine> machines, long seed) {
        this(groups, limits, machines, seed, false);
    }

    /** Creates the groups, and waits until they are quiescent. A {@link VirtualDatabase} can keep the states on disk. */
    public VirtualCluster(
            int groups, Limits limits, Supplier<? extends StateMachine> machines, long seed, boolean isOnDisk) {
        this(groups, limits, machines, seed, isOnDisk, FOUNDERS, false);
    }

    /** Returns a cluster without groups, whose only process is its only founder. */
    static VirtualCluster ofOneFounder(
            Limits limits, Supplier<? extends StateMachine> machines, long seed, boolean isOnDisk) {
        return new VirtualCluster(0, limits, machines, seed, isOnDisk, List.of(1L), false);
    }

    /** Returns founders without groups, whose directories are like those of a release without the catalog. */
    public static VirtualCluster beforeTheCatalog(
            Limits limits, Supplier<? extends StateMachine> machines, long seed, boolean isOnDisk) {
        return new VirtualCluster(0, limits, machines, seed, isOnDisk, FOUNDERS, true);
    }

    private VirtualCluster(
            int groups,
            Limits limits,
            Supplier<? extends StateMachine> machines,
            long seed,
            boolean isOnDisk,
            List<Long> founderIds,
            boolean lacksCatalog) {
        this.founderIds = founderIds;
        this.lacksCatalog = lacksCatalog;
        this.isOnDisk = isOnDisk;
        this.groups = groups;
        this.limits = limits;
        this.machines = machines;
        dice = new Dice(seed);
        written = new long[groups];
        founderIds.forEach(id -> members.add(new Member(id)));
        members.forEach(member -> orThrow(member.founders::stopListening));
        pass(2 * TICK);
        members.forEach(member ->
                LongStream.range(0, groups).forEach(group -> member.gateway().create(group, List.of(), outcome -> {})));
        pass(10 * TIMEOUT);
    }

    private interface FileJob {
        void run() throws IOException;
    }

    private static void orThrow(FileJob job) {
        try {
            job.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    WalDisk newDisk(long id) {
        WalDisk disk =
                new WalDisk(id, new Dice(dice.nextLong()), WalOptions.defaults().onItsOwnThread());
        if (lacksCatalog) { // Only a first start begins the catalog of a new cluster.
            disk.open();
            disk.kill();
        }
        return disk;
    }

    public VirtualDatabase newDatabase() {
        return new VirtualDatabase(machines);
    }

    /** Returns what a member's state answers now. This wakes no group. */
    public String stateOf(Group group) {
        StateMachine machine = group.state instanceof HeapState heap
                ? heap.machine()
                : member(Ids.process(group.member)).database.orElseThrow().newestOf(group.id);
        return new String(machine.query(new byte[0]), UTF_8);
    }

    public Member member(int id) {
        return members.get(id - 1);
    }

    public GroupLoop host(int id) {
        return member(id).host;
    }

    public Gateway gateway(int id) {
        return member(id).gateway();
    }

    public Status status(int id) {
        return host(id).describe();
    }

    public Group group(int id, long group) {
        return Objects.requireNonNull(member(id).groups.get(group));
    }

    /** Returns the process that leads a group. */
    public Member leaderOf(long group) {
        assertThat(until(5 * TIMEOUT, () -> running().anyMatch(member -> member.host.leads(group))))
                .isTrue();
        return running().filter(member -> member.host.leads(group)).findFirst().orElseThrow();
    }

    /** Starts a further process, and waits until the others know it. */
    public Member add() {

        members.add(new Member(members.size() + 1));
        pass(5 * TICK);
        return member(members.size());
    }

    public Member any() {
        List<Member> running = running().toList();
        return running.get(dice.nextInt(running.size()));
    }

    /** Creates a further group on these processes. */
    public void create(long group, List<Long> processes) {
        List<Member> chosen =
                processes.stream().map(process -> member(process.intValue())).toList();
        List<Long> stores = chosen.stream().map(each -> each.store).toList();
        chosen.forEach(each -> each.gateway().create(group, stores, outcome -> {}));
    }

    /** Ends the time {@link #beforeTheCatalog}: all running processes restart. */
    public void upgrade() {
        List<Integer> ids = running().map(member -> (int) member.id).toList();
        ids.forEach(this::kill);
        lacksCatalog = false;
        ids.forEach(this::start);
    }

    /** Creates one member, without the catalog. */
    public Outcome createUnchecked(int id, long group, List<Integer> processes) {
        List<Long> stores =
                processes.stream().map(each -> member(each).store).sorted().toList();
        long lineage = Ids.lineageOf(stores);
        List<Long> voters =
                stores.stream().map(store -> Ids.member(lineage, 0, store)).toList();
        long own = Ids.member(lineage, 0, member(id).store);
        return ask(reply -> member(id).groups.create(group, own, voters, started -> {}, reply));
    }

    /** The other processes notice this only by the silence. */
    public void losePower(int id) {
        member(id).isUp = false;
        member(id).disk.losePower(dice);
        member(id).database.ifPresent(database -> database.losePower(dice));
    }

    /** The other processes notice this at once. */
    public void kill(int id) {
        member(id).isUp = false;
        member(id).disk.kill();
        running()
                .filter(other -> !isCut.test(other.id, (long) id))
                .forEach(other -> other.after(2, () -> other.host.ended(id)));
    }

    public void start(int id) {
        if (member(id).isFull) { // Its next start has space again.
            member(id).database.ifPresent(each -> each.refusesFlush = false);
        }
        start(id, volumeOf(id));
    }

    /** Starts a process, and waits only until it takes what process 1 sends. */
    public void startAndGreet(int id) {
        start(id);
        assertThat(until(TIMEOUT, () -> host(id).parts.hellos.admits(1))).isTrue();
    }

    /** The files of a process. */
    public record Volume(WalDisk disk, Optional<VirtualDatabase> database) {
        /** Returns what a snapshot of the volume has, also while its process runs. */
        public Volume copy() {
            WalDisk copy = (WalDisk) disk.copy();
            copy.kill();
            return new Volume(copy, database.map(VirtualDatabase::copy));
        }
    }

    public Volume volumeOf(int id) {
        return new Volume(member(id).disk, member(id).database);
    }

    public Member start(int id, Volume volume) {
        members.set(id - 1, new Member(id, volume.disk(), volume.database(), false));
        return member(id);
    }

    /** Starts a process of another cluster beside the {@link #members}. It sees each packet for its id. */
    public Member startStranger(int id, Volume volume) {
        strangers.add(new Member(id, volume.disk(), volume.database(), true));
        return strangers.get(strangers.size() - 1);
    }

    public void stopStrangers() {
        strangers.forEach(stranger -> stranger.isUp = false);
        strangers.clear();
    }

    /** Stops all running processes at once, starts them again, and waits for their leaders. */
    public void restartAll() {
        List<Integer> ids = running().map(member -> (int) member.id).toList();
        ids.forEach(this::losePower);
        ids.forEach(this::start);
        pass(3 * TIMEOUT);
    }

    /** Returns the rescue of a process, which it stops, after the exchange of the surveys. */
    public Rescue openForRescue(int id, List<Long> lost, Path surveys) throws IOException {
        kill(id);
        Wal wal = WalDisk.walOf(member(id).disk.open());
        Rescue rescue =
                new Rescue(wal, new Founders(wal, id, founderIds), member(id).peers(), lost, id % 2 == 0);
        rescue.exchange(surveys);
        return rescue;
    }

    /** Stops these processes, rescues each with the surveys of all, and returns the findings. */
    public List<Finding> rescue(List<Integer> remaining, List<Long> lost, Path surveys) throws IOException {
        List<Finding> findings = new ArrayList<>();
        for (int id : remaining) {
            openForRescue(id, lost, surveys);
        }
        for (int id : remaining) {
            findings.addAll(openForRescue(id, lost, surveys).force());
            kill(id);
        }
        return findings;
    }

    /** Does the same, and names all other processes as lost. */
    List<Finding> rescue(List<Integer> remaining) {
        List<Long> lost = members.stream()
                .map(process -> process.id)
                .filter(id -> !remaining.contains(id.intValue()))
                .toList();
        try {
            Path surveys = Files.createTempDirectory("keel-surveys");
            List<Finding> findings = rescue(remaining, lost, surveys);
            for (int id : remaining) {
                Files.delete(surveys.resolve(id + ".survey"));
            }
            Files.delete(surveys);
            return findings;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Gives a stopped process other files. */
    public void replaceVolume(int id, Volume volume) {
        member(id).disk = volume.disk();
        member(id).database = volume.database();
    }

    /** Restarts a process on an empty directory. */
    public void wipe(int id) {
        member(id).isUp = false;
        members.set(id - 1, new Member(id));
    }

    public void pass(long millis) {
        until(millis, () -> false);
    }

    /** Returns whether the condition holds within the time. */
    public boolean until(long millis, BooleanSupplier condition) {
        long end = now + millis;
        while (!condition.getAsBoolean()) {
            if (events.isEmpty() || events.firstKey() > end) {
                now = end;
                return false;
            }
            now = events.firstKey();
            events.pollFirstEntry().getValue().forEach(Runnable::run);
        }
        return true;
    }

    void at(long time, Runnable job) {
        events.computeIfAbsent(time, key -> new ArrayList<>()).add(job);
    }

    public Outcome ask(Consumer<Consumer<Response>> request) {
        List<Outcome> outcomes = new ArrayList<>();
        request.accept(outcomes::add);
        until(6 * TIMEOUT, () -> !outcomes.isEmpty());
        assertThat(outcomes).hasSize(1);
        return outcomes.get(0);
    }

    /** Repeats a request while its outcome is unknown, or it has reached no leader. */
    public Outcome insist(Consumer<Consumer<Response>> request) {
        Outcome answer = ask(request);
        for (int i = 0; i < 50 && isWorthRepeating(answer); i++) {
            pass(TICK);
            answer = ask(request);
        }
        return answer;
    }

    private static boolean isWorthRepeating(Outcome answer) {
        return answer.kind() == UNKNOWN
                || answer.kind() == NOT_LEADER
                || ofKind(UNAVAILABLE, "cannot read now").matches(answer);
    }

    /** Moves the members of a process to a target: to any others for 0, and to new ones there for the process itself. */
    public void replace(int asked, long process, long target, Consumer<Response> reply) {
        if (target == 0) {
            gateway(asked).empty(process, reply);
        } else if (target == process) {
            gateway(asked).repair(process, reply);
        } else {
            gateway(asked).replace(process, target, reply);
        }
    }

    public Outcome move(long group, int from, int to) {
        return setVoters(group, votersAfter(group, from, to));
    }

    /** Returns the processes of the voters, with one process in place of another. */
    public List<Long> votersAfter(long group, int from, int to) {
        return voters(group).stream()
                .map(process -> (long) (process == from ? to : process))
                .toList();
    }

    public Outcome setVoters(long group, List<Long> processes) {
        return insist(reply -> leaderOf(group).gateway().voters(group, processes, reply));
    }

    /** Returns the processes with a voter, as the leader knows them. */
    public List<Integer> voters(long group) {
        return group((int) leaderOf(group).id, group).members().state().voters().stream()
                .map(Ids::process)
                .sorted()
                .toList();
    }

    public Outcome write(long group) {
        return insist(reply -> leaderOf(group).gateway().write(group, COMMAND, reply));
    }

    /** Returns the running processes that have a member of a group. */
    public List<Integer> holders(long group) {
        return running()
                .filter(member -> member.groups.has(group))
                .map(member -> (int) member.id)
                .toList();
    }

    public Outcome read(int id, long group) {
        return ask(reply -> gateway(id).read(group, new byte[0], reply));
    }

    /** Adds a number to each group, by asking all processes at each tick. Returns the time that this took. */
    public long writeAll(int noteBytes) {
        long start = now;
        Set<Integer> open = IntStream.range(0, groups).boxed().collect(Collectors.toCollection(TreeSet::new));
        while (!open.isEmpty()) {
            assertThat(now - start)
                    .as(() -> "groups " + open + " take no write: "
                            + running().map(member -> member.host.describe()).toList())
                    .isLessThan(10 * TIMEOUT);
            for (int group : open) {
                byte[] command = NumberSet.add(written[group], "x".repeat(noteBytes));
                running()
                        .forEach(member -> member.gateway().write(group, command, outcome -> {
                            if (outcome.kind() == OK && open.remove(group)) {
                                written[group]++;
                            }
                        }));
            }
            until(TICK, open::isEmpty);
        }
        return now - start;
    }

    /** Returns whether a process has applied each acknowledged write. This wakes no group. */
    public boolean hasAll(int id) {
        return member(id).groups.ofUser().stream()
                        .filter(group -> stateOf(group).startsWith("all below " + written[(int) group.id] + ","))
                        .count()
                == groups;
    }

    public long leaders() {
        return running().mapToLong(Member::leads).sum();
    }

    /** Returns how many elections the running processes have won without a transfer. */
    public long failovers() {
        return running()
                .mapToLong(member -> member.host.parts.elections.countWithoutTransfers())
                .sum();
    }

    public long awake() {
        return running()
                .mapToLong(member -> member.host.describe().groups(AWAKE).size())
                .sum();
    }

    /** Returns the items that all processes have sent since the last call. */
    public List<Packet.Item> takeItems() {
        List<Packet.Item> items = running()
                .flatMap(member -> member.sent.stream())
                .flatMap(packet -> packet.items().stream())
                .filter(VirtualCluster::isContent)
                .toList();
        members.forEach(member -> member.sent.clear());
        return items;
    }

    /** Returns whether an item does not belong to the packet itself. */
    public static boolean isContent(Packet.Item item) {
        return !Packet.isTrailer(item)
                && !(item instanceof Packet.Sequence || item instanceof Packet.Hello || item instanceof Packet.Repeat);
    }

    public Stream<Member> running() {
        return members.stream().filter(Member::runs);
    }

    /** One process, and what it has done. */
    @SuppressWarnings("NullAway.Init")
    public final class Member implements Environment {
        public final long id;
        public WalDisk disk;
        public final Wal wal;
        public final Founders founders;

        /** Null until the founders have decided what this directory is. */
        public GroupLoop host;

        /* The parts of the host, as soon as there is one. */
        public long store;
        public Clock clock;
        public Groups groups;
        public LogWriter log;
        public Outbox outbox;
        public FailureDetector detector;
        public Quiescence quiescence;
        public Healer healer;

        public final List<Packet> sent = new ArrayList<>();
        /** The processes whose connections it has given up. */
        public final List<Long> reconnected = new ArrayList<>();

        /** Why it has refused a packet, or has closed. */
        public final Set<String> refusals = new TreeSet<>();

        /** Only a copy of a directory may be found to be older. */
        public boolean isCopy;

        public final List<String> warnings = new ArrayList<>();

        /** The lines about the conditions of the process. One that reports a problem begins with {@code WARNING}. */
        public final List<String> conditions = new ArrayList<>();

        public final Map<Long, Leader> leaders = new HashMap<>();
        public final List<Long> saveTimes = new ArrayList<>();
        public final Map<Long, Long> maxPayloadInFlight = new HashMap<>();
        public Optional<VirtualDatabase> database;

        /** Each job of the database begins up to so much later, so that the jobs of all threads interleave. */
        public int databaseJitterMillis;

        public long syncs;
        public long restores;
        long streamsOut;
        public long maxStreamsOut;
        public long streamsIn;
        long maxStreamsIn;
        public long streamedBytes;
        public long receivedPayload;
        public long diskMillis = 1;
        public long streamMillis = 1;
        public long copyMillis;
        public int maxCopyJobs;
        private int copyJobs;

        /** The time of each packet to this process, and that of each packet from it. */
        public long receiveMillis = 1;

        public long sendMillis;
        /** A loop that lacks processor time has late ticks. */
        public long tickDelayMillis;

        public long pausedUntil;
        public long pausedCopyTicks;

        boolean isFull;
        public Predicate<Packet> loses = packet -> false;
        public Runnable afterSync = () -> {};
        public Consumer<Runnable> aroundStates = Runnable::run;
        private final Dice random = new Dice(dice.nextLong());
        private final Map<Long, Long> payloadInFlight = new HashMap<>();
        private final boolean isStranger;
        private final long startMillis = now;
        private final long skewMicros;
        private final long[] threadsBusyUntil = new long[4];
        private boolean isOffLoop;
        private long busyUntil;
        private boolean isUp = true;

        private Member(long id) {
            this(id, newDisk(id), isOnDisk ? Optional.of(newDatabase()) : Optional.empty(), false);
        }

        private Member(long id, WalDisk disk, Optional<VirtualDatabase> database, boolean isStranger) {
            this.isStranger = isStranger;
            this.database = database;
            database.ifPresent(VirtualDatabase::reopen);
            this.id = id;
            this.disk = disk;
            skewMicros = id % 3 * 60_000_000;
            wal = WalDisk.walOf(disk.open());
            try {
                founders = new Founders(wal, id, founderIds);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            startIfDecided();
            after(dice.nextInt(TICK), this::tick);
        }

        public Gateway gateway() {
            return host.gateway();
        }

        public boolean runs() {
            return isUp && host != null;
        }

        public void fill(boolean full) {
            isFull = full;
            disk.fill(full);
            database.ifPresent(each -> each.refusesFlush = full);
        }

        public boolean isSafeToStop() {
            return host.describe().isSafeToStop();
        }

        public long leads() {
            return groups.ofUser().stream().filter(Group::leads).count();
        }

        public long sumOfTerms() {
            return groups.ofUser().stream()
                    .mapToLong(group -> group.node.term())
                    .sum();
        }

        private void tick() {
            if (founders.isListening() && now - startMillis >= TIMEOUT && !isFull) {
                orThrow(founders::stopListening);
            }
            if (host == null) {
                founderIds.stream()
                        .filter(other -> other != id && reaches(other))
                        .forEach(other -> meet(member(other.intValue())));
                startIfDecided();
            } else {
                host.tick();
            }
            after(TICK + tickDelayMillis, this::tick);
        }

        private void meet(Member other) {
            if (!isFull && !other.isFull) {
                orThrow(() -> founders.witness(other.id, other.founders.answer(id, founders.proof())));
            }
        }

        private boolean reaches(long other) {
            return member((int) other).isUp && !isCut.test(id, other) && !isCut.test(other, id);
        }

        private void startIfDecided() {
            founders.store().ifPresent(store -> {
                current = this;
                host = new GroupLoop(store, founderIds, limits, wal, this);
                this.store = store;
                clock = host.parts.clock;
                groups = host.parts.groups;
                log = host.parts.log;
                outbox = host.parts.outbox;
                detector = host.parts.detector;
                quiescence = host.parts.quiescence;
                healer = host.parts.healer;
                if (!isStranger) {
                    onStart.accept(this);
                }
            });
        }

        private void after(long millis, Runnable job) {
            at(now + millis, () -> {
                if (now < pausedUntil) {
                    after(pausedUntil - now, job);
                } else if (isUp) {
                    current = this;
                    job.run();
                }
            });
        }

        @Override
        public RaftConfig config(long member) {
            return RaftConfig.builder(member, random)
                    .asyncStorageWrites(true)
                    .announceCommits(false)
                    .maxInflightBytes(16 << 20)
                    .applyBeforeSync(database.isEmpty())
                    .build();
        }

        @Override
        public long micros() {
            return 1000 * Math.max(now, busyUntil) + skewMicros;
        }

        /** Lets the present job take time, in which its thread does nothing else. */
        public void spend(long millis) {
            busyUntil = Math.max(now, busyUntil) + millis;
            pausedUntil = isOffLoop ? pausedUntil : Math.max(pausedUntil, busyUntil);
        }

        @Override
        public StateMachine newState(long group) {
            return machines.get();
        }

        @Override
        public long maxResultBytes() {
            return maxResultBytes;
        }

        @Override
        public Map<Long, Long> tokens() {
            return founders.tokens();
        }

        @Override
        public List<Long> peers() {
            Stream<Long> known = members.stream()
                    .map(member -> member.id)
                    .filter(other -> other != id && (knowsAllAddresses || founderIds.contains(other)));
            return Stream.concat(known, Stream.ofNullable(lacksCatalog ? (long) Ids.MAX_PROCESS : null))
                    .toList();
        }

        @Override
        public void onLoop(Runnable job) {
            after(isOffLoop ? Math.max(0, busyUntil - now) : 0, job);
        }

        @Override
        public Optional<Database> database() {
            return database.map(Database.class::cast);
        }

        @Override
        public void onDatabase(Runnable job) {
            after(databaseJitterMillis == 0 ? 0 : dice.nextInt(databaseJitterMillis), () -> {
                Arrays.sort(threadsBusyUntil);
                if (threadsBusyUntil[0] > now) {
                    after(threadsBusyUntil[0] - now, () -> onDatabase(job));
                    return;
                }
                isOffLoop = true;
                spend(databaseJitterMillis == 0 ? 0 : dice.nextInt(databaseJitterMillis));
                job.run();
                isOffLoop = false;
                threadsBusyUntil[0] = busyUntil;
                busyUntil = 0;
            });
        }

        @Override
        public void onLog(Runnable job) {
            after(diskMillis, job);
        }

        @Override
        public void onDisk(Runnable job) {
            if (readsAtOnce) {
                job.run();
            } else {
                after(1, job); // The test's disks have almost no cache, so each entry is read here.
            }
        }

        @Override
        public void onStates(Runnable job) {
            after(diskMillis, () -> aroundStates.accept(job));
        }

        @Override
        public void onCopy(Runnable job) {
            maxCopyJobs = Math.max(maxCopyJobs, ++copyJobs);
            after(
                    diskMillis + copyMillis + (databaseJitterMillis == 0 ? 0 : dice.nextInt(databaseJitterMillis)),
                    () -> {
                        copyJobs--;
                        job.run();
                    });
        }

        @Override
        public void send(Packet packet, long bytes) {
            if (keepsPackets) {
                sent.add(packet);
            }
            if (lines.overflows(packet, now)) {
                return;
            }
            long payload = packet.items().stream()
                    .mapToLong(item ->
                            item instanceof Packet.Raft raft && raft.message().body() instanceof Body.Append append
                                    ? Entry.payloadBytes(append.entries())
                                    : 0)
                    .sum();
            maxPayloadInFlight.merge(packet.to(), payloadInFlight.merge(packet.to(), payload, Long::sum), Math::max);
            strangers.stream()
                    .filter(stranger -> stranger.id == packet.to() && !isStranger)
                    .forEach(stranger -> stranger.after(1, () -> stranger.receive(this, packet)));
            if (packet.to() > members.size()) {
                return;
            }
            Member receiver = member((int) packet.to());
            receiver.receivedPayload += payload;
            long millis = lines.carry(packet, now) + sendMillis + receiver.receiveMillis;
            at(now + millis + (jitterMillis == 0 ? 0 : dice.nextInt(jitterMillis)), () -> {
                payloadInFlight.merge(packet.to(), -payload, Long::sum);
                if (receiver.isUp
                        && !isCut.test(id, packet.to())
                        && !lines.loses(dice)
                        && !loses.test(packet)
                        && !receiver.loses.test(packet)) {
                    receiver.after(0, () -> receiver.receive(this, packet));
                    if (repeatsPackets && dice.nextInt(4) == 0) {
                        repeat(packet, dice.nextInt(dice.nextBoolean() ? TICK : 5 * TIMEOUT));
                    }
                }
            });
        }

        /** The copy may reach a later start of the receiver. */
        private void repeat(Packet packet, long millis) {
            at(now + millis, () -> {
                Member receiver = member((int) packet.to());
                if (receiver.runs() && !isCut.test(id, packet.to())) {
                    receiver.after(0, () -> receiver.receive(this, packet));
                }
            });
        }

        private void receive(Member sender, Packet packet) {

            try {

                if (founders.admits(packet, sender.founders.token()) && host != null) {
                    if (!packet.isBare()) {
                        arrivals.note(sender, this);
                    }
                    host.receive(packet);
                }
            } catch (IOException refusal) {
                refusals.add(String.valueOf(refusal.getMessage()));
            } catch (Marks.OlderCopy verdict) {
                if (!isCopy) {
                    throw verdict;
                }
                refusals.add(String.valueOf(verdict.getMessage()));
                kill((int) id);
            }
        }

        @Override
        public void reconnect(long process) {
            reconnected.add(process);
        }

        @Override
        public void pauseCopies(boolean pauses) {
            pausedCopyTicks += pauses ? 1 : 0;
        }

        @Override
        public void stream(Offer offer, Path file, Consumer<Offer.Result> done) {
            maxStreamsOut = Math.max(maxStreamsOut, ++streamsOut);
            Consumer<Offer.Result> ended = result -> after(1, () -> {
                streamsOut--;
                done.accept(result);
            });
            Member receiver = member(Ids.process(offer.message().to()));
            after(1, () -> {
                if (!receiver.runs() || !reaches(receiver.id)) {
                    ended.accept(Offer.Result.FAILED);
                    return;
                }
                Optional<Offer.Intake> intake = receiver.host.admit(offer);
                intake.ifPresentOrElse(
                        admitted -> receiver.take(file, admitted, this, ended),
                        () -> ended.accept(Offer.Result.DECLINED));
            });
        }

        private void take(Path file, Offer.Intake intake, Member sender, Consumer<Offer.Result> done) {
            maxStreamsIn = Math.max(maxStreamsIn, ++streamsIn);
            List<Offer.Result> results = new ArrayList<>();
            after(
                    streamMillis,
                    () -> intake.finish(sender.isUp && reaches(sender.id) && copy(file, intake), result -> {
                        streamsIn--;
                        results.add(result);
                    }));
            sender.await(
                    () -> !isUp || !results.isEmpty(), () -> done.accept(isUp ? results.get(0) : Offer.Result.FAILED));
        }

        private void await(BooleanSupplier condition, Runnable then) {
            after(1, condition.getAsBoolean() ? then : () -> await(condition, then));
        }

        private boolean copy(Path from, Offer.Intake to) {
            try (OutputStream out = to.create()) {
                streamedBytes += Files.copy(from, out);
                return true;
            } catch (IOException full) {
                return false;
            }
        }

        @Override
        public void leaderChanged(long group, Optional<Leader> leader) {
            leader.ifPresentOrElse(present -> leaders.put(group, present), () -> leaders.remove(group));
            if (!isStranger) {
                onLeader.accept(this, group);
            }
        }

        @Override
        public Optional<BiFunction<Long, List<Integer>, Integer>> preferredLeader() {
            return Optional.ofNullable(preferences.get(id));
        }

        @Override
        public void warn(String problem) {
            warnings.add(problem);
        }

        @Override
        public void problemBegins(String line) {
            conditions.add("WARNING " + line);
        }

        @Override
        public void inform(String line) {
            conditions.add(line);
        }

        @Override
        public void saves(long group, Snapshot snapshot, long compactTo) {
            if (group != Ids.CATALOG) {
                saveTimes.add(now);
            }
        }

        @Override
        public void configured(long group, long index, ConfState state) {
            if (group != Ids.CATALOG && !isStranger) {
                observer.configured(group, index, state);
            }
        }

        @Override
        public void applied(long group, Entry entry) {
            if (group != Ids.CATALOG && !isStranger) {
                observer.applied(group, entry);
            }
        }

        @Override
        public void synced() {
            syncs++;
            afterSync.run();
        }

        @Override
        public void restored(long group, Snapshot snapshot) {
            restores += group == Ids.CATALOG ? 0 : 1;
        }
    }
}
