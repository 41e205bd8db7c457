package dev.keelraft.groups.compare;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** The flags of the command. */
record Options(
        List<Row> rows,
        List<Side> sides,
        int turns,
        Duration turnLength,
        Duration warmUpLimit,
        Duration laterWarmUpLimit,
        Duration idleLength,
        int kills,
        Duration freshLength,
        int starts,
        Duration lineLength,
        int lineTurns,
        boolean showsThreads,
        Path directory) {
    static final String USAGE = """
            usage: java -cp groups.jar:test-classes dev.keelraft.groups.compare.Comparison [FLAG VALUE]... [--threads]
              --rows ROW,...        default: the usual ones. A row is GROUPS:BYTESxIN_FLIGHT or GROUPS:readxIN_FLIGHT,
                                    with an s at its end for a skewed load, or GROUPS:idle, GROUPS:memory or GROUPS:kill.
                                    An a at the end of reads spreads them over all processes, as in 100:readx3000a.
                                    LOAD:half runs a load at a fixed rate, half of the side's own, and adds the row LOAD.
                                    LOAD:fresh runs it on new processes without a warm-up, as in 100:128x3000:fresh.
                                    GROUPS:BYTES:line-half and GROUPS:BYTES:line-twice write at half and at twice the
                                    capacity of a line of 100 Mbit/s with a round trip of 30 ms
              --sides SIDE,...      default: dragonboat,keel. Further libraries are jraft and ratis.
                                    keel is keel-multiraft, and keel-loop takes part in the rows with one group.
                                    Further sides have names such as keel-g1 or dragonboat-2.
                                    keel-tls uses TLS, keel-forward sends each write to a process that does not lead its
                                    group, and keel-watch has a listener of the leaders. Ratios compare each side with the first
              --turns N             turns of each side in a row with load; default: 5
              --seconds S           length of a turn; default: 1
              --warm-up S           the longest warm-up of one side; default: 120
              --later-warm-up S     a further limit for JVMs that have run with another number of groups; default: 10
              --idle S              how long an idle row measures; default: 6
              --kills N             kills in a row kill; default: 1
              --fresh S             length of the load in a fresh row; default: 60
              --starts N            starts of each side in a fresh row; default: 3
              --line S              length of a turn on the line; default: 5
              --line-turns N        turns of each side in a row on the line; default: 3
              --threads             also prints processor time by thread, and allocation
              --directory PATH      on the disk to measure; default: target/compare of the example
            These flags hold for all sides that they fit. --SIDE.FLAG, such as --keel-g1.options, holds for one side:
              --java PROGRAM        the java of the JVMs; default: the one that runs this command
              --options 'A B'       options of the JVMs; default: only -Xmx1g, or -Xmx2g for ratis
              --classpath PATHS     goes before the class path of this command in Keel's JVMs: the jars of another build
              --settings 'A=1 B=2'  replaces settings of dragonboat: log, workers, tick, election, quiesce, GOGC, GOMEMLIMIT.
                                    jraft and ratis take only their own, as --jraft.settings applyBatch=32 or
                                    --ratis.settings raft.server.log.appender.wait-time.min=1ms""";

    /** Large commands leave work behind, so they follow the other loads. */
    private static final String ROWS = """
            10000:idle,10000:128x1,10000:readx3000,10000:readx3000a,10000:128x3000,10000:128x3000s,10000:1024x3000,10000:memory,\
            1000:128x1,1000:readx3000,1000:128x3000,1000:128x3000s,1000:1024x3000,\
            100:128x1,100:readx3000,100:readx3000a,100:128x3000,100:128x3000s,100:1024x3000,100:16384x300,48:16x9000,3:128x3000,\
            3:4096x94,1:4096x94,1:4096:line-half,1:4096:line-twice,10000:kill""";

    /** Reads the arguments, or throws {@link IllegalArgumentException}. */
    static Options parse(String... args) {
        Given given = new Given(args);
        Options options = new Options(
                given.list("rows", ROWS).stream()
                        .map(Row::parse)
                        .flatMap(
                                row -> row.kind() == Row.Kind.HALF ? Stream.of(row.atFullSpeed(), row) : Stream.of(row))
                        .distinct()
                        .toList(),
                given.list("sides", "dragonboat,keel").stream()
                        .map(name -> side(name, given))
                        .toList(),
                given.count("turns", "5"),
                given.seconds("seconds", "1", 0.01),
                given.seconds("warm-up", "120", 0),
                given.seconds("later-warm-up", "10", 0),
                given.seconds("idle", "6", 0.01),
                given.count("kills", "1"),
                given.seconds("fresh", "60", 0.06),
                given.count("starts", "3"),
                given.seconds("line", "5", 0.01),
                given.count("line-turns", "3"),
                given.text("threads", "false").equals("true"),
                Path.of(given.text(
                                "directory",
                                Comparison.MODULE.resolve("target/compare").toString()))
                        .toAbsolutePath());
        given.requireAllUsed();
        return options;
    }

    /** Returns how often each side runs the load of this row. */
    int turnsOf(Row row) {
        return row.isOnLine() ? lineTurns : row.hasTurns() ? turns : starts;
    }

    Duration turnLengthOf(Row row) {
        return row.isOnLine() ? lineLength : turnLength;
    }

    private static Side side(String name, Given given) {
        require(
                name.matches("(keel|dragonboat|jraft|ratis)(-[\\w-]+)?"),
                "invalid side '" + name + "': write keel, dragonboat, jraft or ratis, or one of them with -NAME");
        String library = name.split("-", 2)[0];
        if (library.equals("dragonboat")) {
            return new DragonboatSide(name, words(given.ofSide(name, "settings", "")));
        }
        String java = given.ofSide(
                name,
                "java",
                Path.of(System.getProperty("java.home"), "bin", "java").toString());
        List<String> options = words(given.ofSide(name, "options", ""));
        return library.equals("keel")
                ? new KeelSide(name, java, options, given.ofSide(name, "classpath", ""))
                : new PeerSide(
                        name,
                        PeerSide.Library.valueOf(library.toUpperCase(Locale.ROOT)),
                        java,
                        options,
                        words(given.text(name + ".settings", "")));
    }

    private static List<String> words(String text) {
        return Stream.of(text.split("\\s+", -1)).filter(word -> !word.isEmpty()).toList();
    }

    static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalArgumentException(problem);
        }
    }

    /** The flags as they were typed. A flag that nothing asks for is a mistake. */
    private static final class Given {
        private final Map<String, String> values = new LinkedHashMap<>();
        private final List<String> used = new ArrayList<>();

        Given(String... args) {
            int next = 0;
            while (next < args.length) {
                String[] parts = args[next++].split("=", 2);
                String flag = parts[0];
                require(flag.startsWith("--"), "unexpected argument '" + flag + "': put a value with spaces in quotes");
                String value;
                if (flag.equals("--threads")) {
                    require(parts.length == 1, "--threads takes no value");
                    value = "true";
                } else if (parts.length == 2) {
                    value = parts[1];
                } else {
                    require(next < args.length && !args[next].matches("--[\\w.-]+"), flag + " needs a value");
                    value = args[next++];
                }
                require(values.put(flag.substring(2), value) == null, flag + " is given twice");
            }
        }

        String text(String flag, String otherwise) {
            used.add(flag);
            return values.getOrDefault(flag, otherwise);
        }

        String ofSide(String side, String flag, String otherwise) {
            return text(side + "." + flag, text(flag, otherwise));
        }

        List<String> list(String flag, String otherwise) {
            List<String> items = words(text(flag, otherwise).replace(',', ' '));
            require(!items.isEmpty(), "--" + flag + " is empty");
            for (String item : items) {
                require(items.indexOf(item) == items.lastIndexOf(item), "--" + flag + " has " + item + " twice");
            }
            return items;
        }

        int count(String flag, String otherwise) {
            String text = text(flag, otherwise);
            require(text.matches("[1-9]\\d{0,2}"), "invalid --" + flag + " '" + text + "': use a number from 1 to 999");
            return Integer.parseInt(text);
        }

        Duration seconds(String flag, String otherwise, double min) {
            String text = text(flag, otherwise);
            require(
                    text.matches("\\d{1,4}(\\.\\d+)?") && Double.parseDouble(text) >= min,
                    "invalid --" + flag + " '" + text + "': use seconds from " + Figures.of(min) + " to 9999");
            return Duration.ofMillis(Math.round(1000 * Double.parseDouble(text)));
        }

        void requireAllUsed() {
            for (String flag : values.keySet()) {
                require(
                        used.contains(flag),
                        flag.matches("(.*\\.)?(java|options|classpath|settings)")
                                ? "--" + flag + " fits none of the --sides"
                                : "unknown flag: --" + flag);
            }
        }
    }
}
