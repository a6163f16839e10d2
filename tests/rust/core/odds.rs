//! Checks probabilities against plan counts, sampling and closed forms, and maps against the simulator.

use std::sync::LazyLock;
use std::sync::atomic::AtomicBool;

use retryscope::model::strategy::{Backoff, Jitter};
use retryscope::model::{Contract, Fault, Scenario, SimDuration, Strategy};
use retryscope::search::map::{Axis, Map, PARAMETERS, Parameter};
use retryscope::search::odds::{USUAL_CUT, odds};
use retryscope::search::sample::{Z_99, wilson};
use retryscope::search::study::{WAITS, study};
use retryscope::search::table::{self, PLANS, table};
use retryscope::search::{Chances, FaultKind, Lateness};
use retryscope::sim::simulate;
use retryscope::trace::OutcomeKind;

use crate::support;
use crate::support::effort;
use crate::support::{finished, spec_of};

/// The table of every strategy and contract, which is counted once for all tests.
static TABLE: LazyLock<Vec<table::Row>> = LazyLock::new(table);

fn scenario(strategy: &str, contract: &str) -> Scenario {
    let contract = Contract::preset(contract).unwrap();
    Scenario { contract, ..Scenario::new(Strategy::preset(strategy).unwrap(), Fault::preset("none").unwrap()) }
}

fn near(one: f64, other: f64) -> bool {
    (one - other).abs() < 1e-9
}

fn with_lateness(mut chances: Chances, lateness: Lateness, calls: u32) -> Chances {
    chances.lateness = lateness;
    chances.calls = calls;
    chances
}

fn parameter(name: &str) -> Parameter {
    PARAMETERS.into_iter().find(|parameter| parameter.name == name).unwrap()
}

#[test]
#[ignore = "slow: it runs every plan for every preset"]
fn at_equal_weights_the_odds_are_the_counts_of_the_table() {
    let usual = Chances::default().describe();
    assert!(usual.starts_with("per call: request-lost 0.002, request-late 0.002, copied 0.001"), "{usual}");
    let chances = Chances::new(FaultKind::USUAL.map(|kind| (kind, 1.0 / 6.0)));
    let chances = with_lateness(chances, Lateness::fixed(table::LATE), table::CALLS);
    let mut rows = 0;
    for row in effort::sampled(TABLE.iter(), 7) {
        let Some(counts) = row.counts else { continue };
        let scenario = scenario(&row.strategy, &row.contract);
        let odds = odds(&scenario, &chances, 0.0).unwrap();
        for kind in OutcomeKind::ALL {
            let share = f64::from(u32::try_from(counts.of(kind)).unwrap()) / f64::from(PLANS);
            assert!(near(odds.of(kind), share), "{} under {}: {kind}", row.strategy, row.contract);
        }
        // Only runs with two jittered delays are approximate.
        assert_eq!(odds.error > 0.0, scenario.has_jitter(), "{} under {}", row.strategy, row.contract);
        rows += 1;
    }
    assert!(rows > effort::count(200), "{rows}");
}

#[test]
#[ignore = "slow: it runs every plan for every preset"]
fn the_table_in_the_docs_is_what_the_command_prints() {
    let right = retryscope_core::report::table::markdown(&TABLE);
    let file = support::repository("docs/reference/plans.md");
    let shown = std::fs::read_to_string(&file).unwrap();
    assert!(shown == right, "docs/reference/plans.md is stale: run .ci/regenerate odds::");
    assert!(TABLE.iter().filter_map(|row| row.counts).all(|counts| counts.all() == u64::from(PLANS)));
}

