//! Lessons: what to show, when, and what to say and ask about it, as data.
//!
//! A lesson is a JSON file: chapters of beats. A beat names a run, where its clock stands, the screen, and one or two
//! sentences; it may have a note for the presenter and a question with its reveal.
//!
//! `docs/talks.md` has an example, and every field.
//!
//! How much room each text has is in [`limits`]. A file is read strictly and refused whole, with everything that is wrong
//! in it ([`from_str`]). What comes of it is a list of [`ResolvedBeat`]s; to play the lesson is to walk that list.

mod check;
mod form;
pub mod limits;
mod moment;

use serde::de::IgnoredAny;
use serde::{Deserialize, Deserializer};

use crate::model::by_name::present;
pub use crate::model::json::Error as Finding;
use crate::model::{Scenario, Text, Time};

pub use check::from_str;

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Lesson {
    pub title: Text,
    pub about: Text,
    pub chapters: Vec<Chapter>,
    /// In order. Each is read by itself, so that everything wrong in them is found at once.
    #[serde(skip)]
    pub beats: Vec<ResolvedBeat>,
}

#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Chapter {
    pub title: Text,
    /// Whether a short lesson does without it.
    #[serde(default)]
    pub extra: bool,
    /// How many it has.
    #[serde(deserialize_with = "count")]
    pub beats: usize,
}

/// How many beats there are, whatever is in them.
fn count<'de, D: Deserializer<'de>>(deserializer: D) -> Result<usize, D::Error> {
    Vec::<IgnoredAny>::deserialize(deserializer).map(|beats| beats.len())
}

/// A run of the summary, by the names of its strategy and its fault.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct MarkedRun {
    pub strategy: Text,
    pub fault: Text,
}

/// A screen that a beat is shown on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum View {
    #[default]
    Run,
    /// All runs, and what each came to.
    Summary,
    /// The strategies under the fault of the run, at one clock.
    CompareStrategies,
    /// The faults under the strategy of the run, at one clock.
    CompareFaults,
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Choice {
    pub text: Text,
    #[serde(default)]
    pub right: bool,
    /// Why it is right, or why it is tempting and wrong.
    pub why: Text,
    /// Where on the screen that is seen.
    #[serde(default, deserialize_with = "present")]
    pub see: Option<Pane>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Pane {
    /// What the client has seen.
    Agent,
    /// What is in flight.
    Wire,
    /// What the service did.
    Ledger,
    Ladder,
}

/// A beat made ready to be played: nothing in it needs to be looked up.
#[derive(Clone, Debug, PartialEq)]
pub struct ResolvedBeat {
    /// Which chapter, counted from 0.
    pub chapter: usize,
    pub title: Text,
    pub scenario: Scenario,
    pub screen: View,
    pub at: Time,
    /// Whether what is still to come is hidden, until the question is answered if there is one.
    pub hidden: bool,
    /// One or two sentences.
    pub say: Vec<Text>,
    pub note: Option<Text>,
    pub question: Option<ResolvedQuestion>,
    pub mark: Vec<MarkedRun>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct ResolvedQuestion {
    pub ask: Text,
    /// What can be answered: two to four, one of them right.
    pub options: Vec<Choice>,
    /// Which option is right, counted from 0.
    pub right: usize,
    /// What runs when the answer is seen; `None` is what ran before.
    pub reveal_run: Option<Scenario>,
    pub reveal_at: Time,
    /// One or two sentences that take the place of the beat's.
    pub reveal_say: Vec<Text>,
}

impl Lesson {
    /// The lesson that comes with the program: "A timeout is not a failure".
    pub fn built_in() -> Self {
        from_str(include_str!("assets/lesson.json")).expect("the built-in lesson passes its check")
    }

    /// The lesson without its extra chapters; nothing where it has no others.
    #[must_use]
    pub fn short(mut self) -> Self {
        self.beats.retain(|beat| !self.chapters[beat.chapter].extra);
        for beat in &mut self.beats {
            beat.chapter -= self.chapters[..beat.chapter].iter().filter(|chapter| chapter.extra).count();
        }
        self.chapters.retain(|chapter| !chapter.extra);
        self
    }
}

/// A small lesson to start one's own from. It passes its check, and its notes say what can be written where.
pub const fn starter() -> &'static str {
    include_str!("assets/lesson-starter.json")
}

pub fn paragraph(sentences: &[Text]) -> String {
    sentences.iter().map(Text::as_str).collect::<Vec<_>>().join(" ")
}
