package dev.keelraft.example.server;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Describes the problem with a file in words, because some of the JDK's exceptions for files describe it only by their class
 * name.
 */
final class FileProblem {
    private static final String ANOTHER = "name another directory with --data-dir";

    private FileProblem() {}

    /** Returns the first {@link FileSystemException} among a failure and its causes, or null if there is none. */
    static @Nullable FileSystemException in(Throwable failure) {
        for (Throwable thrown = failure; thrown != null; thrown = thrown.getCause()) {
            if (thrown instanceof FileSystemException found) {
                return found;
            }
        }
        return null;
    }

    /** Returns whether the disk is not the cause: the path is wrong, or this user may not use the file. */
    static boolean isOfPath(FileSystemException failure) {
        return failure.getReason() == null;
    }

    /** Returns a text with the problem, the path, and what to do. */
    static String text(FileSystemException failure) {
        String file = String.valueOf(failure.getFile());
        if (failure instanceof AccessDeniedException) {
            return noPermission(Path.of(file).toAbsolutePath());
        }
        if (failure instanceof NoSuchFileException) {
            return file + " does not exist. Mount the disk that it is on, or " + ANOTHER + ".";
        }
        if (failure instanceof NotDirectoryException || failure instanceof FileAlreadyExistsException) {
            return file + " is a file, but must be a directory. Move the file away, or " + ANOTHER + ".";
        }
        return file + " cannot be used: " + failure.getReason() + ". Remove the cause, or " + ANOTHER + ".";
    }

    /* If the file does not exist, or this user cannot see it, the permissions of its directory are the cause. */
    private static String noPermission(Path denied) {
        Path file = denied;
        while (!Files.exists(file) && file.getParent() != null) {
            file = file.getParent();
        }
        String user = System.getProperty("user.name");
        return "the user " + user + " has no permission for " + file + owner(file)
                + ". Start the server as the owner of the data, make " + user + " the owner with chown, or "
                + ANOTHER + ".";
    }

    private static String owner(Path file) {
        try {
            return ", which belongs to " + Files.getOwner(file).getName();
        } catch (IOException | UnsupportedOperationException e) {
            return "";
        }
    }
}
