//! How a page is presented: its headline, the columns that it emphasises, the code that it shows, or a slide instead of
//! a run.
//!
//! A field with `deserialize_with = "present"` may be omitted, but must not be `null`.

use serde::{Deserialize, Deserializer};

use super::Pane;
use crate::model::by_name::{present, schema};
use crate::model::{Fault, SimDuration, Text, Time, json};

/// The presentation of a beat's pages. A beat has one page, or two if it asks a question.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BeatStaging {
    /// The beat's only page, or the page that asks its question.
    pub page: Staging,
    /// The answer page. It is unused if the beat has no question.
    pub answer: Staging,
    /// The presenter note of the answer, if it has its own.
    pub answer_note: Option<Text>,
    /// The time planned for the beat's whole chapter.
    pub chapter_duration: Option<SimDuration>,
    /// The time that replaces `chapter_duration` in [`Lesson::short`](super::Lesson::short).
    pub(crate) short_chapter_duration: Option<SimDuration>,
}

/// The presentation of one page. The default is the run screen with nothing emphasised.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Staging {
    /// The page's point, in one line.
    pub headline: Option<Text>,
    /// The columns under discussion, which are highlighted.
    pub focus: Vec<Pane>,
    /// The columns whose contents are replaced by a question mark.
    pub hide: Vec<Pane>,
    /// The model's words for each attempt, which the Agent column shows above the harness's request. They replace the
    /// run's own arguments.
    pub model: Vec<Text>,
    /// A second run, shown below the page's own.
    pub versus: Option<Versus>,
    /// Where the page's run or claim comes from, such as a URL.
    pub source: Option<Text>,
    /// The code under discussion, which is shown at every terminal size.
    pub code: Option<Code>,
    /// A conversation that is shown instead of the explanation of the run.
    pub chat: Option<Chat>,
    /// A slide that replaces the run screen.
    pub slide: Option<Slide>,
    /// The bar chart of a text slide.
    pub bars: Vec<Bar>,
    pub call_comparison: Option<Comparison>,
    /// The name of the fix that the run tries, for the title row.
    pub fix_name: Option<Text>,
    pub headline_while_playing: Option<Text>,
    pub stop: Option<PageStop>,
    /// Whether the page has the progress bar, if there is room.
    pub has_progress_bar: bool,
}

impl Staging {
    /// The table on the recipe's slide that says what follows each kind of response. Empty on any other page.
    pub fn recipe_decisions(&self) -> &[RecipeDecision] {
        match &self.code {
            Some(Code::Own(listing)) => &listing.decisions,
            _ => &[],
        }
    }

    /// Whether all three columns of the stage are hidden. A question then has no picture at all.
    pub fn hides_picture(&self) -> bool {
        [Pane::Agent, Pane::InFlight, Pane::Ledger].iter().all(|pane| self.hide.contains(pane))
    }
}

/// The start of a paragraph that is an item of a list.
pub const LIST_MARKER: &str = "- ";

/// The words after [`LIST_MARKER`], if the paragraph starts with it.
pub fn list_item(paragraph: &Text) -> Option<&str> {
    paragraph.strip_prefix(LIST_MARKER)
}

/// The point at which a page waits for the speaker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PageStop {
    /// Where the run stops.
    pub point: StopPoint,
    /// The sentence that takes the headline's place there.
    pub headline: Text,
}

/// The position of a [`PageStop`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StopPoint {
    /// A point in the page's own run.
    InRun {
        /// The time on the clock.
        at: Time,
        /// Shows only this many of the run's events, in order to stop between two that have the same time. `None` shows
        /// all events up to and including `at`.
        event_limit: Option<usize>,
    },
    /// The time at which every agent in every run of a summary has reported.
    AllReported,
}

/// What a page shows for each call of its run, so that the audience can compare the calls.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Comparison {
    /// The idempotency key of each request.
    Keys,
    /// The ID and the arguments of each operation.
    Arguments,
}

/// One bar of a chart.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Bar {
    /// What it measures.
    pub label: Text,
    /// Its value, in thousandths of a percent.
    #[serde(rename = "percent", deserialize_with = "thousandths")]
    #[cfg_attr(
        feature = "schema",
        schemars(with = "f64", range(min = 0, max = 100), description = "Its value, in percent.")
    )]
    pub thousandths: u32,
}

impl Bar {
    /// Its value as text, such as `0.3%`.
    pub fn value_text(&self) -> String {
        format!("{}%", f64::from(self.thousandths) / 1_000.0)
    }
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the range is checked")]
fn thousandths<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u32, D::Error> {
    let percent = f64::deserialize(deserializer)?;
    if percent == 0.0 || (0.001..=100.0).contains(&percent) {
        Ok((percent * 1_000.0).round() as u32)
    } else {
        Err(serde::de::Error::custom(format!("found {percent}, allowed: 0, or a number from 0.001 to 100")))
    }
}

/// The page's run again, under another fault.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Versus {
    /// The fault of the second run.
    #[cfg_attr(feature = "schema", schemars(with = "crate::model::by_name::Named<Fault>"))]
    pub fault: Fault,
    /// The titles of the page's own run and of the second one.
    pub titles: [Text; 2],
}

/// A page without a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Slide {
    /// A title, the beat's sentences and a link. At least one of them is present.
    Text {
        /// The heading.
        title: Option<Text>,
        /// A URL or a path, which is shown in full.
        link: Option<Text>,
    },
    /// The page's [`Staging::code`], on the whole screen.
    Code,
    /// The jobs of the model, the harness, the service, the ledger and a person.
    Diagram(Roles),
}

