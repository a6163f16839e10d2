//! How many effects the spans of a task show.

use retryscope_tools::evidence::Source;
use retryscope_tools::import::FindingKind;
use serde_json::json;

use crate::import::harness::{analyze, analyze_with, assert_contains, tally, text, verdicts};
use crate::import::spans::{Attempt, INSERT, Span, log, lost_ack, otlp, query, span, success, tool};
use crate::support::effort;

const REPLAYED: &str = "http.response.header.idempotent-replayed";

fn judge(attempts: &[Attempt]) -> String {
    verdicts(&log(attempts, &[]))
}

fn judge_effect(log: &str, effect: &str) -> String {
    tally(&analyze_with(log, |options| options.selection.effects = vec![effect.parse().unwrap()]))
}

/// A lost response and a successful retry, which both run these statements.
fn retried(statements: &[&str]) -> [Attempt; 2] {
    [lost_ack("a1", 0).running(statements), success("a2", 2_000).running(statements)]
}

#[test]
fn a_repeated_statement_is_a_duplicate_unless_it_may_be_idempotent() {
    for (statement, expected) in [
        ("/* app */ INSERT INTO a VALUES (1)", "1 duplicate"),
        ("WITH x AS (SELECT 1) INSERT INTO a SELECT * FROM x", "1 duplicate"),
        ("UPDATE stock SET n = n - 1", "1 duplicate"),
        ("UPDATE orders SET total = $1", "1 possible"),
        ("INSERT INTO a VALUES (1) ON CONFLICT DO NOTHING", "1 possible"),
        ("CALL place_order($1)", "1 possible"),
        ("SELECT 1", "1 possible"),
    ] {
        assert_eq!(judge(&retried(&[statement])), expected, "{statement}");
    }
}

#[test]
fn put_is_idempotent_unless_the_log_shows_two_inserts() {
    let put =
        |statements| retried(statements).map(|attempt| attempt.both(|span| span.with("http.request.method", "PUT")));
    assert_eq!(judge(&put(&["UPDATE orders SET total = $1"])), "1 once");
    assert_eq!(judge(&put(&[])), "1 once");
    assert_eq!(verdicts(&otlp(&put(&[]).map(|attempt| attempt.client))), "1 unknown");
    assert_eq!(judge(&put(&[INSERT])), "1 duplicate");
}

#[test]
fn reads_by_post_are_not_tasks() {
    let reads = retried(&["SELECT 1"]);
    let write = success("b1", 9_000);
    for reads in [
        reads.clone().map(|read| read.path("/search")),
        reads.clone().map(|read| read.path("/graphql")),
        reads.map(|read| read.path("/api").server(|server| server.with("graphql.operation.type", "query"))),
    ] {
        assert_eq!(judge(&[&reads[..], std::slice::from_ref(&write)].concat()), "1 once");
    }
    assert_eq!(judge(&retried(&[INSERT]).map(|attempt| attempt.path("/query"))), "1 duplicate");
}

#[test]
fn without_writes_the_servers_responses_count() {
    let analysis = analyze(&log(&retried(&[]), &[]));
    assert_eq!((analysis.findings[0].effects_min, analysis.findings[0].effect_source), (2, Some(Source::Inferred)));
    // A service that deduplicates and one that ignores the key respond alike.
    let keyed = retried(&[]).map(|attempt| attempt.key("k"));
    assert_eq!(judge(&keyed), "1 unknown");
    let [first, retry] = keyed;
    assert_eq!(judge(&[first, retry.server(|server| server.with(REPLAYED, "True"))]), "1 once");
    // A server error may come after the commit.
    assert_eq!(judge(&[success("a1", 0).status(500).running(&[]), success("a2", 900).running(&[])]), "1 possible");
    assert_eq!(judge(&[success("a1", 0).status(429).running(&[]), success("a2", 900).running(&[])]), "1 once");
}

#[test]
fn a_retry_without_a_write_is_a_replay_if_anything_says_so() {
    let retry = || success("a2", 2_000).running(&[]);
    assert_eq!(judge(&[lost_ack("a1", 0), retry()]), "1 possible");
    assert_eq!(judge(&[lost_ack("a1", 0).key("k"), retry().key("k")]), "1 once");
    assert_eq!(judge(&[lost_ack("a1", 0), retry().running(&["SELECT 1"])]), "1 once");
    assert_eq!(judge(&[lost_ack("a1", 0), retry().with(REPLAYED, "true")]), "1 once");
    for header in [REPLAYED, "http.response.header.idempotent_replayed"] {
        assert_eq!(judge(&[lost_ack("a1", 0), retry().server(|server| server.with(header, "true"))]), "1 once");
    }
}

