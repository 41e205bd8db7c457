package dev.keelraft.groups;

import dev.keelraft.groups.host.Machine;
import dev.keelraft.map.Endpoint;

/** What a service adds to a {@link Server}: a state machine and an API. {@code Main.APPLICATION} names those of the example. */
public interface Application {
    /** Returns an empty state for a member of a group. */
    Machine newMachine(long group);

    /** Returns the handler of the clients' HTTP requests. Its method for packets is never called. */
    Endpoint.Service newApi(Backend backend);
}
