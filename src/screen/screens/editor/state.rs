//! The state of the scenario editor. Every change is validated at once, and the app then simulates the new run.
//!
//! To change a field, the editor writes the run as a JSON *document*, sets the value at a pointer such as
//! `/strategy/maxAttempts`, and parses the document again. If it is invalid, the run stays as it was, and `refused`
//! holds the error.
//!
//! The editor has a [`Row`] for each field and list item, and for each "add" button (`Addition`). A list of words, such
//! as the material arguments, instead has a yes/no row for each possible word (`Member`).

mod document;
mod form;
mod key_options;
mod steps;

use form::NUMBERING_FIELDS;
pub use form::{Row, RowKind, ValueKind, rows, shown};
use retryscope_core::model::json::Errors;
use retryscope_core::model::spec::RunSpec;
use serde_json::{Value, json};

use crate::keys::step::StepDirection;

/// The highest number that is tried for a new entry of the fault plan, as in `{"call": 100}`.
const ENTRY_NUMBER_MAX: u64 = 100;

/// Why a change was not applied.
enum EditError {
    Invalid(Errors),
    NoMoreValues,
}

#[derive(Debug)]
pub struct Edit {
    /// A JSON pointer to the editable part, such as `/strategy` in a challenge. Empty for the whole scenario.
    editable_part: &'static str,
    original_spec: RunSpec,
    original_document: Value,
    /// The undo history. Entries after `current` can be redone.
    history: Vec<RunSpec>,
    current: usize,
    /// The objects and lists that the user has edited, so that the arrow keys can step back to them.
    custom_values: steps::CustomValues,
    rows: Vec<Row>,
    /// The index of the selected row.
    pub cursor: usize,
    /// The text of the field, while the user is typing it.
    pub typed: Option<String>,
    /// Whether `typed` is still the old value, which the next character replaces.
    pub(crate) is_text_selected: bool,
    /// The error message if the last change was not applied.
    pub refused: Option<String>,
}

impl Edit {
    /// Edits the fields of `spec` below the JSON pointer `part`, or all of them if `part` is empty.
    pub fn from_spec(spec: &RunSpec, part: &'static str) -> Self {
        let original_document = spec.to_expanded_json();
        let rows = editable_rows(&original_document, part);
        let history = vec![spec.clone()];
        Self {
            editable_part: part,
            original_spec: spec.clone(),
            original_document,
            history,
            current: 0,
            custom_values: steps::CustomValues::default(),
            rows,
            cursor: 0,
            typed: None,
            is_text_selected: false,
            refused: None,
        }
    }

    pub fn spec(&self) -> &RunSpec {
        &self.history[self.current]
    }

    pub(super) const fn original_spec(&self) -> &RunSpec {
        &self.original_spec
    }

    pub fn rows(&self) -> &[Row] {
        &self.rows
    }

    pub fn selected_row(&self) -> &Row {
        &self.rows[self.cursor.min(self.rows.len() - 1)]
    }

    /// The number of changed values.
    pub fn change_count(&self) -> usize {
        let current = self.spec().to_expanded_json();
        document::count_differences(
            self.original_document.pointer(self.editable_part).unwrap_or(&Value::Null),
            current.pointer(self.editable_part).unwrap_or(&Value::Null),
        )
    }

    /// The original value of a changed field, which is `null` if the field was absent. `None` if the field is
    /// unchanged. Also `None` for a row without a simple value of its own: an object, a list, an "add" button, or a
    /// `Member`.
    pub fn original_value(&self, row: &Row) -> Option<Value> {
        let is_composite = matches!(row.value, Some(Value::Object(_) | Value::Array(_)));
        if is_composite || matches!(row.kind, RowKind::Addition | RowKind::Member(_)) {
            return None;
        }
        let original = self.original_document.pointer(&row.pointer).or(row.default.as_ref());
        if original == row.value_or_default() { None } else { Some(original.cloned().unwrap_or(Value::Null)) }
    }

    pub fn move_to(&mut self, row: usize) {
        self.cursor = row.min(self.rows.len() - 1);
    }

    /// Moves to the next or previous top-level section, wrapping around.
    pub(crate) fn move_to_part(&mut self, way: StepDirection) {
        let cursor = self.cursor;
        let mut sections = (0..self.rows.len()).filter(|row| self.rows[*row].depth == 0);
        let section = match way {
            StepDirection::Forward => sections.find(|row| *row > cursor),
            StepDirection::Back => sections.clone().rfind(|row| *row < cursor).or(sections.next_back()),
        };
        self.move_to(section.unwrap_or(0));
    }

