//! An agent's lane: what it is doing, and then what it has reported.

use retryscope_core::internal::names;
use retryscope_core::internal::steps::{self, StepKind};

use super::axis::{Axis, NAME_COLUMNS};
use super::bars::{self, Bar};
use super::{Piece, columns};
use crate::explain::wording::operation_of;
use crate::model::{AgentId, Time};
use crate::stage::scene::Scene;
use crate::theme::symbols::{LEFT, RIGHT, Stroke};
use crate::theme::{Glyph, StyleRole};
use crate::trace::world::AttemptEnd;
use crate::trace::{Event, EventKind, Message, Payload, Report, Response, Trace};
use crate::widgets::outcome::reported;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    Waiting,
    TimedOut,
    Error,
    Success,
    Idle,
    Checking,
    Retrying,
    /// A real client's later attempt, which may be a retry or another task.
    Attempt(u32),
    Crashed,
    Reported(Report),
    /// A person has decided about a report of unknown.
    Resolved,
}

impl Phase {
    fn bar(self, from: Time) -> Bar {
        let bar = |role, words: &[&str]| Bar::new(from, role, words);
        match self {
            Self::Waiting => bar(StyleRole::Text, &["waits"]),
            Self::TimedOut => Bar { glyph: Some(Glyph::TimedOut), ..bar(StyleRole::Unknown, &["timed out"]) },
            Self::Error => bar(StyleRole::Unknown, &["got an error", "error"]),
            Self::Success => bar(StyleRole::Good, &["got a success", "success"]),
            Self::Idle => bar(StyleRole::Dim, &["pauses"]),
            Self::Checking => Bar { is_essential: true, ..bar(StyleRole::Unknown, &["checks", "check"]) },
            Self::Retrying => Bar { is_essential: true, ..bar(StyleRole::Unknown, &["retries", "retry"]) },
            Self::Attempt(number) => {
                Bar { is_essential: true, ..bar(StyleRole::Text, &[&format!("attempt {number}")]) }
            }
            Self::Crashed => Bar { glyph: Some(Glyph::Crashed), ..bar(StyleRole::Lost, &["crashed"]) },
            Self::Reported(report) => bar(reported(report).0, &[names::of_report(report)]),
            Self::Resolved => bar(StyleRole::Honest, &["resolved by a person", "resolved"]),
        }
    }

    /// Whether `next` is a later step of the same recovery.
    const fn leads_to(self, next: Self) -> bool {
        matches!(self, Self::TimedOut | Self::Error | Self::Idle | Self::Checking)
            && matches!(next, Self::Checking | Self::Retrying)
    }
}

pub(super) fn name(trace: &Trace, agent: AgentId) -> String {
    match operation_of(trace, agent) {
        _ if trace.agents().len() == 1 => "Agent".to_owned(),
        Some(id) if columns(id) <= NAME_COLUMNS => id.to_owned(),
        _ => format!("Agent {}", agent.index() + 1),
    }
}

pub(super) fn lane(scene: &Scene<'_>, agent: AgentId, axis: &Axis, head: u16) -> Vec<Piece> {
    let mut pieces = bars::place(scene.appearance, axis, &joined(&phases(scene, agent), axis), head);
    let first_free = pieces.iter().map(|piece| piece.column + columns(&piece.text)).fold(head, u16::max);
    pieces.extend(deadline(scene, agent, axis, first_free).into_iter().flatten());
    pieces
}

/// A dashed line to the time at which the running attempt will time out, unless a response arrives first.
fn deadline(scene: &Scene<'_>, agent: AgentId, axis: &Axis, first_free: u16) -> Option<[Piece; 2]> {
    let attempt = scene.world.last_attempt_of(agent).filter(|attempt| attempt.ended.is_none())?;
    let column = axis.column(attempt.times_out_at.filter(|at| *at <= axis.end)?);
    let appearance = scene.appearance;
    let style = appearance.quiet(StyleRole::Unknown);
    (first_free <= column).then(|| {
        [
            Piece::repeated(first_free..column, appearance.stroke_of(Stroke::Dashed, LEFT | RIGHT), style),
            Piece::new(column, format!("{} timeout", appearance.glyph(Glyph::TimedOut)), style),
        ]
    })
}

