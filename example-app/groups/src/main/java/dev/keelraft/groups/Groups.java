package dev.keelraft.groups;

import dev.keelraft.RawNode;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Starts, creates and removes this process's members of the groups. The log is the only record of them. */
final class Groups {
    static final int MAX_GROUPS = 20_000;

    private final Host host;
    private final Map<Long, Group> running = new LinkedHashMap<>();
    private final Set<Long> removing = new HashSet<>();

    Groups(Host host) {
        this.host = host;
    }

    Collection<Group> all() {
        return running.values();
    }

    Optional<Group> find(long id) {
        return Optional.ofNullable(running.get(id));
    }

    void call(long id, Consumer<RawNode> call) {
        find(id).ifPresent(group -> group.call(call));
    }

    void restart() {
        // The log always names group 0.
        host.wal.groups().stream().filter(id -> !host.wal.storage(id).isNew()).forEach(this::start);
    }

    private void start(long id) {
        Group group = new Group(host, id);
        running.put(id, group);
        host.started(group);
        group.handleReadys();
        group.storage.readInBackground(
                host.environment::onFiles, () -> host.post(() -> group.call(RawNode::entriesFetched)));
    }

    /** Creates a group, unless it exists. A removed member has forgotten its votes, so its group must not return. */
    void create(long id, Consumer<Outcome> reply) {
        if (isRemoved(id)) {
            reply.accept(Outcome.refused("group " + id + " was removed: use a new id"));
        } else if (!running.containsKey(id) && running.size() >= MAX_GROUPS) {
            reply.accept(Outcome.refused("this process has " + MAX_GROUPS + " groups: remove one first"));
        } else {
            if (!running.containsKey(id)) {
                start(id);
            }
            host.log.add(() -> {}, true, 0, () -> reply.accept(Outcome.of(Outcome.Kind.OK, "created")));
        }
    }

    void remove(long id, Consumer<Outcome> reply) {
        Group group = running.remove(id);
        if (group != null) {
            group.isRemoved = true;
            group.requests.groupRemoved();
            host.quiescence.remove(group);
            removing.add(id);
            host.log.add(() -> host.wal.appendRemoval(id), true, 0, () -> {
                removing.remove(id);
                host.files.deleteUnused();
            });
        }
        Outcome outcome = isRemoved(id) ? Outcome.of(Outcome.Kind.OK, "removed") : missing(id);
        host.log.add(() -> {}, false, 0, () -> reply.accept(outcome));
    }

    Outcome missing(long id) {
        return Outcome.refused(
                isRemoved(id)
                        ? "group " + id + " was removed"
                        : "unknown group " + id + ": it was not created on this process");
    }

    private boolean isRemoved(long id) {
        return removing.contains(id) || host.wal.isRemoved(id);
    }
}
