//! The contents of the timeline's lanes: intervals and marks for the agent and the service.
//!
//! A *lane* is one row of a horizontal timeline. In a long run, `Axis::thinned` picks a few items for each column.

use retryscope_core::model::{AgentId, Time};
use retryscope_core::trace::event::{agent_event, attempt_event, ledger_event, service_event, wire_event};
use retryscope_core::trace::world::{AttemptEnd, LookupEnd};
use retryscope_core::trace::{Action, ActionSubject, Belief, EventKind, Report, Response, Snapshot, Trace};

use super::axis::Axis;
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::capped_u16;
use crate::widgets::outcome::{believed, reported};

/// A period that is filled with one glyph, such as an attempt or an outage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stretch {
    pub from: Time,
    /// `None` extends to the end of the axis.
    pub until: Option<Time>,
    pub glyph: Glyph,
    pub role: StyleRole,
}

/// A glyph, a word or both at a point on a lane.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mark {
    pub at: Time,
    /// The column of its time, or the next free one.
    pub column: u16,
    pub glyph: Option<Glyph>,
    pub word: String,
    pub role: StyleRole,
}

impl Mark {
    const fn symbol(at: Time, glyph: Glyph, role: StyleRole) -> Self {
        Self { at, column: 0, glyph: Some(glyph), word: String::new(), role }
    }

    const fn word(at: Time, word: String, role: StyleRole) -> Self {
        Self { at, column: 0, glyph: None, word, role }
    }

    fn columns(&self) -> u16 {
        capped_u16(self.word.len()) + u16::from(self.glyph.is_some())
    }

