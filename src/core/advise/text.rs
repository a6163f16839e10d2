//! The text of `retryscope advise`: the [`verdict`] on a retry policy, and the [`fix`].
//!
//! Both are methods of [`SpecAdvice`], which is an [`Advice`] together with the run's whole spec. The released methods
//! here forward to them.

mod fix;
pub(super) mod harm;
mod verdict;

use super::Advice;
use super::spec::SpecAdvice;
use crate::model::Scenario;
use crate::model::strategy::KeyPolicy;
use crate::search::assumption::PERSON_MUST_WAIT_SENTENCE;
use crate::search::fix::SweepResult;

impl Advice {
    /// The verdict and the extent of the search, as one paragraph.
    pub fn verdict(&self) -> String {
        self.verdict_lines().join(" ")
    }

    /// The verdict, followed by its details. A pass names its assumptions in the first line. The second line is an
    /// example of a failure, or says what "safe" means.
    pub fn verdict_lines(&self) -> Vec<String> {
        SpecAdvice::from(self).verdict_lines()
    }

    /// The fix as one paragraph.
    pub fn fix_summary(&self) -> String {
        let no_bullet = "";
        SpecAdvice::from(self).fix_lines(no_bullet).join(" ")
    }

    /// The fix as short lines. The first one sums it up, and each step starts with `- `, as in a Markdown list.
    pub fn fix_lines(&self) -> Vec<String> {
        SpecAdvice::from(self).fix_lines("- ")
    }
}

/// Sentences to append to a claim of safety, in the verdict or in the fix. Each sentence starts with a space.
fn general_caveats(scenario: &Scenario, results: &SweepResult) -> String {
    let mut caveats = String::new();

    // By default a contract keeps keys forever, which few real services do.
    let contract = &scenario.contract;
    let relies_on_key = contract.stores_keys() && scenario.strategy.key != KeyPolicy::None;
    if relies_on_key && contract.retention.limit().is_none() {
        caveats.push_str(" This assumes that keys never expire.");
    }

    // A person has to wait for requests in flight before deciding. The sentence does not say how many runs ask a
    // person, because a share of simulated runs would read like a rate in production.
    let some_runs_ask_person = results.escalations > 0;
    if some_runs_ask_person {
        caveats.push(' ');
        caveats.push_str(PERSON_MUST_WAIT_SENTENCE);
    }
    caveats
}
