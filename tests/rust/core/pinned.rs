//! The pinned key's record, the true hash, and the circumstances of `whatIf`.

use retryscope::model::Scenario;
use retryscope::search::{Bounds, Forbid};
use retryscope::trace::{Report, Trace};
use retryscope_core::internal::circumstance::CircumstanceKind;
use retryscope_core::internal::spec::{HasSpec as _, RunSpec};
use retryscope_core::internal::steps;
use serde_json::{Value, json};
use strum::VariantNames as _;

const FAULTS: [&str; 4] = ["none", "lost-ack", "late-commit", "redelivery"];

/// The charges under each of [`FAULTS`], or one value if all agree, for a hashed key, a pinned key, and a pinned key
/// whose harness knows the true lifetime. `U` and `F` are an agent's report "unknown" and "failed". `1+0` is two
/// operations. The values come from a separate simulation that asks `decide` in the starter's `once.py`.
const RESULTS: &str = "
nothing                      | 1       | 1
agent-restarts               | 1       | 1
keys-ignored                 | 1/2/2/2 | 1/2/2/2     | 1/1U/1U/2
slow-service                 | 1U      | 1U
model-rewords                | 1/2/2/1 | 1
key-expires                  | 1/2/2/1 | 1/2/2/1     | 1/1U/1U/1
second-operation             | 1+0     | 1+1
second-worker                | 1       | 1
error-after-effect           | 1U      | 1U
longer-timeout               | 1       | 1
no-retry                     | 1/1U/1U/1 | 1/1U/1U/1
no-responses                 | 1U      | 1U
turn-repeats                 | 1       | 1
rejected                     | 0F      | 0F/0U/0U/0F
person-decides               | 1       | 1
agent-restarts model-rewords | 2       | 1
agent-restarts keys-ignored  | 2/2/2/3 | 2/2/2/3     | 1U/1U/1U/2U
agent-restarts key-expires   | 1/1/2/1 | 1/1/2/1     | 1/1/2/1
second-worker model-rewords  | 2       | 1
second-worker keys-ignored   | 2/3/3/3 | 1/2/2/2     | 1/1UU/1UU/2
second-worker key-expires    | 1/2/3/1 | 1/1/2/1     | 1/1/2/1
turn-repeats model-rewords   | 2       | 1
turn-repeats keys-ignored    | 2/3/3/3 | 1/2/2/2     | 1/1U/1U/2
turn-repeats key-expires     | 2/3/3/2 | 1/2/2/1     | 1/1U/1U/1";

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
fn result(run: &Trace) -> String {
    let charges = |id| run.ledger().iter().filter(|charge| run.task_of(charge.agent).id == id).count().to_string();
    let charges: Vec<String> = run.scenario().tasks().iter().map(|task| charges(task.id.clone())).collect();
    let reports = run.agent_results().into_iter().map(|agent| match agent.report.expect("a report").1 {
        Report::Completed => "",
        Report::UnknownEscalate => "U",
        Report::Failed | Report::FailedBecause(_) => "F",
    });
    charges.join("+") + &reports.collect::<String>()
}

/// Each file of the table, with its result.
fn table() -> Vec<(Value, &'static str)> {
    let mut cells = Vec::new();
    for row in RESULTS.trim().lines() {
        let mut columns = row.split('|').map(str::trim);
        let what_if: Vec<&str> = columns.next().expect("a name").split(' ').filter(|word| *word != "nothing").collect();
        let true_lifetime = if what_if.contains(&"keys-ignored") { "0s" } else { "20s" };
        for (results, strategy) in columns.zip([json!({ "key": "hashed" }), pinned("23h"), pinned(true_lifetime)]) {
            let results = results.split('/').cycle().zip(FAULTS);
            cells.extend(results.map(|(result, fault)| (file(strategy.clone(), fault, &what_if), result)));
        }
    }
    cells
}

#[test]
fn every_circumstance_gives_the_result_of_the_real_rules() {
    let table = table();
    assert_eq!(table.len(), (2 * 24 + 8) * FAULTS.len());
    for (file, expected) in table {
        assert_eq!(result(&spec(&file).simulate().unwrap()), expected, "{file}");
    }
}

#[test]
fn the_order_of_the_circumstances_does_not_matter() {
    for (mut file, _) in table() {
        let run = spec(&file).simulate().unwrap();
        file["whatIf"].as_array_mut().unwrap().reverse();
        let reversed = spec(&file).simulate().unwrap();
        assert_eq!((run.events(), steps::all(&run)), (reversed.events(), steps::all(&reversed)), "{file}");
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
fn the_released_reader_refuses_what_it_would_drop() {
    for (file, field) in [
        (file(pinned("23h"), "none", &[]), "strategy.key"),
        (file(json!({ "key": "none" }), "none", &["agent-restarts"]), "whatIf"),
    ] {
        let error = Scenario::from_json(&file.to_string()).expect_err(field).to_string();
        assert!(error.starts_with(field), "{error}");
    }
}

#[test]
fn a_wrong_value_is_reported_with_its_position() {
    for (fields, problem) in [
        (r#""strategy": {"key": "pined"}"#, "strategy.key: "),
        (r#""strategy": {"key": "pinned", "keyLifetime": "soon"}"#, "strategy.keyLifetime: "),
        (r#""strategy": {"key": "hashed", "keyLifetime": "1h"}"#, "strategy.keyLifetime: "),
        (r#""strategy": {"key": "pinned", "material": ["amount"]}"#, "strategy.material"),
        (r#""strategy": {"key": "pinned"}, "whatIf": ["agent-restart"]"#, "whatIf[0]: "),
        (r#""strategy": {"key": "pinned"}, "whatIf": ["no-retry", "no-retry"]"#, "whatIf[1]: "),
        (r#""strategy": {"key": "pinned"}, "whatIf": [{"key-expires": {"after": "1s"}}]"#, "whatIf[0].key-expires"),
        (r#""strategy": "verify-by-key", "whatIf": ["model-rewords"]"#, "hashed"),
    ] {
        let text = format!("{{\"fault\": \"none\",\n{fields}}}");
        let error = RunSpec::from_json(&text).expect_err(&text).to_string();
        assert!(error.contains(problem) && error.contains("line 2"), "{text}\n{error}");
    }
}

#[test]
fn a_search_keeps_the_record_and_so_does_its_counterexample() {
    let failure = |key_lifetime| {
        let spec = spec(&file(pinned(key_lifetime), "none", &["keys-ignored", "second-worker"]));
        let kinds = ["response-lost", "request-late"].map(|name| name.parse().unwrap()).to_vec();
        let mut search = spec.exploration(Bounds { kinds, faults: 2, ..Bounds::default() }, Forbid::USUAL.to_vec());
        while search.advance(32, || false) {}
        search.failure()
    };
    assert!(failure("0s").is_none());

    let failure = failure("23h").expect("a second charge");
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

#[test]
fn every_circumstance_has_a_row_of_results() {
    let rows: Vec<&str> = RESULTS.lines().filter_map(|row| row.split('|').next()).map(str::trim).collect();
    for name in CircumstanceKind::VARIANTS {
        assert!(rows.contains(name), "add {name} to RESULTS");
    }
}
