package dev.keelraft.loop.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.loop.AsyncLoop;
import dev.keelraft.testkit.SimulationOptions;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/** The usual mistakes of a host, as edits of the sources of the loop and of {@link LoopHost}. */
enum Mistake {
    NEVER_SYNCS("sync the log if mustSync", "batch.stream().anyMatch(Write::mustSync)", "false"),
    /** The log takes a Ready whole, so a host can only leave out Readys. */
    STORES_NO_HARD_STATE(
            "Call wal.append for each Ready",
            "private void append(Ready ready) {",
            "private void append(Ready ready) { if (ready.entries().isEmpty()) return;"),
    APPLIES_NO_CHANGE_OF_MEMBERS(
            "call applyConfChange", "applyChange(entry); } else", "observer.applied(entry); pass(entry); } else"),
    SNAPSHOT_WITH_NEWER_MEMBERS(
            "give a snapshot the members at its index",
            "save(node, snapshot,",
            "save(node, new Snapshot(snapshot.index(), snapshot.term(), node.status().confState(), snapshot.data()),"),
    SERVES_A_READ_BEFORE_ITS_INDEX(
            "serve a read only when its index is applied", "reads.element().index <= progress.index", "true"),
    /** The log truncates by itself, unless the host takes the entries for ones that it has stored before. */
    TRUNCATES_NO_SUFFIX(
            "Call wal.append for each Ready",
            "private void append(Ready ready) {",
            "private void append(Ready ready) {"
                    + " if (!ready.entries().isEmpty() && ready.entries().get(0).index() <= wal.storage().lastIndex()) return;"),
    COMPACTS_BEYOND_THE_SNAPSHOT(
            "never compact the log beyond the newest snapshot",
            "long releaseIndex = releases.index();",
            "long releaseIndex = Math.max(releases.index(), progress.index);"),
    RESTARTS_WITH_A_WRONG_INDEX(
            "give restart the index that the state machine has applied",
            "Applied.of(snapshot)",
            "snapshot.isNone() ? Applied.of(snapshot) : new Applied(wal.storage().hardState().commit(), snapshot.confState())"),
    SENDS_NO_MESSAGES("send both messages()", "ready.messages().forEach(this::send);", ""),
    SENDS_NO_SECOND_LIST("were in messagesAfterPersist()", "ready.messagesAfterPersist().forEach(this::send);", ""),
    SYNCS_ONLY_FOR_THE_LAST_READY(
            "sync the log", "batch.stream().anyMatch(Write::mustSync)", "batch.get(batch.size() - 1).mustSync()"),
    WRITES_OUT_OF_ORDER("in order", "if (isWriting || waiting.isEmpty())", "if (waiting.isEmpty())"),
    STORES_NO_SNAPSHOT("with its snapshot", "observer.appends(ready); wal.append(ready, file.prepared());", ""),
    INSTALLS_NO_SNAPSHOT(
            "install the snapshot",
            "() -> restore(ready.snapshot(), stored)",
            "() -> {}",
            "restored(ready.snapshot(), stored);",
            "progress.isRestoring = false;"),
    INSTALLS_IN_THE_BACKGROUND(
            "install the snapshot", "!waiting.isEmpty() && !progress.isRestoring", "!waiting.isEmpty()"),
    RESTORES_NO_STATE("install the snapshot", "machine.restore(in);", "in.available();"),
    APPLIES_TWICE(
            "apply each entry once",
            "return isCommand(entry) ?",
            "if (isCommand(entry)) machine.apply(entry.index(), entry.data()); return isCommand(entry) ?"),
    APPLIES_TWICE_FROM_A_LONGER_ENTRY(
            "apply each entry once",
            "own.isPresent() ? own.get().propose(command) : loop.propose(command)",
            "loop.propose(java.util.Arrays.copyOf(command, command.length + 1))",
            "return isCommand(entry) ? machine.apply(entry.index(), entry.data().clone())",
            "byte[] bare = java.util.Arrays.copyOf(entry.data(), Math.max(0, entry.data().length - 1));"
                    + " if (isCommand(entry)) machine.apply(entry.index(), bare); return isCommand(entry) ? machine.apply(entry.index(), bare)"),
    SKIPS_A_COMMAND(
            "apply each entry once",
            "return isCommand(entry) ?",
            "return isCommand(entry) && entry.index() % 50 == 0 ? new byte[8] : isCommand(entry) ?"),
    APPLIES_BEFORE_THE_COMMIT(
            "apply only committedEntries()",
            "if (!ready.committedEntries().isEmpty()) { waiting.add(new Waiting(ready, ticks)); }",
            "for (Entry each : ready.entries()) if (each.type().isConfChange()) { observer.applied(each);"
                    + " observer.configured(each.index(), node.applyConfChange(each).confState()); } else execute(each); node.applied(ready);"),
    APPLIES_EMPTY_ENTRIES("that have a payload", "entry.payloadBytes() > 0", "true"),
    REJECTS_A_CHANGE_ALONE(
            "alike on all members",
            "applyChange(entry); } else",
            "if (entry.term() > 1 && node.status().id() == 2) { observer.applied(entry); node.rejectConfChange(entry);"
                    + " observer.configured(entry.index(), node.status().confState()); pass(entry); } else applyChange(entry); } else"),
    ANSWERS_BEFORE_THE_COMMIT(
            "answer a write only when",
            "request.index = result.index(); open.add(request);",
            "request.end((Outcome) Outcome.ok(new byte[8], 1));"),
    ANSWERS_FOR_ANOTHER_TERM(
            "the same index and term",
            "ticksAsFollower >= electionTicks",
            "false",
            "open.element().term < entry.term()",
            "open.element().index < entry.index()",
            "first.term == entry.term()",
            "entry.payloadBytes() > 0"),
    LEADER_READS_WITHOUT_ASKING(
            "call readIndex for each read",
            "byte[] context = ByteBuffer",
            "if (node.leader() == node.status().id()) { batch.forEach(read -> read.end(query(read.bytes, progress.index))); return; } byte[] context = ByteBuffer"),
    SERVES_A_READ_WITH_AN_EARLIER_ONE(
            "call readIndex for each read",
            "byte[] context = ByteBuffer",
            "for (var open : asked.values()) { open.addAll(batch); return; } byte[] context = ByteBuffer"),
    COUNTS_NO_EMPTY_ENTRY(
            "when its index is applied",
            "boolean isRestoring;",
            "boolean isRestoring; long commandIndex;",
            "progress.index = entry.index();",
            "progress.index = entry.index(); if (entry.payloadBytes() > 0) progress.commandIndex = entry.index();",
            "reads.element().index <= progress.index",
            "reads.element().index <= progress.commandIndex"),
    REPORTS_NO_ENTRY("Site.applied", "site.applied(entry);", ""),
    REPORTS_NO_MEMBERS("Site.configured", "site.configured(index, members);", ""),
    IGNORES_READ_STATES("readStates()", "ready.readStates()", "new ReadState[0]"),
    IGNORES_FAILED_READS("failedReads()", "ready.failedReads()", "new FailedRead[0]"),
    NEVER_CALLS_PERSISTED("persisted", "node.persisted(ready);", ""),
    CALLS_PERSISTED_ONLY_AFTER_A_SYNC(
            "each Ready once, in order", "node.persisted(ready);", "if (ready.mustSync()) node.persisted(ready);"),
    NEVER_CALLS_APPLIED("call advance", "node.applied(waiting.remove().ready());", "waiting.remove();"),
    NEVER_TICKS("call tick", "node.tick();", "", "clockTicks++;", ""),
    TICKS_ONLY_BY_ITS_TIMER("overdue ticks before any other call", "any -> config.leaseReads()", "any -> false"),
    NEVER_CALLS_ENTRIES_FETCHED("call entriesFetched", "jobs.onLoop(node::entriesFetched)", "{}"),
    ENCODES_A_LATER_STATE(
            "capture the state at the index",
            "Machine.Capture captured = machine.capture(); jobs.onDisk(() -> onDisk.accept(captured));",
            "jobs.onDisk(() -> jobs.onLoop(() -> onDisk.accept(machine.capture())));"),
    ENCODES_AFTER_THE_NEXT_WRITE(
            "capture the state at the index",
            "isCapturing = true;",
            "isCapturing = true; writes.add(0, () -> {}, true, () -> write(machine.capture(), file -> save(node, snapshot, file, now))); if (false)"),
    ENCODES_ON_A_DISK_THREAD(
            "capture the state at the index",
            "Machine.Capture captured = machine.capture(); jobs.onDisk(() -> onDisk.accept(captured));",
            "jobs.onDisk(() -> onDisk.accept(machine.capture()));"),
    /** Waits for the thread only so that each run of a seed is the same. */
    ENCODES_ON_ITS_OWN_THREAD(
            "capture the state at the index",
            "captured = machine.capture();",
            "captured = java.util.concurrent.CompletableFuture.supplyAsync(machine::capture).exceptionally(e -> out -> {}).join();"),
    SAVES_AN_OVERTAKEN_SNAPSHOT("Drop this snapshot", "if (snapshot.index() < newest.index())", "if (false)"),
    BOOTSTRAPS_A_LATER_MEMBER(
            "join on later ones",
            "RawNode.join(config, storage)",
            "RawNode.bootstrap(config, storage, List.of(1L, config.id()))",
            "dice.chance(5)",
            "false"),
    BOOTSTRAPS_AT_EACH_START("restart", "if (wal.storage().isNew()) { return founders", "if (true) { return founders"),
    RESTARTS_WITH_THE_FOUNDERS(
            "stored with the state",
            "Applied.of(snapshot)",
            "snapshot.isNone() || founders.isEmpty() ? Applied.of(snapshot) : new Applied(snapshot.index(), dev.keelraft.model.ConfState.of(founders))"),
    /** Without {@code savedSnapshot}, the kernel cannot see this itself. */
    RESTARTS_ITS_OWN_STORAGE_WITH_THE_FOUNDERS("give restart the members", "storage, Applied.of(snapshot)", """
            new dev.keelraft.Storage() {
                public dev.keelraft.model.HardState hardState() { return wal.storage().hardState(); }
                public long firstIndex() { return wal.storage().firstIndex(); }
                public long lastIndex() { return wal.storage().lastIndex(); }
                public long term(long index) { return wal.storage().term(index); }
                public List<dev.keelraft.model.Entry> entries(long a, long b, long max) { return wal.storage().entries(a, b, max); }
                public Snapshot snapshot() { return wal.storage().snapshot(); }
            }, snapshot.isNone() || founders.isEmpty() ? Applied.of(snapshot) : new Applied(snapshot.index(), dev.keelraft.model.ConfState.of(founders))
            """),
    STOPS_BEFORE_ITS_REMOVAL(
            "until its isRemoved() is true",
            "applier.add(ready);",
            "applier.add(ready); for (var each : ready.entries()) if (each.type().isConfChange() && ConfChange.decode(each).get().changes().contains(new ConfChange.Change(ConfChange.ChangeType.REMOVE, node.status().id()))) jobs.stop();"),
    CONTINUES_AFTER_A_FAILED_WRITE(
            "stop the member after a failed write",
            "catch (Throwable e) { // Kotlin",
            "catch (IOException | dev.keelraft.wal.WalException | java.io.UncheckedIOException ignored) {} catch (Throwable e) { //"),
    DOES_NOT_CATCH_UP("call catchUp", "wal.storage().catchUp();", "");

