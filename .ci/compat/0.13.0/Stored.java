import dev.keelraft.host.AdminPort;
import dev.keelraft.host.HostOptions;
import dev.keelraft.host.tcp.RaftNode;
import dev.keelraft.sqlite.SqliteStateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;

/**
 * Starts the nodes that release 0.13.0 has stored: keel-sqlite in format 8 of keel-host. The ports 27910 to 27912, the
 * time zone and the version of SQLite are part of the data.
 */
public class Stored extends Checks {
    static final long CLUSTER = 130;
    static final HostOptions OPTIONS = HostOptions.builder()
            .loopThreads(1)
            .requestTimeout(Duration.ofSeconds(60))
            .build();

    /** Executes each command as SQL. */
    static final class Notes extends SqliteStateMachine {
        volatile boolean hasRunEndlessCommand;

        Notes(Path directory) throws IOException {
            super(directory, "CREATE TABLE notes (id INTEGER PRIMARY KEY, text)");
        }

        @Override
        protected byte[] apply(Connection db, long index, byte[] command) throws SQLException {
            hasRunEndlessCommand |= text(command).startsWith("WITH RECURSIVE");
            db.createStatement().executeUpdate(text(command));
            return bytes("ok");
        }

        String state() {
            String sql = "SELECT group_concat(text ORDER BY id) FROM notes";
            return query(db -> db.createStatement().executeQuery(sql).getString(1));
        }
    }

    public static void main(String[] args) {
        TimeZone.setDefault(TimeZone.getTimeZone("UTC"));
        runStep(args, "old", Map.of("check", () -> {
            checkCluster();
            checkBackup();
        }));
    }

    /**
     * The store of member 2 is a copy from before format 8. So that member replays an endless command, until the limit of
     * 30 s of processor time. Only the rows of the other members then say that the group has refused the command.
     */
    static void checkCluster() throws Exception {
        List<String> founders = three(27910);
        List<RaftNode<Notes>> nodes = new ArrayList<>();
        for (int member = 1; member <= 3; member++) {
            nodes.add(start(old.resolve("sql/m" + member), founders.get(member - 1), founders));
        }
        for (RaftNode<Notes> node : nodes) {
            long member = node.host().member();
            expect("the state of member " + member, stateOf(node), "one,two,three");
            // A node that misread its directory could join again, or fetch a snapshot, and would look healthy.
            expect("the id of a member", member, nodes.indexOf(node) + 1L);
            expect("the number of fetched snapshots", node.group().installedSnapshots(), 0L);
            boolean hasReplayed = patiently(() -> node.group().read(notes -> notes.hasRunEndlessCommand));
            expect("that member " + member + " has replayed the endless command", hasReplayed, member == 2);
        }
        expect("the result of a new command", insert(nodes.get(2), "four"), "ok");
        expect("the new state of member 2", stateOf(nodes.get(1)), "one,two,three,four");
        AdminPort.open(nodes.getFirst().host(), at(27914));
    }

    static void checkBackup() throws Exception {
        Path directory = old.resolve("restored");
        String address = at(27913);
        restoreAlone(old.resolve("sql.backup"), directory, address);
        RaftNode<Notes> node = start(directory, address, List.of(address));
        expect("a new command after the restore", insert(node, "new"), "ok");
        expect("the restored state", stateOf(node), "one,two,three,new");
    }

    static RaftNode<Notes> start(Path directory, String address, List<String> founders) throws IOException {
        return RaftNode.builder(CLUSTER, directory, address, founders)
                .options(OPTIONS)
                .clusterExists(true)
                .startOnDisk(Notes::new);
    }

    static String stateOf(RaftNode<Notes> node) throws InterruptedException {
        return patiently(() -> node.group().read(Notes::state));
    }

    static String insert(RaftNode<Notes> node, String note) throws InterruptedException {
        return text(patiently(() -> node.group().propose(bytes("INSERT INTO notes (text) VALUES ('" + note + "')"))));
    }
}
