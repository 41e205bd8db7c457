package dev.keelraft.example.kv;

import dev.keelraft.example.etcd.wire.KeyValue;

/** Limits the size of one response. */
final class ResponseBudget {
    /*
     * A transaction with 128 ranges could request 128 copies of the whole store. In memory the copies are small,
     * because they refer to the same values. But when gRPC writes the response as bytes, a message of more than 2 GiB
     * always fails. A result that a session keeps must even fit into a record of a snapshot. So the bytes are counted
     * while the response is built.
     */

    /** The bytes that protobuf adds to a key-value pair in a list: a tag and a length. */
    private static final int PAIR_OVERHEAD_BYTES = 6;

    /**
     * The maximum size of the response to an operation without its pairs: a header, a count, a flag, and their tags and
     * lengths.
     */
    private static final int OPERATION_BYTES = 48;

    private long remaining;

    /** Creates a budget with this number of bytes. */
    ResponseBudget(long bytes) {
        remaining = bytes;
    }

    /** Subtracts the bytes of a pair, and returns the pair. */
    KeyValue spend(KeyValue pair) throws RefusedException {
        spend(PAIR_OVERHEAD_BYTES + pair.getSerializedSize());
        return pair;
    }

    /** Subtracts the bytes of the response to one operation, without its pairs. */
    void spendOperation() throws RefusedException {
        spend(OPERATION_BYTES);
    }

    private void spend(int bytes) throws RefusedException {
        remaining -= bytes;
        if (remaining < 0) {
            throw new RefusedException(EtcdError.RESPONSE_TOO_LARGE);
        }
    }
}
