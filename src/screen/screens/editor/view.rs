//! The scenario editor: its fields, and a stage that updates with each change.
//!
//! ```text
//!  These settings end in 2 charges: …          headline
//!  Strategy        naive-retry-edited          fields
//! ▸  Attempts      3  was 2
//!  …                                           panel: the field's help, or why a change was refused
//!  ╭ Agent ──╮   In flight   ╭ Ledger ──╮      stage, which is on the right in a wide terminal
//! ```

pub(crate) mod labels;

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;
use retryscope_core::model::number::counted;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::text::{Text, width};

use super::state::{Edit, Row, RowKind, shown};
use crate::explain::wording;
use crate::frame::input::ViewInput;
use crate::frame::{chrome, titles};
use crate::stage::preview;
use crate::stage::scene::Scene;
use crate::theme::{Appearance, StyleRole};
use crate::widgets::lines::{
    LineBuilder, best_fit, capped_u16, last_chars, skip_rows, styled, width_inside_margins, wrap_to_rows,
    write_paragraph,
};
use crate::widgets::list;
use crate::widgets::outcome::effect_count_text;

/// The width from which the fields and the stage are side by side.
const SIDE_BY_SIDE_COLUMNS: u16 = 118;
/// In that layout, the fields take two fifths of the width, within these limits.
const FIELDS_COLUMNS_MIN: u16 = 56;
const FIELDS_COLUMNS_MAX: u16 = 78;
/// The width of a label, including its indent.
const LABEL_COLUMNS: usize = 30;
/// The headline gets blank rows around it only if this many rows remain for the fields and the stage.
const ROWS_MIN_FOR_PADDED_HEADLINE: usize = 20;
/// The height of the field's help text.
const PANEL_ROWS: u16 = 3;
/// The stage's share of the height if it is below the fields.
const STAGE_PERCENT: u16 = 50;

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, edit: &Edit, input: &ViewInput<'_>) {
    let appearance = input.appearance;
    let title = format!("Editor  {}", titles::run_name(input, input.trace()));
    let status = format!("{}{}", edit_count(edit), titles::playback_label(input));
    let body = chrome::draw_title_and_footer(frame, area, input, &title, &status);
    let headline = outcome(input, chrome::headline_columns(body));
    let body = chrome::draw_headline(frame, body, appearance, &headline, ROWS_MIN_FOR_PADDED_HEADLINE);

    let [list, stage] = list_and_stage(body);
    let list_rows = capped_u16(edit.rows().len()).min(list.height.saturating_sub(PANEL_ROWS));
    let [fields, panel] = Layout::vertical([Constraint::Length(list_rows), Constraint::Fill(1)]).areas(list);
    // A challenge also uses `draw_fields` and `draw_panel`. It rewords the values and adds status lines, but this
    // screen does neither.
    let keep_wording = |value, _: &RunSpec| value;
    draw_fields(frame, fields, appearance, edit, keep_wording);
    let (role, text) = match &edit.refused {
        Some(refused) => (StyleRole::Bad, labels::replace_field_names(refused)),
        None => (StyleRole::Text, labels::help(edit.selected_row())),
    };
    let status_lines = Vec::new();
    draw_panel(frame, panel, appearance, status_lines, role, &text);
    preview::draw_at_clock_time(frame, stage, &Scene::at_clock_time(input, input.trace()));
}

/// The list and the stage are side by side if the area is wide. Otherwise the stage is below the list.
pub(crate) fn list_and_stage(area: Rect) -> [Rect; 2] {
    if area.width >= SIDE_BY_SIDE_COLUMNS {
        let fields_columns = (area.width / 5 * 2).clamp(FIELDS_COLUMNS_MIN, FIELDS_COLUMNS_MAX);
        Layout::horizontal([Constraint::Length(fields_columns), Constraint::Fill(1)]).spacing(1).areas(area)
    } else {
        Layout::vertical([Constraint::Fill(1), Constraint::Percentage(STAGE_PERCENT)]).areas(area)
    }
}

/// The number of edits, if there are any. Two spaces follow it.
pub(crate) fn edit_count(edit: &Edit) -> String {
    match edit.change_count() {
        0 => String::new(),
        count => format!("{}  ", counted(count, "edit")),
    }
}

/// Draws the list of fields. `reword` can change a value for display, such as `escalate` as "ask a person".
pub(crate) fn draw_fields(
    frame: &mut Frame<'_>,
    area: Rect,
    appearance: Appearance,
    edit: &Edit,
    reword: fn(String, &RunSpec) -> String,
) {
    list::draw(frame, area, appearance, edit.cursor, edit.rows().len(), |index, columns| {
        field_line(appearance, edit, index, columns, reword)
    });
}

