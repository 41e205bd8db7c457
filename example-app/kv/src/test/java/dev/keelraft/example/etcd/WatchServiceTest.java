package dev.keelraft.example.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.wire.CompactionRequest;
import dev.keelraft.example.etcd.wire.DeleteRangeRequest;
import dev.keelraft.example.etcd.wire.Event;
import dev.keelraft.example.etcd.wire.Event.EventType;
import dev.keelraft.example.etcd.wire.PutRequest;
import dev.keelraft.example.etcd.wire.WatchCancelRequest;
import dev.keelraft.example.etcd.wire.WatchCreateRequest;
import dev.keelraft.example.etcd.wire.WatchCreateRequest.FilterType;
import dev.keelraft.example.etcd.wire.WatchProgressRequest;
import dev.keelraft.example.etcd.wire.WatchRequest;
import dev.keelraft.example.etcd.wire.WatchResponse;
import dev.keelraft.example.kv.wire.Command;
import dev.keelraft.testsupport.Await;
import io.grpc.CallOptions;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests watches over gRPC within one process. */
class WatchServiceTest {
    private static final Deadline SOON = Deadline.after(1, TimeUnit.DAYS);

    private final LocalServices server = new LocalServices();
    private final DirectBackend backend = server.backend();

    WatchServiceTest() throws IOException {}

    @AfterEach
    void stop() throws InterruptedException {
        server.close();
    }

    /** A client with one stream. */
    private final class Client implements StreamObserver<WatchResponse> {
        private final LinkedBlockingQueue<WatchResponse> responses = new LinkedBlockingQueue<>();
        private final CompletableFuture<Status> end = new CompletableFuture<>();
        private final StreamObserver<WatchRequest> requests;

        Client(boolean needsLeader) {
            Metadata headers = new Metadata();
            if (needsLeader) {
                headers.put(LeaderNeed.HAS_LEADER, "true");
            }
            requests = ClientCalls.asyncBidiStreamingCall(
                    MetadataUtils.newAttachHeadersInterceptor(headers)
                            .interceptCall(WatchService.WATCH, CallOptions.DEFAULT, server.channel()),
                    this);
        }

        @Override
        public void onNext(WatchResponse response) {
            responses.add(response);
        }

        @Override
        public void onError(Throwable failure) {
            end.complete(Status.fromThrowable(failure));
        }

        @Override
        public void onCompleted() {
            end.complete(Status.OK);
        }

        WatchResponse next() throws InterruptedException {
            return Objects.requireNonNull(responses.poll(Await.SECONDS, TimeUnit.SECONDS));
        }

        List<Event> events(int count) throws InterruptedException {
            List<Event> events = new ArrayList<>();
            while (events.size() < count) {
                events.addAll(next().getEventsList());
            }
            return events;
        }

        WatchResponse create(WatchCreateRequest.Builder request) throws InterruptedException {
            requests.onNext(WatchRequest.newBuilder().setCreateRequest(request).build());
            WatchResponse created = next();
            assertThat(created.getCreated()).isTrue();
            return created;
        }

        /** Returns the next response, which must be to a request for the progress: so there were no events before it. */
        WatchResponse progress() throws InterruptedException {
            requests.onNext(WatchRequest.newBuilder()
                    .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                    .build());
            WatchResponse progress = next();
            assertThat(progress.getWatchId()).isEqualTo(-1);
            assertThat(progress.getEventsList()).isEmpty();
            return progress;
        }
    }

    private static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    private static WatchCreateRequest.Builder watch(String key, String end) {
        return WatchCreateRequest.newBuilder().setKey(bytes(key)).setRangeEnd(bytes(end));
    }

    private void put(String key, String value) {
        backend.write(
                        Command.newBuilder()
                                .setPut(PutRequest.newBuilder()
                                        .setKey(bytes(key))
                                        .setValue(bytes(value))),
                        SOON)
                .join();
    }

    private void delete(String key, String end) {
        backend.write(
                        Command.newBuilder()
                                .setDeleteRange(DeleteRangeRequest.newBuilder()
                                        .setKey(bytes(key))
                                        .setRangeEnd(bytes(end))),
                        SOON)
                .join();
    }

