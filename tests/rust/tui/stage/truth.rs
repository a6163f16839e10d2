//! The stage of generated scenarios, read as a person would read it and compared with the trace.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::sample::Index;
use regex_lite::Regex;
use retryscope::model::by_name::Preset as _;
use retryscope::model::{Scenario, Time};
use retryscope::trace::{EventKind, Trace};
use retryscope_screen::theme::Appearance;
use serde_json::{Value, json};

use super::Stage;
use super::motion::stops;
use super::reader::{Row, time_in};
use crate::support::generators::{sensible, times};
use crate::tui::paint::{SIZE, at_end, open, open_at, presets_and_cases, sampled};

fn second(text: &str) -> Option<u64> {
    time_in(text).map(|at| at.as_ms() / 1_000)
}

/// The second with which an entry ends. A shortened time, such as `…:07`, takes its minute from the axis.
fn second_at_end(entry: &str, axis_second: Option<u64>) -> Option<u64> {
    let word = entry.split_whitespace().next_back()?;
    let Some(seconds) = word.strip_prefix("…:") else { return second(word) };
    Some(axis_second? / 60 * 60 + second(&format!("00:{seconds}"))?)
}

/// Each row, with the latest time on the axis.
fn dated(stage: &Stage) -> Vec<(Option<u64>, &Row)> {
    let mut latest = None;
    let mut rows = Vec::new();
    for row in &stage.rows {
        latest = second(&row.time).or(latest);
        rows.push((latest, row));
    }
    rows
}

fn happens(trace: &Trace, second: u64, is_it: impl Fn(EventKind) -> bool) -> bool {
    let start = second * 1_000;
    trace.during(Time::from_ms(start), Time::from_ms(start + 999)).iter().any(|event| is_it(event.what))
}

/// Checks that the time that a reader gives an entry, its own or else that of its row, is the time of its event.
fn assert_dated_truly(trace: &Trace, stage: &Stage) {
    use EventKind::{Began, ChargeExisted, Committed, HarnessCrashed, Read, Refused, Replayed, Reported};
    let key_and_time = Regex::new(r"^(key )?[0-9A-F]{4} +(at )?[0-9:.…]+$").expect("a pattern");
    for (index, (row_time, row)) in dated(stage).into_iter().enumerate() {
        let entry = &row.ledger;
        let says = |words: &[&str]| words.iter().any(|word| entry.contains(word));
        let time_at_end = |entry: &str| second_at_end(entry, row_time);
        let is_second_line = |below: &&Row| {
            let starts = ["at ", "$", "with", "new ", "no new", "× no new", "nothing new", "not new", "same"];
            below.ledger.split_whitespace().count() <= 2 && !below.ledger.contains(char::is_lowercase)
                || starts.iter().any(|start| below.ledger.starts_with(start))
                || below.ledger.contains(" ignored")
                || key_and_time.is_match(&below.ledger)
        };
        let second_line = stage.rows.get(index + 1).filter(is_second_line);
        let own_time = time_at_end(entry).or_else(|| time_at_end(&second_line?.ledger));
        let time = || own_time.or(row_time).unwrap_or_else(|| panic!("{entry} has no time\n{}", stage.screen));
        let is_true = if let Some(id) = entry.split(' ').next().filter(|word| word.starts_with("ch_")) {
            let id = id.trim_end_matches('…');
            happens(
                trace,
                time(),
                |what| matches!(what, Committed { charge, .. } | ChargeExisted { charge } if trace.effect_id(charge) == id),
            )
        } else if says(&["DUP"]) {
            happens(trace, time(), |what| matches!(what, Committed { .. }))
        } else if says(&["seen before"]) {
            happens(trace, time(), |what| matches!(what, Replayed { .. }))
        } else if says(&[" yet", "finds", "no match"]) {
            happens(trace, time(), |what| matches!(what, Read { .. }))
        } else if says(&["refused", "other args"]) {
            happens(trace, time(), |what| matches!(what, Refused { .. }))
        } else {
            !says(&["starts", "claims"]) || happens(trace, time(), |what| matches!(what, Began { .. }))
        };
        assert!(is_true, "{entry}\n{}", stage.screen);
        // The clock covers the time of its row.
        let at_row =
            |is_it: fn(EventKind) -> bool| row.is_now || row_time.is_some_and(|time| happens(trace, time, is_it));
        if row.agent.contains("completed") {
            assert!(at_row(|what| matches!(what, Reported(_))), "{}\n{}", row.agent, stage.screen);
        }
        if row.agent.contains("crashes") {
            assert!(at_row(|what| matches!(what, HarnessCrashed { .. })), "{}\n{}", row.agent, stage.screen);
        }
        if row.in_flight.contains("unread") || row.in_flight.contains("nobody reads") {
            assert!(at_row(|what| matches!(what, EventKind::ArrivedToNobody(_))), "{}", stage.screen);
        }
    }
}

