//! Counts a task's effects from the best evidence that its log has.
//!
//! Suppose that `POST /charges` times out, and its retry succeeds. If the service logged an `INSERT` for each call, two
//! effects are *observed*. If it logged only a status 201 for each, two effects are *inferred*. If only the client kept
//! a log, both effects are *uncertain*: possible, but not proven. The first call may have been lost, or the retry may
//! have been deduplicated.

mod client;
mod service;
mod writes;

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap, HashSet};

use super::task::{Call, CallOutcome, Delivery, EffectVisibility, LoggedResponse, Task};
use crate::evidence::access::Access;
use crate::evidence::{Fingerprint, Source};

/// What is known about the completeness of a task's log.
#[derive(Clone, Copy, Debug)]
pub(super) struct LogCoverage {
    /// Whether every effect is in the log, as in a run that retryscope exported.
    pub shows_every_effect: bool,
    /// Whether the log may have some of the task's deliveries, but lack others. That can happen if the calls are in
    /// several OpenTelemetry traces, because sampling keeps only some traces, or if they went to several hosts.
    pub may_have_sampling_gaps: bool,
}

impl LogCoverage {
    /// An event log is not sampled, but the program that writes it need not log its effects.
    pub(super) const EVENT_LOG: Self = Self { shows_every_effect: false, may_have_sampling_gaps: false };
    /// An agent's transcript has only the client's side, so it has no deliveries that sampling could drop.
    pub(super) const TRANSCRIPT: Self = Self { shows_every_effect: false, may_have_sampling_gaps: false };
}

/// Counts a task's effects, and returns true. If the task only reads, leaves it alone and returns false.
pub(super) fn count_effects_unless_read_only(task: &mut Task, coverage: LogCoverage) -> bool {
    let shows_writes = coverage.shows_every_effect || task.deliveries().any(Delivery::are_writes_logged);
    // This becomes the task's source below, unless the log has only the client's side.
    let source = if shows_writes { Source::Observed } else { Source::Inferred };
    if only_reads(task, source) {
        return false;
    }

    align_object_ids(task);
    let has_service_side = task.deliveries().next().is_some();
    if coverage.shows_every_effect {
        // The deliveries already hold all the effects, so nothing needs to be inferred.
        task.effect_source = Some(source);
        task.uncertain_effects = task.uncertain_effects_of_deliveries();
    } else if has_service_side {
        task.effect_source = Some(source);
        // A service that only replays a response may still write an audit entry, which is not an effect.
        writes::discount_writes_of_replays(task);
        service::count_from_service(task, source, coverage);
    } else {
        // `effect_source` stays `None`, unless the responses prove a duplicate, as by naming two different charges.
        client::count_from_client(task);
    }
    doubt_effects_of_reworded_retries(task);
    task.effect_visibility = effect_visibility(task);
    true
}

/// Gives two responses in a row the same primary id, if they may describe one object.
fn align_object_ids(task: &mut Task) {
    let mut previous: Option<&LoggedResponse> = None;
    let responses = task.calls.iter_mut().filter_map(|call| call.response.as_deref_mut());
    for response in responses.filter(|response| response.evidence.primary_id().is_some()) {
        if let Some(previous) = previous {
            response.evidence = response.evidence_after(previous);
        }
        previous = Some(response);
    }
}

/// How much the finished count says about the task.
fn effect_visibility(task: &Task) -> EffectVisibility {
    let Some(source) = task.effect_source else { return EffectVisibility::Unknown };
    let has_uncertain_effects = task.uncertain_effects > 0;
    match task.effect_count() {
        // For example, the log has an `INSERT`, but does not show whether it was committed.
        0 if has_uncertain_effects => EffectVisibility::Unknown,
        // For example, the service logged only statuses: one 201 and one 500.
        1 if has_uncertain_effects => EffectVisibility::AtLeastOne,
        // The count is exact, or it already shows a duplicate.
        _ => EffectVisibility::Conclusive(source),
    }
}

