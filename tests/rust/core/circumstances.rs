//! Each circumstance against the fields of a file that it touches. An event happens beside the file's own, and a
//! setting overrides it.

use proptest::prelude::*;
use retryscope::model::spec::RunSpec;
use retryscope::model::strategy::KeySource;
use retryscope::model::{Scenario, SimDuration, Strategy};
use retryscope::trace::{EventKind, Report, Trace, steps};
use retryscope_core::judgement;
use serde_json::{Value, json};

use crate::support::generators::times;
use crate::support::run_on_file;

fn spec(file: &Value) -> RunSpec {
    RunSpec::from_json(&file.to_string()).unwrap_or_else(|errors| panic!("{file}: {errors}"))
}

fn run(file: &Value) -> Trace {
    spec(file).simulate().unwrap()
}

fn crash(at: u64, down: u64, key: &str, progress: &str) -> Value {
    json!({ "at": format!("{at}s"), "resumeAfter": format!("{down}s"), "key": key, "progress": progress })
}

/// The seconds from and until which an agent is down.
fn downtimes(run: &Trace, agent: usize) -> Vec<(u64, u64)> {
    let own = run.events().iter().filter(|event| event.agent.index() == agent);
    let crashes = own.filter_map(|event| match event.what {
        EventKind::HarnessCrashed { until } if until > event.at => {
            Some((event.at.as_ms() / 1000, until.as_ms() / 1000))
        }
        _ => None,
    });
    crashes.collect()
}

proptest! {
    #![proptest_config(times(400))]

    /// No response comes, so the agent is still at work whenever a crash is due.
    #[test]
    fn the_agent_is_down_during_its_own_crash_and_during_the_restart(
        own in (1..20_u64, 1..12_u64),
        added in (1..20_u64, 1..12_u64),
        [own_key, own_progress, added_key, added_progress] in [any::<bool>(); 4],
    ) {
        let word = |is_kept| if is_kept { "kept" } else { "lost" };
        let restart = crash(added.0, added.1, word(added_key), word(added_progress));
        let file = json!({
            "strategy": { "key": "per-run", "crash": crash(own.0, own.1, word(own_key), word(own_progress)) },
            "fault": "none", "whatIf": ["no-responses", { "agent-restarts": restart }],
        });
        let trace = run(&file);

        let mut periods = [(own.0, own.0 + own.1), (added.0, added.0 + added.1)];
        periods.sort_unstable();
        let [first, second] = periods;
        let expected = if second.0 <= first.1 { vec![(first.0, first.1.max(second.1))] } else { periods.to_vec() };
        prop_assert_eq!(downtimes(&trace, 0), expected);
        prop_assert_eq!(trace.ledger().len() == 1, own_key && added_key);
        let forgets = |what: EventKind| matches!(what, EventKind::HarnessResumed { progress_kept: false, .. });
        prop_assert_eq!(trace.events().iter().any(|event| forgets(event.what)), !(own_progress && added_progress));
        prop_assert_eq!(trace.unused_faults(), [""; 0]);
        let flattened = spec(&file).with_circumstances_inlined().simulate().unwrap();
        prop_assert_eq!(flattened.events(), trace.events());
    }
}

#[test]
fn a_restart_leaves_other_agents_their_crash() {
    for (all_agents, expected) in [(false, vec![(20, 25)]), (true, vec![(3, 8), (20, 25)])] {
        let restart = json!({ "at": "3s", "resumeAfter": "5s", "allAgents": all_agents });
        let trace = run(&json!({
            "strategy": { "key": "per-intent", "crash": crash(20, 5, "kept", "lost") }, "fault": "none",
            "others": [{ "startsAt": "1s" }], "whatIf": [{ "agent-restarts": restart }],
        }));
        assert_eq!((downtimes(&trace, 0), downtimes(&trace, 1)), (vec![(3, 8), (20, 25)], expected));
    }
}

#[test]
fn a_crash_that_keeps_progress_can_hit_a_repeated_turn() {
    let file = |at| {
        let strategy = json!({ "key": "per-run", "crash": crash(at, 5, "lost", "kept") });
        json!({ "strategy": strategy, "fault": "none", "whatIf": ["turn-repeats"] })
    };
    assert_eq!(downtimes(&run(&file(123)), 0), [(123, 128)]);
    // The repeated turn is no crash, so it does not hide that this one never happens.
    assert!(run(&file(60)).unused_faults().concat().contains("never happens"));
}

