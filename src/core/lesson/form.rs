//! The file format of a [lesson](super), before validation. `docs/reference/lessons.md` has examples.
//!
//! A field that is read with `present` may be omitted, but must not be `null`. The doc comments are published in the
//! JSON Schema, so they address the author of a lesson.

use std::fmt;
use std::marker::PhantomData;

use serde::de::value::SeqAccessDeserializer;
use serde::de::{IgnoredAny, IntoDeserializer as _, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use strum::Display;

use super::moment::{Moment, NthEvent};
use super::run_task::RunTask;
use super::staging::{Bar, Comparison};
use super::{Chat, Choice, Code, MarkedRun, Pane, Roles, Versus, View};
use crate::model::by_name::present;
use crate::model::spec::file::SpecFile;
use crate::model::{SimDuration, Task, Text};

/// The JSON Schema of a lesson file. A test generates it from these types.
pub const SCHEMA: &str = include_str!("../assets/lesson.schema.json");

/// A talk, as chapters of beats.
// The beats are only counted here. They are read one by one, so that all errors are reported at once.
#[derive(Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "schema", schemars(rename = "Lesson"))]
pub(super) struct Outline {
    /// The lesson's title, which is also the default headline of its first page.
    pub(super) title: Text,
    /// A summary of the lesson, for the preview of a shared link.
    pub(super) about: Text,
    /// The chapters, in order.
    pub(super) chapters: Vec<ChapterOutline>,
    /// The task of every run. A run may change parts of it, or have its own.
    #[serde(default)]
    pub(super) task: Task,
}

#[derive(Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[cfg_attr(feature = "schema", schemars(rename = "Chapter"))]
pub(super) struct ChapterOutline {
    /// The chapter's title. It is on screen during questions, so it should not hint at an answer.
    pub(super) title: Text,
    /// Whether `--short` skips this chapter.
    #[serde(default)]
    pub(super) extra: bool,
    /// Whether this is an optional chapter, which the last main page links to.
    #[serde(default)]
    pub(super) advanced: bool,
    /// The time that the speaker plans for this chapter, such as `90s`.
    #[serde(default, deserialize_with = "present")]
    pub(super) duration: Option<SimDuration>,
    /// The time that the speaker plans for this chapter under `--short`. The default is `duration`.
    #[serde(default, deserialize_with = "present")]
    pub(super) short_duration: Option<SimDuration>,
    /// The steps of the chapter. A beat is one page, or two if it asks a question.
    #[serde(rename = "beats", deserialize_with = "count_beats")]
    #[cfg_attr(feature = "schema", schemars(with = "Vec<Beat>"))]
    pub(super) beat_count: usize,
}

/// Counts the beats without parsing them.
fn count_beats<'de, D: Deserializer<'de>>(deserializer: D) -> Result<usize, D::Error> {
    Vec::<IgnoredAny>::deserialize(deserializer).map(|beats| beats.len())
}

/// One step of a lesson: a view of a run and its narration.
#[derive(Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub(super) struct Beat {
    /// A scenario. By default, the beat has the previous beat's run.
    #[serde(default, deserialize_with = "present")]
    #[cfg_attr(feature = "schema", schemars(with = "crate::model::Scenario"))]
    pub(super) run: Option<SpecFile<RunTask>>,
    /// What the page shows: a run, several runs or a slide. The default is `run`.
    #[serde(default)]
    pub(super) screen: ScreenName,
    /// The clock position up to which the page plays. The default is `start`.
    #[serde(default, deserialize_with = "present")]
    pub(super) at: Option<Moment>,
    /// Whether the events after `at` are hidden, or drawn dimmed.
    #[serde(default)]
    pub(super) future: Future,
    /// The point of the page.
    #[serde(default, deserialize_with = "present")]
    pub(super) headline: Option<Text>,
    /// The narration. It is optional if the beat is a slide, or has a headline or a question.
    #[serde(default, deserialize_with = "sentences")]
    #[cfg_attr(feature = "schema", schemars(schema_with = "super::schema::one_or_list::<Text>"))]
    pub(super) say: Option<Vec<Text>>,
    /// The presenter note.
    #[serde(default, deserialize_with = "present")]
    pub(super) note: Option<Text>,
    /// A prediction that the audience makes before the run continues. Its answer gets a second page.
    #[serde(default, deserialize_with = "present")]
    pub(super) question: Option<Question>,
    /// The cells to highlight in the summary.
    #[serde(default)]
    pub(super) mark: Vec<MarkedRun>,
    /// The pane to highlight, or a list of them. A pane is a part of the screen, such as the Ledger column.
    #[serde(default, deserialize_with = "one_or_list")]
    #[cfg_attr(feature = "schema", schemars(schema_with = "super::schema::one_or_list::<Pane>"))]
    pub(super) focus: Vec<Pane>,
    /// The column to replace with a question mark, or a list of them.
    #[serde(default, deserialize_with = "one_or_list")]
    #[cfg_attr(feature = "schema", schemars(schema_with = "super::schema::one_or_list::<Pane>"))]
    pub(super) hide: Vec<Pane>,
    /// The model's words for each attempt.
    #[serde(default, rename = "model")]
    pub(super) attempt_captions: Vec<Text>,
    /// A second run to show, under another fault.
    #[serde(default, deserialize_with = "present")]
    pub(super) versus: Option<Versus>,
    /// The code that the page discusses.
    #[serde(default, deserialize_with = "present")]
    pub(super) code: Option<Code>,
    /// The conversation between the user and the agent.
    #[serde(default, deserialize_with = "present")]
    pub(super) chat: Option<Chat>,
    /// The title of a text slide.
    #[serde(default, deserialize_with = "present")]
    pub(super) title: Option<Text>,
    /// The URL that the page cites.
    #[serde(default, deserialize_with = "present")]
    pub(super) link: Option<Text>,
    /// The jobs of the model, the harness, the service, the ledger and a person, on a diagram slide.
    #[serde(default, deserialize_with = "present")]
    pub(super) roles: Option<Roles>,
    /// The bar chart of a text slide.
    #[serde(default)]
    pub(super) bars: Vec<Bar>,
    /// Whether the picture compares the keys or the arguments of the calls within one run.
    #[serde(default, deserialize_with = "present", rename = "compare")]
    pub(super) call_comparison: Option<Comparison>,
    /// The name of the fix that the run tries, for the title row.
    #[serde(default, deserialize_with = "present", rename = "fix")]
    pub(super) fix_name: Option<Text>,
    /// The sentence that takes the headline's place while the page plays.
    #[serde(default, deserialize_with = "present", rename = "setup")]
    pub(super) headline_while_playing: Option<Text>,
    /// The point at which the playing page waits for the speaker. It has `say`, and either `at` or `before`.
    #[serde(default, deserialize_with = "present")]
    pub(super) stop: Option<StopForm>,
    /// Whether the page has the progress bar, in a terminal of at least 80x30.
    #[serde(default, rename = "lanes")]
    pub(super) has_progress_bar: bool,
}

