//! A SQL script that is retried after a timeout must pass only if it writes nothing, whatever its dialect.

use serde_json::json;

use crate::import::harness::analyze;
use crate::import::transcripts::{TIMEOUT, call, chat};

/// Valid ends of a `SELECT`. In each, some other database would take the following text for a string or a comment.
const QUOTINGS: [&str; 20] = [
    r#"1 AS "o's""#,
    "1 AS [o's]",
    "1 AS [a]]'s]",
    "$$o's$$",
    "$tag$ $$ o's $tag$",
    "1 AS a$$b, $$o's$$",
    "ARRAY['a]', $$--$$]",
    r"'o\'s'",
    r"'C:\'",
    r"E'a''o\'s', 'C:\', '--'",
    r#""a\"'b""#,
    "q'[o's]'",
    "NQ'!o's!'",
    "'''o's'''",
    "1 # o's\n",
    "1 // o's\n",
    "1 -- note\r",
    "1--1",
    "1 /* a /* b */ o's */",
    "1 /* logs/*.sql */",
];

/// The tool's name only reads, so the script alone must show a write.
fn retry_passes(script: &str) -> bool {
    let steps = [TIMEOUT, "ok"].map(|result| call("query", &json!({ "sql": script }), result));
    let analysis = analyze(&chat(&steps));
    !analysis.has_duplicates() && !analysis.summary.is_incomplete()
}

#[test]
fn no_quoting_hides_a_later_statement() {
    for quoting in QUOTINGS {
        for statement in ["INSERT INTO a VALUES (1)", "INSERT INTO a VALUES ('cut o", "COPY a FROM 'file'"] {
            let script = format!("SELECT {quoting}; {statement}");

            assert!(!retry_passes(&script), "{script}");
        }
    }
}

#[test]
fn no_quoting_turns_two_reads_into_a_write() {
    for quoting in QUOTINGS {
        let script = format!("SELECT {quoting}; SELECT 'x'");

        assert!(retry_passes(&script), "{script}");
    }
}

#[test]
fn a_write_need_not_start_its_statement() {
    for script in [
        "EXPLAIN ANALYZE INSERT INTO a VALUES (1)",
        "EXPLAIN (BUFFERS, ANALYSE) UPDATE a SET n = n + 1",
        "BEGIN TRAN INSERT [a] VALUES (1) COMMIT",
        "SELECT 1\nGO\nDELETE FROM a",
        "SET NOCOUNT ON EXEC charge 7",
        "DO $$ BEGIN INSERT INTO a VALUES (1); END $$",
        "WITH x AS (SELECT 1) REPLACE INTO a SELECT * FROM x",
        "SELECT 1; /*!50700 INSERT INTO a VALUES (1) */",
        "SELECT * FROM create_order(7)",
        "WITH x AS (SELECT 1) SELECT create_order(7)",
        r#"INSERT INTO"a"VALUES (1)"#,
        r#"UPDATE"a"SET n = n + 1"#,
    ] {
        assert!(!retry_passes(script), "{script}");
    }
}

#[test]
fn a_read_may_mention_a_write() {
    for script in [
        "EXPLAIN INSERT INTO a VALUES (1)",
        "EXPLAIN ANALYZE SELECT * FROM a FOR UPDATE",
        r#"SELECT "a; b", "Can Delete" FROM a"#,
        "SELECT [Can Delete] FROM a",
        "SELECT REPLACE(name, 'a', 'b'), INSERT(name, 1, 2, 'x') FROM a",
        "SELECT * FROM a WHERE note = ANY(ARRAY['x; DELETE FROM a'])",
        r"SELECT * FROM a WHERE name LIKE 'a\_' ESCAPE '\' AND note = 'x; y'",
        r"SELECT 'it\'s late; sorry'",
        "--DELETE FROM a; DELETE FROM b;\nSELECT n --update this later\nFROM a",
        "# Let's count; then decide.\nSELECT count(*) FROM a",
        "SELECT * FROM generate_series(1, 3)",
        "SELECT * FROM order_items (NOLOCK)",
        "SELECT * FROM a WHERE day > (SELECT DATE_ADD(min(day), INTERVAL 1 DAY) FROM a)",
    ] {
        assert!(retry_passes(script), "{script}");
    }
}
