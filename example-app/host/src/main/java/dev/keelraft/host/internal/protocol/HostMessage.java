package dev.keelraft.host.internal.protocol;

/** A message from one host to another that is not for the kernel. */
public sealed interface HostMessage
        permits BootstrapQuestion,
                BootstrapAnswer,
                PeerHeartbeat,
                ForwardedChange,
                SnapshotRequest,
                SpaceQuestion,
                ReportRequest,
                Report,
                MembershipQuestion,
                NotAMember,
                StillReceiving,
                LeadershipClaim,
                Appointment,
                Fate,
                HostMessage.Unknown {
    /** A message that is malformed, or of a later release. */
    record Unknown() implements HostMessage {}
}
