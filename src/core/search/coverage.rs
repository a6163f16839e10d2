//! What a safety check covers.
//!
//! - [`describe_tested`] writes "up to 3 faults in 4 calls (…); an agent crash".
//! - [`describe_untested`] writes "more faults, other crashes, …".
//! - [`without_copies`] narrows the coverage, for the option `--no-copies`.

mod tested;
mod untested;

pub(crate) use self::tested::describe_extra_runs;
use self::tested::describe_search;
pub use self::tested::{
    ExtraRunOutcome, describe_bounds, describe_ordinary_events, describe_tested, describe_trigger, extra_run_outcomes,
};
pub use self::untested::describe_untested;
pub(crate) use self::untested::{StatedFault, untested_given_stated_fault, untested_in_brief};
use super::bounds::{Bounds, FaultKind};
use crate::model::Scenario;
use crate::model::spec::RunSpec;

/// The same bounds without the faults that deliver a request more than once: a copy, or a queue's redelivery
/// (`Leased`).
pub fn without_copies(mut bounds: Bounds) -> Bounds {
    bounds.kinds.retain(|kind| !matches!(kind, FaultKind::Copied | FaultKind::Leased));
    bounds
}

// Released forms of the two main texts, for a caller that has not simulated the extra runs.
impl Bounds {
    /// Like [`describe_tested`], but names the usual extra runs, even if a given safety check makes fewer.
    pub fn tested(&self) -> String {
        let extra = if self.has_extra_runs() { "; an agent crash; every attempt failing; ordinary events" } else { "" };
        format!("{}{extra}", describe_search(self))
    }

    /// What the check leaves out for this scenario, as a comma-separated list. A policy that passes the check can
    /// still fail in any of these cases.
    pub fn untested(&self, scenario: &Scenario) -> String {
        RunSpec::from_scenario(scenario.clone()).describe_untested(self)
    }
}
