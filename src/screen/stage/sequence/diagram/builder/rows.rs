//! The growing list of rows. It adds the waits and the spacing, and routes messages.

use std::collections::{BTreeMap, BTreeSet};

use crate::model::{SimDuration, Time};
use crate::stage::sequence::diagram::spacing::{Spacing, longest_pause};
use crate::stage::sequence::diagram::{
    Activity, AgentEntry, CARD_MARGIN, Cell, Diagram, Emphasis, Lane, LedgerEntry, Origin, RecordRow, Request, Row,
    RowKind, SIGN_ROWS, Wire,
};
use crate::trace::{Message, MessageId, Payload, Trace};

pub(super) struct Rows<'a> {
    trace: &'a Trace,
    spacing: Spacing,
    is_narrow: bool,
    emphasis: Emphasis,
    /// The index of the first row of the latest action.
    action_start: usize,
    /// The index of the first row below the latest card of a large key.
    below_card: Option<usize>,
    longest_pause: SimDuration,
    diagram: Diagram,
    /// The latest time in any row.
    latest: Time,
    activity: Activity,
    /// The message that is crossing in the last row. Another row before it arrives sends it down a lane.
    crossing: Option<MessageId>,
    /// Quick messages that the agent did not send. They get their row when they arrive.
    approaching: BTreeSet<MessageId>,
    /// The index of the lane of each message that is in one.
    open_lanes: BTreeMap<MessageId, usize>,
    /// The unused tracks to the left of the last used one.
    free_tracks: BTreeSet<usize>,
    /// Remarks for the next row, or for a row of their own if they would mislead there.
    agent_remark: Option<Cell<AgentEntry>>,
    ledger_remark: Option<Cell<LedgerEntry>>,
}

/// `None` if the message is lost.
fn travel_time(message: &Message) -> Option<SimDuration> {
    Some(message.arrives_at()?.since(message.sent_at))
}

impl<'a> Rows<'a> {
    pub(super) fn new(Request { trace, is_narrow, script, .. }: Request<'a>, spacing: Spacing, start: Time) -> Self {
        Self {
            trace,
            spacing,
            is_narrow,
            emphasis: script.emphasis,
            action_start: 0,
            below_card: None,
            longest_pause: longest_pause(trace),
            diagram: Diagram {
                rows: vec![Row::empty(start, RowKind::Filler); spacing.margin],
                spacing,
                ..Diagram::default()
            },
            latest: start,
            activity: Activity::Idle,
            crossing: None,
            approaching: BTreeSet::new(),
            open_lanes: BTreeMap::new(),
            free_tracks: BTreeSet::new(),
            agent_remark: None,
            ledger_remark: None,
        }
    }

    pub(super) fn finish(mut self, end: Time) -> Diagram {
        self.wait_until(end);
        // These are on their way, and their rows are still ahead of the clock.
        let approaching = std::mem::take(&mut self.approaching).into_iter();
        let mut arrivals: Vec<_> =
            approaching.filter_map(|id| Some((self.trace.message(id).arrives_at()?, id))).collect();
        arrivals.sort_unstable();
        for (at, id) in arrivals {
            self.push(Row { wire: Some(Wire::Whole(id)), ..Row::empty(at.max(self.latest), RowKind::Event) }, 0);
        }
        self.finish_card();
        self.flush_ledger_remark();
        self.flush_agent_remark();
        self.flush_end_of_record();
        self.diagram.rows.extend([Row::empty(self.latest, RowKind::Filler)].repeat(self.spacing.margin));
        self.diagram
    }

    // ── The Agent and Ledger columns ──

    /// Adds a row from which the agent may go on to send a message.
    pub(super) fn push_action(&mut self, cell: Cell<AgentEntry>) {
        self.push(Row { agent: Some(cell), ..Row::empty(cell.at, RowKind::Event) }, self.spacing.before_action);
        self.action_start = self.count() - 1;
    }

    /// Adds the adjacent rows of one action.
    pub(super) fn push_actions(&mut self, mut cells: impl Iterator<Item = Cell<AgentEntry>>) {
        if let Some(first) = cells.next() {
            self.push_action(first);
        }
        cells.for_each(|cell| self.continue_action(cell));
    }

