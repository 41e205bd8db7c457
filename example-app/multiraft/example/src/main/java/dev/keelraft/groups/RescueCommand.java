package dev.keelraft.groups;

import dev.keelraft.multiraft.MultiRaft;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Shows the plan of a rescue, and carries it out with {@code --force}. */
@Command(sortOptions = false, description = "Rescues the groups of a stopped process that have lost their majority.")
final class RescueCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private Flags flags = new Flags();

    /** Lets an operator reuse the flags of the process. */
    @Option(names = "--clients", hidden = true)
    @SuppressWarnings("unused")
    private String clients = "";

    @Option(names = "--lost", paramLabel = "ID,...", description = "the processes whose directories never return")
    private Optional<String> lost = Optional.empty();

    @Option(
            names = "--surveys",
            paramLabel = "FOLDER",
            description =
                    "an existing folder, in which several remaining processes describe their directories for each other")
    private Optional<Path> surveys = Optional.empty();

    @Option(names = "--force", arity = "0", description = "carries the plan out. This can lose acknowledged writes")
    private boolean forces;

    @Override
    public Integer call() throws IOException {
        List<Integer> ids = lost.map(Flags::parseProcesses).orElse(List.of());
        MultiRaft.Builder builder = flags.builder();
        if (surveys.isPresent() && !Files.isDirectory(surveys.get())) {
            throw new IllegalArgumentException("invalid --surveys '" + surveys.get() + "': create that folder first");
        }
        Path folder = surveys.isPresent() ? surveys.get() : Files.createTempDirectory("surveys");
        PrintWriter out = spec.commandLine().getOut();
        try {
            (forces ? builder.rescue(ids, folder) : builder.planRescue(ids, folder)).forEach(out::println);
        } finally {
            if (surveys.isEmpty()) {
                deleteAll(folder);
            }
        }
        if (!forces) {
            out.println("If the lost directories never return, repeat the command with --force.");
        }
        return ExitCode.OK;
    }

    /** Deletes a directory with its content. Does not follow links. */
    static void deleteAll(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