/// Draws `lines` below the list, followed by as much of the text as fits.
pub(crate) fn draw_panel(
    frame: &mut Frame<'_>,
    area: Rect,
    appearance: Appearance,
    mut lines: Vec<Line<'static>>,
    role: StyleRole,
    text: &str,
) {
    let rows = usize::from(area.height).saturating_sub(lines.len());
    lines.extend(styled(appearance, role, wrap_to_rows(appearance, text, width_inside_margins(area), rows)));
    // A blank row sets the text off from the list, if one is left.
    let has_spare_row = lines.len() < usize::from(area.height);
    write_paragraph(frame, if has_spare_row { skip_rows(area, 1) } else { area }, &lines);
}

/// A field's label and value, followed by its original value if it has changed.
fn field_line(
    appearance: Appearance,
    edit: &Edit,
    index: usize,
    columns: usize,
    reword: fn(String, &RunSpec) -> String,
) -> LineBuilder {
    let row = &edit.rows()[index];
    let label_columns = LABEL_COLUMNS.min(columns * 3 / 5);
    let label = indented_label(appearance, row, label_columns);
    let value_column = label_columns + 1;
    if index == edit.cursor
        && let Some(typed) = &edit.typed
    {
        let line = label.pad_to(value_column);
        let cursor = "_";
        let visible = last_chars(typed, columns.saturating_sub(line.width() + cursor.len()));
        let style = if edit.is_text_selected {
            appearance.filled(StyleRole::Title)
        } else {
            appearance.style(StyleRole::Title)
        };
        return line.styled_text(visible.to_owned(), style).text(StyleRole::Title, cursor);
    }

    let (role, value) = value_text(row);
    // Values from a file may contain control characters, and `Text` makes them safe to print.
    let value = Text::new(&labels::replace_field_names(&reword(value, edit.spec())));
    let Some(original) = edit.original_value(row) else {
        return label.pad_to(value_column).truncated_text(role, &value, columns.saturating_sub(1));
    };

    let original = if original.is_null() { "none".to_owned() } else { shown(&original) };
    let remark = format!("  was {}", Text::new(&labels::replace_field_names(&reword(original, edit.original_spec()))));

    // If the remark needs more room, the value moves left, towards its label.
    let last_fitting_column = columns.saturating_sub(width(&value) + width(&remark));
    let gap_after_label = 2;
    let first_free_column = label.width() + gap_after_label;
    let line = label.pad_to(last_fitting_column.max(first_free_column).min(value_column));
    line.truncated_text(role, &value, columns).truncated_text(StyleRole::WARNING, &remark, columns)
}

/// The indented label, in at most `columns`.
fn indented_label(appearance: Appearance, row: &Row, columns: usize) -> LineBuilder {
    let indent = " ".repeat(1 + 2 * row.depth);
    let label = format!("{indent}{}", Text::new(&labels::row_label(row)));
    let role = match (row.depth, &row.kind) {
        (0, _) => StyleRole::Title,
        (_, RowKind::Addition) => StyleRole::Dim,
        _ => StyleRole::Text,
    };
    LineBuilder::new(appearance).truncated_text(role, &label, columns)
}

/// The row's value or, if the field is absent, its default in a dim style.
fn value_text(row: &Row) -> (StyleRole, String) {
    let is_add_button = row.kind == RowKind::Addition;
    if is_add_button {
        return (StyleRole::Dim, String::new());
    }
    let Some(value) = &row.value else {
        return (StyleRole::Dim, row.default.as_ref().map_or_else(|| "none".to_owned(), shown));
    };
    // If a field can only be an object, the rows of that object's fields say everything.
    let allows_only_one_type = row.accepts.len() == 1;
    if value.is_object() && allows_only_one_type {
        return (StyleRole::Text, String::new());
    }

    // A list item's text can start with its label, such as `call 1`. Do not repeat the label.
    let text = shown(value);
    match text.strip_prefix(&row.label) {
        Some(after_label) => (StyleRole::Text, after_label.trim_start().to_owned()),
        None => (StyleRole::Text, text),
    }
}

/// The outcome of the edited run, in one row.
fn outcome(input: &ViewInput<'_>, columns: usize) -> String {
    let trace = input.trace();
    let effect_count = effect_count_text(trace);
    let outcome = wording::outcome_of(trace);
    let texts = [format!("These settings end in {effect_count}: {outcome}."), format!("{effect_count}: {outcome}.")];
    best_fit(input.appearance, &texts, columns)
}