    /// Adds a row directly below the last one.
    pub(super) fn continue_action(&mut self, cell: Cell<AgentEntry>) {
        self.push(Row { agent: Some(cell), ..Row::empty(cell.at, RowKind::Event) }, 0);
    }

    pub(super) fn push_agent(&mut self, cell: Cell<AgentEntry>) {
        self.push(Row { agent: Some(cell), ..Row::empty(cell.at, RowKind::Event) }, self.spacing.before_event);
    }

    /// Adds a row in which a person reads the ledger.
    pub(super) fn push_look(&mut self, cell: Cell<AgentEntry>, seen: LedgerEntry) {
        let ledger = Some(Cell { at: cell.at, agent: cell.agent, entry: seen });
        self.push(Row { agent: Some(cell), ledger, ..Row::empty(cell.at, RowKind::Event) }, self.spacing.before_event);
    }

    /// Adds an entry to the row in which `cause` has just arrived, or else to a new row.
    pub(super) fn push_ledger(&mut self, cell: Cell<LedgerEntry>, cause: Option<MessageId>) {
        let is_prompt = cell.at.since(self.latest) <= self.longest_pause;
        let has_just_arrived = cause.is_some() && cause == self.last_arrival() && is_prompt;
        match self.diagram.rows.last_mut() {
            Some(row) if has_just_arrived && row.ledger.is_none() => {
                row.ledger = Some(cell);
                self.latest = cell.at;
            }
            _ => self.push(Row { ledger: Some(cell), ..Row::empty(cell.at, RowKind::Event) }, 0),
        }
    }

    pub(super) fn last_agent_cell(&self) -> Option<Cell<AgentEntry>> {
        self.diagram.rows.last()?.agent
    }

    pub(super) fn replace_last_agent_cell(&mut self, cell: Cell<AgentEntry>) {
        if let Some(row) = self.diagram.rows.last_mut() {
            row.agent = Some(cell);
        }
    }

    pub(super) const fn remark_on_agent(&mut self, remark: Cell<AgentEntry>) {
        self.agent_remark = Some(remark);
    }

    pub(super) const fn remark_on_ledger(&mut self, remark: Cell<LedgerEntry>) {
        self.ledger_remark = Some(remark);
    }

    /// Drops the remark about a key that was never saved.
    pub(super) fn withdraw_key_remark(&mut self, at: Time) {
        self.ledger_remark.take_if(|remark| remark.at == at && matches!(remark.entry, LedgerEntry::KeyOf(_)));
    }

    // ── Waits ──

    pub(super) fn set_activity(&mut self, activity: Activity) {
        if self.trace.agents().len() == 1 {
            self.activity = activity;
        }
    }

    /// Adds the rows of a wait, and returns whether there is one.
    fn wait_until(&mut self, until: Time) -> bool {
        if until.since(self.latest) <= self.longest_pause {
            return false;
        }
        self.divert_crossing();
        for row in self.spacing.wait(self.latest, until, self.activity) {
            self.append(row);
        }
        self.latest = until;
        true
    }

    // ── Messages ──

    /// Sends a message from the last row.
    pub(super) fn send_to_service(&mut self, message: &Message) {
        if self.emphasis == Emphasis::LargeKeys && matches!(message.payload, Payload::Request { key: Some(_), .. }) {
            self.make_room_for_card();
        }
        let wire = match travel_time(message) {
            Some(travel) if travel > self.longest_pause || self.is_narrow => {
                Wire::Departure(self.open_lane(message, self.last_index()))
            }
            travel => {
                self.crossing = travel.map(|_| message.id);
                Wire::Whole(message.id)
            }
        };
        if let Some(row) = self.diagram.rows.last_mut() {
            row.wire = Some(wire);
        }
    }

