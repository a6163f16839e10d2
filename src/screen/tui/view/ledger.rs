//! The pane of the ledger: what is true, and what the service does.

use std::cmp::Reverse;

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;

use super::agent::{KEY_MIN, refused, rows_of};
use super::lines::{Words, cut, cut_key, newest};
use super::{Scene, write};
use crate::model::Time;
use crate::model::contract::Retention;
use crate::model::text::width;
use crate::trace::event::{agent_event, attempt_event, ledger_event, wire_event};
use crate::trace::world::Charge;
use crate::trace::{Act, Event, Expiry, Trace, Verdict, What};
use crate::tui::theme::{Glyph, StyleRole};

/// Charges in order, each with its time, and whatever else the service did; the count at the foot.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    let [above, foot] = Layout::vertical([Constraint::Fill(1), Constraint::Length(1)]).areas(area);
    done(frame, above, scene);
    let columns = usize::from(area.width);
    let Some(why) = scene.trace.unseen_ledger() else { return write(frame, foot, &count(scene, columns)) };
    let whole = format!(" not known: {why}");
    let said = if whole.len() > columns { " not known, not seen" } else { &whole };
    write(frame, foot, &Words::new(scene.look).cut(StyleRole::Unknown, said, columns).line());
}

/// How many rows a run fills at most: what the service did, and the count.
pub(super) fn rows(trace: &Trace) -> usize {
    rows_of(trace.deeds(trace.end()), true) + trace.expiries(trace.end()).len() + 1
}

