//! Counts a task's effects from the writes that the service logged for it, or else from the responses.
//!
//! A *delivery* is one arrival of a call at the service. An effect is *observed* if the log has the write itself,
//! *inferred* if only a response implies it, and *uncertain* if the log merely allows it. A *replay* is a success with
//! which the service repeats an earlier result, and has no effect.
//!
//! For example, `POST /charges` without a key times out, and its retry succeeds:
//!
//! | The log has | Effects |
//! |---|---|
//! | Two deliveries, each with an `INSERT` | 2 observed |
//! | Two deliveries with status 201, and no database spans | 2 inferred |
//! | Only the client's side | 2 uncertain |
//!
//! A delivery has one entry in `effect_times` for each observed or inferred effect. To *doubt* an effect is to move it
//! from there to `uncertain_effects`. The task's `evidence` then decides whether it gets a verdict: `Observed` and
//! `Inferred` give one, and `Partial` (one effect, and maybe more) and `Unobserved` do not.

mod service;

use std::collections::{BTreeMap, HashMap, HashSet};

use self::service::count_from_service;
use super::access::Access;
use super::task::{self, Call, Delivery, EffectVisibility, Task};
use super::write_kind::WriteKind;
use crate::evidence::{self, Fingerprint, Outcome, Source};

/// With how many earlier objects a response is compared. This keeps the time linear.
const COMPARED_OBJECTS_MAX: usize = 32;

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

/// Sets a task's effects and evidence, and returns true. If the task only reads, leaves it alone and returns false.
pub(super) fn count_effects_unless_read(task: &mut Task, coverage: Coverage) -> bool {
    let log_shows_writes =
        coverage.is_complete || task.deliveries().any(|delivery| delivery.source == Some(Source::Observed));
    let source = if log_shows_writes { Source::Observed } else { Source::Inferred };
    if only_reads(task, source) {
        return false;
    }

    if coverage.is_complete {
        task.effect_source = Some(Source::Observed);
        task.uncertain_effects = task.deliveries().map(|delivery| delivery.uncertain_effects).sum();
    } else if task.deliveries().next().is_none() {
        count_from_client(task);
    } else {
        task.effect_source = Some(source);
        let strongest_write = task.deliveries().filter_map(|delivery| delivery.write_kind).max();
        discard_bookkeeping_writes(task, strongest_write);
        doubt_smaller_writes_and_overwrites(task, strongest_write);
        count_from_service(task, source, coverage);
    }
    doubt_effects_of_other_parts(task);

    let may_have_more_effects = task.uncertain_effects > 0;
    task.evidence = match task.effect_source {
        None => EffectVisibility::Unobserved,
        Some(_) if may_have_more_effects && task.effects() == 0 => EffectVisibility::Unobserved,
        Some(_) if may_have_more_effects && task.effects() == 1 => EffectVisibility::Partial,
        // The count is exact, or it is a duplicate whatever the uncertain effects are.
        Some(Source::Observed) => EffectVisibility::Observed,
        Some(Source::Inferred) => EffectVisibility::Inferred,
    };
    true
}

fn only_reads(task: &Task, source: Source) -> bool {
    let looks_like_read = task.access == Access::Read;
    match source {
        // A call that looks like a read still counts if the log shows that it wrote.
        Source::Observed => looks_like_read && !task.deliveries().any(has_certain_or_uncertain_effects),
        Source::Inferred => looks_like_read || is_graphql_query(task),
    }
}

/// GraphQL sends both queries and mutations with `POST`. If the service only read, the request is taken for a query.
fn is_graphql_query(task: &Task) -> bool {
    task.operation.ends_with("graphql")
        && task.deliveries().next().is_some()
        && task.deliveries().all(|delivery| delivery.has_reads && delivery.source.is_none())
}

const fn has_certain_or_uncertain_effects(delivery: &Delivery) -> bool {
    !delivery.effect_times.is_empty() || delivery.uncertain_effects > 0
}

/// Counts from the client's side alone. Responses prove a duplicate only if they name different objects, such as the
/// charges `ch_1` and `ch_2`.
fn count_from_client(task: &mut Task) {
    let responses: Vec<evidence::Response> = task.calls.iter().map(Call::client_view).collect();
    let effect_bounds = evidence::estimate(&responses);
    let successes: Vec<&evidence::Response> =
        responses.iter().filter(|response| response.outcome == Outcome::Success).collect();
    // A success that names the same object as the success before it is a replay.
    let replays = successes.windows(2).filter(|pair| pair[0].same_object(pair[1]) == Some(true)).count();
    task.uncertain_effects = effect_bounds.max as usize - replays;

    // Effects are recorded only if the responses prove a duplicate. Otherwise all of them stay uncertain.
    if effect_bounds.min >= 2 && task.access != Access::Idempotent {
        add_effect_per_object(task, &responses);
    }
}

