package dev.keelraft.host.internal.state;

import dev.keelraft.host.Application;
import dev.keelraft.host.CommandName;
import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.RequestFailedException;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.internal.disk.SnapshotFiles;
import dev.keelraft.host.internal.protocol.DigestProbe;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.Snapshot;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * The replicated state of one group on this member: a {@link HeapState}, a {@link DiskState} or an
 * {@link ApplicationState}. The layers above tell it what to do, and never ask which kind it is. The defaults are those
 * of a state that is only in memory.
 *
 * <p>A leader's snapshot replaces the whole object. It belongs to one thread at a time (see {@link AppliedState#lend}),
 * except for the methods that say otherwise.
 */
public interface ReplicatedState {
    /** Up to this format, a member writes what it needs without asking the others. */
    int UNGATED_FORMAT = 3;

    /** The format from which snapshots and stores have the {@link MemberHistory}. */
    int HISTORY_FORMAT = 6;

    /** The format that only changes the rules of keel-sqlite. */
    int SQL_FORMAT = 7;

    /** The format from which a group of keel-sqlite has its {@link SqlFacts}. */
    int FACTS_FORMAT = 8;

    /** The two ways in which a member can send the state. */
    interface Sender {
        /** Sends the snapshot that the log refers to. */
        void sendStored(Message message);

        /** Writes a snapshot of the present state, and sends that. */
        void sendOnDemand(long member);
    }

    /** A query of the user, which gets the {@link #view} and the index of its last command. */
    interface Query<T> {
        T run(Object view, long index);
    }

    // Commands

    /** Returns whether {@link #execute} can decode some data. Any thread. */
    boolean isCommand(byte[] data);

    /** Encodes the command that opens the session of this process: see {@link Application#encodeRegistration}. */
    byte[] encodeRegistration(CommandName name, long appliedIndex);

    /** See {@link Application#encodeAcknowledgements}. */
    default List<byte[]> encodeAcknowledgements(int recent) {
        return List.of();
    }

    /** Returns how many commands an entry has that has any. Any thread. */
    default int commandsIn(Entry entry) {
        return 1;
    }

    /** Comes before the first command of each entry. What this throws is no fault of a command. */
    default void prepare(Entry entry) {}

    /**
     * Executes the next command of an entry, unless a copy of it was executed before. Until the last command of the
     * entry, nothing else may use the state.
     *
     * @throws Overrun if the command has no result yet. The next call, after {@link #settle}, repeats it
     */
    Execution execute(Entry entry);

    /** See {@link StoreHooks#settle}. */
    default void settle(Overrun overrun, boolean isRefused) {
        throw new UnsupportedOperationException();
    }

    /** Returns why this member must not execute an entry with commands, nor any later one; empty if it may. */
    default Optional<String> objectionTo(Entry entry) {
        return Optional.empty();
    }

    /** Commits, and is then no longer {@linkplain #isPresent present}. The next start finds the state as it is now. */
    default void giveUp() {
        throw new UnsupportedOperationException();
    }

    /**
     * Returns by how much the index of the last command is above that of its entry. Each command of a {@link Batch}
     * after the first adds one.
     */
    default long extraIndexes() {
        return 0;
    }

    /** Notes that an entry of any kind is applied. */
    default void applied(Entry entry, ConfState members) {}

    /** Returns what the queries of the user get. Any thread may call this. */
    Object view();

    /** Runs a query on the last commit of a state with {@link #hooks}, concurrently with commands. Any thread. */
    default <T> T query(Query<T> query, BooleanSupplier isOver) throws RequestFailedException {
        throw new UnsupportedOperationException();
    }

    /** Returns the highest format that this state has a use for. */
    default int newestFormat() {
        return HISTORY_FORMAT;
    }

    /** Returns whether entries should have a time. Any thread. */
    default boolean needsTime() {
        return false;
    }

    /** Returns whether queries must wait, because this object has yet to be told the group's time. Any thread. */
    default boolean lacksTime() {
        return false;
    }

    /** Any thread. */
    default SqlFacts facts() {
        return SqlFacts.NONE;
    }

    /** See {@link StoreHooks#engine}; 0 without keel-sqlite. Any thread. */
    default long ownEngine() {
        return 0;
    }

