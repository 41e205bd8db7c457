/** Runs thousands of Raft groups inside your own server. */
module dev.keelraft.multiraft {
    requires dev.keelraft.kernel;
    requires dev.keelraft.proto;
    requires dev.keelraft.wal;
    requires jdk.management;
    requires org.jctools.core.jdk11;
    requires static org.jspecify;

    exports dev.keelraft.multiraft;
}
