//! The state of the Advice screen: a questionnaire about the user's client and service, followed by advice on them.
//!
//! The answers are stored as a `RunSpec`. For example, the answer "24 hours" sets the *retention* of that run's
//! service: how long the service keeps a key. A background search looks for a
//! [counterexample](retryscope_core::search#terms). The *fix* is the set of changes that make that client safe, such as
//! sending a key.
//!
//! The user can leave the screen and come back. The answers are kept unless the user has switched to another run in the
//! meantime. Choosing another fault does not count as a switch.
//!
//! The search's result comes in three types:
//!
//! | Type | Holds |
//! |---|---|
//! | `Advice` | The verdict and the fix |
//! | `Advice` | An `Advice` with the `RunSpec` that it is about |
//! | `Assessment` | An `Advice` with an example run to draw |
//!
//! | Module | Job |
//! |---|---|
//! | [`pages`] | Moves through the questions and the pages of advice |
//! | [`answers`] | Changes an answer |
//! | [`search`] | Runs the search, and previews or saves its fix |

mod answers;
mod pages;
mod search;

use std::sync::atomic::AtomicU64;
use std::sync::{Arc, OnceLock};

use retryscope_core::advise::given::{Certainty, GivenAnswers};
use retryscope_core::advise::questionnaire::{answer_text_in, is_relevant, is_same_spec, questions_on_screen};
use retryscope_core::advise::ticket::Ticket;
use retryscope_core::advise::{Advice, Answer, Question, without_fault_or_expectations};
use retryscope_core::model::Contract;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::recipe::vendor::cites_own_source;
use retryscope_core::trace::Trace;

use self::pages::RetentionStatus;
use crate::runs::task::Task as BackgroundTask;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Page {
    Questions,
    /// The verdict, the run that proves it, and the first changes to make.
    Advice,
    /// The whole ticket.
    Details,
    /// The code that pins a key.
    Recipe,
}

#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub struct AdviceState {
    // ── Navigation ──
    /// The questions that the answers so far have left relevant.
    pub questions: Vec<Question>,
    /// The index of the current question.
    pub cursor: usize,
    page: Page,
    /// Whether the list of preset services takes the place of the current question.
    is_choosing_service: bool,
    /// The run from which the user came, or the example run that they last left to watch. Reopening the screen on any
    /// other run resets the answers.
    run_expected_on_return: RunSpec,
    /// The Details page may need several screenfuls. Each time the user advances, the index of the new top sentence is
    /// pushed here. So the stack is `[]` on the first screenful, and for example `[5, 9]` on the third.
    details_scroll_stack: Vec<usize>,
    /// The index of the visible screenful of the recipe, which needs several in a short window.
    recipe_screenful: usize,

    // ── The answers ──
    /// The client and the service that the answers describe. Each changed answer changes this run.
    run_from_answers: RunSpec,
    /// The contract that the user started with or last picked, before any answers changed it.
    chosen_contract: Contract,
    given: GivenAnswers,
    /// Whether the user has confirmed the retention. The duration itself is in `run_from_answers`.
    retention_status: RetentionStatus,
    /// The retention that the user is typing.
    typed_retention: Option<String>,
    /// Whether the user has described their own client. Until then, the answers describe only a built-in strategy.
    has_described_client: bool,
    /// The message that says why an answer was not accepted.
    pub refused: Option<String>,

    // ── The search and the fix ──
    /// The number of runs that the background search has simulated.
    simulated_runs: Arc<AtomicU64>,
    /// The advice in words. The background search writes it, because that takes too long for a frame.
    ticket: Arc<OnceLock<Ticket>>,
    /// Set by the search instead of a result, if the answers are too large to search.
    refusal: Arc<OnceLock<String>>,
    /// The user can preview the fix by applying it to their answers. During that preview, this is the advice on the
    /// original answers. Otherwise it is `None`.
    advice_before_fix: Option<OwnAdvice>,
    /// Whether the latest change to an answer has ended that preview.
    has_left_preview: bool,
    /// The background search, which finds the advice and a run to draw.
    pub search: BackgroundTask<Assessment>,
    pub(crate) is_fix_requested: bool,
    /// Whether to save the advice as soon as the search ends.
    pub(crate) is_save_requested: bool,
}

/// The advice on the user's own answers, which is kept during the preview of its fix.
#[derive(Debug)]
struct OwnAdvice {
    advice: Advice,
    ticket: Ticket,
}

