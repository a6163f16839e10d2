//! Calls side by side: with the same key, for the same thing? What is other than in the call before stands out.
//!
//! ```text
//! ─ Calls ───── 1 ──────────────── 2 ──────────────────── 3 ───────────────────
//!  key          order-7            same                   ≠ order-7-again
//!  memo         invoice 42         ≠ invoice 42, again    same
//!  the rest     create_charge, $49.00, acme
//! ```

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;
use serde_json::Value;

use super::lines::{LineBuilder, cut, cut_key, extent, write_all};
use super::{Scene, chrome};
use crate::model::{AgentId, Effect, Text};
use crate::trace::Done;
use crate::trace::world::Attempt;
use crate::tui::theme::{Appearance, Glyph, StyleRole};

/// The columns of the names on the left.
const NAMES: u16 = 13;
const CALL_MIN: u16 = 20;
/// What stands where a call has no key, or no such argument.
const NONE: &str = "none";

/// Draws the newest calls of a client from outside, or of one whose arguments change, at the foot of an area, as many as have
/// room below the rows that are kept; what is left above them.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>, kept: u16) -> Rect {
    let trace = scene.trace;
    if trace.agents().len() > 1 || (trace.observed().is_none() && trace.args_known() < 2) {
        return area;
    }
    let attempts =
        trace.agent_actions(AgentId::default(), scene.world.at).iter().rev().filter_map(|act| match act.done {
            Done::Attempt(place) => Some(scene.world.attempt(place)),
            Done::Lookup(_) | Done::Other(_) => None,
        });
    let room = area.width.saturating_sub(NAMES);
    let calls = attempts.take(usize::from(room / CALL_MIN)).map(|attempt| Call::of(scene, &attempt));
    let mut calls: Vec<Call> = calls.collect();
    calls.reverse();
    let wide = room / extent(calls.len()).max(2);
    let lines = if calls.is_empty() { Vec::new() } else { table(scene.look, &calls, usize::from(wide)) };
    let high = extent(lines.len()).min(area.height.saturating_sub(kept + 1));
    if high < 2 {
        return area;
    }
    let heights = [Constraint::Fill(1), Constraint::Length(1), Constraint::Length(high)];
    let [rest, head, table] = Layout::vertical(heights).areas(area);
    let numbers: Vec<String> = calls.iter().map(|call| call.number.to_string()).collect();
    let numbers = numbers.iter().zip(0..).map(|(number, n)| (NAMES + n * wide, number.as_str()));
    let titles: Vec<(u16, &str)> = std::iter::once((0, "Calls")).chain(numbers).collect();
    chrome::rule(frame, head, scene.look, &titles, Glyph::Horizontal);
    write_all(frame, table, lines);
    rest
}

/// A call: its number, and by their names its arguments; the first, which has no name, is its key.
struct Call {
    number: u32,
    fields: Vec<(String, String)>,
}

impl Call {
    fn of(scene: &Scene<'_>, attempt: &Attempt) -> Self {
        let key = attempt.key.map_or_else(|| NONE.to_owned(), |key| scene.trace.key_text(key));
        let args = attempt.args.map(|args| scene.trace.args(args).map());
        let own = args.and_then(|args| args.get("tool")?.as_str());
        let tool = Text::new(own.unwrap_or(&scene.trace.scenario().task.tool)).to_string();
        let mut fields = vec![(String::new(), key), ("tool".to_owned(), tool)];
        // Whole: two that differ only at their end are not the same.
        let mut add = |name: &str, value| fields.push((Text::new(name).to_string(), Effect::whole(name, value)));
        for (name, value) in args.into_iter().flatten().filter(|(name, _)| *name != "tool") {
            match value {
                Value::Object(inner) if name == "arguments" => inner.iter().for_each(|(name, value)| add(name, value)),
                Value::Object(inner) => inner.iter().for_each(|(part, value)| add(&format!("{name}.{part}"), value)),
                value => add(name, value),
            }
        }
        Self { number: attempt.number, fields }
    }

    fn field(&self, name: &str) -> &str {
        self.fields.iter().find(|(known, _)| known == name).map_or(NONE, |(_, value)| value)
    }
}

/// The keys, then each argument that is not always the same, then the rest in one row.
fn table(look: Appearance, calls: &[Call], wide: usize) -> Vec<Line<'static>> {
    let mut names: Vec<&str> = Vec::new();
    for (name, _) in calls.iter().flat_map(|call| &call.fields) {
        if !name.is_empty() && !names.contains(&name.as_str()) {
            names.push(name);
        }
    }
    let differs = |name: &&str| calls.windows(2).any(|two| two[0].field(name) != two[1].field(name));
    let (other, same): (Vec<&str>, Vec<&str>) = names.into_iter().partition(differs);
    let row = |name: &str, values: Vec<String>| {
        let mut words = LineBuilder::new(look).cut(StyleRole::Dim, &format!(" {name}"), usize::from(NAMES) - 1);
        for (n, value) in values.iter().enumerate() {
            words = words.pad_to(usize::from(NAMES) + 2 + n * wide);
            let fit = |room| if name == "key" { cut_key(look, value, room) } else { cut(look, value, room) };
            words = match n.checked_sub(1).map(|before| &values[before] == value) {
                None => words.text(StyleRole::Text, fit(wide - 2)),
                Some(true) if value == NONE => words.text(StyleRole::Dim, NONE),
                Some(true) => words.text(StyleRole::Dim, "same"),
                Some(false) => {
                    words.glyph(StyleRole::Late, Glyph::Differs).text(StyleRole::Late, format!(" {}", fit(wide - 4)))
                }
            };
        }
        words.line()
    };
    let of = |name: &str| calls.iter().map(|call| call.field(name).to_owned()).collect();
    let mut lines = vec![row("key", of(""))];
    lines.extend(other.iter().map(|name| row(name, of(name))));
    if !same.is_empty() {
        // What is the same in all is told once.
        let label = if other.is_empty() { "ask for" } else { "the rest" };
        let all = same.iter().map(|name| calls[0].field(name)).collect::<Vec<_>>().join(", ");
        let words = LineBuilder::new(look).text(StyleRole::Dim, format!(" {label}")).pad_to(usize::from(NAMES) + 2);
        lines.push(words.cut(StyleRole::Text, &all, usize::from(NAMES) + wide * calls.len()).line());
    }
    lines
}
