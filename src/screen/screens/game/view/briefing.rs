//! The top of a game: its goal, the agent's code, the level's notes and the deadlines.
//!
//! A *deadline* is the time at which a running timer will fire, such as the agent's timeout. Below the
//! briefing come the stage and the *prompt*, which asks for the player's next move.
//!
//! ```text
//! Side by side                                          Stacked, if the screen is narrow or short
//!
//!  Goal: Make acme pay twice …                           Goal: Make acme pay twice …
//!   for attempt in 1 to 2:  │ A restart takes 5 s.       A restart takes 5 s.         notes, if they all fit
//! ▸   send(args)            │ ◷ 00:30 the agent …      ▸   send(args)                 code around the current line
//!     if success: return …  │                            ◷ 00:30 the agent …          deadlines
//! ```

use ratatui::Frame;
use ratatui::layout::Constraint::{Fill, Length, Max, Min};
use ratatui::layout::{Layout, Rect};
use ratatui::text::Line;
use retryscope_core::challenge::game::Game;
use retryscope_core::model::Text;
use retryscope_core::model::text::width;

use super::GameInput;
use crate::explain::code::CodeView;
use crate::frame::chrome::{self, SIDE_BY_SIDE_COLUMNS_MIN};
use crate::screens::game::words;
use crate::stage::timeout;
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::code::{line_markers, with_text};
use crate::widgets::lines::{
    LineBuilder, capped_u16, flow_into_lines, skip_rows, width_inside_margins, wrap_styled, write_all, write_paragraph,
};
use crate::widgets::{list, pane};

const STAGE_AND_PROMPT_ROWS: usize = 14;
/// The most rows that the notes may borrow from the stage.
const BORROWED_ROWS_MAX: usize = 2;

struct Briefing<'a> {
    appearance: Appearance,
    game: &'a Game,
    code: CodeView,
}

/// Returns the remaining area. Unless the screen `is_short`, a blank row follows the goal and the side-by-side panel.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &GameInput<'_>, is_short: bool) -> Rect {
    /// The *panel* has the code on the left. Its right side needs room for two notes and three deadlines.
    const PANEL_ROWS_MIN: usize = 5;
    /// The side-by-side panel is used only if it leaves this many rows for the stage and the prompt.
    const ROWS_BELOW_PANEL_MIN: u16 = 10;

    let blank_rows = u16::from(!is_short);
    let below_goal = skip_rows(draw_goal(frame, area, input), blank_rows.into());
    let game = input.state.game();
    let is_narrow = area.width < SIDE_BY_SIDE_COLUMNS_MIN;
    let code = CodeView::of_game(game, input.time_on_screen());
    let code = if is_narrow || is_short { without_details(code) } else { code };
    let panel_rows = capped_u16(code.lines.len().max(PANEL_ROWS_MIN));
    let briefing = Briefing { appearance: input.view.appearance, game, code };
    if is_narrow || below_goal.height < panel_rows + ROWS_BELOW_PANEL_MIN {
        return briefing.draw_stacked(frame, below_goal);
    }

    let [panel, below_panel] = Layout::vertical([Length(panel_rows), Fill(1)]).spacing(blank_rows).areas(below_goal);
    briefing.draw_side_by_side(frame, panel);
    below_panel
}

/// Draws the goal and any result that the player has to reproduce. Returns the remaining area.
fn draw_goal(frame: &mut Frame<'_>, area: Rect, input: &GameInput<'_>) -> Rect {
    let appearance = input.view.appearance;
    let level = input.state.game().level();
    let goal = format!("Goal: {}", level.ask);
    // To draw the goal without margins, tell `draw_headline` that there are no rows to spare.
    let rows_needed_below = usize::from(area.height);
    let below_goal = chrome::draw_headline(frame, area, appearance, &goal, rows_needed_below);
    let Some(target) = &input.result_to_reproduce else { return below_goal };
    write_paragraph(frame, below_goal, &wrap_styled(appearance, StyleRole::Title, target, width_inside_margins(area)))
}

/// Shortens long code for a small screen, by dropping the lines that are marked `is_hidden_first`, topmost first. The
/// current line always stays, because it shows what the agent is doing.
fn without_details(mut code: CodeView) -> CodeView {
    const LINES_MAX: usize = 7;
    while code.lines.len() > LINES_MAX
        && let Some(detail) = code.lines.iter().position(|line| line.is_hidden_first && !line.is_current)
    {
        code.lines.remove(detail);
    }
    code
}

