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
        self.counterexample().unwrap_or(faultless)
    }

    /// The check's run in which the current policy does harm, if any. It is named after its strategy and service.
    pub fn counterexample(&self) -> Option<RunSpec> {
        let Scenario { strategy, contract, .. } = self.spec.base_scenario();
        let name = Text::new(&format!("{} under {}", strategy.name, contract.name));
        Some(self.simulate_example_failure()?.spec().edited(|parts| parts.base_scenario.name = name))
    }

    /// The run to save for CI: the fixed client, or the current policy if that is safe or no fix has been sought.
    ///
    /// Either is saved as the safety check ran it. So a service with no lock and no processing time keeps the 2 s of
    /// work that the check gave it to let requests overlap.
    pub fn recommended_spec(&self) -> RunSpec {
        let policy = if self.results.proposes_changes() {
            recipe::spec_with_fixed_client(&self.spec)
        } else {
            self.searched_spec()
        };
        if self.results.is_recommendation_safe() {
            // A safe policy needs no saved fault, because CI injects the faults with `retryscope explore`.
            return policy;
        }

        // The policy is still unsafe, for example because the service ignores keys. If it survives a lost response,
        // save the run with that fault. `retryscope check` then passes today, and fails if someone adds an unsafe
        // retry.
        let with_lost_response = policy.with_fault(lost_response());
        // A run that states no expectations is expected to take effect exactly once.
        let takes_effect_once = with_lost_response.simulate().is_ok_and(|run| run.unmet_expectations().is_empty());
        if takes_effect_once { with_lost_response } else { policy }
    }

    /// The `Scenario` that comes closest to [`Self::recommended_spec`], without that run's fault.
    pub fn recommended_scenario(&self) -> Scenario {
        let recommended = without_fault_or_expectations(&self.recommended_spec());
        // A fixed client relies on a record, which a `Scenario` lacks. `closest_scenario` imitates the record by giving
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
