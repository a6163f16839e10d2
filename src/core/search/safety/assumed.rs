//! What a check has found out about each assumption of a policy, such as "no other operation has the same arguments".
//!
//! An assumption has *failed* if it explains the check's counterexample or the file's own run, or if the policy breaks
//! in one of its *witnesses*, the runs in which it does not hold. The verdict names all others as conditions.

use std::collections::BTreeSet;

use super::{ExtraRuns, Failure, Trigger, failure_of};
use crate::model::kind::words::words;
use crate::model::spec::{HasSpec as _, RunSpec};
use crate::search::assumption::cause::{self, Cause};
use crate::search::assumption::witness::JudgedRun;
use crate::search::assumption::{Assumption, AssumptionKind, wrongly_assumed};
use crate::search::bounds::Forbid;
use crate::search::counterexample::Counterexample;
use crate::trace::OutcomeKind;

/// Every duplicate and every false report.
pub(crate) const ANY_HARM: [Forbid; 3] =
    [Forbid::Duplicate, Forbid::Kind(OutcomeKind::FalseSuccess), Forbid::Kind(OutcomeKind::FalseFailure)];

const PINNED_KEY_NEEDS_LESS: &str =
    "The strategy `pinned-key` needs no such assumption about arguments, because it saves and resends the first ones.";

/// The harm of a failing run, as the end of the sentence "It can …".
pub fn harm_of(failure: &Failure) -> &'static str {
    if failure.has_other_arguments {
        return "take effect with other arguments than intended, and report \"completed\"";
    }
    words(failure.counterexample.kind).action
}

/// The assumptions of a policy, sorted by what its check has found.
#[derive(Clone, Debug, Default)]
pub struct Assumptions {
    /// Those that a run has broken, beginning with the cause of the example. Empty if the check passes.
    pub failed: Vec<FailedAssumption>,
    /// The others. A pass depends on them.
    pub named: Vec<Assumption>,
}

/// An assumption that a run of the check has broken.
#[derive(Clone, Debug)]
pub struct FailedAssumption {
    /// The assumption.
    pub assumption: Assumption,
    /// The run.
    pub failure: Failure,
}

impl Assumptions {
    /// The failed ones, in at most two sentences.
    pub fn describe_failed(&self) -> Vec<String> {
        wrongly_assumed(self.failed.iter().map(|failed| &failed.assumption))
    }

    /// A sentence that recommends `pinned-key`, if the policy's one key is safe only while no retry changes the
    /// arguments.
    pub fn alternative(&self) -> Option<String> {
        self.named.iter().any(Assumption::is_for_lack_of_record).then(|| PINNED_KEY_NEEDS_LESS.to_owned())
    }

    /// Whether the client never takes effect, even without a fault.
    pub fn never_works(&self) -> bool {
        let mut all = self.failed.iter().map(|failed| &failed.assumption).chain(&self.named);
        all.any(|assumption| assumption.kind == AssumptionKind::RequestsAccepted)
    }
}

impl ExtraRuns {
    /// Sorts the assumptions of a `file`, whose check has this `example` if it has failed.
    pub(crate) fn judge_assumptions(
        &self,
        file: &RunSpec,
        forbid: &[Forbid],
        example: Option<&Failure>,
    ) -> Assumptions {
        let Some(example) = example else { return Assumptions { failed: Vec::new(), named: self.assumptions.clone() } };
        let own = own_failure(file, forbid);
        let own_causes = own.as_ref().map_or_else(Vec::new, |own| self.causes_of(own));

        // The example's causes come first, and then those of the file's own fault.
        let mut sorted = Assumptions::default();
        let mut shown = BTreeSet::new();
        for Cause { index, assumption } in self.causes_of(example).iter().chain(&own_causes) {
            if !shown.insert(*index) {
                continue;
            }
            let is_own = own_causes.iter().any(|cause| cause.index == *index);
            let witness = if is_own { own.clone() } else { self.broken_witness(*index, forbid) };
            let failure = witness.unwrap_or_else(|| example.clone());
            sorted.failed.push(FailedAssumption { assumption: assumption.clone(), failure });
        }

        for (index, assumption) in self.assumptions.iter().cloned().enumerate() {
            if shown.contains(&index) {
                continue;
            }
            match self.broken_witness(index, forbid) {
                Some(failure) => sorted.failed.push(FailedAssumption { assumption, failure }),
                None => sorted.named.push(assumption),
            }
        }
        sorted
    }

    fn causes_of(&self, failure: &Failure) -> Vec<Cause> {
        let Ok(run) = failure.spec().simulate() else { return Vec::new() };
        cause::all_in(&run, failure.counterexample.kind, &self.assumptions)
    }

    /// If the file's own fault breaks an assumption, a witness of that assumption which fails the check too.
    pub(in crate::search) fn failure_like_own_fault(&self, file: &RunSpec, forbid: &[Forbid]) -> Option<Failure> {
        let causes = self.causes_of(&own_failure(file, forbid)?);
        causes.into_iter().find_map(|cause| self.broken_witness(cause.index, forbid))
    }

    /// The run without faults of a client that never takes effect.
    ///
    /// That is neither a duplicate nor a false report, but a search of such a client has tested nothing. So it fails
    /// every check that forbids at least the usual outcomes. A shorter list asks a narrower question.
    pub(crate) fn failure_to_work(&self, forbid: &[Forbid]) -> Option<Failure> {
        if !Forbid::USUAL.iter().all(|usual| forbid.contains(usual)) {
            return None;
        }
        let assumption = self.assumptions.iter().find(|one| one.kind == AssumptionKind::RequestsAccepted)?;
        let run = assumption.breaking_run()?.simulate().ok()?;
        let counterexample = Counterexample::of_run(&run, Forbid::Missing, run.worst());
        Some(Failure::new(Trigger::Witness, counterexample, run.spec()))
    }

    /// The first witness of the assumption with this index that fails the check.
    fn broken_witness(&self, index: usize, forbid: &[Forbid]) -> Option<Failure> {
        let kind = self.assumptions[index].kind;
        if kind == AssumptionKind::RequestsAccepted {
            return self.failure_to_work(forbid);
        }
        let witnesses = self.runs.iter().filter(|extra| extra.assumption == Some(index));
        let mut failures = witnesses.filter_map(|extra| failure_of(extra.trigger, &extra.run, forbid));
        failures.find(|failure| kind.can_cause(failure.counterexample.kind))
    }
}

/// The run of the file as it is, if that has a fault and ends in a forbidden outcome.
fn own_failure(file: &RunSpec, forbid: &[Forbid]) -> Option<Failure> {
    if file.plain().fault.plan.is_empty() {
        return None;
    }
    failure_of(Trigger::Faults, &JudgedRun::with_arguments(file.simulate().ok()?), forbid)
}
