//! Generated incidents: Why and `check` name what made a run wrong, and the run screen agrees with them.
//!
//! The oracle deletes one setting from the file, and simulates it again.

use std::collections::BTreeSet;

use proptest::sample::select;
use proptest::strategy::{Strategy, ValueTree as _};
use proptest::test_runner::TestRunner;
use retryscope::model::Text;
use retryscope::model::spec::RunSpec;
use retryscope::trace::{OutcomeKind, Trace};
use retryscope_core::report;
use retryscope_core::report::check::CheckResult;
use retryscope_core::report::outline::ReportLength;
use retryscope_screen::screens::why::state::Why;
use serde_json::{Value, json};

use crate::support::effort;
use crate::tui::paint::{find, open_file, paint, part_of_row, press_unchecked, screen, text};

fn simulate(file: &Value) -> Option<Trace> {
    RunSpec::from_json(&file.to_string()).ok()?.simulate().ok()
}

fn sdk(repeats_key: bool) -> Value {
    json!({ "retries": 1, "timeout": "5s", "backoff": "1s", "repeatsKey": repeats_key })
}

fn one_of(values: &Value) -> impl Strategy<Value = Value> + use<> {
    select(values.as_array().unwrap().clone())
}

/// Files that end in a duplicate or a false report, with their runs.
fn incidents() -> impl Iterator<Item = (Value, Trace)> {
    let key = one_of(&json!(["none", "per-attempt", "per-intent", "per-intent", "pinned"]));
    let habit = one_of(&json!([
        {},
        { "verify": "by-key" },
        { "verify": "look-alike" },
        { "verify": "look-alike", "maxAttempts": 1 },
        { "onExhausted": "completed" },
        { "transport": sdk(true) },
        { "transport": sdk(false) },
    ]));
    let contract = one_of(&json!([
        {},
        { "keys": "ignored" },
        { "keys": "refused" },
        { "repeat": "conflict" },
        { "stores": "everything" },
        { "retention": "20s" },
        { "retention": "20s", "processing": "25s" },
        { "recorded": "after" },
        { "inProgress": "both-run", "processing": "20s" },
        { "lock": "3s", "processing": "20s" },
    ]));
    let lag = one_of(&json!(["0s", "10m"]));
    let fault = one_of(&json!(["none", "lost-ack", "late-commit", "redelivery", "error-after", "service-crash"]));
    let files = (key, habit, contract, lag, fault).prop_map(|(key, mut strategy, mut contract, lag, fault)| {
        strategy["key"] = key;
        contract["reads"] = json!({ "byKey": true, "lag": lag });
        json!({ "strategy": strategy, "contract": contract, "fault": fault })
    });

    let mut random = TestRunner::deterministic();
    let files = std::iter::repeat_with(move || files.new_tree(&mut random).unwrap().current());
    files.filter_map(|file| simulate(&file).map(|run| (file, run))).filter(|(_, run)| !run.worst().is_honest())
}

fn causes(run: &Trace) -> String {
    let sentences: Vec<String> = Why::new(run, run.end()).links.into_iter().map(|link| link.sentence).collect();
    sentences.join(" ")
}

/// The lines in which `check` blames a setting or states a harm.
fn blame(run: Trace) -> String {
    let checked = [CheckResult::of(Text::new("file"), run, true)];
    let advice = report::check::advice(&checked, ReportLength::Short { other_lines: 0 }).unwrap();
    advice.lines().skip(1).take_while(|line| !line.is_empty() && !line.starts_with("Setup: ")).collect()
}

struct Setting {
    parent: &'static str,
    name: &'static str,
    /// Why must have one of these.
    in_why: &'static [&'static str],
    in_check: &'static str,
}

impl Setting {
    /// Whether an incident has this setting, and is right without it.
    fn makes_wrong(&self, file: &Value) -> bool {
        let mut without = file.clone();
        let removed = without.pointer_mut(self.parent).unwrap().as_object_mut().unwrap().remove(self.name);
        removed.is_some() && simulate(&without).unwrap().worst() == OutcomeKind::Right
    }
}

const SETTINGS: [Setting; 7] = [
    Setting { parent: "/contract/reads", name: "lag", in_why: &["stale data"], in_check: "lag 10 min" },
    Setting { parent: "/contract", name: "repeat", in_why: &["conflict"], in_check: "conflict" },
    Setting { parent: "/contract", name: "stores", in_why: &["stored error"], in_check: "stores errors" },
    Setting { parent: "/contract", name: "retention", in_why: &["expired after 20 s"], in_check: "20 s" },
    Setting {
        parent: "/contract",
        name: "recorded",
        in_why: &["crashed after", "failed before it recorded"],
        in_check: "leaves the effect",
    },
    Setting { parent: "/contract", name: "inProgress", in_why: &["checked the key before"], in_check: "overlap" },
    Setting { parent: "/contract", name: "lock", in_why: &["lock on the key"], in_check: "lock of 3 seconds" },
];

