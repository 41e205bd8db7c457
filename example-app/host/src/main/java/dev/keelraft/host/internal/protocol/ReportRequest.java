package dev.keelraft.host.internal.protocol;

import dev.keelraft.model.Message;
import java.util.List;

/**
 * A member asks another one for its {@link Report}. That one answers at once, and again when it has applied the index.
 *
 * @param lost the members that a rescue has given up. So each later voter knows them before it can lead
 * @param askedNanos the steady clock of the sender, which the first answer repeats
 */
public record ReportRequest(long from, long to, long index, List<Long> lost, long askedNanos) implements HostMessage {
    public Message encode() {
        return new Envelope(from, to, Envelope.REPORT_REQUEST, new long[] {index, askedNanos}, lost).encode();
    }
}
