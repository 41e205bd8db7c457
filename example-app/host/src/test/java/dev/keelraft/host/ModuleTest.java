package dev.keelraft.host;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.tcp.TcpTransport;
import dev.keelraft.host.transport.SendQueue;
import java.io.IOException;
import java.io.InputStream;
import java.lang.module.ModuleDescriptor;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class ModuleTest {
    @Test
    void the_module_exports_all_that_an_application_needs() throws IOException {
        Path classes = Path.of(System.getProperty("basedir", ""), "target", "classes");
        try (InputStream in = Files.newInputStream(classes.resolve("module-info.class"))) {
            assertThat(ModuleDescriptor.read(in).exports())
                    .filteredOn(export -> !export.isQualified())
                    .extracting(ModuleDescriptor.Exports::source)
                    .containsExactlyInAnyOrder(
                            RaftHost.class.getPackageName(),
                            TcpTransport.class.getPackageName(),
                            SendQueue.class.getPackageName());
        }
    }
}
