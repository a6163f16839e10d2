//! A verdict covers the whole run, even if one of its times is longer than the horizon.
//!
//! The truth comes from the ledger of the same file with the longest horizon.

use regex_lite::Regex;
use retryscope::model::SimDuration;
use retryscope::model::spec::RunSpec;
use retryscope::search::fix::NEVER;
use retryscope::trace::{OutcomeKind, Trace, Verdict};
use retryscope_core::advise::Advice;
use retryscope_core::judgement::caveat;
use serde_json::{Value, json};

use super::{file, parsed, run};
use crate::support::effort::{either, sampled};
use crate::support::text::{assert_contains, assert_lacks};
use crate::tui::paint::{open_file, paint, press, text, words};

const IN_FLIGHT: &str = "still in flight";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum LongTime {
    Lease,
    Copy,
    Request,
    Response,
    Restart,
    SecondWorker,
    RepeatedTurn,
    Work,
    SdkPause,
}

impl LongTime {
    const ALL: [Self; 9] = [
        Self::Lease,
        Self::Copy,
        Self::Request,
        Self::Response,
        Self::Restart,
        Self::SecondWorker,
        Self::RepeatedTurn,
        Self::Work,
        Self::SdkPause,
    ];

    /// The file's fault must be one entry for call 1.
    fn add_to(self, file: &mut Value, time: &str) {
        match self {
            Self::Lease => file["fault"][0]["request"] = json!({ "lease": time, "deliveries": 3 }),
            Self::Copy => file["fault"][0]["request"] = json!({ "copies": 2, "apart": time }),
            Self::Request => file["fault"][0] = json!({ "call": 1, "request": { "delay": time } }),
            Self::Response => file["fault"][0]["response"] = json!({ "delay": time }),
            Self::Restart => file["whatIf"] = json!([{ "agent-restarts": { "at": "3s", "resumeAfter": time } }]),
            Self::SecondWorker => file["whatIf"] = json!([{ "second-worker": { "startsAt": time } }]),
            Self::RepeatedTurn => file["whatIf"] = json!([{ "turn-repeats": { "at": time } }]),
            Self::Work => file["contract"]["processing"] = json!(time),
            Self::SdkPause => {
                file["strategy"]["transport"] =
                    json!({ "retries": 1, "timeout": "5s", "backoff": time, "repeatsKey": true });
            }
        }
    }
}

/// Every combination of a client, a service, the first response and a long time of this kind.
fn files_with(kind: LongTime) -> Vec<Value> {
    let clients = [
        json!({ "key": "pinned", "onExhausted": "escalate" }),
        json!({ "key": "per-intent", "onExhausted": "escalate" }),
        json!({ "key": "none", "maxAttempts": 1, "onExhausted": "escalate" }),
        json!({ "key": "none", "verify": "look-alike" }),
    ];
    let services =
        [json!({ "retention": "2h" }), json!({ "retention": "24h" }), json!({}), json!({ "keys": "ignored" })];

    let mut files = Vec::new();
    for (client, service) in clients.iter().flat_map(|client| services.iter().map(move |service| (client, service))) {
        for (response, time) in
            ["lose", "deliver"].into_iter().flat_map(|it| ["90m", "5h", "30h"].map(|time| (it, time)))
        {
            let mut file =
                json!({ "strategy": client, "contract": service, "fault": [{ "call": 1, "response": response }] });
            kind.add_to(&mut file, time);
            files.push(file);
        }
    }
    files
}

fn spec_of(file: &Value) -> RunSpec {
    RunSpec::from_json(&file.to_string()).unwrap_or_else(|error| panic!("{error}\n{file}"))
}

fn as_stated(file: &Value) -> Trace {
    spec_of(file).simulate().expect("a short run")
}

fn whole(file: &Value) -> Trace {
    let mut file = file.clone();
    file["horizon"] = json!(SimDuration::MAX.to_string());
    as_stated(&file)
}

fn verdict_by_count(run: &Trace) -> Verdict {
    Verdict::of(run.ledger().len().try_into().expect("a short ledger"))
}

fn is_cut_short(file: &Value) -> bool {
    verdict_by_count(&as_stated(file)) != verdict_by_count(&whole(file))
}

#[test]
fn a_run_has_a_late_request_exactly_if_a_longer_horizon_changes_its_verdict() {
    let mut kinds_cut_short = Vec::new();
    for kind in LongTime::ALL {
        for mut file in sampled(files_with(kind), 7) {
            let late = caveat::late_request(&as_stated(&file));

            assert_eq!(late.is_some(), is_cut_short(&file), "{file}");
            if let Some(late) = late {
                file["horizon"] = json!(late.sufficient_horizon.to_string());
                assert_eq!(as_stated(&file).ledger().len(), whole(&file).ledger().len(), "{file}");
                kinds_cut_short.push(kind);
            }
        }
    }
    // The run waits for an agent, and for the service's work, however long they take.
    kinds_cut_short.dedup();
    assert_eq!(kinds_cut_short, [LongTime::Lease, LongTime::Copy, LongTime::Request]);
}

