//! Checks the search against an independent brute force, and its findings against the simulator.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::AtomicBool;

use retryscope::model::by_name::Preset;
use retryscope::model::fault::{MessageDelivery, Outage, OutageResponse, RequestDelivery};
use retryscope::model::strategy::{Attempts, Backoff};
use retryscope::model::{Contract, Fault, FaultPlan, Scenario, SimDuration, Strategy, Time, json};
use retryscope::search::bounds::OUTAGES;
use retryscope::search::explore::size::highest_estimate;
use retryscope::search::explore::{Counts, Exploration, Findings, every_plan};
use retryscope::search::fix::every_plan::{SweepUntil, run_plans};
use retryscope::search::fix::{NEVER, SweepResult};
use retryscope::search::instants::{Sweep, TimeRange, same_shape};
use retryscope::search::odds::USUAL_CUT;
use retryscope::search::{Bounds, Chances, Delays, FaultKind, Forbid};
use retryscope::sim::{Simulator, simulate};
use retryscope::trace::{Event, EventKind, OutcomeKind, Tally};
use retryscope_core::report::outline::ReportLength;

use crate::support::effort;
use crate::support::spec_of;

/// One brute-force fault, without its call or lookup number.
type Entry = (bool, FaultKind, u64);

fn scenario(strategy: &str, contract: &str) -> Scenario {
    let contract = Contract::preset(contract).unwrap();
    Scenario { contract, ..Scenario::new(Strategy::preset(strategy).unwrap(), Fault::preset("none").unwrap()) }
}

/// A scenario short enough to try every millisecond.
fn small(strategy: &str) -> Scenario {
    let mut small = scenario(strategy, "keyed");
    small.network.latency = SimDuration::ms(2);
    small.strategy.timeout = SimDuration::ms(7);
    small.strategy.backoff = Backoff::fixed(SimDuration::ms(1));
    small.strategy.verify_after = SimDuration::ZERO;
    small.horizon = SimDuration::ms(12);
    small
}

