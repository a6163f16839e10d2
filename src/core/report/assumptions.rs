//! The assumptions behind a verdict of `explore` or `advise`, as text and as JSON.
//!
//! A retry policy is safe only under assumptions, such as "every retry arrives within the 24 h for which keys are
//! kept". An assumption has *failed* if a run of the safety check has broken it. The others are only *relied on*, and
//! are for the user to verify. A *witness* is a run in which an assumption does not hold.

use serde_json::{Value, json};

use super::outline::{Cut, Outline};
use crate::model::SimDuration;
use crate::model::text::capital;
use crate::search::assumption::{Assumption, if_clause_suffix};
use crate::search::safety::Failure;
use crate::search::safety::assumed::{Assumptions, FailedAssumption, describe_harm};

/// Adds a `claim` such as "Safe", with the assumptions on which it depends: "Safe, if A." Several assumptions become a
/// list, unless the report is too long for that.
pub(super) fn add_claim(report: &mut Outline, claim: &str, conditions: &[String]) {
    let sentence = format!("{claim}{}.", if_clause_suffix(conditions));
    if conditions.len() < 2 {
        report.add_line(sentence);
        return;
    }
    let heading = format!("{claim}, if all of these hold:");
    let items = conditions.iter().map(|condition| format!("  {}.", capital(condition)));
    report.add_lines(std::iter::once(heading).chain(items)).when_shortened(Cut::Lists, [sentence]);
}

/// Adds the harm of each assumption that has failed. The full report also has a run that shows each.
pub(super) fn add_failed(report: &mut Outline, assumptions: &Assumptions) {
    let with_witnesses = assumptions.failed.iter().map(|FailedAssumption { assumption, failure }| {
        format!("{}\n{}", assumption.harm(failure.spec().settings().task.effect()), witness_line(failure))
    });
    report.add_lines(with_witnesses).when_shortened(Cut::Details, assumptions.describe_failed());
}

pub(super) fn witness_line(failure: &Failure) -> String {
    format!("  If {}, it can {}.", failure.describe(), describe_harm(failure))
}

/// The field `assumptions`, which begins with the failed ones.
pub(super) fn json(assumptions: &Assumptions) -> Value {
    let failed = assumptions.failed.iter().map(|failed| assumption_json(&failed.assumption, Some(&failed.failure)));
    let relied_on = assumptions.relied_on.iter().map(|assumption| assumption_json(assumption, None));
    failed.chain(relied_on).collect()
}

/// `failure` is the run of the safety check that has broken the assumption, if there is one.
fn assumption_json(assumption: &Assumption, failure: Option<&Failure>) -> Value {
    let witness = match failure {
        Some(failure) => json!(failure.spec()),
        // This run does not count against the policy. It only shows the harm if the assumption were false.
        None => json!(assumption.breaking_run()),
    };
    json!({
        "name": assumption.kind.name(),
        "sentence": assumption.sentence(),
        "limitMs": assumption.time_limit.map(SimDuration::as_ms),
        "failed": failure.is_some(),
        "witness": witness,
    })
}
