//! Finds the assumptions to blame for a run's *harm*, which is a duplicate or a false report.
//!
//! Blame only decides which [assumptions](super) a report names, and affects no verdict. It is assigned in two ways:
//!
//! - *By origin.* A duplicate with a new key, or without a key, is explained by where its request came from. For
//!   example, a second worker's effect disproves that the operation is started only once.
//! - *By resimulation.* For any other harm, the run is simulated again with an assumption made to hold. For example, if
//!   a duplicate disappears once keys never expire, the assumption about their retention is to blame.

mod enforce;

use super::{Assumption, AssumptionKind, is_duplicate};
use crate::model::SimDuration;
use crate::model::spec::RunSpec;
use crate::search::duplicate::{self, Duplicate, DuplicateOrigin};
use crate::trace::{OutcomeKind, Trace};

/// An assumption whose failure has led to the harm of a run.
pub(in crate::search) struct Cause {
    /// Its index among the policy's assumptions.
    pub(in crate::search) index: usize,
    /// A copy of the assumption, whose text may be adapted to this run.
    pub(in crate::search) assumption: Assumption,
}

/// The `assumptions` that a run with the outcome `harm` contradicts, beginning with the cause of its first harm.
pub(in crate::search) fn causes_of_harm(run: &Trace, harm: OutcomeKind, assumptions: &[Assumption]) -> Vec<Cause> {
    let duplicates = if is_duplicate(harm) { duplicate::all_in(run) } else { Vec::new() };

    let mut causes: Vec<Cause> = Vec::new();
    for kind in blamed_kinds(run, harm, &duplicates, assumptions) {
        let is_already_listed = causes.iter().any(|cause| cause.assumption.kind == kind);
        if is_already_listed {
            continue;
        }
        // Two agents can have different assumptions of one kind, as when one allows a request 1 h and the other 2 h.
        for (index, assumption) in assumptions.iter().enumerate().filter(|(_, assumption)| assumption.kind == kind) {
            // If a queue delivered the request again, blaming the network would name the wrong component.
            let mut assumption = reworded_if_queue_made_copy(assumption.clone(), &duplicates);
            if kind == AssumptionKind::NoServiceCrash {
                assumption.interruption = run.only_interruption();
            }
            causes.push(Cause { index, assumption });
        }
    }
    causes
}

/// The kinds of assumption to blame, in the order of the duplicates that they explain. A kind may appear repeatedly.
///
/// | Harm | By origin | By resimulation | Result |
/// |---|---|---|---|
/// | A second worker's duplicate | `StartedOnce` | Nothing | `StartedOnce` |
/// | The same, after a duplicate with an expired key | `StartedOnce` | `KeyRetention` | `KeyRetention`, `StartedOnce` |
/// | A false "failed", so `duplicates` is empty | Nothing | `FailedIsTrue` | `FailedIsTrue` |
fn blamed_kinds(
    run: &Trace,
    harm: OutcomeKind,
    duplicates: &[Duplicate],
    assumptions: &[Assumption],
) -> Vec<AssumptionKind> {
    let by_origin: Vec<Vec<AssumptionKind>> =
        duplicates.iter().map(|duplicate| blamed_by_origin(*duplicate, assumptions)).collect();
    let by_resimulation = Resimulation::new(run, harm, assumptions).causes();

    // Resimulation judges the whole run, and cannot say which duplicate a finding explains. So list all its findings
    // at the first duplicate that its origin does not explain. This affects only the order of the causes.
    let first_unexplained = by_origin.iter().position(Vec::is_empty).unwrap_or(by_origin.len());
    let (earlier, later) = by_origin.split_at(first_unexplained);
    [earlier.concat(), by_resimulation, later.concat()].concat()
}

