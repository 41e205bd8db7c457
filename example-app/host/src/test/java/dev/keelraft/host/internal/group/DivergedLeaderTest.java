package dev.keelraft.host.internal.group;

import static dev.keelraft.host.internal.group.GroupParts.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.Leadership;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.SingleMember;
import dev.keelraft.host.internal.disk.GroupLog;
import dev.keelraft.host.internal.state.Snapshots;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A leader learns that it differs, and has no successor yet. */
@ExtendWith(QuietHosts.class)
class DivergedLeaderTest {
    private final GroupParts parts;

    DivergedLeaderTest(@TempDir Path directory) {
        parts = new GroupParts(directory);
        parts.follow(SELF);
    }

    private void diverge() {
        parts.context.host().known().noteDiffers(SingleMember.GROUP, true);
    }

    @Test
    void it_aborts_a_snapshot_that_is_under_way_and_writes_no_other() {
        SingleMember member = parts.member;
        GroupLog log = new GroupLog(
                member.log(), member.inbox(), SingleMember.GROUP, SingleMember.NO_SNAPSHOT, member.group());
        Snapshots snapshots = new Snapshots(
                SingleMember.GROUP,
                log,
                member.files(),
                SingleMember.NO_SNAPSHOT,
                1 << 20,
                () -> 0,
                Runnable::run,
                member.inbox());
        SnapshotTransfers transfers = new SnapshotTransfers(parts.context, parts.view, snapshots, () -> {});
        transfers.need(8);
        transfers.proceed();
        member.turn();
        transfers.proceed();
        assertThat(parts.files).singleElement().matches(FileChannel::isOpen);

        diverge();
        transfers.need(9);
        transfers.proceed();
        member.turn();
        transfers.proceed();
        assertThat(parts.files).hasSize(1).noneMatch(FileChannel::isOpen);
    }

    @Test
    void it_does_not_become_quiescent() {
        LeadershipTransfers transfers = new LeadershipTransfers(parts.context, parts.view, parts.reports);
        diverge();
        assertThat(transfers.isIdle()).isFalse();
        parts.follow(8);
        assertThat(transfers.isIdle()).isTrue();
    }

    @Test
    void its_job_ends_and_does_not_begin_again() {
        List<Leadership> terms = new ArrayList<>();
        var _ = parts.member
                .client()
                .handle()
                .whileLeading(terms::add, (term, command) -> new CompletableFuture<>(), Runnable::run);
        IntStream.range(0, 20).forEach(any -> parts.member.tick());
        assertThat(terms).hasSize(1).noneMatch(Leadership::isOver);

        diverge();
        IntStream.range(0, 20).forEach(any -> parts.member.tick());
        assertThat(terms).hasSize(1).allMatch(Leadership::isOver);
    }
}
