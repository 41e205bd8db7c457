package dev.keelraft.sqlite;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.keelraft.testsupport.LongRun;
import dev.keelraft.testsupport.Sampled;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.RandomDistribution;
import net.jqwik.api.Tuple;
import net.jqwik.api.statistics.Statistics;
import net.jqwik.api.statistics.StatisticsReport;
import org.junit.jupiter.api.Test;

/** The drawn SQL does on each member what it does in plain SQLite, or is refused. None of it stops a member. */
class SameAsPlainTest {
    /** Additions are quick steps, so they use up the budget in less time than more rows would. */
    private static final String RUNAWAY = "WITH n(i) AS (SELECT 1 UNION ALL SELECT i" + " + 0".repeat(100)
            + " FROM n) INSERT INTO first SELECT max(i) FROM n";

    /** A grammar. Each rule has one choice for each line, and {name} stands for a choice of another rule. */
    private static final Map<String, String> RULES = Map.ofEntries(
            Map.entry("table", "p\nc\n\"odd; \"\"one\"\n[random]\n`p`\nmain.'c'"),
            Map.entry("bare", "p\nc\nrandom"),
            Map.entry("column", "a\nb\nrollback"),
            Map.entry("n", "1\n2\n3\n4"),
            Map.entry("value", """
                    {n}
                    {n}
                    NULL
                    0.1 + 0.{n}
                    'w{n} all; --'
                    x'ff0{n}'
                    '2020-0{n}-30 01:02:03'
                    json_object('k', {n})
                    CURRENT_TIMESTAMP
                    unixepoch()
                    date('now', '+{n} months', 'weekday {n}')
                    strftime('%f %j', 'now')
                    julianday('now') - julianday({n}, 'unixepoch')
                    timediff('now', '2020-01-0{n}')"""),
            Map.entry("type", """
                    TEXT
                    INTEGER
                    UNIQUE
                    TEXT COLLATE NOCASE UNIQUE ON CONFLICT REPLACE
                    DEFAULT CURRENT_TIMESTAMP
                    NOT NULL DEFAULT ({value})
                    CHECK (a IS NOT {n})"""),
            Map.entry("key", """
                    INTEGER
                    REFERENCES p
                    REFERENCES p ON DELETE CASCADE ON UPDATE CASCADE
                    REFERENCES c ON DELETE SET NULL
                    REFERENCES p ON DELETE RESTRICT
                    REFERENCES p DEFERRABLE INITIALLY DEFERRED"""),
            Map.entry("shape", """
                    (id INTEGER PRIMARY KEY, a {type}, b {key}, rollback {type})
                    (id INTEGER PRIMARY KEY AUTOINCREMENT, a {type}, b {key}, rollback, g AS (date(a)) STORED)
                    (id DEFAULT {n}, a {type}, b {key}, rollback, g AS (hex(a)), PRIMARY KEY (id DESC)) WITHOUT ROWID"""),
            Map.entry(
                    "search",
                    "fts5(a)\nfts5(a, content=p, content_rowid=id)\nfts5(a, content='', contentless_delete=1)\nfts4(a)"),
            Map.entry("first", """
                    CREATE TABLE p {shape}; CREATE TABLE c {shape}; CREATE TABLE 'odd; "one' {shape}; CREATE TABLE random {shape}; \
                    CREATE VIRTUAL TABLE words USING {search}; CREATE VIRTUAL TABLE boxes USING rtree(id, x, y); \
                    CREATE VIEW v1 AS SELECT {value} AS a, b FROM p"""),
            Map.entry("write", """
                    INSERT INTO {bare} (a) VALUES ({value})
                    INSERT INTO {bare} (a, b) VALUES ({value}, {n}), ({value}, NULL)
                    REPLACE INTO {bare} (id, a) VALUES ({n}, {value})
                    INSERT INTO first VALUES (changes() || last_insert_rowid())
                    INSERT OR FAIL INTO {bare} (id) VALUES ({n}), ({n})
                    UPDATE {bare} SET {column} = CASE WHEN id > {n} THEN {value} END
                    DELETE FROM {bare} WHERE id = {n}
                    INSERT INTO words (rowid, a) VALUES ({n}{n}, {value})
                    DELETE FROM words WHERE rowid < {n}{n}
                    REPLACE INTO boxes VALUES ({n}, {n}, {n})"""),
            Map.entry("change", """
                    CREATE INDEX i{n} ON {bare} ({column}, date(a))
                    CREATE UNIQUE INDEX i{n} ON {bare} ({column})
                    CREATE TRIGGER t{n} AFTER INSERT ON {bare} BEGIN {write}; {write}; END
                    CREATE TRIGGER t{n} BEFORE DELETE ON {bare} WHEN old.id = {n} BEGIN SELECT RAISE(ABORT, 'no; END'); END
                    CREATE TRIGGER t{n} AFTER DELETE ON p BEGIN INSERT INTO words (words, rowid, a) VALUES ('delete', old.id, old.a); END
                    CREATE VIEW v{n} AS SELECT {value} AS a, b FROM {bare}
                    CREATE TABLE copy{n} AS SELECT * FROM {table}
                    ALTER TABLE {table} ADD COLUMN x{n} DEFAULT {n}
                    ALTER TABLE {table} ADD COLUMN x{n} AS (a ->> 'k')
                    ALTER TABLE {table} ADD COLUMN x{n} CHECK (a IS NOT {n})
                    ALTER TABLE {table} DROP COLUMN x{n}
                    ALTER TABLE copy{n} RENAME TO copy{n}
                    DROP TABLE IF EXISTS copy{n}
                    DROP TRIGGER IF EXISTS t{n}
                    DROP VIEW IF EXISTS v{n}
                    ALTER TABLE boxes RENAME TO boxes{n}
                    CREATE VIRTUAL TABLE IF NOT EXISTS words USING {search}
                    REINDEX"""),
            Map.entry("statement", """
                    {write}
                    {write}
                    {write}
                    {change}
                    INSERT INTO {table} (a) VALUES (?) RETURNING * <- w{n}
                    INSERT INTO {table} (id, a) VALUES ({n}, {value}) ON CONFLICT DO UPDATE SET rollback = excluded.a
                    /* ; COMMIT */ SELECT * FROM {table} -- random()
                    SELECT * FROM v1
                    SELECT 1 FROM {table} AS walked
                    UPDATE sqlite_sequence SET seq = {n}{n}
                    SELECT rowid FROM words WHERE words MATCH 'all'
                    SELECT {value}, :current_time, last_insert_rowid(), changes()
                    SELECT name, value FROM pragma_table_info('p'), json_each('[{n}]')
                    DELETE FROM {table}
                    PRAGMA defer_foreign_keys = ON
                    SAVEPOINT s
                    ROLLBACK TO s"""),
            Map.entry("careless", """
                    UPDATE {table} SET a = "random"()
                    UPDATE {table} SET a = datetime('now', 'localtime')
                    SELECT CURRENT_TIMESTAMP AS stamp
                    SELECT * FROM Pragma_Page_Count
                    SELECT sum(pageno) FROM dbstat
                    SELECT * FROM sqlite_master
                    SELECT total_changes()
                    DELETE FROM 'keel_host'
                    DROP TABLE main."KEEL_facts"
                    DELETE FROM boxes_node
                    DROP TABLE words
                    DROP TABLE boxes
                    CREATE TABLE temp.p (a)
                    INSERT OR ROLLBACK INTO {table} (id) VALUES ({n})
                    INSERT OR IGNORE INTO {table} (id, a) VALUES (9223372036854775807, {n}), (NULL, {n})
                    ;END
                    RELEASE [keel_command]
                    PRAGMA recursive_triggers = ON
                    """ + RUNAWAY),
            Map.entry("migration", """
                    {change}; {write}
                    {write}; {change}; {change}
                    /* keys */ DELETE FROM {bare} WHERE id <= {n}; {write}
                    /* keys */ REPLACE INTO p (id) SELECT id FROM p
                    CREATE TEMP TABLE counted (id INTEGER PRIMARY KEY AUTOINCREMENT); DROP TABLE counted
                    ANALYZE {write}
                    CREATE TEMP TABLE kept AS SELECT a FROM {bare}; INSERT INTO first SELECT a FROM kept; DROP TABLE kept
                    DROP VIEW IF EXISTS v1; CREATE TABLE next {shape}; INSERT INTO next (id, a, b) SELECT id, a, b FROM p; \
                    DROP TABLE p; ALTER TABLE next RENAME TO p"""));

