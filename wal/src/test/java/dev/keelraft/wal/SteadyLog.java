package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.Readys;
import dev.keelraft.model.Entry;
import dev.keelraft.model.HardState;
import dev.keelraft.model.Snapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** A log of many groups in memory, for long runs. It remembers only the term and the length of each entry. */
final class SteadyLog {
    /** Upper bounds of what a batch and an entry add to the payloads, and of a group's state. */
    static final int BATCH_BYTES = 88;

    static final int ENTRY_BYTES = 39;
    static final int STATE_BYTES = 320;

    final MemoryFiles files = new MemoryFiles();
    final List<Member> members = new ArrayList<>();
    final WalOptions options;
    Wal wal;

    /** One empty file for all snapshots, as a host with a state on disk has it. */
    PreparedSnapshot marker;

    private record Written(long term, int bytes) {}

    SteadyLog(int groups, WalOptions options) {
        this(groups, options, false);
    }

    SteadyLog(int groups, WalOptions options, boolean hasPreparer) {
        this.options = hasPreparer ? options.withPreparer(files) : options;
        wal = Driver.create(files, this.options);
        marker = prepare(wal.newSnapshotFile());
        for (int group = 0; group < groups; group++) {
            members.add(new Member(group));
        }
    }

    SnapshotFile write(SnapshotInUse file) {
        files.put(file.path(), new byte[0]);
        return new SnapshotFile(String.valueOf(file.path().getFileName()), 0, 0);
    }

    PreparedSnapshot prepare(SnapshotInUse file) {
        try {
            return wal.prepare(write(file));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    void deleteUnusedSnapshots() {
        try {
            wal.deleteUnusedSnapshots();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    void restart() {
        wal.close();
        wal = Driver.open(files, options);
        marker = prepare(wal.newSnapshotFile());
    }

    List<String> names(String folder) {
        try {
            return files.list(Driver.RAFT.resolve(folder));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    long unreleasedBytes() {
        return members.stream()
                .flatMap(member -> member.log.stream())
                .mapToLong(entry -> entry.bytes() + ENTRY_BYTES + BATCH_BYTES)
                .sum();
    }

    /** Reads and compares all entries. All groups ask in turns, and the executor runs between the turns. */
    void readAll(int maxBytes, boolean inBackground) {
        Set<Member> awake = new LinkedHashSet<>(members);
        for (Member member : members) {
            member.storage().trim();
            member.read = member.released;
            if (inBackground) {
                member.storage().readInBackground(files, () -> awake.add(member));
            }
        }
        while (!awake.isEmpty()) {
            List<Member> turn = List.copyOf(awake);
            awake.clear();
            turn.forEach(member -> member.readAvailable(maxBytes));
            files.runJobs();
        }
        assertThat(members).allMatch(member -> member.read == member.storage().lastIndex(), "has read all entries");
    }

    /** This process's member of one group. */
    final class Member {
        final int group;
        long term = 1;
        long commit;
        long released;
        private long read;
        private final List<Written> log = new ArrayList<>();

        Member(int group) {
            this.group = group;
        }

        WalStorage storage() {
            return wal.storage(group);
        }

        long last() {
            return released + log.size();
        }

        /** Appends entries, and commits those before them. */
        void append(int count, int bytes) {
            List<Entry> entries = new ArrayList<>();
            for (int i = 1; i <= count; i++) {
                entries.add(entry(last() + i, new Written(term, bytes)));
            }
            wal.append(group, Readys.of(new HardState(term, 0, last()), Snapshot.NONE, entries));
            commit = last();
            log.addAll(Collections.nCopies(count, new Written(term, bytes)));
        }

        /** Lets the next append replace the uncommitted entries. */
        void changeLeader() {
            term++;
            log.subList((int) (commit - released), log.size()).clear();
        }

        Snapshot snapshot(long index) {
            return new Snapshot(index, written(index).term(), Driver.MEMBERS, new byte[0]);
        }

        void compact(long index) {
            wal.compact(group, snapshot(index), marker, index);
            forget(index);
        }

        /** Notes a release, or a snapshot of the leader. */
        void forget(long index) {
            log.subList(0, (int) Math.min(log.size(), index - released)).clear();
            released = index;
            storage().catchUp();
        }

        private Written written(long index) {
            return log.get((int) (index - released - 1));
        }

        private Entry entry(long index, Written written) {
            byte[] data = new byte[written.bytes()];
            Arrays.fill(data, (byte) (31L * group + index));
            return Entry.normal(written.term(), index, data);
        }

        private void readAvailable(int maxBytes) {
            for (long before = -1; before < read && read < last(); ) {
                before = read;
                for (Entry found : storage().entries(read + 1, last() + 1, maxBytes)) {
                    read++;
                    if (!found.equals(entry(read, written(read)))) {
                        throw new AssertionError("group " + group + " has " + found + " at " + read);
                    }
                }
            }
        }
    }
}
