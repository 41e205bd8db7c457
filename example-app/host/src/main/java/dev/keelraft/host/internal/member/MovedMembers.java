package dev.keelraft.host.internal.member;

import dev.keelraft.host.Transport;
import dev.keelraft.host.internal.protocol.Greeting;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Finds members that are no longer at the address that their groups have stored, but at the one that this member was
 * started with, or that they have told it. If all members have moved, no leader could change the stored addresses.
 *
 * <p>Either address may be the old one: a list of founders often stays in a configuration long after a member has
 * moved. So neither wins by rule. The transport tries both, and the given address counts only if the member answers
 * there, and not at the stored one.
 *
 * <p>The address that a node declares itself counts even if the stored one still works, because its replacement is
 * recognised by that spelling. Any thread may call all methods.
 */
public final class MovedMembers {
    private static final Logger LOG = System.getLogger(MovedMembers.class.getName());

    /** How often to try the given address of a member that is connected anyway. */
    private static final int ATTEMPTS = 30;

    private final Transport transport;
    private final int pauseTicks;
    private final Map<Long, String> given = new TreeMap<>();

    /**
     * The last address of each member that a group has had, and that is not the given one. Groups may differ for a
     * while.
     */
    private final Map<Long, String> doubted = new HashMap<>();

    private final Map<Long, Integer> attempts = new HashMap<>();
    private final Set<Long> probing = new HashSet<>();

    /** The members whose address a caller has changed since the start. The member may be about to move there. */
    private final Set<Long> changed = ConcurrentHashMap.newKeySet();

    /** The members that were found at their given address. */
    private final Map<Long, String> moved = new ConcurrentHashMap<>();

    /** What members have said since the last tick, or before a group had them. */
    private final Map<Long, String> told = new ConcurrentSkipListMap<>();

    /** Where members that were not connected have answered a call. Such an address is used while it works, and never stored. */
    private final Map<Long, String> detours = new TreeMap<>();

    /** The nodes whose given address comes from their own greeting. */
    private final Set<Long> declared = new HashSet<>();

    private boolean isNode;
    private Map<Long, String> stored = Map.of();
    private int ticks;

    /** Tries addresses every so many ticks. */
    public MovedMembers(Transport transport, int pauseTicks) {
        this.transport = transport;
        this.pauseTicks = pauseTicks;
    }

    /** Notes the addresses that a group was started with. */
    public synchronized void given(Map<Long, String> addresses) {
        isNode |= addresses instanceof NodeMembers;
        addresses.forEach((member, address) -> {
            if (!address.isEmpty() && !address.equals(given.put(member, address))) {
                attempts.remove(member);
            }
        });
    }

    /** Notes the address that a member was started with. Takes no lock, because a transport may hold its own. */
    public void told(long member, Greeting greeting) {
        if (!greeting.address().isEmpty() && !greeting.hasLostData()) {
            told.put(member, greeting.address());
        }
    }

    /** Notes that a member has answered at an address, which may be the stale name of another one. */
    public synchronized void answered(long member, String address) {
        String usual = moved.getOrDefault(member, stored.getOrDefault(member, address));
        if (!usual.equals(address) && !transport.isReachable(member) && detours.putIfAbsent(member, address) == null) {
            tellTransport();
        }
    }

    private void checkDetour(long member, String address) {
        var _ = transport.probe(member, address).thenAccept(answers -> {
            synchronized (this) {
                if ((!answers || address.equals(stored.get(member))) && detours.remove(member, address)) {
                    tellTransport();
                }
            }
        });
    }

    private void take(long member, String address) {
        told.remove(member, address);
        if (isNode) {
            declared.add(member);
        }
        attempts.remove(member);
        if (!address.equals(given.put(member, address))) {
            changed.remove(member);
            doubted.remove(member);
            if (moved.remove(member) != null) {
                tellTransport();
            }
        }
        // A founder that has never sent a command has no stored address.
        String known = stored.getOrDefault(member, "");
        if (!known.equals(address)) {
            doubted.put(member, known);
        }
    }

    /** Takes the addresses that the groups have, and tells the transport where the members are. */
    public synchronized void stored(Map<Long, String> addresses) {
        addresses.forEach((member, address) -> {
            if (!address.equals(given.get(member)) && !address.equals(doubted.put(member, address))) {
                attempts.remove(member);
            }
        });
        for (long member : stored.keySet()) {
            if (!addresses.containsKey(member)) {
                given.remove(member);
                declared.remove(member);
                attempts.remove(member);
                changed.remove(member);
            }
        }
        stored = addresses;
        moved.keySet().retainAll(addresses.keySet());
        detours.keySet().retainAll(addresses.keySet());
        doubted.keySet().retainAll(addresses.keySet());
        tellTransport();
    }

    /** Notes that a group has got another address of a member while this member runs. */
    public synchronized void changed(long member, String address) {
        if (!address.equals(given.get(member))) {
            changed.add(member);
            if (moved.remove(member) != null) {
                tellTransport();
            }
        }
    }

    private void tellTransport() {
        Map<Long, String> addresses = new HashMap<>(stored);
        addresses.putAll(moved);
        addresses.putAll(detours);
        transport.members(addresses);
    }

    /** Returns the addresses that the groups have. */
    synchronized Map<Long, String> addresses() {
        return new TreeMap<>(stored);
    }

    /** Returns whether any member has moved. */
    public boolean isEmpty() {
        return moved.isEmpty();
    }

    /** Returns the address that the groups should store for a member, if it has moved. */
    public Optional<String> addressOf(long member) {
        return changed.contains(member) ? Optional.empty() : Optional.ofNullable(moved.get(member));
    }

    /** Lets a tick pass, with the ids of the members of all groups. */
    public synchronized void tick(Set<Long> members) {
        told.forEach((member, address) -> {
            if (members.contains(member)) {
                take(member, address);
            }
        });
        if (ticks++ % pauseTicks == 0) {
            new TreeMap<>(detours).forEach(this::checkDetour);
            given.forEach((member, address) -> {
                String known = doubted.getOrDefault(member, address);
                if (!known.equals(address) && isWorthTrying(member) && probing.add(member)) {
                    probe(member, address, known);
                }
            });
        }
    }

    private boolean isWorthTrying(long member) {
        return !transport.isReachable(member)
                || (!moved.containsKey(member) && attempts.merge(member, 1, Integer::sum) <= ATTEMPTS);
    }

    private void probe(long member, String address, String known) {
        boolean isDeclared = declared.contains(member);
        var _ = transport
                .probe(member, address)
                .thenCompose(isThere -> isThere && !isDeclared
                        ? transport.probe(member, known).thenApply(isAlsoHere -> !isAlsoHere)
                        : CompletableFuture.completedFuture(isThere))
                .whenComplete((hasMoved, failure) -> probed(member, address, known, failure == null && hasMoved));
    }

    private synchronized void probed(long member, String address, String known, boolean hasMoved) {
        probing.remove(member);
        if (!known.equals(doubted.get(member)) || !address.equals(given.get(member))) {
            return;
        }
        if (hasMoved && !address.equals(moved.put(member, address))) {
            LOG.log(
                    Level.INFO,
                    "member " + Long.toUnsignedString(member) + " answers at " + address + ", which replaces " + known);
            tellTransport();
        } else if (!hasMoved && !transport.isReachable(member) && moved.remove(member) != null) {
            tellTransport();
        }
    }
}
