//! Generated services, each a correct state machine with at most one mutated step. The verdicts are compared with the
//! mutation and with the service's own ledger.

use std::collections::HashSet;
use std::sync::Arc;

use serde_json::Value;

use crate::probe::machine::State::{Cancelled, KeyDone, KeyMismatch, KeyRunning, Main};
use crate::probe::machine::Step::{
    Cancel, Check, Claim, ClaimBeforeBody, Commit, EvictOthers, Lock, ReadAnyBody, ReadBody, Refuse, Release, Respond,
    SendStored, Store, Work,
};
use crate::probe::machine::{Body, Busy, Machine, Mutation, Repeat, Step, Style};
use crate::probe::run::{COUNT, DATA, Run, in_parallel, quick_cases, simulate, skip_slow, skip_slowest};
use crate::support::effort::is_thorough;

const NONE: Mutation = Mutation(Main, &[Work], &[Work]);
const HARMLESS: [Mutation; 4] = [
    NONE,
    Mutation(Main, &[Cancel], &[]),
    Mutation(Main, &[Store, Respond], &[Respond, Work, Store]),
    Mutation(Main, &[Commit, Work], &[Work, Cancel, Commit]),
];
const REFUSAL_RELEASES: Mutation = Mutation(KeyMismatch, &[Refuse], &[Release, Refuse]);

/// Each with the checks of which one must fail, its defect, and a word of its cause.
const HARMFUL: [(Mutation, &str, &str, &str); 16] = [
    (Mutation(Main, &[Claim], &[Check]), "concurrent", "duplicate", "separate steps"),
    (Mutation(Main, &[Claim], &[Check, Work, Lock]), "concurrent", "duplicate", "separate steps"),
    (Mutation(Main, &[ReadBody, Claim], &[ClaimBeforeBody]), "concurrent", "duplicate", "separate steps"),
    (Mutation(Main, &[ReadBody], &[ReadAnyBody]), "disconnect", "stuck-key", "incomplete body"),
    (Mutation(Main, &[Store], &[]), "replay", "stuck-key", "never stored"),
    (Mutation(Main, &[Store], &[Release]), "replay concurrent", "duplicate", "without a stored response"),
    (Mutation(Main, &[Store], &[Release, Work, Store]), "history concurrent", "duplicate", ""),
    (Mutation(Main, &[Store], &[Cancel, Store]), "disconnect", "duplicate", "hangs up"),
    (Mutation(Main, &[Store], &[EvictOthers, Store]), "history", "duplicate", "evicted"),
    (Mutation(Cancelled, &[Release], &[]), "disconnect", "stuck-key", "cleanup"),
    (Mutation(Cancelled, &[Release], &[Store]), "disconnect", "lost-write", "before the effect"),
    (Mutation(KeyRunning, &[Step::Busy], &[Release, Step::Busy]), "concurrent", "duplicate", ""),
    (Mutation(KeyDone, &[Step::Repeat], &[Release, SendStored]), "replay", "duplicate", "forgotten"),
    (Mutation(KeyDone, &[Step::Repeat], &[Commit, Step::Repeat]), "replay", "duplicate", ""),
    (Mutation(KeyMismatch, &[Refuse], &[SendStored]), "changed-body", "wrong-replay", "not compared"),
    (REFUSAL_RELEASES, "history", "duplicate", ""),
];

/// Any 36 consecutive numbers give every combination.
fn style(number: usize) -> Style {
    Style {
        busy: [Busy::Conflict, Busy::RetryAfter, Busy::Wait][number % 3],
        repeat: [Repeat::Marked, Repeat::Unmarked, Repeat::Refused][(number + number / 12) % 3],
        body: [Body::Id, Body::Envelope, Body::OrderNumber, Body::Constant][number % 4],
    }
}

/// `PROBE_ROUND=N` pairs the mutations with other styles, and plans other histories.
fn round() -> usize {
    std::env::var("PROBE_ROUND").map_or(0, |round| round.parse().unwrap())
}

