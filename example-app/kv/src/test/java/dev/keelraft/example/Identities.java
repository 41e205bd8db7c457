package dev.keelraft.example;

import dev.keelraft.testsupport.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A cluster draws its identity in the first moments after an election. */
public final class Identities {
    private Identities() {}

    /** Waits until the member with a data directory has stored the identity. */
    public static void await(Path directory) {
        Await.that("the identity in " + directory, () -> {
            try {
                return Files.readString(directory.resolve("cluster-identity")).contains("settled");
            } catch (IOException e) {
                return false;
            }
        });
    }
}
