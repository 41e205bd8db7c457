/**
 * A replicated key-value server with etcd's client API: the first user of {@link dev.keelraft.host}.
 *
 * <p>Read {@link dev.keelraft.example.kv} first, the state that the members replicate, and then
 * {@link dev.keelraft.example.etcd}, the API for clients. Neither uses the other members, the log or the disk. Then
 * read {@link dev.keelraft.example.server}, which puts both on a host, and
 * {@link dev.keelraft.example.peer}, which carries messages, proposals and snapshots between members.
 *
 * <p>{@link dev.keelraft.example.shards} is another store on the same host, with many groups.
 *
 * <p>{@link dev.keelraft.example.demo} and {@link dev.keelraft.example.bench} are clients. They use only etcd's API and
 * flags, so they also work with etcd.
 */
@NullMarked
package dev.keelraft.example;

import org.jspecify.annotations.NullMarked;
