package dev.keelraft.example.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The order of keys. */
class KeyTest {
    private static final byte[] BYTES = {0, 1, 127, -128, -1};

    /* Keys that differ before, at and after the eighth byte, up to which keys are compared at once. */
    private static List<ByteString> keys() {
        List<ByteString> keys = new ArrayList<>();
        for (String prefix : List.of("", "prefix", "prefix-", "prefix--", "prefix---")) {
            ByteString begin = ByteString.copyFromUtf8(prefix);
            keys.add(begin);
            for (byte first : BYTES) {
                ByteString one = begin.concat(ByteString.copyFrom(new byte[] {first}));
                keys.add(one);
                for (byte second : BYTES) {
                    keys.add(one.concat(ByteString.copyFrom(new byte[] {second})));
                }
            }
        }
        return keys;
    }

    @Test
    void keys_are_in_the_order_of_their_unsigned_bytes() {
        for (ByteString one : keys()) {
            for (ByteString other : keys()) {
                int expected = ByteString.unsignedLexicographicalComparator().compare(one, other);
                assertThat(Integer.signum(Key.of(one).compareTo(Key.of(other))))
                        .as("%s and %s", one, other)
                        .isEqualTo(Integer.signum(expected));
            }
        }
    }
}
