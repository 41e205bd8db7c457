package dev.keelraft.example.etcd;

import dev.keelraft.example.etcd.wire.Member;
import dev.keelraft.example.kv.KeyValueState;
import dev.keelraft.example.kv.wire.Command;
import dev.keelraft.example.kv.wire.MemberAttributes;
import dev.keelraft.example.kv.wire.Registration;
import dev.keelraft.example.kv.wire.Result;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/** A group of one member that applies each command at once, without Raft. */
public final class DirectBackend implements KeyValueBackend {
    static final long CLUSTER = 0xc105_7e50_0000_0001L;
    static final long MEMBER = 0x8e9e_05c5_2164_694dL;

    static final long QUOTA_BYTES = 1 << 30;

    static final long CLIENT_BYTES = 16 << 20;
    private static final long SESSION = 1;

    private final List<Deadline> linearizableReads = new ArrayList<>();
    private final History history = new History();
    private final AtomicLong nanos = new AtomicLong();
    private final LeaseClock leaseClock = new LeaseClock(nanos::get);
    private volatile List<OtherMember> others = List.of();
    private volatile boolean isDiskFull;
    private KeyValueState state = KeyValueState.EMPTY;
    private long index;
    private long sequence;
    private long leader = MEMBER;
    private long term = 3;
    private volatile Runnable afterPublishing = () -> {};

    /** Creates a group without keys. */
    public DirectBackend() {
        history.listen((from, to) -> afterPublishing.run());
        register("http://127.0.0.1:2379");
    }

    /** Registers the URL at which clients reach the member. */
    void register(String clientUrl) {
        var _ = apply(Command.newBuilder()
                .setRegister(Registration.newBuilder()
                        .setMember(MemberAttributes.newBuilder()
                                .setId(MEMBER)
                                .setName("n1")
                                .setVersion(KeyValueState.VERSION)
                                .addPeerUrls("http://127.0.0.1:2380")
                                .addClientUrls(clientUrl))));
    }

    private Result apply(Command.Builder command) {
        Result result = applyOnly(command);
        history.publish(currentState().revision());
        return result;
    }

    private synchronized Result applyOnly(Command.Builder command) {
        sequence++;
        Command whole = command.setSession(SESSION)
                .setSequence(sequence)
                .setAcknowledgedBelow(sequence)
                .build();
        KeyValueState.Applied applied = state.apply(whole, ++index);
        leaseClock.applied(whole, state, applied.state());
        history.add(state.revision(), applied.changes());
        state = applied.state();
        return applied.result();
    }

    @Override
    public CompletableFuture<Result> write(Command.Builder command, Deadline deadline) {
        return CompletableFuture.completedFuture(apply(command));
    }

    @Override
    public synchronized CompletableFuture<KeyValueState> linearizableState(Deadline deadline) {
        linearizableReads.add(deadline);
        return CompletableFuture.completedFuture(state);
    }

    @Override
    public synchronized KeyValueState currentState() {
        return state;
    }

    @Override
    public History history() {
        return history;
    }

    @Override
    public LeaseClock leaseClock() {
        return leaseClock;
    }

    /** Lets time pass for the leases. */
    void pass(Duration time) {
        nanos.addAndGet(time.toNanos());
    }

    @Override
    public CompletableFuture<List<OtherMember>> others() {
        return CompletableFuture.completedFuture(others);
    }

    /** Sets what the other members say, and whether the own disk is full. */
    public void say(List<OtherMember> ofOthers, boolean isOwnDiskFull) {
        others = ofOthers;
        isDiskFull = isOwnDiskFull;
    }

    @Override
    public long clientBytes() {
        return CLIENT_BYTES;
    }

    @Override
    public long quotaBytes() {
        return QUOTA_BYTES;
    }

    @Override
    public synchronized ServerStatus status() {
        return new ServerStatus(CLUSTER, MEMBER, term, leader, index, index, false, isDiskFull);
    }

    @Override
    public List<Member> members(KeyValueState of) {
        List<Member> members = new ArrayList<>();
        for (MemberAttributes attributes : of.members()) {
            members.add(Member.newBuilder()
                    .setID(attributes.getId())
                    .setName(attributes.getName())
                    .addAllPeerURLs(attributes.getPeerUrlsList())
                    .addAllClientURLs(attributes.getClientUrlsList())
                    .build());
        }
        return members;
    }

    /** Does something each time that changes can be read, but the watches have not heard of them yet. */
    void afterPublishing(Runnable action) {
        afterPublishing = action;
    }

    /** From now on the member knows no leader. */
    public synchronized void loseLeader() {
        leader = 0;
    }

    /** The member is elected again. */
    synchronized void nextTerm() {
        term++;
    }

    /** Registers another member without a version, as a stored command of version 1 does. */
    void registerOldMember(String name) {
        var _ = apply(Command.newBuilder()
                .setRegister(Registration.newBuilder()
                        .setMember(MemberAttributes.newBuilder().setId(2).setName(name))));
    }

    /** Returns how many commands were applied, registrations included. */
    synchronized long commands() {
        return index;
    }

    /** Returns the deadlines of the linearizable reads. */
    synchronized List<Deadline> linearizableReads() {
        return List.copyOf(linearizableReads);
    }
}
