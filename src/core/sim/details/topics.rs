//! The paragraphs of a run's description, each with its topic.
//!
//! Built-in sentences speak of charges, and `substitute_nouns` adapts them to a task with another effect, such as an
//! e-mail.

use super::{key_reuse, sources};
use crate::model::Scenario;
use crate::model::text::{capital, truncated_name};
use crate::trace::{OutcomeKind, Trace, names};

/// What a paragraph is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "most are described by their heading")]
pub enum Topic {
    Scenario,
    About,
    Source,
    Observed,
    WhatIf,
    Fault,
    Outcome,
    Warning,
    Task,
    // Only the screen adds `Tool`, `Timeout`, `Attempts` and `Key`.
    Tool,
    Strategy,
    Timeout,
    Attempts,
    Key,
    Service,
    /// An effect that was in the ledger at the start.
    PriorEffect,
    Network,
    /// More about the previous topic.
    Continued,
}

impl Topic {
    /// The word before the paragraph. It is empty for one that continues another.
    pub const fn heading(self) -> &'static str {
        match self {
            Self::Scenario => "Scenario",
            Self::About => "About",
            Self::Source => "Source",
            Self::Observed => "Observed",
            Self::WhatIf => "What if",
            Self::Fault => "Fault",
            Self::Outcome => "Outcome",
            Self::Warning => "Warning",
            Self::Task => "Task",
            Self::Tool => "Tool",
            Self::Strategy => "Strategy",
            Self::Timeout => "Timeout",
            Self::Attempts => "Attempts",
            Self::Key => "Key",
            Self::Service => "Service",
            Self::PriorEffect => "Before",
            Self::Network => "Network",
            Self::Continued => "",
        }
    }
}

/// Describes a run. `reveals_ending` adds the paragraphs that give away its end: the outcome, the fault, and
/// the warnings about the finished run.
pub fn by_topic(trace: &Trace, reveals_ending: bool) -> Vec<(Topic, String)> {
    let scenario = trace.scenario();
    let mut paragraphs = Vec::new();
    if !scenario.name.is_empty() {
        paragraphs.push((Topic::Scenario, truncated_name(&scenario.name)));
    }
    if let Some(about) = &scenario.about {
        paragraphs.push((Topic::About, about.what.to_string()));
        paragraphs.extend(about.sources.iter().map(|source| (Topic::Source, source.to_string())));
    }

    if reveals_ending {
        paragraphs.push((Topic::Outcome, outcome(trace)));
    }
    let mut warnings = if reveals_ending { trace.all_warnings() } else { trace.warnings() };
    if let Some(observed) = trace.observed() {
        warnings.extend(observed.notes.iter().map(ToString::to_string));
    }
    if let Err(errors) = trace.spec().check() {
        warnings.push(format!("This scenario is invalid: {errors}."));
    }
    paragraphs.extend(warnings.into_iter().map(|warning| (Topic::Warning, warning)));

    paragraphs.extend(agents(trace));
    let circumstances = trace.spec().describe_circumstances();
    if !circumstances.is_empty() {
        paragraphs.push((Topic::WhatIf, capital(&circumstances.join("; ")) + "."));
    }
    if reveals_ending {
        let fault = &scenario.fault;
        paragraphs.push((Topic::Fault, format!("{}: {}.", truncated_name(&fault.name), fault.plan.describe())));
    }

    paragraphs.extend(service(trace));
    if trace.observed().is_none() {
        paragraphs.push((Topic::Network, network(scenario)));
    }
    paragraphs
}

/// The service's contract, and the effects that its ledger starts with.
fn service(trace: &Trace) -> Vec<(Topic, String)> {
    let contract = &trace.scenario().contract;
    let effect = trace.scenario().task.effect();
    let mut paragraphs = Vec::new();
    if trace.knows_contract() {
        let description = effect.substitute_nouns(&contract.describe());
        paragraphs.push((Topic::Service, format!("{}: {description}.", truncated_name(&contract.name))));
        let (source, assumptions) = sources(contract);
        paragraphs.extend(source.into_iter().chain(assumptions).map(|text| (Topic::Continued, text)));
        paragraphs.push((Topic::Continued, effect.substitute_nouns(&key_reuse(contract))));
    } else {
        paragraphs.push((Topic::Service, "Its idempotency contract is unknown.".to_owned()));
    }

    for prior in &contract.ledger {
        let args = effect.argument_texts(&prior.0).join(", ");
        paragraphs.push((Topic::PriorEffect, format!("Already in the ledger at the start: {args}.")));
    }
    paragraphs
}

fn outcome(trace: &Trace) -> String {
    if let Some(outcome) = trace.incomplete_outcome() {
        return capital(&outcome) + ".";
    }
    match trace.kinds().as_slice() {
        [kind] => explain_outcome(trace, *kind),
        kinds => {
            let by_agent =
                kinds.iter().zip(1..).map(|(kind, n)| format!("Agent {n}: {}", explain_outcome(trace, *kind)));
            by_agent.collect::<Vec<_>>().join(" ")
        }
    }
}

/// An outcome's name, followed by its meaning.
fn explain_outcome(trace: &Trace, kind: OutcomeKind) -> String {
    format!("{}. {}", capital(kind.words()), trace.scenario().task.effect().substitute_nouns(kind.meaning()))
}

/// Each agent's task, followed by its strategy. A strategy that is shared with the first agent is not repeated.
fn agents(trace: &Trace) -> Vec<(Topic, String)> {
    let scenario = trace.scenario();
    let mut paragraphs = Vec::new();
    for agent in trace.agents() {
        // `None` for the first agent, which has no entry in `others`.
        let later_agent = agent.index().checked_sub(1).map(|n| &scenario.others[n]);
        let name = capital(&agent.to_string());
        let start = match later_agent {
            Some(later) => format!("{name} starts at {}: ", later.starts_at.human()),
            None => String::new(),
        };

        let task = trace.task_of(agent);
        let (tool, args) = trace.tool_call_of(agent);
        let request_in_words = task.effect().asked(args);
        let id = truncated_name(&task.id);
        let tool = truncated_name(&tool);
        paragraphs.push((Topic::Task, format!("{start}{request_in_words} ({id}, tool {tool}). Goal: exactly once.")));

        let has_own_strategy = later_agent.is_none_or(|later| later.strategy.is_some());
        if let Some(observed) = trace.observed() {
            // A real client's strategy is unknown.
            paragraphs.push((Topic::Observed, format!("{}. This run was not simulated.", observed.source)));
        } else if has_own_strategy {
            let prefix = if later_agent.is_some() { format!("{name}: ") } else { String::new() };
            let title = capital(&truncated_name(&names::strategy_title(trace.strategy_of(agent))));
            let description = task.effect().substitute_nouns(&trace.spec().strategy_of(agent).describe());
            paragraphs.push((Topic::Strategy, format!("{prefix}{title}. {description}")));
        }
    }
    paragraphs
}

fn network(scenario: &Scenario) -> String {
    let latency = scenario.network.latency.human();
    let horizon = scenario.horizon.human();
    let seed = match scenario.seed {
        0 => String::new(),
        seed => format!(" Random seed: {seed}."),
    };
    format!("{latency} each way. The simulation continues for {horizon} after the last report.{seed}")
}
