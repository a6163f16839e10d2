//! Finds the assumptions to blame for a run's *harm*, which is a duplicate or a false report.
//!
//! An *assumption* is a condition for a policy's safety, such as "the network never delivers a request twice". Blame
//! only decides which assumptions a report names, and affects no verdict. It is assigned in two ways:
//!
//! - *By origin.* A duplicate with a new key, or without a key, is explained by where its request came from. For
//!   example, a second worker's effect disproves that the operation is started only once.
//! - *By trial.* For any other harm, the run is simulated again with an assumption made to hold. For example, if a
//!   duplicate disappears once keys never expire, the assumption about their retention is to blame.

use super::witness::JudgedRun;
use super::{Assumption, AssumptionKind};
use crate::model::circumstance::CircumstanceKind;
use crate::model::contract::{InProgress, KeyRecording, Retention};
use crate::model::fault::{MessageDelivery, RequestDelivery};
use crate::model::spec::{HasSpec as _, KeySource, RunSpec, SpecParts};
use crate::model::strategy::{OnExhausted, Reaction, SuccessCache, Verify};
use crate::model::{SimDuration, Strategy};
use crate::search::duplicate::{self, Duplicate, DuplicateOrigin};
use crate::search::fix::is_wrong as is_duplicate_or_false_report;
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
    // A trial edits scenario fields, so turn circumstances into fields: `key-expires` becomes a retention of 20 s.
    // A circumstance that no field can express stays in the list of circumstances.
    let by_trial = Trial { run: run.spec().with_circumstances_inlined(), harm, assumptions }.causes();
    let blamed = blamed_in_order(&duplicates, by_trial, assumptions);

    // Several duplicates may blame the same kind of assumption. List the assumptions of each kind only once.
    let mut causes: Vec<Cause> = Vec::new();
    for kind in blamed {
        let is_already_listed = causes.iter().any(|cause| cause.assumption.kind == kind);
        if is_already_listed {
            continue;
        }
        for (index, assumption) in assumptions.iter().enumerate().filter(|(_, assumption)| assumption.kind == kind) {
            causes.push(Cause { index, assumption: worded_for_run(assumption.clone(), run, &duplicates) });
        }
    }
    causes
}

/// Adapts an assumption's text if a queue has caused the duplicate.
///
/// The text of `NoCopies` blames the network for a copied request. But a queue also makes a copy, if no response comes
/// within a time called its *lease*. The text should then blame the lease.
fn worded_for_run(mut assumption: Assumption, run: &Trace, duplicates: &[Duplicate]) -> Assumption {
    if assumption.kind == AssumptionKind::NoCopies
        && let Some(lease) = lease_of_first_copy(duplicates)
    {
        assumption.clause = disproved_lease_clause(lease, run.spec().settings().contract.processing);
        assumption.time_limit = Some(lease);
    }
    assumption
}

/// The assumptions to blame, in the order of the duplicates that they explain.
///
/// Suppose that duplicate 1 has an expired key, and duplicate 2 is a second worker's. Blame by origin gives
/// `[[], [StartedOnce]]`. The trial finds `KeyRetention`, which fills the gap: `[KeyRetention, StartedOnce]`.
///
/// The trial judges the run as a whole. So if there are several gaps, all its findings go into the first.
fn blamed_in_order(
    duplicates: &[Duplicate],
    by_trial: Vec<AssumptionKind>,
    assumptions: &[Assumption],
) -> Vec<AssumptionKind> {
    let mut blamed: Vec<Vec<AssumptionKind>> =
        duplicates.iter().map(|duplicate| blamed_by_origin(*duplicate, assumptions)).collect();
    match blamed.iter_mut().find(|kinds| kinds.is_empty()) {
        Some(first_gap) => *first_gap = by_trial,
        None => blamed.push(by_trial),
    }
    blamed.concat()
}

const fn is_duplicate(harm: OutcomeKind) -> bool {
    matches!(harm, OutcomeKind::QuietDuplicate | OutcomeKind::LoudDuplicate)
}

/// Those of the policy's `assumptions` that the duplicate's origin disproves. Empty if the duplicate needs a trial.
fn blamed_by_origin(duplicate: Duplicate, assumptions: &[Assumption]) -> Vec<AssumptionKind> {
    // If an earlier effect had the same key, the question is why that key did not work. Only a trial can answer it.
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

/// Simulates a run again while some assumptions hold, to find the causes of the harm that no origin explains.
struct Trial<'a> {
    run: RunSpec,
    harm: OutcomeKind,
    assumptions: &'a [Assumption],
}

impl Trial<'_> {
    fn causes(&self) -> Vec<AssumptionKind> {
        if !self.has_unexplained_harm(&self.run) {
            return Vec::new();
        }

        // Blame each assumption that cures the harm on its own.
        let kinds = self.assumptions.iter().map(|assumption| assumption.kind);
        let suspects: Vec<AssumptionKind> = kinds.filter(|kind| kind.can_cause(self.harm)).collect();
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
        let changed = self.run.edited(|parts| holding.iter().for_each(|kind| kind.enforce(parts)));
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
            // Check the effect's arguments too: "completed" is a false report if the wrong amount was charged.
            JudgedRun::checking_arguments(run).outcomes.contains(&self.harm)
        }
    }
}

