package dev.keelraft.wal.tool.internal;

import dev.keelraft.wal.WalException;
import dev.keelraft.wal.WalProgress;
import dev.keelraft.wal.WalVerdict;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The arguments, the output and the exit codes that the commands share. */
final class LogArgument {
    private static final int FAILED = 4;
    private static final Path LOG = Path.of("raft");

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "DIRECTORY", description = "the member's data directory, which contains the folder raft")
    private Path directory = Path.of("");

    @Option(names = "--json", description = "print JSON, one object per line")
    private boolean json;

    /** The work of one command. */
    interface Body {
        /** Writes the result, and returns the exit code. */
        int run(Output out, WalProgress progress);
    }

    /**
     * Returns the member's data directory, also if the argument is the log directory in it.
     *
     * @throws ParameterException if the argument is a file, or a directory inside a log
     */
    Path directory() {
        for (Path part = directory.toAbsolutePath().normalize(); part != null; part = part.getParent()) {
            Path member = part.getParent();
            if (member != null && LOG.equals(part.getFileName()) && isLog(part) && !isLog(directory)) {
                throw wrong(directory + " is a part of a log: name the member's data directory, " + member);
            }
        }
        if (Files.exists(directory) && !Files.isDirectory(directory)) {
            throw wrong(directory + " is a file: name the member's data directory, which contains the folder raft");
        }
        Path plain = directory.toAbsolutePath().normalize();
        Path parent = plain.getParent();
        if (parent != null && plain.endsWith(LOG) && !Files.exists(directory.resolve(LOG)) && isLog(directory)) {
            return parent;
        }
        return directory;
    }

    private static boolean isLog(Path path) {
        return Files.exists(path.resolve("MARK")) || Files.exists(path.resolve("IDENTITY"));
    }

    /** Returns the command that repairs this log, with the name of the program that runs. */
    String repairCommand() {
        return spec.parent().qualifiedName() + " repair " + quoted(directory().toString());
    }

    /** Returns the path as one word of this system's shell. */
    private static String quoted(String path) {
        if (path.replace(File.separatorChar, '/').matches("[\\w./:-]+")) {
            return path;
        }
        return File.separatorChar == '/' ? "'" + path.replace("'", "'\\''") + "'" : '"' + path + '"';
    }

    /** Returns the id of a cluster as the other commands of the program print it. */
    String clusterText(long id) {
        return spec.root().userObject() instanceof WalCommand.SignedClusterIds
                ? Long.toString(id)
                : Long.toUnsignedString(id);
    }

    /** Parses the id of a cluster, with or without a sign. */
    long clusterId(String text) {
        try {
            return Long.parseLong(text);
        } catch (NumberFormatException e) {
            return id("--cluster", text);
        }
    }

    boolean json() {
        return json;
    }

    /**
     * Runs a command, and returns the exit code. A reader that closes the output early, as {@code head} does, is no
     * error, and does not hide a verdict.
     */
    int run(Body body) {
        ProgressBar progress = ProgressBar.onErrorStream(spec.commandLine().getErr());
        Output out = new Output(spec.commandLine().getOut(), progress::clear);
        try {
            int exitCode = body.run(out, progress);
            out.flush();
            return exitCode;
        } catch (Output.ClosedException e) {
            return 0;
        } catch (WalException e) {
            progress.clear();
            say(String.valueOf(e.getMessage()));
            return FAILED;
        } finally {
            progress.clear();
        }
    }

    /** Writes a text to the error stream. */
    void say(String text) {
        spec.commandLine().getErr().println(spec.qualifiedName() + ": " + text);
    }

    /** Returns the exception for an invalid argument. */
    ParameterException wrong(String text) {
        return new ParameterException(spec.commandLine(), text);
    }

    /** Parses an unsigned number of 64 bits, decimal or hexadecimal with {@code 0x}. */
    long id(String option, String text) {
        try {
            return text.startsWith("0x") ? Long.parseUnsignedLong(text.substring(2), 16) : Long.parseUnsignedLong(text);
        } catch (NumberFormatException e) {
            throw wrong(option + " " + text + ": must be a number from 0 to 18446744073709551615, or 0x with up to 16"
                    + " hexadecimal digits");
        }
    }

    /** Returns the exit code for a verdict. */
    static int exitCode(WalVerdict verdict) {
        return verdict.kind() == WalVerdict.Kind.DAMAGED && verdict.unreadable().isEmpty()
                ? 0
                : exitCode(verdict.kind());
    }

    static int exitCode(WalVerdict.Kind kind) {
        return switch (kind) {
            case CLEAN -> 0;
            case TORN -> 1;
            case CORRUPT -> 2;
            case IDENTITY -> 3;
            case IO_ERROR -> FAILED;
            case UNSUPPORTED -> 5;
            case DAMAGED -> 6;
        };
    }
}
