package dev.keelraft.host.internal.state;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import dev.keelraft.host.CommandName;
import dev.keelraft.host.DigestingStateMachine;
import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.Outcome;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.StateMachine;
import dev.keelraft.host.TimedStateMachine;
import dev.keelraft.host.VersionedStateMachine;
import dev.keelraft.host.internal.protocol.DigestProbe;
import dev.keelraft.host.internal.protocol.Report;
import dev.keelraft.model.Entry;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A {@link StateMachine} of the user, and the {@link HostData} next to it: the sessions, by which each command is
 * executed once, the members, and the version. {@link Proposal} has the bytes of its entries, and
 * {@link SnapshotFormat} those of its snapshots.
 */
public abstract sealed class MachineState implements ReplicatedState permits HeapState, DiskState {
    private static final Logger LOG = System.getLogger(MachineState.class.getName());
    private static final byte[] NO_RESULT = {};

    final StateMachine machine;
    final Self self;
    final CommandTime time;
    private final @Nullable StoreHooks hooks;
    private final List<StoreHooks> wrapped;
    private final SessionTable sessions;
    private final SessionTable clients;
    private final Map<Long, MemberInfo> members;
    private final int highestVersion;
    private int version;
    private int format;
    private long extraIndexes;
    private MemberHistory history;
    private volatile SqlFacts facts;
    private volatile PlannedRise.Result lastRise = PlannedRise.Result.NONE;

    /** Null unless some commands of a batch are executed, and others are not. */
    private Batch.@Nullable Reader batch;

    /** Repeats the command that has thrown an {@link Overrun}; otherwise null. */
    private @Nullable Supplier<Execution> again;

    /**
     * Tells the machine its version.
     *
     * @param wrapped the stores of keel-sqlite that the machine hides
     * @throws IllegalStateException if its code does not know that version
     */
    MachineState(StateMachine machine, List<StoreHooks> wrapped, HostData data, Self self) {
        this.machine = machine;
        this.self = self;
        this.sessions = data.sessions();
        this.clients = data.clients();
        this.members = data.members();
        this.highestVersion = machine instanceof VersionedStateMachine versioned
                ? Math.max(HostData.FIRST_VERSION, versioned.highestVersion())
                : HostData.FIRST_VERSION;
        this.version = known(data.version());
        this.format = knownFormat(data.format());
        this.extraIndexes = data.extraIndexes();
        this.history = data.history();
        this.facts = data.facts();
        this.hooks = StoreHooks.of(machine).orElse(null);
        this.wrapped = wrapped;
        this.time = new CommandTime(
                machine instanceof TimedStateMachine timed ? timed::useTime : hooks == null ? null : hooks::useTime,
                wrapped,
                data);
        if (hooks != null) {
            hooks.attach(true);
            hooks.useFormat(format);
        }
        tellWrappedStores();
        if (machine instanceof VersionedStateMachine versioned) {
            versioned.useVersion(version);
        }
    }

    /* Their rules for SQL must change at the same entry on all members. */
    final void tellWrappedStores() {
        wrapped.forEach(store -> store.useFormat(format));
    }

    private int known(int wanted) {
        if (wanted > highestVersion) {
            throw new IllegalStateException("the state machine of the group has version " + wanted
                    + ", and the code of this member knows only " + highestVersion + ": start it with newer code");
        }
        return wanted;
    }

    private static int knownFormat(int wanted) {
        if (wanted > Report.HIGHEST_FORMAT) {
            throw new IllegalStateException(
                    "the group has the format " + wanted + " of keel-host, and the release of this member knows only "
                            + Report.HIGHEST_FORMAT + ": start it with a newer release");
        }
        return wanted;
    }

    /** Returns the data of the host. It changes with the next command. */
    final HostData data() {
        return new HostData(sessions, clients, members, version, format, extraIndexes, history, time.last(), facts);
    }

    @Override
    public final boolean isCommand(byte[] data) {
        return Proposal.isWellFormed(TimedEntry.withoutTime(data));
    }

    @Override
    public final byte[] encodeRegistration(CommandName name, long appliedIndex) {
        return Proposal.registration(self, appliedIndex).encode(name);
    }

