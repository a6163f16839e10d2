//! The pane of the agent: what the client has seen, what it may conclude, what it reports. Where there are several, one
//! above the other.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::lines::{self, Words, cut_key, extent, lower, newest, write_all};
use super::outcome::{looks, reported, told};
use super::{Scene, write};
use crate::model::text::width;
use crate::model::{AgentId, ArgsId};
use crate::trace::event::{attempt_event, ledger_event, service_event, wire_event};
use crate::trace::world::{Attempt, AttemptEnd, Doing, Lookup, LookupEnd};
use crate::trace::{Act, Answer, Belief, Done, Event, Key, Refusal, Trace, What};
use crate::tui::theme::{Glyph, StyleRole};

/// The least columns in which a part of a key is worth showing beside a word about it.
pub(super) const KEY_MIN: usize = 8;

/// Attempts and lookups in order; belief and report at the foot, always in sight.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    if scene.trace.agents().len() > 1 {
        return several(frame, area, scene);
    }
    let agent = AgentId::default();
    let columns = usize::from(area.width);
    let high = usize::from(area.height);
    let mut feet = vec![belief(scene, columns), report(scene, columns)];
    let acts = scene.trace.acts(agent, scene.world.at);
    // What is said elsewhere as well pushes nothing out of sight.
    if scene.world.ended && rows_of(acts, true) + feet.len() < high {
        feet.push(outcome(scene, columns));
    }
    let below = lower(area, high.saturating_sub(feet.len()));
    seen(frame, Rect { height: area.height - below.height, ..area }, scene, agent);
    write_all(frame, below, feet);
}

/// How many rows a run fills at most: what is told of each agent, and how it stands.
pub(super) fn rows(trace: &Trace) -> usize {
    let feet = if trace.agents().len() > 1 { 1 } else { 3 };
    trace.agents().map(|agent| rows_of(trace.acts(agent, trace.end()), true) + feet).sum()
}

/// How many rows it takes to tell of acts; `with_more` with their keys or charges.
pub(super) fn rows_of(acts: &[Act], with_more: bool) -> usize {
    acts.last().map_or(0, |last| last.told + if with_more { last.with_more } else { 0 })
}

/// Each agent under a line of its own that tells how it stands. They share the height.
fn several(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    let columns = usize::from(area.width);
    let agents = extent(scene.trace.agents().len());
    let (share, over) = if area.height < agents { (1, 0) } else { (area.height / agents, area.height % agents) };
    // One row is kept to say how many have no room.
    let fitting = if area.height < agents { area.height.saturating_sub(1) } else { agents };
    let mut rest = area;
    for (agent, n) in scene.trace.agents().zip(0..fitting) {
        let rows = Rect { height: share + u16::from(n < over), ..rest };
        rest = lower(rest, rows.height.into());
        write(frame, rows, &heading(scene, agent, columns));
        seen(frame, lower(rows, 1), scene, agent);
    }
    if fitting < agents {
        let text = format!(" {} more agents", agents - fitting);
        write(frame, rest, &Line::styled(text, scene.look.style(StyleRole::Dim)));
    }
}

