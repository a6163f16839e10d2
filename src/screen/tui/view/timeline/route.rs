//! Routes each message between the agent's lane and the service's lane.
//!
//! A message leaves its lane vertically when it is sent, runs along a horizontal track while it is in flight, and turns
//! into the other lane when it arrives. A route depends only on earlier messages, so it never moves as the clock steps.

use super::axis::Axis;
use crate::model::{SimDuration, Time};
use crate::trace::{Message, MessageId, Notice, Payload, Response, Trace};
use crate::tui::theme::StyleRole;

/// How far an end may move right to avoid another message. A message that finds no free column is not drawn.
const SHIFT_MAX: u16 = 4;
/// The shortest line of a lost message.
const LOST_COLUMNS: u16 = 2;

pub(super) struct Route<'a> {
    pub(super) message: &'a Message,
    pub(super) role: StyleRole,
    /// The columns in which it leaves and arrives.
    pub(super) start: u16,
    pub(super) end: u16,
    /// The row of the horizontal part, counted from the agent's side.
    pub(super) track: u16,
}

/// The routes of the messages sent by `until`, in a space of `rows` rows, which must not be 0.
pub(super) fn routes<'a>(trace: &'a Trace, axis: &Axis, rows: u16, until: Time) -> Vec<Route<'a>> {
    let mut routes: Vec<Route<'a>> = Vec::new();
    let mut is_taken = vec![false; axis.columns.into()];
    // For each row, the first column after its last track.
    let mut free_from = vec![0; rows.into()];
    let last = axis.columns.saturating_sub(1);
    for message in visible_messages(trace, axis, until) {
        let role = role(trace, message);
        let is_faulty = matches!(role, StyleRole::Lost | StyleRole::Late);
        let free_column = |wanted: u16| {
            let wanted = wanted.min(last);
            let free = (wanted..=last.min(wanted + SHIFT_MAX)).find(|column| !is_taken[usize::from(*column)]);
            free.or(is_faulty.then_some(wanted))
        };
        // The network makes a copy, not the agent, so its line branches off the original's.
        let original = match message.payload {
            Payload::Request { copy_of: Some(id), .. } => {
                routes.iter().rfind(|route| route.message.id == id && route.message.sent_at == message.sent_at)
            }
            _ => None,
        };
        let start = original.map(|route| route.start).or_else(|| free_column(axis.column(message.sent_at)));
        let Some(start) = start else { continue };
        let end = if let Some(arrival) = message.arrives_at() {
            let Some(end) = free_column(axis.column(arrival).max(start)) else { continue };
            is_taken[usize::from(end)] = true;
            end
        } else {
            let halfway = message.sent_at + SimDuration::ms(trace.scenario().network.latency.as_ms() / 2);
            axis.column(halfway).max(start + LOST_COLUMNS).min(last)
        };
        is_taken[usize::from(start)] = true;
        if start == end && end < last {
            // Adjacent vertical arrows would read as one bar.
            is_taken[usize::from(end) + 1] = true;
        }
        let row = choose_track(&free_from, start, message, role);
        free_from[usize::from(row)] = free_from[usize::from(row)].max(end + 1);
        routes.push(Route { message, role, start, end, track: row });
    }
    routes
}

/// Prefers a free row, then one that leaves room for arrowheads and labels, then the middle (higher if delayed).
fn choose_track(free_from: &[u16], start: u16, message: &Message, role: StyleRole) -> u16 {
    let rows = u16::try_from(free_from.len()).unwrap_or(u16::MAX);
    // With few rows, a delayed request takes the top one. That leaves a row for the labels of the messages it passes.
    if role == StyleRole::Late && message.is_outbound() && (3..=4).contains(&rows) && free_from[0] <= start {
        return 0;
    }
    let preferred = if role == StyleRole::Late { rows / 4 } else { rows / 2 };
    let arrowhead_row = if message.is_outbound() { rows - 1 } else { 0 };
    let cost = |row: &u16| {
        let is_busy = |row: u16| free_from.get(usize::from(row)).is_some_and(|free| *free > start);
        let is_cramped = rows > 4 && (is_busy(row.saturating_sub(1)) || is_busy(row + 1));
        let is_edge = *row == 0 || *row == rows - 1;
        (is_busy(*row), *row == arrowhead_row, is_edge && rows > 3, is_cramped, row.abs_diff(preferred))
    };
    (0..rows).min_by_key(cost).unwrap_or(0)
}

/// The style of a message. Lost and delayed messages stand out, whatever they carry.
pub fn role(trace: &Trace, message: &Message) -> StyleRole {
    let latency = trace.scenario().network.latency;
    let is_late = message.arrives_at().is_some_and(|at| at - message.sent_at > latency) && !trace.is_on_time(message);
    match message.payload {
        _ if trace.is_unseen(message.id) => StyleRole::Dim,
        _ if message.arrives_at().is_none() => StyleRole::Lost,
        Payload::Request { copy_of: None, .. } | Payload::Response { .. } if is_late => StyleRole::Late,
        Payload::Request { .. } if message.agent.index() > 0 => StyleRole::Other,
        Payload::Request { .. } => StyleRole::Request,
        Payload::Response { answer: Response::Success { .. }, .. } => StyleRole::Response,
        Payload::Response { .. } => StyleRole::Bad,
        Payload::Notice { notice: Notice::Progress, .. } => StyleRole::Dim,
        Payload::Notice { notice: Notice::Cancel, .. } => StyleRole::Lost,
        Payload::Lookup { .. } | Payload::Finding { .. } | Payload::LookupFailed { .. } => StyleRole::Lookup,
    }
}

/// The messages sent by `until`, in order. A long run is sampled, with a separate sample of lost and delayed messages.
pub(super) fn visible_messages<'a>(trace: &'a Trace, axis: &Axis, until: Time) -> impl Iterator<Item = &'a Message> {
    let sent = trace.sent_until(until);
    let mut indices = axis.thinned(sent, 1, |at| trace.sent_until(at));
    if indices.len() < sent {
        let faulty = trace.irregular_messages();
        let faulty_until = |at| faulty.partition_point(|id| trace.message(*id).sent_at <= at);
        indices.extend(axis.thinned(faulty_until(until), 1, faulty_until).into_iter().map(|n| faulty[n].index()));
        indices.sort_unstable();
        indices.dedup();
    }
    indices.into_iter().map(|index| trace.message(MessageId::from_index(u32::try_from(index).unwrap_or(u32::MAX))))
}
