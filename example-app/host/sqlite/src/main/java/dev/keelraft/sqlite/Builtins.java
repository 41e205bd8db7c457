package dev.keelraft.sqlite;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.sqlite.Function;
import org.sqlite.core.Codes;

/**
 * The functions and virtual tables that SQL may use. They are native code, and a crash in a command would end all
 * members, again after each restart. So whatever else a driver has is refused, in queries too.
 */
final class Builtins {
    /* This lacks each Statistic, and optimize, whose result depends on how a member has merged its index. */
    private static final String FUNCTIONS = """
            abs changes char coalesce concat concat_ws format glob hex if ifnull iif instr last_insert_rowid length like
            likelihood likely lower ltrim max min nullif octet_length printf quote replace round rtrim sign sqlite_log
            substr substring subtype trim typeof unhex unicode unistr unistr_quote unlikely upper zeroblob

            current_date current_time current_timestamp date datetime julianday strftime time timediff unixepoch
            random randomblob sqlite_compileoption_get sqlite_compileoption_used sqlite_source_id sqlite_version
            total_changes

            acos acosh asin asinh atan atan2 atanh ceil ceiling cos cosh degrees exp floor ln log log10 log2 mod pi pow
            power radians sin sinh sqrt tan tanh trunc

            avg count cume_dist dense_rank first_value group_concat lag last_value lead nth_value ntile percent_rank
            percentile percentile_cont percentile_disc rank row_number string_agg sum total

            -> ->> json json_array json_array_insert json_array_length json_error_position json_extract json_group_array
            json_group_object json_insert json_object json_patch json_pretty json_quote json_remove json_replace json_set
            json_type json_valid jsonb jsonb_array jsonb_array_insert jsonb_extract jsonb_group_array jsonb_group_object
            jsonb_insert jsonb_object jsonb_patch jsonb_remove jsonb_replace jsonb_set

            bm25 fts5_get_locale fts5_insttoken fts5_locale fts5_source_id highlight match matchinfo offsets
            rtreecheck rtreedepth rtreenode snippet

            atn2 charindex cot coth difference leftstr padc padl padr proper replicate reverse rightstr square stdev
            strfilter variance""";

    private static final String MODULES =
            "fts3 fts3tokenize fts4 fts4aux fts5 fts5vocab json_each json_tree jsonb_each jsonb_tree rtree rtree_i32";

    private static final Set<String> CALLS = Set.of("Function", "PureFunc", "AggStep");
    private static final Set<String> WITH_LENGTH = Set.of("replicate", "padl", "padr", "padc");

    /** What the driver has beyond the list. The internal functions of ALTER TABLE are in neither. */
    private static final Set<String> UNLISTED = unlisted();

    /** The median of newer drivers is SQLite's own, and stays. */
    private static final List<String> REPLACED_STATISTICS =
            Statistic.NAMES.stream().filter(UNLISTED::contains).toList();

    /*
     * The driver registers Java functions for SQLITE_UTF16, and SQLite would prefer the native ones for UTF-8. This bit
     * turns that constant into SQLITE_ANY, which replaces a function for all encodings.
     */
    private static final int ALL_ENCODINGS = 1;

    private Builtins() {}

    /** Replaces the functions of the driver that can crash. */
    static void replace(Link link) throws SQLException {
        for (String name : TextFunction.NAMES) {
            Function.create(link.connection, name, new TextFunction(link, name), 2, ALL_ENCODINGS);
        }
        for (String name : REPLACED_STATISTICS) {
            Function.create(link.connection, name, new Statistic(link, name), 1, ALL_ENCODINGS);
        }
    }

    private static Set<String> unlisted() {
        try (Link link = Link.inMemory()) {
            Set<String> names = new HashSet<>(
                    link.texts("SELECT name FROM pragma_function_list WHERE NOT (name = 'median' AND builtin)"));
            names.removeAll(Set.of(FUNCTIONS.split("\\s+")));
            return names;
        } catch (SQLException e) {
            throw new IllegalStateException("SQLite cannot list its functions: " + e.getMessage(), e);
        }
    }

    /** Returns whether commands may use the virtual tables of a module. */
    static boolean isListedModule(String name) {
        return List.of(MODULES.split(" ")).contains(name);
    }

