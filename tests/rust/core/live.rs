//! Live runs. Replaying a simulated client against one must give the same ledger and responses.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use retryscope::model::by_name::Preset;
use retryscope::model::scenario::Network;
use retryscope::model::strategy::Verify;
use retryscope::model::{AgentId, Contract, Fault, Scenario, SimDuration, Strategy, Text, Time, gallery};
use retryscope::sim::alternatives::alternatives;
use retryscope::sim::details::topics::by_topic;
use retryscope::sim::live::{FaultSchedule, Found, Full, LiveSimulator, Newest, Outgoing, Query, UpstreamOutcome};
use retryscope::sim::simulate;
use retryscope::trace::story::sentence;
use retryscope::trace::world::Gap;
use retryscope::trace::{
    Belief, ChargeId, EventKind, Key, MessageId, Observed, Payload, Refusal, Report, Response, Snapshot, Trace,
};
use retryscope_screen::app::App;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::runs::live_feed::Feed;
use retryscope_screen::theme::Appearance;
use retryscope_screen::widgets::picture::Picture;

use crate::support::effort;
use crate::tui::paint::key;

/// The result of a lookup.
type Finding = Result<Option<ChargeId>, &'static str>;

/// The charges, responses and lookup results of a run.
#[derive(Debug, Default, PartialEq, Eq)]
struct Observations {
    ledger: Vec<(Time, Option<String>)>,
    answers: Vec<(Time, u32, Response)>,
    findings: Vec<(Time, u32, Finding)>,
    to_nobody: usize,
}

fn observations_of(trace: &Trace) -> Observations {
    let mut seen = Observations::default();
    for event in trace.events() {
        match event.what {
            EventKind::Committed { key, .. } => seen.ledger.push((event.at, key.map(|key| trace.key_text(key)))),
            EventKind::ArrivedToNobody(_) => seen.to_nobody += 1,
            EventKind::Arrived(id) => match trace.message(id).payload {
                Payload::Response { call, answer, .. } => seen.answers.push((event.at, call, answer)),
                Payload::LookupResult { to, found, .. } => {
                    seen.findings.push((event.at, lookup_number(trace, to), Ok(found)));
                }
                Payload::LookupFailed { to } => seen.findings.push((event.at, lookup_number(trace, to), Err("failed"))),
                _ => {}
            },
            _ => {}
        }
    }
    seen
}

fn lookup_number(trace: &Trace, lookup: MessageId) -> u32 {
    match trace.message(lookup).payload {
        Payload::Lookup { number, .. } => number,
        _ => 0,
    }
}

/// A simulated client's state during the replay.
#[derive(Clone, Copy, Default)]
struct Client {
    awaits: Option<u32>,
    looks: Option<MessageId>,
    key: Option<Key>,
    args: retryscope::model::ArgsId,
    began_at: Option<Time>,
}

/// Replays a simulated run's client messages into a live run.
fn replayed(scenario: &Scenario, trace: &Trace) -> (LiveSimulator, Observations) {
    let mut live = LiveSimulator::new(scenario.clone(), FaultSchedule::AsPlanned, 100_000);
    let mut clients: BTreeMap<AgentId, Client> = BTreeMap::new();
    let mut last_report = Time::ZERO;
    for event in trace.events() {
        let client = clients.entry(event.agent).or_default();
        match event.what {
            EventKind::AttemptStarted { .. } => _ = client.began_at.get_or_insert(event.at),
            EventKind::HarnessResumed { progress_kept: false, .. } => client.began_at = None,
            EventKind::Sent(message) => match message.payload {
                Payload::Request { copy_of: None, key, args, call, .. } => {
                    let text = key.map(|key| trace.key_text(key));
                    let own =
                        live.advance(event.at).request(event.agent, text.as_deref(), trace.args(args).clone(), false);
                    assert_eq!(own, Ok(call));
                    *client = Client { awaits: Some(call), key, args, ..*client };
                }
                Payload::Lookup { .. } => {
                    let args = trace.args(client.args).clone();
                    let query = match strategy_of(scenario, event.agent).verify {
                        Verify::ByKey => Query::Key(trace.key_text(client.key.expect("it looks by its key"))),
                        Verify::LookAlikeSince => Query::Like(args, client.began_at.unwrap_or_default()),
                        Verify::LookAlike | Verify::None => Query::Like(args, Time::ZERO),
                    };
                    client.looks = live.advance(event.at).look(event.agent, &query).ok();
                }
                _ => {}
            },
            EventKind::TimedOut { .. } | EventKind::Resending { .. } | EventKind::HarnessCrashed { .. } => {
                client.awaits.take().into_iter().for_each(|call| live.advance(event.at).hang_up(call));
                client.looks.take().into_iter().for_each(|lookup| live.advance(event.at).hang_up_lookup(lookup));
            }
            EventKind::LookupTimedOut { .. } => {
                client.looks.take().into_iter().for_each(|lookup| live.advance(event.at).hang_up_lookup(lookup));
            }
            EventKind::Reported(report) => {
                live.advance(event.at).report(event.agent, report);
                last_report = event.at;
            }
            _ => {}
        }
    }
    live.finish(last_report + scenario.horizon);
    let mut out = Observations::default();
    while let Some(outgoing) = live.take_outgoing() {
        match outgoing {
            Outgoing::Answer { at, call, answer } => out.answers.push((at, call, answer)),
            Outgoing::Found { at, lookup, found } => {
                let lookup = lookup_number(live.trace(), lookup);
                out.findings.push((at, lookup, found.map(|found| found.first.first().copied()).ok_or("failed")));
            }
            Outgoing::InHand { .. }
            | Outgoing::Lost { .. }
            | Outgoing::LookupLost { .. }
            | Outgoing::Work { .. }
            | Outgoing::Over { .. } => {}
        }
    }
    (live, out)
}

