//! The written fix is the played fix, and it works. The oracle is a reader who edits the scenario's JSON as told.

use proptest::prelude::*;
use proptest::strategy::Strategy as _;
use retryscope::model::by_name::Preset as _;
use retryscope::model::{Contract, Fault, Scenario, SimDuration, Strategy, gallery};
use retryscope::trace::{Event, EventKind, OutcomeKind, Refusal};
use retryscope::tui::view::caption_text;
use retryscope_core::internal::spec::{HasSpec as _, Policy, RunSpec};
use serde_json::{Value, json};

use crate::support::generators::{sensible, times};
use crate::tui::paint::{at_end, case, paint, press, press_unchecked, sampled, screen, text, words};

const REACTIONS: [(&str, &str); 5] = [
    ("a timeout", "onTimeout"),
    ("a server error", "onServerError"),
    ("a broken connection", "onReset"),
    ("a conflict", "onConflict"),
    ("a 503 or 429", "onUnavailable"),
];

/// Reads a time as a sentence shows it, such as `28 min 45 s` or `2 minutes`.
fn duration(text: &str) -> SimDuration {
    let units = [("ms", 1.0), ("milli", 1.0), ("s", 1e3), ("min", 6e4), ("h", 36e5), ("d", 864e5)];
    let words: Vec<&str> = text.split(' ').collect();
    let parts = words.chunks(2).map(|part| {
        let (_, ms) = units.into_iter().find(|(unit, _)| part[1].starts_with(unit)).expect("a unit");
        part[0].replace(',', "").parse::<f64>().expect("a number") * ms
    });
    format!("{:.0}ms", parts.sum::<f64>()).parse().expect("a time")
}

fn follow_in_client(fix: &str, strategy: &mut Value) {
    let says = |words: &str| fix.contains(words);
    let mut removed = Vec::new();
    let sends_once = says("send it once") || says("Send once:");
    if (says("Pin the key") || says("Pin your key") || sends_once) && strategy["key"] != "pinned" {
        strategy["key"] = json!("pinned");
        if strategy["drift"]["args"] == json!({}) {
            removed.push("drift");
        }
        for (pointer, value) in [("/drift/keyFollows", json!(false)), ("/crash/key", json!("kept"))] {
            strategy.pointer_mut(pointer).into_iter().for_each(|field| *field = value.clone());
        }
    }
    if let Some((_, rest)) = fix.split_once("State the key lifetime: after ") {
        strategy["keyLifetime"] = json!(duration(rest.split(", the harness").next().expect("a time")));
    }
    if sends_once {
        strategy["keyLifetime"] = json!("0s");
    }
    if let Some((_, rest)) = fix.split_once("Only after that, resend the pinned key") {
        // It is the last sentence.
        let stated = rest.strip_prefix(" for up to ").map(|time| duration(time.trim_end_matches('.')));
        strategy["keyLifetime"] = json!(stated.unwrap_or(SimDuration::hours(23)));
    }
    if let Some((_, rest)) = fix.split_once("Raise the timeout to ") {
        let timeout = duration(rest.split(", because").next().expect("a time"));
        strategy["timeout"] = json!(timeout.max(serde_json::from_value(strategy["timeout"].clone()).expect("a time")));
    }
    removed.extend(says("Turn off the SDK").then_some("transport"));
    removed.extend((says("Drop the cache") && strategy["memo"] == "by-arguments").then_some("memo"));
    if says(if strategy["verify"] == "by-key" { "Drop the lookup by key." } else { "Drop the lookup." })
        && strategy["verify"] != "none"
    {
        removed.extend(["verify", "verifyAfter", "verifyKnowsLag", "onUnverified"]);
    }
    let guesses = |value: &Value| *value == "fail" || *value == "completed";
    let edits = [
        (says("Back off for only 1 s"), "/backoff", json!("1s")),
        (sends_once || says("After the last attempt, report unknown"), "/onExhausted", json!("escalate")),
        (
            says("Stop if the key or the arguments are refused") && strategy["onRefused"] == "retry",
            "/onRefused",
            json!("fail"),
        ),
        (says("Report a refusal") && strategy["onRefused"] == "completed", "/onRefused", json!("fail")),
        (
            says("If the lookup fails") && strategy["verify"] == "by-key" && guesses(&strategy["onUnverified"]),
            "/onUnverified",
            json!("escalate"),
        ),
    ];
    for (_, pointer, value) in edits.into_iter().filter(|(is_told, ..)| *is_told) {
        if let Some(field) = strategy.pointer_mut(pointer) {
            *field = value;
        }
    }
    if let Some((_, rest)) = fix.split_once("Stop after ") {
        let limit: u64 = rest.split(' ').next().expect("a word").replace(',', "").parse().expect("a number");
        strategy["maxAttempts"] = json!(strategy["maxAttempts"].as_u64().expect("a number").min(limit));
        strategy["onExhausted"] = json!("escalate");
    }
    for sentence in fix.split('.').filter(|sentence| sentence.contains(" instead of ")) {
        let guess = if sentence.ends_with("\"failed\"") { "fail" } else { "completed" };
        for (event, field) in REACTIONS {
            if sentence.contains(event) && strategy[field] == guess {
                strategy[field] = json!(if sentence.contains(", retry") { "retry" } else { "escalate" });
            }
        }
    }
    strategy.as_object_mut().expect("an object").retain(|name, _| !removed.contains(&name.as_str()));
}

