package dev.keelraft.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.keelraft.Applied;
import dev.keelraft.RaftConfig;
import dev.keelraft.RawNode;
import dev.keelraft.Ready;
import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import net.jqwik.api.Example;

/** Tests that a node refuses to confirm a Ready whose sync is missing, and no other Ready, and that it shows no promise early. */
class UnsyncedReadyTest {
    private static final byte[] DATA = {1};

    private final MemoryFiles files = new MemoryFiles();
    private final Wal wal = Driver.create(files, Driver.smallOptions(1).onItsOwnThread());

    @Example
    void a_vote_is_refused_until_its_sync_and_the_node_then_continues() {
        RawNode node = RawNode.join(config(false), wal.storage());
        node.step(new Message(MessageType.VOTE, 2, 1, 5, new Body.Vote(9, 4, false)));
        Ready vote = node.ready();
        assertThat(vote.entries()).isEmpty();

        assertRefused("advance", () -> node.advance(vote));
        wal.append(vote);
        wal.storage().catchUp();
        assertRefused("advance", () -> node.advance(vote));

        wal.sync();
        node.advance(vote);
        assertThat(node.readysOut()).isZero();
    }

    @Example
    void a_vote_that_the_host_reads_before_its_sync_comes_with_the_next_ready() {
        RawNode node = RawNode.join(config(false), wal.storage());
        Ready vote = voteOf(node, 5);
        wal.append(vote);
        assertThat(vote.messagesAfterPersist()).isEmpty();
        wal.sync();
        assertThat(vote.messagesAfterPersist()).as("no message comes twice").isEmpty();
        wal.storage().catchUp();
        node.advance(vote);

        assertThat(node.ready().messages()).extracting(Message::type).containsExactly(MessageType.VOTE_RESPONSE);
    }

    @Example
    void a_list_that_the_host_takes_early_and_reads_after_the_sync_is_complete() {
        RawNode node = follower(0);
        Ready ready = appended(node, 0, 2, 3);
        List<Message> later = ready.messagesAfterPersist();
        wal.sync();

        assertThat(later).extracting(Message::type).containsExactly(MessageType.APPEND_RESPONSE);
        persisted(node, 0, ready);
        assertThat(node.hasReady()).isFalse();
    }

    @Example
    void an_acknowledgement_waits_for_its_own_sync_and_for_that_of_an_earlier_ready() {
        RawNode node = follower(0);
        Ready synced = appended(node, 0, 2, 2);
        wal.sync();
        Ready unsynced = appended(node, 0, 2, 3);
        node.step(new Message(MessageType.APPEND, 2, 1, 2, new Body.Append(3, 2, 0, List.of())));
        Ready repeated = node.ready();
        assertThat(repeated.mustSync()).isFalse();

        assertThat(synced.messagesAfterPersist()).hasSize(1);
        assertThat(unsynced.messagesAfterPersist()).isEmpty();
        assertThat(repeated.messagesAfterPersist()).isEmpty();
        persisted(node, 0, synced);
        assertThat(node.hasReady()).isFalse();

        wal.sync();
        persisted(node, 0, unsynced);
        persisted(node, 0, repeated);
        assertThat(node.ready().messages()).hasSize(2);
    }

    @Example
    void a_ready_that_is_appended_twice_excuses_no_later_sync() {
        RawNode node = follower(0);
        Ready twice = appended(node, 0, 2, 3);
        wal.append(twice);
        wal.sync();
        persisted(node, 0, twice);

        Ready next = appended(node, 0, 2, 4);
        assertRefused("persisted", () -> persisted(node, 0, next));
    }

    @Example
    void a_ready_of_an_earlier_node_excuses_no_later_sync() {
        RawNode first = RawNode.join(config(true), wal.storage());
        RawNode second = RawNode.join(config(true), wal.storage());
        wal.append(voteOf(first, 5));
        Ready own = voteOf(second, 5);
        wal.append(own);
        wal.sync();
        persisted(second, 0, own);

        Ready next = voteOf(second, 6);
        wal.append(next);
        assertRefused("persisted", () -> persisted(second, 0, next));
    }

    private static Ready voteOf(RawNode node, long term) {
        node.step(new Message(MessageType.VOTE, 2, 1, term, new Body.Vote(9, 4, false)));
        return node.ready();
    }

    @Example
    void a_snapshot_is_refused_until_its_sync() throws IOException {
        RawNode node = follower(0);
        Snapshot snapshot = new Snapshot(9, 2, ConfState.of(List.of(1L, 2L)), DATA);
        node.step(new Message(MessageType.INSTALL_SNAPSHOT, 2, 1, 2, new Body.InstallSnapshot(snapshot)));
        Ready ready = node.ready();
        Path path = wal.snapshotDirectory().resolve("state");
        files.put(path, DATA);
        wal.append(ready, SnapshotFile.of(files, path));

        assertRefused("persisted", () -> persisted(node, 0, ready));
        wal.sync();
        persisted(node, 0, ready);
    }