/// The point at which a playing page waits for the speaker. It has either `at` or `before`.
#[derive(Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub(super) struct StopForm {
    /// Stops after everything that happens at this moment.
    #[serde(default, deserialize_with = "present")]
    pub(super) at: Option<Moment>,
    /// Stops at the time of this event, just before it happens.
    #[serde(default, deserialize_with = "present")]
    pub(super) before: Option<NthEvent>,
    /// The sentence that takes the headline's place at the stop.
    pub(super) say: Text,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Deserialize, Display)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub(super) enum ScreenName {
    /// One run, which plays up to `at`.
    #[default]
    Run,
    /// The outcome of every strategy under every fault.
    Summary,
    /// The strategies under the fault of the run, side by side.
    CompareStrategies,
    /// The faults under the strategy of the run, side by side.
    CompareFaults,
    /// A slide with a title, paragraphs, a link or a bar chart.
    Text,
    /// A slide with code.
    Code,
    /// A slide with the job of each party, from `roles`.
    Diagram,
}

impl ScreenName {
    pub(super) const fn is_slide(self) -> bool {
        matches!(self, Self::Text | Self::Code | Self::Diagram)
    }

    /// The view of the beat's run. For a slide, it is what appears if the user leaves the lesson there.
    pub(super) const fn view(self) -> View {
        match self {
            Self::Run | Self::Text | Self::Code | Self::Diagram => View::Run,
            Self::Summary => View::Summary,
            Self::CompareStrategies => View::CompareStrategies,
            Self::CompareFaults => View::CompareFaults,
        }
    }
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub(super) enum Future {
    /// The rest of the run is drawn, dimmed.
    Shown,
    /// The rest of the run is not drawn.
    #[default]
    Hidden,
}

/// A prediction that the audience makes before the run continues.
#[derive(Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub(super) struct Question {
    /// The words of the question, which are the page's headline.
    pub(super) ask: Text,
    /// Two to four different answers, exactly one of them right.
    pub(super) options: Vec<Choice>,
    /// The page that shows the answer. It needs a `headline` or a `say`.
    pub(super) reveal: Reveal,
}