    /// Moves the latest action down until no arrow crosses its card, and a sign fits between that and the card before.
    fn make_room_for_card(&mut self) {
        // A lane holds the indices of its rows, and a run with one gets no large keys.
        if !self.diagram.lanes.is_empty() {
            return;
        }
        let rows = &mut self.diagram.rows;
        let below_arrow = rows.iter().rposition(|row| row.wire.is_some()).map_or(0, |index| index + 1);
        let free_from = self.below_card.map_or(below_arrow, |below_card| below_card.max(below_arrow) + SIGN_ROWS);
        let top = self.action_start.min((rows.len() - 1).saturating_sub(CARD_MARGIN));
        let missing = free_from.saturating_sub(top).max(CARD_MARGIN.saturating_sub(rows.len() - 1));
        let at = rows[self.action_start.saturating_sub(1)].at;
        rows.splice(self.action_start..self.action_start, vec![Row::empty(at, RowKind::Filler); missing]);
        self.below_card = Some(rows.len() + CARD_MARGIN);
    }

    pub(super) fn send_to_agent(&mut self, message: &Message) {
        match travel_time(message) {
            Some(travel) if travel <= self.longest_pause => _ = self.approaching.insert(message.id),
            Some(_) => self.depart_from_new_row(message),
            None => {
                let row = Row { wire: Some(Wire::Whole(message.id)), ..Row::empty(message.sent_at, RowKind::Event) };
                self.push(row, self.spacing.before_event);
            }
        }
    }

    /// Leaves out a message that has no row yet. Returns whether it had none.
    pub(super) fn drop_prompt(&mut self, id: MessageId) -> bool {
        self.approaching.remove(&id)
    }

    /// A copy that is far behind its original branches off from it.
    pub(super) fn send_copy(&mut self, copy: &Message, original: MessageId) {
        let last_row = self.diagram.rows.last().filter(|row| row.at == copy.sent_at);
        let has_just_left = last_row.and_then(|row| self.diagram.message_in(row)) == Some(original);
        match travel_time(copy) {
            Some(_) if self.is_narrow && has_just_left => _ = self.open_lane(copy, self.last_index()),
            Some(travel) if travel <= self.longest_pause + self.longest_pause => _ = self.approaching.insert(copy.id),
            Some(_) if self.crossing == Some(original) => _ = self.open_lane(copy, self.last_index()),
            _ => self.send_to_agent(copy),
        }
    }

    /// Takes over a message that was sent before the first row.
    pub(super) fn resume(&mut self, message: &Message) {
        if message.arrives_at().is_some() {
            self.open_lane(message, None);
        }
    }

    pub(super) fn land(&mut self, message: &Message, at: Time, received: Option<Cell<AgentEntry>>) {
        if self.crossing.take_if(|crossing| *crossing == message.id).is_some() {
            self.latest = at;
            return;
        }
        self.approaching.remove(&message.id);
        let lane = self.open_lanes.get(&message.id).copied();
        let wire = lane.map_or(Wire::Whole(message.id), Wire::Landing);
        self.push(
            Row { agent: received, wire: Some(wire), ..Row::empty(at, RowKind::Event) },
            self.spacing.before_event,
        );
        if let Some(lane) = lane {
            self.open_lanes.remove(&message.id);
            self.diagram.lanes[lane].bottom = self.last_index();
            self.free_tracks.insert(self.diagram.lanes[lane].track);
        }
    }

    fn depart_from_new_row(&mut self, message: &Message) {
        self.push(Row::empty(message.sent_at, RowKind::Event), self.spacing.before_event);
        let lane = self.open_lane(message, self.last_index());
        if let Some(row) = self.diagram.rows.last_mut() {
            row.wire = Some(Wire::Departure(lane));
        }
    }

    fn open_lane(&mut self, message: &Message, top: Option<usize>) -> usize {
        let track = self.free_tracks.pop_first().unwrap_or(self.open_lanes.len());
        let is_delayed = travel_time(message).is_some_and(|travel| travel > self.longest_pause);
        self.open_lanes.insert(message.id, self.diagram.lanes.len());
        self.diagram.lanes.push(Lane { message: message.id, track, top, bottom: None, is_delayed });
        self.diagram.lanes.len() - 1
    }

    /// Sends the message of the last row down a lane, because something else happens before it arrives.
    fn divert_crossing(&mut self) {
        let Some(id) = self.crossing.take() else { return };
        let lane = self.open_lane(self.trace.message(id), self.last_index());
        if let Some(row) = self.diagram.rows.last_mut() {
            row.wire = Some(Wire::Departure(lane));
        }
    }