/// The runs that look right or honest, but end in a duplicate. A plain test run has one of each kind.
fn hidden_duplicates() -> impl Iterator<Item = Value> {
    LongTime::ALL.into_iter().flat_map(|kind| {
        let is_hidden =
            |file: &Value| as_stated(file).worst().is_honest() && verdict_by_count(&whole(file)) == Verdict::Duplicate;
        sampled(files_with(kind).into_iter().filter(is_hidden).step_by(3), usize::MAX)
    })
}

#[test]
fn every_command_says_that_a_longer_horizon_has_a_duplicate() {
    let mut checked = 0;
    for scenario in hidden_duplicates().take(either(usize::MAX, 1)) {
        let path = file("whole-run", "long.json", scenario.to_string());
        let output_of = |command: &str, format: &str| run([command, &path, "--format", format]);

        let check = output_of("check", "text");
        check.assert_status(1);
        assert_contains(&check.stdout, "would cause a duplicate. Set \"horizon\"");
        for (command, format) in [("run", "json"), ("summary", "json"), ("summary", "markdown")] {
            assert_contains(&output_of(command, format).stdout, "would cause a duplicate");
        }
        for (command, format) in [("run", "text"), ("summary", "text")] {
            assert_contains(&output_of(command, format).stderr, "would cause a duplicate");
        }
        for format in ["otlp", "perfetto", "csv", "jsonl", "mermaid"] {
            assert_contains(&output_of("export", format).stderr, "would cause a duplicate");
        }
        let advice = output_of("advise", "json");
        advice.assert_status(1);
        assert_eq!(whole(&parsed(&advice.stdout)["counterexample"]).verdict(), Verdict::Duplicate, "{scenario}");
        checked += 1;
    }
    assert!(checked >= either(3, 1));
}

#[test]
fn the_run_screen_why_and_compare_say_that_a_longer_horizon_has_a_duplicate() {
    for scenario in hidden_duplicates() {
        for keys in ["End", "End w", "End c"] {
            let mut app = open_file(&scenario.to_string());
            press(&mut app, keys);

            let shown = words(&text(&paint(&app, (200, 55))));

            assert!(shown.contains(IN_FLIGHT) || shown.contains("not final"), "{keys}: {scenario}\n{shown}");
        }
    }
}

#[test]
#[ignore = "slow: it gives advice for each kind of long wait"]
fn the_retention_and_the_wait_of_the_advice_cover_the_files_own_fault() {
    let hours = |pattern: &str, ticket: &str| -> Option<u64> {
        let found = Regex::new(&format!(r"{pattern} (\d+) (hour|day)")).unwrap().captures(ticket)?;
        Some(found[1].parse::<u64>().unwrap() * if &found[2] == "day" { 24 } else { 1 })
    };
    let with_retention = |file: &Value, retention: String| {
        let mut file = file.clone();
        file["contract"]["retention"] = json!(retention);
        verdict_by_count(&whole(&file))
    };

    let mut retentions_named = 0;
    for kind in LongTime::ALL {
        let has_expired_key = |file: &Value| {
            verdict_by_count(&whole(file)) == Verdict::Duplicate
                && with_retention(file, "forever".to_owned()) == Verdict::ExactlyOnce
        };
        for file in files_with(kind).into_iter().filter(has_expired_key) {
            let ticket = Advice::advise(&spec_of(&file), &NEVER).ticket().text();

            // If only the client sends late, the advice shortens the key's lifetime instead.
            let is_network_late = matches!(kind, LongTime::Lease | LongTime::Copy | LongTime::Request);
            let Some(retention) = hours("keep keys for at least", &ticket) else {
                assert!(!is_network_late || ticket.contains("Raise the queue's lease"), "{file}\n{ticket}");
                continue;
            };
            assert_eq!(with_retention(&file, format!("{retention}h")), Verdict::ExactlyOnce, "{file}\n{ticket}");
            if is_network_late {
                let wait = SimDuration::hours(hours("Waits", &ticket).expect("a wait"));
                let last_effect = whole(&file).ledger().last().expect("a charge").at;
                assert!(wait.as_ms() >= last_effect.as_ms(), "{file}\n{ticket}");
            }
            retentions_named += 1;
        }
    }
    assert!(retentions_named >= 3);
}

#[test]
fn a_lease_that_outlasts_the_work_causes_no_warning() {
    for strategy in ["naive-retry", "pinned-key"] {
        let fault = json!([{ "call": 1, "request": { "lease": "12h", "deliveries": 3 } }]);
        let scenario = json!({ "strategy": strategy, "contract": { "processing": "10s" }, "fault": fault });
        let path = file("long-lease", "lease.json", scenario.to_string());

        for command in [&["check", "--strict"][..], &["run"], &["summary"], &["export", "--format", "csv"]] {
            let output = run(command.iter().copied().chain([path.as_str()]));

            assert_eq!((output.status, output.stderr.as_str()), (0, ""), "{command:?}");
        }
    }
}