/// An entry in the scenario file format.
fn text((of_lookup, kind, ms): Entry, number: u32) -> String {
    let what = match kind {
        FaultKind::RequestLost | FaultKind::LookupLost => r#""request": "lose""#.to_owned(),
        FaultKind::RequestLate | FaultKind::LookupLate => format!(r#""request": {{"delay": "{ms}ms"}}"#),
        FaultKind::Copied => format!(r#""request": {{"copies": 2, "apart": "{ms}ms"}}"#),
        FaultKind::ErrorBefore => r#""service": "error-before""#.to_owned(),
        FaultKind::ErrorAfter => r#""service": "error-after""#.to_owned(),
        FaultKind::Unavailable => r#""service": "unavailable""#.to_owned(),
        FaultKind::RateLimited => r#""service": {"rate-limited": {"retryAfter": "20s"}}"#.to_owned(),
        FaultKind::Crash => r#""service": "crash""#.to_owned(),
        FaultKind::ResponseLost => r#""response": "lose""#.to_owned(),
        FaultKind::ResponseLate | FaultKind::LookupResultLate => format!(r#""response": {{"delay": "{ms}ms"}}"#),
        FaultKind::RequestReset => r#""request": "reset""#.to_owned(),
        FaultKind::ResponseReset => r#""response": "reset""#.to_owned(),
        FaultKind::Leased => r#""request": {"lease": "30s", "deliveries": 3}"#.to_owned(),
        FaultKind::ReadError => r#""service": "error""#.to_owned(),
    };
    format!(r#"{{"{}": {number}, {what}}}"#, if of_lookup { "lookup" } else { "call" })
}

fn with(scenario: &Scenario, plan: &[String]) -> Scenario {
    let plan = json::from_str(&format!("[{}]", plan.join(","))).unwrap();
    Scenario { fault: Fault { plan, ..scenario.fault.clone() }, ..scenario.clone() }
}

fn events(scenario: &Scenario, plan: &[String]) -> (Vec<Event>, OutcomeKind) {
    let trace = simulate(&with(scenario, plan)).unwrap();
    (trace.events().to_vec(), trace.worst())
}

/// Every assignment of at most `faults` faults to messages.
fn every_choice(entries: &[Entry], numbers: u32, faults: usize) -> Vec<Vec<String>> {
    let mut plans = vec![Vec::new()];
    for of_lookup in [false, true] {
        for number in 1..=numbers {
            let here: Vec<String> =
                entries.iter().filter(|entry| entry.0 == of_lookup).map(|entry| text(*entry, number)).collect();
            let longer: Vec<Vec<String>> = plans
                .iter()
                .filter(|plan| plan.len() < faults)
                .flat_map(|plan| here.iter().map(|entry| [plan.clone(), vec![entry.clone()]].concat()))
                .collect();
            plans.extend(longer);
        }
    }
    plans
}

/// The plans in which every fault changes the run, with their outcomes.
fn brute_force(
    scenario: &Scenario,
    numbers: u32,
    faults: usize,
    entries: &[Entry],
) -> BTreeMap<Vec<String>, OutcomeKind> {
    let plans = every_choice(entries, numbers, faults);
    let mut kept = BTreeMap::new();
    let mut runs = BTreeMap::new();
    for mut plan in plans {
        let (run, kind) = events(scenario, &plan);
        // Smaller plans were simulated earlier.
        let spared = |n: usize| {
            let rest: Vec<String> = plan.iter().enumerate().filter(|(m, _)| *m != n).map(|(_, e)| e.clone()).collect();
            runs[&rest] == run
        };
        // The search treats a message that never arrives as lost.
        let all_land = run.iter().all(|event| !matches!(event.what, EventKind::Ended { never_landed: 1.. }));
        let counts = all_land && !(0..plan.len()).any(spared);
        if plan.len() < faults {
            runs.insert(plan.clone(), run);
        }
        if counts {
            plan.sort();
            kept.insert(plan, kind);
        }
    }
    kept
}

/// The search's plans, in the brute force's format.
fn searched(scenario: &Scenario, bounds: &Bounds) -> BTreeMap<Vec<String>, OutcomeKind> {
    let mut found = BTreeMap::new();
    every_plan(scenario, bounds, |plan, tally, _| {
        let entries: Vec<serde_json::Value> = serde_json::from_str(&serde_json::to_string(plan).unwrap()).unwrap();
        let mut entries: Vec<String> = entries.iter().map(ToString::to_string).collect();
        entries.sort();
        let spec = spec_of(scenario);
        let participants = spec.participants();
        let twice = found.insert(entries, tally.worst(&participants));
        assert_eq!(twice, None, "{}: a plan was come by twice: {}", scenario.strategy.name, plan.describe());
    });
    found
}

fn normalise(plans: BTreeMap<Vec<String>, OutcomeKind>) -> BTreeMap<Vec<String>, OutcomeKind> {
    let canonical = |entry: &String| {
        // Normalise by parsing and serialising.
        let plan: FaultPlan = json::from_str(&format!("[{entry}]")).unwrap();
        let entries: Vec<serde_json::Value> = serde_json::from_str(&serde_json::to_string(&plan).unwrap()).unwrap();
        entries[0].to_string()
    };
    let sorted = |plan: Vec<String>| {
        let mut plan: Vec<String> = plan.iter().map(canonical).collect();
        plan.sort();
        plan
    };
    plans.into_iter().map(|(plan, kind)| (sorted(plan), kind)).collect()
}

/// The most work that a search within these bounds can take.
pub(crate) fn estimate(scenario: &Scenario, bounds: &Bounds) -> u64 {
    highest_estimate(&spec_of(scenario).participants(), bounds)
}

fn sweep(
    scenario: &Scenario,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> SweepResult {
    run_plans(&spec_of(scenario), bounds, is_forbidden, SweepUntil::LastPlan, stop)
}

#[test]
fn the_search_agrees_with_brute_force_plan_for_plan() {
    let policies = [
        ("naive-retry", "keyed"),
        ("verify-then-retry", "keyed"),
        ("pinned-intent-key", "keyed"),
        ("pinned-intent-key", "stripe-v1"),
        ("guard", "limbo-keys-everywhere"),
        ("sdk-retries", "paypal"),
        ("resume-without-key", "keyed"),
    ];
    for (strategy, contract) in effort::sampled(policies, 7) {
        let scenario = scenario(strategy, contract);
        let delays = [0, 31_000, 90_000];
        let entries: Vec<Entry> = FaultKind::ALL
            .into_iter()
            .flat_map(|kind| {
                let of: &[u64] = if kind.is_late() { &delays } else { &[0] };
                of.iter().map(move |ms| (kind.is_of_lookup(), kind, *ms))
            })
            .collect();
        let bounds = Bounds {
            calls: 2,
            faults: 2,
            kinds: FaultKind::ALL.to_vec(),
            delays: Delays::Listed(delays.iter().map(|ms| SimDuration::ms(*ms)).collect()),
            ..Bounds::default()
        };
        let found = searched(&scenario, &bounds);
        let right = brute_force(&scenario, 2, 2, &entries);
        assert_eq!(found, normalise(right), "{strategy} under {contract}");
        assert!(found.len() > 10);
    }
}

/// A plan without its delays.
fn without_times(plan: &[String]) -> Vec<String> {
    let mut plan: Vec<String> = plan
        .iter()
        .map(|entry| {
            let (entry, number) = entry.split_at(entry.find(',').unwrap());
            entry.to_owned() + &number.replace(|c: char| c.is_ascii_digit(), "")
        })
        .collect();
    plan.sort();
    plan
}

fn outcomes(plans: &BTreeMap<Vec<String>, OutcomeKind>) -> BTreeSet<(Vec<String>, OutcomeKind)> {
    plans.iter().map(|(plan, kind)| (without_times(plan), *kind)).collect()
}

#[test]
fn critical_delays_cover_every_millisecond() {
    for strategy in effort::sampled(["verify-then-retry", "naive-retry", "pinned-intent-key", "guard"], 4) {
        let scenario = small(strategy);
        let cases = [
            (2, vec![FaultKind::RequestLate, FaultKind::ResponseLost]),
            (2, vec![FaultKind::RequestLate, FaultKind::LookupLate]),
            (2, vec![FaultKind::Copied, FaultKind::ResponseLate]),
            (2, vec![FaultKind::RequestLate, FaultKind::ResponseReset]),
            (2, vec![FaultKind::RequestReset, FaultKind::ResponseLate]),
            // The retry that immediately follows an empty lookup can also have a fault.
            (3, vec![FaultKind::RequestLost, FaultKind::LookupResultLate]),
        ];
        for (faults, kinds) in effort::sampled(cases, 6) {
            let entries: Vec<Entry> = kinds
                .iter()
                .flat_map(|kind| {
                    let on_time = if *kind == FaultKind::Copied { 0 } else { 3 };
                    let until = if kind.is_late() { 42 } else { on_time };
                    (on_time..=until).map(move |ms| (kind.is_of_lookup(), *kind, ms))
                })
                .collect();
            let bounds = Bounds { calls: 2, faults, kinds: kinds.clone(), ..Bounds::default() };
            let found = searched(&scenario, &bounds);
            let right = normalise(brute_force(&scenario, 2, faults as usize, &entries));
            let found = outcomes(&found);
            let right = outcomes(&right);
            let missed: Vec<_> = right.difference(&found).collect();
            assert!(missed.is_empty(), "{strategy}, {kinds:?}: {missed:#?}");
        }
    }
}

/// The order of a run's events, as text without times.
fn shape(events: &[Event]) -> String {
    let same = |event: &Event| {
        let text = format!("{:?}", (event.agent, event.what));
        // Drop times and delays.
        let parts = text.split("Time(");
        parts.map(|part| part.trim_start_matches(|c: char| c.is_ascii_digit())).collect::<String>()
    };
    events.iter().map(same).collect()
}

/// Every outage within the first `last` milliseconds.
fn every_outage(last: u64) -> impl Iterator<Item = Outage> {
    let edges = (0..=last).flat_map(move |from| (from + 1..=last + 1).map(move |until| (from, until)));
    edges.flat_map(|(from, until)| {
        OUTAGES.map(|sees| Outage { from: SimDuration::ms(from), until: SimDuration::ms(until), sees })
    })
}

/// Tries every outage at millisecond resolution, alone and with each other fault. The search must find exactly the
/// same event orders and, with a late message, no less severe an outcome.
#[test]
fn searched_outages_cover_every_millisecond() {
    const LAST: u64 = 44;
    let mut orders = 0;
    // The second request is held while the first runs, and resumes between two arrivals.
    let mut waits = small("pinned-intent-key");
    waits.contract = json::from_str(r#"{"inProgress": "wait", "processing": "11ms"}"#).unwrap();
    let others = ["naive-retry", "verify-then-retry", "pinned-intent-key", "guard"].map(small);
    for scenario in effort::sampled(others.into_iter().chain([waits]), 5) {
        let strategy = &scenario.strategy.name;
        let spec = spec_of(&scenario);
        let prepared = spec.participants();
        let mut simulator = Simulator::default();
        let mut run = |plan: &FaultPlan| {
            let mut events = Vec::new();
            simulator.run_under(&prepared, plan, scenario.seed, &mut events).unwrap();
            events
        };
        let searches = [
            (vec![], true),
            (vec![FaultKind::ResponseLost, FaultKind::ErrorAfter, FaultKind::ReadError], true),
            (vec![FaultKind::RequestLate], false),
            (vec![FaultKind::Copied], false),
            (vec![FaultKind::LookupLate], false),
        ];
        for (kinds, by_order) in searches.into_iter().filter(|(_, by_order)| *by_order || effort::is_thorough()) {
            let late = |kind: &FaultKind| if kind.is_late() { 3..=40 } else { 0..=0 };
            let entries = kinds.iter().flat_map(|kind| late(kind).map(move |ms| (kind.is_of_lookup(), *kind, ms)));
            let mut besides: Vec<FaultPlan> = vec![FaultPlan::default()];
            for entry in entries {
                besides.extend((1..=2).map(|n| json::from_str(&format!("[{}]", text(entry, n))).unwrap()));
            }
            let mut right = BTreeSet::new();
            for beside in &besides {
                let without = run(beside);
                let mut last = [Vec::new(), Vec::new()];
                for outage in every_outage(LAST) {
                    let silent = outage.sees == OutageResponse::Nothing;
                    let plan = FaultPlan { outages: vec![outage], ..beside.clone() };
                    let alone = FaultPlan { outages: vec![outage], ..FaultPlan::default() };
                    let events = run(&plan);
                    // Moving an edge by a millisecond rarely changes the run.
                    if last[usize::from(silent)] == events {
                        continue;
                    }
                    last[usize::from(silent)].clone_from(&events);
                    let idle = events == without || (!beside.is_empty() && events == run(&alone));
                    let lands = !events.iter().any(|e| matches!(e.what, EventKind::Ended { never_landed: 1.. }));
                    if !idle && lands {
                        let named = by_order.then(|| shape(&events));
                        let struck = Scenario { fault: Fault { plan, ..scenario.fault.clone() }, ..scenario.clone() };
                        right.insert((silent, simulate(&struck).unwrap().worst() as u8, named));
                    }
                }
            }
            let bounds =
                Bounds { calls: 4, faults: 2, kinds: kinds.clone(), outages: OUTAGES.to_vec(), ..Bounds::default() };
            let spec = spec_of(&scenario);
            let participants = spec.participants();
            let mut found = BTreeSet::new();
            let mut plans = BTreeSet::new();
            every_plan(&scenario, &bounds, |plan, tally, events| {
                assert!(plans.insert(serde_json::to_string(plan).unwrap()), "twice: {}", plan.describe());
                // The brute force adds one other fault, on one of the first two messages.
                let few = plan.calls.iter().map(|f| f.call.get()).chain(plan.lookups.iter().map(|f| f.lookup.get()));
                if let [outage] = &plan.outages[..]
                    && few.clone().count() <= 1
                    && few.max().unwrap_or(0) <= 2
                {
                    let named = by_order.then(|| shape(events));
                    found.insert((outage.sees == OutageResponse::Nothing, tally.worst(&participants) as u8, named));
                }
            });
            orders += found.len();
            let missed: Vec<_> = right.difference(&found).collect();
            assert!(missed.is_empty(), "{strategy}, {kinds:?}: {} missed, such as {:?}", missed.len(), missed[0]);
            if by_order {
                assert_eq!(right.len(), found.len(), "{strategy}, {kinds:?}");
            }
        }
    }
    assert!(orders > effort::count(200), "{orders}");
}

#[test]
fn counterexamples_reproduce_and_are_minimal() {
    let mut found = 0;
    for strategy in Strategy::plain_presets() {
        for contract in effort::sampled(Contract::all(), 6) {
            for forbid in Forbid::all() {
                let scenario = Scenario {
                    contract: contract.clone(),
                    ..Scenario::new(strategy.clone(), Fault::preset("lost-ack").unwrap())
                };
                let bounds =
                    Bounds { faults: 2, delays: Delays::Listed(vec![SimDuration::secs(90)]), ..Bounds::default() };
                if scenario.check().is_err() {
                    continue;
                }
                let findings = Exploration::new(&scenario, bounds, vec![forbid]).finish();
                let Some(smallest) = findings.smallest else { continue };
                found += 1;
                let written = serde_json::to_string(&smallest.scenario(&scenario)).unwrap();
                let opened = Scenario::from_json(&written).unwrap();
                assert_eq!(simulate(&opened).unwrap().worst(), smallest.kind, "{written}");
                assert_eq!(opened.fault.plan, smallest.plan);
                for n in 0..opened.fault.plan.len() {
                    let mut less = opened.clone();
                    let calls = less.fault.plan.calls.len();
                    if n < calls {
                        less.fault.plan.calls.remove(n);
                    } else {
                        less.fault.plan.lookups.remove(n - calls);
                    }
                    let trace = simulate(&less).unwrap();
                    let verdict = trace.tally().verdict();
                    // A false success is shown before an honest report of a missing charge, even with more faults.
                    let is_milder = smallest.kind == OutcomeKind::FalseSuccess && trace.worst() < smallest.kind;
                    assert!(is_milder || !forbid.is(verdict, trace.worst()), "{forbid:?} without fault {n}: {written}");
                }
            }
        }
    }
    assert!(found > effort::count(300), "{found}");
}

#[test]
fn findings_do_not_depend_on_thread_count() {
    let scenario = scenario("verify-then-retry", "keyed");
    let bounds = if effort::is_thorough() { Bounds::default() } else { Bounds { faults: 2, ..Bounds::default() } };
    let find = |threads| {
        let pool = rayon::ThreadPoolBuilder::new().num_threads(threads).build().unwrap();
        pool.install(|| Exploration::new(&scenario, bounds.clone(), Forbid::USUAL.to_vec()).finish())
    };
    let one = find(1);
    assert_eq!(one, find(2));
    assert_eq!(one, find(7));
    let mut alone = 0;
    every_plan(&scenario, &bounds, |_, _, _| alone += 1);
    assert_eq!(one.plans(), alone);
}

/// Compares the sweep with every millisecond of two minutes, grouped by event order.
#[test]
#[ignore = "slow: it simulates every millisecond"]
fn sweep_ranges_match_brute_force() {
    let mut stretches_seen = 0;
    for (n, strategy) in Strategy::plain_presets().cloned().enumerate() {
        let mut scenario = Scenario::new(strategy, Fault::preset("none").unwrap());
        scenario.contract.retention = retryscope::model::contract::Retention::For(SimDuration::secs(60));
        scenario.contract.reads.lag = SimDuration::secs(10);
        scenario.contract.reads.by_key = true;
        scenario.contract.processing = SimDuration::secs([0, 3][n % 2]);
        scenario.horizon = SimDuration::secs(50);
        // The sweep does not vary jitter.
        scenario.strategy.backoff.jitter = retryscope::model::strategy::Jitter::None;
        let plan = |ms: u64| {
            let late = text((false, FaultKind::RequestLate, ms), 1);
            let entries = format!("[{late},{}]", text((false, FaultKind::ResponseLost, 0), 2));
            json::from_str::<FaultPlan>(&entries).unwrap()
        };
        let [found, right] = stretches(&scenario, &plan(0), 120_000);
        assert_eq!(found, right, "{}", scenario.strategy.name);
        stretches_seen += found.len();
    }
    assert!(stretches_seen > 100, "{stretches_seen}");
    // The lookup comes 5 s after the error, but not before 20 s. Later responses move it through an outage.
    let text = r#"{"strategy": {"key": "none", "verify": "look-alike", "verifyAfter": "20s", "backoff": "5s", "timeout": "1m"},
                   "fault": [{"call": 1, "service": "error-before"}, {"down": {"from": "24s", "until": "25s"}}]}"#;
    // A response within 10 s prevents a transport retry.
    let resends = r#"{"strategy": {"key": "none", "timeout": "1m",
                                   "transport": {"retries": 1, "timeout": "10s", "backoff": "1s", "repeatsKey": true}},
                      "fault": [{"call": 1, "service": "error-after"}]}"#;
    // The same after many attempts, when the backoff is far longer than any earlier one.
    let grown = r#"{"strategy": {"key": "none", "verify": "look-alike", "verifyAfter": "20s", "timeout": "1m", "maxAttempts": 13,
                                 "backoff": {"first": "1ms", "factor": 2}},
                    "fault": [{"call": 12, "service": "error-before"}, {"down": {"from": "1s", "until": "263s"}},
                              {"down": {"from": "286500ms", "until": "287s"}}]}"#;
    // The same as the first, but the 5 s come from a `Retry-After`.
    let limited = r#"{"strategy": {"key": "none", "verify": "look-alike", "verifyAfter": "20s", "backoff": "0s", "timeout": "1m"},
                      "fault": [{"call": 1, "service": {"rate-limited": {"retryAfter": "5s"}}},
                                {"down": {"from": "24s", "until": "25s"}}]}"#;
    for text in [text, resends, grown, limited] {
        let scenario = Scenario::from_json(text).unwrap();
        let [found, right] = stretches(&scenario, &scenario.fault.plan, 30_000);
        assert_eq!(found, right, "{text}");
    }
}

