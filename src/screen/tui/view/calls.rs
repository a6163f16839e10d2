//! The keys and arguments of calls side by side, with each change highlighted.
//!
//! ```text
//! ─ Calls ───── 1 ──────────────── 2 ──────────────────── 3 ───────────────────
//!  key          order-7            same                   ≠ order-7-again
//!  memo         invoice 42         ≠ invoice 42, again    same
//!  other        create_charge, $49.00, acme
//! ```

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;
use serde_json::Value;

use super::lines::{LineBuilder, cut, cut_key, extent, write_all};
use super::{Scene, chrome};
use crate::model::{AgentId, Effect, Text};
use crate::trace::ActionSubject;
use crate::trace::world::Attempt;
use crate::tui::theme::{Appearance, Glyph, StyleRole};

/// The width of the labels on the left.
const LABEL_COLUMNS: u16 = 13;
const CALL_COLUMNS_MIN: u16 = 20;
/// Shown for a missing key or argument.
const NONE: &str = "none";

/// Draws the latest calls of an observed client, or of one whose arguments change, at the bottom of an area. At least
/// `reserved_rows` stay free. Returns the area above the table.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, scene: &Scene<'_>, reserved_rows: u16) -> Rect {
    let trace = scene.trace;
    if trace.agents().len() > 1 || (trace.observed().is_none() && trace.args_known() < 2) {
        return area;
    }
    let attempts =
        trace.agent_actions(AgentId::default(), scene.world.at).iter().rev().filter_map(|action| match action.done {
            ActionSubject::Attempt(index) => Some(scene.world.attempt(index)),
            ActionSubject::Lookup(_) | ActionSubject::Other(_) => None,
        });
    let room = area.width.saturating_sub(LABEL_COLUMNS);
    let calls = attempts.take(usize::from(room / CALL_COLUMNS_MIN)).map(|attempt| Call::of(scene, &attempt));
    let mut calls: Vec<Call> = calls.collect();
    calls.reverse();
    let call_columns = room / extent(calls.len()).max(2);
    let lines = if calls.is_empty() { Vec::new() } else { table(scene.appearance, &calls, usize::from(call_columns)) };
    let table_rows = extent(lines.len()).min(area.height.saturating_sub(reserved_rows + 1));
    if table_rows < 2 {
        return area;
    }
    let heights = [Constraint::Fill(1), Constraint::Length(1), Constraint::Length(table_rows)];
    let [rest, head, table] = Layout::vertical(heights).areas(area);
    let numbers: Vec<String> = calls.iter().map(|call| call.number.to_string()).collect();
    let numbers = numbers.iter().zip(0..).map(|(number, n)| (LABEL_COLUMNS + n * call_columns, number.as_str()));
    let titles: Vec<(u16, &str)> = std::iter::once((0, "Calls")).chain(numbers).collect();
    chrome::rule(frame, head, scene.appearance, &titles, Glyph::Horizontal);
    write_all(frame, table, lines);
    rest
}

/// A call's number and its arguments by name. The idempotency key has the empty name.
struct Call {
    number: u32,
    fields: Vec<(String, String)>,
}

impl Call {
    fn of(scene: &Scene<'_>, attempt: &Attempt) -> Self {
        let key = attempt.key.map_or_else(|| NONE.to_owned(), |key| scene.trace.key_text(key));
        let args = attempt.args.map(|args| scene.trace.args(args).map());
        let own_tool = args.and_then(|args| args.get("tool")?.as_str());
        let tool = Text::new(own_tool.unwrap_or(&scene.trace.scenario().task.tool)).to_string();
        let mut fields = vec![(String::new(), key), ("tool".to_owned(), tool)];
        // Values are compared in full, since they may differ only at the end.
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

/// A row for the keys, one for each argument that changes, and one for all others.
fn table(appearance: Appearance, calls: &[Call], call_columns: usize) -> Vec<Line<'static>> {
    let mut names: Vec<&str> = Vec::new();
    for (name, _) in calls.iter().flat_map(|call| &call.fields) {
        if !name.is_empty() && !names.contains(&name.as_str()) {
            names.push(name);
        }
    }
    let differs = |name: &&str| calls.windows(2).any(|pair| pair[0].field(name) != pair[1].field(name));
    let (changing, constant): (Vec<&str>, Vec<&str>) = names.into_iter().partition(differs);
    let row = |name: &str, values: Vec<String>| {
        let mut line =
            LineBuilder::new(appearance).cut(StyleRole::Dim, &format!(" {name}"), usize::from(LABEL_COLUMNS) - 1);
        for (n, value) in values.iter().enumerate() {
            line = line.pad_to(usize::from(LABEL_COLUMNS) + 2 + n * call_columns);
            let fit =
                |room| if name == "key" { cut_key(appearance, value, room) } else { cut(appearance, value, room) };
            line = match n.checked_sub(1).map(|before| &values[before] == value) {
                None => line.text(StyleRole::Text, fit(call_columns - 2)),
                Some(true) if value == NONE => line.text(StyleRole::Dim, NONE),
                Some(true) => line.text(StyleRole::Dim, "same"),
                Some(false) => line
                    .glyph(StyleRole::Late, Glyph::Differs)
                    .text(StyleRole::Late, format!(" {}", fit(call_columns - 4))),
            };
        }
        line.line()
    };
    let values_of = |name: &str| calls.iter().map(|call| call.field(name).to_owned()).collect();
    let mut lines = vec![row("key", values_of(""))];
    lines.extend(changing.iter().map(|name| row(name, values_of(name))));
    if !constant.is_empty() {
        let label = if changing.is_empty() { "arguments" } else { "other" };
        let all = constant.iter().map(|name| calls[0].field(name)).collect::<Vec<_>>().join(", ");
        let line = LineBuilder::new(appearance)
            .text(StyleRole::Dim, format!(" {label}"))
            .pad_to(usize::from(LABEL_COLUMNS) + 2);
        lines.push(line.cut(StyleRole::Text, &all, usize::from(LABEL_COLUMNS) + call_columns * calls.len()).line());
    }
    lines
}
