package dev.keelraft.tool;

import dev.keelraft.host.fixtures.JavaProcess;
import dev.keelraft.host.fixtures.Release;
import dev.keelraft.testsupport.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Runs the keel-tool of an earlier release in a process, whose output goes to files in a directory. */
record ReleasedTool(Release release, Path directory) {
    public static void main(String[] arguments) {
        Release.printSources();
        KeelTool.main(arguments);
    }

    Call run(Object... arguments) {
        Path out = directory.resolve("tool.out");
        Path err = directory.resolve("tool.err");
        List<String> words = Stream.of(arguments).map(String::valueOf).toList();
        try {
            Process process = JavaProcess.of(ReleasedTool.class, release.jvmOptions(), words)
                    .redirectOutput(out.toFile())
                    .redirectError(err.toFile())
                    .start();
            try {
                Await.that("the end of keel-tool " + words, () -> !process.isAlive());
            } finally {
                process.destroyForcibly();
            }
            Call call = new Call(process.exitValue(), Files.readString(out), Files.readString(err));
            release.assertLoadedIn(call.err());
            return call;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