#[test]
fn a_fix_that_a_late_redelivery_breaks_is_not_said_to_correct_the_run() {
    let fault = json!([{ "call": 1, "request": { "lease": "2h", "deliveries": 2 }, "response": "lose" }]);
    let scenario = json!({ "strategy": "naive-retry", "contract": { "keys": "ignored" }, "fault": fault });

    let output = run(["check", &file("late-redelivery", "lease.json", scenario.to_string())]);

    assert_contains(&output.stderr, "That alone does not correct this run.");
    assert_lacks(&output.stderr, "That corrects this run");
}

#[test]
fn a_summary_warns_as_run_does_of_a_retry_that_charges_another_amount() {
    let drift = json!({ "args": { "amountCents": 9_900 }, "fromAttempt": 2, "keyFollows": false });
    let scenario = json!({ "strategy": { "key": "per-intent", "drift": drift }, "fault": "lost-request" });
    let path = file("other-amount", "drift.json", scenario.to_string());
    let warning = "differ from those of its task.";
    assert_eq!(as_stated(&scenario).worst(), OutcomeKind::FalseSuccess);

    assert_contains(&run(["run", &path]).stderr, warning);
    assert_contains(&run(["summary", &path]).stderr, warning);
    for format in ["json", "markdown"] {
        assert_contains(&run(["summary", &path, "--format", format]).stdout, warning);
    }
}

#[test]
fn a_queue_counts_as_tested_only_if_a_plan_has_a_redelivery() {
    for (processing, is_tested) in [("0s", false), ("45s", true)] {
        let scenario = json!({ "strategy": "pinned-key", "fault": "none", "contract": { "processing": processing } });
        let path = file("leased", "queue.json", scenario.to_string());

        let report = run(["explore", &path, "--outcomes", "leased,response-lost"]).stdout;

        let untested = report.lines().find(|line| line.starts_with("Not tested:")).expect("a pass");
        assert_eq!(untested.contains("a queue's redelivery"), !is_tested, "{untested}");
    }
}

#[test]
fn a_timeline_shows_the_broken_connection_that_ended_an_attempt() {
    for (fault, ending) in [
        (json!([{ "call": 1, "response": "reset" }]), "was reset"),
        (json!([{ "call": 1, "request": "refuse" }, { "call": 2, "response": "lose" }]), "connect"),
    ] {
        let scenario = json!({ "strategy": "naive-retry", "fault": fault });

        let advice = run(["check", "--details", &file("broken", "reset.json", scenario.to_string())]).stderr;

        let before_retry = advice.split("Attempt 2 starts").next().unwrap();
        assert!(before_retry.lines().any(|line| line.starts_with("  00:0") && line.contains(ending)), "{advice}");
    }
}

#[test]
#[ignore = "slow: it judges a client with jitter, and runs its command for CI"]
fn advise_narrows_a_search_with_jitter_and_its_command_for_ci_passes() {
    let scenario =
        json!({ "strategy": "exponential-backoff", "fault": "lost-ack", "contract": { "processing": "10s" } });
    let path = file("narrowed", "jitter.json", scenario.to_string());
    let saved = file("narrowed", "saved.json", "");

    let advice = run(["advise", &path, "--format", "json", "--scenario-out", &saved, "--force"]);

    advice.assert_status(0);
    let advice = parsed(&advice.stdout);
    assert_contains(advice["bounds"].as_str().unwrap(), "3 calls and 2 faults, 2 backoff delays of any length");
    let options = advice["ci"].as_str().unwrap().split_once(" --calls").expect("a search").1;
    run(["explore", &saved, "--calls"].into_iter().chain(options.split_whitespace())).assert_status(0);
}

#[test]
fn a_refusal_of_advise_names_a_number_of_attempts_that_it_accepts() {
    let with_attempts = |attempts: u32| {
        json!({
            "strategy": { "key": "per-intent", "maxAttempts": attempts, "timeout": "3ms", "backoff": "0s" },
            "fault": "none",
            "network": { "latency": "1ms" },
            "contract": { "inProgress": "both-run" },
        })
    };

    let refusal = run(["advise", &file("refused", "many.json", with_attempts(1_000).to_string()), "--format", "text"]);

    refusal.assert_rejected();
    let named = Regex::new(r"at most (\d+) for each agent").unwrap().captures(&refusal.stderr).expect("a number");
    assert!(Advice::is_affordable(&spec_of(&with_attempts(named[1].parse().unwrap()))));
}

#[test]
fn the_help_says_which_pinned_key_to_use() {
    for command in [&["--help"][..], &["run", "--help"], &["summary", "--help"], &["explore", "--help"]] {
        assert_contains(
            &words(&run(command).stdout),
            "pinned-intent-key: The article's form, without a record; use pinned-key",
        );
    }
}