    @Override
    public final List<byte[]> encodeAcknowledgements(int recent) {
        return sessions.abandoned(recent).stream()
                .map(name -> Proposal.of(new byte[0]).encode(name))
                .toList();
    }

    @Override
    public final int commandsIn(Entry entry) {
        return Batch.countIn(entry.data());
    }

    /** Returns whether the next call of {@link #execute} continues a batch. */
    final boolean isInsideBatch() {
        return batch != null;
    }

    @Override
    public final Optional<String> objectionTo(Entry entry) {
        if (facts.engine() == 0) {
            return Optional.empty();
        }
        byte[] data = entry.data();
        if (data[0] == Proposal.REFUSAL) {
            long command = ByteBuffer.wrap(data).getLong(Proposal.NAME_BYTES);
            return facts.refused().contains(command)
                    ? Optional.empty()
                    : Optional.of("this member has executed command " + command + ", which the group has refused");
        }
        return Proposal.isForMachine(data[0]) ? engineMismatch() : Optional.empty();
    }

    @Override
    public Execution execute(Entry entry) {
        if (again != null) {
            Supplier<Execution> held = again;
            again = null;
            return held.get();
        }
        if (batch != null) {
            extraIndexes++;
            return executeNext(batch, entry.index());
        }
        byte[] data = TimedEntry.withoutTime(entry.data());
        long index = entry.index();
        if (!Proposal.isWellFormed(data)) {
            throw new IllegalStateException("the committed entry " + index + " holds no command");
        }
        ByteBuffer in = ByteBuffer.wrap(data);
        byte kind = in.get();
        CommandName name = new CommandName(in.getLong(), in.getLong(), in.getLong());
        if (Proposal.isForMachine(kind)) {
            time.beginEntry(entry.data());
        }
        if (kind == Proposal.PLANNED_RISE) {
            return follow(index, name, PlannedRise.decode(data));
        }
        if (kind == Proposal.ENGINE || kind == Proposal.REFUSAL) {
            facts = kind == Proposal.ENGINE ? facts.withEngine(in.getLong()) : facts;
            return new Execution(name, Outcome.Kind.NOT_EXECUTED, NO_RESULT);
        }
        if (kind == Proposal.RISE) {
            rise(in);
            return new Execution(name, Outcome.Kind.NOT_EXECUTED, NO_RESULT);
        }
        if (name.session() == 0 && DigestProbe.wantsDigests(data)) {
            return new Execution(
                    name,
                    Outcome.Kind.NOT_EXECUTED,
                    digest(DigestProbe.decode(data).orElseThrow()));
        }
        if (kind == Proposal.REGISTRATION) {
            return new Execution(name, register(name, index, in), NO_RESULT);
        }
        return kind == Proposal.BATCH
                ? executeNext(new Batch.Reader(data, name), index)
                : executeOnce(index, kind, name, in);
    }

    private Execution follow(long index, CommandName name, PlannedRise rise) {
        try {
            lastRise = new PlannedRise.Result(index, rise(rise));
        } catch (Overrun overrun) {
            again = () -> follow(index, name, rise);
            throw overrun.at(index + extraIndexes, name.session());
        }
        return new Execution(name, Outcome.Kind.NOT_EXECUTED, NO_RESULT);
    }

    @Override
    public final void settle(Overrun overrun, boolean isRefused) {
        requireNonNull(hooks).settle(isRefused);
        facts = isRefused ? facts.withRefused(overrun.command()) : facts;
    }

    private Execution executeNext(Batch.Reader commands, long index) {
        ByteBuffer in = commands.next();
        batch = commands.hasNext() ? commands : null;
        return executeOnce(index, commands.kind(), commands.name(), in);
    }

