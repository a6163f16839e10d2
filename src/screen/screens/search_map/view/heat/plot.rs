//! Draws the cells and the axes of the Map tab. Each cell is one run, and each axis varies one of its settings.
//!
//! ```text
//!  150 s ×××××××××××××××××✓✓✓✓✓✓✓✓✓✓✓✓✓✓✓✓
//!   90 s ××××××××●××××××✓✓✓✓✓✓✓✓✓✓✓✓✓✓✓✓✓✓
//!        1 s       30 s      60 s      90 s
//! ```
//!
//! `●` (`Glyph::CurrentRun`) marks the [current run](crate::runs#terms). Positions are `(column, row)`. `map.cells` lists the
//! runs that have been computed, row by row.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};
use retryscope_core::model::text::width;
use retryscope_core::search::map::{self, Map};
use retryscope_core::trace::OutcomeKind;

use crate::screens::search_map::state::heat::{HeatMap, current_cell};
use crate::screens::search_map::state::heat_layout::MapAreas;
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::{self, capped_u16, diff_option, replacing_modifiers, write_clipped};
use crate::widgets::outcome::{OutcomeStyle, WITH_CAVEAT, map_cell_style, outcome_style};

const COLUMNS_PER_LABEL: usize = 10;
/// A y axis with more terminal rows than this has its labels further apart.
const SHORT_AXIS_ROWS_MAX: usize = 24;
const TEN_MINUTES_MS: u64 = 600_000;

pub(super) fn draw(frame: &mut Frame<'_>, areas: &MapAreas, appearance: Appearance, heat: &HeatMap, map: &Map) {
    let runs_per_terminal_row = heat.per_row(appearance);
    if runs_per_terminal_row == 1 {
        draw_cells(frame, areas.cells, appearance, heat, map);
    } else {
        draw_half_height_cells(frame, areas.cells, appearance, heat, map);
    }
    draw_y_axis(frame, areas.y_axis, appearance, heat, map);
    draw_x_axis(frame, areas.x_axis, appearance, heat, map);
}

/// A run's index into [`symbols`]. `None`, a run without a verdict, gets the last symbol.
fn outcome_index(run: Option<map::Cell>) -> usize {
    run.map_or(OutcomeKind::ALL.len(), |run| run.kind as usize)
}

/// The glyph and style role of each outcome.
fn symbols() -> impl Iterator<Item = (Glyph, StyleRole)> {
    let kinds = OutcomeKind::ALL.into_iter().map(outcome_style).map(|OutcomeStyle { glyph, role }| (glyph, role));
    kinds.chain([(WITH_CAVEAT.glyph, StyleRole::Dim)])
}

/// Renders each run as a glyph on its outcome's colour.
fn draw_cells(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, heat: &HeatMap, map: &Map) {
    // Looked up once, and not for each of ten thousand cells.
    let symbols: Vec<_> =
        symbols().map(|(glyph, role)| (appearance.glyph(glyph), map_cell_style(appearance, role))).collect();
    let current = current_cell(map);
    let (cursor_column, cursor_row) = heat.cursor;

    for (row, (runs, row_area)) in map.cells.chunks(map.x.values.len()).zip(area.rows()).enumerate() {
        let screen_cells = lines::row_cells(frame.buffer_mut(), row_area);
        let screen_cells = &mut screen_cells[..runs.len().min(usize::from(area.width))];
        for (screen_cell, run) in screen_cells.iter_mut().zip(runs) {
            let (symbol, style) = symbols[outcome_index(*run)];
            // The diff option declares the width of a non-ASCII symbol, which saves ratatui a lookup.
            screen_cell.set_symbol(symbol).set_style(style).set_diff_option(diff_option(appearance.ascii));
        }

        // Invert the cursor's row and column, so that the cursor is visible from a distance.
        // That means every cell in the cursor's row, and one cell in each other row.
        let inverted_columns = if row == cursor_row { 0..screen_cells.len() } else { cursor_column..cursor_column + 1 };
        for (column, cell) in
            screen_cells.iter_mut().enumerate().skip(inverted_columns.start).take(inverted_columns.len())
        {
            if (column, row) == heat.cursor {
                cell.set_style(replacing_modifiers(appearance.selection()));
            } else if current != Some((column, row)) {
                cell.modifier.toggle(Modifier::REVERSED);
            }
        }

        if let Some((column, current_row)) = current
            && current_row == row
            && let Some(cell) = screen_cells.get_mut(column)
        {
            cell.set_symbol(appearance.glyph(Glyph::CurrentRun));
        }
    }
}

