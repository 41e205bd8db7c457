package dev.keelraft.host.careless;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.keelraft.host.Backup;
import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.RaftHost;
import dev.keelraft.host.ToolRequests;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** The mistakes of an operator with keel-tool, at one member and one group. */
final class CarelessTool {
    private final CarelessRun run;
    private final VirtualMember member;
    private final long group;

    CarelessTool(CarelessRun run, VirtualMember member) {
        this.run = run;
        this.member = member;
        this.group = run.anyGroup();
    }

    void make(Mistake mistake) {
        switch (mistake) {
            case MISTYPES_REQUEST -> mistype();
            case ABANDONS_BACKUP -> abandonBackup();
            default -> backUpFailedGroup();
        }
    }

    private void mistype() {
        mustFail("choose one with --group", "remove", "", member.id);
        mustFail("has not started group 7", "members", 7);
        mustFail("does not know the request", "remvoe", group, member.id);
        mustFail("incomplete request", "add", group, 99);
        mustFail("invalid address", "add", group, 99, "no-port");
        mustFail("three", "remove", group, "three");
        mustFail("count from 1", "raise", group, 0);
        mustFail("", "raise", group, 99);
        mustFail("", "transfer", group, 99);
    }

    private void mustFail(String cause, Object... words) {
        if (member.isUp()) {
            CompletableFuture<?> answer = ToolRequests.send(member.host(), words);
            member.requests.add(answer);
            var _ = answer.whenComplete((rows, failure) -> run.require(
                    failure != null && String.valueOf(failure.getMessage()).contains(cause),
                    List.of(words) + " gives " + rows + " and " + failure));
        }
    }

    /* The tool is killed, so the stream breaks. That must not hold up the next backup. */
    private void abandonBackup() {
        OutputStream broken = new OutputStream() {
            @Override
            public void write(int any) throws IOException {
                throw new IOException("the tool has gone");
            }
        };
        CompletableFuture<?> answer = ToolRequests.send(member.host(), broken, "backup", group);
        member.requests.add(answer);
        var _ = answer.thenRun(() -> run.require(false, "a backup succeeds without its reader"));
        if (run.dice.nextBoolean()) {
            answer.cancel(false);
        }
    }

    /* The runbook for a command that throws: health names the exception, and a backup can be taken. */
    private void backUpFailedGroup() {
        RaftHost host = member.host();
        RaftGroup<?> failed = member.group(group);
        if (failed.ended().isDone()) {
            return;
        }
        member.traps(group).inApply.add(() -> {
            throw new IllegalStateException("careless command");
        });
        if (!run.runUntil(3_000, () -> failed.ended().isDone())
                || !member.isUp()
                || failed.ended()
                        .join()
                        .filter(cause -> "careless command".equals(cause.getMessage()))
                        .isEmpty()) {
            return;
        }
        CompletableFuture<List<Map<String, String>>> health = ToolRequests.send(host, "health", group);
        CompletableFuture<Backup> backup = ToolRequests.backup(host, group, run.files.next());
        member.requests.addAll(List.of(health, backup));
        run.runUntil(10_000, () -> !member.isUp() || (health.isDone() && backup.isDone()));
        if (member.isUp() && health.isDone() && backup.isDone()) {
            assertThat(health.join().get(0).get("reason")).contains("careless command");
            Throwable failure = catchThrowable(() -> assertThat(backup.join().isCurrent())
                    .as("whether the backup is current")
                    .isFalse());
            // Another trap, or the disk, may be in the way.
            assertThat(failure)
                    .satisfiesAnyOf(
                            none -> assertThat(none).isNull(),
                            thrown -> assertThat(thrown)
                                    .isInstanceOf(CompletionException.class)
                                    .hasMessageMatching("(?s).*(careless|lost its store).*"),
                            thrown -> assertThat(thrown instanceof CompletionException
                                            && member.disk().isToBlame(thrown.getCause()))
                                    .isTrue());
        }
    }
}
