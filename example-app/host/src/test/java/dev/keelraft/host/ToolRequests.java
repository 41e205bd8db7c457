package dev.keelraft.host;

import dev.keelraft.host.internal.state.BackupFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Sends the requests of keel-tool to a host, without the port, so that simulations can use them. */
public final class ToolRequests {
    private ToolRequests() {}

    /** Returns the rows of the answer. A request that is invalid fails the future, as it does at the port. */
    public static CompletableFuture<List<Map<String, String>>> send(RaftHost host, OutputStream data, Object... words) {
        try {
            CompletableFuture<List<List<String>>> answer = host.administration()
                    .run(Stream.of(words).map(String::valueOf).toList(), data);
            CompletableFuture<List<Map<String, String>>> rows = answer.thenApply(
                    all -> all.stream().map(ToolRequests::byName).toList());
            var _ = rows.whenComplete((any, failure) -> answer.cancel(false));
            return rows;
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    public static CompletableFuture<List<Map<String, String>>> send(RaftHost host, Object... words) {
        return send(host, OutputStream.nullOutputStream(), words);
    }

    /** Takes a backup, and returns what the tool finds in its file. */
    public static CompletableFuture<Backup> backup(RaftHost host, long group, Path file) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        return send(host, bytes, "backup", group).thenApply(rows -> {
            try {
                return BackupFile.receive(file, bytes::writeTo);
            } catch (IOException e) {
                throw new AssertionError("the bytes of a backup are invalid", e);
            }
        });
    }

    private static Map<String, String> byName(List<String> row) {
        Map<String, String> values = new TreeMap<>();
        for (int i = 0; i < row.size(); i += 2) {
            values.put(row.get(i), row.get(i + 1));
        }
        return values;
    }
}
