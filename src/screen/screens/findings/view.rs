//! The findings of an import, with the selected one described below.
//!
//! ```text
//! ─ Findings ─────────────────────────────────────────────────────────────────
//!  1 duplicate and 1 possible duplicate in 40 tasks
//! ▸ × duplicate           POST /orders, 2 attempts, no key      spans.json:12
//!   ? possible duplicate  send_email, 2 attempts, no key        session.jsonl:7
//! ─ Finding 1 of 2 ───────────────────────────────────────────────────────────
//!  Where     spans.json:12, trace 4bf92f35
//!  Evidence  The log shows 2 effects.
//!  ↑↓ select  Enter open  q quit
//! ```

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;
use retryscope_core::model::text::{fit, width};

use super::state::{FindingEntry, FindingListState, Severity};
use crate::frame::chrome;
use crate::frame::window::{SIZE_MIN, draw_too_small_notice, replace_non_ascii_if_needed};
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::{
    LineBuilder, first_fitting, last_chars, width_inside_margins, wrap_beside_heading, write_line, write_paragraph,
};
use crate::widgets::list;

const LABEL_COLUMNS: usize = 10;
/// Wider paragraphs are hard to read.
const DETAIL_COLUMNS_MAX: usize = 140;
const LIST_ROWS_MIN: usize = 4;
/// The rows that are kept for details, so that the list does not change its height with the selection.
const DETAIL_ROWS: usize = 14;
/// In a narrower terminal, only the first word of a finding's kind is shown: `possible` for `possible duplicate`.
const FULL_KIND_COLUMNS: u16 = 76;
const HEADLINE_COLUMNS_MAX: usize = 64;
/// The narrowest column in which a location is worth showing.
const LOCATION_COLUMNS_MIN: usize = 16;
/// The width of a finding's symbol and the space after it.
const SYMBOL_COLUMNS: usize = 2;
const COLUMN_GAP: usize = 2;
const DIVIDER_ROWS: usize = 1;

pub(crate) fn draw(frame: &mut Frame<'_>, state: &FindingListState) {
    let area = frame.area();
    let appearance = state.appearance;
    frame.buffer_mut().set_style(area, appearance.background());
    let (width_min, height_min) = SIZE_MIN;
    if area.width < width_min || area.height < height_min {
        return draw_too_small_notice(frame, area, appearance);
    }

    let rows = [Constraint::Length(1), Constraint::Fill(1), Constraint::Length(1)];
    let [top_rule, body, footer] = Layout::vertical(rows).areas(area);
    let count = state.entries.len();
    let rows_needed_below = count.min(LIST_ROWS_MIN) + DIVIDER_ROWS + DETAIL_ROWS;
    let body = chrome::draw_headline(frame, body, appearance, &state.title, rows_needed_below);
    let [list_area, divider, details_area] = list::split_list_and_description(body, count, DETAIL_ROWS, LIST_ROWS_MIN);
    let details =
        state.entries.get(state.selected).map(|entry| detail_lines(state, entry, width_inside_margins(details_area)));
    let details = details.unwrap_or_default();

    chrome::draw_rule_with_titles(frame, top_rule, appearance, "Findings", "");
    let columns = ListLayout::new(&state.entries, list_area);
    list::draw(frame, list_area, appearance, state.selected, count, |index, row_width| {
        row(appearance, &state.entries[index], columns, row_width)
    });

    let position = format!("Finding {} of {count}", (state.selected + 1).min(count));
    chrome::draw_rule(frame, divider, appearance, &position);
    write_paragraph(frame, details_area, &details);

    let can_scroll = state.first_visible_detail > 0 || details.len() > usize::from(details_area.height);
    write_line(frame, footer, &key_bar(appearance, can_scroll));
    replace_non_ascii_if_needed(frame, appearance);
}

/// The layout of the list. Each row has a symbol, a kind, a headline and a location.
#[derive(Clone, Copy)]
struct ListLayout {
    is_narrow: bool,
    headline_start: usize,
    /// `None` if there is no space for the locations.
    location_start: Option<usize>,
}

