//! The pinned key's record, the true hash, and the circumstances of `whatIf`.

use retryscope::model::Scenario;
use retryscope::model::circumstance::CircumstanceKind;
use retryscope::model::spec::RunSpec;
use retryscope::search::safety::Failure;
use retryscope::search::{Bounds, Forbid};
use retryscope::trace::{Report, Trace, steps};
use serde_json::{Value, json};
use strum::VariantNames as _;

use self::Expected::{Always, ByFault};
use crate::support::text::assert_contains;

const FAULTS: [&str; 4] = ["none", "lost-ack", "late-commit", "redelivery"];

/// How a run ends.
#[derive(Clone, Copy)]
struct Ending {
    /// The charges for each operation.
    charges: &'static [usize],
    /// How many agents report "unknown".
    unknown: usize,
    /// How many agents report "failed". All other agents report "completed".
    failed: usize,
}

const ONCE: Ending = Ending { charges: &[1], unknown: 0, failed: 0 };
const TWICE: Ending = Ending { charges: &[2], unknown: 0, failed: 0 };
const THREE_TIMES: Ending = Ending { charges: &[3], unknown: 0, failed: 0 };
const ONCE_UNKNOWN: Ending = Ending { charges: &[1], unknown: 1, failed: 0 };

/// The endings of one strategy under the [`FAULTS`].
#[derive(Clone, Copy)]
enum Expected {
    Always(Ending),
    ByFault { none: Ending, lost_ack: Ending, late_commit: Ending, redelivery: Ending },
}

struct Row {
    what_if: &'static [&'static str],
    hashed: Expected,
    pinned: Expected,
    /// A pinned key whose harness knows how long the service keeps keys, if the circumstances change that time.
    true_lifetime: Option<Expected>,
}

