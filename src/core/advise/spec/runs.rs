//! Chooses the two runs that go with the verdict of `retryscope advise`: one to watch, and one to save for CI.
//!
//! For a naive retry, the *example* is a run that charges twice after a lost response. The *recommended* run has the
//! fixed client, which pins its key.

use super::SpecAdvice;
use crate::advise::searched::without_fault_or_expectations;
use crate::advise::{recipe, released};
use crate::model::spec::{HasSpec as _, RunSpec};
use crate::model::{Fault, Scenario, Text};

impl SpecAdvice {
    /// The run that shows the verdict best. For a safe policy, that is the lost response which it survives.
    pub fn example_run(&self) -> RunSpec {
        let faultless = without_fault_or_expectations(&self.spec);
        if self.results.is_safe() {
            return faultless.with_fault(lost_response());
        }
        // Show the harm. A policy that merely never completes the task has no counterexample, so show it without
        // faults.
        self.counterexample().unwrap_or(faultless)
    }

    /// A run in which the current policy causes a duplicate or a false report, if one was found. The run is named after
    /// its strategy and its service.
    pub fn counterexample(&self) -> Option<RunSpec> {
        let Scenario { strategy, contract, .. } = self.spec.base_scenario();
        let name = Text::new(&format!("{} under {}", strategy.name, contract.name));
        Some(self.simulate_example_failure()?.spec().edited(|parts| parts.base_scenario.name = name))
    }

    /// The run to save for CI. It has the fixed client if the advice proposes changes, and otherwise the current one.
    ///
    /// | That client | The saved fault |
    /// |---|---|
    /// | Is safe | None |
    /// | Is unsafe, but survives a lost response | The lost response |
    /// | Does not survive a lost response | None |
    ///
    /// The service is saved as the safety check simulated it, which may add 2 s of processing time.
    pub fn recommended_spec(&self) -> RunSpec {
        // Start from the run that the safety check was given. It has neither the user's fault nor any expectations.
        let faultless = if self.results.proposes_changes() {
            recipe::spec_with_fixed_client(&self.spec)
        } else {
            self.searched_spec()
        };
        if self.results.is_recommendation_safe() {
            // A safe policy needs no saved fault, because CI injects the faults with `retryscope explore`.
            return faultless;
        }

        // Suppose that the service ignores keys, so the fixed client sends once. A redelivery still charges twice, but
        // a lost response does not. Save the lost response as a regression test, which fails if someone adds a retry.
        let with_lost_response = faultless.with_fault(lost_response());
        // This run has only the default expectation, which is exactly one effect.
        let takes_effect_once = with_lost_response.simulate().is_ok_and(|run| run.unmet_expectations().is_empty());
        if takes_effect_once { with_lost_response } else { faultless }
    }

    /// [`Self::recommended_spec`] without its fault, for a caller that needs a plain `Scenario`.
    pub fn recommended_scenario(&self) -> Scenario {
        let recommended = without_fault_or_expectations(&self.recommended_spec());
        // A fixed client pins its key, which a `Scenario` cannot express. `closest_scenario` imitates pinning by giving
        // every retry the first arguments.
        if self.results.proposes_changes() {
            released::closest_scenario(&recommended)
        } else {
            recommended.to_scenario()
        }
    }
}

fn lost_response() -> Fault {
    Fault::preset("lost-ack").expect("a preset")
}
