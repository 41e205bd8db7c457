package dev.keelraft.example.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.keelraft.testsupport.LongRun;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.election.CampaignResponse;
import io.etcd.jetcd.election.LeaderResponse;
import io.etcd.jetcd.election.NoLeaderException;
import io.etcd.jetcd.election.NotLeaderException;
import io.etcd.jetcd.lock.LockResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests locks and elections with jetcd, which leaves the work to the server. */
@LongRun
class JetcdTurnsTest {
    private static final ByteSequence NAME = bytes("job");

    private final TestServer server;
    private final Client client;

    JetcdTurnsTest() throws IOException {
        server = new TestServer();
        client = Client.builder().endpoints(server.url()).build();
    }

    @AfterEach
    void stop() throws InterruptedException {
        client.close();
        server.stop();
    }

    private static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    private long lease() throws Exception {
        return client.getLeaseClient().grant(60).get().getID();
    }

    private long keys() throws Exception {
        return client.getKVClient().get(bytes("job/"), prefix()).get().getCount();
    }

    private static io.etcd.jetcd.options.GetOption prefix() {
        return io.etcd.jetcd.options.GetOption.builder().isPrefix(true).build();
    }

    @Test
    void a_lock_has_one_owner_at_a_time_in_the_order_of_the_requests() throws Exception {
        LockResponse first = client.getLockClient().lock(NAME, lease()).get();
        assertThat(first.getKey().toString()).startsWith("job/");
        CompletableFuture<LockResponse> second = client.getLockClient().lock(NAME, lease());
        while (keys() < 2) {
            Thread.onSpinWait();
        }
        long leaseOfThird = lease();
        CompletableFuture<LockResponse> third = client.getLockClient().lock(NAME, leaseOfThird);
        while (keys() < 3) {
            Thread.onSpinWait();
        }
        assertThat(second).isNotDone();

        client.getLockClient().unlock(first.getKey()).get();
        LockResponse next = second.get();
        assertThat(third).isNotDone();

        // Whoever has lost its lease does not get the lock.
        client.getLeaseClient().revoke(leaseOfThird).get();
        client.getLockClient().unlock(next.getKey()).get();
        assertThatThrownBy(third::get).hasMessageContaining("session is expired");
        assertThat(keys()).isZero();
    }

    @Test
    void an_election_has_a_leader_until_it_resigns() throws Exception {
        Election elections = client.getElectionClient();
        assertThatThrownBy(() -> elections.leader(NAME).get()).hasRootCauseInstanceOf(NoLeaderException.class);
        BlockingQueue<String> heard = new LinkedBlockingQueue<>();
        elections.observe(NAME, new Election.Listener() {
            @Override
            public void onNext(LeaderResponse response) {
                heard.add(response.getKv().getValue().toString());
            }

            @Override
            public void onError(Throwable error) {
                heard.add(error.toString());
            }

            @Override
            public void onCompleted() {
                heard.add("the end");
            }
        });
        CampaignResponse first = elections.campaign(NAME, lease(), bytes("a")).get();
        assertThat(heard.take()).isEqualTo("a");
        CompletableFuture<CampaignResponse> second = elections.campaign(NAME, lease(), bytes("b"));
        elections.proclaim(first.getLeader(), bytes("a2")).get();
        assertThat(heard.take()).isEqualTo("a2");
        assertThat(elections.leader(NAME).get().getKv().getValue()).isEqualTo(bytes("a2"));
        assertThat(second).isNotDone();

        elections.resign(first.getLeader()).get();
        second.get();
        assertThat(heard.take()).isEqualTo("b");
        assertThatThrownBy(() ->
                        elections.proclaim(first.getLeader(), bytes("late")).get())
                .hasRootCauseInstanceOf(NotLeaderException.class);
    }
}
