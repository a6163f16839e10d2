//! Draws the summary's table, which has a column per strategy and a row per fault. [`SummaryTable`] gives the
//! positions.
//!
//! Two kinds of cell get an outline. The *cursor* is the cell that the user has selected. A cell is *marked* if a
//! lesson page points to it. Outside a lesson, the pinned key's column is marked if no other strategy survives every
//! fault.

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::model::fault::presets::summary_descriptions;
use retryscope_core::trace::OutcomeKind;

use super::{COLUMN_WIDTH_MIN, FAULT_NAMES_WIDTH_MIN, SummaryTable};
use crate::explain::wording;
use crate::lesson::input::PageInput;
use crate::runs::grid::Cell;
use crate::screens::summary::view::cell;
use crate::screens::summary::view::heading::pinned_key_if_sole_survivor;
use crate::theme::symbols::{DOWN, LEFT, RIGHT, UP};
use crate::theme::{Appearance, StyleRole};
use crate::widgets::lines::{
    LineBuilder, best_fit, skip_rows, truncate, wrap, wrap_to_rows, write_centered, write_line,
};
use crate::widgets::pane::{PaneBorder, fill};

impl SummaryTable {
    pub(crate) fn draw(&self, frame: &mut Frame<'_>, input: &PageInput<'_>) {
        let appearance = input.view.appearance;
        let is_playing = input.view.clock.summary_playback_time.is_some();
        // In a lesson, only the last summary has a cursor.
        let has_cursor = !input.view.is_lesson_page() || input.is_on_selectable_summary();
        let cursor = if has_cursor && !is_playing { Some(input.view.grid.cursor()) } else { None };
        // While the runs play, marks would give the end away.
        let marked = if is_playing { Vec::new() } else { self.marked_cells(input) };

        self.draw_lines(frame, appearance);
        self.draw_strategy_names(frame, input, cursor, &marked);
        self.draw_fault_names(frame, input, cursor);
        for cell in self.cells() {
            cell::draw(frame, self.area_of(cell), input, cell);
        }
        if !is_playing {
            self.draw_cursor_and_marks(frame, input, cursor, &marked);
        }
    }

    fn draw_cursor_and_marks(
        &self,
        frame: &mut Frame<'_>,
        input: &PageInput<'_>,
        cursor: Option<Cell>,
        marked: &[Cell],
    ) {
        let appearance = input.view.appearance;

        // The cursor's outline is drawn first, so that it does not break the outline of a marked neighbour.
        let visible_cursor = self.cells().find(|cell| cursor == Some(*cell));
        if let Some(cell) = visible_cursor
            && !marked.contains(&cell)
        {
            self.draw_outline(frame, appearance, &[cell], StyleRole::Highlight);
        }

        for strategy in self.columns.strategies.clone() {
            // Splitting a column at its unmarked cells leaves the groups of adjacent marked cells. A group may be
            // empty.
            for group in self.column(strategy).split(|cell| !marked.contains(cell)) {
                self.draw_outline(frame, appearance, group, mark_role(input, group));
                // Arrows point at the marked cells only if there is no cursor for them to point at.
                if cursor.is_none() {
                    self.draw_arrows(frame, appearance, group);
                }
            }
        }
        self.draw_arrows(frame, appearance, visible_cursor.as_slice());
    }

    fn marked_cells(&self, input: &PageInput<'_>) -> Vec<Cell> {
        let survivor = if input.view.is_lesson_page() { None } else { pinned_key_if_sole_survivor(input.view.grid) };
        self.cells().filter(|cell| survivor == Some(cell.strategy) || is_marked_by_lesson(input, *cell)).collect()
    }

    /// The visible cells of one strategy.
    fn column(&self, strategy: usize) -> Vec<Cell> {
        self.rows.faults.clone().map(|fault| Cell { strategy, fault }).collect()
    }

    fn draw_lines(&self, frame: &mut Frame<'_>, appearance: Appearance) {
        let [left, right] =
            [self.columns.strategies.start, self.columns.strategies.end].map(|strategy| self.left_of(strategy));
        let [top, bottom] = [self.rows.faults.start, self.rows.faults.end].map(|fault| self.top_of(fault));
        let verticals = (left..=right).step_by(self.columns.pitch.into());
        for x in verticals.clone() {
            self.draw_line(frame, appearance, Rect::new(x, top, 1, bottom - top), UP | DOWN);
        }
        if !self.rows.has_lines {
            return;
        }

        for y in (top..=bottom).step_by(self.rows.pitch.into()) {
            self.draw_line(frame, appearance, Rect::new(left, y, right - left, 1), LEFT | RIGHT);
            for x in verticals.clone() {
                // A crossing has an arm on each side on which the table continues.
                let sides = [(UP, y > top), (DOWN, y < bottom), (LEFT, x > left), (RIGHT, x < right)];
                let arms = sides.iter().filter(|(_, continues)| *continues).fold(0, |arms, (side, _)| arms | side);
                self.draw_line(frame, appearance, Rect::new(x, y, 1, 1), arms);
            }
        }
    }

    /// Fills an area with a box-drawing character. `arms` is a set of bits: `UP | DOWN` gives `│`.
    fn draw_line(&self, frame: &mut Frame<'_>, appearance: Appearance, area: Rect, arms: u8) {
        fill(frame, area.intersection(self.area), appearance.junction_symbol(arms), appearance.style(StyleRole::Dim));
    }

