//! The state of the Advice screen: a questionnaire about the user's client and service, and the verdict on them.
//!
//! 1. Each answer changes a `RunSpec`, the input of a run. For example, "24 hours" sets the service's key retention.
//! 2. A background search then looks for a *counterexample*: faults under which that client goes wrong.
//! 3. When the user asks for the advice, the search also looks for a *fix*: the changes that make the client safe.
//! 4. The user can apply that fix to the answers as a *preview*, or save it as a checklist.
//!
//! The public types `Scenario` and `Advice` cannot hold circumstances, or a pinned or hashed key. So some methods have
//! a twin for `RunSpec` and `SpecAdvice`, which can.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use retryscope_core::advise::{self, Advice, Answer, Question};
use retryscope_core::internal::advise::{
    RETENTION, SpecAdvice, all_questions, answer_index_in, answered_spec, faultless, is_relevant, is_same_spec,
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

const TYPED_RETENTION_BYTES_MAX: usize = 12;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Page {
    Questions,
    /// The verdict, the run that proves it, and the first actions.
    Advice,
    /// All assumptions and changes, with the evidence.
    Details,
    /// The code that pins a key.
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
    /// The index of the current question.
    pub cursor: usize,
    /// The run that this questionnaire belongs to, without its fault. At first, this run prefills the answers.
    source_run: RunSpec,
    /// The contract that the answers started from.
    starting_contract: Contract,
    /// The client and the service that the answers describe, under the open run's fault.
    answered: RunSpec,
    /// `answered` without its fault, as the type that the public [`Self::scenario`] returns.
    scenario: Scenario,
    /// The retention that the user is typing.
    typed_retention: Option<String>,
    /// The background search. It looks for a fix only on request, because that is slower.
    pub told: Task<Assessment>,
    /// The number of runs that the background search has simulated.
    simulated_runs: Arc<AtomicU64>,
    /// Whether the user asked for a fix.
    pub mended: bool,
    /// Whether to save the advice as soon as the search ends.
    pub saves: bool,
    /// The message that says why an answer was not accepted.
    pub refused: Option<String>,
    /// The advice whose fix was just applied to the answers.
    previewed_advice: Option<SpecAdvice>,
    page: Page,
    /// The Details page may need several screens. This stack has the index of the first sentence of each screen that
    /// the user has advanced to: `[]` on the first screen, and for example `[5, 9]` on the third.
    pub(super) details_screen_starts: Vec<usize>,
    retention: RetentionAnswer,
    /// Whether the user has said anything about their own client. Until then, a verdict would be about a preset.
    knows_client: bool,
}

#[derive(Clone, Debug)]
pub struct Assessment {
    pub advice: Advice,
    /// The run to draw: the counterexample or, for a safe client, a lost response that it survives.
    pub shown: Option<Trace>,
}

impl Assessment {
    fn of(advice: SpecAdvice) -> Self {
        let shown = advice.example_run().simulate().ok();
        Self { advice: advice.into_advice(), shown }
    }
}

impl AdviceState {
    pub fn new(scenario: Scenario) -> Self {
        Self::of(&RunSpec::from_scenario(scenario))
    }

    /// Prefills the answers from a run.
    pub(crate) fn of(run: &RunSpec) -> Self {
        Self {
            questions: all_questions().into_iter().filter(|question| is_relevant(question, run.settings())).collect(),
            // A strategy that matches no preset is the user's own, so it already describes their client.
            knows_client: run.base_scenario().strategy.known_as().is_none(),
            cursor: 0,
            source_run: faultless(run),
            starting_contract: run.settings().contract.clone(),
            // A file's `expect` states how the original run ends, which an answer may change.
            answered: run.with(|parts| parts.base_scenario.expect = None),
            scenario: advise::without_fault(&run.to_scenario()),
            typed_retention: None,
            told: Task::default(),
            simulated_runs: Arc::default(),
            mended: false,
            saves: false,
            refused: None,
            previewed_advice: None,
            page: Page::Questions,
            details_screen_starts: Vec::new(),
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

        // Changing an answer discards the result. So an earlier result is about these same answers, and can be reused.
        let earlier = self.search_mut().latest.take();
        let earlier_verdict = earlier.as_ref().map(|assessment| self.spec_advice_from(&assessment.advice));

        self.search_mut().start_with(spawner, earlier, move |publisher| {
            // A search that would take too long ends without a result, which the screen shows as "Not checked".
            if !SpecAdvice::is_affordable(&answered) {
                return;
            }
            let stop = &publisher.stop;
            let verdict =
                earlier_verdict.unwrap_or_else(|| SpecAdvice::judge_with_progress(&answered, stop, &progress));
            let advice = if needs_fix { verdict.with_fix(stop, &progress) } else { verdict };
            let assessment = Assessment::of(advice);
            if !publisher.is_stopped() {
                let done_and_total = (1, 1);
                publisher.publish(assessment, done_and_total);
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

    pub(crate) const fn search_mut(&mut self) -> &mut Task<Assessment> {
        &mut self.told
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
    pub(crate) fn spec_advice_from(&self, results: &Advice) -> SpecAdvice {
        SpecAdvice::new(self.answered.clone(), results.clone())
    }

    /// The advice including its fix, once the search has ended.
    pub fn completed_advice(&self) -> Option<&Advice> {
        if !self.is_fix_requested() || !self.search().has_worker_finished() {
            return None;
        }
        self.search().latest.as_ref().map(|assessment| &assessment.advice)
    }

    /// The advice for the checklist. Applying a fix only previews it, so the checklist still lists it as work to do.
    pub fn advice_to_save(&self) -> Option<&Advice> {
        self.previewed_advice.as_ref().map(SpecAdvice::results).or_else(|| self.completed_advice())
    }

    /// [`Self::advice_to_save`], with the pinned key and the circumstances that an `Advice` cannot hold.
    pub(crate) fn spec_advice_to_save(&self) -> Option<SpecAdvice> {
        self.previewed_advice.clone().or_else(|| self.completed_advice().map(|results| self.spec_advice_from(results)))
    }

    pub(crate) const fn knows_client(&self) -> bool {
        self.knows_client
    }

    /// Whether the answers now include the recommended fix.
    pub(crate) const fn is_preview(&self) -> bool {
        self.previewed_advice.is_some()
    }

    /// Returns `true` once, when a requested save is ready.
    pub fn take_save(&mut self) -> bool {
        self.advice_to_save().is_some() && std::mem::take(&mut self.saves)
    }

    /// Whether this questionnaire belongs to `run`, whatever its fault.
    pub fn is_about(&self, run: &Scenario) -> bool {
        self.is_about_run(&RunSpec::from_scenario(run.clone()))
    }

    pub(crate) fn is_about_run(&self, run: &RunSpec) -> bool {
        is_same_spec(&self.source_run, &faultless(run))
    }

    /// The run to play: the counterexample if there is one.
    pub fn open(&mut self) -> Scenario {
        self.open_run().to_scenario()
    }

    /// [`Self::open`] as a `RunSpec`. The questionnaire then belongs to this run, so the app keeps the answers when the
    /// user comes back from watching it.
    pub(crate) fn open_run(&mut self) -> RunSpec {
        let run = match &self.search().latest {
            Some(assessment) => self.spec_advice_from(&assessment.advice).example_run(),
            None => faultless(&self.answered),
        };
        self.source_run = faultless(&run);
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
                self.details_screen_starts.clear();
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

    /// Returns to the previous screen of the details, or else to the previous page.
    pub(crate) fn go_back(&mut self) {
        if self.page == Page::Details && !self.details_screen_starts.is_empty() {
            self.details_screen_starts.pop();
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
        let keeps_keys_forever = contract.stores_keys() && contract.retention == Retention::Forever;
        let needs_confirmation = keeps_keys_forever && self.retention != RetentionAnswer::Given;
        if needs_confirmation && let Some(index) = self.retention_question_index() {
            self.cursor = index;
            self.retention = RetentionAnswer::Awaited;
        } else {
            self.request_fix();
        }
    }

    fn retention_question_index(&self) -> Option<usize> {
        self.questions.iter().position(|question| question.id == RETENTION)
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
        let count = question.answers.len();
        let current = answer_index_in(question, &self.answered);
        let first = current.map_or(0, |index| wrapping_step(index, count, way));
        let candidates = std::iter::successors(Some(first), |index| Some(wrapping_step(*index, count, way)));
        self.choose_first_valid(candidates.take(count));
    }

    /// Selects an answer to the current question, unless it contradicts the others.
    pub(crate) fn choose_answer(&mut self, index: usize) {
        self.choose_first_valid([index]);
    }

    /// Tries these answers in order. If some contradict the other answers, the message names the first of them.
    fn choose_first_valid(&mut self, indices: impl IntoIterator<Item = usize>) {
        let question = self.question();
        let mut refused = None;
        for answer in indices.into_iter().filter_map(|index| question.answers.get(index)) {
            let Ok(changed) = answered_spec(&self.answered, &[answer]) else {
                let answer_text = self.scenario().task.effect().substitute_nouns(&answer.say);
                refused.get_or_insert(format!("Skipped \"{answer_text}\", because it contradicts your other answers."));
                continue;
            };
            self.knows_client |= self.asks_about_client();
            self.set_answers(&changed);
            break;
        }
        self.refused = refused;
    }

    /// Replaces the answers about the service with those of the next or previous preset contract.
    pub fn cycle_contract(&mut self, way: StepDirection) {
        let presets = named_contracts(&self.scenario().contract);
        let current = presets.iter().position(|preset| preset.name == self.scenario().contract.name);
        let next_index = current.map_or(0, |index| wrapping_step(index, presets.len(), way));
        let next = &presets[next_index];

        // Not every service takes payments, so each has a usual task, which changes with it. A custom task stays,
        // and so does the task of a run that is more than a scenario.
        let has_usual_task = self.answered.is_scenario_only()
            && self.answered.base_scenario().task == usual_task(&self.starting_contract);
        // `flattened` turns circumstances such as `key-expires` into settings, which the new contract then replaces.
        let answered = self.answered.flattened().with(|parts| {
            parts.base_scenario.contract.clone_from(next);
            if has_usual_task {
                parts.base_scenario.task = usual_task(next);
            }
        });

        self.starting_contract.clone_from(next);
        self.set_answers(&answered);
        self.retention = RetentionAnswer::Assumed;
    }

    /// The retention that the user is typing.
    pub(crate) fn typed_retention(&self) -> Option<&str> {
        self.typed_retention.as_deref()
    }

    /// Opens the question on key retention, to type any time as its answer.
    pub(crate) fn start_typing(&mut self) {
        self.show_questions();
        match self.retention_question_index() {
            Some(index) => {
                self.cursor = index;
                self.typed_retention = Some(String::new());
            }
            None => self.refused = Some("This service takes no keys, so it has no retention to enter.".to_owned()),
        }
    }

    pub(crate) fn type_character(&mut self, character: char) {
        if let Some(typed) = &mut self.typed_retention
            && typed.len() < TYPED_RETENTION_BYTES_MAX
        {
            typed.push(character);
        }
        self.refused = None;
    }

    pub(crate) fn delete_character(&mut self) {
        if let Some(typed) = &mut self.typed_retention {
            typed.pop();
        }
        self.refused = None;
    }

    pub(crate) fn cancel_typing(&mut self) {
        self.typed_retention = None;
        self.refused = None;
    }

    /// Takes the typed time as the answer. Invalid text stays for correction.
    pub(crate) fn apply_typed(&mut self) {
        let answer = self.typed_retention().and_then(|typed| retention_answer(typed).ok());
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
        if !self.is_fix_requested() {
            self.mended = true;
            self.search_mut().mark_for_restart();
        }
    }

    /// Requests that the checklist be saved.
    pub(crate) fn request_save(&mut self) {
        if !self.is_preview() {
            self.request_fix();
        }
        self.saves = true;
    }

    /// Applies the recommended policy to the answers.
    pub fn apply_fix(&mut self) {
        let Some(advice) = self.spec_advice_to_save().filter(|advice| !advice.results().is_safe()) else { return };
        let answers_have_rewording = self.answered.rewording().is_some();
        // The recommended run includes test conditions that the search added: a reworded retry, and a processing time
        // in the contract. They are not the user's answers, so take them out again.
        self.set_answers(&advice.recommended().with(|parts| {
            parts.base_scenario.contract.clone_from(&self.answered.base_scenario().contract);
            if !answers_have_rewording {
                parts.circumstances.retain(|circumstance| circumstance.kind() != CircumstanceKind::Rewording);
            }
        }));
        self.previewed_advice = Some(advice);
    }

    /// Replaces the answers. This returns to the questions, and discards the search, its result and any typed text.
    fn set_answers(&mut self, answered: &RunSpec) {
        // Restore the contract's name if the answers match it again.
        let answered = answered.with(|parts| {
            if advise::is_same_service(&parts.base_scenario.contract, &self.starting_contract) {
                parts.base_scenario.contract.clone_from(&self.starting_contract);
            }
        });

        // The current question stays in the list, even if its own answer has made it irrelevant.
        let current_id = self.question().id.clone();
        let mut questions = all_questions();
        questions.retain(|question| question.id == current_id || is_relevant(question, answered.settings()));

        *self = Self {
            cursor: questions.iter().position(|question| question.id == current_id).unwrap_or(0),
            questions,
            source_run: self.source_run.clone(),
            starting_contract: self.starting_contract.clone(),
            retention: self.retention,
            knows_client: self.knows_client,
            ..Self::of(&answered)
        };
    }
}
