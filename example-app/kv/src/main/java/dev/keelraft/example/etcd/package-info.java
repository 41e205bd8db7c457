/**
 * etcd's client API over gRPC.
 *
 * <p>The services check each request, decide whether it needs the log, a majority or only this member, add the header
 * to every response, and report errors with etcd's messages. They use the server only through
 * {@link dev.keelraft.example.etcd.KeyValueBackend}, so tests can replace the server with a single state. They start no
 * threads, and keep no state but the streams of clients.
 *
 * <p>Each service of etcd has a class, and its messages are in {@code etcd_rpc.proto}. Each call passes {@code LeaderNeed} and {@code
 * ClientRoom} first. {@code MissingMethods} refuses what the server does not offer. {@code History} and {@code LeaseClock} hold what a
 * member knows beside the replicated state.
 *
 * <p>{@link dev.keelraft.example.etcd.EtcdClient} is the client that the demo and the benchmark use.
 */
@NullMarked
package dev.keelraft.example.etcd;

import org.jspecify.annotations.NullMarked;
