package dev.keelraft.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/**
 * What a rise of the version carries in the log.
 *
 * @param before the {@linkplain Schema#fingerprint(int) fingerprint} of the present version
 * @param texts the SQL of the next versions; none for the gate
 */
record Plan(long before, List<String> texts) {
    /* Deflated: u64 fingerprint, u32 count; for each text u32 length, and UTF-8. */
    byte[] encode() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(new DeflaterOutputStream(bytes))) {
            out.writeLong(before);
            out.writeInt(texts.size());
            for (String text : texts) {
                Values.write(text.getBytes(UTF_8), out);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    /** Returns nothing for other bytes. */
    static Optional<Plan> decode(byte[] bytes) {
        try (DataInputStream in = new DataInputStream(new InflaterInputStream(new ByteArrayInputStream(bytes)))) {
            long before = in.readLong();
            List<String> texts = new ArrayList<>();
            for (int left = in.readInt(); left > 0; left--) {
                texts.add(Values.text(in));
            }
            return Optional.of(new Plan(before, texts));
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
