//! Draws the In flight column: arrows across it, and lanes down it.
//!
//! A quick message is one horizontal arrow. A slow one runs down a vertical *lane* until it arrives:
//!
//! ```text
//! ┝━━┓ req 1 no key   │   the departure
//! │  ┃ 90 s in flight │   the lane, with a remark
//! ├──┃─ req 2 no key ▶│   a quick message
//! │  ┗━━ request 1 ━━▶│   the landing, at which the lane turns
//! ```
//!
//! The lanes are on the left. Labels stay to the right of them, and a line that crosses one passes behind it. If
//! there are too many lanes, several overlap in one column.
//!
//! A lane grows downwards as the run plays, and has a `▼` at its lower end until it turns. A [`Lane`] is the whole
//! vertical path, and a [`VisibleLane`] is the part that has grown so far.
//!
//! Events are drawn up to the time `revealed_until`, and lanes grow down to `last_reached_row`. Horizontal arrows move
//! smoothly between the clock's steps, so their time, `animated_until`, can be slightly later.

mod horizontal;

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::model::Time;
use retryscope_core::trace::{Message, Trace};

use super::Stage;
use super::diagram::{Arrow, Lane, Row};
use super::label::Label;
use crate::theme::StyleRole;
use crate::theme::symbols::{DOWN, LEFT, RIGHT, Stroke, UP};
use crate::widgets::lines::{capped_u16, precise_duration, write_clipped, write_line};
use horizontal::ArrowArea;

/// The columns that are kept free for labels. Lanes that would reach into them overlap in the last lane's column.
const LABEL_COLUMNS: u16 = 12;
/// The extra columns that a label needs if it starts with a name such as `agent 2:`.
const AGENT_NAME_COLUMNS: u16 = 9;
/// The distance between neighbouring lanes, and from the last lane to the labels.
const LANE_PITCH: u16 = 2;

/// The part of a lane that is drawn now.
pub(super) struct VisibleLane<'a> {
    pub(super) lane: &'a Lane,
    pub(super) x: u16,
    pub(super) last_row: usize,
    /// If true, the lane ends in a corner instead of a `▼`.
    pub(super) has_turned_to_receiver: bool,
}

impl VisibleLane<'_> {
    pub(super) fn passes(&self, row_index: usize) -> bool {
        // A lane has no `departure_row` if its message left before the first row.
        self.lane.departure_row.is_none_or(|top| top <= row_index) && row_index <= self.last_row
    }

    /// Whether this lane hides all of `other`. It does if it is in the same column, enters at the top of the view, and
    /// runs past the end of `other` or out of the view.
    fn covers(&self, other: &Self, rows_in_view: &Range<usize>) -> bool {
        let enters_at_top = self.passes(rows_in_view.start);
        let runs_past_other = self.last_row > other.last_row;
        let runs_out_of_view = self.last_row >= rows_in_view.end;
        self.x == other.x && enters_at_top && (runs_past_other || runs_out_of_view)
    }
}

