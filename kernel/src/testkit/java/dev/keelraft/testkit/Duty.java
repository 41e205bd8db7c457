package dev.keelraft.testkit;

/** What a host must do. A violation names the duty whose neglect is its usual cause. */
enum Duty {
    SYNC_BEFORE_SENDING(
            "append each Ready, sync the log if mustSync() is true, and only then send messagesAfterPersist()"),
    STORE_HARD_STATE("store the hard state of each Ready, also of one without entries, sync the log,"
            + " and only then send messagesAfterPersist()"),
    KEEP_WHAT_IS_DURABLE(
            "store the hard state, the entries and the snapshot of each Ready, and sync the log if mustSync() is true"),
    TRUNCATE_SUFFIX("let the entries of a Ready replace all stored entries from their first index on"),
    SNAPSHOT_MEMBERS("give a snapshot the members at its index: call snapshotOfApplied when the state is captured"),
    REPORT_SNAPSHOT("call reportSnapshot when a transfer has succeeded or failed"),
    COMPACT_WITHIN_SNAPSHOT("never compact the log beyond the newest snapshot"),
    WAIT_FOR_INDEX(
            "serve a read only when its index is applied, and answer a write only when its own entry is applied"),
    APPLY_ONCE("install the snapshot of each Ready, apply each entry once and in order,"
            + " and give restart the index that the state machine has applied");

    private final String text;

    Duty(String text) {
        this.text = text;
    }

    String text() {
        return text;
    }
}
