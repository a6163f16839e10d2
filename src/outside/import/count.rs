//! Counts a task's effects from its own evidence: the writes below its requests, or else the responses.
//!
//! A *delivery* is one arrival of a call at the service. An effect is *observed* if the log has the write itself,
//! *inferred* if only a response implies it, and *uncertain* if the log merely allows it. A *replay* is a success with
//! which the service repeats an earlier result, and has no effect.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use retryscope_core::model::number::counted;

use super::access::Access;
use super::failure;
use super::task::{self, Call, Delivery, Evidence, Key, Task, is_success};
use super::write_kind::WriteKind;
use crate::evidence::{self, Fingerprint, Outcome, Source};

/// With how many earlier objects a response is compared. This keeps the time linear.
const COMPARED_MAX: usize = 32;

/// What is known about the completeness of a task's log.
#[derive(Clone, Copy, Debug)]
pub(super) struct Coverage {
    /// Whether every effect is in the log, as in a run that retryscope exported.
    pub is_complete: bool,
    /// Whether all calls were sampled together, so that a call without a server span did not arrive.
    pub has_one_trace: bool,
}

impl Default for Coverage {
    fn default() -> Self {
        Self { is_complete: false, has_one_trace: true }
    }
}

/// Sets a task's effects and evidence. Returns false if the task only reads.
pub(super) fn count_effects(task: &mut Task, coverage: Coverage) -> bool {
    let is_observed =
        coverage.is_complete || task.deliveries().any(|delivery| delivery.source == Some(Source::Observed));
    // A call that looks like a read still counts if the log shows that it wrote.
    if task.access == Access::Read && !(is_observed && task.deliveries().any(has_effects)) {
        return false;
    }
    // GraphQL sends queries with `POST` too. A request for which the service only read is taken for one.
    let only_reads = !is_observed && task.deliveries().all(|delivery| delivery.has_reads && delivery.source.is_none());
    if only_reads && task.deliveries().next().is_some() && task.operation.ends_with("graphql") {
        return false;
    }

    if coverage.is_complete {
        task.effect_source = Some(Source::Observed);
        task.uncertain_effects = task.deliveries().map(|delivery| delivery.uncertain_effects).sum();
    } else if task.deliveries().next().is_none() {
        count_from_client(task);
    } else {
        task.effect_source = Some(if is_observed { Source::Observed } else { Source::Inferred });
        discount_bookkeeping(task);
        count_from_service(task, is_observed, coverage);
    }
    discount_other_parts(task);

    task.evidence = match (task.effect_source, task.effects(), task.uncertain_effects) {
        (None, ..) | (_, 0, 1..) => Evidence::Unobserved,
        (_, 1, 1..) => Evidence::Partial,
        (Some(Source::Observed), ..) => Evidence::Observed,
        (Some(Source::Inferred), ..) => Evidence::Inferred,
    };
    true
}

/// An error such as "something went wrong" counts as no effect, but becomes ambiguous if the task sends the same call
/// twice. So does a refusal whose call later succeeds. Transcripts have their own version of this rule.
pub(super) fn suspect_repeated_errors(calls: &mut [Call]) {
    let request_of = |call: &Call| call.payload_with_any_ids().map(|payload| payload.stable);
    let mut uses: HashMap<Option<Fingerprint>, usize> = HashMap::new();
    for call in &*calls {
        *uses.entry(request_of(call)).or_default() += 1;
    }

    let mut accepted_later = HashSet::new();
    for call in calls.iter_mut().rev() {
        let payload = call.stable_payload();
        let is_repeated = uses[&request_of(call)] > 1;
        let Some(end) = &mut call.end else { continue };
        let is_suspect = match end.outcome {
            task::Outcome::Failed => is_repeated,
            task::Outcome::Declined => payload.is_some() && accepted_later.contains(&payload),
            _ => false,
        };
        if is_suspect {
            end.outcome = task::Outcome::AmbiguousError;
        } else if end.outcome.is_success() {
            accepted_later.insert(payload);
        }
    }
}

const fn has_effects(delivery: &Delivery) -> bool {
    !delivery.effects.is_empty() || delivery.uncertain_effects > 0
}

