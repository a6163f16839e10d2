//! The stage's columns: their positions, and their borders, with titles and notes on what has scrolled out of view.
//!
//! ```text
//! Timeline ╭ Agent ─────╮  In flight  ╭ Ledger ─────╮ ╭ Person ──╮
//!  00:00   │ attempt 1  ├─── req 1 ──▶│▌ ch_1 $49   │ │          │
//!          ╰────────────╯             ╰─────────────╯ ╰──────────╯
//!  gutter                                              in some runs
//! ```
//!
//! [`ColumnAreas::new`] is the usual layout, and three other constructors vary it. Widths are in terminal cells. A
//! constant that ends in `_FROM` is the width from which a rule applies. Shares such as `9 / 32` are only a matter of
//! looks.

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use retryscope_core::lesson::Pane;
use retryscope_core::model::number::counted;
use retryscope_core::model::text::width;

use crate::stage::scene::Scene;
use crate::theme::symbols::{DOWN, UP};
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::geometry::split_at_column;
use crate::widgets::letters::{self, FULL_LETTER_SIZE, QUARTER_LETTER_SIZE};
use crate::widgets::lines::{capped_u16, first_fitting, skip_rows, write_centered, write_clipped};
use crate::widgets::pane::PaneBorder;

/// The least width at which the usual layout has room for the model's words, and for keys in large type.
const WIDE_STAGE_FROM: u16 = 100;
/// The width of an Agent column that holds `model reads "Error: timed out"`.
const AGENT_WIDTH_FOR_MODEL_TEXT: u16 = 33;
/// The width of an In flight column that holds a key in large type, with both ends of its arrow.
pub(super) const LARGE_KEY_IN_FLIGHT_WIDTH: u16 = 31;
/// The width of a Ledger column that holds `ch_1 acme $49.00 00:02` and `ch_2 $49.00 DUPLICATE`, with cells to spare.
const DUPLICATE_WIDTH: u16 = 28;

/// The cells that a title takes on a top border.
const TITLE_WIDTH: u16 = 13;

/// The areas include the borders.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ColumnAreas {
    pub(crate) area: Rect,
    pub(crate) agent: Rect,
    pub(crate) in_flight: Rect,
    pub(crate) ledger: Rect,
    /// Only a run in which a person decides has this column.
    pub(super) person: Option<Rect>,
    /// Whether the columns come from [`Self::for_long_entries_on_phone`].
    pub(super) is_for_phone: bool,
}

impl ColumnAreas {
    /// The usual layout. In flight takes nearly a third of the width, and Agent and Ledger share the rest. With a
    /// gutter of 9 cells, the widths are:
    ///
    /// | Stage | Agent | In flight | Ledger | Why |
    /// |--:|--:|--:|--:|---|
    /// | 80 | 24 | 19 | 28 | Ledger needs more than half, to show a duplicate. |
    /// | 100 | 33 | 31 | 27 | Agent needs more than half, to show the model's words. |
    /// | 120 | 38 | 34 | 39 | Half is enough for each. |
    pub(crate) fn new(area: Rect, gutter_width: u16) -> Self {
        let [_, rest] = split_at_column(area, gutter_width);
        let is_wide = area.width >= WIDE_STAGE_FROM;
        let in_flight_width =
            if is_wide { LARGE_KEY_IN_FLIGHT_WIDTH.max(rest.width * 10 / 32) } else { rest.width * 9 / 32 };

        let agent_and_ledger = rest.width.saturating_sub(in_flight_width);
        let agent_width = if is_wide {
            agent_width_on_wide_stage(agent_and_ledger)
        } else {
            agent_width_on_narrow_stage(agent_and_ledger)
        };

        let [agent, rest] = split_at_column(rest, agent_width);
        let [in_flight, ledger] = split_at_column(rest, in_flight_width);
        Self { area, agent, in_flight, ledger, person: None, is_for_phone: false }
    }

