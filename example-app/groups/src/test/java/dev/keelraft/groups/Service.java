package dev.keelraft.groups;

import java.util.random.RandomGenerator;

/** What the property must know about the state machine of {@link Main#APPLICATION}. Replace it together with that one. */
final class Service {
    private Service() {}

    static byte[] command(RandomGenerator random) {
        return Numbers.add(random.nextInt(200), "#" + random.nextInt());
    }

    /** A part of the state that no answer shows is not tested. */
    static byte[] question(RandomGenerator random) {
        return new byte[] {(byte) random.nextInt()};
    }
}
