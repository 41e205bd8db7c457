package dev.keelraft.sqlite;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** One statement, cut into tokens as SQLite does. */
record Sql(String text, List<Sql.Token> tokens) {
    /**
     * A word, a quoted name or text, a parameter, or a single other character.
     *
     * @param text as it is written, with any quotes
     * @param offset where it begins in the statement
     */
    record Token(String text, int offset) {
        private static final Token NONE = new Token(" ", 0);

        /** Returns whether this is a keyword or a character, without quotes. */
        boolean is(String word) {
            return text.equalsIgnoreCase(word);
        }

        /** Returns the name that this token can stand for, in lower case. SQLite takes even a text for a name. */
        String name() {
            String quote = text.substring(0, 1);
            boolean isQuoted = text.length() > 1 && "'\"`[".contains(quote);
            return (isQuoted ? text.substring(1, text.length() - 1).replace(quote + quote, quote) : text)
                    .toLowerCase(Locale.ROOT);
        }
    }

    /** Returns a token; outside of the statement, one that matches nothing. */
    Token at(int position) {
        return position >= 0 && position < tokens.size() ? tokens.get(position) : Token.NONE;
    }

    /** Returns the first token in upper case. */
    String verb() {
        return at(0).text.toUpperCase(Locale.ROOT);
    }

    /** Returns the position of the first two successive tokens with these texts, or -1. */
    int find(String first, String second) {
        return IntStream.range(0, tokens.size())
                .filter(i -> at(i).is(first) && at(i + 1).is(second))
                .findFirst()
                .orElse(-1);
    }

    /** Returns the position of the parenthesis that closes the one at a position. */
    int closing(int opening) {
        int position = opening;
        for (int depth = 1; depth > 0 && position < tokens.size() - 1; ) {
            Token next = at(++position);
            depth += next.is("(") ? 1 : next.is(")") ? -1 : 0;
        }
        return position;
    }

    /** Returns the part from one token to another, with both. */
    Sql part(int first, int last) throws SQLException {
        return first(
                text.substring(at(first).offset, at(last).offset + at(last).text.length()));
    }

    /** Returns whether a PRAGMA sets a flag to true. */
    boolean switchesOn() {
        return tokens.stream().anyMatch(token -> token.name().matches("on|true|yes|1"));
    }

    /** Returns the name in a PRAGMA. */
    String pragma() {
        return at(at(2).is(".") ? 3 : 1).name();
    }

    /** Returns whether a PRAGMA has an argument. */
    boolean hasArgument() {
        return tokens.size() > (at(2).is(".") ? 4 : 2);
    }

    /** Lets SQLite parse a statement that it will not execute. A PRAGMA acts when it is parsed, so it loses its name. */
    void parse(Link link, int format) throws SQLException {
        Token name = at(at(2).is(".") ? 3 : 1);
        String harmless = at(0).is("PRAGMA")
                ? text.substring(0, name.offset) + " keel_nothing " + text.substring(name.offset + name.text.length())
                : text;
        if (!Rule.HARMLESS_MISTAKES.holdsIn(format) || mayHideStatement()) {
            link.connection.prepareStatement(harmless).close();
        }
        if (at(0).is("VACUUM") && tokens.stream().anyMatch(token -> token.is("INTO"))) {
            throw new SQLException("VACUUM INTO is not allowed: keel-sqlite manages the files. Take a backup instead");
        }
        if ((sets("foreign_keys") || sets("defer_foreign_keys"))
                && !at(tokens.indexOf(name) + 2).name().matches("on|true|yes|1|off|false|no|0")) {
            throw new SQLException("this value of PRAGMA " + pragma() + " is not allowed: write ON or OFF");
        }
    }

    /* A missing semicolon hides the next statement, and a missing quote hides semicolons. */
    private boolean mayHideStatement() {
        String verbs = "(?i)ALTER|CREATE|DELETE|DROP|INSERT|PRAGMA|REINDEX|RELEASE|REPLACE|ROLLBACK|SAVEPOINT|UPDATE";
        return at(0).is("QUERY")
                || tokens.stream().skip(1).anyMatch(token -> token.text.matches(verbs) || token.text.contains(";"));
    }

