package dev.keelraft.simulator.internal;

import java.util.HashMap;
import java.util.Map;

/**
 * The names of one installation on a {@link VirtualNetwork}. A process listens at a place, which is like an IP address.
 * Two deployments can use the same addresses for different places, and an address can resolve to a place that its
 * process has left.
 */
public final class Deployment {
    private final String name;
    private final Map<String, String> places = new HashMap<>();
    private final Map<String, String> resolved = new HashMap<>();

    /** Creates a deployment. Deployments with the same name begin with the same places. */
    public Deployment(String name) {
        this.name = name;
    }

    /** Returns where the process with an address listens. */
    public String placeOf(String address) {
        return places.computeIfAbsent(address, this::firstPlace);
    }

    /** Returns where a call of an address arrives. */
    public String resolve(String address) {
        return resolved.computeIfAbsent(address, this::firstPlace);
    }

    private String firstPlace(String address) {
        return name + "/" + address;
    }

    /** Lets the next process with an address listen at a place. The address resolves as before. */
    public void move(String address, String place) {
        places.put(address, place);
    }

    /** Lets an address resolve to a place. Open connections stay. */
    public void point(String address, String place) {
        resolved.put(address, place);
    }
}
