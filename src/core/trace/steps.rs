//! What happens inside a simulated harness. These *steps* are kept beside the events of a run.
//!
//! For example, a restarted agent with a pinned key has the steps `Restarts`, `Called`, `Waits` and `Sends`: its model
//! repeats the call, and its harness waits for the attempt that is in flight before it sends the saved key again.
//!
//! A run has no steps unless it has a circumstance, a pinned key or a hashed key.

use serde::Serialize;
use strum::IntoStaticStr;

use super::{ChargeId, Key, Response, Trace};
use crate::model::spec::PinOptions;
use crate::model::text::truncated_name;
use crate::model::{AgentId, ArgsId, Text, Time};

/// One step of a harness.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HarnessStep {
    /// When it happened.
    pub at: Time,
    /// The agent whose harness it is.
    pub agent: AgentId,
    /// How many events precede this step. This gives the order of a step and an event at the same instant.
    pub events_before: u32,
    /// What happened.
    pub kind: StepKind,
}

/// The kind of a [`HarnessStep`]. A code such as (S2) is only a cross-reference to the same rule in
/// `assets/once/python/once.py`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum StepKind {
    /// The model writes a tool call with these arguments.
    Called(ArgsId),
    /// The harness saves a new key with the arguments of that call (S2).
    Saves(Key),
    /// The harness sends the saved key and the saved arguments (S5, S8).
    Sends(Key, ArgsId),
    /// The harness waits for an attempt in flight, until this time at most (S6, S7).
    Waits(Time),
    /// The harness refuses the call, because a material argument differs from these saved ones (S3).
    #[strum(serialize = "refuses")]
    BlocksChangedCall(ArgsId),
    /// The record is already completed or failed, so the harness returns that result and sends nothing (S4).
    #[strum(serialize = "answers")]
    ReturnsStoredResult(RecordState),
    /// The harness blocks a repeat that the service may not recognise, as after the key's lifetime (S6).
    #[strum(serialize = "blocks")]
    BlocksRepeat,
    /// The harness stores an attempt's response (`None` if none came), and the record enters this state (F1 to F6).
    Stores(Option<Response>, RecordState),
    /// A lookup has found the effect, which completes the record (R2).
    Confirms,
    /// The process restarts, which ends its tool call. The record survives.
    Restarts,
    /// Later work for the same prompt has failed, so the agent forgets its call and starts over. The record survives.
    RepeatsTurn,
    /// After a report of unknown, a person sees the record, and waits until this time.
    #[strum(serialize = "person-waits")]
    WaitsForPerson(Time),
    /// The person reads the ledger. They choose "completed" if they find an effect, and else "failed" (R1 to R5).
    PersonDecides {
        /// The operation's first effect.
        found: Option<ChargeId>,
        /// Whether the record accepts the decision. For example, it refuses "failed" while an attempt is in flight.
        is_accepted: bool,
    },
    /// The person has chosen "failed", so the agent runs the operation again.
    RunsAgain,
}

/// The state of an operation's record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum RecordState {
    /// The key is saved, and nothing has taken effect.
    Ready,
    /// An attempt has no result yet, or its agent has crashed.
    Sending,
    /// An attempt may have taken effect.
    Unknown,
    /// The operation took effect.
    Completed,
    /// Every attempt was rejected.
    Failed,
}

/// All steps of a run, in time order.
pub fn all(trace: &Trace) -> &[HarnessStep] {
    &trace.steps
}

/// The steps of all agents up to and including an instant.
fn steps_until(trace: &Trace, until: Time) -> &[HarnessStep] {
    &trace.steps[..trace.steps.partition_point(|step| step.at <= until)]
}

/// An agent's steps at one instant.
pub fn at(trace: &Trace, agent: AgentId, instant: Time) -> impl DoubleEndedIterator<Item = &HarnessStep> {
    let first = trace.steps.partition_point(|step| step.at < instant);
    steps_until(trace, instant)[first..].iter().filter(move |step| step.agent == agent)
}

/// The step at this instant with which a harness ended its tool call without sending it, as when it returned a stored
/// result.
pub fn call_ended_unsent(trace: &Trace, agent: AgentId, instant: Time) -> Option<&HarnessStep> {
    at(trace, agent, instant).rfind(|step| {
        matches!(step.kind, StepKind::BlocksChangedCall(_) | StepKind::ReturnsStoredResult(_) | StepKind::BlocksRepeat)
    })
}

/// Whether an agent's restart at this instant is a repeated turn, and not a crash.
pub fn repeats_turn(trace: &Trace, agent: AgentId, instant: Time) -> bool {
    at(trace, agent, instant).any(|step| step.kind == StepKind::RepeatsTurn)
}