/// The values come from a separate simulation that asks `decide` in the starter's `once.py`.
const RESULTS: &[Row] = &[
    Row { what_if: &[], hashed: Always(ONCE), pinned: Always(ONCE), true_lifetime: None },
    Row { what_if: &["agent-restarts"], hashed: Always(ONCE), pinned: Always(ONCE), true_lifetime: None },
    Row {
        what_if: &["keys-ignored"],
        hashed: ByFault { none: ONCE, lost_ack: TWICE, late_commit: TWICE, redelivery: TWICE },
        pinned: ByFault { none: ONCE, lost_ack: TWICE, late_commit: TWICE, redelivery: TWICE },
        true_lifetime: Some(ByFault {
            none: ONCE,
            lost_ack: ONCE_UNKNOWN,
            late_commit: ONCE_UNKNOWN,
            redelivery: TWICE,
        }),
    },
    Row { what_if: &["slow-service"], hashed: Always(ONCE_UNKNOWN), pinned: Always(ONCE_UNKNOWN), true_lifetime: None },
    Row {
        what_if: &["model-rewords"],
        hashed: ByFault { none: ONCE, lost_ack: TWICE, late_commit: TWICE, redelivery: ONCE },
        pinned: Always(ONCE),
        true_lifetime: None,
    },
    Row {
        what_if: &["key-expires"],
        hashed: ByFault { none: ONCE, lost_ack: TWICE, late_commit: TWICE, redelivery: ONCE },
        pinned: ByFault { none: ONCE, lost_ack: TWICE, late_commit: TWICE, redelivery: ONCE },
        true_lifetime: Some(ByFault {
            none: ONCE,
            lost_ack: ONCE_UNKNOWN,
            late_commit: ONCE_UNKNOWN,
            redelivery: ONCE,
        }),
    },
    Row {
        what_if: &["second-operation"],
        hashed: Always(Ending { charges: &[1, 0], unknown: 0, failed: 0 }),
        pinned: Always(Ending { charges: &[1, 1], unknown: 0, failed: 0 }),
        true_lifetime: None,
    },
    Row { what_if: &["second-worker"], hashed: Always(ONCE), pinned: Always(ONCE), true_lifetime: None },
    Row {
        what_if: &["error-after-effect"],
        hashed: Always(ONCE_UNKNOWN),
        pinned: Always(ONCE_UNKNOWN),
        true_lifetime: None,
    },
    Row { what_if: &["longer-timeout"], hashed: Always(ONCE), pinned: Always(ONCE), true_lifetime: None },
    Row {
        what_if: &["no-retry"],
        hashed: ByFault { none: ONCE, lost_ack: ONCE_UNKNOWN, late_commit: ONCE_UNKNOWN, redelivery: ONCE },
        pinned: ByFault { none: ONCE, lost_ack: ONCE_UNKNOWN, late_commit: ONCE_UNKNOWN, redelivery: ONCE },
        true_lifetime: None,
    },
    Row { what_if: &["no-responses"], hashed: Always(ONCE_UNKNOWN), pinned: Always(ONCE_UNKNOWN), true_lifetime: None },
    Row { what_if: &["turn-repeats"], hashed: Always(ONCE), pinned: Always(ONCE), true_lifetime: None },
    Row {
        what_if: &["rejected"],
        hashed: Always(Ending { charges: &[0], unknown: 0, failed: 1 }),
        pinned: ByFault {
            none: Ending { charges: &[0], unknown: 0, failed: 1 },
            lost_ack: Ending { charges: &[0], unknown: 1, failed: 0 },
            late_commit: Ending { charges: &[0], unknown: 1, failed: 0 },
            redelivery: Ending { charges: &[0], unknown: 0, failed: 1 },
        },
        true_lifetime: None,
    },
    Row { what_if: &["person-decides"], hashed: Always(ONCE), pinned: Always(ONCE), true_lifetime: None },
    Row {
        what_if: &["agent-restarts", "model-rewords"],
        hashed: Always(TWICE),
        pinned: Always(ONCE),
        true_lifetime: None,
    },
    Row {
        what_if: &["agent-restarts", "keys-ignored"],
        hashed: ByFault { none: TWICE, lost_ack: TWICE, late_commit: TWICE, redelivery: THREE_TIMES },
        pinned: ByFault { none: TWICE, lost_ack: TWICE, late_commit: TWICE, redelivery: THREE_TIMES },
        true_lifetime: Some(ByFault {
            none: ONCE_UNKNOWN,
            lost_ack: ONCE_UNKNOWN,
            late_commit: ONCE_UNKNOWN,
            redelivery: Ending { charges: &[2], unknown: 1, failed: 0 },
        }),
    },
    Row {
        what_if: &["agent-restarts", "key-expires"],
        hashed: ByFault { none: ONCE, lost_ack: ONCE, late_commit: TWICE, redelivery: ONCE },
        pinned: ByFault { none: ONCE, lost_ack: ONCE, late_commit: TWICE, redelivery: ONCE },
        true_lifetime: Some(ByFault { none: ONCE, lost_ack: ONCE, late_commit: TWICE, redelivery: ONCE }),
    },
    Row {
        what_if: &["second-worker", "model-rewords"],
        hashed: Always(TWICE),
        pinned: Always(ONCE),
        true_lifetime: None,
    },
    Row {
        what_if: &["second-worker", "keys-ignored"],
        hashed: ByFault { none: TWICE, lost_ack: THREE_TIMES, late_commit: THREE_TIMES, redelivery: THREE_TIMES },
        pinned: ByFault { none: ONCE, lost_ack: TWICE, late_commit: TWICE, redelivery: TWICE },
        true_lifetime: Some(ByFault {
            none: ONCE,
            lost_ack: Ending { charges: &[1], unknown: 2, failed: 0 },
            late_commit: Ending { charges: &[1], unknown: 2, failed: 0 },
            redelivery: TWICE,
        }),
    },
    Row {
        what_if: &["second-worker", "key-expires"],
        hashed: ByFault { none: ONCE, lost_ack: TWICE, late_commit: THREE_TIMES, redelivery: ONCE },
        pinned: ByFault { none: ONCE, lost_ack: ONCE, late_commit: TWICE, redelivery: ONCE },
        true_lifetime: Some(ByFault { none: ONCE, lost_ack: ONCE, late_commit: TWICE, redelivery: ONCE }),
    },
    Row {
        what_if: &["turn-repeats", "model-rewords"],
        hashed: Always(TWICE),
        pinned: Always(ONCE),
        true_lifetime: None,
    },
    Row {
        what_if: &["turn-repeats", "keys-ignored"],
        hashed: ByFault { none: TWICE, lost_ack: THREE_TIMES, late_commit: THREE_TIMES, redelivery: THREE_TIMES },
        pinned: ByFault { none: ONCE, lost_ack: TWICE, late_commit: TWICE, redelivery: TWICE },
        true_lifetime: Some(ByFault {
            none: ONCE,
            lost_ack: ONCE_UNKNOWN,
            late_commit: ONCE_UNKNOWN,
            redelivery: TWICE,
        }),
    },
    Row {
        what_if: &["turn-repeats", "key-expires"],
        hashed: ByFault { none: TWICE, lost_ack: THREE_TIMES, late_commit: THREE_TIMES, redelivery: TWICE },
        pinned: ByFault { none: ONCE, lost_ack: TWICE, late_commit: TWICE, redelivery: ONCE },
        true_lifetime: Some(ByFault {
            none: ONCE,
            lost_ack: ONCE_UNKNOWN,
            late_commit: ONCE_UNKNOWN,
            redelivery: ONCE,
        }),
    },
];

