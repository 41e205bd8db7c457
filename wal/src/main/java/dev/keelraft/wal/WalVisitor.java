package dev.keelraft.wal;

/** Receives the records of a log, one by one. */
@FunctionalInterface
public interface WalVisitor {
    /**
     * Receives the next record. An exception that this method throws stops the inspection.
     *
     * @param record the record; the visitor may keep it, because nothing else uses it
     */
    void visit(WalRecord record);
}
