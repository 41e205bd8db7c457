package dev.keelraft.groups.compare;

import dev.keelraft.testsupport.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;

/** The three processes of one side, on free ports of this machine. */
final class Cluster {
    static final List<Integer> IDS = List.of(1, 2, 3);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** After such a stop, the members may close their silent connections, and need a moment to connect again. */
    private static final Duration LONG_STOP = Duration.ofSeconds(8);

    private static final Duration RECONNECT = Duration.ofSeconds(1);

    final Side side;
    private final Path home;
    private final Map<Integer, Child> children = new ConcurrentSkipListMap<>();
    private final List<Relay> relays = new ArrayList<>();
    private Side.Setup setup = new Side.Setup(0, Side.Purpose.LOADS);
    private Ledger ledger = new Ledger();
    private Stopwatch suspended = new Stopwatch();
    private String ports = "";
    private int busiest;
    private long plannedInFlight;
    private boolean isClosed;

    Cluster(Side side, Path home) {
        this.side = side;
        this.home = home;
    }

    boolean hasProcesses() {
        return !children.isEmpty();
    }

    List<Long> pids() {
        return children.values().stream().map(Child::pid).toList();
    }

    /** Returns the member that led the most groups in the last call of {@link #awaitLeaders}. */
    int busiest() {
        return busiest;
    }

    /** Starts with empty logs, and returns how many groups each member leads. */
    List<Long> open(Side.Setup next) throws IOException {
        if (side.hasJit() && hasProcesses()) {
            ask("close", IDS);
            closeRelays();
            deleteData();
        } else {
            discard();
        }
        setup = next;
        ledger = new Ledger();
        Files.createDirectory(home.resolve("data"));
        side.configure(setup, home);
        for (int id : IDS) {
            if (!children.containsKey(id)) {
                start(id);
            }
        }
        ports = openPorts();
        ask("open " + setup.groups() + ports, IDS);
        for (String order : side.creation(setup.groups())) {
            ask(order, IDS);
        }
        return awaitLeaders(true);
    }

    private synchronized void start(int id) throws IOException {
        if (isClosed) {
            throw new IOException("the comparison was interrupted");
        }
        ProcessBuilder command = side.member(id, setup, home).directory(home.toFile());
        children.put(id, new Child(command, home.resolve("member-" + id + ".txt")));
    }

    /** Returns the ports for the order {@code open}. On a line, relays connect the first three with the last three. */
    private synchronized String openPorts() throws IOException {
        StringBuilder dialed = new StringBuilder();
        StringBuilder bound = new StringBuilder();
        for (int i = 0; i < IDS.size(); i++) {
            int port = Ports.reserve();
            int boundPort = setup.isOnLine() ? Ports.reserve() : port;
            if (setup.isOnLine()) {
                relays.add(new Relay(port, boundPort));
            }
            dialed.append(' ').append(port);
            bound.append(' ').append(boundPort);
        }
        return dialed.append(bound).toString();
    }

    private synchronized void closeRelays() throws IOException {
        while (!relays.isEmpty()) {
            relays.remove(0).close();
        }
    }

    /** Waits until each group has a leader, and if {@code mustBePlaced} until the library wants to move none. */
    List<Long> awaitLeaders(boolean mustBePlaced) throws IOException {
        Stopwatch waited = new Stopwatch();
        while (true) {
            List<long[]> answers = ask("leads", IDS);
            List<Long> leads = answers.stream().map(answer -> answer[0]).toList();
            if (sum(answers, 0) == setup.groups() && (!mustBePlaced || sum(answers, 1) == 0)) {
                busiest =
                        IDS.get(leads.indexOf(leads.stream().max(Long::compare).orElseThrow()));
                return leads;
            }
            if (waited.exceeds(TIMEOUT)) {
                throw new IOException("after " + TIMEOUT.toSeconds() + " s, the members lead " + leads + " groups, and "
                        + sum(answers, 1) + " leaders are misplaced");
            }
            Stopwatch.sleep(Duration.ofMillis(200));
        }
    }

    List<long[]> ask(String order, List<Integer> ids) throws IOException {
        return ask(order, ids, Duration.ZERO);
    }

