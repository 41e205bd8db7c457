package dev.keelraft.example.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.testsupport.LongRun;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.util.CertificateUtils;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TlsTest {
    @TempDir
    private Path directory = Path.of("");

    private static X509Certificate read(Path file) throws Exception {
        try (InputStream in = Files.newInputStream(file)) {
            return CertificateUtils.getX509Certificates(in)[0];
        }
    }

    /** Returns the certificate with which a server answers. */
    private static X509Certificate shownBy(Server server) throws Exception {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[] {new TrustAll()}, null);
        try (SSLSocket socket = (SSLSocket)
                context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), server.getPort())) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setApplicationProtocols(new String[] {"h2"});
            socket.setSSLParameters(parameters);
            return (X509Certificate) socket.getSession().getPeerCertificates()[0];
        }
    }

    @Test
    @LongRun
    void a_renewed_certificate_counts_for_the_next_connection() throws Exception {
        TestAuthority authority = new TestAuthority(directory);
        TlsFiles files = authority.issue("m1", "ip:127.0.0.1");
        Tls tls = new Tls(new TlsFiles(files.certificate(), files.key(), Optional.empty()));
        Server server = NettyServerBuilder.forAddress(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        new Entrance(Optional.of(tls), (method, path, query) -> new CompletableFuture<>()).forGrpc())
                .build()
                .start();
        try {
            X509Certificate old = read(files.certificate());
            assertThat(shownBy(server)).isEqualTo(old);

            authority.issue("m1", "ip:127.0.0.1");
            for (Path file : new Path[] {files.certificate(), files.key()}) {
                Files.setLastModifiedTime(file, FileTime.fromMillis(1));
            }
            assertThat(shownBy(server)).isEqualTo(old);
            tls.refresh();
            assertThat(shownBy(server)).isEqualTo(read(files.certificate())).isNotEqualTo(old);

            // Half of a renewal: the key is not there yet, or is still the old one.
            X509Certificate renewed = read(files.certificate());
            String key = Files.readString(files.key());
            for (String half : new String[] {"", key}) {
                authority.issue("m1", "ip:127.0.0.1");
                Files.writeString(files.key(), half);
                Files.setLastModifiedTime(files.key(), FileTime.fromMillis(half.length()));
                tls.refresh();
                assertThat(shownBy(server)).isEqualTo(renewed);
            }
        } finally {
            server.shutdownNow();
        }
    }

    @Test
    @LongRun
    void a_certificate_is_for_the_hosts_in_it() throws Exception {
        TestAuthority authority = new TestAuthority(directory);
        X509Certificate certificate = read(authority
                .issue("m1", "ip:10.0.0.7,dns:m1.example.org,dns:*.keel.svc")
                .certificate());
        for (String host : new String[] {"10.0.0.7", "M1.example.org", "m7.keel.svc"}) {
            assertThat(CertificateNames.isFor(certificate, host)).as(host).isTrue();
        }
        for (String host : new String[] {"10.0.0.8", "m2.example.org", "a.m7.keel.svc", "keel.svc", "[::1]"}) {
            assertThat(CertificateNames.isFor(certificate, host)).as(host).isFalse();
        }
        assertThat(CertificateNames.isFor(read(authority.certificate()), "anything"))
                .as("without hosts")
                .isFalse();
    }

    @Test
    @LongRun
    void a_key_belongs_to_one_certificate() throws Exception {
        for (String algorithm : new String[] {"RSA", "EC", "Ed25519"}) {
            KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
            if (algorithm.equals("RSA")) {
                // The search for the primes of a longer key takes seconds.
                generator.initialize(1024);
            }
            KeyPair pair = generator.generateKeyPair();
            PrivateKey key = written("PRIVATE KEY", pair.getPrivate().getEncoded());
            assertThat(PemKey.belongsTo(key, pair.getPublic())).as(algorithm).isTrue();
            assertThat(PemKey.belongsTo(key, generator.generateKeyPair().getPublic()))
                    .as(algorithm)
                    .isFalse();
        }
    }

    private PrivateKey written(String kind, byte[] content) throws IOException {
        Path file = directory.resolve("key.pem");
        String text = "-----BEGIN " + kind + "-----\n" + Base64.getMimeEncoder().encodeToString(content) + "\n-----END "
                + kind + "-----\n";
        Files.writeString(
                file, "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n" + text);
        return PemKey.read(file);
    }

    /** The other two forms are the last part of the form that Java writes. For EC keys, tools add the name of the curve. */
    @Test
    @LongRun
    void keys_are_read_in_all_forms() throws Exception {
        KeyPairGenerator rsa = KeyPairGenerator.getInstance("RSA");
        rsa.initialize(2048);
        PrivateKey key = rsa.generateKeyPair().getPrivate();
        byte[] whole = key.getEncoded();
        assertThat(written("PRIVATE KEY", whole)).isEqualTo(key);
        assertThat(written("RSA PRIVATE KEY", Arrays.copyOfRange(whole, 26, whole.length)))
                .isEqualTo(key);

        KeyPair pair = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
        assertThat(written("PRIVATE KEY", pair.getPrivate().getEncoded())).isEqualTo(pair.getPrivate());

        // Written by: openssl ecparam -name prime256v1 -genkey
        byte[] elliptic = Base64.getMimeDecoder()
                .decode("MHcCAQEEIOWWtR+gGAOSUB/WgldC3neElbt8yupj7oQgsTG2+sDvoAoGCCqGSM49"
                        + "AwEHoUQDQgAEf+DMAxyrvYa8MGxUXl+pPcHwq5NthtJ6CBrDurLwYNvHGry2ljHj"
                        + "j9Tf74jljSES9S2nVgjpEoVCqmW6NukmIA==");
        assertThat(written("EC PRIVATE KEY", elliptic).getAlgorithm()).isEqualTo("EC");
    }

    @Test
    void a_key_that_cannot_be_used_is_named() {
        assertThatThrownBy(() -> written("ENCRYPTED PRIVATE KEY", new byte[8])).hasMessageContaining("is encrypted");
        for (String kind : new String[] {"PRIVATE KEY", "EC PRIVATE KEY", "RSA PRIVATE KEY"}) {
            assertThatThrownBy(() -> written(kind, new byte[] {0x30, 0x7f, 1}))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("damaged private key");
        }
        assertThatThrownBy(() -> written("CERTIFICATE", new byte[8])).hasMessageContaining("has no private key");
    }
}
