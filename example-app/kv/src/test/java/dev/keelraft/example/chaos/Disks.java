package dev.keelraft.example.chaos;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * A small file system for each member, which can be full. It takes a Linux machine, root, and a container that may mount;
 * without them the members' directories are common ones.
 */
final class Disks implements AutoCloseable {
    private static final String FILLER = "filler";

    private final List<Path> mounted = new ArrayList<>();

    /** Mounts the disks, if this machine lets us. */
    Disks(List<Member> members) throws IOException, InterruptedException {
        for (Member member : members) {
            String directory = member.directory().toString();
            if (!runs("mount", "-t", "tmpfs", "-o", "size=192m", "keel-chaos", directory)) {
                close();
                return;
            }
            mounted.add(member.directory());
        }
    }

    private static boolean runs(String... command) throws InterruptedException {
        try {
            return new ProcessBuilder(command)
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .start()
                            .waitFor()
                    == 0;
        } catch (IOException e) {
            return false;
        }
    }

    /** Returns whether {@link #fill} can work. */
    boolean canBeFull() {
        return !mounted.isEmpty();
    }

    /** Returns whether {@link #failSync} can work. */
    static boolean canFail() throws InterruptedException {
        return runs("strace", "-f", "-o", "/dev/null", "-e", "inject=fdatasync:error=EIO", "true");
    }

    void fill(Member member) throws IOException {
        try (OutputStream out = Files.newOutputStream(member.directory().resolve(FILLER))) {
            while (true) {
                out.write(new byte[4096]);
            }
        } catch (IOException full) {
            if (!String.valueOf(full.getMessage()).contains("No space left")) {
                throw full;
            }
        }
    }

    void makeRoom(Member member) throws IOException {
        Files.delete(member.directory().resolve(FILLER));
    }

    /** Deletes everything on the disk of a member. */
    void wipe(Member member) throws IOException {
        delete(member.directory());
    }

    /* Keeps the directory itself, where a disk may be mounted. */
    private static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                if (!file.equals(directory)) {
                    Files.delete(file);
                }
            }
        }
    }

    /** Copies the disk of a member, which must not write meanwhile. */
    void copy(Member member) throws IOException {
        Path copy = copyOf(member);
        if (Files.exists(copy)) {
            delete(copy);
        }
        copy(member.directory(), copy);
    }

    /** Replaces what is on the disk of a member by the copy. */
    void restore(Member member) throws IOException {
        wipe(member);
        copy(copyOf(member), member.directory());
    }

    private static Path copyOf(Member member) {
        return member.directory().resolveSibling(member.directory().getFileName() + ".copy");
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Path target = to.resolve(from.relativize(file));
                if (!Files.isDirectory(target)) {
                    Files.copy(file, target, StandardCopyOption.COPY_ATTRIBUTES);
                }
            }
        }
    }

    /** Makes the next sync of the member fail, and waits until the member ends. */
    void failSync(Member member) throws IOException, InterruptedException {
        Process strace = new ProcessBuilder(
                        "strace",
                        "-f",
                        "-o",
                        "/dev/null",
                        "-p",
                        "" + member.pid(),
                        "-e",
                        "trace=fdatasync,fsync",
                        "-e",
                        "inject=fdatasync,fsync:error=EIO")
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            BufferedReader messages =
                    new BufferedReader(new InputStreamReader(strace.getErrorStream(), StandardCharsets.UTF_8));
            String line = messages.readLine();
            if (line == null || !line.contains("attached")) {
                throw new IOException("strace: " + line);
            }
            member.awaitEnd();
        } finally {
            strace.destroyForcibly().waitFor();
        }
    }

    @Override
    public void close() {
        for (Path disk : mounted) {
            try {
                runs("umount", "-l", disk.toString());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        mounted.clear();
    }
}
