package dev.keelraft.sqlite;

import dev.keelraft.sqlite.Program.Effect;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Refuses the statements that would end the host's transaction, or have another effect on each member. It asks SQLite
 * for the <a href="https://sqlite.org/opcode.html">program</a> of a statement, which includes views and triggers.
 * Tokens decide only where no program can: a PRAGMA acts when it is prepared, and a definition runs later.
 * {@link LocalFunctions} refuses functions when they are called. A judge is valid until the schema changes.
 */
final class Judge {
    /** The pragmas whose result follows from the schema, whatever their argument. */
    private static final Set<String> OF_SCHEMA =
            Set.of("table_info", "table_xinfo", "index_list", "index_info", "index_xinfo", "foreign_key_list");

    /** The further pragmas that only read: with an argument, and without one. Their results can differ. */
    private static final Set<String> CHECKS =
            Set.of("integrity_check", "quick_check", "foreign_key_check", "table_list");

    private static final Set<String> FACTS = Set.of(
            "page_count",
            "page_size",
            "freelist_count",
            "schema_version",
            "application_id",
            "encoding",
            "journal_mode",
            "database_list",
            "compile_options");

    private static final Set<String> OF_TRANSACTION =
            Set.of("BEGIN", "COMMIT", "END", "ATTACH", "DETACH", "VACUUM", "ANALYZE");

    /** After these words, a definition names an object. */
    private static final Set<String> BEFORE_NAME =
            Set.of("table", "index", "view", "trigger", "exists", "on", "to", "references", "savepoint", "release");

    private static final List<String> OF_SEARCH =
            List.of("bm25(", "highlight(", "snippet(", "fts5_get_locale(", "match(");

    private static final int MAIN = 0;
    private static final int SCHEMA_ROOT = 1;
    private static final int ROOTPAGE_COLUMN = 3;
    private static final int ON_ERROR_ROLLBACK = 1;
    private static final int FLAG_UNCHANGED = 0x01;
    private static final int FLAG_UPDATE = 0x04;
    private static final int FLAG_LAST_ROWID = 0x20;

    private final Link link;
    private final boolean isMigration;
    private final int format;
    private final Catalog catalog;

    /** The tables that do not have the highest rowid. No command can add it. */
    private final Set<Integer> haveFreeRowids = new HashSet<>();

    /** A migration may use temporary tables, because they end with it. */
    Judge(Link link, boolean isMigration, int format) throws SQLException {
        this.format = format;
        this.link = link;
        this.isMigration = isMigration;
        this.catalog = new Catalog(link);
    }

    /** Judges a statement of a query. Its connection refuses all writes, and its result may differ between members. */
    static Program ofQuery(Sql sql, Link link, int format) throws SQLException {
        if (sql.at(0).is("PRAGMA")
                && (CHECKS.contains(sql.pragma()) || (FACTS.contains(sql.pragma()) && !sql.hasArgument()))) {
            return new Program();
        }
        checkVerb(sql);
        Builtins.checkArguments(sql, format);
        if (List.of("SELECT", "WITH", "VALUES").contains(sql.verb())) {
            Builtins.checkCalls(sql, link, format);
        }
        if (sql.verb().equals("EXPLAIN") && (sql.at(1).is("PRAGMA") || sql.at(3).is("PRAGMA"))) {
            throw new SQLException("EXPLAIN PRAGMA is not allowed: it can change the connection");
        }
        return new Program();
    }

    private static void checkVerb(Sql sql) throws SQLException {
        String verb = sql.verb();
        // The driver executes BACKUP and RESTORE itself.
        if (OF_TRANSACTION.contains(verb)
                || verb.startsWith("BACKUP")
                || verb.startsWith("RESTORE")
                || (verb.equals("ROLLBACK") && sql.tokens().stream().noneMatch(token -> token.is("TO")))) {
            throw new SQLException(verb + " is not allowed: keel-sqlite manages the transaction and the file."
                    + " To roll a command back, throw an exception");
        }
        if (verb.equals("PRAGMA")
                && !OF_SCHEMA.contains(sql.pragma())
                && (sql.hasArgument() || !sql.pragma().equals("user_version"))) {
            throw new SQLException("PRAGMA " + sql.pragma() + " is not allowed: keel-sqlite manages the connection");
        }
    }

