package dev.keelraft.host;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.simulator.internal.Turns;
import dev.keelraft.simulator.internal.VirtualNetwork;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testkit.SimulatedDisk;
import dev.keelraft.wal.OpenLog;
import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** Whole hosts with a {@link Diary} in virtual time, for tests that tell one story. */
final class VirtualMembers {
    static final long GROUP = 1;

    final VirtualNetwork network = new VirtualNetwork(new Dice(1), 1 << 20, (message, arrival) -> {});
    private final Dice dice = new Dice(2);
    private final UnaryOperator<HostOptions.Builder> settings;
    private final Map<Long, Member> members = new TreeMap<>();

    private record Member(SimulatedDisk disk, Turns turns, RaftHost host, RaftGroup<Diary> group) {}

    /** Starts the members 1 to 3, and waits for their leader. */
    VirtualMembers(UnaryOperator<HostOptions.Builder> settings) {
        this.settings = settings;
        LongStream.rangeClosed(1, 3).forEach(this::start);
        leader();
    }

    VirtualMembers() {
        this(UnaryOperator.identity());
    }

    static String address(long member) {
        return "member-" + member + ":1";
    }

    static Map<Long, String> upTo(long last) {
        return LongStream.rangeClosed(1, last).boxed().collect(Collectors.toMap(id -> id, VirtualMembers::address));
    }

    /** Starts a member, or starts it again. One whose id is above 3 joins. */
    RaftGroup<Diary> start(long id) {
        SimulatedDisk disk = members.containsKey(id) ? member(id).disk : OpenLog.disk(id, new Dice(dice.nextLong()));
        Turns turns = new Turns(network, () -> {});
        HostOptions options = settings.apply(HostOptions.builder())
                .turnedByHand(turns::wakeUp)
                .simulated(() -> TimeUnit.MILLISECONDS.toNanos(network.millis()), new Dice(dice.nextLong()))
                .build();
        try {
            Transport port = network.new Port(id, address(id), turns::whileTurning, () -> {});
            RaftHost host = RaftHost.over(((OpenLog) disk.open()).wal(), 0xc1, id, port, options);
            turns.of(host);
            members.put(
                    id,
                    new Member(
                            disk,
                            turns,
                            host,
                            id > 3 ? host.join(GROUP, Diary::new, upTo(id)) : host.group(GROUP, Diary::new, upTo(3))));
            return group(id);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    private Member member(long id) {
        return requireNonNull(members.get(id));
    }

    RaftGroup<Diary> group(long member) {
        return member(member).group;
    }

    RaftHost host(long member) {
        return member(member).host;
    }

    void close(long member) {
        member(member).turns.of(null);
        host(member).stop();
        host(member).close();
    }

    /** Work on a log that no host uses. */
    interface LogWork {
        String run(Wal wal) throws IOException;
    }

    /** Opens the log of a member that is closed. */
    String withLog(long member, LogWork work) {
        try (Wal wal = ((OpenLog) member(member).disk.open()).wal()) {
            return work.run(wal);
        } catch (Exception e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }

    void pause(long member, long millis) {
        member(member).turns.pause(millis);
    }

    /** Returns the member that leads the highest term, as soon as another one follows it. */
    long leader() {
        until(() -> leaderNow() != 0);
        return leaderNow();
    }

    private long leaderNow() {
        GroupStatus newest = members.values().stream()
                .filter(member -> !member.host.ended().isDone())
                .map(member -> member.group.status())
                .max(Comparator.comparingLong(GroupStatus::term))
                .orElseThrow();
        return newest.leader() != 0 && group(newest.leader()).status().leader() == newest.leader()
                ? newest.leader()
                : 0;
    }

    /** Returns a founder that does not lead. */
    long follower() {
        return leader() % 3 + 1;
    }

    void until(BooleanSupplier condition) {
        assertThat(network.runUntil(60_000, condition))
                .as("what the test waits for")
                .isTrue();
    }

    <T> T answer(CompletableFuture<T> request) {
        until(request::isDone);
        return request.join();
    }

    /** Returns what a request fails with. */
    Throwable thrown(CompletableFuture<?> request) {
        until(request::isDone);
        return requireNonNull(requireNonNull(catchThrowable(request::join), "the request has succeeded")
                .getCause());
    }

    RequestFailure failure(CompletableFuture<?> request) {
        return ((RequestFailedException) thrown(request)).failure();
    }

    /** Executes a command, and returns its index. */
    long write(long member, String line) {
        return Long.parseLong(Diary.text(answer(group(member).propose(Diary.bytes(line)))));
    }

    List<String> lines(long member) {
        return answer(group(member).read(Diary::lines));
    }
}