/// The arrival ranges of the first request, from the sweep and from brute force.
fn stretches(scenario: &Scenario, plan: &FaultPlan, until: u64) -> [Vec<TimeRange>; 2] {
    let spec = spec_of(scenario);
    let prepared = spec.participants();
    let mut simulator = Simulator::default();
    let mut under = plan.clone();
    let mut run = |ms: u64, events: &mut Vec<Event>| {
        under.calls[0].request = RequestDelivery::Once(MessageDelivery::Delayed(SimDuration::ms(ms)));
        simulator.run_under(&prepared, &under, 0, events).unwrap();
    };
    let from = 2_001;
    let mut right = Vec::<TimeRange>::new();
    let mut before = Vec::new();
    let mut here = Vec::new();
    for ms in from..=until {
        here.clear();
        run(ms, &mut here);
        let at = Time::from_ms(ms);
        match right.last_mut() {
            Some(stretch) if same_shape(&before, &here) => stretch.last = at,
            _ => right.push(TimeRange { first: at, last: at }),
        }
        std::mem::swap(&mut before, &mut here);
    }
    let window = (Time::from_ms(from), Time::from_ms(until));
    let landing = |at: Time, events: &mut Vec<Event>| run(at.as_ms(), events);
    let (found, _) = Sweep::default().stretches(&prepared, plan, window, landing);
    [found, right]
}

