//! The ruler's marks for the events so far.

use retryscope_core::lesson::Pane;

use super::axis::Axis;
use crate::model::Time;
use crate::runs::clock::events_until;
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::trace::world::Charge;
use crate::trace::{Event, EventKind, Trace};
use crate::widgets::outcome::{effect_symbol, reported};

/// How many events of one column are read, which keeps the cost of a frame independent of the run's length.
const EVENTS_PER_COLUMN: usize = 16;

/// In the order in which they happen within one instant.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    Timeout,
    Crash,
    Attempt,
    Effect,
    Duplicate,
    Report,
}

#[derive(Clone, Copy)]
pub(super) struct Mark {
    pub(super) at: Time,
    pub(super) kind: Kind,
    pub(super) symbol: &'static str,
    pub(super) role: StyleRole,
}

pub(super) fn of_run(appearance: Appearance, axis: &Axis, trace: &Trace, now: Time, hidden: &[Pane]) -> Vec<Mark> {
    let mut ledger = if hidden.contains(&Pane::Ledger) { &[] } else { trace.ledger() };
    ledger = &ledger[ledger.partition_point(|charge| charge.nth == 0)..];
    let mut marks = Vec::new();
    let mut index = 0;
    while let Some(first) = trace.event(index).filter(|event| event.at <= now.min(axis.end)) {
        let last = axis.last_instant(axis.column(first.at)).clamp(first.at, now);
        let next = events_until(trace, last);
        if !hidden.contains(&Pane::Agent) {
            let events = (index..next).rev().take(EVENTS_PER_COLUMN).filter_map(|index| trace.event(index));
            marks.extend(events.filter_map(|event| of_agent(appearance, event)));
        }

        let (charges, later) = ledger.split_at(ledger.partition_point(|charge| charge.at <= last));
        let duplicate = charges.iter().rev().take(EVENTS_PER_COLUMN).find(|charge| charge.nth > 1);
        marks.extend(charges.first().into_iter().chain(duplicate).map(|charge| of_effect(appearance, trace, charge)));
        ledger = later;
        index = next;
    }
    marks
}

fn of_agent(appearance: Appearance, event: &Event) -> Option<Mark> {
    let (kind, (role, glyph)) = match event.what {
        EventKind::AttemptStarted { .. } => (Kind::Attempt, (StyleRole::Request, Glyph::OnItsWay)),
        EventKind::TimedOut { .. } => (Kind::Timeout, (StyleRole::Unknown, Glyph::TimedOut)),
        EventKind::HarnessCrashed { .. } => (Kind::Crash, (StyleRole::Bad, Glyph::Crashed)),
        EventKind::Reported(report) => (Kind::Report, reported(report)),
        _ => return None,
    };
    Some(Mark { at: event.at, kind, symbol: appearance.glyph(glyph), role })
}

fn of_effect(appearance: Appearance, trace: &Trace, charge: &Charge) -> Mark {
    let (kind, role) =
        if charge.nth > 1 { (Kind::Duplicate, StyleRole::Alarm) } else { (Kind::Effect, StyleRole::Good) };
    Mark { at: charge.at, kind, symbol: effect_symbol(appearance, trace.args_of(charge)), role }
}

/// Gives each mark a column, from left to right. If its own column is taken, a mark moves to the next free one. It is
/// left out if it would pass a mark like itself, so no mark moves further than there are kinds.
pub(super) fn place(axis: &Axis, mut marks: Vec<Mark>) -> Vec<(u16, Mark)> {
    marks.sort_by_key(|mark| (mark.at, mark.kind));
    let mut placed: Vec<(u16, Mark)> = Vec::new();
    for mark in marks {
        let own = axis.column(mark.at);
        let mut passed = placed.iter().rev().take_while(|(column, _)| *column >= own);
        if !passed.any(|(_, other)| other.kind == mark.kind && other.role == mark.role) {
            let free = placed.last().map_or(0, |(column, _)| column + 1);
            placed.push((own.max(free), mark));
        }
    }
    placed
}