    enum Kind {
        COMMAND,
        CATCHING,
        CARELESS,
        READ,
        MIGRATION
    }

    record Step(Kind kind, List<String> sql) {}

    private static final Map<String, Arbitrary<String>> BUILT = new HashMap<>();

    private static Arbitrary<String> any(String rule) {
        if (!BUILT.containsKey(rule)) {
            BUILT.put(
                    rule,
                    Arbitraries.oneOf(requireNonNull(RULES.get(rule))
                                    .lines()
                                    .<Arbitrary<? extends String>>map(SameAsPlainTest::filled)
                                    .toList())
                            .withoutEdgeCases());
        }
        return requireNonNull(BUILT.get(rule));
    }

    private static Arbitrary<String> filled(String choice) {
        String[] parts = choice.split("[{}]", -1);
        return Combinators.combine(IntStream.range(0, parts.length)
                        .mapToObj(i -> i % 2 == 0 ? Arbitraries.just(parts[i]) : any(parts[i]))
                        .toList())
                .as(texts -> String.join("", texts));
    }

    @Provide
    Arbitrary<String> schemas() {
        return any("first");
    }

    @Provide
    Arbitrary<List<Step>> steps() {
        Arbitrary<String> anything = Arbitraries.oneOf(any("statement"), any("careless"));
        return Arbitraries.frequencyOf(
                        Tuple.of(10, step(Kind.COMMAND, any("statement"), 2)),
                        Tuple.of(4, step(Kind.CATCHING, any("statement"), 6)),
                        Tuple.of(2, step(Kind.CARELESS, anything, 2)),
                        Tuple.of(2, step(Kind.READ, anything, 1)),
                        Tuple.of(1, step(Kind.MIGRATION, any("migration"), 1)))
                .list()
                .ofMaxSize(80)
                .withSizeDistribution(RandomDistribution.uniform());
    }

