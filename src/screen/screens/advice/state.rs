//! The state of the Advice screen: a questionnaire about the user's client and service, and the verdict on them.
//!
//! 1. Each answer changes a `RunSpec`, the input of a run. For example, "24 hours" sets the service's key retention.
//! 2. A background search then looks for a *counterexample*: faults under which that client goes wrong.
//! 3. When the user asks for the advice, the search also looks for a *fix*: the changes that make the client safe.
//! 4. The user can apply that fix to the answers as a *preview*, or save it as a checklist.
//!
//! The state holds two runs. Suppose that the user opens Advice on `naive-retry` under `lost-ack`, and answers that
//! their client sends a key:
//!
//! | Field | Value | Purpose |
//! |---|---|---|
//! | `source_run` | `naive-retry`, without a fault | Reopening Advice on this run keeps the answers. |
//! | `answered` | The client with a key, under `lost-ack` | It stores the answers, and is the input of the search. |

mod released;
mod search;
mod typing;

use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use retryscope_core::advise::{self, Advice, Answer, Question};
use retryscope_core::internal::advise::{
    RETENTION, SpecAdvice, all_questions, answer_index_in, answered_spec, faultless, is_relevant, is_same_spec,
    usual_task,
};
use retryscope_core::internal::circumstance::CircumstanceKind;
use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::contract::Retention;
use retryscope_core::model::{Contract, Scenario};
use retryscope_core::trace::Trace;

use crate::keys::step::{StepDirection, wrapping_step};
use crate::runs::grid::named_contracts;
use crate::runs::task::Task as BackgroundTask;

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
    /// A copy of `answered` without its fault, kept because the public [`Self::scenario`] returns a reference.
    scenario: Scenario,
    /// The retention that the user is typing.
    typed_retention: Option<String>,
    /// The background search. It looks for a fix only on request, because that is slower.
    pub told: BackgroundTask<Assessment>, // Accessed as `search()`.
    /// The number of runs that the background search has simulated.
    simulated_runs: Arc<AtomicU64>,
    /// Whether the user asked for a fix.
    pub mended: bool, // Accessed as `is_fix_requested()`.
    /// Whether to save the advice as soon as the search ends.
    pub saves: bool, // Accessed as `is_save_requested_mut()`.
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

impl AdviceState {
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
            told: BackgroundTask::default(),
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

    /// The client and the service that the answers describe.
    pub(crate) const fn spec(&self) -> &RunSpec {
        &self.answered
    }

    /// The advice for the checklist. Applying a fix only previews it, so the checklist still lists it as work to do.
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
        self.advice_to_save().is_some() && std::mem::take(self.is_save_requested_mut())
    }

    /// Whether this questionnaire belongs to `run`, whatever its fault.
    pub(crate) fn is_about_run(&self, run: &RunSpec) -> bool {
        is_same_spec(&self.source_run, &faultless(run))
    }

    /// Returns the run to play, which is the counterexample if there is one, and makes it the new `source_run`. The
    /// app therefore keeps the answers when the user comes back from watching that run.
    pub(crate) fn adopt_example_run(&mut self) -> RunSpec {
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

        // The agent's task must suit the service: it is a charge, unless the preset takes no payments. So the task
        // changes with the contract, unless it is custom, or the run has a circumstance or a pinned or hashed key.
        let replaces_agent_task = self.answered.is_scenario_only()
            && self.answered.base_scenario().task == usual_task(&self.starting_contract);

        // A circumstance can override the contract: `key-expires` sets a retention of 20 s. `flattened` moves such
        // values into the old contract, so that they are replaced with it.
        let answered = self.answered.flattened().with(|parts| {
            parts.base_scenario.contract.clone_from(next);
            if replaces_agent_task {
                parts.base_scenario.task = usual_task(next);
            }
        });

        self.starting_contract.clone_from(next);
        self.set_answers(&answered);
        self.retention = RetentionAnswer::Assumed;
    }

    pub fn request_fix(&mut self) {
        self.knows_client = true;
        if self.page == Page::Questions {
            self.page = Page::Advice;
        }
        // Only the first request restarts the search, which then looks for a fix too.
        if !self.is_fix_requested() {
            self.mark_fix_requested();
            self.search_mut().mark_for_restart();
        }
    }

    /// Requests that the checklist be saved.
    pub(crate) fn request_save(&mut self) {
        if !self.is_preview() {
            self.request_fix();
        }
        *self.is_save_requested_mut() = true;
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
