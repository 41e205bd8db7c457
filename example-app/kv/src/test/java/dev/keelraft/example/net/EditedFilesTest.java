package dev.keelraft.example.net;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.junit.jupiter.api.Named.named;

import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A file of keys or certificates, as an editor saves it, works or gets a message with the cause. */
@LongRun
class EditedFilesTest {
    private static String certificate = "";
    private static String key = "";
    private static String authority = "";
    private static String revoked = "";

    private final Path directory;

    EditedFilesTest(@TempDir Path directory) {
        this.directory = directory;
    }

    @BeforeAll
    static void issue(@TempDir Path folder) throws Exception {
        TestAuthority issuer = new TestAuthority(folder);
        TlsFiles files = issuer.issue("m1", "ip:127.0.0.1");
        certificate = read(files.certificate());
        key = read(files.key());
        authority = read(issuer.certificate());
        revoked = read(issuer.revoke(files));
    }

    private static String read(Path file) throws IOException {
        return Files.readString(file).replace("\r", "").strip() + "\n";
    }

    private Path write(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text);
    }

    private Tls load(String keyText, String authorities) throws IOException {
        return new Tls(new TlsFiles(
                write("m1.pem", certificate), write("key.pem", keyText), Optional.of(write("ca.pem", authorities))));
    }

    private void assertRefused(String keyText, String authorities, String... words) {
        assertThatIOException()
                .isThrownBy(() -> load(keyText, authorities))
                .withMessageContainingAll(words)
                .withMessageNotContaining(key.lines().toList().get(1));
    }

    static Stream<Named<UnaryOperator<String>>> harmless() {
        return Stream.of(
                named("byte order mark", text -> "\uFEFF" + text),
                named("CRLF", text -> text.replace("\n", "\r\n")),
                named("CR", text -> text.replace('\n', '\r')),
                named("trailing spaces", text -> text.replace("\n", " \t\n")),
                named("indentation", text -> text.indent(4)),
                named("no-break spaces", text -> text.replace("\n", "\n\u00A0")),
                named("empty lines", text -> text.replace("\n", "\n\n")),
                named("no last line break", String::strip),
                named("one line", text -> text.replace('\n', ' ')),
                named("comments", text -> "# BEGIN of Zoë's FRONT-END\n-----\n" + text + "subject=CN=m1\n"));
    }

    @ParameterizedTest
    @MethodSource("harmless")
    void white_space_and_comments_change_nothing(UnaryOperator<String> edit) throws IOException {
        String both = edit.apply(authority) + edit.apply(certificate);
        load(edit.apply(key), both);

        assertThat(PemFiles.certificates(write("edited", both)))
                .isEqualTo(PemFiles.certificates(write("plain", authority + certificate)))
                .hasSizeGreaterThan(1);
        assertThat(PemFiles.revoked(write("list", edit.apply(revoked)))).hasSize(1);
    }

    @Test
    void one_file_may_have_the_key_and_the_certificates() throws IOException {
        load(certificate + key, key + authority + revoked);
    }

    @Test
    void a_block_without_its_first_or_last_line_is_refused() {
        String second = "line " + (authority.lines().count() + 1);
        String cut = authority.replace("-----END CERTIFICATE-----\n", "");
        assertRefused(key, authority + cut, "ca.pem lacks the line -----END CERTIFICATE-----", second);
        assertRefused(key, cut + authority, "ca.pem lacks the line -----END CERTIFICATE-----", "line 1");
        assertRefused(
                key, authority + authority.replace("-----BEGIN CERTIFICATE-----\n", ""), "lacks the line -----BEGIN");
        assertRefused(key.replaceAll("-----END.*", ""), authority, "key.pem lacks the line -----END PRIVATE KEY-----");
        assertThatIOException()
                .isThrownBy(() -> PemFiles.revoked(write("list", revoked + revoked.replaceAll("-----END.*", ""))))
                .withMessageContaining("lacks the line -----END X509 CRL-----");
    }

    @Test
    void a_block_with_other_dashes_is_refused() {
        for (String dashes : List.of("----", "\u2014\u2013")) {
            assertRefused(
                    key,
                    authority + authority.replace("-----", dashes),
                    "damaged BEGIN line: line " + (authority.lines().count() + 1));
        }
    }

    @Test
    void a_damaged_body_is_refused() {
        assertRefused(key.replaceFirst("\n", "\n> "), authority, "key.pem", "U+003E (GREATER-THAN SIGN) in line 2");
        assertRefused(key, authority + authority.replaceFirst("\n.*", ""), "ca.pem", "damaged certificate");
        assertRefused(key, authority + "-----BEGIN CERTIFICATE-----\n-----END CERTIFICATE-----", "damaged certificate");
    }

    @Test
    void utf_16_is_named_also_after_other_text() throws IOException {
        Path keys = Files.writeString(directory.resolve("keys"), key, UTF_16);
        assertThatIOException().isThrownBy(() -> PemKey.read(keys)).withMessageContaining("UTF-16");
        assertRefused(key, authority + new String(authority.getBytes(UTF_16LE), UTF_8), "ca.pem has text in UTF-16");
    }

    @Test
    void an_encrypted_key_of_the_traditional_form_is_named() {
        String encrypted = """
                -----BEGIN RSA PRIVATE KEY-----
                Proc-Type: 4,ENCRYPTED
                DEK-Info: AES-256-CBC,00112233445566778899AABBCCDDEEFF

                AAAA
                -----END RSA PRIVATE KEY-----
                """;
        assertRefused(encrypted, authority, "key.pem is encrypted", "openssl pkey");
    }

    @Test
    void a_file_that_an_editor_has_given_another_name_is_missing() throws IOException {
        write("key.pem.txt", key);
        TlsFiles files = new TlsFiles(write("m1.pem", certificate), directory.resolve("key.pem"), Optional.empty());
        assertThatIOException().isThrownBy(() -> new Tls(files)).withMessageContaining("key.pem is missing");
    }

    @Test
    void a_second_key_is_refused() {
        assertRefused(
                key + key,
                authority,
                "key.pem has 2 private keys",
                "[1, " + (key.lines().count() + 1) + "]");
    }

    @Test
    void a_certificate_of_another_form_is_refused() {
        for (String kind : List.of("TRUSTED CERTIFICATE", "PKCS7")) {
            assertRefused(
                    key, authority + authority.replace("CERTIFICATE", kind), "the " + kind + " at line", "convert");
        }
    }

    @Test
    void der_works_alone_and_is_refused_before_pem() throws Exception {
        var certificates = PemFiles.certificates(write("plain", authority));
        Path der = Files.write(directory.resolve("der"), certificates.getFirst().getEncoded());
        assertThat(PemFiles.certificates(der)).isEqualTo(certificates);

        Files.writeString(der, certificate, StandardOpenOption.APPEND);
        assertThatIOException().isThrownBy(() -> PemFiles.certificates(der)).withMessageContaining("DER");
    }
}
