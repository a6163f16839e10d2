//! The 16 runs, field by field, against `runs.json`; and what holds of every trace.

use retryscope::model::strategy::{KeyPolicy, Survival, Verify};
use retryscope::model::{Fault, Scenario, Span, Strategy, Text, Time};
use retryscope::sim::alternatives::alternatives;
use retryscope::sim::{Simulator, simulate};
use retryscope::trace::story::{Who, who};
use retryscope::trace::world::{Attempt, AttemptEnd, Doing, LookupEnd};
use retryscope::trace::{
    Answer, Expiry, Idle, Kind, MessageId, Observed, Payload, Recorder, Refusal, Report, Snapshot, Trace, What,
    divergence, first_divergence,
};
use serde_json::{Value, json};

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
        "quiet": trace.worst() == Kind::QuietDuplicate,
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
    let right: Value = serde_json::from_str(include_str!("../runs.json")).unwrap();
    let runs: Vec<Value> = Scenario::presets().map(|scenario| facts(&simulate(&scenario).unwrap())).collect();
    for (run, right) in runs.iter().zip(right["runs"].as_array().unwrap()) {
        assert_eq!(run, right, "{} × {}", right["strategy"], right["fault"]);
    }
    assert_eq!(runs.len(), 16);
}

/// What each of a hundred scenarios comes to was worked out by another simulator, written from the documents and the schema alone.
#[test]
fn another_simulator_comes_to_the_same() {
    for line in include_str!("../independent.jsonl").lines() {
        let line: Value = serde_json::from_str(line).unwrap();
        let trace = simulate(&Scenario::from_json(&line["scenario"].to_string()).unwrap()).unwrap();
        let word = |report: Report| report.to_string().split(':').next().unwrap_or_default().to_owned();
        let end = Snapshot::at(&trace, trace.end());
        let reports = trace
            .agents()
            .filter_map(|agent| end.report_of(agent))
            .map(|(at, report)| json!([word(report), at.as_ms()]));
        let comes_to = json!({
            "chargedAt": trace.ledger().iter().map(|charge| charge.at.as_ms()).collect::<Vec<_>>(),
            "attemptsAt": end.attempts().map(|attempt| attempt.started_at.as_ms()).collect::<Vec<_>>(),
            "lookups": end.lookups().count(),
            "replays": trace.tally().replays,
            "reports": reports.collect::<Vec<_>>(),
        });
        assert_eq!(comes_to, line["comesTo"], "{}", line["scenario"]);
    }
}

#[test]
fn two_runs_are_the_same_where_the_scenario_and_all_that_happened_are() {
    let runs: Vec<Trace> = Scenario::presets().map(|scenario| simulate(&scenario).unwrap()).collect();
    for (n, run) in runs.iter().enumerate() {
        assert_eq!(runs.iter().position(|other| other == run), Some(n));
        assert_ne!(run, &Trace::new(run.scenario().clone().into()), "nothing has happened there yet");
    }
}

#[test]
fn an_answer_has_the_status_that_a_real_service_would_send() {
    let refused = |refusal| Answer::Refused(refusal);
    for (answer, status) in [
        (Answer::Success { charge: None, replayed: false }, Some(200)),
        (refused(Refusal::KeyMissing), Some(400)),
        (refused(Refusal::Status { status: 402 }), Some(402)),
        (refused(Refusal::InProgress), Some(409)),
        (refused(Refusal::KeyReused), Some(422)),
        (refused(Refusal::RateLimited { retry_after_s: 20 }), Some(429)),
        (Answer::Error { replayed: false }, Some(500)),
        (refused(Refusal::Unavailable), Some(503)),
        (Answer::Broken { refused: true }, None),
    ] {
        assert_eq!(answer.status(), status, "{answer:?}");
    }
}

