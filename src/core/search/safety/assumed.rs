//! `explore` has checked a retry policy. Which of the policy's assumptions should the report blame?
//!
//! For example, a hashed key assumes that every retry has the same arguments. The check tests that with a *witness*: a
//! run built to break the assumption, here by rewording the retry. That run charges twice, so the assumption has
//! *failed*, and the report says "It wrongly assumes that …".
//!
//! An assumption has failed if it explains the harm in any of these runs:
//!
//! - One of its own witnesses.
//! - `shown_failure`: the failing run that the report shows.
//! - `file_failure`: the user's scenario file, run with the fault that the file states.
//!
//! All other assumptions are *relied on*, and the verdict states them: "Safe, if every retry arrives within 24 h."
//!
//! One case is special. A client *never works* if the service refuses it even without a fault, as when a required key
//! is missing. Only such a client has the assumption `RequestsAccepted`. It causes no duplicate, but a search of it has
//! tested nothing. So it fails any check that forbids both duplicates and false successes ([`Forbid::USUAL`]). A check
//! that forbids less lets it pass.
//!
//! [`ExtraRuns`] holds the list of assumptions and their simulated witnesses. Each `index` here refers to that list.
//! `forbid` lists the outcomes that fail the check, such as a duplicate.

use std::collections::BTreeSet;

use super::{ExtraRuns, Failure, Trigger, failure_of};
use crate::model::kind::words;
use crate::model::spec::{HasSpec as _, RunSpec};
use crate::search::assumption::cause::{self, Cause};
use crate::search::assumption::witness::JudgedRun;
use crate::search::assumption::{Assumption, AssumptionKind, wrongly_assumed};
use crate::search::bounds::Forbid;
use crate::search::counterexample::Counterexample;
use crate::trace::OutcomeKind;

/// The outcomes that the `advise` command forbids.
pub(crate) const DUPLICATE_OR_FALSE_REPORT: [Forbid; 3] =
    [Forbid::Duplicate, Forbid::Kind(OutcomeKind::FalseSuccess), Forbid::Kind(OutcomeKind::FalseFailure)];

const PINNED_KEY_RECOMMENDATION: &str =
    "The strategy `pinned-key` needs no such assumption about arguments, because it saves and resends the first ones.";

/// The harm of a failing run, as the end of the sentence "It can …".
pub fn harm_of(failure: &Failure) -> &'static str {
    if failure.has_other_arguments {
        return "take effect with other arguments than intended, and report \"completed\"";
    }
    words::of_outcome(failure.counterexample.kind).verb_phrase
}

/// The assumptions of a policy, grouped by what its check has found.
#[derive(Clone, Debug, Default)]
pub struct Assumptions {
    /// Those that a run has broken, beginning with the cause of the shown failure. Empty if the check passes.
    pub failed: Vec<FailedAssumption>,
    /// Those that no run has broken. The policy is safe only while they hold.
    pub relied_on: Vec<Assumption>,
}

/// An assumption that a run of the check has broken.
#[derive(Clone, Debug)]
pub struct FailedAssumption {
    /// The assumption.
    pub assumption: Assumption,
    /// The run that shows the harm.
    pub failure: Failure,
}

impl Assumptions {
    /// "It wrongly assumes that …" for the first failed assumption, and one more sentence if others have failed too.
    pub fn describe_failed(&self) -> Vec<String> {
        wrongly_assumed(self.failed.iter().map(|failed| &failed.assumption))
    }

    /// A sentence that recommends `pinned-key`, if the policy reuses its key but does not save the first arguments.
    /// Such a policy is safe only while no retry changes them.
    pub fn alternative(&self) -> Option<String> {
        self.relied_on.iter().any(Assumption::is_fixed_by_pinned_key).then(|| PINNED_KEY_RECOMMENDATION.to_owned())
    }

    /// Whether the service refuses the client even without a fault, as when a required key is missing.
    pub fn never_works(&self) -> bool {
        // Search both lists, because the check may have let this client pass.
        let mut all = self.failed.iter().map(|failed| &failed.assumption).chain(&self.relied_on);
        all.any(|assumption| assumption.kind == AssumptionKind::RequestsAccepted)
    }
}

