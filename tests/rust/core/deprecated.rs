//! Entry points of earlier releases still compile and give the same results.
#![allow(deprecated, reason = "these are the items under test")]

use std::collections::HashSet;

use retryscope::model::by_name::Preset;
use retryscope::model::cast::{self, Cast, Role};
use retryscope::model::draw::Stream;
use retryscope::model::fault::{Call, CallFault, LookupFate, RequestFate, ResponseFate, ServiceFate};
use retryscope::model::key::{Fingerprint, args_from_str};
use retryscope::model::strategy::{Backoff, OnRefused};
use retryscope::model::{
    Contract, Fault, FaultPlan, Scenario, Span, Strategy, Text, Time, contract, json, number, text,
};
use retryscope::sim::{Prepared, Simulator, key_reuse, remedy, simulate};
use retryscope::trace::snapshot::Gap;
use retryscope::trace::{Fate, Kind, Outcome, Report, Snapshot, Tally, Trace, Verdict, first_parting, parting};
use serde::Deserialize;

fn run(strategy: &str, fault: &str) -> Trace {
    simulate(&Scenario::new(Strategy::preset(strategy).unwrap(), Fault::preset(fault).unwrap())).unwrap()
}

fn at(seconds: u64) -> Time {
    Time::from_ms(seconds * 1_000)
}

#[test]
fn tally_accepts_a_trace_or_its_events() {
    let trace = run("verify-then-retry", "late-commit");
    let outcome = Tally::of(&trace).outcome();
    assert_eq!(outcome, Outcome { charges: 2, report: Some((at(39), Report::Completed)) });
    assert_eq!((outcome.verdict(), outcome.is_quiet()), (Verdict::Duplicate, true));
    assert_eq!(Tally::of(trace.events()), Tally::of(&trace));
}

#[test]
fn preset_lists_match_the_presets() {
    assert!(Strategy::names().starts_with(Strategy::NAMES) && Strategy::NAMES.starts_with(&Strategy::PRESETS));
    assert!(Fault::names().starts_with(Fault::NAMES) && Fault::NAMED.starts_with(&Fault::PRESETS));
    assert!(Contract::names().starts_with(Contract::NAMES));
    assert_eq!(Strategy::named_presets()[6].preset_name(), Some("guard"));
    assert_eq!(Fault::named_presets()[11].preset_name(), Some("outage"));
    assert_eq!(Contract::presets()[1].preset_name(), Some("stripe-v1"));
    assert_eq!(Strategy::presets().map(|strategy| strategy.has_stable_key()), [false, false, false, true]);
}

