package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.testkit.internal.Damage;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a close deletes the released segments that later syncs would have deleted. */
class CloseTest {
    private static final WalOptions OPTIONS = Driver.smallOptions(1);

    /* Group 1 has no entries, so only its state keeps a segment. Group 2 fills more segments than a sync deletes. */
    private static Driver filled(WalOptions options) {
        Driver host = new Driver(new MemoryFiles(), options).asWithManyGroups();
        host.create();
        for (int i = 0; i < 40; i++) {
            if (i == 30) {
                host.group(1);
                host.hardState(1, 1, 0);
            }
            host.group(2);
            host.commit(WalOptions.MIN_SEGMENT_BYTES / 2);
        }
        host.sync();
        return host;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_release_and_a_close_leave_only_the_last_segments(boolean ownThread) {
        Driver host = filled(ownThread ? OPTIONS.onItsOwnThread() : OPTIONS);
        host.compact();
        assertThat(host.segments()).hasSizeGreaterThan(10);
        host.close();
        assertThat(host.segments()).hasSizeLessThanOrEqualTo(2);
        host.open();
        assertThat(host.wal().recovered().cleanClose()).isTrue();
    }

    @Test
    void a_removal_and_a_close_leave_only_the_last_segments() {
        Driver host = filled(OPTIONS);
        host.appendRemoval();
        host.close();
        assertThat(host.segments()).hasSizeLessThanOrEqualTo(2);
        host.open();
    }

    @Test
    void a_close_keeps_needed_entries_where_they_are() {
        Driver host = filled(OPTIONS);
        host.saveSnapshot(38);
        host.release(38);
        assertThat(host.files().count(host::close).readBytes).isZero();
        host.open();
    }

    @Test
    void a_power_loss_during_the_close_loses_nothing() {
        for (int operation = 1; operation <= 10; operation++) {
            Driver host = filled(OPTIONS);
            host.appendRemoval();
            host.files().powerOffAt(host.files().operations() + operation, new Random(operation));
            assertThatThrownBy(host::close).isInstanceOf(WalFailed.class);
            host.files().crash(new Random(operation), Damage.NONE);
            host.open();
        }
    }
}
