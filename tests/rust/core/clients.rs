//! The simulator reproduces every measured cell of tests/external/clients/results.md from the clients' retry policies.

use std::collections::BTreeSet;

use retryscope::model::Scenario;
use retryscope::model::number::counted;
use retryscope::sim::simulate;
use retryscope::trace::{Payload, Trace};
use retryscope_tools::lab::{faults, scale};
use serde_json::{Value, json};

/// Formats a run as `tests/external/clients/table.py` does.
fn cell(run: &Trace) -> String {
    let sent = run.messages().filter_map(|message| match message.payload {
        Payload::Request { copy_of: None, key, .. } => Some(key),
        _ => None,
    });
    let sent = sent.collect::<Vec<_>>();
    let keys = sent.iter().collect::<BTreeSet<_>>();
    let key = match (sent.len(), keys.len()) {
        (_, 1) if keys.contains(&None) => "no key",
        (1, 1) => "a key",
        (_, 1) => "same key",
        (sent, different) if sent == different && !keys.contains(&None) => "new key each",
        _ => "mixed keys",
    };
    let charges = counted(run.ledger().len(), "charge");
    let charges = if run.ledger().len() > 1 { format!("**{charges}**") } else { charges };
    format!("{charges}, {}, {key}, {}", counted(sent.len(), "attempt"), run.agent_results()[0].report_text())
}

/// The policies omit two details that change no cell: urllib3 has no backoff before its first retry, and reqwest-retry
/// and the retrying callers ignore `Retry-After`.
#[test]
fn simulator_reproduces_measured_client_behaviour() {
    let policies: Vec<Value> =
        serde_json::from_str(include_str!("../../external/clients/policies.json")).expect("policies");
    let page = include_str!("../../external/clients/results.md");
    let mut cells = 0;
    let mut measured_faults = BTreeSet::new();
    let mut wrong = Vec::new();
    for table in page.split("\n## ").filter(|table| table.contains("\n| fault |")) {
        let client = table.lines().next().expect("a heading");
        let mut rows = table.lines().filter_map(|line| line.strip_prefix("| ")?.strip_suffix(" |"));
        let modes = rows.next().expect("a head").split(" | ").skip(1).map(|mode| format!("{client}: {mode}"));
        let modes = modes.collect::<Vec<_>>();
        for row in rows {
            let (fault, measured) = row.split_once(" | ").expect("cells");
            // The simulator has no response body, so a policy cannot say how a client handles a broken one.
            if fault == "`broken-response`" {
                continue;
            }
            measured_faults.insert(fault);
            for (name, measured) in modes.iter().zip(measured.split(" | ")) {
                let policy = policies.iter().find(|policy| policy["name"] == **name);
                let policy = policy.unwrap_or_else(|| panic!("tests/external/clients/policies.json has no {name}"));
                // These clients treat 502, 503 and 504 like 500, and the default contract replays a commit after each.
                let fault_name = if fault.starts_with("`gateway-") { "error-after" } else { fault.trim_matches('`') };
                let plan = faults::named(fault_name).expect("a lab fault");
                let text = json!({ "strategy": policy, "fault": plan, "network": { "latency": "0s" } });
                let scenario = Scenario::from_json(&text.to_string()).expect("a scenario");
                let simulated = cell(&simulate(&scale::scaled(scenario, 0.1)).expect("a short run"));
                if simulated != measured {
                    wrong.push(format!("{name}, {fault}\n  measured:  {measured}\n  simulated: {simulated}"));
                }
                cells += 1;
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    // `.ci/clients` fails until a new fault is measured, so this test need not.
    assert!(measured_faults.contains("`lost-ack`"), "{measured_faults:?}");
    assert_eq!(cells, policies.len() * measured_faults.len(), "every policy is measured under the same faults");
}
