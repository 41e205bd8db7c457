package dev.keelraft.host.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.Applied;
import dev.keelraft.MemoryStorage;
import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.host.GroupMember;
import dev.keelraft.host.fixtures.NoTransport;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.internal.disk.DiskSpace;
import dev.keelraft.host.internal.member.GroupContext;
import dev.keelraft.host.internal.member.GroupView;
import dev.keelraft.host.internal.member.HostParts;
import dev.keelraft.host.internal.member.LoopParts;
import dev.keelraft.host.internal.member.Scheduler;
import dev.keelraft.host.internal.member.Timing;
import dev.keelraft.host.internal.protocol.Report;
import dev.keelraft.host.internal.state.AppliedState;
import dev.keelraft.host.internal.state.ReplicatedState;
import dev.keelraft.host.internal.state.StateSource;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Message;
import dev.keelraft.model.NodeId;
import dev.keelraft.model.RaftRole;
import dev.keelraft.model.Snapshot;
import dev.keelraft.model.SoftState;
import dev.keelraft.wal.MemoryLogDisk;
import dev.keelraft.wal.WalIdentity;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;

/** A group without its driver, for tests of one part. The test is the network, the clock and the loop thread. */
final class GroupParts implements Scheduler, NoTransport {
    static final long SELF = SingleMember.ID;
    static final long TERM = 2;
    static final long APPLIED = 10;
    static final long TICK = 100;
    static final long ELECTION = 10 * TICK;

    private record Timer(long nanos, Runnable task) {}

    final List<Message> sent = new ArrayList<>();
    final List<FileChannel> files = new ArrayList<>();
    final Set<Long> unreachable = new HashSet<>();
    final SingleMember member;
    final GroupContext context;
    final GroupView view;
    final Reports reports;

    boolean hasManyGroups;

    private final MemoryLogDisk disk = new MemoryLogDisk(new WalIdentity(SingleMember.CLUSTER, SELF), new Random(1));
    private final List<Timer> timers = new ArrayList<>();
    private long now;

    /** Creates one of the voters 7, 8 and 9. */
    GroupParts(Path directory) {
        this(directory, 0, false, SingleMember.emptyStore());
    }

    GroupParts(Path directory, int priority, boolean holdsFormatsBack, ReplicatedState state) {
        Timing timing = new Timing(TICK, (int) (ELECTION / TICK), 1_000_000, 1_000_000);
        member = new SingleMember(disk, directory, new Random(1));
        GroupContext other = member.group().context();
        HostParts shared = other.host();
        HostParts host = new HostParts(
                shared.cluster(),
                SELF,
                this,
                timing,
                () -> now,
                shared.random(),
                shared.addresses(),
                shared.moved(),
                shared.lost(),
                shared.known(),
                shared.greetings(),
                shared.log(),
                shared.files(),
                shared.newGroups(),
                shared.snapshotLogBytes(),
                Runnable::run,
                Runnable::run,
                Runnable::run,
                Runnable::run,
                shared.comparisonNanos(),
                shared.maxEntryBytes(),
                holdsFormatsBack,
                false,
                Duration.ZERO,
                priority,
                new AtomicBoolean(),
                new AtomicBoolean());
        AppliedState applied =
                new AppliedState(SingleMember.CLUSTER, SingleMember.GROUP, new StateSource.First(state, Snapshot.NONE));
        LoopParts loop = new LoopParts(other.loop().inbox(), other.loop().disk(), () -> hasManyGroups ? 2 : 1, 2);
        context = new GroupContext(SingleMember.GROUP, 0, host, loop, this, other.node(), other.storage(), applied);
        view = new GroupView(context);
        reports = new Reports(context, view);
        configure(ConfState.of(List.of(SELF, 8L, 9L)));
    }

    /** Gives the group other members, and a kernel that follows no leader. */
    void configure(ConfState members) {
        context.applied().reconfigure(Entry.normal(TERM, APPLIED, new byte[0]), members, Optional.empty());
        view.members(
                members.voters().stream()
                        .map(id -> new GroupMember(id, "", true))
                        .toList(),
                List.of());
        MemoryStorage log = new MemoryStorage(context.applied().place());
        log.setHardState(new HardState(TERM, NodeId.NONE, APPLIED));
        context.found(
                RawNode.restart(RaftConfig.builder(SELF, new Random(1)).build(), log, new Applied(APPLIED, members)));
    }

    /** Takes all Readys of the kernel, and drops their messages. */
    void handleReadys() {
        while (context.node().hasReady()) {
            context.node().advance(context.node().ready());
        }
    }

    /** Tells the view who leads. */
    void follow(long leader) {
        view.follow(new HardState(TERM, NodeId.NONE, APPLIED));
        view.follow(new SoftState(leader, leader == SELF ? RaftRole.LEADER : RaftRole.FOLLOWER));
    }

    void apply(byte[] data) {
        context.applied().replay(Entry.normal(TERM, context.applied().index() + 1, data));
    }

    /** Lets a sound member report. */
    void report(long from, long appliedIndex, int format) {
        reports.heard(new Report(
                from, SELF, Report.Condition.SOUND, appliedIndex, 1, format, false, 0, false, List.of(), 0, 0, 0));
    }

    /** Lets too many Readys wait for a full disk. */
    void standStill() {
        disk.fill();
        var _ = member.write("large", 1 << 19);
        for (int i = 0; i < 20; i++) {
            member.tick();
        }
        Ready ready = context.node().ready();
        for (int i = 0; i < DiskSpace.MAX_READYS_OUT; i++) {
            context.disk().handedOut(ready);
        }
        assertThat(context.disk().standsStill()).isTrue();
    }

    /** Returns how many messages have left since the last call. */
    int takeSent() {
        int count = sent.size();
        sent.clear();
        return count;
    }

    /** Lets time pass, and runs the tasks that become due. */
    void pass(long nanos) {
        long end = now + nanos;
        while (!timers.isEmpty() && timers.get(0).nanos <= end) {
            Timer timer = timers.remove(0);
            now = timer.nanos;
            timer.task.run();
        }
        now = end;
    }

    @Override
    public void send(long group, Message message) {
        sent.add(message);
    }

    @Override
    public void sendSnapshot(long group, Message message, FileChannel file) {
        files.add(file);
    }

    @Override
    public boolean isReachable(long id) {
        return id != SELF && !unreachable.contains(id);
    }

    @Override
    public void runAfter(long nanos, Runnable task) {
        timers.add(new Timer(now + nanos, task));
        timers.sort(Comparator.comparingLong(Timer::nanos));
    }

    @Override
    public void runLater(Runnable task) {
        runAfter(0, task);
    }

    @Override
    public void run(Runnable task) {
        task.run();
    }

    @Override
    public void guard(Runnable task) {
        task.run();
    }

    @Override
    public void fail(Throwable thrown) {
        throw new AssertionError(thrown);
    }

    @Override
    public boolean isDue() {
        return false;
    }

    @Override
    public void requestTurn() {}

    @Override
    public void served() {}

    @Override
    public void noLongerLeads() {}
}
