//! The findings of an import, and the selected one.

use crate::theme::Appearance;

/// Decides a finding's symbol and colour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Severity {
    Duplicate,
    Possible,
    Other,
}

/// One finding. Its text must have no control characters, because it is printed.
#[derive(Clone, Debug)]
pub struct FindingEntry {
    pub(crate) severity: Severity,
    pub(crate) kind: String,
    pub(crate) headline: String,
    /// For example `agent.log:12`.
    pub(crate) location: String,
    /// The location for a narrow column.
    pub(crate) short_location: Option<String>,
    pub(crate) details: Vec<FindingDetail>,
}

#[derive(Clone, Debug)]
pub(crate) struct FindingDetail {
    pub label: String,
    pub text: String,
}

impl FindingEntry {
    pub const fn new(severity: Severity, kind: String, headline: String, location: String) -> Self {
        Self { severity, kind, headline, location, short_location: None, details: Vec::new() }
    }

    /// Adds a labelled paragraph to the description below the list.
    pub fn add_detail(&mut self, label: String, text: String) {
        self.details.push(FindingDetail { label, text });
    }

    /// Says where in a log `retryscope import` made a finding, in a form that fits a narrow column, such as `app.log:12`.
    pub fn set_short_location(&mut self, location: String) {
        self.short_location = Some(location);
    }
}

/// What the list shows.
pub(crate) struct FindingListState {
    pub title: String,
    pub entries: Vec<FindingEntry>,
    pub selected: usize,
    /// The first visible detail of the selected finding.
    pub(crate) first_visible_detail: usize,
    pub appearance: Appearance,
}