/// Those of the policy's `assumptions` that the duplicate's origin disproves. Empty if the origin explains nothing.
fn blamed_by_origin(duplicate: Duplicate, assumptions: &[Assumption]) -> Vec<AssumptionKind> {
    // If an earlier effect had the same key, the question is why that key did not work. The origin cannot tell.
    if duplicate.key_was_already_applied {
        return Vec::new();
    }
    let candidates: &[AssumptionKind] = match duplicate.origin {
        DuplicateOrigin::NetworkCopy | DuplicateOrigin::ExpiredLease(_) => &[AssumptionKind::NoCopies],
        // Two workers ran the operation. The policy may assume that there is no second worker, or that all workers make
        // their keys in the same way.
        DuplicateOrigin::Workers(..) => &[AssumptionKind::StartedOnce, AssumptionKind::OneKeySource],
        DuplicateOrigin::Restart => &[AssumptionKind::StartedOnce],
        DuplicateOrigin::Person => &[AssumptionKind::PersonWaits],
        // A retry with a new key, or none, assumes that a request without a clear response had no effect.
        DuplicateOrigin::Retry(_) => &[AssumptionKind::NoHiddenEffect],
    };
    candidates.iter().copied().filter(|kind| assumptions.iter().any(|assumption| assumption.kind == *kind)).collect()
}

/// Simulates a run again while some assumptions hold, to find the causes of the harm that no origin explains.
struct Resimulation<'a> {
    spec: RunSpec,
    harm: OutcomeKind,
    assumptions: &'a [Assumption],
}

impl<'a> Resimulation<'a> {
    fn new(run: &Trace, harm: OutcomeKind, assumptions: &'a [Assumption]) -> Self {
        // Assumptions are enforced by editing the scenario's fields, so turn circumstances into fields if possible.
        // For example, `key-expires` becomes a retention of 20 s.
        Self { spec: run.spec().with_circumstances_inlined(), harm, assumptions }
    }

    fn causes(&self) -> Vec<AssumptionKind> {
        // If origins explain all the harm, nothing is left to cure, and any assumption would pass as a cure below.
        if !self.has_unexplained_harm(&self.spec) {
            return Vec::new();
        }

        // An unrelated change to the run could hide the harm. So suspect only the assumptions that can cause this kind
        // of harm: an expired lock can cause a duplicate, but is never blamed for a false report.
        let kinds = self.assumptions.iter().map(|assumption| assumption.kind);
        let suspects: Vec<AssumptionKind> = kinds.filter(|kind| kind.can_cause(self.harm)).collect();

        // Blame each suspect that cures the harm on its own.
        let single_cures: Vec<AssumptionKind> =
            suspects.iter().copied().filter(|kind| self.is_cured_by(&[*kind])).collect();
        if !single_cures.is_empty() {
            return single_cures;
        }

        // If the harm remains even while all suspects hold, none of them is to blame.
        if !self.is_cured_by(&suspects) {
            return Vec::new();
        }

        // Several assumptions fail at once. Drop each suspect in turn, if the others cure the harm without it.
        let mut needed = suspects.clone();
        for suspect in suspects {
            let others: Vec<AssumptionKind> = needed.iter().copied().filter(|kind| *kind != suspect).collect();
            if self.is_cured_by(&others) {
                needed = others;
            }
        }
        needed
    }

    /// Whether the harm disappears if these assumptions are made to hold.
    fn is_cured_by(&self, holding: &[AssumptionKind]) -> bool {
        let changed = self.spec.edited(|scenario| holding.iter().for_each(|kind| kind.enforce(scenario)));
        !self.has_unexplained_harm(&changed)
    }

    /// Whether `spec` still ends in the harm, not counting duplicates that are explained by their origin.
    fn has_unexplained_harm(&self, spec: &RunSpec) -> bool {
        // A run that is too long to simulate cannot show that the harm is gone.
        let Ok(run) = spec.simulate() else { return true };
        if is_duplicate(self.harm) {
            let is_unexplained = |duplicate| blamed_by_origin(duplicate, self.assumptions).is_empty();
            duplicate::all_in(&run).into_iter().any(is_unexplained)
        } else {
            run.kinds().contains(&self.harm)
        }
    }
}

/// Did the network copy a request, or did a queue deliver it again?
///
/// Either breaks the assumption `NoCopies`, whose text is "the network never delivers a request twice". But a queue
/// makes its copy because no response has come within its [lease](crate::model#terms). The report should then blame the
/// lease: "every response arrives within the queue's lease of 30 s".
fn reworded_if_queue_made_copy(mut assumption: Assumption, duplicates: &[Duplicate]) -> Assumption {
    if assumption.kind == AssumptionKind::NoCopies
        && let Some(lease) = lease_of_first_copy(duplicates)
    {
        assumption.clause = format!("every response arrives within the queue's lease of {}", lease.readable());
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
