//! The assumptions of a verdict, as text and as JSON.
//!
//! A *failed* assumption is one that a run of the check has broken. The others are *named*, and a pass depends on them.
//! A *witness* is a run that breaks one. `.or(cut, lines)` gives the form that a shortened report uses.

use retryscope_core::internal::assumption::{Assumption, Assumptions, FailedAssumption, harm_of, proviso};
use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::model::SimDuration;
use serde_json::{Value, json};

use super::outline::{Cut, Outline};

/// Adds a `claim`, which has no full stop, with the assumptions on which it depends.
pub(super) fn add_claim(report: &mut Outline, claim: &str, named: &[Assumption]) {
    let sentence = format!("{claim}{}.", proviso(named));
    if named.len() < 2 {
        report.line(sentence);
        return;
    }
    let heading = format!("{claim}, if all of these hold:");
    let items = named.iter().map(|assumption| format!("  {}", assumption.sentence()));
    report.lines(std::iter::once(heading).chain(items)).or(Cut::Lists, [sentence]);
}

/// Adds the assumptions that have failed. The full report has the run that breaks each.
pub(super) fn add_failed(report: &mut Outline, assumptions: &Assumptions) {
    let with_run = |FailedAssumption { assumption, failure }: &FailedAssumption| {
        let result = failure.spec().settings().task.effect().reword(harm_of(failure));
        format!("It wrongly assumes that {}.\n  If {}, it can {result}.", assumption.clause, failure.describe())
    };
    report.lines(assumptions.failed.iter().map(with_run)).or(Cut::Details, assumptions.describe_failed());
}

/// The field `assumptions`, which begins with the failed ones.
pub(super) fn json(assumptions: &Assumptions) -> Value {
    let entry = |assumption: &Assumption, failed: bool, witness: Value| {
        json!({
            "name": assumption.kind.name(), "sentence": assumption.sentence(), "limitMs": assumption.limit.map(SimDuration::as_ms),
            "failed": failed, "witness": witness,
        })
    };
    let failed = assumptions.failed.iter().map(|one| entry(&one.assumption, true, json!(one.failure.spec())));
    let named = assumptions.named.iter().map(|one| entry(one, false, json!(one.breaking_run())));
    failed.chain(named).collect()
}
