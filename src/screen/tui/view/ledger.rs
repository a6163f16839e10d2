//! The Ledger pane: committed charges, the service's decision on each request, and its key store.

use std::cmp::Reverse;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::lines::{LineBuilder, best_fit, cut, draw_newest, lower, write_all};
use super::outcome::refusal_label;
use super::{Scene, key_store};
use crate::model::contract::Retention;
use crate::model::text::width;
use crate::trace::event::{agent_event, attempt_event, wire_event};
use crate::trace::world::Charge;
use crate::trace::{Action, Event, EventKind, Expiry};
use crate::tui::theme::{Glyph, StyleRole};

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    let now = scene.world.at;
    let rows = usize::from(area.height);
    let actions = scene.trace.service_actions(now);
    let entries = actions.last().map_or(0, |last| last.told)
        + scene.trace.expiries(now).len()
        + in_progress(scene, actions)
        + usize::from(is_down(scene));
    let store = key_store::lines(scene, area.width.into(), rows.saturating_sub(entries).max(rows / 3));
    let below = lower(area, rows - store.len());
    draw_log(frame, Rect { height: area.height - below.height, ..area }, scene, entries);
    write_all(frame, below, store);
}

fn is_down(scene: &Scene<'_>) -> bool {
    scene.trace.scenario().fault.plan.outage(scene.world.at).is_some()
}

/// Draws the newest of the service's `entries` in time order.
fn draw_log(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>, entries: usize) {
    let world = &scene.world;
    let columns = usize::from(area.width);
    let rows = usize::from(area.height);
    let has_origins = entries + world.ledger.len() <= rows;
    let events = scene.trace.service_actions(world.at).iter().rev().filter_map(|action| action.event(scene.trace));
    let events = events.filter_map(|event| {
        let lines = if let EventKind::Stood { charge: id } | EventKind::Committed { charge: id, .. } = event.what {
            let entry = world.ledger.get(id.index())?;
            [has_origins.then(|| origin(scene, entry, columns)), Some(charge(scene, entry, has_origins, columns))]
        } else {
            [None, Some(decision(scene, event, columns)?)]
        };
        Some((event.at, lines))
    });
    let expiries = scene.trace.expiries(world.at).iter().rev().map(|(at, expiry)| {
        let text = match expiry {
            Expiry::Key(_) => "key expired",
            Expiry::Lock(_) => "lock expired",
        };
        (*at, [None, Some(scene.entry(*at, Glyph::Expired, StyleRole::Late, text, columns))])
    });
    // The sort is stable, so an expiry precedes an event at the same instant.
    let mut newest_first: Vec<_> = events.take(rows).chain(expiries.take(rows)).collect();
    newest_first.sort_by_key(|(at, _)| Reverse(*at));
    let outage = is_down(scene)
        .then(|| scene.margin(false).glyph(StyleRole::Lost, Glyph::Down).text(StyleRole::Lost, " service down").line());
    let lines = std::iter::once([None, outage]).chain(newest_first.into_iter().map(|(_, lines)| lines));
    draw_newest(frame, area, scene.appearance, entries + if has_origins { world.ledger.len() } else { 0 }, lines);
}

/// Counts the requests that are running or blocked. Neither state outlasts the processing time or the key's lock.
fn in_progress(scene: &Scene<'_>, actions: &[Action]) -> usize {
    let now = scene.world.at;
    let contract = &scene.trace.scenario().contract;
    let longest = match contract.lock {
        Retention::For(locked) => locked.max(contract.processing),
        Retention::Forever => contract.processing,
    };
    let is_unfinished = |action: &&Action| match action.event(scene.trace).map(|event| event.what) {
        Some(EventKind::Began { until, .. } | EventKind::Held { until: Some(until), .. }) => now < until,
        _ => false,
    };
    actions.iter().rev().take_while(|action| action.at >= now.back(longest)).filter(is_unfinished).count()
}