/// Checks that no two requests or lookups arrive under one name.
fn assert_names_unique(stage: &Stage) {
    let arrival = Regex::new(r" ([^─━│┃]*\d[^─━│┃]*) [─━]*▶$").expect("a pattern");
    let key = Regex::new(r" +(no key|(key )?[0-9A-F]{4})$").expect("a pattern");
    // An arrow that has no room for the request's name shows only its agent, and whether it is a copy or a resend.
    let nameless = Regex::new(r"^(\S+|agent \d+:|(#\d+|\S*-\d+|agent \d+:) (copy|resend))$").expect("a pattern");
    let mut names = BTreeSet::new();
    for row in &stage.rows {
        let Some(found) = arrival.captures(&row.in_flight) else { continue };
        let name = key.replace(found[1].trim(), "");
        // An arrow that starts in its own row has its operation ID beside it, in the Agent column.
        let sender = row
            .agent
            .split(' ')
            .next()
            .filter(|word| word.starts_with("task-") && row.in_flight.starts_with(['─', '━']));
        assert!(nameless.is_match(&name) || names.insert((sender, name.to_string())), "{name}\n{}", stage.screen);
    }
}

/// Checks that every effect shows the same amount as its original, and that only duplicates are called one.
fn assert_duplicates_look_alike(trace: &Trace, stage: &Stage) {
    let mut seen = Vec::new();
    for entry in stage.ledger() {
        let id = entry.split(' ').next().unwrap_or_default();
        let Some(charge) = trace.ledger().iter().find(|charge| charge.nth > 0 && trace.effect_id(charge.id) == id)
        else {
            continue;
        };
        let amount = entry.split(' ').find(|word| word.starts_with('$'));
        let amount = amount.map(|amount| amount.trim_end_matches(',').trim_end_matches(".00").to_owned());
        let identity = (charge.agent, charge.args);
        assert!(seen.iter().all(|(other, shown)| *other != identity || *shown == amount), "{}", stage.screen);
        assert_eq!(entry.contains(" DUP"), charge.nth > 1, "{id}\n{}", stage.screen);
        seen.push((identity, amount));
    }
}

fn assert_true(trace: &Trace, stage: &Stage) {
    assert_dated_truly(trace, stage);
    assert_names_unique(stage);
}

proptest! {
    #![proptest_config(times(400))]

    #[test]
    fn every_entry_has_its_own_time_and_every_request_its_own_name(
        scenario in sensible().boxed(),
        moment in any::<Index>(),
        size in prop_oneof![Just((60, 18)), Just(SIZE), Just((120, 40)), (60..170_u16, 18..50_u16)],
    ) {
        let mut app = open(&scenario, Appearance::default());
        let end = app.trace().end();
        for at in [end, *moment.get(&[stops(&app), vec![end]].concat())] {
            app.set_clock(at);
            assert_true(app.trace(), &Stage::of(&app, size));
        }
    }
}

