package bank;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Supplies an SSL context from two PKCS12 files, and loads them again when they change. */
public final class Keys implements Supplier<SSLContext> {
    private final Path key;
    private final Path trusted;
    private final char[] password;
    private List<FileTime> loadedTimes;
    private SSLContext current;

    /**
     * Loads the files.
     *
     * @param key has the key of this process, and its certificate
     * @param trusted has the certificate authority of the other side
     */
    public Keys(Path key, Path trusted, String password) throws IOException {
        this.key = key;
        this.trusted = trusted;
        this.password = password.toCharArray();
        this.loadedTimes = times();
        this.current = load();
    }

    @Override
    public synchronized SSLContext get() {
        try {
            List<FileTime> times = times();
            if (!times.equals(loadedTimes)) {
                current = load();
                loadedTimes = times;
            }
            return current;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private List<FileTime> times() throws IOException {
        return List.of(Files.getLastModifiedTime(key), Files.getLastModifiedTime(trusted));
    }

    private SSLContext load() throws IOException {
        try {
            KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
            keys.init(KeyStore.getInstance(key.toFile(), password), password);
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(KeyStore.getInstance(trusted.toFile(), password));
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
            return context;
        } catch (IOException | GeneralSecurityException e) {
            throw new IOException("cannot load " + key + " and " + trusted + ": " + e.getMessage(), e);
        }
    }
}