/// Gives an effect to each call whose response names a new object. A delivery is made up to hold that effect.
fn add_effect_per_object(task: &mut Task, responses: &[evidence::Response]) {
    let mut distinct: Vec<&evidence::Response> = Vec::new();
    for (call, response) in task.calls.iter_mut().zip(responses) {
        let is_new = distinct
            .iter()
            .rev()
            .take(COMPARED_OBJECTS_MAX)
            .all(|earlier| response.same_object(earlier) == Some(false));
        // `same_object` needs an object on both sides, so comparing a response with itself shows whether it has one.
        let names_object = response.same_object(response).is_some();
        if response.outcome == Outcome::Success && names_object && is_new {
            distinct.push(response);
            let at = call.ended_at().unwrap_or(call.sent_at);
            let status = call.status();
            call.deliveries.push(Delivery {
                arrived_at: at,
                responded_at: Some(at),
                status,
                effect_times: vec![at],
                is_inferred_from_response: true,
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

/// Removes effects that are only bookkeeping. A service may write for a replay too, to a log or a table of keys.
///
/// An insert is a stronger sign of an effect than an increment, which is stronger than an overwrite. So if one delivery
/// inserts a row and another only overwrites one, the overwrite is no effect.
fn discard_bookkeeping_writes(task: &mut Task, strongest_write: Option<WriteKind>) {
    for delivery in task.deliveries_mut() {
        // `None`, for a delivery without a database write, is the weakest of all.
        let has_weaker_write = delivery.write_kind < strongest_write;
        if has_weaker_write || replay_mark_overrules_effects(delivery) {
            delivery.effect_times.clear();
            delivery.uncertain_effects = 0;
            delivery.write_count = 0;
        }
    }
}

/// A mark such as `Idempotent-Replayed: true` overrules effects that were guessed from database writes or responses.
/// It does not overrule a span that the user named with `--effect`, or the work of a message consumer.
fn replay_mark_overrules_effects(delivery: &Delivery) -> bool {
    if !delivery.is_replay || delivery.has_user_named_effects || delivery.consumer.is_some() {
        return false;
    }
    delivery.write_kind.is_some() || delivery.source == Some(Source::Inferred)
}

/// Makes an effect uncertain if its delivery wrote less than another, such as one insert instead of three, or if it
/// only repeated an overwrite.
fn doubt_smaller_writes_and_overwrites(task: &mut Task, strongest_write: Option<WriteKind>) {
    let most_writes_for_one_effect = task
        .deliveries()
        .filter(|delivery| delivery.effect_times.len() == 1)
        .map(|delivery| delivery.write_count)
        .max();
    let only_overwrites = strongest_write == Some(WriteKind::Overwrite);
    let is_idempotent = task.access == Access::Idempotent;

    let mut has_earlier_effect = false;
    let mut doubted_effects = 0_usize;
    for delivery in task.deliveries_mut().filter(|delivery| !delivery.effect_times.is_empty()) {
        let wrote_less =
            delivery.write_count > 0 && most_writes_for_one_effect.is_some_and(|most| delivery.write_count < most);
        // Only the first overwrite certainly changes something.
        let repeats_overwrite = only_overwrites && has_earlier_effect;
        let certain_effects = if wrote_less || repeats_overwrite {
            0
        } else if only_overwrites {
            1
        } else {
            delivery.effect_times.len()
        };
        let removed_effects = delivery.effect_times.len() - certain_effects;
        delivery.effect_times.truncate(certain_effects);
        has_earlier_effect |= certain_effects > 0;

        // A repeated `PUT` is meant to overwrite the same row, so that raises no doubt.
        if is_idempotent && only_overwrites {
            delivery.is_replay |= certain_effects == 0;
        } else {
            delivery.uncertain_effects += removed_effects;
            doubted_effects += removed_effects;
        }
    }

    if doubted_effects > 0 {
        task.note(
            "A repeated request wrote less than another, or only overwrote rows, so it may have had no effect. Pass \
             --effect to name the write that counts.",
        );
    }
}

/// A reworded retry starts a new *part* of its task, because it may really be another task. One effect in each part
/// then proves no duplicate. So only the part with the most effects counts, and the other effects become uncertain.
fn doubt_effects_of_other_parts(task: &mut Task) {
    if task.calls.iter().all(|call| call.part == task.calls[0].part) {
        return;
    }

    let mut effects_by_part: BTreeMap<usize, usize> = BTreeMap::new();
    for call in &task.calls {
        *effects_by_part.entry(call.part).or_default() += call.effects();
    }
    // `max_by_key` returns the last of several equal parts, so reversing makes the first one win.
    let counted_part = effects_by_part.iter().rev().max_by_key(|(_, effects)| **effects).map(|(part, _)| *part);
    let other_calls = task.calls.iter_mut().filter(|call| Some(call.part) != counted_part);
    for delivery in other_calls.flat_map(|call| &mut call.deliveries) {
        let doubted_effects = std::mem::take(&mut delivery.effect_times).len();
        delivery.uncertain_effects += doubted_effects;
        task.uncertain_effects += doubted_effects;
    }
}

/// Marks errors as ambiguous if the task's other calls cast doubt on them. Otherwise they count as no effect.
///
/// - An error such as "something went wrong" is suspect if the task sends the same request twice, even with a new value
///   for an ID that the caller makes up.
/// - A refusal such as "template not found" is suspect if the same payload later succeeds.
///
/// Transcripts have their own version of this rule.
pub(super) fn suspect_repeated_errors(calls: &mut [Call]) {
    let request_of = |call: &Call| call.payload_ignoring_caller_ids().map(|payload| payload.stable);
    // Calls without logged arguments share the entry `None`, and so count as the same request.
    let mut times_sent: HashMap<Option<Fingerprint>, usize> = HashMap::new();
    for call in &*calls {
        *times_sent.entry(request_of(call)).or_default() += 1;
    }

    let mut accepted_later = HashSet::new();
    for call in calls.iter_mut().rev() {
        let payload = call.stable_payload();
        let is_repeated = times_sent[&request_of(call)] > 1;
        let Some(end) = &mut call.end else { continue };
        let is_suspect = match end.outcome {
            // After an error such as "something went wrong", the client repeated the call instead of correcting it.
            task::Outcome::Failed => is_repeated,
            // An error such as "template not found" blames the arguments, yet the same arguments later succeeded.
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
