//! Counts a task's effects from the database writes that the service logged for it, or else from the responses.
//!
//! Suppose that `POST /charges` without a key times out, and its retry succeeds:
//!
//! | The log has | Counted effects | Uncertain effects | [`EffectVisibility`] |
//! |---|---|---|---|
//! | Two deliveries, each with an `INSERT` | 2 | 0 | `Observed` |
//! | Two deliveries with status 201, and no database writes | 2 | 0 | `Inferred` |
//! | One delivery with status 201, and one with 500, and no database writes | 1 | 1 | `Partial` |
//! | Only the client's side | 0 | 2 | `Unobserved` |
//!
//! An *uncertain* effect is possible, but not proven. In the last row, the success implies an effect, but the log does
//! not show which call made it: the first may have been lost, or the retry may have been deduplicated.
//!
//! A task's `effect_source` says what its effects were counted from. It is `Observed` for database writes (row 1),
//! `Inferred` for responses (rows 2 and 3), and `None` if nothing could be counted (row 4).

mod client;
mod repeated_errors;
mod service;
mod writes;

use std::cmp::Reverse;
use std::collections::BTreeMap;

pub(super) use self::repeated_errors::mark_repeated_errors_ambiguous;
use super::access::Access;
use super::task::{Delivery, EffectVisibility, Task};
use crate::evidence::Source;

/// What is known about the completeness of a task's log.
#[derive(Clone, Copy, Debug)]
pub(super) struct LogCoverage {
    /// Whether every effect is in the log, as in a run that retryscope exported.
    pub shows_every_effect: bool,
    /// Whether the log may have some of the task's deliveries, but lack others. That can happen if the calls are in
    /// several OpenTelemetry traces, because sampling keeps only some traces.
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
    let shows_database_writes = coverage.shows_every_effect || task.deliveries().any(Delivery::are_writes_logged);
    let only_reads = if shows_database_writes {
        // A call that is named like a read still counts if the log shows that it wrote.
        task.access == Access::Read && !task.deliveries().any(has_certain_or_uncertain_effects)
    } else {
        task.access == Access::Read || is_graphql_query(task)
    };
    if only_reads {
        return false;
    }

    let has_only_client_side = task.deliveries().next().is_none();
    if coverage.shows_every_effect {
        // The deliveries already hold all the effects, so nothing needs to be inferred.
        task.effect_source = Some(Source::Observed);
        task.uncertain_effects = task.uncertain_effects_of_deliveries();
    } else if has_only_client_side {
        // This sets `effect_source` only if the responses prove a duplicate, as by naming two different charges.
        client::count_from_client(task);
    } else {
        let source = if shows_database_writes { Source::Observed } else { Source::Inferred };
        task.effect_source = Some(source);
        // A service that only replays a response may still write an audit entry, which is not an effect.
        writes::discount_writes_of_replays(task);
        service::count_from_service(task, source, coverage);
    }
    doubt_effects_of_reworded_retries(task);
    task.effect_visibility = effect_visibility(task);
    true
}

/// Says how much the log shows of the task's effects, as in the last column of the table above.
fn effect_visibility(task: &Task) -> EffectVisibility {
    let Some(source) = task.effect_source else { return EffectVisibility::Unobserved };

    // Two counted effects are a duplicate, however many more there were.
    let could_verdict_change = task.uncertain_effects > 0 && task.effect_count() < 2;
    if could_verdict_change {
        return if task.effect_count() == 0 { EffectVisibility::Unobserved } else { EffectVisibility::Partial };
    }
    match source {
        Source::Observed => EffectVisibility::Observed,
        Source::Inferred => EffectVisibility::Inferred,
    }
}

/// GraphQL sends both queries and mutations with `POST`. The request is taken for a query if each delivery read from
/// the database, and has no evidence of an effect.
fn is_graphql_query(task: &Task) -> bool {
    task.operation.ends_with("graphql")
        && task.deliveries().next().is_some()
        && task.deliveries().all(|delivery| delivery.has_database_reads && !delivery.has_effect_evidence())
}

const fn has_certain_or_uncertain_effects(delivery: &Delivery) -> bool {
    !delivery.effect_times.is_empty() || delivery.uncertain_effects > 0
}

/// Keeps a reworded retry from proving a duplicate, because it may really be another task. If `pay("March invoice")`
/// and `pay("Invoice for March")` each had an effect, the first effect is counted, and the second becomes uncertain.
///
/// A call and its exact retries share a `certain_part` number, and a reworded retry starts a new part. Only the part
/// with the most effects is counted.
fn doubt_effects_of_reworded_retries(task: &mut Task) {
    if task.calls.iter().all(|call| call.certain_part == task.calls[0].certain_part) {
        return;
    }

    let mut effects_by_part: BTreeMap<usize, usize> = BTreeMap::new();
    for call in &task.calls {
        *effects_by_part.entry(call.certain_part).or_default() += call.effect_count();
    }
    // In a tie, the earliest part is counted.
    let counted_part =
        effects_by_part.into_iter().max_by_key(|&(part, effects)| (effects, Reverse(part))).map(|(part, _)| part);

    let other_calls = task.calls.iter_mut().filter(|call| Some(call.certain_part) != counted_part);
    for delivery in other_calls.flat_map(|call| &mut call.deliveries) {
        let doubted_effects = std::mem::take(&mut delivery.effect_times).len();
        delivery.uncertain_effects += doubted_effects;
        // The task's total has already been summed, so it must be kept in step.
        task.uncertain_effects += doubted_effects;
    }
}
