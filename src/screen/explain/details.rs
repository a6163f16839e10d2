//! The text of the Details screen: a run's fault, settings and outcome, each said once.
//!
//! The text is a list of paragraphs. Each has a topic, which the screen shows as its heading, as in
//! `Timeout  The agent waits 30 s for each response.`

use retryscope_core::judgement::caveat;
use retryscope_core::model::strategy::KeySource;
use retryscope_core::model::text::truncated_name;
use retryscope_core::model::{AgentId, Strategy, Time};
use retryscope_core::sim::details::sources;
use retryscope_core::sim::details::topics::{Topic, by_topic};
use retryscope_core::trace::{Key, OutcomeKind, Payload, Trace};

use super::causes::clause_to_sentence;
use super::wording;
use crate::runs::grid::Grid;

/// The most keys that are spelled out.
const KEYS_MAX: usize = 3;
/// How many messages are searched for those keys.
const MESSAGES_SEARCHED: usize = 64;

pub(crate) type Paragraph = (Topic, String);

/// How much of a run's future the text may tell. Each level includes the ones before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Disclosure {
    /// Only the settings, because the audience is still guessing what happens.
    SettingsOnly,
    UpToFault,
    UpToOutcome,
}

/// The task, as a sentence.
pub(crate) fn headline(trace: &Trace) -> String {
    let task = &trace.scenario().task;
    let is_recording = trace.observed().is_some();
    if is_recording {
        return format!("The goal: exactly one {} per task.", task.effect().noun);
    }
    format!("The task: {}, exactly once.", task.effect().asked(&task.args))
}

/// Inserts a first paragraph that lists the circumstances, such as `The agent restarts.`, if there are any.
pub(crate) fn prepend_circumstances(paragraphs: &mut Vec<Paragraph>, grid: &Grid) {
    let circumstances = wording::circumstance_clauses(grid);
    if !circumstances.is_empty() {
        paragraphs.insert(0, (Topic::WhatIf, clause_to_sentence(&wording::join_with_and(&circumstances))));
    }
}

/// The paragraphs about a run, in this order:
///
/// 1. Where the run comes from.
/// 2. Its fault, its outcome and any warnings.
/// 3. The agents' strategies, keys and tasks.
/// 4. The service and the network.
pub(crate) fn paragraphs(trace: &Trace, disclosure: Disclosure) -> Vec<Paragraph> {
    // `printed` is the text that `retryscope run` prints. Each call of `with_topics` copies paragraphs from it.
    let includes_outcome = disclosure == Disclosure::UpToOutcome;
    let printed = by_topic(trace, includes_outcome);
    let scenario = trace.scenario();
    let is_simulated = trace.observed().is_none();

    let mut paragraphs: Vec<Paragraph> =
        with_topics(&printed, &[Topic::About, Topic::Source, Topic::Observed]).collect();
    // A recording has the same `Observed` paragraph for each of its agents.
    paragraphs.dedup();

    // A simulated run states its fault even if nothing fails. A recording states only a fault that it lists.
    let has_fault_to_state = is_simulated || !scenario.fault.plan.is_empty();
    if disclosure >= Disclosure::UpToFault && has_fault_to_state {
        paragraphs.push((Topic::Fault, clause_to_sentence(&wording::faults_clause(&scenario.fault.plan))));
    }
    if disclosure == Disclosure::UpToOutcome {
        paragraphs.push((Topic::Outcome, outcome(trace)));
    }
    paragraphs.extend(with_topics(&printed, &[Topic::Warning]));

    let tasks_and_strategies = with_topics(&printed, &[Topic::Task, Topic::Strategy]);
    if is_simulated {
        paragraphs.extend(strategy(trace));
        paragraphs.extend(keys(trace, disclosure));
        let tool = format!(
            "{}, for the operation {}.",
            truncated_name(&scenario.task.tool),
            truncated_name(&scenario.task.id)
        );
        paragraphs.push((Topic::Tool, tool));
        // `printed` starts with a task and a strategy for the first agent. Skip those two, because that agent has just
        // been described.
        let about_other_agents = tasks_and_strategies.skip(2);
        paragraphs.extend(about_other_agents);
    } else {
        paragraphs.extend(keys(trace, disclosure));
        paragraphs.extend(tasks_and_strategies);
    }

    paragraphs.extend(service(trace));
    paragraphs.extend(with_topics(&printed, &[Topic::PriorEffect]));
    if is_simulated {
        paragraphs.push((Topic::Network, network(trace)));
    }
    paragraphs
}

