//! Completes the count of a task's effects from the service's side of a log.
//!
//! An earlier pass has given a delivery an effect if the log shows a database write, or a successful *downstream call*,
//! such as a shop's call to its payment service. This file mainly judges the remaining deliveries. Here, a *write*
//! always means a database write.
//!
//! Suppose that a delivery has status 201, and no write in the log. What that means depends on the task's [`Source`]:
//!
//! - `Observed`: the log shows the task's writes, so the lack of one is evidence. The delivery may be a *replay*, in
//!   which the service repeats an earlier result and has no effect.
//! - `Inferred`: the log shows no writes at all, so the status is the best evidence. The delivery counts as an effect,
//!   unless the service may have recognised it as a repeat.

use std::collections::HashSet;
use std::sync::Arc;

use retryscope_core::model::number::counted;

use super::LogCoverage;
use crate::evidence::access::Access;
use crate::evidence::{Outcome, Source};
use crate::import::failure;
use crate::import::task::{Call, Delivery, LoggedKey, Task, is_success};

/// What a delivery without a logged effect is taken to have done.
enum AssumedEffect {
    NoEffect,
    Effect,
    Uncertain,
    /// It repeated a request that is safe to repeat, such as a `PUT`. It counts as a replay, without a note.
    IdempotentRepeat,
    /// The service seems to have deduplicated it. It counts as a replay, with a note on this assumption.
    PresumedReplay,
}

/// Completes the effects of a task's deliveries, and sets the task's number of uncertain effects. `coverage` says
/// whether the log may lack deliveries.
pub(super) fn count_from_service(task: &mut Task, source: Source, coverage: LogCoverage) {
    let mut known_effects = review_existing_effects(task);
    let presumed_replays = judge_deliveries_without_effects(task, source, &mut known_effects);

    let possibly_unlogged_calls = task.calls.iter().filter(|call| may_have_arrived_unlogged(call, coverage)).count();
    task.uncertain_effects = possibly_unlogged_calls + task.uncertain_effects_of_deliveries();
    if !known_effects.has_any && task.deliveries().any(|delivery| delivery.is_replay) {
        // A replay implies an earlier effect, which is not in the log.
        task.uncertain_effects = task.uncertain_effects.max(1);
    }
    if presumed_replays > 0 {
        let requests = counted(presumed_replays, "repeated request");
        task.add_note(format!("{requests} succeeded without a write. The service is assumed to have deduplicated."));
    }
}

/// Collects the effects that the earlier pass found. An effect becomes uncertain if it may really be a replay.
fn review_existing_effects(task: &mut Task) -> KnownEffects {
    let mut known_effects = KnownEffects::default();
    for call in &mut task.calls {
        for delivery in call.deliveries.iter_mut().filter(|delivery| !delivery.effect_times.is_empty()) {
            // A downstream call also succeeds if it is only replayed. So if this key has already had an effect, the
            // success does not prove a second effect.
            if delivery.is_inferred_from_downstream_call() && known_effects.has_key(&call.key) {
                delivery.effect_times.clear();
                delivery.uncertain_effects += 1;
            }
            known_effects.add(&call.key);
        }
    }
    known_effects
}

/// Applies an [`AssumedEffect`] to each delivery that has no effect yet. Returns the number of presumed replays.
fn judge_deliveries_without_effects(task: &mut Task, source: Source, known_effects: &mut KnownEffects) -> usize {
    let mut presumed_replays = 0;
    for call in &mut task.calls {
        let delivery_count = call.deliveries.len();
        let client_status = call.status_received_even_if_late();
        for delivery in call.deliveries.iter_mut().filter(|delivery| !delivery.has_certain_or_uncertain_effects()) {
            // If the downstream call was replayed, this delivery is a replay too.
            delivery.is_replay |= delivery.is_replayed_downstream;
            if delivery.is_replay {
                continue;
            }

            // With several deliveries, the log does not say which one sent the status that the client received.
            let status = if delivery_count == 1 { delivery.status.or(client_status) } else { delivery.status };
            let assumed_effect = if status.is_some_and(is_success) {
                judge_success(delivery, &call.key, task.access, source, known_effects)
            } else {
                judge_failure(status, delivery_count, source)
            };
            match assumed_effect {
                AssumedEffect::NoEffect => {}
                AssumedEffect::Effect => {
                    let effect_at = delivery.responded_at.unwrap_or(delivery.arrived_at);
                    delivery.effect_times.push(effect_at);
                    known_effects.add(&call.key);
                }
                AssumedEffect::Uncertain => delivery.uncertain_effects = 1,
                AssumedEffect::IdempotentRepeat => delivery.is_replay = true,
                AssumedEffect::PresumedReplay => {
                    delivery.is_replay = true;
                    presumed_replays += 1;
                }
            }
        }
    }
    presumed_replays
}

