package dev.keelraft.example.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.keelraft.example.kv.CommandCodec;
import dev.keelraft.example.kv.KeyValueState;
import dev.keelraft.example.kv.SnapshotFormat;
import dev.keelraft.example.kv.SnapshotFormat.Loaded;
import dev.keelraft.example.kv.SnapshotFormat.Position;
import dev.keelraft.example.kv.wire.Command;
import dev.keelraft.example.kv.wire.MemberAttributes;
import dev.keelraft.example.kv.wire.Registration;
import dev.keelraft.example.kv.wire.Result;
import dev.keelraft.host.Application;
import dev.keelraft.host.CommandName;
import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.Outcome;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.proto.ConfStateCodec;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The key-value store in the form that the host replicates. {@code keel_kv.proto} defines the formats of commands and
 * snapshots.
 */
final class KeyValueApplication implements Application<KeyValueState, Command.Builder, Result> {
    private final MemberAttributes self;
    private final Optional<MemberMemory> memory;

    /**
     * Creates the application.
     *
     * @param self the attributes of this member, which it registers when it opens a session
     * @param memory hears of each command
     */
    KeyValueApplication(MemberAttributes self, MemberMemory memory) {
        this(self, Optional.of(memory));
    }

    /** Creates an application without a past. Then members with equal states write equal snapshots, which simulations check. */
    KeyValueApplication(MemberAttributes self) {
        this(self, Optional.empty());
    }

    private KeyValueApplication(MemberAttributes self, Optional<MemberMemory> memory) {
        this.self = self;
        this.memory = memory;
    }

    /** Thrown if the file of a snapshot is complete, but contains another snapshot than expected. */
    static final class WrongSnapshotException extends IOException {
        private static final long serialVersionUID = 1;

        WrongSnapshotException(Position found, Position expected) {
            super("the file holds the snapshot at " + found + ", expected is the one at " + expected);
        }
    }

    @Override
    public KeyValueState initialState() {
        return KeyValueState.EMPTY;
    }

    @Override
    public byte[] encodeRegistration(CommandName name, long appliedIndex) {
        Registration registration = Registration.newBuilder()
                .setMember(self)
                .setAppliedIndex(appliedIndex)
                .build();
        return encode(Command.newBuilder().setRegister(registration), name);
    }

    @Override
    public List<byte[]> encodeAcknowledgements(KeyValueState state, int recent) {
        return state.acknowledgements(recent).stream().map(CommandCodec::encode).toList();
    }

    @Override
    public byte[] encode(Command.Builder command, CommandName name) {
        return CommandCodec.encode(command.setSession(name.session())
                .setSequence(name.sequence())
                .setAcknowledgedBelow(name.acknowledgedBelow())
                .build());
    }

    @Override
    public long sizeOf(Command.Builder command) {
        return command.buildPartial().getSerializedSize();
    }

    @Override
    public boolean isCommand(byte[] data) {
        try {
            CommandCodec.decode(data);
            return true;
        } catch (InvalidProtocolBufferException e) {
            return false;
        }
    }

    @Override
    public Outcome<KeyValueState, Result> apply(KeyValueState state, long index, byte[] data) {
        Command command;
        try {
            command = CommandCodec.decode(data);
        } catch (InvalidProtocolBufferException e) {
            // The log is damaged, or another program has written it. The replicas would diverge if this member went on.
            throw new IllegalStateException("the committed entry " + index + " holds no command", e);
        }
        KeyValueState.Applied applied = state.apply(command, index);
        memory.ifPresent(own -> own.executed(command, state, applied));
        Result result = applied.result();
        return new Outcome<>(applied.state(), command.getSession(), command.getSequence(), kindOf(result), result);
    }

    private static Outcome.Kind kindOf(Result result) {
        return switch (result.getOutcomeCase()) {
            case REGISTERED -> Outcome.Kind.REGISTERED;
            case REFUSAL ->
                switch (result.getRefusal()) {
                    case UNKNOWN_SESSION, REGISTRATION_TOO_OLD -> Outcome.Kind.UNKNOWN_SESSION;
                    case SESSION_FULL -> Outcome.Kind.SESSION_FULL;
                    case ALREADY_ACKNOWLEDGED, UNKNOWN_OPERATION, REFUSAL_UNSPECIFIED, UNRECOGNIZED ->
                        Outcome.Kind.NOT_EXECUTED;
                };
            case PUT,
                    DELETE_RANGE,
                    TXN,
                    LEASE_GRANT,
                    LEASE_REVOKE,
                    LEASE_RENEWAL,
                    LEASE_EXPIRY,
                    COMPACTION,
                    ALARM,
                    ERROR,
                    OUTCOME_NOT_SET -> Outcome.Kind.EXECUTED;
        };
    }

    @Override
    public KeyValueState withMember(KeyValueState state, long member, Optional<String> address) {
        return address.map(urls -> state.withMember(member, PeerUrls.list(urls)))
                .orElseGet(() -> state.withoutMember(member));
    }

    @Override
    public Map<Long, MemberInfo> members(KeyValueState state) {
        Map<Long, MemberInfo> members = new HashMap<>();
        for (MemberAttributes member : state.members()) {
            members.put(member.getId(), new MemberInfo(PeerUrls.text(member.getPeerUrlsList()), 0));
        }
        return members;
    }

    /* As in etcd, a member that has registered its name has taken part in its cluster. */
    @Override
    public boolean hasTakenPart(KeyValueState state, long member) {
        return state.members().stream()
                .anyMatch(known -> known.getId() == member && !known.getName().isEmpty());
    }

    @Override
    public SnapshotWriter snapshot(KeyValueState state, SnapshotPoint point) {
        return memory.map(own -> own.snapshot(positionOf(point), state))
                .orElse(out -> SnapshotFormat.write(out, positionOf(point), state));
    }

    @Override
    public KeyValueState read(InputStream in, SnapshotPoint point) throws IOException {
        Loaded loaded = memory.isPresent() ? memory.get().read(in) : SnapshotFormat.read(in);
        if (!loaded.position().equals(positionOf(point))) {
            throw new WrongSnapshotException(loaded.position(), positionOf(point));
        }
        return loaded.state();
    }

    private static Position positionOf(SnapshotPoint point) {
        return new Position(
                point.cluster(),
                point.index(),
                point.term(),
                ByteString.copyFrom(ConfStateCodec.encode(point.confState())));
    }
}
