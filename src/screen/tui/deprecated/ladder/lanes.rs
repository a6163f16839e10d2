//! The contents of a horizontal timeline's rows. No screen uses this module, which remains for API compatibility.
//!
//! A *lane* is one row. It has *stretches*, which fill a period with one glyph, and *marks*, which label an instant.
//! Here attempt 1 times out (`t`), the agent waits, and attempt 2 makes a second charge:
//!
//! ```text
//! agent    1===========t....2======* completed
//! ledger   ---ch_1=============ch_2===========
//! ```
//!
//! A third lane, [`belief`], says what the agent believes at each moment, or `wrong` if the ledger contradicts it.
//!
//! Each lane shows the run up to the time `visible_until`.

mod placement;

use placement::place_marks;
use retryscope_core::model::{AgentId, Time};
use retryscope_core::trace::event::{agent_event, attempt_event, ledger_event, service_event, wire_event};
use retryscope_core::trace::world::{Attempt, AttemptEnd, Lookup, LookupEnd};
use retryscope_core::trace::{Action, ActionSubject, Belief, Event, EventKind, Report, Response, Snapshot, Trace};

use super::axis::Axis;
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::capped_u16;
use crate::widgets::outcome::{OutcomeStyle, report_style};

/// The `=` in the sketch above.
const HEAVY_LINE: Glyph = Glyph::Holding;
const SDK_RETRY_GLYPH: Glyph = Glyph::More;
const SAVED_SUCCESS_GLYPH: Glyph = Glyph::Fresh;
const SINGLE_EFFECT_COLOUR: StyleRole = StyleRole::Response;
const SDK_RETRY_COLOUR: StyleRole = StyleRole::Late;
const FAILURE_COLOUR: StyleRole = StyleRole::Lost;
const DUPLICATE_COLOUR: StyleRole = StyleRole::Lost;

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

    fn width(&self) -> u16 {
        capped_u16(self.word.len()) + u16::from(self.glyph.is_some())
    }

    pub(super) fn end(&self) -> u16 {
        self.column + self.width()
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lane {
    /// The `visible_until` with which the lane was built.
    until: Time,
    pub stretches: Vec<Stretch>,
    pub marks: Vec<Mark>,
}

/// Picks which of a lane's items to draw, and returns their indices.
///
/// A long run has more items than fit, so this keeps a few for each column. `count_until` must return the number of
/// items up to a given time.
fn indices_to_draw(axis: &Axis, item_count: usize, count_until: impl Fn(Time) -> usize) -> Vec<usize> {
    // Use one bucket per column. `thinned` counts in half columns.
    const BUCKET_WIDTH_IN_HALF_COLUMNS: usize = 2;
    axis.thinned(item_count, BUCKET_WIDTH_IN_HALF_COLUMNS, count_until)
}

impl Lane {
    /// Adds the visible part of a stretch.
    fn add_stretch(&mut self, from: Time, end: Time, glyph: Glyph, role: StyleRole) {
        if from <= self.until {
            self.stretches.push(Stretch { from, until: Some(end.min(self.until)), glyph, role });
        }
    }

    /// Adds an agent's event that is neither an attempt nor a lookup, such as a backoff or a crash.
    fn add_agent_event(&mut self, event: &Event) {
        let mut mark = |glyph, role| self.marks.push(Mark::symbol(event.at, glyph, role));
        match event.what {
            EventKind::Paused { until: pause_end } => self.add_stretch(event.at, pause_end, Glyph::Dot, StyleRole::Dim),
            EventKind::HarnessCrashed { until: resumes_at } => {
                mark(Glyph::Crashed, StyleRole::Bad);
                self.add_stretch(event.at, resumes_at, Glyph::Down, FAILURE_COLOUR);
            }
            EventKind::HarnessResumed { .. } => mark(Glyph::Resumed, StyleRole::Title),
            EventKind::Resending { .. } => mark(SDK_RETRY_GLYPH, SDK_RETRY_COLOUR),
            EventKind::NothingToRead { .. } => mark(Glyph::Lookup, FAILURE_COLOUR),
            // The agent finds a saved success, and sends nothing: `•`.
            EventKind::Remembered => mark(SAVED_SUCCESS_GLYPH, StyleRole::Good),
            attempt_event!() | wire_event!() | ledger_event!() | service_event!() | EventKind::Ended { .. } => {}
        }
    }

    fn add_attempt(&mut self, attempt: &Attempt, role: StyleRole) {
        // An unfinished attempt extends to its timeout, if it has one. `add_stretch` cuts off the future part.
        let end = attempt.ended.map(|(at, _)| at).or(attempt.times_out_at).unwrap_or(self.until);
        self.add_stretch(attempt.started_at, end, HEAVY_LINE, role);
        self.marks.push(Mark::word(attempt.started_at, attempt.number.to_string(), StyleRole::Title));
        let Some((at, ending)) = attempt.ended else { return };
        self.marks.extend(match ending {
            AttemptEnd::TimedOut => Some(Mark::symbol(at, Glyph::TimedOut, StyleRole::Unknown)),
            AttemptEnd::Answered(Response::Refused(_)) => Some(Mark::symbol(at, Glyph::Trouble, StyleRole::Bad)),
            AttemptEnd::Answered(Response::Error { .. } | Response::Broken { .. }) => {
                Some(Mark::symbol(at, Glyph::Trouble, FAILURE_COLOUR))
            }
            AttemptEnd::Answered(_) | AttemptEnd::Abandoned => None,
        });
    }

    fn add_lookup(&mut self, lookup: &Lookup) {
        let end = lookup.ended.map_or(self.until, |(at, _)| at);
        self.add_stretch(lookup.asked_at, end, HEAVY_LINE, StyleRole::Lookup);
        self.marks.push(Mark::symbol(lookup.asked_at, Glyph::Lookup, StyleRole::Lookup));
        self.marks.extend(match lookup.ended {
            Some((at, LookupEnd::TimedOut)) => Some(Mark::symbol(at, Glyph::TimedOut, StyleRole::Unknown)),
            Some((at, LookupEnd::Failed)) => Some(Mark::symbol(at, Glyph::Trouble, FAILURE_COLOUR)),
            _ => None,
        });
    }
}

/// An agent's attempts, backoffs, lookups, crashes and report.
pub fn agent(trace: &Trace, agent: AgentId, axis: &Axis, visible_until: Time) -> Lane {
    let snapshot = Snapshot::at(trace, visible_until);
    let mut lane = Lane { until: visible_until, ..Lane::default() };
    // Any further agent, such as a second worker, gets another colour than the first.
    let role = if agent.index() == 0 { StyleRole::Request } else { StyleRole::Other };
    let actions = trace.agent_actions(agent, visible_until);
    let shown: Vec<Action> = indices_to_draw(axis, actions.len(), |at| trace.agent_actions(agent, at).len())
        .into_iter()
        .map(|n| actions[n])
        .collect();

    // A later stretch is drawn on top of an earlier one. Attempts thus cover backoffs, and lookups cover attempts.
    for event in shown.iter().filter_map(|action| action.event(trace)) {
        lane.add_agent_event(event);
    }
    for &Action { done: subject, .. } in &shown {
        if let ActionSubject::Attempt(index) = subject {
            lane.add_attempt(&snapshot.attempt(index), role);
        }
    }
    for &Action { done: subject, .. } in &shown {
        if let ActionSubject::Lookup(index) = subject {
            lane.add_lookup(&snapshot.lookup(index));
        }
    }

    if let Some((at, report)) = snapshot.report_of(agent) {
        let OutcomeStyle { role, glyph } = report_style(report);
        let status = match report {
            Report::Completed => " completed",
            Report::Failed | Report::FailedBecause(_) => " failed",
            Report::UnknownEscalate => " unknown",
        };
        lane.marks.push(Mark { word: status.to_owned(), ..Mark::symbol(at, glyph, role) });
    }
    lane.marks = place_marks(axis, lane.marks);
    lane
}

/// The service's commits, replays, refusals, errors, reads, processing times and outages.
pub fn ledger(trace: &Trace, axis: &Axis, visible_until: Time) -> Lane {
    let mut lane =
        Lane { until: visible_until, stretches: ledger_stretches(trace, axis, visible_until), marks: Vec::new() };
    let mut marks = Vec::new();

    let actions = trace.service_actions(visible_until);
    for index in indices_to_draw(axis, actions.len(), |at| trace.service_actions(at).len()) {
        let Some(event) = actions[index].event(trace) else { continue };
        let word = |word: String, role| Mark::word(event.at, word, role);
        let symbol = |glyph, role| Mark::symbol(event.at, glyph, role);
        marks.push(match event.what {
            EventKind::Began { until: work_end, .. } => {
                lane.add_stretch(event.at, work_end, Glyph::Working, StyleRole::Response);
                continue;
            }
            // A request waits, because another request with the same key is in progress.
            EventKind::Held { until: held_until, .. } => {
                lane.add_stretch(event.at, held_until.unwrap_or(visible_until), Glyph::Working, StyleRole::Late);
                continue;
            }
            // The effect existed before the run started.
            EventKind::Stood { charge } => word(trace.effect_id(charge), StyleRole::Dim),
            EventKind::Committed { charge, .. } => {
                let is_first = trace.ledger().get(charge.index()).is_none_or(|entry| entry.nth == 1);
                word(trace.effect_id(charge), if is_first { StyleRole::Good } else { StyleRole::Alarm })
            }
            EventKind::Replayed { charge: Some(charge), .. } => {
                word(format!("={}", trace.effect_id(charge)), StyleRole::Response)
            }
            // The service replays a success, although a crash left the key without an effect.
            EventKind::Replayed { charge: None, .. } => word("=0".to_owned(), StyleRole::Bad),
            EventKind::Refused { .. } => symbol(Glyph::Trouble, StyleRole::Bad),
            EventKind::Failed { .. } | EventKind::ReadFailed { .. } => symbol(Glyph::Trouble, FAILURE_COLOUR),
            EventKind::ServiceCrashed { .. } => symbol(Glyph::Crashed, StyleRole::Bad),
            // The service is down, and drops a message.
            EventKind::Unheard { .. } => symbol(Glyph::Lost, FAILURE_COLOUR),
            EventKind::Read { .. } => symbol(Glyph::Lookup, StyleRole::Lookup),
            attempt_event!() | agent_event!() | wire_event!() | EventKind::Ended { .. } => continue,
        });
    }

    for outage in &trace.scenario().fault.plan.outages {
        lane.add_stretch(Time::ZERO + outage.from, Time::ZERO + outage.until, Glyph::Down, FAILURE_COLOUR);
    }
    let expiries = trace.expiries(visible_until);
    let indices = indices_to_draw(axis, expiries.len(), |at| trace.expiries(at).len()).into_iter();
    marks.extend(indices.map(|index| expiries[index]).map(|(at, _)| Mark::symbol(at, Glyph::Expired, StyleRole::Late)));
    lane.marks = place_marks(axis, marks);
    lane
}

/// A thin line for the whole run, and on top of it a heavy line for each period in which the ledger has an effect.
fn ledger_stretches(trace: &Trace, axis: &Axis, visible_until: Time) -> Vec<Stretch> {
    let lane_end = last_stretch_end(trace, visible_until);
    // An observed run may not show the ledger. A plain line would claim that the ledger is empty.
    let baseline = if trace.knows_ledger() { Glyph::Horizontal } else { Glyph::Unsure };
    let mut stretches = vec![Stretch { from: Time::ZERO, until: lane_end, glyph: baseline, role: StyleRole::Dim }];

    let statuses = trace.ledger_statuses(visible_until);
    for index in indices_to_draw(axis, statuses.len(), |at| trace.ledger_statuses(at).len()) {
        let (from, status) = statuses[index];
        if status.empty {
            continue;
        }
        let role = if status.duplicate { DUPLICATE_COLOUR } else { SINGLE_EFFECT_COLOUR };
        let next_change = statuses.get(index + 1).map(|(at, _)| *at);
        stretches.push(Stretch { from, until: next_change.or(lane_end), glyph: HEAVY_LINE, role });
    }
    stretches
}

/// What an agent believes about its operation over time, such as that it is done.
pub fn belief(trace: &Trace, agent: AgentId, axis: &Axis, visible_until: Time) -> Lane {
    let beliefs = trace.beliefs(agent, visible_until);
    let effect = trace.task_of(agent).effect();
    let mut lane = Lane { until: visible_until, ..Lane::default() };
    for index in indices_to_draw(axis, beliefs.len(), |at| trace.beliefs(agent, at).len()) {
        let (from, (belief, is_wrong)) = beliefs[index];
        let (role, glyph) = if is_wrong { (StyleRole::Bad, Glyph::Failed) } else { belief_style(belief) };
        let next_change = beliefs.get(index + 1).map(|(at, _)| *at);
        let stretch_end = next_change.or_else(|| last_stretch_end(trace, visible_until));
        lane.stretches.push(Stretch { from, until: stretch_end, glyph: Glyph::Dot, role });

        let word = if is_wrong { "wrong" } else { belief.word() };
        let detail = match belief {
            Belief::Done | Belief::Several => format!(": {}", trace.believed_done(agent, belief)),
            Belief::Refused if is_wrong => format!(": no {}", effect.noun),
            Belief::Waiting | Belief::Unknown | Belief::Refused => String::new(),
        };
        let labels = [format!("{word}{detail}"), word.to_owned()];

        let column = axis.column(from);
        let label_columns_max = match next_change {
            // Leave a blank column before the next label.
            Some(at) => axis.column(at).saturating_sub(column).saturating_sub(1),
            None => axis.columns.saturating_sub(column),
        };
        let mark = match labels.into_iter().find(|label| label.len() <= usize::from(label_columns_max)) {
            Some(label) => Mark::word(from, label, role),
            None => Mark::symbol(from, glyph, role),
        };
        lane.marks.push(Mark { column, ..mark });
    }
    lane
}

/// The style of a belief that the ledger does not contradict.
const fn belief_style(belief: Belief) -> (StyleRole, Glyph) {
    match belief {
        Belief::Waiting => (StyleRole::Dim, Glyph::Dot),
        Belief::Unknown => (StyleRole::Unknown, Glyph::Unsure),
        Belief::Done | Belief::Several => (StyleRole::Good, Glyph::Done),
        Belief::Refused => (StyleRole::Bad, Glyph::Trouble),
    }
}

/// The end of a lane's last stretch. Once the run is over, it is `None`, which extends to the end of the axis.
fn last_stretch_end(trace: &Trace, visible_until: Time) -> Option<Time> {
    let is_over = visible_until >= trace.end() && trace.has_ended();
    if is_over { None } else { Some(visible_until) }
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
                    // Only marks that are one column wide may be overlapped.
                    let words = lane.marks.iter().enumerate().filter(|(_, mark)| mark.width() > 1);
                    for (n, word) in words {
                        let later = &lane.marks[n + 1..];
                        assert!(later.iter().all(|mark| word.end() <= mark.column), "{columns} {word:?} {later:?}");
                    }
                }
            }
        }
    }
}