fn file(mut strategy: Value, fault: &str, what_if: &[&str]) -> Value {
    strategy["onRefused"] = json!("fail");
    strategy["onExhausted"] = json!("escalate");
    json!({ "strategy": strategy, "fault": fault, "whatIf": what_if })
}

fn pinned(key_lifetime: &str) -> Value {
    json!({ "key": "pinned", "keyLifetime": key_lifetime, "material": ["customer", "amountCents"] })
}

fn spec(file: &Value) -> RunSpec {
    RunSpec::from_json(&file.to_string()).unwrap_or_else(|errors| panic!("{file}: {errors}"))
}

/// Counts the ledger's entries, and not the run's tally.
fn charges_for_each_operation(run: &Trace) -> Vec<usize> {
    let charges = |id| run.ledger().iter().filter(|charge| run.task_of(charge.agent).id == id).count();
    run.scenario().tasks().iter().map(|task| charges(task.id.clone())).collect()
}

fn count_reports(run: &Trace, is_counted: impl Fn(Report) -> bool) -> usize {
    run.agent_results().into_iter().filter(|agent| is_counted(agent.report.expect("a report").1)).count()
}

/// Each scenario file of [`RESULTS`], with its ending.
fn table() -> Vec<(Value, Ending)> {
    let mut cells = Vec::new();
    for row in RESULTS {
        let mut columns = vec![(json!({ "key": "hashed" }), row.hashed), (pinned("23h"), row.pinned)];
        if let Some(expected) = row.true_lifetime {
            let true_lifetime = if row.what_if.contains(&"keys-ignored") { "0s" } else { "20s" };
            columns.push((pinned(true_lifetime), expected));
        }

        for (strategy, expected) in columns {
            let endings = match expected {
                Always(ending) => [ending; FAULTS.len()],
                ByFault { none, lost_ack, late_commit, redelivery } => [none, lost_ack, late_commit, redelivery],
            };
            let files = FAULTS.map(|fault| file(strategy.clone(), fault, row.what_if));
            cells.extend(files.into_iter().zip(endings));
        }
    }
    cells
}

#[test]
fn every_circumstance_gives_the_result_of_the_real_rules() {
    let table = table();
    assert_eq!(table.len(), (2 * 24 + 8) * FAULTS.len());

    for (file, expected) in table {
        let run = spec(&file).simulate().unwrap();

        let unknown = count_reports(&run, |report| report == Report::UnknownEscalate);
        let failed = count_reports(&run, |report| matches!(report, Report::Failed | Report::FailedBecause(_)));
        assert_eq!(charges_for_each_operation(&run), expected.charges, "the charges of {file}");
        assert_eq!(unknown, expected.unknown, "the reports of \"unknown\" in {file}");
        assert_eq!(failed, expected.failed, "the reports of \"failed\" in {file}");
    }
}

#[test]
fn every_circumstance_has_a_row_of_results() {
    for name in CircumstanceKind::VARIANTS {
        assert!(RESULTS.iter().any(|row| row.what_if == [*name]), "add {name} to RESULTS");
    }
}

#[test]
fn the_order_of_the_circumstances_does_not_matter() {
    for (mut file, _) in table() {
        let run = spec(&file).simulate().unwrap();

        file["whatIf"].as_array_mut().unwrap().reverse();
        let reversed = spec(&file).simulate().unwrap();

        assert_eq!(run.events(), reversed.events(), "{file}");
        assert_eq!(steps::all(&run), steps::all(&reversed), "{file}");
    }
}

#[test]
fn a_saved_run_opens_as_the_same_run() {
    for (file, _) in table() {
        let original = spec(&file);

        assert_eq!(spec(&json!(original)), original, "{file}");
        assert_eq!(spec(&original.to_expanded_json()), original, "{file}");
    }
}