    private static List<String> described(List<Event> events) {
        return events.stream()
                .map(event -> event.getType() + " " + event.getKv().getKey().toStringUtf8() + "="
                        + event.getKv().getValue().toStringUtf8() + "@"
                        + event.getKv().getModRevision()
                        + (event.hasPrevKv()
                                ? " was " + event.getPrevKv().getValue().toStringUtf8()
                                : ""))
                .toList();
    }

    @Test
    void a_client_hears_of_each_change_once_and_in_order() throws InterruptedException {
        put("a", "before");
        Client client = new Client(false);
        WatchResponse created = client.create(watch("a", ""));
        assertThat(created.getHeader().getRevision()).isEqualTo(2);
        assertThat(created.getWatchId()).isZero();
        put("a", "1");
        put("b", "not watched");
        delete("a", "");
        put("a", "2");
        assertThat(described(client.events(3))).containsExactly("PUT a=1@3", "DELETE a=@5", "PUT a=2@6");
        assertThat(client.progress().getHeader().getRevision()).isEqualTo(6);
    }

    /** The stream reads a change before the watch is told of it. */
    @Test
    void a_client_hears_once_of_a_change_that_comes_while_its_stream_is_busy() throws InterruptedException {
        Client client = new Client(false);
        client.create(watch("a", ""));
        // The stream confirms a watch before it registers it. Its next response comes after both.
        client.progress();
        CountDownLatch secondIsPublished = new CountDownLatch(1);
        server.holdSender(secondIsPublished);
        put("a", "1");
        List<Event> heard = new ArrayList<>();
        backend.afterPublishing(() -> {
            secondIsPublished.countDown();
            try {
                heard.addAll(client.events(2));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        put("a", "2");
        assertThat(described(heard)).containsExactly("PUT a=1@2", "PUT a=2@3");
        assertThat(client.progress().getHeader().getRevision()).isEqualTo(3);
    }

    @Test
    void a_client_hears_of_old_changes_from_the_revision_that_it_names() throws InterruptedException {
        for (int i = 2; i <= 3_000; i++) {
            put("k" + i % 10, "v" + i);
        }
        Client client = new Client(false);
        client.create(watch("k3", "k5").setStartRevision(1_000).setPrevKv(true));
        List<Event> events = client.events(400);
        assertThat(events).hasSize(400);
        assertThat(described(events.subList(0, 2)))
                .containsExactly("PUT k3=v1003@1003 was v993", "PUT k4=v1004@1004 was v994");
        assertThat(events)
                .isSortedAccordingTo((a, b) ->
                        Long.compare(a.getKv().getModRevision(), b.getKv().getModRevision()));

        client.create(watch("k3", "k5").setStartRevision(3_002));
        put("k3", "too early");
        put("k4", "in time");
        assertThat(client.events(3))
                .extracting(event -> event.getKv().getModRevision())
                .as("the first watch hears of both")
                .containsExactlyInAnyOrder(3_001L, 3_002L, 3_002L);
    }

    @Test
    void a_watch_of_changes_that_are_forgotten_is_cancelled() throws InterruptedException {
        String large = "x".repeat(1 << 20);
        for (int i = 2; i <= 40; i++) {
            put("a", large + i);
        }
        backend.history().shrinkTo(16 << 20);
        Client client = new Client(false);
        WatchResponse created = client.create(watch("a", "").setStartRevision(2));
        WatchResponse cancelled = client.next();
        assertThat(cancelled.getWatchId()).isEqualTo(created.getWatchId());
        assertThat(cancelled.getCanceled()).isTrue();
        assertThat(cancelled.getCompactRevision()).isBetween(20L, 30L);
        client.create(watch("a", "").setStartRevision(cancelled.getCompactRevision()));
        assertThat(client.events(1).get(0).getKv().getModRevision()).isEqualTo(cancelled.getCompactRevision());
    }

    @Test
    void the_events_of_a_revision_stay_together_unless_the_client_takes_fragments() throws InterruptedException {
        for (int i = 0; i < 5; i++) {
            put("k" + i, "x".repeat(900_000));
        }
        Client client = new Client(false);
        client.create(watch("k", "l").setPrevKv(true));
        client.create(watch("k", "l").setPrevKv(true).setFragment(true));
        delete("k", "l");
        List<WatchResponse> whole = new ArrayList<>();
        List<WatchResponse> parts = new ArrayList<>();
        for (int events = 0; events < 10; ) {
            WatchResponse response = client.next();
            (response.getWatchId() == 0 ? whole : parts).add(response);
            events += response.getEventsCount();
        }
        assertThat(whole)
                .singleElement()
                .extracting(WatchResponse::getEventsCount)
                .isEqualTo(5);
        assertThat(parts)
                .extracting(WatchResponse::getEventsCount, WatchResponse::getFragment)
                .containsExactly(tuple(2, true), tuple(2, true), tuple(1, false));
    }

    @Test
    void filters_leave_out_what_the_client_does_not_want() throws InterruptedException {
        Client client = new Client(false);
        client.create(watch("a", "").addFilters(FilterType.NOPUT));
        client.create(watch("a", "").addFilters(FilterType.NODELETE));
        put("a", "1");
        delete("a", "");
        List<WatchResponse> responses = List.of(client.next(), client.next());
        assertThat(responses)
                .extracting(
                        WatchResponse::getWatchId,
                        response -> response.getEvents(0).getType())
                .containsExactlyInAnyOrder(tuple(0L, EventType.DELETE), tuple(1L, EventType.PUT));
        client.progress();
    }

    @Test
    void watches_are_cancelled_one_by_one() throws InterruptedException {
        Client client = new Client(false);
        client.create(watch("a", "").setWatchId(7));
        client.create(watch("", "\0"));
        client.requests.onNext(WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(7))
                .build());
        WatchResponse cancelled = client.next();
        assertThat(cancelled.getCanceled()).isTrue();
        assertThat(cancelled.getWatchId()).isEqualTo(7);
        put("a", "1");
        WatchResponse event = client.next();
        assertThat(event.getWatchId()).isZero();
        assertThat(event.getEventsCount()).isEqualTo(1);
        client.progress();
    }

    @Test
    void a_client_that_sends_no_more_requests_still_gets_its_events() throws InterruptedException {
        Client client = new Client(false);
        client.create(watch("a", ""));
        client.requests.onCompleted();
        new Client(false).progress();

        put("a", "1");

        assertThat(described(client.events(1))).containsExactly("PUT a=1@2");
    }

    private static void askForProgress(Client client) {
        client.requests.onNext(WatchRequest.newBuilder()
                .setProgressRequest(WatchProgressRequest.getDefaultInstance())
                .build());
    }

    /** The history has the revision, and the watch has not been told of it. */
    @Test
    void a_notice_does_not_overtake_an_event() throws InterruptedException {
        Client client = new Client(false);
        Client other = new Client(false);
        client.create(watch("a", ""));
        backend.afterPublishing(() -> {
            askForProgress(client);
            try {
                // The streams share one thread, so the first has had its turn when this one has its answer.
                other.create(watch("b", ""));
                server.awaitSender();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });

        put("a", "1");

        assertThat(described(client.next().getEventsList())).containsExactly("PUT a=1@2");
        assertThat(client.next().getHeader().getRevision()).isEqualTo(2);
    }

    @Test
    void no_notice_is_before_the_start_of_its_watch() throws InterruptedException {
        server.services().notifyOfProgress(Duration.ofSeconds(1));
        Client client = new Client(false);
        client.create(watch("a", "").setStartRevision(4).setProgressNotify(true));
        askForProgress(client);

        for (int revision = 2; revision <= 4; revision++) {
            server.pass(2);
            server.awaitSender();
            put("b", "1");
        }

        assertThat(client.next().getHeader().getRevision()).isEqualTo(4);
    }

    @Test
    void a_compaction_ends_older_watches_and_the_values_before_it() throws InterruptedException {
        put("a", "1");
        put("a", "2");
        put("a", "3");
        backend.write(
                        Command.newBuilder()
                                .setCompaction(CompactionRequest.newBuilder().setRevision(3)),
                        SOON)
                .join();
        Client client = new Client(false);

        client.create(watch("a", "").setStartRevision(3).setPrevKv(true));
        assertThat(described(client.events(2))).containsExactly("PUT a=2@3", "PUT a=3@4 was 2");
        client.create(watch("a", "").setStartRevision(2));
        assertThat(client.next().getCompactRevision()).isEqualTo(3);
    }

    @Test
    void a_long_past_comes_in_responses_of_a_limited_size() throws InterruptedException {
        for (int i = 0; i < 20; i++) {
            put("a", "x".repeat(300_000));
        }
        Client client = new Client(false);
        client.create(watch("a", "").setStartRevision(1));

        for (int i = 0; i < 10; i++) {
            assertThat(client.next().getEventsCount()).isEqualTo(2);
        }
    }

    @Test
    void watches_beyond_the_memory_for_clients_are_refused_until_others_end() throws InterruptedException {
        WatchCreateRequest.Builder large = watch("k".repeat(1_000_000), "");
        Client client = new Client(false);
        for (int i = 0; i < DirectBackend.CLIENT_BYTES / 1_000_000; i++) {
            assertThat(client.create(large).getCanceled()).isFalse();
        }

        assertThat(client.create(large).getCancelReason()).contains("no memory for another watch");
        client.requests.onNext(WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(0))
                .build());
        client.next();
        assertThat(client.create(large).getCanceled()).isFalse();
    }

    @Test
    void a_member_that_has_just_started_lets_watches_wait_for_its_first_leader() throws InterruptedException {
        backend.loseLeader();
        Client early = new Client(true);
        early.create(watch("a", ""));

        server.pass(LeaderNeed.FIRST_TICKS - 1);
        early.progress();
        server.pass(1);

        assertThat(early.end.join().getDescription()).isEqualTo("etcdserver: no leader");
    }

    @Test
    void an_impossible_watch_is_refused_with_the_words_of_etcd() throws InterruptedException {
        Client client = new Client(false);
        client.create(watch("a", "").setWatchId(7));
        assertThat(List.of(
                        client.create(watch("a", "").setWatchId(7)),
                        client.create(watch("b", "a")),
                        client.create(watch("a", "").setStartRevision(-1))))
                .allMatch(response -> response.getCanceled() && response.getWatchId() == -1)
                .extracting(WatchResponse::getCancelReason)
                .containsExactly(
                        "mvcc: duplicate watch ID provided on the WatchStream",
                        "mvcc: watcher range is empty",
                        "etcdserver: mvcc: required revision has been compacted");
    }

    @Test
    void a_client_that_needs_a_leader_is_sent_away_when_there_is_none() throws InterruptedException {
        Client patient = new Client(false);
        Client demanding = new Client(true);
        patient.create(watch("a", ""));
        demanding.create(watch("a", ""));
        backend.loseLeader();
        server.pass(3);
        Status end = demanding.end.join();
        assertThat(end.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(end.getDescription()).isEqualTo("etcdserver: no leader");
        assertThat(new Client(true).end.join().getDescription()).isEqualTo("etcdserver: no leader");
        patient.progress();
    }

    @ParameterizedTest
    @ValueSource(ints = {600, 5})
    void a_quiet_watch_hears_how_far_it_is(int seconds) throws InterruptedException {
        if (seconds != EtcdServices.DEFAULT_PROGRESS_INTERVAL.toSeconds()) {
            server.services().notifyOfProgress(Duration.ofMillis(seconds * 1000L - 500));
        }
        Client client = new Client(false);
        client.create(watch("a", "").setProgressNotify(true));
        put("b", "1");
        server.pass(seconds - 1);
        client.progress();
        // A client that is just reading hears of it a tick later.
        while (client.responses.isEmpty()) {
            server.pass(1);
        }
        WatchResponse progress = client.next();
        assertThat(progress.getWatchId()).isZero();
        assertThat(progress.getEventsList()).isEmpty();
        assertThat(progress.getHeader().getRevision()).isEqualTo(2);
    }
}
