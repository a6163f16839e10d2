//! The file format of a [lesson](super), before validation. `docs/reference/lessons.md` has examples.
//!
//! A field that is read with `present` may be omitted, but must not be `null`.

use serde::Deserialize;
use strum::Display;

use super::moment::{Moment, NthEvent};
use super::staging::{Bar, Comparison};
use super::{Chat, Choice, Code, MarkedRun, Pane, Roles, Versus, View, count_beats};
use crate::model::by_name::present;
use crate::model::spec::file::SpecFile;
use crate::model::{SimDuration, Task, Text};

/// A lesson without its beats, which are read one by one so that all errors are reported at once.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Outline {
    pub(super) title: Text,
    pub(super) about: Text,
    pub(super) chapters: Vec<ChapterOutline>,
    /// The task of every run that names none.
    #[serde(default)]
    pub(super) task: Task,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct ChapterOutline {
    pub(super) title: Text,
    /// Whether `--short` skips this chapter.
    #[serde(default)]
    pub(super) extra: bool,
    /// Whether this is an optional chapter, which the last main page links to.
    #[serde(default)]
    pub(super) advanced: bool,
    /// The time that the speaker plans for this chapter.
    #[serde(default, deserialize_with = "present")]
    pub(super) duration: Option<SimDuration>,
    /// The same under `--short`, if it differs.
    #[serde(default, deserialize_with = "present")]
    pub(super) short_duration: Option<SimDuration>,
    #[serde(rename = "beats", deserialize_with = "count_beats")]
    pub(super) beat_count: usize,
}

/// One step of a lesson: a view of a run and its narration.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Beat {
    /// `None` inherits the run of the previous beat.
    #[serde(default, deserialize_with = "present")]
    pub(super) run: Option<SpecFile>,
    #[serde(default)]
    pub(super) screen: ScreenName,
    /// The clock position up to which the page plays.
    #[serde(default)]
    pub(super) at: Moment,
    /// Whether the events after `at` are hidden, or drawn dimmed.
    #[serde(default)]
    pub(super) future: Future,
    #[serde(default, deserialize_with = "present")]
    pub(super) headline: Option<Text>,
    /// The narration. It is optional if the beat is a slide, or has a headline or a question.
    #[serde(default, deserialize_with = "present")]
    pub(super) say: Option<Vec<Text>>,
    /// The presenter note.
    #[serde(default, deserialize_with = "present")]
    pub(super) note: Option<Text>,
    #[serde(default, deserialize_with = "present")]
    pub(super) question: Option<Question>,
    /// The cells to highlight in the summary.
    #[serde(default)]
    pub(super) mark: Vec<MarkedRun>,
    /// The *panes* to highlight. A pane is a part of the screen, such as the Ledger column.
    #[serde(default)]
    pub(super) focus: Vec<Pane>,
    /// The panes to replace with a question mark.
    #[serde(default)]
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
    #[serde(default, deserialize_with = "present")]
    pub(super) stop: Option<StopForm>,
    #[serde(default, rename = "lanes")]
    pub(super) has_progress_bar: bool,
}

/// The point at which a playing page waits for the speaker. It has either `at` or `before`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct StopForm {
    /// Stops after everything that happens at this moment.
    #[serde(default, deserialize_with = "present")]
    pub(super) at: Option<Moment>,
    /// Stops at the time of this event, just before it happens.
    #[serde(default, deserialize_with = "present")]
    pub(super) before: Option<NthEvent>,
    pub(super) say: Text,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Deserialize, Display)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "kebab-case")]
pub(super) enum ScreenName {
    #[default]
    Run,
    Summary,
    CompareStrategies,
    CompareFaults,
    Text,
    Code,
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
#[serde(rename_all = "kebab-case")]
pub(super) enum Future {
    /// The rest of the run is drawn, dimmed.
    Shown,
    #[default]
    Hidden,
}

/// A prediction that the audience makes before the run continues.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Question {
    pub(super) ask: Text,
    pub(super) options: Vec<Choice>,
    pub(super) reveal: Reveal,
}

/// The page that shows the answer to a question.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Reveal {
    /// `None` continues the beat's run.
    #[serde(default, deserialize_with = "present")]
    pub(super) run: Option<SpecFile>,
    /// The clock position of the answer. In the beat's own run it must not precede the question.
    #[serde(default = "at_the_end")]
    pub(super) at: Moment,
    #[serde(default, deserialize_with = "present")]
    pub(super) headline: Option<Text>,
    /// The narration of the answer page. It may be omitted below a headline.
    #[serde(default, deserialize_with = "present")]
    pub(super) say: Option<Vec<Text>>,
    /// The presenter note. The default is the note of the question.
    #[serde(default, deserialize_with = "present")]
    pub(super) note: Option<Text>,
    #[serde(default, deserialize_with = "present")]
    pub(super) versus: Option<Versus>,
    #[serde(default)]
    pub(super) focus: Vec<Pane>,
    #[serde(default, deserialize_with = "present")]
    pub(super) code: Option<Code>,
    #[serde(default, deserialize_with = "present")]
    pub(super) stop: Option<StopForm>,
    #[serde(default, rename = "lanes")]
    pub(super) has_progress_bar: bool,
}

const fn at_the_end() -> Moment {
    Moment::End
}
