package dev.keelraft.example.etcd;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** The hash of backups, and of the ids of clusters and members. */
public final class Sha256 {
    private Sha256() {}

    /** Begins a new hash. */
    public static MessageDigest begin() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every Java platform has SHA-256", e);
        }
    }
}
