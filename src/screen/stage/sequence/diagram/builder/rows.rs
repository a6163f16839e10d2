//! Builds the rows of a sequence diagram, event by event, and decides in which rows each message leaves and arrives.
//!
//! A quick message crosses in one row. A slow one leaves in one row, runs down a vertical *lane*, and lands in a later
//! row. A lane's horizontal position is reused once its message has landed.
//!
//! | Message | Rows | Field that tracks it until it arrives |
//! |---|---|---|
//! | A quick request | Shares the row of its attempt | `unarrived_in_last_row` |
//! | A quick response | Gets a row when it arrives | `awaiting_row` |
//! | A slow message | A departure and a landing | `open_lanes` |
//! | A lost message | One row, when it is sent | |
//!
//! For example, attempt 1 sends a quick request at 00:00, which is due at 00:02. If the arrival is the next event, one
//! row holds everything:
//!
//! ```text
//! 00:00  attempt 1 ├── request 1 ──▶│ charge    `Arrow::SingleRow`
//! ```
//!
//! But if the agent times out at 00:01, the arrival must appear below the timeout. The request then gets a lane too:
//!
//! ```text
//! 00:00  attempt 1 ├──┐             │           `push` turns the arrow into an `Arrow::Departure`
//! 00:01  timeout   │  │             │
//! 00:02            │  └────────────▶│ charge    `push_arrival` adds an `Arrow::Landing`
//! ```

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
    /// Whether the run is one of several side by side. Every request that arrives then takes a lane.
    is_side_by_side: bool,
    /// The longest time that a quick message takes: the network's latency, but at least 1 s (250 ms in a recording).
    /// Any longer pause between events is drawn as a wait.
    quick_travel_max: SimDuration,
    diagram: Diagram,
    /// The latest time in any row.
    latest_time: Time,
    /// What the agents are doing now. Each new row gets a copy, which describes the time just above that row.
    activities: AgentActivities,
    /// The message that is crossing in the last row. If a row is added before it arrives, it gets a lane.
    unarrived_in_last_row: Option<MessageId>,
    /// Quick messages to the agent, and quick copies of requests. They get their row when they arrive.
    awaiting_row: BTreeSet<MessageId>,
    /// The index of the lane of each message that is in one.
    open_lanes: BTreeMap<MessageId, usize>,
    /// The horizontal positions that a new lane can reuse, because their message has landed.
    free_positions: BTreeSet<usize>,
}

