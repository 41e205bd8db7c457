package dev.keelraft.host.internal.state;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * What the members of a group of keel-sqlite have agreed on, because each might find something else by itself.
 *
 * @param engine see {@link StoreHooks#engine}. Only a member with this one executes commands. 0 before the first
 * @param refused the indexes of the commands that the group has refused after an {@link Overrun}
 */
public record SqlFacts(long engine, List<Long> refused) {
    public static final SqlFacts NONE = new SqlFacts(0, List.of());

    SqlFacts withEngine(long next) {
        return new SqlFacts(next, refused);
    }

    SqlFacts withRefused(long command) {
        return new SqlFacts(
                engine, Stream.concat(refused.stream(), Stream.of(command)).toList());
    }

    /* u64 engine, u32 count, u64 for each refused command. */
    void write(DataOutputStream out) throws IOException {
        out.writeLong(engine);
        out.writeInt(refused.size());
        for (long command : refused) {
            out.writeLong(command);
        }
    }

    static SqlFacts read(DataInputStream in) throws IOException {
        long engine = in.readLong();
        List<Long> refused = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            refused.add(in.readLong());
        }
        return new SqlFacts(engine, List.copyOf(refused));
    }
}
