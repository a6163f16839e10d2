//! The state of the scenario editor. Every change is validated and simulated immediately.
//!
//! The edited run is a `RunSpec`: a scenario (its `plain` part), plus the kind of key and the circumstances. To change
//! a field, the editor writes the run as a JSON *document*, sets the value at a pointer such as
//! `/strategy/maxAttempts`, and parses the document again. If it is invalid, the run stays as it was, and `refused`
//! holds the error.

mod form;
mod key_options;
mod steps;

use std::collections::BTreeSet;

use form::NUMBERED;
pub use form::{Row, RowKind, ValueKind, rows, shown};
use retryscope_core::internal::spec::{Policy, RunSpec};
use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::json::Errors;
use retryscope_core::model::{Contract, Fault, FaultPlan, Scenario};
use serde_json::{Map, Value, json};

use crate::keys::step::StepDirection;

/// The suffix for the name of a modified strategy, fault or contract.
const EDITED: &str = "-edited";
/// The parts of a scenario that have names of their own.
const NAMED: [&str; 3] = ["strategy", "fault", "contract"];

/// Why a change was not applied.
enum EditError {
    Invalid(Errors),
    NoMoreValues,
}

#[derive(Debug)]
pub struct Edit {
    /// A JSON pointer to the editable part. Empty for the whole scenario.
    part: &'static str,
    /// The original document.
    first: Value,
    /// The undo history. Entries after `now` can be redone.
    history: Vec<RunSpec>,
    now: usize,
    /// Custom values by JSON pointer, kept so that cycling through the presets returns to them.
    custom_values: Vec<(String, Value)>,
    rows: Vec<Row>,
    pub cursor: usize,
    /// The text of the field, while the user is typing it.
    pub typed: Option<String>,
    /// Whether `typed` is still the old value, which the next character replaces.
    pub(crate) is_selected: bool,
    pub refused: Option<String>,
}

impl Edit {
    pub fn new(scenario: &Scenario) -> Self {
        Self::of(&RunSpec::of(scenario.clone()), "")
    }

    /// Edits only the fields below the JSON pointer `part`, excluding its name.
    pub fn within(scenario: &Scenario, part: &'static str) -> Self {
        Self::of(&RunSpec::of(scenario.clone()), part)
    }

    pub(crate) fn of(spec: &RunSpec, part: &'static str) -> Self {
        let first = spec.to_expanded_json();
        let rows = rows_of(&first, part);
        let history = vec![spec.clone()];
        Self {
            part,
            first,
            history,
            now: 0,
            custom_values: Vec::new(),
            rows,
            cursor: 0,
            typed: None,
            is_selected: false,
            refused: None,
        }
    }

    /// The edited run as a `Scenario`, which cannot hold the list of circumstances, or a pinned or hashed key.
    pub fn scenario(&self) -> &Scenario {
        self.spec().settings()
    }

    pub(crate) fn spec(&self) -> &RunSpec {
        &self.history[self.now]
    }

    pub fn rows(&self) -> &[Row] {
        &self.rows
    }

    pub fn row(&self) -> &Row {
        &self.rows[self.cursor.min(self.rows.len() - 1)]
    }

    /// The number of changed values.
    pub fn changes(&self) -> usize {
        let now = self.spec().to_expanded_json();
        let [first, now] = [&self.first, &now].map(|document| document.pointer(self.part).unwrap_or(&Value::Null));
        differences(first, now)
    }

    /// The original value of a changed field; `null` if it was absent.
    pub fn original_value(&self, row: &Row) -> Option<Value> {
        let has_parts = matches!(row.value, Some(Value::Object(_) | Value::Array(_)));
        if has_parts || matches!(row.kind, RowKind::Addition | RowKind::Member(_)) {
            return None;
        }
        let first = self.first.pointer(&row.pointer).or(row.default.as_ref());
        (first != row.value.as_ref().or(row.default.as_ref())).then(|| first.cloned().unwrap_or_default())
    }

    pub fn move_to(&mut self, row: usize) {
        self.cursor = row.min(self.rows.len() - 1);
    }

    /// Moves to the next or previous top-level section, wrapping around.
    pub fn move_to_part(&mut self, way: StepDirection) {
        let cursor = self.cursor;
        let mut parts = (0..self.rows.len()).filter(|row| self.rows[*row].depth == 0);
        let part = match way {
            StepDirection::Forward => parts.find(|row| *row > cursor),
            StepDirection::Back => parts.clone().rfind(|row| *row < cursor).or(parts.next_back()),
        };
        self.move_to(part.unwrap_or(0));
    }

    /// Changes the field to its next or previous valid value.
    pub fn step(&mut self, way: StepDirection) {
        let mut row = self.row().clone();
        match &row.kind {
            RowKind::Addition if way == StepDirection::Forward => return self.add(&row),
            RowKind::Member(word) => return self.toggle(&row, word),
            _ => {}
        }
        // Presets appear by name among the accepted values.
        row.value = self.spec().to_json_with_names().pointer(&row.pointer).cloned().or(row.value);
        steps::keep(&mut self.custom_values, &mut row);
        let tried = steps::ahead(&row, way).into_iter().map(|value| match value {
            Value::Null => self.without(&row.pointer),
            value => self.with(&row.pointer, |target| *target = value),
        });
        let found = first_valid(tried);
        self.apply_result(found);
    }

