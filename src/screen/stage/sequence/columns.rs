//! The positions of the stage's columns, and their borders and titles.
//!
//! From the left, they are the *gutter* with the times, Agent, In flight, Ledger and, in some runs, Person.
//! [`Columns::new`] is the usual layout. Constants that end in `_COLUMNS` are widths in terminal cells, and those that
//! end in `_FROM` are the widths from which a rule applies.

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use retryscope_core::lesson::Pane;
use retryscope_core::model::number::counted;
use retryscope_core::model::text::width;

use crate::stage::scene::Scene;
use crate::theme::symbols::{DOWN, UP};
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::geometry::split;
use crate::widgets::letters::{self, FULL, QUARTER};
use crate::widgets::lines::{capped_u16, centered, first_fitting, put, skip_rows};
use crate::widgets::pane::Border;

/// The width from which text keeps its distance from the right border too.
const PADDED_FROM: u16 = 34;
/// The columns that a title takes on a top border.
const TITLE_COLUMNS: u16 = 13;

/// The width from which every run has the same columns, which have room for the model's words and for large keys.
const UNIFORM_FROM: u16 = 100;
/// The width of an Agent column that holds `model reads "Error: timed out"`.
const WORDING_COLUMNS: u16 = 33;
/// The least width that In flight and Ledger keep together, if the Agent column widens to quote the model's call, or to
/// show the record of a pinned key.
const BESIDE_WORDING_MIN: u16 = 38;
const BESIDE_RECORD_MIN: u16 = 27;
/// The width of an In flight column that holds a large key with both ends of its arrow.
pub(super) const CARD_LANE_COLUMNS: u16 = 31;
/// The width of a Ledger column that holds `ch_2 $49 DUPLICATE 00:33`, and what the Agent column keeps beside it.
const DUPLICATE_COLUMNS: u16 = 28;
const AGENT_COLUMNS_MIN: u16 = 24;
/// Each effect draws a bar (`▌`) down the left of the Ledger column. From this width, the text leaves room for all
/// bars. In a narrower column, it starts directly after the bars so far.
const FIXED_BARS_FROM: u16 = 26;
/// The width of a Ledger column that has room for a third bar.
const THREE_BARS_FROM: u16 = 44;

/// The fewest and the most columns of the person, and what the others need together with the time axis.
const PERSON_COLUMNS: std::ops::RangeInclusive<u16> = 13..=28;
const BESIDE_PERSON_MIN: u16 = 45;

/// On a phone: the widths that hold `harness 8C4B` to `harness resends 8C4B`, `─ req 1 ▶`, and `ch_1  00:02`.
const PHONE_AGENT_COLUMNS: std::ops::RangeInclusive<u16> = 15..=23;
const PHONE_IN_FLIGHT_COLUMNS: u16 = 10;
const PHONE_LEDGER_COLUMNS: u16 = 14;

/// The areas include the borders.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Columns {
    pub(crate) area: Rect,
    pub(crate) agent: Rect,
    pub(crate) in_flight: Rect,
    pub(crate) ledger: Rect,
    /// Only a run in which a person decides has this column.
    pub(super) person: Option<Rect>,
    /// Whether they come from [`Self::for_phone`].
    pub(super) is_for_phone: bool,
}

impl Columns {
    pub(crate) fn new(area: Rect, gutter_columns: u16) -> Self {
        let [_, rest] = split(area, gutter_columns);
        let is_uniform = area.width >= UNIFORM_FROM;
        let in_flight_columns =
            if is_uniform { CARD_LANE_COLUMNS.max(rest.width * 10 / 32) } else { rest.width * 9 / 32 };
        let sides = rest.width.saturating_sub(in_flight_columns);
        let agent_columns = if is_uniform {
            (sides / 2).max(WORDING_COLUMNS.min(sides.saturating_sub(DUPLICATE_COLUMNS - 2)))
        } else {
            sides.div_ceil(2).min(sides.saturating_sub(DUPLICATE_COLUMNS).max(AGENT_COLUMNS_MIN))
        };

        let [agent, rest] = split(rest, agent_columns);
        let [in_flight, ledger] = split(rest, in_flight_columns);
        Self { area, agent, in_flight, ledger, person: None, is_for_phone: false }
    }