    /** Hashes the statement without its comments and spaces. */
    void addTo(Hash hash) {
        hash.add(tokens.size());
        tokens.forEach(token -> hash.add(token.text));
    }

    static String quoted(String name) {
        return '"' + name.replace("\"", "\"\"") + '"';
    }

    /** Returns the first statement of a text. The driver ignores the others, except in {@code executeUpdate}. */
    static Sql first(String text) throws SQLException {
        Sql first = new Reader(text).next();
        if (first.tokens.isEmpty()) {
            throw new SQLException("the SQL has no statement");
        }
        return first;
    }

    /** Returns the statements of a text, which are read one at a time. */
    static Iterable<Sql> all(String text) {
        return () -> {
            Reader reader = new Reader(text);
            return Stream.generate(reader::next)
                    .takeWhile(sql -> !sql.tokens.isEmpty())
                    .iterator();
        };
    }

    private static final class Reader {
        private final String text;
        private int position;

        Reader(String whole) {
            int end = whole.indexOf('\0');
            text = end < 0 ? whole : whole.substring(0, end);
        }

        /** Returns a statement without tokens at the end. */
        Sql next() {
            List<Token> tokens = new ArrayList<>();
            int begin = position;
            while (skipSpace()) {
                int from = position;
                position = endOfToken();
                if (text.charAt(from) != ';' || isInsideTrigger(new Sql("", tokens))) {
                    begin = tokens.isEmpty() ? from : begin;
                    tokens.add(new Token(text.substring(from, position), from - begin));
                } else if (!tokens.isEmpty()) {
                    break;
                }
            }
            return new Sql(text.substring(begin, position), tokens);
        }

        private static boolean isInsideTrigger(Sql sql) {
            int count = sql.tokens.size();
            return sql.at(0).is("CREATE")
                    && sql.at(sql.at(1).is("TEMP") || sql.at(1).is("TEMPORARY") ? 2 : 1)
                            .is("TRIGGER")
                    && !(sql.at(count - 2).is(";") && sql.at(count - 1).is("END"));
        }

        /** Returns whether a token follows. */
        private boolean skipSpace() {
            while (position < text.length()) {
                if (text.startsWith("--", position)) {
                    position = after("\n", position);
                } else if (text.startsWith("/*", position)) {
                    position = after("*/", position + 2);
                } else if (" \t\n\013\f\r\uFEFF".indexOf(text.charAt(position)) >= 0) {
                    position++;
                } else {
                    return true;
                }
            }
            return false;
        }

        private int endOfToken() {
            char first = text.charAt(position);
            int end = position + 1;
            switch (first) {
                case '[' -> end = after("]", end);
                case '\'', '"', '`' -> {
                    String quote = String.valueOf(first);
                    end = after(quote, end);
                    while (text.startsWith(quote, end)) {
                        end = after(quote, end + 1);
                    }
                }
                case '$', '@', ':', '#' -> {
                    // The name of a parameter can end with anything in parentheses.
                    end = afterWord(end);
                    end = text.startsWith("(", end) ? after(")", end) : end;
                }
                default -> end = Math.max(end, afterWord(position));
            }
            return end;
        }

        private int afterWord(int from) {
            int end = from;
            while (end < text.length() && isOfWord(text.charAt(end))) {
                end++;
            }
            return end;
        }

        private static boolean isOfWord(char letter) {
            return letter > 0x7f || letter == '_' || letter == '$' || Character.isLetterOrDigit(letter);
        }

        private int after(String end, int from) {
            int found = text.indexOf(end, from);
            return found < 0 ? text.length() : found + end.length();
        }
    }

    boolean changesRows() {
        return List.of("INSERT", "REPLACE", "UPDATE", "DELETE", "WITH").contains(verb());
    }

    boolean sets(String name) {
        return at(0).is("PRAGMA") && pragma().equals(name) && hasArgument();
    }

    Optional<String> droppedTable() {
        return at(0).is("DROP") && at(1).is("TABLE")
                ? Optional.of(at(tokens().size() - 1).name())
                : Optional.empty();
    }
}