    /// The message that reaches its receiver in the last row.
    fn last_arrival(&self) -> Option<MessageId> {
        match self.diagram.rows.last()?.wire? {
            Wire::Whole(id) => self.crossing.is_none().then_some(id),
            Wire::Landing(lane) => Some(self.diagram.lanes[lane].message),
            Wire::Departure(_) => None,
        }
    }

    // ── Rows ──

    pub(super) const fn count(&self) -> usize {
        self.diagram.rows.len()
    }

    fn last_index(&self) -> Option<usize> {
        self.diagram.rows.len().checked_sub(1)
    }

    /// Adds an event's row below a wait, or else below `gap` blank rows.
    fn push(&mut self, row: Row, gap: usize) {
        self.divert_crossing();
        let is_first = self.diagram.rows.len() == self.spacing.margin;
        if !self.wait_until(row.at) && !is_first {
            for _ in 0..gap {
                self.append(Row::empty(self.latest, RowKind::Filler));
            }
        }
        if row.wire.is_some() {
            self.finish_card();
        }
        self.append(row);
        self.latest = row.at;
    }

    /// Adds the blank rows that the latest card still covers.
    fn finish_card(&mut self) {
        while self.below_card.is_some_and(|below_card| self.count() < below_card) {
            self.append(Row::empty(self.latest, RowKind::Filler));
        }
    }

    /// Adds a row, with the pending remarks if they are true there.
    fn append(&mut self, mut row: Row) {
        match self.ledger_remark {
            Some(remark) if row.kind == RowKind::Filler => {
                row = Row { ledger: self.ledger_remark.take(), ..Row::empty(remark.at, RowKind::Remark) };
            }
            Some(remark) if self.may_share(&row, remark) => row.ledger = self.ledger_remark.take(),
            _ => self.flush_ledger_remark(),
        }
        let is_labelled_wait = matches!(row.kind, RowKind::Wait(wait) if wait.is_labelled);
        if row.agent.is_none() && !is_labelled_wait {
            row.agent = self.end_of_record();
        } else {
            self.flush_end_of_record();
        }
        match self.agent_remark {
            Some(remark) if row.agent.is_none() && (!row.has_time() || row.at == remark.at) => {
                row.agent = self.agent_remark.take();
            }
            _ => self.flush_agent_remark(),
        }
        self.diagram.rows.push(row);
    }

    /// Whether a remark can stand beside a wait or beside a response to the same agent.
    fn may_share(&self, row: &Row, remark: Cell<LedgerEntry>) -> bool {
        let message = self.diagram.message_in(row).map(|id| self.trace.message(id));
        let is_response = message.is_some_and(|message| !message.is_outbound() && message.agent == remark.agent);
        match row.kind {
            _ if self.is_narrow || row.ledger.is_some() => false,
            RowKind::Event => is_response && (row.at == remark.at || self.spacing.packs_remarks),
            RowKind::Wait(_) => self.spacing.packs_remarks,
            RowKind::Remark | RowKind::Filler => false,
        }
    }

    /// The saved arguments, if the last row resends them.
    fn end_of_record(&self) -> Option<Cell<AgentEntry>> {
        let attempt = self.last_agent_cell()?;
        let AgentEntry::Attempt { origin: Origin::Record { args, is_new: false }, .. } = attempt.entry else {
            return None;
        };
        Some(Cell { entry: AgentEntry::Record(RecordRow::Resent(args)), ..attempt })
    }

    fn flush_end_of_record(&mut self) {
        if let Some(arguments) = self.end_of_record() {
            self.diagram.rows.push(Row { agent: Some(arguments), ..Row::empty(self.latest, RowKind::Filler) });
        }
    }

    fn flush_ledger_remark(&mut self) {
        if let Some(remark) = self.ledger_remark.take() {
            self.diagram.rows.push(Row {
                agent: self.end_of_record(),
                ledger: Some(remark),
                ..Row::empty(remark.at, RowKind::Remark)
            });
        }
    }

    fn flush_agent_remark(&mut self) {
        if let Some(remark) = self.agent_remark.take() {
            self.diagram.rows.push(Row { agent: Some(remark), ..Row::empty(remark.at, RowKind::Filler) });
        }
    }
}