    /// Changes the field to its next or previous valid value. On an "add" button, a step forward adds an item. On a
    /// `Member`, either direction switches between yes and no.
    pub fn step_value(&mut self, way: StepDirection) {
        let row = self.selected_row().clone();
        match &row.kind {
            RowKind::Addition if way == StepDirection::Forward => return self.add_item(&row),
            RowKind::Member(word) => return self.toggle_member(&row, word),
            _ => {}
        }

        // If the field holds a preset, step from its name, such as `"naive-retry"`, and not from its settings.
        let value = self.spec().to_json_with_names().pointer(&row.pointer).cloned().or(row.value);
        let row = Row { value, ..row };

        // Also offer an edited strategy, so that stepping to a preset and back restores the edits.
        self.custom_values.remember(&row);
        let kinds = self.custom_values.kinds_with_saved_values(&row);

        let candidates = steps::candidates(&row, &kinds, way).into_iter().map(|value| match value {
            Value::Null => self.spec_without(&row.pointer),
            value => self.spec_with(&row.pointer, |target| *target = value),
        });
        let edited = first_valid(candidates);
        self.apply_or_refuse(edited);
    }

    /// Starts text input with the current value, unless that is an object. Typing replaces it, and Backspace edits it.
    pub(crate) fn start_typing(&mut self) {
        self.typed = Some(match self.selected_row().value_or_default() {
            None | Some(Value::Object(_)) => String::new(),
            Some(value) => shown(value),
        });
        self.is_text_selected = true;
    }

    /// Applies the typed text and returns whether it is valid. Invalid text stays for correction.
    pub fn apply_typed_text(&mut self) -> bool {
        let Some(text) = self.typed.clone() else { return false };
        let row = self.selected_row().clone();
        let edited = self.spec_with(&row.pointer, |target| *target = steps::parse_typed(&row, &text));
        let is_valid = edited.is_ok();
        if is_valid {
            self.typed = None;
        }
        self.apply_or_refuse(edited);
        is_valid
    }

    /// Removes a list item or an optional field.
    pub fn remove(&mut self) {
        let row = self.selected_row().clone();
        if row.value.is_none() || !matches!(row.kind, RowKind::Item | RowKind::Optional) {
            self.refused = Some("This field cannot be removed.".to_owned());
            return;
        }
        let edited = self.spec_without(&row.pointer);
        self.apply_or_refuse(edited);
    }

    /// Returns whether there was a change to undo.
    pub fn undo(&mut self) -> bool {
        self.go_to_history_entry(self.current.checked_sub(1))
    }

    pub fn redo(&mut self) -> bool {
        self.go_to_history_entry(Some(self.current + 1))
    }

    /// Forgets the oldest changes, so that at most `steps` can be undone.
    pub(crate) fn limit_undo(&mut self, steps: usize) {
        let forgotten = self.current.saturating_sub(steps);
        self.history.drain(..forgotten);
        self.current -= forgotten;
    }

    fn go_to_history_entry(&mut self, index: Option<usize>) -> bool {
        let Some(index) = index.filter(|index| *index < self.history.len()) else {
            self.refused = Some("Nothing more to undo or redo.".to_owned());
            return false;
        };
        self.current = index;
        self.refresh_rows();
        true
    }

    /// Appends a sample item to the list that an "add" button belongs to.
    fn add_item(&mut self, row: &Row) {
        let Some(ValueKind::Composite(sample)) = row.accepts.first() else { return };
        // A new fault names its call by number. Try call 1, call 2 and so on, until one is not taken.
        let candidates = (1..=ENTRY_NUMBER_MAX).map(|n| {
            self.spec_with(&row.pointer, |list| match list {
                Value::Array(list) => list.push(numbered_item(sample, n)),
                absent => *absent = json!([numbered_item(sample, n)]),
            })
        });
        let edited = first_valid(candidates);
        self.apply_or_refuse(edited);
    }

    /// Adds `word` to its list, or removes it. A list that the document omits starts from its default.
    fn toggle_member(&mut self, row: &Row, word: &str) {
        // The members share their pointer with the row of the whole list, which comes before them.
        let list_row = self.rows.iter().find(|other| other.pointer == row.pointer);
        let default = list_row.and_then(|list_row| list_row.default.clone());
        let edited = self.spec_with(&row.pointer, |list| {
            if list.is_null() {
                *list = default.unwrap_or_else(|| json!([]));
            }
            let Some(list) = list.as_array_mut() else { return };
            match list.iter().position(|item| form::is_member(item, word)) {
                Some(index) => _ = list.remove(index),
                None => list.push(word.into()),
            }
        });
        self.apply_or_refuse(edited);
    }

