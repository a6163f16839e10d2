//! OpenTelemetry's conventions for databases, RPC and messaging.

use crate::import::harness::{analyze_with, tally, verdicts};
use crate::import::spans::{INSERT, Span, log, lost_ack, query, span, success};

/// A request that runs `statements` and fails with a 500, and a retry that inserts a row.
fn retry_after(statements: &[Span]) -> String {
    log(&[success("a1", 0).status(500).running(&[]), success("a2", 2_000)], statements)
}

fn statement(sql: &str, at: u64) -> Span {
    query(&format!("aq{at}"), "a1s", sql, at)
}

#[test]
fn a_failed_write_may_have_been_applied_unless_it_was_refused() {
    for (system, code, message, expected) in [
        ("postgresql", "08006", "An I/O error occurred while sending to the backend.", "1 possible"),
        ("postgresql", "08P01", "invalid message format", "1 possible"),
        ("postgresql", "40003", "result is ambiguous", "1 possible"),
        ("postgresql", "", "something went wrong", "1 possible"),
        ("postgresql", "", "Unknown result for insert into unique_codes", "1 possible"),
        ("postgresql", "", "protocol violation", "1 possible"),
        ("microsoft.sql_server", "40197", "", "1 possible"),
        ("azure.cosmosdb", "408", "", "1 possible"),
        ("postgresql", "23505", "", "1 once"),
        ("postgresql", "40001", "", "1 once"),
        ("postgresql", "", "Unknown result for insert into deadlock_log", "1 possible"),
        ("postgresql", "", "invalid message format", "1 possible"),
        ("mysql", "", "failed: INSERT INTO a VALUES (1) ON DUPLICATE KEY UPDATE n = 1", "1 possible"),
        ("postgresql", "", "connection refused", "1 once"),
        ("sqlite", "SQLITE_CONSTRAINT_UNIQUE", "UNIQUE constraint failed: charges.key", "1 once"),
        ("mysql", "ER_DUP_ENTRY", "", "1 once"),
        ("mysql", "1062", "", "1 once"),
        ("mysql", "1406", "Data too long for column 'sku' at row 1", "1 once"),
        ("mysql", "3819", "", "1 once"),
        ("mysql", "23000", "", "1 once"),
        ("mysql", "1205", "Lock wait timeout exceeded; try restarting transaction", "1 once"),
        ("mysql", "2013", "", "1 possible"),
        ("mysql", "4025", "", "1 possible"),
        ("mariadb", "4025", "", "1 once"),
        ("oracle.db", "25405", "", "1 possible"),
        ("oracle", "25408", "", "1 possible"),
        ("oracle.db", "1", "", "1 once"),
        ("microsoft.sql_server", "42108", "", "1 possible"),
        ("other_sql", "25402", "", "1 possible"),
        ("other_sql", "40P01", "", "1 once"),
        ("azure.cosmosdb", "429", "", "1 once"),
    ] {
        let insert = statement(INSERT, 10).with("db.system.name", system).with("db.response.status_code", code);
        let log = retry_after(&[insert.failed(message)]);

        let named = analyze_with(&log, |options| options.selection.effects = vec!["INSERT charges".parse().unwrap()]);

        assert_eq!(verdicts(&log), expected, "{code} {message}");
        assert_eq!(tally(&named), expected, "with --effect: {code} {message}");
    }
}

#[test]
fn an_attribute_that_is_named_for_a_sqlstate_is_read_as_one() {
    for (code, expected) in [("23505", "1 once"), ("40003", "1 possible")] {
        let insert = statement(INSERT, 10).with("db.system.name", "other_sql").with("pgx.sql_state", code);

        assert_eq!(verdicts(&retry_after(&[insert.failed("")])), expected, "{code}");
    }
}

#[test]
fn a_rollback_does_not_settle_a_commit_that_lost_its_connection() {
    for (error, expected) in [("connection reset", "1 possible"), ("DeadlockDetected", "1 once")] {
        let statements = [
            statement(INSERT, 10),
            statement("COMMIT", 20).with("error.type", error).failed(""),
            statement("ROLLBACK", 30),
        ];

        assert_eq!(verdicts(&retry_after(&statements)), expected, "{error}");
    }
}

#[test]
fn a_rollback_undoes_only_the_writes_to_its_own_database() {
    for attribute in ["server.address", "server.port", "db.namespace", "db.name", "net.peer.name"] {
        let on = |place, sql, at| statement(sql, at).with(attribute, place);
        let judge = |rollback| verdicts(&retry_after(&[on("1", INSERT, 10), rollback, on("1", "COMMIT", 30)]));

        assert_eq!(judge(on("2", "ROLLBACK", 20)), "1 duplicate", "{attribute}");
        assert_eq!(judge(on("1", "ROLLBACK", 20)), "1 once", "{attribute}");
        assert_eq!(judge(statement("ROLLBACK", 20)), "1 once", "without {attribute}");
    }
}

