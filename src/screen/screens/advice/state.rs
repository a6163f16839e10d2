//! The state of the Advice screen: a questionnaire about the user's client and service, and the verdict on them.
//!
//! The user's answers are stored as a `RunSpec`: a scenario (its `plain` part), plus the circumstances and the pinned
//! or hashed key that a `Scenario` cannot hold. For example, the answer "24 hours" sets the contract's key retention.
//! After each change, a background search looks for a *counterexample*: faults under which that client goes wrong.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use retryscope_core::advise::{self, Advice, Answer, Question};
use retryscope_core::internal::advise::{
    RETENTION, SpecAdvice, all_questions, answered_spec, faultless, given_in, is_relevant, is_same_spec,
    retention_answer, usual_task,
};
use retryscope_core::internal::circumstance::CircumstanceKind;
use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::contract::Retention;
use retryscope_core::model::{Contract, Scenario};
use retryscope_core::trace::Trace;

use crate::keys::step::{StepDirection, wrapping_step};
use crate::runs::grid::named_contracts;
use crate::runs::task::{Spawner, Task};

/// The longest text of a typed retention.
const TYPED_MAX: usize = 12;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Page {
    Questions,
    /// The verdict, the run that proves it, and the first actions.
    Advice,
    /// All assumptions and changes, with the evidence.
    Details,
    Recipe,
}

/// Whether the user has answered the question on key retention. Its prefilled answer, "forever", is rarely true.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RetentionAnswer {
    Assumed,
    /// The user asked for the advice, and was sent to this question first. The advice follows once it is answered.
    Awaited,
    Given,
}

#[derive(Debug)]
pub struct AdviceState {
    /// The questions that the answers so far have left relevant.
    pub questions: Vec<Question>,
    pub cursor: usize,
    /// The open run that prefilled the answers.
    run: RunSpec,
    /// The contract that the answers started from.
    service: Contract,
    /// The client and the service that the answers describe, under the open run's fault.
    answered: RunSpec,
    /// `answered` without its fault, as the type that the public [`Self::scenario`] returns.
    scenario: Scenario,
    /// The retention that the user is typing.
    typed: Option<String>,
    /// The background search. It looks for a fix only on request, because that is slower.
    pub told: Task<Assessment>,
    /// The number of runs that the background search has simulated.
    simulated_runs: Arc<AtomicU64>,
    /// Whether the user asked for a fix.
    pub mended: bool,
    /// Whether to save the advice as soon as the search ends.
    pub saves: bool,
    /// Why an answer was skipped.
    pub refused: Option<String>,
    /// The advice whose fix was just applied to the answers.
    applied: Option<SpecAdvice>,
    page: Page,
    /// The details may need several screens. On the third, `[5, 9]` says that the second began with the sentence at
    /// index 5, and this one begins at 9.
    pub(super) continuations: Vec<usize>,
    retention: RetentionAnswer,
    /// Whether the user has said anything about their own client. Until then, a verdict would be about a preset.
    knows_client: bool,
}

#[derive(Clone, Debug)]
pub struct Assessment {
    pub advice: Advice,
    /// The counterexample, or a lost response that a safe policy survives.
    pub shown: Option<Trace>,
}

impl Assessment {
    fn of(advice: SpecAdvice) -> Self {
        let shown = advice.proof().simulate().ok();
        Self { advice: advice.into_advice(), shown }
    }
}

impl AdviceState {
    pub fn new(scenario: Scenario) -> Self {
        Self::of(&RunSpec::of(scenario))
    }

    /// Prefills the answers from a run.
    pub(crate) fn of(run: &RunSpec) -> Self {
        Self {
            questions: all_questions().into_iter().filter(|question| is_relevant(question, run.settings())).collect(),
            // A strategy that matches no preset is the user's own, so it already describes their client.
            knows_client: run.plain().strategy.known_as().is_none(),
            cursor: 0,
            run: faultless(run),
            service: run.settings().contract.clone(),
            // A file's `expect` states how the original run ends, which an answer may change.
            answered: run.with(|parts| parts.plain.expect = None),
            scenario: advise::without_fault(&run.to_scenario()),
            typed: None,
            told: Task::default(),
            simulated_runs: Arc::default(),
            mended: false,
            saves: false,
            refused: None,
            applied: None,
            page: Page::Questions,
            continuations: Vec::new(),
            retention: RetentionAnswer::Assumed,
        }
    }