/// Renders two runs per terminal cell, as coloured half blocks. A correct outcome has no fill, and two of them
/// share a check mark.
fn draw_half_height_cells(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, heat: &HeatMap, map: &Map) {
    const LOWER_HALF: Glyph = Glyph::LowerHalf;
    const CHECK_MARK: Glyph = Glyph::Done;

    let fills: Vec<_> = symbols()
        .map(|(_, role)| {
            let style = map_cell_style(appearance, role);
            if role == StyleRole::Good { None } else { style.bg.or(style.fg) }
        })
        .collect();
    let columns = map.x.values.len();

    // These positions are in terminal cells, each of which holds two rows of the map.
    let (cursor_column, cursor_row) = heat.cursor;
    let cursor = (cursor_column, cursor_row / 2);
    let current = current_cell(map).map(|(column, row)| (column, row / 2));

    for (row, (runs, row_area)) in map.cells.chunks(2 * columns).zip(area.rows()).enumerate() {
        for (column, cell) in lines::row_cells(frame.buffer_mut(), row_area).iter_mut().enumerate().take(columns) {
            // If `runs` ends early, the rest of the map is not computed yet.
            let Some(&run_above) = runs.get(column) else { return };
            // A missing lower row is drawn like a run without a verdict.
            let run_below = runs.get(column + columns).copied().flatten();
            let fill_above = fills[outcome_index(run_above)];
            let fill_below = fills[outcome_index(run_below)];

            let is_current = current == Some((column, row));
            let (symbol, style) = if cursor == (column, row) {
                // The current run keeps its marker under the cursor.
                (if is_current { Glyph::CurrentRun } else { Glyph::Chosen }, appearance.style(StyleRole::Cursor))
            } else if is_current {
                (Glyph::CurrentRun, appearance.selection())
            } else {
                // A half block has two colours: its foreground and its background.
                match (fill_above, fill_below) {
                    (None, None) => (CHECK_MARK, appearance.style(StyleRole::Good)),
                    (None, Some(_)) => (LOWER_HALF, Style { fg: fill_below, ..Style::new() }),
                    (Some(_), _) => (Glyph::UpperHalf, Style { fg: fill_above, bg: fill_below, ..Style::new() }),
                }
            };
            // `HeatMap::per_row` chooses half-height cells only if the terminal has Unicode.
            let is_ascii = false;
            cell.set_symbol(appearance.glyph(symbol)).set_style(style).set_diff_option(diff_option(is_ascii));
        }
    }
}

/// Labels the y axis at round values and at the cursor.
fn draw_y_axis(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, heat: &HeatMap, map: &Map) {
    let values = &map.y.values;
    let (_, cursor) = heat.cursor;
    let runs_per_terminal_row = heat.per_row(appearance);
    let rows_per_label = if values.len() / runs_per_terminal_row > SHORT_AXIS_ROWS_MAX { 5 } else { 2 };
    let spacing = label_spacing(values, rows_per_label * runs_per_terminal_row);

    for (first, row) in (0..values.len()).step_by(runs_per_terminal_row).zip(area.rows()) {
        let mut indices = first..(first + runs_per_terminal_row).min(values.len());
        let (index, role) = if indices.contains(&cursor) {
            (cursor, StyleRole::Cursor)
        } else if let Some(round) = indices.find(|index| values[*index].is_multiple_of(spacing)) {
            (round, StyleRole::Dim)
        } else {
            continue;
        };

        let label = axis_label(&map.y, index);
        let x = row.x + (row.width - 1).saturating_sub(capped_u16(width(&label)));
        write_clipped(frame, (x, row.y), &label, row.width.into(), appearance.style(role));
    }
}

/// Labels the x axis at the cursor, and at round values that do not overlap it.
fn draw_x_axis(frame: &mut Frame<'_>, row: Rect, appearance: Appearance, heat: &HeatMap, map: &Map) {
    let columns = usize::from(row.width).min(map.x.values.len());
    let spacing = label_spacing(&map.x.values, COLUMNS_PER_LABEL);
    let (cursor_column, _) = heat.cursor;
    let cursor_label = axis_label(&map.x, cursor_column);
    let cursor_start = cursor_column.min(columns.saturating_sub(width(&cursor_label)));
    let cursor_end = cursor_start + width(&cursor_label);

    for column in (0..columns).filter(|column| map.x.values[*column].is_multiple_of(spacing)) {
        let label = format!("{}{}", appearance.glyph(Glyph::Tick), axis_label(&map.x, column));
        let end = column + width(&label);
        let is_clear_of_cursor = end < cursor_start || cursor_end < column;
        if end <= columns && is_clear_of_cursor {
            let style = appearance.style(StyleRole::Dim);
            write_clipped(frame, (row.x + capped_u16(column), row.y), &label, columns - column, style);
        }
    }

    let style = appearance.style(StyleRole::Cursor);
    write_clipped(frame, (row.x + capped_u16(cursor_start), row.y), &cursor_label, columns - cursor_start, style);
}

/// The difference in value between two labels. With steps of 2 s and 10 steps per label, it is 20 s.
fn label_spacing(values: &[u64], steps_per_label: usize) -> u64 {
    // The current run's exact value replaces one round value, which makes two steps uneven. So use the median.
    let mut steps: Vec<u64> = values.windows(2).map(|pair| pair[0].abs_diff(pair[1])).collect();
    steps.sort_unstable();
    steps.get(steps.len() / 2).copied().unwrap_or(1).max(1) * steps_per_label as u64
}

/// An axis label. If the whole axis is under ten minutes, whole seconds stay in seconds, such as `150 s`, so that the
/// labels share a unit.
fn axis_label(axis: &map::Axis, index: usize) -> String {
    let value = axis.values[index];
    let is_duration = axis.parameter.is_span;
    let is_in_seconds = is_duration && axis.values.iter().all(|ms| *ms < TEN_MINUTES_MS);
    if is_in_seconds && value.is_multiple_of(1_000) {
        return format!("{} s", value / 1_000);
    }
    axis.parameter.human(value)
}
