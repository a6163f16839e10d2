//! In which rows of a diagram does a message leave and arrive?
//!
//! A *quick* message, which takes at most `quick_travel_max`, crosses in one row. A slow one leaves in one row, runs
//! down a vertical *lane*, and lands in a later row.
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
//! 00:00  attempt 1 ├──┐             │           `Arrow::Departure`
//! 00:01  timeout   │  │             │
//! 00:02            │  └────────────▶│ charge    `Arrow::Landing`
//! ```

use std::collections::{BTreeMap, BTreeSet};

use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::{Message, MessageId};

use super::RowsBuilder;
use crate::stage::sequence::diagram::{AgentEntry, Arrow, Cell, Gap, Lane, Row, RowKind};
use crate::stage::sequence::messages::is_connection_refusal;

/// The messages that have left, and will arrive. Each is in one of the first three fields.
#[derive(Default)]
pub(super) struct InFlight {
    /// The message that is crossing in the last row. If a row is added before it arrives, it gets a lane.
    unarrived_in_last_row: Option<MessageId>,
    /// Quick messages to the agent, and copies that closely follow a request. They get their row when they arrive.
    awaiting_row: BTreeSet<MessageId>,
    /// The index of the lane of each message that is in one.
    open_lanes: BTreeMap<MessageId, usize>,
    /// The horizontal positions that a new lane can reuse, because their message has landed.
    free_positions: BTreeSet<usize>,
}

impl RowsBuilder<'_> {
    /// Sends a message from the last row. If runs are side by side, even a quick one takes a lane.
    pub(in crate::stage::sequence) fn send_to_service(&mut self, message: &Message) {
        match travel_time(message) {
            Some(travel) if travel > self.quick_travel_max || self.is_side_by_side => {
                self.depart_from_last_row(message);
            }
            Some(_) => {
                self.in_flight.unarrived_in_last_row = Some(message.id);
                self.set_last_arrow(Arrow::SingleRow(message.id));
            }
            // A lost message never gets a lane, because it has no arrival to wait for.
            None => {
                self.in_flight.unarrived_in_last_row = None;
                self.set_last_arrow(Arrow::SingleRow(message.id));
            }
        }
    }

    pub(in crate::stage::sequence) fn send_to_agent(&mut self, message: &Message) {
        match travel_time(message) {
            // The error of a refused connection takes a whole round trip. That is its normal speed, so it gets no lane.
            Some(travel) if travel <= self.quick_travel_max || is_connection_refusal(message) => {
                self.in_flight.awaiting_row.insert(message.id);
            }
            Some(_) => self.depart_from_new_row(message),
            None => self.push_lost(message),
        }
    }

    /// Routes a copy that the network makes of a request.
    pub(in crate::stage::sequence) fn send_copy(&mut self, copy: &Message, original: MessageId) {
        let Some(travel) = travel_time(copy) else { return self.push_lost(copy) };
        // A copy usually leaves together with its original. So the limit allows one quick trip for the original to
        // arrive, and as long again for the copy to follow.
        let follows_original_closely = travel <= self.quick_travel_max + self.quick_travel_max;
        let prefers_lane = !follows_original_closely || self.is_side_by_side;

        if prefers_lane && self.can_branch_off(copy, original) {
            self.open_lane(copy, self.last_index());
        } else if follows_original_closely {
            self.in_flight.awaiting_row.insert(copy.id);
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
            return self.in_flight.unarrived_in_last_row == Some(original);
        }
        // Runs side by side never set `unarrived_in_last_row`, because their requests take lanes. Read the row itself.
        let Some(last_row) = self.diagram.rows.last() else { return false };
        last_row.at == copy.sent_at && self.diagram.message_in(last_row) == Some(original)
    }

    /// The diagram of a long run can start midway. This opens a lane for a message that was sent before the first row,
    /// unless the message is lost.
    pub(in crate::stage::sequence) fn open_lane_from_above(&mut self, message: &Message) {
        if message.arrives_at().is_some() {
            self.open_lane(message, None);
        }
    }

    /// Adds the arrival of a message. `received` is the Agent column's entry, if an agent reads the message.
    pub(in crate::stage::sequence) fn push_arrival(
        &mut self,
        message: &Message,
        at: Time,
        received: Option<Cell<AgentEntry>>,
    ) {
        if self.in_flight.unarrived_in_last_row == Some(message.id) {
            self.in_flight.unarrived_in_last_row = None;
            self.extend_last_row(at);
            return;
        }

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

    /// Runs before a row is added. If the last row's message has yet to arrive, it needs a lane after all.
    pub(super) fn move_unarrived_message_into_lane(&mut self) {
        if let Some(id) = self.in_flight.unarrived_in_last_row.take() {
            self.depart_from_last_row(self.trace.message(id));
        }
    }

    /// Gives the quick messages that are still in flight at the diagram's end the rows in which they will arrive.
    pub(super) fn push_future_arrivals(&mut self) {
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

    /// The message that reaches its receiver in the last row.
    pub(super) fn last_arrival(&self) -> Option<MessageId> {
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
