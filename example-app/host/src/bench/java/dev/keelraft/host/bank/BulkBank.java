package dev.keelraft.host.bank;

import bank.Bank;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.SplittableRandom;

/** The bank on SQLite, with one more command that opens many accounts, so that a large state is quickly made. */
final class BulkBank extends Bank {
    static final int ACCOUNTS_PER_COMMAND = 1_000;

    private static final int HEAD_BYTES = Long.BYTES;

    BulkBank(Path directory) throws IOException {
        super(directory);
    }

    /** Returns the command for the accounts from a number on. Its first byte is 0. */
    static byte[] open(long first, int ownerBytes, SplittableRandom random) {
        byte[] command = new byte[HEAD_BYTES + ACCOUNTS_PER_COMMAND * (ownerBytes / 2)];
        random.nextBytes(command);
        return ByteBuffer.wrap(command).putLong(first).array();
    }

    @Override
    protected byte[] apply(Connection db, long index, byte[] command) throws SQLException {
        if (command[0] != 0) {
            return super.apply(db, index, command);
        }
        PreparedStatement insert = db.prepareStatement("""
                WITH n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n LIMIT ?1)
                INSERT INTO accounts (name, balance, owner)
                SELECT ?2 + i, 1000000, hex(substr(?3, -(i + 1) * ?4, ?4)) FROM n""");
        insert.setInt(1, ACCOUNTS_PER_COMMAND);
        insert.setLong(2, ByteBuffer.wrap(command).getLong());
        insert.setBytes(3, command);
        insert.setInt(4, command.length / ACCOUNTS_PER_COMMAND);
        insert.executeUpdate();
        return new byte[0];
    }
}