#[test]
fn why_and_check_name_each_setting_without_which_the_run_is_right() {
    let mut tested = BTreeSet::new();
    let mut omissions = Vec::new();
    for (index, (file, run)) in incidents().take(600).enumerate() {
        let decisive: Vec<&Setting> = SETTINGS.iter().filter(|setting| setting.makes_wrong(&file)).collect();
        // A sample has only the first incident of each setting.
        if index >= effort::either(600, 0) && decisive.iter().all(|setting| tested.contains(setting.name)) {
            continue;
        }

        let causes = causes(&run);
        let blame = blame(run);
        if blame.is_empty() {
            omissions.push(format!("no blame: {file}"));
        }
        for setting in decisive {
            tested.insert(setting.name);
            if !setting.in_why.iter().any(|words| causes.contains(words)) || !blame.contains(setting.in_check) {
                omissions.push(format!("{}: {file}\n{causes}\n{blame}", setting.name));
            }
        }
    }

    assert!(omissions.is_empty(), "{}", omissions.join("\n\n"));
    assert_eq!(tested.len(), SETTINGS.len(), "{tested:?}");
}

#[test]
fn a_later_charge_is_not_put_before_the_report() {
    let strategy = json!({ "key": "per-intent", "maxAttempts": 1, "onUnavailable": "fail" });
    for (fault, others, cause) in [
        ("unavailable", json!([{ "startsAt": "6h" }]), "while there was no charge yet"),
        ("late-commit", json!([]), "which it could not know"),
        ("lost-ack", json!([]), "which it could not know"),
    ] {
        let mut app = open_file(&json!({ "strategy": strategy, "fault": fault, "others": others }).to_string());

        press_unchecked(&mut app, "End w");

        let shown = screen(&app);
        assert!(shown.contains("Why is there a charge, although"), "{shown}");
        assert!(shown.contains(cause), "{shown}");
    }
}

#[test]
fn a_resend_whose_error_hides_an_effect_is_named() {
    let resends = [
        json!({ "call": 2, "request": "refuse" }),
        json!({ "call": 2, "service": { "rate-limited": { "retryAfter": "1s" } } }),
    ];
    for resend in resends {
        for (attempts, cause) in [(1, "the SDK passed on only that error"), (2, "the harness assumed that nothing")] {
            let strategy = json!({
                "key": "pinned", "keyLifetime": "0s", "maxAttempts": attempts, "onExhausted": "fail", "transport": sdk(true),
            });
            let fault = json!([{ "call": 1, "response": "lose" }, resend]);
            let file = json!({ "strategy": strategy, "fault": fault, "contract": { "retention": "8s" } });

            let run = simulate(&file).unwrap();

            assert!(causes(&run).contains(cause), "{file}\n{}", causes(&run));
            assert!(blame(run).contains("can hide an earlier charge"), "{file}");
        }
    }
}

#[test]
fn a_strategy_is_offered_as_the_fix_only_if_why_plays_the_same_fix() {
    let mut offered = BTreeSet::new();
    for (file, _) in incidents().filter(|(_, run)| run.ledger().len() > 1).take(effort::count(400).max(40)) {
        let mut by_hint = open_file(&file.to_string());
        press_unchecked(&mut by_hint, "End");
        let shown = screen(&by_hint);
        let key = shown.split_once(" see the fix").expect(&shown).0.rsplit(' ').next().unwrap();
        offered.insert(key.to_owned());
        if key == "w" {
            continue;
        }

        let mut by_why = open_file(&file.to_string());
        press_unchecked(&mut by_hint, key);
        press_unchecked(&mut by_why, "End w Enter");

        let [hinted, named] = [by_hint.trace(), by_why.trace()];
        let lifetime = |run: &Trace| run.spec().key_source().pin_options().map(|pin| pin.key_lifetime);
        assert_eq!(lifetime(hinted), lifetime(named), "{file}");
        assert_eq!(hinted.scenario().contract, named.scenario().contract, "{file}");
        assert_eq!(hinted.worst(), named.worst(), "{file}");
    }

    assert_eq!(Vec::from_iter(offered), ["4", "w"]);
}

/// The block letters of the report at the end of a run.
fn large_report(file: &Value) -> String {
    let mut app = open_file(&file.to_string());
    press_unchecked(&mut app, "End");
    let buffer = paint(&app, (120, 36));
    let top = find(&text(&buffer), "Reported:").y;
    let rows: String = (top + 1..top + 5).map(|y| part_of_row(&buffer, y, 0..55)).collect();
    rows.chars().filter(|cell| ('\u{2580}'..='\u{259f}').contains(cell)).collect()
}

#[test]
fn large_type_states_a_report_only_if_every_agent_made_it() {
    let strategies = ["completed", "fail", "escalate"].map(|report| json!({ "key": "none", "onTimeout": report }));
    let fault = json!([{ "call": 1, "request": "lose" }, { "call": 2, "request": "lose" }]);
    let alone = strategies.each_ref().map(|strategy| large_report(&json!({ "strategy": strategy, "fault": fault })));

    for first in &strategies {
        for second in &strategies {
            let others = json!([{ "startsAt": "5m", "strategy": second }]);

            let together = large_report(&json!({ "strategy": first, "fault": fault, "others": others }));

            assert_eq!(alone.contains(&together), first == second, "{first} and {second}");
        }
    }
}
