package dev.keelraft.example.server;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.wire.KeyValue;
import dev.keelraft.example.etcd.wire.PutRequest;
import dev.keelraft.example.etcd.wire.RangeRequest;
import dev.keelraft.example.kv.KeyValueState;
import dev.keelraft.example.kv.Past;
import dev.keelraft.example.kv.RefusedException;
import dev.keelraft.example.kv.wire.Command;
import dev.keelraft.example.kv.wire.MemberAttributes;
import dev.keelraft.example.kv.wire.Result;
import dev.keelraft.host.fixtures.SimulatedClients;
import dev.keelraft.host.fixtures.SimulatedHost;
import dev.keelraft.testkit.Lives;
import dev.keelraft.testsupport.Sampled;
import dev.keelraft.testsupport.Seeds;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Simulates groups of hosts with the key-value store under faults. */
@ExtendWith(QuietServers.class)
@Sampled
class SimulationTest {
    /** Puts and reads keys. A put returns the previous value, which reveals a put that is executed twice. */
    private static final class Keys implements SimulatedClients.Registers<KeyValueState, Command.Builder, Result> {
        @Override
        public Command.Builder set(int register, long value) {
            return Command.newBuilder()
                    .setPut(PutRequest.newBuilder()
                            .setKey(key(register))
                            .setValue(ByteString.copyFromUtf8(Long.toString(value)))
                            .setPrevKv(true));
        }

        @Override
        public long before(Result result) {
            return result.getPut().hasPrevKv()
                    ? valueOf(result.getPut().getPrevKv().getValue())
                    : 0;
        }

        @Override
        public long get(KeyValueState state, int register) {
            RangeRequest range = RangeRequest.newBuilder().setKey(key(register)).build();
            try {
                List<KeyValue> found = state.range(range, Past.FORGOTTEN).getKvsList();
                return found.isEmpty() ? 0 : valueOf(found.get(0).getValue());
            } catch (RefusedException e) {
                throw new AssertionError(e);
            }
        }

        private static ByteString key(int register) {
            return ByteString.copyFromUtf8("register " + register);
        }

        private static long valueOf(ByteString value) {
            return Long.parseLong(value.toStringUtf8());
        }
    }

    @Test
    void no_rule_is_broken() {
        KeyValueApplication application = new KeyValueApplication(MemberAttributes.getDefaultInstance());
        Seeds seeds = Seeds.of(2, 24);
        Lives lives = Lives.simulateRuns(
                seed -> SimulatedHost.simulation(seed, application, new Keys()), seeds.first(), seeds.count());
        System.out.println("server.SimulationTest: " + lives + ", 0 violations");
    }
}