impl Stage<'_> {
    pub(super) fn draw_arrows(&self, frame: &mut Frame<'_>) {
        let visible_lanes = self.visible_lanes(|lane| self.lane_x(lane));
        for row_index in self.row_indices_in_view() {
            let row_area = self.row_area(self.columns.in_flight_rows(), row_index);
            let passing: Vec<&VisibleLane<'_>> =
                visible_lanes.iter().filter(|visible| visible.passes(row_index)).collect();
            let label_area = beside_lanes(row_area, &passing);

            let drawn_arrow = match self.diagram.rows.get(row_index) {
                Some(row) => self.draw_arrow_if_revealed(frame, ArrowArea { row_area, label_area }, row_index, row),
                None => None,
            };
            if drawn_arrow.is_none()
                && let Some(label) = self.remark(row_index, &passing)
            {
                // A remark that does not fit is dropped.
                let fitted = label.with_all_fields_optional().fit_to_width(label_area.width);
                write_line(frame, label_area, &fitted.into_line());
            }

            let turning_lane = drawn_arrow.and_then(|arrow| self.lane_of(arrow));
            self.draw_lanes_in_row(frame, row_area.y, row_index, &passing, turning_lane);
        }
    }

    /// Draws one cell of each passing lane, in front of the row's arrow. `turning_lane` is the lane that departs or
    /// lands in this row. Its column is skipped, because the arrow has already drawn the corner (`┓` or `┗`) there.
    fn draw_lanes_in_row(
        &self,
        frame: &mut Frame<'_>,
        y: u16,
        row_index: usize,
        passing: &[&VisibleLane<'_>],
        turning_lane: Option<&Lane>,
    ) {
        let appearance = self.scene.appearance;
        let corner_x = turning_lane.map(|lane| self.lane_x(lane));
        for visible in passing.iter().filter(|visible| Some(visible.x) != corner_x) {
            let (role, stroke) = self.lane_style(visible.lane);
            let symbol = if visible.lane.departure_row == Some(row_index) {
                // A lane that starts without a corner is a copy of a request, which branches off the original: `──┬──`.
                appearance.down_tee_symbol(stroke)
            } else if row_index == visible.last_row && !visible.has_turned_to_receiver {
                appearance.arrowhead(DOWN)
            } else {
                appearance.line_symbol(stroke, UP | DOWN)
            };
            write_clipped(frame, (visible.x, y), symbol, 1, appearance.line_style(role));
        }

        if let Some(lane) = turning_lane {
            self.join_corner_to_overlapping_lane(frame, y, row_index, passing, lane);
        }
    }

    /// Redraws the corner of `lane` as a tee (`┣` for `┗`) if another lane in the same column continues below it.
    fn join_corner_to_overlapping_lane(
        &self,
        frame: &mut Frame<'_>,
        y: u16,
        row_index: usize,
        passing: &[&VisibleLane<'_>],
        lane: &Lane,
    ) {
        let appearance = self.scene.appearance;
        let x = self.lane_x(lane);
        if passing.iter().any(|other| other.x == x && other.lane != lane && other.last_row > row_index) {
            let goes_to_service = self.scene.trace.message(lane.message).is_outbound();
            let (sender_side, receiver_side) = if goes_to_service { (LEFT, RIGHT) } else { (RIGHT, LEFT) };
            let side = if lane.departure_row == Some(row_index) { sender_side } else { receiver_side };
            let (role, stroke) = self.lane_style(lane);
            write_clipped(frame, (x, y), appearance.side_tee_symbol(stroke, side), 1, appearance.line_style(role));
        }
    }

    /// The part of a row of the In flight column that is free for words, if the row has neither an arrow nor a remark.
    pub(super) fn free_in_flight_line(&self, row_index: usize) -> Option<Rect> {
        let has_arrow = self.diagram.rows.get(row_index)?.arrow.is_some();
        if has_arrow || !self.row_indices_in_view().contains(&row_index) {
            return None;
        }

        let visible_lanes = self.visible_lanes(|lane| self.lane_x(lane));
        let passing: Vec<&VisibleLane<'_>> = visible_lanes.iter().filter(|visible| visible.passes(row_index)).collect();
        if self.remark(row_index, &passing).is_some() {
            return None;
        }
        Some(beside_lanes(self.row_area(self.columns.in_flight_rows(), row_index), &passing))
    }

    fn lane_of(&self, arrow: Arrow) -> Option<&Lane> {
        match arrow {
            Arrow::Departure(lane) | Arrow::Landing(lane) => self.diagram.lanes.get(lane),
            Arrow::SingleRow(_) => None,
        }
    }

    /// The screen column of a lane.
    fn lane_x(&self, lane: &Lane) -> u16 {
        let Rect { x: left, width, .. } = self.columns.in_flight;
        // Lanes start a seventh of the way across.
        let indent = (width / 7).max(1);
        let name_columns = if self.has_full_agent_names() { AGENT_NAME_COLUMNS } else { 0 };
        let lane_columns = width.saturating_sub(indent + LANE_PITCH + name_columns + LABEL_COLUMNS);
        let last_position_that_fits = lane_columns / LANE_PITCH;
        let position = capped_u16(lane.position).min(last_position_that_fits);
        left + indent + LANE_PITCH * position
    }

    /// The revealed parts of the lanes in view. `x_of` gives the screen column of a lane, because runs that are drawn
    /// side by side place their lanes differently.
    pub(super) fn visible_lanes(&self, x_of: impl Fn(&Lane) -> u16) -> Vec<VisibleLane<'_>> {
        let rows_in_view = self.row_indices_in_view();
        let mut visible_lanes: Vec<VisibleLane<'_>> = Vec::new();
        for lane in &self.diagram.lanes {
            let message = self.scene.trace.message(lane.message);
            let ends_above_view = lane.landing_row.is_some_and(|landing_row| landing_row < rows_in_view.start);
            if !self.scene.shows_departure(message) || ends_above_view {
                continue;
            }

            let has_turned_to_receiver =
                lane.landing_row.is_some_and(|landing_row| self.has_turned_to_receiver(message, landing_row));
            let last_row = match lane.landing_row {
                Some(landing_row) if has_turned_to_receiver => landing_row,
                // The message is still in its lane, so the lane ends in the row that playback has reached. A new lane
                // needs at least one row below its departure, for the `▼`.
                _ => self.last_reached_row().max(lane.row_below_departure()),
            };
            let visible = VisibleLane { lane, x: x_of(lane), last_row, has_turned_to_receiver };

            // Skip a lane that the previous one hides. This is a quick check, which does not find every hidden lane.
            let is_covered = visible_lanes.last().is_some_and(|previous| previous.covers(&visible, &rows_in_view));
            if !is_covered {
                visible_lanes.push(visible);
            }
        }
        visible_lanes
    }

    /// Whether the message has left its lane, and is crossing to its receiver or has arrived.
    fn has_turned_to_receiver(&self, message: &Message, landing_row: usize) -> bool {
        let next_row_to_play = self.diagram.first_unfinished_row(self.scene.revealed_until());
        if landing_row < next_row_to_play {
            return true;
        }

        // The message stays in its lane while another event, such as a timeout, has yet to play above the landing.
        let rows_before_landing = self.diagram.rows.get(next_row_to_play..landing_row).unwrap_or_default();
        if rows_before_landing.iter().any(Row::is_event) {
            return false;
        }

        // The landing is the next event, so the lane turns as soon as the animation shows the message crossing. With a
        // latency of 2 s, a request that lands at 01:30 turns at 01:28.
        starts_crossing_at(self.scene.trace, message) < self.scene.animated_until()
    }

    pub(super) fn lane_style(&self, lane: &Lane) -> (StyleRole, Stroke) {
        if lane.is_delayed {
            (StyleRole::Late, Stroke::Heavy)
        } else {
            (self.message_role(self.scene.trace.message(lane.message)), Stroke::Light)
        }
    }

    /// The remark in a row, if it has one. `passing` are the lanes that pass this row.
    ///
    /// In a game, the player delays a message by holding it back. The remark then goes through three states:
    ///
    /// 1. `held for 30 s`, while the player holds the message.
    /// 2. `released`, once the player has let go, while the message is still in its lane.
    /// 3. `was held`, once the lane has turned to the receiver.
    fn remark(&self, row_index: usize, passing: &[&VisibleLane<'_>]) -> Option<Label> {
        let visible = self.lane_with_remark(row_index, passing)?;
        let message = self.scene.trace.message(visible.lane.message);
        // The duration counts up with each step of playback, and stops when the message arrives.
        let now = self.scene.revealed_until();
        let duration = message.arrives_at().map_or(now, |arrival| arrival.min(now)).since(message.sent_at);
        let duration_text = precise_duration(duration);

        let texts_longest_first = if self.scene.held_messages.contains(&message.id) {
            if duration.is_zero() {
                vec!["held".to_owned()]
            } else {
                vec![format!("held for {duration_text}"), "held".to_owned()]
            }
        } else if self.scene.is_game {
            vec![if visible.has_turned_to_receiver { "was held" } else { "released" }.to_owned()]
        } else if duration.is_zero() {
            // The message has only just left, so there is no delay to report.
            return None;
        } else {
            vec![format!("{duration_text} in flight"), duration_text]
        };
        Some(self.empty_label().with_required(StyleRole::Late, texts_longest_first))
    }

    /// The lane whose remark is in this row.
    ///
    /// Each delayed lane in turn takes the first row below its departure that has neither an arrow nor another remark:
    ///
    /// ```text
    /// ┝━━┓ req 1            │
    /// ┝━━┃━┓ req 2          │
    /// │  ┃ ┃ 40 s in flight │   request 1 takes the first free row,
    /// │  ┃ ┃ 10 s in flight │   so request 2 takes the next
    /// ```
    fn lane_with_remark<'t>(&self, row_index: usize, passing: &[&'t VisibleLane<'t>]) -> Option<&'t VisibleLane<'t>> {
        let mut taken_rows = Vec::new();
        let mut departure_times = Vec::new();
        for visible in passing.iter().filter(|visible| visible.lane.is_delayed) {
            // Messages that left together, such as a request and its copy, share one remark. In a game, each needs its
            // own, because the player may hold one and release the other.
            let sent_at = self.scene.trace.message(visible.lane.message).sent_at;
            if departure_times.contains(&sent_at) && !self.scene.is_game {
                continue;
            }
            departure_times.push(sent_at);

            // If the departure has scrolled out of view, the search starts at the top of the view.
            let first_candidate = visible.lane.row_below_departure().max(self.first_row_in_view);
            let free_row = (first_candidate..=row_index).find(|candidate| {
                let has_arrow = self.diagram.rows.get(*candidate).is_some_and(|row| row.arrow.is_some());
                !has_arrow && !taken_rows.contains(candidate)
            });
            if free_row == Some(row_index) {
                return Some(visible);
            }
            taken_rows.extend(free_row);
        }
        None
    }
}

/// The time at which a message starts its last horizontal stretch: one network latency before its arrival. With a
/// latency of 2 s, a request that arrives at 01:30 leaves its lane at 01:28.
pub(super) fn starts_crossing_at(trace: &Trace, message: &Message) -> Time {
    let arrival = message.arrives_at().unwrap_or(message.sent_at);
    arrival.back(trace.scenario().network.latency).max(message.sent_at)
}

/// The part of a row to the right of the lanes that pass it.
fn beside_lanes(row_area: Rect, passing: &[&VisibleLane<'_>]) -> Rect {
    let x = passing.iter().map(|visible| visible.x + LANE_PITCH).max().unwrap_or(row_area.x + 1).min(row_area.right());
    Rect { x, width: row_area.right() - x, ..row_area }
}