/// Probes a mutant, and checks what must hold for any service.
pub(super) fn probe(mutation: Mutation, style: Style, options: &[&str]) -> Run {
    let machine = Machine::new(mutation.program(), style);
    let seed = format!("--seed={}", round() + 1);
    let common = [r#"--other-data={"item":"lamp"}"#, "--timeout=4s", &seed];
    let served = Arc::clone(&machine);
    let run = simulate(&[&common, DATA, options].concat(), move |connection| Arc::clone(&served).serve(connection));

    let context = format!("{mutation:?} {style:?}\n{}", run.summary());
    let ledger = machine.ledger.lock();
    // Only `new-key` repeats a payload on purpose, and it uses two keys.
    let has_duplicate = ledger.iter().collect::<HashSet<_>>().len() < ledger.len();
    let reports_duplicate = run.checks().iter().any(|check| check["defect"] == "duplicate");
    assert!(has_duplicate || !reports_duplicate, "a false duplicate: {context}");
    if options.starts_with(COUNT) {
        assert_eq!(run.json()["effects"], ledger.len(), "{context}");
        assert!(run.code == 1 || !has_duplicate, "a missed duplicate: {context}");
    }
    run
}

#[test]
fn no_correct_service_fails_or_is_unknown() {
    in_parallel(quick_cases(1, 0..12).map(|index| index * 7 + round()), |number| {
        let mutation = HARMLESS[number / 7 % HARMLESS.len()];
        let run = probe(mutation, style(number), &[COUNT, skip_slowest()].concat());
        assert_eq!(run.code, 0, "{mutation:?} {:?}\n{}", style(number), run.summary());
    });
}

#[test]
fn no_correct_service_fails_without_a_count() {
    in_parallel(quick_cases(1, 0..4).map(|index| index * 13 + round()), |number| {
        let run = probe(NONE, style(number), skip_slowest());
        assert_eq!(run.with_status("fail"), "", "{:?}\n{}", style(number), run.summary());
    });
}

#[test]
fn every_mutant_fails_the_right_check() {
    let mutants = HARMFUL.into_iter().zip(round()..);
    let mutants = mutants.filter(|((_, ids, defect, _), _)| {
        is_thorough() || (*defect != "stuck-key" && !ids.contains("history") && *ids != "disconnect")
    });
    in_parallel(mutants, |((mutation, ids, defect, cause), number)| {
        let mut style = style(number * 5);
        // A stuck key that makes its retries wait looks like a slow service.
        if defect == "stuck-key" && matches!(style.busy, Busy::Wait) {
            style.busy = Busy::RetryAfter;
        }
        let skip = skip_slow(ids);
        let options: Vec<&str> = COUNT.iter().copied().chain((!is_thorough()).then_some(skip.as_str())).collect();
        let run = probe(mutation, style, &options);
        let is_right = |check: Value| check["defect"] == defect && check["cause"].as_str().unwrap().contains(cause);
        let is_found = ids.split(' ').any(|id| is_right(run.check(id)));
        assert!(run.code == 1 && is_found, "{mutation:?} {style:?}\n{}\n{}", run.summary(), run.json()["causes"]);
        assert_eq!(
            run.json()["causes"].as_array().unwrap().len(),
            1,
            "{mutation:?} {style:?}\n{}",
            run.json()["causes"]
        );
    });
}

#[test]
fn a_failing_history_is_shrunk_and_names_its_seed() {
    let run = probe(REFUSAL_RELEASES, Style::PLAIN, &["--skip=concurrent,disconnect"]);
    let history = run.check("history");
    assert_eq!(run.with_status("fail"), "history", "{}", run.summary());
    assert!(history["trials"][0]["requests"].as_array().unwrap().len() <= 8, "{history}");
    assert!(history["summary"].as_str().unwrap().ends_with(&format!("(--seed {})", round() + 1)));
    assert!(history["cause"].as_str().unwrap().contains("refused request"), "{history}");
}