    /** Judges a statement of a command or a migration. */
    Program of(Sql sql) throws SQLException {
        Program program = new Program();
        if (sql.at(0).is("PRAGMA") && sql.pragma().equals("defer_foreign_keys") && sql.switchesOn()) {
            parse(sql);
            program.effects.addAll(List.of(Effect.DEFERS_KEYS, Effect.DEFERS_ALL_KEYS));
            return program;
        }
        if (sql.at(0).is("PRAGMA") && sql.pragma().equals("foreign_keys") && (sql.switchesOn() || !sql.hasArgument())) {
            return program;
        }
        checkVerb(sql);
        Builtins.checkArguments(sql, format);
        // After EXPLAIN, this syntax error would be valid SQL, and could be a PRAGMA.
        if (sql.at(0).is("QUERY")) {
            parse(sql);
        }
        switch (sql.verb()) {
            case "EXPLAIN" -> throw differs("EXPLAIN");
            case "PRAGMA", "REINDEX" -> {}
            case "SAVEPOINT", "RELEASE", "ROLLBACK" -> {
                checkNames(sql);

                program.add(Effect.ROLLS_BACK, sql.at(0).is("ROLLBACK"));
            }
            case "CREATE", "ALTER", "DROP" -> {
                checkNames(sql);
                checkDefinition(sql);
                program.effects.addAll(List.of(Effect.CHANGES_SCHEMA, Effect.ASSIGNS_ROWID, Effect.SETS_LAST_ROWID));
                new Reading(sql, program).run();
                // ADD COLUMN runs a second program, which computes CHECK constraints and generated columns.
                if (sql.at(0).is("ALTER")) {
                    program.pureCalls.addAll(LocalFunctions.OF_DATES);
                }
            }
            default -> new Reading(sql, program).run();
        }
        return program;
    }

    private void parse(Sql sql) throws SQLException {
        if (Rule.PARSED_STATEMENTS.holdsIn(format)) {
            sql.parse(link, format);
        }
    }

    private void checkNames(Sql sql) throws SQLException {
        for (int i = 1; i < sql.tokens().size(); i++) {
            boolean isOfObject = BEFORE_NAME.contains(
                    sql.at(sql.at(i - 1).is(".") ? i - 3 : i - 1).name());
            if (isOfObject || (sql.at(1).is("VIRTUAL") && sql.at(i - 1).is("="))) {
                String name = sql.at(i).name();
                checkReserved(name);
                Optional<Catalog.Table> table = catalog.named(name);
                if (table.isPresent()) {
                    checkUse(table.get(), true);
                }
            }
        }
    }

    static void checkReserved(String name) throws SQLException {
        if (name.toLowerCase(Locale.ROOT).startsWith("keel_")) {
            throw new SQLException(name + " is not allowed: names that begin with keel_ are reserved for keel-sqlite");
        }
    }

    private void checkDefinition(Sql sql) throws SQLException {
        if (sql.find("CONFLICT", "ROLLBACK") >= 0
                || IntStream.range(0, sql.tokens().size())
                        .anyMatch(i -> sql.at(i).is("RAISE") && sql.at(i + 2).is("ROLLBACK"))) {
            throw rollsBack();
        }
        // No program shows what a virtual table reads.
        for (int i = 0; sql.at(1).is("VIRTUAL") && i < sql.tokens().size(); i++) {
            if ((sql.at(i).is("USING") || sql.at(i).is("="))
                    && sql.at(i + 1).name().matches("dbstat|(pragma|sqlite)_.*")) {
                throw differs(sql.at(i + 1).name());
            }
            if (sql.at(i).is("USING")
                    && unlistedModules().contains(sql.at(i + 1).name())) {
                throw differs(sql.at(i + 1).name());
            }
        }
    }