    /* The sessions of processes count in indexes of the log, and those of clients in indexes of commands. */
    private Execution executeOnce(long index, byte kind, CommandName name, ByteBuffer in) {
        SessionTable.Verdict verdict = sessions.verdict(name);
        if (!verdict.mustExecute()) {
            return new Execution(name, verdict.kind(), requireNonNullElse(verdict.result(), NO_RESULT));
        }
        if (kind == Proposal.SPLIT) {
            time.beginCommand();
            long group = in.getLong();
            Split split = group == Proposal.NO_GROUP ? Split.UNSUPPORTED : split(group, rest(in));
            sessions.executed(name, index, split.result());
            return new Execution(name.session(), name.sequence(), verdict.kind(), split.result(), split.part());
        }
        int start = in.position();
        try {
            byte[] result = execute(index + extraIndexes, kind, name, in);
            sessions.executed(name, index, result);
            return new Execution(name, verdict.kind(), result);
        } catch (Overrun overrun) {
            again = () -> executeOnce(index, kind, name, in.position(start));
            throw overrun.at(index + extraIndexes, name.session());
        }
    }

    private byte[] execute(long index, byte kind, CommandName name, ByteBuffer in) {
        return switch (kind) {
            case Proposal.NEW_CLIENT -> {
                clients.open(index);
                yield Proposal.bytesOf(index);
            }
            case Proposal.DRAWN_CLIENT -> Proposal.bytesOf(clients.draw(index, name.session(), in.getInt()));
            case Proposal.END_OF_CLIENT -> {
                clients.close(in.getLong());
                yield NO_RESULT;
            }
            case Proposal.CLIENT_COMMAND, Proposal.ONE_OF_MANY ->
                executeForClient(index, kind == Proposal.ONE_OF_MANY, in);
            default -> answerOf(index, in).clone();
        };
    }

    /* If a client has one command at a time, each number acknowledges the results of all lower ones. */
    private byte[] executeForClient(long index, boolean isOneOfMany, ByteBuffer in) {
        long client = in.getLong();
        long number = in.getLong();
        CommandName name = new CommandName(client, number, isOneOfMany ? in.getLong() : number);
        return ClientCommands.once(clients, name, isOneOfMany, index, in, () -> answerOf(index, in));
    }

    private byte[] answerOf(long index, ByteBuffer command) {
        time.beginCommand();
        return requireNonNullElse(machine.apply(index, rest(command)), NO_RESULT);
    }

    private static byte[] rest(ByteBuffer in) {
        return Arrays.copyOfRange(in.array(), in.arrayOffset() + in.position(), in.arrayOffset() + in.limit());
    }

    /** Takes a part of the state out for a new group, if this state can be split. */
    Split split(long group, byte[] what) {
        return Split.UNSUPPORTED;
    }

    /* An address that a change of the members has named is newer than the one that the member was started with. */
    private Outcome.Kind register(CommandName name, long index, ByteBuffer in) {
        Outcome.Kind outcome = sessions.register(name, in.getLong(), index);
        if (outcome == Outcome.Kind.REGISTERED) {
            long id = in.getLong();
            long incarnation = in.getLong();
            MemberInfo known = members.get(id);
            String address = known == null || known.address().isEmpty()
                    ? StandardCharsets.UTF_8.decode(in).toString()
                    : known.address();
            members.put(id, new MemberInfo(address, incarnation));
        }
        return outcome;
    }

    private void rise(ByteBuffer in) {
        int to = in.getInt();
        Set<Long> asked = new HashSet<>();
        while (in.remaining() >= Long.BYTES) {
            asked.add(in.getLong());
        }
        if (!asked.containsAll(members.keySet())) {
            return;
        }
        if (to == Proposal.OF_FORMAT && in.remaining() == Integer.BYTES) {
            format = Math.max(format, knownFormat(in.getInt()));
            if (hooks != null) {
                hooks.useFormat(format);
            }
            tellWrappedStores();
            time.useFormat(format);
        } else if (hooks == null || !hooks.hasPassedGate()) {
            migrateTo(to);
        }
    }

    private void migrateTo(int to) {
        if (known(to) > version && machine instanceof VersionedStateMachine versioned) {
            while (version < to) {
                time.beginCommand();
                versioned.migrateTo(++version);
                versioned.useVersion(version);
            }
        }
    }

