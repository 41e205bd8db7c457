/**
 * The write-ahead log. It makes the content of a Ready durable, and answers the kernel's reads. Start with the package
 * {@link dev.keelraft.wal}.
 */
@SuppressWarnings("module") // These modules are compiled later.
module dev.keelraft.wal {
    requires transitive dev.keelraft.kernel;
    requires static org.jspecify;
    requires static jdk.jfr;

    exports dev.keelraft.wal;
    exports dev.keelraft.wal.files to
            dev.keelraft.host,
            dev.keelraft.loop,
            dev.keelraft.multiraft;
}