fn strategy_of(scenario: &Scenario, agent: AgentId) -> &Strategy {
    let other = agent.index().checked_sub(1).and_then(|n| scenario.others[n].strategy.as_ref());
    other.unwrap_or(&scenario.strategy)
}

/// Asserts that simulation and replay agree.
fn agrees(scenario: &Scenario) {
    let trace = simulate(scenario).expect("a short run");
    let (live, out) = replayed(scenario, &trace);
    let one = observations_of(&trace);
    let other = observations_of(live.trace());
    let name = format!(
        "{} under {} with {} {}",
        scenario.strategy.name, scenario.fault.name, scenario.contract.name, scenario.name
    );
    assert_eq!(one, other, "{name}");
    assert_eq!((&out.answers, &out.findings), (&one.answers, &one.findings), "{name}: outgoing messages");
    let ledger: Vec<Time> = live.charges().iter().map(|entry| entry.at).collect();
    assert_eq!(ledger, one.ledger.iter().map(|(at, _)| *at).collect::<Vec<_>>(), "{name}: the count");
}

#[test]
fn every_preset_run_is_the_same_with_an_external_client() {
    let mut runs = 0;
    for contract in effort::sampled(Contract::all(), 7) {
        for fault in Fault::all() {
            for strategy in Strategy::plain_presets().cloned() {
                agrees(&Scenario { contract: contract.clone(), ..Scenario::new(strategy, fault.clone()) });
                runs += 1;
            }
        }
    }
    assert!(runs > effort::count(1_000), "all of them: {runs}");
}

#[test]
fn every_shipped_case_is_the_same_with_an_external_client() {
    for (_, scenario) in gallery::cases() {
        agrees(&scenario);
    }
}

fn args_of(scenario: &Scenario) -> retryscope::model::task::Args {
    scenario.task.args.clone()
}

