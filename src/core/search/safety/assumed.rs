//! `explore` has checked a retry policy. Which of the policy's assumptions should the report blame?
//!
//! For example, a hashed key assumes that every retry has the same arguments. The check tests that with a *witness*: a
//! run in which the assumption is false, here because the retry is reworded. That run charges twice, so the report
//! blames the assumption: "It wrongly assumes that …".
//!
//! The check does not run a far-fetched witness, such as a retry that arrives a day late. An assumption without a
//! harmful run is not blamed, but *relied on*. The verdict states it: "Safe, if every retry arrives within 24 h."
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
    // For example, the customer is charged only once, but $99 instead of $49.
    if failure.effect_has_wrong_arguments {
        return "take effect with other arguments than intended, and report \"completed\"";
    }
    words::of_outcome(failure.counterexample.kind).verb_phrase
}

/// The assumptions of a policy, grouped by what its check has found.
#[derive(Clone, Debug, Default)]
pub struct Assumptions {
    /// Those that the report blames, beginning with the cause of the shown failure. Empty if the check passes.
    pub failed: Vec<FailedAssumption>,
    /// All others. The policy is safe only while they hold.
    pub relied_on: Vec<Assumption>,
}

/// An assumption that the report blames for some harm.
#[derive(Clone, Debug)]
pub struct FailedAssumption {
    /// The assumption.
    pub assumption: Assumption,
    /// The run that shows the harm.
    pub failure: Failure,
}

impl Assumptions {
    /// "It wrongly assumes that …" for the first blamed assumption, and one more sentence for any others.
    pub fn describe_failed(&self) -> Vec<String> {
        wrongly_assumed(self.failed.iter().map(|failed| &failed.assumption))
    }

    /// A sentence that recommends `pinned-key`, if the policy reuses its key but does not save the first arguments.
    /// Such a policy is safe only while no retry changes them.
    pub fn alternative(&self) -> Option<String> {
        self.relied_on.iter().any(Assumption::is_fixed_by_pinned_key).then(|| PINNED_KEY_RECOMMENDATION.to_owned())
    }

    /// Whether the service rejects every request even without a fault, as when a required key is missing.
    pub fn never_works(&self) -> bool {
        // Only a policy whose requests are all rejected has the assumption `RequestsAccepted`. Search both lists,
        // because a check that forbids only duplicates does not blame that assumption.
        let mut all = self.failed.iter().map(|failed| &failed.assumption).chain(&self.relied_on);
        all.any(|assumption| assumption.kind == AssumptionKind::RequestsAccepted)
    }
}

impl ExtraRuns {
    /// Divides the policy's assumptions into those that are blamed and those that are relied on.
    ///
    /// `shown_failure` is the harmful run that the report shows. If there is none, the check has passed, and nothing is
    /// blamed. `file_spec` is the user's scenario file, with the fault that the file states.
    pub(crate) fn judge_assumptions(
        &self,
        file_spec: &RunSpec,
        forbid: &[Forbid],
        shown_failure: Option<&Failure>,
    ) -> Assumptions {
        let Some(shown_failure) = shown_failure else {
            return Assumptions { failed: Vec::new(), relied_on: self.assumptions.clone() };
        };

        // The user's file may go wrong under its own fault too, and for other reasons than the shown failure.
        let file_failure = failure_under_stated_fault(file_spec, forbid);
        let file_causes = file_failure.as_ref().map(|failure| self.causes_of(failure)).unwrap_or_default();

        // Each blamed assumption comes with one run as evidence. The best evidence is the user's own file. The next
        // best is a witness, which was built for this one assumption.
        let best_evidence = |index: usize| {
            if let Some(file_failure) = &file_failure
                && file_causes.iter().any(|cause| cause.index == index)
            {
                return file_failure.clone();
            }
            self.failing_witness(index, forbid).unwrap_or_else(|| shown_failure.clone())
        };

        // First blame the assumptions that explain the shown failure, and then those that explain the file's failure.
        let mut judged = Assumptions::default();
        let mut blamed_indices = BTreeSet::new();
        for Cause { index, assumption } in self.causes_of(shown_failure).iter().chain(&file_causes) {
            if blamed_indices.insert(*index) {
                judged.failed.push(FailedAssumption { assumption: assumption.clone(), failure: best_evidence(*index) });
            }
        }

        // Any other assumption is blamed only if one of its witnesses does harm.
        for (index, assumption) in self.assumptions.iter().cloned().enumerate() {
            if blamed_indices.contains(&index) {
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
    pub(in crate::search) fn witness_for_stated_fault(
        &self,
        file_spec: &RunSpec,
        forbid: &[Forbid],
    ) -> Option<Failure> {
        let causes = self.causes_of(&failure_under_stated_fault(file_spec, forbid)?);
        causes.into_iter().find_map(|cause| self.failing_witness(cause.index, forbid))
    }

    /// A failure if the service rejects every request of this client.
    ///
    /// The search finds no duplicate for such a client, because nothing ever takes effect. That must not count as safe.
    pub(crate) fn failure_if_always_rejected(&self, forbid: &[Forbid]) -> Option<Failure> {
        // By default, a check forbids duplicates and false successes. A user who forbids less is asking about specific
        // outcomes, and not whether the client is safe in general.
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
        // Rejected requests need their own test, because `failure_of` finds only duplicates and false reports.
        if kind == AssumptionKind::RequestsAccepted {
            return self.failure_if_always_rejected(forbid);
        }
        let witnesses = self.runs.iter().filter(|extra| extra.assumption_index == Some(index));
        let mut failures = witnesses.filter_map(|extra| failure_of(extra.trigger, &extra.run, forbid));
        // A witness can also go wrong for an unrelated reason, which says nothing about this assumption.
        failures.find(|failure| kind.can_cause(failure.counterexample.kind))
    }
}

/// The run of the file as it is, if that has a fault and ends in a forbidden outcome.
fn failure_under_stated_fault(file_spec: &RunSpec, forbid: &[Forbid]) -> Option<Failure> {
    if file_spec.base_scenario().fault.plan.is_empty() {
        return None;
    }
    // An effect with the wrong arguments, such as another amount, counts as harm too.
    let run = JudgedRun::checking_arguments(file_spec.simulate().ok()?);
    failure_of(Trigger::Faults, &run, forbid)
}
