//! The state of the Advice screen: a questionnaire about the user's client and service, followed by advice on them.
//!
//! The answers are stored as a `RunSpec`. For example, "24 hours" sets the *retention* of that run's service: how long
//! the service keeps a key.
//!
//! | Module | Job |
//! |---|---|
//! | [`pages`] | Moves through the questions and the pages of advice |
//! | [`answers`], [`typing`] | Changes an answer |
//! | [`search`] | Looks for a *counterexample*: faults under which the user's client goes wrong |
//! | [`fix`] | Requests, previews and saves the changes that make the client safe |
//! | [`released`] | Keeps the released API |

mod answers;
mod fix;
mod pages;
mod released;
mod search;
mod typing;

use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use retryscope_core::advise::{self, Advice, Answer, Question};
use retryscope_core::internal::advise::{SpecAdvice, all_questions, faultless, is_relevant, is_same_spec};
use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::{Contract, Scenario};
use retryscope_core::trace::Trace;

use self::pages::RetentionStatus;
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

#[derive(Debug)]
pub struct AdviceState {
    /// The questions that the answers so far have left relevant.
    pub questions: Vec<Question>,
    /// The index of the current question.
    pub cursor: usize,
    page: Page,
    /// The Details page may need several screenfuls. This stack has the index of the first sentence of each one that
    /// the user has advanced to: `[]` on the first, and for example `[5, 9]` on the third.
    details_scroll_stack: Vec<usize>,

    /// The client and the service that the answers describe. It starts as the run on which Advice was opened.
    described_run: RunSpec,
    /// Reopening Advice on this run, with any fault, keeps the answers. Answering does not change it.
    keeps_answers_for: RunSpec,
    /// The contract that prefilled the answers about the service, such as a preset that the user has picked.
    prefilled_contract: Contract,
    /// Whether the user has confirmed the retention. The duration itself is in `described_run`.
    retention_status: RetentionStatus,
    /// The retention that the user is typing.
    typed_retention: Option<String>,
    /// Whether the user has said anything about their own client. Until then, any advice would be about a preset.
    has_described_client: bool,
    /// The message that says why an answer was not accepted.
    pub refused: Option<String>,

    /// The number of runs that the background search has simulated.
    simulated_runs: Arc<AtomicU64>,
    /// While the answers include the recommended fix, the advice that recommended it.
    advice_before_fix: Option<SpecAdvice>,

    // The released API dictates the remaining fields, so the public ones cannot be renamed.
    /// The background search. The app reads it through `search()`.
    pub told: BackgroundTask<Assessment>,
    /// Whether the user asked for a fix. The app reads it through `is_fix_requested()`.
    pub mended: bool,
    /// Whether to save the advice as soon as the search ends. The app reads it through `is_save_requested()`.
    pub saves: bool,
    /// A copy of `described_run` without its fault, for [`Self::scenario`] to return by reference.
    scenario: Scenario,
}

/// The result of the background search.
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
            cursor: 0,
            page: Page::Questions,
            details_scroll_stack: Vec::new(),

            keeps_answers_for: faultless(run),
            // A file's `expect` states how the original run ends, which an answer may change.
            described_run: run.with(|parts| parts.base_scenario.expect = None),
            prefilled_contract: run.settings().contract.clone(),
            retention_status: RetentionStatus::Assumed,
            typed_retention: None,
            // A strategy that matches no preset is the user's own, so it already describes their client.
            has_described_client: run.base_scenario().strategy.known_as().is_none(),
            refused: None,

            simulated_runs: Arc::default(),
            advice_before_fix: None,

            told: BackgroundTask::default(),
            mended: false,
            saves: false,
            scenario: advise::without_fault(&run.to_scenario()),
        }
    }

    /// The client and the service that the answers describe.
    pub(crate) const fn spec(&self) -> &RunSpec {
        &self.described_run
    }

    pub(crate) const fn has_described_client(&self) -> bool {
        self.has_described_client
    }

    /// Whether this questionnaire belongs to `run`, whatever its fault.
    pub(crate) fn is_about_run(&self, run: &RunSpec) -> bool {
        is_same_spec(&self.keeps_answers_for, &faultless(run))
    }

    /// Returns the run to play, which is the counterexample if there is one. From now on, the answers belong to that
    /// run, so the app keeps them when the user comes back from watching it.
    pub(crate) fn adopt_example_run(&mut self) -> RunSpec {
        let run = match &self.search().latest {
            Some(assessment) => self.advice_with_answers(&assessment.advice).example_run(),
            None => faultless(&self.described_run),
        };
        self.keeps_answers_for = faultless(&run);
        run
    }

    pub fn question(&self) -> &Question {
        &self.questions[self.cursor.min(self.questions.len() - 1)]
    }

    pub(crate) const fn page(&self) -> Page {
        self.page
    }

    fn asks_about_client(&self) -> bool {
        !self.question().answers.iter().any(Answer::is_of_service)
    }
}
