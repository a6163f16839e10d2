//! The `search` entry points of earlier releases still give the same results.

#![expect(deprecated, reason = "these are the items under test")]

use std::sync::atomic::AtomicBool;

use retryscope::model::strategy::KeyPolicy;
use retryscope::model::{Fault, Scenario, Span, Strategy};
use retryscope::search::map::{Axis, DIALS, Dial, Map, Policies};
use retryscope::search::{
    Bounds, Chances, Counts, Delays, Forbid, Lateness, Mishap, bounds, mend, odds, risk, table, turn,
};
use retryscope::trace::{Kind, Verdict};

fn scenario(strategy: &str) -> Scenario {
    Scenario::new(Strategy::preset(strategy).unwrap(), Fault::preset("lost-ack").unwrap())
}

fn one_fault() -> Bounds {
    Bounds { faults: 1, ..Bounds::default() }
}

#[test]
fn probabilities_can_be_built_and_read() {
    let mut chances = Chances::none();
    chances.set(Mishap::ResponseLost, 0.5).unwrap();
    assert_eq!(chances, Chances::equal(&[Mishap::ResponseLost]).unwrap());
    assert!(chances.clone().set(Mishap::Crash, 0.6).is_err());
    assert!(chances.clone().set(Mishap::Crash, -0.1).is_err());
    let chances = chances.with(Lateness::fixed(Mishap::RETRY_AFTER), 1);
    let odds = odds::odds(&scenario("naive-retry"), &chances, 0.0).unwrap();
    assert!((odds.verdict(Verdict::Duplicate) - 0.5).abs() < 1e-12);
}

#[test]
fn dials_span_a_map() {
    let dial = Dial::named("timeout").unwrap();
    assert_eq!(dial.values(0, 11, 3), [1, 6, 11]);
    assert_eq!(DIALS[1].values(10, 0, 4), [10, 7, 4, 0]);
    let [x, y] = [dial, DIALS[1]].map(|parameter| Axis { parameter, values: vec![Span::secs(1).as_ms()] });
    assert_eq!(Map::new(scenario("naive-retry"), x.clone(), y.clone()).axes(), (&x, &y));
}

#[test]
fn turn_matches_risk() {
    let mut turn = turn::Turn::new(scenario("naive-retry"), one_fault()).unwrap();
    while turn.advance(7) {}
    assert!(turn.is_done() && turn.walked() > 7);
    assert!(turn.moments().last().unwrap().duplicates() >= 1.0);
    assert_eq!(turn.finish(), risk::Risk::new(scenario("naive-retry"), one_fault()).unwrap().finish());
}

#[test]
fn policies_cover_every_combination() {
    let mut policies = Policies::new(scenario("naive-retry"), one_fault(), Forbid::USUAL.to_vec());
    while policies.advance(&AtomicBool::new(false)) {}
    assert_eq!(policies.done().len(), policies.progress().1);
    let forbidden = |key| {
        let policy = policies.done().iter().find(|policy| &*policy.contract == "keyed" && policy.key == key);
        policy.unwrap().findings.as_ref().unwrap().forbidden
    };
    assert!(forbidden(KeyPolicy::None) > 0);
    assert_eq!(forbidden(KeyPolicy::PerIntent), 0);
}

#[test]
fn small_wrappers_delegate() {
    let naive = scenario("naive-retry");
    assert!(bounds::looks_up(&scenario("verify-then-retry")) && !bounds::looks_up(&naive));
    let fix: mend::Mend = mend::mend(&naive, &one_fault(), mend::is_unsafe, &mend::NEVER).unwrap();
    assert_eq!((fix.strategy.key, fix.swept.idle()), (KeyPolicy::PerIntent, None));
    let mut counts = Counts::default();
    counts.add(Kind::Right);
    let row =
        table::Row { strategy: naive.strategy.name, contract: naive.contract.name, counts: Some(counts), distinct: 1 };
    assert_eq!((row.of(Kind::Right), row.of(Kind::FalseSuccess)), (1, 0));
}

#[test]
fn there_is_a_point_of_no_return() {
    let scenario = Scenario::new(Strategy::preset("verify-then-retry").unwrap(), Fault::preset("late-commit").unwrap());
    let bounds = Bounds { faults: 2, delays: Delays::Critical, ..Bounds::default() };
    let moments = risk::Risk::new(scenario.clone(), bounds.clone()).unwrap().finish();
    let ends: Vec<(u64, u64)> = moments.iter().map(|m| (m.ends.duplicates(), m.ends.all())).collect();
    assert!(ends[0].0 < ends[0].1, "at first all is open: {ends:?}");
    assert!(ends.last().is_some_and(|(duplicates, all)| duplicates == all), "in the end it is a duplicate: {ends:?}");
    assert!(ends.windows(2).all(|pair| pair[0].1 >= pair[1].1), "what may still happen only becomes less: {ends:?}");
    let mut piecewise = risk::Risk::new(scenario, bounds).unwrap();
    while piecewise.advance(3, || false) {}
    assert_eq!(piecewise.moments(), moments);
}

/// A lost request or an error is observable at 2 s, and a lost response at 4 s.
#[test]
fn continuations_share_the_observable_prefix() {
    let kinds = vec![Mishap::RequestLost, Mishap::ErrorAfter, Mishap::ResponseLost, Mishap::Copied];
    let bounds =
        Bounds { calls: 1, faults: 1, kinds, delays: Delays::Listed(vec![Span::secs(90)]), ..Bounds::default() };
    let moments =
        risk::Risk::new(Scenario { fault: Fault::preset("none").unwrap(), ..scenario("naive-retry") }, bounds)
            .unwrap()
            .finish();
    let seen: Vec<_> = moments.iter().map(|m| (m.at.as_ms(), m.ends.all(), m.ends.duplicates())).collect();
    // A copy arrives 90 s after its original, so it is still possible after the report.
    assert_eq!(seen, [(0, 5, 3), (2_000, 3, 2), (4_000, 2, 1)]);
}
