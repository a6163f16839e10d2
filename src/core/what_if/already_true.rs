//! Decides whether a run is already as a "What if" question supposes.
//!
//! There are two ways. Take "What if the service ignores keys?". An earlier question may have *selected* that
//! circumstance. Or the scenario may *imply* it, because its own contract ignores keys.

use crate::model::circumstance::{Circumstance, CircumstanceKind};
use crate::model::spec::conversion::rewording_in;
use crate::model::spec::{HasSpec as _, RunSpec};
use crate::trace::{Event, EventKind, Trace, steps};

/// Whether selecting this kind of circumstance would only repeat an earlier selection.
pub(super) fn repeats_selection(kind: CircumstanceKind, selected: &[Circumstance], run: &Trace) -> bool {
    // A speaker may lengthen the timeout repeatedly.
    if kind == CircumstanceKind::LongerTimeout {
        return false;
    }
    selected.iter().any(|other| other.kind() == kind && has_happened(other, run))
}

/// Whether a selected circumstance has really happened. For example, a run can end before its restart is due, or have
/// too many agents to add a second worker. The question about such a circumstance may be asked again.
fn has_happened(selected: &Circumstance, run: &Trace) -> bool {
    match selected {
        Circumstance::Restart { .. } => has_restart(run),
        _ => !run.spec().unsimulated_circumstances().contains(&selected),
    }
}

/// Whether an agent crashes in this run. An agent that starts over because a step after its tool call has failed
/// (`turn-repeats`) is also logged as `HarnessCrashed`, but does not count.
pub fn has_restart(run: &Trace) -> bool {
    let is_crash = |event: &Event| {
        matches!(event.what, EventKind::HarnessCrashed { .. }) && !steps::repeats_turn(run, event.agent, event.at)
    };
    run.events().iter().any(is_crash)
}

/// Whether the run's own settings or faults have the effect of a circumstance.
///
/// `changed` is the run's spec with that circumstance, and without the outcome that its file expects.
pub(super) fn is_implied_by_scenario(circumstance: &Circumstance, run: &Trace, changed: &RunSpec) -> bool {
    let spec = run.spec();
    let unchanged_without_expectation = spec.edited(|parts| parts.base_scenario.expect = None);
    let has_same_settings = changed.settings() == unchanged_without_expectation.settings();
    let mut other_tasks = run.agents().skip(1).map(|agent| run.task_of(agent));
    let task = &run.scenario().task;

    match circumstance {
        // A file can also state a rewording as its strategy's `drift`, which changes the arguments of a retry.
        Circumstance::Rewording(_) => rewording_in(spec.base_scenario()).is_some(),
        // The circumstance has two parts: a setting (the service stores errors) and a 500 after the first effect.
        Circumstance::ErrorAfterEffect => has_same_settings && has_error_after_first_effect(run),
        Circumstance::NoResponses => loses_every_response(run),
        // No question asks about these three.
        Circumstance::TurnRepeats(_) | Circumstance::Rejected | Circumstance::PersonDecides(_) => {
            spec.circumstances().contains(circumstance)
        }
        Circumstance::SecondWorker(_) => other_tasks.any(|other| other.id == task.id),
        Circumstance::SecondOperation(_) => other_tasks.any(|other| other.is_second_operation_of(task)),
        // The strategy can plan a crash of its own. The run has this restart already only if the planned crash overlaps
        // the new crash in time. If the agent crashes at 60 s, a short restart at 3 s is still a change.
        Circumstance::Restart { crash, .. } => {
            has_restart(run) && run.scenario().strategy.crash.as_ref().is_some_and(|planned| planned.overlaps(crash))
        }
        Circumstance::LongerTimeout(_)
        | Circumstance::NoRetry
        | Circumstance::IgnoredKeys
        | Circumstance::KeyExpiry(_)
        | Circumstance::SlowService(_) => has_same_settings,
    }
}

fn has_error_after_first_effect(run: &Trace) -> bool {
    let first_committed = run.ledger().iter().find_map(|effect| effect.request);
    run.events()
        .iter()
        .any(|event| matches!(event.what, EventKind::Failed { request, .. } if Some(request) == first_committed))
}

/// Whether the run has several responses, and loses them all. A single lost response is just the fault `lost-ack`.
fn loses_every_response(run: &Trace) -> bool {
    let responses = || run.messages().filter(|message| message.answers().is_some());
    responses().count() > 1 && responses().all(|response| response.arrives_at().is_none())
}