    /// Starts the search if one is due.
    pub(crate) fn start_search_with(&mut self, spawner: &Spawner) {
        if !self.search().is_due() {
            return;
        }
        let needs_fix = self.is_fix_requested();
        self.simulated_runs = Arc::default();
        let progress = Arc::clone(&self.simulated_runs);
        let answered = self.answered.clone();
        let known = self.told.latest.take();
        // A changed answer discards the result. So any result here is about these answers, and is reused.
        let verdict = known.as_ref().map(|known| self.about_answers(&known.advice));
        self.told.start_with(spawner, known, move |publisher| {
            if !SpecAdvice::is_affordable(&answered) {
                return;
            }
            let verdict =
                verdict.unwrap_or_else(|| SpecAdvice::judge_with_progress(&answered, &publisher.stop, &progress));
            let assessment =
                Assessment::of(if needs_fix { verdict.with_fix(&publisher.stop, &progress) } else { verdict });
            if !publisher.is_stopped() {
                publisher.publish(assessment, (1, 1));
            }
        });
    }

    /// Zero until the background search has started.
    pub(crate) fn simulated_runs(&self) -> u64 {
        self.simulated_runs.load(Ordering::Relaxed)
    }

    /// The background search. The field is public, so it keeps its older name.
    pub(crate) const fn search(&self) -> &Task<Assessment> {
        &self.told
    }

    /// Whether the user asked for a fix. The field is public, so it keeps its older name.
    pub(crate) const fn is_fix_requested(&self) -> bool {
        self.mended
    }

    pub const fn scenario(&self) -> &Scenario {
        &self.scenario
    }

    /// The client and the service that the answers describe.
    pub(crate) const fn spec(&self) -> &RunSpec {
        &self.answered
    }

    /// Joins results of the background search to the answers that they are about.
    pub(crate) fn about_answers(&self, results: &Advice) -> SpecAdvice {
        SpecAdvice::new(self.answered.clone(), results.clone())
    }

    /// The advice including its fix, once the search has ended.
    pub fn completed_advice(&self) -> Option<&Advice> {
        if !self.is_fix_requested() || !self.search().is_over() {
            return None;
        }
        self.search().latest.as_ref().map(|assessment| &assessment.advice)
    }

    /// The advice for the checklist. Applying a fix only previews it, so the checklist still lists it as work to do.
    pub fn advice_to_save(&self) -> Option<&Advice> {
        self.applied.as_ref().map(SpecAdvice::results).or_else(|| self.completed_advice())
    }

    /// [`Self::advice_to_save`], with the pinned key and the circumstances that an `Advice` cannot hold.
    pub(crate) fn whole_advice_to_save(&self) -> Option<SpecAdvice> {
        self.applied.clone().or_else(|| self.completed_advice().map(|results| self.about_answers(results)))
    }

    pub(crate) const fn knows_client(&self) -> bool {
        self.knows_client
    }

    pub(crate) const fn is_preview(&self) -> bool {
        self.applied.is_some()
    }

    /// Returns `true` once, when a requested save is ready.
    pub fn take_save(&mut self) -> bool {
        self.advice_to_save().is_some() && std::mem::take(&mut self.saves)
    }

    pub fn is_about(&self, run: &Scenario) -> bool {
        self.is_about_run(&RunSpec::of(run.clone()))
    }

    pub(crate) fn is_about_run(&self, run: &RunSpec) -> bool {
        is_same_spec(&self.run, &faultless(run))
    }

    /// The run to play: the counterexample if there is one.
    pub fn open(&mut self) -> Scenario {
        self.open_run().to_scenario()
    }

