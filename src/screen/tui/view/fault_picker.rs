//! The moves of a challenge: a tab for its circumstances and one for each message, and the options of the open tab.
//!
//! ```text
//!   What if  request 1 at 00:00  response 1 at 00:02
//! ▸✓ the agent restarts
//!    two workers take the task
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::lines::{LineBuilder, cut, lower, paragraph, tabs, wrapped, write, write_all};
use crate::model::text::width;
use crate::trace::Message;
use crate::tui::app::App;
use crate::tui::challenges::circumstances::is_chosen;
use crate::tui::theme::{Glyph, StyleRole};
use crate::tui::what_if::WhatIf;
use crate::tui::wording::message_name;

/// The columns of an option beside its words.
const MARKER_COLUMNS: usize = 5;

struct MoveOption {
    words: String,
    /// The words for a narrow column.
    short: String,
    /// Whether the run has it.
    is_present: bool,
}

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, picker: &WhatIf) {
    if area.is_empty() {
        return;
    }
    let columns = usize::from(area.width);
    write(frame, area, &tab_bar(app, picker, columns));

    let rest = lower(area, 1);
    match (app.challenges().circumstance_row(), &picker.alternatives) {
        (Some(row), _) => draw_options(frame, rest, app, &circumstances(app), row),
        (None, Ok(faults)) => {
            let options: Vec<MoveOption> = faults
                .iter()
                .map(|one| MoveOption {
                    words: one.words.clone(),
                    short: one.words.clone(),
                    is_present: one.is_present(),
                })
                .collect();
            draw_options(frame, rest, app, &options, picker.alternative);
        }
        (None, Err(error)) => {
            let lines = wrapped(app.appearance(), StyleRole::Dim, &error.to_string(), columns.saturating_sub(2));
            paragraph(frame, rest, &lines);
        }
    }
}

/// The selected option as one row, for a screen that has no room for the others.
pub(super) fn selected_row(app: &App, picker: &WhatIf, columns: usize) -> Option<Line<'static>> {
    let (words, is_present) = if let Some(row) = app.challenges().circumstance_row() {
        let option = circumstances(app).into_iter().nth(row)?;
        (option.words, option.is_present)
    } else {
        let (message, fault) = picker.in_flight().zip(picker.chosen())?;
        (format!("{} {}", message_name(app.trace(), message), fault.words), fault.is_present())
    };
    let mark = if is_present { app.appearance().glyph(Glyph::Done) } else { " " };
    let row = LineBuilder::list_row(app.appearance(), true);
    Some(row.cut(StyleRole::Key, &format!(" {mark} {words} "), columns).line())
}

fn circumstances(app: &App) -> Vec<MoveOption> {
    let task = &app.trace().scenario().task;
    let offered = app.challenges().offered_circumstances().iter();
    let options = offered.map(|circumstance| {
        let [_, short] = circumstance.kind().clauses(task);
        let is_present = is_chosen(app.spec(), circumstance);
        MoveOption { words: circumstance.describe(task), short: short.to_owned(), is_present }
    });
    options.collect()
}

/// Uses several columns if there are too few rows.
fn draw_options(frame: &mut Frame<'_>, area: Rect, app: &App, options: &[MoveOption], selected: usize) {
    let appearance = app.appearance();
    let across = options.len().div_ceil(usize::from(area.height).max(1)).max(1);
    let rows_per_column = options.len().div_ceil(across).max(1);
    let column_width = usize::from(area.width) / across;
    let room = column_width.saturating_sub(MARKER_COLUMNS);

    let placed = |line: LineBuilder, n: usize| {
        let option = &options[n];
        let is_selected = n == selected;
        let role = |role| if is_selected { StyleRole::Cursor } else { role };
        let mark = if option.is_present { appearance.glyph(Glyph::Done) } else { " " };
        let words = if width(&option.words) <= room { &option.words } else { &option.short };
        line.pad_to(n / rows_per_column * column_width)
            .append(LineBuilder::list_row(appearance, is_selected))
            .text(role(StyleRole::Good), mark)
            .text(role(StyleRole::Text), format!(" {} ", cut(appearance, words, room)))
    };
    let rows = (0..rows_per_column)
        .map(|n| (n..options.len()).step_by(rows_per_column).fold(LineBuilder::new(appearance), placed).line());
    write_all(frame, area, rows);
}

fn tab_bar(app: &App, picker: &WhatIf, columns: usize) -> Line<'static> {
    let challenges = app.challenges();
    let mut names = Vec::new();
    if !challenges.offered_circumstances().is_empty() {
        names.push(" What if ".to_owned());
    }
    let selected = if challenges.circumstance_row().is_some() { 0 } else { names.len() + picker.message };
    if challenges.chosen_spec().rules().allows_faults() {
        let name = |message: &Message| format!(" {} at {} ", message_name(app.trace(), message), message.sent_at);
        names.extend(picker.messages.iter().map(name));
    }

    let role = |n| if n == selected { StyleRole::Cursor } else { StyleRole::Request };
    tabs(app.appearance(), selected, columns, names.into_iter().enumerate().map(|(n, name)| (role(n), name)))
}