#[test]
fn a_policy_whose_runs_are_too_long_is_not_called_right() {
    let text = r#"{"strategy": {"key": "none", "verify": "look-alike", "maxAttempts": 1000, "timeout": "1ms", "backoff": "0s"},
                   "fault": "none"}"#;
    let swept = sweep(&Scenario::from_json(text).unwrap(), &Bounds::default(), |_| false, &NEVER);
    assert_eq!((swept.plans, swept.too_long, swept.passes()), (0, 1, false));
}

/// Interrupts at every step. The search must not claim to be done, and resuming must give the full result.
#[test]
fn an_interrupted_search_certifies_nothing_wherever_the_interrupt_falls() {
    use std::sync::atomic::{AtomicU64, Ordering};
    let scenario = scenario("verify-then-retry", "keyed");
    let delays = Delays::Listed(vec![SimDuration::secs(90)]);
    let bounds = Bounds { calls: 2, faults: 3, kinds: FaultKind::ALL.to_vec(), delays, ..Bounds::default() };
    let new = || Exploration::new(&scenario, bounds.clone(), Forbid::USUAL.to_vec());
    let pool = rayon::ThreadPoolBuilder::new().num_threads(1).build().unwrap();
    pool.install(|| {
        let whole = new().finish();
        let interrupted = |at: u64| {
            let asked = AtomicU64::new(0);
            let mut search = new();
            search.advance(usize::MAX / 2, || asked.fetch_add(1, Ordering::Relaxed) >= at);
            (search, asked.load(Ordering::Relaxed))
        };
        let steps = interrupted(u64::MAX).1;
        assert!(steps > 100, "{steps}");
        for at in effort::sampled(0..steps - 1, 251).chain([steps - 1, steps]) {
            let (search, _) = interrupted(at);
            assert_eq!(search.is_done(), at == steps, "interrupted at step {at} of {steps}");
            let (done, of) = search.progress();
            assert!(done <= of && search.findings().plans() <= whole.plans());
            if at % 25 == 0 {
                assert_eq!(search.finish(), whole, "gone on after step {at}");
            }
        }
    });
}

