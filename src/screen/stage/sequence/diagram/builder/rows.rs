//! Appends the rows of a diagram, event by event. A row has a slot for each of the stage's three columns:
//!
//! ```text
//!        agent_cell   arrow            ledger
//! 00:00  attempt 1  ├── request 1 ──▶│ charge    `Arrow::SingleRow`
//! ```
//!
//! Here `start_exchange` adds the row, `send_to_service` gives it the arrow, and `push_ledger` fills in the charge.
//!
//! Only a *quick* message crosses in one row. A slow one runs down a [lane](crate::stage::sequence#terms), and lands in
//! a later row. So does a quick request if something else happens before it arrives:
//!
//! ```text
//! 00:00  attempt 1  ├──┐             │           `Arrow::Departure`
//! 00:01  timed out  │  │             │
//! 00:02             │  └────────────▶│ charge    `Arrow::Landing`
//! ```
//!
//! Runs that are drawn *side by side* are too narrow for an attempt, its arrow and its charge in one row. So in those
//! runs, even a quick request takes a lane, and lands in a row of its own.
//!
//! Each row also has a [`Gap`], which says how much blank space may later be inserted above it.

use std::collections::{BTreeMap, BTreeSet};

use retryscope_core::model::{AgentId, SimDuration, Time};
use retryscope_core::trace::{Message, MessageId, Trace};

use crate::stage::sequence::diagram::spacing::wait_threshold;
use crate::stage::sequence::diagram::{
    AgentActivities, AgentActivity, AgentEntry, Arrow, Cell, Diagram, Gap, Lane, LayoutInput, LedgerEntry, Row, RowKind,
};
use crate::stage::sequence::messages::is_connection_refusal;

pub(super) struct RowsBuilder<'a> {
    trace: &'a Trace,
    is_side_by_side: bool,
    /// The longest time that a quick message takes. It is the run's
    /// [wait threshold](crate::stage::sequence::diagram::wait_threshold).
    quick_travel_max: SimDuration,
    diagram: Diagram,
    /// The latest time in any row.
    latest_time: Time,
    /// What the agents are doing now. Each new row gets a copy, which describes the time just above that row.
    activities: AgentActivities,
    in_flight: InFlight,
}

/// The messages that have left, and will arrive. Each is in one of the first three fields.
#[derive(Default)]
struct InFlight {
    /// The message that is crossing in the last row. If a row is added before it arrives, it gets a lane.
    unarrived_in_last_row: Option<MessageId>,
    /// The messages that have no row yet, and get one when they arrive. A quick response is an example.
    awaiting_row: BTreeSet<MessageId>,
    /// The index of the lane of each message that is in one.
    open_lanes: BTreeMap<MessageId, usize>,
    /// Lanes stand next to each other, at positions that count from 0 on the left. A new lane can reuse these
    /// positions, because their messages have landed.
    free_positions: BTreeSet<usize>,
}

impl<'a> RowsBuilder<'a> {
    pub(super) fn new(LayoutInput { trace, is_side_by_side, .. }: LayoutInput<'a>, start: Time) -> Self {
        Self {
            trace,
            is_side_by_side,
            quick_travel_max: wait_threshold(trace),
            diagram: Diagram::default(),
            latest_time: start,
            activities: AgentActivities::default(),
            in_flight: InFlight::default(),
        }
    }

    pub(super) fn finish(mut self, end: Time) -> Diagram {
        self.push_future_arrivals();
        Diagram { end, activities_at_end: self.activities, ..self.diagram }
    }

    /// Adds the first row of an *exchange*: an attempt, a lookup or a call of the model. It gets more space above it.
    pub(super) fn start_exchange(&mut self, cell: Cell<AgentEntry>) {
        self.push_agent_cell_after_gap(Gap::BeforeExchange, cell);
    }

    /// Adds a row for each cell, with no space between them. If `cells` is empty, no exchange starts.
    pub(super) fn start_exchange_with_rows(&mut self, mut cells: impl Iterator<Item = Cell<AgentEntry>>) {
        if let Some(first) = cells.next() {
            self.start_exchange(first);
        }
        for cell in cells {
            self.continue_exchange(cell);
        }
    }

    /// Adds a row directly below the last one.
    pub(super) fn continue_exchange(&mut self, cell: Cell<AgentEntry>) {
        self.push_agent_cell_after_gap(Gap::None, cell);
    }

    pub(super) fn push_agent_cell(&mut self, cell: Cell<AgentEntry>) {
        self.push_agent_cell_after_gap(Gap::BeforeEvent, cell);
    }

    fn push_agent_cell_after_gap(&mut self, gap: Gap, cell: Cell<AgentEntry>) {
        self.push(&Row { agent_cell: Some(cell), ..Row::empty(cell.at, RowKind::Event) }, gap);
    }

