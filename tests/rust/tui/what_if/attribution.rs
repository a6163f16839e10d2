//! Why and What if attribute each request to whoever caused it.

use proptest::prelude::*;
use retryscope::model::spec::RunSpec;
use retryscope::trace::steps::{self, StepKind};
use retryscope::trace::{EventKind, Message, Payload, Trace};
use retryscope_screen::screens::why::state::Why;
use serde_json::json;

use super::questions::answer;
use crate::support::effort;
use crate::support::generators::{any_spec, times_or};
use crate::tui::paint::{open_spec, press};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Source {
    Task,
    Agent,
    Sdk,
    Network,
    Restart,
    Person,
}

/// Phrases that blame a source for a request. The flag says that no other sentence has the phrase.
const PHRASES: [(Source, &str, bool); 14] = [
    (Source::Agent, "agent retried", true),
    (Source::Agent, "and retried", true),
    (Source::Agent, "keeps retrying", true),
    (Source::Agent, "and resent", false),
    (Source::Agent, "agent repeated request", true),
    (Source::Sdk, "SDK", false),
    (Source::Sdk, "SDK retried", true),
    (Source::Network, "deliver", true),
    (Source::Restart, "restarted agent", true),
    (Source::Restart, "agent restarted", true),
    (Source::Restart, "started over", true),
    (Source::Restart, "repeated its turn", true),
    (Source::Restart, "ran the operation again", true),
    (Source::Person, "person looked before", true),
];

/// Reads backwards from a request to the previous one of its agent.
fn source(run: &Trace, request: &Message) -> Source {
    let is_sent = |message: Message| matches!(message.payload, Payload::Request { copy_of: None, .. });
    if !is_sent(*request) {
        return Source::Network;
    }
    let events = run.events();
    let end = events.iter().position(|event| event.what == EventKind::Sent(*request)).expect("it was sent");
    let Some(start) = events[..end].iter().rposition(|event| {
        event.agent == request.agent && matches!(event.what, EventKind::Sent(sent) if is_sent(sent))
    }) else {
        return Source::Task;
    };

    let mut steps = steps::all(run).iter().filter(|step| (start + 1..=end).contains(&(step.events_before as usize)));
    let between = || events[start..end].iter().filter(|event| event.agent == request.agent).map(|event| event.what);
    if steps.any(|step| step.agent == request.agent && step.kind == StepKind::RunsAgain) {
        Source::Person
    } else if between().any(|event| matches!(event, EventKind::HarnessResumed { progress_kept: false, .. })) {
        Source::Restart
    } else if between().any(|event| matches!(event, EventKind::AttemptStarted { .. })) {
        Source::Agent
    } else {
        Source::Sdk
    }
}

fn assert_blames_nobody_else(run: &Trace, text: &str) {
    let requests = run.messages().filter(|message| matches!(message.payload, Payload::Request { .. }));
    let sources: Vec<Source> = requests.map(|request| source(run, request)).collect();
    for (blamed, phrase, is_unique) in PHRASES {
        assert!(!(is_unique && text.contains(phrase)) || sources.contains(&blamed), "{phrase}: {sources:?}\n{text}");
    }
}

fn causes(run: &Trace) -> String {
    Why::new(run, run.end()).links.into_iter().map(|link| link.sentence).collect::<Vec<_>>().join(" ")
}

/// Returns the source of the later request, if one agent has two effects.
fn check_why(run: &Trace) -> Option<Source> {
    let text = causes(run);
    assert_blames_nobody_else(run, &text);

    let effective: Vec<_> = run.ledger().iter().filter_map(|effect| effect.request).collect();
    let ([one, other], 1) = (&effective[..], run.agents().len()) else { return None };
    let as_sent = |id| match run.message(id).payload {
        Payload::Request { copy_of: Some(original), .. } => original,
        _ => id,
    };
    let [one, other] = [*one, *other].map(as_sent);
    let expected = if one == other { Source::Network } else { source(run, run.message(one.max(other))) };
    let is_named = PHRASES.iter().any(|(blamed, phrase, _)| *blamed == expected && text.contains(phrase));
    assert!(is_named, "{expected:?}\n{text}");
    Some(expected)
}

fn check_every_question(spec: &RunSpec) {
    let mut app = open_spec(spec);
    press(&mut app, "x");
    for _ in 0..12 {
        if let [_, changed] = app.visible_runs()[..] {
            assert_blames_nobody_else(changed, &answer(&app, (120, 18)));
            check_why(changed);
        }
        press(&mut app, "↓");
    }
}

proptest! {
    #![proptest_config(times_or(400, 2))]

    #[test]
    fn in_generated_runs(spec in any_spec()) {
        check_every_question(&spec);
    }
}

#[test]
fn each_source_is_named_even_after_a_request_that_had_no_effect() {
    let late_then_lost = json!([{ "call": 1, "request": { "delay": "5m" } }, { "call": 2, "request": "lose" }]);
    let person = |lifetime, fault| {
        let strategy = json!({ "key": "pinned", "keyLifetime": lifetime, "maxAttempts": 2 });
        json!({ "strategy": strategy, "fault": fault, "whatIf": ["person-decides"] })
    };
    for (file, expected) in [
        (json!({ "strategy": "naive-retry", "fault": late_then_lost }), Source::Agent),
        (json!({ "strategy": "sdk-retries", "fault": "lost-ack" }), Source::Sdk),
        (json!({ "strategy": "naive-retry", "fault": "redelivery" }), Source::Network),
        (json!({ "strategy": "naive-retry", "fault": "none", "whatIf": ["agent-restarts"] }), Source::Restart),
        (person("0s", json!("late-commit")), Source::Person),
        (person("1h", late_then_lost), Source::Person),
    ] {
        let spec = RunSpec::from_json(&file.to_string()).expect("a scenario");
        assert_eq!(check_why(&spec.simulate().expect("a short run")), Some(expected), "{file}");
        if effort::is_thorough() {
            check_every_question(&spec);
        }
    }
}

#[test]
fn only_a_pinned_key_credits_its_record() {
    for key in ["pinned", "hashed"] {
        let file = json!({ "strategy": { "key": key }, "fault": "lost-ack" });
        let run = RunSpec::from_json(&file.to_string()).expect("a scenario").simulate().expect("a short run");
        assert_eq!(causes(&run).contains("from its record"), key == "pinned", "{}", causes(&run));
    }
}
