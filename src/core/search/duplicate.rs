//! Where each duplicate of a run came from, read from its ledger.
//!
//! For example, two workers each retry once, and all four requests take effect. The second worker's first effect has
//! the origin [`DuplicateOrigin::Workers`], and each worker's second effect has the origin [`DuplicateOrigin::Retry`].

use std::collections::{BTreeMap, BTreeSet};

use crate::model::strategy::KeySource;
use crate::model::{AgentId, SimDuration, Time};
use crate::trace::steps::{self, StepKind};
use crate::trace::{EventKind, Message, Payload, Trace};

/// An effect of an operation that already had one.
#[derive(Clone, Copy, Debug)]
pub(super) struct Duplicate {
    pub(super) origin: DuplicateOrigin,
    /// Whether the service stores keys, and had already applied this one.
    pub(super) key_was_already_applied: bool,
}

/// The reason why the service got an operation again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DuplicateOrigin {
    /// The network copied a request.
    NetworkCopy,
    /// A queue delivered a request again, after waiting this long for a response.
    ExpiredLease(SimDuration),
    /// These two agents ran the same operation.
    Workers(AgentId, AgentId),
    /// The agent lost its state in a restart, or the model's whole turn ran again.
    Restart,
    /// A person had the agent run the operation again.
    Person,
    /// This agent or its SDK tried again.
    Retry(AgentId),
}

/// A moment at which an agent started its operation again.
struct NewStart {
    agent: AgentId,
    at: Time,
    origin: DuplicateOrigin,
}

/// The duplicates of a simulated run, in the order of the ledger. The first row that applies gives the origin:
///
/// | An earlier effect came from | Origin |
/// |---|---|
/// | The same call | `ExpiredLease` if a queue delivered the call, otherwise `NetworkCopy` |
/// | The same agent | `Person` or `Restart` if it started again between the two requests, otherwise `Retry` |
/// | Another agent | `Workers` |
pub(super) fn all_in(run: &Trace) -> Vec<Duplicate> {
    let stores_keys = run.spec().settings().contract.stores_keys();
    let new_starts = new_starts(run);

    let mut applied_calls = BTreeSet::new();
    let mut applied_keys = BTreeSet::new();
    let mut first_agent_of_task = BTreeMap::new();
    let mut last_request_of_agent = BTreeMap::new();
    let mut duplicates = Vec::new();
    for effect in run.ledger() {
        // Skip an effect that was in the ledger before the run.
        let (Some(task), Some(request_id)) = (effect.task, effect.request) else { continue };
        let Payload::Request { call, copy_of, .. } = run.message(request_id).payload else { continue };
        // A request and its copies share one `call` number. For a copy, use the original request that the agent sent.
        let request = run.message(copy_of.unwrap_or(request_id));

        let call_was_already_applied = !applied_calls.insert(call);
        let is_repeated_key = match effect.key {
            Some(key) => !applied_keys.insert((task.index(), run.key_text(key))),
            None => false,
        };
        let first_agent = *first_agent_of_task.entry(task.index()).or_insert(effect.agent);
        let previous_request = last_request_of_agent.insert(effect.agent, request);
        let is_duplicate = effect.nth > 1;
        if !is_duplicate {
            continue;
        }

        let origin = if call_was_already_applied {
            // One call has two effects, so it was delivered twice.
            run.lease_of(request).map_or(DuplicateOrigin::NetworkCopy, DuplicateOrigin::ExpiredLease)
        } else if let Some(previous_request) = previous_request {
            origin_between(previous_request, request, &new_starts)
        } else {
            // This is the agent's first effect, so it repeats the work of another agent.
            DuplicateOrigin::Workers(first_agent, effect.agent)
        };
        duplicates.push(Duplicate { origin, key_was_already_applied: stores_keys && is_repeated_key });
    }
    duplicates
}

/// Why one agent sent both requests: it started again between them, or else it retried.
fn origin_between(one: &Message, other: &Message, new_starts: &[NewStart]) -> DuplicateOrigin {
    // A late request can take effect after its own retry, so either may have been sent first.
    let earlier = one.sent_at.min(other.sent_at);
    let later = one.sent_at.max(other.sent_at);
    let between = new_starts.iter().find(|start| start.agent == one.agent && earlier < start.at && start.at <= later);
    between.map_or(DuplicateOrigin::Retry(one.agent), |start| start.origin)
}

/// Each time that a person had the operation run again, or an agent resumed without its key or its
/// [progress](crate::model#terms).
fn new_starts(run: &Trace) -> Vec<NewStart> {
    let decisions = steps::all(run).iter().filter(|step| step.kind == StepKind::RunsAgain);
    let mut starts: Vec<NewStart> =
        decisions.map(|step| NewStart { agent: step.agent, at: step.at, origin: DuplicateOrigin::Person }).collect();

    for event in run.events() {
        let EventKind::HarnessResumed { key_kept, progress_kept } = event.what else { continue };
        // Only a `PerRun` key, which is random and held in memory, is replaced if it is lost.
        let has_new_key = !key_kept && *run.spec().key_source_of(event.agent) == KeySource::PerRun;
        if has_new_key || !progress_kept {
            starts.push(NewStart { agent: event.agent, at: event.at, origin: DuplicateOrigin::Restart });
        }
    }
    starts
}
