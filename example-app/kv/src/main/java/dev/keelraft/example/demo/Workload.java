package dev.keelraft.example.demo;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.wire.Compare;
import dev.keelraft.example.etcd.wire.Compare.CompareResult;
import dev.keelraft.example.etcd.wire.Compare.CompareTarget;
import dev.keelraft.example.etcd.wire.PutRequest;
import dev.keelraft.example.etcd.wire.RangeRequest;
import dev.keelraft.example.etcd.wire.RequestOp;
import dev.keelraft.example.etcd.wire.TxnRequest;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The writes of the demo, which are numbered. Write {@code n} puts line {@code n mod lines} of the text, in repetition
 * {@code n / lines}. Writer {@code w} of {@code W} sends the writes {@code w}, {@code w + W}, {@code w + 2W}, and so
 * on. So the number alone determines the key, the value and the writer.
 */
final class Workload {
    /** All keys are in {@code [PREFIX, PREFIX_END)}. */
    private static final String PREFIX = "demo/";

    private static final String PREFIX_END = "demo0";
    private static final Pattern KEY = Pattern.compile("demo/(\\d{6})/(\\d{7})");

    /** The approximate limit for a page of a read. */
    private static final int PAGE_BYTES = 1024 * 1024;

    private static final int PAGE_KEYS_MAX = 1000;

    private final List<String> lines;
    private final int writers;
    private final int pageKeys;

    /**
     * Creates the writes for a text.
     *
     * @param writers number of writers; positive
     */
    Workload(Text text, int writers) {
        if (writers <= 0) {
            throw new IllegalArgumentException("writers must be positive: " + writers);
        }
        lines = text.lines();
        this.writers = writers;
        int longest = lines.stream()
                .mapToInt(line -> line.getBytes(StandardCharsets.UTF_8).length)
                .max()
                .orElse(0);
        pageKeys = Math.max(1, Math.min(PAGE_KEYS_MAX, PAGE_BYTES / (longest + 100)));
    }

    /** Returns the number of writers. */
    int writers() {
        return writers;
    }

    /** Returns the number of a write. {@code sequence} counts the writes of this writer; both arguments begin at 0. */
    int number(int writer, int sequence) {
        return Math.addExact(Math.multiplyExact(sequence, writers), writer);
    }

    /**
     * Returns the key of a write: repetition and line number. The keys of a repetition are in the order of the text.
     */
    ByteString key(int number) {
        return ByteString.copyFromUtf8(
                String.format(Locale.ROOT, "%s%06d/%07d", PREFIX, number / lines.size(), number % lines.size() + 1));
    }

    /** Returns the value of a write: the writer, its sequence and the line. Each write has a different value. */
    ByteString value(int number) {
        return ByteString.copyFromUtf8(
                "writer " + number % writers + " #" + number / writers + "|" + lines.get(number % lines.size()));
    }

    /** Returns the number of the write with this key, or -1 if no write has it. */
    int numberOf(ByteString key) {
        Matcher matcher = KEY.matcher(key.toStringUtf8());
        if (!matcher.matches()) {
            return -1;
        }
        long number = Long.parseLong(matcher.group(1)) * lines.size() + Long.parseLong(matcher.group(2)) - 1;
        // Without the comparison, a line number after the end of the text would count as a line of a later repetition.
        return number <= Integer.MAX_VALUE && key((int) number).equals(key) ? (int) number : -1;
    }

    /** Returns a transaction that puts the key if it does not exist, and reads it otherwise. */
    TxnRequest transaction(int number) {
        ByteString key = key(number);
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setTarget(CompareTarget.CREATE)
                        .setResult(CompareResult.EQUAL)
                        .setKey(key)
                        .setCreateRevision(0))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value(number))))
                .addFailure(RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(key)))
                .build();
    }

    /** Returns the linearizable read of a page: the keys after this one, or the first keys if it is empty. */
    RangeRequest pageAfter(ByteString key) {
        ByteString first =
                key.isEmpty() ? ByteString.copyFromUtf8(PREFIX) : key.concat(ByteString.copyFrom(new byte[1]));
        return RangeRequest.newBuilder()
                .setKey(first)
                .setRangeEnd(ByteString.copyFromUtf8(PREFIX_END))
                .setLimit(pageKeys)
                .build();
    }
}
