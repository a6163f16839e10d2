//! Finds the line of pseudocode that is to blame for a duplicate or a lost effect.
//!
//! The screen can show the harness and the service as pseudocode beside a run. Once a line has caused harm, the screen
//! marks it with a short note.
//!
//! A line that is merely risky is not marked: the same code has no mark in a run that goes well. For example,
//! `key = new_key()` gets the note `new every time` only once two keys have led to two charges.

use retryscope_core::model::AgentId;
use retryscope_core::model::contract::Keys;
use retryscope_core::model::strategy::KeySource;
use retryscope_core::trace::world::Charge;
use retryscope_core::trace::{Snapshot, Trace};

use super::harness::{self, HarnessLineId};
use super::service::ServiceLineId;
use crate::explain::causes::{RunHistory, have_same_key};

pub(super) struct Flaw<Id> {
    pub(super) id: Id,
    /// The note beside the line, such as `new every time` beside `key = new_key()`.
    pub(super) note: &'static str,
}

/// The first effect that happened twice.
struct Repeat<'a> {
    original: &'a Charge,
    duplicate: &'a Charge,
}

impl<'a> Repeat<'a> {
    fn first_in(snapshot: &'a Snapshot<'_>) -> Option<Self> {
        if !snapshot.is_duplicate() {
            return None;
        }
        let duplicate = snapshot.ledger.iter().find(|charge| charge.nth > 1)?;
        let original = snapshot.ledger.iter().find(|charge| charge.task == duplicate.task)?;
        Some(Self { original, duplicate })
    }
}

/// The line of the harness that sent a repeat without the first request's key, or that wrongly skipped an operation.
pub(super) fn of_harness(trace: &Trace, snapshot: &Snapshot<'_>) -> Option<Flaw<HarnessLineId>> {
    if !snapshot.is_duplicate() && harness::has_skipped_an_operation(trace, snapshot) {
        // `if args in succeeded` has mistaken a second operation for a retry.
        return Some(Flaw { id: HarnessLineId::Cache, note: "wrong" });
    }

    let Repeat { original, duplicate } = Repeat::first_in(snapshot)?;
    // The code on screen is that of the first agent, so it cannot be blamed for an agent with another strategy.
    let strategy = trace.strategy_of(AgentId::default());
    if trace.strategy_of(original.agent) != strategy || trace.strategy_of(duplicate.agent) != strategy {
        return None;
    }
    // No change to the key would help if both requests had the same key, or if the service stores no keys.
    let is_service_to_blame = have_same_key(original, duplicate) || !trace.scenario().contract.stores_keys();
    if is_service_to_blame {
        return None;
    }

    flaw_in_keys(RunHistory { trace, snapshot }, &strategy.key, original, duplicate)
}

/// The line of the harness that left two effects without a common key.
fn flaw_in_keys(
    history: RunHistory<'_>,
    policy: &KeySource,
    original: &Charge,
    duplicate: &Charge,
) -> Option<Flaw<HarnessLineId>> {
    let note = note_on_keys(history, policy, original, duplicate)?;
    // If no line makes a key, the note goes beside `send(args)`.
    let id = if *policy == KeySource::None { HarnessLineId::Call } else { harness::key_line_id(history.trace.spec()) };
    Some(Flaw { id, note })
}

/// Why two effects had no common key. `None` if the policy is not to blame.
fn note_on_keys(
    history: RunHistory<'_>,
    policy: &KeySource,
    original: &Charge,
    duplicate: &Charge,
) -> Option<&'static str> {
    let lacks_a_key = original.key.is_none() || duplicate.key.is_none();
    match policy {
        KeySource::None => Some("no key"),
        // This policy sends a key only with retries.
        KeySource::AfterFirst if lacks_a_key => Some("none at first"),
        // The pseudocode sends a key with every attempt, so it is not to blame. An SDK may have retried without the
        // key.
        _ if lacks_a_key => None,
        KeySource::PerAttempt => Some("new every time"),
        // A `PerRun` key lasts until the agent starts over. In this name and note, a "run" is one start of the agent.
        KeySource::PerRun if history.has_lost_key_in_crash(original, duplicate) => Some("lost in a crash"),
        KeySource::PerRun => Some("new in each run"),
        _ if history.trace.scenario().strategy.hashes_arguments() => Some("new if reworded"),
        KeySource::PerIntent | KeySource::AfterFirst | KeySource::Hashed | KeySource::Pinned(_) => None,
    }
}

/// The line of the service that repeated an effect under one key, or saved a key without its effect.
///
/// These lines can be blamed. Which of them a service has depends on its contract.
///
/// | Line | Pseudocode | Note |
/// |---|---|---|
/// | `FindKey` | `seen = keys.get(key)` | `only checks`, because it does not lock the key |
/// | `SaveFirst` | `keys.save(key, running)` | `its own commit`, which comes before the effect |
/// | `Effect` | `response = ledger.add(args)` | `ignores the key` |
/// | `Save` | `keys.save(key, response)` | `a second commit`, which comes after the effect |
pub(super) fn of_service(trace: &Trace, snapshot: &Snapshot<'_>) -> Option<Flaw<ServiceLineId>> {
    use ServiceLineId::{Effect, FindKey, Save, SaveFirst};
    let contract = &trace.scenario().contract;

    let Some(Repeat { original, duplicate }) = Repeat::first_in(snapshot) else {
        // There is no duplicate. But a service that saves the key first may have stopped before it made the effect.
        return has_key_without_effect(trace, snapshot).then_some(Flaw { id: SaveFirst, note: "its own commit" });
    };
    // Without a common key, the service had no way to recognise the repeat.
    if !have_same_key(original, duplicate) {
        return None;
    }

    if contract.keys == Keys::Ignored {
        return Some(Flaw { id: Effect, note: "ignores the key" });
    }
    // The repeat arrived while the first request was still running, so without a lock both passed the key check.
    let overlapped = duplicate.at.since(original.at) < contract.processing;
    if overlapped && !contract.locks_keys() {
        return Some(Flaw { id: FindKey, note: "only checks" });
    }
    // The service crashed or failed between the effect and saving its key, so the repeat looked new.
    if trace.interruption_after(original).is_some() {
        return Some(Flaw { id: Save, note: "a second commit" });
    }
    None
}

/// Whether the service has saved a key without its effect, and the agent has finished without an effect.
fn has_key_without_effect(trace: &Trace, snapshot: &Snapshot<'_>) -> bool {
    let has_finished_without_effect = snapshot.report.is_some() && snapshot.charged() == 0;
    let mut events = trace.service_actions(snapshot.at).iter().filter_map(|action| action.event(trace));
    has_finished_without_effect && events.any(|event| trace.split_by(event).is_some())
}
