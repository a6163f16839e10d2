//! The text of the Details screen: a run's fault, settings and outcome, each said once.

use retryscope_core::internal::caveat;
use retryscope_core::internal::details::{Topic, by_topic};
use retryscope_core::internal::spec::{HasSpec as _, KeySource};
use retryscope_core::model::text::{capital, shown};
use retryscope_core::model::{AgentId, Strategy, Time};
use retryscope_core::sim::details::sources;
use retryscope_core::trace::{Key, Payload, Trace};

use super::wording;
use crate::runs::grid::Grid;

/// The most keys that are spelled out, and the number of messages that are searched for them.
const KEYS_MAX: usize = 3;
const MESSAGES_SEARCHED: usize = 64;

pub(crate) type Paragraph = (Topic, String);

/// How much of a run's future the text may tell.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Disclosure {
    /// The audience is still guessing.
    Settings,
    Fault,
    Outcome,
}

/// The task, as a sentence.
pub(crate) fn headline(trace: &Trace) -> String {
    let task = &trace.scenario().task;
    if trace.observed().is_some() {
        return format!("The goal: exactly one {} per task.", task.effect().noun);
    }
    format!("The task: {}, exactly once.", task.effect().asked(&task.args))
}

/// Names the circumstances in force.
pub(crate) fn name_circumstances(paragraphs: &mut Vec<Paragraph>, grid: &Grid) {
    let circumstances = wording::circumstances(grid);
    if !circumstances.is_empty() {
        paragraphs.insert(0, (Topic::WhatIf, sentence(&wording::listed(&circumstances))));
    }
}

pub(crate) fn paragraphs(trace: &Trace, disclosure: Disclosure) -> Vec<Paragraph> {
    // The report of the `run` command has the same facts, and words some of them well enough.
    let report = by_topic(trace, disclosure == Disclosure::Outcome);
    let reported = |topics: &'static [Topic]| report.iter().filter(move |(topic, _)| topics.contains(topic)).cloned();
    let scenario = trace.scenario();
    let is_simulated = trace.observed().is_none();

    let mut all: Vec<Paragraph> = reported(&[Topic::About, Topic::Source, Topic::Observed]).collect();
    all.dedup();
    if disclosure >= Disclosure::Fault && (is_simulated || !scenario.fault.plan.is_empty()) {
        all.push((Topic::Fault, sentence(&wording::faults(&scenario.fault.plan))));
    }
    if disclosure == Disclosure::Outcome {
        all.push((Topic::Outcome, outcome(trace)));
    }
    all.extend(reported(&[Topic::Warning]));
    if is_simulated {
        all.extend(strategy(trace));
        all.extend(keys(trace, disclosure));
        all.push((
            Topic::Tool,
            format!("{}, for the operation {}.", shown(&scenario.task.tool), shown(&scenario.task.id)),
        ));
    } else {
        all.extend(keys(trace, disclosure));
    }
    // In a simulated run, skip two paragraphs: the first agent's task and strategy have been described above.
    all.extend(reported(&[Topic::Task, Topic::Strategy]).skip(if is_simulated { 2 } else { 0 }));
    all.extend(service(trace));
    all.extend(reported(&[Topic::Before]));
    if is_simulated {
        all.push((Topic::Network, network(trace)));
    }
    all
}

fn sentence(clause: &str) -> String {
    capital(clause) + "."
}

fn outcome(trace: &Trace) -> String {
    if let Some(reason) = trace.incomplete_outcome() {
        return sentence(&reason);
    }
    if let Some(caveat) = caveat::of_run(trace) {
        return caveat.sentences(trace).join(" ");
    }
    let scenario = trace.scenario();
    let ledger = scenario.task.effect().counted_each(&trace.tally().charged_each(scenario));
    match trace.kinds().as_slice() {
        [kind] => format!("{ledger}: {}.", wording::outcome(*kind)),
        kinds => {
            let each =
                kinds.iter().zip(1..).map(|(kind, number)| format!(" Agent {number}: {}.", wording::outcome(*kind)));
            format!("{ledger}.{}", each.collect::<String>())
        }
    }
}

