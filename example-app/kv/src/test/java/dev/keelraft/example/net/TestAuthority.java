package dev.keelraft.example.net;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Issues certificates for tests, with the keytool of this JDK. */
public final class TestAuthority {
    private static final String PASSWORD = "changeit";

    private final Path directory;
    private final Path store;
    private int issued;

    /** Creates an authority, whose files are in a directory. */
    public TestAuthority(Path directory) throws IOException, InterruptedException, GeneralSecurityException {
        this.directory = directory;
        this.store = directory.resolve("store.p12");
        keytool("-alias", "ca", "-dname", "CN=test authority", "-ext", "bc:c");
        write("ca.pem", "CERTIFICATE", read().getCertificate("ca").getEncoded());
    }

    private void keytool(String... arguments) throws IOException, InterruptedException {
        run(Stream.concat(Stream.of("-genkeypair", "-keyalg", "EC", "-validity", "30"), Stream.of(arguments))
                .toArray(String[]::new));
    }

    private void run(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-J-XX:TieredStopAtLevel=1",
                // By default, each use of the password takes 10,000 rounds of hashing.
                "-J-Dkeystore.pkcs12.keyPbeIterationCount=1",
                "-J-Dkeystore.pkcs12.certPbeIterationCount=1",
                "-J-Dkeystore.pkcs12.macIterationCount=1",
                "-storetype",
                "PKCS12",
                "-keystore",
                store.toString(),
                "-storepass",
                PASSWORD));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(output);
        }
    }

    private KeyStore read() throws IOException, GeneralSecurityException {
        KeyStore keys = KeyStore.getInstance("PKCS12");
        try (InputStream in = Files.newInputStream(store)) {
            keys.load(in, PASSWORD.toCharArray());
        }
        return keys;
    }

    private Path write(String name, String kind, byte[] content) throws IOException {
        String lines = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content);
        return Files.writeString(
                directory.resolve(name), "-----BEGIN " + kind + "-----\n" + lines + "\n-----END " + kind + "-----\n");
    }

    /** Returns the file with the certificate of this authority. */
    public Path certificate() {
        return directory.resolve("ca.pem");
    }

    /**
     * Issues a certificate; a second call for the same name replaces the files.
     *
     * @param hosts as keytool names them: {@code ip:127.0.0.1} or {@code dns:localhost}
     */
    public TlsFiles issue(String name, String hosts)
            throws IOException, InterruptedException, GeneralSecurityException {
        return issue(name, hosts, "secp256r1");
    }

    /** Writes a list that revokes a certificate, and returns its file. */
    public Path revoke(TlsFiles files) throws IOException, InterruptedException {
        Path list = directory.resolve("revoked.pem");
        String number = PemFiles.certificates(files.certificate())
                .get(0)
                .getSerialNumber()
                .toString();
        run("-gencrl", "-alias", "ca", "-id", number, "-rfc", "-file", list.toString());
        return list;
    }

    /** Issues a certificate for a key on this curve. */
    public TlsFiles issue(String name, String hosts, String curve)
            throws IOException, InterruptedException, GeneralSecurityException {
        String alias = name + ++issued;
        keytool("-alias", alias, "-dname", "CN=" + name, "-ext", "san=" + hosts, "-signer", "ca", "-groupname", curve);
        KeyStore keys = read();
        return new TlsFiles(
                write(name + ".pem", "CERTIFICATE", keys.getCertificate(alias).getEncoded()),
                write(
                        name + "-key.pem",
                        "PRIVATE KEY",
                        keys.getKey(alias, PASSWORD.toCharArray()).getEncoded()),
                Optional.of(certificate()));
    }
}
