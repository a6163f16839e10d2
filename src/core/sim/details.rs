//! A run's settings, warnings and outcome as labelled paragraphs.

use crate::model::spec::HasSpec as _;
use crate::model::text::{capital, shown};
use crate::model::{Contract, Scenario};
use crate::sim::{KeyReuse, key_reuse_under};
use crate::trace::{OutcomeKind, Response, Trace};

/// A heading and its text. An empty heading continues the previous paragraph.
pub type Paragraph = (&'static str, String);

/// Describes a run. Unless `with_future` is set, omits the fault, the outcome and any warning that would reveal them.
pub fn of(trace: &Trace, with_future: bool) -> Vec<Paragraph> {
    let scenario = trace.scenario();
    let effect = trace.scenario().task.effect();
    let mut all = Vec::new();
    if !scenario.name.is_empty() {
        all.push(("Scenario", shown(&scenario.name)));
    }
    if let Some(about) = &scenario.about {
        all.push(("About", about.what.to_string()));
        all.extend(about.sources.iter().map(|source| ("Source", source.to_string())));
    }
    let mut warnings = if with_future { trace.all_warnings() } else { trace.warnings() };
    if with_future {
        all.push(("Outcome", outcome(trace)));
    }
    warnings.extend(trace.observed().into_iter().flat_map(|observed| &observed.notes).map(ToString::to_string));
    all.extend(warnings.into_iter().map(|warning| ("Warning", warning)));
    all.extend(trace.spec().check().err().map(|errors| ("Warning", format!("This scenario is invalid: {errors}."))));
    all.extend(agents(trace));
    all.extend(circumstances(trace));
    if with_future {
        all.push(("Fault", format!("{}: {}.", shown(&scenario.fault.name), scenario.fault.plan.describe())));
    }
    let contract = &scenario.contract;
    if trace.knows_contract() {
        all.push(("Service", format!("{}: {}.", shown(&contract.name), effect.reword(&contract.describe()))));
        let (source, assumptions) = sources(contract);
        all.extend(source.into_iter().chain(assumptions).map(|text| ("", text)));
        all.push(("", effect.reword(&key_reuse(contract))));
    } else {
        all.push(("Service", "Its idempotency contract is unknown.".to_owned()));
    }
    for prior in &contract.ledger {
        all.push(("Before", format!("Already in the ledger at the start: {}.", effect.shown(&prior.0).join(", "))));
    }
    if trace.observed().is_none() {
        all.push(("Network", network(scenario)));
    }
    all
}

fn outcome(trace: &Trace) -> String {
    if let Some(outcome) = trace.incomplete_outcome() {
        return capital(&outcome) + ".";
    }
    let of_one = |kind: OutcomeKind| {
        format!("{}. {}", capital(kind.words()), trace.scenario().task.effect().reword(kind.meaning()))
    };
    match trace.kinds().as_slice() {
        [kind] => of_one(*kind),
        kinds => {
            let each = kinds.iter().zip(1..).map(|(kind, n)| format!("Agent {n}: {}", of_one(*kind)));
            each.collect::<Vec<_>>().join(" ")
        }
    }
}

fn agents(trace: &Trace) -> Vec<Paragraph> {
    let scenario = trace.scenario();
    let mut all = Vec::new();
    for agent in trace.agents() {
        let task = trace.task_of(agent);
        let other = agent.index().checked_sub(1).map(|n| &scenario.others[n]);
        let who = capital(&agent.to_string());
        let starts = other.map_or_else(String::new, |other| format!("{who} starts at {}: ", other.starts_at.human()));
        let (tool, args) = trace.tool_call_of(agent);
        let asked = task.effect().asked(args);
        let id = shown(&task.id);
        let tool = shown(&tool);
        all.push(("Task", format!("{starts}{asked} ({id}, tool {tool}). Goal: exactly once.")));
        if let Some(observed) = trace.observed() {
            // A real client's strategy is unknown.
            all.push(("Observed", format!("{}. This run was not simulated.", observed.source)));
        } else if let Some(strategy) = other.map_or(Some(&scenario.strategy), |other| other.strategy.as_ref()) {
            let description = task.effect().reword(&trace.spec().describe_strategy(agent));
            let whose = if other.is_some() { format!("{who}: ") } else { String::new() };
            all.push(("Strategy", format!("{whose}{}. {description}", capital(&shown(&strategy.title())))));
        }
    }
    all
}

fn circumstances(trace: &Trace) -> Option<Paragraph> {
    let task = &trace.scenario().task;
    let clauses: Vec<String> = trace.spec().circumstances().iter().map(|one| one.describe(task)).collect();
    (!clauses.is_empty()).then(|| ("What if", capital(&clauses.join("; ")) + "."))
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

/// The contract's source and the assumptions made, each as a sentence if present.
pub fn sources(contract: &Contract) -> (Option<String>, Option<String>) {
    let Some(source) = &contract.source else { return (None, None) };
    let read = format!("Retrieved {} from {}", source.read, source.address);
    let gaps: Vec<&str> = source.unsaid.iter().map(|text| &**text).collect();
    (Some(read), (!gaps.is_empty()).then(|| format!("Not documented: {}.", gaps.join("; "))))
}

/// Describes how the service handles one idempotency key used for two amounts.
pub fn key_reuse(contract: &Contract) -> String {
    let KeyReuse { first, second, .. } = key_reuse_under(contract);
    let again = match (first, second) {
        (Response::Refused(refusal), _) => return format!("A request with an idempotency key: refused, {refusal}."),
        (_, Response::Refused(refusal)) => &format!("refused, {refusal}"),
        (_, Response::Success { replayed: true, .. }) => "the first response is replayed, and nothing is charged",
        (_, Response::Success { replayed: false, .. }) => "charged again",
        (_, Response::Error { .. } | Response::Broken { .. }) => "a server error",
    };
    format!("The same idempotency key reused for another amount: {again}.")
}