fn with_topics(paragraphs: &[Paragraph], topics: &[Topic]) -> impl Iterator<Item = Paragraph> {
    paragraphs.iter().filter(|(topic, _)| topics.contains(topic)).cloned()
}

fn outcome(trace: &Trace) -> String {
    if let Some(reason) = trace.incomplete_outcome() {
        return clause_to_sentence(&reason);
    }
    if let Some(caveat) = caveat::about_count(trace) {
        let sentences = caveat.sentences(trace).join(" ");
        let is_false_success = trace.worst() == OutcomeKind::FalseSuccess;
        return if is_false_success { format!("{sentences} This is a false success.") } else { sentences };
    }
    let scenario = trace.scenario();
    let effects_per_operation = trace.tally().charged_each(scenario);
    let ledger = scenario.task.effect().counted_each(&effects_per_operation);
    let outcome_per_agent = trace.kinds();
    match outcome_per_agent.as_slice() {
        [kind] => format!("{ledger}: {}.", wording::outcome_text(*kind)),
        kinds => {
            let each = kinds
                .iter()
                .zip(1..)
                .map(|(kind, number)| format!(" Agent {number}: {}.", wording::outcome_text(*kind)));
            format!("{ledger}.{}", each.collect::<String>())
        }
    }
}

/// The first agent's behaviour, its timeout and its attempts.
fn strategy(trace: &Trace) -> [Paragraph; 3] {
    let scenario = trace.scenario();
    let Strategy { timeout, max_attempts, backoff, .. } = &scenario.strategy;
    let behaviour = trace.spec().strategy_of(AgentId::default()).describe_without_timing();
    let attempts = match max_attempts.get() {
        1 => "Only one.".to_owned(),
        most => format!("At most {most}."),
    };
    [
        (Topic::Strategy, scenario.task.effect().substitute_nouns(&behaviour)),
        (Topic::Timeout, format!("The agent waits {} for each response.", timeout.human())),
        (Topic::Attempts, format!("{attempts} After an unsuccessful one, the backoff is {}.", backoff.human())),
    ]
}

/// The first keys in full, each beside its badge (the short name that the stage shows), and then how a key is made.
fn keys(trace: &Trace, disclosure: Disclosure) -> Option<Paragraph> {
    // While the audience is guessing, show only the first key. They may have been asked which key the retry carries.
    let keys_shown = if disclosure == Disclosure::SettingsOnly { 1 } else { KEYS_MAX };
    let mut sentences = Vec::new();
    for key in first_keys(trace).into_iter().take(keys_shown) {
        let badge = wording::key_name(trace, key);
        let text = trace.key_text(key);
        // A real client's short key is its own badge, and needs no explanation.
        if badge != text {
            sentences.push(format!("{badge} stands for {}.", truncated_name(&text)));
        }
    }
    // A recording shows its keys, but not how the client made them.
    if trace.observed().is_none() {
        sentences.extend(origin_of_key(&trace.scenario().strategy));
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
fn origin_of_key(strategy: &Strategy) -> Option<String> {
    let text = match &strategy.key {
        // These derive no key from the call.
        KeySource::None | KeySource::PerAttempt | KeySource::PerRun | KeySource::AfterFirst => return None,
        // This harness sends once, so the text below, about resending, would mislead.
        KeySource::Pinned(pin) if pin.sends_once() => return None,
        KeySource::Pinned(_) => {
            "The key is made from the operation ID, the tool and a hash of the first arguments. It is pinned: saved \
             with those arguments, and resent with them."
        }
        KeySource::PerIntent if strategy.repeats_intent_key() => {
            "The key is made from the operation ID, the tool and a hash of the first arguments. The harness keeps no \
             record of the operation."
        }
        KeySource::Hashed => {
            "The key is hashed from the tool and the arguments of every call, so other words change it."
        }
        KeySource::PerIntent => {
            "The key is made from the operation ID, the tool and a hash of each call's arguments, so other words \
             change it."
        }
    };
    Some(text.to_owned())
}

fn service(trace: &Trace) -> Vec<Paragraph> {
    if !trace.knows_contract() {
        return vec![(Topic::Service, "How it handles idempotency keys is unknown.".to_owned())];
    }
    let scenario = trace.scenario();
    let rules = clause_to_sentence(&scenario.task.effect().substitute_nouns(&scenario.contract.describe()));
    let (source, assumptions) = sources(&scenario.contract);
    let under_same_heading = source.into_iter().chain(assumptions).map(|text| (Topic::Continued, text));
    std::iter::once((Topic::Service, rules)).chain(under_same_heading).collect()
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
