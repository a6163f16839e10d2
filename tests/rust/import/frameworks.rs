//! The spans that real SDKs and agent frameworks wrote. `tests/external/logs` has the programs.

use retryscope_tools::import::{Finding, FindingKind, KeyBehavior};
use serde_json::json;

use crate::import::harness::{
    analyze, analyze_with, assert_contains, assert_refused, fixture, retryscope, tally, text, verdicts,
};
use crate::import::spans::{log, lost_ack, otlp, span, success, tool};

const NO_HTTP: (&str, &str) = ("\"http.", "\"x.");
const NO_CLIENTS: (&str, &str) = ("SPAN_KIND_CLIENT", "SPAN_KIND_INTERNAL");

/// The only task in a log, which must be a finding.
fn only_finding(log: &str) -> Finding {
    let mut analysis = analyze(log);
    assert_eq!((analysis.summary.tasks, analysis.findings.len()), (1, 1), "{analysis}");
    analysis.findings.remove(0)
}

fn outcomes(finding: &Finding) -> Vec<&str> {
    finding.calls.iter().map(|call| call.outcome.split(" (").next().unwrap()).collect()
}

/// One line of `agents.jsonl`, which has each framework's spans for a tool that failed and was called again.
fn agent(framework: &str) -> String {
    fixture("agents.jsonl").lines().find(|line| line.contains(&format!("\"{framework}\""))).unwrap().to_owned()
}

#[test]
fn the_logs_of_real_clients_are_read() {
    let late_commit =
        ["key changed", "ef_2 at 00:00.903", "reproduces the log: 2 effects in 2 attempts, quiet duplicate."];
    assert_contains(&text(fixture("python-sdk.json")), &late_commit);
    let pinned =
        ["No duplicates found in 1 task (1 unknown).", "task-42-pinned", "strategy.key = per-intent (inferred"];
    assert_contains(&text(fixture("node-sdk.jsonl")), &[&pinned[..], &["reported at 00:00.656: completed"]].concat());
    assert_contains(&text(fixture("chromium.har")), &[&pinned[..], &["strategy.timeout = 400 ms (observed"]].concat());
}

/// Each replacement gives what other versions or settings write.
#[test]
fn each_run_of_a_tool_is_one_attempt() {
    let arguments = "gen_ai.tool.call.arguments";
    for (name, replacements, tool, key) in [
        ("openinference.json", &[][..], "POST /charges", KeyBehavior::None),
        ("openinference.json", &[NO_CLIENTS], "create_charge", KeyBehavior::None),
        ("openllmetry.json", &[], "create_charge", KeyBehavior::None),
        (
            "openllmetry.json",
            &[("\"execute_tool\"", "\"x\""), (arguments, "traceloop.entity.input")],
            "create_charge",
            KeyBehavior::None,
        ),
        // The MCP client and the framework each have a span, and the model invents a new key.
        ("pydantic-ai.json", &[], "create_charge", KeyBehavior::Changed),
        ("pydantic-ai.json", &[(arguments, "tool_arguments")], "create_charge", KeyBehavior::Changed),
        ("ai-sdk.json", &[], "POST /charges", KeyBehavior::None),
        ("ai-sdk.json", &[NO_HTTP], "create_charge", KeyBehavior::None),
    ] {
        let original = fixture(name);
        let log = replacements.iter().fold(original.clone(), |log, (from, to)| log.replace(from, to));
        assert_eq!(log == original, replacements.is_empty(), "{name}");
        let finding = only_finding(&log);
        assert_eq!((finding.kind, &*finding.tool, finding.key), (FindingKind::PossibleDuplicate, tool, key), "{name}");
        assert_eq!(outcomes(&finding), ["timed out", "succeeded"], "{name}");
        assert_eq!(finding.calls[0].arguments, json!({"customer": "acme", "amountCents": 4900}), "{name}");
    }
}

