//! Finds the line of generated code that has caused harm in a run, up to the clock.
//!
//! A line that is merely risky is not marked: the same code has no mark in a run that goes well.

use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::model::contract::{KeyRecording, Keys};
use retryscope_core::model::strategy::KeyPolicy;
use retryscope_core::model::{AgentId, Time};
use retryscope_core::trace::world::Charge;
use retryscope_core::trace::{EventKind, Snapshot, Trace};

use super::{harness, service};
use crate::explain::causes::History;

pub(super) struct Flaw<Step> {
    pub(super) step: Step,
    /// The note beside the line, such as `new every time` beside `key = new_key()`.
    pub(super) words: &'static str,
}

/// The first effect that happened twice.
struct Repeat<'a> {
    original: &'a Charge,
    duplicate: &'a Charge,
}

impl<'a> Repeat<'a> {
    fn first_in(world: &'a Snapshot<'_>) -> Option<Self> {
        if !world.is_duplicate() {
            return None;
        }
        let duplicate = world.ledger.iter().find(|charge| charge.nth > 1)?;
        let original = world.ledger.iter().find(|charge| charge.task == duplicate.task)?;
        Some(Self { original, duplicate })
    }

    fn has_one_key(&self) -> bool {
        self.duplicate.key.is_some() && self.duplicate.key == self.original.key
    }
}

/// The line because of which a service that honours keys could not recognise a repeat, or that skipped an operation.
pub(super) fn of_harness(trace: &Trace, world: &Snapshot<'_>) -> Option<Flaw<harness::Step>> {
    if !world.is_duplicate() && harness::has_skipped_an_operation(trace, world) {
        return Some(Flaw { step: harness::Step::Cache, words: "wrong" });
    }

    let repeat = Repeat::first_in(world)?;
    // The code is that of the first agent.
    let strategy = trace.strategy_of(AgentId::default());
    let ran_this_code =
        [repeat.original, repeat.duplicate].iter().all(|charge| trace.strategy_of(charge.agent) == strategy);
    if repeat.has_one_key() || !ran_this_code || !trace.scenario().contract.stores_keys() {
        return None;
    }

    let has_two_keys = repeat.original.key.is_some() && repeat.duplicate.key.is_some();
    let loses_key = || History { trace, world }.has_lost_key_in_crash(repeat.original, repeat.duplicate);
    let words = match strategy.key {
        KeyPolicy::None => return Some(Flaw { step: harness::Step::Call, words: "no key" }),
        KeyPolicy::AfterFirst if !has_two_keys => "none at first",
        _ if !has_two_keys => return None,
        KeyPolicy::PerAttempt => "new every time",
        KeyPolicy::PerRun if loses_key() => "lost in a crash",
        KeyPolicy::PerRun => "new in each run",
        KeyPolicy::PerIntent if trace.spec().key().is_hashed() => "new if reworded",
        KeyPolicy::PerIntent | KeyPolicy::AfterFirst => return None,
    };
    Some(Flaw { step: harness::key_step(trace.spec()), words })
}

/// The line because of which the service repeated an effect under one key, or kept a key without its effect.
pub(super) fn of_service(trace: &Trace, world: &Snapshot<'_>) -> Option<Flaw<service::Step>> {
    use service::Step::{Effect, FindKey, Save, SaveFirst};
    let contract = &trace.scenario().contract;

    let Some(repeat) = Repeat::first_in(world) else {
        // The service saved the key first, and crashed before the effect.
        let is_lost = contract.recorded == KeyRecording::Before && world.report.is_some() && world.charged() == 0;
        if is_lost && trace.service_actions(world.at).iter().any(|action| service_crashed_at(trace, action.at)) {
            return Some(Flaw { step: SaveFirst, words: "its own commit" });
        }
        return None;
    };
    if !repeat.has_one_key() {
        return None;
    }

    if contract.keys == Keys::Ignored {
        return Some(Flaw { step: Effect, words: "ignores the key" });
    }
    // The repeat arrived while the first request was still running, so without a lock both passed the key check.
    let overlapped = repeat.duplicate.at.since(repeat.original.at) < contract.processing;
    if overlapped && !contract.locks_keys() {
        return Some(Flaw { step: FindKey, words: "only checks" });
    }
    if contract.recorded == KeyRecording::After && service_crashed_at(trace, repeat.original.at) {
        return Some(Flaw { step: Save, words: "a second commit" });
    }
    None
}

fn service_crashed_at(trace: &Trace, at: Time) -> bool {
    trace.events_at(at).iter().any(|event| matches!(event.what, EventKind::ServiceCrashed { .. }))
}