#[test]
fn a_record_changes_no_event_of_the_sixteen_runs() {
    for plain in Scenario::presets().map(RunSpec::from_scenario) {
        let with_pinned_key = plain.with_pinned_key().simulate().unwrap();

        assert_eq!(with_pinned_key.events(), plain.simulate().unwrap().events(), "{}", with_pinned_key.title());
    }
}

#[test]
fn a_scenario_runs_like_its_file() {
    let words = ["agent-restarts", "no-responses", "second-worker", "model-rewords", "person-decides"];
    for what_if in words {
        let text = file(pinned("23h"), "lost-ack", &[what_if]).to_string();
        let spec = RunSpec::from_json(&text).unwrap();

        let from_scenario = retryscope::sim::simulate(&Scenario::from_json(&text).unwrap()).unwrap();
        let from_settings = retryscope::sim::simulate(spec.settings()).unwrap();

        let expected = spec.simulate().unwrap();
        assert_eq!(from_scenario.events(), expected.events(), "{what_if}");
        assert_eq!(from_settings.events(), expected.events(), "{what_if}");
    }
}

#[test]
fn a_wrong_value_is_reported_with_its_position() {
    struct Case {
        fields: &'static str,
        problem: &'static str,
    }

    for Case { fields, problem } in [
        Case { fields: r#""strategy": {"key": "pined"}"#, problem: "strategy.key: " },
        Case { fields: r#""strategy": {"key": "pinned", "keyLifetime": "soon"}"#, problem: "strategy.keyLifetime: " },
        Case { fields: r#""strategy": {"key": "hashed", "keyLifetime": "1h"}"#, problem: "strategy.keyLifetime: " },
        Case { fields: r#""strategy": {"key": "pinned", "material": ["amount"]}"#, problem: "strategy.material" },
        Case { fields: r#""strategy": {"key": "pinned"}, "whatIf": ["agent-restart"]"#, problem: "whatIf[0]: " },
        Case { fields: r#""strategy": {"key": "pinned"}, "whatIf": ["no-retry", "no-retry"]"#, problem: "whatIf[1]: " },
        Case {
            fields: r#""strategy": {"key": "pinned"}, "whatIf": [{"key-expires": {"after": "1s"}}]"#,
            problem: "whatIf[0].key-expires",
        },
        Case { fields: r#""strategy": "verify-by-key", "whatIf": ["model-rewords"]"#, problem: "hashed" },
    ] {
        let text = format!("{{\"fault\": \"none\",\n{fields}}}");

        let error = RunSpec::from_json(&text).expect_err(&text).to_string();

        assert_contains(&error, problem);
        assert_contains(&error, "line 2");
    }
}

fn failure_if_keys_are_ignored(key_lifetime: &str) -> Option<Failure> {
    let spec = spec(&file(pinned(key_lifetime), "none", &["keys-ignored", "second-worker"]));
    let kinds = ["response-lost", "request-late"].map(|name| name.parse().unwrap()).to_vec();
    let mut search = spec.exploration(Bounds { kinds, faults: 2, ..Bounds::default() }, Forbid::USUAL.to_vec());
    while search.advance(32, || false) {}
    search.failure()
}

#[test]
fn a_search_keeps_the_record() {
    assert!(failure_if_keys_are_ignored("0s").is_none());
}

#[test]
fn a_counterexample_keeps_the_record() {
    let failure = failure_if_keys_are_ignored("23h").expect("a second charge");

    assert!(failure.spec().key_source().pin_options().is_some());
    assert_eq!(failure.spec().simulate().unwrap().worst(), failure.counterexample.kind);
}

/// Only a retry in the two seconds between the service's retention and the assumed lifetime charges twice.
#[test]
fn a_search_finds_a_fault_that_depends_on_the_records_deadline() {
    let duplicates = |key_lifetime: &str| {
        let mut file = file(pinned(key_lifetime), "none", &["error-after-effect"]);
        file["strategy"]["timeout"] = json!("2m");
        file["strategy"]["maxAttempts"] = json!(2);
        file["contract"] = json!({ "retention": "60s" });
        let spec = spec(&file);
        let kinds = ["response-late"].map(|name| name.parse().unwrap()).to_vec();
        let mut search = spec.exploration(Bounds { kinds, faults: 2, ..Bounds::default() }, Forbid::USUAL.to_vec());
        while search.advance(32, || false) {}
        search.findings().duplicates
    };

    assert_eq!(duplicates("50s"), 0);
    assert!(duplicates("62s") > 0);
}
