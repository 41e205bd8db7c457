package dev.keelraft.example.server;

import dev.keelraft.example.etcd.Sha256;
import dev.keelraft.model.NodeId;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * The first members of the cluster. Each member computes them from the same flags.
 *
 * <p>Ids are hashes of values that the members agree on before they first connect: the id of a member is a hash of its peer
 * URLs and the token, and the id of the cluster is a hash of the members' ids. Members that were started with different flags
 * have different cluster ids, and refuse each other. Otherwise they could form a group that half of them do not know. (etcd
 * computes its ids in the same way, with another hash.)
 *
 * @param id the cluster's id; unsigned
 * @param token distinguishes clusters that use the same URLs one after the other
 * @param self this member's id
 * @param members all members, by ascending id, unsigned
 */
record Cluster(long id, String token, long self, List<ClusterMember> members) {
    /**
     * A member.
     *
     * @param id the id; unsigned
     * @param name the name, as in {@code --name}
     * @param peerUrls the URLs where the other members reach it, sorted
     */
    record ClusterMember(long id, String name, List<URI> peerUrls) {
        ClusterMember {
            peerUrls = peerUrls.stream().sorted().toList();
        }
    }

    Cluster {
        members = List.copyOf(members);
    }

    /**
     * Computes the ids.
     *
     * @param origin identifies the data that a restored cluster begins with, so that it refuses the old members; otherwise empty
     * @param peerUrls the peer URLs of each member, by name
     * @param self the name of this member, which must be in {@code peerUrls}
     */
    static Cluster of(String token, String origin, Map<String, List<URI>> peerUrls, String self) {
        List<ClusterMember> members = peerUrls.entrySet().stream()
                .map(entry ->
                        new ClusterMember(memberId(token, origin, entry.getValue()), entry.getKey(), entry.getValue()))
                .sorted(Comparator.comparing(ClusterMember::id, NodeId.ORDER))
                .toList();
        MessageDigest hash = Sha256.begin();
        members.forEach(member ->
                hash.update(ByteBuffer.allocate(Long.BYTES).putLong(member.id()).flip()));
        long selfId = members.stream()
                .filter(member -> member.name().equals(self))
                .mapToLong(ClusterMember::id)
                .findFirst()
                .orElseThrow();
        return new Cluster(idOf(hash.digest()), token, selfId, members);
    }

    private static long memberId(String token, String origin, List<URI> peerUrls) {
        MessageDigest hash = Sha256.begin();
        // Each part ends with a zero byte, so that two different lists never become the same bytes.
        peerUrls.stream().map(URI::toString).sorted().forEach(url -> update(hash, url));
        update(hash, token);
        if (!origin.isEmpty()) {
            update(hash, origin);
        }
        return idOf(hash.digest());
    }

    private static void update(MessageDigest hash, String part) {
        hash.update(part.getBytes(StandardCharsets.UTF_8));
        hash.update((byte) 0);
    }

    /* Returns the first eight bytes that are a valid node id. One value in six quintillions is not valid. */
    private static long idOf(byte[] hash) {
        ByteBuffer bytes = ByteBuffer.wrap(hash);
        while (bytes.remaining() >= Long.BYTES) {
            long id = bytes.getLong();
            if (NodeId.isValid(id)) {
                return id;
            }
        }
        throw new AssertionError("four times in a row no id");
    }

    /** Returns the member with this id. */
    ClusterMember member(long memberId) {
        return members.stream()
                .filter(member -> member.id() == memberId)
                .findFirst()
                .orElseThrow();
    }

    /** Returns this member. */
    ClusterMember selfMember() {
        return member(self);
    }

    /** Returns the ids of all members, ascending. */
    List<Long> memberIds() {
        return members.stream().map(ClusterMember::id).toList();
    }
}
