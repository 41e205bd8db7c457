package dev.keelraft.loop.testkit;

import dev.keelraft.testkit.SimulationOptions;
import dev.keelraft.testkit.StateMachine;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;

/** A user's service without sessions. A command moves a coin between two accounts, and returns a receipt number. */
class Accounts implements StateMachine {
    static final int COUNT = 6;

    /** Has no zeros. A restore changes the order. */
    final Map<Byte, Integer> balances = new LinkedHashMap<>();

    long receipts;

    static SimulationOptions in(SimulationOptions options, Supplier<Accounts> machines) {
        return options.withService(
                machines,
                random -> new byte[] {(byte) random.nextInt(COUNT), (byte) random.nextInt(COUNT)},
                random -> new byte[] {(byte) random.nextInt(COUNT)},
                accounts -> accounts.balances.values().stream()
                                .mapToInt(each -> each)
                                .sum()
                        == 0);
    }

    @Override
    public byte[] apply(long index, byte[] command) {
        add(command[0], -1);
        add(command[1], 1);
        return ByteBuffer.allocate(8).putLong(++receipts).array();
    }

    void add(byte account, int coins) {
        balances.merge(account, coins, Integer::sum);
        balances.remove(account, 0);
    }

    @Override
    public byte[] query(byte[] question) {
        return ByteBuffer.allocate(4)
                .putInt(balances.getOrDefault(question[0], 0))
                .array();
    }

    @Override
    public byte[] snapshot() {
        ByteBuffer out = ByteBuffer.allocate(8 + 5 * balances.size()).putLong(receipts);
        balances.forEach((account, coins) -> out.put(account).putInt(coins));
        return out.array();
    }

    @Override
    public void restore(byte[] snapshot) {
        balances.clear();
        load(snapshot);
    }

    void load(byte[] snapshot) {
        ByteBuffer in = ByteBuffer.wrap(snapshot);
        receipts = in.getLong();
        for (int at = snapshot.length - 5; at >= 8; at -= 5) {
            balances.put(in.get(at), in.getInt(at + 1));
        }
    }
}
