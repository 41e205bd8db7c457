package dev.keelraft.host.internal.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.CommandName;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The bytes of a batch. */
class BatchTest {
    private static byte[] batch() {
        List<Proposal> commands = List.of(Proposal.of(new byte[] {7}), Proposal.of(5, 6, new byte[0]));
        Batch batch = new Batch(
                new CommandName(1, 2, 3),
                2,
                Batch.HEAD_BYTES
                        + commands.stream().mapToInt(Proposal::bytesInBatch).sum());
        commands.forEach(command -> command.addTo(batch));
        return batch.data();
    }

    @Test
    void a_batch_has_the_bytes_of_format_4() {
        assertThat(HexFormat.of().formatHex(batch()))
                .isEqualTo("0a" + "0000000000000001" + "0000000000000002" + "0000000000000003" + "00000002"
                        + "01" + "0001" + "07"
                        + "03" + "0010" + "0000000000000005" + "0000000000000006");
    }

    @Test
    void a_batch_with_another_length_or_count_or_kind_is_no_command() {
        byte[] whole = batch();
        assertThat(Proposal.isWellFormed(whole)).isTrue();
        for (int length = 0; length < whole.length + 8; length++) {
            assertThat(Proposal.isWellFormed(Arrays.copyOf(whole, length))).isEqualTo(length == whole.length);
        }
        for (int place = Proposal.NAME_BYTES; place < Batch.HEAD_BYTES + 3; place++) {
            byte[] changed = batch();
            changed[place] ^= 4;
            assertThat(Proposal.isWellFormed(changed)).as("byte %d", place).isFalse();
        }
    }

    @Test
    void large_commands_and_those_of_the_host_travel_alone() {
        assertThat(List.of(Proposal.of(new byte[4_097]), Proposal.drawnClient(1), Proposal.split(1, new byte[1])))
                .allMatch(proposal -> proposal.bytesInBatch() == 0);
    }
}