    /* SQLite lists each pragma that has been used as a table. */
    private List<String> unlistedModules() throws SQLException {
        return link.texts("PRAGMA module_list").stream()
                .map(module -> module.toLowerCase(Locale.ROOT))
                .filter(name -> !Builtins.isListedModule(name) && !OF_SCHEMA.contains(name.replace("pragma_", "")))
                .sorted()
                .toList();
    }

    private static void checkUse(Catalog.Table table, boolean writes) throws SQLException {
        if (table.kind() == Catalog.Kind.OWN) {
            checkReserved(table.name());
        } else if (table.kind() == Catalog.Kind.SHADOW_INDEX || (writes && table.isShadow())) {
            throw new SQLException(
                    table.name() + " is not allowed: use the virtual table " + table.owner() + ", which manages it");
        }
    }

    private static SQLException differs(String what) {
        return new SQLException(what + " would differ between the members: use it only in a query");
    }

    private static SQLException rollsBack() {
        return new SQLException("ROLLBACK is not allowed: it would undo other commands too. Use ABORT");
    }

    /** One pass over the program of a statement. */
    private final class Reading {
        private final Sql sql;
        private final Program program;
        private final boolean isDefinition;

        /** Whether the program reads tables for the user, and not to change the schema. */
        private final boolean readsForUser;

        /** The root page of each open cursor. */
        private final Map<Integer, Integer> cursors = new HashMap<>();

        private final Set<Integer> getNewRowids = new TreeSet<>();
        private final Set<String> virtualTables = new HashSet<>();

        /** The address of the table of each virtual cursor, and the "address column" that was read into each register. */
        private final Map<Integer, String> virtualCursors = new HashMap<>();

        private final Map<Integer, String> virtualColumns = new HashMap<>();

        private final LocaleValues locales = new LocaleValues();

        /** How the program names the trigger that is being read. */
        private String trigger = "";

        Reading(Sql sql, Program program) {
            this.sql = sql;
            this.program = program;
            this.isDefinition = program.has(Effect.CHANGES_SCHEMA);
            this.readsForUser =
                    !isDefinition || (sql.at(0).is("CREATE") && !sql.at(1).is("VIRTUAL"));
        }

        void run() throws SQLException {
            try (PreparedStatement explain = link.connection.prepareStatement("EXPLAIN " + sql.text())) {
                for (ResultSet step = explain.executeQuery(); step.next(); ) {
                    read(step);
                }
            }
            locales.end();

            program.add(
                    Effect.GENERATES_KEY,
                    program.has(Effect.CHANGES_ROWS)
                            && !sql.at(0).is("UPDATE")
                            && !sql.at(0).is("DELETE"));
            for (int root : getNewRowids) {
                checkFreeRowids(root);
            }
            // ALTER TABLE checks its rows with a pragma.
            if (readsForUser && !virtualTables.isEmpty()) {
                checkVirtualTables();
                checkSearchCursors();
            }
        }

