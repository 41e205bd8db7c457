package dev.keelraft.groups.host;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The last {@link Order} for each process. The pings carry them to all leaders, also to those that are elected later.
 * They are only in memory, and decide nothing: a member moves only when its group has committed a {@link Goal}.
 */
final class Orders {
    private final Map<Integer, Order> byProcess = new HashMap<>();
    private List<Order> sorted = List.of();

    /** Returns the orders, the earliest first. */
    List<Order> all() {
        return sorted;
    }

    Optional<Order> of(int process) {
        return Optional.ofNullable(byProcess.get(process));
    }

    void learn(Order order) {
        Order known = byProcess.get(order.from());
        if (!byProcess.merge(order.from(), order, Order::merge).equals(known)) {
            sorted = byProcess.values().stream()
                    .sorted(Comparator.comparingLong(Order::stamp).thenComparingInt(Order::from))
                    .toList();
        }
    }

    /** Returns whether a process is to be retired, so that only a request that names it sends a member there. */
    boolean retires(int process) {
        return of(process).filter(order -> order.kind() != Order.Kind.KEEP).isPresent();
    }

    /** Returns whether the members of a process have moved away, at least as far as this stage says. */
    boolean hasEmptied(int process, Order.Stage least) {
        return retires(process)
                && of(process)
                        .map(Order::stage)
                        .filter(stage -> stage.compareTo(least) >= 0 && stage != Order.Stage.OUTDATED)
                        .isPresent();
    }
}
