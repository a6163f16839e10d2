//! Describes whether the user's current retry policy is safe.
//!
//! | Verdict | Its lines, in order |
//! |---|---|
//! | Safe | "Safe, if …", the meaning of "safe", perhaps advice to pin the key, "Not tested: …", "Searched …" |
//! | Not safe | "Not safe: it can …", "Example: …", the assumptions that failed, and a hint or "Searched …" |
//! | Unknown | "Unknown: some runs have too many events to simulate." |
//!
//! The verdict rests on every combination of faults within *bounds*, such as two faults in three calls, and on a few
//! *extra runs*, such as an agent crash. An *assumption* is a condition that the policy relies on, such as that the
//! service still has the key. Each one becomes a clause of "Safe, if …".

use super::general_caveats;
use crate::advise::spec::SpecAdvice;
use crate::model::kind::words;
use crate::model::spec::HasSpec as _;
use crate::search::assumption::if_clause_suffix;
use crate::search::coverage::{self, StatedFault};
use crate::search::safety::assumed::describe_harm;

impl SpecAdvice {
    /// The verdict, followed by its details.
    pub fn verdict_lines(&self) -> Vec<String> {
        if self.current_policy_results().passes() { self.lines_if_safe() } else { self.lines_if_unsafe_or_unknown() }
    }

    fn lines_if_safe(&self) -> Vec<String> {
        let assumptions = self.assumptions();
        let if_clauses = if_clause_suffix(&assumptions.relied_on);
        let mut lines = vec![format!("Safe{if_clauses}."), self.meaning_of_safe()];
        lines.extend(assumptions.pinned_key_recommendation());
        lines.extend([self.untested_sentence(), self.describe_bounds_briefly()]);
        lines
    }

    fn lines_if_unsafe_or_unknown(&self) -> Vec<String> {
        let failure = self.simulate_example_failure();
        let mut lines = vec![self.negative_verdict()];
        lines.extend(failure.iter().map(|failure| format!("Example: {}.", failure.describe())));
        lines.extend(self.assumptions().describe_failed());
        if let Some(failure) = failure {
            // After a crash, end with a hint on what the agent should save. Otherwise end with "Searched …".
            lines.push(failure.hint().unwrap_or_else(|| self.describe_bounds_briefly()));
        }
        lines
    }

    fn describe_bounds_briefly(&self) -> String {
        let extra_runs = coverage::describe_extra_runs(self.extra_runs()).join(", ");
        format!("Searched {}, plus {extra_runs}.", self.bounds().brief(self.spec().settings()))
    }

    /// The first line of the verdicts "Not safe" and "Unknown".
    pub fn negative_verdict(&self) -> String {
        let results = self.current_policy_results();
        if let Some(problem_without_faults) = results.baseline_problem() {
            return format!("Not safe. {problem_without_faults}");
        }
        let Some((_plan, stored_outcome)) = results.example_failure() else {
            // No run went wrong, yet the policy did not pass. So the check must be incomplete.
            return "Unknown: some runs have too many events to simulate.".to_owned();
        };

        // Simulate that same failure again, because a whole run says more about the harm than its stored outcome does.
        let reproduced_failure = self.simulate_example_failure();
        let harm = match reproduced_failure {
            Some(failure) => describe_harm(&failure),
            // The failure did not recur, so only its stored outcome is known.
            None => words::outcome_words(*stored_outcome).verb_phrase,
        };
        // `harm` speaks of a charge, but the task may have another effect, such as an email.
        format!("Not safe: it can {}.", self.spec().settings().task.effect().substitute_nouns(harm))
    }

    /// What "safe" promises for this policy.
    pub fn meaning_of_safe(&self) -> String {
        let caveats = general_caveats(self.spec().settings(), self.current_policy_results());
        format!("It causes no duplicate and no false report.{caveats}")
    }

    /// A sentence that names what the check has left out.
    pub fn untested_sentence(&self) -> String {
        // The check has also run the fault that the user's file states, so do not list that fault as untested.
        let untested = coverage::untested_given_stated_fault(
            StatedFault::Covered,
            &self.searched_spec_with_stated_fault(),
            &self.bounds(),
            self.extra_runs(),
        );
        format!("Not tested: {untested}.")
    }

    /// The long form of the "Searched …" line, for a report's "Bounds:" line and its JSON.
    pub fn describe_bounds(&self) -> String {
        coverage::describe_bounds(&self.searched_spec(), &self.bounds(), self.extra_runs())
    }
}
