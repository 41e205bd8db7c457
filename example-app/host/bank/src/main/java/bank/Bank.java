package bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.keelraft.sqlite.SqliteStateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.regex.Pattern;

/** Accounts in SQLite. The commands are "open ACCOUNT AMOUNT OWNER" and "transfer FROM TO AMOUNT". */
public class Bank extends SqliteStateMachine {
    /** The money of a new account comes from "cash", so all balances add up to 0. */
    public static final String ACCOUNTS = """
            CREATE TABLE accounts (name TEXT PRIMARY KEY, balance INTEGER NOT NULL, owner TEXT,
                CONSTRAINT enough_money CHECK (balance >= 0 OR name = 'cash'));
            INSERT INTO accounts VALUES ('cash', 0, NULL)""";

    /** Version 2 counts the transfers to each account. */
    public static final String COUNTS = "ALTER TABLE accounts ADD COLUMN received INTEGER NOT NULL DEFAULT 0";

    private static final Pattern AMOUNT = Pattern.compile("\\d{1,9}");

    public Bank(Path directory) throws IOException {
        this(directory, ACCOUNTS, COUNTS);
    }

    /** Opens a bank with another schema, such as that of an earlier release. */
    public Bank(Path directory, String... schema) throws IOException {
        super(directory, schema);
    }

    /* Whatever a wrong command throws takes its changes back, and becomes its answer. */
    @Override
    protected byte[] apply(Connection db, long index, byte[] command) throws SQLException {
        String[] words = new String(command, UTF_8).split(" ", 4);
        if (words.length < 4 || !List.of("open", "transfer").contains(words[0])) {
            throw new IllegalArgumentException("unknown command");
        }
        if (words[0].equals("open")) {
            PreparedStatement insert =
                    db.prepareStatement("INSERT INTO accounts (name, balance, owner) VALUES (?, 0, ?)");
            insert.setString(1, words[1]);
            insert.setString(2, words[3]);
            insert.executeUpdate();
            return move(db, "cash", words[1], words[2]);
        }
        return move(db, words[1], words[2], words[3]);
    }

    private byte[] move(Connection db, String from, String to, String digits) throws SQLException {
        if (!AMOUNT.matcher(digits).matches()) {
            throw new IllegalArgumentException("invalid amount");
        }
        int amount = Integer.parseInt(digits);
        add(db, from, -amount, "");
        add(db, to, amount, version() >= 2 ? ", received = received + 1" : "");
        return ("ok " + balance(to)).getBytes(UTF_8);
    }

    private static void add(Connection db, String account, long amount, String more) throws SQLException {
        PreparedStatement update =
                db.prepareStatement("UPDATE accounts SET balance = balance + ?" + more + " WHERE name = ?");
        update.setLong(1, amount);
        update.setString(2, account);
        if (update.executeUpdate() == 0) {
            throw new IllegalArgumentException("no account " + account);
        }
    }

    /** Returns the sum of all balances, which is 0. */
    public long total() {
        return query(db -> {
            ResultSet row = db.createStatement().executeQuery("SELECT sum(balance) FROM accounts");
            return row.next() ? row.getLong(1) : 0;
        });
    }

    /** Returns the balance of an account; 0 if there is none. */
    public long balance(String account) {
        return query(db -> {
            PreparedStatement select = db.prepareStatement("SELECT balance FROM accounts WHERE name = ?");
            select.setString(1, account);
            ResultSet row = select.executeQuery();
            return row.next() ? row.getLong(1) : 0;
        });
    }
}
