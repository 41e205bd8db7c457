package dev.keelraft.groups.compare;

import static dev.keelraft.groups.compare.Options.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The program in {@code src/compare/go}. Its settings are the best that were found for three processes on two
 * processors.
 *
 * <ul>
 *   <li>The log is tan, with one file for all groups: a write takes less processor time than on Pebble. The row kill
 *       has Pebble, because tan restarts many groups far more slowly.
 *   <li>A second worker would cost more processor time for each write. A larger machine needs more.
 *   <li>The cost of a tick grows with the groups. So the election timeout is 1 s for 100 groups, 3 s for 1,000, and 9
 *       s for 10,000; for a kill, and on the line, 6 s.
 *   <li>Quiescence is off: dragonboat calls it experimental, and it would begin only after 20 election timeouts.
 *   <li>{@code GOGC=400} and {@code GOMEMLIMIT=3GiB} give fewer collections, and more resident memory.
 *   <li>Above 100 groups the queues are short. With the default ones, a group takes more than 1 MB.
 *   <li>A snapshot follows 100,000 entries, so dragonboat almost never compacts its log. Check-quorum and pre-vote
 *       are on, as in Keel.
 *   <li>Its limit on the log in memory stays off, because it refuses writes for ten election timeouts.
 * </ul>
 */
final class DragonboatSide implements Side {
    private static final String SETTING =
            "log=(tan|pebble)|quiesce=(true|false)|(workers|tick|election|GOGC)=[1-9]\\d{0,4}|GOMEMLIMIT=\\d+[MG]iB";

    private final String name;
    private final Map<String, String> replaced = new LinkedHashMap<>();

    DragonboatSide(String name, List<String> settings) {
        this.name = name;
        for (String setting : settings) {
            require(
                    setting.matches(SETTING),
                    "invalid setting '" + setting + "' of " + name
                            + ": write it as log=pebble, workers=2, tick=500, election=5, quiesce=true, GOGC=200 or GOMEMLIMIT=2GiB");
            String[] parts = setting.split("=", 2);
            replaced.put(parts[0], parts[1]);
        }
    }

    private Map<String, String> settings(Setup setup) {
        boolean isFew = setup.groups() <= (setup.isForKills() ? 1000 : 100);
        int tickMillis = isFew ? 200 : setup.groups() <= 1000 ? 1000 : setup.isForKills() ? 2000 : 3000;
        Map<String, String> settings = new LinkedHashMap<>();
        settings.put("log", setup.isForKills() ? "pebble" : "tan");
        settings.put("workers", "1");
        settings.put("tick", Integer.toString(tickMillis));
        settings.put("election", isFew ? "5" : "3");
        settings.put("quiesce", "false");
        if (setup.isOnLine()) {
            // A heartbeat waits in the same queue as the commands, for seconds at twice the capacity.
            settings.put("election", "30");
        }
        settings.put("GOGC", "400");
        settings.put("GOMEMLIMIT", "3GiB");
        settings.putAll(replaced);
        return settings;
    }

    /** Returns the content of the file from which dragonboat reads the lengths of its queues. */
    private static String queues(Setup setup) {
        int groups = setup.groups();
        if (groups <= 100 && setup.isOnLine()) {
            // The defaults overflow on the line. dragonboat then drops messages, and sends their entries again.
            return "{\"SendQueueLength\": 65536, \"ReceiveQueueLength\": %s}"
                    .formatted(Math.max(1024, 65_536 / groups));
        }
        return groups <= 100 ? "{}" : """
                {"IncomingProposalQueueLength": %s, "IncomingReadIndexQueueLength": 64, "ReceiveQueueLength": %s,
                 "PendingProposalShards": 1, "InMemEntrySliceSize": 32, "MinEntrySliceFreeSize": 4,
                 "TaskQueueInitialCap": 4, "SendQueueLength": 16384}
                """.formatted(proposalQueue(groups), proposalQueue(groups) / 8);
    }

    private static int proposalQueue(int groups) {
        return groups <= 1000 ? 512 : 256;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public boolean build(Path home) throws IOException {
        if (Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                .noneMatch(directory -> Files.isExecutable(Path.of(directory, "go")))) {
            return false;
        }
        String sources = Comparison.MODULE.resolve("src/compare/go").toString();
        Process go = new ProcessBuilder("go", "build", "-C", sources, "-buildvcs=false", "-o", program(home))
                .redirectErrorStream(true)
                .start();
        String output = new String(go.getInputStream().readAllBytes(), UTF_8);
        if (go.onExit().join().exitValue() != 0) {
            throw new IOException(
                    "Go cannot build the member of dragonboat; --sides keel measures Keel alone. " + output.strip());
        }
        return true;
    }

    /** All runs share the program, so that Go does not link it each time. */
    private static String program(Path home) {
        return home.resolve("../../dragonboat").normalize().toString();
    }

    @Override
    public void configure(Setup setup, Path home) throws IOException {
        Files.writeString(home.resolve("dragonboat-soft-settings.json"), queues(setup));
    }

    @Override
    public ProcessBuilder member(int id, Setup setup, Path home) {
        ProcessBuilder builder = new ProcessBuilder(program(home), Integer.toString(id));
        settings(setup).forEach((setting, value) -> {
            if (setting.startsWith("GO")) {
                builder.environment().put(setting, value);
            } else {
                builder.command().add(setting + "=" + value);
            }
        });
        return builder;
    }

    @Override
    public boolean hasJit() {
        return false;
    }

    @Override
    public List<String> creation(int groups) {
        return List.of();
    }

    @Override
    public String describe(Setup setup) {
        return settings(setup).entrySet().stream().map(Object::toString).collect(Collectors.joining(" ", "`", "`"))
                + (setup.groups() <= 100
                        ? (setup.isOnLine() ? ", and long queues for messages" : "")
                        : ", and short queues for " + proposalQueue(setup.groups()) + " proposals");
    }
}
