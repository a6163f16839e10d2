//! The written fix is the played fix, and it works. The oracle is a reader who edits the scenario's JSON as told.

use proptest::prelude::*;
use proptest::strategy::Strategy as _;
use retryscope::model::by_name::Preset as _;
use retryscope::model::circumstance::Circumstance;
use retryscope::model::fault::RequestDelivery;
use retryscope::model::spec::RunSpec;
use retryscope::model::text::capital;
use retryscope::model::{Contract, Fault, FaultPlan, Scenario, SimDuration, Strategy, gallery};
use retryscope::trace::{Event, EventKind, OutcomeKind, Refusal};
use retryscope_core::recipe::fix::{self, Changes, StepRole};
use serde_json::{Value, json};

use super::generated::{self, finished_run};
use super::whole_fix::remark_on_service;
use crate::support::generators::{sensible, times};
use crate::support::{self, effort};
use crate::tui::paint::{case, paint, press, press_unchecked, sampled, screen, text, words};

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

/// The sentences of a fix without those for other agents, and without their "In agent 2,". Agents count from 1.
pub(super) fn steps_for_agent(fix: &str, agent: usize) -> String {
    let mut steps = String::new();
    let mut is_for_agent = true;
    for sentence in fix.split_inclusive(". ") {
        let mut sentence = sentence.to_owned();
        if let Some((agents, step)) = sentence.strip_prefix("In ").and_then(|rest| rest.split_once(", ")) {
            is_for_agent = agents == "every agent" || agents.contains(&format!("agent {agent}"));
            sentence = capital(step);
        } else if sentence.starts_with("The service must") {
            is_for_agent = true;
        }
        if is_for_agent {
            steps.push_str(&sentence);
        }
    }
    steps
}

