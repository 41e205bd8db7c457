package dev.keelraft.example.net;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The files with which a member proves who it is, and checks who others are. All are in the PEM format.
 *
 * @param certificate the member's certificate, followed by those of the authorities between it and the root
 * @param key the private key, not encrypted; may be the same file
 * @param authority the certificates of the authorities whose certificates others must have; without it, others need no certificate
 * @param limits who else is kept out
 */
public record TlsFiles(Path certificate, Path key, Optional<Path> authority, TlsLimits limits) {
    /** Names files without further limits; the parameters are those of the record. */
    public TlsFiles(Path certificate, Path key, Optional<Path> authority) {
        this(certificate, key, authority, TlsLimits.NONE);
    }
}