/// Judges a delivery that succeeded, but has no logged effect. The first row that applies decides:
///
/// | Case | `Observed` | `Inferred` |
/// |---|---|---|
/// | No other effect is known | `NoEffect` | `Effect` |
/// | The request is idempotent | `PresumedReplay` | `IdempotentRepeat` |
/// | Its key has had an effect, or the service read its database | `PresumedReplay` | `Uncertain` |
/// | It is a message from a queue | `Uncertain` | `Uncertain` |
/// | Otherwise | `Uncertain` | `Effect` |
fn judge_success(
    delivery: &Delivery,
    key: &LoggedKey,
    access: Access,
    source: Source,
    known_effects: &KnownEffects,
) -> AssumedEffect {
    // Without a known effect, there is nothing to replay.
    if !known_effects.has_any {
        return match source {
            // The log would show a write, but has none. The handler may have found nothing to do.
            Source::Observed => AssumedEffect::NoEffect,
            Source::Inferred => AssumedEffect::Effect,
        };
    }

    let is_idempotent = access == Access::Idempotent;
    // A service can recognise a repeat by its key, or by finding the first result in its database.
    let may_be_recognised = known_effects.has_key(key) || delivery.has_database_reads;
    // A queue may redeliver a message on purpose, so the consumer may deduplicate too.
    let is_message = delivery.consumer.is_some();
    match source {
        // The service could have recognised the repeat, and the lack of a write confirms that it did.
        Source::Observed if is_idempotent || may_be_recognised => AssumedEffect::PresumedReplay,
        // Another delivery wrote, and nothing explains why this one did not. The log may lack its write.
        Source::Observed => AssumedEffect::Uncertain,
        Source::Inferred if is_idempotent => AssumedEffect::IdempotentRepeat,
        // The log shows no writes at all, so nothing confirms or rules out a replay.
        Source::Inferred if may_be_recognised || is_message => AssumedEffect::Uncertain,
        Source::Inferred => AssumedEffect::Effect,
    }
}

/// Judges a delivery whose status is unknown or not a success. Its call has `delivery_count` deliveries in all.
fn judge_failure(status: Option<u16>, delivery_count: usize, source: Source) -> AssumedEffect {
    // If the delivery had written, the log would show that.
    if source == Source::Observed {
        return AssumedEffect::NoEffect;
    }
    let may_have_effect = match status {
        // A redirect may lead to the result, or to a login page. If the call has other deliveries, the client is
        // assumed to have followed the redirect, and the other deliveries are judged instead.
        Some(301 | 302) => delivery_count == 1,
        Some(status) => !failure::is_rejection(status),
        None => true,
    };
    if may_have_effect { AssumedEffect::Uncertain } else { AssumedEffect::NoEffect }
}

/// Whether a call has no delivery in the log, but may still have reached the service.
fn may_have_arrived_unlogged(call: &Call, coverage: LogCoverage) -> bool {
    if !call.deliveries.is_empty() || call.is_guard_replay() {
        return false;
    }
    match call.client_view().outcome {
        // The call timed out, for example. If only a part of the log was sampled, its delivery may have been dropped.
        Outcome::Ambiguous => coverage.may_have_sampling_gaps,
        // A response that looks successful suggests that the call arrived.
        outcome => outcome.looks_successful(),
    }
}

/// Whether a task has taken effect, and under which idempotency keys.
///
/// It starts with all logged effects, even those of later deliveries. An effect that is assumed from a status is added
/// when its delivery is judged, so only the deliveries after that one see it.
#[derive(Default)]
struct KnownEffects {
    /// True after any effect, even one whose call has no key.
    has_any: bool,
    keys: HashSet<Arc<str>>,
}

impl KnownEffects {
    fn add(&mut self, key: &LoggedKey) {
        self.has_any = true;
        if let LoggedKey::Known(key) = key {
            self.keys.insert(Arc::clone(key));
        }
    }

    fn has_key(&self, key: &LoggedKey) -> bool {
        key.text().is_some_and(|key| self.keys.contains(key))
    }
}
