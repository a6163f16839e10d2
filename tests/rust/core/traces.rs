//! The simulator's rules, and the 16 runs against `runs.json`.

use retryscope::model::strategy::{KeySource, Survival, Verify};
use retryscope::model::{Fault, Scenario, SimDuration, Strategy, Text, Time};
use retryscope::sim::alternatives::alternatives;
use retryscope::sim::{Simulator, simulate};
use retryscope::trace::story::{Actor, who};
use retryscope::trace::world::{Activity, Attempt, AttemptEnd, LookupEnd};
use retryscope::trace::{
    EventKind, Expiry, MessageId, Observed, OutcomeKind, Payload, Recorder, Refusal, Report, Response, Snapshot, Trace,
    divergence, first_divergence,
};
use serde_json::{Value, json};

use crate::support;
use crate::support::spec_of;

fn facts(trace: &Trace) -> Value {
    let tally = trace.tally();
    let end = Snapshot::at(trace, trace.end());
    let (reported_at, report) = tally.report().expect("every run ends in a report");
    let lookups = end.lookups().map(|lookup| {
        let Some((at, LookupEnd::Found(found))) = lookup.ended else { panic!("{lookup:?} is not answered") };
        json!({"atMs": at.as_ms(), "found": found.is_some()})
    });
    let timeouts = end.attempts().filter_map(|attempt| match attempt.ended {
        Some((at, AttemptEnd::TimedOut)) => Some(at.as_ms()),
        _ => None,
    });
    json!({
        "fault": &*trace.scenario().fault.name,
        "strategy": &*trace.scenario().strategy.name,
        "charges": tally.charges,
        "verdict": tally.verdict().name(),
        "quiet": trace.worst() == OutcomeKind::QuietDuplicate,
        "report": report.to_string(),
        "reportedAtMs": reported_at.as_ms(),
        "ledger": end.ledger.iter().map(|c| json!({"id": c.id.to_string(), "atMs": c.at.as_ms()})).collect::<Vec<_>>(),
        "attempts": end.attempts().map(|a| json!({
            "number": a.number,
            "atMs": a.started_at.as_ms(),
            "key": a.key.map(|key| trace.key_text(key)),
        })).collect::<Vec<_>>(),
        "timeoutsAtMs": timeouts.collect::<Vec<_>>(),
        "lookups": lookups.collect::<Vec<_>>(),
        "replays": tally.replays,
        "answersToNobody": tally.answers_to_nobody,
    })
}

#[test]
fn the_sixteen_runs_are_right_field_by_field() {
    let right: Value = serde_json::from_str(include_str!("../../data/runs.json")).unwrap();
    let runs: Vec<Value> = Scenario::presets().map(|scenario| facts(&simulate(&scenario).unwrap())).collect();
    for (run, right) in runs.iter().zip(right["runs"].as_array().unwrap()) {
        assert_eq!(run, right, "{} × {}", right["strategy"], right["fault"]);
    }
    assert_eq!(runs.len(), 16);
}

/// The expected results come from a second simulator, written only from the documentation and the schema.
#[test]
fn an_independent_simulator_agrees() {
    for line in include_str!("../../data/independent.jsonl").lines() {
        let line: Value = serde_json::from_str(line).unwrap();
        let trace = simulate(&Scenario::from_json(&line["scenario"].to_string()).unwrap()).unwrap();
        let word = |report: Report| report.to_string().split(':').next().unwrap_or_default().to_owned();
        let end = Snapshot::at(&trace, trace.end());
        let reports = trace
            .agents()
            .filter_map(|agent| end.report_of(agent))
            .map(|(at, report)| json!([word(report), at.as_ms()]));
        let result_of = json!({
            "chargedAt": trace.ledger().iter().map(|charge| charge.at.as_ms()).collect::<Vec<_>>(),
            "attemptsAt": end.attempts().map(|attempt| attempt.started_at.as_ms()).collect::<Vec<_>>(),
            "lookups": end.lookups().count(),
            "replays": trace.tally().replays,
            "reports": reports.collect::<Vec<_>>(),
        });
        assert_eq!(result_of, line["comesTo"], "{}", line["scenario"]);
    }
}

#[test]
fn trace_equality_compares_scenario_and_events() {
    let runs: Vec<Trace> = Scenario::presets().map(|scenario| simulate(&scenario).unwrap()).collect();
    for (n, run) in runs.iter().enumerate() {
        assert_eq!(runs.iter().position(|other| other == run), Some(n));
        assert_ne!(run, &Trace::new(run.scenario().clone().into()), "nothing has happened there yet");
    }
}

#[test]
fn responses_map_to_http_statuses() {
    let refused = |refusal| Response::Refused(refusal);
    for (answer, status) in [
        (Response::Success { charge: None, replayed: false }, Some(200)),
        (refused(Refusal::KeyMissing), Some(400)),
        (refused(Refusal::Status { status: 402 }), Some(402)),
        (refused(Refusal::InProgress), Some(409)),
        (refused(Refusal::KeyReused), Some(422)),
        (refused(Refusal::RateLimited { retry_after_s: 20 }), Some(429)),
        (Response::Error { replayed: false }, Some(500)),
        (refused(Refusal::Unavailable), Some(503)),
        (Response::Broken { refused: true }, None),
    ] {
        assert_eq!(answer.status(), status, "{answer:?}");
    }
}

#[test]
fn lost_and_late_messages_are_flagged() {
    let fault = json!([{"call": 1, "response": "lose"}, {"call": 2, "request": {"delay": "40s"}}]);
    let odd: Vec<u32> = naive(&json!({"fault": fault})).irregular_messages().iter().map(|id| id.number()).collect();
    assert_eq!(odd, [2, 3]);
    // The latency is 2 s. Observed runs get some tolerance.
    for (delay, simulated, seen) in
        [("2000ms", true, true), ("2001ms", false, true), ("4050ms", false, true), ("4051ms", false, false)]
    {
        let mut trace = naive(&json!({"fault": [{"call": 1, "request": {"delay": delay}}]}));
        let on_time = |trace: &Trace| trace.is_on_time(trace.messages().next().unwrap());
        assert_eq!(on_time(&trace), simulated, "{delay}");
        trace.observe(Observed::whole(Text::new("a file")));
        assert_eq!(on_time(&trace), seen, "{delay}");
    }
}

