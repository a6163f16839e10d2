//! Inserts waits and blank rows between the rows of the events.
//!
//! ```text
//! before               after
//! 00:00 attempt 1      00:00 attempt 1
//! 00:30 timed out      00:10               a row of a wait
//! 00:31 attempt 2      00:20 waits 30 s    a row of a wait
//!                      00:30 timed out
//!                                          a *filler*: a blank row
//!                      00:31 attempt 2
//! ```
//!
//! Fillers also make room for an entry's second line, and for [`cards`], the boxes that show keys in large type.

mod cards;

use cards::{Cards, has_card};
use retryscope_core::model::{SimDuration, Time};

use super::spacing::{Spacing, wait_threshold};
use super::{AgentActivities, Diagram, Gap, LayoutInput, Row, RowKind};

impl Diagram {
    /// Spreads a diagram that has only the rows of its events.
    pub(super) fn spread(&self, input: LayoutInput<'_>, spacing: Spacing) -> Self {
        let start = match self.rows.first() {
            // The diagram of a long run may leave out the beginning, and start at 10:00, for example.
            Some(first) if self.starts_midway => first.at,
            _ => Time::ZERO,
        };
        let mut spreader = Spreader {
            spacing,
            wait_threshold: wait_threshold(input.trace),
            rows: vec![Row::empty(start, RowKind::Filler); spacing.margin],
            latest: start,
            cards: Cards::default(),
        };

        for row in &self.rows {
            spreader.add_event_row(row);
            if has_card(self, row, input) {
                spreader.cards.place_on_last_row(&mut spreader.rows);
            }
        }
        let rows = spreader.finish(self.end, self.activities_at_end);

        // No inserted row is an event, so the nth old row is now the nth event row.
        let new_indices: Vec<usize> = (0..rows.len()).filter(|index| rows[*index].is_event()).collect();
        let mut diagram =
            Self { rows, lanes: self.lanes.clone(), spacing, unread_messages: self.unread_messages.clone(), ..*self };
        diagram.renumber_lane_rows(&new_indices);
        diagram
    }

    /// Updates the ends of the lanes, the vertical lines of slow messages. `new_indices` has each old row's new index.
    pub(super) fn renumber_lane_rows(&mut self, new_indices: &[usize]) {
        for lane in &mut self.lanes {
            lane.departure_row = lane.departure_row.map(|row| new_indices[row]);
            lane.landing_row = lane.landing_row.map(|row| new_indices[row]);
        }
    }
}

struct Spreader {
    spacing: Spacing,
    /// Any longer time between two events is drawn as a wait.
    wait_threshold: SimDuration,
    rows: Vec<Row>,
    /// The latest time in any row.
    latest: Time,
    cards: Cards,
}

impl Spreader {
    /// Adds an event's row, after the wait or the blank rows that lead up to it.
    ///
    /// Those rows copy what the agents were doing before the event. Otherwise the bar that the stage draws beside a
    /// waiting agent would have holes.
    fn add_event_row(&mut self, row: &Row) {
        // Before the first event, the only rows are those of the top margin.
        let is_first = self.rows.len() == self.spacing.margin;
        let follows_wait = self.add_wait_if_long(row.at, row.activities_before);
        // A wait already separates two events, and the first event has nothing above it.
        if !follows_wait && !is_first {
            let blank_rows = match row.gap {
                Gap::None => 0,
                Gap::BeforeEvent => self.spacing.before_event,
                Gap::BeforeExchange => self.spacing.before_exchange,
            };
            for _ in 0..blank_rows {
                self.add_filler(row.activities_before);
            }
        }
        // An arrow must not cross a card.
        if row.arrow.is_some() {
            self.fill_to_below_card(row.activities_before);
        }

        self.push_row(row);
        // A row can span some time: its request leaves at `at`, and arrives at `until`.
        self.latest = row.until;
    }

    fn finish(mut self, end: Time, activities: AgentActivities) -> Vec<Row> {
        self.add_wait_if_long(end, activities);
        self.fill_to_below_card(activities);
        let needs_second_line =
            self.rows.last().is_some_and(|last| last.has_second_ledger_line || has_second_agent_line(last));
        if needs_second_line {
            self.add_filler(activities);
        }
        self.rows
    }

    /// Adds the rows of a wait, and returns whether there is one.
    fn add_wait_if_long(&mut self, until: Time, activities: AgentActivities) -> bool {
        if until.since(self.latest) <= self.wait_threshold {
            return false;
        }
        for row in self.spacing.scale.rows_for_wait(self.latest, until) {
            self.push_row(&Row { activities_before: activities, ..row });
        }
        self.latest = until;
        true
    }

    fn add_filler(&mut self, activities: AgentActivities) {
        self.rows.push(Row { activities_before: activities, ..Row::empty(self.latest, RowKind::Filler) });
    }

    fn push_row(&mut self, row: &Row) {
        if self.rows.last().is_some_and(|above| collides_with_second_line(row, above)) {
            self.add_filler(row.activities_before);
        }
        self.rows.push(*row);
    }

    /// Adds the blank rows that the latest card still covers.
    fn fill_to_below_card(&mut self, activities: AgentActivities) {
        while self.cards.reach_down_to(self.rows.len()) {
            self.add_filler(activities);
        }
    }
}

/// An entry's second line, such as `with key 25D8` below a charge, needs the same column of the next row.
fn collides_with_second_line(row: &Row, above: &Row) -> bool {
    // The middle row of a wait has no entry, but its Agent column can read `waits 30 s`.
    let has_agent_text = row.agent_cell.is_some() || row.can_show_wait_duration();
    let collides_in_agent = has_second_agent_line(above) && has_agent_text;
    let collides_in_ledger = above.has_second_ledger_line && row.ledger.is_some();
    collides_in_agent || collides_in_ledger
}

/// An attempt that resends saved arguments shows them on a second line.
fn has_second_agent_line(row: &Row) -> bool {
    row.resent_arguments().is_some()
}
