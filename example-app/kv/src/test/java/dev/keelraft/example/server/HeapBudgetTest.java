package dev.keelraft.example.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.keelraft.example.etcd.wire.DeleteRangeRequest;
import dev.keelraft.example.etcd.wire.PutRequest;
import dev.keelraft.example.etcd.wire.RequestOp;
import dev.keelraft.example.etcd.wire.TxnRequest;
import dev.keelraft.example.kv.KeyValueState;
import dev.keelraft.example.kv.wire.Command;
import org.junit.jupiter.api.Test;

class HeapBudgetTest {
    private static final HeapBudget NOTHING = new HeapBudget(1 << 20);
    private static final HeapBudget ENOUGH = new HeapBudget(1 << 30);

    private static final RequestOp PUT = RequestOp.newBuilder()
            .setRequestPut(PutRequest.getDefaultInstance())
            .build();
    private static final RequestOp DELETE = RequestOp.newBuilder()
            .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")))
            .build();

    private static boolean isRefused(HeapBudget budget, Command.Builder command) {
        return budget.refuses(command, KeyValueState.EMPTY);
    }

    private static Command.Builder transaction(TxnRequest.Builder transaction) {
        return Command.newBuilder().setTxn(transaction);
    }

    @Test
    void the_data_have_a_share_of_the_heap() {
        assertThat(new HeapBudget(8L << 30).dataBytes()).isBetween(4L << 30, 5L << 30);
        assertThat(new HeapBudget(64 << 20).dataBytes()).isBetween(16L << 20, 24L << 20);
        assertThat(new HeapBudget(1 << 20).dataBytes()).isZero();
    }

    @Test
    void a_put_is_refused_where_there_is_no_room_wherever_it_stands() {
        Command.Builder put = Command.newBuilder().setPut(PutRequest.getDefaultInstance());
        assertThat(isRefused(ENOUGH, put)).isFalse();
        assertThat(isRefused(NOTHING, put)).isTrue();
        assertThat(isRefused(
                        NOTHING,
                        transaction(TxnRequest.newBuilder().addSuccess(DELETE).addSuccess(PUT))))
                .isTrue();
        assertThat(isRefused(NOTHING, transaction(TxnRequest.newBuilder().addFailure(PUT))))
                .isTrue();
        RequestOp nested = RequestOp.newBuilder()
                .setRequestTxn(TxnRequest.newBuilder().addFailure(PUT))
                .build();
        assertThat(isRefused(NOTHING, transaction(TxnRequest.newBuilder().addSuccess(nested))))
                .isTrue();
    }

    @Test
    void what_deletes_is_never_refused() {
        assertThat(isRefused(NOTHING, Command.newBuilder().setDeleteRange(DELETE.getRequestDeleteRange())))
                .isFalse();
        assertThat(isRefused(NOTHING, transaction(TxnRequest.newBuilder().addSuccess(DELETE))))
                .isFalse();
    }
}
