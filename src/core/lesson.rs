//! Lessons as data: the runs to show, the narration and the questions.
//!
//! A lesson is a JSON file with chapters of beats. A *beat* is one step: a run, a clock position, a screen, a headline
//! and up to two sentences, plus an optional presenter note and question. A beat appears as one *page*, and a question
//! adds a second page for its answer, which a file calls `reveal`. A page that shows text, code or a diagram instead of
//! a run is a *slide*.
//!
//! `docs/reference/lessons.md` has an example, and every field. Start reading at `form.rs`, the file format, and then
//! `check.rs`, which validates it.
//!
//! - [`Lesson::from_json`] validates a file.
//! - [`warnings`] gives style advice, such as text that exceeds the [`limits`]. Advice never stops a lesson from
//!   opening.
//! - [`full_text`] returns the JSON of the built-in lesson, retold for a given task, such as sending an e-mail.

pub mod check;
mod earlier;
pub mod folding;
pub mod form;
pub mod limits;
mod moment;
pub mod outline;
pub mod retelling;
mod run_task;
#[cfg(feature = "schema")]
pub mod schema;
pub mod staging;
pub mod template;

use std::sync::LazyLock;

use serde::Deserialize;

use crate::model::by_name::present;
// Here, a `Finding` is a problem in a lesson file.
pub use crate::model::json::Error as Finding;
use crate::model::spec::RunSpec;
use crate::model::{Task, Text, Time, json};

pub use check::warnings;
pub use staging::{BeatStaging, Chat, Code, Listing, Roles, Slide, Staging, Versus};
pub use template::full_text;

/// Everything in a lesson file.
///
/// The *main* chapters form the talk, and the optional *advanced* chapters follow its end. Independently of that, a
/// chapter can be *extra*, which `--short` skips.
#[derive(Clone, Debug, PartialEq)]
pub struct Lesson {
    pub title: Text,
    pub about: Text,
    pub chapters: Vec<Chapter>,
    /// The number of main chapters. They come first in `chapters`.
    pub main_chapters: usize,
    /// The beats of all chapters, in order.
    pub beats: Vec<ResolvedBeat>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Chapter {
    pub title: Text,
    /// Whether `--short` skips this chapter.
    pub extra: bool,
    /// The number of beats.
    pub beats: usize,
}

/// A run of the summary, by the names of its strategy and its fault.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct MarkedRun {
    /// The name of the cell's strategy, such as `naive-retry`.
    pub strategy: Text,
    /// The name of the cell's fault, such as `lost-ack`.
    pub fault: Text,
}

/// A screen that a beat is shown on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum View {
    #[default]
    Run,
    /// The outcome of every strategy under every fault.
    Summary,
    /// The strategies under the fault of the run, played side by side.
    CompareStrategies,
    /// The faults under the strategy of the run, played side by side.
    CompareFaults,
}

/// One option of a multiple-choice question.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Choice {
    /// The words of the option, on one line.
    pub text: Text,
    /// Whether this is the right answer. Exactly one option is.
    #[serde(default)]
    pub right: bool,
    /// Why it is right, or why it is tempting and wrong.
    pub why: Text,
    /// The pane that shows the evidence.
    // With `present`, the field may be omitted, but must not be `null`.
    #[serde(default, deserialize_with = "present")]
    pub see: Option<Pane>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Pane {
    /// The Agent column.
    Agent,
    /// The In flight column.
    #[serde(alias = "wire")]
    InFlight,
    /// The Ledger column.
    Ledger,
    /// The timeline.
    #[serde(alias = "ladder")]
    Timeline,
}

/// A beat whose run and clock position have been resolved.
#[derive(Clone, Debug, PartialEq)]
pub struct ResolvedBeat {
    /// The index of its chapter.
    pub chapter: usize,
    /// The title of its chapter.
    pub title: Text,
    pub run: RunSpec,
    /// How its pages are presented, including their headlines.
    pub staging: BeatStaging,
    pub screen: View,
    /// The time up to which the page plays the run.
    pub at: Time,
    /// Whether future events are hidden.
    pub hidden: bool,
    /// One or two sentences.
    pub say: Vec<Text>,
    pub note: Option<Text>,
    pub question: Option<ResolvedQuestion>,
    /// The cells to highlight in the summary.
    pub mark: Vec<MarkedRun>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct ResolvedQuestion {
    pub ask: Text,
    /// Two to four options, exactly one of them right.
    pub options: Vec<Choice>,
    /// The index of the right option.
    pub right: usize,
    /// The run shown with the answer; `None` continues the beat's run.
    pub reveal_run: Option<RunSpec>,
    /// The time up to which the answer page plays its run.
    pub reveal_at: Time,
    /// The narration of the answer page.
    pub reveal_say: Vec<Text>,
}

impl Lesson {
    /// Parses and validates a lesson file.
    ///
    /// # Errors
    ///
    /// Returns all errors in file order. If the JSON or the chapter structure is invalid, the beats are not checked.
    pub fn from_json(text: &str) -> Result<Self, json::Errors> {
        check::parse(text)
    }

    /// The lesson that comes with the program, about a payment.
    pub fn built_in() -> Self {
        static LESSON: LazyLock<Lesson> =
            LazyLock::new(|| Lesson::about(&Task::default()).expect("the built-in lesson passes its check"));
        LESSON.clone()
    }

    /// The built-in lesson about another task.
    ///
    /// # Errors
    ///
    /// The task's arguments are so large that the lesson exceeds the size limit of a file.
    pub fn about(task: &Task) -> Result<Self, json::Errors> {
        Self::from_json(&full_text(task))
    }

    /// The lesson without its extra chapters. Empty if all chapters are extra.
    #[must_use]
    pub fn short(mut self) -> Self {
        let extra_before = |end: usize| self.chapters[..end].iter().filter(|chapter| chapter.extra).count();
        self.main_chapters -= extra_before(self.main_chapters);
        self.beats.retain(|beat| !self.chapters[beat.chapter].extra);
        for beat in &mut self.beats {
            beat.chapter -= extra_before(beat.chapter);
            beat.staging.chapter_duration = beat.staging.short_chapter_duration;
        }
        self.chapters.retain(|chapter| !chapter.extra);
        self
    }
}

impl ResolvedBeat {
    /// The task of the beat's run.
    pub fn task(&self) -> &Task {
        &self.run.settings().task
    }
}

/// The template that `lesson new` prints. Its notes explain the fields.
pub const fn starter() -> &'static str {
    include_str!("assets/lesson-starter.json")
}

/// The lesson files of the quiz: the pre-test, and the post-test that sets the same traps with other details.
pub const fn quizzes() -> [&'static str; 2] {
    [include_str!("assets/quiz-a.json"), include_str!("assets/quiz-b.json")]
}

/// Joins sentences with spaces.
pub fn paragraph(sentences: &[Text]) -> String {
    sentences.iter().map(Text::as_str).collect::<Vec<_>>().join(" ")
}
