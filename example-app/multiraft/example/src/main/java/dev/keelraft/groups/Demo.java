package dev.keelraft.groups;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Kills a process, adds one, and replaces a lost disk, all during writes. Checks each acknowledged write after each step. */
public final class Demo {
    private static final int GROUPS = 1000;
    private static final int ROUNDS = 3;

    private interface Step {
        void run() throws IOException;
    }

    private Demo() {}

    /** Runs the demonstration. With arguments, runs {@link Main} instead. */
    public static void main(String[] args) throws IOException {
        if (args.length > 0) {
            Main.main(args);
        } else {
            Main.haltOnUncaught();
            run();
        }
    }

    private static void run() throws IOException {
        Path directory = Files.createTempDirectory("keel-groups");
        // These processes end before the optimizing compiler would pay.
        try (Processes processes =
                new Processes(directory, 4, List.of("-XX:TieredStopAtLevel=1", Main.class.getName()))) {
            Client client = new Client(processes.clientAddresses, GROUPS);
            client.create(0, GROUPS);
            System.out.println("Started three processes with " + GROUPS + " groups, in " + directory);
            write(client);
            int victim = client.leader(0);
            duringWrites(client, () -> {
                String status = client.post(victim, List.of("status")).get(0);
                processes.kill(victim);
                System.out.println("Killed member " + victim + ", whose status was: " + status);
            });
            duringWrites(client, () -> processes.start(victim));
            System.out.println("Restarted member " + victim + " from its log");
            check(client, 1, 2, 3);
            duringWrites(client, () -> {
                processes.start(4);
                client.move(2, "replace 1 4");
            });
            System.out.println("Added member 4, and moved all groups of member 1 there");
            duringWrites(client, () -> {
                processes.kill(2);
                processes.wipe(2);
                processes.start(2);
                client.move(2, "repair 2");
            });
            System.out.println("Wiped the directory of member 2, and replaced it");
            check(client, 2, 3, 4);
        }
    }

    private static void duringWrites(Client client, Step step) throws IOException {
        CompletableFuture<Void> writing = CompletableFuture.runAsync(() -> write(client));
        step.run();
        writing.join();
    }

    private static void write(Client client) {
        for (int round = 0; round < ROUNDS; round++) {
            client.write(IntStream.range(0, GROUPS), "");
        }
        System.out.println("Wrote " + ROUNDS + " numbers to each group");
    }

    private static void check(Client client, int... members) {
        for (int member : members) {
            System.out.println("Member " + member + " has all " + client.check(member) + " acknowledged writes");
        }
    }
}