    @Example
    void entries_that_replace_synced_ones_need_their_own_sync() {
        RawNode node = follower(0);
        Ready longer = appended(node, 0, 2, 5);
        wal.sync();
        Ready shorter = appended(node, 0, 3, 2);

        persisted(node, 0, longer);
        assertRefused("persisted", () -> persisted(node, 0, shorter));
    }

    @Example
    void synced_entries_are_confirmed_although_synced_ones_have_replaced_them() {
        RawNode node = follower(0);
        List<Ready> readys = List.of(appended(node, 0, 2, 5), appended(node, 0, 3, 2));
        wal.sync();

        readys.forEach(ready -> persisted(node, 0, ready));
        assertThat(node.readysOut()).isZero();
    }

    @Example
    void one_sync_counts_for_all_groups_but_for_no_later_append() {
        List<RawNode> nodes = List.of(follower(0), follower(1), follower(2));
        Ready first = appended(nodes.get(0), 0, 2, 3);
        Ready second = appended(nodes.get(1), 1, 2, 3);
        wal.sync();
        Ready late = appended(nodes.get(2), 2, 2, 3);

        persisted(nodes.get(0), 0, first);
        persisted(nodes.get(1), 1, second);
        assertRefused("persisted", () -> persisted(nodes.get(2), 2, late));
    }

    @Example
    void a_batch_counts_its_readys_with_must_sync_and_a_commit_index_needs_no_sync() {
        RawNode node = follower(0);
        ReadyBatch batch = new ReadyBatch(append(node, 2, 2));
        assertThat(batch.add(commit(node, 1))).isTrue();
        assertThat(batch.add(append(node, 2, 3))).isTrue();
        wal.appendAll(0, batch);
        wal.sync();
        Ready commit = commit(node, 2);
        wal.append(commit);
        Ready next = appended(node, 0, 2, 4);

        batch.readys().forEach(ready -> persisted(node, 0, ready));
        persisted(node, 0, commit);
        assertRefused("persisted", () -> persisted(node, 0, next));
    }

    @Example
    void a_second_node_on_the_open_log_is_checked_too() {
        follower(0);
        RawNode node = RawNode.restart(config(true), wal.storage(), Applied.NOTHING);
        Ready ready = appended(node, 0, 2, 2);

        assertRefused("persisted", () -> persisted(node, 0, ready));
    }

    @Example
    void the_sync_of_a_release_or_of_the_close_counts() {
        RawNode node = follower(0);
        Ready first = appended(node, 0, 2, 2);
        wal.release(0);
        persisted(node, 0, first);

        Ready second = appended(node, 0, 2, 3);
        wal.close();
        persisted(node, 0, second);
    }

    /** Returns a node that follows member 2 in term 2, and has confirmed its first entry. */
    private RawNode follower(long group) {
        RawNode node = RawNode.join(config(true), wal.storage(group));
        Ready first = appended(node, group, 2, 1);
        wal.sync();
        persisted(node, group, first);
        return node;
    }

    private Ready appended(RawNode node, long group, long term, long lastIndex) {
        Ready ready = append(node, term, lastIndex);
        wal.append(group, ready);
        return ready;
    }

    /** Sends the entries from the commit index up to an index. Entry 1 has term 2, and the others have the leader's term. */
    private static Ready append(RawNode node, long term, long lastIndex) {
        long commit = node.status().hardState().commit();
        List<Entry> entries = LongStream.rangeClosed(commit + 1, lastIndex)
                .mapToObj(index -> Entry.normal(index == 1 ? 2 : term, index, DATA))
                .toList();
        Body append = new Body.Append(commit, commit == 0 ? 0 : 2, commit, entries);
        node.step(new Message(MessageType.APPEND, term, 1, term, append));
        Ready ready = node.ready();
        assertThat(ready.entries()).isNotEmpty();
        return ready;
    }

    private static Ready commit(RawNode node, long index) {
        node.step(new Message(MessageType.APPEND, 2, 1, 2, new Body.Append(index, 2, index, List.of())));
        Ready ready = node.ready();
        assertThat(ready.mustSync()).isFalse();
        return ready;
    }

    private void persisted(RawNode node, long group, Ready ready) {
        wal.storage(group).catchUp();
        node.persisted(ready);
    }

    private static RaftConfig config(boolean isAsync) {
        return RaftConfig.builder(1, new Random(1)).asyncStorageWrites(isAsync).build();
    }

    private static void assertRefused(String call, Runnable confirmation) {
        assertThatIllegalStateException().isThrownBy(confirmation::run).withMessageContainingAll("wal.sync()", call);
    }
}
