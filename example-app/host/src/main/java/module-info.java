/**
 * Runs replicated state machines, with the threads, log, snapshots and network around the Raft kernel. Start with
 * {@link dev.keelraft.host.RaftHost}.
 */
@SuppressWarnings("module") // The modules that get the internal packages are built after this one.
module dev.keelraft.host {
    requires transitive dev.keelraft.kernel;
    requires transitive dev.keelraft.wal;
    requires dev.keelraft.proto;
    requires org.jctools.core.jdk11;
    requires static org.jspecify;

    exports dev.keelraft.host;
    exports dev.keelraft.host.tcp;
    exports dev.keelraft.host.transport;
    exports dev.keelraft.host.internal.state to
            dev.keelraft.sqlite,
            dev.keelraft.simulator;
    exports dev.keelraft.host.internal.loop to
            dev.keelraft.simulator;
    exports dev.keelraft.host.internal.threads to
            dev.keelraft.simulator;
}
