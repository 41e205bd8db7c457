/**
 * The server: etcd's API for clients in front of a replicated key-value store.
 *
 * <pre>
 *   clients ─► etcd services ─► ClientBackend ─► GroupClient ─┐
 *                                                             ├─ RaftHost ─► KeyValueApplication ─► KeyValueState
 *   members ─────────────────► PeerTransport ─────────────────┘
 * </pre>
 *
 * <p>The package {@link dev.keelraft.host} contains the loop around the kernel, the thread of the log, snapshots, and waiting
 * requests. Read {@code KeelServer} first, which puts everything together, and {@code KeyValueApplication}, which tells the
 * host how commands and snapshots are stored. {@code ClientBackend} translates the host's failures into etcd's errors. {@code
 * Cluster}, {@code ClusterFile}, {@code ClusterMembers} and {@code RunningCluster} know the members. {@code HeapBudget}, {@code
 * OpenFiles} and {@code FatalErrors} decide what a member does when the memory or the file descriptors run out. {@code
 * MemberMemory} keeps the past and the times of leases, and {@code MonitorPages} answers probes. {@code ServerCommand} reads the flags,
 * {@code EtcdSettings} decides about etcd's other settings, and {@code MemberProcess} runs the member as service managers expect it.
 */
@NullMarked
package dev.keelraft.example.server;

import org.jspecify.annotations.NullMarked;