    /** Says how the engine of this member differs from that in the {@link #facts}; empty if it does not. Any thread. */
    default Optional<String> engineMismatch() {
        return Optional.empty();
    }

    /** Any thread. */
    default Optional<StoreHooks> hooks() {
        return Optional.empty();
    }

    /** Returns the result of the last such entry that this object has executed. Any thread. */
    default PlannedRise.Result lastRise() {
        return PlannedRise.Result.NONE;
    }

    // What the host replicates in addition to the user's data

    Map<Long, MemberInfo> members();

    /** Stores the address of a member, or without one removes the member. */
    void setMember(long member, Optional<String> address);

    /** Notes that a change adds a member that the group did not have. */
    default void added(long member) {}

    /** Returns the history that this state keeps. */
    default MemberHistory history() {
        return MemberHistory.NONE;
    }

    /** Keeps a history for the next commit or snapshot, if this kind of state can. */
    default void setHistory(MemberHistory history) {}

    /** See {@link Application#hasTakenPart}. */
    default boolean hasTakenPart(long member) {
        return false;
    }

    /** Returns how many sessions of clients are open. */
    default int sessions() {
        return 0;
    }

    /** Returns whether a {@link DigestProbe} gets a digest. */
    default boolean hasDigest() {
        return false;
    }

    /** Returns the version of the group's state machine. */
    default int version() {
        return HostData.FIRST_VERSION;
    }

    /** Returns the highest version that the code of this member knows. */
    default int highestVersion() {
        return HostData.FIRST_VERSION;
    }

    /** Returns the highest format of entries that the members may write. */
    default int format() {
        return UNGATED_FORMAT;
    }

    /** Returns whether the format of this kind of state can rise at all. */
    default boolean hasFormats() {
        return false;
    }

    /** Returns what tells the history of this state from others. */
    default Lineage lineage() {
        return Lineage.NONE;
    }

    // Durability

    /** Makes the commands so far visible to queries and snapshots. A failure ends the group on this member. */
    default void commit() {}

    /** Returns whether {@link #commit} has nothing to do. */
    default boolean isCommitted() {
        return true;
    }

    /** Returns false if this member has lost the state. It can then neither execute commands nor serve queries. */
    default boolean isPresent() {
        return true;
    }

    /** Returns a writer of the whole state as it is now. */
    SnapshotWriter snapshot(SnapshotPoint point);

    /** Returns whether the log may get a {@link #checkpoint} of the present state. */
    default boolean allowsCheckpoint() {
        return true;
    }

    /** Returns a writer of the file with which the log can release its entries up to the present state. */
    default SnapshotWriter checkpoint(SnapshotPoint point) {
        return snapshot(point);
    }

    /** Returns what an operator calls that file. */
    default String checkpointName() {
        return "snapshot";
    }

    /** Notes that the log refers to a checkpoint of this object. */
    default void checkpointed() {}

    // From one member to another

    /** Sends the state for a message of the type {@code INSTALL_SNAPSHOT}. */
    default void send(Message message, Sender sender) {
        sender.sendStored(message);
    }

    /** Reads a snapshot into a new object of the same group. Any thread. */
    ReplicatedState read(InputStream snapshot, SnapshotPoint point) throws IOException;

    /** Returns what the log gets for an object that was just {@linkplain #read read}; empty for the snapshot itself. */
    default Optional<SnapshotWriter> firstCheckpoint(SnapshotPoint point) {
        return Optional.empty();
    }

    /** Notes that this object takes the place of another one, at a leader's snapshot. */
    default void replaces(ReplicatedState old, Snapshot snapshot) {}

    /** Frees an object that no start can need. Any thread. */
    default void discard() {}

    /** Ends all objects of the group. Returns what completes when no thread uses them any more. */
    default CompletableFuture<?> close() {
        return CompletableFuture.completedFuture(true);
    }

    /**
     * Returns an equal state whose changes no start will find: this object if it is only in memory, otherwise a copy.
     * The caller must {@link #discard} the result.
     */
    default ReplicatedState disposable(SnapshotPoint point, SnapshotFiles files) throws IOException {
        return this;
    }

    /** Returns what opens this state again from the files, after its group has ended. */
    default StateSource source() {
        throw new UnsupportedOperationException("an Application has backups of its own");
    }
}
