/**
 * The file system as the log uses it. {@link dev.keelraft.wal.files.FileLayer} lists the calls and what each call
 * guarantees; {@link dev.keelraft.wal.files.DiskFiles} makes them on a real disk. This package is no API: the
 * module exports it only to Keel's hosts, for {@link dev.keelraft.wal.files.FileNames}, {@link
 * dev.keelraft.wal.files.SocketOwners} and the streams of snapshots.
 */
@NullMarked
package dev.keelraft.wal.files;

import org.jspecify.annotations.NullMarked;
