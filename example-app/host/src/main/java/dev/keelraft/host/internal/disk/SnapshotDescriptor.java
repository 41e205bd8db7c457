package dev.keelraft.host.internal.disk;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import dev.keelraft.model.Snapshot;
import java.io.IOException;
import java.util.zip.CRC32C;

/**
 * The data of the kernel's {@link Snapshot}: it tells a receiver which file to expect.
 *
 * @param bytes the length of the file
 * @param crc32c the CRC-32C of the whole file
 */
record SnapshotDescriptor(long bytes, int crc32c) {
    /*
     * message SnapshotDescriptor { uint64 bytes = 1; fixed32 crc32c = 2; }
     */
    private static final int BYTES = 1;
    private static final int CRC32C = 2;

    byte[] encode() {
        byte[] encoded = new byte
                [CodedOutputStream.computeUInt64Size(BYTES, bytes)
                        + CodedOutputStream.computeFixed32Size(CRC32C, crc32c)];
        CodedOutputStream out = CodedOutputStream.newInstance(encoded);
        try {
            out.writeUInt64(BYTES, bytes);
            out.writeFixed32(CRC32C, crc32c);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        return encoded;
    }

    /**
     * Decodes the data of a snapshot.
     *
     * @throws IOException if the data is no descriptor
     */
    static SnapshotDescriptor of(Snapshot snapshot) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(snapshot.data());
        long bytes = 0;
        int crc32c = 0;
        try {
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                switch (tag) {
                    case BYTES << 3 | WireFormat.WIRETYPE_VARINT -> bytes = in.readUInt64();
                    case CRC32C << 3 | WireFormat.WIRETYPE_FIXED32 -> crc32c = in.readFixed32();
                    default -> in.skipField(tag);
                }
            }
        } catch (IOException e) {
            throw new IOException("the descriptor of " + snapshot + " cannot be read", e);
        }
        return new SnapshotDescriptor(bytes, crc32c);
    }
}