    /// Adds a row in which a person reads the ledger.
    pub(super) fn push_person_looking(&mut self, cell: Cell<AgentEntry>, finding: LedgerEntry) {
        let ledger = Some(Cell { at: cell.at, agent: cell.agent, entry: finding });
        self.push(&Row { agent_cell: Some(cell), ledger, ..Row::empty(cell.at, RowKind::Event) }, Gap::BeforeEvent);
    }

    /// Adds a ledger entry, such as a charge. `cause` is the message that led to it. If that message has just arrived,
    /// the entry goes beside its arrow. Otherwise the entry gets a new row, directly below the last one.
    pub(super) fn push_ledger(&mut self, cell: Cell<LedgerEntry>, cause: Option<MessageId>) {
        // If the service worked for a long time, the entry needs its own row, so that a wait can be drawn above it.
        let follows_closely = cell.at.since(self.latest_time) <= self.quick_travel_max;
        let has_just_arrived = cause.is_some() && cause == self.message_ending_in_last_row() && follows_closely;
        match self.diagram.rows.last_mut() {
            Some(row) if has_just_arrived && row.ledger.is_none() => {
                row.ledger = Some(cell);
                self.extend_last_row(cell.at);
            }
            _ => self.push(&Row { ledger: Some(cell), ..Row::empty(cell.at, RowKind::Event) }, Gap::None),
        }
    }

    /// Gives the ledger's latest entry a second line. Runs side by side have no room for one.
    pub(super) fn add_second_ledger_line(&mut self) {
        if let Some(row) = self.diagram.rows.last_mut() {
            row.has_second_ledger_line = !self.is_side_by_side;
        }
    }

    pub(super) fn last_agent_cell(&self) -> Option<Cell<AgentEntry>> {
        self.diagram.rows.last()?.agent_cell
    }

    pub(super) fn replace_last_agent_cell(&mut self, cell: Cell<AgentEntry>) {
        if let Some(row) = self.diagram.rows.last_mut() {
            row.agent_cell = Some(cell);
        }
    }

    pub(super) fn set_activity(&mut self, agent: AgentId, activity: AgentActivity) {
        self.activities.set(agent, activity, self.trace.agents().len());
    }

    pub(super) const fn row_count(&self) -> usize {
        self.diagram.rows.len()
    }

    fn push(&mut self, row: &Row, gap: Gap) {
        // If the last row's message has yet to arrive, it needs a lane after all, to run down past the new row.
        if let Some(id) = self.in_flight.unarrived_in_last_row.take() {
            self.depart_from_last_row(self.trace.message(id));
        }
        self.diagram.rows.push(Row { gap, activities_before: self.activities, ..*row });
        self.latest_time = row.at;
    }

    fn extend_last_row(&mut self, until: Time) {
        self.latest_time = until;
        if let Some(row) = self.diagram.rows.last_mut() {
            row.until = until;
        }
    }
}