fn only_reads(task: &Task, source: Source) -> bool {
    let is_named_like_read = task.access == Access::Read;
    match source {
        // The log shows the writes, and a logged write outweighs the call's name.
        Source::Observed => is_named_like_read && !task.deliveries().any(Delivery::has_certain_or_uncertain_effects),
        // A successful `POST` would be taken for an effect, so GraphQL queries must be ruled out first.
        Source::Inferred => is_named_like_read || is_graphql_query(task),
    }
}

/// GraphQL sends both queries and mutations with `POST`. This is called only if the log shows no write. The request is
/// then taken for a query if each delivery read from the database, and no effect was inferred from a call that it made
/// to another service.
fn is_graphql_query(task: &Task) -> bool {
    task.operation.ends_with("graphql")
        && task.deliveries().next().is_some()
        && task.deliveries().all(|delivery| delivery.has_database_reads && !delivery.is_inferred_from_downstream_call())
}

/// A call and its exact retries share a `certain_part_id`, and a reworded retry starts a new part. Only the part
/// with the most effects is counted.
///
/// If `pay("March invoice")` and `pay("Invoice for March")` each had an effect, the first effect is counted. The second
/// becomes uncertain.
fn doubt_effects_of_reworded_retries(task: &mut Task) {
    if task.calls.iter().all(|call| call.certain_part_id == task.calls[0].certain_part_id) {
        return;
    }

    let mut effects_by_part: BTreeMap<usize, usize> = BTreeMap::new();
    for call in &task.calls {
        *effects_by_part.entry(call.certain_part_id).or_default() += call.effect_count();
    }
    // In a tie, the earliest part is counted.
    let counted_part =
        effects_by_part.into_iter().max_by_key(|&(part, effects)| (effects, Reverse(part))).map(|(part, _)| part);

    let other_calls = task.calls.iter_mut().filter(|call| Some(call.certain_part_id) != counted_part);
    for delivery in other_calls.flat_map(|call| &mut call.deliveries) {
        let doubted_effects = std::mem::take(&mut delivery.effect_times).len();
        delivery.uncertain_effects += doubted_effects;
        // The task's total has already been summed, so it must be kept in step.
        task.uncertain_effects += doubted_effects;
    }
}

/// Changes the outcome of such calls to `AmbiguousError`. Logs of an agent's chat messages have their own version of
/// this rule.
///
/// An ordinary error message counts as no effect, because a client usually corrects its call and goes on. But suppose
/// that `pay` returns "something went wrong", and the client sends the same call again. That error may have come after
/// the payment was made.
pub(super) fn mark_repeated_errors_ambiguous(calls: &mut [Call]) {
    // A client may make up a new ID for each attempt. The request is still the same.
    let payload_without_ids = |call: &Call| call.payload_ignoring_caller_ids().map(|payload| payload.stable);
    // Calls without logged arguments share the entry `None`, and so count as the same request.
    let mut times_sent: HashMap<Option<Fingerprint>, usize> = HashMap::new();
    for call in &*calls {
        *times_sent.entry(payload_without_ids(call)).or_default() += 1;
    }

    // Going backwards, this holds the payloads that succeeded after the current call.
    let mut accepted_later = HashSet::new();
    for call in calls.iter_mut().rev() {
        let payload_with_ids = call.stable_payload_hash();
        let is_repeated = times_sent[&payload_without_ids(call)] > 1;
        let Some(end) = &mut call.end else { continue };
        let is_suspect = match end.outcome {
            // The error is like "something went wrong", and the same request was also sent before or after it.
            CallOutcome::UnexplainedError => is_repeated,
            // An error such as "template not found" blames the arguments, yet the same arguments later succeeded. Here
            // the IDs must be equal too, because a new ID could be what made the call succeed.
            CallOutcome::ApparentRejection => payload_with_ids.is_some() && accepted_later.contains(&payload_with_ids),
            _ => false,
        };
        if is_suspect {
            end.outcome = CallOutcome::AmbiguousError;
        } else if end.outcome.is_success() {
            accepted_later.insert(payload_with_ids);
        }
    }
}