impl AssumptionKind {
    /// Changes a run so that the assumption holds, or so that the client no longer depends on it. The comments quote
    /// what is assumed.
    fn enforce(self, parts: &mut SpecParts) {
        match self {
            // A trial never blames these, so the run stays as it is. The first three are blamed by origin, and the
            // last causes no harm.
            Self::NoHiddenEffect | Self::StartedOnce | Self::NoCopies | Self::RequestsAccepted => {}
            // `SameArguments`: "A retry has the first call's arguments."
            // `ChangeIntended`: "If a retry asks for $99 instead of $49, the user really wants $99."
            // Both hold if no retry changes an argument.
            Self::SameArguments | Self::ChangeIntended => {
                remove_circumstance(parts, CircumstanceKind::Rewording);
                change_strategies(parts, |strategy| strategy.drift = None);
            }
            // "No other operation has the same arguments." Remove everything that could mistake such an operation for a
            // retry: the lookup, the cache of successes, and a key that hashes only the arguments.
            Self::UniqueArguments => parts.change_policies(|strategy, key| {
                strategy.verify = Verify::None;
                strategy.memo = SuccessCache::None;
                if *key == KeySource::Hashed {
                    *key = KeySource::HashedWithId;
                }
            }),
            // "If the agent reports completed without having seen a success, the operation has taken effect."
            Self::CompletedIsTrue => {
                change_strategies(parts, |strategy| report_unknown_instead(strategy, Reaction::Completed));
            }
            // "If the agent reports failed, nothing has taken effect."
            Self::FailedIsTrue => change_strategies(parts, |strategy| {
                // Leave the reaction to a rejection (`on_refused`) unchanged. If the service rejects a reworded retry,
                // the false "failed" should be blamed only on the rewording (`SameArguments`).
                let on_refused = strategy.on_refused;
                report_unknown_instead(strategy, Reaction::Fail);
                strategy.on_refused = on_refused;
            }),
            // "An SDK's own resend can always connect."
            Self::ResendsConnect => {
                // Suppose that a request charges, its response is lost, and the SDK's resend cannot connect. The
                // harness sees only the last error, and concludes that nothing was charged. A connection that is reset
                // allows no such conclusion, so replace each refused connection with a reset.
                let faults = parts.base_scenario.fault.plan.calls.iter_mut();
                for fault in faults.filter(|fault| fault.request == RequestDelivery::Refused) {
                    fault.request = RequestDelivery::Once(MessageDelivery::Reset);
                }
            }
            // "No other worker runs the operation after a report of failed", and "all workers make their keys in the
            // same way". With a single worker, both are true.
            Self::FailedIsFinal | Self::OneKeySource => remove_second_workers(parts),
            // "Every request ends before a person looks in the ledger."
            Self::PersonWaits => remove_circumstance(parts, CircumstanceKind::PersonDecides),
            // "A request arrives before its key expires." This is `RequestTime` for a client that stops resending its
            // pinned key in time, and `KeyRetention` for any other client.
            Self::RequestTime | Self::KeyRetention => parts.base_scenario.contract.retention = Retention::Forever,
            // "Two requests with one key never run at the same time."
            Self::NoOverlap => {
                parts.base_scenario.contract.in_progress = InProgress::Conflict;
                parts.base_scenario.contract.lock = Retention::Forever;
            }
            // "The service's work never outlasts its lock on the key."
            Self::LockHolds => parts.base_scenario.contract.lock = Retention::Forever,
            // "The service never crashes between storing the key and the effect." So store them together.
            Self::NoServiceCrash => parts.base_scenario.contract.recorded = KeyRecording::WithEffect,
        }
    }

    /// Whether the failure of this assumption can cause the outcome. For example, a copied request can cause a
    /// duplicate, but is never to blame for a false report.
    pub(in crate::search) const fn can_cause(self, outcome: OutcomeKind) -> bool {
        match self {
            Self::NoHiddenEffect | Self::StartedOnce | Self::NoCopies | Self::NoOverlap | Self::LockHolds => {
                is_duplicate(outcome)
            }
            Self::ChangeIntended | Self::UniqueArguments | Self::CompletedIsTrue => {
                matches!(outcome, OutcomeKind::FalseSuccess)
            }
            Self::FailedIsTrue | Self::FailedIsFinal => matches!(outcome, OutcomeKind::FalseFailure),
            // "The service accepts this client's requests." A rejected request has no effect, and does no harm.
            Self::RequestsAccepted => false,
            Self::SameArguments
            | Self::ResendsConnect
            | Self::OneKeySource
            | Self::PersonWaits
            | Self::RequestTime
            | Self::KeyRetention
            | Self::NoServiceCrash => is_duplicate_or_false_report(outcome),
        }
    }
}

fn change_strategies(parts: &mut SpecParts, change: impl Fn(&mut Strategy)) {
    parts.base_scenario.strategies_mut().for_each(change);
}

fn remove_circumstance(parts: &mut SpecParts, kind: CircumstanceKind) {
    parts.circumstances.retain(|circumstance| circumstance.kind() != kind);
}

/// Ensures that no two agents work on the same task.
fn remove_second_workers(parts: &mut SpecParts) {
    let scenario = &mut parts.base_scenario;
    let agent_count = 1 + scenario.others.len();
    let agents_share_task = scenario.tasks().len() < agent_count;
    if agents_share_task {
        // Remove even the agents with other tasks. Removing only some agents would shift the indices of the others,
        // and each agent's key is stored under its index.
        scenario.others.clear();
    }
}

/// Makes the strategy report unknown wherever it reacted with `guess`, and also after its last attempt.
fn report_unknown_instead(strategy: &mut Strategy, guess: Reaction) {
    let Strategy {
        on_refused, on_timeout, on_server_error, on_reset, on_conflict, on_unavailable, on_unverified, ..
    } = strategy;
    for reaction in [on_refused, on_timeout, on_server_error, on_reset, on_conflict, on_unavailable, on_unverified] {
        if *reaction == guess {
            *reaction = Reaction::Escalate;
        }
    }
    strategy.on_exhausted = OnExhausted::Escalate;
}
