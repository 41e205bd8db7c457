package dev.keelraft.wal;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The files of a suspended log, without the host's snapshot files. Java's API for files can neither drop a file from the page cache
 * nor count its blocks, so this class runs GNU coreutils.
 */
final class LogFiles {
    private final List<File> files = new ArrayList<>();

    LogFiles(File directory) {
        collect(directory);
    }

    private void collect(File file) {
        if (file.isFile()) {
            files.add(file);
        } else if (file.isDirectory() && !file.getName().equals("snap")) {
            Arrays.stream(file.listFiles()).forEach(this::collect);
        }
    }

    void dropFromPageCache() throws IOException {
        for (File file : files) {
            run(file, "dd", "if=" + file, "iflag=nocache", "count=0", "status=none");
        }
    }

    /** Returns the allocated disk space, which includes the files that wait for reuse. */
    long diskBytes() throws IOException {
        long bytes = 0;
        for (File file : files) {
            String output = run(file, "du", "--block-size=1", file.toString());
            bytes += output.isEmpty() ? 0 : Long.parseLong(output.split("\t", 2)[0]);
        }
        return bytes;
    }

    /** Returns the output; empty if the file is gone, because a suspended process still completes its system calls. */
    private static String run(File file, String... command) throws IOException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.onExit().join().exitValue() == 0) {
            return output;
        }
        if (file.exists()) {
            throw new IOException(String.join(" ", command) + " has failed: " + output);
        }
        return "";
    }
}
