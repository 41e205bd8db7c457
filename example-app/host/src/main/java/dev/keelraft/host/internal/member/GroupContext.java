package dev.keelraft.host.internal.member;

import dev.keelraft.RawNode;
import dev.keelraft.host.Transport;
import dev.keelraft.host.internal.disk.DiskSpace;
import dev.keelraft.host.internal.disk.KnownGroups;
import dev.keelraft.host.internal.protocol.Report;
import dev.keelraft.host.internal.state.AppliedState;
import dev.keelraft.wal.WalStorage;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Optional;

/** What all parts of one group work with: its kernel, its log, its applied state, its thread and its host. */
public final class GroupContext {
    /** The {@link #refusal} of a member that {@link #differs}. */
    public static final String DIFFERS = "the state of this member differs from that of the majority";

    private static final Logger LOG = System.getLogger(GroupContext.class.getName());

    private final long group;
    private final long incarnation;
    private final HostParts host;
    private final Scheduler scheduler;
    private final LoopParts loop;
    private final WalStorage storage;
    private final AppliedState applied;
    private RawNode node;
    private volatile boolean canBeClaimed;
    private volatile String joinObstacle = "";

    public GroupContext(
            long group,
            long incarnation,
            HostParts host,
            LoopParts loop,
            Scheduler scheduler,
            RawNode node,
            WalStorage storage,
            AppliedState applied) {
        this.group = group;
        this.incarnation = incarnation;
        this.host = host;
        this.scheduler = scheduler;
        this.loop = loop;
        this.node = node;
        this.storage = storage;
        this.applied = applied;
    }

    /** Returns the id of the group. */
    public long group() {
        return group;
    }

    /** Returns the id of this member. */
    public long member() {
        return host.member();
    }

    /** Returns what identifies the data of this member; 0 if the group does not use incarnations. */
    public long incarnation() {
        return incarnation;
    }

    public HostParts host() {
        return host;
    }

    public Transport transport() {
        return host.transport();
    }

    public Timing timing() {
        return host.timing();
    }

    public Scheduler scheduler() {
        return scheduler;
    }

    public DiskSpace disk() {
        return loop.disk();
    }

    public LoopParts loop() {
        return loop;
    }

    public WalStorage storage() {
        return storage;
    }

    public AppliedState applied() {
        return applied;
    }

    /**
     * Returns <b>whether the state here can be trusted</b>: it is present, and no majority has contradicted it. A
     * member without such a state serves no client, and gives its state to no other member. Its log is sound, so it
     * still votes, and leads only to pass on its entries.
     */
    public boolean isTrusted() {
        return condition() == Report.Condition.SOUND;
    }

    /** Returns why the state is not {@linkplain #isTrusted trusted}, or {@code SOUND}. Any thread. */
    public Report.Condition condition() {
        if (differs()) {
            return Report.Condition.DIFFERS;
        }
        return applied.state().isPresent() ? Report.Condition.SOUND : Report.Condition.NO_STATE;
    }

    /** See {@link KnownGroups#differs}. Any thread. */
    public boolean differs() {
        return host.known().differs(group);
    }

    /** Notes that this member has bootstrapped the group alone, so that {@link Claims} apply to it. */
    public void allowClaims() {
        canBeClaimed = true;
    }

    /** Returns whether an older group claims this sole founder. Any thread. */
    public boolean isClaimed() {
        return canBeClaimed && host.greetings().claims().exist();
    }

    /** Returns why the state here must not answer clients; empty if it may. Any thread. */
    public Optional<String> refusal() {
        if (differs()) {
            return Optional.of(DIFFERS);
        }
        if (applied.objection().isPresent()) {
            return applied.objection();
        }
        if (host.greetings().isCopy()) {
            return Optional.of(
                    "this process runs on a copy of another process's directory, and takes no part: stop it");
        }
        return canBeClaimed ? host.greetings().claims().reason() : Optional.empty();
    }

    /** Returns why the group does not add this node; empty if no reason is known. Any thread. */
    public String joinObstacle() {
        return joinObstacle;
    }

    public void joinObstacle(String reason) {
        joinObstacle = reason;
    }

    /** Returns the kernel. Do not keep it: see {@link #found}. */
    public RawNode node() {
        return node;
    }

    /** Replaces the kernel by that of a founder. Only before the first one has handed anything out. */
    public void found(RawNode founder) {
        node = founder;
    }

    /** Logs a line about the group. */
    public void log(Level level, String text) {
        LOG.log(level, () -> "group " + group + ": " + text);
    }
}