/// How the service handled a message without committing, such as `request 2: replayed ch_1`.
fn decision(scene: &Scene<'_>, event: &Event, columns: usize) -> Option<Line<'static>> {
    let now = scene.world.at;
    let (role, text): (_, &str) = match event.what {
        EventKind::Replayed { charge: Some(charge), .. } => {
            (StyleRole::Key, &format!("replayed {}", scene.trace.effect_id(charge)))
        }
        EventKind::Replayed { charge: None, .. } => (StyleRole::Bad, "empty replay"),
        EventKind::Refused { refusal, .. } => (StyleRole::Bad, refusal_label(refusal)),
        EventKind::Failed { replayed: true, .. } => (StyleRole::Lost, "replayed error"),
        EventKind::Failed { .. } | EventKind::ReadFailed { .. } => (StyleRole::Lost, "server error"),
        EventKind::ServiceCrashed { .. } => (StyleRole::Bad, "crashed"),
        EventKind::Unheard { .. } => (StyleRole::Lost, "dropped"),
        EventKind::Began { until, .. } if now < until => (StyleRole::Response, "running"),
        EventKind::Held { until: Some(until), .. } if now < until => (StyleRole::Late, "blocked"),
        EventKind::Held { until: None, .. } => (StyleRole::Late, "blocked forever"),
        attempt_event!()
        | agent_event!()
        | wire_event!()
        | EventKind::Stood { .. }
        | EventKind::Committed { .. }
        | EventKind::Began { .. }
        | EventKind::Held { .. }
        | EventKind::Read { .. }
        | EventKind::Ended { .. } => return None,
    };
    let label = format!("{}: ", scene.trace.message_label(event.what.message()?));
    let words = scene.margin(event.at == now).text_if_fits(StyleRole::Text, label, columns.saturating_sub(text.len()));
    let time = event.what.until().map_or_else(|| format!(" {}", event.at), |until| format!(" until {until}"));
    Some(words.text(role, text.to_owned()).text_if_fits(StyleRole::Dim, time, columns).line())
}

/// `ch_1 acme $49.00 00:02`. Without an origin line below it, it also says whether the charge is new.
fn charge(scene: &Scene<'_>, charge: &Charge, has_origin: bool, columns: usize) -> Line<'static> {
    const OTHERS_MAX: usize = 40;
    let is_new = charge.task.is_some();
    let args = scene.trace.args_of(charge);
    let mut shown = scene.trace.task_of(charge.agent).effect().shown(args);
    // The last argument, such as the amount, gets its room first.
    let last = shown.pop().unwrap_or_default();
    let role = match charge.nth {
        0 => StyleRole::Dim,
        1 => StyleRole::Good,
        _ => StyleRole::Bad,
    };
    let mut words =
        scene.margin(is_new && charge.at == scene.world.at).text(role, scene.trace.effect_id(charge.id) + " ");
    let others = if shown == [""] && args.customer().is_some() { "(no name)".to_owned() } else { shown.join(" ") };
    let room = columns.saturating_sub(words.width() + width(&last) + 1);
    if room > 0 && !others.is_empty() {
        words = words.text(StyleRole::Text, cut(scene.appearance, &others, room.min(OTHERS_MAX)) + " ");
    }
    words = words.cut(role, &last, columns);
    if !has_origin {
        words = words.text_if_fits(StyleRole::Text, if is_new { " new" } else { " old" }.to_owned(), columns);
    }
    if is_new { words.at(charge.at, columns) } else { words }.line()
}

/// The request that created a charge.
fn origin(scene: &Scene<'_>, charge: &Charge, columns: usize) -> Line<'static> {
    let words = LineBuilder::new(scene.appearance).text(StyleRole::Text, "   ");
    let Some(request) = charge.request else { return words.text(StyleRole::Dim, "pre-existing").line() };
    let source =
        if scene.trace.agents().len() > 1 { charge.agent.to_string() } else { scene.trace.message_label(request) };
    let texts = [format!("new, from {source}"), format!("new: {source}"), "new".to_owned()];
    words.text(StyleRole::Text, best_fit(scene.appearance, &texts, columns.saturating_sub(3))).line()
}
