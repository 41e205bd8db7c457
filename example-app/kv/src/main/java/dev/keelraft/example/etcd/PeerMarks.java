package dev.keelraft.example.etcd;

/**
 * What a leader knows about the log of a member.
 *
 * @param match the index up to which it is durable
 * @param appendsInFlight the appends without an answer
 * @param bytesInFlight their bytes
 */
public record PeerMarks(long member, long match, int appendsInFlight, long bytesInFlight) {}