#[test]
fn so_do_those_of_the_presets_and_the_incidents() {
    let strategies = retryscope::model::Strategy::plain_presets().cloned().collect::<Vec<_>>();
    let faults = retryscope::model::Fault::all();
    let pairs = strategies
        .iter()
        .flat_map(|strategy| faults.iter().map(|fault| Scenario::new(strategy.clone(), fault.clone())));
    for scenario in presets_and_cases().chain(sampled(pairs, 5)) {
        let app = at_end(&scenario);
        for size in sampled([SIZE, (120, 40)], 2) {
            let stage = Stage::of(&app, size);
            assert_true(app.trace(), &stage);
            assert_duplicates_look_alike(app.trace(), &stage);
        }
    }
}

#[test]
fn the_repeats_of_two_attempts_never_share_a_numbered_name() {
    let sdk = json!({ "retries": 2, "timeout": "5s", "backoff": "1s", "repeatsKey": true });
    let strategy = json!({ "key": "per-intent", "maxAttempts": 2, "timeout": "20s", "transport": sdk });
    // Only the second resend of each attempt arrives.
    let resends: Vec<Value> = (1..=6)
        .map(|call| json!({ "call": call, if call % 3 == 0 { "response" } else { "request" }: "lose" }))
        .collect();
    // The first request and its resend each arrive three times.
    let three_times = json!({ "copies": 3, "apart": "1s" });
    let copies = [1, 2].map(|call| json!({ "call": call, "request": three_times, "response": "lose" })).to_vec();

    for (fault, others) in [(&resends, 0), (&resends, 1), (&copies, 0), (&copies, 1)] {
        let others = vec![json!({ "startsAt": "1h" }); others];
        let file = json!({ "strategy": strategy, "fault": fault, "others": others });
        let app = at_end(&Scenario::from_json(&file.to_string()).expect("a scenario"));
        for columns in [60, 70, 80] {
            assert_names_unique(&Stage::of(&app, (columns, 60)));
        }
    }
}

#[test]
fn a_time_keeps_its_minute_if_the_axis_shows_another() {
    // The retry leaves at 24:00:59, and is refused 2 s later.
    let file = r#"{"strategy": {"name": "mine", "key": "none", "verify": "none", "maxAttempts": 2, "timeout": "59s",
        "backoff": "24h"}, "contract": {"keys": "required"}, "fault": "lost-request"}"#;
    let app = at_end(&Scenario::from_json(file).expect("a scenario"));

    let stage = Stage::of(&app, (60, 18));

    assert!(stage.ledger().concat().contains("24:01:01"), "{}", stage.screen);
}

#[test]
fn a_duplicate_looks_like_its_original_in_any_domain() {
    let task = r#"{"id": "vm-7", "tool": "create_vm", "args": {"name": "gpu-worker", "size": "g5.xlarge", "region": "eu-west-1"},
        "effect": {"noun": "VM", "plural": "VMs", "verb": "creates", "done": "created"}}"#;
    for fault in ["lost-ack", "late-commit", "redelivery"] {
        let file = format!(r#"{{"task": {task}, "strategy": "naive-retry", "fault": "{fault}"}}"#);
        let app = at_end(&Scenario::from_json(&file).expect("a scenario"));
        for columns in (76..=160).step_by(4) {
            let stage = Stage::of(&app, (columns, 30));
            assert_duplicates_look_alike(app.trace(), &stage);
            assert_eq!(stage.ledger().concat().matches("gpu-worker").count(), 2, "{}", stage.screen);
        }
    }
}

#[test]
fn strategies_that_are_alike_so_far_have_the_same_picture() {
    for (fault, seconds) in [("none", [0, 2, 3]), ("lost-ack", [2, 12, 30]), ("late-commit", [0, 29, 30])] {
        for (second, size) in
            seconds.into_iter().flat_map(|second| [SIZE, (120, 40), (200, 55)].map(|size| (second, size)))
        {
            let [one, other] =
                ["naive-retry", "verify-then-retry"].map(|strategy| Stage::of(&open_at(strategy, fault, second), size));
            assert_eq!(one.rows, other.rows, "{}\n{}", one.screen, other.screen);
        }
    }
}
