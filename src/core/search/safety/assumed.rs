//! What a check has found out about each assumption.

use super::{ExtraRuns, Failure, Trigger, failure_of};
use crate::model::kind::words::words;
use crate::model::spec::{HasSpec as _, RunSpec};
use crate::search::assumption::witness::JudgedRun;
use crate::search::assumption::{Assumption, AssumptionKind, wrongly_assumed};
use crate::search::explore::Counterexample;
use crate::search::{Exploration, Forbid};
use crate::trace::OutcomeKind;

/// Every duplicate and every false report.
pub(crate) const ANY_HARM: [Forbid; 3] =
    [Forbid::Duplicate, Forbid::Kind(OutcomeKind::FalseSuccess), Forbid::Kind(OutcomeKind::FalseFailure)];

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
    /// Those that a run has broken, beginning with the ones that the file's own fault shows. Empty if the check passes.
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
    /// The assumptions of a searched policy.
    pub fn of(search: &Exploration<'_>) -> Self {
        search.extra_runs().judge_assumptions(search.spec(), search.forbid(), search.failure().as_ref())
    }

    /// The failed ones, in at most two sentences.
    pub fn describe_failed(&self) -> Vec<String> {
        wrongly_assumed(self.failed.iter().map(|failed| &failed.assumption))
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

        let mut sorted = Assumptions::default();
        let mut later = Vec::new();
        for (index, assumption) in self.assumptions.iter().cloned().enumerate() {
            let shows = |failure: &&Failure| assumption.kind.is_shown_by(failure.spec());
            if let Some(failure) = own.iter().find(shows).cloned() {
                sorted.failed.push(FailedAssumption { assumption, failure });
            } else if let Some(failure) =
                self.broken_witness(index, forbid).or_else(|| Some(example).filter(shows).cloned())
            {
                later.push(FailedAssumption { assumption, failure });
            } else {
                sorted.named.push(assumption);
            }
        }
        sorted.failed.extend(later);
        sorted
    }

    /// The failing witness of an assumption that the file's own fault shows too.
    pub(in crate::search) fn failure_like_own_fault(&self, file: &RunSpec, forbid: &[Forbid]) -> Option<Failure> {
        own_failure(file, forbid)?;
        let mut shown = self.assumptions.iter().enumerate().filter(|(_, assumption)| assumption.kind.is_shown_by(file));
        shown.find_map(|(index, _)| self.broken_witness(index, forbid))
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
