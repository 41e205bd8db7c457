package dev.keelraft.simulator.internal;

import static java.util.Objects.requireNonNull;

import dev.keelraft.ProposalResult;
import dev.keelraft.host.SnapshotSink;
import dev.keelraft.host.Transport;
import dev.keelraft.host.TransportHandler;
import dev.keelraft.host.transport.GreetingExchange;
import dev.keelraft.host.transport.Roster;
import dev.keelraft.model.Message;
import dev.keelraft.proto.MessageCodec;
import dev.keelraft.testkit.Dice;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Virtual time, and a network in it that loses, delays and cuts, also in one direction only. As over TCP, two members
 * of a cluster are connected if one of them knows the present address of the other, and the other accepts the caller.
 * A process has at most one connection for each member id, and a newer one replaces the older. An address needs a port.
 */
public final class VirtualNetwork {
    /** Is notified of each message that is on its way. */
    public interface Listener {
        void sent(Message message, long arrivalMillis);
    }

    /** Is notified of the calls of transports at a place where a process listens that runs no host yet. */
    public interface CallListener {
        void calledBy(long cluster, long member);
    }

    /** One end of a connection for messages. */
    private record Connection(Port other, @Nullable GreetingExchange greetings) {}

    private interface Check {
        void run() throws IOException;
    }