/// The code that a page talks about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Code {
    /// The retry loop, generated from the run's strategy.
    Harness,
    /// The request handler, generated from the run's contract.
    Service,
    /// Code from the lesson file.
    Own(Listing),
}

impl Code {
    /// The numbered explanations of single lines, in order. Generated code has none.
    pub fn steps(&self) -> &[Step] {
        match self {
            Self::Own(listing) => &listing.steps,
            Self::Harness | Self::Service => &[],
        }
    }
}

/// A speaker's own code, in any language.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Listing {
    /// A caption, such as a file name.
    #[serde(default, deserialize_with = "present")]
    pub title: Option<Text>,
    /// The language's name, which is shown if there is no title. In a `diff`, lines start with `+`, `-` or a space.
    #[serde(default, deserialize_with = "present")]
    pub language: Option<Text>,
    /// The lines, with tabs expanded.
    #[serde(deserialize_with = "code_lines")]
    pub lines: Vec<Text>,
    /// The numbers of the lines to highlight, from 1.
    #[serde(default)]
    pub highlight: Vec<u16>,
    /// Explanations of single lines, which are numbered in this order.
    #[serde(default)]
    pub steps: Vec<Step>,
    /// What the harness does after each kind of response. A slide shows these decisions in place of the code, until
    /// the speaker presses `C`.
    #[serde(default)]
    pub decisions: Vec<RecipeDecision>,
}

/// What a harness does after one kind of response.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct RecipeDecision {
    /// The kind of response, such as "A success".
    pub after: Text,
    /// More words that continue `after`, which a narrow screen leaves out, unless `then` is `resend`.
    #[serde(default)]
    pub detail: Text,
    /// What follows.
    pub then: NextStep,
}

/// What follows an attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum NextStep {
    /// The harness reports completed.
    Completed,
    /// The harness reports failed.
    Failed,
    /// The harness resends the pinned key.
    Resend,
    /// The harness reports unknown, and asks a person.
    Unknown,
}

impl NextStep {
    /// A long label, and then a short one.
    pub const fn long_and_short_label(self) -> [&'static str; 2] {
        match self {
            Self::Completed => ["report \"completed\"", "completed"],
            Self::Failed => ["report \"failed\"", "failed"],
            Self::Resend => ["resend the pinned key", "resend"],
            Self::Unknown => ["unknown: ask a person", "ask a person"],
        }
    }
}

/// A numbered explanation of one line of a listing.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Step {
    /// The line's number, from 1.
    pub line: u16,
    /// The first word of the explanation, such as "Pin", which the slide sets apart.
    #[serde(default, deserialize_with = "present")]
    pub verb: Option<Text>,
    /// The explanation, without `verb`.
    pub text: Text,
}

impl Step {
    /// The whole explanation.
    pub fn sentence(&self) -> Text {
        match &self.verb {
            Some(verb) => Text::new(&format!("{verb} {}", self.text)),
            None => self.text.clone(),
        }
    }
}

/// A run as its user experienced it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Chat {
    /// The user's request.
    pub user: Text,
    /// The agent's reply.
    pub agent: Text,
    /// The title above the ledger's entries, such as `Card statement`.
    pub records: Text,
}

/// The job of each party. For example, the model "proposes the call".
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
pub struct Roles {
    /// The job of the AI model, such as "proposes the call".
    model: Text,
    /// The job of the code that sends the model's calls.
    harness: Text,
    /// The job of the service that receives the calls.
    service: Text,
    /// The job of the service's record of effects.
    ledger: Text,
    /// The job of the person who settles an unknown outcome.
    person: Text,
}

impl Roles {
    /// Each party's name and description: model, harness, service, ledger and person.
    pub const fn each(&self) -> [(&'static str, &Text); 5] {
        [
            ("Model", &self.model),
            ("Harness", &self.harness),
            ("Service", &self.service),
            ("Ledger", &self.ledger),
            ("Person", &self.person),
        ]
    }
}

impl From<Listing> for Code {
    fn from(listing: Listing) -> Self {
        Self::Own(listing)
    }
}

impl<'de> Deserialize<'de> for Code {
    /// `harness`, `service` or a [`Listing`].
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        const OTHER_FORMS: &str = r#"your own code, such as {"lines": ["retry(call)"]}"#;
        let parse_word = |word: &str| match word {
            "harness" => Some(Self::Harness),
            "service" => Some(Self::Service),
            _ => None,
        };
        json::preset_or::<D, Self, Listing>(deserializer, &["harness", "service"], OTHER_FORMS, parse_word)
    }
}

schema!(Code, |generator| {
    let listing = generator.subschema_for::<Listing>();
    let generated = schemars::json_schema!({
        "enum": ["harness", "service"],
        "enumDescriptions": ["The retry loop of the run's strategy.", "The request handler of the run's contract."],
    });
    schemars::json_schema!({ "anyOf": [generated, listing] })
});

/// Reads code as people paste it: with tabs, and with several lines in one string.
fn code_lines<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Text>, D::Error> {
    let strings = Vec::<String>::deserialize(deserializer)?;
    let lines = strings.iter().flat_map(|string| string.strip_suffix('\n').unwrap_or(string).split('\n'));
    Ok(lines.map(|line| Text::new(&line.trim_end().replace('\t', "    "))).collect())
}
