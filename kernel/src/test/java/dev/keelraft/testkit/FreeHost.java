package dev.keelraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.Ready;
import dev.keelraft.model.Body;
import dev.keelraft.model.Entry;
import dev.keelraft.model.Message;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;

/** A host that draws for each Ready when it handles which part, as far as the manual allows. It ignores the soft state. */
final class FreeHost extends HostLoop {
    private final Dice dice;
    private final Freedom.Counts counts;
    private final boolean isAsync;
    private final Queue<Ready> toPersist = new ArrayDeque<>();
    private final Queue<Ready> toApply = new ArrayDeque<>();
    private long installedIndex;
    private long durableIndex;
    private boolean pumping;
    private int longDelayMillis;

    static FreeHost start(Site site, Dice dice, Freedom.Counts counts) {
        FreeStorage storage = new FreeStorage(site, dice, counts);
        FreeHost host = new FreeHost(site, storage, dice, counts);
        storage.started(host);
        host.pump();
        return host;
    }

    private FreeHost(Site site, FreeStorage storage, Dice dice, Freedom.Counts counts) {
        super(site, storage);
        this.dice = dice;
        this.counts = counts;
        this.isAsync = site.config().asyncStorageWrites();
        this.durableIndex = storage.lastIndex();
    }

    /** For this time from now on, some entries wait up to as long before they are applied. */
    void applySlowly(int millis) {
        longDelayMillis = millis;
        site.later(millis, () -> longDelayMillis = 0);
    }

    @Override
    void pump() {
        if (pumping) {
            return;
        }
        pumping = true;
        counts.count(Freedom.VISIBLE_EARLY, site.log().storage().lastIndex() > durableIndex);
        while ((isAsync || toPersist.isEmpty()) && node.hasReady()) {
            handle(takeReady());
        }
        pumping = false;
    }

    private void handle(Ready ready) {
        taken(ready);
        counts.count(Freedom.SEVERAL_READYS_OUT, !toPersist.isEmpty());
        if (isAsync && !ready.needsPersist() && dice.chance(700)) {
            handleWithoutLog(ready);
            return;
        }
        toPersist.add(ready);
        Queue<Message> unsent = new ArrayDeque<>(ready.messages());
        if (!choices.sendsAfterSync() || dice.chance(300)) {
            send(unsent, Freedom.SENT_BEFORE_WRITE);
        } else if (dice.nextBoolean()) {
            site.later(1, () -> send(unsent, Freedom.SENT_DURING_WRITE));
        }
        boolean readsFirst = dice.nextBoolean();
        if (readsFirst) {
            answerReads(ready, Freedom.READS_BEFORE_WRITE);
        }
        if (isAsync) {
            planApplying(ready);
        }
        site.write(ready, () -> {
            send(unsent, Freedom.SENT_AFTER_WRITE);
            confirm(toPersist.remove());
            if (!readsFirst) {
                answerReads(ready, Freedom.READS_AFTER_CONFIRMATION);
            }
            pump();
        });
    }

    private void handleWithoutLog(Ready ready) {
        send(new ArrayDeque<>(ready.messages()), Freedom.SENT_BEFORE_WRITE);
        noteReads(ready);
        planApplying(ready);
        if (!counts.count(Freedom.NOT_PERSISTED, dice.nextBoolean())) {
            counts.count(Freedom.PERSISTED_OUT_OF_ORDER, !toPersist.isEmpty());
            node.persisted(ready);
        }
    }

    private void send(Queue<Message> unsent, Freedom moment) {
        while (counts.count(moment, !unsent.isEmpty())) {
            Message message = unsent.remove();
            counts.count(
                    Freedom.SNAPSHOT_OLDER_THAN_MEMBER,
                    message.body() instanceof Body.InstallSnapshot body
                            && !Members.names(body.snapshot().confState(), message.to()));
            site.send(message);
        }
    }

    private void answerReads(Ready ready, Freedom moment) {
        counts.count(moment, !ready.failedReads().isEmpty());
        noteReads(ready);
    }

    private void confirm(Ready ready) {
        if (!ready.snapshot().isNone()) {
            installedIndex = ready.snapshot().index();
            durableIndex = installedIndex;
        }
        ready.entries().forEach(entry -> durableIndex = entry.index());
        stored(ready);
        ready.messagesAfterPersist().forEach(site::send);
        install(ready.snapshot());
        if (isAsync) {
            node.persisted(ready);
        } else {
            apply(ready.committedEntries());
            node.advance(ready);
        }
    }

    private void planApplying(Ready ready) {
        List<Entry> entries = ready.committedEntries();
        if (!entries.isEmpty()) {
            boolean isEarly = entries.get(entries.size() - 1).index() > durableIndex;
            assertThat(counts.count(Freedom.APPLIED_BEFORE_SYNC, isEarly)
                            && !site.config().applyBeforeSync())
                    .as("without applyBeforeSync, an entry may be applied before it is durable")
                    .isFalse();
            toApply.add(ready);
            site.later(dice.chance(300) ? dice.between(0, longDelayMillis) : site.applyMillis(), this::applyOldest);
        } else if (counts.count(Freedom.APPLIED_WITHOUT_ENTRIES, dice.nextBoolean())) {
            node.applied(ready);
        }
    }

    private void applyOldest() {
        Ready ready = toApply.remove();
        counts.count(
                toPersist.contains(ready) ? Freedom.APPLIED_BEFORE_PERSISTED : Freedom.APPLIED_AFTER_PERSISTED, true);
        counts.count(
                Freedom.SNAPSHOT_OVER_WAITING_ENTRIES,
                ready.committedEntries().get(0).index() <= installedIndex);
        apply(ready.committedEntries());
        node.applied(ready);
        pump();
    }
}