    /// The columns for a run that quotes the model. The Agent column takes room from the others, if they can spare it.
    pub(super) fn for_wording(area: Rect, gutter_columns: u16, has_record: bool) -> Self {
        let usual = Self::new(area, gutter_columns);
        let [_, rest] = split(area, gutter_columns);
        let beside = if has_record { BESIDE_RECORD_MIN } else { BESIDE_WORDING_MIN };
        let agent_columns = WORDING_COLUMNS.min(rest.width.saturating_sub(beside));
        if agent_columns <= usual.agent.width || area.width >= UNIFORM_FROM {
            return usual;
        }

        let [agent, rest] = split(rest, agent_columns);
        let [in_flight, ledger] = split(rest, rest.width * 14 / 32);
        Self { agent, in_flight, ledger, ..usual }
    }

    /// The columns for a phone, if the Agent column has to tell the model, the harness and a person apart.
    pub(super) fn for_phone(area: Rect, gutter_columns: u16, has_wording: bool) -> Self {
        let [_, rest] = split(area, gutter_columns);
        // With one more column, `req 2` fits beside the vertical line of a slow message. If the Agent column quotes the
        // model, it needs that column more.
        let in_flight_columns = PHONE_IN_FLIGHT_COLUMNS + u16::from(!has_wording);
        let spare = rest.width.saturating_sub(in_flight_columns + PHONE_LEDGER_COLUMNS);
        let [agent, rest] = split(rest, spare.clamp(*PHONE_AGENT_COLUMNS.start(), *PHONE_AGENT_COLUMNS.end()));
        let [in_flight, ledger] = split(rest, rest.width.saturating_sub(PHONE_LEDGER_COLUMNS));
        Self { area, agent, in_flight, ledger, person: None, is_for_phone: true }
    }

    /// The columns with one for a person on the right, if there is room for it.
    pub(super) fn with_person(area: Rect, gutter_columns: u16) -> Option<Self> {
        let person_columns = (area.width * 7 / 32).clamp(*PERSON_COLUMNS.start(), *PERSON_COLUMNS.end());
        // The gap holds the arrow with which the person reads the ledger.
        let gap = 1 + area.width / 100 * 2;
        let others = area.width.checked_sub(person_columns + gap).filter(|others| *others >= BESIDE_PERSON_MIN)?;
        let [others, rest] = split(area, others);
        let [_, person] = split(rest, gap);
        Some(Self { area, person: Some(person), ..Self::new(others, gutter_columns) })
    }

    /// The rows between the borders, across the whole stage.
    pub(super) const fn rows(&self) -> Rect {
        self.area.inner(Margin::new(0, 1))
    }

    pub(super) const fn gutter(&self) -> Rect {
        Rect { width: self.agent.x - self.area.x, ..self.rows() }
    }

    pub(crate) fn agent_text(&self) -> Rect {
        text_area(self.agent)
    }

    /// The columns at the left of the Ledger pane that can hold the bars of effects.
    pub(super) fn effect_bars(&self) -> Rect {
        split(self.ledger.inner(Margin::new(1, 1)), if self.ledger.width >= THREE_BARS_FROM { 3 } else { 2 })[0]
    }

    /// The text of the Ledger pane, in rows at which there are this many effects.
    pub(super) fn ledger_text(&self, effects: usize) -> Rect {
        let bars = self.effect_bars().width;
        let indent =
            if self.ledger.width >= FIXED_BARS_FROM { bars } else { capped_u16(effects).clamp(1, bars.max(1)) };
        let [_, text] = split(self.ledger.inner(Margin::new(1, 1)), indent);
        text.inner(Margin::new(self.ledger_padding(), 0))
    }

    /// The blank columns on either side of the Ledger pane's text.
    pub(super) fn ledger_padding(&self) -> u16 {
        u16::from(self.ledger.width >= DUPLICATE_COLUMNS + 2)
    }