impl ExtraRuns {
    /// Divides the policy's assumptions into those that failed and those that are relied on.
    /// A check that has passed has no `shown_failure`, and relies on all of them.
    pub(crate) fn judge_assumptions(
        &self,
        file_spec: &RunSpec,
        forbid: &[Forbid],
        shown_failure: Option<&Failure>,
    ) -> Assumptions {
        let Some(shown_failure) = shown_failure else {
            return Assumptions { failed: Vec::new(), relied_on: self.assumptions.clone() };
        };
        let file_failure = failure_under_file_fault(file_spec, forbid);
        let file_causes = file_failure.as_ref().map(|failure| self.causes_of(failure)).unwrap_or_default();

        // The report leads with the assumptions that explain the shown failure, and then those of the file's run.
        let mut judged = Assumptions::default();
        let mut listed_indices = BTreeSet::new();
        for Cause { index, assumption } in self.causes_of(shown_failure).iter().chain(&file_causes) {
            if !listed_indices.insert(*index) {
                continue;
            }
            // As evidence, prefer the user's own run, and then a witness, which was built for this one assumption.
            let explains_file_run = file_causes.iter().any(|cause| cause.index == *index);
            let failure = match &file_failure {
                Some(file_failure) if explains_file_run => file_failure.clone(),
                _ => self.failing_witness(*index, forbid).unwrap_or_else(|| shown_failure.clone()),
            };
            judged.failed.push(FailedAssumption { assumption: assumption.clone(), failure });
        }

        // Each remaining assumption is judged by its witnesses alone.
        for (index, assumption) in self.assumptions.iter().cloned().enumerate() {
            if listed_indices.contains(&index) {
                continue;
            }
            match self.failing_witness(index, forbid) {
                Some(failure) => judged.failed.push(FailedAssumption { assumption, failure }),
                None => judged.relied_on.push(assumption),
            }
        }
        judged
    }

    /// The assumptions that explain a failure.
    fn causes_of(&self, failure: &Failure) -> Vec<Cause> {
        let Ok(run) = failure.spec().simulate() else { return Vec::new() };
        cause::causes_of_harm(&run, failure.counterexample.kind, &self.assumptions)
    }

    /// A witness that fails for the same reason as the run under the file's fault.
    pub(in crate::search) fn failure_with_same_cause_as_scenario(
        &self,
        file_spec: &RunSpec,
        forbid: &[Forbid],
    ) -> Option<Failure> {
        let causes = self.causes_of(&failure_under_file_fault(file_spec, forbid)?);
        causes.into_iter().find_map(|cause| self.failing_witness(cause.index, forbid))
    }

    /// The failure of a client that never works. `None` if the client works, or if the check lets it pass.
    pub(crate) fn failure_if_never_works(&self, forbid: &[Forbid]) -> Option<Failure> {
        if !Forbid::USUAL.iter().all(|usual| forbid.contains(usual)) {
            return None;
        }
        let assumption = self.assumptions.iter().find(|one| one.kind == AssumptionKind::RequestsAccepted)?;
        let run = assumption.breaking_run()?.simulate().ok()?;
        let counterexample = Counterexample::of_run(&run, Forbid::Missing, run.worst());
        Some(Failure::new(Trigger::Witness, counterexample, run.spec()))
    }

    /// The first witness of the assumption with this index that fails the check.
    fn failing_witness(&self, index: usize, forbid: &[Forbid]) -> Option<Failure> {
        let kind = self.assumptions[index].kind;
        // A client that never works needs its own test, because `failure_of` finds only duplicates and false reports.
        if kind == AssumptionKind::RequestsAccepted {
            return self.failure_if_never_works(forbid);
        }
        let witnesses = self.runs.iter().filter(|extra| extra.assumption_index == Some(index));
        let mut failures = witnesses.filter_map(|extra| failure_of(extra.trigger, &extra.run, forbid));
        // A witness can also go wrong for an unrelated reason, which says nothing about this assumption.
        failures.find(|failure| kind.can_cause(failure.counterexample.kind))
    }
}

/// The run of the file as it is, if that has a fault and ends in a forbidden outcome.
fn failure_under_file_fault(file_spec: &RunSpec, forbid: &[Forbid]) -> Option<Failure> {
    if file_spec.base_scenario().fault.plan.is_empty() {
        return None;
    }
    failure_of(Trigger::Faults, &JudgedRun::checking_arguments(file_spec.simulate().ok()?), forbid)
}
