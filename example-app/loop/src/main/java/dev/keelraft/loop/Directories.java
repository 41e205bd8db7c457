package dev.keelraft.loop;

import dev.keelraft.wal.Wal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The founders of the group, and the random number of the directory of each member that is known. The bytes are a count and
 * the founders, and then a count and the id and the number of each member.
 * A group that has begun from a backup has its {@link Origin} under the id 0.
 *
 * @param founders empty if they are not known
 */
record Directories(List<Long> founders, Map<Long, Long> byMember) {
    static final Directories NONE = new Directories(List.of(), Map.of());

    private static final long ORIGIN = 0;

    static StoredFile fileOf(Wal wal) {
        return StoredFile.of(wal, "DIRECTORIES");
    }

    long origin() {
        return byMember.getOrDefault(ORIGIN, 0L);
    }

    /** The origin 0 replaces none. */
    Directories withOrigin(long origin) {
        return origin == 0 ? this : with(new Directories(founders, Map.of(ORIGIN, origin)));
    }

    boolean has(long member) {
        return member != ORIGIN && byMember.containsKey(member);
    }

    boolean hasOnly(long member) {
        return byMember.keySet().stream().allMatch(id -> id == member || id == ORIGIN);
    }

    /** Returns these directories, and those of further members that the others have. */
    Directories with(Directories others) {
        Map<Long, Long> all = new HashMap<>(others.byMember);
        all.putAll(byMember);
        return new Directories(founders, all);
    }

    Directories withFounders(List<Long> others) {
        return new Directories(others, byMember);
    }

    /** Returns whether both know a member, and with different directories. */
    boolean contradicts(Directories others, long member) {
        Long own = byMember.get(member);
        return own != null && !own.equals(others.byMember.getOrDefault(member, own));
    }

    /** Returns whether both know a member with the same directory. That proves that they are of one group. */
    boolean agreesOnAny(Directories others) {
        return byMember.keySet().stream().anyMatch(id -> has(id) && others.has(id) && !contradicts(others, id));
    }

    boolean contradictsAny(Directories others) {
        return byMember.keySet().stream().anyMatch(member -> contradicts(others, member));
    }

    int encodedBytes() {
        return 2 * Integer.BYTES + Long.BYTES * (founders.size() + 2 * byMember.size());
    }

    ByteBuffer writeTo(ByteBuffer out) {
        out.putInt(founders.size());
        founders.forEach(out::putLong);
        out.putInt(byMember.size());
        byMember.forEach((member, directory) -> out.putLong(member).putLong(directory));
        return out;
    }

    static Directories read(ByteBuffer in) {
        List<Long> founders = new ArrayList<>();
        for (int left = in.getInt(); left > 0; left--) {
            founders.add(in.getLong());
        }
        Map<Long, Long> all = new HashMap<>();
        for (int left = in.getInt(); left > 0; left--) {
            all.put(in.getLong(), in.getLong());
        }
        return new Directories(founders, all);
    }

    /** Reads the file, and takes over one in its first place. After a rollback, there are both. */
    static Directories load(StoredFile file) throws IOException {
        Directories stored = readFile(file);
        Directories outside = readFile(file.outside());
        if (!outside.equals(NONE)) {
            stored = stored.founders.isEmpty() ? outside.with(stored) : stored.with(outside);
            stored.save(file);
            file.outside().delete();
        }
        return stored;
    }

    static Directories readFile(StoredFile file) throws IOException {
        return file.load("replace this member by a new one")
                .map(Directories::read)
                .orElse(NONE);
    }

    void save(StoredFile file) throws IOException {
        byte[] content = new byte[encodedBytes()];
        writeTo(ByteBuffer.wrap(content));
        file.save(content);
    }
}
