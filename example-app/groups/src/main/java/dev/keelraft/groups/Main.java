package dev.keelraft.groups;

import static dev.keelraft.map.Refusal.require;

import dev.keelraft.map.Endpoint;
import dev.keelraft.map.Flags;
import dev.keelraft.wal.WalException;
import java.io.IOException;
import java.util.List;

/** Runs one member of all groups until it is killed. Without arguments, runs the {@link Demo}. */
public final class Main {
    private static final String USAGE = """
            usage: java -jar groups.jar --id ID --data DIRECTORY --founders ID=ADDRESS,...
            --founders names all processes, and never changes. An ADDRESS is HOST:PORT, or a PORT of 127.0.0.1.
            Without arguments, the jar runs a demonstration.""";

    private Main() {}

    /** Exits with 1 after a failure, and with 2 if a flag is wrong. */
    public static void main(String[] args) {
        try {
            if (args.length == 0) {
                Demo.run();
            } else if (List.of(args).contains("--help")) {
                System.out.println(USAGE);
            } else {
                Flags flags = Flags.parse(args);
                require(
                        flags.founders().containsKey(flags.id()),
                        "--id " + flags.id() + " is not among the --founders");
                Server server = new Server(flags, Endpoint.bind(flags.address()));
                Thread.setDefaultUncaughtExceptionHandler((thread, thrown) -> server.failure.complete(thrown));
                server.failure.join().printStackTrace();
                System.exit(1);
            }
        } catch (IllegalArgumentException e) {
            System.err.println(e.getMessage() + "\n" + USAGE);
            System.exit(2);
        } catch (WalException e) {
            System.err.println(e.getMessage());
            System.exit(1);
        } catch (IOException | RuntimeException e) {
            e.printStackTrace();
            System.exit(1);
        }
    }
}
