package dev.keelraft.host.internal.state;

import dev.keelraft.host.Application;
import dev.keelraft.host.CommandName;
import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.Outcome;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.SplitOff;
import dev.keelraft.host.internal.protocol.Protocol;
import dev.keelraft.model.Entry;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state of an {@link Application}, which has its own formats and sessions. This class checks what the application
 * returns, and keeps the arrays of the log away from it.
 *
 * @param <S> the state
 */
public final class ApplicationState<S> implements ReplicatedState {
    private final Application<S, ?, ?> application;
    private volatile S state;

    private ApplicationState(Application<S, ?, ?> application, S state) {
        this.application = application;
        this.state = state;
    }

    /** Returns the first states of an application. */
    public static <S> StateSource sourceOf(Application<S, ?, ?> application) {
        return StateSource.ofSnapshots(
                () -> new ApplicationState<>(application, returned(application.initialState(), "initialState")),
                (in, point) -> read(application, in, point));
    }

    /** Returns a command of an application, as it is now. */
    public static <C> Command commandOf(Application<?, C, ?> application, C command) {
        C copy = returned(application.copyOf(command), "copyOf");
        return name -> checked(application, application.encode(copy, name), "encode");
    }

    private static <T> T returned(@Nullable T value, String method) {
        if (value == null) {
            throw new NullPointerException("Application." + method + " has returned null");
        }
        return value;
    }

    /* No member could apply other data, and each would stop at this entry again after a restart. */
    private static byte[] checked(Application<?, ?, ?> application, byte[] encoded, String method) {
        byte[] data = returned(encoded, method).clone();
        if (Protocol.classify(data) != null || !application.isCommand(encoded)) {
            throw new IllegalArgumentException(
                    "Application." + method + " has returned " + data.length
                            + " bytes that are not a command: they are empty, begin with 0xff, or Application.isCommand refuses them");
        }
        return data;
    }

    @Override
    public boolean isCommand(byte[] data) {
        return application.isCommand(data.clone());
    }

    @Override
    public byte[] encodeRegistration(CommandName name, long appliedIndex) {
        return checked(application, application.encodeRegistration(name, appliedIndex), "encodeRegistration");
    }

    @Override
    public List<byte[]> encodeAcknowledgements(int recent) {
        return returned(application.encodeAcknowledgements(state, recent), "encodeAcknowledgements").stream()
                .map(data -> checked(application, data, "encodeAcknowledgements"))
                .toList();
    }

    @Override
    public Execution execute(Entry entry) {
        Outcome<S, ?> outcome =
                returned(application.apply(state, entry.index(), entry.data().clone()), "apply");
        state = outcome.state();
        SplitOff<S> part = outcome.splitOff().orElse(null);
        return new Execution(
                outcome.session(),
                outcome.sequence(),
                outcome.kind(),
                outcome.result(),
                part == null ? null : new SplitOff<>(part.group(), new ApplicationState<>(application, part.state())));
    }

    @Override
    public Object view() {
        return state;
    }

    @Override
    public Map<Long, MemberInfo> members() {
        return returned(application.members(state), "members");
    }

    @Override
    @SuppressWarnings("NonAtomicVolatileUpdate") // One thread at a time writes the state.
    public void setMember(long member, Optional<String> address) {
        state = returned(application.withMember(state, member, address), "withMember");
    }

    @Override
    public boolean hasTakenPart(long member) {
        return application.hasTakenPart(state, member);
    }

    @Override
    public SnapshotWriter snapshot(SnapshotPoint point) {
        return returned(application.snapshot(state, point), "snapshot");
    }

    @Override
    public ReplicatedState read(InputStream snapshot, SnapshotPoint point) throws IOException {
        return read(application, snapshot, point);
    }

    private static <S> ReplicatedState read(Application<S, ?, ?> application, InputStream in, SnapshotPoint point)
            throws IOException {
        return new ApplicationState<>(application, returned(application.read(in, point), "read"));
    }
}
