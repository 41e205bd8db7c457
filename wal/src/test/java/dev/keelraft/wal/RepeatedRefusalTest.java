package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.wal.SteadyLog.Member;
import dev.keelraft.wal.files.ForwardingFiles;
import dev.keelraft.wal.internal.directory.Layout;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a full log does not fill the rest of its disk again for each attempt. */
class RepeatedRefusalTest {
    private static final int SEGMENT_BYTES = 1 << 20;
    private static final WalOptions OPTIONS = Driver.smallOptions(1).withSegmentBytes(SEGMENT_BYTES);

    private static void fill(Member member) {
        assertThatThrownBy(() -> {
                    for (int i = 0; i < 100; i++) {
                        member.append(1, 100_000);
                    }
                })
                .isInstanceOf(WalSpaceExhausted.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void a_repeated_attempt_writes_nothing_until_there_is_space(boolean hasPreparer) {
        SteadyLog log = new SteadyLog(1, OPTIONS, hasPreparer);
        Member member = log.members.get(0);
        log.files.limit(2 * SEGMENT_BYTES - 50_000);
        fill(member);
        FileCounts counts = log.files.count(() -> {
            fill(member);
            log.wal.prepareSpare();
            log.files.runJobs();
        });
        assertThat(counts.writtenBytes).isZero();

        log.files.limit(2 * SEGMENT_BYTES + 50_000);
        member.append(1, 100_000);
    }

    @Test
    void a_reserve_that_does_not_fit_is_not_written_again() {
        SteadyLog log = new SteadyLog(200, OPTIONS.withSegmentBytes(256 << 10));
        log.members.forEach(member -> member.append(1, 10));
        log.wal.close();
        log.files.remove(Layout.in(Driver.DATA).reserve());
        log.files.limit(log.files.used() + 200_000);
        log.wal = Driver.open(log.files, log.options);
        fill(log.members.get(0));
        assertThat(log.files.count(() -> fill(log.members.get(0))).writtenBytes).isZero();
    }

    /* As for root, which may use the reserved blocks of a file system. */
    @Test
    void a_disk_that_has_more_space_than_it_reports_refuses_nothing() {
        SteadyLog log = new SteadyLog(1, OPTIONS);
        log.wal.close();
        ForwardingFiles modest = new ForwardingFiles(log.files) {
            @Override
            public long usableBytes(Path directory) {
                return 1000;
            }
        };
        log.wal = new LogOpener(modest, Driver.DATA, Driver.IDENTITY, OPTIONS).open();
        for (int i = 0; i < 25; i++) {
            log.members.get(0).append(1, 100_000);
        }
        assertThat(new Forger(log.files).segments()).hasSize(3);
    }
}
