//! Which spans are attempts at the same task.

use retryscope_tools::evidence::Source;
use serde_json::json;

use crate::import::harness::{analyze, analyze_with, assert_contains, tally, text, verdicts};
use crate::import::spans::{Attempt, INSERT, KEY, Span, log, lost_ack, otlp, query, span, success, tool};

fn judge(attempts: &[Attempt]) -> String {
    verdicts(&log(attempts, &[]))
}

#[test]
fn anonymous_calls_are_one_task_until_one_succeeds() {
    let healthy = [success("a1", 0), success("b1", 2_000), success("c1", 4_000)];
    assert_eq!(judge(&healthy), "3 once");
    assert_eq!(verdicts(&otlp(&healthy.iter().flat_map(Attempt::service_side).collect::<Vec<_>>())), "3 once");
    assert_eq!(judge(&[lost_ack("a1", 0), success("a2", 2_000), success("a3", 4_000)]), "1 duplicate, 1 once");
}

#[test]
fn a_retry_in_a_new_trace_is_certain_only_on_a_quiet_route() {
    assert_eq!(judge(&[lost_ack("a1", 0), success("b1", 1_500), success("c1", 4_000)]), "1 duplicate, 1 once");
    assert_eq!(judge(&[lost_ack("a1", 0), success("b1", 1_500), success("c1", 500)]), "1 possible, 1 once");
    assert_eq!(judge(&[lost_ack("a1", 0), success("b1", 120_000)]), "1 possible");
    assert_eq!(judge(&[lost_ack("a1", 0), success("b1", 3_600_000)]), "2 once");
    let three = analyze(&log(&[lost_ack("a1", 0), lost_ack("b1", 1_500), success("c1", 3_000)], &[]));
    assert_eq!((three.findings[0].attempts, three.findings[0].effects_min), (3, 3));
}

#[test]
fn a_job_that_failed_may_run_again_in_a_new_trace() {
    let runs = |first: Span, second: &str| {
        let attempts = [lost_ack("a1", 0).under("a0"), success("b1", 2_000).under("b0")];
        verdicts(&log(&attempts, &[first, span("internal", "b0", second, 2_000..2_200)]))
    };
    let job = span("internal", "a0", "pay", 0..1_100);
    assert_eq!(runs(job.clone().failed("timed out"), "pay"), "1 duplicate");
    assert_eq!(runs(job.clone(), "pay"), "1 possible");
    assert_eq!(runs(job, "renew"), "2 once");
}

#[test]
fn a_new_key_is_a_retry_after_a_failure_and_a_new_task_after_a_success() {
    assert_eq!(judge(&[lost_ack("a1", 0).key("k1"), success("a2", 2_000).key("k2")]), "1 duplicate");
    let orders = [success("a1", 0).key("k1"), success("a2", 2_000).key("k2")];
    assert_eq!(judge(&orders.map(|order| order.with("order.id", 7))), "2 once");

    let across_traces = log(&[lost_ack("a1", 0).key("k1"), success("b1", 2_000).key("k2")], &[]);
    assert_eq!(verdicts(&across_traces), "1 possible");
    assert_eq!(
        tally(&analyze_with(&across_traces, |options| options.selection.key = Some("none".into()))),
        "1 duplicate"
    );
}

#[test]
fn attributes_separate_calls_only_if_their_names_say_so() {
    let retried = |name: &str| judge(&[lost_ack("a1", 0).with(name, 1), success("a2", 2_000).with(name, 2)]);
    for name in ["retry.attempt", "app.try", "request.id", "job.run_id", "sentAt", "worker", "anything"] {
        assert_eq!(retried(name), "1 duplicate", "{name}");
    }
    for name in ["order.id", "app.invoiceNumber", "customer", "amount_cents"] {
        assert_eq!(retried(name), "2 once", "{name}");
    }
    assert_eq!(retried("widget.id"), "1 possible");
}

#[test]
fn the_id_that_a_server_assigns_does_not_separate_calls() {
    let created = |attempt: Attempt, id: u32| attempt.server(|server| server.with("order.id", id));
    assert_eq!(judge(&[created(lost_ack("a1", 0), 1), created(success("a2", 2_000), 2)]), "1 duplicate");
}