    /// The columns for long entries, such as the model's words. The Agent column takes room from the others, if they
    /// can spare it. With a gutter of 9 cells, the widths are:
    ///
    /// | Stage | Agent | In flight | Ledger | Why |
    /// |--:|--:|--:|--:|---|
    /// | 80 | 33 | 16 | 22 | Agent gets all that it needs. |
    /// | 75 | 28 | 16 | 22 | The others keep their 38 cells. |
    /// | 60 | 19 | 14 | 18 | The others can spare nothing, so this is the usual layout. |
    pub(super) fn for_long_entries(area: Rect, gutter_width: u16, draws_record_box: bool) -> Self {
        /// The least width that In flight and Ledger keep together.
        const BESIDE_MODEL_TEXT_MIN: u16 = 38;
        /// They keep less if the Agent column draws a pinned key's record in a box, whose sides need room too.
        const BESIDE_RECORD_MIN: u16 = 27;

        let usual = Self::new(area, gutter_width);
        let [_, rest] = split_at_column(area, gutter_width);
        let others_width_min = if draws_record_box { BESIDE_RECORD_MIN } else { BESIDE_MODEL_TEXT_MIN };
        let spared_by_others = rest.width.saturating_sub(others_width_min);
        let agent_width = AGENT_WIDTH_FOR_MODEL_TEXT.min(spared_by_others);
        // A wide stage already has room for long entries.
        if agent_width <= usual.agent.width || area.width >= WIDE_STAGE_FROM {
            return usual;
        }

        let [agent, rest] = split_at_column(rest, agent_width);
        // In flight gets a little under half of what remains.
        let [in_flight, ledger] = split_at_column(rest, rest.width * 14 / 32);
        Self { agent, in_flight, ledger, ..usual }
    }

    /// Shrinks In flight and Ledger as far as possible, so that an entry such as `harness resends` fits on a phone.
    /// A run with short entries keeps the usual layout, even on a phone.
    pub(super) fn for_long_entries_on_phone(area: Rect, gutter_width: u16, quotes_model: bool) -> Self {
        /// From the width of `harness 8C4B` to that of `harness resends 8C4B`.
        const PHONE_AGENT_WIDTH: std::ops::RangeInclusive<u16> = 15..=23;
        /// Holds `─ req 1 ▶`.
        const PHONE_IN_FLIGHT_WIDTH: u16 = 10;
        /// Holds `ch_1  00:02`.
        const PHONE_LEDGER_WIDTH: u16 = 14;

        let [_, rest] = split_at_column(area, gutter_width);
        // In flight normally gets one extra cell, so that `req 2` fits beside the vertical line of a slow message. If
        // the Agent column quotes the model, the quote needs that cell more.
        let in_flight_width_min = if quotes_model { PHONE_IN_FLIGHT_WIDTH } else { PHONE_IN_FLIGHT_WIDTH + 1 };
        let spare = rest.width.saturating_sub(in_flight_width_min + PHONE_LEDGER_WIDTH);
        let agent_width = spare.clamp(*PHONE_AGENT_WIDTH.start(), *PHONE_AGENT_WIDTH.end());

        let [agent, rest] = split_at_column(rest, agent_width);
        let [in_flight, ledger] = split_at_column(rest, rest.width.saturating_sub(PHONE_LEDGER_WIDTH));
        Self { area, agent, in_flight, ledger, person: None, is_for_phone: true }
    }

    /// The columns with one for a person on the right, if there is room for it.
    pub(super) fn for_person(area: Rect, gutter_width: u16) -> Option<Self> {
        const PERSON_WIDTH: std::ops::RangeInclusive<u16> = 13..=28;
        /// There is no Person column unless this width remains for the gutter and the other columns.
        const BESIDE_PERSON_MIN: u16 = 45;

        let person_width = (area.width * 7 / 32).clamp(*PERSON_WIDTH.start(), *PERSON_WIDTH.end());
        // The gap holds an arrow that shows the person reading the ledger. The gap is 1 cell wide, plus 2 cells for
        // every 100 cells of the stage's width.
        let gap = 1 + area.width / 100 * 2;
        let others_width = area.width.saturating_sub(person_width + gap);
        if others_width < BESIDE_PERSON_MIN {
            return None;
        }

        let [others, rest] = split_at_column(area, others_width);
        let [_, person] = split_at_column(rest, gap);
        Some(Self { area, person: Some(person), ..Self::new(others, gutter_width) })
    }