/// Both look for a charge, and only the first crashes meanwhile.
#[test]
fn agents_wait_independently() {
    let text = r#"{
        "strategy": {"key": "none", "verify": "look-alike",
                     "crash": {"at": "32s", "resumeAfter": "1m", "key": "kept", "progress": "kept"}},
        "fault": [{"call": 1, "response": "lose"}, {"call": 2, "response": "lose"}],
        "others": [{"strategy": "verify-then-retry"}]}"#;
    let trace = simulate(&Scenario::from_json(text).unwrap()).unwrap();
    let awaited = |ms| {
        let world = Snapshot::at(&trace, retryscope::model::Time::from_ms(ms));
        let doing: Vec<bool> = trace.agents().map(|id| matches!(world.doing_of(id), Activity::LookingUp(_))).collect();
        (world.wire.iter().map(|on_wire| on_wire.awaited).collect::<Vec<_>>(), doing)
    };
    assert_eq!(awaited(31_500), (vec![true, true], vec![true, true]));
    assert_eq!(awaited(32_500), (vec![false, true], vec![false, true]));
    // This also holds between two events of the same instant, which a live view can show.
    let text = text.replace(r#""others": [{"#, r#""others": [{"startsAt": "1500ms", "#);
    let trace = simulate(&Scenario::from_json(&text).unwrap()).unwrap();
    let mut growing = Trace::new(trace.scenario().clone().into());
    for event in trace.events() {
        growing.record(*event);
        let world = Snapshot::at(&growing, event.at);
        for id in trace.agents() {
            let goes_on = |attempt: &Attempt| attempt.agent == id && attempt.ended.is_none();
            let is_own = match world.doing_of(id) {
                Activity::Attempting(number) => world.attempts().any(|one| goes_on(&one) && one.number == number),
                Activity::LookingUp(lookup) => trace.message(lookup).agent == id,
                _ => true,
            };
            assert!(is_own, "after {event:?}");
        }
    }
}

/// The third request is lost, and its lookup must not match the other tasks' charges.
#[test]
fn of_three_tasks_each_finds_its_own_charge() {
    let other = |id: &str, cents: u32| {
        let task = json!({"id": id, "tool": "t", "args": {"customer": "acme", "amountCents": cents}});
        json!({"strategy": "verify-then-retry", "task": task})
    };
    let fault = json!([{"call": 3, "request": "lose"}]);
    let scenario = json!({"strategy": "verify-then-retry", "fault": fault, "others": [other("b", 1), other("c", 2)]});
    let trace = simulate(&Scenario::from_json(&scenario.to_string()).unwrap()).unwrap();
    assert_eq!(trace.tally().charged_each(trace.scenario()), [1, 1, 1]);
    for charge in trace.ledger() {
        assert_eq!(trace.args(charge.args), &trace.task_of(charge.agent).args, "{}", charge.id);
    }
}

#[test]
fn a_half_observed_message_is_attributed_to_its_observer() {
    let fault = json!([{"call": 1, "response": "lose"}, {"call": 2, "request": "lose"}]);
    let mut trace = naive(&json!({"strategy": {"maxAttempts": 3}, "fault": fault}));
    let unseen = trace.messages().map(|message| message.id).collect();
    trace.observe(Observed { unseen, ..Observed::whole(Text::new("a file")) });
    let sent = trace.events().iter().filter(|event| matches!(event.what, EventKind::Sent(_)));
    let actors: Vec<Actor> = sent.map(|event| who(&trace, event)).collect();
    // Only the lost response is invisible to the agent.
    assert_eq!(actors, [Actor::Agent, Actor::Service, Actor::Agent, Actor::Agent, Actor::Agent]);
}

/// After timeouts, requests arrive at 2, 33 and 64 s. After errors, at 2, 7 and 12 s.
#[test]
fn keys_and_locks_expire_on_time() {
    let lost = json!([{"call": 1, "response": "lose"}, {"call": 2, "response": "lose"}]);
    let error = json!([{"call": 1, "service": "error-before"}]);
    let crash = json!([{"call": 1, "service": "crash"}]);
    for (key, contract, fault, expected) in [
        ("per-intent", json!({"retention": "10s"}), &lost, "key 12, key 43"),
        ("per-intent", json!({"retention": "31s"}), &lost, "key 33, key 64"),
        ("per-intent", json!({"retention": "32s"}), &lost, "key 34"),
        ("none", json!({"retention": "10s"}), &lost, ""),
        ("per-intent", json!({"retention": "10s", "keys": "ignored"}), &lost, ""),
        ("per-intent", json!({"retention": "6s", "stores": "everything"}), &error, "key 8"),
        ("per-intent", json!({"retention": "6s", "stores": "successes"}), &error, ""),
        ("per-intent", json!({"processing": "1m", "lock": "10s"}), &lost, "#1 12, #2 43"),
        ("per-intent", json!({"processing": "10s", "lock": "11s"}), &lost, ""),
        ("per-intent", json!({"recorded": "before", "lock": "10s"}), &crash, "#1 12"),
        ("per-intent", json!({"recorded": "before", "lock": "10s", "unfinished": "success"}), &crash, ""),
        ("per-intent", json!({"processing": "1m", "lock": "10s", "inProgress": "both-run"}), &lost, ""),
        ("none", json!({"processing": "1m", "lock": "10s"}), &lost, ""),
    ] {
        let scenario = json!({"strategy": {"key": key}, "contract": contract, "fault": fault});
        let trace = simulate(&Scenario::from_json(&scenario.to_string()).unwrap()).unwrap();
        let expiries = trace.expiries(trace.end()).iter().map(|(at, what)| match what {
            Expiry::Key(_) => format!("key {}", at.as_ms() / 1_000),
            Expiry::Lock(request) => format!("{request} {}", at.as_ms() / 1_000),
        });
        assert_eq!(expiries.collect::<Vec<_>>().join(", "), expected, "{scenario}");
    }
}