    fn draw_strategy_names(&self, frame: &mut Frame<'_>, input: &PageInput<'_>, cursor: Option<Cell>, marked: &[Cell]) {
        let appearance = input.view.appearance;
        let grid = input.view.grid;
        for strategy in self.columns.strategies.clone() {
            let header =
                Rect::new(self.left_of(strategy) + 1, self.area.y, self.columns.pitch - 1, self.rows.header_height);
            let title = wording::column_title(&grid.strategies, strategy);
            // A name leaves one column free, or it would run into its neighbour.
            let name_width = usize::from(header.width).saturating_sub(1);
            let fits = self.columns.pitch >= COLUMN_WIDTH_MIN && wrap(&title, name_width).len() <= header.height.into();
            let title = if fits { title } else { wording::short_strategy_name(&title) };
            let lines = wrap_to_rows(appearance, &title, name_width, header.height.into());

            let column = self.column(strategy);
            let style = if column.iter().all(|cell| marked.contains(cell)) {
                appearance.filled(mark_role(input, &column))
            } else if cursor.is_some_and(|cell| cell.strategy == strategy) {
                appearance.style(StyleRole::Highlight)
            } else {
                appearance.style(StyleRole::Title)
            };

            // A name ends in the row just above its column.
            for (line, row) in lines.iter().rev().zip(header.intersection(self.area).rows().rev()) {
                write_centered(frame, row, line, style);
            }
        }
    }

    fn draw_fault_names(&self, frame: &mut Frame<'_>, input: &PageInput<'_>, cursor: Option<Cell>) {
        let appearance = input.view.appearance;
        let grid = input.view.grid;
        for fault in self.rows.faults.clone() {
            let cell = self.area_of(Cell { strategy: self.columns.strategies.start, fault });
            let middle = skip_rows(cell, usize::from(cell.height.saturating_sub(1) / 2));
            // In the narrowest windows, the names have no margin.
            let margin = u16::from(self.columns.names_width >= FAULT_NAMES_WIDTH_MIN);
            let row = Rect { x: self.area.x + margin, width: self.columns.names_width - margin, ..middle };

            let name = truncate(appearance, &grid.faults[fault].name, row.width.into());
            let is_selected = cursor.is_some_and(|cell| cell.fault == fault);
            let style = appearance.style(if is_selected { StyleRole::Highlight } else { StyleRole::Title });
            write_line(frame, row, &LineBuilder::new(appearance).styled_text(name, style).into_line());

            if let Some(descriptions) = summary_descriptions(&grid.faults[fault].plan) {
                let description = best_fit(appearance, &descriptions, row.width.into());
                let line = LineBuilder::new(appearance).text(StyleRole::Text, description).into_line();
                write_line(frame, skip_rows(row, 1), &line);
            }
        }
    }

    /// Draws one outline around vertically adjacent cells, or only its sides if the table has no lines between its
    /// rows.
    fn draw_outline(&self, frame: &mut Frame<'_>, appearance: Appearance, cells: &[Cell], role: StyleRole) {
        let areas = cells.iter().map(|cell| self.area_of(*cell)).filter(|area| !area.is_empty());
        let Some(area) = areas.reduce(Rect::union) else { return };
        if self.rows.has_lines {
            let outline = Rect::new(area.x - 1, area.y - 1, area.width + 2, area.height + 2);
            PaneBorder { role, ..PaneBorder::new(appearance, "") }.draw(frame, outline);
        } else {
            for x in [area.x - 1, area.right()] {
                let side = Rect { x, width: 1, ..area };
                fill(frame, side, appearance.junction_symbol(UP | DOWN), appearance.style(role));
            }
        }
    }

    /// Draws arrows on both sides of each cell.
    fn draw_arrows(&self, frame: &mut Frame<'_>, appearance: Appearance, cells: &[Cell]) {
        for area in cells.iter().map(|cell| self.area_of(*cell)).filter(|area| !area.is_empty()) {
            let row = area.y + (area.height - 1) / 2;
            for (x, direction) in [(area.x - 1, RIGHT), (area.right(), LEFT)] {
                let style = appearance.style(StyleRole::Highlight);
                fill(frame, Rect::new(x, row, 1, 1), appearance.arrowhead(direction), style);
            }
        }
    }
}

/// Marked cells get the colour of success if all their runs end correctly, and the usual highlight otherwise.
fn mark_role(input: &PageInput<'_>, cells: &[Cell]) -> StyleRole {
    let is_right = |cell: &Cell| input.view.grid.outcome(*cell).is_some_and(|(_, kind)| kind == OutcomeKind::Right);
    if cells.iter().all(is_right) { StyleRole::Good } else { StyleRole::Highlight }
}

/// Whether the lesson page points to this cell.
fn is_marked_by_lesson(input: &PageInput<'_>, cell: Cell) -> bool {
    let Some(lesson) = input.lesson_on_screen() else { return false };
    let strategy = &input.view.grid.strategies[cell.strategy];
    let fault = &input.view.grid.faults[cell.fault];
    let marked_runs = &lesson.beat().mark;
    marked_runs.iter().any(|run| strategy.is_column_named(&run.strategy) && run.fault == fault.name)
}
