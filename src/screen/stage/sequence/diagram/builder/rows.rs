//! Appends the rows of a diagram, event by event. A row has a slot for each of the stage's three columns:
//!
//! ```text
//!        agent_cell   arrow            ledger
//! 00:00  attempt 1  ├── request 1 ──▶│ charge
//! 00:30  timed out  │                │
//! ```
//!
//! Here `start_exchange` adds the first row, `send_to_service` gives it the arrow, and `push_ledger` fills in the
//! charge. Each row also has a [`Gap`], which says how much blank space may later be inserted above it.

mod routing;

use retryscope_core::model::{AgentId, SimDuration, Time};
use retryscope_core::trace::{MessageId, Trace};
use routing::InFlight;

use crate::stage::sequence::diagram::spacing::wait_threshold;
use crate::stage::sequence::diagram::{
    AgentActivities, AgentActivity, AgentEntry, Cell, Diagram, Gap, LayoutInput, LedgerEntry, Row, RowKind,
};

pub(super) struct RowsBuilder<'a> {
    trace: &'a Trace,
    /// Whether the run is one of several side by side.
    is_side_by_side: bool,
    /// The longest time that a quick message takes: the network's latency, but at least 1 s (250 ms in a recording).
    /// Any longer pause between events is drawn as a wait.
    quick_travel_max: SimDuration,
    diagram: Diagram,
    /// The latest time in any row.
    latest_time: Time,
    /// What the agents are doing now. Each new row gets a copy, which describes the time just above that row.
    activities: AgentActivities,
    in_flight: InFlight,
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

    /// Adds a ledger entry, such as a charge. If the message that is its `cause` has just arrived, the entry shares
    /// the row of that arrival. Otherwise it gets a new row without a gap, so that it reads as a continuation of the
    /// row above.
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

    pub(super) fn set_activity(&mut self, agent: AgentId, activity: AgentActivity) {
        self.activities.set(agent, activity, self.trace.agents().len());
    }

    pub(super) const fn row_count(&self) -> usize {
        self.diagram.rows.len()
    }

    fn push(&mut self, row: &Row, gap: Gap) {
        // If the last row's message has yet to arrive, it must run down past the new row, in a vertical *lane*.
        self.move_unarrived_message_into_lane();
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
