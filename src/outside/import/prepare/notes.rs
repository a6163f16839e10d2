//! Writes the notes that tell the user how far to trust an imported task.
//!
//! For example, a log that ends in the middle of a call gets the note "The log has no result for 1 call."

use retryscope_core::model::number::counted;

use crate::evidence::Source;
use crate::import::task::{Call, CallOutcome, EffectVisibility, Found, LoggedKey, Task};

/// Tells the user how the effects were counted. In these notes, a "write" is a database write, such as an `INSERT`.
///
/// | The log has | `effect_source` |
/// |---|---|
/// | The service's writes | `Observed`, which needs no note |
/// | The service's responses, but no writes | `Inferred` |
/// | Only the client's side | `None` |
pub(super) fn note_effects(task: &mut Task) {
    // As an exception, the client's side alone can prove effects, as when its responses name two different charges.
    // The import has then made up a *synthetic* delivery for each, and has added a note of its own.
    let is_already_noted = task.deliveries().any(|delivery| delivery.is_synthetic);
    match task.effect_source {
        None => task.add_note("The log has only the client's side, so the effects are unknown."),
        Some(Source::Inferred) if !is_already_noted => task.add_note(
            "The log shows no writes for this task, so each successful response counts as one effect. Pass --effect \
             to name the spans that are effects.",
        ),
        Some(_) => {}
    }

    // For example, one request inserted an order and its three items, which is four writes but one effect.
    let has_merged_database_writes = task.deliveries().any(|delivery| {
        delivery.database_write_count > 1 && delivery.database_write_count > delivery.effect_times.len()
    });
    if has_merged_database_writes {
        task.add_note("Several writes in one request count as one effect. Pass --effect to count a particular write.");
    }

    // For example, a reworded call after a failure may be a retry, or a new operation.
    let may_include_another_task =
        task.calls.iter().any(|call| call.link_reason.is_some_and(|reason| !reason.is_certain()));
    if may_include_another_task {
        task.add_note(
            "A later call may belong to another task, so its effects are not counted. Pass --task-field to decide.",
        );
    }
    if task.effect_source.is_some() && task.uncertain_effects > 0 {
        task.add_note(format!("There may be {} more than the log shows.", counted(task.uncertain_effects, "effect")));
    }
}

/// Tells the user what the log lacks.
///
/// The client's side of a call has two parts, and either may be missing. `is_logged_by_client` says that the log has
/// the sending, and `end` holds the result.
pub(super) fn note_gaps(task: &mut Task) {
    if !task.has_timestamps {
        task.add_note("The log has no usable timestamps. Events are shown in order, all at time 0.");
    }

    let service_only_calls = task.calls.iter().filter(|call| !call.is_logged_by_client && call.end.is_none()).count();
    if service_only_calls == task.calls.len() {
        task.add_note("The log has only the service's side. What the client saw is unknown.");
    } else if service_only_calls > 0 {
        task.add_note(format!("The log lacks the client's side of {}.", counted(service_only_calls, "request")));
    }

    note_calls(task, "The log lacks the sending time of", |call| !call.is_logged_by_client && call.end.is_some());
    note_calls(task, "The log has no result for", |call| call.is_logged_by_client && call.end.is_none());
    note_calls(task, "No connection was made, and so no effect, for", |call| {
        call.outcome() == Some(CallOutcome::NotSent)
    });
    note_calls(task, "The log hides or lacks the idempotency key of", |call| call.key == LoggedKey::Unknown);

    // Suppose that the client sent two calls, and the service logged only the second, with its charge. The first call
    // then seems to have been lost. If the log does not show whether anything was charged, this detail is left out.
    let has_service_log = task.deliveries().any(|delivery| !delivery.is_synthetic);
    let shows_whether_task_took_effect = task.effect_visibility != EffectVisibility::Unknown;
    if has_service_log && shows_whether_task_took_effect {
        note_calls(task, "The service has no record of", |call| {
            call.deliveries.is_empty() && call.outcome() != Some(CallOutcome::NotSent)
        });
    }

    // A tool's error has no HTTP status, so the import makes one up.
    let are_statuses_made_up = !task.has_logged_statuses();
    if are_statuses_made_up && task.calls.iter().any(|call| matches!(call.status(), Some(400..))) {
        task.add_note("A tool's error is shown as the nearest HTTP status.");
    }

    // If the log does not show what a read found, the import can only guess that it was a lookup.
    let reads_with_unknown_result = task.lookups.iter().filter(|lookup| lookup.found == Found::Unknown).count();
    if reads_with_unknown_result > 0 {
        task.add_note(format!(
            "The client made {} during the task, perhaps to check on a call.",
            counted(reads_with_unknown_result, "read")
        ));
    }
}

/// If any calls are affected, adds a note that ends with their number: "The log has no result for 2 calls."
fn note_calls(task: &mut Task, opening: &str, is_affected: fn(&Call) -> bool) {
    let count = task.calls.iter().filter(|call| is_affected(call)).count();
    if count > 0 {
        task.add_note(format!("{opening} {}.", counted(count, "call")));
    }
}
