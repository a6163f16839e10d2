//! `lab --mcp-stdio` as a proxy for a real server.

use std::thread;
use std::time::Duration;

use retryscope::cli::input;
use retryscope::trace::Verdict;
use retryscope_screen::app::App;
use retryscope_screen::keys::Action;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::theme::Appearance;
use retryscope_screen::widgets::picture::Picture;
use serde_json::json;

use super::{Lab, TempDir, acme, charge_count, start_proxy, wait_for_responses};
use crate::lab::mcp::stateless;
use crate::support;

#[test]
fn only_intercepted_calls_meet_the_fault() {
    let dir = TempDir::new("between");
    let mut lab = start_proxy(&dir, &["--fault", "lost-ack"], &[]);
    assert_eq!(lab.request("ping", &json!({}))["result"], json!({}));
    let tools = lab.request("tools/list", &json!({}));
    assert_eq!(tools["result"]["tools"].as_array().expect("tools").len(), 4);
    assert_eq!(lab.request("nonsense", &json!({}))["error"]["code"], -32_601);
    // The first call takes effect, but its response is withheld, so the client cancels and retries.
    let id = lab.call("tools/call", &acme());
    while charge_count(&mut lab) != 1 {
        thread::sleep(Duration::from_millis(5));
    }
    let cancel = json!({ "jsonrpc": "2.0", "method": "notifications/cancelled", "params": { "requestId": id } });
    lab.send(&cancel.to_string());
    let again = lab.request("tools/call", &acme());
    assert_eq!(again["result"]["structuredContent"]["id"], "ch_2", "the server's own answer: {again}");
    assert_eq!(charge_count(&mut lab), 2);
    // Another customer is another task. The server enforces its own, smaller size limit.
    let mut other = acme();
    other["arguments"]["customer"] = json!("zeta");
    assert_eq!(lab.request("tools/call", &other)["result"]["structuredContent"]["id"], "ch_3");
    let long = json!({ "name": "list_charges", "arguments": { "customer": "x".repeat(100_000) } });
    lab.call("tools/call", &long);
    let refused = lab.receive();
    assert!(refused["error"]["message"].as_str().unwrap().contains("65536 bytes"), "{refused}");
    let (code, output) = lab.end();
    let text = r#"!   2  create_charge {"amountCents":4900,"customer":"acme"}
    1  create_charge {"amountCents":4900,"customer":"zeta"}
Executed more than once: 1 of 2
"#;
    assert!(code == Some(0) && output.contains(text), "{output}");
}

