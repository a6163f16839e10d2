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
fn a_batch_needs_no_semicolon_before_a_write() {
    let harmless = [
        "SELECT 1",
        "CREATE TABLE #t (n int)",
        "DROP VIEW v",
        "CREATE VIEW v AS SELECT 1\nGO\n",
        "ALTER TABLE t ADD n int",
        "SET NOCOUNT ON",
        "DECLARE @n int",
        "USE shop",
        "WAITFOR DELAY '0:01'",
    ];
    let writes = [
        "INSERT INTO a VALUES (1)",
        "INSERT a WITH (TABLOCK) VALUES (1)",
        "INSERT a OUTPUT inserted.n DEFAULT VALUES",
        "BULK INSERT a FROM 'file'",
        "UPDATE TOP (1) a SET n += 1",
        "UPDATE rows SET n = n + 1",
        "DELETE a",
        "DELETE a WITH (ROWLOCK) WHERE n = 1",
        "MERGE a USING b ON a.n = b.n WHEN MATCHED THEN DELETE",
        "EXEC @status = settle 7",
    ];

    for first in harmless {
        for write in writes {
            let script = format!("{first} {write}; SELECT 1");

            assert!(!retry_passes(&script), "{script}");
        }
    }
}

#[test]
fn a_function_that_is_named_like_a_write_counts_in_any_position() {
    for script in [
        "SELECT id, pay(id) FROM a",
        "SELECT apply(id) FROM a",
        "SELECT id, apply(id), n FROM a",
        "SELECT id, return(id) FROM a",
        "SELECT * FROM a CROSS APPLY pay(id)",
        "SELECT replace(create_order(1), 'a', 'b')",
        "SELECT * FROM a JOIN LATERAL shop.send_invoice(a.id) ON true",
        "SELECT 1 WHERE charge(7) > 0",
        "SET @id = create_order(1); SELECT @id",
        "WITH x AS (SELECT 1, pay(id)), y AS (SELECT 2) SELECT * FROM x",
        "SELECT 1, pay (id) AS receipt",
        "VALUES (create_order(1))",
        "(SELECT create_order(1))",
        "CREATE TEMP TABLE t AS SELECT create_order(1)",
    ] {
        assert!(!retry_passes(script), "{script}");
    }
}

/// Statements that read no table. `CALL` stands for the call of a function.
const LONE_CALLS: [&str; 17] = [
    "SELECT CALL",
    "SELECT TOP (1) CALL",
    "SELECT EXISTS (SELECT CALL)",
    "SELECT 1, coalesce(CALL, 0) * (2)",
    "SELECT * FROM CALL",
    "SELECT * FROM CALL t(n)",
    "WITH x AS (SELECT CALL) SELECT * FROM x",
    "EXPLAIN ANALYZE SELECT CALL",
    "USE shop SELECT CALL",
    "SELECT CALL FROM dual",
    "SELECT * FROM (SELECT CALL) AS t",
    "(SELECT CALL) UNION (SELECT 2)",
    "BEGIN; SELECT CALL; END",
    "SELECT 1; VALUES (CALL)",
    "SET @n = CALL; SELECT @n",
    "DECLARE @n varchar(9) = CALL; SELECT @n",
    "DECLARE c CURSOR FOR SELECT CALL; SELECT 1",
];

#[test]
fn a_statement_that_only_calls_an_unknown_function_may_write() {
    for statement in LONE_CALLS {
        for function in ["process(7)", "apply(7)", "dbo.frobnicate()", r#""createOrder"('a')"#, "search.process(7)"] {
            let script = statement.replace("CALL", function);

            assert!(!retry_passes(&script), "{script}");
        }
    }
}

#[test]
fn a_statement_that_only_calls_a_reading_function_is_safe_to_repeat() {
    for statement in LONE_CALLS {
        for function in ["now()", "pg_catalog.version()", "shop.get_order(7)"] {
            let script = statement.replace("CALL", function);

            assert!(retry_passes(&script), "{script}");
        }
    }
}

#[test]
fn a_query_of_a_table_may_use_an_unknown_function() {
    for source in [
        "a",
        "'a.csv'",
        "'a.csv' WHERE (n > 1)",
        "a (NOLOCK)",
        "((a JOIN b ON (a.n = b.n)))",
        "(SELECT n FROM a) t",
        "unnest(x) JOIN a ON true",
    ] {
        let script = format!("SELECT median(n) FROM {source}");

        assert!(retry_passes(&script), "{script}");
    }
}

#[test]
fn maintenance_is_safe_to_repeat() {
    for script in ["VACUUM", "VACUUM (VERBOSE, ANALYZE) a", "ANALYZE a; SELECT 1", "REINDEX TABLE a"] {
        assert!(retry_passes(script), "{script}");
    }
}

#[test]
fn an_analysis_that_runs_a_statement_may_write() {
    for script in ["ANALYZE UPDATE a SET n = n + 1", "ANALYZE FORMAT=JSON DELETE FROM a", "ANALYZE SELECT 1, pay(7)"] {
        assert!(!retry_passes(script), "{script}");
    }
}

#[test]
fn an_unknown_statement_may_write() {
    for script in ["COPY a FROM 'file'", "LOAD DATA INFILE 'file' INTO TABLE a", "BEGIN frobnicate(7); COMMIT"] {
        assert!(!retry_passes(script), "{script}");
    }
}

#[test]
fn a_description_a_setting_or_a_definition_is_safe_to_repeat() {
    for script in [
        "DESCRIBE a",
        "PRAGMA table_info(a)",
        "USE shop; SELECT 1",
        "BEGIN READ ONLY; SELECT 1; END",
        "(SELECT 1) UNION (SELECT 2)",
        "CREATE TABLE order_items (n int REFERENCES post (id) ON UPDATE CASCADE ON DELETE SET NULL)",
        "CREATE TEMP TABLE t (n int) ON COMMIT DELETE ROWS",
        "CREATE OR REPLACE FUNCTION pay() RETURNS void AS $$ INSERT INTO a VALUES (1) $$ LANGUAGE sql",
    ] {
        assert!(retry_passes(script), "{script}");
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
        "SELECT exec, call, count(*), merge FROM a JOIN b USING (n)",
        "SELECT n, json_set(data, '$.n', 1), make_time(1, 2, 3) FROM a",
        r#"SELECT sum(n) AS "Total refund (USD)" FROM a"#,
        "WITH order_ids(id) AS (SELECT 1) SELECT * FROM order_ids CROSS APPLY (SELECT 2) AS post(n)",
        "SELECT refund * (1 + n), sum(order_total) / (2), email || (n) FROM a WHERE order_id > (SELECT 2)",
        "WITH x AS (SELECT 1), order_totals(id, n) AS (SELECT 1, 2) SELECT 1",
        "SELECT * FROM generate_series(1, 3)",
        "SELECT * FROM order_items (NOLOCK)",
        "SELECT * FROM a WHERE day > (SELECT DATE_ADD(min(day), INTERVAL 1 DAY) FROM a)",
    ] {
        assert!(retry_passes(script), "{script}");
    }
}
