package dev.keelraft.example.etcd;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.keelraft.example.etcd.wire.SnapshotResponse;
import dev.keelraft.example.kv.KeyValueState;
import dev.keelraft.example.kv.SnapshotFormat.Position;
import io.grpc.stub.ServerCallStreamObserver;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.util.Arrays;

/** Sends the state to a client as a {@link BackupFile}, as fast as the client reads, on a thread of its own. */
final class Backup implements Runnable {
    private static final int CHUNK_BYTES = 64 << 10;

    private final EtcdServices services;
    private final ServerCallStreamObserver<SnapshotResponse> client;
    private final Runnable end;

    /**
     * Prepares the backup.
     *
     * @param end is called at the end, whatever it is
     */
    Backup(EtcdServices services, ServerCallStreamObserver<SnapshotResponse> client, Runnable end) {
        this.services = services;
        this.client = client;
        this.end = end;
        client.setOnReadyHandler(this::wake);
        client.setOnCancelHandler(this::wake);
    }

    private synchronized void wake() {
        notifyAll();
    }

    @Override
    public void run() {
        try {
            KeyValueState state = newestState();
            ServerStatus status = services.backend().status();
            BackupFile file = BackupFile.of(
                    new Position(status.clusterId(), status.appliedIndex(), status.term(), ByteString.EMPTY), state);
            file.write(new Chunks(file.length(), state.revision()));
            client.onCompleted();
        } catch (IOException | RuntimeException e) {
            if (!client.isCancelled()) {
                client.onError(EtcdStatus.of(e).asRuntimeException());
            }
        } finally {
            end.run();
        }
    }

    /* After the loss of a majority, what this member has applied is all that can be saved. */
    private KeyValueState newestState() {
        KeyValueBackend backend = services.backend();
        if (backend.isInDoubt()) {
            return backend.linearizableState(services.deadline()).join();
        }
        if (backend.status().leader() == 0) {
            return backend.currentState();
        }
        return backend.linearizableState(services.deadline())
                .exceptionally(failure -> backend.currentState())
                .join();
    }

    /** Sends the bytes in messages. */
    private final class Chunks extends OutputStream {
        private final long revision;
        private final byte[] chunk = new byte[CHUNK_BYTES];
        private int size;
        private long left;

        Chunks(long length, long revision) {
            left = length;
            this.revision = revision;
        }

        @Override
        public void write(int next) throws IOException {
            write(new byte[] {(byte) next}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            int done = 0;
            while (done < length) {
                int part = Math.min(length - done, chunk.length - size);
                System.arraycopy(bytes, offset + done, chunk, size, part);
                size += part;
                done += part;
                if (size == chunk.length || size == left) {
                    send();
                }
            }
        }

        private void send() throws IOException {
            awaitReader();
            left -= size;
            client.onNext(SnapshotResponse.newBuilder()
                    .setHeader(services.header(revision))
                    .setRemainingBytes(left)
                    .setBlob(UnsafeByteOperations.unsafeWrap(Arrays.copyOf(chunk, size)))
                    .setVersion(EtcdServices.VERSION)
                    .build());
            size = 0;
        }

        private void awaitReader() throws IOException {
            synchronized (Backup.this) {
                while (!client.isReady() && !client.isCancelled()) {
                    try {
                        Backup.this.wait();
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                        throw new InterruptedIOException();
                    }
                }
            }
            if (client.isCancelled()) {
                throw new IOException("the client has disconnected");
            }
        }
    }
}
