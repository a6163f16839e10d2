//! The file form of a lesson's beats, each of which is read by itself.

use serde::Deserialize;

use super::moment::When;
use super::{Choice, MarkedRun, View};
use crate::model::by_name::present;
use crate::model::{Scenario, Text};

/// One thing to look at, and what to say about it.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Beat {
    /// What runs; `None` is the run of the beat before.
    #[serde(default, deserialize_with = "present")]
    pub(super) run: Option<Scenario>,
    #[serde(default)]
    pub(super) screen: View,
    #[serde(default)]
    pub(super) at: When,
    #[serde(default)]
    pub(super) future: Future,
    pub(super) say: Vec<Text>,
    #[serde(default, deserialize_with = "present")]
    pub(super) note: Option<Text>,
    #[serde(default, deserialize_with = "present")]
    pub(super) question: Option<Question>,
    #[serde(default)]
    pub(super) mark: Vec<MarkedRun>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Future {
    /// Dimmed, as on the run screen.
    Shown,
    #[default]
    Hidden,
}

/// What to predict before it is seen.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Question {
    pub(super) ask: Text,
    pub(super) options: Vec<Choice>,
    pub(super) reveal: Reveal,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Reveal {
    /// What runs; `None` is the run of the beat.
    #[serde(default, deserialize_with = "present")]
    pub(super) run: Option<Scenario>,
    /// Where the clock then stands; in the run of the beat, not before the clock of the beat.
    #[serde(default = "at_the_end")]
    pub(super) at: When,
    /// One or two sentences that take the place of the beat's.
    pub(super) say: Vec<Text>,
}

const fn at_the_end() -> When {
    When::End
}
