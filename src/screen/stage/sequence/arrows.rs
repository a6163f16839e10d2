//! Draws the In flight column: arrows across it, and lanes down it.
//!
//! The lanes are on the left. Labels stay to the right of them, and a line that crosses one passes behind it.

mod horizontal;

use ratatui::Frame;
use ratatui::layout::Rect;

use super::Stage;
use super::diagram::{Activity, Emphasis, Lane, Row, RowKind, Wire};
use super::label::Label;
use crate::model::Time;
use crate::theme::StyleRole;
use crate::theme::symbols::{DOWN, LEFT, RIGHT, Stroke, UP};
use crate::trace::Message;
use crate::widgets::lines::{approximately, extent, put, time_left, write};

/// The columns that the lanes leave for labels. Further lanes share the last track.
const LABEL_COLUMNS: u16 = 12;
/// The further columns for `agent 2:`.
const AGENT_NAME_COLUMNS: u16 = 9;

/// The part of a lane that is drawn now.
pub(super) struct Track<'a> {
    pub(super) lane: &'a Lane,
    pub(super) x: u16,
    /// The last row that it reaches.
    pub(super) end: usize,
    /// Whether it turns towards its receiver in that row.
    pub(super) has_turned: bool,
}

impl Track<'_> {
    pub(super) fn passes(&self, row: usize) -> bool {
        self.lane.top.is_none_or(|top| top <= row) && row <= self.end
    }
}

