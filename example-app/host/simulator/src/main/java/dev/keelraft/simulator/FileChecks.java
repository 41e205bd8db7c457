package dev.keelraft.simulator;

import dev.keelraft.host.DiskStateMachine;
import dev.keelraft.host.StateMachine;
import dev.keelraft.testkit.internal.UserBytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Checks the promises of a store by looking at its files: nothing gets into them without the host's rows, a commit of
 * several files is atomic, and a sync reaches the disk. One store executes some commands for that, without a group.
 *
 * @param <M> the state machine, which is a {@link DiskStateMachine}
 */
final class FileChecks<M extends StateMachine> {
    private static final int COMMANDS = 10;

    /** The orders of more files are too many to try. */
    private static final int MOST_FILES = 4;

    private final Service<M> service;
    private final Path root;
    private final boolean seesSyncs;

    /** The state after each commit. */
    private final List<Object> states = new ArrayList<>();

    private FileChecks(Service<M> service, Path root, boolean seesSyncs) {
        this.service = service;
        this.root = root;
        this.seesSyncs = seesSyncs;
    }

    /**
     * Throws a {@link Problem} if a promise is broken. Returns whether it could check the syncs.
     *
     * @param fallback a place on a real disk, if the temporary files are in memory
     */
    static <M extends StateMachine> boolean run(Service<M> service, List<byte[]> commands, Path fallback) {
        return Problem.unless("checking the files of a store", () -> {
            Path root = Files.createTempDirectory("keel-store-");
            try {
                boolean seesSyncs = PageCache.canBeSeenIn(root);
                if (!seesSyncs && PageCache.isThere()) {
                    Image.delete(root);
                    root = Files.createTempDirectory(Files.createDirectories(fallback), "keel-store-");
                    seesSyncs = PageCache.canBeSeenIn(root);
                }
                new FileChecks<>(service, root, seesSyncs)
                        .check(
                                commands.stream().limit(COMMANDS).toList(),
                                commands.stream().skip(COMMANDS).limit(COMMANDS).toList());
                return seesSyncs;
            } finally {
                Image.delete(root);
            }
        });
    }

    private void check(List<byte[]> commands, List<byte[]> others) throws IOException {
        Path directory = root.resolve("store");
        Unhosted<M> store = new Unhosted<>(service, directory, 1, false);
        M machine = store.machine;
        try {
            commit(machine, () -> {});
            Service.run("sync", ((DiskStateMachine) machine)::sync);
            if (Image.of(directory).files().isEmpty()) {
                throw new Problem(
                        "a store has no files in its directory",
                        "after a commit and a sync, " + directory
                                + " is empty. Keep all data in the directory that the opener gets");
            }
            for (byte[] command : commands) {
                check(store, directory, command);
            }
            others.forEach(command -> apply(store, command));
        } finally {
            service.close(machine);
        }
        if (isWrong(Image.of(directory))) {
            throw new Problem("close commits", "it must drop the effects of the commands since the last commit");
        }
    }

    private void check(Unhosted<M> store, Path directory, byte[] command) throws IOException {
        M machine = store.machine;
        String of = "the effect of " + UserBytes.textOf(command);
        Service.run("sync", ((DiskStateMachine) machine)::sync);
        Image before = Image.of(directory);
        apply(store, command);
        if (isWrong(Image.of(directory))) {
            throw new Problem(
                    "apply commits", of + " is in the files without the host's rows: turn automatic commits off");
        }
        List<Image> halfway = new ArrayList<>();
        commit(machine, () -> halfway.add(Image.of(directory)));
        // A sync may move data from one file to another, in an order of its own.
        Image committed = Image.of(directory);
        Service.run("sync", ((DiskStateMachine) machine)::sync);
        Image synced = Image.of(directory);
        if (synced.changesSince(before).isEmpty()) {
            throw new Problem(
                    "a commit and a sync change no file in the directory of the store",
                    "the data stays in memory, or is in another directory than the one that the opener gets");
        }
        if (seesSyncs && !PageCache.hasWrittenAny(directory, before, synced)) {
            throw new Problem(
                    "sync does not reach the disk",
                    "when it has returned, nothing of the last commit is on the disk. Changed files: "
                            + synced.changesSince(before));
        }
        if (!halfway.isEmpty() && isWrong(halfway.get(0))) {
            throw new Problem(
                    "a commit is not atomic", of + " is in the files before commit has looked at the host's rows");
        }
        List<String> changed = committed.changesSince(before);
        if (changed.size() <= MOST_FILES && !hasSafeOrder(before, committed)) {
            throw new Problem(
                    "a commit is not atomic",
                    of + " and the host's rows change " + changed
                            + ". In any order, a crash in between leaves one without the other."
                            + " If the store has a journal against that, use GroupSimulation.trustingFiles");
        }
    }

    private void apply(Unhosted<M> store, byte[] command) {
        store.useTime(Optional.of(Service.START));
        service.apply(store.machine, states.size(), command);
    }

    private void commit(M machine, Runnable atRows) {
        Service.run(
                "commit", () -> ((DiskStateMachine) machine).commit(new Rows(Rows.withCount(states.size()), atRows)));
        states.add(service.stateOf(machine));
    }

    /** Returns whether the files can be written in an order in which each step leaves a whole state. */
    private boolean hasSafeOrder(Image now, Image after) throws IOException {
        List<String> left = after.changesSince(now);
        for (String file : left) {
            Image next = now.with(file, after);
            if (left.size() == 1 || (!isWrong(next) && hasSafeOrder(next, after))) {
                return true;
            }
        }
        return left.isEmpty();
    }

    /*
     * Files that cannot be read may be a mixture that the store never leaves. If a real crash leaves such files, the
     * runs find that.
     */
    private boolean isWrong(Image files) throws IOException {
        Path directory = root.resolve("crashed");
        files.writeTo(directory);
        try {
            M machine = new Unhosted<>(service, directory, 1, false).machine;
            try {
                byte[] row = Problem.unless("hostRows", ((DiskStateMachine) machine)::hostRows)
                        .get(Rows.COUNT);
                return row != null && !states.get(ByteBuffer.wrap(row).getInt()).equals(service.stateOf(machine));
            } finally {
                service.close(machine);
            }
        } catch (Problem unreadable) {
            return false;
        }
    }
}