#[test]
fn bookkeeping_for_a_replay_is_no_effect() {
    let with_log = |bookkeeping: &str| {
        let first = lost_ack("a1", 0).running(&[bookkeeping, "INSERT INTO \"orders\" (id) VALUES (?)"]);
        log(&[first.key("k"), success("a2", 2_000).running(&[bookkeeping]).key("k")], &[])
    };
    for clause in ["DO NOTHING", "(k) DO UPDATE SET n = n + 1"] {
        assert_eq!(verdicts(&with_log(&format!("INSERT INTO keys (k) VALUES (?) ON CONFLICT {clause}"))), "1 once");
    }
    let audited = with_log("INSERT INTO audit VALUES (?)");
    assert_eq!(verdicts(&audited), "1 unknown");
    assert_contains(&text(&audited), &["Pass --effect", "Ledger: at least 1 effect."]);
    assert_eq!(judge_effect(&audited, "INSERT orders"), "1 once");
}

#[test]
fn a_write_that_was_rolled_back_is_no_effect() {
    for (statements, expected) in [
        (&["begin", INSERT, "rollback"][..], "1 once"),
        (&["BEGIN", INSERT, "sql.tx.rollback"], "1 once"),
        (&["savepoint s", INSERT, "rollback to savepoint s", "commit"], "1 once"),
        (&["begin", INSERT, "savepoint s", "rollback to savepoint s", "rollback"], "1 once"),
        (&["begin", INSERT, "savepoint s", "rollback to savepoint s", "commit"], "1 duplicate"),
        (&["begin", INSERT, "commit", "begin", "rollback"], "1 duplicate"),
        (&["begin", INSERT, "rollback", "begin", INSERT, "commit"], "1 duplicate"),
        (&[INSERT, "begin", "rollback"], "1 duplicate"),
        (&[INSERT], "1 possible"),
        (&["begin", INSERT], "1 possible"),
    ] {
        let log = log(&[success("a1", 0).status(500).running(statements), success("a2", 2_000)], &[]);
        assert_eq!(verdicts(&log), expected, "{statements:?}");
        assert_eq!(judge_effect(&log, "INSERT charges"), expected, "{statements:?} with --effect");
    }
}

#[test]
fn a_failed_insert_has_no_effect_if_its_code_shows_a_refusal() {
    let failing = |code, message| {
        let insert = query("a9", "a1s", INSERT, 10).with("db.response.status_code", code).failed(message);
        verdicts(&log(&[success("a1", 0).status(500).running(&[]), success("a2", 900)], &[insert]))
    };
    assert_eq!(failing("23505", "duplicate key value violates unique constraint"), "1 once");
    assert_eq!(failing("", "read timed out"), "1 possible");
}

#[test]
fn a_success_is_missing_only_if_its_own_spans_show_that() {
    let rolled_back = analyze(&log(&[success("a1", 0).running(&["begin", INSERT, "rollback"])], &[]));
    assert_eq!(rolled_back.findings[0].kind, FindingKind::Missing);
    let two_routes = log(&[success("a1", 0), success("a2", 500).path("/mail").running(&[])], &[]);
    assert_eq!(verdicts(&two_routes), "2 once");
    assert_eq!(judge_effect(&two_routes, "INSERT charges"), "1 once");
    let expected = analyze_with(&two_routes, |options| {
        options.selection.effects = vec!["INSERT charges".parse().unwrap()];
        options.selection.calls = vec!["POST /*".parse().unwrap()];
    });
    assert_eq!(tally(&expected), "1 missing, 1 once");
}

#[test]
fn an_effect_pattern_that_matches_nothing_is_reported() {
    let analysis = analyze_with(&log(&retried(&[INSERT]), &[]), |options| {
        options.selection.effects = vec!["INSRT".parse().unwrap()];
    });
    assert_eq!(tally(&analysis), "1 duplicate");
    assert_contains(&analysis.warnings[0], &["No span matches --effect"]);
}

