package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.example.server.ServerFailure.Kind;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the messages for exceptions of the JDK whose own text is only a path. */
class ServerFailureTest {
    private static void assertSays(Throwable thrown, Kind kind, String... words) {
        ServerFailure failure = ServerFailure.of(thrown);
        assertThat(failure.kind()).isEqualTo(kind);
        assertThat(failure.getMessage()).contains(words).doesNotContain("Exception");
    }

    @Test
    void a_missing_permission_names_the_directory_its_owner_and_the_way_out(@TempDir Path directory)
            throws IOException {
        String owner = Files.getOwner(directory).getName();
        assertSays(
                new AccessDeniedException(
                        directory.resolve("data").resolve("CLUSTER").toString()),
                Kind.OTHER,
                "the user " + System.getProperty("user.name") + " has no permission for " + directory
                        + ", which belongs to " + owner,
                "chown");
    }

    @Test
    void paths_that_do_not_fit_are_no_fault_of_the_disk() {
        assertSays(new NoSuchFileException("/data/x"), Kind.OTHER, "/data/x does not exist", "Mount");
        assertSays(new FileAlreadyExistsException("/data/x"), Kind.OTHER, "/data/x is a file", "--data-dir");
    }

    @Test
    void a_disk_that_fails_or_is_full_is_called_so() {
        assertSays(
                new FileSystemException("/data/x", null, "Read-only file system"),
                Kind.DISK,
                "/data/x cannot be used: Read-only file system");
        assertSays(new IOException("No space left on device"), Kind.DISK, "No space left on device", "Free space");
    }
}