        private void read(ResultSet step) throws SQLException {
            String opcode = step.getString("opcode");
            if (isUnseenOptimize(opcode, step)) {
                program.effects.addAll(List.of(Effect.WRITES_VIRTUAL_TABLE, Effect.INSTRUCTS_SEARCH));
            } else if (Rule.LISTED_FUNCTIONS.holdsIn(format)) {
                Builtins.checkStep(opcode, step, link, format);
            }
            if (Rule.HIDDEN_LOCALES.holdsIn(format)) {
                locales.read(opcode, step);
            }
            switch (opcode) {
                // The program of a trigger has its own cursors.
                case "Init" -> {
                    cursors.clear();
                    trigger = String.valueOf(step.getString("p4"));
                }
                case "Transaction" -> {
                    boolean writes = step.getInt("p2") != 0;
                    program.add(Effect.CHANGES_ROWS, writes && !isDefinition);
                    if (step.getInt("p1") != MAIN && readsForUser && !isMigration) {
                        throw new SQLException("a temporary table is not allowed: no restart or snapshot would keep it."
                                + " Use WITH, or an ordinary table");
                    }
                }
                case "OpenRead", "ReopenIdx" -> open(step, readsForUser, false);
                case "OpenWrite" -> open(step, !isDefinition, true);
                case "Clear" -> use(isDefinition || step.getInt("p2") != MAIN ? -1 : step.getInt("p1"), true);
                case "Column" -> {
                    if (rootOf(step) == SCHEMA_ROOT && step.getInt("p2") == ROOTPAGE_COLUMN) {
                        throw differs("the column rootpage of sqlite_schema");
                    }
                }
                case "NewRowid" -> getNewRowids.add(rootOf(step));
                case "Insert" -> {
                    int flags = step.getInt("p5");
                    program.add(Effect.SETS_LAST_ROWID, (flags & FLAG_LAST_ROWID) != 0);
                    program.add(Effect.ASSIGNS_ROWID, rootOf(step) > 0 && (flags & FLAG_UPDATE) == 0);
                }
                case "Delete" -> program.add(Effect.DELETES_ROWS, rootOf(step) > 0);
                case "SetCookie" -> program.add(Effect.NEEDS_RELOAD, true);
                case "MustBeInt" -> program.add(Effect.ASSIGNS_ROWID, true);
                case "MemMax" -> program.add(Effect.USES_AUTOINCREMENT, true);
                case "FkCounter" -> program.add(Effect.DEFERS_KEYS, step.getInt("p1") != 0);
                case "VCreate" -> program.add(Effect.CREATES_VIRTUAL_TABLE, true);
                case "VOpen" -> {
                    virtualTables.add(step.getString("p4"));
                    virtualCursors.put(step.getInt("p1"), step.getString("p4"));
                }
                case "VColumn" -> {
                    if ((step.getInt("p5") & FLAG_UNCHANGED) == 0) {
                        virtualColumns.put(
                                step.getInt("p3"), virtualCursors.get(step.getInt("p1")) + " " + step.getInt("p2"));
                    }
                }
                case "VUpdate" -> {
                    program.effects.addAll(
                            List.of(Effect.WRITES_VIRTUAL_TABLE, Effect.ASSIGNS_ROWID, Effect.SETS_LAST_ROWID));
                    noteInstructions(sql);
                    for (String text :
                            link.texts("SELECT sql FROM sqlite_schema WHERE '-- TRIGGER ' || name = ?", trigger)) {
                        noteInstructions(Sql.first(text));
                    }
                    checkOnError(step.getInt("p5"));
                }
                case "Halt", "HaltIfNull" -> checkOnError(step.getInt("p2"));
                case "Function" -> {
                    String call = step.getString("p4");
                    note(call, program.otherCalls);
                    if (OF_SEARCH.stream().anyMatch(call::startsWith)) {
                        virtualColumns.remove(step.getInt("p2") + (call.startsWith("match(") ? 1 : 0));
                    }
                }
                case "PureFunc" -> note(step.getString("p4"), program.pureCalls);
                default -> {}
            }
        }

        /* Only the result of that function can differ, and a migration drops the rows of a SELECT. */
        private boolean isUnseenOptimize(String opcode, ResultSet step) throws SQLException {
            return Rule.SAFE_FUNCTIONS.holdsIn(format)
                    && isMigration
                    && sql.at(0).is("SELECT")
                    && opcode.equals("Function")
                    && step.getString("p4").startsWith("optimize(");
        }

