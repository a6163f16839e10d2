//! A fix says all that it does, and its remarks and causes agree with simulated runs.

use std::collections::BTreeSet;

use retryscope::model::SimDuration;
use retryscope::model::spec::RunSpec;
use retryscope::trace::Trace;
use retryscope_core::recipe::fix::{self, Changes, StepRole};
use retryscope_screen::screens::why::state::Why;
use serde_json::{Value, json};

use super::fix::steps_for_agent;
use super::generated;
use crate::support::{effort, run_on_file};

const CAN_AVOID: &str = "Until then, the client can avoid this by sending once.";
const CANNOT_FIX: &str = "The client cannot fix this alone, even by sending once.";

/// The line of a text that says whether the client can do without the service's change.
pub(super) fn remark_on_service(text: &str) -> Option<&'static str> {
    [CAN_AVOID, CANNOT_FIX].into_iter().find(|remark| text.contains(remark))
}

fn read(file: &Value) -> RunSpec {
    RunSpec::from_json(&file.to_string()).expect("a scenario")
}

/// Counts the requests that arrive after the horizon too. `None` if the file is invalid.
fn is_honest(file: &Value) -> Option<bool> {
    let spec = RunSpec::from_json(&file.to_string()).ok()?;
    Some(spec.with_horizon_for(SimDuration::hours(100)).simulate().ok()?.worst().is_honest())
}

/// The JSON pointer of each strategy in a file, with the number of its agent.
fn strategies_in(file: &Value) -> Vec<(String, usize)> {
    let others =
        (0..file["others"].as_array().map_or(0, Vec::len)).map(|at| (format!("/others/{at}/strategy"), at + 2));
    let all = std::iter::once(("/strategy".to_owned(), 1)).chain(others);
    all.filter(|(pointer, _)| file.pointer(pointer).is_some()).collect()
}

/// A step that changes this field of a strategy has one of these phrases.
fn phrases_for(field: &str, old_value: &Value) -> &'static [&'static str] {
    match field {
        "key" if old_value == "hashed" => {
            &["from the operation ID", "made from that ID", "send it once.", "without a key"]
        }
        "key" => &["Pin the key", "Pin your key", "Save the call"],
        "keyLifetime" => &["State the key lifetime", "send it once", "Send once"],
        "timeout" => &["Raise the timeout"],
        "transport" => &["Turn off the SDK"],
        "maxAttempts" => &["give those attempts"],
        "memo" => &["Drop the cache"],
        "verify" => &["Drop the lookup"],
        "onExhausted" => &["After the last attempt", "Ask a person"],
        "onRefused" => &["are refused", "Report a refusal"],
        _ if field.starts_with("on") => &[" instead of ", "give those attempts"],
        _ => &[],
    }
}

/// The fixed strategy with one field as it was. A client without a record had no limit on its resends.
fn with_field_undone(fixed: &Value, old: &Value, field: &str) -> Value {
    let mut undone = fixed.as_object().expect("a strategy").clone();
    match old.get(field) {
        Some(value) => undone.insert(field.to_owned(), value.clone()),
        None if field == "keyLifetime" => undone.insert(field.to_owned(), json!(SimDuration::MAX)),
        None => undone.remove(field),
    };
    if undone["key"] != "pinned" {
        undone.retain(|name, _| name != "keyLifetime" && name != "material");
    }
    undone.into()
}

#[test]
#[ignore = "slow: it needs many runs to meet each setting"]
fn a_step_names_every_setting_without_which_the_run_stays_wrong() {
    let mut needed_fields = BTreeSet::new();
    for run in generated::wrong_runs().take(2_000) {
        let fix = fix::find(run.spec()).expect("a fix");
        let steps = fix.describe(&[StepRole::Needed, StepRole::Precaution]);
        let [before, after] = [run.spec(), &fix.spec].map(RunSpec::to_expanded_json);

        for (pointer, agent) in strategies_in(&after) {
            let [old, new] = [&before, &after].map(|file| file.pointer(&pointer).expect("a strategy"));
            let told = steps_for_agent(&steps, agent);
            for field in [old, new].into_iter().flat_map(|strategy| strategy.as_object().expect("a strategy").keys()) {
                let mut undone = after.clone();
                *undone.pointer_mut(&pointer).expect("a strategy") = with_field_undone(new, old, field);
                if old[field] == new[field] || is_honest(&undone) != Some(false) {
                    continue;
                }

                let is_named = phrases_for(field, &old[field]).iter().any(|phrase| told.contains(phrase));
                assert!(is_named, "{field} of agent {agent}: {steps}\n{before}");
                needed_fields.insert(field.clone());
            }
        }
    }
    assert!(
        ["key", "keyLifetime", "transport"].iter().all(|field| needed_fields.contains(*field)),
        "{needed_fields:?}"
    );
}

/// The run's file, in which every agent sends once and waits for as long as the fix says.
fn sending_once(run: &Trace) -> Value {
    let mut file = Changes::for_run(run.spec()).spec_with_client_changes().to_expanded_json();
    for (pointer, _) in strategies_in(&file) {
        let strategy = file.pointer_mut(&pointer).expect("a strategy");
        *strategy = generated::without_nulls(json!({
            "key": "pinned", "keyLifetime": "0s", "onExhausted": "escalate",
            "timeout": strategy["timeout"], "crash": strategy["crash"],
        }));
    }
    file
}

