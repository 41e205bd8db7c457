/** Runs one member on the kernel and the log, with your threads and your transport. */
@SuppressWarnings("module") // The testkit is compiled later.
module dev.keelraft.loop {
    requires transitive dev.keelraft.kernel;
    requires transitive dev.keelraft.wal;
    requires dev.keelraft.proto;
    requires static org.jspecify;

    exports dev.keelraft.loop;
    exports dev.keelraft.loop.internal to
            dev.keelraft.loop.testkit;
}