    /// The run with the value at `pointer` changed.
    fn spec_with(&self, pointer: &str, change: impl FnOnce(&mut Value)) -> Result<RunSpec, EditError> {
        let mut document = self.spec().to_expanded_json();
        if let Some(target) = document::get_or_insert(&mut document, pointer) {
            change(target);
        }
        self.parse_edited(document)
    }

    fn spec_without(&self, pointer: &str) -> Result<RunSpec, EditError> {
        let mut document = self.spec().to_expanded_json();
        document::remove(&mut document, pointer);
        self.parse_edited(document)
    }

    /// Updates the fields that depend on the edited one, and then validates the document like a scenario file.
    fn parse_edited(&self, mut document: Value) -> Result<RunSpec, EditError> {
        key_options::update_after_edit(&mut document, self.spec());
        // An edited `naive-retry` is no longer that preset, so it becomes `naive-retry-edited`. A challenge limits the
        // editor to one part of the document, and keeps the name.
        if self.editable_part.is_empty() {
            document::rename_edited_parts(&mut document, &self.original_document, self.spec());
        }
        RunSpec::from_json(&document.to_string()).map_err(EditError::Invalid)
    }

    /// Replaces the run without adding an undo step.
    pub(crate) fn replace_without_undo(&mut self, spec: RunSpec) {
        self.history[self.current] = spec;
        self.refresh_rows();
    }

    /// Replaces the whole run as one undo step, and discards any typed text.
    pub(crate) fn replace_spec(&mut self, spec: RunSpec) {
        self.typed = None;
        self.refused = None;
        self.push_undo_step(spec);
    }

    fn apply_or_refuse(&mut self, edited: Result<RunSpec, EditError>) {
        match edited {
            Ok(spec) => self.push_undo_step(spec),
            Err(EditError::Invalid(errors)) => self.refused = Some(errors.without_lines().to_string()),
            Err(EditError::NoMoreValues) => self.refused = Some("No more values in this direction.".to_owned()),
        }
    }

    /// Makes `spec` current, and discards the redo history. An unchanged run adds no step, because undoing that step
    /// would seem to do nothing.
    fn push_undo_step(&mut self, spec: RunSpec) {
        if spec != *self.spec() {
            self.current += 1;
            self.history.truncate(self.current);
            self.history.push(spec);
            self.refresh_rows();
        }
    }

    fn refresh_rows(&mut self) {
        self.refused = None;
        self.rows = editable_rows(&self.spec().to_expanded_json(), self.editable_part);
        self.cursor = self.cursor.min(self.rows.len() - 1);
    }
}

/// The rows below the pointer `part`, except its name, or all rows if `part` is empty.
fn editable_rows(document: &Value, part: &str) -> Vec<Row> {
    let mut rows = rows(document);
    if part.is_empty() {
        return rows;
    }
    rows.retain(|row| row.pointer.strip_prefix(part).is_some_and(|field| field.starts_with('/') && field != "/name"));
    // The row of `part` itself is gone, so its fields become the top level.
    for row in &mut rows {
        row.depth -= 1;
    }
    rows
}

/// The first valid candidate, or else the first candidate's error.
fn first_valid(mut candidates: impl Iterator<Item = Result<RunSpec, EditError>>) -> Result<RunSpec, EditError> {
    match candidates.next() {
        Some(Ok(spec)) => Ok(spec),
        Some(Err(first_error)) => candidates.find_map(Result::ok).ok_or(first_error),
        None => Err(EditError::NoMoreValues),
    }
}

/// A copy of `sample` for the n-th call, lookup or backoff delay. An outage has no number, so it lasts n times 30 s
/// instead, which makes each copy different.
fn numbered_item(sample: &Value, n: u64) -> Value {
    let mut item = sample.clone();
    for field in NUMBERING_FIELDS {
        if let Some(number) = item.get_mut(field) {
            *number = n.into();
        }
    }
    if let Some(outage) = item.get_mut("down") {
        outage["until"] = format!("{}s", 30 * n).into();
        outage["from"] = "0s".into();
    }
    item
}
