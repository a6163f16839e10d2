//! Advice on a user's own client and service: a verdict, the smallest fix, and a checklist.
//!
//! The answers to ten questions describe a scenario. Its retry policy is *safe* if no run of the
//! [safety check](crate::search::safety) within [`bounds`] ends in a duplicate or a false report.

mod changes;
pub mod checklist;
mod deprecated;
pub(crate) mod questionnaire;
mod remedy;
mod rewording;
pub(crate) mod send_once;
mod text;

use std::sync::atomic::AtomicBool;

use crate::model::contract::InProgress;
use crate::model::fault::OutageResponse;
use crate::model::{Scenario, SimDuration, Text};
use crate::search::fix::{Fix, SweepResult, is_unsafe, is_wrong};
use crate::search::safety::{self, Failure};
use crate::search::{Bounds, explore};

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
    /// The smallest fix.
    pub mend: Remedy,
    /// The policy for today, if the client cannot become safe on its own. For a service without keys, it sends once.
    /// Otherwise it is the least harmful one.
    pub meanwhile: Option<Fix>,
}

#[derive(Clone, Debug)]
pub enum Remedy {
    Unneeded,
    /// Changing the retry policy is enough.
    Policy(Fix),
    /// One or two other answers have to change along with the policy.
    Answers {
        answers: Vec<Answer>,
        scenario: Box<Scenario>,
        /// The policy that is safe once they have.
        mend: Fix,
    },
    /// No fix was found.
    None,
}

/// The bounds of the exhaustive search. A retrying SDK absorbs two single faults, so for it the search adds an
/// outage.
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
        judged.contract.processing = SimDuration::secs(2);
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
    let sweep = |is_forbidden| safety::sweep(&for_search(scenario), &bounds(scenario), is_forbidden, stop);
    // A duplicate or a false success is the more important counterexample, so look for one first.
    let mut now = sweep(is_unsafe);
    if now.wrong.is_none() && now.false_failures > 0 {
        now = sweep(is_wrong);
    }
    Advice { scenario: scenario.clone(), now, mend: Remedy::Unneeded, meanwhile: None }
}

/// Judges the scenario's policy and finds the smallest fix. If `stop` is raised, the result is incomplete.
pub fn advise(scenario: &Scenario, stop: &AtomicBool) -> Advice {
    let mut advice = judge(scenario, stop);
    if !advice.is_safe() {
        advice.mend = remedy::find(scenario, stop);
    }
    if !advice.is_recommendation_safe() {
        advice.meanwhile = if scenario.contract.stores_keys() {
            remedy::least_harmful(scenario, stop)
        } else {
            Some(send_once::policy(scenario, stop))
        };
    }
    advice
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
        let name = Text::new(&format!("{} under {}", self.scenario.strategy.name, self.scenario.contract.name));
        Some(Scenario { name, ..self.failure()?.scenario })
    }

    fn failure(&self) -> Option<Failure> {
        safety::failure_behind(&for_search(&self.scenario), &self.now)
    }

    /// The best scenario the user can have today: the fix if it is entirely client-side, otherwise the policy of
    /// [`Self::meanwhile`] against the unchanged service.
    pub fn recommended(&self) -> Scenario {
        if self.sends_once() {
            return for_search(&send_once::scenario(&self.scenario));
        }
        let (scenario, fix) = self.achievable();
        let strategy = fix.map_or(&scenario.strategy, |fix| &fix.strategy);
        Scenario { strategy: strategy.clone(), ..for_search(scenario) }
    }

    /// Whether the advice for today is to send once, because the service takes no keys.
    pub(crate) fn sends_once(&self) -> bool {
        self.meanwhile.is_some() && !self.scenario.contract.stores_keys()
    }

    /// The steps that lead to [`Self::meanwhile`].
    fn steps_for_today(&self) -> Vec<String> {
        match &self.meanwhile {
            Some(_) if self.sends_once() => send_once::steps(&self.scenario),
            Some(fix) if fix.strategy.max_attempts.get() == 1 => changes::without_resending(&self.scenario, fix),
            Some(fix) => changes(&self.scenario, fix),
            None => Vec::new(),
        }
    }

    fn achievable(&self) -> (&Scenario, Option<&Fix>) {
        match &self.mend {
            Remedy::Policy(fix) => (&self.scenario, Some(fix)),
            Remedy::Answers { answers, scenario, mend: fix } if !needs_service_change(answers) => (scenario, Some(fix)),
            _ => (&self.scenario, self.meanwhile.as_ref()),
        }
    }

    /// Whether the recommended policy escalates under any plan.
    fn escalates(&self) -> bool {
        self.achievable().1.map_or(&self.now, |fix| &fix.swept).escalations > 0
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