#[test]
fn an_agent_is_added_unless_the_file_has_the_very_same_one() {
    let other_task =
        json!({ "id": "task-43", "tool": "create_charge", "args": { "customer": "acme", "amountCents": 4900 } });
    for (word, other, agents, tasks) in [
        ("second-worker", json!({ "startsAt": "1s" }), 2, 1),
        ("second-worker", json!({ "startsAt": "1m" }), 3, 1),
        ("second-worker", json!({ "startsAt": "1s", "strategy": "naive-retry" }), 3, 1),
        ("second-worker", json!({ "startsAt": "1s", "task": other_task }), 3, 2),
        ("second-operation", json!({ "startsAt": "2m", "task": other_task }), 2, 2),
        ("second-operation", json!({ "startsAt": "1h", "task": other_task }), 3, 3),
        ("second-operation", json!({ "startsAt": "2m" }), 3, 2),
    ] {
        let file = json!({ "strategy": { "key": "pinned" }, "fault": "none", "others": [other], "whatIf": [word] });
        let trace = run(&file);
        assert_eq!((trace.agents().len(), trace.scenario().tasks().len()), (agents, tasks), "{file}");
    }
}

#[test]
fn nothing_passes_a_file_that_has_no_room_for_an_agent() {
    for word in ["second-worker", "second-operation"] {
        let others = vec![json!({ "startsAt": "1m" }); 7];
        let file = json!({ "strategy": { "key": "pinned" }, "fault": "none", "others": others, "whatIf": [word] });
        assert_eq!(judgement::outcome_of_run(&run(&file)), None);
        assert_eq!(spec(&file).with_circumstances_inlined().unsimulated_circumstances().len(), 1);
        for (command, expected) in [
            ("run", 0),
            ("check", 1),
            ("explore --faults 0", 2),
            ("explore --faults 0 --format json", 2),
            ("explore --faults 0 --format junit", 2),
            ("odds --samples 1", 0),
        ] {
            let (status, output) = run_on_file(command, &file);
            assert!(status == expected && output.contains(&format!("{word} is left out")), "{command}: {output}");
            assert!(!output.contains("Certificate") && !output.contains(r#""certificate": true"#), "{output}");
        }
    }
}

#[test]
fn a_report_names_the_setting_that_was_used() {
    for (word, strategy, contract, clause) in [
        ("key-expires", json!({}), json!({ "retention": "1h" }), "keys expire after 20 s"),
        ("key-expires", json!({}), json!({ "retention": "5s" }), "keys expire after 5 s"),
        ("slow-service", json!({}), json!({ "processing": "1s" }), "the service takes 45 s"),
        ("slow-service", json!({}), json!({ "processing": "5m" }), "the service takes 5 min"),
        ("longer-timeout", json!({ "timeout": "1m" }), json!({}), "we wait 4 min"),
        ("keys-ignored", json!({}), json!({ "keys": "required" }), "the service ignores keys"),
    ] {
        let mut file = json!({ "strategy": strategy, "fault": "none", "contract": contract, "whatIf": [word] });
        file["strategy"]["key"] = json!("pinned");
        assert_eq!(spec(&file).describe_setup().circumstances, [clause]);
    }
}

#[test]
fn sending_once_overrides_the_attempts_and_the_sdk() {
    let trace = run(&json!({ "strategy": "sdk-retries", "fault": "lost-ack", "whatIf": ["no-retry"] }));
    assert_eq!((trace.ledger().len(), trace.tally().reports[0]), (1, Some(Report::UnknownEscalate)));
}

#[test]
fn a_rule_of_the_service_or_the_network_keeps_the_files_fault_or_warns() {
    for word in ["error-after-effect", "no-responses", "rejected"] {
        let file = |fault| json!({ "strategy": { "key": "pinned" }, "fault": fault, "whatIf": [word] });
        for fault in ["lost-request", "late-commit", "redelivery", "service-crash"] {
            let trace = run(&file(fault));
            let has_effect = trace.events() != run(&file("none")).events();
            assert!(has_effect || !trace.unused_faults().is_empty(), "{word} hides {fault}");
        }
    }
}

#[test]
fn the_recipe_keeps_an_argument_material_unless_only_its_words_change() {
    let args =
        json!({ "customer": "acme", "amountCents": 4900, "price": "49 EUR", "to": "a@example.com", "note": "x" });
    for (retry, is_rewording) in [
        (json!({ "amountCents": 5900 }), false),
        (json!({ "customer": "acme ltd" }), false),
        (json!({ "price": "59 EUR" }), false),
        (json!({ "to": "b@example.com" }), false),
        (json!({ "note": "y", "amountCents": 5900 }), false),
        (json!({ "note": "y" }), true),
        (json!({ "price": "EUR 49" }), true),
    ] {
        let file = json!({
            "task": { "id": "t", "tool": "pay", "args": args }, "strategy": { "key": "hashed" }, "fault": "lost-ack",
            "whatIf": [{ "model-rewords": { "retry": retry } }],
        });
        let trace = spec(&file).with_strategy_adding_record(Strategy::pinned_key_preset()).simulate().unwrap();
        let report = if is_rewording { Report::Completed } else { Report::UnknownEscalate };
        assert_eq!((trace.ledger().len(), trace.tally().reports[0]), (1, Some(report)), "{retry}");
    }
}

#[test]
fn an_edit_of_the_scenario_never_drops_the_record() {
    let pinned = spec(&json!({ "strategy": { "key": "pinned" }, "fault": "lost-ack" }));
    let edited = pinned.edited(|scenario| scenario.strategy.timeout = SimDuration::secs(10));
    assert!(edited.key_source().pin_options().is_some() && !steps::all(&edited.simulate().unwrap()).is_empty());

    let keyless = pinned.edited(|scenario| scenario.strategy.set_key(KeySource::None));
    assert!(keyless.is_bare_scenario() && keyless.simulate().unwrap().ledger().len() == 2);
}

#[test]
fn a_scenario_keeps_its_key_and_its_circumstances() {
    for what_if in
        [json!(["agent-restarts", "model-rewords"]), json!(["no-responses", "person-decides", "second-worker"])]
    {
        let file = json!({ "strategy": "pinned-key", "fault": "lost-ack", "whatIf": what_if });
        let expected = spec(&file).simulate().unwrap();

        let read = Scenario::from_json(&file.to_string()).unwrap();
        let saved_and_read = Scenario::from_json(&json!(read).to_string()).unwrap();

        for scenario in [&read, &saved_and_read, expected.scenario()] {
            assert_eq!(retryscope::sim::simulate(scenario).unwrap(), expected, "{what_if}");
        }
    }
}

#[test]
fn a_hashed_key_needs_no_drift() {
    let hashed = spec(&json!({ "strategy": { "key": "hashed" }, "fault": "lost-ack", "whatIf": ["model-rewords"] }));
    assert_eq!(hashed.settings().strategy.drift, None);
    assert_eq!(hashed.simulate().unwrap().ledger().len(), 2);
}

#[test]
fn the_recipe_is_the_released_preset_with_a_record() {
    let strategy = Strategy::preset("pinned-key").unwrap();
    let key = &strategy.key;
    let released = Strategy::preset("pinned-intent-key").unwrap();
    assert_eq!(strategy, Strategy { name: retryscope::model::Text::new("pinned-key"), key: key.clone(), ..released });
    assert_eq!(key.pin_options().map(|pin| pin.key_lifetime), Some(SimDuration::hours(23)));
}

#[test]
fn the_error_for_a_rewording_without_a_record_gives_a_strategy_that_works() {
    let mut file = json!({ "strategy": "exponential-backoff", "fault": "lost-ack", "whatIf": ["model-rewords"] });
    let (status, error) = run_on_file("check", &file);
    assert_eq!(status, 2);
    let (_, rest) = error.split_once(r#"write "strategy": "#).expect(&error);
    file["strategy"] = serde_json::from_str(rest.split(" (line").next().unwrap()).expect(&error);
    let trace = run(&file);
    assert_eq!((trace.ledger().len(), trace.tally().reports[0]), (1, Some(Report::Completed)));
}

#[test]
fn a_circumstance_without_options_is_not_called_unknown() {
    for word in ["keys-ignored", "no-retry", "error-after-effect", "rejected", "no-responses"] {
        let file = json!({ "strategy": "naive-retry", "fault": "none", "whatIf": [{ word: {} }] });
        let error = RunSpec::from_json(&file.to_string()).unwrap_err().to_string();
        assert!(error.contains(&format!(r#"which has none; allowed: the word "{word}""#)), "{error}");
    }
}

#[test]
fn a_restart_of_all_agents_hits_a_worker_with_a_copied_strategy() {
    let restart = json!({ "at": "10s", "resumeAfter": "5s", "allAgents": true });
    let trace = run(&json!({
        "strategy": { "key": "per-intent", "crash": crash(1, 1, "kept", "lost") }, "fault": "none",
        "whatIf": ["no-responses", { "agent-restarts": restart }, { "second-worker": { "startsAt": "5s" } }],
    }));
    assert_eq!(downtimes(&trace, 0), [(1, 2), (10, 15)]);
    assert_eq!(downtimes(&trace, 1), [(10, 15)]);
}

#[test]
fn the_crash_runs_keep_the_restart_of_another_agent() {
    let file = json!({
        "strategy": { "key": "pinned", "crash": crash(60, 1, "kept", "kept") },
        "fault": "none", "others": [{ "startsAt": "2s" }],
        "whatIf": [{ "agent-restarts": { "at": "4s", "resumeAfter": "30s", "allAgents": true } }, "key-expires"],
    });
    let (_, output) = run_on_file("explore --faults 1 --calls 1 --format json", &file);
    assert!(output.contains(r#""agentCrash": "quiet-duplicate""#), "{output}");
}
