//! The questions about one's own service and client: what is answered, and what is said of it.

use super::choice::{Way, turned};
use super::grid::named_contracts;
use super::maps::work::Task;
use crate::advise::{self, Advice, Question};
use crate::model::{Contract, Scenario};
use crate::sim::simulate;
use crate::trace::Trace;

#[derive(Debug)]
pub struct Advising {
    pub questions: Vec<Question>,
    pub cursor: usize,
    /// What the open run answers.
    run: Scenario,
    /// The service that it began with.
    service: Contract,
    answered: Scenario,
    /// What is said of the answers: a policy with many plans takes a while. What would mend it only where that was asked for.
    pub told: Task<Told>,
    /// Whether what would mend it was asked for.
    pub mended: bool,
    /// Whether it is to be saved as soon as it is known.
    pub saves: bool,
    pub refused: Option<String>,
}

#[derive(Clone, Debug)]
pub struct Told {
    pub advice: Advice,
    /// The run that goes wrong, or where none does the run as it is.
    pub shown: Option<Trace>,
}

impl Told {
    fn of(advice: Advice) -> Self {
        let shown = simulate(&advice.counterexample().unwrap_or_else(|| advice.scenario.clone())).ok();
        Self { advice, shown }
    }
}

impl Advising {
    pub fn new(scenario: Scenario) -> Self {
        let questions = advise::questions();
        let service = scenario.contract.clone();
        let run = scenario.clone();
        let told = Task::default();
        let answered = scenario;
        Self { questions, cursor: 0, run, service, answered, told, mended: false, saves: false, refused: None }
    }

    /// Finds out what there is to say, where that is not known yet.
    pub fn go_on(&mut self) {
        if !self.told.is_due() {
            return;
        }
        let ask = if self.mended { advise::advise } else { advise::judge };
        let answered = self.answered.clone();
        let known = self.told.latest.take();
        self.told.start(known, move |publisher| {
            if !advise::is_affordable(&answered) {
                return;
            }
            let told = Told::of(ask(&answered, &publisher.stop));
            if !publisher.is_stopped() {
                publisher.publish(told, (1, 1));
            }
        });
    }

    pub const fn scenario(&self) -> &Scenario {
        &self.answered
    }

    /// What would mend the policy, once that is known.
    pub fn mend_known(&self) -> Option<&Advice> {
        self.told.latest.as_ref().filter(|_| self.mended && self.told.is_over()).map(|told| &told.advice)
    }

    /// Whether what is known by now is to be saved. Told once.
    pub fn take_save(&mut self) -> bool {
        self.mend_known().is_some() && std::mem::take(&mut self.saves)
    }

    pub fn is_about(&self, run: &Scenario) -> bool {
        advise::is_same(&self.run, &advise::about(run))
    }

    /// The run to open, which has these answers: the one that goes wrong, where one does.
    pub fn open(&mut self) -> Scenario {
        self.run.clone_from(&self.answered);
        let told = self.told.latest.as_ref();
        told.and_then(|told| told.advice.counterexample()).unwrap_or_else(|| self.answered.clone())
    }

    pub fn question(&self) -> &Question {
        &self.questions[self.cursor.min(self.questions.len() - 1)]
    }

    /// The next answer to the chosen question, or the one before.
    pub fn turn(&mut self, way: Way) {
        let question = self.question();
        let next = |place: usize| turned(place, question.answers.len(), way);
        let first = question.given(self.scenario()).map_or(0, next);
        let mut refused = None;
        for place in std::iter::successors(Some(first), |place| Some(next(*place))).take(question.answers.len()) {
            let answer = &question.answers[place];
            match answer.apply(self.scenario()) {
                Ok(mut scenario) => {
                    // Back at what it promises, it has its name again.
                    if advise::is_same_service(&scenario.contract, &self.service) {
                        scenario.contract.clone_from(&self.service);
                    }
                    self.take(scenario);
                    break;
                }
                // Passed over, and why is told.
                Err(error) => refused = refused.or_else(|| Some(format!("Not \"{}\": {error}", answer.say))),
            }
        }
        self.refused = refused;
    }

    pub fn turn_contract(&mut self, way: Way) {
        let all = named_contracts(&self.scenario().contract);
        let now = all.iter().position(|preset| preset.name == self.scenario().contract.name);
        let next = now.map_or(0, |now| turned(now, all.len(), way));
        self.service.clone_from(&all[next]);
        self.take(Scenario { contract: all[next].clone(), ..self.scenario().clone() });
    }

    pub fn mend(&mut self) {
        if !std::mem::replace(&mut self.mended, true) {
            self.told.renew();
        }
    }

    /// All of it as a checklist, when it is known.
    pub fn save(&mut self) {
        self.mend();
        self.saves = true;
    }

    /// The answers as they were, with the mend, where one was found.
    pub fn adopt(&mut self) {
        // The service stays as it was answered.
        let contract = self.scenario().contract.clone();
        if let Some(mended) = self.mend_known().map(Advice::mended) {
            self.take(Scenario { contract, ..mended });
        }
    }

    fn take(&mut self, scenario: Scenario) {
        let cursor = self.cursor;
        let run = self.run.clone();
        let service = self.service.clone();
        *self = Self { cursor, run, service, ..Self::new(scenario) };
    }
}