    /** Words that the message of the failure must have. */
    final String duty;

    /** Right and wrong code, in turns. A space in the right code stands for any white space. */
    @SuppressWarnings("ImmutableEnumChecker") // The list is immutable.
    private final List<String> edits;

    Mistake(String duty, String... edits) {
        this.duty = duty;
        // The edits are for a machine on the loop's thread.
        this.edits = Stream.concat(Stream.of("loop = machineBlocks", "loop = false"), Stream.of(edits))
                .toList();
    }

    /** Returns the options that simulate a loop with this mistake, whose classes go into a new folder of the directory. */
    SimulationOptions options(Path directory) throws IOException, ReflectiveOperationException {
        Path classes = Files.createTempDirectory(directory, name());
        List<String> arguments = new ArrayList<>(List.of("-proc:none", "-nowarn", "-d", classes.toString()));
        for (Map.Entry<String, String> source : editSources().entrySet()) {
            arguments.add(Files.writeString(classes.resolve(source.getKey()), source.getValue())
                    .toString());
        }
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)))
                .isZero();
        var options =
                new Overlay(classes).loadClass(SimulatedLoop.class.getName()).getDeclaredField("OPTIONS");
        options.setAccessible(true);
        return (SimulationOptions) options.get(null);
    }

    /** Returns the files that the edits change, by their names. */
    private Map<String, String> editSources() throws IOException {
        Path module = Path.of(System.getProperty("basedir", ""));
        Map<String, String> all = new HashMap<>();
        for (String folder : List.of("../src/main/java/dev/keelraft/loop", "src/main/java/dev/keelraft/loop/testkit")) {
            try (var files = Files.newDirectoryStream(module.resolve(folder), "[A-Z]*.java")) {
                for (Path file : files) {
                    all.put(file.getFileName().toString(), Files.readString(file));
                }
            }
        }
        Map<String, String> changed = new HashMap<>();
        for (int i = 0; i < edits.size(); i += 2) {
            Pattern right = Pattern.compile(Pattern.quote(edits.get(i)).replace(" ", "\\E\\s+\\Q"));
            assertThat(right.matcher(String.join("", all.values())).results())
                    .as(edits.get(i))
                    .hasSize(1);
            for (String name : all.keySet()) {
                Matcher found = right.matcher(changed.getOrDefault(name, all.get(name)));
                if (found.find()) {
                    changed.put(name, found.replaceFirst(Matcher.quoteReplacement(edits.get(i + 1))));
                }
            }
        }
        return changed;
    }

    /** Loads the classes of the loop and of its testkit once more, and prefers those in a folder. */
    private static final class Overlay extends URLClassLoader {
        Overlay(Path classes) throws IOException {
            super(
                    new URL[] {classes.toUri().toURL(), originOf(AsyncLoop.class), originOf(SimulatedLoop.class)},
                    Mistake.class.getClassLoader());
        }

        private static URL originOf(Class<?> type) {
            return type.getProtectionDomain().getCodeSource().getLocation();
        }

        @Override
        protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (!name.startsWith(AsyncLoop.class.getPackageName())) {
                return super.loadClass(name, resolve);
            }
            Class<?> loaded = findLoadedClass(name);
            return loaded == null ? findClass(name) : loaded;
        }
    }
}