impl Briefing<'_> {
    fn draw_side_by_side(&self, frame: &mut Frame<'_>, area: Rect) {
        /// The columns beside the code's text, for the marker of the current line and the spaces.
        const CODE_PADDING: usize = 3;
        const NOTE_MARGIN: usize = 1;
        const DIVIDER_COLUMNS: u16 = 1;
        const LONGEST_DEADLINE_COLUMNS: u16 = 31;

        let appearance = self.appearance;
        let longest_line = self.code.lines.iter().map(|line| width(&line.text)).max().unwrap_or(0);
        let code_columns = capped_u16(longest_line + CODE_PADDING);
        let [code, side] =
            Layout::horizontal([Max(code_columns), Min(DIVIDER_COLUMNS + LONGEST_DEADLINE_COLUMNS)]).areas(area);
        let [divider, side] = Layout::horizontal([Length(DIVIDER_COLUMNS), Fill(1)]).areas(side);

        // The notes get the rows that the deadlines leave. A note that does not fit in full is skipped.
        let deadlines = self.deadlines();
        let mut lines = Vec::new();
        for note in self.game.level().notes() {
            let note = wrap_styled(appearance, StyleRole::Text, note, usize::from(side.width) - NOTE_MARGIN);
            if lines.len() + note.len() + deadlines.len() <= usize::from(side.height) {
                lines.extend(note);
            }
        }
        lines.extend(deadlines.into_iter().map(LineBuilder::into_line));

        self.draw_code(frame, code);
        pane::fill(frame, divider, appearance.glyph(Glyph::Vertical), appearance.style(StyleRole::Dim));
        write_paragraph(frame, side, &lines);
    }

    /// Returns the remaining area, which includes any rows that the briefing does not use.
    fn draw_stacked(&self, frame: &mut Frame<'_>, area: Rect) -> Rect {
        let columns = width_inside_margins(area);
        let mut deadlines = flow_into_lines(self.appearance, self.deadlines(), columns);
        let notes = self.notes(columns);
        let budget = RowBudget::new(area.height.into(), notes.len());
        deadlines.truncate(budget.deadlines);

        let [notes_area, code, deadlines_area, below_briefing] = Layout::vertical([
            Length(capped_u16(budget.notes)),
            Length(capped_u16(budget.code.min(self.code.lines.len()))),
            // One row stays blank while there is no deadline.
            Length(capped_u16(deadlines.len().max(1))),
            Fill(1),
        ])
        .areas(area);

        write_paragraph(frame, notes_area, &notes);
        self.draw_code(frame, code);
        write_paragraph(frame, deadlines_area, &deadlines);
        below_briefing
    }

    /// Draws the lines around the current one. If only one row is free and no line is current, the row stays blank.
    fn draw_code(&self, frame: &mut Frame<'_>, area: Rect) {
        let lines = &self.code.lines;
        let current = lines.iter().position(|line| line.is_current);
        if current.is_none() && area.height <= 1 {
            return;
        }
        let shown = &lines[list::visible_range(current.unwrap_or(0), lines.len(), area.height)];
        let styled_lines = shown.iter().map(|line| {
            let markers = line_markers(self.appearance, &self.code, line);
            with_text(markers, line, area.width).into_line()
        });
        write_all(frame, area, styled_lines);
    }

    /// All notes as one paragraph.
    fn notes(&self, columns: usize) -> Vec<Line<'static>> {
        let notes: Vec<&str> = self.game.level().notes().iter().map(Text::as_str).collect();
        if notes.is_empty() {
            return Vec::new();
        }
        wrap_styled(self.appearance, StyleRole::Text, &notes.join(" "), columns)
    }

    fn deadlines(&self) -> Vec<LineBuilder> {
        let running = if self.game.is_over() { Vec::new() } else { self.game.deadlines() };
        let lines = running.into_iter().map(|deadline| {
            let words = format!(" {} {}", deadline.at, words::deadline_clause(self.game.trace(), deadline.kind));
            LineBuilder::new(self.appearance).glyph(timeout::ROLE, timeout::GLYPH).text(timeout::ROLE, words)
        });
        lines.collect()
    }
}

/// The most rows for each part, if a small screen stacks them above the stage.
///
/// The stage and the prompt for the next move come first, and then the deadlines. The notes and the code share the
/// remaining rows. For example, if a level has two rows of notes:
///
/// | Height | Notes | Code | Deadlines | Stage and prompt | |
/// |--:|--:|--:|--:|--:|---|
/// | 20 | 2 | 2 | 2 | 14 | Every part has room. |
/// | 15 | 2 | 0 | 1 | 12 | The notes borrow from the stage, and displace the code. |
/// | 14 | 0 | 1 | 1 | 12 | The notes no longer fit, so one line of code returns. |
struct RowBudget {
    notes: usize,
    code: usize,
    deadlines: usize,
}

impl RowBudget {
    fn new(height: usize, rows_of_all_notes: usize) -> Self {
        // This depends only on the height, so that the code does not change its size as deadlines come and go.
        let deadlines = match height.saturating_sub(STAGE_AND_PROMPT_ROWS) {
            0..=2 => 1,
            3..=7 => 2,
            _ => 3,
        };
        let reserved = STAGE_AND_PROMPT_ROWS + deadlines;

        let all_notes_fit = reserved + rows_of_all_notes <= height + BORROWED_ROWS_MAX;
        let notes = if all_notes_fit { rows_of_all_notes } else { 0 };

        // Even the shortest screen keeps one row, which shows the current line of code unless the notes take it.
        let notes_and_code = height.saturating_sub(reserved).max(1);
        Self { notes, code: notes_and_code.saturating_sub(notes), deadlines }
    }
}
