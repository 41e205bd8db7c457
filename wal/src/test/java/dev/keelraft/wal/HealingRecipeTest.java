package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.Applied;
import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.model.Entry;
import dev.keelraft.testsupport.Checkout;
import dev.keelraft.wal.internal.directory.Layout;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;

/** Follows "Damage in a running log" in docs/tools.md. */
class HealingRecipeTest {
    /** Call this once in a second. {@code ask} returns what a reader of another member has from an index on, or nothing. */
    static void heal(Wal wal, RawNode node, GuardedStorage storage, LongFunction<List<Entry>> ask) {
        wal.scrub(1 << 20);
        long commit = wal.storage().hardState().commit();
        for (UnreadableEntries lost : wal.unreadableEntries()) {
            List<Entry> answer = ask.apply(lost.firstIndex());
            wal.restore(
                    0,
                    answer.stream().takeWhile(entry -> entry.index() <= commit).toList());
        }
        if (storage.takeFailedIndex() > 0) {
            node.entriesFetched();
        }
    }

    @Test
    void a_node_waits_for_a_damaged_entry_until_it_is_restored() {
        Driver host = new Driver(new MemoryFiles(), Driver.smallOptions(1)).withOnlyCommands();
        host.create();
        host.begin(1, 1);
        for (int i = 0; i < 20; i++) {
            host.commit(3000);
        }
        host.close();
        WalReader other =
                Driver.open(host.files().copy(), Driver.smallOptions(2)).reader();
        host.files().flip(Layout.in(Driver.DATA).segment(2), 8 * 6000);
        host.files().flip(Layout.in(Driver.DATA).segment(5), 8 * 6000);
        host.openUnread();
        Wal wal = host.wal();
        GuardedStorage storage = new GuardedStorage(wal.storage());
        RawNode node = RawNode.restart(
                RaftConfig.builder(7, new Random(1)).build(),
                storage,
                Applied.of(wal.recovered().snapshot()));
        List<WalException> failures = new ArrayList<>();
        storage.whenFailed(failures::add);
        List<Entry> applied = new ArrayList<>();

        for (int second = 0; second < 3; second++) {
            while (node.hasReady()) {
                Ready ready = node.ready();
                applied.addAll(ready.committedEntries());
                node.advance(ready);
            }
            heal(wal, node, storage, index -> other.read(index, Long.MAX_VALUE, 10_000));
        }

        assertThat(failures).isNotEmpty().hasOnlyElementsOfType(WalCorrupt.class);
        assertThat(applied).isEqualTo(host.now().entries());
        assertThat(wal.damage()).isEmpty();
    }

    @Test
    void the_page_quotes_the_tested_code() throws IOException {
        String page = Files.readString(Checkout.ROOT.resolve("wal/docs/tools.md"));
        int start = page.indexOf("/**", page.indexOf("### Damage in a running log"));
        assertThat(Files.readString(Checkout.ROOT.resolve("wal/src/test/java/dev/keelraft/wal/HealingRecipeTest.java")))
                .containsIgnoringWhitespaces(page.substring(start, page.indexOf("```", start)));
    }
}