#[test]
fn the_report_names_the_faulted_tool_and_a_pattern_that_selected_none() {
    let dir = TempDir::new("patterns");
    let mut lab = start_proxy(&dir, &["--fault", "error-after", "--match", "create_*", "--match", "refund"], &[]);

    lab.request("tools/call", &acme());

    let (_, output) = lab.end();
    assert!(output.contains("Fault injected into: create_charge.\n"), "{output}");
    assert_eq!(output.matches("selected no request").count(), 1, "{output}");
    assert!(output.contains(r#"--match "refund" selected no request"#), "{output}");
}

/// The record and the final report agree.
#[test]
fn different_arguments_are_different_tasks() {
    for (customer, keys, repeated) in
        [("zeta", [None; 2], false), ("acme", [None; 2], true), ("acme", [Some("a"), Some("b")], true)]
    {
        let dir = TempDir::new(&format!("tasks-{customer}-{}", keys[0].is_some()));
        let record = dir.0.join("run.json");
        let mut lab = start_proxy(&dir, &["--out", record.to_str().expect("UTF-8")], &[]);
        for (customer, key) in ["acme", customer].into_iter().zip(keys) {
            let mut call = acme();
            call["arguments"]["customer"] = json!(customer);
            if let Some(key) = key {
                call["arguments"]["idempotencyKey"] = json!(key);
            }
            assert_eq!(lab.request("tools/call", &call)["result"]["isError"], false);
        }
        let (_, output) = lab.end();
        assert!(
            output.contains(if repeated { "more than once: 1 of 1" } else { "more than once: 0 of 2" }),
            "{output}"
        );
        let trace = input::record(&record).unwrap();
        assert_eq!((trace.ledger().len(), trace.knows_ledger()), (2, true));
        assert_eq!(trace.verdict(), if repeated { Verdict::Duplicate } else { Verdict::ExactlyOnce });
        let mut app = App::showing(trace, LessonState::built_in(), Appearance::default());
        app.perform(Action::End);
        let screen = Picture::of(&app, (100, 30)).text();
        assert_eq!((screen.contains("2 executions"), screen.contains(" DUP")), (true, repeated), "{screen}");
    }
}

#[test]
fn the_ledger_matches_the_servers_own() {
    for (fault, key, charges) in [
        ("none", None, 1),
        ("redelivery", None, 2),
        ("redelivery", Some("k"), 1),
        ("error-after", None, 1),
        ("lost-request", None, 0),
    ] {
        let dir = TempDir::new(&format!("books-{fault}-{}", key.is_some()));
        let record = dir.0.join("run.json");
        let args = ["--fault", fault, "--match", "create_*", "--time-scale", "0.01", "--out", record.to_str().unwrap()];
        let mut lab = start_proxy(&dir, &args, &[]);
        let mut call = acme();
        if let Some(key) = key {
            call["arguments"]["idempotencyKey"] = json!(key);
        }
        let id = lab.call("tools/call", &call);
        if fault != "lost-request" {
            let response = lab.receive();
            assert_eq!(
                (&response["id"], &response["result"]["isError"]),
                (&json!(id), &json!(fault.starts_with("error"))),
                "{fault}: {response}"
            );
            wait_for_responses(&record, if fault == "redelivery" { 2 } else { 1 });
        }
        assert_eq!(charge_count(&mut lab), charges, "{fault}: the server's own count");
        let (_, output) = lab.end();
        let counted = if charges == 0 { "Intercepted 1 call,".to_owned() } else { format!("{charges}  create_charge") };
        assert!(output.contains(&counted), "{fault}: {output}");
    }
}

#[test]
fn the_report_distinguishes_interception_from_execution() {
    let dir = TempDir::new("intercepted");
    let mut lab = start_proxy(&dir, &[], &[]);
    lab.request("tools/list", &json!({}));
    assert_eq!(charge_count(&mut lab), 0);
    assert!(lab.end().1.contains("No tool call was intercepted."));
    let mut lab = start_proxy(&dir, &[], &[]);
    let wrong = json!({ "name": "create_charge", "arguments": { "amountCents": 0 } });
    assert_eq!(lab.request("tools/call", &wrong)["result"]["isError"], true);
    let batch = json!([{ "jsonrpc": "2.0", "id": 9, "method": "tools/call", "params": acme() }]);
    lab.send(&batch.to_string());
    lab.receive();
    let output = lab.end().1;
    assert!(output.contains("Warning: A tool call in a batch") && output.contains("observed no execution"), "{output}");
    let mut lab = start_proxy(&dir, &["--fault", "error-after", "--errors", "protocol"], &[]);
    assert_eq!(lab.request("tools/call", &acme())["error"]["code"], -32_603);
}

#[test]
fn a_count_tool_and_a_key_settle_the_verdict_without_a_handshake() {
    let count = ["--count-tool", r#"list_charges {"limit": 1}"#, "--pointer", "/count", "--settle", "10ms"];
    // The server charges and then reports an error, which only a count can reveal.
    let server = ["--", support::PROGRAM, "lab", "--mcp-stdio", "--fault", "error-after"];
    for (options, expected) in [(&[][..], (1, false)), (&count, (2, true))] {
        let dir = TempDir::new("count-tool");
        let record = dir.0.join("run.json");
        let mut lab =
            Lab::start(&dir, &[&["--key", "order", "--out", record.to_str().unwrap()], options, &server].concat());
        for cents in [1, 2] {
            let arguments = json!({ "customer": "acme", "amountCents": cents, "order": 7 });
            lab.request(
                "tools/call",
                &json!({ "name": "create_charge", "arguments": arguments, "_meta": stateless::meta() }),
            );
        }
        let (_, output) = lab.end();
        let trace = input::record(&record).unwrap();
        assert_eq!((trace.ledger().len(), trace.knows_ledger()), expected, "{output}");
        assert_eq!(trace.verdict() == Verdict::Duplicate, !options.is_empty(), "{output}");
    }
}
