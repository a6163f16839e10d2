//! The top of a game: its goal, and the agent's code beside the level's notes and the deadlines.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;
use retryscope_core::internal::challenge::Game;

use super::GameInput;
use crate::explain::code::CodeView;
use crate::frame::chrome;
use crate::model::Text;
use crate::model::text::width;
use crate::screens::game::words;
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::geometry::split;
use crate::widgets::lines::{LineBuilder, columns_in, extent, flow, lower, paragraph, wrapped, write_all};
use crate::widgets::{code, list, pane};

/// The width of the longest deadline. The code gives way to it.
const SIDE_COLUMNS: u16 = 31;
/// The width from which the code is beside the notes.
const SIDE_BY_SIDE: u16 = 76;
/// The rows that must remain for the stage and the prompt.
const ROWS_BELOW: usize = 10;
/// The same if the code is above the notes, as on a phone. The stage's labels are short there, so it needs more rows.
const STACKED_ROWS_BELOW: usize = 14;
const DEADLINE_ROWS_MAX: usize = 3;
/// The least height of the panel, which holds two notes and three deadlines.
const PANEL_ROWS: usize = 5;
/// On a small screen, longer code loses its details, from the top.
const CODE_ROWS: usize = 7;

/// Returns the remaining area. `gap` is the number of blank rows after each part.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, input: &GameInput<'_>, gap: usize) -> Rect {
    let appearance = input.view.appearance;
    let game = input.state.game();
    let goal = format!("Goal: {}", game.challenge().challenge().ask);
    let mut rest = chrome::headline(frame, area, appearance, &goal, area.height.into());
    if let Some(target) = &input.target {
        rest = paragraph(frame, rest, &wrapped(appearance, StyleRole::Title, target, columns_in(area)));
    }
    let rest = lower(rest, gap);

    let mut listing = CodeView::of_game(game);
    while (gap == 0 || area.width < SIDE_BY_SIDE)
        && listing.lines.len() > CODE_ROWS
        && let Some(detail) = listing.lines.iter().position(|line| line.is_detail && !line.is_current)
    {
        listing.lines.remove(detail);
    }
    let rows = listing.lines.len().max(PANEL_ROWS);
    if area.width < SIDE_BY_SIDE || usize::from(rest.height) < rows + ROWS_BELOW {
        return draw_compact(frame, rest, appearance, game, &listing);
    }

    let longest = listing.lines.iter().map(|line| width(&line.text)).max().unwrap_or(0);
    let code_columns = extent(longest + 3).min(area.width - SIDE_COLUMNS - 1);
    let [left, side] = split(Rect { height: extent(rows), ..rest }, code_columns);
    write_all(frame, left, (0..listing.lines.len()).map(|index| code_line(appearance, &listing, index, left.width)));
    let [rule, side] = split(side, 1);
    pane::fill(frame, rule, appearance.glyph(Glyph::Vertical), appearance.style(StyleRole::Dim));
    draw_side(frame, side, appearance, game);
    lower(rest, rows + gap)
}

/// The notes get the rows that the deadlines leave.
fn draw_side(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, game: &Game) {
    let deadlines = deadlines(appearance, game);
    let mut lines = Vec::new();
    for note in game.challenge().notes() {
        let note = wrapped(appearance, StyleRole::Text, note, usize::from(area.width) - 1);
        if lines.len() + note.len() + deadlines.len() <= usize::from(area.height) {
            lines.extend(note);
        }
    }
    lines.extend(deadlines.into_iter().map(LineBuilder::line));
    paragraph(frame, area, &lines);
}

/// A small screen has at least one row for the current line of the code, and one for the next deadlines. Spare rows go to
/// further deadlines, then to the notes, and then to the lines around the current one.
fn draw_compact(frame: &mut Frame<'_>, area: Rect, appearance: Appearance, game: &Game, listing: &CodeView) -> Rect {
    let columns = columns_in(area);
    let spare = usize::from(area.height).saturating_sub(2 + STACKED_ROWS_BELOW);
    // Their rows are set aside, so that the code stays the same from stop to stop.
    let deadline_rows = (1 + spare.div_ceil(5)).min(DEADLINE_ROWS_MAX);
    let spare = spare + 1 - deadline_rows;
    let notes: Vec<&str> = game.challenge().notes().iter().map(Text::as_str).collect();
    let mut notes = wrapped(appearance, StyleRole::Text, &notes.join(" "), columns);
    if notes.len() > spare || game.challenge().notes().is_empty() {
        notes.clear();
    }
    let code_rows = (1 + spare - notes.len()).min(listing.lines.len());
    let rest = paragraph(frame, area, &notes);

    let current = listing.lines.iter().position(|line| line.is_current);
    if current.is_some() || code_rows > 1 {
        let shown = list::window(current.unwrap_or(0), listing.lines.len(), extent(code_rows));
        write_all(frame, rest, shown.map(|index| code_line(appearance, listing, index, area.width)));
    }
    let mut deadlines = flow(appearance, deadlines(appearance, game), columns);
    deadlines.truncate(deadline_rows);
    paragraph(frame, lower(rest, code_rows), &deadlines);
    lower(rest, code_rows + deadlines.len().max(1))
}

fn code_line(appearance: Appearance, listing: &CodeView, index: usize, columns: u16) -> Line<'static> {
    let line = &listing.lines[index];
    code::with_text(code::line_start(appearance, listing, line), line, columns).line()
}

fn deadlines(appearance: Appearance, game: &Game) -> Vec<LineBuilder> {
    let running = if game.is_over() { Vec::new() } else { game.deadlines() };
    let lines = running.into_iter().map(|deadline| {
        LineBuilder::new(appearance)
            .glyph(StyleRole::Unknown, Glyph::TimedOut)
            .text(StyleRole::Unknown, format!(" {} {}", deadline.at, words::deadline(game.trace(), deadline.kind)))
    });
    lines.collect()
}