/// `agent 2 unknown`, `agent 2 done, completed`, and in the end what it came to.
fn heading(scene: &Scene<'_>, agent: AgentId, columns: usize) -> Line<'static> {
    let role = if agent.index() == 0 { StyleRole::Request } else { StyleRole::Other };
    // Where it is narrow, the number alone names the agent.
    let name = if columns < 26 { format!(" {} ", agent.index() + 1) } else { format!(" {agent} ") };
    let words = Words::new(scene.look).say(role, name);
    let has_outcome = scene.world.ended && scene.trace.half_known().is_none();
    let kinds = if has_outcome { scene.trace.kinds() } else { Vec::new() };
    if let Some(kind) = kinds.get(agent.index()) {
        let marks = looks(*kind);
        return words.glyph(marks.role, marks.glyph).cut(marks.role, &format!(" {kind}"), columns).line();
    }
    let (role, _, belief) = scene.believed(agent);
    let words = words.say(role, belief);
    match scene.world.report_of(agent) {
        Some((_, report)) => words.cut(reported(report).0, &format!(", {report}"), columns).line(),
        None => words.line(),
    }
}

/// What an agent has seen and done, in order, and last what it waits for, where that has room.
fn seen(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>, agent: AgentId) {
    let world = &scene.world;
    let columns = usize::from(area.width);
    let rows = usize::from(area.height);
    let acts = scene.trace.acts(agent, world.at);
    // What became of the attempts is worth more than their keys: the newest of these have the rows that are left.
    let told = rows_of(acts, false);
    let all = rows_of(acts, true);
    let (all, mut keys) = match rows.checked_sub(told) {
        Some(left) => (all.min(rows), left),
        None if rows > 2 => (all, all),
        None => (told, 0),
    };
    let first = acts.iter().find_map(|act| match act.done {
        Done::Attempt(place) => world.attempt(place).args,
        Done::Lookup(_) | Done::Other(_) => None,
    });
    let lines = acts.iter().rev().map(|act| match act.done {
        Done::Attempt(place) => {
            let lines = attempt(scene, place, first, keys > 0, columns);
            keys -= lines[0].iter().len();
            lines
        }
        Done::Lookup(place) => [None, Some(lookup(scene, &world.lookup(place), columns))],
        Done::Other(place) => [None, scene.trace.event(place).and_then(|event| besides(scene, event, columns))],
    });
    let pause = pause(scene, agent, columns).filter(|_| all < rows);
    newest(frame, area, scene.look, all + pause.iter().len(), std::iter::once([None, pause]).chain(lines));
}

/// An attempt: its key, if that is told, which stands below what became of it.
fn attempt(
    scene: &Scene<'_>,
    place: usize,
    first: Option<ArgsId>,
    keys: bool,
    columns: usize,
) -> [Option<Line<'static>>; 2] {
    let attempt = scene.world.attempt(place);
    let changed = changed(scene, &attempt, first);
    let state = state(scene, &attempt, columns);
    let Some(key) = attempt.key.filter(|_| keys) else {
        return [None, Some(state.fitting(StyleRole::Late, changed, columns).line())];
    };
    let (role, said) = key_said(scene, place, key);
    let room = columns.saturating_sub(5 + said.len() + width(&changed));
    let words = Words::new(scene.look).say(role, format!("   {said}"));
    // Where the word says enough, a stump of the key does not.
    let words = if role == StyleRole::Dim || room >= KEY_MIN {
        words.say(StyleRole::Dim, format!(" {}", cut_key(scene.look, &scene.trace.key_text(key), room)))
    } else {
        words
    };
    [Some(words.fitting(StyleRole::Late, changed, columns).line()), Some(state.line())]
}

/// How the key of an attempt is called: where real clients make up their own, by whether the attempt before had it too.
fn key_said(scene: &Scene<'_>, place: usize, key: Key) -> (StyleRole, &'static str) {
    let before = place.checked_sub(1).filter(|_| scene.trace.observed().is_some());
    match before.and_then(|before| scene.world.attempt(before).key) {
        None => (StyleRole::Dim, "key"),
        Some(before) if before == key => (StyleRole::Good, "same key"),
        Some(_) => (StyleRole::Late, "other key"),
    }
}

/// What is shown of what an attempt asks for, and was not asked for at first.
fn changed(scene: &Scene<'_>, attempt: &Attempt, first: Option<ArgsId>) -> String {
    let shown = |args| scene.trace.task_of(attempt.agent).effect().shown(scene.trace.args(args));
    let Some((args, first)) = attempt.args.zip(first).filter(|(args, first)| args != first) else {
        return String::new();
    };
    let before = shown(first);
    let changed: Vec<String> = shown(args).into_iter().filter(|part| !before.contains(part)).collect();
    if changed.is_empty() { String::new() } else { format!("  {}", changed.join(" ")) }
}

fn besides(scene: &Scene<'_>, event: &Event, columns: usize) -> Option<Line<'static>> {
    let say = |glyph, role, text| Some(scene.entry(event.at, glyph, role, text, columns));
    match event.what {
        What::Resending { until, .. } => {
            let said = if until > scene.world.at { " again at" } else { " sent again" };
            let words = scene.margin(event.at == scene.world.at).say(StyleRole::Text, "  ");
            Some(words.glyph(StyleRole::Late, Glyph::More).say(StyleRole::Late, said).at(until, columns).line())
        }
        What::NothingToRead { .. } => say(Glyph::Lookup, StyleRole::Lost, "nothing to read"),
        What::Remembered => say(Glyph::Done, StyleRole::Good, "remembered success"),
        What::HarnessCrashed { .. } => say(Glyph::Crashed, StyleRole::Bad, "crashes"),
        What::HarnessResumed { key_kept: true, .. } => say(Glyph::Resumed, StyleRole::Title, "resumes"),
        What::HarnessResumed { .. } => say(Glyph::Resumed, StyleRole::Title, "resumes without its key"),
        attempt_event!()
        | wire_event!()
        | ledger_event!()
        | service_event!()
        | What::Paused { .. }
        | What::Ended { .. } => None,
    }
}

/// What the agent waits for, where that is only the clock.
fn pause(scene: &Scene<'_>, agent: AgentId, columns: usize) -> Option<Line<'static>> {
    let (text, until) = match scene.world.doing_of(agent) {
        Doing::Pausing { until } => ("   pauses", until),
        Doing::Down { until } => ("   down", until),
        _ => return None,
    };
    let words = Words::new(scene.look).say(StyleRole::Text, text);
    Some(words.fitting(StyleRole::Dim, format!(" until {until}"), columns).line())
}

fn state(scene: &Scene<'_>, attempt: &Attempt, columns: usize) -> Words {
    let Some((at, end)) = attempt.ended else { return waiting(scene, attempt, columns) };
    let (role, glyph, text): (_, _, &str) = match end {
        AttemptEnd::TimedOut => (StyleRole::Unknown, Glyph::TimedOut, "timed out"),
        AttemptEnd::Abandoned => (StyleRole::Lost, Glyph::Crashed, "crashed"),
        AttemptEnd::Answered(answer) => match answer {
            Answer::Success { charge: Some(charge), .. } => (StyleRole::Good, Glyph::Done, &format!("ok: {charge}")),
            Answer::Success { charge: None, .. } => (StyleRole::Good, Glyph::Done, "ok"),
            Answer::Refused(refusal) => (StyleRole::Bad, Glyph::Trouble, refused(refusal)),
            Answer::Error { .. } => (StyleRole::Lost, Glyph::Trouble, "server error"),
            Answer::Broken { .. } => (StyleRole::Lost, Glyph::Trouble, "connection broke"),
        },
    };
    let fresh = [at, attempt.started_at].contains(&scene.world.at);
    let words = scene.margin(fresh).say(StyleRole::Title, format!("{} ", attempt.number));
    words.glyph(role, glyph).say(role, format!(" {text}")).at(at, columns)
}

fn waiting(scene: &Scene<'_>, attempt: &Attempt, columns: usize) -> Words {
    let now = scene.world.at;
    let words = scene.margin(attempt.started_at == now).say(StyleRole::Title, format!("{} ", attempt.number));
    let words = words.say(StyleRole::Request, "waiting ");
    let Some(times_out_at) = attempt.times_out_at else {
        return words.say(StyleRole::Text, format!("for {}", lines::left(now.since(attempt.started_at))));
    };
    let left = times_out_at.since(now);
    let whole = times_out_at.since(attempt.started_at);
    let said = format!("{} left", lines::left(left));
    let room = columns.saturating_sub(words.width() + said.len() + 1).min(12);
    if room < 3 {
        let fits = words.width() + said.len() <= columns;
        return words.say(StyleRole::Text, if fits { said } else { lines::left(left) });
    }
    let part = (left.as_ms() * 1_000).checked_div(whole.as_ms()).unwrap_or(0);
    words
        .bar(StyleRole::Request, room, part, Glyph::TimerFull, Glyph::TimerEmpty)
        .say(StyleRole::Text, format!(" {said}"))
}

/// A refusal in a word or two. A conflict and a refusal for now are not about the request itself.
pub(super) const fn refused(refusal: Refusal) -> &'static str {
    match refusal {
        Refusal::InProgress => "conflict: runs",
        Refusal::AlreadyUsed => "conflict: used",
        Refusal::Unavailable => "unavailable",
        Refusal::RateLimited { .. } => "too many calls",
        Refusal::KeyMissing | Refusal::KeyNotTaken | Refusal::KeyReused | Refusal::Status { .. } => "refused",
    }
}

fn lookup(scene: &Scene<'_>, lookup: &Lookup, columns: usize) -> Line<'static> {
    let (role, said): (_, &str) = match lookup.ended.map(|(_, end)| end) {
        None => (StyleRole::Lookup, "looks it up"),
        Some(LookupEnd::TimedOut) => (StyleRole::Unknown, "no answer"),
        Some(LookupEnd::Failed) => (StyleRole::Lost, "lookup failed"),
        Some(LookupEnd::Abandoned) => (StyleRole::Lost, "crashed"),
        Some(LookupEnd::Found(Some(charge))) => (StyleRole::Good, &format!("found {charge}")),
        Some(LookupEnd::Found(None)) => (StyleRole::Lookup, "looked: not there"),
    };
    let ended_at = lookup.ended.map(|(at, _)| at);
    let fresh = ended_at.unwrap_or(lookup.asked_at) == scene.world.at;
    let words = scene.margin(fresh).say(StyleRole::Text, "  ").say(role, said.to_owned());
    if let Some(at) = ended_at { words.at(at, columns) } else { words }.line()
}

fn belief(scene: &Scene<'_>, columns: usize) -> Line<'static> {
    let (role, _, word) = scene.believed(AgentId::default());
    let belief = scene.world.belief();
    let more = match belief {
        _ if !scene.beliefs => String::new(),
        Belief::Waiting => String::new(),
        Belief::Unknown => ": it did, did not, or still will".to_owned(),
        Belief::Done | Belief::Several => format!(": {}", scene.trace.believed_done(AgentId::default(), belief)),
        Belief::Refused => format!(": no {}", scene.trace.scenario().task.effect().noun),
    };
    let words = Words::new(scene.look).say(StyleRole::Dim, " belief ").say(role, word);
    words.fitting(role, more, columns).line()
}

fn report(scene: &Scene<'_>, columns: usize) -> Line<'static> {
    let words = Words::new(scene.look).say(StyleRole::Dim, " report ");
    let Some((at, report)) = scene.world.report else {
        let none = if scene.misses_report() { "not known" } else { "none yet" };
        return words.say(StyleRole::Dim, none).line();
    };
    let said = report.to_string();
    // What stands before the colon says enough.
    let head = said.split(':').next().filter(|_| words.width() + width(&said) > columns);
    words.cut(reported(report).0, head.unwrap_or(&said), columns).at(at, columns).line()
}

fn outcome(scene: &Scene<'_>, columns: usize) -> Line<'static> {
    let margin = Words::new(scene.look).say(StyleRole::Text, " ");
    if scene.trace.half_known().is_some() {
        let words = margin.say(StyleRole::Dim, "outcome ").glyph(StyleRole::Unknown, Glyph::Unsure);
        return words.say(StyleRole::Unknown, " not known").line();
    }
    let kind = scene.trace.worst();
    let told = told(scene.look, kind, kind);
    let heading = if 9 + told.width() <= columns { "outcome " } else { "" };
    margin.say(StyleRole::Dim, heading).and(told).line()
}
