package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class OpenFilesTest {
    @Test
    void most_of_the_limit_is_for_clients_and_some_is_held_back() {
        assertThat(new OpenFiles(1024, 40).clientConnections(26)).isEqualTo(1024 - 40 - 26 - 16 - 128);
        assertThat(new OpenFiles(Integer.MAX_VALUE, 0).clientConnections(26)).isGreaterThan(1_000_000_000);
        assertThat(new OpenFiles(Long.MAX_VALUE, 0).clientConnections(26)).isEqualTo(Integer.MAX_VALUE);
    }

    @Test
    void some_clients_are_served_however_low_the_limit_is() {
        assertThat(new OpenFiles(50, 45).clientConnections(8)).isEqualTo(4);
    }

    @Test
    void the_process_knows_its_own_limit() {
        OpenFiles files = OpenFiles.ofThisProcess();
        assertThat(files.limit()).isGreaterThan(files.open());
    }
}