#[test]
fn a_rollback_proves_nothing_after_a_commit_that_may_be_on_the_same_connection() {
    let on = |namespace, sql, at| statement(sql, at).with("db.namespace", namespace);
    for rollback in ["ROLLBACK", "ROLLBACK TO a"] {
        let statements = [on("shop|sales", INSERT, 10), on("shop", "COMMIT", 20), on("shop|sales", rollback, 30)];

        assert_eq!(verdicts(&retry_after(&statements)), "1 possible", "{rollback}");
    }
}

#[test]
fn a_read_does_not_hide_a_later_write_of_its_batch_or_summary() {
    let attempts = [lost_ack("a1", 0).running(&[]), success("a2", 2_000)];
    for (attribute, value, expected) in [
        ("db.operation.name", "PIPELINE GET RPUSH", "1 duplicate"),
        ("db.operation.name", "BATCH SELECT INSERT", "1 duplicate"),
        ("db.operation.name", "MULTI GET ZADD", "1 possible"),
        ("db.operation.name", "PIPELINE GET HGET", "1 once"),
        ("db.query.summary", "SELECT carts INSERT orders", "1 possible"),
        ("db.query.summary", "SELECT carts orders", "1 once"),
    ] {
        let first = statement("", 10).with(attribute, value);

        assert_eq!(verdicts(&log(&attempts, &[first])), expected, "{value}");
    }
}

#[test]
fn a_rollback_to_a_savepoint_of_sql_server_keeps_the_writes_before_it() {
    for (script, expected) in [
        ([INSERT, "SAVE TRANSACTION a", "ROLLBACK TRANSACTION a", "COMMIT"], "1 duplicate"),
        ([INSERT, "SAVE TRAN [a]", "rollback tran [a];", "COMMIT"], "1 duplicate"),
        (["SAVE TRAN a", INSERT, "ROLLBACK TRAN a", "COMMIT"], "1 once"),
        (["BEGIN TRAN whole", INSERT, "SAVE TRAN a", "ROLLBACK TRAN whole"], "1 once"),
    ] {
        let attempts = [success("a1", 0).status(500).running(&script), success("a2", 2_000)];

        assert_eq!(verdicts(&log(&attempts, &[])), expected, "{script:?}");
    }
}

#[test]
fn batched_inserts_and_those_of_cosmos_db_show_that_a_key_was_ignored() {
    let attempts = [lost_ack("a1", 0), success("a2", 2_000)].map(|attempt| attempt.key("k").running(&[]));
    for (operation, expected) in [
        ("BATCH INSERT", "1 duplicate"),
        ("BATCH INSERT INTO a VALUES (1) ON CONFLICT DO UPDATE SET n = 1", "1 unknown"),
        ("BATCH INSERT OR REPLACE a", "1 unknown"),
        ("BATCH INSERT a INSERT b ON CONFLICT DO NOTHING", "1 duplicate"),
        ("BATCH UPDATE a SET n = n + 1", "1 duplicate"),
        ("MULTI RPUSH", "1 duplicate"),
        ("PIPELINE XADD", "1 duplicate"),
        ("create_item", "1 duplicate"),
        ("bulk_create_item", "1 duplicate"),
        ("PIPELINE GET", "1 unknown"),
        ("create_container", "1 unknown"),
    ] {
        let spans = [query("a3", "a1s", "", 10), query("a4", "a2s", "", 2_010)]
            .map(|span| span.with("db.operation.name", operation));

        assert_eq!(verdicts(&log(&attempts, &spans)), expected, "{operation}");
    }
}

#[test]
fn an_rpc_has_its_status_and_its_metadata_under_their_current_names() {
    let rpc = |kind, id, at, code| {
        span(kind, id, "shop.Orders/Create", at..at + 50).with("rpc.system.name", "grpc").with("rpc.status_code", code)
    };
    let retry = rpc("client", "a2", 500, "OK");
    for (code, expected) in [
        ("UNAUTHENTICATED", "1 unknown"),
        ("invalid_argument", "1 unknown"),
        ("-32601", "1 unknown"),
        ("INTERNAL", "1 possible"),
    ] {
        assert_eq!(verdicts(&log(&[], &[rpc("client", "a1", 0, code).failed(""), retry.clone()])), expected, "{code}");
    }

    let replay = rpc("server", "a4", 501, "OK").under("a2").with("rpc.response.metadata.idempotent-replayed", "true");
    let spans = [rpc("client", "a1", 0, "DEADLINE_EXCEEDED"), rpc("server", "a3", 1, "OK").under("a1"), retry, replay];
    assert_eq!(verdicts(&log(&[], &spans)), "1 once");
}

#[test]
fn the_code_of_a_refusal_proves_nothing_if_the_client_lost_the_response() {
    let rpc = |id, at, code| {
        span("client", id, "shop.Orders/Create", at..at + 50)
            .with("rpc.system.name", "grpc")
            .with("rpc.status_code", code)
    };
    for (code, message, expected) in [
        ("aborted", "", "1 possible"),
        ("10", "read ECONNRESET", "1 possible"),
        ("invalid_argument", "protocol error: incomplete envelope", "1 possible"),
        ("RESOURCE_EXHAUSTED", "received message larger than max", "1 possible"),
        ("RESOURCE_EXHAUSTED", "quota exceeded", "1 possible"),
        ("INVALID_ARGUMENT", "the timeout is larger than 60", "1 unknown"),
    ] {
        let spans = [rpc("a1", 0, code).failed(message), rpc("a2", 500, "OK")];

        assert_eq!(verdicts(&log(&[], &spans)), expected, "{code} {message}");
    }
}

