package dev.keelraft.groups;

import dev.keelraft.multiraft.MultiRaft;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Option;

/** The flags that describe one process. The library checks their values. */
final class Flags {
    private static final Pattern ADDRESS = Pattern.compile("([\\w.-]{1,253}|\\[[\\w:.%-]{2,64}]):(\\d{1,5})");
    private static final int MAX_PORT = 0xFFFF;

    @Option(names = "--id", required = true, paramLabel = "ID", description = "the id of this process, from 1 to 999")
    private String id = "";

    @Option(names = "--data", required = true, paramLabel = "DIRECTORY", description = "the directory of its log")
    private Path data = Path.of("");

    @Option(
            names = "--founders",
            required = true,
            paramLabel = "ID=ADDRESS,...",
            description = "the first processes. All processes get the same value, permanently")
    private String founders = "";

    @Option(
            names = "--address",
            paramLabel = "ADDRESS",
            description = "where other processes reach this one. A founder needs it only after a change")
    private Optional<String> address = Optional.empty();

    @Option(
            names = "--plaintext",
            description =
                    "allows ports beyond the loopback, and processes of other users. Each caller can then read, change and remove all groups")
    boolean allowsPlaintext;

    MultiRaft.Builder builder() {
        if (data.toString().isBlank()) {
            throw new IllegalArgumentException("--data is empty");
        }
        MultiRaft.Builder builder = MultiRaft.builder(parseProcess(id), data, parseFounders());
        address.map(Flags::parseAddress).ifPresent(builder::address);
        return allowsPlaintext ? builder.plaintext() : builder;
    }

    private Map<Integer, String> parseFounders() {
        Map<Integer, String> parsed = new TreeMap<>();
        for (String founder : founders.split(",", -1)) {
            String[] pair = founder.split("=", 2);
            if (pair.length != 2) {
                throw new IllegalArgumentException("invalid founder '" + founder + "': write ID=ADDRESS");
            } else if (parsed.put(parseProcess(pair[0]), parseAddress(pair[1])) != null) {
                throw new IllegalArgumentException("two founders have the id " + pair[0]);
            }
        }
        return parsed;
    }

    /** Returns the address as HOST:PORT. These texts of the founders identify the cluster, so the rule must not change. */
    static String parseAddress(String text) {
        return text.strip().replaceAll("^http://|/$", "").replaceFirst("^:?(\\d+)$", "127.0.0.1:$1");
    }

    /** Returns a valid address as HOST:PORT. The message for an invalid one calls it {@code what}. */
    static String parseValidAddress(String what, String text) {
        String address = parseAddress(text);
        Matcher parts = ADDRESS.matcher(address);
        if (!parts.matches() || Integer.parseInt(parts.group(2)) > MAX_PORT) {
            throw new IllegalArgumentException(
                    "invalid " + what + " '" + text + "': write PORT or HOST:PORT, with a port of up to " + MAX_PORT);
        }
        return address;
    }

    static int parseProcess(String text) {
        if (!text.strip().matches("[1-9]\\d{0,2}")) {
            throw new IllegalArgumentException("invalid process '" + text + "': write an id from 1 to 999");
        }
        return Integer.parseInt(text.strip());
    }

    /** Reads ids between commas or spaces. */
    static List<Integer> parseProcesses(String text) {
        List<Integer> ids = Stream.of(text.strip().split("\\s*,\\s*|\\s+", -1))
                .map(Flags::parseProcess)
                .toList();
        if (Set.copyOf(ids).size() < ids.size()) {
            throw new IllegalArgumentException("invalid processes '" + text + "': name each only once");
        }
        return ids;
    }
}