#[test]
fn a_success_without_a_server_span_may_have_had_an_effect() {
    assert_eq!(verdicts(&log(&[lost_ack("a1", 0)], &[success("a2", 2_000).client])), "1 possible");
    // A request that timed out and left no span in a sampled trace did not arrive.
    assert_eq!(verdicts(&log(&[success("a2", 2_000)], &[lost_ack("a1", 0).client])), "1 once");
    assert_eq!(verdicts(&log(&[success("b1", 2_000)], &[lost_ack("a1", 0).client])), "1 possible");
}

#[test]
fn work_that_runs_twice_below_one_request_is_two_effects() {
    let below = |first: Span, second: Span| {
        let work =
            [first.under("a1s"), second.under("a1s"), query("a5", "a3", INSERT, 200), query("a6", "a4", INSERT, 800)];
        verdicts(&log(&[success("a1", 0).running(&[])], &work))
    };
    let run = |kind, id, name| span(kind, id, name, 10..900);
    assert_eq!(below(run("consumer", "a3", "charges"), run("consumer", "a4", "charges")), "1 duplicate");
    assert_eq!(below(run("server", "a3", "POST /charges"), run("server", "a4", "POST /charges")), "1 duplicate");
    assert_eq!(below(run("consumer", "a3", "charges").failed(""), run("consumer", "a4", "charges")), "1 possible");
    assert_eq!(below(run("consumer", "a3", "charges"), run("consumer", "a4", "parcels")), "1 once");
    assert_eq!(below(run("internal", "a3", "charge"), run("internal", "a4", "charge")), "1 once");
}

#[test]
fn a_consumer_in_a_linked_trace_works_for_the_request() {
    let consumer = |id: &str, at: u64| {
        let span = Span { link: Some("a3".to_owned()), ..span("consumer", id, "jobs", at..at + 400) };
        [span, query(&format!("{id}q"), id, INSERT, at + 100)]
    };
    let producer = span("producer", "a3", "jobs", 10..12).under("a1s").service("shop");
    let log = log(
        &[success("a1", 0).running(&[])],
        &[&[producer][..], &consumer("b1", 500), &consumer("c1", 1_500)].concat(),
    );
    assert_contains(&text(log), &["1 duplicate in 1 task.", "ef_1 at 00:00.601", "ef_2 at 00:01.601"]);
}

#[test]
fn the_writes_of_a_killed_service_belong_to_the_call_that_was_waiting() {
    let ending_with = |statement| {
        let killed = lost_ack("a1", 0).running(&["begin", INSERT, statement]);
        let spans: Vec<Span> = killed.spans().into_iter().filter(|span| span.kind != "server").collect();
        verdicts(&log(&[success("a2", 4_000)], &spans))
    };
    assert_eq!(ending_with("commit"), "1 duplicate");
    assert_eq!(ending_with("select 1"), "1 possible");
}

/// A request to the shop, which writes nothing itself, and its request to a payment service.
fn order(id: &str, at: u64, status: u16) -> [Attempt; 2] {
    let payment = success(&format!("{id}p"), at + 10).path("/charges").under(&format!("{id}s"));
    let payment = payment.client(|client| client.service("shop")).server(|server| server.service("payments"));
    [success(id, at).path("/orders").status(status).running(&[]), payment]
}

#[test]
fn a_downstream_effect_counts_once_for_the_request_that_caused_it() {
    let once = analyze(&log(&order("a1", 0, 201), &[]));
    assert_eq!(tally(&once), "1 once");
    assert_eq!(&*once.run(0).unwrap().trace.scenario().task.tool, "POST /orders");

    // The order fails after it was paid, and is placed again.
    let twice = analyze(&log(&[order("a1", 0, 500), order("a2", 2_000, 201)].concat(), &[]));
    assert_eq!((tally(&twice).as_str(), &*twice.findings[0].tool), ("1 duplicate", "POST /charges"));

    // The payment service deduplicates by a key that the shop derives.
    let [first, payment] = order("a1", 0, 500);
    let [second, replay] = order("a2", 2_000, 201);
    assert_eq!(judge(&[first, payment.key("k"), second, replay.key("k").running(&[])]), "1 unknown");
}