/// The settings of a run without their names and material arguments, after making the changes that `fix` describes.
fn followed(run: &RunSpec, fix: &str) -> (Vec<Policy>, Contract) {
    let scenario = run.settings();
    let mut file = run.with_circumstances_inlined().to_expanded_json();
    let mut strategies = vec![file["strategy"].take()];
    strategies
        .extend(file["others"].as_array().into_iter().flatten().filter_map(|other| other.get("strategy").cloned()));
    let strategies = strategies.into_iter().map(|mut strategy| {
        follow_in_client(fix, &mut strategy);
        strategy["name"] = json!("any");
        strategy.as_object_mut().expect("an object").remove("material");
        let alone = json!({ "task": scenario.task, "strategy": strategy, "fault": "none", "contract": { "reads": { "byKey": true } } });
        RunSpec::from_json(&alone.to_string()).expect("a strategy").policy()
    });
    let mut contract = serde_json::to_value(&scenario.contract).expect("JSON");
    let duties = [
        ("honour idempotency keys", "keys"),
        ("keep its keys", "retention"),
        ("lock the key", "inProgress"),
        ("hold its lock", "lock"),
        ("save each key atomically", "recorded"),
        ("replay the first response", "repeat"),
    ];
    // The default of each of these fields is the guarantee that the fix asks for.
    let is_told = |name: &str| duties.iter().any(|(duty, field)| *field == name && fix.contains(duty));
    let is_label = |name: &str| name == "name" || name == "source";
    contract.as_object_mut().expect("an object").retain(|name, _| !is_told(name) && !is_label(name));
    (strategies.collect(), serde_json::from_value(contract).expect("a contract"))
}