#[test]
fn a_shared_attribute_joins_successes_only_if_it_names_an_object() {
    let twice = |name: &str| judge(&[success("a1", 0), success("a2", 500)].map(|attempt| attempt.with(name, "x1")));
    assert_eq!(twice("app.region"), "2 once");
    assert_eq!(twice("customer.id"), "2 once");
    assert_eq!(twice("order.id"), "1 duplicate");
}

#[test]
fn the_task_field_settles_a_doubt() {
    let judge_by_widget = |second: u32| {
        let attempts = [lost_ack("a1", 0).with("widget.id", 1), success("b1", 900_000).with("widget.id", second)];
        analyze_with(&log(&attempts, &[]), |options| options.task_field = Some("widget.id".into()))
    };
    assert_eq!(tally(&judge_by_widget(2)), "2 once");
    let same = judge_by_widget(1);
    assert_eq!((tally(&same).as_str(), same.findings[0].identity_source), ("1 duplicate", Source::Observed));
}

#[test]
fn interleaved_tasks_in_one_trace_each_have_their_own_calls() {
    for start in [300, 5_000] {
        let attempts = [lost_ack("a1", 0), success("a2", 2_000), lost_ack("a3", start), success("a4", start + 2_000)];
        let keyed = |keys: [&str; 4]| -> Vec<Attempt> {
            attempts.iter().zip(keys).map(|(attempt, key)| attempt.clone().key(key)).collect()
        };
        assert_eq!(judge(&attempts), "2 duplicate");
        assert_eq!(judge(&keyed(["j1", "j2", "k1", "k2"])), "2 duplicate");
        let mut pinned = keyed(["j", "j", "k", "k"]);
        pinned[1].statements.clear();
        pinned[3].statements.clear();
        assert_eq!(judge(&pinned), "2 once");
        let one = analyze_with(&log(&pinned, &[]), |options| {
            options.selection.calls = vec![format!("{KEY}=k").parse().unwrap()];
        });
        assert_eq!(tally(&one), "1 once");
    }
}

/// Two runs of a tool that each make one request.
fn tool_runs(first: Span, second: Span) -> String {
    let request = |run: &Span| {
        let id = format!("{}r", run.id);
        if run.error.is_some() { lost_ack(&id, run.times.start) } else { success(&id, run.times.start) }.under(&run.id)
    };
    verdicts(&log(&[request(&first), request(&second)], &[first, second]))
}

#[test]
fn a_tools_arguments_identify_its_requests() {
    let original = json!({"order": "o-1", "note": "hurry", "greeting": "Dear Ann, thank you"});
    let retry_with = |name: &str, value: &str| {
        let mut changed = original.clone();
        changed[name] = value.into();
        tool_runs(
            tool("a1", "ship", &original, 0..1_000).failed("timed out"),
            tool("a2", "ship", &changed, 2_000..2_100),
        )
    };
    assert_eq!(retry_with("order", "o-1"), "1 duplicate");
    assert_eq!(retry_with("note", "second try"), "1 duplicate");
    assert_eq!(retry_with("greeting", "Hello again"), "1 possible");
    assert_eq!(retry_with("order", "o-2"), "2 once");
}

#[test]
fn arguments_are_compared_in_full_whatever_their_size_or_encoding() {
    const ARGUMENTS: &str = "gen_ai.tool.call.arguments";
    for padding in [10, 5_000, 100_000] {
        let letter = |end: &str| json!({"letter": "word ".repeat(padding / 5) + end});
        let runs =
            |end| tool_runs(tool("a1", "send", &letter("A"), 0..100), tool("a2", "send", &letter(end), 900..1_000));
        assert_eq!((runs("A").as_str(), runs("B").as_str()), ("1 duplicate", "2 once"), "{padding}");
    }
    let run = |id, order: &str, times| tool(id, "ship", &json!({}), times).with(ARGUMENTS, json!({"order": order}));
    assert_eq!(tool_runs(run("a1", "o-1", 0..1_000).failed("timed out"), run("a2", "o-2", 2_000..2_100)), "2 once");
}

#[test]
fn equal_arguments_in_another_trace_are_a_retry_only_after_a_failure() {
    let order = json!({"order": "o-1"});
    let run =
        |id, times, conversation: &str| tool(id, "ship", &order, times).with("gen_ai.conversation.id", conversation);
    assert_eq!(tool_runs(run("a1", 0..100, "c1"), run("b1", 9_000..9_100, "c2")), "2 once");
    assert_eq!(tool_runs(run("a1", 0..100, "c1"), run("b1", 9_000..9_100, "c1")), "2 once");
    let failed = || run("a1", 0..1_000, "c1").failed("timed out");
    assert_eq!(tool_runs(failed(), run("b1", 9_000..9_100, "c2")), "1 duplicate");
    assert_eq!(tool_runs(failed(), run("b1", 86_400_000..86_400_100, "c2")), "2 once");
}

