//! Advice on a user's own client and service: a verdict, the recipe as this service needs it, and a checklist.
//!
//! A user answers ten questions, such as "How long does the service keep a key?", and the answers make up a scenario.
//! Its retry policy is *safe* if no run of the [safety check](crate::search::safety) within [`bounds`] ends in a
//! duplicate or a false report. That check tries many *plans*: lists of faults, such as "response 1 is lost".

mod changes;
pub mod checklist;
pub(crate) mod ci;
mod deprecated;
pub(crate) mod questionnaire;
mod recipe;
mod rewording;
pub(crate) mod spec;
pub(crate) mod text;

use std::sync::atomic::AtomicBool;

use crate::model::Scenario;
use crate::model::contract::InProgress;
use crate::model::fault::OutageResponse;
use crate::model::spec::RunSpec;
use crate::recipe::fix::service::UNLOCKED_PROCESSING_MIN;
use crate::search::fix::{Fix, SweepResult};
use crate::search::{Bounds, explore};
use spec::SpecAdvice;

pub use changes::changes;
pub use deprecated::*;
pub use questionnaire::{
    Answer, Question, answered, default_scenario, is_same, is_same_service, questions, without_fault,
};

/// The verdict on a retry policy, and how to fix it.
#[derive(Clone, Debug)]
pub struct Advice {
    /// The client and service that the answers describe.
    pub scenario: Scenario,
    /// The outcomes of the current policy under all plans.
    pub now: SweepResult,
    /// The fix.
    pub mend: Remedy,
    /// The policy to use in the meantime, if changes to the client are not enough. For example, until a service
    /// supports keys, the client sends once and asks a person after a timeout.
    pub meanwhile: Option<Fix>,
}

/// The changes that make a client safe. A [`Fix`] is a new retry policy, with its outcomes under all plans.
#[derive(Clone, Debug)]
pub enum Remedy {
    /// The policy is safe already, or it was only judged and no fix was looked for.
    Unneeded,
    /// Changing the retry policy is enough.
    Policy(Fix),
    /// The service has to change along with the policy.
    Answers {
        /// The changes, as new answers to the questions. For example, the service keeps keys for longer.
        answers: Vec<Answer>,
        /// The user's scenario with the new answers applied.
        scenario: Box<Scenario>,
        /// The policy that is safe in the new `scenario`.
        mend: Fix,
    },
    /// No fix was found.
    None,
}

/// Judges the scenario's policy without looking for a fix. If `stop` is raised, the result is incomplete.
pub fn judge(scenario: &Scenario, stop: &AtomicBool) -> Advice {
    Advice {
        scenario: scenario.clone(),
        ..SpecAdvice::judge(&RunSpec::from_scenario(scenario.clone()), stop).into_advice()
    }
}

/// Judges the scenario's policy and checks the recipe for it. If `stop` is raised, the result is incomplete.
pub fn advise(scenario: &Scenario, stop: &AtomicBool) -> Advice {
    Advice {
        scenario: scenario.clone(),
        ..SpecAdvice::advise(&RunSpec::from_scenario(scenario.clone()), stop).into_advice()
    }
}

/// The bounds of the exhaustive search: up to two faults in the first three calls, and more if an SDK retries.
pub fn bounds(scenario: &Scenario) -> Bounds {
    let bounds = Bounds { calls: 3, faults: 2, ..Bounds::default() };
    let Some(sdk) = &scenario.strategy.transport else { return bounds };

    // An SDK that retries twice can hide both faults from the harness, whose own retries would go untested. So the
    // search adds an outage, during which no call gets a response.
    let calls = (sdk.retries.get() + 1).clamp(bounds.calls, CALLS_MAX);
    Bounds { calls, outages: vec![OutageResponse::Nothing], ..bounds }
}

/// Faults are injected into at most this many calls, which keeps the search interactive.
const CALLS_MAX: u32 = 12;

/// Gives a service that does not lock its keys some processing time. Otherwise two requests could never overlap.
fn with_time_to_overlap(scenario: &Scenario) -> Scenario {
    let mut scenario = scenario.clone();
    if scenario.contract.in_progress == InProgress::BothRun && scenario.contract.processing.is_zero() {
        scenario.contract.processing = UNLOCKED_PROCESSING_MIN;
    }
    scenario
}

/// Whether the search will finish in reasonable time.
pub fn is_affordable(scenario: &Scenario) -> bool {
    explore::is_affordable(scenario, &bounds(scenario))
}

/// The error message for a scenario that fails [`is_affordable`].
pub const TOO_LONG: &str = "found runs that are too long to search, allowed: fewer attempts, such as 10";

fn needs_service_change(answers: &[Answer]) -> bool {
    answers.iter().any(Answer::is_of_service)
}

impl Advice {
    /// Whether the task can complete, and no plan leads to a duplicate, a false success or a false failure.
    pub const fn is_safe(&self) -> bool {
        self.now.is_right()
    }

    /// The smallest failing run, if there is one.
    pub fn counterexample(&self) -> Option<Scenario> {
        SpecAdvice::from(self).counterexample().map(|run| run.to_scenario())
    }

    /// The best scenario that the user can have with today's service. It only comes close to the recipe, because a
    /// [`Scenario`] cannot hold a record or a key lifetime.
    pub fn recommended(&self) -> Scenario {
        Scenario { fault: self.scenario.fault.clone(), ..SpecAdvice::from(self).recommended_scenario() }
    }

    /// The results of the recommended policy against today's service.
    fn recommended_results(&self) -> &SweepResult {
        if let Remedy::Policy(fix) = &self.mend {
            return &fix.swept;
        }
        match &self.meanwhile {
            Some(stopgap) => &stopgap.swept,
            None => &self.now,
        }
    }

    /// Whether the recommended scenario is safe.
    pub fn is_recommendation_safe(&self) -> bool {
        match &self.mend {
            Remedy::Unneeded | Remedy::Policy(_) => true,
            Remedy::Answers { answers, .. } => !needs_service_change(answers),
            Remedy::None => self.is_safe(),
        }
    }
}
