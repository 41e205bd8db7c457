package dev.keelraft.wal;

import org.jspecify.annotations.Nullable;

/**
 * The base class of the exceptions of the log. Each message says what has happened, which data is safe, and what to do.
 */
public abstract sealed class WalException extends RuntimeException
        permits WalAlreadyExists,
                WalAppendRefused,
                WalCorrupt,
                WalFailed,
                WalIdentityMismatch,
                WalLocked,
                WalMustRejoin,
                WalNotFound,
                WalReleased,
                WalSpaceExhausted,
                WalUnsupportedVersion {
    private static final long serialVersionUID = 1L;

    WalException(String text, @Nullable Throwable cause) {
        super(text, cause);
    }
}
