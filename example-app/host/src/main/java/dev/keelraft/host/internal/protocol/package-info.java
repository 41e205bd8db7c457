/**
 * All that hosts tell each other apart from Raft's own messages. {@link dev.keelraft.host.internal.protocol.Protocol}
 * classifies what arrives, and each message is a type that knows its bytes.
 *
 * <p>A {@code Transport} carries only Raft's messages and proposals, so each message travels in the form of something
 * else. Numbers are big-endian, and these bytes never change.
 *
 * <pre>
 * type               travels as                            bytes
 * BootstrapQuestion  heartbeat of term 0                   u8 0, u64 random number, u64 incarnation of the sender
 *                                                          or -1 if it has deleted the group
 * BootstrapAnswer    heartbeat of term 0                   u8 1 to 6, u64 the same number, u64 hash of the founders
 * PeerHeartbeat      heartbeat of the group "keelhost"     u64 number of the start of the process;
 *                                                          for each piece of news u8 kind, u64 group, term, index
 * ForwardedChange    proposal, not for the log             u8 0xff, a ConfChangeV2
 * SnapshotRequest    proposal, not for the log             u16 0xff00, u64 member, u64 lowest useful index
 * SpaceQuestion      proposal, not for the log             none
 * DigestProbe        entry: registration of session 0      u8 2, 24 zeros, i64 -1, u64 member, u64 index of the probe,
 *                    that is too old to count              u32 highest version, optional u64 digest
 * ReplicaMark        stored address of a learner           the address, then the control character 0x1f
 * Hindrance          refusal of a ForwardedChange          its term is the reason, and its index the member
 * Envelope           heartbeat response of term 0          "KH", u8 kind, u8 n, n fields of u64, a list of u64
 * </pre>
 *
 * <p>A {@code Greeting}, with the {@code ClusterIdentity}, is no message: the transport carries it before all others.
 *
 * <p>Each new message goes into an {@code Envelope}:
 *
 * <pre>
 * kind  type                fields                                                    list
 * 1     ReportRequest       index, steady clock                                       members lost in a rescue
 * 2     Report              condition, applied index, highest version and format,
 *                           whether it holds formats back, priority,
 *                           whether the version rises only on request, engine,
 *                           steady clock of the request, wall clock
 * 3     MembershipQuestion  last term, last index, known commit, incarnation
 * 4     NotAMember          last index
 * 5     StillReceiving      term
 * 6     LeadershipClaim     term, priority, nanoseconds since the start
 * 7     Appointment         term
 * 8     Fate                index of the command, kind
 * </pre>
 */
@NullMarked
package dev.keelraft.host.internal.protocol;

import org.jspecify.annotations.NullMarked;
