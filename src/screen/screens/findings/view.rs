//! The findings of an import, with the selected one described below.
//!
//! ```text
//! ─ Findings ─────────────────────────────────────────────────────────────────
//!  1 duplicate and 1 possible duplicate in 40 tasks
//! ▸ × duplicate           POST /orders, 2 attempts, no key      spans.json:12
//!   ? possible duplicate  send_email, 2 attempts, no key        session.jsonl:7
//! ─ Finding 1 ────────────────────────────────────────────────────────────────
//!  Where     spans.json:12, trace 4bf92f35
//!  Evidence  The log shows 2 effects.
//!  ↑↓ select  Enter open the run  q quit
//! ```

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;
use retryscope_core::model::text::{fit, width};

use super::state::{FindingEntry, ListState, Severity};
use crate::frame::chrome;
use crate::frame::window::{SIZE_MIN, replace_non_ascii, too_small};
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::{LineBuilder, beside, columns_in, paragraph, tail, write};
use crate::widgets::list;

const LABEL_COLUMNS: usize = 10;
/// Wider paragraphs are hard to read.
const DETAIL_COLUMNS_MAX: usize = 140;
const LIST_ROWS_MIN: usize = 4;
/// The rows that are kept for details, so that the list does not change its height with the selection.
const DETAIL_ROWS: usize = 14;
/// In a narrower terminal, only the first word of a kind is shown.
const FULL_KIND_COLUMNS: u16 = 76;
const HEADLINE_COLUMNS_MAX: usize = 64;
/// The narrowest column in which a location is worth showing.
const LOCATION_COLUMNS_MIN: usize = 16;

pub(crate) fn draw(frame: &mut Frame<'_>, state: &ListState) {
    let area = frame.area();
    let appearance = state.appearance;
    frame.buffer_mut().set_style(area, appearance.background());
    if area.width < SIZE_MIN.0 || area.height < SIZE_MIN.1 {
        return too_small(frame, area, appearance);
    }
    let rows = [Constraint::Length(1), Constraint::Fill(1), Constraint::Length(1)];
    let [title, body, footer] = Layout::vertical(rows).areas(area);
    let count = state.entries.len();
    let body = chrome::headline(frame, body, appearance, &state.title, count.min(LIST_ROWS_MIN) + 1 + DETAIL_ROWS);
    let [list_area, rule, details_area] = list::above(body, count, DETAIL_ROWS, LIST_ROWS_MIN);
    let details = state.entries.get(state.selected).map(|entry| details(state, entry, columns_in(details_area)));
    let details = details.unwrap_or_default();

    chrome::bar(frame, title, appearance, "Findings", "");
    let columns = Columns::new(&state.entries, list_area);
    list::draw(frame, list_area, appearance, (state.selected, count), |index, room| {
        row(appearance, &state.entries[index], columns, room)
    });
    let position = format!("Finding {} of {count}", (state.selected + 1).min(count));
    chrome::rule(frame, rule, appearance, &[(0, &position)], Glyph::Horizontal);
    paragraph(frame, details_area, &details);
    let can_scroll = state.first_detail > 0 || details.len() > usize::from(details_area.height);
    write(frame, footer, &keys(appearance, can_scroll));
    replace_non_ascii(frame, appearance);
}

/// Where the columns of the list start.
#[derive(Clone, Copy)]
struct Columns {
    is_narrow: bool,
    headline: usize,
    /// `None` if there is no room for it.
    location: Option<usize>,
}

impl Columns {
    fn new(entries: &[FindingEntry], area: Rect) -> Self {
        /// Measuring more would slow down a long list.
        const MEASURED_MAX: usize = 500;
        let is_narrow = area.width < FULL_KIND_COLUMNS;
        let kinds = entries.iter().map(|entry| kind(entry, is_narrow).len());
        let headline = kinds.max().unwrap_or(0) + 4;
        let headlines = entries.iter().take(MEASURED_MAX).map(|entry| width(&entry.headline));
        let location = headline + headlines.max().unwrap_or(0).min(HEADLINE_COLUMNS_MAX) + 2;
        Self {
            is_narrow,
            headline,
            location: (location + LOCATION_COLUMNS_MIN + 2 <= usize::from(area.width)).then_some(location),
        }
    }
}

fn kind(entry: &FindingEntry, is_narrow: bool) -> &str {
    if is_narrow { entry.kind.split(' ').next().unwrap_or_default() } else { &entry.kind }
}

fn row(appearance: Appearance, entry: &FindingEntry, columns: Columns, room: usize) -> LineBuilder {
    let (role, glyph) = match entry.severity {
        Severity::Duplicate => (StyleRole::Bad, Glyph::Failed),
        Severity::Possible => (StyleRole::Late, Glyph::Unsure),
        Severity::Other => (StyleRole::Unknown, Glyph::FalseSuccess),
    };
    let line = LineBuilder::new(appearance)
        .glyph(role, glyph)
        .text(role, format!(" {}", kind(entry, columns.is_narrow)))
        .pad_to(columns.headline);
    let Some(location) = columns.location else { return line.cut(StyleRole::Text, &entry.headline, room) };
    // The file's name says more than its directory.
    let place = entry.short_location.as_deref().unwrap_or(&entry.location);
    let place = match room.saturating_sub(location + 1) {
        available if width(&entry.location) <= available => entry.location.clone(),
        available if width(place) <= available => place.to_owned(),
        available => format!("{}{}", appearance.glyph(Glyph::Ellipsis), tail(place, available)),
    };
    line.cut(StyleRole::Text, &entry.headline, location - 2).pad_to(location).cut(StyleRole::Dim, &place, room)
}

fn details(state: &ListState, entry: &FindingEntry, columns: usize) -> Vec<Line<'static>> {
    let visible = entry.details.iter().skip(state.first_detail);
    let paragraphs = visible.flat_map(|detail| {
        let label = LineBuilder::new(state.appearance).text(StyleRole::Title, detail.label.clone());
        let columns = columns.min(DETAIL_COLUMNS_MAX);
        let text = break_long_words(&detail.text, columns.saturating_sub(LABEL_COLUMNS));
        beside(label, LABEL_COLUMNS, StyleRole::Text, &text, columns)
    });
    paragraphs.collect()
}

/// Arguments and results are often JSON without a space, whose end would be cut off.
fn break_long_words(text: &str, columns: usize) -> String {
    let mut parts = Vec::new();
    for mut word in text.split(' ') {
        while let start = fit(word, columns, "")
            && !start.is_empty()
        {
            word = &word[start.len()..];
            parts.push(start);
        }
    }
    parts.join(" ")
}

fn keys(appearance: Appearance, can_scroll: bool) -> Line<'static> {
    let arrows = if appearance.ascii { "Down" } else { "↑↓" };
    let scroll = can_scroll.then_some(("Tab", "more"));
    let keys = [(arrows, "select"), ("Enter", "open")].into_iter().chain(scroll).chain([("q", "quit")]);
    let start = LineBuilder::new(appearance).text(StyleRole::Text, " ");
    keys.fold(start, |line, (key, label)| line.text(StyleRole::Key, key).text(StyleRole::Text, format!(" {label}  ")))
        .line()
}
