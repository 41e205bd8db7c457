package dev.keelraft.host.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import dev.keelraft.host.fixtures.NoTransport;
import dev.keelraft.host.fixtures.QuietHosts;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@ExtendWith(QuietHosts.class)
class MovedMembersTest {
    @ParameterizedTest
    @CsvSource({"given, given", "stored, stored", "given stored, stored", "nowhere, stored"})
    void the_given_address_counts_only_if_the_member_answers_there_and_not_at_the_stored_one(
            String answering, String used) {
        Map<Long, String> told = new HashMap<>();
        MovedMembers members = new MovedMembers(
                new NoTransport() {
                    @Override
                    public void members(Map<Long, String> addresses) {
                        told.putAll(addresses);
                    }

                    @Override
                    public CompletableFuture<Boolean> probe(long member, String address) {
                        return CompletableFuture.completedFuture(answering.contains(address));
                    }
                },
                1);
        members.given(Map.of(2L, "given"));
        members.stored(Map.of(2L, "stored"));

        members.tick(Set.of());

        assertThat(told).containsEntry(2L, used);
    }
}
