package dev.keelraft.host;

import dev.keelraft.host.ManyGroups.Step;
import dev.keelraft.host.tcp.FreePorts;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Measures three processes with many groups: {@code ManyGroupsCluster GROUPS SECONDS [TICK | kill | busy]}. After the measurements of {@link ManyGroups}
 * a member fails, and starts again. With TICK, in milliseconds, the benchmark only measures groups that have no work and do not rest.
 *
 * <p>The member first freezes, and is killed after the elections. With {@code kill}, it is killed at once. Then
 * the machine frees the member's memory during the elections, which can stall the disk of a virtual machine. With {@code busy}, the other
 * groups have full load during the elections, instead of single writes.
 *
 * <p>The environment variable {@code KEEL_JAVA_OPTS} has more options for the JVMs of the members.
 */
public final class ManyGroupsCluster {
    private static final int MEMBERS = 3;
    private static final int PATIENCE_MINUTES = 10;

    private final List<String> arguments;
    private final Path directory;
    private final long awakeTick;

    private ManyGroupsCluster(List<String> arguments, Path directory, long awakeTick) {
        this.awakeTick = awakeTick;
        this.arguments = arguments;
        this.directory = directory;
    }

    /** Runs the whole measurement. */
    public static void main(String[] arguments) throws IOException, InterruptedException, TimeoutException {
        String ports = FreePorts.find(MEMBERS).stream()
                .map(port -> Integer.toString(port))
                .collect(Collectors.joining(","));
        Path directory = Files.createTempDirectory("keel-many-groups-");
        String mode = arguments.length > 2 ? arguments[2] : "0";
        long awakeTick = mode.equals("kill") || mode.equals("busy") ? 0 : Long.parseLong(mode);
        ManyGroupsCluster cluster =
                new ManyGroupsCluster(List.of(arguments[0], arguments[1], ports), directory, awakeTick);
        List<Member> members = new ArrayList<>();
        try {
            for (int id = 1; id <= MEMBERS; id++) {
                members.add(cluster.start(id));
            }
            take(Step.START, members);
            take(Step.IDLE, members);
            if (awakeTick > 0) {
                // By now the JVMs have compiled the code.
                take(Step.IDLE, members);
            } else {
                cluster.work(members, mode.equals("kill"), mode.equals("busy"));
            }
        } finally {
            for (Member member : members) {
                member.process.destroyForcibly().waitFor();
            }
            delete(directory);
        }
    }

    private void work(List<Member> members, boolean killsAtOnce, boolean isBusy)
            throws IOException, InterruptedException, TimeoutException {
        for (Step step :
                List.of(Step.WRITE_FIRST, Step.WRITE_TO_ALL, Step.WRITE_TO_ALL, Step.WRITE_TO_SOME, Step.IDLE)) {
            take(step, members);
        }
        List<Member> survivors = members.subList(1, MEMBERS);
        Step comparison = isBusy ? Step.WRITE_TO_SOME : Step.WRITE_SINGLY;
        take(comparison, survivors);
        members.get(0).signal(killsAtOnce ? "KILL" : "STOP");
        take(isBusy ? Step.SURVIVE_BUSY : Step.SURVIVE, survivors);
        take(comparison, survivors);
        members.get(0).process.destroyForcibly().waitFor();
        members.set(0, start(1));
        take(Step.START, members.subList(0, 1));
    }

    private static void take(Step step, List<Member> members)
            throws IOException, InterruptedException, TimeoutException {
        long begin = System.nanoTime();
        for (Member member : members) {
            member.process.outputWriter().append(step + "\n").flush();
        }
        for (Member member : members) {
            member.await("member ");
        }
        System.out.printf("%s took %.1f s%n%n", step, (System.nanoTime() - begin) / 1e9);
    }

    private static void delete(Path directory) throws IOException {
        List<Path> files;
        try (Stream<Path> all = Files.walk(directory)) {
            files = all.sorted(Comparator.reverseOrder()).toList();
        }
        for (Path file : files) {
            Files.delete(file);
        }
    }

    private Member start(int id) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx2g",
                // As the README of keel-host recommends for few processors.
                "-XX:FreqInlineSize=50",
                "-XX:InlineSmallCode=500",
                "-XX:MaxInlineLevel=5",
                "-D" + ManyGroups.AWAKE + "=" + awakeTick,
                "-cp",
                System.getProperty("java.class.path"),
                ManyGroups.class.getName(),
                Integer.toString(id),
                directory.resolve("member" + id).toString()));
        command.addAll(arguments);
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment()
                .merge(
                        "JDK_JAVA_OPTIONS",
                        System.getenv().getOrDefault("KEEL_JAVA_OPTS", ""),
                        (all, own) -> all + " " + own);
        return new Member(builder.redirectError(ProcessBuilder.Redirect.DISCARD) // the log
                .start());
    }

    /** A process. What it prints is passed on. */
    private static final class Member {
        private final Process process;
        private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();

        Member(Process process) {
            this.process = process;
            // A frozen process would not end with Ctrl-C.
            Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
            Thread reader = new Thread(this::read);
            reader.setDaemon(true);
            reader.start();
        }

        void signal(String name) throws IOException, InterruptedException {
            String command = "kill -s " + name + " " + process.pid();
            System.out.println(command);
            if (new ProcessBuilder("sh", "-c", command).inheritIO().start().waitFor() != 0) {
                throw new IOException("the benchmark needs a POSIX shell that can run: " + command);
            }
        }

        private void read() {
            try (BufferedReader output = process.inputReader()) {
                for (String line = output.readLine(); line != null; line = output.readLine()) {
                    System.out.println(line);
                    lines.add(line);
                }
            } catch (IOException e) {
                System.out.println("a member no longer prints: " + e);
            }
        }

        /** Returns when the process has printed a line with the text, after those that earlier calls have seen. */
        void await(String text) throws InterruptedException, TimeoutException {
            String line;
            do {
                line = lines.poll(PATIENCE_MINUTES, TimeUnit.MINUTES);
                if (line == null) {
                    throw new TimeoutException("a member did not print: " + text);
                }
            } while (!line.contains(text));
        }
    }
}
