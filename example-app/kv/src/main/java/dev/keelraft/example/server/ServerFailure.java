package dev.keelraft.example.server;

import dev.keelraft.FailureCause;
import dev.keelraft.RaftFailedException;
import dev.keelraft.example.kv.SnapshotFormatException;
import dev.keelraft.host.MemberDataLostException;
import dev.keelraft.host.MemberRemovedException;
import dev.keelraft.wal.WalCorrupt;
import dev.keelraft.wal.WalFailed;
import dev.keelraft.wal.WalMustRejoin;
import dev.keelraft.wal.WalNotFound;
import dev.keelraft.wal.WalSpaceExhausted;
import dev.keelraft.wal.WalUnsupportedVersion;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The reason why a server could not start, or had to stop. The message says what to do. */
public final class ServerFailure extends Exception {
    private static final long serialVersionUID = 1;

    /** The kind of a failure, which determines the exit code. */
    public enum Kind {
        /** A port is in use, the data belongs to a running process or to another member, or the program has a defect. */
        OTHER(1),
        /** The flags contradict each other, or the flags of the first start. */
        USAGE(2),
        /** The data is damaged or incomplete. The member must not be started with this data again. */
        DAMAGED(3),
        /** The disk does not work as it should. With a healthy disk, the member may be started again. */
        DISK(4),
        /** The group has stopped on this member; see {@link FailureCause}. */
        GROUP(5),
        /** An {@link Error} has ended a thread of the server: it was out of memory, or the program has a defect. */
        FATAL_ERROR(6);

        private final int exitCode;

        Kind(int exitCode) {
            this.exitCode = exitCode;
        }

        /** Returns the exit code of the process. */
        public int exitCode() {
            return exitCode;
        }
    }

    /**
     * The class name that the log's messages have before the system's message, as in {@code java.io.IOException: Input/output
     * error}.
     */
    private static final Pattern CLASS_OF_CAUSE = Pattern.compile("java\\.[\\w.$]+Exception: ");

    private final Kind kind;

    ServerFailure(Kind kind, String text, @Nullable Throwable cause) {
        super(text, cause);
        this.kind = kind;
    }

    /** Returns the kind of the failure. */
    public Kind kind() {
        return kind;
    }

    static ServerFailure of(Throwable thrown) {
        Error error = FatalErrors.in(thrown);
        if (error != null) {
            return new ServerFailure(Kind.FATAL_ERROR, error.toString(), thrown);
        }
        String text = thrown.getMessage() == null
                ? thrown.toString()
                : CLASS_OF_CAUSE.matcher(thrown.getMessage()).replaceAll("");
        if (thrown instanceof MemberDataLostException) {
            return DataDirectory.lost("the data in the data directory");
        }
        if (thrown instanceof MemberRemovedException) {
            return new ServerFailure(Kind.GROUP, text, thrown);
        }
        if (thrown instanceof RaftFailedException failed) {
            if (failed.failure() == FailureCause.LOG_LOSS) {
                return new ServerFailure(
                        Kind.GROUP,
                        text
                                + ". If its data directory was restored from an older copy, do not start it with this data again:"
                                + " remove the member from the cluster, and add it as a new one with an empty"
                                + " directory. If not, keep the directory: another member's disk may have been restored"
                                + " from an older copy.",
                        thrown);
            }
            // The log's own exception says more than the kernel's exception, which says only that the log could not be
            // read.
            return failed.failure() == FailureCause.STORAGE && failed.getCause() != null
                    ? of(failed.getCause())
                    : new ServerFailure(Kind.GROUP, text, thrown);
        }
        FileSystemException file = FileProblem.in(thrown);
        if (file != null && (thrown instanceof IOException || FileProblem.isOfPath(file))) {
            return new ServerFailure(
                    FileProblem.isOfPath(file) ? Kind.OTHER : Kind.DISK, FileProblem.text(file), thrown);
        }
        Kind kind = kindOf(thrown);
        if (kind == Kind.DISK && thrown instanceof IOException) {
            text = "a file of the data directory cannot be read or written: " + text
                    + ". Free space on its disk, or replace the disk, and start the member again.";
        }
        return new ServerFailure(kind, text, thrown);
    }

    private static Kind kindOf(Throwable thrown) {
        if (thrown instanceof WalCorrupt
                || thrown instanceof WalMustRejoin
                || thrown instanceof WalNotFound
                || thrown instanceof WalUnsupportedVersion
                || thrown instanceof ClusterFile.DamagedException
                || thrown instanceof SnapshotFormatException
                || thrown instanceof KeyValueApplication.WrongSnapshotException) {
            return Kind.DAMAGED;
        }
        if (thrown instanceof WalFailed || thrown instanceof WalSpaceExhausted || thrown instanceof IOException) {
            return Kind.DISK;
        }
        return Kind.OTHER;
    }
}