/// One step of a long scenario takes thousands of runs, so cancellation cannot wait for it.
#[test]
fn cancellation_is_polled_within_a_step() {
    use std::sync::atomic::{AtomicU64, Ordering};
    let mut scenario = scenario("naive-retry", "keyed");
    scenario.strategy.max_attempts = Attempts::new(50);
    let bounds = Bounds { calls: 1, faults: 1, kinds: vec![FaultKind::RequestLate], ..Bounds::default() };
    let asked = AtomicU64::new(0);
    let mut search = Exploration::new(&scenario, bounds, Forbid::USUAL.to_vec());
    while search.advance(usize::MAX / 2, || asked.fetch_add(1, Ordering::Relaxed) > u64::MAX / 2) {}
    let asked = asked.into_inner();
    let plans = search.findings().plans() + search.findings().idle;
    assert!(asked > 2 * plans, "{asked} times in {plans} plans");
}

#[test]
fn plan_bound_matches_worked_examples() {
    use FaultKind::{LookupLost, RequestLate, RequestLost, ResponseLost};
    let lost = vec![RequestLost, ResponseLost];
    let [none, one] = [vec![], vec![OutageResponse::Unavailable]];
    // Calls, lookups, faults, kinds and outages; then the plans with zero, one and two faults.
    for (calls, lookups, faults, kinds, outages, most) in [
        (2, 0, 1, lost.clone(), &none, 1 + 2 * 2),
        (2, 0, 2, lost.clone(), &none, 1 + 2 * 2 + 4),
        (4, 0, 2, lost.clone(), &none, 1 + 4 * 2 + 6 * 4),
        (2, 2, 2, [lost, vec![LookupLost]].concat(), &none, 1 + (4 + 2) + (4 + 4 * 2 + 1)),
        (2, 0, 1, vec![RequestLate], &none, 1 + 2 * 5),
        // A request and its copy may each begin an outage and end one: 3 of them.
        (1, 0, 2, vec![RequestLost], &one, 1 + (1 + 3) + 3),
        // Two requests and their copies, 10.
        (2, 0, 1, vec![RequestLost], &one, 1 + (2 + 10)),
    ] {
        let bounds = Bounds { calls, faults, kinds, outages: outages.clone(), ..Bounds::default() };
        assert_eq!(bounds.at_most(calls, lookups, 5), most, "{bounds:?}");
    }
    let listed = Delays::Listed(vec![SimDuration::secs(1); 3]);
    let late = Bounds { calls: 2, faults: 1, kinds: vec![RequestLate], delays: listed, ..Bounds::default() };
    assert_eq!(late.at_most(2, 0, 5), 1 + 2 * 3);

    // Three attempts, each sent up to three times, and all of it once more after a crash.
    let strategy = r#"{"key": "none", "transport": {"retries": 2, "timeout": "5s", "backoff": "1s", "repeatsKey": true},
                       "crash": {"at": "1m", "resumeAfter": "1s", "key": "lost", "progress": "lost"}VERIFY}"#;
    for (verify, most) in [("", 1 + 18), (r#", "verify": "look-alike""#, 1 + 18 + 18)] {
        let text = format!(r#"{{"strategy": {}, "fault": "none"}}"#, strategy.replace("VERIFY", verify));
        let kinds = vec![RequestLost, LookupLost];
        let bounds = Bounds { calls: 100, faults: 1, kinds, ..Bounds::default() };
        assert_eq!(estimate(&Scenario::from_json(&text).unwrap(), &bounds), most, "{verify}");
    }
    let bounds = Bounds { calls: 1, faults: 1, kinds: vec![RequestLate], ..Bounds::default() };
    let naive = scenario("naive-retry", "keyed");
    let found = Exploration::new(&naive, bounds.clone(), Vec::new()).finish();
    assert!(found.by_faults[1] > 1);
    assert_eq!(estimate(&naive, &bounds), 1 + found.by_faults[1]);
}

/// A service that stores errors replays the same one to a thousand attempts.
#[test]
#[ignore = "slow: its runs have 1,000 attempts"]
fn a_policy_that_hardly_ever_gives_up_is_not_searched_for_hours() {
    let stubborn = |attempts: u32| {
        let strategy = format!(
            r#"{{"key": "per-intent", "maxAttempts": {attempts}, "backoff": {{"first": "1s", "factor": 2, "cap": "1m"}}}}"#
        );
        let text = format!(r#"{{"strategy": {strategy}, "fault": "none", "contract": "stripe-v1"}}"#);
        Scenario::from_json(&text).unwrap()
    };
    let is_searched = |attempts| spec_of(&stubborn(attempts)).is_affordable(&Bounds::default());
    assert_eq!([3, 10, 100, 1_000].map(is_searched), [true, true, false, false]);
    // Listed delays do not grow with the run.
    let bounds = Bounds { delays: Delays::Listed(vec![SimDuration::secs(90)]), ..Bounds::default() };
    assert!(spec_of(&stubborn(100)).is_affordable(&bounds));
    // Each attempt times out before a response can arrive.
    let hasty = r#"{"strategy": {"key": "per-attempt", "maxAttempts": 1000, "timeout": "2s"}, "fault": "none"}"#;
    let hasty = Scenario::from_json(hasty).unwrap();
    let bounds = Bounds { calls: 3, faults: 2, ..Bounds::default() };
    let events = simulate(&hasty).unwrap().events().len() as u64;
    assert_eq!(estimate(&hasty, &bounds), bounds.at_most(3, 0, events / 4), "nothing was tried");
    // No attempt gets a response during the outage.
    let patient = r#"{"strategy": {"key": "per-intent", "maxAttempts": 1000}, "fault": "none"}"#;
    let bounds = Bounds { outages: vec![OutageResponse::Nothing], ..bounds };
    assert!(!spec_of(&Scenario::from_json(patient).unwrap()).is_affordable(&bounds));

    let odds =
        spec_of(&stubborn(1_000)).odds_within_work_limit(&Chances::default(), USUAL_CUT, &AtomicBool::new(false));
    let odds = odds.unwrap().unwrap();
    assert!(odds.error < 0.01 && odds.of(OutcomeKind::Right) > 0.98, "{odds:?}");
}

#[test]
#[ignore = "slow: it visits every plan three times"]
fn findings_match_the_visited_plans() {
    let mut naive = scenario("naive-retry", "keyed");
    naive.about = Scenario::from_json(include_str!("../../../assets/scenario-email.json")).unwrap().about;
    naive.expect = json::from_str(r#"{"outcome": "right", "charges": 1}"#).unwrap();
    let bounds = Bounds::default();
    let mut by_faults = BTreeMap::new();
    let mut missing = 0;
    let mut duplicates = 0;
    let mut first = None;
    every_plan(&naive, &bounds, |plan, tally, events| {
        *by_faults.entry(plan.len()).or_insert(0) += 1;
        missing += u64::from(tally.charges == 0);
        if tally.charges > 1 {
            duplicates += 1;
            let settles = |event: &&Event| matches!(event.what, EventKind::Committed { .. } | EventKind::Reported(_));
            let found = (plan.len(), events.iter().rfind(settles).unwrap().at);
            first = Some(first.map_or(found, |first| found.min(first)));
        }
    });
    let mut search = Exploration::new(&naive, bounds.clone(), vec![Forbid::Duplicate]);
    search.advance(0, || false);
    let (done, pieces) = search.progress();
    assert!(done == 0 && pieces > 100, "{done} of {pieces}");
    search.advance(2, || false);
    assert_eq!(search.progress(), (2, pieces));
    let found = search.finish();
    assert_eq!(found.by_faults[..4], [0, 1, 2, 3].map(|faults| by_faults[&faults]));
    assert_eq!((found.plans(), found.missing.all()), (by_faults.values().sum(), missing));
    assert_eq!((found.forbidden, found.duplicates), (duplicates, duplicates));
    assert_eq!(Exploration::new(&naive, bounds, vec![Forbid::Missing]).finish().forbidden, missing);
    let smallest = found.smallest.unwrap();
    assert_eq!((smallest.plan.len(), smallest.at), first.unwrap());
    let shown = smallest.scenario(&naive);
    assert_eq!(&*shown.name, "counterexample: naive-retry under keyed");
    assert_eq!((shown.about, shown.expect), (None, None), "what was said of the other run does not hold here");
}

#[test]
fn summary_omits_empty_categories() {
    let counts = |of: &[(OutcomeKind, u64)]| {
        let mut counts = Counts::default();
        for (kind, plans) in of {
            counts.0[*kind as usize] = *plans;
        }
        counts
    };
    let told = |all: &[(OutcomeKind, u64)], missing: &[(OutcomeKind, u64)]| {
        let (counts, missing) = (counts(all), counts(missing));
        Findings { duplicates: counts.duplicates(), counts, missing, ..Findings::default() }.summary()
    };
    assert_eq!(told(&[(OutcomeKind::Right, 9)], &[]), "0 duplicates, 0 missing, 0 honest unknown");
    let all = [
        (OutcomeKind::QuietDuplicate, 1),
        (OutcomeKind::HonestFailure, 4),
        (OutcomeKind::FalseFailure, 2),
        (OutcomeKind::HonestUnknown, 3),
    ];
    assert_eq!(
        told(&all, &[(OutcomeKind::HonestFailure, 4), (OutcomeKind::HonestUnknown, 1)]),
        "1 duplicate, 5 missing (counted as honest unknown and honest failure), 2 false failures, 3 honest unknown"
    );
}

/// One task is charged twice and reported as failed; the other, never charged and reported as completed, counts as
/// worse.
#[test]
fn a_worse_outcome_does_not_hide_a_duplicate() {
    let other =
        r#"{"strategy": {"key": "none", "onTimeout": "completed"}, "task": {"id": "b", "tool": "t", "args": {}}}"#;
    let run = format!(r#"{{"strategy": {{"key": "none", "maxAttempts": 2}}, "fault": "none", "others": [{other}]}}"#);
    let kinds = vec![FaultKind::RequestLost, FaultKind::ResponseLost];
    let bounds = Bounds { calls: 3, faults: 3, kinds, ..Bounds::default() };
    let scenario = Scenario::from_json(&run).unwrap();
    let found = Exploration::new(&scenario, bounds, vec![Forbid::Duplicate]).finish();
    assert!(found.duplicates == found.forbidden && found.forbidden == found.counts.duplicates() + 1, "{found:?}");
}

/// Tries every pair of jittered delays with every fault. The search must find the same outcomes and, without late
/// messages, the same event orders.
#[test]
#[ignore = "slow: it simulates every millisecond"]
fn searched_jitter_covers_every_millisecond() {
    const LONGEST: u64 = 9;
    let short_lived = r#"{"retention": "21ms", "reads": {"byKey": false, "lag": "5ms"}}"#;
    let mut outcomes = BTreeSet::new();
    for strategy in ["guard", "naive-retry", "verify-then-retry", "pinned-intent-key"] {
        let mut scenario = Scenario { contract: json::from_str(short_lived).unwrap(), ..small(strategy) };
        scenario.strategy.backoff =
            json::from_str(&format!(r#"{{"first": "{LONGEST}ms", "jitter": "full"}}"#)).unwrap();
        let spec = spec_of(&scenario);
        let prepared = spec.participants();
        let participants = spec.participants();
        let mut simulator = Simulator::default();
        let searches = [
            vec![FaultKind::ResponseLost, FaultKind::ErrorBefore, FaultKind::ReadError],
            vec![FaultKind::RequestLate],
            vec![FaultKind::ResponseLate],
            vec![FaultKind::Copied],
        ];
        for kinds in searches {
            let late = |kind: &FaultKind| if kind.is_late() { 3..=40 } else { 0..=0 };
            let entries: Vec<Entry> =
                kinds.iter().flat_map(|kind| late(kind).map(move |ms| (kind.is_of_lookup(), *kind, ms))).collect();
            let in_time = !kinds.iter().any(|kind| kind.is_late());
            let mut right = BTreeSet::new();
            for faults in every_choice(&entries, 2, if in_time { 2 } else { 1 }) {
                for (first, second) in (0..=LONGEST).flat_map(|first| (0..=LONGEST).map(move |second| (first, second)))
                {
                    let pause = |n, ms| format!(r#"{{"pause": {n}, "lasts": "{ms}ms"}}"#);
                    let pauses = [pause(1, first), pause(2, second)];
                    let entries: Vec<String> = faults.iter().cloned().chain(pauses).collect();
                    let plan: FaultPlan = json::from_str(&format!("[{}]", entries.join(","))).unwrap();
                    let mut events: Vec<Event> = Vec::new();
                    simulator.run_under(&prepared, &plan, scenario.seed, &mut events).unwrap();
                    if !events.iter().any(|event| matches!(event.what, EventKind::Ended { never_landed: 1.. })) {
                        let worst = Tally::of(&events).worst(&participants);
                        right.insert((worst as u8, in_time.then(|| shape(&events))));
                    }
                }
            }
            let bounds = Bounds { calls: 2, faults: if in_time { 2 } else { 1 }, kinds, ..Bounds::default() };
            let mut found = BTreeSet::new();
            let mut plans = BTreeSet::new();
            every_plan(&scenario, &bounds, |plan, tally, events| {
                assert!(plans.insert(serde_json::to_string(plan).unwrap()), "twice: {}", plan.describe());
                found.insert((tally.worst(&participants) as u8, in_time.then(|| shape(events))));
            });
            outcomes.extend(found.iter().map(|(worst, _)| *worst));
            let missed: Vec<_> = right.difference(&found).collect();
            assert!(missed.is_empty(), "{strategy}, {bounds:?}: {} missed, such as {:?}", missed.len(), missed[0]);
            assert!(found.is_subset(&right), "{strategy}, {bounds:?}");
        }
    }
    assert!(outcomes.len() > 1, "{outcomes:?}");
}

/// A late refusal moves the end of the backoff past `verifyAfter`. Only then does the lookup move towards agent 2.
#[test]
fn a_jittered_backoff_that_ends_before_the_lookup_is_due_hides_no_order_of_events() {
    let text = r#"{"strategy": {"key": "none", "verify": "look-alike", "verifyAfter": "200ms", "timeout": "300ms",
                                "maxAttempts": 2, "backoff": {"first": "100ms", "jitter": "full"}},
                   "others": [{"startsAt": "220ms", "strategy": {"key": "per-intent"}}],
                   "contract": {"keys": "required"}, "network": {"latency": "1ms"}, "fault": "none"}"#;
    let critical = Bounds { calls: 1, faults: 1, pauses: 0, kinds: vec![FaultKind::RequestLate], ..Bounds::default() };
    let every_ms = Bounds { delays: Delays::Listed((2..300).map(SimDuration::ms).collect()), ..critical.clone() };
    for seed in 0..4 {
        let scenario = Scenario { seed, ..Scenario::from_json(text).unwrap() };
        let mut found = Vec::new();
        every_plan(&scenario, &critical, |_, _, events| found.push(events.to_vec()));
        every_plan(&scenario, &every_ms, |plan, _, events| {
            assert!(found.iter().any(|run| same_shape(run, events)), "seed {seed}: {}", plan.describe());
        });
    }
}

/// Only some backoff delays outlive the key. The search must find one for every seed.
#[test]
fn jitter_counterexample_is_found_for_every_seed() {
    let text = r#"{"strategy": {"key": "per-intent", "backoff": {"first": "60s", "jitter": "full"}, "maxAttempts": 2},
        "contract": {"retention": "60s"}, "fault": "none"}"#;
    let bounds = Bounds { kinds: vec![FaultKind::ResponseLost], ..Bounds::default() };
    let scenario = Scenario::from_json(text).expect("a scenario");
    for seed in [0, 2] {
        let scenario = Scenario { seed, ..scenario.clone() };
        let search = Exploration::new(&scenario, bounds.clone(), Forbid::USUAL.to_vec());
        let told = retryscope_core::report::explore::text(None, &search, ReportLength::Full);
        assert!(told.contains("4 backoff delays of any length"), "{told}");
        let smallest = search.finish().smallest.expect("a pause that outlives the key");
        assert_eq!(smallest.plan.describe(), "call 1: the response is lost; backoff 1 lasts 30 s");
        let shown = simulate(&Scenario { seed: 7, ..smallest.scenario(&scenario) }).expect("a short run");
        assert_eq!(shown.ledger().len(), 2, "whatever the seed");
    }
}

#[test]
fn a_plan_that_changes_nothing_is_left_out_and_counted() {
    // A request always takes 2 s.
    let delays = Delays::Listed([2, 90].map(SimDuration::secs).to_vec());
    let bounds = Bounds { calls: 1, faults: 1, kinds: vec![FaultKind::RequestLate], delays, ..Bounds::default() };
    let found = Exploration::new(&scenario("naive-retry", "keyed"), bounds, Vec::new()).finish();
    assert_eq!((found.plans(), found.idle), (2, 1));
}
