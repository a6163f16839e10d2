//! Plain terms for outcomes, settings and fault plans, shared by the screens around the lesson.

use retryscope_core::judgement::caveat;
use retryscope_core::model::circumstance::Circumstance;
use retryscope_core::model::fault::describe::in_prose;
use retryscope_core::model::kind::words::outcome_words;
use retryscope_core::trace::names;
use retryscope_core::trace::steps::{self, StepKind};

use retryscope_core::model::key::fingerprint;
use retryscope_core::model::strategy::{KeySource, Verify};
use retryscope_core::model::text::width;
use retryscope_core::model::{AgentId, Contract, Effect, Fault, FaultPlan, Strategy};
use retryscope_core::trace::{Key, Message, OutcomeKind, Payload, Trace};

use crate::runs::grid::Grid;

/// What happened to the task, and what the agent reported.
pub(crate) const fn outcome_text(kind: OutcomeKind) -> &'static str {
    outcome_words(kind).short_meaning
}

/// The outcome of a whole run, or the long label of a reason to doubt it, such as `a request still in flight`.
pub(crate) fn outcome_of(trace: &Trace) -> &'static str {
    let Some(caveat) = caveat::of_run(trace) else { return outcome_text(trace.worst()) };
    let [long_label, _short_label] = caveat.long_and_short_label();
    long_label
}

/// The name of a service on screen. Files and options call the default service `keyed`, but the lesson does not teach
/// that word, so it is shown as `standard`.
pub(crate) fn service_name(contract: &Contract) -> String {
    match contract.name.strip_prefix("keyed") {
        Some(suffix @ ("" | "-edited")) => format!("standard{suffix}"),
        _ => contract.name.to_string(),
    }
}

pub(crate) const fn key(key: &KeySource) -> &'static str {
    match key {
        KeySource::None => "no key",
        KeySource::PerAttempt => "new each attempt",
        KeySource::AfterFirst => "only on retries",
        KeySource::PerRun => "new each run",
        KeySource::PerIntent => "key per intent",
        KeySource::Hashed => "hashed key",
        KeySource::Pinned(_) => "pinned key",
    }
}

pub(crate) const fn lookup(verify: Verify) -> &'static str {
    match verify {
        Verify::None => "no lookup",
        Verify::LookAlike => "by arguments",
        Verify::LookAlikeSince => "args, recent",
        Verify::ByKey => "by key",
    }
}

/// Whether a file gave the fault a name. A bare list of faults is called `custom`, which means nothing in a sentence.
pub(crate) fn is_named(fault: &Fault) -> bool {
    !matches!(&*fault.name, "custom" | "unnamed")
}

/// A fault plan as a clause, such as `on call 1, the response is lost`.
pub(crate) fn faults_clause(plan: &FaultPlan) -> String {
    in_prose(plan)
}

/// Each strategy's title and short name, for the run screen's selector. If an earlier strategy has either name, both
/// names of the later strategy get a prefix: `own pinned key`.
pub(crate) fn strategy_names(strategies: &[Strategy]) -> Vec<[String; 2]> {
    let mut pairs: Vec<[String; 2]> = Vec::new();
    for title in strategies.iter().map(names::strategy_title) {
        let pair = [title.clone(), short_strategy_name(&title)];
        let is_taken = pairs.iter().flatten().any(|earlier_name| pair.contains(earlier_name));
        pairs.push(if is_taken { pair.map(|name| format!("own {name}")) } else { pair });
    }
    pairs
}

/// A strategy's title above its column in the summary. If the user's strategy repeats an earlier title, it gets the
/// prefix `own`, as in `own pinned key`.
pub(crate) fn column_title(strategies: &[Strategy], column: usize) -> String {
    let strategy = &strategies[column];
    let title = names::strategy_title(strategy);
    if strategies[..column].iter().any(|earlier| names::strategy_title(earlier) == title) {
        return format!("own {title}");
    }

    // A key decides the column's outcomes, so mention it if the title of a preset does not.
    let has_unmentioned_key = strategy.key != KeySource::None && !title.contains("key");
    let is_preset_with_unmentioned_key = has_unmentioned_key && strategy.is_plain_preset();
    if is_preset_with_unmentioned_key { format!("{title} with key") } else { title }
}

/// The circumstances that all runs of a grid meet, each as a clause: `the agent restarts`.
pub(crate) fn circumstance_clauses(grid: &Grid) -> Vec<String> {
    let settings = grid.current_spec().settings();
    simulated_circumstances(grid).iter().map(|circumstance| circumstance.describe_in(settings)).collect()
}

/// The circumstances of a grid, without any that would add an agent to a run that already has the most agents allowed.
pub(crate) fn simulated_circumstances(grid: &Grid) -> Vec<Circumstance> {
    let unsimulated = grid.current_spec().unsimulated_circumstances();
    grid.circumstances().into_iter().filter(|circumstance| !unsimulated.contains(&circumstance)).collect()
}