#[test]
fn receiving_or_settling_a_message_is_no_write() {
    for attribute in ["messaging.operation.type", "messaging.operation"] {
        for (operation, expected) in [("send", "1 possible"), ("receive", ""), ("settle", "")] {
            let client = |id, at| span("client", id, "jobs", at..at + 50).with(attribute, operation);

            assert_eq!(verdicts(&log(&[], &[client("a1", 0).failed("timed out"), client("a2", 500)])), expected);
        }
    }
}

#[test]
fn the_type_of_an_error_can_prove_a_refusal() {
    for attribute in ["error.type", "exception.type"] {
        for (name, expected) in [
            ("psycopg.errors.UniqueViolation", "1 once"),
            ("java.sql.SQLIntegrityConstraintViolationException", "1 once"),
            ("InvalidMessageError", "1 possible"),
            ("SyntaxError", "1 possible"),
            ("no result from deadlock_log", "1 possible"),
        ] {
            let insert = statement(INSERT, 10).with(attribute, name).failed("");

            assert_eq!(verdicts(&retry_after(&[insert])), expected, "{attribute}: {name}");
        }
    }
}

#[test]
fn only_a_rollback_rules_out_a_failed_batch() {
    for (attribute, value, expected) in [
        ("db.operation.name", "BATCH INSERT", "1 possible"),
        ("db.operation.name", "orders.insertMany", "1 possible"),
        ("db.query.summary", "PIPELINE RPUSH", "1 possible"),
        ("db.operation.batch.size", "2", "1 possible"),
        ("db.query.text", "INSERT INTO a VALUES (1); INSERT INTO b VALUES (1)", "1 possible"),
        ("db.query.text", "SET NOCOUNT ON; INSERT INTO batch_jobs VALUES ('a; b');", "1 once"),
    ] {
        let batch = statement(INSERT, 10).with(attribute, value).with("db.response.status_code", "23505").failed("");
        let statements = [batch, statement("ROLLBACK", 20)];

        assert_eq!(verdicts(&retry_after(&statements[..1])), expected, "{value}");
        assert_eq!(verdicts(&retry_after(&statements)), "1 once", "rolled back: {value}");
    }
}

#[test]
fn a_rollback_may_belong_to_a_later_step_at_another_address() {
    let on = |namespace, sql, at| statement(sql, at).with("db.namespace", namespace);
    for (skipped, rollback, expected) in [
        ("BEGIN", "ROLLBACK", "1 possible"),
        ("SAVEPOINT a", "ROLLBACK TO a", "1 possible"),
        ("ROLLBACK", "ROLLBACK", "1 once"),
    ] {
        let statements = [on("shop", INSERT, 10), on("audit", skipped, 20), statement(rollback, 30)];

        assert_eq!(verdicts(&retry_after(&statements)), expected, "{skipped}");
    }
}

/// The client's span and the server's.
fn rpc_spans(id: &str, at: u64, code: &str) -> [Span; 2] {
    let client = span("client", id, "shop.Orders/Create", at..at + 50);
    let server = span("server", &format!("{id}s"), "shop.Orders/Create", at + 5..at + 45).under(id);
    [client, server].map(|span| span.with("rpc.system.name", "grpc").with("rpc.status_code", code))
}

#[test]
fn a_code_that_clients_make_up_proves_a_refusal_only_on_the_span_of_the_server() {
    for code in ["-32700", "-32600", "ABORTED", "aborted", "8", "RESOURCE_EXHAUSTED", "out_of_range"] {
        let attempts = [rpc_spans("a1", 0, code), rpc_spans("a2", 500, "OK")];

        assert_eq!(verdicts(&log(&[], &attempts.concat())), "1 once", "{code}");
        assert_eq!(verdicts(&log(&[], &attempts.map(|[client, _]| client))), "1 possible", "only the client: {code}");
    }
}

#[test]
fn an_exception_can_cast_doubt_on_the_code_of_a_refusal() {
    for (code, message, expected) in [
        ("-32601", "read ECONNRESET", "1 possible"),
        ("INVALID_ARGUMENT", "read ECONNRESET", "1 possible"),
        ("8", "trying to send message larger than max", "1 possible"),
        ("8", "received message larger than max", "1 once"),
        ("-32700", "Unexpected end of JSON input", "1 once"),
    ] {
        let refused = rpc_spans("a1", 0, code).map(|span| span.with("exception.message", message));

        assert_eq!(verdicts(&log(&[], &[refused, rpc_spans("a2", 500, "OK")].concat())), expected, "{code} {message}");
    }
}
