//! The rows of the Agent pane.

use ratatui::text::Line;

use crate::model::text::width;
use crate::model::{AgentId, ArgsId};
use crate::trace::event::{attempt_event, ledger_event, service_event, wire_event};
use crate::trace::world::{Activity, Attempt, AttemptEnd, Lookup, LookupEnd};
use crate::trace::{Belief, Event, EventKind, Response};
use crate::tui::theme::{Glyph, StyleRole};
use crate::tui::view::Scene;
use crate::tui::view::lines::{self, LineBuilder, best_fit};
use crate::tui::view::outcome::{believed, refusal_label};

/// Narrower panes label an attempt with its number alone.
const WIDE: usize = 24;
/// The longest bar of an attempt's timer.
const TIMER_MAX: usize = 15;

/// An attempt's rows: its state, and optionally its key.
pub(super) struct AttemptRows<'a> {
    scene: &'a Scene<'a>,
    index: usize,
    attempt: Attempt,
    /// How its arguments differ from the first attempt's, with a leading space. Empty if they do not.
    changes: String,
    columns: usize,
}

impl<'a> AttemptRows<'a> {
    pub(super) fn new(scene: &'a Scene<'a>, index: usize, first_args: Option<ArgsId>, columns: usize) -> Self {
        let attempt = scene.world.attempt(index);
        let changes = changed_arguments(scene, &attempt, first_args);
        Self { scene, index, attempt, changes, columns }
    }

    pub(super) const fn has_key(&self) -> bool {
        self.attempt.key.is_some()
    }

    /// `attempt 1 ◷ timed out 00:30`.
    pub(super) fn state(&self) -> Line<'static> {
        attempt_state(self.scene, &self.attempt, self.columns).line()
    }

    /// The state and the changed arguments, for an attempt that has no row for its key.
    pub(super) fn state_with_changes(&self) -> Line<'static> {
        let state = attempt_state(self.scene, &self.attempt, self.columns.saturating_sub(width(&self.changes)));
        state.text_if_fits(StyleRole::Late, self.changes.clone(), self.columns).line()
    }

    /// The key and the changed arguments. The key keeps at least half of the row.
    pub(super) fn key(&self) -> Line<'static> {
        let key_columns = self.columns.saturating_sub(width(&self.changes)).max(self.columns / 2);
        let key = self.scene.with_key(self.key_label(), self.attempt.key, key_columns);
        key.text_if_fits(StyleRole::Title, self.changes.clone(), self.columns).line()
    }

    /// Real clients' keys are hard to compare by eye, so they are labelled "same" or "new".
    fn key_label(&self) -> LineBuilder {
        let indent = LineBuilder::new(self.scene.appearance).text(StyleRole::Text, "   ");
        if self.index == 0 || self.scene.trace.observed().is_none() {
            return indent;
        }
        match self.scene.world.attempt(self.index - 1).key {
            None => indent,
            previous if previous == self.attempt.key => indent.text(StyleRole::Good, "same "),
            Some(_) => indent.text(StyleRole::Title, "new "),
        }
    }
}

/// The displayed arguments that differ from the first attempt's, with a leading space.
fn changed_arguments(scene: &Scene<'_>, attempt: &Attempt, first: Option<ArgsId>) -> String {
    let shown = |args| scene.trace.task_of(attempt.agent).effect().shown(scene.trace.args(args));
    let Some((args, first)) = attempt.args.zip(first).filter(|(args, first)| args != first) else {
        return String::new();
    };
    let original = shown(first);
    shown(args).iter().filter(|part| !original.contains(part)).flat_map(|part| [" ", part]).collect()
}

