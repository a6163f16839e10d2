//! The What if screen: other deliveries of a message, each with its outcome.

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;

use super::lines::{LineBuilder, columns_in, cut, extent, lower, paragraph, tabs, wrapped, write_all};
use super::{chrome, compare, comparison, list, run, write};
use crate::sim::alternatives::Alternative;
use crate::trace::Message;
use crate::tui::app::App;
use crate::tui::theme::{Appearance, Glyph, StyleRole};
use crate::tui::what_if::WhatIf;

/// The widths of the table's columns.
const DELIVERY_COLUMNS: usize = 26;
const REPORT_COLUMNS: usize = 18;
const DIVERGENCE_COLUMNS: usize = 10;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) {
    let Some(what_if) = &app.analysis.what_if else { return };
    let title = format!("What if  {}", run::name(app.appearance(), app.trace()));
    let body = chrome::page(frame, area, app, &title, &run::status(app, area.width));
    // A single message needs no tabs, as the heading names it.
    let several = u16::from(what_if.messages.len() > 1);
    let rows =
        [Constraint::Length(several), Constraint::Length(1 + extent(what_if.listed().max(2))), Constraint::Fill(1)];
    let [tabs, list, both] = Layout::vertical(rows).areas(body);
    write(frame, tabs, &messages(app, what_if, usize::from(tabs.width)));
    draw_list(frame, list, app, what_if);
    if let Some(runs) = &what_if.runs {
        // Without a changed run there is no divergence to describe.
        compare::draw_runs(frame, both, app, runs, extent(runs.row));
    }
}

/// Draws the alternatives with their outcomes, or the reason why there are none.
fn draw_list(frame: &mut Frame<'_>, area: Rect, app: &App, what_if: &WhatIf) {
    let appearance = app.appearance();
    let columns = usize::from(area.width);
    let message = &what_if.messages[what_if.message];
    let all = match &what_if.alternatives {
        Ok(all) => all,
        Err(fixed) => {
            paragraph(frame, area, &wrapped(appearance, StyleRole::Title, &fixed.to_string(), columns_in(area)));
            return;
        }
    };
    let heading = LineBuilder::new(appearance).cut(
        StyleRole::Title,
        &format!("What if {}", app.trace().message_label(message.id)),
        DELIVERY_COLUMNS - 2,
    );
    let heading = heading.glyph(StyleRole::Title, Glyph::Ellipsis);
    // The verdict is spelled out only if all other columns still fit.
    let counts = |loud, least: usize| {
        let charges = all.iter().map(|one| comparison::charges(appearance, &one.tally, &one.scenario, loud));
        charges.map(|words| words.width() + 2).fold(least, usize::max)
    };
    let short_width = counts(false, 12);
    let loud = counts(true, 23);
    let with_verdict = columns > DELIVERY_COLUMNS + loud + REPORT_COLUMNS + DIVERGENCE_COLUMNS;
    let widths = (columns, if with_verdict { loud } else { short_width });
    let ledger = LineBuilder::new(appearance).text(StyleRole::Dim, "ledger");
    let dim = |text: &str| (StyleRole::Dim, text.to_owned());
    let head = row(widths, heading, ledger, &dim("agent reports"), dim("differs at"));
    let rows = paragraph(frame, area, &[head.line()]);
    let row = |n: usize, _| alternative(appearance, widths, with_verdict, &all[n]);
    list::draw(frame, rows, appearance, (what_if.alternative, all.len()), row);
}

/// A tab for each message.
fn messages(app: &App, what_if: &WhatIf, columns: usize) -> Line<'static> {
    let name = |(n, message): (usize, &Message)| {
        let role = if n == what_if.message { StyleRole::Cursor } else { StyleRole::Request };
        (role, format!(" {} at {} ", app.trace().message_label(message.id), message.sent_at))
    };
    tabs(app.appearance(), what_if.message, columns, what_if.messages.iter().enumerate().map(name))
}

/// A table row: delivery, ledger, report and time of divergence. Trailing columns are dropped if they do not fit.
fn row(
    (columns, ledger): (usize, usize),
    head: LineBuilder,
    charges: LineBuilder,
    report: &(StyleRole, String),
    parts: (StyleRole, String),
) -> LineBuilder {
    let column = DELIVERY_COLUMNS + ledger;
    let mut words = head.pad_to(DELIVERY_COLUMNS).append(charges);
    if columns > column + REPORT_COLUMNS {
        words = words.pad_to(column);
        let end = words.width() + REPORT_COLUMNS - 1;
        words = words.cut(report.0, &report.1, end);
    }
    if columns > column + REPORT_COLUMNS + DIVERGENCE_COLUMNS {
        words = words.pad_to(column + REPORT_COLUMNS).text(parts.0, parts.1);
    }
    words
}

fn alternative(appearance: Appearance, widths: (usize, usize), with_verdict: bool, one: &Alternative) -> LineBuilder {
    let head = LineBuilder::new(appearance).cut(StyleRole::Text, &one.words, DELIVERY_COLUMNS - 1);
    let parts = match one.diverges_at {
        _ if one.is_present() => (StyleRole::Dim, "this run".to_owned()),
        Some(at) => (StyleRole::Divergence, at.to_string()),
        None => (StyleRole::Dim, "never".to_owned()),
    };
    let charges = comparison::charges(appearance, &one.tally, &one.scenario, with_verdict);
    row(widths, head, charges, &comparison::reports(&one.tally.said(&one.scenario)), parts)
}

/// Draws a challenge's messages and the faults available for the selected one.
pub(super) fn draw_fault_picker(frame: &mut Frame<'_>, area: Rect, app: &App, picker: &WhatIf) {
    let appearance = app.appearance();
    if area.is_empty() {
        return;
    }
    let columns = usize::from(area.width);
    write(frame, area, &messages(app, picker, columns));
    let rest = lower(area, 1);
    let room = usize::from(area.height).saturating_sub(1).max(1);
    let list = match &picker.alternatives {
        Ok(list) => list,
        Err(fixed) => {
            paragraph(frame, rest, &wrapped(appearance, StyleRole::Dim, &fixed.to_string(), columns.saturating_sub(2)));
            return;
        }
    };
    // Use several columns if there are too few rows.
    let across = list.len().div_ceil(room).max(1);
    let rows_per_column = list.len().div_ceil(across);
    let column_width = columns / across;
    let placed = |words: LineBuilder, n: usize| {
        let one = &list[n];
        let chosen = n == picker.alternative;
        let role = |role| if chosen { StyleRole::Cursor } else { role };
        let present = if one.is_present() { appearance.glyph(Glyph::Done) } else { " " };
        let words = words.pad_to(n / rows_per_column * column_width).append(LineBuilder::list_row(appearance, chosen));
        let text = format!(" {} ", cut(appearance, &one.words, column_width.saturating_sub(5)));
        words.text(role(StyleRole::Good), present).text(role(StyleRole::Text), text)
    };
    let rows = (0..rows_per_column)
        .map(|n| (n..list.len()).step_by(rows_per_column).fold(LineBuilder::new(appearance), placed).line());
    write_all(frame, rest, rows);
}