/// Half of the requests arrive 2 h late. A client that retries until one succeeds is charged for those too.
#[test]
fn the_horizon_extends_to_the_longest_delay() {
    let chances =
        with_lateness(Chances::new([(FaultKind::RequestLate, 0.5)]), Lateness::fixed(SimDuration::hours(2)), 100);
    let scenario = Scenario::new(Strategy::preset("naive-retry").unwrap(), Fault::preset("none").unwrap());
    let found = odds(&scenario, &chances, 0.0).unwrap();
    for (kind, right) in
        [(OutcomeKind::Right, 0.5), (OutcomeKind::QuietDuplicate, 0.375), (OutcomeKind::LoudDuplicate, 0.125)]
    {
        assert!(near(found.of(kind), right), "{found:?}");
    }
    let sampled = spec_of(&scenario).sample(&chances, 4_096, 1, &AtomicBool::new(false)).of(OutcomeKind::Right);
    assert!(sampled.low < 0.5 && 0.5 < sampled.high, "{sampled:?}");
}

#[test]
fn probabilities_sum_to_one_with_a_small_error() {
    for strategy in effort::sampled(Strategy::plain_presets().cloned(), 4) {
        let scenario = Scenario::new(strategy, Fault::preset("none").unwrap());
        let found = odds(&scenario, &Chances::default(), 1e-9).unwrap();
        assert!(near(found.kinds.iter().sum(), 1.0), "{found:?}");
        assert!(near(found.verdicts.iter().sum(), 1.0));
        // Jitter is approximate together with a late request (2 in 1,000) or a second jittered delay.
        let drawn = if scenario.has_jitter() { 0.0022 } else { 0.0 };
        assert!((found.error - drawn).abs() < 2e-4, "{found:?}");
    }
}

/// The second call arrives at 32 s plus the backoff, and the key expires at 62 s.
#[test]
fn jitter_probability_matches_the_closed_form() {
    let text = r#"{"strategy": {"key": "per-intent", "backoff": {"first": "60s", "jitter": "full"}, "maxAttempts": 2},
        "contract": {"retention": "60s"}, "fault": "none"}"#;
    let chances = Chances::new([(FaultKind::ResponseLost, 0.1)]);
    let found = odds(&Scenario::from_json(text).unwrap(), &chances, 0.0).unwrap();
    // Of 60,001 possible delays, those from 30,000 ms up. The second response may also be lost.
    let duplicate = 30_001.0 / 60_001.0;
    let silent = 0.1;
    assert!(near(found.of(OutcomeKind::QuietDuplicate), 0.1 * duplicate * (1.0 - silent)), "{found:?}");
    assert!(near(found.of(OutcomeKind::LoudDuplicate), 0.1 * duplicate * silent), "{found:?}");
    assert!(near(found.error, 0.0), "{found:?}");
}

/// The client never times out, so the mean time is the mean delay, (to - from) / ln(to / from), plus 2 s for the
/// response.
#[test]
fn mean_report_time_matches_the_closed_form() {
    let text = r#"{"strategy": {"key": "none", "timeout": "3h"}, "fault": "none"}"#;
    let chances = Chances::new([(FaultKind::RequestLate, 1.0)]);
    let found = odds(&Scenario::from_json(text).unwrap(), &chances, 0.0).unwrap();
    let right = (7_200_000.0 - 40_000.0) / 180_f64.ln() + 2_000.0;
    assert!((found.reported_after_ms - right).abs() < 1.0, "{found:?}, but {right}");
    assert!(near(found.error, 0.0) && near(found.of(OutcomeKind::Right), 1.0), "{found:?}");
}