        /*
         * A search index takes instructions through the column with its own name, and FTS5 its options through rank. Both
         * keep their options even after a rollback, and FTS3 can create a table for them.
         */
        private void noteInstructions(Sql text) {
            List<String> columns = IntStream.range(0, text.tokens().size())
                    .filter(i -> text.at(i - 1).is("(") || text.at(i - 1).is(","))
                    .filter(i -> text.at(i + 1).is(")") || text.at(i + 1).is(","))
                    .mapToObj(i -> text.at(i).name())
                    .toList();
            for (String column : columns) {
                boolean instructs = catalog.named(column + "_segdir").isPresent();
                program.add(Effect.INSTRUCTS_SEARCH, instructs);
                program.add(
                        Effect.NEEDS_RELOAD,
                        instructs || (catalog.named(column + "_config").isPresent() && columns.contains("rank")));
            }
        }

        private void note(String call, Set<String> calls) throws SQLException {
            if (call.startsWith("fts3_tokenizer(") || call.startsWith("fts5_source_id(")) {
                throw differs(call);
            }
            LocalFunctions.OF_DATES.stream()
                    .filter(name -> call.startsWith(name + "("))
                    .forEach(calls::add);
        }

        private void checkOnError(int action) throws SQLException {
            if (action == ON_ERROR_ROLLBACK) {
                throw rollsBack();
            }
        }

        private int rootOf(ResultSet step) throws SQLException {
            return cursors.getOrDefault(step.getInt("p1"), -1);
        }

        private void open(ResultSet step, boolean isForUser, boolean writes) throws SQLException {
            int root = isForUser && step.getInt("p3") == MAIN ? step.getInt("p2") : -1;
            cursors.put(step.getInt("p1"), root);
            use(root, writes);
        }

        private void use(int root, boolean writes) throws SQLException {
            Optional<Catalog.Table> table = catalog.at(root);
            if (table.isPresent()) {
                checkUse(table.get(), writes);
                if (writes) {
                    program.writtenTables.add(table.get().name());
                    program.add(Effect.NEEDS_RELOAD, table.get().name().startsWith("sqlite_stat"));
                }
            }
        }

        /* Such a row can come from a migration before the gate, or from an imported file. */
        private void checkFreeRowids(int root) throws SQLException {
            if (haveFreeRowids.contains(root) || catalog.at(root).isEmpty()) {
                return;
            }
            String table = catalog.at(root).orElseThrow().name();
            Optional<String> rowid = Catalog.rowidOf(table, link);
            if (rowid.isPresent()
                    && !link.texts("SELECT 1 FROM main." + Sql.quoted(table) + " WHERE " + rowid.get() + " = "
                                    + Long.MAX_VALUE)
                            .isEmpty()) {
                throw new SQLException("SQLite would draw random rowids, because " + table + " has the rowid "
                        + Long.MAX_VALUE + ": change that row");
            }
            haveFreeRowids.add(root);
        }

        /* The column with the name of an FTS5 table counts the cursors of a connection. Only its functions may get it. */
        private void checkSearchCursors() throws SQLException {
            for (Catalog.Table table : catalog.tables()) {
                if (table.isShadow() && table.name().endsWith("_idx") && !virtualColumns.isEmpty()) {
                    String name = Sql.quoted(table.owner());
                    String column = link.rows("EXPLAIN SELECT " + name + " FROM main." + name).stream()
                            .filter(step -> step.get(1).matches("VOpen|VColumn"))
                            .map(step -> step.get(step.get(1).equals("VOpen") ? 5 : 3))
                            .collect(Collectors.joining(" "));
                    if (virtualColumns.containsValue(column)) {
                        throw differs("the hidden column " + table.owner());
                    }
                }
            }
        }

        /* A program names a virtual table only by its address. */
        private void checkVirtualTables() throws SQLException {
            for (String name : unlistedModules()) {
                if (!link.texts("SELECT 1 FROM pragma_table_xinfo(?)", name).isEmpty()
                        && link.rows("EXPLAIN SELECT 1 FROM " + Sql.quoted(name)).stream()
                                .anyMatch(step -> virtualTables.contains(step.get(5)))) {
                    throw differs(name);
                }
            }
        }
    }
}
