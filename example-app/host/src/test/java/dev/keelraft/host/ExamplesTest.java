package dev.keelraft.host;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.bank.MvStoreBank;
import dev.keelraft.testsupport.LongRun;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import locks.Locks;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.SFChunk;
import org.h2.mvstore.SingleFileStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import queue.JobQueue;

/** The examples are right for each command that they accept, and refuse the others with an answer. */
class ExamplesTest {
    private static final List<String> NAMES = List.of(
            "",
            " ",
            "a",
            "cash",
            "nothing to do",
            "a\nb",
            "#=\\:",
            "\u0000",
            "\u6771".repeat(1000),
            "\u6771".repeat(30_000));

    @TempDir
    Path directory;

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static List<byte[]> commands(String... beginnings) {
        List<byte[]> commands = new ArrayList<>(List.of(new byte[0], new byte[] {(byte) 0xff, ' ', 0}));
        for (String beginning : beginnings) {
            NAMES.forEach(name -> commands.add(bytes(beginning + name)));
        }
        return commands;
    }

    /** Executes the commands, copies the state by a snapshot, and executes them again on both. */
    private static void assertRestores(StateMachine first, StateMachine second, List<byte[]> commands)
            throws IOException {
        commands.forEach(command -> first.apply(1, command));
        ByteArrayOutputStream snapshot = new ByteArrayOutputStream();
        SnapshotWriter writer = first.snapshot();
        writer.writeTo(snapshot);
        writer.release();
        second.restore(new ByteArrayInputStream(snapshot.toByteArray()));

        commands.forEach(command -> assertThat(second.apply(2, command)).isEqualTo(first.apply(2, command)));
    }

    @Test
    void the_queue_can_write_each_job_that_it_accepts() throws IOException {
        assertRestores(new JobQueue(), new JobQueue(), commands("", "put ", "take ", "done "));
    }

    @Test
    void the_queue_refuses_a_job_that_a_worker_could_not_tell_from_an_empty_queue() {
        assertThat(new String(new JobQueue().apply(1, bytes("put nothing to do")), UTF_8))
                .startsWith("refused");
    }

    @Test
    void the_locks_answer_each_command() throws IOException {
        assertRestores(
                new Locks(),
                new Locks(),
                commands(
                        "",
                        "take ",
                        "take a 9 ",
                        "take b 9 ",
                        "tick 2 0 1",
                        "renew a 5 ",
                        "take c 99999999999999999999 "));
    }

    @Test
    void the_bank_answers_each_command() throws IOException {
        try (MvStoreBank first = new MvStoreBank(Files.createDirectory(directory.resolve("first")));
                MvStoreBank second = new MvStoreBank(Files.createDirectory(directory.resolve("second")))) {
            assertRestores(
                    first,
                    second,
                    commands("", "open a 5 ", "open b 99999999999 ", "open ", "transfer a cash 1", "transfer a "));
            assertThat(second.total()).isZero();
        }
    }

    /* MVStore reuses space after 45 s. H2 2.5.252 then opens most synced files without their last commits. */
    @Test
    @LongRun
    void the_bank_keeps_its_synced_commits_when_mvstore_reuses_space() throws Exception {
        Path copy = Files.createDirectory(directory.resolve("copy"));
        Path file = directory.resolve("bank.mv");
        Random random = new Random(1);
        try (MvStoreBank bank = new MvStoreBank(directory)) {
            Field field = MvStoreBank.class.getDeclaredField("store");
            field.setAccessible(true);
            MVStore store = (MVStore) field.get(bank);
            store.setRetentionTime(0);
            IntStream.range(0, 2000).forEach(account -> bank.apply(0, bytes("open a" + account + " 1000 Ada")));
            int reuses = 0;
            for (int commit = 0; commit < 100; commit++) {
                for (int i = 0; i < 20; i++) {
                    bank.apply(0, bytes("transfer a" + random.nextInt(2000) + " a" + random.nextInt(2000) + " 1"));
                }
                long before = Files.size(file);
                bank.commit(Map.of(0, new byte[] {(byte) commit}));
                bank.sync();
                reuses += Files.size(file) <= before ? 1 : 0;

                // Through the store's own channel, since Windows lets no other one read a locked file.
                byte[] bytes = new byte[(int) Files.size(file)];
                ((SingleFileStore) store.getFileStore())
                        .readFully((SFChunk) null, 0, bytes.length)
                        .get(bytes);
                Files.write(copy.resolve("bank.mv"), bytes);
                try (MvStoreBank opened = new MvStoreBank(copy)) {
                    assertThat(opened.hostRows().get(0)).as("the last commit").containsExactly(commit);
                }
            }
            assertThat(reuses).as("commits that have reused space").isGreaterThan(10);
        }
    }
}
