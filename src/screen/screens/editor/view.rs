//! The scenario editor: its fields, and a stage that updates with each change.

pub(crate) mod labels;

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;
use retryscope_core::model::number::counted;
use retryscope_core::model::text::Text;

use super::state::{Edit, RowKind, shown};
use crate::explain::wording;
use crate::frame::input::ViewInput;
use crate::frame::{chrome, titles};
use crate::stage::preview;
use crate::stage::scene::Scene;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::lines::{
    LineBuilder, best_fit, capped_u16, columns_in, paragraph, skip_rows, styled, tail, wrap_to_rows,
};
use crate::widgets::list;
use crate::widgets::outcome::charged;

/// The width from which the fields and the stage are side by side.
const WIDE: u16 = 118;
/// The width of the fields in that layout.
const FIELDS: u16 = 56;
/// The width of a label, including its indent.
const LABEL: usize = 30;
/// The headline gets blank rows around it only if this many rows remain for the fields and the stage.
pub(crate) const ROWS_MIN: usize = 20;
/// The height of the field's help text.
const PANEL_ROWS: u16 = 3;
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, edit: &Edit, input: &ViewInput<'_>) {
    let appearance = input.appearance;
    let title = format!("Editor  {}", titles::run_name(appearance, input.trace()));
    let body = chrome::page(frame, area, input, &title, &format!("{}{}", edit_count(edit), titles::playback(input)));
    let body = chrome::headline(frame, body, appearance, &outcome(input, columns_in(body) - 2), ROWS_MIN);

    let [list, stage] = list_and_stage(body, 50);
    let list_rows = capped_u16(edit.rows().len()).min(list.height.saturating_sub(PANEL_ROWS));
    let [fields, panel] = Layout::vertical([Constraint::Length(list_rows), Constraint::Fill(1)]).areas(list);
    draw_fields(frame, fields, appearance, edit, |value, _| value);
    let (role, text) = match &edit.refused {
        Some(refused) => (StyleRole::Bad, labels::in_text(refused)),
        None => (StyleRole::Text, labels::help(edit.row())),
    };
    draw_panel(frame, panel, appearance, Vec::new(), (role, &text));
    preview::draw_current(frame, stage, &Scene::of(input, input.trace()));
}

/// The list and the stage are side by side if the area is wide. Otherwise the stage gets this share of the rows.
pub(crate) fn list_and_stage(area: Rect, stage_percent: u16) -> [Rect; 2] {
    if area.width >= WIDE {
        Layout::horizontal([Constraint::Length(FIELDS), Constraint::Fill(1)]).spacing(1).areas(area)
    } else {
        Layout::vertical([Constraint::Fill(1), Constraint::Percentage(stage_percent)]).areas(area)
    }
}

/// The number of edits, if there are any. Two spaces follow it.
pub(crate) fn edit_count(edit: &Edit) -> String {
    match edit.changes() {
        0 => String::new(),
        count => format!("{}  ", counted(count, "edit")),
    }
}

/// Draws the list of fields. `word` can reword a value for display, such as `escalate` as "ask a person".
pub(crate) fn draw_fields(
    frame: &mut Frame<'_>,
    area: Rect,
    appearance: Appearance,
    edit: &Edit,
    word: fn(String, &Edit) -> String,
) {
    list::draw(frame, area, appearance, (edit.cursor, edit.rows().len()), |index, room| {
        field(appearance, edit, index, room, word)
    });
}

/// Draws `lines` below the list, followed by as much of the text as fits.
pub(crate) fn draw_panel(
    frame: &mut Frame<'_>,
    area: Rect,
    appearance: Appearance,
    mut lines: Vec<Line<'static>>,
    (role, text): (StyleRole, &str),
) {
    let rows = usize::from(area.height).saturating_sub(lines.len());
    lines.extend(styled(appearance, role, wrap_to_rows(appearance, text, columns_in(area), rows)));
    // A blank row sets the text off from the list, if one is left.
    paragraph(frame, skip_rows(area, usize::from(lines.len() < usize::from(area.height))), &lines);
}

fn field(
    appearance: Appearance,
    edit: &Edit,
    index: usize,
    columns: usize,
    word: fn(String, &Edit) -> String,
) -> LineBuilder {
    let row = &edit.rows()[index];
    let indent = " ".repeat(1 + 2 * row.depth);
    let label = format!("{indent}{}", Text::new(&labels::of(row)));
    let label_columns = LABEL.min(columns * 3 / 5);
    let role = match (row.depth, &row.kind) {
        (0, _) => StyleRole::Title,
        (_, RowKind::Addition) => StyleRole::Dim,
        _ => StyleRole::Text,
    };
    let words = LineBuilder::new(appearance).cut(role, &label, label_columns).pad_to(label_columns + 1);
    if index == edit.cursor
        && let Some(typed) = &edit.typed
    {
        let typed = tail(typed, columns.saturating_sub(words.width() + 1));
        let style =
            if edit.is_selected { appearance.filled(StyleRole::Title) } else { appearance.style(StyleRole::Title) };
        return words.styled_text(typed.to_owned(), style).text(StyleRole::Title, "_");
    }
    let (role, value) = match (&row.value, &row.default) {
        _ if row.kind == RowKind::Addition => (StyleRole::Dim, String::new()),
        // An object's fields have their own rows.
        (Some(value), _) if value.is_object() && row.accepts.len() == 1 => (StyleRole::Text, String::new()),
        (Some(value), _) => {
            let value = shown(value);
            (StyleRole::Text, value.strip_prefix(&row.label).map_or(value.clone(), |rest| rest.trim_start().to_owned()))
        }
        (None, Some(default)) => (StyleRole::Dim, shown(default)),
        (None, None) => (StyleRole::Dim, "none".to_owned()),
    };
    let value = word(value, edit);
    // Values from a file may contain control characters.
    let words = words.cut(role, &Text::new(&labels::in_text(&value)), columns.saturating_sub(1));
    match edit.original_value(row) {
        None => words,
        Some(former) => {
            let former = if former.is_null() { "none".to_owned() } else { shown(&former) };
            words.cut(
                StyleRole::Late,
                &format!("  was {}", Text::new(&labels::in_text(&former))),
                columns.saturating_sub(2),
            )
        }
    }
}

/// The outcome of the edited run, in one row.
fn outcome(input: &ViewInput<'_>, columns: usize) -> String {
    let trace = input.trace();
    let ledger = charged(trace);
    let outcome = wording::outcome_of(trace);
    let texts = [format!("These settings end in {ledger}: {outcome}."), format!("{ledger}: {outcome}.")];
    best_fit(input.appearance, &texts, columns)
}
