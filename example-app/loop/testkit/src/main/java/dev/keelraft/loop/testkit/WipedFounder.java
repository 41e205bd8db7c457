package dev.keelraft.loop.testkit;

import dev.keelraft.RaftConfig;
import dev.keelraft.Ready;
import dev.keelraft.loop.AsyncLoop;
import dev.keelraft.loop.Transport;
import dev.keelraft.loop.internal.Observer;
import dev.keelraft.testkit.Dice;
import dev.keelraft.testkit.Registers;
import dev.keelraft.testkit.Site;
import dev.keelraft.wal.WalOptions;
import dev.keelraft.wal.testkit.WalDisk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/**
 * A careless operator starts a founder of a running group with an empty directory, as a founder or as a joiner. It shares the
 * true member's network. It must store nothing, and the group must continue.
 */
final class WipedFounder implements Transport, Observer {
    private final Site site;
    private final AsyncLoop loop;
    private int ticksLeft;

    WipedFounder(Site site, Dice dice) {
        this.site = site;
        ticksLeft = dice.between(1, 50);
        long id = site.config().id();
        WalDisk disk =
                new WalDisk(id, new Dice(dice.nextLong()), WalOptions.defaults().onItsOwnThread());
        RaftConfig config = RaftConfig.builder(id, new Dice(dice.nextLong()))
                .asyncStorageWrites(true)
                .build();
        List<Long> founders = dice.nextBoolean() ? site.founders() : List.of();
        try {
            loop = AsyncLoop.builder(config, founders, new SiteMachine(new Registers(), 0), this)
                    .warnings(line -> {})
                    .start(WalDisk.walOf(disk.open()), job -> site.later(0, job), job -> site.later(1, job));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns whether it continues. */
    boolean tick() {
        loop.tick();
        return --ticksLeft > 0;
    }

    void receive(byte[] packet) {
        loop.receive(packet);
    }

    @Override
    public void send(long member, byte[] packet) {
        site.sendPacket(member, packet, List.of(), arrived -> {});
    }

    @Override
    public void logs(String line) {}

    @Override
    public void appends(Ready ready) {
        site.later(0, () -> {
            throw new IllegalStateException("a member that has lost its directory takes part in its group again");
        });
    }
}
