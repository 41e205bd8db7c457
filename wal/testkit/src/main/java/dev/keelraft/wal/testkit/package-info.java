/**
 * A simulated disk for hosts on keel-wal: {@link dev.keelraft.wal.testkit.WalDisk}.
 *
 * <p>The disk is a file system of {@code java.nio.file}, on which the log runs as on a real disk. It uses only the
 * exported API of the log, so each of the two may be on the module path or on the class path.
 */
@NullMarked
package dev.keelraft.wal.testkit;

import org.jspecify.annotations.NullMarked;
