//! A challenge, together with its rules and the spec of its run. [`Challenge`] is released and cannot gain fields, so
//! [`ChallengeSpec`] wraps it.

use std::sync::Arc;

use super::monitor::SearchMonitor;
use super::rules::ChallengeRules;
use super::{Challenge, Kind};
use crate::model::circumstance::{Circumstance, CircumstanceKind};
use crate::model::spec::RunSpec;
use crate::model::{Fault, FaultPlan, Text};

#[derive(Clone, Debug, PartialEq)]
pub struct ChallengeSpec {
    /// The texts, the kind and the fault limit. Its `scenario` is only an approximation of `spec`.
    pub(super) challenge: Challenge,
    pub(super) spec: RunSpec,
    pub(super) rules: ChallengeRules,
    pub(super) notes: Vec<Text>,
    pub(super) moral: Option<Text>,
    pub(super) monitor: Arc<SearchMonitor>,
}

impl ChallengeSpec {
    pub(super) fn new(challenge: Challenge, spec: RunSpec, rules: ChallengeRules) -> Self {
        Self { challenge, spec, rules, notes: Vec::new(), moral: None, monitor: Arc::default() }
    }

    /// A copy whose searches report to `monitor`, and stop if that is cancelled.
    pub fn with_monitor(&self, monitor: Arc<SearchMonitor>) -> Self {
        Self { monitor, ..self.clone() }
    }

    /// The facts about the agent and the service that a player needs.
    pub fn notes(&self) -> &[Text] {
        &self.notes
    }

    /// The sentence that a player reads after a win.
    pub const fn moral(&self) -> Option<&Text> {
        self.moral.as_ref()
    }

    /// The texts and limits. Do not call the grading methods of the returned `Challenge`, which lacks the spec and the
    /// rules.
    pub const fn challenge(&self) -> &Challenge {
        &self.challenge
    }

    pub const fn rules(&self) -> &ChallengeRules {
        &self.rules
    }

    pub(super) const fn kind(&self) -> Kind {
        self.challenge.kind
    }

    /// The most faults in one run.
    pub(super) const fn fault_limit(&self) -> u32 {
        self.challenge.faults.get()
    }

    /// The run that the player starts with. It has none of the circumstances that the player can choose to add.
    pub fn initial_run(&self) -> RunSpec {
        self.rules.without_offered_circumstances(&self.spec).edited(|scenario| {
            // A player who fixes a strategy first sees it under the file's fault. Other players inject their own.
            if self.challenge.kind != Kind::Mend {
                scenario.fault = Fault { name: Text::new("yours"), plan: FaultPlan::default() };
            }
            scenario.name = self.challenge.name.clone();
            scenario.about = None;
            scenario.expect = None;
        })
    }

    /// Every circumstance that a run can have: first those that always hold, then those that the player can add.
    pub fn possible_circumstances(&self) -> Vec<Circumstance> {
        let fixed = self.rules.without_offered_circumstances(&self.spec);
        [fixed.circumstances(), &self.rules.offered_circumstances].concat()
    }

    /// Whether the model can reword its retries in this challenge.
    pub fn has_rewording(&self) -> bool {
        self.possible_circumstances().iter().any(|circumstance| circumstance.kind() == CircumstanceKind::Rewording)
    }
}

impl ChallengeSpec {
    /// The input of the run.
    pub const fn spec(&self) -> &RunSpec {
        &self.spec
    }
}