/// The part of a line to the right of the tracks that pass it.
fn beside_tracks(line: Rect, passing: &[&Track<'_>]) -> Rect {
    let x = passing.iter().map(|track| track.x + 2).max().unwrap_or(line.x + 1).min(line.right());
    Rect { x, width: line.right() - x, ..line }
}

impl Stage<'_> {
    pub(super) fn draw_arrows(&self, frame: &mut Frame<'_>) {
        let tracks = self.tracks(|lane| self.track_x(lane));
        for index in self.in_view() {
            let line = self.line_of(self.columns.in_flight_rows(), index);
            let passing: Vec<&Track<'_>> = tracks.iter().filter(|track| track.passes(index)).collect();
            let label_area = beside_tracks(line, &passing);
            let row = self.diagram.rows.get(index);
            let has_arrow = row.is_some_and(|row| self.draw_horizontal(frame, line, label_area, index, row));
            if !has_arrow && let Some(label) = self.remark(index, row, &passing) {
                write(frame, label_area, &label.whole_or_nothing().fit(label_area.width).line());
            }
            let turning = row.and_then(|row| row.wire).and_then(|wire| self.lane_of(wire)).filter(|_| has_arrow);
            let turn_x = turning.map(|lane| self.track_x(lane));
            for track in passing.iter().filter(|track| Some(track.x) != turn_x) {
                self.draw_track(frame, line, index, track);
            }
            if let Some(lane) = turning {
                self.draw_junction(frame, line.y, index, lane, &passing);
            }
        }
    }

    /// The part of a row of the In flight column that is free for words, if the row has neither an arrow nor a remark.
    pub(super) fn free_part(&self, index: usize) -> Option<Rect> {
        let row = self.diagram.rows.get(index).filter(|row| row.wire.is_none() && self.in_view().contains(&index))?;
        let tracks = self.tracks(|lane| self.track_x(lane));
        let passing: Vec<&Track<'_>> = tracks.iter().filter(|track| track.passes(index)).collect();
        let is_free = self.remark(index, Some(row), &passing).is_none();
        is_free.then(|| beside_tracks(self.line_of(self.columns.in_flight_rows(), index), &passing))
    }

    /// Keeps a shared track unbroken in a row in which one of its lanes starts or ends.
    fn draw_junction(&self, frame: &mut Frame<'_>, y: u16, index: usize, lane: &Lane, passing: &[&Track<'_>]) {
        let x = self.track_x(lane);
        let goes_on = |track: &&Track<'_>| track.x == x && track.lane != lane && track.end > index;
        if passing.iter().any(goes_on) {
            let appearance = self.scene.appearance;
            let is_departure = lane.top == Some(index);
            let side = if is_departure == self.scene.trace.message(lane.message).is_outbound() { LEFT } else { RIGHT };
            let (role, stroke) = self.lane_style(lane);
            put(frame, (x, y), appearance.tee(stroke, side), 1, appearance.line_style(role));
        }
    }

    fn lane_of(&self, wire: Wire) -> Option<&Lane> {
        match wire {
            Wire::Departure(lane) | Wire::Landing(lane) => self.diagram.lanes.get(lane),
            Wire::Whole(_) => None,
        }
    }

    fn track_x(&self, lane: &Lane) -> u16 {
        let area = self.columns.in_flight;
        let first = (area.width / 7).max(1);
        let name = if self.has_full_agent_names() { AGENT_NAME_COLUMNS } else { 0 };
        let last = area.width.saturating_sub(first + name + LABEL_COLUMNS + 2) / 2;
        area.x + first + 2 * extent(lane.track).min(last)
    }

    /// The lanes in view, at most one for each position and stretch of rows.
    pub(super) fn tracks(&self, x_of: impl Fn(&Lane) -> u16) -> Vec<Track<'_>> {
        let in_view = self.in_view();
        let mut tracks: Vec<Track<'_>> = Vec::new();
        for lane in &self.diagram.lanes {
            let message = self.scene.trace.message(lane.message);
            if !self.scene.shows_departure(message) || lane.bottom.is_some_and(|bottom| bottom < in_view.start) {
                continue;
            }
            let has_turned = lane.bottom.is_some_and(|bottom| self.has_turned(message, bottom));
            let end = if has_turned { lane.bottom.unwrap_or(self.front) } else { self.front };
            let track = Track { lane, x: x_of(lane), end, has_turned };
            let is_covered = |other: &Track<'_>| {
                other.x == track.x && other.passes(in_view.start) && other.end >= in_view.end.min(end + 1)
            };
            if !tracks.last().is_some_and(is_covered) {
                tracks.push(track);
            }
        }
        tracks
    }

    /// When a message that comes down a lane starts across its last row.
    fn turns_at(&self, message: &Message) -> Time {
        let arrival = message.arrives_at().unwrap_or(message.sent_at);
        arrival.back(self.scene.trace.scenario().network.latency).max(message.sent_at)
    }

    fn has_turned(&self, message: &Message, bottom: usize) -> bool {
        let rows_between = self.diagram.rows.get(self.front..bottom).unwrap_or_default();
        let is_next = rows_between.iter().all(|row| row.kind != RowKind::Event);
        bottom < self.front || (is_next && self.turns_at(message) < self.scene.revealed_smoothly())
    }

    pub(super) fn lane_style(&self, lane: &Lane) -> (StyleRole, Stroke) {
        if lane.is_delayed {
            (StyleRole::Late, Stroke::Heavy)
        } else {
            (self.message_role(self.scene.trace.message(lane.message)), Stroke::Light)
        }
    }

    /// Draws one cell of a lane, in front of any line that crosses it.
    fn draw_track(&self, frame: &mut Frame<'_>, line: Rect, index: usize, track: &Track<'_>) {
        let appearance = self.scene.appearance;
        let (role, stroke) = self.lane_style(track.lane);
        let style = appearance.line_style(role);
        if track.lane.top == Some(index) {
            // A copy branches off from its original.
            put(frame, (track.x, line.y), appearance.branch(stroke), 1, style);
            return;
        }
        let is_head = index == track.end && !track.has_turned;
        let symbol = if is_head { appearance.arrowhead(DOWN) } else { appearance.stroke_of(stroke, UP | DOWN) };
        put(frame, (track.x, line.y), symbol, 1, style);
    }

    /// The words for a row without an arrow: how long a wait or a delay has lasted.
    fn remark(&self, index: usize, row: Option<&Row>, passing: &[&Track<'_>]) -> Option<Label> {
        let now = self.scene.revealed();
        let label = self.label();
        let is_held = |track: &Track<'_>| self.scene.held.contains(&track.lane.message);
        let slow = if self.scene.is_game { "was held" } else { "delayed" };
        let word = |track: &Track<'_>| if is_held(track) { "held" } else { slow };
        let mut delayed = passing.iter().filter(|track| track.lane.is_delayed);
        if index == self.front
            && let Some(track) = delayed.clone().find(|track| !track.has_turned)
        {
            let age = now.since(self.scene.trace.message(track.lane.message).sent_at);
            if age.is_zero() {
                return Some(label.with(StyleRole::Late, [word(track)]));
            }
            let age = time_left(age);
            let forms = if is_held(track) {
                vec![format!("held for {age}"), "held".to_owned()]
            } else if self.scene.is_game {
                vec!["released".to_owned()]
            } else {
                vec![format!("in flight for {age}"), format!("{age} in flight"), format!("{age} so far"), age]
            };
            return Some(label.with(StyleRole::Late, forms));
        }
        match row?.kind {
            // The rows of a wait hold a comparison, or the person's own wait.
            RowKind::Wait(wait) if self.emphasis == Emphasis::Arguments || self.person_waits_at(wait.from) => None,
            RowKind::Wait(wait) if wait.activity == Activity::Idle && wait.from < now => {
                let is_shown = if now < wait.until { index == self.front } else { wait.is_labelled };
                let passed = now.min(wait.until).since(wait.from);
                let exact = time_left(passed);
                // A wait that is still running must change at every tick, so it is not rounded.
                let short = if now < wait.until { exact.clone() } else { format!("{} later", approximately(passed)) };
                is_shown.then(|| label.with(StyleRole::Text, [format!("{exact} later"), short]))
            }
            _ => {
                let starts_above = |track: &&&Track<'_>| track.lane.top.is_some_and(|top| top + 1 == index);
                delayed.find(starts_above).map(|track| label.with(StyleRole::Late, [word(track)]))
            }
        }
    }
}
