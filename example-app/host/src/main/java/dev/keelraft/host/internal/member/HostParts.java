package dev.keelraft.host.internal.member;

import dev.keelraft.host.HostListener;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.Transport;
import dev.keelraft.host.internal.disk.KnownGroups;
import dev.keelraft.host.internal.disk.LogThread;
import dev.keelraft.host.internal.disk.LostMembers;
import dev.keelraft.host.internal.disk.NewGroups;
import dev.keelraft.host.internal.disk.SnapshotFiles;
import dev.keelraft.host.internal.threads.Clock;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.random.RandomGenerator;

/**
 * What all groups of a host share.
 *
 * @param cluster the id of the cluster
 * @param member the id of this member
 * @param random draws numbers that no other process may draw
 * @param addresses of the members of all groups
 * @param moved the members that are no longer at their stored addresses
 * @param lost the members that a rescue has given up
 * @param known the groups whose data this member lacks
 * @param greetings the identity of the cluster, and what other processes have said of theirs
 * @param newGroups stores the groups that are split off
 * @param snapshotLogBytes how far the log of a group grows between two snapshots
 * @param snapshotWriter writes the files of snapshots
 * @param slowCommands executes slow commands, each group on another thread
 * @param stores writes snapshots on demand, and deletes old stores
 * @param queries runs the queries and digests of stores that have views
 * @param comparisonNanos the time between two comparisons of digests
 * @param maxEntryBytes how large an entry may be
 * @param holdsFormatsBack see {@link HostOptions.Builder#holdBackNewFormats}
 * @param requestTimeout see {@link HostOptions.Builder#requestTimeout}
 * @param priority see {@link HostOptions.Builder#priority}
 * @param hasHandedOver whether the host is about to stop, so that its priority counts no more
 * @param isInNewCluster whether this process has started before any election of its groups, and has joined no group
 */
public record HostParts(
        long cluster,
        long member,
        Transport transport,
        Timing timing,
        Clock clock,
        RandomGenerator random,
        AddressBook addresses,
        MovedMembers moved,
        LostMembers lost,
        KnownGroups known,
        Greetings greetings,
        LogThread log,
        SnapshotFiles files,
        NewGroups newGroups,
        long snapshotLogBytes,
        Executor snapshotWriter,
        Executor slowCommands,
        Executor stores,
        Executor queries,
        long comparisonNanos,
        int maxEntryBytes,
        boolean holdsFormatsBack,
        boolean raisesVersionOnRequest,
        Duration requestTimeout,
        int priority,
        AtomicBoolean hasHandedOver,
        AtomicBoolean isInNewCluster) {

    /** Returns the listener of this host. */
    public HostListener listener() {
        return log.listener();
    }
}