    /// The rows between the borders, across the whole stage.
    pub(super) const fn content_area(&self) -> Rect {
        self.area.inner(Margin::new(0, 1))
    }

    /// The strip to the left of the Agent column, which holds the times.
    pub(super) const fn gutter(&self) -> Rect {
        Rect { width: self.agent.x - self.area.x, ..self.content_area() }
    }

    pub(crate) fn agent_text(&self) -> Rect {
        text_area(self.agent)
    }

    /// The strip at the left of the Ledger column, down which each effect draws a bar (`▌`).
    pub(super) fn effect_bars(&self) -> Rect {
        const THREE_BARS_FROM: u16 = 44;

        let bars_max = if self.ledger.width >= THREE_BARS_FROM { 3 } else { 2 };
        let [bars, _] = split_at_column(self.ledger.inner(Margin::new(1, 1)), bars_max);
        bars
    }

    /// The area for the Ledger's text, to the right of the effects' bars.
    pub(super) fn ledger_text(&self, bars_in_row: usize) -> Rect {
        /// A Ledger this wide starts all its text after the whole strip of bars. A narrower Ledger saves space by
        /// indenting each row only as far as the bars in that row.
        const FIXED_BARS_FROM: u16 = 26;

        let strip_width = self.effect_bars().width;
        let indent = if self.ledger.width >= FIXED_BARS_FROM {
            strip_width
        } else {
            capped_u16(bars_in_row).clamp(1, strip_width.max(1))
        };
        let [_, text] = split_at_column(self.ledger.inner(Margin::new(1, 1)), indent);
        text.inner(Margin::new(self.ledger_padding(), 0))
    }

    /// The blank cells on either side of the Ledger's text: one or none.
    pub(super) fn ledger_padding(&self) -> u16 {
        let has_two_spare_cells = self.ledger.width >= DUPLICATE_WIDTH + 2;
        has_two_spare_cells.into()
    }

    pub(crate) const fn in_flight_rows(&self) -> Rect {
        self.in_flight.inner(Margin::new(0, 1))
    }

    /// Draws the borders and titles, and a question mark in each hidden column. `Pane::InFlight` is In flight.
    pub(crate) fn draw(&self, frame: &mut Frame<'_>, scene: &Scene<'_>) {
        let appearance = scene.appearance;
        for (pane, title, area) in [(Pane::Agent, "Agent", self.agent), (Pane::Ledger, "Ledger", self.ledger)] {
            PaneBorder { is_highlighted: scene.is_pane_highlighted(pane), ..PaneBorder::new(appearance, title) }
                .draw(frame, area);
        }
        if scene.is_pane_highlighted(Pane::InFlight) && self.in_flight.width >= TITLE_WIDTH {
            let title = format!(" {} In flight ", appearance.glyph(Glyph::Chosen));
            write_centered(frame, self.in_flight, &title, appearance.filled(StyleRole::Highlight));
        } else {
            write_centered(frame, self.in_flight, "In flight", appearance.style(StyleRole::Title));
        }
        for (pane, area) in [(Pane::Agent, self.agent), (Pane::InFlight, self.in_flight), (Pane::Ledger, self.ledger)] {
            if scene.staging.hide.contains(&pane) {
                draw_question_mark(frame, area.inner(Margin::new(1, 1)), appearance);
            }
        }
    }

    /// Writes on the top borders how many attempts and effects are above the view.
    pub(super) fn draw_earlier(&self, frame: &mut Frame<'_>, scene: &Scene<'_>, attempts: usize, effects: usize) {
        let arrow = scene.appearance.arrowhead(UP);
        let texts = |with_noun: String, count| {
            [format!("{arrow} {with_noun} earlier"), format!("{arrow} {count} earlier"), format!("{arrow} {count}")]
        };
        if attempts > 0 {
            write_on_top_border(frame, self.agent, scene.appearance, &texts(counted(attempts, "attempt"), attempts));
        } else {
            write_on_top_border(frame, self.agent, scene.appearance, &[format!("{arrow} earlier"), arrow.to_owned()]);
        }
        if effects > 0 {
            let with_noun = scene.trace.scenario().task.effect().counted(effects);
            write_on_top_border(frame, self.ledger, scene.appearance, &texts(with_noun, effects));
        }
    }