    pub(super) fn end(&self) -> u16 {
        self.column + self.columns()
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lane {
    /// The end of the visible part of the run.
    until: Time,
    pub stretches: Vec<Stretch>,
    pub marks: Vec<Mark>,
}

/// How far a mark may move right: the width of a charge's id and a gap.
const SHIFT_MAX: u16 = 5;

impl Lane {
    fn stretch(&mut self, from: Time, until: Time, glyph: Glyph, role: StyleRole) {
        if from <= self.until {
            self.stretches.push(Stretch { from, until: Some(until.min(self.until)), glyph, role });
        }
    }

    /// Places marks, shifting them to avoid overlaps. A word that would be cut is dropped whole.
    fn mark(&mut self, axis: &Axis, mut marks: Vec<Mark>) {
        marks.sort_by_key(|mark| (mark.at, mark.glyph != Some(Glyph::TimedOut)));
        let mut free = 0;
        for mark in &mut marks {
            // Keep the mark inside the right edge.
            let last = axis.columns.saturating_sub(mark.columns());
            let column = axis.column(mark.at).min(last);
            mark.column = if column < free && free <= last.min(column + SHIFT_MAX) { free } else { column };
            free = mark.end() + u16::from(mark.word.len() > 2);
        }
        // In a crowded lane, keep the first mark and leave a gap between the remaining words.
        let first = marks.first().cloned();
        let mut next = u16::MAX;
        let mut gap = 0;
        for mut mark in marks.into_iter().rev() {
            if !mark.word.is_empty() && mark.end() + gap > next {
                gap = 1;
                mark.word.clear();
            }
            if mark.columns() > 0 {
                next = next.min(mark.column);
                self.marks.push(mark);
            }
        }
        self.marks.reverse();
        if gap > 0
            && let Some(first) = first
        {
            self.marks.retain(|mark| mark.column >= first.end() + u16::from(!mark.word.is_empty()));
            self.marks.insert(0, first);
        }
    }
}

/// An agent's attempts, backoffs, lookups, crashes and report.
pub fn agent(trace: &Trace, agent: AgentId, axis: &Axis, until: Time) -> Lane {
    let world = Snapshot::at(trace, until);
    let mut lane = Lane { until, ..Lane::default() };
    let mut marks = Vec::new();
    let role = if agent.index() == 0 { StyleRole::Request } else { StyleRole::Other };
    let actions = trace.agent_actions(agent, until);
    let shown: Vec<Action> = axis
        .thinned(actions.len(), 2, |at| trace.agent_actions(agent, at).len())
        .into_iter()
        .map(|n| actions[n])
        .collect();
    for event in shown.iter().filter_map(|action| action.event(trace)) {
        let mut mark = |glyph, role| marks.push(Mark::symbol(event.at, glyph, role));
        match event.what {
            EventKind::Paused { until } => lane.stretch(event.at, until, Glyph::Dot, StyleRole::Dim),
            EventKind::HarnessCrashed { until } => {
                mark(Glyph::Crashed, StyleRole::Bad);
                lane.stretch(event.at, until, Glyph::Down, StyleRole::Lost);
            }
            EventKind::HarnessResumed { .. } => mark(Glyph::Resumed, StyleRole::Title),
            EventKind::Resending { .. } => mark(Glyph::More, StyleRole::Late),
            EventKind::NothingToRead { .. } => mark(Glyph::Lookup, StyleRole::Lost),
            EventKind::Remembered => mark(Glyph::Fresh, StyleRole::Good),
            attempt_event!() | wire_event!() | ledger_event!() | service_event!() | EventKind::Ended { .. } => {}
        }
    }
    for action in &shown {
        let ActionSubject::Attempt(index) = action.done else { continue };
        let attempt = world.attempt(index);
        let end = attempt.ended.map(|(at, _)| at).or(attempt.times_out_at).unwrap_or(until);
        lane.stretch(attempt.started_at, end, Glyph::Holding, role);
        marks.push(Mark::word(attempt.started_at, attempt.number.to_string(), StyleRole::Title));
        let Some((at, how)) = attempt.ended else { continue };
        marks.extend(match how {
            AttemptEnd::TimedOut => Some(Mark::symbol(at, Glyph::TimedOut, StyleRole::Unknown)),
            AttemptEnd::Answered(Response::Refused(_)) => Some(Mark::symbol(at, Glyph::Trouble, StyleRole::Bad)),
            AttemptEnd::Answered(Response::Error { .. } | Response::Broken { .. }) => {
                Some(Mark::symbol(at, Glyph::Trouble, StyleRole::Lost))
            }
            AttemptEnd::Answered(_) | AttemptEnd::Abandoned => None,
        });
    }
    for action in &shown {
        let ActionSubject::Lookup(index) = action.done else { continue };
        let lookup = world.lookup(index);
        let end = lookup.ended.map_or(until, |(at, _)| at);
        lane.stretch(lookup.asked_at, end, Glyph::Holding, StyleRole::Lookup);
        marks.push(Mark::symbol(lookup.asked_at, Glyph::Lookup, StyleRole::Lookup));
        marks.extend(match lookup.ended {
            Some((at, LookupEnd::TimedOut)) => Some(Mark::symbol(at, Glyph::TimedOut, StyleRole::Unknown)),
            Some((at, LookupEnd::Failed)) => Some(Mark::symbol(at, Glyph::Trouble, StyleRole::Lost)),
            _ => None,
        });
    }
    if let Some((at, report)) = world.report_of(agent) {
        let (role, glyph) = reported(report);
        let status = match report {
            Report::Completed => " completed",
            Report::Failed | Report::FailedBecause(_) => " failed",
            Report::UnknownEscalate => " unknown",
        };
        marks.push(Mark { word: status.to_owned(), ..Mark::symbol(at, glyph, role) });
    }
    lane.mark(axis, marks);
    lane
}

/// The service's commits, replays, refusals, errors, reads, processing times and outages.
pub fn ledger(trace: &Trace, axis: &Axis, until: Time) -> Lane {
    let mut lane = Lane { until, ..Lane::default() };
    let mut marks = Vec::new();
    let empty = if trace.knows_ledger() { Glyph::Horizontal } else { Glyph::Unsure };
    lane.stretches.push(Stretch {
        from: Time::ZERO,
        until: last_interval_end(trace, until),
        glyph: empty,
        role: StyleRole::Dim,
    });
    let statuses = trace.ledger_statuses(until);
    for index in axis.thinned(statuses.len(), 2, |at| trace.ledger_statuses(at).len()) {
        let (from, status) = statuses[index];
        if status.empty {
            continue;
        }
        let glyph = Glyph::Holding;
        let role = if status.duplicate { StyleRole::Lost } else { StyleRole::Response };
        let over = statuses.get(index + 1).map_or_else(|| last_interval_end(trace, until), |next| Some(next.0));
        lane.stretches.push(Stretch { from, until: over, glyph, role });
    }
    let actions = trace.service_actions(until);
    for index in axis.thinned(actions.len(), 2, |at| trace.service_actions(at).len()) {
        let Some(event) = actions[index].event(trace) else { continue };
        let word = |word: String, role| Mark::word(event.at, word, role);
        let symbol = |glyph, role| Mark::symbol(event.at, glyph, role);
        marks.push(match event.what {
            EventKind::Began { until, .. } => {
                lane.stretch(event.at, until, Glyph::Working, StyleRole::Response);
                continue;
            }
            EventKind::Held { until: over, .. } => {
                lane.stretch(event.at, over.unwrap_or(until), Glyph::Working, StyleRole::Late);
                continue;
            }
            EventKind::Stood { charge } => word(trace.effect_id(charge), StyleRole::Dim),
            EventKind::Committed { charge, .. } => {
                let is_first = trace.ledger().get(charge.index()).is_none_or(|entry| entry.nth == 1);
                word(trace.effect_id(charge), if is_first { StyleRole::Good } else { StyleRole::Alarm })
            }
            EventKind::Replayed { charge: Some(charge), .. } => {
                word(format!("={}", trace.effect_id(charge)), StyleRole::Response)
            }
            EventKind::Replayed { charge: None, .. } => word("=0".to_owned(), StyleRole::Bad),
            EventKind::Refused { .. } => symbol(Glyph::Trouble, StyleRole::Bad),
            EventKind::Failed { .. } | EventKind::ReadFailed { .. } => symbol(Glyph::Trouble, StyleRole::Lost),
            EventKind::ServiceCrashed { .. } => symbol(Glyph::Crashed, StyleRole::Bad),
            EventKind::Unheard { .. } => symbol(Glyph::Lost, StyleRole::Lost),
            EventKind::Read { .. } => symbol(Glyph::Lookup, StyleRole::Lookup),
            attempt_event!() | agent_event!() | wire_event!() | EventKind::Ended { .. } => continue,
        });
    }
    for outage in &trace.scenario().fault.plan.outages {
        lane.stretch(Time::ZERO + outage.from, Time::ZERO + outage.until, Glyph::Down, StyleRole::Lost);
    }
    let expiries = trace.expiries(until);
    let indices = axis.thinned(expiries.len(), 2, |at| trace.expiries(at).len()).into_iter();
    marks.extend(indices.map(|n| Mark::symbol(expiries[n].0, Glyph::Expired, StyleRole::Late)));
    lane.mark(axis, marks);
    lane
}

/// What an agent believes about its operation over time, such as that it is done.
pub fn belief(trace: &Trace, agent: AgentId, axis: &Axis, until: Time) -> Lane {
    let beliefs = trace.beliefs(agent, until);
    let effect = trace.task_of(agent).effect();
    let mut lane = Lane { until, ..Lane::default() };
    for index in axis.thinned(beliefs.len(), 2, |at| trace.beliefs(agent, at).len()) {
        let (from, (belief, wrong)) = beliefs[index];
        let (role, symbol, word) = believed(belief, wrong);
        let more = match belief {
            Belief::Done | Belief::Several => format!(": {}", trace.believed_done(agent, belief)),
            Belief::Refused if wrong => format!(": no {}", effect.noun),
            Belief::Waiting | Belief::Unknown | Belief::Refused => String::new(),
        };
        let next = beliefs.get(index + 1).map(|next| next.0);
        let until = next.or_else(|| last_interval_end(trace, until));
        lane.stretches.push(Stretch { from, until, glyph: Glyph::Dot, role });
        // Fall back to the glyph if the word does not fit before the next one.
        let column = axis.column(from);
        let room = next.map_or(axis.columns + 1, |next| axis.column(next)).saturating_sub(column);
        let words = [format!("{word}{more}"), word.to_owned()];
        let word = words.into_iter().find(|word| word.len() < room.into());
        let mark = word.map_or_else(
            || Mark::symbol(from, symbol.unwrap_or(Glyph::Dot), role),
            |word| Mark::word(from, word, role),
        );
        lane.marks.push(Mark { column, ..mark });
    }
    lane
}

/// The end of the last interval, which is open-ended once the run is over.
fn last_interval_end(trace: &Trace, until: Time) -> Option<Time> {
    Some(until).filter(|until| *until < trace.end() || !trace.has_ended())
}

#[cfg(test)]
mod tests {
    use retryscope_core::model::strategy::Attempts;
    use retryscope_core::model::{Fault, Scenario, SimDuration, Strategy};
    use retryscope_core::sim::simulate;

    use super::*;

    #[test]
    fn marks_never_overlap() {
        let few = Scenario::presets().map(|scenario| simulate(&scenario).unwrap());
        let many = [20, 100, 1_000].map(|attempts| {
            let strategy = Strategy {
                max_attempts: Attempts::new(attempts),
                timeout: SimDuration::secs(1),
                ..Strategy::presets()[0].clone()
            };
            simulate(&Scenario::new(strategy, Fault::presets()[0].clone())).unwrap()
        });
        for trace in few.chain(many) {
            for columns in [20, 32, 52, 72, 192] {
                let axis = Axis::of_runs(&[&trace], trace.idle(), SimDuration::ZERO, columns);
                let lanes = [agent(&trace, AgentId::default(), &axis, trace.end()), ledger(&trace, &axis, trace.end())];
                assert_eq!(lanes[0].marks[0].word, "1", "{columns}");
                for lane in lanes {
                    assert!(lane.marks.iter().all(|mark| mark.end() <= columns), "{columns} {:?}", lane.marks);
                    let words = lane.marks.iter().enumerate().filter(|(_, mark)| mark.columns() > 1);
                    for (n, word) in words {
                        let later = &lane.marks[n + 1..];
                        assert!(later.iter().all(|mark| word.end() <= mark.column), "{columns} {word:?} {later:?}");
                    }
                }
            }
        }
    }
}
