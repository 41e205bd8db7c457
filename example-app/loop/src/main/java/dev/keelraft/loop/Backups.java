package dev.keelraft.loop;

import static dev.keelraft.loop.Outcome.Kind.UNAVAILABLE;

import dev.keelraft.ReadPolicy;
import dev.keelraft.loop.Requests.Request;
import dev.keelraft.wal.files.CaptureOutput;
import java.io.OutputStream;
import java.security.SecureRandom;
import org.jspecify.annotations.Nullable;

/** Writes one backup at a time: it waits as a linearizable read does, and then captures the state. */
final class Backups {
    private final Requests requests;
    private final Reads reads;
    private final Worker worker;
    private final Progress progress;
    private final Jobs jobs;
    private @Nullable Request<Long> open;

    /** The stream of that request, from the end of its wait to its capture. */
    private @Nullable OutputStream due;

    Backups(Requests requests, Reads reads, Worker worker, Progress progress, Jobs jobs) {
        this.requests = requests;
        this.reads = reads;
        this.worker = worker;
        this.progress = progress;
        this.jobs = jobs;
    }

    void add(Request<Long> request, OutputStream out) {
        if (open != null) {
            request.fail(UNAVAILABLE, "this member still writes another backup");
            return;
        }
        open = request;
        var _ = requests.<byte[]>begin(Reads.NO_QUESTION, read -> reads.add(read, ReadPolicy.LINEARIZABLE))
                .thenAccept(read -> {
                    if (read.kind() == Outcome.Kind.OK) {
                        due = out;
                    } else {
                        end(read.withoutResult());
                    }
                });
    }

    void proceed() {
        OutputStream out = due;
        if (out != null && !progress.isChanging()) {
            due = null;
            var head = new BackupFile.Head(new SecureRandom().nextLong() | 1, progress.index, progress.term);
            worker.capture(capture -> write(capture, head, out), this::fail);
        }
    }

    private void write(Machine.Capture capture, BackupFile.Head head, OutputStream out) {
        try {
            BackupFile.Writer backup;
            try (capture) {
                backup = new BackupFile.Writer(out, head, jobs);
                try (OutputStream state = new CaptureOutput(backup)) {
                    capture.writeTo(state);
                }
            }
            long bytes = backup.finish();
            jobs.onLoop(() -> {
                jobs.log("has written a backup of " + bytes + " bytes at index " + head.index());
                end(Outcome.ok(bytes, head.index()));
            });
        } catch (Throwable e) {
            jobs.onLoop(() -> fail(e));
        }
    }

    private void fail(Throwable cause) {
        jobs.stopIfFatal(cause);
        end(Outcome.failed(UNAVAILABLE, 0, "the backup has failed: " + cause));
    }

    void end(Outcome<Long> outcome) {
        Request<Long> ended = open;
        open = null;
        if (ended != null) {
            ended.end(outcome);
        }
    }
}
