//! The file format of a beat.

use serde::Deserialize;

use super::moment::Moment;
use super::{Choice, MarkedRun, View};
use crate::model::by_name::present;
use crate::model::{Scenario, Text};

/// One step of a lesson: a view of a run and its narration.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Beat {
    /// `None` inherits the run of the previous beat.
    #[serde(default, deserialize_with = "present")]
    pub(super) run: Option<Scenario>,
    #[serde(default)]
    pub(super) screen: View,
    #[serde(default)]
    pub(super) at: Moment,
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

/// A prediction that the audience makes before the run continues.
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
    /// `None` continues the beat's run.
    #[serde(default, deserialize_with = "present")]
    pub(super) run: Option<Scenario>,
    /// The clock position of the answer. In the beat's own run it must not precede the question.
    #[serde(default = "at_the_end")]
    pub(super) at: Moment,
    /// The narration of the answer page.
    pub(super) say: Vec<Text>,
}

const fn at_the_end() -> Moment {
    Moment::End
}
