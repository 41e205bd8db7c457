package dev.keelraft.wal.example;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.testkit.SimulationOptions;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;

/** The usual mistakes of a host, as edits of the source of {@link AsyncLoop}. */
enum Mistake {
    ACKNOWLEDGES_BEFORE_THE_SYNC(
            "and only then send messagesAfterPersist",
            "ready.messages().forEach(this::send);",
            "ready.messages().forEach(this::send); ready.messagesAfterPersist().forEach(this::send);"),
    NEVER_SYNCS("sync the log if mustSync", "wal.sync();", ""),
    /** The log takes a Ready whole, so a host can only leave out Readys. */
    STORES_NO_HARD_STATE(
            "store the hard state of each Ready",
            "application.appends(ready);",
            "if (ready.entries().isEmpty() && ready.snapshot().isNone()) return; application.appends(ready);"),
    APPLIES_NO_CHANGE_OF_MEMBERS("call applyConfChange", "if (entry.type().isConfChange())", "if (false)"),
    SNAPSHOT_WITH_NEWER_MEMBERS(
            "give a snapshot the members at its index",
            "save(snapshot, file, prepared)",
            "save(new Snapshot(snapshot.index(), snapshot.term(), node.status().confState(), snapshot.data()), file, prepared)"),
    REPORTS_NO_SNAPSHOT("call reportSnapshot", "node.reportSnapshot(message.to(), arrived)", "{}"),
    SERVES_A_READ_BEFORE_ITS_INDEX(
            "serve a read only when its index is applied", "confirmed.element().index() <= appliedIndex", "true"),
    /** The log truncates by itself, unless the host takes the entries for ones that it has stored before. */
    TRUNCATES_NO_SUFFIX(
            "replace all stored entries from their first index on",
            "application.appends(ready);",
            "if (!ready.entries().isEmpty() && ready.snapshot().isNone()"
                    + " && ready.entries().get(0).index() <= wal.storage().lastIndex()) return;"
                    + " application.appends(ready);"),
    COMPACTS_BEYOND_THE_SNAPSHOT(
            "never compact the log beyond the newest snapshot", "Math.min(unneeded, snapshotIndex)", "unneeded"),
    RESTARTS_WITH_A_WRONG_INDEX(
            "give restart the index that the state machine has applied",
            "Applied.of(snapshot)",
            "new Applied(wal.storage().hardState().commit(), snapshot.confState())"),
    DOES_NOT_CATCH_UP("call catchUp", "wal.storage().catchUp();", "");

    static final Path SOURCES = Path.of(System.getProperty("basedir", ""), "src/test/java/dev/keelraft/wal/example");

    /** Words that the message of the failure must have. */
    final String duty;

    private final String right;
    private final String wrong;

    Mistake(String duty, String right, String wrong) {
        this.duty = duty;
        this.right = right;
        this.wrong = wrong;
    }

    /** Compiles a copy of the loop with this mistake, in another package. */
    URLClassLoader compile(Path directory) throws IOException {
        assertThat(Files.readString(SOURCES.resolve("AsyncLoop.java"))).containsOnlyOnce(right);
        List<String> arguments = new ArrayList<>(List.of("-proc:none", "-d", directory.toString()));
        for (String name : List.of("AsyncLoop.java", "SimulatedLoop.java")) {
            String source = Files.readString(SOURCES.resolve(name))
                    .replace(Mistake.class.getPackageName(), "copy")
                    .replace(right, wrong);
            arguments.add(Files.writeString(directory.resolve(name), source).toString());
        }
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)))
                .isZero();
        return new URLClassLoader(new URL[] {directory.toUri().toURL()}, Mistake.class.getClassLoader());
    }

    /** Returns the options that simulate a compiled copy. */
    static SimulationOptions optionsOf(ClassLoader copy) throws ReflectiveOperationException {
        var options = copy.loadClass("copy.SimulatedLoop").getDeclaredField("OPTIONS");
        options.setAccessible(true);
        return (SimulationOptions) options.get(null);
    }
}