    /// Says, between the bottom borders, that the run goes on below the view.
    pub(super) fn draw_later(&self, frame: &mut Frame<'_>, appearance: Appearance) {
        let row = skip_rows(self.in_flight, usize::from(self.in_flight.height) - 1);
        write_centered(frame, row, &format!("{} more", appearance.arrowhead(DOWN)), appearance.style(StyleRole::Text));
    }
}

/// Agent starts with half of the width, and takes cells from Ledger to show the model's words. Of 60 cells, it gets 33.
fn agent_width_on_wide_stage(agent_and_ledger: u16) -> u16 {
    /// At this width, an effect and its duplicate just fit.
    const LEDGER_SHRINKS_TO: u16 = DUPLICATE_WIDTH - 2;

    let agent_half = agent_and_ledger / 2;
    let ledger_half = agent_and_ledger - agent_half;
    let agent_lacks = AGENT_WIDTH_FOR_MODEL_TEXT.saturating_sub(agent_half);
    let ledger_can_spare = ledger_half.saturating_sub(LEDGER_SHRINKS_TO);
    agent_half + agent_lacks.min(ledger_can_spare)
}

/// Ledger starts with half of the width, and takes cells from Agent to show a duplicate. Of 52 cells, Agent keeps 24.
fn agent_width_on_narrow_stage(agent_and_ledger: u16) -> u16 {
    const AGENT_SHRINKS_TO: u16 = 24;

    let ledger_half = agent_and_ledger / 2;
    let agent_half = agent_and_ledger - ledger_half;
    let ledger_lacks = DUPLICATE_WIDTH.saturating_sub(ledger_half);
    let agent_can_spare = agent_half.saturating_sub(AGENT_SHRINKS_TO);
    agent_half - ledger_lacks.min(agent_can_spare)
}

/// The area for text inside a column's border. It leaves a blank cell on the left. In a wide column, it also leaves one
/// on the right.
pub(crate) fn text_area(column: Rect) -> Rect {
    const PADDED_FROM: u16 = 34;

    let inside = column.inner(Margin::new(1, 1));
    let padding = if column.width >= PADDED_FROM { 2 } else { 1 };
    Rect { x: inside.x + 1, width: inside.width.saturating_sub(padding), ..inside }
}

/// Writes the first of the alternative `texts` that fits, at the right end of a column's top border.
fn write_on_top_border(frame: &mut Frame<'_>, column: Rect, appearance: Appearance, texts: &[String]) {
    let room = usize::from(column.width.saturating_sub(TITLE_WIDTH));
    if let Some(text) = first_fitting(texts, room) {
        let corner_x = column.right() - 1;
        let padded_width = capped_u16(width(text)) + 2;
        let x = corner_x - padded_width;
        write_clipped(frame, (x, column.y), &format!(" {text} "), room + 2, appearance.style(StyleRole::Text));
    }
}

/// Draws a question mark in the middle of an area, in the largest font that takes at most half of the height.
pub(crate) fn draw_question_mark(frame: &mut Frame<'_>, area: Rect, appearance: Appearance) {
    let centered_area = |rows: u16| skip_rows(area, usize::from(area.height.saturating_sub(rows) / 2));
    let style = appearance.style(StyleRole::Unknown);
    let sizes = [FULL_LETTER_SIZE, QUARTER_LETTER_SIZE];
    match sizes.into_iter().find(|size| 2 * size.height <= area.height && size.width <= area.width) {
        Some(size) if !appearance.ascii => {
            letters::draw_centered(frame, centered_area(size.height), appearance, size, "?", style);
        }
        _ => write_centered(frame, centered_area(1), "?", style),
    }
}