#[test]
fn values_can_be_built_with_the_old_names() {
    let late = CallFault {
        call: Call::new(1),
        request: RequestFate::Delayed(Span::secs(90)),
        service: ServiceFate::Works,
        response: ResponseFate::Delivered,
    };
    let fault = Fault { name: Text::from("late-commit"), plan: FaultPlan::from(vec![late]) };
    assert_eq!(fault.preset_name(), Some("late-commit"));
    assert_eq!(fault.describe(), "call 1: the request takes 90 s to arrive");
    assert!(matches!(fault.of_call(2).0, RequestFate::Delivered));
    assert_eq!(
        json::from_str(r#"["lose", "error", "fail"]"#),
        Ok((RequestFate::Lost, LookupFate::Error, OnRefused::Fail))
    );
    assert_eq!(json::from_str(r#""1s""#), Ok(Backoff::from(Span::secs(1))));
    assert_eq!(json::from_str("49").map(contract::Cents::get), Ok(49));
    assert_eq!([Stream::CallMishap as u64, Stream::LookupMishap as u64], [7, 8]);
    assert!(HashSet::from([Span::hours(18)]).contains(&Scenario::RETRY_AFTER_MAX));
}

#[test]
fn a_prepared_scenario_runs_under_another_plan() {
    let text =
        r#"{"strategy": "naive-retry", "fault": "none", "others": [{"task": {"id": "b", "tool": "t", "args": {}}}]}"#;
    let scenario = Scenario::from_json(text).unwrap();
    let prepared = Prepared::new(&scenario);
    let lost_ack = Fault::preset("lost-ack").unwrap();
    let tally = Simulator::default().count_under(&prepared, &lost_ack.plan, 0).unwrap();
    let cast: &Cast<'_> = prepared.cast();
    assert_eq!(tally.worst(cast), Kind::QuietDuplicate);
    let second: &Role<'_> = cast.roles().nth(1).unwrap();
    assert_eq!(cast.kind(second.args), cast::Kind { like: 1, print: 1 });
    assert_eq!(cast.role(cast::AgentId::default()).task.index(), 0);
    let arguments = cast::arguments(prepared.scenario());
    assert_eq!(arguments[0].2, "task-42:create_charge:d92921d3b53e");
    assert_eq!(arguments[1].0, second.task);
    assert_eq!(key_reuse().charges, 1);
}

#[test]
fn the_best_remedy_for_naive_retry_is_an_intent_key() {
    let search = remedy::search(run("naive-retry", "late-commit").scenario(), &Fault::presets()).unwrap();
    let best = &search.remedies[0];
    assert_eq!(best.changes[0].to_string(), "key: per-intent");
    assert_eq!((search.fields, best.holds_under, best.outcome.charges), (1, 4, 1));
}

#[test]
fn fingerprints_and_the_json_tree_work() {
    let text = "{\"customer\": \"acme\",\n \"amountCents\": 4900}";
    let args = args_from_str(text).unwrap();
    let fingerprint = Fingerprint::of(&args);
    assert_eq!(fingerprint.short(), "d92921d3b53e");
    assert_eq!((fingerprint.as_bytes()[0], fingerprint.to_string().len()), (0xd9, 64));
    assert!(args_from_str("[]").is_err() && json::parse(r#"{"a": 1, "a": 2}"#).is_err());

    let root = json::parse(text).unwrap();
    assert_eq!(serde_json::Value::deserialize(&root), Ok(args));
    let json::Kind::Object(fields) = &root.kind else { panic!("{root:?}") };
    assert_eq!(fields[1].name, "amountCents");
    assert!(matches!(fields[1].value.kind, json::Kind::Number(json::Number::Whole(4900), "4900")));
    assert_eq!(fields[1].value.refused("less").to_string(), "found 4900, allowed: less (line 2, column 17)");
}

#[test]
fn a_trace_can_be_folded_and_compared() {
    let trace = run("naive-retry", "lost-ack");
    let mut world = Snapshot::before();
    for event in trace.between(None, at(2)) {
        world.apply(&trace, event);
    }
    assert_eq!((world.ledger.len(), world.gap()), (1, Gap::Unseen));
    assert_eq!(world.wire[0].message.delivery, Fate::Lost);
    for event in trace.between(Some(at(2)), trace.end()) {
        world.apply(&trace, event);
    }
    assert_eq!((world.ledger.len(), world.gap(), world.ended), (2, Gap::Wrong, true));
    assert_eq!(Gap::stretches(&trace), [(at(2), at(35), Gap::Unseen), (at(35), at(35), Gap::Wrong)]);

    let pinned = run("pinned-intent-key", "lost-ack");
    let found: parting::Parting = parting(&trace, &pinned).unwrap();
    assert_eq!(found.at, at(33));
    assert_eq!(first_parting([&trace, &trace, &pinned]), Some((2, found)));
}

#[test]
fn renamed_methods_keep_their_old_names() {
    let trace = run("naive-retry", "lost-ack");
    let agent = cast::AgentId::default();
    assert_eq!(trace.amiss(), ["task-42 is duplicate, charges=2, expected exactly-once"]);
    assert_eq!((trace.half_known(), trace.unseen_ledger(), trace.order()), (None, None, None));
    assert!(trace.knows_promise() && trace.hindsight().is_empty());
    assert_eq!([trace.deeds(at(2)).len(), trace.acts(agent, at(30)).len(), trace.books(at(2)).len()], [1, 2, 2]);
    assert_eq!((trace.of_agents()[0].number, trace.of_tasks()[0].charges), (1, 2));
    assert_eq!([trace.whose(), trace.asked_of(agent).0], ["naive retry", "create_charge"]);
    assert_eq!([trace.happening(at(0)).len(), trace.odd_messages().len(), trace.recorded()], [2, 1, 15]);

    let scenario = trace.scenario();
    assert_eq!(scenario.players().collect::<Vec<_>>(), [scenario.player(0)]);
    assert_eq!(scenario.reaching(Span::hours(2)).horizon, Span::hours(2));
    assert_eq!(scenario.written_out()["strategy"]["key"], "none");
    let effect = retryscope::model::Effect::usual(&scenario.task.args);
    assert_eq!(effect.say("a charge") + &effect.in_detail(&scenario.task.args), "a charge: acme, $49.00");
}

#[test]
fn the_earlier_names_of_the_text_helpers_keep_their_results() {
    let trace = run("naive-retry", "lost-ack");
    assert_eq!([trace.charged(), trace.said(), trace.agent_results()[0].said()], ["2", "completed", "completed"]);
    assert_eq!(Tally::of(&trace).said(trace.scenario()), [Some(Report::Completed)]);

    let task = &trace.scenario().task;
    let effect = task.effect();
    assert_eq!(effect.shown(&task.args), ["acme", "$49.00"]);
    assert_eq!(effect.does(&task.args), "charges acme $49.00");
    assert_eq!(effect.reword(&effect.one()), "a charge");

    assert_eq!(json::plain(&"acme".into()), "acme");
    assert_eq!(text::width(&text::shown(&"a".repeat(100))), 60);
    assert!(text::fits("create_*", "create_charge"));
    assert_eq!(number::place(&mut vec![7], |item| *item == 8, || 8), 1);
}
