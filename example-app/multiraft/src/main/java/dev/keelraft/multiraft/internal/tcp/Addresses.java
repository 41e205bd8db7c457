package dev.keelraft.multiraft.internal.tcp;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.wal.files.FileNames;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The book of the processes and their addresses, {@code HOST:PORT} or {@code [IPv6]:PORT}. It is thread-safe. Its file
 * has one line {@code ID=ADDRESS} for each process, and is first written when the book changes.
 */
public final class Addresses {
    static final int MAX_ID = 999;
    private static final Pattern ADDRESS = Pattern.compile("([\\w.-]{1,253}|\\[[\\w:.%-]{2,64}]):(\\d{1,5})");

    final long self;
    private final Path file;
    private final Set<Long> confirmed = new HashSet<>();

    /** The processes whose addresses the user has given, and that have not been reached since. */
    private final Set<Long> given = new HashSet<>();

    // Each change replaces both, so that a reader never waits for the disk.
    private volatile Map<Long, String> book = Map.of();
    private volatile List<Long> peers = List.of();
    private volatile @Nullable String saveProblem;

    /**
     * Loads the file if it exists. Its entries win over the founders', and {@code ownAddress} wins over all.
     *
     * @throws IOException if the file is unreadable or has an invalid line
     * @throws IllegalArgumentException if an id is not from 1 to 999, or an address is invalid
     */
    public Addresses(Path file, long self, String ownAddress, Map<Long, String> founders) throws IOException {
        this.file = file;
        this.self = self;
        Map<Long, String> entries = new TreeMap<>(founders);
        // Invalid UTF-8 becomes an invalid line.
        String text = Files.exists(file) ? new String(Files.readAllBytes(file), UTF_8) : "";
        for (String line : text.lines().toList()) {
            String[] parts = line.strip().split("=", 2);
            try {
                if (!line.isBlank()) {
                    long process = Long.parseLong(parts[0]);
                    entries.put(process, check(process, parts[parts.length - 1]));
                }
            } catch (IllegalArgumentException e) {
                throw new IOException(
                        "invalid line '" + line + "' in " + file + ": write ID=HOST:PORT, or delete the line", e);
            }
        }
        entries.put(self, ownAddress);
        entries.forEach(Addresses::check);
        publish(entries);
    }

    /**
     * Sets the address of another process, and waits for the disk if the book changes.
     *
     * @throws IllegalArgumentException if the id is not from 1 to 999, or the address is invalid or a new one for this process
     */
    public synchronized void put(long process, String address) {
        if (process == self && !address.equals(book.get(self))) {
            throw new IllegalArgumentException("process " + self + " is this process, at " + book.get(self)
                    + ": restart it to change its address");
        }
        learn(process, check(process, address), Map.of());
        given.add(process);
    }

    /** Returns the ids of the other processes, in ascending order. */
    public List<Long> peers() {
        return peers;
    }

    Map<Long, String> book() {
        return book;
    }

    /** Returns why the file is out of date, or null. Each later greeting tries to save it again. */
    @Nullable
    String saveProblem() {
        return saveProblem;
    }

    /** Returns the entries that this process can vouch for: its own, the given ones, and those that it has last reached. */
    synchronized Map<Long, String> confirmed() {
        Map<Long, String> entries = new TreeMap<>(book);
        entries.keySet()
                .removeIf(process -> process != self && !confirmed.contains(process) && !given.contains(process));
        return entries;
    }

    synchronized void doubt(long process) {
        confirmed.remove(process);
    }

    /** Takes a process's own address. What it says about others counts unless this process has reached them itself. */
    synchronized void learn(long process, String address, Map<Long, String> others) {
        Map<Long, String> entries = new TreeMap<>(book);
        entries.putAll(others);
        // A given address that has failed yields to that of a process which has reached its owner.
        given.removeIf(each ->
                each == process || (!confirmed.contains(each) && !Objects.equals(entries.get(each), book.get(each))));
        entries.putAll(confirmed());
        if (process != self) {
            entries.put(process, address);
            confirmed.add(process);
        }
        if (!entries.equals(book) || saveProblem != null) {
            publish(entries);
            save(entries);
        }
    }

    private void publish(Map<Long, String> entries) {
        book = Map.copyOf(entries);
        peers = entries.keySet().stream().filter(process -> process != self).toList();
    }

    private void save(Map<Long, String> entries) {
        String text = entries.entrySet().stream()
                .map(entry -> entry.getKey() + "=" + entry.getValue() + "\n")
                .collect(Collectors.joining());
        try {
            FileNames.replace(file, text.getBytes(UTF_8));
            saveProblem = null;
        } catch (IOException e) {
            saveProblem = "cannot save the addresses in " + file + ": " + e;
        }
    }

    /** Returns the address if the entry is valid. */
    public static String check(long process, String address) {
        if (process < 1 || process > MAX_ID) {
            throw new IllegalArgumentException("invalid process id " + process + ": use 1 to " + MAX_ID);
        }
        parse(address);
        return address;
    }

    /** Returns the hosts of all processes. That of a released one counts only while this process vouches for its address. */
    List<String> hosts(LongPredicate isReleased) {
        Map<Long, String> vouched = confirmed();
        return book.entrySet().stream()
                .filter(entry -> !isReleased.test(entry.getKey()) || vouched.containsKey(entry.getKey()))
                .map(entry -> parse(entry.getValue()).getHostString())
                .toList();
    }

    /** Returns whether a valid address leads only to the loopback. That is unknown for a name that does not resolve. */
    public static boolean isLoopback(String address) {
        try {
            return Stream.of(InetAddress.getAllByName(parse(address).getHostString()))
                    .allMatch(InetAddress::isLoopbackAddress);
        } catch (UnknownHostException unknown) {
            return false;
        }
    }

    /** Resolves the name again, because it can move to another machine. The JVM caches an answer for 30 seconds. */
    static InetSocketAddress resolve(String address) {
        InetSocketAddress parsed = parse(address);
        return new InetSocketAddress(parsed.getHostString(), parsed.getPort());
    }

    private static InetSocketAddress parse(String address) {
        Matcher parts = ADDRESS.matcher(address);
        if (!parts.matches() || Integer.parseInt(parts.group(2)) > 0xFFFF) {
            throw new IllegalArgumentException("invalid address '" + address + "': write HOST:PORT");
        }
        return InetSocketAddress.createUnresolved(parts.group(1), Integer.parseInt(parts.group(2)));
    }
}
