/**
 * The replicated state machine: an in-memory key-value store with etcd's revisions, and with sessions that ensure that
 * each command is executed once, even if the log contains copies of it. The package uses no clock, no random numbers,
 * no threads, no files and no gRPC.
 *
 * <pre>{@code
 * // The member that received a request:
 * RequestValidator.check(request);
 * propose(CommandCodec.encode(command));
 *
 * // Every member, for each committed entry:
 * Applied applied = state.apply(CommandCodec.decode(data), index);
 * state = applied.state();
 *
 * // The member that received the request then answers with applied.result().
 * }</pre>
 *
 * <p>Read {@code keel_kv.proto} first, which defines the commands, then {@link dev.keelraft.example.kv.KeyValueState},
 * {@code Transaction}, which executes a command, {@code RangeQuery}, and
 * {@link dev.keelraft.example.kv.SnapshotFormat}.
 *
 * <p>Requests have the same meaning as in etcd: {@code EtcdRecordingTest} compares every answer with that of etcd
 * 3.6.16.
 */
@NullMarked
package dev.keelraft.example.kv;

import org.jspecify.annotations.NullMarked;
