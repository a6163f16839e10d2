//! Inserts the waits, the blank rows and the second lines between the rows of the events.
//!
//! An *exchange* is an attempt, a lookup or a call of the model, with the events that follow from it. A *card* is an
//! idempotency key in large type, which needs free rows above and below its arrow.

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::Payload;

use super::spacing::{Spacing, longest_pause};
use super::{Agents, CARD_MARGIN, Diagram, Gap, Highlight, Request, Row, RowKind, SIGN_ROWS};

struct Spreader {
    spacing: Spacing,
    longest_pause: SimDuration,
    rows: Vec<Row>,
    /// The latest time in any row.
    latest: Time,
    /// The index of the first row of the latest exchange.
    exchange_start: usize,
    /// The index of the first row below the latest card of a large key.
    below_card: Option<usize>,
}

impl Diagram {
    /// Spreads a diagram that has only the rows of its events.
    pub(super) fn spread(&self, request: Request<'_>, spacing: Spacing) -> Self {
        let start = match self.rows.first() {
            Some(first) if self.earlier.is_some() => first.at,
            _ => Time::ZERO,
        };
        let mut spreader = Spreader {
            spacing,
            longest_pause: longest_pause(request.trace),
            rows: vec![Row::empty(start, RowKind::Filler); spacing.margin],
            latest: start,
            exchange_start: 0,
            below_card: None,
        };

        // A card would hide the vertical line (the lane) of a slow message.
        let has_cards = request.script.highlight == Highlight::LargeKeys && self.lanes.is_empty();
        for row in &self.rows {
            spreader.add(row);
            let payload = self.message_in(row).map(|id| request.trace.message(id).payload);
            if has_cards && matches!(payload, Some(Payload::Request { key: Some(_), .. })) {
                spreader.make_room_for_card();
            }
        }
        let rows = spreader.finish(self.end);

        let places: Vec<usize> = (0..rows.len()).filter(|index| rows[*index].is_event()).collect();
        let mut diagram = Self { rows, lanes: self.lanes.clone(), spacing, ignored: self.ignored.clone(), ..*self };
        diagram.move_lanes(&places);
        diagram
    }

    /// Moves the ends of the lanes along with their rows. `places` has the new index of each old row.
    pub(super) fn move_lanes(&mut self, places: &[usize]) {
        for lane in &mut self.lanes {
            lane.top = lane.top.map(|row| places[row]);
            lane.bottom = lane.bottom.map(|row| places[row]);
        }
    }
}

impl Spreader {
    fn add(&mut self, row: &Row) {
        let is_first = self.rows.len() == self.spacing.margin;
        let follows_wait = self.add_wait(row.at, row.agents);
        if !follows_wait && !is_first {
            let blank_rows = match row.gap {
                Gap::None => 0,
                Gap::BeforeEvent => self.spacing.before_event,
                Gap::BeforeExchange => self.spacing.before_exchange,
            };
            for _ in 0..blank_rows {
                self.add_filler(row.agents);
            }
        }
        if row.wire.is_some() {
            self.finish_card(row.agents);
        }

        self.append(row);
        if row.gap == Gap::BeforeExchange {
            self.exchange_start = self.rows.len() - 1;
        }
        self.latest = row.until;
    }

    fn finish(mut self, (end, agents): (Time, Agents)) -> Vec<Row> {
        self.add_wait(end, agents);
        self.finish_card(agents);
        if self.rows.last().is_some_and(|last| last.has_long_entry || last.resent_arguments().is_some()) {
            self.add_filler(agents);
        }
        self.rows
    }

    /// Adds the rows of a wait, and returns whether there is one.
    fn add_wait(&mut self, until: Time, agents: Agents) -> bool {
        if until.since(self.latest) <= self.longest_pause {
            return false;
        }
        for row in self.spacing.wait(self.latest, until) {
            self.append(&Row { agents, ..row });
        }
        self.latest = until;
        true
    }

    fn add_filler(&mut self, agents: Agents) {
        self.rows.push(Row { agents, ..Row::empty(self.latest, RowKind::Filler) });
    }

    /// Adds a row. It goes one further down if the second line of an entry above needs its place.
    fn append(&mut self, row: &Row) {
        let has_agent_text = row.agent.is_some() || row.has_wait_label();
        let is_taken = self.rows.last().is_some_and(|last| {
            (last.has_long_entry && row.ledger.is_some()) || (last.resent_arguments().is_some() && has_agent_text)
        });
        if is_taken {
            self.add_filler(row.agents);
        }
        self.rows.push(*row);
    }

    /// Moves the latest exchange down until no earlier arrow crosses its card, and a large `=` or `≠` fits between that
    /// card and the one before.
    fn make_room_for_card(&mut self) {
        let request = self.rows.len() - 1;
        let below_arrow = self.rows[..request].iter().rposition(|row| row.wire.is_some()).map_or(0, |index| index + 1);
        let free_from = self.below_card.map_or(below_arrow, |below_card| below_card.max(below_arrow) + SIGN_ROWS);
        let missing = (free_from + CARD_MARGIN).saturating_sub(request);

        let start = self.exchange_start;
        let above = self.rows[start.saturating_sub(1)];
        let at = if start == 0 { above.at } else { above.until };
        let filler = Row { agents: self.rows[start].agents, ..Row::empty(at, RowKind::Filler) };
        self.rows.splice(start..start, vec![filler; missing]);
        self.below_card = Some(self.rows.len() + CARD_MARGIN);
    }

    /// Adds the blank rows that the latest card still covers.
    fn finish_card(&mut self, agents: Agents) {
        while self.below_card.is_some_and(|below_card| self.rows.len() < below_card) {
            self.add_filler(agents);
        }
    }
}