    private record Event(long at, long number, Runnable action) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return at == other.at ? Long.compare(number, other.number) : Long.compare(at, other.at);
        }
    }

    private record Link(long from, long to) {}

    /** How often a receiver is notified of a frame that is still arriving. */
    private static final int PART_MILLIS = 20;

    private static final int SNAPSHOT_PART_BYTES = 64 << 10;

    /** About the size of the answer to a proposal. */
    private static final int RESULT_BYTES = 50;

    /** How often a transport checks its connections, and calls the members that have none. */
    private static final int CHECK_MILLIS = 100;

    /** How long a transport waits after a refusal, or after another process has replaced its connection. */
    private static final int RETRY_MILLIS = 900;

    /** The deployment of the transports that name none. */
    public final Deployment firstDeployment = new Deployment("first");

    private final Dice dice;
    private final int maxMessageBytes;
    private final Listener listener;
    private final PriorityQueue<Event> events = new PriorityQueue<>();

    /** The running transports by member id: at most one of each deployment. */
    private final Map<Long, List<Port>> ports = new TreeMap<>();

    private final Map<String, CallListener> callListeners = new HashMap<>();
    private final Set<String> cutOffPlaces = new HashSet<>();
    private final Set<Long> isolated = new TreeSet<>();
    private final Set<Link> cuts = new HashSet<>();
    private final Map<Link, Line> lines = new HashMap<>();
    private ObjLongConsumer<Message> snapshots = (message, group) -> {};
    private long millis;
    private long eventCount;
    private int lossPermille;

    /** Whether a host is checking a greeting. Its questions to the transport open no connection meanwhile. */
    private boolean isChecking;

    private Predicate<Message> isDropped = message -> false;

    public VirtualNetwork(Dice dice, int maxMessageBytes, Listener listener) {
        this.maxMessageBytes = maxMessageBytes;
        this.listener = listener;
        this.dice = dice;
    }

    public long millis() {
        return millis;
    }

    /** Sets what is notified of each snapshot whose last byte leaves, with its group. */
    public void watchSnapshots(ObjLongConsumer<Message> watcher) {
        snapshots = watcher;
    }

    public void in(long delayMillis, Runnable action) {
        events.add(new Event(millis + delayMillis, eventCount++, action));
    }

    /** Lets time pass until a condition holds, and returns whether it does. */
    public boolean runUntil(long mostMillis, BooleanSupplier condition) {
        long end = millis + mostMillis;
        while (!condition.getAsBoolean()) {
            if (events.isEmpty() || events.element().at > end) {
                millis = end;
                return false;
            }
            Event next = events.remove();
            millis = next.at;
            next.action.run();
        }
        return true;
    }

    public void run(long forMillis) {
        runUntil(forMillis, () -> false);
    }

    public void isolate(long member) {
        isolated.add(member);
    }

    /** Cuts a place off from all other places, or connects it again. */
    public void cutOff(String place, boolean cuts) {
        if (cuts) {
            cutOffPlaces.add(place);
        } else {
            cutOffPlaces.remove(place);
        }
    }

    /** Returns whether no cut separates two places. */
    public boolean hasRoute(String from, String to) {
        return !(cutOffPlaces.contains(from) || cutOffPlaces.contains(to)) || from.equals(to);
    }

    /** Replaces the listener of a place. */
    public void listen(String place, CallListener calls) {
        callListeners.put(place, calls);
    }

    private List<Port> portsOf(long member) {
        return ports.getOrDefault(member, List.of());
    }

    /** Cuts the link from one member to another, or mends it. The other direction stays as it is. */
    public void setOpen(long from, long to, boolean isOpen) {
        if (isOpen) {
            cuts.remove(new Link(from, to));
        } else {
            cuts.add(new Link(from, to));
        }
    }

    /** Returns whether messages can go from one member to another. */
    public boolean isOpen(long from, long to) {
        return !isolated.contains(from)
                && !isolated.contains(to)
                && (cuts.isEmpty() || !cuts.contains(new Link(from, to)));
    }

    /**
     * Gives the link from one member to another a delay and a bandwidth, permanently. Other links take a few
     * milliseconds.
     */
    public Line narrow(long from, long to, long delayMillis, long bytesPerMilli) {
        Line line = new Line(delayMillis, bytesPerMilli);
        lines.put(new Link(from, to), line);
        return line;
    }

    /**
     * Closes the connection between two running members, and refuses the next one, as a proxy that restarts. Each takes
     * the other for gone.
     */
    public void interrupt(long one, long other, long forMillis) {
        if (one == other || !isOpen(one, other) || !isOpen(other, one)) {
            return;
        }
        portsOf(one).forEach(port -> closed(port, other));
        portsOf(other).forEach(port -> closed(port, one));
        List<Link> both = List.of(new Link(one, other), new Link(other, one));
        cuts.addAll(both);
        in(forMillis, () -> both.forEach(cuts::remove));
    }

    /** Lets a member see that another one has closed its connection, after all that was sent over it. */
    private void closed(Port from, long member) {
        if (!from.isReachable(member)) {
            return;
        }
        long closer = from.self;
        Port to = from.connected(member).orElseThrow();
        Line line = lines.get(new Link(closer, member));
        // The next attempt takes a round trip.
        long noticed =
                Math.max(millis + (line == null ? 0 : 3 * line.delayMillis), from.lastArrival.getOrDefault(member, 0L));
        in(noticed - millis + dice.between(1, 30), () -> {
            if (to.isRunning && !to.isReachable(closer)) {
                to.handler().gone(closer);
            }
        });
    }

    public void lose(int permille) {
        lossPermille = permille;
    }

    /** Loses these messages, until {@link #heal}. */
    public void drop(Predicate<Message> which) {
        isDropped = which;
    }

    public void heal() {
        isDropped = message -> false;
        isolated.clear();
        cuts.clear();
        cutOffPlaces.clear();
        lossPermille = 0;
    }

    /** The transport of one start of a member. */
    public final class Port implements Transport {
        private final long cluster;
        private final long self;
        private final Deployment deployment;
        private final String place;
        private final Consumer<Runnable> whileTurning;
        private final Runnable beforeSend;
        private final Map<Long, Long> lastArrival = new HashMap<>();
        private final Roster roster = new Roster();

        /** The members that the host has been told it cannot reach. */
        private final Set<Long> reported = new HashSet<>();

        private final Map<Long, Connection> connections = new TreeMap<>();

        /** The connection whose frames are read, for each member. Frames still arrive after their sender has ended. */
        private final Map<Long, Connection> senders = new HashMap<>();

        private final Map<Long, Long> nextCallMillis = new HashMap<>();
        private boolean isRunning;
        private boolean greets;
        private Map<Long, String> known = Map.of();
        private @Nullable TransportHandler handler;

        /**
         * Creates a transport.
         *
         * @param whileTurning runs something that waits for a turn of the host
         * @param beforeSend may throw
         */
        public Port(long cluster, long self, String address, Consumer<Runnable> whileTurning, Runnable beforeSend) {
            this(firstDeployment, cluster, self, address, whileTurning, beforeSend);
        }

        /** Creates a transport that listens and calls with the names of a deployment. */
        public Port(
                Deployment deployment,
                long cluster,
                long self,
                String address,
                Consumer<Runnable> whileTurning,
                Runnable beforeSend) {
            this.deployment = deployment;
            this.cluster = cluster;
            this.self = self;
            this.place = deployment.placeOf(address);
            this.whileTurning = whileTurning;
            this.beforeSend = beforeSend;
        }

        /** Lets this transport exchange greetings. Only before the start. */
        public void exchangeGreetings() {
            greets = true;
        }

        @Override
        public void start(TransportHandler receiver) {
            handler = receiver;
            portsOf(self).stream()
                    .filter(earlier -> earlier.deployment == deployment)
                    .findFirst()
                    .ifPresent(Port::vanish);
            ports.computeIfAbsent(self, any -> new ArrayList<>()).add(this);
            isRunning = true;
            in(0, this::keepConnected);
        }

        @Override
        public void checkAddress(String text) {
            if (!text.matches("[\\w.-]+:\\d+")) {
                throw new IllegalArgumentException("invalid address " + text);
            }
        }

        @Override
        public int maxMessageBytes() {
            return maxMessageBytes;
        }

        @Override
        public void members(Map<Long, String> addresses) {
            addresses.values().forEach(this::checkAddress);
            for (Connection connection : List.copyOf(connections.values())) {
                long member = connection.other.self;
                if (!Objects.equals(known.get(member), addresses.get(member))) {
                    disconnect(member);
                }
            }
            nextCallMillis.keySet().removeIf(member -> !Objects.equals(known.get(member), addresses.get(member)));
            known = new TreeMap<>(addresses);
            roster.name(addresses.keySet());
            reviewGreetings(true);
        }

        private void keepConnected() {
            if (!isRunning) {
                return;
            }
            for (Connection connection : List.copyOf(connections.values())) {
                Port other = connection.other;
                if (!reaches(other) && !other.reaches(this)) {
                    disconnect(other.self);
                }
            }
            reviewGreetings(false);
            known.forEach((member, address) -> {
                if (mayCall(member) && isOpen(self, member) && isOpen(member, self)) {
                    listening(member, address).ifPresentOrElse(this::call, () -> callWithoutHost(member, address));
                }
            });
            in(CHECK_MILLIS, this::keepConnected);
        }

        private boolean mayCall(long member) {
            return member != self
                    && !connections.containsKey(member)
                    && millis >= nextCallMillis.getOrDefault(member, 0L);
        }

        private void callWithoutHost(long member, String address) {
            String target = deployment.resolve(address);
            CallListener calls = callListeners.get(target);
            if (calls != null && hasRoute(place, target)) {
                nextCallMillis.put(member, millis + RETRY_MILLIS);
                calls.calledBy(cluster, self);
            }
        }

        private boolean reaches(Port other) {
            return isRunning && other.isRunning && isOpen(self, other.self) && hasRoute(place, other.place);
        }

        /** Returns the transport at an address, if it has the expected ids. */
        private Optional<Port> listening(long member, @Nullable String address) {
            return portsOf(member).stream()
                    .filter(other -> finds(other, address) && reaches(other))
                    .findFirst();
        }

        private boolean finds(Port other, @Nullable String address) {
            return address != null && other.cluster == cluster && other.place.equals(deployment.resolve(address));
        }

        /** Returns the process that gets the messages for a member. A connection that can be opened takes no time. */
        private Optional<Port> connected(long member) {
            for (Port other : portsOf(member)) {
                if (!isChecking && !connections.containsKey(member) && reaches(other)) {
                    call(other);
                    other.call(this);
                }
            }
            return Optional.ofNullable(connections.get(member))
                    .map(open -> open.other)
                    .filter(this::reaches);
        }

        private void call(Port other) {
            if (!mayCall(other.self)
                    || !finds(other, known.get(other.self))
                    || (other.roster.removed().contains(self)
                            && !other.handler().admits(self))) {
                return;
            }
            byte[] own = greeting();
            byte[] answer = other.greeting();
            if (!other.accepts(self, own, true) || !accepts(other.self, answer, false)) {
                nextCallMillis.put(other.self, millis + RETRY_MILLIS);
                return;
            }
            Connection older = other.connections.get(self);
            if (older != null) {
                older.other.nextCallMillis.put(other.self, millis + dice.between(1, RETRY_MILLIS));
                other.disconnect(self);
            }
            use(other, answer, false);
            other.use(this, own, true);
        }

        private void use(Port other, byte[] first, boolean isIncoming) {
            GreetingExchange greetings = greets
                    ? new GreetingExchange(handler(), other.self, first, isIncoming, own -> greet(other, own))
                    : null;
            Connection connection = new Connection(other, greetings);
            connections.put(other.self, connection);
            senders.put(other.self, connection);
        }

        private byte[] greeting() {
            return greets ? handler().greeting() : new byte[0];
        }

        private boolean accepts(long member, byte[] greeting, boolean isIncoming) {
            return !greets || passes(() -> handler().checkGreeting(member, greeting, isIncoming));
        }

        private boolean passes(Check check) {
            isChecking = true;
            try {
                check.run();
                return true;
            } catch (IOException refused) {
                return false;
            } finally {
                isChecking = false;
            }
        }

        /** Checks the connected processes again, and sends them the own greeting if that is new. */
        private void reviewGreetings(boolean hasNewMembers) {
            if (!greets || connections.isEmpty()) {
                return;
            }
            byte[] own = greeting();
            for (Connection connection : List.copyOf(connections.values())) {
                if (!passes(() -> requireNonNull(connection.greetings).review(own, hasNewMembers))) {
                    refuse(connection.other.self);
                }
            }
        }

        private boolean greet(Port other, byte[] own) {
            if (!reaches(other)) {
                return false;
            }
            Connection otherEnd = requireNonNull(other.connections.get(self));
            in(lastArrival.merge(other.self, millis + 1, Math::max) - millis, () -> other.hear(otherEnd, own));
            return true;
        }

        private void hear(Connection connection, byte[] greeting) {
            long member = connection.other.self;
            if (connection.equals(connections.get(member))
                    && !passes(() -> requireNonNull(connection.greetings).received(greeting))) {
                refuse(member);
            }
        }

        private void refuse(long member) {
            disconnect(member);
            senders.remove(member);
        }

        private void disconnect(long member) {
            Connection connection = connections.remove(member);
            if (connection != null) {
                connection.other.connections.remove(self);
            }
        }

        @Override
        public boolean isReachable(long member) {
            return isOpen(member, self) && connected(member).isPresent();
        }

        @Override
        public CompletableFuture<Boolean> probe(long member, String at) {
            CompletableFuture<Boolean> answers = new CompletableFuture<>();
            in(
                    dice.between(1, 50),
                    () -> answers.complete(listening(member, at)
                            .filter(other -> other.reaches(this) && accepts(member, other.greeting(), false))
                            .isPresent()));
            return answers;
        }

        private void carry(Message message, int bytes, Consumer<Port> arrival) {
            carry(message.to(), bytes, arrival, at -> listener.sent(message, at));
        }

        private void carry(long member, int bytes, Consumer<Port> arrival) {
            carry(member, bytes, arrival, at -> {});
        }

        /** Keeps the order of what it does not lose. */
        private void carry(long member, int bytes, Consumer<Port> arrival, LongConsumer onItsWay) {
            Line line = lines.get(new Link(self, member));
            Optional<Port> receiver = connected(member).filter(any -> line == null || !line.isFull(millis));
            if (receiver.isPresent()) {
                reported.remove(member);
            } else if (known.containsKey(member) && reported.add(member)) {
                in(0, () -> handler().unreachable(member));
            }
            receiver.filter(other -> !dice.chance(lossPermille)).ifPresent(other -> {
                long through = line == null ? millis : pass(line, bytes, other);
                long at = lastArrival.merge(member, through + dice.between(1, lossPermille == 0 ? 10 : 200), Math::max);
                onItsWay.accept(at);
                in(at - millis, () -> {
                    Connection read = other.senders.get(self);
                    if (other.isRunning && read != null && read.other == this) {
                        arrival.accept(other);
                    }
                });
            });
        }

        /**
         * Returns when the last byte of a frame is through a line. Until then, the receiver is notified of its parts.
         */
        private long pass(Line line, int bytes, Port receiver) {
            long first = line.freeAt(millis) + line.delayMillis;
            line.add(bytes, millis);
            long last = line.freeAt(millis) + line.delayMillis;
            for (long at = first + PART_MILLIS; at < last; at += PART_MILLIS) {
                Duration soFar = Duration.ofMillis(at - first);
                in(
                        at - millis,
                        () -> Optional.of(receiver)
                                .filter(this::reaches)
                                .ifPresent(other -> other.handler().receiving(self, soFar)));
            }
            return last;
        }

        private TransportHandler handler() {
            return requireNonNull(handler);
        }

        @Override
        public void send(long group, Message message) {
            beforeSend.run();
            int bytes = MessageCodec.encodedBytes(message);
            if (bytes <= maxMessageBytes && !isDropped.test(message)) {
                carry(message, bytes, other -> other.deliver(self, group, message));
            }
        }

        private void deliver(long sender, long group, Message message) {
            GreetingExchange greetings = requireNonNull(senders.get(sender)).greetings;
            if (greetings == null) {
                handler().received(group, message);
            } else {
                handler().received(group, message, greetings.heard());
            }
        }

        @Override
        public CompletableFuture<ProposalResult> propose(
                long group, long member, byte[] data, Duration timeout, Predicate<byte[]> isLeader) {
            if (!greets) {
                return Transport.super.propose(group, member, data, timeout, isLeader);
            }
            Connection connection = connections.get(member);
            return connection != null
                            && isLeader.test(
                                    requireNonNull(connection.greetings).heard())
                    ? propose(group, member, data, timeout)
                    : CompletableFuture.completedFuture(new ProposalResult(ProposalResult.Outcome.NOT_LEADER, 0, 0, 0));
        }

        @Override
        public CompletableFuture<ProposalResult> propose(long group, long member, byte[] data, Duration timeout) {
            beforeSend.run();
            CompletableFuture<ProposalResult> answer = new CompletableFuture<>();
            in(timeout.toMillis(), () -> answer.completeExceptionally(new TimeoutException()));
            carry(member, data.length, other -> {
                var _ = other.handler()
                        .propose(group, data, timeout)
                        .thenAccept(result -> other.carry(self, RESULT_BYTES, back -> answer.complete(result)));
            });
            return answer;
        }

        @Override
        public void sendSnapshot(long group, Message message, FileChannel file) {
            beforeSend.run();
            ByteBuffer bytes;
            try (file) {
                bytes = ByteBuffer.wrap(Channels.newInputStream(file).readAllBytes());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            sendParts(group, message, bytes, lines.containsKey(new Link(self, message.to())) ? bytes.remaining() : 0);
        }

        /* A snapshot has its own connection, so it shares a line with the messages part by part. */
        private void sendParts(long group, Message message, ByteBuffer bytes, int left) {
            Line line = lines.get(new Link(self, message.to()));
            if (line != null && left > 0 && connected(message.to()).isPresent()) {
                line.add(Math.min(left, SNAPSHOT_PART_BYTES), millis);
                in(line.freeAt(millis) - millis, () -> sendParts(group, message, bytes, left - SNAPSHOT_PART_BYTES));
                return;
            }
            snapshots.accept(message, group);
            boolean[] arrived = {false};
            carry(message, 0, connected -> {
                Port other = listening(message.to(), known.get(message.to())).orElse(connected);
                if (other.accepts(self, greeting(), true) && accepts(other.self, other.greeting(), false)) {
                    other.whileTurning.accept(() -> arrived[0] = other.receive(group, message, bytes));
                }
            });
            long queued = line == null ? 0 : line.freeAt(millis) - millis + 2 * line.delayMillis;
            in(queued + 300, () -> handler().snapshotSent(group, message.to(), arrived[0]));
        }

        private boolean receive(long group, Message message, ByteBuffer bytes) {
            try {
                SnapshotSink sink = handler().receiveSnapshot(group, message, bytes.remaining());
                try {
                    sink.write(bytes);
                } catch (IOException e) {
                    sink.abort();
                    throw e;
                }
                sink.finish();
                return true;
            } catch (IOException | RuntimeException e) {
                return false;
            }
        }

        @Override
        public void close() {
            if (isRunning) {
                ports.keySet().stream().filter(other -> other != self).forEach(other -> closed(this, other));
            }
            vanish();
        }

        /** Ends the transport without a word, as a machine that loses its power. */
        public void vanish() {
            if (isRunning) {
                isRunning = false;
                portsOf(self).remove(this);
                List.copyOf(connections.keySet()).forEach(this::disconnect);
            }
        }
    }
}
