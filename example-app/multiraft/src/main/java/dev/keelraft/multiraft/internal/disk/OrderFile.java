package dev.keelraft.multiraft.internal.disk;

import dev.keelraft.multiraft.internal.model.Events;
import dev.keelraft.multiraft.internal.wire.Order;
import dev.keelraft.wal.files.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * The file {@code ORDERS}. Each process has all orders, so a damaged file counts as empty: the next ping fills it.
 *
 * <pre>
 * file   int version, orders, int CRC-32C of these
 * order  long stamp, byte kind, short from, short to, byte stage
 * </pre>
 */
public final class OrderFile {
    private static final String NAME = "ORDERS";
    private static final int VERSION = 1;
    private static final int ORDER_BYTES = Long.BYTES + 2 * Short.BYTES + 2;
    private static final List<Order.Kind> KINDS = List.of(Order.Kind.values());
    private static final List<Order.Stage> STAGES = List.of(Order.Stage.values());

    private final Path directory;
    private final Executor onDisk;
    private final Executor onLoop;
    private final Events events;
    private List<Order> attempted = List.of();
    private boolean isWriting;
    private boolean hasFailed;

    public OrderFile(Path directory, Executor onDisk, Executor onLoop, Events events) {
        this.directory = directory;
        this.onDisk = onDisk;
        this.onLoop = onLoop;
        this.events = events;
    }

    /** Returns the stored orders, at the start. */
    public List<Order> read() {
        List<Order> orders = new ArrayList<>();
        CheckedBytes.read(directory.resolve(NAME), VERSION).ifPresent(in -> {
            while (in.remaining() >= ORDER_BYTES) {
                orders.add(new Order(
                        in.getLong(), KINDS.get(in.get()), in.getShort(), in.getShort(), STAGES.get(in.get())));
            }
        });
        attempted = List.copyOf(orders);
        return attempted;
    }

    /** Returns the orders that are durable, unless the disk has refused them. A full disk must not keep its process from being emptied. */
    public List<Order> attempted() {
        return attempted;
    }

    /** Begins to store these orders if they are news, or if {@code retries} and the last attempt has failed. */
    public void save(List<Order> orders, boolean retries) {
        if (!isWriting && (!orders.equals(attempted) || (hasFailed && retries))) {
            isWriting = true;
            byte[] content = encode(orders);
            onDisk.execute(() -> {
                Optional<IOException> failure = write(content);
                onLoop.execute(() -> finish(orders, failure));
            });
        }
    }

    private static byte[] encode(List<Order> orders) {
        ByteBuffer out = ByteBuffer.allocate(ORDER_BYTES * orders.size());
        for (Order order : orders) {
            out.putLong(order.stamp())
                    .put((byte) KINDS.indexOf(order.kind()))
                    .putShort((short) order.from())
                    .putShort((short) order.to())
                    .put((byte) STAGES.indexOf(order.stage()));
        }
        return CheckedBytes.seal(VERSION, out.array());
    }

    private Optional<IOException> write(byte[] content) {
        try {
            FileNames.replace(directory.resolve(NAME), content);
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(e);
        }
    }

    private void finish(List<Order> orders, Optional<IOException> failure) {
        if (failure.isPresent() && !hasFailed) {
            events.warn("cannot store which processes are retired: " + failure.get());
        }
        hasFailed = failure.isPresent();
        attempted = orders;
        isWriting = false;
    }
}