fn preset_run(strategy: usize, fault: usize) -> Trace {
    simulate(&Scenario::new(Strategy::presets()[strategy].clone(), Fault::presets()[fault].clone())).unwrap()
}

fn alternatives_of(trace: &Trace, message: u32) -> Vec<(String, u32, Option<u64>, bool)> {
    let list = alternatives(trace, MessageId::from_index(message)).unwrap();
    let diverges_at_s = |run: Option<&Trace>| Some(divergence(trace, run?)?.at.as_ms() / 1_000);
    list.iter().map(|a| (a.words.clone(), a.tally.charges, diverges_at_s(a.run.as_deref()), a.is_present())).collect()
}

#[test]
fn a_response_can_be_on_time_lost_reset_or_late() {
    let trace = preset_run(0, 0);
    let answer = trace.messages().find(|message| !message.is_outbound()).unwrap().id;
    let list = alternatives_of(&trace, u32::try_from(answer.index()).unwrap());
    let charges: Vec<_> = list.iter().map(|(_, charges, parts, present)| (*charges, *parts, *present)).collect();
    assert_eq!(charges, [(1, None, true), (2, Some(4), false), (2, Some(2), false), (2, Some(4), false)]);
}

#[test]
fn alternatives_keep_the_parameters_of_an_existing_fault() {
    let late = "arrives late, after 200 s";
    for (plan, message, present) in [
        (r#"{"call": 1, "request": {"delay": "200s"}}"#, 0, late),
        (r#"{"call": 1, "response": {"delay": "200s"}}"#, 1, late),
        (r#"{"call": 1, "request": {"copies": 3, "apart": "9s"}}"#, 0, "arrives twice"),
        (r#"{"call": 1, "request": {"lease": "9s", "deliveries": 3}}"#, 0, "arrives twice"),
        (r#"{"call": 1, "request": "refuse"}"#, 0, "loses its connection"),
        // A delivery that matches no alternative is listed separately.
        (r#"{"call": 1, "request": {"delay": "40s"}}"#, 0, "is unchanged"),
        (r#"{"call": 1, "request": {"delay": "90s"}, "response": "lose"}"#, 0, "is unchanged"),
    ] {
        let text = format!(r#"{{"strategy": "naive-retry", "fault": [{plan}]}}"#);
        let list = alternatives_of(&simulate(&Scenario::from_json(&text).unwrap()).unwrap(), message);
        let shown: Vec<&str> = list.iter().filter(|one| one.3).map(|one| one.0.as_str()).collect();
        assert_eq!(shown, [present], "{plan}");
    }
}

/// A plan only has a delivery count, so losing a copy also loses the later ones.
#[test]
fn a_copy_has_an_alternative_of_its_own() {
    let copied = preset_run(0, 3);
    let parts = |(words, charges, parts, present): (String, u32, Option<u64>, bool)| (words, charges, parts, present);
    let list: Vec<_> = alternatives_of(&copied, 1).into_iter().map(parts).collect();
    assert_eq!(list, [("is lost".to_owned(), 1, Some(3), false), ("is unchanged".to_owned(), 2, None, true)]);
    let three = naive(&json!({"fault": [{"call": 1, "request": {"copies": 3, "apart": "1s"}}]}));
    assert_eq!(alternatives_of(&three, 1)[0], ("is lost, with later copies".to_owned(), 1, Some(3), false));
    assert_eq!(alternatives_of(&three, 2)[0], ("is lost".to_owned(), 2, Some(4), false));
    // The same applies to redelivery under a lease.
    let lease = json!({"call": 1, "request": {"lease": "9s", "deliveries": 3}, "response": "lose"});
    let leased = naive(&json!({"fault": [lease], "strategy": {"key": "none", "maxAttempts": 1}}));
    let again = leased.messages().filter(|one| matches!(one.payload, Payload::Request { copy_of: Some(_), .. }));
    let without: Vec<_> = again.map(|copy| alternatives(&leased, copy.id).unwrap().remove(0)).collect();
    assert_eq!(without.iter().map(|one| one.tally.charges).collect::<Vec<_>>(), [1, 2]);
}

#[test]
fn a_lookup_and_its_result_have_their_own_alternatives() {
    let trace = preset_run(1, 1);
    let of = |is: fn(&Payload) -> bool| trace.messages().find(|m| is(&m.payload)).unwrap().id;
    let charges = |id| -> Vec<(String, u32)> {
        alternatives(&trace, id).unwrap().into_iter().map(|one| (one.words, one.tally.charges)).collect()
    };
    let on_time = ("arrives on time".to_owned(), 1);
    let lost = ("is lost".to_owned(), 2);
    let late = ("arrives late, after 90 s".to_owned(), 2);
    // After an inconclusive lookup the agent retries and charges twice.
    let lookup = of(|payload| matches!(payload, Payload::Lookup { .. }));
    let answer_lost = ("loses its response".to_owned(), 2);
    assert_eq!(charges(lookup), [on_time.clone(), lost.clone(), answer_lost, late.clone()]);
    let finding = of(|payload| matches!(payload, Payload::LookupResult { .. }));
    assert_eq!(charges(finding), [on_time, lost, late]);
}

#[test]
fn a_connection_error_has_the_alternatives_of_the_reset_message() {
    for (broken, kinds) in [("request", 6), ("response", 4)] {
        let trace = naive(&json!({"fault": [{"call": 1, broken: "reset"}]}));
        let notice = trace.messages().find(|message| !message.is_outbound()).unwrap().id;
        let list = alternatives(&trace, notice).unwrap();
        assert_eq!(list.len(), kinds, "{broken}");
        assert_eq!(
            list.iter().filter(|one| one.is_present()).map(|one| &*one.words).collect::<Vec<_>>(),
            ["loses its connection"]
        );
    }
}

#[test]
fn changing_one_lookup_leaves_the_others_unchanged() {
    let fault =
        json!([{"call": 1, "response": "lose"}, {"call": 2, "response": "lose"}, {"lookup": 1, "service": "error"}]);
    let trace = naive(&json!({"strategy": {"verify": "look-alike"}, "fault": fault}));
    let second = trace.messages().find(|message| matches!(message.payload, Payload::Lookup { number: 2, .. })).unwrap();
    for one in alternatives(&trace, second.id).unwrap() {
        assert_eq!(one.scenario.fault.plan.lookup(1), trace.scenario().fault.plan.lookup(1), "{}", one.words);
    }
}

/// The agent reports at 35 s, and the first request would arrive at 90 s.
#[test]
fn a_run_with_messages_in_flight_ends_at_the_horizon() {
    let trace = naive(&json!({"fault": "late-commit", "horizon": "10s"}));
    let last = trace.events().last().unwrap();
    assert_eq!((last.at, last.what), (Time::from_ms(45_000), EventKind::Ended { never_landed: 1 }));
}

#[test]
fn a_lost_message_never_arrives() {
    for scenario in Scenario::presets() {
        let trace = simulate(&scenario).unwrap();
        for message in trace.messages().filter(|message| message.arrives_at().is_none()) {
            assert!(matches!(message.payload, Payload::Response { .. }));
            assert!(!trace.events().iter().any(
                |e| matches!(e.what, EventKind::Arrived(id) | EventKind::ArrivedToNobody(id) if id == message.id)
            ));
        }
    }
}

#[test]
fn counting_agrees_with_the_trace() {
    let mut simulator = Simulator::default();
    for scenario in Scenario::presets() {
        assert_eq!(
            spec_of(&scenario).outcome_with(&mut simulator).map(|(tally, _)| tally),
            Ok(simulate(&scenario).unwrap().tally())
        );
    }
}

/// Runs a scenario from `tests/data/scenarios`.
fn faulty(name: &str) -> Trace {
    let file = support::data("scenarios").join(name).with_extension("json");
    simulate(&Scenario::from_json(&std::fs::read_to_string(file).unwrap()).unwrap()).unwrap()
}

/// The times of matching events, in seconds.
fn when(trace: &Trace, is: impl Fn(&EventKind) -> bool) -> Vec<u64> {
    trace.events().iter().filter(|event| is(&event.what)).map(|event| event.at.as_ms() / 1_000).collect()
}

fn lookup_sent(what: &EventKind) -> bool {
    matches!(what, EventKind::Sent(message) if matches!(message.payload, Payload::Lookup { .. }))
}

#[test]
fn pending_waits_survive_a_crash_that_keeps_progress() {
    let committed = |what: &EventKind| matches!(what, EventKind::Committed { .. });
    let attempted = |what: &EventKind| matches!(what, EventKind::AttemptStarted { .. });

    let verify_after = faulty("resume-verify-after");
    assert_eq!((when(&verify_after, lookup_sent), when(&verify_after, committed)), (vec![120], vec![90]));

    // It resumes at 7 s, and the reads are a minute behind.
    let knows_lag = faulty("resume-knows-lag");
    assert_eq!((when(&knows_lag, lookup_sent), when(&knows_lag, committed)), (vec![67], vec![2]));

    let retry_after = faulty("resume-retry-after");
    assert_eq!(when(&retry_after, attempted), [0, 64]);
}

/// Naive retry with a 60 s backoff, a crash at `at` that lasts 5 s, and extra strategy fields.
fn crashing(at: &str, extra: &Value) -> Trace {
    let mut strategy = json!({
        "key": "none", "verify": "none", "maxAttempts": 3, "timeout": "30s", "backoff": "60s",
        "onRefused": "retry", "onExhausted": "failed",
        "crash": {"at": at, "resumeAfter": "5s", "key": "lost", "progress": "kept"},
    });
    strategy.as_object_mut().unwrap().extend(extra.as_object().unwrap().clone());
    let fault = json!([
        {"call": 1, "service": {"rate-limited": {"retryAfter": "2m"}}},
        {"call": 2, "response": "lose"},
    ]);
    simulate(&Scenario::from_json(&json!({"strategy": strategy, "fault": fault}).to_string()).unwrap()).unwrap()
}

#[test]
fn an_interrupted_backoff_continues_after_a_crash() {
    let attempted = |what: &EventKind| matches!(what, EventKind::AttemptStarted { .. });
    // A 429 at 4 s delays the retry until 124 s. That attempt times out at 154 s.
    assert_eq!(when(&crashing("5s", &json!({})), attempted), [0, 124, 214]);
    assert_eq!(when(&crashing("155s", &json!({})), attempted), [0, 124, 214]);
    // If the backoff ends during the crash, the agent retries on resuming.
    assert_eq!(when(&crashing("122s", &json!({})), attempted), [0, 127, 217]);
    // A crash during an attempt has no backoff to finish.
    assert_eq!(when(&crashing("130s", &json!({})), attempted), [0, 124, 135]);
    // A Retry-After that the transport received is also kept.
    let transport = json!({"retries": 2, "timeout": "20s", "backoff": "1s", "repeatsKey": false});
    assert_eq!(when(&crashing("5s", &json!({"transport": transport, "timeout": "10m"})), attempted), [0, 124]);
    // Losing progress also loses the backoff.
    let crash = json!({"at": "5s", "resumeAfter": "5s", "key": "kept", "progress": "lost"});
    assert_eq!(when(&crashing("5s", &json!({"crash": crash})), attempted)[..2], [0, 10]);
}

#[test]
fn an_interrupted_lookup_restarts_immediately() {
    // The agent backs off until 124 s, starts a lookup, and is down until 130 s.
    let verify = json!({"verify": "look-alike", "verifyAfter": "10s", "verifyKnowsLag": true});
    let trace = crashing("125s", &verify);
    assert_eq!(when(&trace, lookup_sent)[..2], [124, 130]);
    let first = Snapshot::at(&trace, trace.end()).lookup(0);
    assert_eq!(first.ended, Some((Time::from_ms(125_000), LookupEnd::Abandoned)));
}

#[test]
fn each_backoff_gets_fresh_jitter() {
    let trace =
        naive(&json!({"strategy": {"maxAttempts": 9, "timeout": "1s", "backoff": {"first": "1h", "jitter": "full"}},
                               "fault": "none"}));
    let pauses = trace.events().iter().filter_map(|event| match event.what {
        EventKind::Paused { until } => Some(until - event.at),
        _ => None,
    });
    assert_eq!(pauses.collect::<std::collections::BTreeSet<_>>().len(), 8);
}

#[test]
fn there_is_no_backoff_before_the_report() {
    let reported = |trace: &Trace| when(trace, |what| matches!(what, EventKind::Reported(_)));
    let trace = faulty("last-pause");
    assert_eq!(reported(&trace), [10]);
    assert!(!trace.events().iter().any(|event| matches!(event.what, EventKind::Paused { .. })));
    // The backoff before a final lookup still applies.
    let mut scenario = trace.scenario().clone();
    scenario.strategy.verify = Verify::LookAlike;
    assert_eq!(reported(&simulate(&scenario).unwrap()), [10 + 24 * 3_600 + 4]);
    // A crash in the last attempt leaves nothing to do but to report.
    assert_eq!(reported(&crashing("5s", &json!({"maxAttempts": 1, "timeout": "10s"}))), [4]);
    assert_eq!(reported(&crashing("3s", &json!({"maxAttempts": 1, "timeout": "10s"}))), [8]);
}

#[test]
fn only_a_generated_key_is_lost_in_a_crash() {
    let trace = faulty("intent-survives-crash");
    assert_eq!((trace.tally().charges, trace.tally().replays), (1, 1));
    let charges = |key: KeySource, kept: Survival| {
        let mut scenario = trace.scenario().clone();
        scenario.strategy.key = key;
        scenario.strategy.crash.as_mut().unwrap().key = kept;
        let run = simulate(&scenario).unwrap();
        let resumed = run.events().iter().find_map(|event| match event.what {
            EventKind::HarnessResumed { key_kept, .. } => Some(key_kept),
            _ => None,
        });
        (run.tally().charges, resumed)
    };
    for key in [KeySource::PerIntent, KeySource::AfterFirst, KeySource::PerAttempt, KeySource::None] {
        assert_eq!(charges(key.clone(), Survival::Lost), charges(key.clone(), Survival::Kept), "{key:?}");
    }
    assert_eq!(charges(KeySource::PerRun, Survival::Kept), (1, Some(true)));
    assert_eq!(charges(KeySource::PerRun, Survival::Lost), (2, Some(false)));
}

#[test]
fn a_lost_key_cannot_be_looked_up() {
    let crash = json!({"at": "10s", "resumeAfter": "5s", "key": "lost", "progress": "kept"});
    let strategy = json!({"key": "per-run", "verify": "by-key", "crash": crash});
    let trace = naive(&json!({"strategy": strategy, "fault": "lost-ack", "contract": {"reads": {"byKey": true}}}));
    assert_eq!(when(&trace, lookup_sent), [0; 0]);
    assert_eq!(committed(&trace), [2, 17]);
}

#[test]
fn work_in_progress_finishes_after_the_horizon() {
    let strategy = json!({"key": "per-intent", "maxAttempts": 1});
    for (processing, horizon, ended) in [("50m", "1h", 3_004), ("2h", "1h", 7_202), ("2h", "0s", 7_202)] {
        let contract = json!({"processing": processing});
        let fault = "none";
        let extra = json!({"strategy": strategy, "fault": fault, "contract": contract, "horizon": horizon});
        let trace = naive(&extra);
        assert_eq!((trace.ledger().len(), trace.end().as_ms() / 1_000), (1, ended), "{extra}");
    }
}

#[test]
fn lookups_and_caches_distinguish_tools() {
    let args = json!({"customer": "acme", "amountCents": 4900});
    for (strategy, tool, charges) in [
        (json!({"memo": "by-arguments"}), "create_refund", 2),
        (json!({"memo": "by-arguments"}), "create_charge", 1),
        (json!({"verify": "look-alike"}), "create_refund", 2),
        (json!({"verify": "look-alike"}), "create_charge", 1),
    ] {
        let others = json!([{"startsAt": "1m", "task": {"id": "task-43", "tool": tool, "args": args}}]);
        // The other agent's request is lost at first, so that it looks.
        let extra = json!({"strategy": strategy, "fault": [{"call": 2, "request": "lose"}], "others": others});
        assert_eq!(naive(&extra).ledger().len(), charges, "{extra}");
    }
}

const NAIVE: &str = r#""naive-retry""#;
const LOOKS: &str = r#""verify-then-retry""#;
const PINNED: &str = r#""pinned-intent-key""#;
const DRIFTS: &str =
    r#"{"key": "per-intent", "drift": {"fromAttempt": 2, "args": {"amountCents": 5000}, "keyFollows": false}}"#;

/// A strategy, a fault plan, and the warnings that the finished run must give.
const HINDSIGHT: &[(&str, &str, &str)] = &[
    (NAIVE, r#"[{"call": 1, "response": "lose"}]"#, ""),
    (NAIVE, r#"[{"call": 2, "request": "lose"}]"#, "The fault on call 2 is never injected: the run makes 1 call."),
    (
        r#"{"key": "none", "backoff": {"first": "9s", "jitter": "full"}}"#,
        r#"[{"call": 1, "response": "lose"}, {"pause": 1, "lasts": "3s"}, {"pause": 2, "lasts": "3s"}]"#,
        "The entry for pause 2 is never used: the run has 1 backoff with jitter.",
    ),
    (NAIVE, r#"[{"call": 1, "response": "lose"}, {"call": 2, "request": "lose"}]"#, ""),
    (
        NAIVE,
        r#"[{"call": 1, "response": "lose"}, {"call": 3, "request": "lose"}]"#,
        "The fault on call 3 is never injected: the run makes 2 calls.",
    ),
    (NAIVE, r#"[{"call": 3}]"#, ""),
    (
        NAIVE,
        r#"[{"call": 1, "request": "lose", "service": "crash"}]"#,
        "Part of the fault on call 1 is never injected: its request never reaches a running service.",
    ),
    (
        NAIVE,
        r#"[{"call": 1, "request": "reset", "response": "lose"}]"#,
        "Part of the fault on call 1 is never injected: there is no response to it.",
    ),
    (NAIVE, r#"[{"call": 1, "request": {"delay": "90s"}, "response": "lose"}]"#, ""),
    (
        LOOKS,
        r#"[{"call": 1, "response": "lose"}, {"lookup": 1, "request": "lose", "response": "lose"}]"#,
        "Part of the fault on lookup 1 is never injected: there is no response to it.",
    ),
    (
        NAIVE,
        r#"[{"down": {"from": "0s", "until": "20s", "sees": "nothing"}}, {"call": 1, "response": "lose"}]"#,
        "The fault on call 1 is never injected: there is no response to it.",
    ),
    (LOOKS, r#"[{"call": 1, "response": "lose"}, {"lookup": 1, "service": "error"}]"#, ""),
    (
        LOOKS,
        r#"[{"lookup": 1, "service": "error"}]"#,
        "The fault on lookup 1 is never injected: the run makes no lookup.",
    ),
    (
        NAIVE,
        r#"[{"down": {"from": "0s", "until": "20s", "sees": "nothing"}}, {"call": 1, "service": "error-before"}]"#,
        "The fault on call 1 is never injected: its request never reaches a running service.",
    ),
    (
        NAIVE,
        r#"[{"call": 1, "service": "crash", "response": "lose"}]"#,
        "Part of the fault on call 1 is never injected: there is no response to it.",
    ),
    (
        NAIVE,
        r#"[{"down": {"from": "0s", "until": "3s"}}, {"call": 1, "service": "crash", "response": {"delay": "7s"}}]"#,
        "Part of the fault on call 1 is never injected: its request never reaches a running service.",
    ),
    // A replayed request is not processed.
    (
        PINNED,
        r#"[{"call": 1, "response": "lose"}, {"call": 2, "service": "error-after"}]"#,
        "The fault on call 2 is never injected: the service never processes it.",
    ),
    (
        r#"{"key": "per-intent", "timeout": "9s"}, "contract": {"processing": "11s"}"#,
        r#"[{"call": 2, "service": "crash"}]"#,
        "The fault on call 2 is never injected: the service never processes it.",
    ),
    (PINNED, r#"[{"call": 1, "response": "lose"}, {"call": 2, "service": "unavailable"}]"#, ""),
    // Only the transport's backoff has jitter.
    (
        r#"{"key": "none", "transport": {"retries": 1, "timeout": "9s", "backoff": {"first": "4s", "jitter": "full"},
                                             "repeatsKey": true}}"#,
        r#"[{"call": 1, "request": "lose"}, {"call": 2, "request": "lose"}, {"pause": 2, "lasts": "1s"}]"#,
        "The entry for pause 2 is never used: the run has 1 backoff with jitter.",
    ),
    // A lease that is not needed, on a call that the service refuses.
    (NAIVE, r#"[{"call": 1, "request": {"lease": "9s", "deliveries": 2}, "service": "unavailable"}]"#, ""),
    (LOOKS, r#"[{"call": 1, "response": "lose"}, {"lookup": 1, "request": "lose"}]"#, ""),
    (LOOKS, r#"[{"call": 1, "response": "lose"}, {"lookup": 1, "response": "lose"}]"#, ""),
    (
        LOOKS,
        r#"[{"call": 1, "response": "lose"}, {"lookup": 1, "service": "error"},
                {"down": {"from": "32s", "until": "1m", "sees": "nothing"}}]"#,
        "The fault on lookup 1 is never injected: it never reaches a running service.",
    ),
    (
        LOOKS,
        r#"[{"call": 1, "response": "lose"}, {"lookup": 1, "response": "lose"},
                {"down": {"from": "32s", "until": "1m", "sees": "nothing"}}]"#,
        "The fault on lookup 1 is never injected: there is no response to it.",
    ),
    (NAIVE, r#"[{"down": {"from": "2s", "until": "3s"}}]"#, ""),
    (
        NAIVE,
        r#"[{"down": {"from": "3s", "until": "9s"}}]"#,
        "The outage from 3 s to 9 s has no effect: nothing reaches the service in that time.",
    ),
    // The second request waits for the first, which is done at 22 s.
    (
        r#"{"key": "per-intent", "timeout": "5s"}, "contract": {"processing": "20s", "inProgress": "wait"}"#,
        r#"[{"down": {"from": "21s", "until": "23s"}}]"#,
        "",
    ),
    (
        r#"{"key": "none", "verify": "none", "crash": {"at": "1m", "resumeAfter": "1s", "key": "kept", "progress": "kept"}}"#,
        r#""none""#,
        "The crash at 60 s never happens: the agent is done after 4 s.",
    ),
    (DRIFTS, r#"[{"call": 1, "request": "lose"}]"#, "The arguments of ch_1 differ from those of its task."),
    (DRIFTS, r#"[{"call": 1, "request": {"delay": "32s"}}]"#, ""),
];

#[test]
fn unused_faults_and_changed_arguments_are_warned_about() {
    for (strategy, fault, expected) in HINDSIGHT {
        let text = format!(r#"{{"strategy": {strategy}, "fault": {fault}}}"#);
        let run = simulate(&Scenario::from_json(&text).expect("a scenario")).expect("few events");
        assert_eq!(run.run_warnings().join(" "), *expected, "{text}");
    }
}

/// Runs naive retry with extra scenario fields merged in.
fn naive(extra: &Value) -> Trace {
    let mut scenario = json!({"strategy": {"key": "none", "maxAttempts": 2, "timeout": "30s", "backoff": "1s"}});
    for (field, value) in extra.as_object().unwrap() {
        match (scenario.get_mut(field), value) {
            (Some(Value::Object(own)), Value::Object(more)) => own.extend(more.clone()),
            _ => scenario[field] = value.clone(),
        }
    }
    simulate(&Scenario::from_json(&scenario.to_string()).unwrap()).unwrap()
}

fn committed(trace: &Trace) -> Vec<u64> {
    when(trace, |what| matches!(what, EventKind::Committed { .. }))
}

fn attempted(trace: &Trace) -> Vec<u64> {
    when(trace, |what| matches!(what, EventKind::AttemptStarted { .. }))
}

#[test]
fn a_connection_error_is_prompt_and_inconclusive() {
    // The error arrives after 2 s for a reset request, and after 4 s otherwise. The agent retries 1 s later.
    for (fault, again, charged) in [
        (json!({"call": 1, "request": "reset"}), 3, vec![5]),
        (json!({"call": 1, "request": "refuse"}), 5, vec![7]),
        (json!({"call": 1, "response": "reset"}), 5, vec![2, 7]),
    ] {
        let trace = naive(&json!({"fault": [fault]}));
        assert_eq!((attempted(&trace), committed(&trace)), (vec![0, again], charged), "{fault}");
        let world = Snapshot::at(&trace, retryscope::model::Time::from_ms(again * 1_000 - 1_000));
        assert_eq!(world.belief_of(trace.agents().next().unwrap()).word(), "unknown", "{fault}");
        let escalates = naive(&json!({"fault": [fault], "strategy": {"onReset": "escalate"}}));
        assert_eq!(attempted(&escalates), [0], "{fault}");
        assert_eq!(when(&escalates, |what| matches!(what, EventKind::TimedOut { .. })), [] as [u64; 0]);
    }
    // A reset in either direction fails the lookup.
    for broken in ["request", "response"] {
        let fault = json!([{"call": 1, "response": "lose"}, {"lookup": 1, broken: "reset"}]);
        let strategy = json!({"verify": "look-alike", "onUnverified": "escalate"});
        let trace = naive(&json!({"fault": fault, "strategy": strategy}));
        let at = if broken == "request" { 33 } else { 35 };
        assert_eq!(when(&trace, |what| matches!(what, EventKind::Reported(_))), [at], "{broken}");
    }
}

#[test]
fn the_transport_only_retries_the_configured_failures() {
    let troubles = [
        ("reset", json!({"call": 1, "response": "reset"})),
        ("timeout", json!({"call": 1, "response": "lose"})),
        ("5xx", json!({"call": 1, "service": "error-before"})),
        ("5xx", json!({"call": 1, "service": "unavailable"})),
        ("429", json!({"call": 1, "service": {"rate-limited": {"retryAfter": "1s"}}})),
    ];
    for (word, fault) in &troubles {
        for named in ["reset", "timeout", "5xx", "429", "409"] {
            let transport =
                json!({"retries": 1, "timeout": "10s", "backoff": "1s", "repeatsKey": true, "retryOn": [named]});
            let strategy = json!({"maxAttempts": 1, "transport": transport});
            let trace = naive(&json!({"strategy": strategy, "fault": [fault]}));
            let resent = when(&trace, |what| matches!(what, EventKind::Resending { .. })).len();
            assert_eq!(resent, usize::from(*word == named), "{fault} with {named}");
        }
    }
    // A conflict: the first request is still in progress.
    for named in ["409", "reset"] {
        let transport =
            json!({"retries": 5, "timeout": "60s", "backoff": "5s", "repeatsKey": true, "retryOn": [named]});
        let strategy = json!({"key": "per-intent", "maxAttempts": 1, "timeout": "60s", "transport": transport});
        let contract = json!({"name": "slow", "processing": "10s", "inProgress": "conflict"});
        let fault = json!([{"call": 1, "request": {"copies": 2, "apart": "1s"}}]);
        let trace = naive(&json!({"strategy": strategy, "fault": fault, "contract": contract}));
        assert_eq!(
            when(&trace, |what| matches!(what, EventKind::Resending { .. })).is_empty(),
            named != "409",
            "{named}"
        );
        // A conflict for an already used key is retried too.
        let transport =
            json!({"retries": 1, "timeout": "20s", "backoff": "1s", "repeatsKey": false, "retryOn": [named]});
        let strategy = json!({"key": "per-intent", "maxAttempts": 2, "timeout": "10s", "transport": transport});
        let contract = json!({"name": "once", "repeat": "conflict"});
        let fault = json!([{"call": 1, "response": "lose"}]);
        let trace = naive(&json!({"strategy": strategy, "fault": fault, "contract": contract}));
        assert_eq!(trace.tally().charges, if named == "409" { 2 } else { 1 }, "{named}");
    }
}

#[test]
fn a_queue_redelivers_until_acknowledged() {
    let run = |lease: &str, deliveries: u32, processing: &str, response: &str| {
        let fault = json!([{"call": 1, "request": {"lease": lease, "deliveries": deliveries}, "response": response}]);
        let contract = json!({"name": "works", "processing": processing});
        let strategy = json!({"maxAttempts": 1, "timeout": "10m"});
        naive(&json!({"fault": fault, "contract": contract, "strategy": strategy}))
    };
    // The request arrives at 2 s and its response at 4 s. A response exactly at the end of the lease counts.
    assert_eq!(committed(&run("3s", 5, "0s", "deliver")), [2]);
    assert_eq!(committed(&run("2s", 5, "0s", "deliver")), [2]);
    assert_eq!(when(&run("1999ms", 5, "0s", "deliver"), |what| matches!(what, EventKind::Committed { .. })).len(), 2);
    // The request is redelivered at 12 s. The first response arrives at 24 s, just as the second lease ends.
    let trace = run("10s", 9, "20s", "deliver");
    assert_eq!(when(&trace, |what| matches!(what, EventKind::Began { .. })), [2, 14]);
    assert_eq!(committed(&trace), [22, 34]);
    assert_eq!(committed(&run("9s", 9, "20s", "deliver")), [22, 33, 44]);
    // Without a response, every allowed delivery happens.
    assert_eq!(committed(&run("10s", 3, "0s", "lose")), [2, 14, 26]);
    // A connection error is not an acknowledgement.
    assert_eq!(committed(&run("10s", 2, "0s", "reset")), [2, 14]);
    assert_eq!(trace.unused_faults(), [] as [String; 0]);
    assert_eq!(run("3s", 5, "0s", "deliver").unused_faults(), [] as [String; 0]);
}

#[test]
fn lease_redelivery_matches_celery() {
    // Measured with Celery 5.7 and Redis: a job pays, then works for 21 s, with a visibility timeout of 6 s. It was
    // delivered after 0, 6.1, 12.1 and 18.2 s, and acknowledged when the first worker finished.
    let fault = json!([{"call": 1, "request": {"lease": "6s", "deliveries": 100}, "response": {"delay": "21s"}}]);
    let handed_out = [0, 6, 12, 18];
    for (key, charged) in [("none", &handed_out[..]), ("per-intent", &[0])] {
        let strategy = json!({"key": key, "maxAttempts": 1, "timeout": "1h"});
        let trace = naive(&json!({"strategy": strategy, "fault": fault, "network": {"latency": "0s"}}));
        let request = |what: &EventKind| matches!(what, EventKind::Sent(message) if matches!(message.payload, Payload::Request { .. }));
        assert_eq!(when(&trace, request), handed_out);
        assert_eq!(committed(&trace), charged);
        assert_eq!(when(&trace, |what| matches!(what, EventKind::Reported(Report::Completed))), [21]);
    }
}

#[test]
fn an_attempt_stays_open_during_a_transport_retry() {
    let transport = json!({"retries": 1, "timeout": "10s", "backoff": "1s", "repeatsKey": true});
    for fault in [json!({"call": 1, "response": "reset"}), json!({"call": 1, "service": "error-before"})] {
        let trace = naive(&json!({"strategy": {"transport": transport}, "fault": [fault]}));
        // The first response arrives at 4 s, the resend leaves at 5 s, and its response arrives at 9 s.
        for secs in 4..9 {
            let at = Time::from_ms(secs * 1_000);
            // A live view only has the events so far.
            let mut followed = Trace::new(trace.scenario().clone().into());
            for event in trace.during(Time::ZERO, at) {
                followed.record(*event);
            }
            for seen in [&trace, &followed] {
                let last = Snapshot::at(seen, at).attempts().last().unwrap();
                assert_eq!(last.ended, None, "{fault} at {secs} s");
            }
        }
        let end = Snapshot::at(&trace, trace.end()).attempts().last().unwrap().ended.unwrap();
        assert!(matches!(end, (at, AttemptEnd::Answered(Response::Success { .. })) if at.as_ms() == 9_000), "{end:?}");
    }
}

#[test]
fn simultaneous_arrivals_keep_their_sending_order() {
    let trace = naive(&json!({"fault": "none", "others": [{}, {}, {}]}));
    let requests: Vec<usize> = trace.ledger().iter().filter_map(|charge| Some(charge.request?.index())).collect();
    assert_eq!((committed(&trace), requests), (vec![2; 4], vec![0, 1, 2, 3]));
}

#[test]
fn runs_diverge_at_the_first_observable_difference() {
    for (one, other, secs) in [
        ((1, 2), (1, 2), None),
        // Only the keys differ.
        ((0, 1), (2, 1), None),
        // Naive retry sends again at 31 s; verify looks first.
        ((0, 1), (1, 1), Some(31)),
        // The pinned key is recognised when the second request arrives.
        ((0, 1), (3, 1), Some(33)),
        // Without a fault the request arrives after 2 s, and late after 90 s.
        ((0, 0), (0, 2), Some(2)),
        // The lost response would have arrived at 4 s.
        ((0, 0), (0, 1), Some(4)),
        // The copy is seen when it arrives, 1 s behind.
        ((0, 0), (0, 3), Some(3)),
    ] {
        let parts =
            divergence(&preset_run(one.0, one.1), &preset_run(other.0, other.1)).map(|parts| parts.at.as_ms() / 1_000);
        assert_eq!(parts, secs, "{one:?} and {other:?}");
    }
    let all = [0, 1, 2, 3].map(|strategy| preset_run(strategy, 2));
    let first = first_divergence(&all).map(|(place, parts)| (place, parts.at));
    assert_eq!(first, Some((1, Time::from_ms(31_000))));
    // An observed run does not diverge because of its arguments or small timing errors.
    let mut real = all[0].scenario().clone();
    real.task.args = serde_json::from_str(r#"{"customer": "b", "amountCents": 1}"#).unwrap();
    let parts = |real: &Scenario, is_seen: bool| {
        let mut real = simulate(real).unwrap();
        if is_seen {
            real.observe(Observed::whole(Text::new("a client")));
        }
        [divergence(&all[0], &real), divergence(&real, &all[1])].map(|parts| parts.map(|parts| parts.at.as_ms()))
    };
    assert_eq!(parts(&real, false), [Some(0); 2]);
    assert_eq!(parts(&real, true), [None, Some(31_000)]);
    real.task = all[0].scenario().task.clone();
    (real.strategy.timeout, real.network.latency) = (SimDuration::ms(30_040), SimDuration::ms(2_020));
    assert_eq!(parts(&real, false), [Some(30_000); 2]);
    assert_eq!(parts(&real, true), [None, Some(31_000)]);
    // A much shorter timeout does diverge.
    real.strategy.timeout = SimDuration::secs(20);
    assert_eq!(parts(&real, true), [Some(20_000); 2]);
    // Arguments are compared by value. An unused drift only shifts the second task's ids.
    let drifting = |cents: u32, fault: &str| {
        let drift = format!(r#"{{"fromAttempt": 2, "args": {{"amountCents": {cents}}}, "keyFollows": false}}"#);
        let drift = if cents == 0 { String::new() } else { format!(r#", "drift": {drift}"#) };
        let same = r#"{"customer": "acme", "amountCents": 4900}"#;
        let other = format!(r#"{{"strategy": "naive-retry", "task": {{"id": "b", "tool": "t", "args": {same}}}}}"#);
        let text = format!(r#"{{"strategy": {{"key": "none"{drift}}}, "fault": "{fault}", "others": [{other}]}}"#);
        simulate(&Scenario::from_json(&text).unwrap()).unwrap()
    };
    for ((one, other), fault, secs) in
        [((0, 5), "none", None), ((5, 0), "none", None), ((5, 6), "lost-ack", Some(31)), ((5, 5), "lost-ack", None)]
    {
        let parts = divergence(&drifting(one, fault), &drifting(other, fault));
        assert_eq!(parts.map(|parts| parts.at.as_ms() / 1_000), secs, "{one} and {other}");
    }
    // A different timeout diverges when it fires.
    let mut hasty = all[0].scenario().clone();
    hasty.strategy.timeout = SimDuration::secs(29);
    assert_eq!(divergence(&all[0], &simulate(&hasty).unwrap()).map(|parts| parts.at), Some(Time::from_ms(29_000)));
}
