package dev.keelraft.wal;

import com.alipay.sofa.jraft.conf.ConfigurationManager;
import com.alipay.sofa.jraft.entity.EnumOutter;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.codec.v2.LogEntryV2CodecFactory;
import com.alipay.sofa.jraft.option.LogStorageOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.storage.impl.RocksDBLogStorage;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;

/**
 * SOFAJRaft's log on RocksDB in {@link LogComparison}, with its defaults, which sync each batch. SOFAJRaft would open
 * and sync one database for each group. Here the groups share one, with the group in the high bits of the key.
 */
final class RocksWorker extends LogWorker {
    private @Nullable RocksDBLogStorage opened;

    public static void main(String[] arguments) {
        RocksDB.loadLibrary();
        new RocksWorker().serve();
    }

    @Override
    long open(Path directory) {
        LogStorageOptions options = new LogStorageOptions();
        options.setGroupId("bench");
        options.setConfigurationManager(new ConfigurationManager());
        options.setLogEntryCodecFactory(LogEntryV2CodecFactory.getInstance());
        opened = new RocksDBLogStorage(directory.toString(), new RaftOptions());
        check(log().init(options));
        return log().getLastLogIndex() & 0xffffffffL;
    }

    @Override
    void append(int groups, long first, int count) {
        List<LogEntry> batch = new ArrayList<>(groups * count);
        for (long group = 0; group < groups; group++) {
            for (long index = first; index < first + count; index++) {
                LogEntry entry = new LogEntry(EnumOutter.EntryType.ENTRY_TYPE_DATA);
                entry.setId(new LogId((group << 32) + index, 1));
                entry.setData(ByteBuffer.wrap(payload(group, index)));
                batch.add(entry);
            }
        }
        check(log().appendEntries(batch) == batch.size());
    }

    @Override
    void release(long index) {
        check(log().truncatePrefix(index + 1));
    }

    @Override
    List<ByteBuffer> read(long group, long first, int count) {
        return LongStream.range(first, first + count)
                .mapToObj(index -> log().getEntry((group << 32) + index).getData())
                .toList();
    }

    private RocksDBLogStorage log() {
        return Objects.requireNonNull(opened);
    }

    private static void check(boolean done) {
        if (!done) {
            throw new IllegalStateException("the log has refused a call");
        }
    }
}