    /// Starts text input with the current value, unless that is an object. Typing replaces it, and Backspace edits it.
    pub fn start_typing(&mut self) {
        let row = self.row();
        let now = row.value.as_ref().or(row.default.as_ref());
        self.typed = Some(now.filter(|now| !now.is_object()).map(shown).unwrap_or_default());
        self.is_selected = true;
    }

    /// Applies the typed text and returns whether it is valid. Invalid text stays for correction.
    pub fn enter(&mut self) -> bool {
        let Some(text) = self.typed.clone() else { return false };
        let row = self.row().clone();
        let found = self.with(&row.pointer, |target| *target = steps::typed(&row, &text));
        if found.is_ok() {
            self.typed = None;
        }
        self.apply_result(found);
        self.typed.is_none()
    }

    /// Removes a list item or an optional field.
    pub fn remove(&mut self) {
        let row = self.row().clone();
        if row.value.is_none() || !matches!(row.kind, RowKind::Item | RowKind::Optional) {
            self.refused = Some("This field cannot be removed.".to_owned());
            return;
        }
        let found = self.without(&row.pointer);
        self.apply_result(found);
    }

    /// Returns whether there was a change to undo.
    pub fn undo(&mut self) -> bool {
        self.go_to(self.now.checked_sub(1))
    }

    pub fn redo(&mut self) -> bool {
        self.go_to(Some(self.now + 1))
    }

    /// Forgets the oldest changes, so that at most `steps` can be undone.
    pub(crate) fn limit_undo(&mut self, steps: usize) {
        let forgotten = self.now.saturating_sub(steps);
        self.history.drain(..forgotten);
        self.now -= forgotten;
    }

    fn go_to(&mut self, index: Option<usize>) -> bool {
        let Some(index) = index.filter(|index| *index < self.history.len()) else {
            self.refused = Some("Nothing more to undo or redo.".to_owned());
            return false;
        };
        self.now = index;
        self.refresh_rows();
        true
    }

    fn add(&mut self, row: &Row) {
        let Some(ValueKind::Composite(sample)) = row.accepts.first() else { return };
        // A new fault names its call by number. Try call 1, call 2 and so on, until one is not taken.
        let tried = (1..=100_u64).map(|n| {
            self.with(&row.pointer, |list| match list {
                Value::Array(list) => list.push(numbered(sample, n)),
                none => *none = json!([numbered(sample, n)]),
            })
        });
        let found = first_valid(tried);
        self.apply_result(found);
    }

    /// Applies a valid scenario or records the error.
    fn apply_result(&mut self, found: Result<RunSpec, EditError>) {
        match found {
            Ok(spec) => self.apply(spec),
            Err(EditError::Invalid(errors)) => self.refused = Some(errors.without_lines().to_string()),
            Err(EditError::NoMoreValues) => self.refused = Some("No more values in this direction.".to_owned()),
        }
    }

    fn toggle(&mut self, row: &Row, word: &str) {
        let default = self.rows.iter().find(|one| one.pointer == row.pointer).and_then(|list| list.default.clone());
        let found = self.with(&row.pointer, |list| {
            if list.is_null() {
                *list = default.unwrap_or_else(|| json!([]));
            }
            let Some(list) = list.as_array_mut() else { return };
            match list.iter().position(|one| form::is_member(one, word)) {
                Some(index) => _ = list.remove(index),
                None => list.push(word.into()),
            }
        });
        self.apply_result(found);
    }

    /// The scenario with the value at `pointer` changed.
    fn with(&self, pointer: &str, change: impl FnOnce(&mut Value)) -> Result<RunSpec, EditError> {
        let mut document = self.spec().to_expanded_json();
        if let Some(target) = value_at(&mut document, pointer) {
            change(target);
        }
        self.read(document)
    }

    fn without(&self, pointer: &str) -> Result<RunSpec, EditError> {
        let mut document = self.spec().to_expanded_json();
        let (around, name) = pointer.rsplit_once('/').unwrap_or_default();
        match document.pointer_mut(around) {
            Some(Value::Object(object)) => _ = object.remove(name),
            Some(Value::Array(list)) => _ = name.parse().map(|index: usize| list.remove(index)),
            _ => {}
        }
        self.read(document)
    }

