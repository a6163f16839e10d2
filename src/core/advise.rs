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
use crate::recipe::fix::service::OVERLAP;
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
    /// The outcomes of the current policy.
    pub now: SweepResult,
    /// The fix.
    pub mend: Remedy,
    /// The recipe, if the client cannot become safe on its own. For a service without keys, it sends once.
    pub meanwhile: Option<Fix>,
}

#[derive(Clone, Debug)]
pub enum Remedy {
    Unneeded,
    /// Changing the retry policy is enough.
    Policy(Fix),
    /// The service has to change along with the policy.
    Answers {
        answers: Vec<Answer>,
        scenario: Box<Scenario>,
        /// The policy that is safe once the service has made the changes in `answers`, which give `scenario`.
        mend: Fix,
    },
    /// No fix was found.
    None,
}

/// The bounds of the exhaustive search. An SDK (`transport`) that retries twice can hide both faults from the harness,
/// whose own retries would go untested. So with an SDK, the search adds an outage, which hits many calls.
pub fn bounds(scenario: &Scenario) -> Bounds {
    let bounds = Bounds { calls: 3, faults: 2, ..Bounds::default() };
    let Some(transport) = &scenario.strategy.transport else { return bounds };
    let calls = (transport.retries.get() + 1).clamp(bounds.calls, CALLS_MAX);
    Bounds { calls, outages: vec![OutageResponse::Nothing], ..bounds }
}

/// Faults are injected into at most this many calls, which keeps the search interactive.
const CALLS_MAX: u32 = 12;

/// Gives a service that does not lock its keys some processing time. Otherwise two requests could never overlap.
fn for_search(scenario: &Scenario) -> Scenario {
    let mut judged = scenario.clone();
    if judged.contract.in_progress == InProgress::BothRun && judged.contract.processing.is_zero() {
        judged.contract.processing = OVERLAP;
    }
    judged
}

/// Whether the search will finish in reasonable time.
pub fn is_affordable(scenario: &Scenario) -> bool {
    explore::is_affordable(scenario, &bounds(scenario))
}

/// The error message if it will not.
pub const TOO_LONG: &str = "found runs that are too long to search, allowed: fewer attempts, such as 10";

/// Judges the scenario's policy without looking for a fix. If `stop` is raised, the result is incomplete.
pub fn judge(scenario: &Scenario, stop: &AtomicBool) -> Advice {
    Advice { scenario: scenario.clone(), ..SpecAdvice::judge(&RunSpec::of(scenario.clone()), stop).into_advice() }
}

/// Judges the scenario's policy and checks the recipe for it. If `stop` is raised, the result is incomplete.
pub fn advise(scenario: &Scenario, stop: &AtomicBool) -> Advice {
    Advice { scenario: scenario.clone(), ..SpecAdvice::advise(&RunSpec::of(scenario.clone()), stop).into_advice() }
}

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

    /// The best scenario that the user can have with today's service. It only comes close to the recipe, because this
    /// type cannot hold a record or a key lifetime.
    pub fn recommended(&self) -> Scenario {
        Scenario { fault: self.scenario.fault.clone(), ..SpecAdvice::from(self).recommended_scenario() }
    }

    /// The results of the recommended policy against today's service.
    fn recommended_results(&self) -> &SweepResult {
        match (&self.mend, &self.meanwhile) {
            (Remedy::Policy(fix), _) | (_, Some(fix)) => &fix.swept,
            _ => &self.now,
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
