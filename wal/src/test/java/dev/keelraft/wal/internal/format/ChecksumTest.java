package dev.keelraft.wal.internal.format;

import static org.assertj.core.api.Assertions.assertThat;

import net.jqwik.api.Example;

class ChecksumTest {
    @Example
    void checksums_are_those_of_the_standard() {
        java.nio.ByteBuffer bytes = java.nio.ByteBuffer.allocateDirect(20).position(3);
        bytes.put("123456789".getBytes(java.nio.charset.StandardCharsets.US_ASCII));
        bytes.position(1).limit(15);
        assertThat(new Checksum().of(bytes, 3, 9))
                .as("the check value of CRC-32C")
                .isEqualTo(0xE3069283);
        assertThat(bytes.position()).isEqualTo(1);
        assertThat(bytes.limit()).isEqualTo(15);
    }
}