/// A client's log has no ledger. Its responses prove effects only if they name different objects.
fn count_from_client(task: &mut Task) {
    let responses: Vec<evidence::Response> = task.calls.iter().map(Call::client_view).collect();
    let range = evidence::estimate(&responses);
    let successes: Vec<&evidence::Response> =
        responses.iter().filter(|response| response.outcome == Outcome::Success).collect();
    let repeats = successes.windows(2).filter(|pair| pair[0].same_object(pair[1]) == Some(true)).count();
    task.uncertain_effects = range.max as usize - repeats;
    // Effects are recorded only if the responses prove a duplicate. Otherwise all of them stay uncertain.
    if range.min < 2 || task.access == Access::Idempotent {
        return;
    }

    let mut distinct: Vec<&evidence::Response> = Vec::new();
    for (call, response) in task.calls.iter_mut().zip(&responses) {
        let is_new =
            distinct.iter().rev().take(COMPARED_MAX).all(|earlier| response.same_object(earlier) == Some(false));
        // Only a response that names an object can be compared, even with itself.
        let names_object = response.same_object(response).is_some();
        if response.outcome == Outcome::Success && names_object && is_new {
            distinct.push(response);
            let at = call.ended_at().unwrap_or(call.sent_at);
            let status = call.status();
            call.deliveries.push(Delivery {
                arrived_at: at,
                responded_at: Some(at),
                status,
                effects: vec![at],
                is_from_response: true,
                ..Delivery::default()
            });
        }
    }

    task.uncertain_effects = task.uncertain_effects.saturating_sub(distinct.len());
    task.effect_source = Some(Source::Inferred);
    task.note(format!(
        "The same request succeeded {} times, with different ids. Each effect is shown at the time of its response.",
        distinct.len()
    ));
}

/// A service may write for a replay too, to a log or a key table. So if one delivery inserts a row and another only
/// overwrites one, the overwrite is no effect. A delivery with fewer writes of the same kind becomes uncertain.
fn discount_bookkeeping(task: &mut Task) {
    let strongest = task.deliveries().filter_map(|delivery| delivery.write_kind).max();
    for delivery in task.deliveries_mut() {
        // A response that is marked as a replay overrules a guessed effect, but not a span that `--effect` names.
        let is_marked_replay = delivery.is_replay && !delivery.has_own_effects && delivery.consumer.is_none();
        let is_guessed = delivery.write_kind.is_some() || delivery.source == Some(Source::Inferred);
        if delivery.write_kind < strongest || (is_marked_replay && is_guessed) {
            delivery.effects.clear();
            delivery.uncertain_effects = 0;
            delivery.writes = 0;
        }
    }

    let most_writes =
        task.deliveries().filter(|delivery| delivery.effects.len() == 1).map(|delivery| delivery.writes).max();
    let is_idempotent = task.access == Access::Idempotent;
    let mut has_effect = false;
    let mut doubtful = 0_usize;
    for delivery in task.deliveries_mut().filter(|delivery| !delivery.effects.is_empty()) {
        let wrote_less = delivery.writes > 0 && most_writes.is_some_and(|most| delivery.writes < most);
        let kept = if wrote_less {
            0
        } else if strongest == Some(WriteKind::Overwrite) {
            // Only the first overwrite certainly changes something.
            usize::from(!has_effect)
        } else {
            delivery.effects.len()
        };
        let dropped = delivery.effects.split_off(kept).len();
        has_effect |= kept > 0;
        // A repeated `PUT` is meant to overwrite the same row, so that raises no doubt.
        if is_idempotent && strongest == Some(WriteKind::Overwrite) {
            delivery.is_replay |= kept == 0;
        } else {
            delivery.uncertain_effects += dropped;
            doubtful += dropped;
        }
    }

    if doubtful > 0 {
        task.note(
            "A repeated request wrote less than another, or only overwrote rows, so it may have had no effect. Pass \
             --effect to name the write that counts.",
        );
    }
}

/// The idempotency keys under which a task has taken effect.
#[derive(Default)]
struct EffectiveKeys {
    keys: HashSet<Arc<str>>,
    has_effect: bool,
}

impl EffectiveKeys {
    fn add(&mut self, key: &Key) {
        self.has_effect = true;
        if let Key::Known(key) = key {
            self.keys.insert(Arc::clone(key));
        }
    }

    fn contains(&self, key: &Key) -> bool {
        key.text().is_some_and(|key| self.keys.contains(key))
    }
}

