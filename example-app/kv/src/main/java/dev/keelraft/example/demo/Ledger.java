package dev.keelraft.example.demo;

import dev.keelraft.example.etcd.wire.KeyValue;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Records what the writers know about the outcome of each write, to compare it with the data of the members at the end.
 * This class is thread-safe.
 *
 * <p>A write is acknowledged when an answer to one of its attempts shows that its value exists. A write that was sent
 * but never acknowledged may exist or not, but only once.
 */
final class Ledger {
    /** The number of violations that are described. The others are only counted. */
    private static final int DESCRIBED_MAX = 5;

    private final Workload workload;
    private final BitSet sent = new BitSet();
    private final BitSet acknowledged = new BitSet();
    private final List<String> violations = new ArrayList<>();
    private long violationCount;

    Ledger(Workload workload) {
        this.workload = workload;
    }

    /** Records that an attempt of the write will be sent now. */
    synchronized void sent(int number) {
        sent.set(number);
    }

    /** Records that the write is known to exist. */
    synchronized void acknowledged(int number) {
        acknowledged.set(number);
    }

    /** Records an answer that is impossible if each write is executed once. */
    synchronized void violation(String what) {
        violationCount++;
        if (violations.size() < DESCRIBED_MAX) {
            violations.add(what);
        }
    }

    /** Returns the number of acknowledged writes. */
    synchronized int acknowledgedCount() {
        return acknowledged.cardinality();
    }

    /** Returns the number of writes that were sent but not acknowledged. */
    synchronized int unknownCount() {
        return sent.cardinality() - acknowledged.cardinality();
    }

    /** Returns the number of impossible answers. */
    synchronized long violationCount() {
        return violationCount;
    }

    /** Returns the first few impossible answers. */
    synchronized List<String> violations() {
        return List.copyOf(violations);
    }

    /** Starts a check of the data of one member. The writers must have stopped. */
    synchronized Check check() {
        return new Check(workload, (BitSet) sent.clone(), (BitSet) acknowledged.clone());
    }

    /** Checks the data of one member, pair by pair, and counts the errors. Not thread-safe. */
    static final class Check {
        private final Workload workload;
        private final BitSet sent;
        private final BitSet acknowledged;
        private final BitSet seen = new BitSet();
        private final List<String> described = new ArrayList<>();
        private long doubled;
        private long wrong;

        private Check(Workload workload, BitSet sent, BitSet acknowledged) {
            this.workload = workload;
            this.sent = sent;
            this.acknowledged = acknowledged;
        }

        /** Checks a pair that the member has. */
        void found(KeyValue pair) {
            int number = workload.numberOf(pair.getKey());
            String key = pair.getKey().toStringUtf8();
            if (number < 0 || !sent.get(number)) {
                wrong++;
                describe(key + " exists, but was never written");
                return;
            }
            if (seen.get(number)) {
                doubled++;
                describe(key + " exists twice");
                return;
            }
            seen.set(number);
            if (!pair.getValue().equals(workload.value(number))) {
                wrong++;
                describe(key + " has the value '" + pair.getValue().toStringUtf8() + "' instead of '"
                        + workload.value(number).toStringUtf8() + "'");
            }
            if (pair.getVersion() != 1) {
                doubled++;
                describe(key + " has version " + pair.getVersion() + " instead of 1");
            }
        }

        /** Returns the verdict on the member, after all its pairs were checked. */
        Verdict verdict() {
            BitSet missing = (BitSet) acknowledged.clone();
            missing.andNot(seen);
            missing.stream()
                    .limit(DESCRIBED_MAX)
                    .forEach(number ->
                            describe(workload.key(number).toStringUtf8() + " was acknowledged, but does not exist"));
            BitSet unknown = (BitSet) seen.clone();
            unknown.andNot(acknowledged);
            return new Verdict(
                    seen.cardinality(), unknown.cardinality(), missing.cardinality(), doubled, wrong, described);
        }

        private void describe(String what) {
            if (described.size() < DESCRIBED_MAX) {
                described.add(what);
            }
        }
    }

    /**
     * The verdict on the data of one member.
     *
     * @param found number of writes that exist
     * @param foundUnknown how many of these were never acknowledged, which is allowed
     * @param lost number of acknowledged writes that do not exist
     * @param doubled number of writes that were executed more than once
     * @param wrong number of keys that have a wrong value or were never written
     * @param described descriptions of the first few errors
     */
    record Verdict(int found, int foundUnknown, int lost, long doubled, long wrong, List<String> described) {
        Verdict {
            described = List.copyOf(described);
        }

        /** Returns whether nothing is lost, doubled or wrong. */
        boolean isGood() {
            return lost == 0 && doubled == 0 && wrong == 0;
        }
    }
}
