//! A write whose client span is missing keeps `--check` from passing, if it may have been repeated.

use crate::import::harness::{analyze, assert_contains, retryscope};
use crate::import::spans::{Span, lost_ack, otlp, span, success, tool};

fn job() -> Vec<Span> {
    vec![span("internal", "a0", "checkout", 0..9_000)]
}

fn passes(spans: &[Span]) -> bool {
    let analysis = analyze(&otlp(spans));
    !analysis.has_duplicates() && !analysis.summary.is_incomplete()
}

#[test]
fn a_duplicate_never_passes_because_a_client_span_is_missing() {
    let order = serde_json::json!({"item": "tea"});
    let runs = [tool("a7", "pay", &order, 0..1_000).failed("timed out"), tool("a8", "pay", &order, 2_000..2_200)];
    let handler = span("server", "a0", "POST /checkout", 0..9_000).service("agent").status(200);
    for (callers, [first, retry]) in [(job(), ["a0"; 2]), (runs.to_vec(), ["a7", "a8"]), (vec![handler], ["a0"; 2])] {
        let whole = [callers, lost_ack("a1", 0).under(first).spans(), success("a2", 2_000).under(retry).spans()];
        for missing in [&["a1"][..], &["a2"], &["a1", "a2"], &["a0", "a1"]] {
            let mut spans = whole.concat();
            spans.retain(|span| !missing.contains(&span.id.as_str()));
            assert!(!passes(&spans), "{} without {missing:?}", whole[0][0].name);
        }
    }
}

#[test]
fn the_warning_says_what_is_missing_also_if_the_retry_has_a_new_trace() {
    let spans = [job(), success("a1", 0).service_side(), success("b1", 2_000).spans()].concat();
    let output = retryscope(&["import", "-", "--check"], otlp(&spans));
    assert_ne!(output.status, 0);
    assert_contains(&(output.stdout + &output.stderr), &["The client's span is missing for 1 write", "(line 1)"]);
}

#[test]
fn a_missing_span_that_hides_no_repeat_passes() {
    let first = || success("a1", 0).under("a0");
    let second = || success("a2", 2_000).under("a0");
    let behind_proxy = [first(), second()].map(|call| call.server(|server| server.under("a9")).spans()).concat();
    for (case, spans) in [
        ("one write", vec![job(), first().service_side()]),
        ("the service alone", vec![first().service_side(), second().service_side()]),
        ("another route", vec![job(), first().service_side(), second().path("/ship").spans()]),
        ("after a success", vec![job(), first().spans(), second().service_side()]),
        ("rejected", vec![job(), first().status(400).running(&[]).service_side(), second().spans()]),
        ("one key", vec![job(), first().key("k").service_side(), second().key("k").running(&[]).spans()]),
        ("a proxy without spans", vec![job(), behind_proxy]),
    ] {
        assert!(passes(&spans.concat()), "{case}");
    }
}
