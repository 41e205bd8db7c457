package dev.keelraft.groups;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/** Runs one process until it is stopped. */
@Command(
        sortOptions = false,
        description = {
            "Runs one process. An ADDRESS is HOST:PORT, or a PORT of 127.0.0.1.",
            "After the loss of a majority, see: ${COMMAND-NAME} rescue --help"
        })
public final class Main implements Callable<Integer> {
    /** A full heap has no space for a new text. */
    private static final byte[] FULL_HEAP = "the process ends after a failure: OutOfMemoryError\n".getBytes(UTF_8);

    @Mixin
    private Flags flags = new Flags();

    @Option(
            names = "--clients",
            required = true,
            paramLabel = "ADDRESS",
            description = "the HTTP port for clients. With 0, the log names a free one")
    private String clients = "";

    private Main() {}

    /** Exits with 1 after a failure, and with 2 if a flag is wrong. */
    public static void main(String[] args) {
        System.setProperty("java.util.logging.SimpleFormatter.format", "%1$tFT%1$tT.%1$tL%1$tz %4$s %5$s%6$s%n");
        haltOnUncaught();
        if (args.length > 0 && args[0].equals("rescue")) {
            System.exit(commandLineOf(new RescueCommand())
                    .setCommandName(programName() + " rescue")
                    .execute(Arrays.copyOfRange(args, 1, args.length)));
        } else {
            System.exit(commandLineOf(new Main()).setCommandName(programName()).execute(args));
        }
    }

    /** Returns the name of the jar that runs, or else of this class. */
    private static String programName() {
        String path = System.getProperty("java.class.path");
        boolean isOneJar = path.endsWith(".jar") && !path.contains(File.pathSeparator);
        return isOneJar ? new File(path).getName() : Main.class.getName();
    }

    static CommandLine commandLineOf(Object command) {
        CommandLine line = new CommandLine(command).setExpandAtFiles(false);
        line.getCommandSpec()
                .addOption(OptionSpec.builder("-h", "--help")
                        .usageHelp(true)
                        .description("shows this text")
                        .build());
        return line.setExecutionExceptionHandler((thrown, failed, parsed) -> {
            if (thrown instanceof IllegalArgumentException || thrown instanceof IOException) {
                failed.getErr().println(thrown.getMessage());
                return thrown instanceof IOException ? ExitCode.SOFTWARE : ExitCode.USAGE;
            }
            throw thrown;
        });
    }

    @Override
    public Integer call() throws IOException {
        serve(new Server(flags, clients, group -> new Numbers()));
        return ExitCode.OK;
    }

    /** Waits until a failure ends the process. At SIGTERM, other processes take the groups over first. */
    static void serve(Server server) {
        Runtime.getRuntime().addShutdownHook(new Thread(server::close));
        try {
            server.raft.closed().join();
        } catch (CompletionException failure) {
            halt(failure);
        }
    }

    /** Lets a failure of any thread end the process. A supervisor can restart a process, but not one of its threads. */
    static void haltOnUncaught() {
        System.err.write(FULL_HEAP, 0, 0); // Links the call while there is heap for that.
        Thread.setDefaultUncaughtExceptionHandler((thread, cause) -> halt(cause));
    }

    /** Runs no shutdown hook, because a hook could wait for the thread that has failed. */
    private static synchronized void halt(Throwable cause) {
        try {
            System.err.print("the process ends after a failure: ");
            cause.printStackTrace();
        } catch (OutOfMemoryError full) {
            System.err.write(FULL_HEAP, 0, FULL_HEAP.length);
        } finally {
            Runtime.getRuntime().halt(ExitCode.SOFTWARE);
        }
    }
}
