package dev.keelraft.sqlite;

import java.util.List;
import java.util.regex.Pattern;

/**
 * The way on after a refusal in a migration.
 *
 * @param cause a pattern for a part of the message
 */
record Advice(String cause, String remedy) {
    /** What refusals tell the author of a command. */
    private static final Pattern FOR_COMMANDS = Pattern.compile(
            ": put the value into the command|: use it only in a query|\\. To roll a command back, throw an exception");

    private static final List<Advice> ALL = List.of(
            new Advice(
                    "(?<!') would differ",
                    "Use a constant, or derive the value from the row. Or leave the column empty, and fill it with commands"),
            new Advice(
                    "error in (view|trigger)",
                    "Drop that view or trigger first and create it again afterwards, or begin the version with PRAGMA legacy_alter_table = ON"),
            new Advice(
                    "which does not exist",
                    "If the version renames a table to rebuild it, the references follow the new name: begin the version with PRAGMA legacy_alter_table = ON. Otherwise drop the references too"),
            new Advice("refers to no row", "Correct or delete that row"),
            new Advice(
                    "FOREIGN KEY constraint",
                    "Correct the rows that refer to others first. Or begin the version with PRAGMA foreign_keys = OFF, for no actions, or with PRAGMA defer_foreign_keys = ON, for all actions except RESTRICT"),
            new Advice("has no time", "Behind a wrapper, version 1 never has a time: move the statement to version 2"),
            new Advice("keel-sqlite manages", "Remove the statement from the version"),
            new Advice("are reserved", "Choose another name"),
            new Advice("too long|more memory", "Commands can move the rows in parts, between two versions"),
            new Advice("", "Correct the SQL of this version, or the data"));

    static String addTo(String message) {
        Advice first = ALL.stream()
                .filter(advice -> Pattern.compile(advice.cause).matcher(message).find())
                .findFirst()
                .orElseThrow();
        return FOR_COMMANDS.matcher(message).replaceAll("") + ". " + first.remedy;
    }
}
