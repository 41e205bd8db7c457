package dev.keelraft.loop.example;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.wal.WalIdentity;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The flags of a member.
 *
 * @param replaced the member whose vote this one takes when it joins, or 0
 * @param backup the file from which a new group begins
 */
record Flags(
        long id,
        Path data,
        SortedMap<Long, String> founders,
        String address,
        long replaced,
        Optional<Path> backup,
        boolean isFirstStart,
        boolean allowsPlaintext) {
    /** By default, a member replaces the one whose id is so much lower, and has its address. */
    static final int GENERATION = 1000;

    static final String USAGE = """
            flags: --id ID --data DIRECTORY --founders ID=ADDRESS,... [--address ADDRESS] [--replaces ID] [--first-start] [--from-backup FILE] [--plaintext]
            --founders is the same for all members, and never changes. An ADDRESS is HOST:PORT, or a PORT of 127.0.0.1.
            --address is for a further member, and for one that has moved.
            --first-start creates the log. Give it once. To replace a member that has lost its log, add 1000 to its id,
            or give --replaces. That needs a majority. If a majority has lost its logs, follow kernel/docs/rescue.md first.
            --from-backup begins a new group with that state. Give it to each founder, at each start until the group serves.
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
            require(flag.matches("--(id|data|founders|address|replaces|from-backup)"), "unknown flag: " + flag);
            require(i + 1 < args.size() && !args.get(i + 1).matches("--.*|\\s*"), flag + " needs a value");
            require(values.put(flag, args.get(i + 1)) == null, flag + " is given twice");
        }
        require(
                values.keySet().containsAll(List.of("--id", "--data", "--founders")),
                "--id, --data and --founders are needed");
        SortedMap<Long, String> founders = new TreeMap<>();
        for (String founder : values.getOrDefault("--founders", "").strip().split("\\s*,\\s*", -1)) {
            boolean hasId = founder.matches("\\s*[1-9]\\d{0,2}\\s*=.+");
            require(hasId, "invalid founder '" + founder + "': write ID=ADDRESS, with an ID up to 999");
            String[] pair = founder.split("=", 2);
            String address = addressOf(pair[1]);
            require(
                    !founders.containsValue(address) && founders.put(Long.valueOf(pair[0].strip()), address) == null,
                    "two founders have the same id or address");
        }
        long id = idOf(values.getOrDefault("--id", ""));
        String address = values.getOrDefault("--address", founders.getOrDefault(id % GENERATION, ""));
        require(
                !address.isEmpty(),
                "--id " + id + " is neither among the --founders, nor replaces one: give its --address");
        long replaced =
                values.containsKey("--replaces") ? idOf(values.get("--replaces")) : Math.max(0, id - GENERATION);
        List<String> all = List.of(typed);
        Path data = Path.of(values.getOrDefault("--data", "")).toAbsolutePath().normalize();
        Optional<Path> backup = Optional.ofNullable(values.get("--from-backup")).map(Path::of);
        backup.ifPresent(file -> require(Files.isRegularFile(file), "--from-backup " + file + " is no file"));
        return new Flags(
                id,
                data,
                founders,
                addressOf(address),
                replaced,
                backup,
                all.contains("--first-start"),
                all.contains("--plaintext"));
    }

    private static long idOf(String typed) {
        require(typed.strip().matches("[1-9]\\d{0,8}"), "invalid id '" + typed + "'");
        return Long.parseLong(typed.strip());
    }

    private static String addressOf(String typed) {
        String address = typed.strip().replaceAll("^http://|/$", "").replaceFirst("^:?(\\d+)$", "127.0.0.1:$1");
        // URI and HttpClient take no host with an underscore, such as Docker Compose makes.
        address.codePoints()
                .forEach(c -> require(
                        Character.toString(c).matches("[\\p{Alnum}.:%\\[\\]-]"),
                        "invalid address '%s': it has the character '%c' (U+%04X)".formatted(typed, c, c)));
        int port = address.isEmpty() ? 0 : URI.create("http://" + address).getPort();
        require(port > 0 && port < 1 << 16, "invalid address '" + typed + "': write PORT or HOST:PORT");
        return address;
    }

    static void require(boolean holds, String problem) {
        if (!holds) {
            throw new IllegalArgumentException(problem);
        }
    }

    InetSocketAddress ownAddress() throws IOException {
        URI own = URI.create("http://" + address);
        InetSocketAddress socket = new InetSocketAddress(InetAddress.getByName(own.getHost()), own.getPort());
        require(
                !socket.getAddress().isAnyLocalAddress(),
                "the other members cannot reach " + address + ": give this host's name");
        require(
                allowsPlaintext || socket.getAddress().isLoopbackAddress(),
                "other machines can reach " + socket + " without TLS: add --plaintext if you trust that network");
        return socket;
    }

    /** The founders identify the cluster. */
    String cluster() {
        return founders.entrySet().stream().map(Object::toString).collect(Collectors.joining(","));
    }

    WalIdentity identity() {
        return new WalIdentity(UUID.nameUUIDFromBytes(cluster().getBytes(UTF_8)).getMostSignificantBits(), id);
    }
}
