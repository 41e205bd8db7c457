package dev.keelraft.wal.files;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashSet;
import java.util.Set;

/**
 * The real file system, for a tool that may run as another user than the member, such as root. A replaced file keeps
 * its owner, group and mode. A new file or directory gets those of a given directory.
 */
public final class OwnedFiles extends ForwardingFiles {
    private static final Set<PosixFilePermission> EXECUTE = PosixFilePermissions.fromString("--x--x--x");

    private final Path model;

    /** Uses a directory that the member has created as the model. */
    public OwnedFiles(Path model) {
        super(new DiskFiles());
        this.model = model;
    }

    @Override
    public void createDirectory(Path directory) throws IOException {
        super.createDirectory(directory);
        require(model, directory);
    }

    @Override
    public OpenFile create(Path file) throws IOException {
        OpenFile created = super.create(file);
        try {
            require(model, file);
            return created;
        } catch (Throwable e) {
            created.close();
            throw e;
        }
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        require(to, from);
        super.rename(from, to);
    }

    private static void require(Path model, Path made) throws IOException {
        if (!copyAccess(model, made)) {
            Files.delete(made);
            throw new IOException("this user cannot give " + made + " to " + Files.getOwner(model)
                    + ", which would lock the member out: run the command as that user");
        }
    }

    /**
     * Gives a new file or directory the owner, group and mode of a model, as far as this process may. Does nothing if
     * the model does not exist, or the file system has no POSIX permissions.
     *
     * @return whether the owner of the model, or else its group, can write the result
     */
    public static boolean copyAccess(Path model, Path made) throws IOException {
        if (!made.getFileSystem().supportedFileAttributeViews().contains("posix") || !Files.exists(model)) {
            return true;
        }
        PosixFileAttributes wanted = Files.readAttributes(model, PosixFileAttributes.class);
        // The member's user can put a link in place of the file, and root must not follow it.
        PosixFileAttributeView view =
                Files.getFileAttributeView(made, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
        PosixFileAttributes found = view.readAttributes();
        Set<PosixFilePermission> mode = new HashSet<>(wanted.permissions());
        if (wanted.isDirectory() && !found.isDirectory()) {
            mode.removeAll(EXECUTE);
        }
        boolean hasMode = found.permissions().equals(mode) || succeeds(() -> view.setPermissions(mode));
        boolean hasGroup = found.group().equals(wanted.group()) || succeeds(() -> view.setGroup(wanted.group()));
        boolean hasOwner = found.owner().equals(wanted.owner()) || succeeds(() -> view.setOwner(wanted.owner()));
        return hasOwner || (hasGroup && hasMode && mode.contains(PosixFilePermission.GROUP_WRITE));
    }

    private interface Setter {
        void set() throws IOException;
    }

    private static boolean succeeds(Setter setter) throws IOException {
        try {
            setter.set();
            return true;
        } catch (FileSystemException notPermitted) {
            return false;
        }
    }
}
