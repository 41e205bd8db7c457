package dev.keelraft.tool;

import dev.keelraft.host.Application;
import dev.keelraft.host.CommandName;
import dev.keelraft.host.MemberInfo;
import dev.keelraft.host.Outcome;
import dev.keelraft.host.SnapshotPoint;
import dev.keelraft.host.SnapshotWriter;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Stores only its members. A command has no effect, so it needs no session. */
final class EchoApplication implements Application<Map<Long, MemberInfo>, byte[], byte[]> {
    private static final int HEAD_BYTES = 1 + 2 * Long.BYTES;

    @Override
    public Map<Long, MemberInfo> initialState() {
        return Map.of();
    }

    @Override
    public byte[] encodeRegistration(CommandName name, long appliedIndex) {
        return encode(new byte[0], name);
    }

    @Override
    public byte[] encode(byte[] command, CommandName name) {
        return ByteBuffer.allocate(HEAD_BYTES + command.length)
                .put((byte) 1)
                .putLong(name.session())
                .putLong(name.sequence())
                .put(command)
                .array();
    }

    @Override
    public long sizeOf(byte[] command) {
        return command.length;
    }

    @Override
    public boolean isCommand(byte[] data) {
        return data.length >= HEAD_BYTES;
    }

    @Override
    public Outcome<Map<Long, MemberInfo>, byte[]> apply(Map<Long, MemberInfo> state, long index, byte[] data) {
        ByteBuffer in = ByteBuffer.wrap(data).position(1);
        Outcome.Kind kind = data.length == HEAD_BYTES ? Outcome.Kind.REGISTERED : Outcome.Kind.EXECUTED;
        return new Outcome<>(state, in.getLong(), in.getLong(), kind, data);
    }

    @Override
    public Map<Long, MemberInfo> withMember(Map<Long, MemberInfo> state, long member, Optional<String> address) {
        Map<Long, MemberInfo> next = new TreeMap<>(state);
        address.ifPresentOrElse(at -> next.put(member, new MemberInfo(at, 0)), () -> next.remove(member));
        return next;
    }

    @Override
    public Map<Long, MemberInfo> members(Map<Long, MemberInfo> state) {
        return state;
    }

    @Override
    public SnapshotWriter snapshot(Map<Long, MemberInfo> state, SnapshotPoint point) {
        return out -> {
            DataOutputStream data = new DataOutputStream(out);
            data.writeInt(state.size());
            for (Map.Entry<Long, MemberInfo> member : state.entrySet()) {
                data.writeLong(member.getKey());
                data.writeUTF(member.getValue().address());
            }
        };
    }

    @Override
    public Map<Long, MemberInfo> read(InputStream in, SnapshotPoint point) throws IOException {
        DataInputStream data = new DataInputStream(in);
        Map<Long, MemberInfo> state = new TreeMap<>();
        for (int left = data.readInt(); left > 0; left--) {
            state.put(data.readLong(), new MemberInfo(data.readUTF(), 0));
        }
        return state;
    }
}
