package dev.keelraft.host.tcp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.keelraft.testsupport.Await;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509KeyManager;
import org.jspecify.annotations.Nullable;

/** Keys and certificates for tests of TLS. */
public final class Certificates {
    private static final char[] PASSWORD = "changeit".toCharArray();

    private Certificates() {}

    /**
     * Makes a key with a certificate for a host name, or skips the test. The file has the password {@code changeit}.
     */
    public static KeyStore make(Path directory, String name, String host) throws Exception {
        Path keytool = Path.of(System.getProperty("java.home"), "bin", "keytool");
        assumeTrue(
                Files.isExecutable(keytool) || Files.isExecutable(keytool.resolveSibling("keytool.exe")),
                "needs keytool to make certificates: " + keytool);
        Path file = directory.resolve(name);
        Process process = new ProcessBuilder(
                        keytool.toString(),
                        "-J-XX:TieredStopAtLevel=1",
                        // By default, each use of the password takes 10,000 rounds of hashing.
                        "-J-Dkeystore.pkcs12.keyPbeIterationCount=1",
                        "-J-Dkeystore.pkcs12.certPbeIterationCount=1",
                        "-J-Dkeystore.pkcs12.macIterationCount=1",
                        "-genkeypair",
                        "-alias",
                        name,
                        "-keyalg",
                        "EC",
                        "-storetype",
                        "PKCS12",
                        "-dname",
                        "CN=" + name,
                        "-ext",
                        "san=dns:" + host,
                        "-validity",
                        "2",
                        "-storepass",
                        "changeit",
                        "-keystore",
                        file.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor(Await.SECONDS, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue()).as(output).isZero();
        KeyStore store = KeyStore.getInstance("PKCS12");
        try (InputStream in = Files.newInputStream(file)) {
            store.load(in, PASSWORD);
        }
        return store;
    }

    /** Returns a context with one key, or none, that trusts these certificates. */
    public static SSLContext context(@Nullable KeyStore key, KeyStore... trusted) {
        return context(UnaryOperator.identity(), key, trusted);
    }

    /** Returns such a context, whose key manager has only the methods of {@link X509KeyManager}. */
    static SSLContext withPlainKeyManager(KeyStore key, KeyStore... trusted) {
        return context(
                manager -> (KeyManager) Proxy.newProxyInstance(
                        Certificates.class.getClassLoader(),
                        new Class<?>[] {X509KeyManager.class},
                        (proxy, method, arguments) -> method.invoke(manager, arguments)),
                key,
                trusted);
    }

    private static SSLContext context(UnaryOperator<KeyManager> wrapper, @Nullable KeyStore key, KeyStore... trusted) {
        try {
            KeyStore trust = KeyStore.getInstance("PKCS12");
            trust.load(null, null);
            for (KeyStore one : trusted) {
                String alias = one.aliases().nextElement();
                trust.setCertificateEntry(alias, one.getCertificate(alias));
            }
            TrustManagerFactory trustManagers = TrustManagerFactory.getInstance("PKIX");
            trustManagers.init(trust);
            KeyManagerFactory keyManagers = KeyManagerFactory.getInstance("PKIX");
            keyManagers.init(key, PASSWORD);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(
                    new KeyManager[] {wrapper.apply(keyManagers.getKeyManagers()[0])},
                    trustManagers.getTrustManagers(),
                    null);
            return context;
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException(e);
        }
    }
}
