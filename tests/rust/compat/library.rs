//! The example programs of each release, with their original names. `.ci/api` compares the whole public API.
#![expect(deprecated, reason = "these are the items under test")]

#[test]
fn the_example_of_bb32724_works() {
    use retryscope::model::{Fault, Scenario, Strategy, Time};
    use retryscope::sim::simulate;
    use retryscope::trace::{Belief, Snapshot, Tally, Verdict};

    let strategy = Strategy::preset("verify-then-retry").unwrap();
    let fault = Fault::preset("late-commit").unwrap();
    let trace = simulate(&Scenario::new(strategy, fault)).unwrap();

    let world = Snapshot::at(&trace, Time::from_ms(40_000));
    assert_eq!((world.belief(), world.ledger.len()), (Belief::Done, 1));

    let outcome = Tally::of(&trace).outcome();
    assert_eq!((outcome.verdict(), outcome.is_quiet()), (Verdict::Duplicate, true));
}

#[test]
fn the_example_of_7bc0d075_works() {
    use retryscope::model::{Fault, Scenario, Strategy, Time};
    use retryscope::sim::simulate;
    use retryscope::trace::{Belief, Kind, Snapshot, Verdict};

    let strategy = Strategy::preset("verify-then-retry").unwrap();
    let fault = Fault::preset("late-commit").unwrap();
    let trace = simulate(&Scenario::new(strategy, fault)).unwrap();

    let world = Snapshot::at(&trace, Time::from_ms(90_000));
    assert_eq!((world.belief(), world.ledger.len()), (Belief::Done, 2));

    assert_eq!((trace.tally().verdict(), trace.worst()), (Verdict::Duplicate, Kind::QuietDuplicate));
}