#[test]
fn a_loss_is_emitted_once_no_response_can_arrive() {
    let strategy = Strategy::presets()[0].clone();
    for (fault, lost) in [("none", 0), ("lost-ack", 1), ("lost-request", 1), ("service-crash", 1), ("redelivery", 0)] {
        let scenario = Scenario::new(strategy.clone(), Fault::preset(fault).expect("a preset"));
        let mut live = LiveSimulator::new(scenario.clone(), FaultSchedule::AsPlanned, 1_000);
        live.advance(Time::ZERO).request(AgentId::default(), None, args_of(&scenario), false).expect("room");
        live.advance(Time::from_ms(60_000));
        let told = std::iter::from_fn(|| live.take_outgoing());
        let told = told.filter(|outgoing| matches!(outgoing, Outgoing::Lost { call: 1 })).count();
        assert_eq!(told, lost, "{fault}");
    }
    // A response may still arrive while a queue can redeliver the request.
    let call = Outgoing::Lost { call: 1 };
    let lookup = Outgoing::LookupLost { lookup: MessageId::from_index(0) };
    for (fault, at, expected) in [
        (r#"{"call": 1, "request": {"lease": "10s", "deliveries": 2}, "response": "lose"}"#, 14, &call),
        (r#"{"lookup": 1, "request": "lose"}"#, 0, &lookup),
        (r#"{"lookup": 1, "response": "lose"}"#, 2, &lookup),
    ] {
        let text = format!(r#"{{"strategy": "naive-retry", "fault": [{fault}]}}"#);
        let mut live =
            LiveSimulator::new(Scenario::from_json(&text).expect("a scenario"), FaultSchedule::AsPlanned, 1_000);
        if fault.contains("call") {
            let args = args_of(live.trace().scenario());
            live.advance(Time::ZERO).request(AgentId::default(), None, args, false).expect("room");
        } else {
            live.advance(Time::ZERO).look(AgentId::default(), &Query::All).expect("room");
        }
        let mut told = Vec::new();
        for secs in 0..60 {
            live.advance(Time::from_ms(secs * 1_000));
            let new =
                std::iter::from_fn(|| live.take_outgoing()).filter(|outgoing| [&call, &lookup].contains(&outgoing));
            told.extend(new.map(|outgoing| (secs, outgoing)));
        }
        assert_eq!(told, [(at, expected.clone())], "{fault}");
    }
}

#[test]
fn faults_follow_the_schedule_or_the_armed_fault() {
    let strategy = Strategy::presets()[0].clone();
    let scenario = Scenario::new(strategy, Fault::preset("lost-ack").expect("a preset"));
    let lost = |live: &mut LiveSimulator| {
        for n in 0..12 {
            live.advance(Time::from_ms(n)).request(AgentId::default(), None, args_of(&scenario), false).expect("room");
        }
        live.advance(Time::from_ms(60_000));
        let told = std::iter::from_fn(|| live.take_outgoing());
        let lost = |outgoing| if let Outgoing::Lost { call } = outgoing { Some(call) } else { None };
        told.filter_map(lost).collect::<Vec<_>>()
    };
    let live = |when| LiveSimulator::new(scenario.clone(), when, 1_000);
    assert_eq!(lost(&mut live(FaultSchedule::AsPlanned)), [1]);
    let mut every = live(FaultSchedule::Every(4));
    assert_eq!(lost(&mut every), [4, 8, 12]);
    let named: Vec<u32> = every.trace().scenario().fault.plan.calls.iter().map(|fault| fault.call.get()).collect();
    assert_eq!(named, [4, 8, 12], "the plan lists the injected faults");
    assert_eq!(lost(&mut live(FaultSchedule::Chance(1.0))).len(), 12);
    assert_eq!(lost(&mut live(FaultSchedule::Chance(0.0))).len(), 0);
    let mut long = LiveSimulator::new(scenario.clone(), FaultSchedule::Every(1), 10_000);
    for n in 0..=Fault::LONGEST_PLAN as u64 {
        long.advance(Time::from_ms(n)).request(AgentId::default(), None, args_of(&scenario), false).expect("room");
    }
    let struck = serde_json::to_string(long.trace().scenario()).unwrap();
    Scenario::from_json(&struck).expect("a readable scenario");
    let some = lost(&mut live(FaultSchedule::Chance(0.5)));
    assert!((1..12).contains(&some.len()), "{some:?}");
    assert_eq!(lost(&mut live(FaultSchedule::Chance(0.5))), some, "the same seed, the same calls");
    let mut armed = live(FaultSchedule::Every(100));
    armed.arm(scenario.fault.clone());
    let mut fresh = live(FaultSchedule::AsPlanned).armed_as(&armed);
    assert_eq!(lost(&mut armed), [1], "the next call, and no other");
    let mut other = live(FaultSchedule::AsPlanned);
    other.arm(Fault::preset("redelivery").expect("a preset"));
    assert_eq!(lost(&mut other), [0; 0], "it is delivered twice, and not lost as planned");
    assert_eq!(other.charges().len(), 13);
    fresh.arm(Fault::presets()[0].clone());
    let mut spared = live(FaultSchedule::AsPlanned).armed_as(&fresh);
    assert_eq!(lost(&mut spared), [0; 0], "arming none overrides the plan");
    assert_eq!(spared.trace().scenario().fault, Fault::presets()[0], "the run is renamed");
}

/// A run that is looked at long after its last event.
#[derive(Debug)]
struct LongAfter(Arc<LiveSimulator>);

impl Feed for LongAfter {
    fn catch_up(&mut self, trace: &mut Trace, _: &mut u32) -> Time {
        trace.catch_up(self.0.trace());
        Time::from_ms(60_000)
    }

    fn arm(&mut self, _: &Fault) {}

    fn begin_anew(&mut self) {}

    fn says(&self) -> String {
        "The lab serves on http://127.0.0.1:4242".to_owned()
    }
}

#[test]
fn the_screen_says_why_a_client_was_charged_twice_and_goes_on_saying_so() {
    let fault = Fault::preset("lost-ack").expect("a preset");
    let scenario = Scenario {
        network: Network { latency: SimDuration::ZERO },
        ..Scenario::new(Strategy::presets()[0].clone(), fault)
    };
    let mut live = LiveSimulator::new(scenario.clone(), FaultSchedule::AsPlanned, 1_000);
    let agent = AgentId::default();
    let at = Time::from_ms;
    let call = live
        .advance(at(0))
        .request(agent, Some("stripe-node-retry-07c8a833-8379"), args_of(&scenario), false)
        .expect("room");
    live.advance(at(1_500)).hang_up(call);
    live.advance(at(1_502))
        .request(agent, Some("stripe-node-retry-78250aee-4da8"), args_of(&scenario), false)
        .expect("room");
    live.advance(at(1_560)).report(agent, Report::Completed);
    let live = Arc::new(live);
    let open = || {
        let mut app = App::showing(live.trace().clone(), LessonState::built_in(), Appearance::default());
        app.go_live(Box::new(LongAfter(live.clone())));
        app
    };
    insta::assert_snapshot!(Picture::of(&open(), (80, 24)).text());
    // No key replaces the live run, even when followed by Enter.
    let named =
        ["space", "Enter", "Esc", "Tab", "←", "→", "↑", "↓", "PgUp", "PgDn", "Home", "End", "F5"].map(String::from);
    for name in ('!'..='~').map(String::from).chain(named) {
        let mut app = open();
        for name in [&name, "Enter"] {
            app.key(key(name));
            app.advance(Duration::from_secs(1));
        }
        assert!(app.trace().observed().is_some(), "{name}");
        assert!(!Picture::of(&app, (80, 24)).text().contains("opens it"), "{name}: it opens no lesson");
    }
}

#[test]
fn charges_are_counted_after_the_trace_is_full() {
    let scenario = Scenario::new(Strategy::presets()[0].clone(), Fault::presets()[0].clone());
    let mut live = LiveSimulator::new(scenario.clone(), FaultSchedule::AsPlanned, 50);
    for n in 0..1_000 {
        live.advance(Time::from_ms(n))
            .request(AgentId::default(), Some(&format!("key {n}")), args_of(&scenario), false)
            .expect("room");
    }
    for n in 0..1_001 {
        live.advance(Time::from_ms(1_000 + n)).look(AgentId::default(), &Query::All).expect("room");
    }
    live.advance(Time::from_ms(50_000)).report(AgentId::default(), Report::Completed);
    live.finish(Time::from_ms(60_000));
    assert!(live.trace().tally().reports[0].is_some(), "the report is still kept");
    assert_eq!((live.charges().len(), live.keys(), live.calls()), (1_000, 1_000, 1_000));
    assert_eq!((live.lookups(), live.replays()), (1_001, 0));
    assert!(live.trace().events().len() <= 52 && live.dropped_events() > 4_000);
}

/// Two calls with one key, one without, and a pre-existing charge.
fn busy() -> (LiveSimulator, [retryscope::model::task::Args; 2]) {
    let text = r#"{"strategy": "naive-retry", "fault": "none",
                   "contract": {"reads": {"byKey": true}, "ledger": [{"customer": "acme", "amountCents": 4900}]}}"#;
    let scenario = Scenario::from_json(text).expect("a scenario");
    let mut other = args_of(&scenario).map().clone();
    other.insert("customer".to_owned(), "bo".into());
    let args = [args_of(&scenario), retryscope::model::task::Args::new(other).expect("arguments")];
    let mut live = LiveSimulator::new(scenario, FaultSchedule::AsPlanned, 1_000);
    for (secs, key, n) in [(1, Some("a"), 0), (5, Some("a"), 0), (10, None, 1)] {
        live.advance(Time::from_ms(secs * 1_000))
            .request(AgentId::default(), key, args[n].clone(), false)
            .expect("room");
    }
    live.advance(Time::from_ms(20_000));
    (live, args)
}

#[test]
fn a_charge_without_a_customer_matches_no_customer() {
    let (mut live, [acme, _]) = busy();
    let mut nobodys = acme.map().clone();
    nobodys.remove("customer");
    let args = retryscope::model::task::Args::new(nobodys).expect("arguments");
    live.advance(Time::from_ms(21_000)).request(AgentId::default(), None, args, false).expect("room");
    assert_eq!(found(&mut live, 30_000, &Query::All).count, 4);
    assert_eq!(found(&mut live, 40_000, &Query::Customer(String::new())), Found::default());
}

/// The result of a lookup at `at` ms.
fn found(live: &mut LiveSimulator, at: u64, query: &Query) -> Found {
    live.advance(Time::from_ms(at)).look(AgentId::default(), query).expect("room");
    live.advance(Time::from_ms(at + 5_000));
    let out = std::iter::from_fn(|| live.take_outgoing()).last();
    let Some(Outgoing::Found { found: Some(found), .. }) = out else { panic!("{query:?}: {out:?}") };
    found
}

#[test]
fn a_lookup_finds_what_the_list_shows() {
    let (mut live, [acme, bo]) = busy();
    let ms = Time::from_ms;
    for (n, (query, listed)) in [
        (Query::All, &[1, 2, 3][..]),
        (Query::Customer("acme".into()), &[1, 2]),
        (Query::Customer("bo".into()), &[3]),
        (Query::Customer("nobody".into()), &[]),
        (Query::Like(acme.clone(), Time::ZERO), &[1, 2]),
        (Query::Like(bo.clone(), Time::ZERO), &[3]),
        // A pre-existing charge has no time to filter by.
        (Query::Like(acme.clone(), ms(1)), &[2]),
        (Query::Like(acme.clone(), ms(3_000)), &[2]),
        (Query::Like(acme, ms(3_001)), &[]),
        (Query::Like(bo, ms(3_001)), &[3]),
        (Query::Charge(ChargeId::from_index(2)), &[3]),
        (Query::Charge(ChargeId::from_index(3)), &[]),
        (Query::Key("a".into()), &[2]),
        (Query::Key("b".into()), &[]),
        (Query::Newest(Newest::default()), &[3, 2, 1]),
        (Query::Newest(Newest { after: Some(ChargeId::from_index(2)), ..Newest::default() }), &[2, 1]),
        (Query::Newest(Newest { customer: Some("bo".into()), ..Newest::default() }), &[3]),
        (Query::Newest(Newest { object: Some("payment_intent"), ..Newest::default() }), &[]),
    ]
    .into_iter()
    .enumerate()
    {
        let Found { count, first } = found(&mut live, 30_000 + 10_000 * n as u64, &query);
        assert_eq!(first.iter().map(|id| id.number()).collect::<Vec<_>>(), listed, "{query:?}");
        assert_eq!(count, listed.len());
        // The trace shows the result that the client received.
        let told = live.trace().messages().next_back().expect("an answer").payload;
        let Payload::LookupResult { found, more, .. } = told else { panic!("{told:?}") };
        assert_eq!((found, more), (first.first().copied(), listed.len() > 1), "{query:?}");
    }
}

#[test]
fn a_lookup_that_finds_both_charges_updates_the_belief() {
    let scenario = Scenario::new(Strategy::presets()[0].clone(), Fault::presets()[1].clone());
    let agent = AgentId::default();
    let at = Time::from_ms;
    let mut live = LiveSimulator::new(scenario.clone(), FaultSchedule::AsPlanned, 1_000);
    let believes = |live: &LiveSimulator| {
        let world = Snapshot::at(live.trace(), live.trace().end());
        (live.charges().len(), world.belief(), world.gap_of(agent))
    };
    for n in [0, 10_000] {
        let call = live.advance(at(n)).request(agent, None, args_of(&scenario), false).expect("room");
        live.advance(at(n + 5_000)).hang_up(call);
    }
    assert_eq!(believes(&live), (2, Belief::Done, Gap::Wrong), "the first response was lost");
    let mut looked = live;
    looked.look(agent, &Query::All).expect("room");
    looked.advance(at(20_000));
    assert_eq!(believes(&looked), (2, Belief::Several, Gap::None));
    let told = sentence(looked.trace(), looked.trace().events().last().expect("an event"));
    assert_eq!(told, "The agent learns that ch_1 is in the ledger, and that it is not the only one.");
    // The client's retry policy is unknown.
    let details: Vec<_> =
        by_topic(looked.trace(), true).into_iter().map(|(topic, text)| (topic.heading(), text)).collect();
    assert!(
        details.contains(&("Observed", "an external client. This run was not simulated.".to_owned())),
        "{details:?}"
    );
    assert!(details.iter().all(|(heading, _)| *heading != "Strategy"), "{details:?}");
}

#[test]
fn calls_keys_and_lookups_are_counted() {
    let (mut live, _) = busy();
    let lookup = live.advance(Time::from_ms(20_000)).look(AgentId::default(), &Query::Key("b".into())).expect("room");
    assert_eq!((live.calls(), live.calls_keyed(), live.keys()), (3, 2, 1));
    let trace = live.trace();
    assert!(Snapshot::at(trace, trace.end()).attempts().map(|attempt| attempt.number).eq(1..=3));
    assert_eq!((live.charges().len(), live.replays(), live.lookups(), live.waiting()), (2, 1, 1, 1));
    live.advance(Time::from_ms(21_000)).hang_up_lookup(MessageId::from_index(0));
    assert_eq!(live.waiting(), 1, "there is no such lookup");
    live.advance(Time::from_ms(21_000)).hang_up_lookup(lookup);
    assert_eq!(live.waiting(), 0);
    let told = live.trace().events().last().expect("an event").what;
    let EventKind::LookupTimedOut { lookup } = told else { panic!("{told:?}") };
    assert!(matches!(live.trace().message(lookup).payload, Payload::Lookup { number: 1, .. }));
}

#[test]
fn a_run_ends_when_idle_or_at_the_horizon() {
    // The response arrives at 4 s.
    for (horizon, ended, under_way) in [(3, 3, 1), (60, 4, 0)] {
        let scenario = Scenario::new(Strategy::presets()[0].clone(), Fault::presets()[0].clone());
        let mut live = LiveSimulator::new(scenario.clone(), FaultSchedule::AsPlanned, 1_000);
        live.advance(Time::ZERO).request(AgentId::default(), None, args_of(&scenario), false).expect("room");
        live.finish(Time::from_ms(horizon * 1_000));
        let last = live.trace().events().last().expect("the end");
        assert_eq!((last.at.as_ms() / 1_000, last.what), (ended, EventKind::Ended { never_landed: under_way }));
    }
}

#[test]
fn the_capacity_error_lists_the_limits() {
    let said = "the run has ended or is full; limits: 1000000 calls, 20000 messages in flight, 100000 distinct keys, 32 MB of distinct arguments";
    assert_eq!(Full.to_string(), said);
}

#[test]
fn a_lost_response_is_resent_once() {
    let scenario = Scenario::new(Strategy::presets()[0].clone(), Fault::preset("lost-ack").expect("a preset"));
    let mut live = LiveSimulator::new(scenario.clone(), FaultSchedule::AsPlanned, 1_000);
    let secs = |secs: u64| Time::from_ms(secs * 1_000);
    assert_eq!(live.next_wake(), None);
    live.advance(secs(0)).request(AgentId::default(), None, args_of(&scenario), false).expect("room");
    assert_eq!(live.next_wake(), Some(secs(2)), "when it arrives");
    assert!(!live.advance(secs(1)).resend_response(1), "there is none yet");
    assert!(live.advance(secs(10)).resend_response(1) && !live.advance(secs(11)).resend_response(1));
    let answers = std::iter::from_fn(|| live.take_outgoing()).filter(|out| matches!(out, Outgoing::Answer { .. }));
    assert_eq!(answers.count(), 1);
    // A cancellation undoes nothing, and is only sent while the call is open.
    live.advance(secs(12)).cancel(1);
    live.advance(secs(20)).request(AgentId::default(), None, args_of(&scenario), false).expect("room");
    live.advance(secs(21)).cancel(2);
    live.finish(secs(60));
    let mut notices = live.trace().messages().filter(|message| matches!(message.payload, Payload::Notice { .. }));
    let cancelled = notices.next().expect("the second").id;
    assert_eq!((notices.count(), live.charges().len()), (0, 2));
    let said = alternatives(live.trace(), cancelled).expect_err("it is the client's own").to_string();
    assert_eq!(said, "Faults cannot be injected into this message.");
}

#[test]
fn a_trace_copy_catches_up() {
    let (mut live, [acme, _]) = busy();
    let mut copy = live.trace().clone();
    live.arm(Fault::preset("lost-ack").expect("a preset"));
    let mut new = acme.map().clone();
    new.insert("note".to_owned(), "again".into());
    let new = retryscope::model::task::Args::new(new).expect("arguments");
    live.advance(Time::from_ms(30_000)).request(AgentId::default(), Some("b"), new, false).expect("room");
    assert_ne!(copy, *live.trace());
    copy.catch_up(live.trace());
    assert!(copy == *live.trace() && copy.args_known() == live.trace().args_known());
    let mut renamed = copy.clone();
    renamed.observe(Observed { source: Text::new("a record"), ..copy.observed().expect("it was seen").clone() });
    copy.catch_up(&renamed);
    assert_eq!(copy, renamed);
}

/// A scenario has few different arguments; clients from outside bring any number.
#[test]
fn each_of_many_tasks_finds_its_own_charge() {
    let (mut live, _) = busy();
    while live.take_outgoing().is_some() {}
    let args = |n: u64| retryscope::model::task::Args::of("carl", n);
    let agent = AgentId::default();
    let secs = |secs: u64| Time::from_ms(secs * 1_000);
    for n in 1..=40 {
        live.advance(secs(30)).request(agent, None, args(n), false).expect("room");
    }
    for n in 1..=40 {
        let found = found(&mut live, 40_000 + 10_000 * n, &Query::Like(args(n), Time::ZERO));
        // Three charges existed before.
        assert_eq!(found.first, [ChargeId::from_index(2 + u32::try_from(n).expect("few"))]);
    }
}

#[test]
#[ignore = "slow: it sends 20,000 requests and 32 MB"]
fn a_live_run_enforces_its_limits() {
    let scenario = Scenario::new(Strategy::presets()[0].clone(), Fault::presets()[0].clone());
    let agent = AgentId::default();
    let secs = |secs: u64| Time::from_ms(secs * 1_000);
    // All but the last thousand have reached the upstream.
    let mut live = LiveSimulator::new(scenario.clone(), FaultSchedule::AsPlanned, 0).with_upstream();
    for n in 0..20_000 {
        live.advance(secs(n / 1_000 * 3)).request(agent, None, args_of(&scenario), false).expect("room");
    }
    assert_eq!(live.upstream_in_flight(), 19_000);
    assert_eq!(live.advance(secs(57)).request(agent, None, args_of(&scenario), false), Err(Full));
    assert_eq!(live.advance(secs(57)).look(agent, &Query::All), Err(Full));

    let mut live = LiveSimulator::new(scenario, FaultSchedule::AsPlanned, 0);
    let text = "x".repeat(1 << 20);
    let args = |n: u64| serde_json::json!({"n": n, "text": text}).as_object().cloned().expect("an object");
    let args = |n: u64| retryscope::model::task::Args::new(args(n)).expect("arguments");
    let taken = (0..40).take_while(|n| live.advance(secs(*n)).request(agent, None, args(*n), false).is_ok());
    assert_eq!(taken.count(), 32, "a megabyte each");
}

#[test]
fn the_verdict_becomes_unknown_even_past_the_warning_limit() {
    let scenario = Scenario::new(Strategy::presets()[0].clone(), Fault::presets()[0].clone());
    let mut live = LiveSimulator::new(scenario, FaultSchedule::AsPlanned, 0);
    (0..100).for_each(|n| live.warn(&n.to_string()));
    assert!(live.trace().knows_ledger());
    live.warn("1");
    live.mark_unknown();
    assert!(!live.trace().knows_ledger());
}

#[test]
fn requests_are_forwarded_and_responses_returned() {
    let scenario = Scenario::new(Strategy::presets()[0].clone(), Fault::presets()[0].clone());
    let mut live = LiveSimulator::new(scenario.clone(), FaultSchedule::AsPlanned, 1_000).with_upstream();
    let agent = AgentId::default();
    let secs = |secs: u64| Time::from_ms(secs * 1_000);
    let told = |live: &mut LiveSimulator, at| {
        live.advance(secs(at));
        std::iter::from_fn(|| live.take_outgoing()).collect::<Vec<_>>()
    };
    let work = |told: &[Outgoing]| match told {
        [Outgoing::InHand { .. }, Outgoing::Work { request, .. }] => *request,
        other => panic!("{other:?}"),
    };
    // The key, the number of effects, the upstream's response, and the charge in the response (0 for none).
    for (call, (key, made, outcome, charge)) in (1..).zip([
        (Some("a"), 1, UpstreamOutcome::Done, 1),
        (Some("b"), 1, UpstreamOutcome::Done, 2),
        (Some("a"), 0, UpstreamOutcome::Replayed, 1),
        (None, 0, UpstreamOutcome::Unclear, 0),
        (None, 2, UpstreamOutcome::Done, 4),
    ]) {
        let at = 10 * u64::from(call);
        live.advance(secs(at)).request(agent, key, args_of(&scenario), false).expect("room");
        let request = work(&told(&mut live, at + 2));
        live.advance(secs(at + 5));
        for _ in 0..made {
            live.commit_upstream(request, call, false);
        }
        assert!(live.respond_upstream(request, outcome));
        assert!(!live.respond_upstream(request, outcome), "it was done");
        let charge = u32::checked_sub(charge, 1).map(ChargeId::from_index);
        let answer = Response::Success { charge, replayed: made == 0 && charge.is_some() };
        let expected = [Outgoing::Answer { at: secs(at + 7), call, answer }, Outgoing::Over { call }];
        assert_eq!(told(&mut live, at + 9), expected, "{key:?}");
    }
    // Two concurrent calls. The first client disconnects; its call completes when the response arrives.
    live.advance(secs(100)).request(agent, None, args_of(&scenario), false).expect("room");
    let first = work(&told(&mut live, 102));
    live.advance(secs(102)).request(agent, None, args_of(&scenario), false).expect("room");
    work(&told(&mut live, 104));
    live.advance(secs(105)).hang_up(6);
    assert_eq!(told(&mut live, 105), []);
    live.advance(secs(106)).commit_upstream(first, 6, false);
    assert!(live.respond_upstream(first, UpstreamOutcome::Failed));
    assert_eq!(told(&mut live, 107), []);
    assert_eq!(told(&mut live, 108), [Outgoing::Over { call: 6 }]);
    assert_eq!((live.upstream_in_flight(), live.waiting()), (1, 1));
    // After a lost response, the client waits until it disconnects.
    let lossy = Scenario { fault: Fault::preset("lost-ack").expect("a preset"), ..scenario.clone() };
    let mut live = LiveSimulator::new(lossy, FaultSchedule::AsPlanned, 1_000).with_upstream();
    live.advance(secs(0)).request(agent, None, args_of(&scenario), false).expect("room");
    let request = work(&told(&mut live, 2));
    live.advance(secs(3)).commit_upstream(request, 1, false);
    assert!(live.respond_upstream(request, UpstreamOutcome::Done));
    assert_eq!(told(&mut live, 9), [Outgoing::Lost { call: 1 }]);
    live.advance(secs(30)).hang_up(1);
    assert_eq!(told(&mut live, 30), [Outgoing::Over { call: 1 }]);
    // An upstream rejection reaches the client.
    live.advance(secs(40)).request(agent, None, args_of(&scenario), false).expect("room");
    let request = work(&told(&mut live, 42));
    assert!(live.advance(secs(42)).respond_upstream(request, UpstreamOutcome::Refused(Refusal::KeyReused)));
    let answer = Response::Refused(Refusal::KeyReused);
    assert_eq!(told(&mut live, 44), [Outgoing::Answer { at: secs(44), call: 2, answer }, Outgoing::Over { call: 2 }]);
}

#[test]
fn suspended_faults_wait_for_the_restart_under_every_schedule() {
    let scenario = Scenario::from_json(r#"{"strategy": "naive-retry", "fault": "lost-ack"}"#).unwrap();
    for (schedule, suspended_calls, expected) in [
        (FaultSchedule::Every(2), 3, vec![5]),
        (FaultSchedule::Chance(1.0), 3, vec![4, 5]),
        (FaultSchedule::AsPlanned, 3, vec![4]),
        (FaultSchedule::AsPlanned, 0, vec![1]),
    ] {
        let mut live = LiveSimulator::new(scenario.clone(), schedule, 1_000);
        live.suspend_faults();
        for sent in 0..suspended_calls + 2 {
            if sent == suspended_calls {
                live.restart_faults();
            }
            live.request(AgentId::default(), None, args_of(&scenario), false).unwrap();
            live.advance(Time::from_ms((sent + 1) * 60_000));
        }
        let injected: Vec<u32> =
            live.trace().scenario().fault.plan.calls.iter().map(|fault| fault.call.get()).collect();
        assert_eq!(injected, expected, "{schedule:?}");
    }
}

#[test]
fn a_live_run_can_keep_every_event() {
    let scenario = Scenario::from_json(r#"{"strategy": "naive-retry", "fault": "none"}"#).unwrap();
    let mut live = LiveSimulator::new(scenario, FaultSchedule::AsPlanned, usize::MAX);
    live.report(AgentId::default(), Report::Failed);
    assert!(live.trace().events().iter().any(|event| matches!(event.what, EventKind::Reported(_))));
}