    /// [`Self::open`] as a `RunSpec`. It becomes `self.run`, so the answers survive a return from playing it.
    pub(crate) fn open_run(&mut self) -> RunSpec {
        let latest = self.search().latest.as_ref();
        let proof = latest.map(|latest| self.about_answers(&latest.advice).proof());
        let run = proof.unwrap_or_else(|| faultless(&self.answered));
        self.run = faultless(&run);
        run
    }

    pub fn question(&self) -> &Question {
        &self.questions[self.cursor.min(self.questions.len() - 1)]
    }

    pub(crate) const fn page(&self) -> Page {
        self.page
    }

    /// Whether the advice is waiting for the answer to the current question, on key retention.
    pub(crate) fn asks_for_retention(&self) -> bool {
        self.retention == RetentionAnswer::Awaited && self.question().id == RETENTION
    }

    /// Accepts the current answer, and moves to the next question or page.
    pub(crate) fn advance(&mut self) {
        match self.page {
            Page::Questions if self.asks_for_retention() || self.cursor + 1 >= self.questions.len() => {
                self.show_advice();
            }
            Page::Questions => {
                self.accept_answer();
                self.cursor += 1;
            }
            Page::Advice => {
                self.page = Page::Details;
                self.continuations.clear();
            }
            Page::Details => self.page = Page::Recipe,
            Page::Recipe => {
                self.page = Page::Questions;
                self.cursor = 0;
            }
        }
    }

    pub(crate) fn show_questions(&mut self) {
        self.page = Page::Questions;
        self.refused = None;
    }

    /// Returns to the previous page, if there is one.
    pub(crate) fn go_back(&mut self) {
        if self.page == Page::Details && self.continuations.pop().is_some() {
            return;
        }
        self.page = match self.page {
            Page::Questions | Page::Advice => Page::Questions,
            Page::Details => Page::Advice,
            Page::Recipe => Page::Details,
        };
    }

    /// Shows the advice, or first the question on key retention if the advice would rely on an assumed answer.
    pub(crate) fn show_advice(&mut self) {
        self.accept_answer();
        let contract = &self.answered.settings().contract;
        let relies_on_it = contract.stores_keys() && contract.retention == Retention::Forever;
        match self.questions.iter().position(|question| question.id == RETENTION) {
            Some(index) if relies_on_it && self.retention != RetentionAnswer::Given => {
                self.cursor = index;
                self.retention = RetentionAnswer::Awaited;
            }
            _ => self.request_fix(),
        }
    }

    fn accept_answer(&mut self) {
        self.refused = None;
        self.knows_client |= self.asks_about_client();
        if self.question().id == RETENTION {
            self.retention = RetentionAnswer::Given;
        }
    }

    fn asks_about_client(&self) -> bool {
        !self.question().answers.iter().any(Answer::is_of_service)
    }

    /// Selects the next or previous valid answer to the current question.
    pub fn cycle_answer(&mut self, way: StepDirection) {
        let question = self.question();
        let next = |index: usize| wrapping_step(index, question.answers.len(), way);
        let first = given_in(question, &self.answered).map_or(0, next);
        let order: Vec<usize> =
            std::iter::successors(Some(first), |index| Some(next(*index))).take(question.answers.len()).collect();
        self.choose_first_valid(&order);
    }

    /// Selects an answer to the current question, unless it contradicts the others.
    pub(crate) fn choose_answer(&mut self, index: usize) {
        self.choose_first_valid(&[index]);
    }

    fn choose_first_valid(&mut self, indices: &[usize]) {
        let question = self.question();
        let mut refused = None;
        for answer in indices.iter().filter_map(|index| question.answers.get(*index)) {
            let Ok(changed) = answered_spec(&self.answered, &[answer]) else {
                let say = self.scenario().task.effect().reword(&answer.say);
                refused.get_or_insert(format!("Skipped \"{say}\", because it contradicts your other answers."));
                continue;
            };
            self.knows_client |= self.asks_about_client();
            self.set_answers(&changed);
            break;
        }
        self.refused = refused;
    }