/// The result of the background search.
#[derive(Clone, Debug)]
pub struct Assessment {
    pub advice: Advice,
    /// The run to draw: the counterexample or, for a safe client, a lost response that it survives.
    pub example: Option<Trace>,
}

impl AdviceState {
    pub(crate) fn prefilled_from(run: &RunSpec) -> Self {
        let with_circumstances = run.settings();
        let without_circumstances = run.base_scenario();
        // A strategy that matches no preset is the user's own, so it already describes their client.
        let is_own_client = !without_circumstances.strategy.is_plain_preset();
        let given = if is_own_client {
            GivenAnswers::default()
        } else if without_circumstances.contract == Contract::default() {
            GivenAnswers::for_built_in_client().with_built_in_service()
        } else {
            GivenAnswers::for_built_in_client()
        };
        Self {
            questions: questions_on_screen().into_iter().filter(|question| is_relevant(question, run)).collect(),
            cursor: 0,
            page: Page::Questions,
            is_choosing_service: false,
            run_expected_on_return: without_fault_or_expectations(run),
            details_scroll_stack: Vec::new(),
            recipe_screenful: 0,

            // A file's `expect` states how the original run ends, which an answer may change.
            run_from_answers: run.edited(|scenario| scenario.expect = None),
            chosen_contract: with_circumstances.contract.clone(),
            given,
            retention_status: RetentionStatus::Assumed,
            typed_retention: None,
            has_described_client: is_own_client,
            refused: None,

            simulated_runs: Arc::default(),
            ticket: Arc::default(),
            refusal: Arc::default(),
            advice_before_fix: None,
            has_left_preview: false,
            search: BackgroundTask::default(),
            is_fix_requested: false,
            is_save_requested: false,
        }
    }

    /// Like [`Self::prefilled_from`], for a lesson's example, which says nothing about the user's service.
    pub(crate) fn prefilled_from_example(run: &RunSpec) -> Self {
        let state = Self::prefilled_from(run);
        Self { given: state.given.clone().with_built_in_service(), ..state }
    }

    /// The client and the service that the answers describe.
    pub const fn spec(&self) -> &RunSpec {
        &self.run_from_answers
    }

    pub(crate) fn set_given_answers(&mut self, contract: &Contract, given: GivenAnswers) {
        self.chosen_contract.clone_from(contract);
        self.given = given;
        // A search that has started may have read the answers differently.
        self.search = BackgroundTask::default();
    }

    /// Whether the user has opened a file that describes a real service, such as a probe's scenario.
    pub(crate) fn is_service_from_file(&self) -> bool {
        cites_own_source(&self.chosen_contract)
    }

    /// The answer to a question, with a mark if it is a guess. Among answers from a file, defaults are marked too.
    pub(crate) fn marked_answer(&self, question: &Question) -> String {
        let certainty = self.given.certainty(question, &self.run_from_answers);
        let is_marked = certainty == Certainty::Guessed || self.is_service_from_file();
        answer_text_in(question, &self.run_from_answers) + if is_marked { certainty.mark() } else { "" }
    }

    pub(crate) const fn has_described_client(&self) -> bool {
        self.has_described_client
    }

    /// Whether the answers should be kept if the screen is reopened on `run`.
    pub(crate) fn keeps_answers_for(&self, run: &RunSpec) -> bool {
        is_same_spec(&self.run_expected_on_return, &without_fault_or_expectations(run))
    }

    /// Returns the run that the app should play, which is the counterexample if there is one. The answers will be kept
    /// when the user comes back from watching it.
    pub(crate) fn leave_for_example_run(&mut self) -> RunSpec {
        let run = match &self.search.latest {
            Some(assessment) => self.advice_on_answers(&assessment.advice).example_run(),
            None => without_fault_or_expectations(&self.run_from_answers),
        };
        self.run_expected_on_return = without_fault_or_expectations(&run);
        run
    }

    /// The run that illustrates the verdict, once the search has a result.
    pub(super) fn example_trace(&self) -> Option<&Trace> {
        self.search.latest.as_ref()?.example.as_ref()
    }

    pub fn question(&self) -> &Question {
        &self.questions[self.cursor.min(self.questions.len() - 1)]
    }

    pub(crate) const fn page(&self) -> Page {
        self.page
    }

    fn asks_about_client(&self) -> bool {
        let is_about_service = self.question().answers.iter().any(Answer::is_of_service);
        !is_about_service
    }
}
