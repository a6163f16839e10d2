//! The Agent pane: attempts, keys and lookups. It shows only what the agent can know, never the ledger.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::lines::{self, LineBuilder, best_fit, draw_newest, extent, lower};
use super::outcome::{believed, refusal_label, reported};
use super::{Scene, write};
use crate::model::text::width;
use crate::model::{AgentId, ArgsId};
use crate::trace::event::{attempt_event, ledger_event, service_event, wire_event};
use crate::trace::world::{Activity, Attempt, AttemptEnd, Lookup, LookupEnd};
use crate::trace::{ActionSubject, Belief, Event, EventKind, Response};
use crate::tui::theme::{Glyph, StyleRole};

/// Narrower panes label an attempt with its number alone.
const WIDE: usize = 24;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    if scene.trace.agents().len() > 1 {
        return draw_several(frame, area, scene);
    }
    let used = draw_history(frame, area, scene, AgentId::default());
    if scene.beliefs && used < area.height.into() {
        write(frame, lower(area, usize::from(area.height) - 1), &belief(scene, area.width.into()));
    }
}

/// Stacks the agents, each under a heading.
fn draw_several(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    let agents = extent(scene.trace.agents().len());
    let (share, remainder) = if area.height < agents { (1, 0) } else { (area.height / agents, area.height % agents) };
    let shown = if area.height < agents { area.height.saturating_sub(1) } else { agents };
    let mut rest = area;
    for (agent, index) in scene.trace.agents().zip(0..shown) {
        let rows = Rect { height: share + u16::from(index < remainder), ..rest };
        rest = lower(rest, rows.height.into());
        write(frame, rows, &heading(scene, agent, area.width.into()));
        draw_history(frame, lower(rows, 1), scene, agent);
    }
    if shown < agents {
        write(
            frame,
            rest,
            &Line::styled(format!(" {} more agents", agents - shown), scene.appearance.style(StyleRole::Dim)),
        );
    }
}

/// `agent 2 unknown` or `agent 2 completed`.
fn heading(scene: &Scene<'_>, agent: AgentId, columns: usize) -> Line<'static> {
    let role = if agent.index() == 0 { StyleRole::Request } else { StyleRole::Other };
    let words = LineBuilder::new(scene.appearance).text(role, format!(" {agent} "));
    match scene.world.report_of(agent) {
        Some((_, report)) => words.cut(reported(report).0, &report.to_string(), columns).line(),
        None if scene.beliefs => words.text(StyleRole::Dim, scene.world.belief_of(agent).word()).line(),
        None => words.line(),
    }
}

/// Draws an agent's most recent actions and returns how many rows they need.
fn draw_history(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>, agent: AgentId) -> usize {
    let world = &scene.world;
    let columns = usize::from(area.width);
    let rows = usize::from(area.height);
    let acts = scene.trace.agent_actions(agent, world.at);
    let entries = acts.last().map_or(0, |last| last.told);
    // A missing key is spelled out only if every entry has two rows. A recording may simply not include keys.
    let shows_missing = 2 * entries < rows && scene.trace.observed().is_none();
    let keys = if shows_missing {
        acts.iter().filter(|act| matches!(act.done, ActionSubject::Attempt(_))).count()
    } else {
        acts.last().map_or(0, |last| last.with_more)
    };
    // Results come first. The newest keys get the remaining rows.
    let mut key_rows = match rows.checked_sub(entries) {
        Some(spare) => keys.min(spare),
        None if rows > 2 => keys,
        None => 0,
    };
    let wait = if entries + key_rows < rows { wait(scene, agent, columns) } else { None };
    let total = entries + key_rows + usize::from(wait.is_some());
    let first_args = acts.iter().find_map(|act| match act.done {
        ActionSubject::Attempt(index) => world.attempt(index).args,
        ActionSubject::Lookup(_) | ActionSubject::Other(_) => None,
    });
    let lines = acts.iter().rev().map(|act| match act.done {
        ActionSubject::Attempt(index) => {
            let attempt = world.attempt(index);
            let changed = changed_arguments(scene, &attempt, first_args);

            if (attempt.key.is_none() && !shows_missing) || key_rows == 0 {
                let state = attempt_state(scene, &attempt, columns.saturating_sub(width(&changed)));
                return [None, Some(state.text_if_fits(StyleRole::Late, changed, columns).line())];
            }
            key_rows -= 1;
            let key = key(scene, index, columns.saturating_sub(width(&changed)).max(columns / 2));
            [
                Some(key.text_if_fits(StyleRole::Title, changed, columns).line()),
                Some(attempt_state(scene, &attempt, columns).line()),
            ]
        }
        ActionSubject::Lookup(index) => [None, Some(lookup(scene, &world.lookup(index), columns))],
        ActionSubject::Other(index) => {
            [None, scene.trace.event(index).and_then(|event| other_event(scene, event, columns))]
        }
    });
    draw_newest(frame, area, scene.appearance, total, std::iter::once([None, wait]).chain(lines));
    total
}

/// An attempt's key. Real clients' keys are hard to compare by eye, so they are labelled "same" or "new".
fn key(scene: &Scene<'_>, index: usize, columns: usize) -> LineBuilder {
    let key = scene.world.attempt(index).key;
    let previous =
        if index > 0 && scene.trace.observed().is_some() { scene.world.attempt(index - 1).key } else { None };
    let words = LineBuilder::new(scene.appearance).text(StyleRole::Text, "   ");
    let words = match previous {
        None => words,
        Some(_) if previous == key => words.text(StyleRole::Good, "same "),
        Some(_) => words.text(StyleRole::Title, "new "),
    };
    scene.with_key(words, key, columns)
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

fn other_event(scene: &Scene<'_>, event: &Event, columns: usize) -> Option<Line<'static>> {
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
fn wait(scene: &Scene<'_>, agent: AgentId, columns: usize) -> Option<Line<'static>> {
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
            Response::Success { charge: Some(charge), .. } => (StyleRole::Good, Glyph::Done, &format!("ok: {charge}")),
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
    let length = columns.saturating_sub(words.width() + text.len()).min(15);
    let permille = (remaining.as_ms() * 1_000).checked_div(deadline.since(attempt.started_at).as_ms()).unwrap_or(0);
    words.bar(StyleRole::Request, length, permille, Glyph::TimerFull, Glyph::TimerEmpty).text(StyleRole::Text, text)
}

fn lookup(scene: &Scene<'_>, lookup: &Lookup, columns: usize) -> Line<'static> {
    let (role, text): (_, &str) = match lookup.ended.map(|(_, end)| end) {
        None => (StyleRole::Lookup, "waiting"),
        Some(LookupEnd::TimedOut) => (StyleRole::Unknown, "timed out"),
        Some(LookupEnd::Failed) => (StyleRole::Lost, "failed"),
        Some(LookupEnd::Abandoned) => (StyleRole::Lost, "abandoned"),
        Some(LookupEnd::Found(Some(charge))) => (StyleRole::Good, &format!("found {charge}")),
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
fn belief(scene: &Scene<'_>, columns: usize) -> Line<'static> {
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
