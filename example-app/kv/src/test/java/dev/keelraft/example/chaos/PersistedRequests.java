package dev.keelraft.example.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import dev.keelraft.example.kv.CommandCodec;
import dev.keelraft.example.kv.wire.Command;
import dev.keelraft.model.EntryType;
import dev.keelraft.wal.WalInspection;
import dev.keelraft.wal.WalRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The requests in the committed entries of the members' logs, for etcd's validator. It leaves out repeated commands by
 * the rules of {@code keel_kv.proto}, and uses no code of the store for that.
 */
final class PersistedRequests {
    private static final class Session {
        final Set<Long> executed = new HashSet<>();
        long acknowledgedBelow;
    }

    private final NavigableMap<Long, WalRecord> committed = new TreeMap<>();

    /** Adds the committed entries of a log. A member that has got a snapshot, or is new, lacks some. */
    void collect(Member member) {
        NavigableMap<Long, WalRecord> open = new TreeMap<>();
        WalInspection.of(member.directory().resolve(member.name()))
                .withPayloads()
                .read(record -> {
                    switch (record.type()) {
                        case ENTRY -> {
                            open.tailMap(record.index()).clear();
                            open.put(record.index(), record);
                        }
                        case INSTALL -> open.clear();
                        case HARD_STATE -> {
                            Map<Long, WalRecord> decided =
                                    open.headMap(record.hardState().commit(), true);
                            decided.values().forEach(this::add);
                            decided.clear();
                        }
                        default -> {}
                    }
                });
    }

    private void add(WalRecord entry) {
        WalRecord known = committed.putIfAbsent(entry.index(), entry);
        if (known != null && !Arrays.equals(known.payload(), entry.payload())) {
            throw new AssertionError("two members have committed different entries at index " + entry.index());
        }
    }

    /** Returns each executed request as an InternalRaftRequest of etcd, in hexadecimal digits. */
    List<String> lines() throws IOException {
        assertThat(committed)
                .as("the entries up to the last committed one")
                .hasSize(Math.toIntExact(committed.lastKey()));
        Map<Long, Session> sessions = new HashMap<>();
        List<String> lines = new ArrayList<>();
        for (WalRecord entry : committed.values()) {
            if (entry.entryType().orElseThrow() == EntryType.NORMAL && entry.payloadBytes() > 0) {
                Command command = CommandCodec.decode(entry.payload());
                if (isExecuted(command, sessions)) {
                    requestOf(command).ifPresent(lines::add);
                }
            }
        }
        return lines;
    }

    private static boolean isExecuted(Command command, Map<Long, Session> sessions) {
        if (command.hasRegister()) {
            sessions.putIfAbsent(command.getSession(), new Session());
        }
        Session session = sessions.get(command.getSession());
        if (session == null) {
            return false;
        }
        session.acknowledgedBelow = Math.max(session.acknowledgedBelow, command.getAcknowledgedBelow());
        return command.getSequence() >= session.acknowledgedBelow && session.executed.add(command.getSequence());
    }

    private static Optional<String> requestOf(Command command) throws IOException {
        return switch (command.getOpCase()) {
            case PUT -> inField(4, command.getPut());
            case DELETE_RANGE -> inField(5, command.getDeleteRange());
            case TXN -> inField(6, command.getTxn());
            case COMPACTION -> inField(7, command.getCompaction());
            case LEASE_GRANT -> inField(8, command.getLeaseGrant());
            case LEASE_REVOKE -> inField(9, command.getLeaseRevoke());
            case REGISTER, PROMISED_VOTE, LEASE_RENEWAL -> Optional.empty();
            case LEASE_EXPIRY, ALARM, OP_NOT_SET -> throw new AssertionError("etcd's model lacks " + command);
        };
    }

    private static Optional<String> inField(int number, MessageLite request) throws IOException {
        byte[] bytes = new byte[CodedOutputStream.computeMessageSize(number, request)];
        CodedOutputStream.newInstance(bytes).writeMessage(number, request);
        return Optional.of(HexFormat.of().formatHex(bytes));
    }
}