    /** Returns why the migration has failed, or an empty text. Code that lacks the version survives such a failure. */
    private String rise(PlannedRise rise) {
        if (hooks == null) {
            throw new IllegalStateException(
                    "the group uses keel-sqlite, and the state machine of this member does not");
        }
        boolean isDue = hooks.hasPassedGate() ? rise.to() > version : rise.to() == version;
        if (!isDue || rise.from() != version || !rise.asked().containsAll(members.keySet())) {
            return "";
        }
        time.beginCommand();
        StoreHooks.Reached reached = hooks.follow(rise.to(), rise.plan());
        version = known(reached.version());
        ((VersionedStateMachine) machine).useVersion(version);
        return reached.failure();
    }

    /** Returns the bytes of a digest, no bytes, or a {@link LaterDigest}. */
    Object digest(DigestProbe probe) {
        return ownDigest();
    }

    /* A failure costs only this comparison: the state has not changed. */
    final byte[] ownDigest() {
        try {
            if (machine instanceof DigestingStateMachine digesting && !lacksTime()) {
                return Proposal.bytesOf(digesting.digest());
            }
        } catch (Throwable thrown) {
            LOG.log(Level.ERROR, "DigestingStateMachine.digest has failed; this member is not compared", thrown);
        }
        return NO_RESULT;
    }

    @Override
    public final Object view() {
        return machine;
    }

    @Override
    public final Map<Long, MemberInfo> members() {
        return members;
    }

    /* A removed member may have registered after its removal. If it returns, it may have another directory. */
    @Override
    public final void added(long member) {
        members.computeIfPresent(member, (id, known) -> new MemberInfo(known.address(), 0));
    }

    @Override
    public final void setMember(long member, Optional<String> address) {
        if (address.isEmpty()) {
            members.remove(member);
        } else {
            MemberInfo known = members.get(member);
            members.put(member, new MemberInfo(address.get(), known == null ? 0 : known.incarnation()));
        }
    }

    @Override
    public final MemberHistory history() {
        return history;
    }

    @Override
    public final void setHistory(MemberHistory next) {
        history = next;
    }

    @Override
    public final int sessions() {
        return clients.size();
    }

    @Override
    public final Lineage lineage() {
        return Lineage.of(sessions);
    }

    @Override
    public final boolean hasDigest() {
        return machine instanceof DigestingStateMachine || (hooks != null && hooks.hasPassedGate());
    }

    @Override
    public final int newestFormat() {
        return hooks == null && wrapped.isEmpty() ? HISTORY_FORMAT : FACTS_FORMAT;
    }

    @Override
    public final boolean needsTime() {
        return time.isNeeded();
    }

    @Override
    public final SqlFacts facts() {
        return facts;
    }

    private @Nullable StoreHooks anyStore() {
        return wrapped.isEmpty() ? hooks : wrapped.get(0);
    }

    @Override
    public final long ownEngine() {
        StoreHooks store = anyStore();
        return store == null ? 0 : store.engine();
    }

    @Override
    public final Optional<String> engineMismatch() {
        StoreHooks store = anyStore();
        long needed = facts.engine();
        return store == null || needed == 0 || needed == store.engine()
                ? Optional.empty()
                : Optional.of(
                        "this member has " + store.describe(store.engine()) + ", but the next commands need "
                                + store.describe(needed) + ". It could compute other rows, so it executes none."
                                + " Restart it with the needed driver and time zone. To change those of the group, restart a majority"
                                + " with the new ones, while one member with the needed ones runs. A sole member needs a clean stop in between");
    }

    @Override
    public final Optional<StoreHooks> hooks() {
        return Optional.ofNullable(hooks);
    }

    @Override
    public final PlannedRise.Result lastRise() {
        return lastRise;
    }

    @Override
    public final int version() {
        return version;
    }

    @Override
    public final int format() {
        return format;
    }

    @Override
    public final boolean hasFormats() {
        return true;
    }

    @Override
    public final long extraIndexes() {
        return extraIndexes;
    }

    @Override
    public final int highestVersion() {
        return highestVersion;
    }

    @Override
    public SnapshotWriter snapshot(SnapshotPoint point) {
        return SnapshotFormat.writerOf(
                data(), requireNonNull(machine.snapshot(), "StateMachine.snapshot has returned null"), point);
    }
}
