package dev.keelraft.wal.example;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.wal.WalIdentity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The flags of a member. Each founder has an address, and the members that replace it keep that address. */
record Flags(long id, Path data, SortedMap<Long, String> founders, boolean isFirstStart, boolean allowsPlaintext) {
    /** A member is replaced by one whose id is so much higher. */
    static final int GENERATION = 1000;

    static final String USAGE = """
            flags: --id ID --data DIRECTORY --founders ID=ADDRESS,... [--first-start] [--plaintext]
            --founders is the same for all members, and never changes. An ADDRESS is HOST:PORT, or a PORT of 127.0.0.1.
            --first-start creates the log. Give it once. To replace a member that has lost its log, add 1000 to its id.
            That needs a majority. If a majority has lost its logs, follow kernel/docs/rescue.md first.
            --plaintext allows an address beyond the loopback. This server has no TLS.""";

    /** Reads the arguments, or throws {@link IllegalArgumentException}. */
    static Flags parse(String... typed) {
        List<String> args = Stream.of(typed)
                .filter(arg -> !arg.matches("--first-start|--plaintext"))
                .flatMap(arg -> Stream.of(arg.split("=", arg.startsWith("--") ? 2 : 1)))
                .toList();
        Map<String, String> values = new HashMap<>();
        for (int i = 0; i < args.size(); i += 2) {
            String flag = args.get(i);
            require(!flag.matches("--first-start|--plaintext"), flag + " takes no value");
            require(flag.matches("--(id|data|founders)"), "unknown flag: " + flag);
            require(i + 1 < args.size() && !args.get(i + 1).matches("--.*|\\s*"), flag + " needs a value");
            require(values.put(flag, args.get(i + 1)) == null, flag + " is given twice");
        }
        require(values.size() == 3, "--id, --data and --founders are needed");
        SortedMap<Long, String> founders = new TreeMap<>();
        for (String founder : values.getOrDefault("--founders", "").strip().split("\\s*,\\s*", -1)) {
            boolean hasId = founder.matches("\\s*[1-9]\\d{0,2}\\s*=.+");
            require(hasId, "invalid founder '" + founder + "': write ID=ADDRESS, with an ID up to 999");
            String[] pair = founder.split("=", 2);
            String address = pair[1].strip().replaceAll("^http://|/$", "").replaceFirst("^:?(\\d+)$", "127.0.0.1:$1");
            // URI and HttpClient take no host with an underscore, such as Docker Compose makes.
            address.codePoints()
                    .forEach(c -> require(
                            Character.toString(c).matches("[\\p{Alnum}.:%\\[\\]-]"),
                            "invalid address '%s': it has the character '%c' (U+%04X)".formatted(pair[1], c, c)));
            int port = address.isEmpty() ? 0 : URI.create("http://" + address).getPort();
            require(port > 0 && port < 1 << 16, "invalid address '" + pair[1] + "': write PORT or HOST:PORT");
            require(
                    !founders.containsValue(address) && founders.put(Long.valueOf(pair[0].strip()), address) == null,
                    "two founders have the same id or address");
        }
        String id = values.getOrDefault("--id", "").strip();
        boolean hasAddress = id.matches("\\d{1,9}") && founders.containsKey(Long.parseLong(id) % GENERATION);
        require(hasAddress, "--id " + id + " is neither among the --founders, nor replaces one");
        List<String> all = List.of(typed);
        Path data = Path.of(values.getOrDefault("--data", "")).toAbsolutePath().normalize();
        return new Flags(
                Long.parseLong(id), data, founders, all.contains("--first-start"), all.contains("--plaintext"));
    }

    static void require(boolean holds, String problem) {
        if (!holds) {
            throw new IllegalArgumentException(problem);
        }
    }

    URI uriOf(long member, String path) {
        return URI.create("http://" + founders.get(member % GENERATION) + path);
    }

    InetSocketAddress ownAddress() throws IOException {
        URI own = uriOf(id, "");
        InetSocketAddress address = new InetSocketAddress(InetAddress.getByName(own.getHost()), own.getPort());
        require(
                allowsPlaintext || address.getAddress().isLoopbackAddress(),
                "other machines can reach " + address + " without TLS: add --plaintext if you trust that network");
        return address;
    }

    /** The founders identify the cluster. */
    String cluster() {
        return founders.entrySet().stream().map(Object::toString).collect(Collectors.joining(","));
    }

    WalIdentity identity() {
        return new WalIdentity(UUID.nameUUIDFromBytes(cluster().getBytes(UTF_8)).getMostSignificantBits(), id);
    }
}