#[test]
fn a_services_own_retry_is_found() {
    let [outer, _] = order("a1", 0, 201);
    let inner = retried(&[INSERT]).map(|attempt| attempt.path("/charges"));
    let inner = [("a7", &inner[0]), ("a8", &inner[1])].map(|(id, attempt)| Attempt {
        client: Span { id: id.to_owned(), ..attempt.client.clone() }.under("a1s").service("shop"),
        server: Span { id: format!("{id}s"), ..attempt.server.clone() }.under(id).service("payments"),
        statements: attempt.statements.clone(),
    });
    assert_contains(
        &text(log(&[&[outer][..], &inner].concat(), &[])),
        &["1 duplicate in 1 task.", "made by the service 'shop'"],
    );
}

#[test]
fn a_request_that_arrives_twice_for_one_client_span_is_a_transport_retry() {
    let first_arrival = |name: &str, status: u16, end: u64, others: &[Span]| {
        let call = success("a1", 1_005).client(|client| Span { times: 0..1_105, ..client });
        text(log(&[call], &[&[span("server", "a2", name, 5..end).under("a1").status(status)], others].concat()))
    };
    let slow = first_arrival("POST /pay", 201, 2_040, &[query("a5", "a2", INSERT, 2_010)]);
    assert_contains(
        &slow,
        &["strategy.transport = retries: 1, timeout: 1 s", "reproduces the log: 2 effects in 1 attempt."],
    );
    let unavailable = first_arrival("POST /pay", 503, 15, &[]);
    assert_contains(
        &unavailable,
        &["call 1: the service is unavailable", "reproduces the log: 1 effect in 1 attempt."],
    );
    assert_contains(&first_arrival("POST /old", 307, 15, &[]), &["followed 1 redirect", "Ledger: 1 effect."]);
}

#[test]
fn grpc_is_judged_beside_http() {
    let rpc = |kind, id, method: &str, times, code: u16| {
        span(kind, id, &format!("shop/{method}"), times)
            .with("rpc.system", "grpc")
            .with("rpc.method", method)
            .with("rpc.grpc.status_code", code)
    };
    let retried = |method, code| {
        let calls = [rpc("client", "a1", method, 0..5_000, code), rpc("client", "a2", method, 6_000..6_050, 0)];
        verdicts(&log(&[success("b1", 0)], &calls))
    };
    assert_eq!(retried("Create", 4), "1 possible, 1 once");
    assert_eq!(retried("Create", 3), "1 unknown, 1 once");
    assert_eq!(retried("GetOrder", 4), "1 once");
}

#[test]
fn a_tool_that_writes_to_a_database_itself_has_effects() {
    let order = json!({"order": 1});
    let spans = [
        tool("a1", "ship", &order, 0..1_000).failed("timed out"),
        query("a2", "a1", INSERT, 10),
        tool("a3", "ship", &order, 2_000..2_100),
        query("a4", "a3", INSERT, 2_010),
    ];
    assert_eq!(verdicts(&otlp(&spans)), "1 duplicate");
}

#[test]
fn cyclic_and_very_deep_parents_end() {
    let gateway =
        [span("server", "a7", "POST /pay", 0..90).under("a8"), span("client", "a8", "POST /pay", 1..80).under("a7")];
    let backend = success("a1", 0).server(|server| server.under("a8").service("backend"));
    assert_eq!(verdicts(&otlp(&[&gateway[..], &backend.service_side()].concat())), "1 once");

    let length: u32 = effort::count(5_000);
    let chain = (1..length)
        .map(|depth| span("internal", &format!("a{depth}x"), "step", 10..20).under(&format!("a{}x", depth - 1)));
    let ends =
        [span("internal", "a0x", "step", 10..20).under("a1s"), query("a9", &format!("a{}x", length - 1), INSERT, 15)];
    let attempts = [lost_ack("a1", 0).running(&[]), success("a2", 2_000)];
    assert_eq!(verdicts(&log(&attempts, &chain.chain(ends).collect::<Vec<_>>())), "1 duplicate");
}

#[test]
fn a_skewed_clock_is_aligned() {
    let early = success("a1", 5_000).server(|server| Span { times: 5..95, ..server });
    assert_contains(&text(log(&[early], &[])), &["clock was behind the client's, so its times are shifted by 5 s"]);
}