fn follow_in_client(fix: &str, strategy: &mut Value) {
    let says = |words: &str| fix.contains(words);
    let mut removed = Vec::new();
    let sends_once = says("send it once") || says("Send once");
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
        // It is the last step.
        let stated = rest.strip_prefix(" for up to ").map(|time| duration(time.trim_end_matches('.')));
        strategy["keyLifetime"] = json!(stated.unwrap_or(SimDuration::hours(23)));
    }
    if let Some((_, rest)) = fix.split_once("Raise the timeout to ") {
        let timeout = duration(rest.split(", because").next().expect("a time"));
        strategy["timeout"] = json!(timeout.max(serde_json::from_value(strategy["timeout"].clone()).expect("a time")));
    }
    if says("give those attempts to the harness")
        && let Some(retries) = strategy["transport"]["retries"].as_u64()
    {
        strategy["maxAttempts"] = json!(strategy["maxAttempts"].as_u64().expect("a number") * (retries + 1));
        for field in ["onTimeout", "onReset", "onUnavailable"] {
            if strategy[field] == "escalate" {
                strategy[field] = json!("retry");
            }
        }
    }
    if says("Do not change a material argument") {
        removed.push("drift");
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
fn followed(run: &RunSpec, fix: &str) -> (Vec<Strategy>, Contract) {
    let scenario = run.settings();
    let mut file = run.with_circumstances_inlined().to_expanded_json();
    let mut strategies = vec![(file["strategy"].take(), 1)];
    let others = file["others"].as_array().into_iter().flatten().zip(2..);
    strategies.extend(others.filter_map(|(other, agent)| Some((other.get("strategy")?.clone(), agent))));
    let strategies = strategies.into_iter().map(|(mut strategy, agent)| {
        follow_in_client(&steps_for_agent(fix, agent), &mut strategy);
        strategy["name"] = json!("any");
        strategy.as_object_mut().expect("an object").remove("material");
        let alone = json!({ "task": scenario.task, "strategy": strategy, "fault": "none", "contract": { "reads": { "byKey": true } } });
        RunSpec::from_json(&alone.to_string()).expect("a strategy").base_scenario().strategy.clone()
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
    let mut contract: Contract = serde_json::from_value(contract).expect("a contract");
    // If only a circumstance made the service ignore keys, it goes back to its own rule, which may be to require them.
    let stated = &run.base_scenario().contract;
    if is_told("keys") && stated.stores_keys() {
        contract.keys = stated.keys;
    }
    (strategies.collect(), contract)
}

/// The run's faults and its person's wait, after making the changes that `fix` describes.
fn followed_by_queue_and_person(run: &RunSpec, fix: &str) -> (FaultPlan, Option<SimDuration>) {
    let time_between = |start: &str, end: char| Some(duration(fix.split_once(start)?.1.split(end).next()?));
    let mut plan = run.base_scenario().fault.plan.clone();
    for call in &mut plan.calls {
        if let RequestDelivery::Leased { lease, .. } = &mut call.request {
            *lease = time_between("Raise the queue's lease to ", ',').unwrap_or_default().max(*lease);
        }
    }
    let wait = run.circumstances().iter().find_map(|circumstance| match circumstance {
        Circumstance::PersonDecides(wait) => Some(*wait),
        _ => None,
    });
    (plan, time_between("as a request can take, here ", '.').or(wait))
}

fn assert_fix_is_true(scenario: &Scenario) -> bool {
    assert_fix_is_true_for(&RunSpec::from_scenario(scenario.clone()))
}

/// Returns whether the run has a fix.
fn assert_fix_is_true_for(file: &RunSpec) -> bool {
    let mut app = finished_run(file);
    let is_wrong = !app.trace().worst().is_honest();
    press_unchecked(&mut app, "w");
    let fix = app.why_state().expect("an explanation").fix_text.clone();
    // A failure is honest but needless if the service only wants a key, or wants none.
    let is_about_key = |event: &Event| {
        matches!(event.what, EventKind::Refused { refusal: Refusal::KeyMissing | Refusal::KeysUnsupported, .. })
    };
    let is_needless =
        app.trace().worst() == OutcomeKind::HonestFailure && app.trace().events().iter().any(is_about_key);
    assert_eq!(fix.is_some(), is_wrong || is_needless, "{}\n{}", json!(file), screen(&app));
    let Some(fix) = fix else { return false };
    let shown = words(&text(&paint(&app, (80, 24))));
    assert!(fix.lines().take(2).all(|line| shown.contains(line)), "{fix}\n{}", screen(&app));

    press_unchecked(&mut app, "Enter");
    let played = app.trace().spec();
    let leading = fix.lines().next().expect("three lines");
    assert_eq!(followed(played, ""), followed(file, leading), "{fix}\n{}", json!(file));
    assert_eq!(followed_by_queue_and_person(played, ""), followed_by_queue_and_person(file, leading), "{fix}");
    assert_eq!(played.settings().task, file.settings().task);

    let run = played.simulate().expect("a short run");
    let ends_well = match run.worst() {
        OutcomeKind::Right => run.unmet_expectations().is_empty(),
        OutcomeKind::HonestUnknown => true,
        OutcomeKind::HonestFailure => file.circumstances().contains(&Circumstance::Rejected),
        _ => false,
    };
    assert!(ends_well, "{:?} after {fix}", run.worst());
    assert!(played.warnings().iter().all(|warning| !warning.contains("is called")), "{:?}", played.warnings());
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
    assert!(
        sampled(runs, 5).chain(sampled(elsewhere, 113)).filter(assert_fix_is_true).count() > effort::either(50, 10)
    );
}

proptest! {
    #![proptest_config(times(500))]

    #[test]
    fn the_written_fix_corrects_any_run(scenario in sensible().boxed()) {
        assert_fix_is_true(&scenario);
    }
}

#[test]
fn the_played_fix_is_the_leading_steps_under_any_circumstances() {
    let count = effort::either(400, 12);

    let fixed = generated::wrong_runs().take(count).filter(|run| assert_fix_is_true_for(run.spec())).count();

    assert_eq!(fixed, count);
}

#[test]
fn why_and_check_give_the_same_steps_in_the_same_order() {
    let path = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join("why-and-check.json");
    for run in generated::wrong_runs().take(effort::either(300, 6)) {
        let mut file = json!(run.spec());
        file["expect"] = json!({ "outcome": "right" });
        std::fs::write(&path, file.to_string()).expect("a file");
        let output = support::program().args(["check", "--details"]).arg(&path).output().expect("a program");
        let checked = String::from_utf8([output.stdout, output.stderr].concat()).expect("text");
        let mut app = finished_run(run.spec());

        press_unchecked(&mut app, "w");

        let steps: Vec<&str> = checked.lines().filter_map(|line| line.strip_prefix("- ")).collect();
        let said = app.why_state().and_then(|why| why.fix_text.as_ref()).expect("a fix");
        let (said_steps, remark) = said.rsplit_once('\n').expect("three lines");
        assert_eq!(words(said_steps), steps.join(" "), "{checked}");
        assert_eq!(remark_on_service(remark), remark_on_service(&checked), "{checked}");
        let shown = words(&text(&paint(&app, (80, 24)))).replace("Further changes: ", "");
        assert!(shown.contains(&format!("Fix {}", steps.join(" "))), "{checked}\n{}", screen(&app));
        for pair in steps.windows(2).filter(|pair| pair[1].starts_with("Only after that")) {
            assert!(pair[0].starts_with("The service must"), "{checked}");
        }
    }
}

#[test]
fn a_lease_that_corrects_the_run_alone_is_played_and_the_rest_is_later() {
    let fault = json!([{ "call": 1, "request": { "lease": "5s", "deliveries": 3 } }]);
    let file =
        json!({ "strategy": "naive-retry", "fault": fault, "contract": { "keys": "ignored", "processing": "12s" } });
    let mut app = finished_run(&RunSpec::from_json(&file.to_string()).expect("a scenario"));

    press(&mut app, "w");
    let shown = words(&screen(&app));
    press(&mut app, "Enter");

    assert!(shown.contains("Fix Raise the queue's lease"), "{shown}");
    assert!(shown.contains("slowest job. Further changes: Save the call"), "{shown}");
    assert_eq!(app.trace().messages().count(), 2, "one request and its response");
}

#[test]
fn a_window_that_is_too_small_counts_the_remaining_steps() {
    let mut counted = 0;
    for run in generated::wrong_runs().take(effort::count(400)) {
        let mut app = finished_run(run.spec());
        press_unchecked(&mut app, "w");

        let shown = words(&text(&paint(&app, (60, 18)))).replace("Further changes: ", "");

        let steps: Vec<String> = Changes::for_run(run.spec()).sentences().collect();
        let hidden = steps.iter().skip_while(|step| shown.contains(*step)).count();
        assert_eq!(shown.contains(&format!("{hidden} more step")), hidden > 0, "{shown}");
        counted += usize::from(hidden > 0);
    }
    assert!(counted > 0 || !effort::is_thorough(), "no run has enough steps");
}

#[test]
fn an_agent_that_has_a_key_needs_only_its_own_flaw_corrected() {
    let other = r#"[{"startsAt": "1m", "task": {"id": "task-43", "tool": "create_charge", "args": {"customer": "acme", "amountCents": 4900}}}]"#;
    let earlier = r#"{"ledger": [{"customer": "acme", "amountCents": 4900}]}"#;
    for (setting, rest, change) in [
        (r#""onTimeout": "completed""#, r#""fault": "lost-request""#.to_owned(), "After a timeout, retry"),
        (r#""memo": "by-arguments""#, format!(r#""fault": "none", "others": {other}"#), "Drop the cache"),
        (r#""verify": "look-alike""#, format!(r#""fault": "lost-request", "contract": {earlier}"#), "Drop the lookup"),
    ] {
        let file = format!(r#"{{"strategy": {{"key": "per-intent", {setting}}}, {rest}}}"#);

        let fix = fix::find(&RunSpec::from_json(&file).expect("a scenario")).expect("a fix");

        assert!(fix.describe(&[StepRole::Needed]).starts_with(change), "{fix:?}");
        assert!(fix.describe(&[StepRole::Precaution]).starts_with("Pin your key"), "{fix:?}");
    }
}

#[test]
fn a_copy_that_gets_a_conflict_is_not_mistaken_for_its_request() {
    let incident = RunSpec::from_scenario(case("work-outlives-the-lease"));

    let app = finished_run(&Changes::for_run(&incident).spec_with_client_changes());

    let caption = app.caption_text().1;
    assert!(caption.contains("Request 1 (copy) got a conflict"), "{caption}");
}