#[test]
fn one_run_of_a_tool_may_post_to_a_route_several_times() {
    let run = tool("a0", "ship", &json!({"order": "o-1"}), 0..900);
    assert_eq!(verdicts(&log(&[success("a1", 0).under("a0"), success("a2", 200).under("a0")], &[run])), "2 once");
}

#[test]
fn a_tool_run_that_lacks_its_request_is_still_an_attempt() {
    let order = json!({"order": "o-1"});
    let runs = [tool("a1", "ship", &order, 0..1_000).failed("timed out"), tool("a2", "ship", &order, 2_000..2_200)];
    assert_eq!(verdicts(&otlp(&[&runs[..], &[success("a3", 2_010).under("a2").client]].concat())), "1 possible");
}

#[test]
fn an_order_that_is_cancelled_and_placed_again_is_no_duplicate() {
    let order = |id, at| success(id, at).path("/orders").with("item", "tea");
    let delete = |id, path: &str, times| span("client", id, &format!("DELETE {path}"), times).status(204);
    let duplicates =
        |first: Attempt, between: Span| analyze(&log(&[first, order("a2", 2_000)], &[between])).summary.duplicates;
    let cancellation = delete("a9", "/orders/17", 1_300..1_320);
    assert_eq!(duplicates(order("a1", 100), cancellation.clone()), 0);

    // Without a response, the client cannot have known which order to cancel.
    let unacknowledged = lost_ack("a1", 100).path("/orders").with("item", "tea");
    assert_eq!(duplicates(unacknowledged.clone(), cancellation.clone()), 1);
    assert_contains(
        &text(log(&[unacknowledged, order("a2", 2_000)], std::slice::from_ref(&cancellation))),
        &["deleted something"],
    );
    assert_eq!(
        analyze(&log(&[order("a1", 100).key("k"), order("a2", 2_000).key("k")], std::slice::from_ref(&cancellation)))
            .summary
            .duplicates,
        1
    );
    for unrelated in [
        cancellation.status(500),
        delete("a9", "/orders/17", 10..30),
        delete("a9", "/orders/17", 1_990..2_020),
        delete("b9", "/orders/17", 1_300..1_320),
        delete("a9", "/carts/17", 1_300..1_320),
        delete("a9", "/orders/17/notes/1", 1_300..1_320),
    ] {
        assert_eq!(duplicates(order("a1", 100), unrelated.clone()), 1, "{unrelated:?}");
    }
}

#[test]
fn a_redelivered_job_repeats_its_calls() {
    let attempts = [success("a3", 110).under("a2"), success("a5", 6_110).under("a4")];
    let runs = [span("consumer", "a2", "charges", 100..300), span("consumer", "a4", "charges", 6_100..6_300)];
    let mut produced = runs.clone().map(|run| run.under("a1")).to_vec();
    produced.push(span("producer", "a1", "charges", 0..1));
    assert_eq!(verdicts(&log(&attempts, &produced)), "1 duplicate");
    let with_ids = |second: &str| {
        let [first, again] = runs.clone();
        verdicts(&log(
            &attempts,
            &[first.with("messaging.message.id", "m1"), again.with("messaging.message.id", second)],
        ))
    };
    assert_eq!(with_ids("m1"), "1 duplicate");
    assert_eq!(with_ids("m2"), "2 once");
}

#[test]
fn each_of_several_consumers_may_process_a_message_once() {
    let consumer = |id: &str, service| {
        [span("consumer", id, "orders", 10..50).under("a1").service(service), query(&format!("{id}q"), id, INSERT, 20)]
    };
    let spans =
        [&[span("producer", "a1", "orders", 0..1)][..], &consumer("a2", "billing"), &consumer("a3", "mail")].concat();
    assert_eq!(verdicts(&otlp(&spans)), "1 once");
}