/// The row of an event that is neither an attempt nor a lookup, if the agent notices it.
pub(super) fn other_event(scene: &Scene<'_>, event: &Event, columns: usize) -> Option<Line<'static>> {
    let entry = |glyph, role, text| Some(scene.entry(event.at, glyph, role, text, columns));
    match event.what {
        EventKind::Resending { until, .. } => {
            let words = scene.margin(event.at == scene.world.at).text(StyleRole::Text, "  ");
            Some(
                words.glyph(StyleRole::Late, Glyph::More).text(StyleRole::Late, " SDK retry").at(until, columns).line(),
            )
        }
        EventKind::NothingToRead { .. } => entry(Glyph::Lookup, StyleRole::Lost, "cannot look up"),
        EventKind::Remembered => entry(Glyph::Done, StyleRole::Good, "cached success"),
        EventKind::HarnessCrashed { .. } => entry(Glyph::Crashed, StyleRole::Bad, "crashed"),
        EventKind::HarnessResumed { key_kept: true, .. } => entry(Glyph::Resumed, StyleRole::Title, "restarted"),
        EventKind::HarnessResumed { .. } => entry(Glyph::Resumed, StyleRole::Title, "restarted, key lost"),
        attempt_event!()
        | wire_event!()
        | ledger_event!()
        | service_event!()
        | EventKind::Paused { .. }
        | EventKind::Ended { .. } => None,
    }
}

/// The current backoff or downtime.
pub(super) fn wait(scene: &Scene<'_>, agent: AgentId, columns: usize) -> Option<Line<'static>> {
    let (text, until) = match scene.world.doing_of(agent) {
        Activity::Pausing { until } => (" backoff", until),
        Activity::Down { until } => (" down", until),
        _ => return None,
    };
    let words = LineBuilder::new(scene.appearance).text(StyleRole::Text, text);
    Some(words.text_if_fits(StyleRole::Dim, format!(" until {until}"), columns).line())
}

fn attempt_state(scene: &Scene<'_>, attempt: &Attempt, columns: usize) -> LineBuilder {
    let is_new = attempt.ended.map_or(attempt.started_at, |(at, _)| at) == scene.world.at;
    let noun = if columns >= WIDE { "attempt " } else { "" };
    let words = scene.margin(is_new).text(StyleRole::Title, format!("{noun}{} ", attempt.number));
    let Some((at, end)) = attempt.ended else { return with_timer(words, scene, attempt, columns) };
    let (role, glyph, text): (_, _, &str) = match end {
        AttemptEnd::TimedOut => (StyleRole::Unknown, Glyph::TimedOut, "timed out"),
        AttemptEnd::Abandoned => (StyleRole::Lost, Glyph::Crashed, "abandoned"),
        AttemptEnd::Answered(answer) => match answer {
            Response::Success { charge: Some(charge), .. } => {
                (StyleRole::Good, Glyph::Done, &format!("ok: {}", scene.trace.effect_id(charge)))
            }
            Response::Success { charge: None, .. } => (StyleRole::Good, Glyph::Done, "ok"),
            Response::Refused(refusal) => (StyleRole::Bad, Glyph::Trouble, refusal_label(refusal)),
            Response::Error { .. } => (StyleRole::Lost, Glyph::Trouble, "server error"),
            Response::Broken { .. } => (StyleRole::Lost, Glyph::Trouble, "disconnected"),
        },
    };
    words.glyph(role, glyph).text(role, format!(" {text}")).at(at, columns)
}

/// Appends the time until the timeout, or the time waited if the timeout is unknown.
fn with_timer(words: LineBuilder, scene: &Scene<'_>, attempt: &Attempt, columns: usize) -> LineBuilder {
    let now = scene.world.at;
    let Some(deadline) = attempt.times_out_at else {
        let waited = format!(" {}", lines::time_left(now.since(attempt.started_at)));
        return words.text(StyleRole::Request, "waiting").text_if_fits(StyleRole::Text, waited, columns);
    };
    let remaining = deadline.since(now);
    let text = format!(" {:>4} left", lines::time_left(remaining));
    let length = columns.saturating_sub(words.width() + text.len()).min(TIMER_MAX);
    let permille = (remaining.as_ms() * 1_000).checked_div(deadline.since(attempt.started_at).as_ms()).unwrap_or(0);
    words.bar(StyleRole::Request, length, permille, Glyph::TimerFull, Glyph::TimerEmpty).text(StyleRole::Text, text)
}

pub(super) fn lookup(scene: &Scene<'_>, lookup: &Lookup, columns: usize) -> Line<'static> {
    let (role, text): (_, &str) = match lookup.ended.map(|(_, end)| end) {
        None => (StyleRole::Lookup, "waiting"),
        Some(LookupEnd::TimedOut) => (StyleRole::Unknown, "timed out"),
        Some(LookupEnd::Failed) => (StyleRole::Lost, "failed"),
        Some(LookupEnd::Abandoned) => (StyleRole::Lost, "abandoned"),
        Some(LookupEnd::Found(Some(charge))) => (StyleRole::Good, &format!("found {}", scene.trace.effect_id(charge))),
        Some(LookupEnd::Found(None)) => (StyleRole::Lookup, "no match"),
    };
    let at = lookup.ended.map_or(lookup.asked_at, |(at, _)| at);
    let mut words = scene.margin(at == scene.world.at).text(StyleRole::Title, "lookup");
    if columns >= WIDE {
        words = words.pad_to(" attempt 1 ".len()).glyph(role, Glyph::Lookup);
    }
    words.text(role, format!(" {text}")).at(at, columns).line()
}

/// The conclusion that the agent can draw from its own observations, true or not.
pub(super) fn belief(scene: &Scene<'_>, columns: usize) -> Line<'static> {
    let belief = scene.world.belief();
    let text = match belief {
        Belief::Waiting => return Line::default(),
        Belief::Unknown => "unknown".to_owned(),
        Belief::Done | Belief::Several => scene.trace.believed_done(AgentId::default(), belief),
        Belief::Refused => format!("no {}", scene.trace.scenario().task.effect().noun),
    };
    let label = if belief == Belief::Unknown { " Outcome: " } else { " Believes: " };
    let text = best_fit(scene.appearance, &[&*text, belief.word()], columns.saturating_sub(label.len()));
    LineBuilder::new(scene.appearance).text(StyleRole::Dim, label).text(believed(belief, false).0, text).line()
}
