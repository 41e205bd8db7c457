package dev.keelraft.host.compare;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.RaftGroupService;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.closure.ReadIndexClosure;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.entity.Task;
import com.alipay.sofa.jraft.option.NodeOptions;
import com.alipay.sofa.jraft.option.RaftOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcServerFactory;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcServer;
import com.alipay.sofa.jraft.util.BytesUtil;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** SOFAJRaft, with larger batches than its defaults, and one node for each group. */
final class JraftMember extends Member {
    private final Answer[] open = new Answer[MAX_IN_FLIGHT];
    private final List<Node> nodes = new ArrayList<>();

    private static final class Answer extends CompletableFuture<Long> implements Closure {
        long count;

        @Override
        public void run(Status status) {
            if (status.isOk()) {
                complete(count);
            } else {
                completeExceptionally(new IllegalStateException(status.toString()));
            }
        }
    }

    private static final class Machine extends StateMachineAdapter {
        private final Counter counter;

        Machine(Counter counter) {
            this.counter = counter;
        }

        @Override
        public void onApply(Iterator entries) {
            for (; entries.hasNext(); entries.next()) {
                long count = counter.add(entries.getData().remaining());
                if (entries.done() instanceof Answer answer) {
                    answer.count = count;
                    answer.run(Status.OK());
                }
            }
        }
    }

    @Override
    void start() {
        System.getProperties().putIfAbsent("bolt.channel_write_buf_low_water_mark", "" + (32 << 20));
        System.getProperties().putIfAbsent("bolt.channel_write_buf_high_water_mark", "" + (64 << 20));
        // With its usual 100 threads, it drops tasks of many groups.
        System.setProperty("jraft.closure.threadpool.size.max", "4096");
        RaftOptions raft = new RaftOptions();
        raft.setSync(true);
        raft.setOpenStatistics(false);
        raft.setApplyBatch(256);
        raft.setMaxAppendBufferSize(1 << 20);
        raft.setMaxBodySize(1 << 20);

        Configuration members = new Configuration();
        for (int member = 0; member < 3; member++) {
            members.addPeer(new PeerId(HOST, port(member, 0)));
        }
        // The server that SOFAJRaft makes by itself listens on all interfaces.
        RpcServer server = new BoltRpcServer(new com.alipay.remoting.rpc.RpcServer(HOST, port(id, 0), true));
        RaftRpcServerFactory.addRaftRequestProcessors(server);
        server.init(null);
        for (Counter counter : counters) {
            String name = "group" + nodes.size();
            NodeOptions options = new NodeOptions();
            options.setRaftOptions(raft);
            options.setInitialConf(members);
            options.setElectionTimeoutMs(ELECTION_MILLIS);
            options.setFsm(new Machine(counter));
            options.setLogUri(directory.resolve(name + "-log").toString());
            options.setRaftMetaUri(directory.resolve(name + "-meta").toString());
            options.setSharedElectionTimer(true);
            options.setSharedVoteTimer(true);
            options.setSharedStepDownTimer(true);
            options.setSharedSnapshotTimer(true);
            options.setSharedTimerPool(true);
            nodes.add(new RaftGroupService(name, new PeerId(HOST, port(id, 0)), options, server, true).start(false));
        }
    }

    @Override
    boolean leads() {
        List<Node> led = nodes.stream().filter(Node::isLeader).toList();
        if (nodes.size() > 1 && id != 0) {
            led.forEach(node -> node.transferLeadershipTo(new PeerId(HOST, port(0, 0))));
            return false;
        }
        return led.size() == nodes.size();
    }

    @Override
    void write(int slot, int group, int offset, int length) {
        open[slot] = new Answer();
        nodes.get(group)
                .apply(new Task(ByteBuffer.wrap(Arrays.copyOfRange(POOL, offset, offset + length)), open[slot]));
    }

    @Override
    void read(int slot) {
        Answer answer = new Answer();
        open[slot] = answer;
        nodes.get(0).readIndex(BytesUtil.EMPTY_BYTES, new ReadIndexClosure(-1) {
            @Override
            public void run(Status status, long index, byte[] context) {
                answer.count = counters[0].commands.get();
                answer.run(status);
            }
        });
    }

    @Override
    boolean isAnswered(int slot, long nanos) {
        return isDone(open[slot], nanos);
    }

    @Override
    long await(int slot) {
        return open[slot].join();
    }
}