#[test]
fn a_request_whose_client_was_killed_is_a_call_of_its_own() {
    let killed = success("a1", 0).server(|server| Span { times: 0..3_000, ..server });
    let next = success("b1", 2_100);
    let spans = |killed: &Attempt, next: &Attempt| otlp(&[killed.service_side(), next.spans()].concat());
    assert_eq!(verdicts(&spans(&killed, &next)), "1 possible");
    let keyed = spans(&killed.key("k"), &next.key("k"));
    assert_eq!(verdicts(&keyed), "1 duplicate");
    assert_contains(&text(keyed), &["lacks the client's side of 1 request", "call 1: the response is lost (inferred"]);
}

#[test]
fn a_request_whose_parent_was_not_exported_is_matched_by_its_key() {
    let analysis = analyze(&log(&[success("a1", 0).key("k").server(|server| server.under("a7"))], &[]));
    assert_eq!(tally(&analysis), "1 once");
}

#[test]
fn a_key_that_is_only_recorded_with_a_response_may_have_been_sent_without_one() {
    let retry = success("a2", 2_000).key("k");
    let client_only = |first: Span| text(otlp(&[first, retry.client.clone()]));
    assert_contains(
        &client_only(lost_ack("a1", 0).client),
        &["key not recorded", "strategy.key = per-intent (default"],
    );
    assert_contains(&client_only(success("a1", 0).status(503).client), &["key changed"]);
    assert_contains(&text(log(&[lost_ack("a1", 0), retry.clone()], &[])), &["strategy.key = after-first"]);
}

#[test]
fn a_counter_or_generated_id_in_the_arguments_does_not_hide_a_retry() {
    let uuids = ["a", "b"].map(|digit| [8, 4, 4, 4, 12].map(|length| digit.repeat(length)).join("-"));
    for (name, values, expected) in [
        ("try_number", ["1", "2"], "1 possible"),
        ("reference", [&*uuids[0], &*uuids[1]], "1 possible"),
        ("order_id", [&*uuids[0], &*uuids[1]], "2 once"),
        ("date", ["2026-03-01", "2026-03-02"], "2 once"),
    ] {
        let [first, second] = values.map(|value| json!({"item": "tea", name: value}));
        let runs = tool_runs(
            tool("a1", "ship", &first, 0..1_000).failed("timed out"),
            tool("a2", "ship", &second, 2_000..2_100),
        );
        assert_eq!(runs, expected, "{name}");
    }
    assert_eq!(
        judge(&[lost_ack("a1", 0).with("url.query", "try=1"), success("a2", 2_000).with("url.query", "try=2")]),
        "1 duplicate"
    );
}

#[test]
fn an_agent_may_retry_while_the_request_of_its_timed_out_tool_goes_on() {
    let run = |id, times| span("internal", id, "ship", times).with("gen_ai.operation.name", "execute_tool");
    let slow = success("a2", 0).under("a1").client(|client| Span { times: 0..9_000, ..client });
    let runs = [run("a1", 0..1_000).failed("timed out"), run("a3", 2_000..2_200)];
    assert_eq!(verdicts(&log(&[slow, success("a4", 2_000).under("a3")], &runs)), "1 duplicate");
}

#[test]
fn form_posts_that_redirect_are_separate_tasks() {
    let posts = [success("a1", 0), success("b1", 9_000)].map(|post| post.status(302));
    assert_eq!(judge(&posts), "2 once");
    assert_eq!(verdicts(&otlp(&posts.iter().flat_map(Attempt::service_side).collect::<Vec<_>>())), "2 once");
    assert_eq!(judge(&posts.map(|post| post.running(&[]))), "2 unknown");
}

#[test]
fn one_sdk_request_of_a_tool_that_succeeds_twice_is_a_duplicate() {
    let run = tool("a1", "pay", &json!({"customer": "acme"}), 0..5_000);
    let sdk = Span { times: 0..4_000, ..success("a2", 0).under("a1").client };
    let requests = [success("a3", 100).under("a2"), success("a4", 2_000).under("a2")];
    assert_eq!(verdicts(&log(&requests, &[run, sdk])), "1 duplicate");
}

#[test]
fn the_calls_left_out_of_a_finding_include_transport_retries() {
    for (count, remainder) in [(8, "and 2 more"), (24, "and 18 more")] {
        let calls: Vec<Attempt> = (0..count)
            .map(|n| lost_ack(&format!("a{}", n + 10), n * 2_000).with("http.request.resend_count", n % (count / 2)))
            .collect();
        assert_contains(&text(log(&calls, &[])), &["2 attempts", remainder]);
    }
}