/// One bar for each phase, except that a step of a recovery that is too short for its word joins the next step.
fn joined(phases: &[(Time, Phase)], axis: &Axis) -> Vec<Bar> {
    let mut bars: Vec<Bar> = Vec::new();
    for (index, (from, phase)) in phases.iter().enumerate() {
        let mut bar = phase.bar(*from);
        let is_short =
            |earlier: &mut Bar| axis.column(*from) - axis.column(earlier.from) < columns(&earlier.words[0]) + 2;
        if index > 0
            && phases[index - 1].1.leads_to(*phase)
            && let Some(earlier) = bars.pop_if(is_short)
        {
            bar = Bar { from: earlier.from, glyph: earlier.glyph, ..bar };
        }
        bars.push(bar);
    }
    bars
}

/// The agent's phases up to the clock, each with its start.
fn phases(scene: &Scene<'_>, agent: AgentId) -> Vec<(Time, Phase)> {
    let now = scene.settled();
    let mut steps = steps::all(scene.trace).iter().filter(|step| step.agent == agent && step.at <= now).peekable();
    let mut history = History::default();
    for (count, event) in (0..).zip(scene.trace.during(Time::ZERO, now)) {
        while let Some(step) = steps.next_if(|step| step.after_events <= count) {
            history.enter(step.at, after_step(step.what));
        }
        if event.agent == agent {
            let phase = history.apply(scene, event);
            history.enter(event.at, phase);
        }
    }
    for step in steps {
        history.enter(step.at, after_step(step.what));
    }
    history.phases
}

const fn after_step(step: StepKind) -> Option<Phase> {
    match step {
        StepKind::Waits(_) => Some(Phase::Waiting),
        StepKind::PersonDecides { is_accepted: true, .. } => Some(Phase::Resolved),
        _ => None,
    }
}

#[derive(Default)]
struct History {
    phases: Vec<(Time, Phase)>,
    has_attempted: bool,
    /// The attempts without an end. A real client can have several.
    open: Vec<u32>,
    report: Option<Report>,
}

impl History {
    fn enter(&mut self, at: Time, phase: Option<Phase>) {
        if let Some(phase) = phase {
            self.phases.pop_if(|(from, earlier)| *from == at && *earlier == Phase::Idle);
            self.phases.push((at, phase));
        }
    }

    /// Returns the phase that the event starts, if any.
    fn apply(&mut self, scene: &Scene<'_>, event: &Event) -> Option<Phase> {
        match event.what {
            EventKind::AttemptStarted { attempt, .. } => {
                self.open.push(attempt);
                let later = if scene.trace.observed().is_some() { Phase::Attempt(attempt) } else { Phase::Retrying };
                Some(if std::mem::replace(&mut self.has_attempted, true) { later } else { Phase::Waiting })
            }
            EventKind::TimedOut { attempt } => Some(self.close(attempt, Phase::TimedOut)),
            EventKind::LookupTimedOut { .. } => Some(Phase::TimedOut),
            EventKind::Sent(Message { payload: Payload::Lookup { .. }, .. }) => Some(Phase::Checking),
            EventKind::Arrived(id) => match scene.trace.message(id).payload {
                Payload::Response { attempt, answer, .. } => {
                    // An SDK that resends keeps the response from the agent.
                    let end = Some((event.at, AttemptEnd::Answered(answer)));
                    let is_end = scene.world.attempts().any(|it| it.agent == event.agent && it.ended == end);
                    let phase = if matches!(answer, Response::Success { .. }) { Phase::Success } else { Phase::Error };
                    is_end.then(|| self.close(attempt, phase))
                }
                Payload::Finding { .. } => Some(Phase::Idle),
                Payload::LookupFailed { .. } => Some(Phase::Error),
                _ => None,
            },
            EventKind::HarnessCrashed { .. } => {
                self.open.clear();
                let is_repeated_turn = steps::repeats_turn(scene.trace, event.agent, event.at);
                Some(if is_repeated_turn { Phase::Idle } else { Phase::Crashed })
            }
            EventKind::HarnessResumed { progress_kept, .. } => {
                if !progress_kept {
                    self.report = None;
                }
                Some(self.report.map_or(Phase::Idle, Phase::Reported))
            }
            EventKind::Reported(report) => {
                self.report = Some(report);
                Some(Phase::Reported(report))
            }
            _ => None,
        }
    }

    fn close(&mut self, attempt: u32, phase: Phase) -> Phase {
        self.open.retain(|open| *open != attempt);
        if self.open.is_empty() { phase } else { Phase::Waiting }
    }
}