#[test]
fn the_client_is_called_helpless_only_if_sending_once_does_not_help() {
    let mut remarks = BTreeSet::new();
    for run in generated::wrong_runs().take(effort::either(4_000, 80)) {
        let said = Why::new(&run, run.end()).fix_text.expect("a fix");
        let Some(remark) = remark_on_service(&said) else { continue };

        let file = sending_once(&run);

        assert_eq!(is_honest(&file), Some(remark == CAN_AVOID), "{said}\n{file}");
        remarks.insert(remark);
    }
    assert!(remarks.contains(CANNOT_FIX) && (remarks.contains(CAN_AVOID) || !effort::is_thorough()), "{remarks:?}");
}

#[test]
fn why_check_and_explore_agree_on_what_the_client_can_do() {
    let once = json!({ "key": "pinned", "keyLifetime": "0s", "onExhausted": "escalate" });
    let resending = json!({ "key": "pinned", "keyLifetime": "5m", "onExhausted": "escalate" });
    let late_resend = json!([{ "call": 1, "response": "lose" }, { "call": 2, "request": { "delay": "30m" } }]);
    let forgets_key = json!({ "strategy": resending, "fault": late_resend, "contract": { "retention": "10m" } });
    let ignores_keys = json!({ "strategy": once, "fault": "redelivery", "contract": { "keys": "ignored" } });
    for (file, explore, remark) in [
        (forgets_key, "explore --calls 2 --faults 2 --no-copies", CAN_AVOID),
        (ignores_keys, "explore --calls 2 --faults 1", CANNOT_FIX),
    ] {
        let run = read(&file).simulate().expect("a short run");

        let said = Why::new(&run, run.end()).fix_text.expect("a fix");

        for text in [said, run_on_file("check", &file).1, run_on_file(explore, &file).1] {
            assert_eq!(remark_on_service(&text), Some(remark), "{text}");
        }
    }
}

#[test]
fn the_default_lifetime_is_a_needed_step_after_a_late_restart() {
    let crash = json!({ "at": "3s", "resumeAfter": "25h", "key": "kept", "progress": "lost" });
    let strategy = json!({ "key": "per-intent", "crash": crash });
    let fix = fix::find(&read(&json!({ "strategy": strategy, "contract": "stripe-v1", "fault": "none" })));

    let fix = fix.expect("a fix");
    assert!(fix.describe(&[StepRole::Needed]).contains("State the key lifetime: after 23 h,"), "{fix:?}");
}

#[test]
fn sending_once_is_a_needed_step_if_the_service_can_lose_a_key() {
    let file = json!({ "strategy": "pinned-key", "fault": "service-crash", "contract": { "recorded": "after" } });

    let fix = fix::find(&read(&file)).expect("a fix");

    assert!(fix.describe(&[StepRole::Needed]).starts_with("Send once"), "{fix:?}");
}

#[test]
fn check_names_what_the_simulated_client_does_with_its_key() {
    let naive_worker = json!([{ "startsAt": "10s", "strategy": "naive-retry" }]);
    let second = json!(["second-operation"]);
    for (file, phrases) in [
        (
            json!({ "strategy": "hashed-key", "fault": "none", "whatIf": second }),
            ["two operations get the same key", "make it from the operation ID, not from a hash"],
        ),
        (
            json!({ "strategy": "hashed-key", "fault": "none", "whatIf": second, "contract": "paypal" }),
            ["two operations get the same key", "send it once, with a key made from that ID"],
        ),
        (
            json!({ "strategy": "pinned-key", "fault": "none", "others": naive_worker }),
            ["- In agent 2, pin the key", "All agents must share one record."],
        ),
        (
            json!({ "strategy": "naive-retry", "fault": "redelivery", "contract": { "keys": "refused" } }),
            ["send it once, without a key", "Then add a key, made from the operation ID."],
        ),
        (
            json!({ "strategy": "naive-retry", "fault": "lost-ack", "contract": { "keys": "ignored", "retention": "24h" } }),
            ["Further changes:", "resend the pinned key for up to 23 h."],
        ),
    ] {
        let (_, text) = run_on_file("check", &file);

        assert!(phrases.iter().all(|phrase| text.contains(phrase)), "{text}");
    }
}

#[test]
fn a_delay_explains_a_timeout_only_with_the_other_times_that_it_needed() {
    let sdk = json!({ "retries": 1, "timeout": "20s", "backoff": "1s", "repeatsKey": false });
    let late_response = |delay: &str| json!([{ "call": 1, "response": { "delay": delay } }]);
    for (strategy, fault, work, cause) in [
        (json!("naive-retry"), late_response("45s"), "25s", "Response 1 took 45 s to arrive, so"),
        (
            json!("naive-retry"),
            late_response("10s"),
            "25s",
            "The service took 25 s, and response 1 took 10 s to arrive, so",
        ),
        (
            json!("naive-retry"),
            late_response("5s"),
            "25s",
            "Request 1 took 2 s, the service took 25 s, and response 1 took 5 s",
        ),
        (
            json!("naive-retry"),
            json!([{ "call": 1, "request": { "delay": "20s" }, "response": { "delay": "20s" } }]),
            "0s",
            "Request 1 took 20 s, and response 1 took 20 s to arrive, so",
        ),
        (
            json!({ "key": "none", "transport": sdk, "maxAttempts": 1 }),
            json!([{ "call": 1, "request": "lose" }, { "call": 2, "request": { "delay": "15s" } }]),
            "0s",
            "The SDK resent after 21 s, and request 1 (resend) took 15 s to arrive, so",
        ),
    ] {
        let file = json!({ "strategy": strategy, "fault": fault, "contract": { "processing": work } });
        let run = read(&file).simulate().expect("a short run");

        let causes: Vec<String> = Why::new(&run, run.end()).links.into_iter().map(|link| link.sentence).collect();

        assert!(causes.iter().any(|sentence| sentence.starts_with(cause)), "{causes:?}");
    }
}
