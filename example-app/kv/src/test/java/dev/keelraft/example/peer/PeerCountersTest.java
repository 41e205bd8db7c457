package dev.keelraft.example.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.keelraft.host.transport.Traffic;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class PeerCountersTest {
    @Test
    void the_causes_of_drops_are_those_of_all_transports() {
        assertEquals(Arrays.toString(Traffic.Drop.values()), Arrays.toString(PeerCounters.Drop.values()));
    }
}
