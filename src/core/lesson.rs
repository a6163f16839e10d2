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
//! - [`Talk::from_json`] validates a file. [`Lesson`] is released and cannot gain fields, so a [`Talk`] wraps it, and
//!   adds the [`Staging`] of each page.
//! - [`warnings`] gives style advice, such as text that exceeds the [`limits`]. Advice never stops a lesson from
//!   opening.
//! - [`full_text`] returns the JSON of the built-in lesson, retold for a given task, such as sending an e-mail.

pub(crate) mod check;
mod earlier;
pub(crate) mod folding;
pub(crate) mod form;
pub mod limits;
mod moment;
pub(crate) mod outline;
pub(crate) mod presentation;
pub(crate) mod retelling;
mod run_task;
#[cfg(feature = "schema")]
pub(crate) mod schema;
pub(crate) mod staging;
mod talk;
pub(crate) mod template;

use serde::de::IgnoredAny;
use serde::{Deserialize, Deserializer};

use crate::model::by_name::present;
// Here, a `Finding` is a problem in a lesson file.
pub use crate::model::json::Error as Finding;
use crate::model::{Scenario, Text, Time};

pub use check::{from_str, warnings};
pub use staging::{BeatStaging, Chat, Code, Listing, Roles, Slide, Staging, Versus};
pub use talk::Talk;
pub use template::full_text;

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Lesson {
    pub title: Text,
    pub about: Text,
    pub chapters: Vec<Chapter>,
    /// The beats of all chapters, in order. [`from_str`] parses them one by one, to report all their errors at once.
    #[serde(skip)]
    pub beats: Vec<ResolvedBeat>,
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Chapter {
    pub title: Text,
    /// Whether `--short` skips this chapter.
    #[serde(default)]
    pub extra: bool,
    /// The number of beats.
    #[serde(deserialize_with = "count_beats")]
    pub beats: usize,
}

/// Counts the beats without parsing them.
fn count_beats<'de, D: Deserializer<'de>>(deserializer: D) -> Result<usize, D::Error> {
    Vec::<IgnoredAny>::deserialize(deserializer).map(|beats| beats.len())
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
    #[serde(rename = "in-flight", alias = "wire")]
    Wire,
    /// The Ledger column.
    Ledger,
    /// The timeline.
    #[serde(rename = "timeline", alias = "ladder")]
    Ladder,
}

/// A beat whose run and clock position have been resolved. Its headline is in the page's [`Staging`].
#[derive(Clone, Debug, PartialEq)]
pub struct ResolvedBeat {
    /// The index of its chapter.
    pub chapter: usize,
    /// The title of its chapter.
    pub title: Text,
    /// The run. It is only an approximation if the file has `whatIf` or a pinned or hashed idempotency key, which
    /// this type cannot hold. The beat's staging has the exact run.
    pub scenario: Scenario,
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
    pub reveal_run: Option<Scenario>,
    /// The time up to which the answer page plays its run.
    pub reveal_at: Time,
    /// The narration of the answer page.
    pub reveal_say: Vec<Text>,
}

impl Lesson {
    /// The lesson without its extra chapters. Empty if all chapters are extra.
    #[must_use]
    pub fn short(mut self) -> Self {
        self.beats.retain(|beat| !self.chapters[beat.chapter].extra);
        for beat in &mut self.beats {
            let skipped_before = self.chapters[..beat.chapter].iter().filter(|chapter| chapter.extra).count();
            beat.chapter -= skipped_before;
        }
        self.chapters.retain(|chapter| !chapter.extra);
        self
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