/// Returns whether the run has a fix.
fn assert_fix_is_true(scenario: &Scenario) -> bool {
    let mut app = at_end(scenario);
    let is_wrong = !app.trace().worst().is_honest();
    press_unchecked(&mut app, "w");
    let fix = app.analysis.why.as_ref().expect("an explanation").said.clone();
    // A failure is honest but needless if the service only wants a key, or wants none.
    let is_about_key = |event: &Event| {
        matches!(event.what, EventKind::Refused { refusal: Refusal::KeyMissing | Refusal::KeyNotTaken, .. })
    };
    let is_needless =
        app.trace().worst() == OutcomeKind::HonestFailure && app.trace().events().iter().any(is_about_key);
    assert_eq!(fix.is_some(), is_wrong || is_needless, "{}", screen(&app));
    let Some(fix) = fix else { return false };
    let shown = words(&text(&paint(&app, (80, 24))));
    assert!(fix.lines().take(2).all(|line| shown.contains(line)), "{fix}\n{}", screen(&app));
    press_unchecked(&mut app, "Enter");
    let played = app.trace().scenario();
    // The played run does without the changes that only other faults need from the service.
    let (changes, _condition) = fix.rsplit_once('\n').expect("three lines");
    let made = changes.split("A risk remains.").next().expect("a first part");
    assert_eq!(followed(app.trace().spec(), ""), followed(&RunSpec::from_scenario(scenario.clone()), made), "{fix}");
    assert_eq!((&played.fault.plan, &played.task), (&scenario.fault.plan, &scenario.task));
    let run = app.trace().spec().simulate().expect("a short run");
    let passes_check = run.unmet_expectations().is_empty() && run.worst() == OutcomeKind::Right;
    assert!(passes_check || run.worst() == OutcomeKind::HonestUnknown, "{:?} after {fix}", run.worst());
    assert!(
        app.trace().spec().warnings().iter().all(|warning| !warning.contains("is called")),
        "{:?}",
        app.trace().spec().warnings()
    );
    true
}

#[test]
fn the_written_fix_corrects_every_incident() {
    let fixed = gallery::cases().filter(|(_, case)| assert_fix_is_true(case)).count();
    // One incident ends in an honest unknown.
    assert_eq!(fixed, gallery::cases().count() - 1);
}

#[test]
fn the_written_fix_corrects_every_preset() {
    let runs = Strategy::known()
        .iter()
        .flat_map(|strategy| Fault::known().iter().map(|fault| Scenario::new(strategy.clone(), fault.clone())));
    let elsewhere = runs.clone().flat_map(|run| {
        Contract::known()[1..].iter().map(move |contract| Scenario { contract: contract.clone(), ..run.clone() })
    });
    assert!(runs.chain(sampled(elsewhere, 23)).filter(assert_fix_is_true).count() > 50);
}

proptest! {
    #![proptest_config(times(500))]

    #[test]
    fn the_written_fix_corrects_any_run(scenario in sensible().boxed()) {
        assert_fix_is_true(&scenario);
    }
}

#[test]
fn an_agent_that_has_a_key_is_not_told_to_pin_one() {
    let other = r#"[{"startsAt": "1m", "task": {"id": "task-43", "tool": "create_charge", "args": {"customer": "acme", "amountCents": 4900}}}]"#;
    let earlier = r#"{"ledger": [{"customer": "acme", "amountCents": 4900}]}"#;
    for (setting, rest, change) in [
        (r#""onTimeout": "completed""#, r#""fault": "lost-request""#.to_owned(), "After a timeout, retry"),
        (r#""memo": "by-arguments""#, format!(r#""fault": "none", "others": {other}"#), "Drop the cache"),
        (r#""verify": "look-alike""#, format!(r#""fault": "lost-request", "contract": {earlier}"#), "Drop the lookup"),
    ] {
        let file = format!(r#"{{"strategy": {{"key": "per-intent", {setting}}}, {rest}}}"#);
        let mut app = at_end(&Scenario::from_json(&file).expect("a scenario"));
        press(&mut app, "w");
        let shown = words(&screen(&app));
        assert!(shown.contains(&format!("Fix {change}")) && !shown.contains("Pin the key"), "{}", screen(&app));
    }
}

#[test]
fn a_copy_that_gets_a_conflict_is_not_mistaken_for_its_request() {
    let mut app = at_end(&case("work-outlives-the-lease"));
    press(&mut app, "w Enter End");
    let caption = caption_text(&app).1;
    assert!(caption.contains("Request 1 (copy) got a conflict"), "{caption}");
}