/// The page that shows the answer to a question.
#[derive(Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub(super) struct Reveal {
    /// A scenario. By default, the answer continues the question's run.
    #[serde(default, deserialize_with = "present")]
    #[cfg_attr(feature = "schema", schemars(with = "crate::model::Scenario"))]
    pub(super) run: Option<SpecFile<RunTask>>,
    /// The clock position of the answer. In the beat's own run it must not precede the question.
    #[serde(default = "at_the_end")]
    pub(super) at: Moment,
    /// The point of the page.
    #[serde(default, deserialize_with = "present")]
    pub(super) headline: Option<Text>,
    /// The narration of the answer page. It may be omitted below a headline.
    #[serde(default, deserialize_with = "sentences")]
    #[cfg_attr(feature = "schema", schemars(schema_with = "super::schema::one_or_list::<Text>"))]
    pub(super) say: Option<Vec<Text>>,
    /// The presenter note. The default is the note of the question.
    #[serde(default, deserialize_with = "present")]
    pub(super) note: Option<Text>,
    /// A second run to show, under another fault.
    #[serde(default, deserialize_with = "present")]
    pub(super) versus: Option<Versus>,
    /// The pane to highlight, or a list of them.
    #[serde(default, deserialize_with = "one_or_list")]
    #[cfg_attr(feature = "schema", schemars(schema_with = "super::schema::one_or_list::<Pane>"))]
    pub(super) focus: Vec<Pane>,
    /// The code that the answer page discusses.
    #[serde(default, deserialize_with = "present")]
    pub(super) code: Option<Code>,
    /// The point at which the playing page waits for the speaker. It has `say`, and either `at` or `before`.
    #[serde(default, deserialize_with = "present")]
    pub(super) stop: Option<StopForm>,
    /// Whether the page has the progress bar, in a terminal of at least 80x30.
    #[serde(default, rename = "lanes")]
    pub(super) has_progress_bar: bool,
}

const fn at_the_end() -> Moment {
    Moment::End
}

/// Reads a page's `say`, which may be omitted.
fn sentences<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Vec<Text>>, D::Error> {
    one_or_list(deserializer).map(Some)
}

/// Reads one string, or a list of them.
fn one_or_list<'de, D: Deserializer<'de>, T: Deserialize<'de>>(deserializer: D) -> Result<Vec<T>, D::Error> {
    deserializer.deserialize_any(OneOrListVisitor(PhantomData))
}

struct OneOrListVisitor<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for OneOrListVisitor<T> {
    type Value = Vec<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a string, or an array of strings")
    }

    fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<Self::Value, E> {
        T::deserialize(text.into_deserializer()).map(|item| vec![item])
    }

    fn visit_seq<A: SeqAccess<'de>>(self, items: A) -> Result<Self::Value, A::Error> {
        Vec::deserialize(SeqAccessDeserializer::new(items))
    }
}
