package dev.keelraft.groups;

import static dev.keelraft.map.Refusal.require;

import dev.keelraft.map.Flags;
import dev.keelraft.multiraft.internal.DirectoryRescue;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The command {@code rescue}: shows the plan of a rescue, and carries it out with {@code --force}. */
final class RescueCommand {
    private final Flags flags;
    private final List<Long> lost;
    private final Optional<Path> surveys;
    private final boolean forces;

    /** Reads the arguments after the name of the command, or throws {@link IllegalArgumentException}. */
    RescueCommand(List<String> typed) {
        List<String> args = new ArrayList<>();
        typed.forEach(arg -> args.addAll(List.of(arg.split("=", arg.matches("--(lost|surveys)=.*") ? 2 : 1))));
        lost = take(args, "--lost").stream()
                .flatMap(ids -> Stream.of(ids.split(",", -1)))
                .map(Flags::parseId)
                .toList();
        surveys = take(args, "--surveys").map(Path::of);
        forces = args.removeIf("--force"::equals);
        flags = Flags.parse(args.toArray(String[]::new));
    }

    private static Optional<String> take(List<String> args, String flag) {
        int at = args.indexOf(flag);
        if (at < 0) {
            return Optional.empty();
        }
        args.remove(at);
        require(at < args.size() && !args.get(at).matches("--.*|\\s*"), flag + " needs a value");
        require(!args.contains(flag), flag + " is given twice");
        return Optional.of(args.remove(at));
    }

    void run(Consumer<String> out) throws IOException {
        new DirectoryRescue(Server.settingsOf(flags), lost, surveys, forces)
                .run()
                .forEach(out);
        if (!forces) {
            out.accept("If the lost directories never return, repeat the command with --force.");
        }
    }
}
