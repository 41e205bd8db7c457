package dev.keelraft.loop;

/** Carries bytes to {@link AsyncLoop#receive} of another member. It must admit only the members of your group. */
@FunctionalInterface
public interface Transport {
    /**
     * Sends a packet, or drops it. This must not block. Packets may be lost, repeated, reordered, damaged or delivered to the
     * wrong member. A packet has at most {@link #maxPacketBytes} bytes.
     *
     * @param packet belongs to the transport
     */
    void send(long member, byte[] packet);

    /**
     * Returns the size of the largest packet that this transport carries: 512 bytes or more. The loop asks once, and never
     * exceeds the default of 1 MiB. A larger command travels in pieces.
     */
    default int maxPacketBytes() {
        return Links.MAX_PACKET_BYTES;
    }

    /** A transport that gets each address from the loop. The rules of {@link Transport} hold. */
    @FunctionalInterface
    interface ByAddress {
        /**
         * Sends a packet, or drops it.
         *
         * @param address the newest one that this member knows. The loop never parses an address
         */
        void send(long member, String address, byte[] packet);

        /** See {@link Transport#maxPacketBytes}. */
        default int maxPacketBytes() {
            return Links.MAX_PACKET_BYTES;
        }
    }
}
