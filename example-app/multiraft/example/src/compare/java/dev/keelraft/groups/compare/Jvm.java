package dev.keelraft.groups.compare;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The {@code java} of one side, with its options. */
final class Jvm {
    private final String java;
    private final List<String> options;
    private String version = "";

    /** The options come after the limit of the heap, so they can replace it. */
    Jvm(String java, int heapGiB, List<String> options) {
        this.java =
                java.contains(File.separator) ? Path.of(java).toAbsolutePath().toString() : java;
        this.options = Stream.concat(Stream.of("-Xmx" + heapGiB + "g"), options.stream())
                .toList();
    }

    /** Starts the JVM once, so that a wrong option is reported before any other side has run. */
    void check(String side, Path home) throws IOException {
        Process process = command(List.of("-version"))
                .directory(home.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        if (process.onExit().join().exitValue() != 0) {
            throw new IOException("the JVM of " + side + " does not start with " + options + ": " + output.strip());
        }
        version = output.replaceFirst("(?s).* version \"([^\"]+)\".*", "$1").strip();
    }

    /** Returns the command of a {@link Member}. The properties begin with {@code -D}. */
    ProcessBuilder member(
            List<String> properties, List<String> classPath, String serverClass, int id, List<String> settings) {
        List<String> arguments = new ArrayList<>(properties);
        arguments.addAll(List.of("-cp", String.join(File.pathSeparator, classPath), Member.class.getName()));
        arguments.addAll(List.of(Member.class.getPackageName() + "." + serverClass, Integer.toString(id)));
        arguments.addAll(settings);
        return command(arguments);
    }

    private ProcessBuilder command(List<String> arguments) {
        // A compiler's thread must stay, because Linux reports its processor time only while it exists.
        List<String> command = new ArrayList<>(List.of(java, "-XX:-UseDynamicNumberOfCompilerThreads"));
        command.addAll(options);
        command.addAll(arguments);
        return new ProcessBuilder(command);
    }

    @Override
    public String toString() {
        return "JDK " + version + " with `" + String.join(" ", options) + "`";
    }
}
