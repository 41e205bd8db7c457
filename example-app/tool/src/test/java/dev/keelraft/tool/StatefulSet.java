package dev.keelraft.tool;

import bank.Bank;
import bank.BankServer;
import dev.keelraft.host.fixtures.JavaProcess;
import dev.keelraft.host.internal.disk.StoreDirectories;
import dev.keelraft.host.tcp.FreePorts;
import dev.keelraft.testsupport.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Plays Kubernetes for the bank: pods with one command line, stable addresses, and volumes that outlive them. */
final class StatefulSet implements AutoCloseable {
    static final int MOST = 5;

    private final Path directory;
    private final List<Integer> ports = FreePorts.find(3 * MOST);
    private final Map<Integer, Process> pods = new TreeMap<>();

    /** How many versions of the schema the image of later starts has. */
    int image = 1;

    /** The program of a pod. */
    public static final class Pod {
        public static void main(String[] arguments) throws IOException {
            String[] schema = Arrays.copyOf(new String[] {Bank.ACCOUNTS, Bank.COUNTS}, Integer.getInteger("image"));
            BankServer.run(arguments, store -> new Bank(store, schema));
        }

        private Pod() {}
    }

    StatefulSet(Path directory) throws IOException {
        this.directory = directory;
    }

    String address(int pod) {
        return "127.0.0.1:" + ports.get(3 * pod);
    }

    String forClients(int pod) {
        return "127.0.0.1:" + ports.get(3 * pod + 1);
    }

    String forOperators(int pod) {
        return "127.0.0.1:" + ports.get(3 * pod + 2);
    }

    String initialMembers() {
        return address(0) + "," + address(1) + "," + address(2);
    }

    Path volume(int pod) {
        return directory.resolve("volume" + pod);
    }

    Set<Integer> running() {
        return pods.keySet();
    }

    /** Starts the pods below a number that do not run, and ends the others. */
    void scale(int replicas) throws IOException {
        for (int pod = 0; pod < MOST; pod++) {
            if (pod >= replicas) {
                end(pod, false);
            } else if (!pods.containsKey(pod)) {
                // The driver unpacks its library there, and a killed process leaves it.
                pods.put(
                        pod,
                        JavaProcess.start(
                                Pod.class,
                                List.of("-Xmx128m", "-Dimage=" + image, "-Djava.io.tmpdir=" + directory),
                                List.of(
                                        volume(pod).toString(),
                                        address(pod),
                                        initialMembers(),
                                        forClients(pod),
                                        forOperators(pod)),
                                directory.resolve("log" + pod)));
            }
        }
    }

    void end(int pod, boolean kills) {
        Process process = pods.remove(pod);
        if (process != null) {
            if (kills) {
                process.destroyForcibly();
            } else {
                process.destroy();
            }
            Await.that("the end of pod " + pod, () -> !process.isAlive());
        }
    }

    void loseVolume(int pod) throws IOException {
        end(pod, true);
        StoreDirectories.delete(volume(pod));
    }

    void killAll() {
        List.copyOf(pods.keySet()).forEach(pod -> end(pod, true));
    }

    @Override
    public void close() {
        killAll();
    }
}