/// Decides for each delivery without a visible effect whether it had none, had one, or may have had one.
fn count_from_service(task: &mut Task, is_observed: bool, coverage: Coverage) {
    let is_idempotent = task.access == Access::Idempotent;
    let mut effective = EffectiveKeys::default();
    for call in &mut task.calls {
        for delivery in call.deliveries.iter_mut().filter(|delivery| !delivery.effects.is_empty()) {
            // A second effect under one key needs better evidence than a status code.
            if delivery.source == Some(Source::Inferred) && effective.contains(&call.key) {
                delivery.effects.clear();
                delivery.uncertain_effects += 1;
            }
            effective.add(&call.key);
        }
    }

    let mut presumed_replays = 0_usize;
    let mut undelivered = 0;
    for call in &mut task.calls {
        let received = call.late_response.or(call.end).and_then(|end| end.outcome.status());
        let is_only_delivery = call.deliveries.len() == 1;
        for delivery in call.deliveries.iter_mut().filter(|delivery| !has_effects(delivery)) {
            delivery.is_replay |= delivery.is_replayed_downstream;
            if delivery.is_replay {
                continue;
            }

            // With several deliveries, the log does not say which one sent the status that the client received.
            let status = delivery.status.or(if is_only_delivery { received } else { None });
            if !status.is_some_and(is_success) {
                let may_have_effect = match status {
                    // The redirect may lead to the result, or to a login page.
                    Some(301 | 302) => is_only_delivery,
                    Some(status) => !failure::is_rejection(status),
                    None => true,
                };
                delivery.uncertain_effects = usize::from(may_have_effect && !is_observed);
                continue;
            }

            let is_known_repeat = effective.contains(&call.key) || (effective.has_effect && is_idempotent);
            if is_observed {
                // The log shows this task's writes, and this request succeeded without one.
                if effective.has_effect && (is_known_repeat || delivery.has_reads) {
                    delivery.is_replay = true;
                    presumed_replays += 1;
                } else if effective.has_effect {
                    delivery.uncertain_effects = 1;
                }
                continue;
            }

            // The log shows no writes, so a success is an effect unless the service may have deduplicated it. A message
            // may be redelivered on purpose, and a service that only reads may have found the first result.
            let may_deduplicate = effective.has_effect && (delivery.has_reads || delivery.consumer.is_some());
            if is_known_repeat && is_idempotent {
                delivery.is_replay = true;
            } else if is_known_repeat || may_deduplicate {
                delivery.uncertain_effects = 1;
            } else {
                delivery.effects.push(delivery.responded_at.unwrap_or(delivery.arrived_at));
                effective.add(&call.key);
            }
        }

        if call.deliveries.is_empty() {
            let outcome = call.client_view().outcome;
            let may_have_arrived =
                outcome.looks_successful() || (outcome == Outcome::Ambiguous && !coverage.has_one_trace);
            undelivered += usize::from(may_have_arrived);
        }
    }

    task.uncertain_effects = undelivered + task.deliveries().map(|delivery| delivery.uncertain_effects).sum::<usize>();
    if !effective.has_effect && task.deliveries().any(|delivery| delivery.is_replay) {
        // The replayed effect happened out of sight.
        task.uncertain_effects = task.uncertain_effects.max(1);
    }
    if presumed_replays > 0 {
        let requests = counted(presumed_replays, "repeated request");
        task.note(format!("{requests} succeeded without a write. The service is assumed to have deduplicated."));
    }
}

/// A *part* is a group of calls that certainly belong together. Two parts with one effect each may be two tasks and no
/// duplicate, so only the part with the most effects counts. The effects of the others become uncertain.
fn discount_other_parts(task: &mut Task) {
    if task.calls.iter().all(|call| call.part == task.calls[0].part) {
        return;
    }

    let mut effects_by_part: BTreeMap<usize, usize> = BTreeMap::new();
    for call in &task.calls {
        *effects_by_part.entry(call.part).or_default() += call.effects();
    }
    // Among equals, the first.
    let kept = effects_by_part.iter().rev().max_by_key(|(_, effects)| **effects).map(|(part, _)| *part);
    let other_calls = task.calls.iter_mut().filter(|call| Some(call.part) != kept);
    for delivery in other_calls.flat_map(|call| &mut call.deliveries) {
        let discounted = std::mem::take(&mut delivery.effects).len();
        delivery.uncertain_effects += discounted;
        task.uncertain_effects += discounted;
    }
}