#[test]
fn arguments_may_be_wrapped_or_redacted() {
    let log = fixture("openinference.json").replace(NO_CLIENTS.0, NO_CLIENTS.1);
    let arguments = r#""{\"customer\": \"acme\", \"amountCents\": 4900}""#;
    // As LlamaIndex and smolagents write them.
    for wrapper in [r#""{\"kwargs\": "#, r#""{\"args\": [], \"sanitize_inputs_outputs\": true, \"kwargs\": "#] {
        let wrapped = log.replace(arguments, &format!("{wrapper}{}}}\"", arguments.trim_matches('"')));
        assert_ne!(wrapped, log);
        assert_eq!(only_finding(&wrapped).calls[1].arguments["customer"], "acme");
    }
    let redacted = only_finding(&log.replace(arguments, "\"__REDACTED__\""));
    assert_eq!((redacted.attempts, redacted.key), (2, KeyBehavior::Unknown));
    let redacted_key = fixture("openinference.json").replace("4900}", r#"4900, \"idempotencyKey\": \"[REDACTED]\"}"#);
    assert_eq!(only_finding(&redacted_key).key, KeyBehavior::Unknown);
}

#[test]
fn a_call_failed_if_any_of_its_spans_says_so() {
    for (framework, first, key) in [
        ("claude-agent-sdk", "timed out", KeyBehavior::Unknown),
        ("strands", "failed", KeyBehavior::Changed),
        ("adk", "failed", KeyBehavior::Changed),
        ("anthropic-sdk", "timed out", KeyBehavior::None),
        ("strands-http", "failed", KeyBehavior::Unknown),
        ("langfuse", "timed out", KeyBehavior::Changed),
        ("mlflow", "timed out", KeyBehavior::Changed),
    ] {
        let finding = only_finding(&agent(framework));
        assert_eq!((outcomes(&finding), finding.key), (vec![first, "succeeded"], key), "{framework}");
    }
    // An agent that runs as a tool may fail although its own tool did not.
    let subagent = agent("strands").replace(r#"{"stringValue":"create_charge"}"#, r#"{"stringValue":"clerk"}"#);
    assert!(analyze(&subagent).findings.is_empty());
    assert_contains(&text(fixture("mlflow.json")), &["No duplicates found", "request 3 got no connection"]);
}

#[test]
fn a_spans_error_is_read_from_its_words() {
    let first_outcome = |first| {
        let retry = tool("a2", "pay", &json!({"order": 1}), 9_000..9_010);
        let trace = analyze(&otlp(&[first, retry])).run(0).unwrap().trace;
        retryscope_core::report::story::text(&trace)
    };
    let run = |duration| tool("a1", "pay", &json!({"order": 1}), 0..duration);
    for (span, expected) in [
        (run(60).failed("Server error '504 Gateway Timeout' for url 'http://127.0.0.1/charges'"), "server error"),
        (run(60).failed("Request failed with status code 422"), "422"),
        (run(1_200).failed("the service failed"), "server error"),
        (run(60).failed("All connection attempts failed"), "got no connection"),
        (run(60).failed("Error running tool (non-fatal)"), "was reset"),
        (run(1_200).failed("Error running tool (non-fatal)"), "Attempt 1 times out"),
        (run(60).with("gen_ai.tool.call.result", "Error: no reply, timed out"), "Attempt 1 times out"),
    ] {
        assert_contains(&first_outcome(span), &[expected]);
    }
}

#[test]
fn requests_to_a_model_are_not_calls() {
    let log = agent("anthropic-sdk");
    let by_url = log
        .replace("gen_ai.operation.name", "x")
        .replace("http.route", "url.path")
        .replace("/v1/messages", "/v1/chat/completions");
    assert_eq!(&*only_finding(&by_url).tool, "POST /charges");
    let selected = analyze_with(&log, |options| options.selection.calls = vec!["POST /v1/*".parse().unwrap()]);
    assert_eq!(tally(&selected), "3 unknown");
}

#[test]
fn an_agent_that_is_served_like_a_model_makes_calls_of_its_own() {
    let endpoint = span("server", "a0", "POST /v1/chat/completions", 0..3_000).status(200).service("agent");
    assert_eq!(
        verdicts(&log(&[lost_ack("a1", 5).under("a0"), success("a2", 2_000).under("a0")], &[endpoint])),
        "1 duplicate"
    );
}

#[test]
fn match_names_the_tool_of_an_unknown_tracer() {
    let log = agent("langfuse").replace("langfuse.observation.type", "x.step").replace("langfuse.observation", "x");
    assert_refused(&retryscope(&["import", "-"], &log), "--match selects other spans");
    let analysis = analyze_with(&log, |options| options.selection.calls = vec!["create_charge".parse().unwrap()]);
    assert_eq!(
        (analysis.findings[0].key, outcomes(&analysis.findings[0])),
        (KeyBehavior::Changed, vec!["timed out", "succeeded"])
    );
}

#[test]
fn an_unrelated_request_during_one_run_does_not_hide_the_tool() {
    let order = json!({"order": 1});
    let runs = [tool("a1", "ship", &order, 0..1_000).failed("timed out"), tool("a2", "ship", &order, 2_000..2_500)];
    assert_eq!(verdicts(&log(&[success("b1", 2_100).path("/notes")], &runs)), "1 possible, 1 once");
}

#[test]
fn a_serialised_langchain_result_is_unwrapped() {
    let mut messages = Vec::new();
    for (id, content, status) in [("a", "Request timed out", "error"), ("b", "sent", "success")] {
        let call = json!({"id": id, "type": "function", "function": {"name": "send_email", "arguments": "{}"}});
        let result = json!({
            "lc": 1,
            "type": "constructor",
            "id": ["langchain", "schema", "messages", "ToolMessage"],
            "kwargs": {"content": content, "status": status, "tool_call_id": id},
        });
        messages.push(json!({"role": "assistant", "tool_calls": [call]}));
        messages.push(json!({"role": "tool", "tool_call_id": id, "content": result.to_string()}));
    }

    let finding = only_finding(&json!(messages).to_string());
    assert_eq!(finding.kind, FindingKind::PossibleDuplicate);
    assert_eq!(outcomes(&finding), ["timed out", "succeeded"]);
}