#[test]
fn sampled_runs_agree_with_the_odds() {
    let runs: u64 = if effort::is_thorough() { 1_000_000 } else { 10_000 };
    let often = Chances::from_json(
        r#"{"calls": {"request-lost": 0.1, "request-late": 0.1, "copied": 0.05, "error-after": 0.1, "response-lost": 0.1},
            "lookups": {"read-error": 0.1}, "lateness": {"from": "40s", "to": "2h"}}"#,
    )
    .unwrap();
    let mut patient = scenario("verify-then-retry", "keyed");
    patient.strategy.backoff = Backoff { jitter: Jitter::Full, ..Backoff::fixed(SimDuration::secs(120)) };
    let scenarios = [scenario("verify-then-retry", "keyed"), scenario("keyless-first-attempt", "keyed"), patient];
    for scenario in effort::sampled(scenarios, 3) {
        let strategy = &scenario.strategy.name;
        for chances in [&often, &with_lateness(often.clone(), Lateness::fixed(SimDuration::secs(90)), 100)] {
            let exact = odds(&scenario, chances, USUAL_CUT).unwrap();
            let sampled = spec_of(&scenario).sample(chances, runs, 7, &AtomicBool::new(false));
            assert_eq!(sampled.counts.all(), runs);
            println!("{strategy}: {exact:?} {sampled:?}");
            for kind in OutcomeKind::ALL {
                // The chance that any of these 42 intervals misses the true value is 1 in 1,000.
                let seen = wilson(sampled.counts.of(kind), runs, 4.2);
                let right = exact.of(kind);
                assert!(
                    seen.low - exact.error <= right && right <= seen.high + exact.error,
                    "{strategy}: {kind} {right} ± {} but {seen:?}",
                    exact.error
                );
            }
        }
    }
}

#[test]
#[ignore = "slow: it computes the same odds twice"]
fn odds_in_time_are_the_exact_ones_where_little_goes_wrong() {
    let scenario = scenario("verify-then-retry", "keyed");
    let chances = Chances::default();
    let asked = |stop| spec_of(&scenario).odds_within_work_limit(&chances, USUAL_CUT, &AtomicBool::new(stop));
    assert_eq!((asked(false), asked(true)), (Some(odds(&scenario, &chances, USUAL_CUT)), None));
}

#[test]
#[ignore = "slow: it simulates 100,000 runs"]
fn the_sample_is_the_same_on_one_thread_and_on_many() {
    let scenario = scenario("verify-then-retry", "keyed");
    let draw = |threads| {
        let pool = rayon::ThreadPoolBuilder::new().num_threads(threads).build().unwrap();
        pool.install(|| spec_of(&scenario).sample(&Chances::default(), 50_000, 3, &AtomicBool::new(false)))
    };
    assert_eq!(draw(1), draw(5));
}

#[test]
fn wilson_matches_a_published_example() {
    // 15 of 20 with 95 %: 0.531 to 0.888 (Newcombe 1998, for p = 0.75, n = 20).
    let interval = wilson(15, 20, 1.959_963_985);
    assert!((interval.low - 0.5313).abs() < 5e-4 && (interval.high - 0.8881).abs() < 5e-4, "{interval:?}");
    let nothing = wilson(0, 0, Z_99);
    assert_eq!((nothing.low, nothing.high), (0.0, 1.0));
}

