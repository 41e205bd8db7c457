package tickets;

import dev.keelraft.loop.testkit.SimulatedLoop;
import dev.keelraft.testkit.Simulation;
import dev.keelraft.testkit.SimulationOptions;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class TicketsTest {
    static final SimulationOptions OPTIONS = SimulatedLoop.withService(
            Tickets::new,
            random -> Tickets.bytes((random.nextBoolean() ? "take n" : "drop n") + random.nextInt(5)),
            random -> Tickets.bytes("n" + random.nextInt(5)),
            tickets -> Set.copyOf(tickets.held.values()).size() == tickets.held.size());

    @Property(tries = 20)
    void no_number_is_held_twice_and_all_answers_fit_the_log(@ForAll Random random) {
        Simulation.check(OPTIONS, random.nextLong());
    }
}