    private static Arbitrary<Step> step(Kind kind, Arbitrary<String> sql, int maxStatements) {
        return sql.list().ofMinSize(1).ofMaxSize(maxStatements).map(texts -> new Step(kind, texts));
    }

    @Sampled
    @Property(tries = 200, edgeCases = EdgeCasesMode.NONE)
    @StatisticsReport(onFailureOnly = true)
    void members_do_what_plain_sqlite_does_or_refuse(
            @ForAll("schemas") String schema, @ForAll("steps") List<Step> steps, @ForAll long seed) throws Exception {
        Random dice = new Random(seed);
        try (Replicas replicas = new Replicas()) {
            replicas.migrate(schema);
            assertThat(replicas.outcomes.remove("migrated")).isOne();
            boolean wasCareless = false;
            for (Step step : steps) {
                replicas.disturb(dice);
                // An ignored INSERT can use up an AUTOINCREMENT for later commands.
                wasCareless |= step.kind == Kind.CARELESS && step.sql.toString().contains("OR IGNORE");
                switch (step.kind) {
                    case READ -> replicas.read(step.sql.get(0));
                    case MIGRATION -> replicas.migrate(step.sql.get(0));
                    case COMMAND, CATCHING, CARELESS ->
                        replicas.command(
                                step.sql, step.kind == Kind.CATCHING, wasCareless || step.kind == Kind.CARELESS);
                }
            }
            replicas.compare();
            replicas.outcomes.keySet().forEach(Statistics::collect);
        }
        Statistics.coverage(coverage -> List.of("executed", "failed", "refused", "migrated", "not migrated")
                .forEach(outcome -> coverage.check(outcome).count(count -> count > 0)));
    }

    /** Plain SQLite gives the expected results, so the statements for other engines count too. */
    @Test
    @LongRun
    void the_statements_of_sqllogictest_do_what_they_do_in_plain_sqlite() throws Exception {
        Path folder = Path.of(System.getenv().getOrDefault("KEEL_SHARED", "../../../../shared"), "field/sqllogictest");
        assumeTrue(Files.isDirectory(folder), "there is no " + folder);
        Pattern record = Pattern.compile("(?ms)^(?:statement|query) [^\\n]*\\n(.*?)(?:\\n----|\\n\\n|\\z)");
        Random dice = new Random(1);
        int executed = 0;
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.filter(path -> path.toString().endsWith(".test"))
                    .sorted()
                    .toList()) {
                try (Replicas replicas = new Replicas()) {
                    for (Matcher sql = record.matcher(Files.readString(file).replace("\r", "")); sql.find(); ) {
                        replicas.disturb(dice);
                        replicas.command(
                                List.of(sql.group(1)),
                                false,
                                sql.group(1).matches("(?is)CREATE (TEMP|VIEW temp\\.).*"));
                    }
                    replicas.compare();
                    executed += replicas.outcomes.getOrDefault("executed", 0);
                }
            }
        }
        assertThat(executed).isPositive();
    }
}
