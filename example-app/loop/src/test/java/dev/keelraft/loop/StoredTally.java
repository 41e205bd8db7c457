package dev.keelraft.loop;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/** A tally that outlives its process. Only a batch changes its position, as the interface allows. */
class StoredTally extends Tally {
    private record Version(int commands, byte[] position) {}

    final List<Integer> batches = new ArrayList<>();
    int clears;
    boolean isBroken;
    private final List<Version> versions = new ArrayList<>(List.of(new Version(0, new byte[0])));

    List<byte[]> apply(List<Database.Command> batch, byte[] position) {
        List<byte[]> results =
                batch.stream().map(each -> apply(each.index(), each.bytes())).toList();
        batches.add(batch.size());
        versions.add(new Version(commands, position));
        return results;
    }

    private byte[] position() {
        return versions.getLast().position();
    }

    @Override
    public void clear() {
        super.clear();
        clears++;
        versions.add(new Version(0, position()));
    }

    @Override
    public void restore(InputStream snapshot) throws IOException {
        super.restore(snapshot);
        versions.add(new Version(commands, position()));
    }

    @Override
    Machine forLoop() {
        return Machine.of(new Database() {
            @Override
            public List<byte[]> apply(List<Command> batch, byte[] position) {
                return StoredTally.this.apply(batch, position);
            }

            @Override
            public byte[] position() {
                return StoredTally.this.position();
            }

            @Override
            public byte[] query(byte[] question) throws IOException {
                if (isBroken) {
                    throw new IOException("a bad page");
                }
                return StoredTally.this.query(question);
            }

            @Override
            public Capture capture() {
                return StoredTally.this.capture()::writeTo;
            }

            @Override
            public void clear() {
                StoredTally.this.clear();
            }

            @Override
            public void restore(InputStream snapshot) throws IOException {
                StoredTally.this.restore(snapshot);
            }
        });
    }

    int writes() {
        return versions.size() - 1;
    }

    /** Undoes the newest writes. */
    void lose(int writes) {
        versions.subList(versions.size() - writes, versions.size()).clear();
        commands = versions.getLast().commands();
    }
}