    pub(crate) const fn in_flight_rows(&self) -> Rect {
        self.in_flight.inner(Margin::new(0, 1))
    }

    /// Draws the borders and titles, and a question mark in each hidden column.
    pub(crate) fn draw(&self, frame: &mut Frame<'_>, scene: &Scene<'_>) {
        let appearance = scene.appearance;
        for (pane, title, area) in [(Pane::Agent, "Agent", self.agent), (Pane::Ledger, "Ledger", self.ledger)] {
            Border { is_highlighted: scene.is_focused(pane), ..Border::new(appearance, title) }.draw(frame, area);
        }
        if scene.is_focused(Pane::Wire) && self.in_flight.width >= TITLE_COLUMNS {
            let title = format!(" {} In flight ", appearance.glyph(Glyph::Chosen));
            centered(frame, self.in_flight, &title, appearance.filled(StyleRole::Key));
        } else {
            centered(frame, self.in_flight, "In flight", appearance.style(StyleRole::Title));
        }
        for (pane, area) in [(Pane::Agent, self.agent), (Pane::Wire, self.in_flight), (Pane::Ledger, self.ledger)] {
            if scene.staging.hide.contains(&pane) {
                draw_question_mark(frame, area.inner(Margin::new(1, 1)), appearance);
            }
        }
    }

    /// Counts, on the top borders, the attempts and the effects that are above the view.
    pub(super) fn draw_earlier(&self, frame: &mut Frame<'_>, scene: &Scene<'_>, attempts: usize, effects: usize) {
        let arrow = scene.appearance.arrowhead(UP);
        let forms = |counted: String, count| {
            [format!("{arrow} {counted} earlier"), format!("{arrow} {count} earlier"), format!("{arrow} {count}")]
        };
        if attempts > 0 {
            note(frame, self.agent, scene.appearance, &forms(counted(attempts, "attempt"), attempts));
        } else {
            note(frame, self.agent, scene.appearance, &[format!("{arrow} earlier"), arrow.to_owned()]);
        }
        if effects > 0 {
            let counted = scene.trace.scenario().task.effect().counted(effects);
            note(frame, self.ledger, scene.appearance, &forms(counted, effects));
        }
    }

    /// Says, between the bottom borders, that the run goes on below the view.
    pub(super) fn draw_later(&self, frame: &mut Frame<'_>, appearance: Appearance) {
        let row = skip_rows(self.in_flight, usize::from(self.in_flight.height) - 1);
        centered(frame, row, &format!("{} more", appearance.arrowhead(DOWN)), appearance.style(StyleRole::Text));
    }
}

pub(crate) fn text_area(column: Rect) -> Rect {
    let inside = column.inner(Margin::new(1, 1));
    let padding = 1 + u16::from(column.width >= PADDED_FROM);
    Rect { x: inside.x + 1, width: inside.width.saturating_sub(padding), ..inside }
}

/// Writes the first form that fits at the right end of a column's top border.
fn note(frame: &mut Frame<'_>, column: Rect, appearance: Appearance, forms: &[String]) {
    let room = usize::from(column.width.saturating_sub(TITLE_COLUMNS));
    if let Some(text) = first_fitting(forms, room) {
        let x = column.right() - 3 - capped_u16(width(text));
        put(frame, (x, column.y), &format!(" {text} "), room + 2, appearance.style(StyleRole::Text));
    }
}

/// A question mark in the middle of an area, as large as fits.
pub(crate) fn draw_question_mark(frame: &mut Frame<'_>, area: Rect, appearance: Appearance) {
    let below = |rows: u16| skip_rows(area, usize::from(area.height.saturating_sub(rows) / 2));
    let style = appearance.style(StyleRole::Unknown);
    match [FULL, QUARTER].into_iter().find(|font| 2 * font.height <= area.height && font.width <= area.width) {
        Some(font) if !appearance.ascii => {
            letters::draw_centered(frame, below(font.height), appearance, font, "?", style);
        }
        _ => centered(frame, below(1), "?", style),
    }
}