/// Whether any call has other arguments than its task. This includes a call that the model wrote, but that the harness
/// did not send.
pub(crate) fn has_changed_call(run: &Trace) -> bool {
    let differs = |agent, args| *run.args(args) != run.task_of(agent).args;
    run.messages().any(|sent| matches!(sent.payload, Payload::Request { args, .. } if differs(sent.agent, args)))
        || steps::all(run).iter().any(|step| matches!(step.kind, StepKind::Called(args) if differs(step.agent, args)))
}

/// `a`, `a and b`, or `a, b and c`.
pub(crate) fn join_with_and(names: &[String]) -> String {
    match names.split_last() {
        Some((last, others)) if !others.is_empty() => format!("{} and {last}", others.join(", ")),
        _ => names.concat(),
    }
}

/// A strategy's title without the words that say least: `naive`, `verify` or `new key`.
pub(crate) fn short_strategy_name(title: &str) -> String {
    let words: Vec<&str> = title.split(' ').collect();
    match words[..] {
        ["own", _, ..] => format!("own {}", short_strategy_name(&words[1..].join(" "))),
        [first, "retry"] | [first, "then", "retry"] => first.to_owned(),
        [first, "key", "per", _] => format!("{first} key"),
        _ => title.to_owned(),
    }
}

/// `the agent`. If there are several, `the agent for invoice-8` or `agent 2`.
pub(crate) fn agent_name(trace: &Trace, agent: AgentId) -> String {
    match distinguishing_operation_id(trace, agent) {
        Some(id) => format!("the agent for {id}"),
        None if trace.agents().len() > 1 => agent.to_string(),
        None => "the agent".to_owned(),
    }
}

/// `request 1`, or `request 1 of invoice-8` or `agent 2's request 1` if there are several agents.
///
/// The name may start a sentence, and get a capital. That would alter the operation ID, so the ID never comes first.
pub(crate) fn message_name(trace: &Trace, message: &Message) -> String {
    let name = trace.message_label(message.id);
    match distinguishing_operation_id(trace, message.agent) {
        Some(id) => format!("{name} of {id}"),
        None if trace.agents().len() > 1 => format!("{}'s {name}", message.agent),
        None => name,
    }
}

/// The operation ID that names an agent, if there are several agents and no two work on the same operation. It is
/// always `None` in a recording of a real client.
pub(crate) fn distinguishing_operation_id(trace: &Trace, agent: AgentId) -> Option<&str> {
    if trace.agents().len() <= 1 || trace.observed().is_some() {
        return None;
    }
    for one in trace.agents() {
        let id = &trace.task_of(one).id;
        if trace.agents().any(|other| other != one && trace.task_of(other).id == *id) {
            return None;
        }
    }
    Some(&trace.task_of(agent).id)
}

/// `1 charge each` or `2 + 1 charges` for several operations, and `2 charges` for one.
pub(crate) fn counts_per_operation(effect: &Effect, counts: &[u32]) -> String {
    match counts {
        [only] => effect.counted(*only),
        [first, others @ ..] if *first > 0 && others.iter().all(|count| count == first) => {
            format!("{} each", effect.counted(*first))
        }
        _ => format!("{} {}", counts.iter().map(u32::to_string).collect::<Vec<_>>().join(" + "), effect.plural),
    }
}

/// Wordings for the effect counts of several operations, longest first. They exist only if one operation has too many
/// effects and another has none.
///
/// A total would hide both errors: two charges for one invoice and none for another are "2 for 2 operations". An
/// effect is called missing only if the counts are final.
pub(crate) fn uneven_counts(effect: &Effect, counts: &[u32], is_final: bool) -> Option<Vec<String>> {
    let extra: u32 = counts.iter().map(|count| count.saturating_sub(1)).sum();
    let missing = counts.iter().filter(|count| **count == 0).count();
    if extra == 0 || missing == 0 {
        return None;
    }

    let mut forms = Vec::new();
    if is_final {
        forms.push(format!("{} too many, {missing} missing", effect.counted(extra)));
        forms.push(format!("{extra} extra, {missing} missing"));
    }
    // `2 / 0 charges`, and then `2/0`
    forms.push(effect.counted_each(counts));
    forms.push(counts.iter().map(u32::to_string).collect::<Vec<_>>().join("/"));
    Some(forms)
}

/// The short name of a key: a hash, because keys that differ often start and end alike.
pub(crate) fn key_name(trace: &Trace, key: Key) -> String {
    /// The length of the hash.
    const DIGITS: usize = 4;
    /// A real client's key up to this width is shown as it is.
    const OWN_NAME_MAX: usize = 8;

    let text = trace.key_text(key);
    let is_from_real_client = trace.observed().is_some() && matches!(key, Key::Given(_));
    if is_from_real_client && (1..=OWN_NAME_MAX).contains(&width(&text)) {
        return text;
    }
    fingerprint(text.as_bytes())[..DIGITS].to_uppercase()
}

/// Such as `second charge`. If the run has several operations, a second effect is intended, so this says `duplicate`.
pub(crate) fn duplicate_name(trace: &Trace, noun: &str) -> String {
    if trace.scenario().tasks().len() > 1 { "duplicate".to_owned() } else { format!("second {noun}") }
}