#[test]
fn a_message_is_out_of_the_ordinary_where_it_is_lost_or_takes_longer_than_usual() {
    let fault = json!([{"call": 1, "response": "lose"}, {"call": 2, "request": {"delay": "40s"}}]);
    let odd: Vec<u32> = naive(&json!({"fault": fault})).odd_messages().iter().map(|id| id.number()).collect();
    assert_eq!(odd, [2, 3]);
    // The network takes 2 s; what was seen and not simulated never takes quite the same.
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
fn what_an_agent_waits_for_is_its_own() {
    let text = r#"{
        "strategy": {"key": "none", "verify": "look-alike",
                     "crash": {"at": "32s", "resumeAfter": "1m", "key": "kept", "progress": "kept"}},
        "fault": [{"call": 1, "response": "lose"}, {"call": 2, "response": "lose"}],
        "others": [{"strategy": "verify-then-retry"}]}"#;
    let trace = simulate(&Scenario::from_json(text).unwrap()).unwrap();
    let awaited = |ms| {
        let world = Snapshot::at(&trace, retryscope::model::Time::from_ms(ms));
        let doing: Vec<bool> = trace.agents().map(|id| matches!(world.doing_of(id), Doing::LookingUp(_))).collect();
        (world.wire.iter().map(|on_wire| on_wire.awaited).collect::<Vec<_>>(), doing)
    };
    assert_eq!(awaited(31_500), (vec![true, true], vec![true, true]));
    assert_eq!(awaited(32_500), (vec![false, true], vec![false, true]));
    // Nor is it another's when one gives up while the other goes on: between two events of one instant, too, which is how a
    // run is seen that is followed.
    let text = text.replace(r#""others": [{"#, r#""others": [{"startsAt": "1500ms", "#);
    let trace = simulate(&Scenario::from_json(&text).unwrap()).unwrap();
    let mut growing = Trace::new(trace.scenario().clone().into());
    for event in trace.events() {
        growing.record(*event);
        let world = Snapshot::at(&growing, event.at);
        for id in trace.agents() {
            let goes_on = |attempt: &Attempt| attempt.agent == id && attempt.ended.is_none();
            let is_own = match world.doing_of(id) {
                Doing::Attempting(number) => world.attempts().any(|one| goes_on(&one) && one.number == number),
                Doing::LookingUp(lookup) => trace.message(lookup).agent == id,
                _ => true,
            };
            assert!(is_own, "after {event:?}");
        }
    }
}

/// The third request is lost, and what its agent then looks for is neither of the other charges.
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
fn a_message_seen_at_one_end_is_told_by_who_saw_it() {
    let fault = json!([{"call": 1, "response": "lose"}, {"call": 2, "request": "lose"}]);
    let mut trace = naive(&json!({"strategy": {"maxAttempts": 3}, "fault": fault}));
    let unseen = trace.messages().map(|message| message.id).collect();
    trace.observe(Observed { unseen, ..Observed::whole(Text::new("a file")) });
    let sent = trace.events().iter().filter(|event| matches!(event.what, What::Sent(_)));
    let told: Vec<Who> = sent.map(|event| who(&trace, event)).collect();
    // Only of the answer that is lost does the agent know nothing.
    assert_eq!(told, [Who::Agent, Who::Service, Who::Agent, Who::Agent, Who::Agent]);
}

/// Without an answer, requests arrive at 2, 33 and 64 s; after an error, at 2, 7 and 12 s.
#[test]
fn a_key_expires_when_the_service_forgets_it_and_a_lock_when_it_lets_others_in() {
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

fn told(trace: &Trace, message: u32) -> Vec<(String, u32, Option<u64>, bool)> {
    let list = alternatives(trace, MessageId::from_index(message)).unwrap();
    let secs = |at: Option<Time>| at.map(|at| at.as_ms() / 1_000);
    list.iter().map(|a| (a.words.clone(), a.tally.charges, secs(a.diverges_at), a.is_present())).collect()
}

#[test]
fn an_answer_can_be_on_time_lost_broken_or_late() {
    let trace = preset_run(0, 0);
    let answer = trace.messages().find(|message| !message.is_outbound()).unwrap().id;
    let list = told(&trace, u32::try_from(answer.index()).unwrap());
    let charges: Vec<_> = list.iter().map(|(_, charges, parts, present)| (*charges, *parts, *present)).collect();
    assert_eq!(charges, [(1, None, true), (2, Some(4), false), (2, Some(2), false), (2, Some(4), false)]);
}

#[test]
fn what_is_late_or_copied_already_stays_so() {
    let late = "arrives late, after 200 s";
    for (plan, message, present) in [
        (r#"{"call": 1, "request": {"delay": "200s"}}"#, 0, late),
        (r#"{"call": 1, "response": {"delay": "200s"}}"#, 1, late),
        (r#"{"call": 1, "request": {"copies": 3, "apart": "9s"}}"#, 0, "arrives twice"),
        (r#"{"call": 1, "request": {"lease": "9s", "deliveries": 3}}"#, 0, "arrives twice"),
        (r#"{"call": 1, "request": "refuse"}"#, 0, "is reset"),
        // What is neither of these is there as well.
        (r#"{"call": 1, "request": {"delay": "40s"}}"#, 0, "stays as it is"),
        (r#"{"call": 1, "request": {"delay": "90s"}, "response": "lose"}"#, 0, "stays as it is"),
    ] {
        let text = format!(r#"{{"strategy": "naive-retry", "fault": [{plan}]}}"#);
        let list = told(&simulate(&Scenario::from_json(&text).unwrap()).unwrap(), message);
        let shown: Vec<&str> = list.iter().filter(|one| one.3).map(|one| one.0.as_str()).collect();
        assert_eq!(shown, [present], "{plan}");
    }
}

/// A copy that is lost leaves those before it alone; a plan says how many there are, so those after it are lost as well.
#[test]
fn a_copy_has_an_alternative_of_its_own() {
    let copied = preset_run(0, 3);
    let parts = |(words, charges, parts, present): (String, u32, Option<u64>, bool)| (words, charges, parts, present);
    let list: Vec<_> = told(&copied, 1).into_iter().map(parts).collect();
    assert_eq!(list, [("is lost".to_owned(), 1, Some(3), false), ("stays as it is".to_owned(), 2, None, true)]);
    let three = naive(&json!({"fault": [{"call": 1, "request": {"copies": 3, "apart": "1s"}}]}));
    assert_eq!(told(&three, 1)[0], ("is lost, and all after it".to_owned(), 1, Some(3), false));
    assert_eq!(told(&three, 2)[0], ("is lost".to_owned(), 2, Some(4), false));
    // A queue that delivers again does so one by one.
    let lease = json!({"call": 1, "request": {"lease": "9s", "deliveries": 3}, "response": "lose"});
    let leased = naive(&json!({"fault": [lease], "strategy": {"key": "none", "maxAttempts": 1}}));
    let again = leased.messages().filter(|one| matches!(one.payload, Payload::Request { copy_of: Some(_), .. }));
    let without: Vec<_> = again.map(|copy| alternatives(&leased, copy.id).unwrap().remove(0)).collect();
    assert_eq!(without.iter().map(|one| one.tally.charges).collect::<Vec<_>>(), [1, 2]);
}

#[test]
fn a_lookup_and_its_finding_have_their_own_alternatives() {
    let trace = preset_run(1, 1);
    let of = |is: fn(&Payload) -> bool| trace.messages().find(|m| is(&m.payload)).unwrap().id;
    let charges = |id| -> Vec<(String, u32)> {
        alternatives(&trace, id).unwrap().into_iter().map(|one| (one.words, one.tally.charges)).collect()
    };
    let on_time = ("arrives on time".to_owned(), 1);
    let lost = ("is lost".to_owned(), 2);
    let late = ("arrives late, after 90 s".to_owned(), 2);
    // Whoever learns nothing from the lookup sends again, and charges twice.
    let lookup = of(|payload| matches!(payload, Payload::Lookup { .. }));
    let answer_lost = ("has its answer lost".to_owned(), 2);
    assert_eq!(charges(lookup), [on_time.clone(), lost.clone(), answer_lost, late.clone()]);
    let finding = of(|payload| matches!(payload, Payload::Finding { .. }));
    assert_eq!(charges(finding), [on_time, lost, late]);
}

/// The notice of a broken connection is an alternative of the message that broke.
#[test]
fn what_else_could_have_become_of_a_broken_connection_hangs_on_what_broke() {
    for (broken, kinds) in [("request", 6), ("response", 4)] {
        let trace = naive(&json!({"fault": [{"call": 1, broken: "reset"}]}));
        let notice = trace.messages().find(|message| !message.is_outbound()).unwrap().id;
        let list = alternatives(&trace, notice).unwrap();
        assert_eq!(list.len(), kinds, "{broken}");
        assert_eq!(list.iter().filter(|one| one.is_present()).map(|one| &*one.words).collect::<Vec<_>>(), ["is reset"]);
    }
}

#[test]
fn what_else_could_have_become_of_one_lookup_leaves_the_other_as_it_was() {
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
fn a_run_is_over_at_the_horizon_where_something_is_still_on_its_way() {
    let trace = naive(&json!({"fault": "late-commit", "horizon": "10s"}));
    let last = trace.events().last().unwrap();
    assert_eq!((last.at, last.what), (Time::from_ms(45_000), What::Ended { never_landed: 1 }));
}

#[test]
fn a_message_lost_is_sent_and_never_arrives() {
    for scenario in Scenario::presets() {
        let trace = simulate(&scenario).unwrap();
        for message in trace.messages().filter(|message| message.arrives_at().is_none()) {
            assert!(matches!(message.payload, Payload::Response { .. }));
            assert!(
                !trace
                    .events()
                    .iter()
                    .any(|e| matches!(e.what, What::Arrived(id) | What::ArrivedToNobody(id) if id == message.id))
            );
        }
    }
}

#[test]
fn counting_comes_to_what_the_trace_comes_to() {
    let mut simulator = Simulator::default();
    for scenario in Scenario::presets() {
        assert_eq!(simulator.count(&scenario), Ok(simulate(&scenario).unwrap().tally()));
    }
}

/// A file of `tests/faults`, run.
fn faulty(name: &str) -> Trace {
    let file = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/faults").join(name).with_extension("json");
    simulate(&Scenario::from_json(&std::fs::read_to_string(file).unwrap()).unwrap()).unwrap()
}

/// When what is looked for happened, in seconds.
fn when(trace: &Trace, is: impl Fn(&What) -> bool) -> Vec<u64> {
    trace.events().iter().filter(|event| is(&event.what)).map(|event| event.at.as_ms() / 1_000).collect()
}

fn lookup_sent(what: &What) -> bool {
    matches!(what, What::Sent(message) if matches!(message.payload, Payload::Lookup { .. }))
}

#[test]
fn a_harness_that_resumes_with_its_progress_waits_as_long_as_it_had_to() {
    let committed = |what: &What| matches!(what, What::Committed { .. });
    let attempted = |what: &What| matches!(what, What::AttemptStarted { .. });

    let verify_after = faulty("resume-verify-after");
    assert_eq!((when(&verify_after, lookup_sent), when(&verify_after, committed)), (vec![120], vec![90]));

    // It resumes at 7 s, and the reads are a minute behind.
    let knows_lag = faulty("resume-knows-lag");
    assert_eq!((when(&knows_lag, lookup_sent), when(&knows_lag, committed)), (vec![67], vec![2]));

    let retry_after = faulty("resume-retry-after");
    assert_eq!(when(&retry_after, attempted), [0, 64]);
}

/// The naive harness with a pause of a minute, which crashes and resumes 5 s later; what is given besides.
fn crashing(at: &str, besides: &Value) -> Trace {
    let mut strategy = json!({
        "key": "none", "verify": "none", "maxAttempts": 3, "timeout": "30s", "backoff": "60s",
        "onRefused": "retry", "onExhausted": "failed",
        "crash": {"at": at, "resumeAfter": "5s", "key": "lost", "progress": "kept"},
    });
    strategy.as_object_mut().unwrap().extend(besides.as_object().unwrap().clone());
    let fault = json!([
        {"call": 1, "service": {"rate-limited": {"retryAfter": "2m"}}},
        {"call": 2, "response": "lose"},
    ]);
    simulate(&Scenario::from_json(&json!({"strategy": strategy, "fault": fault}).to_string()).unwrap()).unwrap()
}

#[test]
fn a_pause_that_was_begun_before_a_crash_is_finished_after_it() {
    let attempted = |what: &What| matches!(what, What::AttemptStarted { .. });
    // Refused at 4 s, to be asked again at 124 s. Answered no more, the second attempt times out at 154 s.
    assert_eq!(when(&crashing("5s", &json!({})), attempted), [0, 124, 214]);
    assert_eq!(when(&crashing("155s", &json!({})), attempted), [0, 124, 214]);
    // Where the pause is over while it is down, it goes on as soon as it is up.
    assert_eq!(when(&crashing("122s", &json!({})), attempted), [0, 127, 217]);
    // In an attempt there was no pause yet: it tries again as soon as it is up.
    assert_eq!(when(&crashing("130s", &json!({})), attempted), [0, 124, 135]);
    // What the transport was asked to wait for is kept as well.
    let transport = json!({"retries": 2, "timeout": "20s", "backoff": "1s", "repeatsKey": false});
    assert_eq!(when(&crashing("5s", &json!({"transport": transport, "timeout": "10m"})), attempted), [0, 124]);
    // Where the progress is lost, it knows of no pause.
    let crash = json!({"at": "5s", "resumeAfter": "5s", "key": "kept", "progress": "lost"});
    assert_eq!(when(&crashing("5s", &json!({"crash": crash})), attempted)[..2], [0, 10]);
}

#[test]
fn a_verify_that_was_begun_before_a_crash_is_begun_again_at_once() {
    // Refused at 4 s, it pauses until 124 s, looks, and is down until 130 s: the wait is over by then.
    let verify = json!({"verify": "look-alike", "verifyAfter": "10s", "verifyKnowsLag": true});
    let trace = crashing("125s", &verify);
    assert_eq!(when(&trace, lookup_sent)[..2], [124, 130]);
    let first = Snapshot::at(&trace, trace.end()).lookup(0);
    assert_eq!(first.ended, Some((Time::from_ms(125_000), LookupEnd::Abandoned)));
}

#[test]
fn each_pause_that_is_left_to_chance_is_drawn_anew() {
    let trace =
        naive(&json!({"strategy": {"maxAttempts": 9, "timeout": "1s", "backoff": {"first": "1h", "jitter": "full"}},
                               "fault": "none"}));
    let pauses = trace.events().iter().filter_map(|event| match event.what {
        What::Paused { until } => Some(until - event.at),
        _ => None,
    });
    assert_eq!(pauses.collect::<std::collections::BTreeSet<_>>().len(), 8);
}

#[test]
fn nothing_is_waited_for_where_nothing_follows() {
    let reported = |trace: &Trace| when(trace, |what| matches!(what, What::Reported(_)));
    let trace = faulty("last-pause");
    assert_eq!(reported(&trace), [10]);
    assert!(!trace.events().iter().any(|event| matches!(event.what, What::Paused { .. })));
    // A pause before a last verify stays.
    let mut scenario = trace.scenario().clone();
    scenario.strategy.verify = Verify::LookAlike;
    assert_eq!(reported(&simulate(&scenario).unwrap()), [10 + 24 * 3_600 + 4]);
    // A crash in the last attempt leaves nothing to do but to report.
    assert_eq!(reported(&crashing("5s", &json!({"maxAttempts": 1, "timeout": "10s"}))), [4]);
    assert_eq!(reported(&crashing("3s", &json!({"maxAttempts": 1, "timeout": "10s"}))), [8]);
}

#[test]
fn only_a_key_that_was_made_up_is_lost_in_a_crash() {
    let trace = faulty("intent-survives-crash");
    assert_eq!((trace.tally().charges, trace.tally().replays), (1, 1));
    let charges = |key: KeyPolicy, kept: Survival| {
        let mut scenario = trace.scenario().clone();
        scenario.strategy.key = key;
        scenario.strategy.crash.as_mut().unwrap().key = kept;
        let run = simulate(&scenario).unwrap();
        let resumed = run.events().iter().find_map(|event| match event.what {
            What::HarnessResumed { key_kept, .. } => Some(key_kept),
            _ => None,
        });
        (run.tally().charges, resumed)
    };
    for key in [KeyPolicy::PerIntent, KeyPolicy::AfterFirst, KeyPolicy::PerAttempt, KeyPolicy::None] {
        assert_eq!(charges(key, Survival::Lost), charges(key, Survival::Kept), "{key:?}");
    }
    assert_eq!(charges(KeyPolicy::PerRun, Survival::Kept), (1, Some(true)));
    assert_eq!(charges(KeyPolicy::PerRun, Survival::Lost), (2, Some(false)));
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
fn what_the_service_is_at_work_on_is_done_also_beyond_the_horizon() {
    let strategy = json!({"key": "per-intent", "maxAttempts": 1});
    for (processing, horizon, ended) in [("50m", "1h", 3_004), ("2h", "1h", 7_202), ("2h", "0s", 7_202)] {
        let contract = json!({"processing": processing});
        let fault = "none";
        let besides = json!({"strategy": strategy, "fault": fault, "contract": contract, "horizon": horizon});
        let trace = naive(&besides);
        assert_eq!((trace.ledger().len(), trace.end().as_ms() / 1_000), (1, ended), "{besides}");
    }
}

#[test]
fn what_another_tool_did_is_neither_found_nor_remembered() {
    let args = json!({"customer": "acme", "amountCents": 4900});
    for (strategy, tool, charges) in [
        (json!({"memo": "by-arguments"}), "create_refund", 2),
        (json!({"memo": "by-arguments"}), "create_charge", 1),
        (json!({"verify": "look-alike"}), "create_refund", 2),
        (json!({"verify": "look-alike"}), "create_charge", 1),
    ] {
        let others = json!([{"startsAt": "1m", "task": {"id": "task-43", "tool": tool, "args": args}}]);
        // The other agent's request is lost at first, so that it looks.
        let besides = json!({"strategy": strategy, "fault": [{"call": 2, "request": "lose"}], "others": others});
        assert_eq!(naive(&besides).ledger().len(), charges, "{besides}");
    }
}

const NAIVE: &str = r#""naive-retry""#;
const LOOKS: &str = r#""verify-then-retry""#;
const PINNED: &str = r#""pinned-intent-key""#;
const DRIFTS: &str =
    r#"{"key": "per-intent", "drift": {"fromAttempt": 2, "args": {"amountCents": 5000}, "keyFollows": false}}"#;

/// A strategy, a fault plan, and what the end of the run shows: what of the plan never strikes, and a charge of something else.
const HINDSIGHT: &[(&str, &str, &str)] = &[
    (NAIVE, r#"[{"call": 1, "response": "lose"}]"#, ""),
    (NAIVE, r#"[{"call": 2, "request": "lose"}]"#, "The fault on call 2 never strikes: the run makes 1 call."),
    (
        r#"{"key": "none", "backoff": {"first": "9s", "jitter": "full"}}"#,
        r#"[{"call": 1, "response": "lose"}, {"pause": 1, "lasts": "3s"}, {"pause": 2, "lasts": "3s"}]"#,
        "What the plan says of pause 2 is never used: the run leaves 1 pause to chance.",
    ),
    (NAIVE, r#"[{"call": 1, "response": "lose"}, {"call": 2, "request": "lose"}]"#, ""),
    (
        NAIVE,
        r#"[{"call": 1, "response": "lose"}, {"call": 3, "request": "lose"}]"#,
        "The fault on call 3 never strikes: the run makes 2 calls.",
    ),
    (NAIVE, r#"[{"call": 3}]"#, ""),
    (
        NAIVE,
        r#"[{"call": 1, "request": "lose", "service": "crash"}]"#,
        "A part of the fault on call 1 never strikes: its request never reaches a service that is up.",
    ),
    (
        NAIVE,
        r#"[{"call": 1, "request": "reset", "response": "lose"}]"#,
        "A part of the fault on call 1 never strikes: there is no answer to it.",
    ),
    (NAIVE, r#"[{"call": 1, "request": {"delay": "90s"}, "response": "lose"}]"#, ""),
    (
        LOOKS,
        r#"[{"call": 1, "response": "lose"}, {"lookup": 1, "request": "lose", "response": "lose"}]"#,
        "A part of the fault on lookup 1 never strikes: there is no answer to it.",
    ),
    (
        NAIVE,
        r#"[{"down": {"from": "0s", "until": "20s", "sees": "nothing"}}, {"call": 1, "response": "lose"}]"#,
        "The fault on call 1 never strikes: there is no answer to it.",
    ),
    (LOOKS, r#"[{"call": 1, "response": "lose"}, {"lookup": 1, "service": "error"}]"#, ""),
    (LOOKS, r#"[{"lookup": 1, "service": "error"}]"#, "The fault on lookup 1 never strikes: the run makes no lookup."),
    (
        NAIVE,
        r#"[{"down": {"from": "0s", "until": "20s", "sees": "nothing"}}, {"call": 1, "service": "error-before"}]"#,
        "The fault on call 1 never strikes: its request never reaches a service that is up.",
    ),
    (
        NAIVE,
        r#"[{"call": 1, "service": "crash", "response": "lose"}]"#,
        "A part of the fault on call 1 never strikes: there is no answer to it.",
    ),
    (
        NAIVE,
        r#"[{"down": {"from": "0s", "until": "3s"}}, {"call": 1, "service": "crash", "response": {"delay": "7s"}}]"#,
        "A part of the fault on call 1 never strikes: its request never reaches a service that is up.",
    ),
    // What has an answer already is not worked on again.
    (
        PINNED,
        r#"[{"call": 1, "response": "lose"}, {"call": 2, "service": "error-after"}]"#,
        "The fault on call 2 never strikes: the service does no work for it.",
    ),
    (
        r#"{"key": "per-intent", "timeout": "9s"}, "contract": {"processing": "11s"}"#,
        r#"[{"call": 2, "service": "crash"}]"#,
        "The fault on call 2 never strikes: the service does no work for it.",
    ),
    (PINNED, r#"[{"call": 1, "response": "lose"}, {"call": 2, "service": "unavailable"}]"#, ""),
    // The agent's own pauses are fixed, and only the transport's is left to chance.
    (
        r#"{"key": "none", "transport": {"retries": 1, "timeout": "9s", "backoff": {"first": "4s", "jitter": "full"},
                                             "repeatsKey": true}}"#,
        r#"[{"call": 1, "request": "lose"}, {"call": 2, "request": "lose"}, {"pause": 2, "lasts": "1s"}]"#,
        "What the plan says of pause 2 is never used: the run leaves 1 pause to chance.",
    ),
    // A lease that is not needed, on a call that the service refuses.
    (NAIVE, r#"[{"call": 1, "request": {"lease": "9s", "deliveries": 2}, "service": "unavailable"}]"#, ""),
    (LOOKS, r#"[{"call": 1, "response": "lose"}, {"lookup": 1, "request": "lose"}]"#, ""),
    (LOOKS, r#"[{"call": 1, "response": "lose"}, {"lookup": 1, "response": "lose"}]"#, ""),
    (
        LOOKS,
        r#"[{"call": 1, "response": "lose"}, {"lookup": 1, "service": "error"},
                {"down": {"from": "32s", "until": "1m", "sees": "nothing"}}]"#,
        "The fault on lookup 1 never strikes: it never reaches a service that is up.",
    ),
    (
        LOOKS,
        r#"[{"call": 1, "response": "lose"}, {"lookup": 1, "response": "lose"},
                {"down": {"from": "32s", "until": "1m", "sees": "nothing"}}]"#,
        "The fault on lookup 1 never strikes: there is no answer to it.",
    ),
    (NAIVE, r#"[{"down": {"from": "2s", "until": "3s"}}]"#, ""),
    (
        NAIVE,
        r#"[{"down": {"from": "3s", "until": "9s"}}]"#,
        "The outage from 3 s to 9 s never strikes: nothing reaches the service in that time.",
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
        "The crash at 60 s never strikes: the agent is done after 4 s.",
    ),
    (DRIFTS, r#"[{"call": 1, "request": "lose"}]"#, "ch_1 has other arguments than its task."),
    (DRIFTS, r#"[{"call": 1, "request": {"delay": "32s"}}]"#, ""),
];

#[test]
fn what_only_the_end_of_a_run_shows_has_a_sentence() {
    for (strategy, fault, expected) in HINDSIGHT {
        let text = format!(r#"{{"strategy": {strategy}, "fault": {fault}}}"#);
        let run = simulate(&Scenario::from_json(&text).expect("a scenario")).expect("few events");
        assert_eq!(run.hindsight().join(" "), *expected, "{text}");
    }
}

/// A run of the naive harness with what is given besides.
fn naive(besides: &Value) -> Trace {
    let mut scenario = json!({"strategy": {"key": "none", "maxAttempts": 2, "timeout": "30s", "backoff": "1s"}});
    for (field, value) in besides.as_object().unwrap() {
        match (scenario.get_mut(field), value) {
            (Some(Value::Object(own)), Value::Object(more)) => own.extend(more.clone()),
            _ => scenario[field] = value.clone(),
        }
    }
    simulate(&Scenario::from_json(&scenario.to_string()).unwrap()).unwrap()
}

fn committed(trace: &Trace) -> Vec<u64> {
    when(trace, |what| matches!(what, What::Committed { .. }))
}

fn attempted(trace: &Trace) -> Vec<u64> {
    when(trace, |what| matches!(what, What::AttemptStarted { .. }))
}

#[test]
fn a_broken_connection_is_learned_of_at_once_and_says_nothing_of_the_effect() {
    // Before the request arrives, after the latency; nobody takes it, after twice the latency; before the answer arrives,
    // when that would have come. A second later it tries again, and is right, or charges again.
    for (fault, again, charged) in [
        (json!({"call": 1, "request": "reset"}), 3, vec![5]),
        (json!({"call": 1, "request": "refuse"}), 5, vec![7]),
        (json!({"call": 1, "response": "reset"}), 5, vec![2, 7]),
    ] {
        let trace = naive(&json!({"fault": [fault]}));
        assert_eq!((attempted(&trace), committed(&trace)), (vec![0, again], charged), "{fault}");
        let told = Snapshot::at(&trace, retryscope::model::Time::from_ms(again * 1_000 - 1_000));
        assert_eq!(told.belief_of(trace.agents().next().unwrap()).word(), "unknown", "{fault}");
        let escalates = naive(&json!({"fault": [fault], "strategy": {"onReset": "escalate"}}));
        assert_eq!(attempted(&escalates), [0], "{fault}");
        assert!(when(&escalates, |what| matches!(what, What::TimedOut { .. })).is_empty());
    }
    // A lookup whose connection breaks has failed, on the way there or back.
    for broken in ["request", "response"] {
        let fault = json!([{"call": 1, "response": "lose"}, {"lookup": 1, broken: "reset"}]);
        let strategy = json!({"verify": "look-alike", "onUnverified": "escalate"});
        let trace = naive(&json!({"fault": fault, "strategy": strategy}));
        let at = if broken == "request" { 33 } else { 35 };
        assert_eq!(when(&trace, |what| matches!(what, What::Reported(_))), [at], "{broken}");
    }
}

#[test]
fn a_transport_sends_again_after_what_it_is_told_to_and_after_nothing_else() {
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
            let resent = when(&trace, |what| matches!(what, What::Resending { .. })).len();
            assert_eq!(resent, usize::from(*word == named), "{fault} with {named}");
        }
    }
    // A conflict: the first with the key still runs.
    for named in ["409", "reset"] {
        let transport =
            json!({"retries": 5, "timeout": "60s", "backoff": "5s", "repeatsKey": true, "retryOn": [named]});
        let strategy = json!({"key": "per-intent", "maxAttempts": 1, "timeout": "60s", "transport": transport});
        let contract = json!({"name": "slow", "processing": "10s", "inProgress": "conflict"});
        let fault = json!([{"call": 1, "request": {"copies": 2, "apart": "1s"}}]);
        let trace = naive(&json!({"strategy": strategy, "fault": fault, "contract": contract}));
        assert_eq!(when(&trace, |what| matches!(what, What::Resending { .. })).is_empty(), named != "409", "{named}");
        // It cannot tell that conflict from the other: the key was used already.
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
fn a_queue_delivers_again_whenever_its_lease_runs_out_until_an_answer_is_back() {
    let run = |lease: &str, deliveries: u32, processing: &str, response: &str| {
        let fault = json!([{"call": 1, "request": {"lease": lease, "deliveries": deliveries}, "response": response}]);
        let contract = json!({"name": "works", "processing": processing});
        let strategy = json!({"maxAttempts": 1, "timeout": "10m"});
        naive(&json!({"fault": fault, "contract": contract, "strategy": strategy}))
    };
    // It arrives at 2 s. The answer is back at 4 s: within the lease, or at its very end, where messages come before timers.
    assert_eq!(committed(&run("3s", 5, "0s", "deliver")), [2]);
    assert_eq!(committed(&run("2s", 5, "0s", "deliver")), [2]);
    assert_eq!(when(&run("1999ms", 5, "0s", "deliver"), |what| matches!(what, What::Committed { .. })).len(), 2);
    // The work outlives the lease: at 12 s it leaves again, two seconds later it is begun again. At 24 s, as that lease ends,
    // the answer to the first is back.
    let trace = run("10s", 9, "20s", "deliver");
    assert_eq!(when(&trace, |what| matches!(what, What::Began { .. })), [2, 14]);
    assert_eq!(committed(&trace), [22, 34]);
    assert_eq!(committed(&run("9s", 9, "20s", "deliver")), [22, 33, 44]);
    // Where no answer comes back, it is delivered as often as may be.
    assert_eq!(committed(&run("10s", 3, "0s", "lose")), [2, 14, 26]);
    // That its connection broke is no answer.
    assert_eq!(committed(&run("10s", 2, "0s", "reset")), [2, 14]);
    assert!(trace.unused_faults().is_empty());
    assert_eq!(run("3s", 5, "0s", "deliver").unused_faults().len(), 1);
}

#[test]
fn a_job_that_outlasts_its_lease_is_handed_out_as_often_as_by_a_real_queue() {
    // Measured with Celery 5.7 and Redis: a job that pays and is at work for 21 s, a visibility timeout of 6 s. It was handed
    // out after 0, 6.1, 12.1 and 18.2 s, and acknowledged when the first worker was done.
    let fault = json!([{"call": 1, "request": {"lease": "6s", "deliveries": 100}, "response": {"delay": "21s"}}]);
    let handed_out = [0, 6, 12, 18];
    for (key, charged) in [("none", &handed_out[..]), ("per-intent", &[0])] {
        let strategy = json!({"key": key, "maxAttempts": 1, "timeout": "1h"});
        let trace = naive(&json!({"strategy": strategy, "fault": fault, "network": {"latency": "0s"}}));
        let request =
            |what: &What| matches!(what, What::Sent(message) if matches!(message.payload, Payload::Request { .. }));
        assert_eq!(when(&trace, request), handed_out);
        assert_eq!(committed(&trace), charged);
        assert_eq!(when(&trace, |what| matches!(what, What::Reported(Report::Completed))), [21]);
    }
}

#[test]
fn an_attempt_goes_on_where_the_transport_sends_again_after_an_answer() {
    let transport = json!({"retries": 1, "timeout": "10s", "backoff": "1s", "repeatsKey": true});
    for fault in [json!({"call": 1, "response": "reset"}), json!({"call": 1, "service": "error-before"})] {
        let trace = naive(&json!({"strategy": {"transport": transport}, "fault": [fault]}));
        // The first answer is back at 4 s, the request leaves again at 5 s, and its answer is back at 9 s.
        for secs in 4..9 {
            let at = Time::from_ms(secs * 1_000);
            // Who follows the run sees no more of it than that.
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
        assert!(matches!(end, (at, AttemptEnd::Answered(Answer::Success { .. })) if at.as_ms() == 9_000), "{end:?}");
    }
}

#[test]
fn what_arrives_at_one_instant_is_taken_in_the_order_in_which_it_was_sent() {
    let trace = naive(&json!({"fault": "none", "others": [{}, {}, {}]}));
    let requests: Vec<usize> = trace.ledger().iter().filter_map(|charge| Some(charge.request?.index())).collect();
    assert_eq!((committed(&trace), requests), (vec![2; 4], vec![0, 1, 2, 3]));
}

#[test]
fn the_longest_stay_however_many_there_are() {
    let mut at = 0;
    let instants = (0..5_000_u64).map(|n| {
        at += if n % 100 == 7 { 1_000 + n } else { 1 + n % 50 };
        Time::from_ms(at)
    });
    let longest = Idle::between(instants).longest_first();
    let spans: Vec<u64> = longest.iter().take(50).map(|(from, until)| (*until - *from).as_ms()).collect();
    let right: Vec<u64> = (0..50).map(|n| 1_000 + 4_907 - n * 100).collect();
    assert_eq!(spans, right);
    assert!(longest.len() <= 512);
}

#[test]
fn strategies_part_where_they_act_differently_and_faults_where_they_strike() {
    for (one, other, secs) in [
        ((1, 2), (1, 2), None),
        // Only the name of a key is another.
        ((0, 1), (2, 1), None),
        // Naive retry sends again at 31 s; verify looks first.
        ((0, 1), (1, 1), Some(31)),
        // The pinned key is recognised when the second request arrives.
        ((0, 1), (3, 1), Some(33)),
        // Without a fault the request arrives after 2 s, and late after 90 s.
        ((0, 0), (0, 2), Some(2)),
        // The answer that is lost would have arrived at 4 s.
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
    // A real client asks in words of its own, and takes a little longer; it is not told apart by either.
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
    (real.strategy.timeout, real.network.latency) = (Span::ms(30_040), Span::ms(2_020));
    assert_eq!(parts(&real, false), [Some(30_000); 2]);
    assert_eq!(parts(&real, true), [None, Some(31_000)]);
    // Who gives up much sooner does something else.
    real.strategy.timeout = Span::secs(20);
    assert_eq!(parts(&real, true), [Some(20_000); 2]);
    // Arguments count, and not their numbers: a drift that comes to nothing moves those of the second agent's task.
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
    // How long an attempt waits is seen when its timer runs out.
    let mut hasty = all[0].scenario().clone();
    hasty.strategy.timeout = Span::secs(29);
    assert_eq!(divergence(&all[0], &simulate(&hasty).unwrap()).map(|parts| parts.at), Some(Time::from_ms(29_000)));
}