/// `None` if the message is lost.
fn travel_time(message: &Message) -> Option<SimDuration> {
    Some(message.arrives_at()?.since(message.sent_at))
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
            unarrived_in_last_row: None,
            awaiting_row: BTreeSet::new(),
            open_lanes: BTreeMap::new(),
            free_positions: BTreeSet::new(),
        }
    }

    pub(super) fn finish(mut self, end: Time) -> Diagram {
        // Quick messages that are still in flight at the end get the rows in which they will arrive.
        let awaiting_row = std::mem::take(&mut self.awaiting_row).into_iter();
        let mut arrivals: Vec<_> =
            awaiting_row.filter_map(|id| Some((self.trace.message(id).arrives_at()?, id))).collect();
        arrivals.sort_unstable();
        for (at, id) in arrivals {
            let row = Row { arrow: Some(Arrow::SingleRow(id)), ..Row::empty(at.max(self.latest_time), RowKind::Event) };
            self.push(&row, Gap::BeforeEvent);
        }
        Diagram { end, activities_at_end: self.activities, ..self.diagram }
    }

    // ── The Agent and Ledger columns ──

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

    /// Adds a ledger entry, such as a charge. If the message that is its `cause` has just arrived, the entry shares
    /// the row of that arrival. Otherwise it gets a new row.
    pub(super) fn push_ledger(&mut self, cell: Cell<LedgerEntry>, cause: Option<MessageId>) {
        let follows_closely = cell.at.since(self.latest_time) <= self.quick_travel_max;
        let has_just_arrived = cause.is_some() && cause == self.last_arrival() && follows_closely;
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

    /// Records whether the agent is waiting, as one bit of a set. If it is the only agent, also records what it does.
    pub(super) fn set_activity(&mut self, agent: AgentId, activity: AgentActivity) {
        self.activities.waiting &= !AgentActivities::bit(agent);
        if matches!(activity, AgentActivity::Waiting { .. }) {
            self.activities.waiting |= AgentActivities::bit(agent);
        }
        if self.trace.agents().len() == 1 {
            self.activities.of_sole_agent = activity;
        }
    }

    // ── Messages ──

    /// Sends a message from the last row.
    pub(super) fn send_to_service(&mut self, message: &Message) {
        match travel_time(message) {
            Some(travel) if travel > self.quick_travel_max || self.is_side_by_side => {
                self.depart_from_last_row(message);
            }
            Some(_) => {
                self.unarrived_in_last_row = Some(message.id);
                self.set_last_arrow(Arrow::SingleRow(message.id));
            }
            // A lost message never gets a lane, because it has no arrival to wait for.
            None => {
                self.unarrived_in_last_row = None;
                self.set_last_arrow(Arrow::SingleRow(message.id));
            }
        }
    }

    pub(super) fn send_to_agent(&mut self, message: &Message) {
        match travel_time(message) {
            // The error of a refused connection takes a whole round trip. That is its normal speed, so it gets no lane.
            Some(travel) if travel <= self.quick_travel_max || is_connection_refusal(message) => {
                self.awaiting_row.insert(message.id);
            }
            Some(_) => self.depart_from_new_row(message),
            None => self.push_lost(message),
        }
    }

    /// Routes a copy that the network makes of a request.
    ///
    /// - If possible, a slow copy branches off its original's arrow into a lane. So does any copy in runs side by side.
    /// - Otherwise, a quick copy gets a row when it arrives.
    /// - Otherwise, the copy departs from a new row.
    pub(super) fn send_copy(&mut self, copy: &Message, original: MessageId) {
        let Some(travel) = travel_time(copy) else { return self.push_lost(copy) };
        // A copy usually leaves together with its original. So the limit allows one quick trip for the original to
        // arrive, and as long again for the copy to follow.
        let is_quick = travel <= self.quick_travel_max + self.quick_travel_max;
        let prefers_lane = !is_quick || self.is_side_by_side;

        if prefers_lane && self.can_branch_off(copy, original) {
            self.open_lane(copy, self.last_index());
        } else if is_quick {
            self.awaiting_row.insert(copy.id);
        } else {
            self.depart_from_new_row(copy);
        }
    }

    /// Whether the original is just leaving in the last row, so that the copy's lane can branch off its arrow:
    ///
    /// ```text
    /// ├──┬─ request 1 ─▶│
    /// │  ┃ copy         │
    /// ```
    fn can_branch_off(&self, copy: &Message, original: MessageId) -> bool {
        if !self.is_side_by_side {
            return self.unarrived_in_last_row == Some(original);
        }
        // Runs side by side never set `unarrived_in_last_row`, because their requests take lanes. Read the row itself.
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
        if self.unarrived_in_last_row == Some(message.id) {
            self.unarrived_in_last_row = None;
            self.extend_last_row(at);
            return;
        }

        self.awaiting_row.remove(&message.id);
        let lane = self.open_lanes.get(&message.id).copied();
        let arrow = lane.map_or(Arrow::SingleRow(message.id), Arrow::Landing);
        let row = Row { agent_cell: received, arrow: Some(arrow), ..Row::empty(at, RowKind::Event) };
        self.push(&row, Gap::BeforeEvent);
        if let Some(lane) = lane {
            self.open_lanes.remove(&message.id);
            self.diagram.lanes[lane].landing_row = self.last_index();
            self.free_positions.insert(self.diagram.lanes[lane].position);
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
        let position = self.free_positions.pop_first().unwrap_or(self.open_lanes.len());
        let is_delayed = travel_time(message).is_some_and(|travel| travel > self.quick_travel_max);
        self.open_lanes.insert(message.id, self.diagram.lanes.len());
        self.diagram.lanes.push(Lane { message: message.id, position, departure_row, landing_row: None, is_delayed });
        self.diagram.lanes.len() - 1
    }

    /// The message that reaches its receiver in the last row.
    fn last_arrival(&self) -> Option<MessageId> {
        match self.diagram.rows.last()?.arrow? {
            // A quick request gets its arrow when it is sent, so check that it has also arrived.
            Arrow::SingleRow(id) if self.unarrived_in_last_row.is_none() => Some(id),
            Arrow::Landing(lane) => Some(self.diagram.lanes[lane].message),
            Arrow::SingleRow(_) | Arrow::Departure(_) => None,
        }
    }

    // ── Rows ──

    pub(super) const fn row_count(&self) -> usize {
        self.diagram.rows.len()
    }

    fn last_index(&self) -> Option<usize> {
        self.diagram.rows.len().checked_sub(1)
    }

    fn push(&mut self, row: &Row, gap: Gap) {
        // Something happens before the last row's message arrives, so that message needs a lane after all.
        if let Some(id) = self.unarrived_in_last_row.take() {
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
