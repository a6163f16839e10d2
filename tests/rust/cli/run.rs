//! `retryscope run`, which prints the events of one run, and `cases`, which prints the outcomes of the incidents.

use insta::assert_snapshot;
use serde_json::{Value, json};

use super::{file, parsed, stdout_of};

#[test]
fn run_narrates_each_event() {
    assert_snapshot!(stdout_of(["run"]), @r#"
    Task: charge acme $49.00 (task-42, tool create_charge). Goal: exactly once.
    Strategy: Verify then retry. At most 3 attempts; each waits 30 s for a response. Backoff after each attempt: 1 s. No idempotency key. After the backoff it looks for a charge with the same customer and amount. A refusal is retried. Out of attempts, it reports: failed.
    Fault: late-commit: call 1: the request takes 90 s to arrive.
    Service: keyed: a known idempotency key with the same arguments replays the first response; with different arguments it is refused; no key, or a new one, is a new charge.
    Service: The same idempotency key reused for another amount: refused, idempotency key reused with different parameters.
    Network: 2 s each way. The simulation continues for 1 h after the last report.

    00:00 agent: Attempt 1 starts with no idempotency key and a 30 s timeout.
    00:00 agent: The agent sends request 1, which will take 90 s to arrive.
    00:30 agent: Attempt 1 times out. With no response, the agent cannot know whether the charge was made.
    00:30 agent: The agent backs off until 00:31.
    00:31 agent: The agent checks whether attempt 1 made the charge: it sends lookup 1.
    00:33 service: Lookup 1 reaches the service.
    00:33 service: The lookup reads the ledger and finds no charge for acme and $49.00.
    00:33 service: The service sends lookup result 1.
    00:35 agent: The agent learns that the lookup found no charge.
    00:35 agent: Attempt 2 starts with no idempotency key and a 30 s timeout.
    00:35 agent: The agent sends request 2.
    00:37 service: Request 2 reaches the service.
    00:37 service: The service charges acme $49.00 for request 2: ch_1.
    00:37 service: The service sends response 2.
    00:39 agent: Response 2 reaches the agent: attempt 2 succeeded with ch_1.
    00:39 agent: The agent reports: completed.
    01:30 service: Request 1 reaches the service.
    01:30 service: The service charges acme $49.00 for request 1: ch_2. This is charge number 2.
    01:30 service: The service sends response 1.
    01:32 agent: Response 1 arrives, but the agent is no longer waiting for it.
    01:32 run: Nothing is in flight. The run is over.

    Ledger: 2 charges.
    ch_1 at 00:37: acme, $49.00, no idempotency key.
    ch_2 at 01:30: acme, $49.00, no idempotency key.
    The agent reported at 00:39: completed.
    Verdict: duplicate: the task took effect 2 times instead of once.
    Outcome: quiet duplicate. The agent reports success, so the extra charge goes unnoticed.
    "#);
}

fn naive_retry_as_json() -> Value {
    parsed(&stdout_of(["run", "--strategy", "naive-retry", "--fault", "lost-ack", "--format", "json"]))
}

#[test]
fn json_has_the_settings_and_the_result() {
    let run = naive_retry_as_json();

    assert_eq!(run["strategy"], "naive-retry");
    assert_eq!(run["fault"], "lost-ack");
    assert_eq!(run["quiet"], true);
    assert_eq!(
        run["ledger"][1],
        json!({"id": "ch_2", "customer": "acme", "amountCents": 4900, "atMs": 33000, "key": null})
    );
}

#[test]
fn json_has_all_events() {
    let run = naive_retry_as_json();

    let events = run["events"].as_array().unwrap();
    let kinds: Vec<&str> = events.iter().map(|event| event["kind"].as_str().unwrap()).collect();
    assert_eq!(kinds[..7], ["attemptStarted", "sent", "arrived", "committed", "lost", "timedOut", "paused"]);
    let commit = json!({"atMs": 2000, "who": "service", "kind": "committed", "charge": "ch_1", "message": 1,
        "messageKind": "request", "attempt": 1, "text": "The service charges acme $49.00 for request 1: ch_1."});
    assert_eq!(events[3], commit);
    for event in events {
        assert_ne!(event["text"].as_str().unwrap(), "", "{event}");
    }
}

#[test]
fn json_lists_a_single_agent_too() {
    let run = parsed(&stdout_of(["run", "--format", "json"]));

    let agents = json!([{"agent": 1, "task": "task-42", "outcome": "quiet-duplicate", "honest": false, "report": "completed",
        "reportedAtMs": 39000}]);
    assert_eq!(run["agents"], agents);
    assert_eq!(run["charges"], 2);
    assert_eq!(run["report"], "completed");
}

#[test]
fn the_scenario_in_the_json_gives_the_same_run() {
    let run = naive_retry_as_json();
    let path = file("fed-back", "again.json", run["scenario"].to_string());

    let again = stdout_of(["run", "--scenario", &path, "--format", "json"]);

    assert_eq!(parsed(&again), run);
}

#[test]
fn cases_lists_every_incident_with_the_outcome_that_its_file_expects() {
    let files = crate::support::folders::entries(concat!(env!("CARGO_MANIFEST_DIR"), "/src/core/assets/cases"));
    let cases = parsed(&stdout_of(["cases", "--format", "json"]));
    let text = stdout_of(["cases"]);
    assert_eq!((cases.as_array().unwrap().len(), text.split("\n\n").count()), (files.len(), files.len()));

    for ((file, case), paragraph) in files.iter().zip(cases.as_array().unwrap()).zip(text.split("\n\n")) {
        let name = file.file_stem().unwrap().to_str().unwrap();
        let scenario = parsed(&std::fs::read_to_string(file).unwrap());
        let outcome = scenario["expect"]["outcome"].as_str().unwrap();

        assert_eq!((&case["case"], &case["outcome"]), (&json!(name), &json!(outcome)));
        assert!(paragraph.starts_with(&format!("{name}: ")), "{paragraph}");
        assert!(paragraph.contains(scenario["about"]["sources"][0].as_str().unwrap()), "{paragraph}");
        assert!(paragraph.contains(&format!("charges={}", case["charges"])), "{paragraph}");
    }
}