/// What the service did, and what ran out, in the order of time; at the end whether it is down.
fn done(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>) {
    let world = &scene.world;
    let columns = usize::from(area.width);
    let deeds = scene.trace.deeds(world.at);
    let expiries = scene.trace.expiries(world.at);
    let outage = scene.trace.scenario().fault.plan.outage(world.at).map(|_| {
        let text = if columns < 22 { " service down" } else { " the service is down" };
        [None, Some(scene.margin(false).glyph(StyleRole::Lost, Glyph::Down).say(StyleRole::Lost, text).line())]
    });
    let expired = expiries.iter().rev().map(|(at, what)| {
        let said = match what {
            Expiry::Key(_) => "key expired".to_owned(),
            Expiry::Lock(request) => format!("{request} unlocked"),
        };
        (*at, [None, Some(scene.entry(*at, Glyph::Expired, StyleRole::Late, &said, columns))])
    });
    let told = deeds.iter().rev().filter_map(|deed| Some((deed, deed.event(scene.trace)?)));
    let told = told.map(|(deed, event)| {
        let lines = match event.what {
            What::Stood { charge: id } | What::Committed { charge: id, .. } => {
                world.ledger.get(id.index()).map_or([None, None], |entry| charge(scene, entry, columns).map(Some))
            }
            What::Replayed { charge: Some(charge), .. } => {
                // A repeat that follows its charge needs no name.
                let name = if charge.index() + 1 == deed.with_more { String::new() } else { format!("{charge} ") };
                let words =
                    scene.margin(event.at == world.at).say(StyleRole::Response, format!("  {name}repeat known"));
                [None, Some(words.at(event.at, columns).line())]
            }
            _ => [None, besides(scene, event, columns)],
        };
        (event.at, lines)
    });
    let told = told.filter(|(_, [_, line])| line.is_some());
    // A key that ran out was gone before what came at that instant.
    let room = usize::from(area.height);
    let mut newest_first: Vec<(Time, [Option<Line<'_>>; 2])> = told.take(room).chain(expired.take(room)).collect();
    newest_first.sort_by_key(|(at, _)| Reverse(*at));
    let all = rows_of(deeds, true) + expiries.len() + under_way(scene, deeds) + outage.iter().len();
    newest(frame, area, scene.look, all, outage.into_iter().chain(newest_first.into_iter().map(|(_, lines)| lines)));
}

/// How many requests the service works on, or makes wait. Neither takes longer than its work on one, or the lock of a key.
fn under_way(scene: &Scene<'_>, deeds: &[Act]) -> usize {
    let now = scene.world.at;
    let contract = &scene.trace.scenario().contract;
    let longest = match contract.lock {
        Retention::For(locked) => locked.max(contract.processing),
        Retention::Forever => contract.processing,
    };
    let since = now.back(longest);
    let recent = deeds.iter().rev().take_while(|deed| deed.at >= since);
    let goes_on = |deed: &&Act| match deed.event(scene.trace).map(|event| event.what) {
        Some(What::Began { until, .. } | What::Held { until: Some(until), .. }) => now < until,
        _ => false,
    };
    recent.filter(goes_on).count()
}

fn besides(scene: &Scene<'_>, event: &Event, columns: usize) -> Option<Line<'static>> {
    let now = scene.world.at;
    let say = |glyph, role, text: String| {
        // Where it is narrow, what happened is told without its request.
        let short = text.split_once(' ').filter(|(request, _)| request.starts_with('#') && width(&text) + 3 > columns);
        let text = short.map_or(&*text, |(_, what)| what);
        Some(scene.entry(event.at, glyph, role, text, columns))
    };
    // Until when, where that has room.
    let until = |role, text: String, until: Time| {
        let words = scene.margin(event.at == now).glyph(role, Glyph::Working).say(role, format!(" {text}"));
        Some(words.fitting(StyleRole::Dim, format!(" to {until}"), columns).line())
    };
    match event.what {
        What::Replayed { charge: None, .. } => say(Glyph::Trouble, StyleRole::Bad, "known, no effect".to_owned()),
        What::Refused { refusal, request } => {
            say(Glyph::Trouble, StyleRole::Bad, format!("{request} {}", refused(refusal)))
        }
        What::Failed { request, replayed } => {
            let same = if replayed { "same " } else { "" };
            say(Glyph::Trouble, StyleRole::Lost, format!("{request} {same}error"))
        }
        What::ServiceCrashed { request, .. } => say(Glyph::Crashed, StyleRole::Bad, format!("crashed on {request}")),
        What::Unheard { message } => say(Glyph::Down, StyleRole::Lost, format!("{message} unheard")),
        What::ReadFailed { lookup } => say(Glyph::Trouble, StyleRole::Lost, format!("{lookup} read failed")),
        What::Began { request, until: end } if now < end => {
            until(StyleRole::Response, format!("works on {request}"), end)
        }
        What::Held { request, until: Some(end) } if now < end => until(StyleRole::Late, format!("{request} held"), end),
        What::Held { request, until: None } => say(Glyph::Working, StyleRole::Late, format!("{request} held for ever")),
        attempt_event!()
        | agent_event!()
        | wire_event!()
        | ledger_event!()
        | What::Began { .. }
        | What::Held { .. }
        | What::Read { .. }
        | What::Ended { .. } => None,
    }
}

/// A charge: below it its time and its key.
fn charge(scene: &Scene<'_>, charge: &Charge, columns: usize) -> [Line<'static>; 2] {
    let fresh = charge.at == scene.world.at && charge.task.is_some();
    let args = scene.trace.args_of(charge);
    let mut shown = scene.trace.task_of(charge.agent).effect().shown(args);
    let amount = shown.pop().unwrap_or_default();
    let role = match charge.nth {
        0 => StyleRole::Dim,
        1 => StyleRole::Good,
        _ => StyleRole::Bad,
    };
    let words = scene.margin(fresh).say(role, format!("{} ", charge.id));
    let room = columns.saturating_sub(words.width() + width(&amount) + 1);
    let customer = match shown.join(" ") {
        none if none.is_empty() && args.customer().is_some() => "(no name)".to_owned(),
        customer => customer,
    };
    let customer = match cut(scene.look, &customer, room.min(40)) {
        none if none.is_empty() => none,
        customer => customer + " ",
    };
    let words = words.say(StyleRole::Text, customer).cut(role, &amount, columns);
    let head = match charge.task {
        None => "   from before".to_owned(),
        Some(_) if scene.trace.agents().len() > 1 => format!("   {} {} ", charge.at, charge.agent),
        Some(_) => format!("   {} ", charge.at),
    };
    let key = match charge.key {
        _ if charge.task.is_none() => String::new(),
        Some(key) => {
            // One key is cut alike in each line, however long its time is.
            let room = columns.saturating_sub(width(&head).max(width(&format!("   {} ", scene.world.at))));
            // Where a stump would be left of it, it has the room of its label.
            let label = if room < "key ".len() + KEY_MIN { "" } else { "key " };
            format!("{label}{}", cut_key(scene.look, &scene.trace.key_text(key), room - label.len()))
        }
        // Where nobody sends a key, nothing is said of keys.
        None if scene.trace.agents().any(|agent| scene.trace.has_keys(agent)) => "no key".to_owned(),
        None => String::new(),
    };
    let note = Words::new(scene.look).cut(StyleRole::Dim, format!("{head}{key}").trim_end(), columns);
    [note.line(), words.line()]
}

fn count(scene: &Scene<'_>, columns: usize) -> Line<'static> {
    let world = &scene.world;
    let charges = world.charged();
    let effect = scene.trace.scenario().task.effect();
    let each = world.charged_each();
    if each.len() > 1 {
        return count_each(scene, &each, columns);
    }
    let (role, text) = match (scene.wrong(each[0]), charges) {
        (Some(wrong), _) => {
            let role = if wrong == Verdict::Duplicate { StyleRole::Alarm } else { StyleRole::Bad };
            let long = format!("{}: {}", effect.counted(charges), wrong.word());
            (role, if width(&long) < columns { long } else { format!("{charges}: {}", wrong.word()) })
        }
        (None, 0) if world.ended => (StyleRole::Text, effect.counted(0)),
        (None, 0) => (StyleRole::Dim, format!("{} yet", effect.counted(0))),
        (None, _) => (StyleRole::Good, scene.counted()),
    };
    let words = Words::new(scene.look).say(StyleRole::Text, " ").say(role, text);
    match world.ledger.len() - charges {
        0 => words.line(),
        before => words.fitting(StyleRole::Dim, format!(", {before} from before"), columns).line(),
    }
}

/// How many charges there are of each task, and whether that is as it should be: `task-42: 1 charge  task-43: MISSING`.
fn count_each(scene: &Scene<'_>, each: &[u32], columns: usize) -> Line<'static> {
    let tasks = scene.trace.scenario().tasks();
    let mut long = Words::new(scene.look);
    for (task, charges) in tasks.iter().zip(each) {
        let counted = task.effect().counted(*charges);
        let (role, said) = match scene.wrong(*charges) {
            Some(wrong) => (StyleRole::Bad, format!("{counted}: {}", wrong.word())),
            None => (if *charges == 0 { StyleRole::Dim } else { StyleRole::Good }, counted),
        };
        long = long.say(StyleRole::Dim, format!(" {}: ", cut(scene.look, &task.id, 20))).say(role, said);
    }
    if long.width() <= columns {
        return long.line();
    }
    // Where that has no room, the task that is wrong is named, or how many are; where none is, the numbers stand in the order of
    // the tasks.
    let short = Words::new(scene.look).say(StyleRole::Text, " ");
    if let Some(worst) = each.iter().filter_map(|charges| scene.wrong(*charges)).max() {
        let mut those = tasks.iter().zip(each).filter(|(_, charges)| scene.wrong(**charges) == Some(worst));
        let word = format!(": {}", worst.word());
        let room = columns.saturating_sub(1 + width(&word));
        let who = match (those.next(), those.count() + 1) {
            (Some((task, _)), 1) => task.id.to_string(),
            (_, all) => {
                Some(format!("{all} tasks")).filter(|who| width(who) <= room).unwrap_or_else(|| all.to_string())
            }
        };
        return short.say(StyleRole::Bad, cut(scene.look, &who, room) + &word).line();
    }
    short.cut(StyleRole::Text, &scene.trace.scenario().task.effect().counted_each(each), columns).line()
}