#[test]
fn invalid_probabilities_are_reported_with_their_position() {
    for (text, said) in [
        (r#"{"calls": {"request-lost": 1.5}}"#, "calls.request-lost"),
        (r#"{"calls": {"request-lost": -0.1}}"#, "calls.request-lost"),
        (r#"{"calls": {"request-lost": "often"}}"#, "found \"often\", allowed: a number"),
        (r#"{"calls": {"request-lost": 0.6, "copied": 0.6}}"#, "calls"),
        (r#"{"lookups": {"delivered": 0.5, "read-error": 0.4}}"#, "lookups"),
        (r#"{"lateness": [{"delay": "1s", "probability": 0.5}]}"#, "lateness"),
        (r#"{"lateness": {"from": "2h", "to": "40s"}}"#, "lateness"),
        (r#"{"calls": {"request-lsot": 0.1}}"#, "request-lost"),
        (r#"{"calls": {"read-error": 0.1}}"#, "calls.read-error"),
        (r#"{"chances": 1}"#, "chances"),
    ] {
        let error = Chances::from_json(text).unwrap_err().to_string();
        assert!(error.contains(said), "{text}: {error}");
        println!("{error}");
    }
}

#[test]
fn the_study_has_the_shape_of_the_paper() {
    let [retries, fixed, tail, keys] = study().try_into().unwrap();
    let shares = |part: &retryscope::search::study::Part| part.lines.iter().map(|l| l.exactly_once).collect::<Vec<_>>();
    println!("{:#?}", (shares(&retries), shares(&fixed), shares(&tail)));
    println!("{:?}", keys.lines.iter().map(|line| line.duplicate).collect::<Vec<_>>());
    let retries = shares(&retries);
    assert!(retries[1] < retries[0] && retries[0] < retries[2]);
    assert_eq!(shares(&fixed), [0.0, 0.0, 1.0, 1.0, 1.0, 1.0]);
    for (line, wait) in tail.lines.iter().zip(WAITS) {
        // The lookup reads one latency after it is sent, so at least 2 s after the wait.
        let read_at = f64::from(u32::try_from(wait).unwrap()).max(31.0) + 2.0;
        let right = if read_at < 40.0 { 0.0 } else { (read_at / 40.0).ln() / 180_f64.ln() };
        assert!((line.exactly_once - right).abs() < 1e-4, "{wait}: {} but {right}", line.exactly_once);
    }
    let duplicates: Vec<f64> = keys.lines.iter().map(|line| line.duplicate).collect();
    assert!(duplicates[3] == 0.0 && duplicates[2] > 0.3 && duplicates[1] > 0.3 && near(duplicates[4], duplicates[0]));
}

#[test]
fn each_cell_of_a_map_is_the_run_that_it_opens() {
    let x = parameter("timeout");
    let y = parameter("lateness");
    let scenario = Scenario::new(Strategy::preset("verify-then-retry").unwrap(), Fault::preset("late-commit").unwrap());
    let axis =
        |parameter, to: u64| Axis { parameter, values: (0_u64..12).map(|n| 1_000 + n * (to - 1_000) / 11).collect() };
    let mut map = Map::new(scenario, axis(x, 60_000), axis(y, 120_000));
    while map.advance(7) {}
    let mut kinds = std::collections::BTreeSet::new();
    for (column, row) in (0..12).flat_map(|row| (0..12).map(move |column| (column, row))) {
        let scenario = map.scenario(column, row);
        let cell = map.cell(column, row).unwrap();
        assert_eq!(simulate(&scenario).unwrap().worst(), cell.kind);
        assert_eq!((x.get(&scenario), y.get(&scenario)), (Some(map.x.values[column]), Some(map.y.values[row])));
        kinds.insert(cell.kind);
    }
    assert!(kinds.len() > 1);
    assert_eq!(map.cell(12, 0), None);
}

/// This must also hold if the backoff exceeds its cap.
#[test]
fn setting_a_parameter_to_its_value_changes_nothing() {
    let backoff = r#"{"first": "50s", "factor": 2, "cap": "5s"}"#;
    let text = format!(r#"{{"strategy": {{"key": "none", "backoff": {backoff}}}, "fault": "late-commit"}}"#);
    let scenario = Scenario::from_json(&text).unwrap();
    for parameter in PARAMETERS {
        let mut turned = scenario.clone();
        parameter.get(&scenario).into_iter().for_each(|own| parameter.set(&mut turned, own));
        assert_eq!(simulate(&turned).unwrap().events(), simulate(&scenario).unwrap().events(), "{}", parameter.name);
    }
}

#[test]
fn a_map_cell_does_not_inherit_the_backoff_cap_of_its_neighbour() {
    let file = r#"{
        "strategy": {"key": "per-intent", "timeout": "10s", "backoff": {"first": "1s", "factor": 2, "cap": "1s"}},
        "fault": [{"call": 1, "response": "lose"}, {"call": 2, "response": "lose"}]
    }"#;
    let axis = |name, values| Axis { parameter: parameter(name), values };
    let backoffs = axis("backoff", vec![60_000, 1_000]);
    let map = finished(Map::new(Scenario::from_json(file).unwrap(), backoffs, axis("retention", vec![22_500])));
    assert_eq!(simulate(&map.scenario(1, 0)).unwrap().ledger().len(), 1);
    assert_eq!(map.cell(1, 0).unwrap().charges, 1);
}