impl ListLayout {
    fn new(entries: &[FindingEntry], area: Rect) -> Self {
        /// Measuring more would slow down a long list.
        const MEASURED_MAX: usize = 500;
        let is_narrow = area.width < FULL_KIND_COLUMNS;
        let widest_kind = entries.iter().map(|entry| kind_label(entry, is_narrow).len()).max().unwrap_or(0);
        let headline_start = SYMBOL_COLUMNS + widest_kind + COLUMN_GAP;

        let widest_headline = entries.iter().take(MEASURED_MAX).map(|entry| width(&entry.headline)).max().unwrap_or(0);
        let location_start = headline_start + widest_headline.min(HEADLINE_COLUMNS_MAX) + COLUMN_GAP;
        let location_fits = location_start + LOCATION_COLUMNS_MIN <= width_inside_margins(area);
        Self { is_narrow, headline_start, location_start: location_fits.then_some(location_start) }
    }
}

fn kind_label(entry: &FindingEntry, is_narrow: bool) -> &str {
    if is_narrow { entry.kind.split(' ').next().unwrap_or_default() } else { &entry.kind }
}

fn row(appearance: Appearance, entry: &FindingEntry, columns: ListLayout, row_width: usize) -> LineBuilder {
    // `FalseSuccess` is used only for its symbol (`○`).
    let (role, glyph) = match entry.severity {
        Severity::Duplicate => (StyleRole::Bad, Glyph::Failed),
        Severity::Possible => (StyleRole::WARNING, Glyph::Unsure),
        Severity::Other => (StyleRole::Unknown, Glyph::FalseSuccess),
    };
    let line = LineBuilder::new(appearance)
        .glyph(role, glyph)
        .text(role, format!(" {}", kind_label(entry, columns.is_narrow)))
        .pad_to(columns.headline_start);
    let Some(location_start) = columns.location_start else {
        return line.truncated_text(StyleRole::Text, &entry.headline, row_width);
    };

    let line =
        line.truncated_text(StyleRole::Text, &entry.headline, location_start - COLUMN_GAP).pad_to(location_start);
    // One column is kept for an ellipsis.
    let location = fitting_location(appearance, entry, row_width.saturating_sub(location_start + 1));
    line.truncated_text(StyleRole::Dim, &location, row_width)
}

fn fitting_location(appearance: Appearance, entry: &FindingEntry, columns: usize) -> String {
    let short = entry.short_location.as_deref().unwrap_or(&entry.location);
    match first_fitting([entry.location.as_str(), short], columns) {
        Some(location) => location.to_owned(),
        // Keep the end, because the file's name says more than its directory.
        None => format!("{}{}", appearance.glyph(Glyph::Ellipsis), last_chars(short, columns)),
    }
}

fn detail_lines(state: &FindingListState, entry: &FindingEntry, columns: usize) -> Vec<Line<'static>> {
    let visible = entry.details.iter().skip(state.first_visible_detail);
    let paragraphs = visible.flat_map(|detail| {
        let label = LineBuilder::new(state.appearance).text(StyleRole::Title, detail.label.clone());
        let columns = columns.min(DETAIL_COLUMNS_MAX);
        let text = break_long_words(&detail.text, columns.saturating_sub(LABEL_COLUMNS));
        wrap_beside_heading(label, LABEL_COLUMNS, StyleRole::Text, &text, columns)
    });
    paragraphs.collect()
}

/// Puts spaces into words that are wider than `columns`, so that they wrap instead of being cut off. Arguments and
/// results are often JSON without a space. With 4 columns, `abcdefghij` becomes `abcd efgh ij`.
fn break_long_words(text: &str, columns: usize) -> String {
    const NO_ELLIPSIS: &str = "";

    let mut parts = Vec::new();
    for mut word in text.split(' ') {
        loop {
            let prefix = fit(word, columns, NO_ELLIPSIS);
            // The word is used up, or not even one character fits.
            if prefix.is_empty() {
                break;
            }
            word = &word[prefix.len()..];
            parts.push(prefix);
        }
    }
    parts.join(" ")
}

fn key_bar(appearance: Appearance, can_scroll: bool) -> Line<'static> {
    let arrows = if appearance.ascii { "Down" } else { "↑↓" };
    let scroll = can_scroll.then_some(("Tab", "more"));
    let keys = [(arrows, "select"), ("Enter", "open")].into_iter().chain(scroll).chain([("q", "quit")]);
    let mut bar = LineBuilder::new(appearance).text(StyleRole::Text, " ");
    for (key, label) in keys {
        bar = bar.text(StyleRole::Highlight, key).text(StyleRole::Text, format!(" {label}  "));
    }
    bar.into_line()
}
