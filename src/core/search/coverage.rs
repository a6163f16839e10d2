//! What a search did and did not try, in plain terms.

use super::{Bounds, FaultKind};
use crate::model::Scenario;
use crate::model::number::counted;
use crate::model::spec::RunSpec;
use crate::model::strategy::Verify;

impl Bounds {
    /// The faults that the [safety check](super::safety) injects, as a phrase.
    pub fn tested(&self) -> String {
        let kinds = if self.kinds == FaultKind::USUAL && self.outages.is_empty() {
            "lost, late or repeated requests, lost responses, errors after a commit".to_owned()
        } else {
            self.names().join(", ")
        };
        let extra = if self.has_extra_runs() { "; an agent crash; every attempt failing" } else { "" };
        format!("up to {} in {} ({kinds}){extra}", counted(self.faults, "fault"), counted(self.calls, "call"))
    }

    /// The main hazards that the check leaves out for this scenario, as a comma-separated list. A policy that passes
    /// the check can still fail under any of them.
    pub fn untested(&self, scenario: &Scenario) -> String {
        self.untested_for(&RunSpec::of(scenario.clone()))
    }

    pub(super) fn untested_for(&self, spec: &RunSpec) -> String {
        let scenario = spec.nearest();
        let strategy = &scenario.strategy;
        let mut hazards = vec!["more faults".to_owned()];
        let has_crash = self.has_extra_runs() || strategy.crash.is_some() || self.kinds.contains(&FaultKind::Crash);
        hazards.push(if has_crash { "other crashes" } else { "crashes" }.to_owned());
        if spec.plain().strategy.drift.is_none() && spec.rewording().is_none() {
            hazards.push("reworded retries".to_owned());
        }
        if strategy.verify != Verify::None && !self.kinds.iter().any(|kind| kind.is_of_lookup()) {
            hazards.push("failed lookups".to_owned());
        }
        if self.outages.is_empty() {
            hazards.push("outages".to_owned());
        }
        hazards.push(format!("delays over {}", scenario.horizon.human()));
        hazards.join(", ")
    }
}
