package dev.keelraft.host.internal.node;

import dev.keelraft.host.internal.net.Address;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** The addresses of the initial members. Their alphabetical order gives the ids, so the order of the list is free. */
public final class InitialMembers {
    private InitialMembers() {}

    /** Returns an address in the form in which two addresses are compared. */
    public static String normal(String address) {
        return address.strip().toLowerCase(Locale.ROOT);
    }

    /** Returns whether an address stands for all interfaces of a machine, as {@code 0.0.0.0:7000} does. */
    public static boolean isWildcard(String address) {
        return address.matches("([0.]+|\\[[0:]+\\]):\\d+");
    }

    /** Returns the addresses by id. An element may have several addresses, with commas or spaces between them. */
    public static SortedMap<Long, String> of(List<String> addresses) {
        List<String> sorted = Address.split(addresses).stream()
                .map(InitialMembers::normal)
                .sorted()
                .toList();
        if (sorted.isEmpty() || Set.copyOf(sorted).size() < sorted.size()) {
            throw new IllegalArgumentException("name the address of each initial member once: " + addresses);
        }
        SortedMap<Long, String> members = new TreeMap<>();
        sorted.forEach(address -> members.put(members.size() + 1L, address));
        return members;
    }
}