/// The latest decision of a person about an agent's operation, up to a time.
pub fn latest_person_decision(trace: &Trace, agent: AgentId, until: Time) -> Option<&HarnessStep> {
    // A screen calls this on every frame, so return `None` without a search if this run has no person.
    let has_person = trace.spec().person_wait_time().is_some();
    if !has_person {
        return None;
    }
    steps_until(trace, until)
        .iter()
        .rfind(|step| step.agent == agent && matches!(step.kind, StepKind::PersonDecides { .. }))
}

/// Whether an agent runs its operation again at this instant, because a person has chosen "failed".
pub fn is_rerun_by_person(trace: &Trace, agent: AgentId, instant: Time) -> bool {
    at(trace, agent, instant).any(|step| step.kind == StepKind::RunsAgain)
}

/// A narration is in the present tense, and an explanation in the past tense.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Tense {
    Present,
    Past,
}

impl Tense {
    const fn choose(self, present: &'static str, past: &'static str) -> &'static str {
        match self {
            Self::Present => present,
            Self::Past => past,
        }
    }
}

impl HarnessStep {
    /// What the harness does, as a clause in the present tense. `None` if an event says it already.
    pub fn present_tense_clause(&self, trace: &Trace) -> Option<String> {
        self.clause_in(Tense::Present, trace)
    }

    /// Like [`HarnessStep::present_tense_clause`], in the past tense.
    pub fn past_tense_clause(&self, trace: &Trace) -> Option<String> {
        self.clause_in(Tense::Past, trace)
    }

    fn clause_in(&self, tense: Tense, trace: &Trace) -> Option<String> {
        let id = truncated_name(&trace.task_of(self.agent).id);
        let pin = trace.spec().key_source_of(self.agent).pin_options();

        let is = tense.choose("is", "was");
        let has = tense.choose("has", "had");
        let saves = tense.choose("saves", "saved");
        let finds = tense.choose("finds", "found");
        let waits = tense.choose("waits", "waited");
        let shows = tense.choose("shows", "showed");
        let sends = tense.choose("sends", "sent");
        let blocks = tense.choose("blocks", "blocked");

        Some(match self.kind {
            StepKind::Saves(_) => format!("the harness {saves} the call under {id}"),
            StepKind::Waits(_) => format!("the harness {finds} an attempt for {id} in flight, and {waits}"),
            StepKind::BlocksChangedCall(_) => {
                let name = self.changed_material_argument(trace).unwrap_or_default();
                format!("\"{name}\" {has} changed since the call was saved under {id}, so the harness {sends} nothing")
            }
            StepKind::ReturnsStoredResult(RecordState::Completed) => {
                format!("the record {shows} that {id} {is} completed, so the harness {sends} nothing")
            }
            StepKind::ReturnsStoredResult(_) => {
                format!("the record {shows} that {id} {has} failed, so the harness {sends} nothing")
            }
            // The harness sends only once if it knows that the service does not support keys.
            StepKind::BlocksRepeat if pin.is_some_and(PinOptions::sends_once) => {
                format!("the harness {finds} that {id} was already tried, and {blocks} the repeat")
            }
            StepKind::BlocksRepeat => {
                let lifetime = pin?.key_lifetime.human();
                format!("the key of {id} {has} outlived its {lifetime}, so the harness {blocks} the repeat")
            }
            StepKind::WaitsForPerson(until) => {
                format!("a person {is} asked, and {waits} {}", until.since(self.at).human())
            }
            StepKind::PersonDecides { found, is_accepted } => {
                let chooses = tense.choose("chooses", "chose");
                let decision = match found {
                    Some(effect) => format!("{} and {chooses} \"completed\"", trace.effect_id(effect)),
                    None => format!("no {} and {chooses} \"failed\"", trace.task_of(self.agent).effect().noun),
                };
                let refusal = if is_accepted {
                    String::new()
                } else {
                    let refuses = tense.choose("refuses", "refused");
                    format!(", but the record {has} changed, and {refuses} that")
                };
                format!("the person {finds} {decision}{refusal}")
            }
            StepKind::RunsAgain
            | StepKind::Called(_)
            | StepKind::Sends(..)
            | StepKind::Stores(..)
            | StepKind::Confirms
            | StepKind::Restarts
            | StepKind::RepeatsTurn => return None,
        })
    }

    /// For a refused call, the material argument that it changes. `amountCents` is shown as `amount`.
    pub fn changed_material_argument(&self, trace: &Trace) -> Option<String> {
        let StepKind::BlocksChangedCall(saved) = self.kind else { return None };
        let called = steps_until(trace, self.at).iter().rev().find_map(|step| match step.kind {
            StepKind::Called(args) if step.agent == self.agent => Some(args),
            _ => None,
        })?;
        let options = trace.spec().key_source_of(self.agent).pin_options()?;
        let name = options.changed_material_argument(trace.args(saved), trace.args(called))?;
        Some(if name == "amountCents" { "amount".to_owned() } else { truncated_name(&Text::new(name)) })
    }
}
