package dev.keelraft.groups;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** Runs three processes, kills one during the writes, restarts it, and checks each acknowledged write on each member. */
final class Demo {
    private static final int GROUPS = 1000;
    private static final int ROUNDS = 3;

    private Demo() {}

    static void run() throws IOException {
        Path directory = Files.createTempDirectory("keel-groups");
        try (Processes processes = new Processes(directory)) {
            Client client = new Client(processes.addresses, GROUPS);
            client.create(0, GROUPS);
            System.out.println("Started three processes with " + GROUPS + " groups, in " + directory);
            write(client);
            int victim = client.leader(0);
            CompletableFuture<Void> writing = CompletableFuture.runAsync(() -> write(client));
            String status = client.post(victim, List.of("status")).get(0);
            processes.kill(victim);
            System.out.println("Killed member " + victim + ", whose status was: " + status);
            writing.join();
            processes.start(victim);
            System.out.println("Restarted member " + victim + " from its log");
            write(client);
            for (int member = 1; member <= processes.addresses.size(); member++) {
                System.out.println("Member " + member + " has all " + client.check(member) + " acknowledged writes");
            }
        }
    }

    private static void write(Client client) {
        for (int round = 0; round < ROUNDS; round++) {
            client.write(IntStream.range(0, GROUPS), "");
        }
        System.out.println("Wrote " + ROUNDS + " numbers to each group");
    }
}
