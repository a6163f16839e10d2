//! Did the network copy a request, or did a queue deliver it again?
//!
//! Either breaks the assumption `NoCopies`, whose text is "the network never delivers a request twice". But a queue
//! makes its copy because no response has come within a time called its *lease*. The report should then blame the
//! lease: "It wrongly assumes that every response arrives within the queue's lease of 30 s."

use crate::model::SimDuration;
use crate::model::spec::HasSpec as _;
use crate::search::assumption::{Assumption, AssumptionKind};
use crate::search::duplicate::{Duplicate, DuplicateOrigin};
use crate::trace::Trace;

pub(super) fn reworded_if_queue_made_copy(
    mut assumption: Assumption,
    run: &Trace,
    duplicates: &[Duplicate],
) -> Assumption {
    if assumption.kind == AssumptionKind::NoCopies
        && let Some(lease) = lease_of_first_copy(duplicates)
    {
        assumption.clause = disproved_lease_clause(lease, run.spec().settings().contract.processing);
        assumption.time_limit = Some(lease);
    }
    assumption
}

/// The lease of the queue that made the first copy. `None` if the network made it, or if no duplicate is a copy.
fn lease_of_first_copy(duplicates: &[Duplicate]) -> Option<SimDuration> {
    let first = duplicates.iter().find(|duplicate| {
        matches!(duplicate.origin, DuplicateOrigin::NetworkCopy | DuplicateOrigin::ExpiredLease(_))
    })?;
    if let DuplicateOrigin::ExpiredLease(lease) = first.origin { Some(lease) } else { None }
}

/// Completes the report's sentence "It wrongly assumes that …". `work` is the processing time of the service.
fn disproved_lease_clause(lease: SimDuration, work: SimDuration) -> String {
    let lease_was_too_short = lease < work;
    if lease_was_too_short {
        // "It wrongly assumes that the queue's lease of 30 s outlasts the 45 s of work."
        format!("the queue's lease of {} outlasts the {} of work", lease.human(), work.human())
    } else {
        // The work ended in time, so the response must have been late or lost.
        format!("every response arrives within the queue's lease of {}", lease.human())
    }
}
