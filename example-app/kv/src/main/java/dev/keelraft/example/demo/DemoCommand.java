package dev.keelraft.example.demo;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The command {@code demo}. The exit code is 0 if the demo succeeds, 1 if it fails, and 2 if the arguments are wrong.
 */
@Command(
        name = "demo",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Starts three servers on free ports of this machine, writes a text through all of them, kills the leader,"
                    + " starts it again, and checks that no write was lost or executed twice.",
            "The exit code is 0 if the check succeeds, and 1 if it fails."
        })
public final class DemoCommand implements Callable<Integer> {
    /** By its name, because that class knows all commands, and no command may know it. */
    private static final String MAIN_CLASS = "dev.keelraft.example.Main";

    private static final int SECONDS_MIN = 4;
    private static final int SECONDS_MAX = 600;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Option(
            names = "--input",
            paramLabel = "FILE",
            description = "the text file whose lines are written (default: README.md in the current directory, or the"
                    + " copy in the jar)")
    private @Nullable Path input;

    @Option(names = "--keep", description = "keep the servers running at the end, and print how to use and stop them")
    private boolean keep;

    @Option(
            names = "--seconds",
            paramLabel = "N",
            defaultValue = "20",
            description =
                    "how long to write, from " + SECONDS_MIN + " to " + SECONDS_MAX + " (default: ${DEFAULT-VALUE})")
    private int seconds;

    @Override
    public Integer call() throws InterruptedException {
        if (seconds < SECONDS_MIN || seconds > SECONDS_MAX) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--seconds " + seconds + ": must be from " + SECONDS_MIN + " to " + SECONDS_MAX);
        }
        Text text = text();
        try {
            Demo demo = new Demo(
                    serverCommand(),
                    text,
                    Duration.ofSeconds(seconds),
                    keep,
                    spec.commandLine().getOut());
            return demo.run() ? 0 : 1;
        } catch (IOException e) {
            spec.commandLine()
                    .getErr()
                    .println("keel-kv demo: cannot get the files, ports or processes that the demo needs: " + e);
            return 1;
        }
    }

    private Text text() {
        try {
            return input == null ? Text.readme(Path.of("")) : Text.read(input);
        } catch (IOException e) {
            throw new ParameterException(spec.commandLine(), "--input: " + e.getMessage(), e);
        }
    }

    /** Returns the command that starts a server. */
    static List<String> serverCommand() {
        return commandOf(List.of(), "server");
    }

    /** Returns a command of this program, with the Java and the class path of this process. */
    public static List<String> commandOf(List<String> jvmOptions, String... arguments) {
        String java = ProcessHandle.current()
                .info()
                .command()
                .orElse(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        List<String> command = new ArrayList<>(List.of(java));
        command.addAll(jvmOptions);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), MAIN_CLASS));
        command.addAll(List.of(arguments));
        return command;
    }
}