    /// Validates a document like a scenario file, after renaming its modified parts. For example, `naive-retry` with
    /// another timeout becomes `naive-retry-edited`, and gets its name back if the timeout is restored.
    fn read(&self, mut document: Value) -> Result<RunSpec, EditError> {
        key_options::adapt(&mut document, self.spec());
        // A challenge edits only one `part`, which keeps its name.
        let renamable: &[&str] = if self.part.is_empty() { &NAMED } else { &[] };
        for &part in renamable {
            let now = &mut document[part];
            let called = now["name"].as_str().unwrap_or_default();
            let called = called.strip_suffix(EDITED).unwrap_or(called).to_owned();
            let first = Some(&self.first[part]).filter(|first| first["name"] == called.as_str());
            let first = first.cloned().unwrap_or_else(|| preset(part, &called, self.spec()));
            if first.is_object() {
                now["name"] = called.as_str().into();
                if *now != first {
                    now["name"] = (called + EDITED).into();
                }
            }
        }
        RunSpec::from_json(&document.to_string()).map_err(EditError::Invalid)
    }

    /// Replaces the fault plan without adding an undo step.
    pub fn show_under(&mut self, plan: FaultPlan) {
        self.show_as(self.spec().with(|parts| parts.plain.fault.plan = plan));
    }

    /// Replaces the run without adding an undo step.
    pub(crate) fn show_as(&mut self, spec: RunSpec) {
        self.history[self.now] = spec;
        self.refresh_rows();
    }

    pub fn set_plan(&mut self, plan: FaultPlan) {
        self.apply(self.spec().with(|parts| parts.plain.fault.plan = plan));
    }

    /// Replaces the whole scenario as one undo step.
    pub fn replace(&mut self, scenario: Scenario) {
        self.replace_spec(RunSpec::of(scenario));
    }

    pub(crate) fn replace_spec(&mut self, spec: RunSpec) {
        self.typed = None;
        self.refused = None;
        self.apply(spec);
    }

    fn apply(&mut self, spec: RunSpec) {
        if spec != *self.spec() {
            self.now += 1;
            self.history.truncate(self.now);
            self.history.push(spec);
            self.refresh_rows();
        }
    }

    fn refresh_rows(&mut self) {
        self.refused = None;
        self.rows = rows_of(&self.spec().to_expanded_json(), self.part);
        self.cursor = self.cursor.min(self.rows.len() - 1);
    }
}

/// Counts the differences between two values. A list item counts once.
fn differences(first: &Value, now: &Value) -> usize {
    match (first, now) {
        (Value::Object(one), Value::Object(other)) => {
            let names: BTreeSet<&String> = one.keys().chain(other.keys()).collect();
            names.into_iter().map(|name| differences(&first[name], &now[name])).sum()
        }
        (Value::Array(one), Value::Array(other)) => {
            let only = |one: &[Value], other: &[Value]| one.iter().filter(|item| !other.contains(item)).count();
            only(one, other).max(only(other, one))
        }
        // The automatic suffix is not a change of its own.
        (Value::String(first), Value::String(now)) if *now == format!("{first}{EDITED}") => 0,
        _ => usize::from(first != now),
    }
}

fn rows_of(document: &Value, part: &str) -> Vec<Row> {
    let within =
        |row: &Row| row.pointer.strip_prefix(part).is_some_and(|rest| rest.starts_with('/') && rest != "/name");
    let mut rows = rows(document);
    if !part.is_empty() {
        rows.retain(within);
        for row in &mut rows {
            row.depth -= 1;
        }
    }
    rows
}

/// The JSON that a preset has in this run, or `null` if none has that name.
fn preset(part: &str, name: &str, run: &RunSpec) -> Value {
    match part {
        "strategy" => match Policy::named(name) {
            Some(preset) => run.with_preset(&preset.strategy).to_expanded_json()["strategy"].take(),
            None => Value::Null,
        },
        "fault" => json!(Fault::named(name)),
        _ => json!(Contract::named(name)),
    }
}

/// The first valid candidate, or else the first candidate's error.
fn first_valid(mut tried: impl Iterator<Item = Result<RunSpec, EditError>>) -> Result<RunSpec, EditError> {
    let first = tried.next().unwrap_or(Err(EditError::NoMoreValues));
    first.or_else(|refused| tried.find_map(Result::ok).ok_or(refused))
}

/// A fault plan entry for the n-th call, lookup, pause or outage.
fn numbered(sample: &Value, n: u64) -> Value {
    let mut item = sample.clone();
    for counted in NUMBERED {
        if let Some(number) = item.get_mut(counted) {
            *number = n.into();
        }
    }
    if let Some(down) = item.get_mut("down") {
        down["until"] = format!("{}s", 30 * n).into();
        down["from"] = "0s".into();
    }
    item
}

/// The value at `pointer`, creating missing objects on the way.
fn value_at<'a>(document: &'a mut Value, pointer: &str) -> Option<&'a mut Value> {
    let mut target = document;
    for step in pointer.split('/').skip(1) {
        if target.is_null() {
            *target = Value::Object(Map::new());
        }
        target = match target {
            Value::Object(object) => object.entry(step).or_insert(Value::Null),
            Value::Array(list) => list.get_mut(step.parse::<usize>().ok()?)?,
            _ => return None,
        };
    }
    Some(target)
}