// The rows in which messages leave and arrive.
impl RowsBuilder<'_> {
    /// Sends a message from the last row, which the caller has just added for it.
    pub(super) fn send_to_service(&mut self, message: &Message) {
        match travel_time(message) {
            Some(travel) if travel > self.quick_travel_max || self.is_side_by_side => {
                self.depart_from_last_row(message);
            }
            Some(_) => {
                self.in_flight.unarrived_in_last_row = Some(message.id);
                self.set_last_arrow(Arrow::SingleRow(message.id));
            }
            // A lost message never gets a lane, because it has no arrival to wait for.
            None => self.set_last_arrow(Arrow::SingleRow(message.id)),
        }
    }

    /// Unlike a request, a response never joins the last row. A quick response gets a row when it arrives, beside the
    /// agent's reaction. A slow or lost response gets a row now.
    pub(super) fn send_to_agent(&mut self, message: &Message) {
        match travel_time(message) {
            // The error of a refused connection takes a whole round trip. That is its normal speed, so it gets no lane.
            Some(travel) if travel <= self.quick_travel_max || is_connection_refusal(message) => {
                self.in_flight.awaiting_row.insert(message.id);
            }
            Some(_) => self.depart_from_new_row(message),
            None => self.push_lost(message),
        }
    }

    /// Sends a copy that the network makes of a request. Like a request, it prefers a lane if it is slow or the runs
    /// are side by side.
    ///
    /// If the original is just leaving in the last row, the copy's lane *branches* off the original's arrow:
    ///
    /// ```text
    /// ├──┬─ request 1 ─▶│
    /// │  ┃ copy         │
    /// ```
    pub(super) fn send_copy(&mut self, copy: &Message, original: MessageId) {
        let Some(travel) = travel_time(copy) else { return self.push_lost(copy) };
        // A copy normally arrives after its original, so it may take twice as long and still count as quick.
        let is_slow = travel > self.quick_travel_max + self.quick_travel_max;
        let prefers_lane = is_slow || self.is_side_by_side;
        let branches = prefers_lane && self.is_original_just_leaving(copy, original);

        if branches {
            self.open_lane(copy, self.last_index());
        } else if is_slow {
            self.depart_from_new_row(copy);
        } else {
            // A quick copy that does not branch is drawn only when it arrives.
            self.in_flight.awaiting_row.insert(copy.id);
        }
    }

    fn is_original_just_leaving(&self, copy: &Message, original: MessageId) -> bool {
        if !self.is_side_by_side {
            return self.in_flight.unarrived_in_last_row == Some(original);
        }
        // Side by side, the original is already in a lane. Check whether it entered that lane just now.
        let Some(last_row) = self.diagram.rows.last() else { return false };
        last_row.at == copy.sent_at && self.diagram.message_in(last_row) == Some(original)
    }

    /// The diagram of a long run can start midway. This opens a lane for a message that was sent before the first row,
    /// unless the message is lost.
    pub(super) fn open_lane_from_above(&mut self, message: &Message) {
        if message.arrives_at().is_some() {
            self.open_lane(message, None);
        }
    }

    /// Adds the arrival of a message. `received` is the Agent column's entry, if an agent reads the message.
    pub(super) fn push_arrival(&mut self, message: &Message, at: Time, received: Option<Cell<AgentEntry>>) {
        // If no row was added since a quick request left, it arrives in the same row.
        if self.in_flight.unarrived_in_last_row == Some(message.id) {
            self.in_flight.unarrived_in_last_row = None;
            self.extend_last_row(at);
            return;
        }

        // Any other message arrives in a new row, which ends its lane if it has one.
        self.in_flight.awaiting_row.remove(&message.id);
        let lane = self.in_flight.open_lanes.get(&message.id).copied();
        let arrow = lane.map_or(Arrow::SingleRow(message.id), Arrow::Landing);
        let row = Row { agent_cell: received, arrow: Some(arrow), ..Row::empty(at, RowKind::Event) };
        self.push(&row, Gap::BeforeEvent);
        if let Some(lane) = lane {
            self.in_flight.open_lanes.remove(&message.id);
            self.diagram.lanes[lane].landing_row = self.last_index();
            self.in_flight.free_positions.insert(self.diagram.lanes[lane].position);
        }
    }

    /// Adds an arrival row for each quick message that is still waiting for its row when the diagram ends.
    fn push_future_arrivals(&mut self) {
        let awaiting_row = std::mem::take(&mut self.in_flight.awaiting_row).into_iter();
        let mut arrivals: Vec<_> =
            awaiting_row.filter_map(|id| Some((self.trace.message(id).arrives_at()?, id))).collect();
        arrivals.sort_unstable();
        for (at, id) in arrivals {
            let row = Row { arrow: Some(Arrow::SingleRow(id)), ..Row::empty(at.max(self.latest_time), RowKind::Event) };
            self.push(&row, Gap::BeforeEvent);
        }
    }

    fn depart_from_new_row(&mut self, message: &Message) {
        self.push(&Row::empty(message.sent_at, RowKind::Event), Gap::BeforeEvent);
        self.depart_from_last_row(message);
    }

    fn depart_from_last_row(&mut self, message: &Message) {
        let lane = self.open_lane(message, self.last_index());
        self.set_last_arrow(Arrow::Departure(lane));
    }

    fn push_lost(&mut self, message: &Message) {
        let row = Row { arrow: Some(Arrow::SingleRow(message.id)), ..Row::empty(message.sent_at, RowKind::Event) };
        self.push(&row, Gap::BeforeEvent);
    }

    fn set_last_arrow(&mut self, arrow: Arrow) {
        if let Some(row) = self.diagram.rows.last_mut() {
            row.arrow = Some(arrow);
        }
    }

    /// Returns the index of the new lane. `departure_row` is its first row, or `None` if the message left before the
    /// diagram starts.
    fn open_lane(&mut self, message: &Message, departure_row: Option<usize>) -> usize {
        // If no position is free, the open lanes use positions 0 to n - 1, so the next one is n.
        let position = self.in_flight.free_positions.pop_first().unwrap_or(self.in_flight.open_lanes.len());
        let is_delayed = travel_time(message).is_some_and(|travel| travel > self.quick_travel_max);
        self.in_flight.open_lanes.insert(message.id, self.diagram.lanes.len());
        self.diagram.lanes.push(Lane { message: message.id, position, departure_row, landing_row: None, is_delayed });
        self.diagram.lanes.len() - 1
    }

    /// The message whose path ends in the last row, because it has arrived or is lost.
    fn message_ending_in_last_row(&self) -> Option<MessageId> {
        match self.diagram.rows.last()?.arrow? {
            // A quick request gets its arrow when it is sent, so check that it has also arrived.
            Arrow::SingleRow(id) if self.in_flight.unarrived_in_last_row.is_none() => Some(id),
            Arrow::Landing(lane) => Some(self.diagram.lanes[lane].message),
            Arrow::SingleRow(_) | Arrow::Departure(_) => None,
        }
    }

    fn last_index(&self) -> Option<usize> {
        self.diagram.rows.len().checked_sub(1)
    }
}

/// `None` if the message is lost.
fn travel_time(message: &Message) -> Option<SimDuration> {
    Some(message.arrives_at()?.since(message.sent_at))
}
