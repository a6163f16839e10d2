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
//! Some entries have a *second line*, such as `with key 25D8` below a charge. The second line is drawn in the next row
//! of the same column. If that place is taken, a filler is inserted to hold the line.
//!
//! Every row records the agents' *activities*: what they are doing, such as waiting for a response. The stage draws a
//! bar down the rows in which an agent waits. Inserted rows need the activities too, or the bar would have holes.

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::Payload;

use super::spacing::{Spacing, wait_threshold};
use super::{AgentActivities, CARD_MARGIN, Diagram, Gap, Highlight, LayoutInput, Row, RowKind, SIGN_ROWS};

struct Spreader {
    spacing: Spacing,
    /// Any longer time between two events is drawn as a wait.
    wait_threshold: SimDuration,
    rows: Vec<Row>,
    /// The latest time in any row.
    latest: Time,
    /// The index of the first row of the latest *exchange*: an attempt, a lookup or a call of the model, with the
    /// events that follow from it.
    exchange_start: usize,
    /// A *card* is a box with an idempotency key in large type. It lies on the arrow of its request, and covers
    /// `CARD_MARGIN` rows above and below that arrow. This is the index of the first row below the latest card, if any.
    below_card: Option<usize>,
}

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
            exchange_start: 0,
            below_card: None,
        };

        // A card would hide the vertical line (the lane) of a slow message.
        let has_cards = input.options.highlight == Highlight::LargeKeys && self.lanes.is_empty();
        for row in &self.rows {
            spreader.add_event_row(row);
            let payload = self.message_in(row).map(|id| input.trace.message(id).payload);
            if has_cards && matches!(payload, Some(Payload::Request { key: Some(_), .. })) {
                spreader.make_room_for_card();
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

    /// `new_indices` has the new index of each old row.
    pub(super) fn renumber_lane_rows(&mut self, new_indices: &[usize]) {
        for lane in &mut self.lanes {
            lane.departure_row = lane.departure_row.map(|row| new_indices[row]);
            lane.landing_row = lane.landing_row.map(|row| new_indices[row]);
        }
    }
}

impl Spreader {
    /// Adds an event's row, after the wait or the blank rows that lead up to it. Those rows lie in the time
    /// before the event, so they copy its `activities_before`.
    fn add_event_row(&mut self, row: &Row) {
        // Before the first event, the only rows are those of the top margin.
        let is_first = self.rows.len() == self.spacing.margin;
        let follows_wait = self.add_wait_if_long(row.at, row.activities_before);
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
        if row.gap == Gap::BeforeExchange {
            self.exchange_start = self.rows.len() - 1;
        }
        // A row can span some time: its request leaves at `at`, and arrives at `until`.
        self.latest = row.until;
    }

    fn finish(mut self, end: Time, activities: AgentActivities) -> Vec<Row> {
        self.add_wait_if_long(end, activities);
        self.fill_to_below_card(activities);
        let needs_second_line =
            self.rows.last().is_some_and(|last| last.has_second_ledger_line || last.resent_arguments().is_some());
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
        for row in self.spacing.rows_for_wait(self.latest, until) {
            self.push_row(&Row { activities_before: activities, ..row });
        }
        self.latest = until;
        true
    }

    fn add_filler(&mut self, activities: AgentActivities) {
        self.rows.push(Row { activities_before: activities, ..Row::empty(self.latest, RowKind::Filler) });
    }

    /// Adds a row. If the row would collide with the second line of the entry above, a filler goes in between.
    fn push_row(&mut self, row: &Row) {
        let has_agent_text = row.agent_cell.is_some() || row.can_show_wait_duration();
        let is_taken = self.rows.last().is_some_and(|last| {
            let collides_in_ledger = last.has_second_ledger_line && row.ledger.is_some();
            // An attempt that resends saved arguments shows them on a second line.
            let collides_in_agent = last.resent_arguments().is_some() && has_agent_text;
            collides_in_ledger || collides_in_agent
        });
        if is_taken {
            self.add_filler(row.activities_before);
        }
        self.rows.push(*row);
    }

    /// Makes room for the card of the request in the last row, by moving the request's exchange down.
    ///
    /// No earlier arrow may cross the card. A large `=` or `≠` must also fit between this card and the previous card:
    ///
    /// ```text
    ///    ┌──────┐
    /// ───│ 25D8 │──▶   the previous request
    ///    └──────┘
    /// ◀─────────────   its response, which is the previous arrow
    ///       ≠          `SIGN_ROWS` rows
    ///    ┌──────┐      `earliest_card_top`
    /// ───│ 77E0 │──▶   `earliest_request_row`
    ///    └──────┘
    /// ```
    fn make_room_for_card(&mut self) {
        let request_row = self.rows.len() - 1;
        let below_previous_arrow =
            self.rows[..request_row].iter().rposition(|row| row.arrow.is_some()).map_or(0, |index| index + 1);
        let earliest_card_top = match self.below_card {
            Some(below_card) => below_card.max(below_previous_arrow) + SIGN_ROWS,
            None => below_previous_arrow,
        };
        let earliest_request_row = earliest_card_top + CARD_MARGIN;
        let missing_rows = earliest_request_row.saturating_sub(request_row);

        // The blank rows go above the whole exchange, and take the time of the row before them.
        let start = self.exchange_start;
        let at = if start == 0 { self.rows[0].at } else { self.rows[start - 1].until };
        let filler = Row { activities_before: self.rows[start].activities_before, ..Row::empty(at, RowKind::Filler) };
        self.rows.splice(start..start, vec![filler; missing_rows]);
        self.below_card = Some(self.rows.len() + CARD_MARGIN);
    }

    /// Adds the blank rows that the latest card still covers.
    fn fill_to_below_card(&mut self, activities: AgentActivities) {
        while self.below_card.is_some_and(|below_card| self.rows.len() < below_card) {
            self.add_filler(activities);
        }
    }
}