    /** Checks all calls of a query, also those in its views. */
    static void checkCalls(Sql sql, Link link, int format) throws SQLException {
        try (PreparedStatement explain = link.connection.prepareStatement("EXPLAIN " + sql.text())) {
            for (ResultSet step = explain.executeQuery(); step.next(); ) {
                checkStep(step.getString("opcode"), step, link, format);
            }
        }
    }

    /** Checks one row of EXPLAIN. */
    static void checkStep(String opcode, ResultSet step, Link link, int format) throws SQLException {
        if (CALLS.contains(opcode)) {
            checkCall(step.getString("p4"), link, format);
        } else if (opcode.equals("VOpen") || opcode.equals("VUpdate")) {
            checkContentViews(link, format);
        }
    }

    private static void checkCall(String call, Link link, int format) throws SQLException {
        String name = call.substring(0, call.lastIndexOf('('));
        Judge.checkReserved(name);
        if (Rule.SAFE_FUNCTIONS.holdsIn(format)
                && (Statistic.NAMES.contains(name) || TextFunction.NAMES.contains(name))) {
            return;
        }
        if (UNLISTED.contains(name)) {
            throw new SQLException("the function " + name + " is not allowed: it is not known to be safe. "
                    + (name.equals("optimize")
                            ? "Use INSERT INTO t (t) VALUES ('optimize')"
                            : "Compute the value with other SQL, such as ORDER BY with LIMIT and OFFSET, or in Java"));
        }
        if (TextFunction.NAMES.contains(name)) {
            // The call can be in a view or trigger that was imported, or created under earlier rules.
            for (String text : link.texts("SELECT sql FROM sqlite_schema WHERE instr(lower(sql), ?)", name)) {
                checkArguments(Sql.first(text), format);
            }
        }
    }

    /* A search index reads its content with a statement of its own, which no program shows. */
    private static void checkContentViews(Link link, int format) throws SQLException {
        for (String text : link.texts("SELECT sql FROM sqlite_schema WHERE type = 'table' AND rootpage = 0")) {
            Sql table = Sql.first(text);
            int option = table.find("content", "=");
            for (List<String> step : option < 0
                    ? List.<List<String>>of()
                    : programOf(table.at(option + 2).name(), link)) {
                if (CALLS.contains(step.get(1))) {
                    checkCall(step.get(5), link, format);
                }
            }
        }
    }

    /** Returns no steps if there is no such table or view, or if it is invalid. */
    private static List<List<String>> programOf(String view, Link link) throws SQLException {
        try {
            return link.rows("EXPLAIN SELECT * FROM " + Sql.quoted(view));
        } catch (SQLException e) {
            if (e.getErrorCode() != Codes.SQLITE_ERROR) {
                throw e;
            }
            return List.of();
        }
    }

    /**
     * Checks the functions of the driver that leave their memory for some arguments: for a result over 4 GiB, a negative
     * length, or invalid UTF-8. Until they are replaced, those arguments must be constants.
     */
    static void checkArguments(Sql sql, int format) throws SQLException {
        if (Rule.SAFE_FUNCTIONS.holdsIn(format)) {
            return;
        }
        for (int i = 0; i < sql.tokens().size(); i++) {
            String name = sql.at(i + 1).is("(") ? sql.at(i).name() : "";
            boolean isChecked = WITH_LENGTH.contains(name)
                    || (Rule.LISTED_FUNCTIONS.holdsIn(format) && TextFunction.NAMES.contains(name));
            if (!isChecked || sql.at(i - 1).name().matches("into|table|exists|references")) {
                continue;
            }
            int end = sql.closing(i + 1);
            String last = sql.at(end - 2).is(",") ? sql.at(end - 1).text() : "";
            boolean isUnitSmall = !name.equals("replicate")
                    || (end == i + 5 && sql.at(i + 2).text().matches("'.{0,999}'"));
            if (name.equals("strfilter")) {
                if (!last.matches("'\\p{ASCII}*'")) {
                    throw new SQLException(
                            "strfilter is not allowed with a filter that is not a constant in ASCII: use replace");
                }
            } else if (!isUnitSmall || !last.matches("\\d{1,6}")) {
                throw new SQLException(name + " is not allowed with a length that is not a small constant: use "
                        + (name.equals("rightstr") ? "substr" : "printf"));
            }
        }
    }
}
