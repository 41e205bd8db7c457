package dev.keelraft.multiraft.internal.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.model.Body;
import dev.keelraft.model.ConfState;
import dev.keelraft.model.Message;
import dev.keelraft.model.MessageType;
import dev.keelraft.model.Snapshot;
import dev.keelraft.multiraft.LocalCluster;
import dev.keelraft.multiraft.Network;
import dev.keelraft.multiraft.internal.wire.Offer;
import dev.keelraft.multiraft.internal.wire.Proof;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Pins version 2 of the calls and of the envelope. {@code PacketCodecTest} and {@code FramesTest} pin the other bytes. */
class PeerNetworkTest {
    private static final HexFormat HEX = HexFormat.of();

    @Test
    void an_offer_and_the_tokens_keep_their_bytes() throws IOException {
        Snapshot snapshot = new Snapshot(20, 2, ConfState.of(List.of(1L)), new byte[] {9});
        Message message = new Message(MessageType.INSTALL_SNAPSHOT, 1, 2, 3, new Body.InstallSnapshot(snapshot));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        Calls.offer(new Offer(7, message, 1000, 0xabcd), new DataOutputStream(bytes));

        assertThat(HEX.formatHex(bytes.toByteArray()))
                .isEqualTo(
                        "530000000000000007ffffffe808071002180120034a0d0a010912080a0208011014180200000000000003e80000abcdabeff644");
        byte[] tokens = HEX.parseHex("0002fffffffffffffffe94d8271efeded7a400000000000000010000000000000006");
        assertThat(Calls.readTokens(streamOf(tokens))).isEqualTo(new Proof(Map.of(1L, 6L), true));
        assertThat(Calls.readResult(new DataInputStream(new ByteArrayInputStream(new byte[] {2, 2, 1}))))
                .isEqualTo(Offer.Result.ARRIVED);
    }

    /** Returns the bytes after the kind. */
    private static byte[] contentOf(ByteArrayOutputStream call) {
        return Arrays.copyOfRange(call.toByteArray(), 1, call.size());
    }

    private static DataInputStream streamOf(byte[] bytes) {
        return new DataInputStream(new ByteArrayInputStream(bytes));
    }

    private static Stream<DataInputStream> eachWrongBit(byte[] intact) {
        return IntStream.range(0, 8 * intact.length).mapToObj(bit -> {
            byte[] changed = intact.clone();
            changed[bit / 8] ^= (byte) (1 << bit % 8);
            return streamOf(changed);
        });
    }

    @Test
    void each_wrong_bit_of_an_offer_is_refused() throws IOException {
        Snapshot snapshot = new Snapshot(300, 4, ConfState.of(List.of(1L, 2L)), new byte[] {9});
        Offer offer = new Offer(
                8, new Message(MessageType.INSTALL_SNAPSHOT, 1, 2, 5, new Body.InstallSnapshot(snapshot)), 70, -3);
        ByteArrayOutputStream call = new ByteArrayOutputStream();
        Calls.offer(offer, new DataOutputStream(call));

        assertThat(Calls.readOffer(streamOf(contentOf(call)))).isEqualTo(offer);
        assertThat(eachWrongBit(contentOf(call)))
                .allSatisfy(changed -> assertThatIOException().isThrownBy(() -> Calls.readOffer(changed)));
    }

    @Test
    void no_wrong_bit_changes_a_token() throws IOException {
        Proof proof = new Proof(Map.of(1L, 6L, 3L, -7L), false);
        ByteArrayOutputStream call = new ByteArrayOutputStream();
        Calls.askForTokens(proof, new DataOutputStream(call));

        assertThat(Calls.readTokens(streamOf(contentOf(call)))).isEqualTo(proof);
        assertThat(eachWrongBit(contentOf(call))).allSatisfy(changed -> {
            try {
                Map<Long, Long> tokens = new TreeMap<>(Calls.readTokens(changed).tokens());
                tokens.keySet().removeIf(founder -> founder < 1 || founder > 3);
                assertThat(proof.tokens()).containsAllEntriesOf(tokens);
            } catch (IOException refused) {
                assertThat(refused).isNotNull();
            }
        });
    }

    @Test
    void a_stored_call_gets_its_stored_answer_and_a_changed_one_none(@TempDir Path directory) throws IOException {
        CompletableFuture<Network.Receiver> started = new CompletableFuture<>();
        try (LocalCluster cluster = new LocalCluster(directory, 1, false)) {
            cluster.start(2, cluster.builder(2).network(new Network() {
                @Override
                public void start(Receiver receiver) {
                    started.complete(receiver);
                }

                @Override
                public void send(int process, byte[] packet) {}

                @Override
                public byte[] call(int process, InputStream request) throws IOException {
                    throw new IOException("no route");
                }
            }));
            byte[] call = HEX.parseHex("000000370b120e770000000204f056d392323cd80001000254"
                    + "0002fffffffffffffffe94d8271efeded7a400000000000000010000000000000006");

            assertThat(HEX.formatHex(started.join().answer(new ByteArrayInputStream(call))))
                    .isEqualTo("2f7bb3a10000000204f056d392323cd8000200010001fffffffffffffffe0000000000000000");
            call[call.length - 1]++;
            assertThatThrownBy(() -> started.join().answer(new ByteArrayInputStream(call)))
                    .hasMessageContaining("changed or cut");
        }
    }
}
