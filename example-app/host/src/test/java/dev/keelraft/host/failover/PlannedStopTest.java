package dev.keelraft.host.failover;

import dev.keelraft.host.RaftGroup;
import dev.keelraft.host.fixtures.QuietHosts;
import dev.keelraft.host.fixtures.Scripted;
import dev.keelraft.host.fixtures.TcpMembers;
import dev.keelraft.testsupport.Await;
import dev.keelraft.testsupport.LongRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A leader is closed, with real threads and sockets. */
@ExtendWith(QuietHosts.class)
@LongRun
class PlannedStopTest {
    @Test
    void the_requests_that_wait_at_any_member_get_their_results(@TempDir Path directory) throws IOException {
        try (TcpMembers members = new TcpMembers(directory)) {
            List<RaftGroup<Scripted>> groups = new ArrayList<>();
            for (long id = 1; id <= 3; id++) {
                // A host that closes waits for an election timeout at most.
                groups.add(members.open(id, TcpMembers.options().electionTicks(2_000))
                        .group(TcpMembers.GROUP, new Scripted.Script()::machine, members.upTo(3)));
            }
            groups.forEach(TcpMembers::write);
            long leader = groups.get(0).status().leader();
            List<CompletableFuture<?>> requests = new ArrayList<>();
            for (int i = 0; i < 500; i++) {
                for (RaftGroup<Scripted> group : groups) {
                    requests.add(group.withTimeout(Await.PATIENCE).propose(TcpMembers.COMMAND));
                    requests.add(group.withTimeout(Await.PATIENCE).read(any -> true));
                }
            }

            members.host(leader).close();

            requests.forEach(CompletableFuture::join);
        }
    }
}
