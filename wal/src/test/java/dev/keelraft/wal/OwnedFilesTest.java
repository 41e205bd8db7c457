package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testsupport.Needs;
import dev.keelraft.wal.files.OwnedFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the member can still use the files that a repair has written. */
class OwnedFilesTest {
    @TempDir
    private Path model = Path.of("");

    @Test
    void a_new_file_gets_the_mode_of_the_model_and_a_replaced_one_keeps_its_mode() throws IOException {
        Needs.posixFiles();
        Files.setPosixFilePermissions(model, PosixFilePermissions.fromString("rwxr-x---"));
        OwnedFiles files = new OwnedFiles(model);
        files.createDirectory(model.resolve("directory"));
        files.create(model.resolve("new")).close();
        assertThat(modeOf("directory")).isEqualTo("rwxr-x---");
        assertThat(modeOf("new")).isEqualTo("rw-r-----");
        Path old = Files.createFile(model.resolve("old"));
        Files.setPosixFilePermissions(old, PosixFilePermissions.fromString("rw-rw----"));
        files.rename(model.resolve("new"), old);
        assertThat(modeOf("old")).isEqualTo("rw-rw----");
    }

    @Test
    void root_gives_a_new_file_to_the_owner_and_the_group_of_the_model() throws Exception {
        Root.assume();
        Root.run("chown", "4242:4243", model.toString());
        new OwnedFiles(model).create(model.resolve("new")).close();
        assertThat(Files.readAttributes(model.resolve("new"), "unix:uid,gid"))
                .isEqualTo(Map.of("uid", 4242, "gid", 4243));
    }

    private String modeOf(String name) throws IOException {
        return PosixFilePermissions.toString(Files.getPosixFilePermissions(model.resolve(name)));
    }
}