    private List<long[]> ask(String order, List<Integer> ids, Duration length) throws IOException {
        List<Child> asked =
                ids.stream().map(children::get).filter(Objects::nonNull).toList();
        if (asked.size() < ids.size()) {
            throw new IOException("a member has ended before the order '" + order + "'");
        }
        asked.forEach(child -> child.tell(order));
        List<long[]> answers = new ArrayList<>();
        for (Child child : asked) {
            answers.add(child.answer(order, TIMEOUT.plus(length)));
        }
        return answers;
    }

    static long sum(List<long[]> answers, int position) {
        return answers.stream().mapToLong(answer -> answer[position]).sum();
    }

    /** Lets the members draw the groups for the next calls of {@link #load} and {@link #pace}. */
    void plan(Row row, int seed) throws IOException {
        String order = "plan " + row.bytes() + " " + row.inFlight() + " " + row.spread() + " " + seed;
        plannedInFlight = sum(ask(order, loaders(row)), 0);
    }

    /** Runs the load at the rate of its kind. Only {@link Row.Kind#HALF} uses {@code halfRate}. */
    List<long[]> run(Row row, Duration length, double halfRate) throws IOException {
        return switch (row.kind()) {
            case HALF -> pace(row, length, halfRate);
            case LINE_HALF, LINE_TWICE -> pace(row, length, row.lineRate());
            default -> load(row, length);
        };
    }

    /** Runs the load at full speed. */
    List<long[]> load(Row row, Duration length) throws IOException {
        return askLoaders("load " + length.toMillis(), row, length);
    }

    /** Runs the load at this rate of the whole cluster. */
    private List<long[]> pace(Row row, Duration length, double perSecond) throws IOException {
        if (!(perSecond > 0)) {
            throw new IOException("no request has succeeded at full speed, so " + row + " has no rate");
        }
        return askLoaders(
                "pace " + length.toMillis() + " " + Math.round(1e9 * plannedInFlight / perSecond), row, length);
    }

    private List<long[]> askLoaders(String order, Row row, Duration length) throws IOException {
        List<long[]> answers = ask(order, loaders(row), length);
        if (row.bytes() > 0) {
            ledger.add(sum(answers, 0), sum(answers, 1) - sum(answers, 3));
        }
        return answers;
    }

    private List<Integer> loaders(Row row) {
        int single = side.forwards() ? busiest % IDS.size() + 1 : busiest;
        return row.inFlight() == 1 ? List.of(single) : IDS;
    }

    void writeToEachGroup(int bytes) throws IOException {
        List<long[]> answers = ask("sweep " + bytes, List.copyOf(children.keySet()));
        ledger.add(sum(answers, 0), sum(answers, 1));
    }

    /** Reads each group on these members, and checks that they have the acknowledged writes. */
    void check(List<Integer> ids) throws IOException {
        for (long[] answer : ask("sweep 0", ids)) {
            ledger.check(answer[2]);
        }
    }

    void kill(int id) {
        Child child = children.remove(id);
        if (child != null) {
            child.kill();
        }
    }

    void restart(int id) throws IOException {
        start(id);
        ask("open " + setup.groups() + ports, List.of(id));
    }

    /** Stops the processes. They keep their state and their compiled code, and take no processor time. */
    void suspend() throws IOException {
        signal("STOP");
        suspended = new Stopwatch();
    }

    void resume() throws IOException {
        signal("CONT");
        if (hasProcesses() && suspended.exceeds(LONG_STOP)) {
            Stopwatch.sleep(RECONNECT);
        }
    }

    /** Ignores a process that has ended: the next order reports it. */
    private void signal(String name) throws IOException {
        if (hasProcesses()) {
            StringBuilder command = new StringBuilder("kill -" + name);
            pids().forEach(pid -> command.append(' ').append(pid));
            new ProcessBuilder("sh", "-c", command.toString()).start().onExit().join();
        }
    }

    /** Kills the processes, and deletes their data. */
    synchronized void discard() throws IOException {
        IDS.forEach(this::kill);
        closeRelays();
        deleteData();
    }

    /** Ends the processes permanently. Any thread may call this. */
    synchronized void close() throws IOException {
        isClosed = true;
        end();
    }

    /** Does what {@link #discard} does, but lets the processes end by themselves. */
    synchronized void end() throws IOException {
        try {
            signal("CONT");
            children.values().forEach(Child::end);
        } finally {
            discard();
        }
    }

    private void deleteData() throws IOException {
        if (Files.exists(home.resolve("data"))) {
            try (Stream<Path> paths = Files.walk(home.resolve("data"))) {
                for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(path);
                }
            }
        }
    }
}
