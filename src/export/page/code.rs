//! The code of a lesson's pages. Each listing is stored once, and a step only names its current line.

use std::ops::Not;

use serde::Serialize;

use crate::model::number::place;
use crate::tui::app::{App, Screen};
use crate::tui::code::{Change, CodeLine};
use crate::tui::lesson::PageKind;

#[derive(Clone, PartialEq, Eq, Serialize)]
pub(super) struct Listing {
    title: String,
    subtitle: String,
    lines: Vec<Line>,
}

#[derive(Clone, PartialEq, Eq, Serialize)]
struct Line {
    text: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    change: Option<Edit>,
    #[serde(skip_serializing_if = "Not::not")]
    marked: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    flaw: Option<&'static str>,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
enum Edit {
    Added,
    Removed,
}

#[derive(Serialize)]
pub(super) struct StepCode {
    /// An index into the page's listings.
    listing: usize,
    /// The index of the line that is executing.
    #[serde(skip_serializing_if = "Option::is_none")]
    current: Option<usize>,
    /// Whether the page talks about this code.
    #[serde(skip_serializing_if = "Not::not")]
    pub(super) subject: bool,
}

impl StepCode {
    /// The code of the current page at the current time. Adds its listing if it is new.
    pub(super) fn of(app: &App, listings: &mut Vec<Listing>) -> Option<Self> {
        let lesson = app.lesson_state();
        let staging = lesson.staging();
        // A chat shows what happened without explaining it.
        if staging.chat.is_some() || (app.screen != Screen::Run && staging.code.is_none()) {
            return None;
        }
        let (listing, current) = match app.code() {
            Some(code) => {
                let current = code.lines.iter().position(|line| line.is_current);
                let lines = code.lines.into_iter().map(Line::from).collect();
                (Listing { title: code.title, subtitle: code.subtitle, lines }, current)
            }
            // The empty pane keeps the screen in place.
            None if lesson.page().kind == PageKind::Question => {
                let subtitle = "is hidden until the answer.".to_owned();
                (Listing { title: "The code".to_owned(), subtitle, lines: Vec::new() }, None)
            }
            None => return None,
        };
        let listing = place(listings, |known| *known == listing, || listing.clone());
        Some(Self { listing, current, subject: staging.code.is_some() })
    }
}

impl From<CodeLine> for Line {
    fn from(line: CodeLine) -> Self {
        let change = match line.change {
            Change::Added => Some(Edit::Added),
            Change::Removed => Some(Edit::Removed),
            _ => None,
        };
        Self { text: line.text, change, marked: line.is_marked, flaw: line.flaw }
    }
}

/// A listing as plain text, with `+` and `-` before changed lines.
pub(super) fn text(code: &StepCode, listings: &[Listing]) -> String {
    let line = |line: &Line| {
        let marker = match line.change {
            Some(Edit::Added) => '+',
            Some(Edit::Removed) => '-',
            None => ' ',
        };
        let flaw = line.flaw.map(|flaw| format!("  <- {flaw}")).unwrap_or_default();
        format!("  {marker} {}{flaw}\n", line.text)
    };
    listings[code.listing].lines.iter().map(line).collect()
}