    pub fn cycle_contract(&mut self, way: StepDirection) {
        let all = named_contracts(&self.scenario().contract);
        let now = all.iter().position(|preset| preset.name == self.scenario().contract.name);
        let next = now.map_or(0, |now| wrapping_step(now, all.len(), way));
        // A task that came with the old service changes with it, since not every service takes payments. The user's own
        // task stays.
        let has_usual_task = self.answered.is_plain() && self.answered.plain().task == usual_task(&self.service);
        self.service.clone_from(&all[next]);
        self.set_answers(&self.answered.flattened().with(|parts| {
            parts.plain.contract.clone_from(&all[next]);
            if has_usual_task {
                parts.plain.task = usual_task(&all[next]);
            }
        }));
        self.retention = RetentionAnswer::Assumed;
    }

    /// The retention that the user is typing.
    pub(crate) fn typed(&self) -> Option<&str> {
        self.typed.as_deref()
    }

    /// Opens the question on key retention, to type any time as its answer.
    pub(crate) fn start_typing(&mut self) {
        self.show_questions();
        match self.questions.iter().position(|question| question.id == RETENTION) {
            Some(index) => {
                self.cursor = index;
                self.typed = Some(String::new());
            }
            None => self.refused = Some("This service takes no keys, so it has no retention to enter.".to_owned()),
        }
    }

    pub(crate) fn type_character(&mut self, character: char) {
        if let Some(typed) = self.typed.as_mut().filter(|typed| typed.len() < TYPED_MAX) {
            typed.push(character);
        }
        self.refused = None;
    }

    pub(crate) fn delete_character(&mut self) {
        self.typed.as_mut().and_then(String::pop);
        self.refused = None;
    }

    pub(crate) fn cancel_typing(&mut self) {
        self.typed = None;
        self.refused = None;
    }

    /// Takes the typed time as the answer. Invalid text stays for correction.
    pub(crate) fn apply_typed(&mut self) {
        let answer = self.typed().and_then(|typed| retention_answer(typed).ok());
        match answer.and_then(|answer| answered_spec(&self.answered, &[&answer]).ok()) {
            Some(changed) => self.set_answers(&changed),
            None => {
                self.refused = Some("Type a whole number and a unit, such as 90s, 5m or 7d, up to 366d.".to_owned());
            }
        }
    }

    pub fn request_fix(&mut self) {
        self.knows_client = true;
        if self.page == Page::Questions {
            self.page = Page::Advice;
        }
        // Only the first request restarts the search, which then looks for a fix too.
        if !std::mem::replace(&mut self.mended, true) {
            self.told.renew();
        }
    }

    /// Requests that the checklist be saved.
    pub fn save(&mut self) {
        if !self.is_preview() {
            self.request_fix();
        }
        self.saves = true;
    }

    /// Applies the recommended policy to the answers.
    pub fn apply_fix(&mut self) {
        let Some(advice) = self.whole_advice_to_save().filter(|advice| !advice.results().is_safe()) else { return };
        let is_reworded = self.answered.rewording().is_some();
        // The recommended run includes test conditions that the search added: a reworded retry, and a processing time
        // in the contract. They are not the user's answers, so take them out again.
        self.set_answers(&advice.recommended().with(|parts| {
            parts.plain.contract.clone_from(&self.answered.plain().contract);
            parts.circumstances.retain(|one| is_reworded || one.kind() != CircumstanceKind::Rewording);
        }));
        self.applied = Some(advice);
    }

    fn set_answers(&mut self, answered: &RunSpec) {
        // Restore the contract's name if the answers match it again.
        let answered = answered.with(|parts| {
            if advise::is_same_service(&parts.plain.contract, &self.service) {
                parts.plain.contract.clone_from(&self.service);
            }
        });
        // The open question stays in the list, even if its own answer has made it pointless.
        let open = self.question().id.clone();
        let mut questions = all_questions();
        questions.retain(|question| question.id == open || is_relevant(question, answered.settings()));
        *self = Self {
            cursor: questions.iter().position(|question| question.id == open).unwrap_or(0),
            questions,
            run: self.run.clone(),
            service: self.service.clone(),
            retention: self.retention,
            knows_client: self.knows_client,
            ..Self::of(&answered)
        };
    }
}