/// The first agent's behaviour, and then its numbers.
fn strategy(trace: &Trace) -> [Paragraph; 3] {
    let scenario = trace.scenario();
    let Strategy { timeout, max_attempts, backoff, .. } = &scenario.strategy;
    // The numbers get rows of their own.
    let behaviour = trace.spec().describe_without_timing(AgentId::default());
    let attempts = match max_attempts.get() {
        1 => "Only one.".to_owned(),
        most => format!("At most {most}."),
    };
    [
        (Topic::Strategy, scenario.task.effect().reword(&behaviour)),
        (Topic::Timeout, format!("The agent waits {} for each response.", timeout.human())),
        (Topic::Attempts, format!("{attempts} After an unsuccessful one, the backoff is {}.", backoff.human())),
    ]
}

/// The first keys in full, each beside its badge (the short name that the stage shows), and then how a key is made.
fn keys(trace: &Trace, disclosure: Disclosure) -> Option<Paragraph> {
    // A second key could be the answer to the audience's question.
    let most = if disclosure == Disclosure::Settings { 1 } else { KEYS_MAX };
    let mut sentences = Vec::new();
    for key in first_keys(trace).into_iter().take(most) {
        let badge = wording::key_name(trace, key);
        let text = trace.key_text(key);
        if badge != text {
            sentences.push(format!("{badge} stands for {}.", shown(&text)));
        }
    }
    if trace.observed().is_none() {
        sentences.extend(origin_of_key(trace.spec().key()));
    }

    if sentences.is_empty() { None } else { Some((Topic::Key, sentences.join(" "))) }
}

/// The distinct keys of the first requests, in the order in which they were sent.
fn first_keys(trace: &Trace) -> Vec<Key> {
    let mut keys = Vec::new();
    for message in trace.sent_since(Time::ZERO).take(MESSAGES_SEARCHED) {
        if let Payload::Request { key: Some(key), .. } = message.payload
            && !keys.contains(&key)
        {
            keys.push(key);
        }
    }
    keys
}

/// How a key is derived from the call, and what becomes of it on a retry.
fn origin_of_key(source: &KeySource) -> Option<String> {
    let on_retry = match source {
        KeySource::Hashed => {
            let text = "The key is hashed from the tool and the arguments of every call, so other words change it.";
            return Some(text.to_owned());
        }
        KeySource::Pinned(pin) if pin.sends_once() => return None,
        KeySource::Pinned(_) => "It is pinned: saved with those arguments, and resent with them.",
        KeySource::HashedWithId => "It is hashed again for every call, so other words change it.",
        KeySource::PerIntent => "The harness keeps no record of the operation.",
        KeySource::None | KeySource::PerAttempt | KeySource::PerRun | KeySource::AfterFirst => return None,
    };
    Some(format!("The key is made from the operation ID, the tool and a hash of the first arguments. {on_retry}"))
}

fn service(trace: &Trace) -> Vec<Paragraph> {
    if !trace.knows_contract() {
        return vec![(Topic::Service, "How it handles idempotency keys is unknown.".to_owned())];
    }
    let scenario = trace.scenario();
    let rules = sentence(&scenario.task.effect().reword(&scenario.contract.describe()));
    let (source, assumptions) = sources(&scenario.contract);
    let continued = source.into_iter().chain(assumptions).map(|text| (Topic::Continued, text));
    std::iter::once((Topic::Service, rules)).chain(continued).collect()
}

fn network(trace: &Trace) -> String {
    let scenario = trace.scenario();
    let seed = if scenario.seed == 0 { String::new() } else { format!(" Random seed: {}.", scenario.seed) };
    format!(
        "{} each way. Messages can arrive up to {} after the report.{seed}",
        scenario.network.latency.human(),
        scenario.horizon.human()
    )
}
