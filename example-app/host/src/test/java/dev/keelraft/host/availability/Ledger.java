package dev.keelraft.host.availability;

import dev.keelraft.host.DigestingStateMachine;
import dev.keelraft.host.SnapshotWriter;
import dev.keelraft.host.VersionedStateMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** Counts commands, which are numbers, and shows each to the {@link History} of its group. */
class Ledger implements VersionedStateMachine {
    /** A digest of its own would replace that of keel-sqlite, so not each ledger declares one. */
    static class Digesting extends Ledger implements DigestingStateMachine {
        Digesting(Server server, History history) {
            super(server, history);
        }

        @Override
        public long digest() {
            return contents();
        }
    }

    final Server server;
    final History history;
    int count;

    /** Whether this state has diverged. That is part of its digest, its snapshots and its store. */
    boolean isWrong;

    private final int highestVersion;

    Ledger(Server server, History history) {
        this.server = server;
        this.history = history;
        this.highestVersion = server.codeVersion;
    }

    static byte[] bytesOf(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    static int numberIn(byte[] bytes) {
        return ByteBuffer.wrap(bytes).getInt();
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        if (!server.isOutsideOfHistory) {
            history.executed(server.id, count, numberIn(command), index);
        }
        server.withoutState.remove(history.group);
        server.executed.merge(history.group, count + 1, Math::max);
        Divergence divergence = history.divergence;
        isWrong |= divergence != null && divergence.strikes(server, count);
        return answer(count++);
    }

    byte[] query() {
        return answer(count);
    }

    /* An answer that no client may get has one more byte. */
    private byte[] answer(int number) {
        boolean isForbidden = isWrong && history.divergence != null && history.divergence.isKnown();
        return Arrays.copyOf(bytesOf(number), Integer.BYTES + (isForbidden ? 1 : 0));
    }

    final int contents() {
        return isWrong ? ~count : count;
    }

    @Override
    public int highestVersion() {
        return highestVersion;
    }

    @Override
    public void useVersion(int version) {
        if (!server.isOutsideOfHistory) {
            history.version = Math.max(history.version, version);
        }
    }

    @Override
    public SnapshotWriter snapshot() {
        byte[] copy = bytesOf(contents());
        return out -> out.write(copy);
    }

    @Override
    public void restore(InputStream in) throws IOException {
        int number = numberIn(in.readAllBytes());
        count = number < 0 ? ~number : number;
        isWrong = number < 0 && history.divergence != null && history.divergence.restoredBy(server);
    }
}
