//! The values to which the arrow keys step a field of the editor.
//!
//! Each field is a `Row`, and `Row::accepts` lists the *kinds* of value that the field accepts:
//!
//! | Kind | Holds | Initial value | A step within the kind |
//! |---|---|---|---|
//! | `Constant` | One fixed value, such as `forever` | That value | None |
//! | `Number` | An integer in a range | The minimum | From 3 to 4 |
//! | `Span` | A duration | `30s` | From `30s` to `40s` |
//! | `Text` | Any string | `""` | None |
//! | `Composite(initial)` | An object or a list | `initial` | None |
//!
//! A step stays within the current kind if it can, and otherwise goes to the initial value of the adjacent kind. For
//! example, a field that accepts `forever` or a duration steps forward from `forever` to `30s`, and then to `40s`.
//!
//! A step must not lose an object that the user has edited, such as the strategy "naive-retry-edited". [`CustomValues`]
//! saves it as one more value of its field, so that the user can step back to it.
//!
//! The user can also type a value. [`parse_typed`] reads `3` as a number if the field accepts numbers.

use std::collections::BTreeMap;

use retryscope_core::model::SimDuration;
use serde_json::Value;

use super::form::{Row, ValueKind};
use crate::keys::step::StepDirection;

/// The round durations that a field steps through.
const DURATIONS_MS: [u64; 36] = [
    0, 1, 10, 50, 100, 200, 250, 500, 1_000, 2_000, 3_000, 5_000, 8_000, 10_000, 15_000, 20_000, 30_000, 40_000,
    45_000, 60_000, 90_000, 120_000, 180_000, 300_000, 600_000, 900_000, 1_200_000, 1_800_000, 2_700_000, 3_600_000,
    5_400_000, 7_200_000, 10_800_000, 21_600_000, 43_200_000, 86_400_000,
];
const LONGER_DURATIONS_DAYS: [u64; 5] = [2, 7, 14, 30, 365];
const DAY_MS: u64 = 86_400_000;

const INITIAL_DURATION: &str = "30s";
/// How many candidates are tried in one direction.
const CANDIDATES_MAX: usize = 12;

/// The values in one direction, nearest first. The editor takes the first that leaves the scenario valid. The value
/// `null` removes the field.
///
/// `kinds` is `row.accepts` together with the saved objects, from [`CustomValues::kinds_with_saved_values`].
pub(super) fn candidates(row: &Row, kinds: &[ValueKind], direction: StepDirection) -> Vec<Value> {
    let current = row.value_or_default().unwrap_or(&Value::Null);
    let nearest = next_across_kinds(row, kinds, current, direction);
    std::iter::successors(nearest, |value| next_across_kinds(row, kinds, value, direction))
        .take(CANDIDATES_MAX)
        .collect()
}

fn next_across_kinds(row: &Row, kinds: &[ValueKind], current: &Value, direction: StepDirection) -> Option<Value> {
    let current_kind = exact_or_first_matching_kind(kinds, current);
    if let Some(index) = current_kind
        && let Some(next) = next_within_kind(&kinds[index], current, direction)
    {
        return Some(next);
    }

    // Go to the adjacent kind. `current_kind` is `None` if the field is absent, or if its value matches no kind. Both
    // cases come before the first kind.
    match (direction, current_kind) {
        (StepDirection::Forward, None) => kinds.first().map(initial_value),
        (StepDirection::Forward, Some(index)) => kinds.get(index + 1).map(initial_value),
        // A step back from the first value removes an optional field, unless a default would take its place.
        (StepDirection::Back, None | Some(0)) => {
            let may_be_absent = row.is_optional() && row.default.is_none();
            if may_be_absent && !current.is_null() { Some(Value::Null) } else { None }
        }
        (StepDirection::Back, Some(index)) => Some(initial_value(&kinds[index - 1])),
    }
}

/// The index of the value's kind in `kinds`. `None` if no kind matches, as when the field is absent.
fn exact_or_first_matching_kind(kinds: &[ValueKind], value: &Value) -> Option<usize> {
    // Look for an equal object first. Suppose that `kinds` holds two saved strategies, `[Composite(A), Composite(B)]`.
    // Both have the same JSON keys, so `first_matching_kind` would take B for A.
    let exact = kinds.iter().position(|kind| matches!(kind, ValueKind::Composite(initial) if initial == value));
    exact.or_else(|| first_matching_kind(kinds, value))
}

fn first_matching_kind(kinds: &[ValueKind], value: &Value) -> Option<usize> {
    kinds.iter().position(|kind| is_of_kind(kind, value))
}

fn is_of_kind(kind: &ValueKind, value: &Value) -> bool {
    match kind {
        ValueKind::Constant(constant) => constant == value,
        ValueKind::Number(..) => value.is_u64(),
        ValueKind::Span => value.as_str().is_some_and(|text| text.parse::<SimDuration>().is_ok()),
        ValueKind::Text => value.is_string(),
        ValueKind::Composite(initial) => match (initial, value) {
            // An object matches if it has every key of `initial`, whatever the values.
            // For example, `{"a": 5, "b": 2}` is of the kind `Composite({"a": 1})`.
            (Value::Object(initial), Value::Object(value)) => initial.keys().all(|name| value.contains_key(name)),
            (Value::Array(_), Value::Array(_)) => true,
            _ => false,
        },
    }
}

fn next_within_kind(kind: &ValueKind, value: &Value, direction: StepDirection) -> Option<Value> {
    match kind {
        ValueKind::Number(minimum, maximum) => {
            let current = value.as_u64()?;
            let next = if direction == StepDirection::Back { current.checked_sub(1)? } else { current + 1 };
            (*minimum..=*maximum).contains(&next).then(|| next.into())
        }
        ValueKind::Span => {
            let current = value.as_str()?.parse::<SimDuration>().ok()?.as_ms();
            let mut durations_ms = DURATIONS_MS.into_iter().chain(LONGER_DURATIONS_DAYS.map(|days| days * DAY_MS));
            let next = match direction {
                StepDirection::Forward => durations_ms.find(|ms| *ms > current),
                StepDirection::Back => durations_ms.rfind(|ms| *ms < current),
            };
            next.map(|ms| SimDuration::ms(ms).to_string().into())
        }
        ValueKind::Constant(_) | ValueKind::Text | ValueKind::Composite(_) => None,
    }
}

fn initial_value(kind: &ValueKind) -> Value {
    match kind {
        ValueKind::Constant(constant) => constant.clone(),
        ValueKind::Number(minimum, _) => (*minimum).into(),
        ValueKind::Span => INITIAL_DURATION.into(),
        ValueKind::Text => "".into(),
        ValueKind::Composite(initial) => initial.clone(),
    }
}

/// Parses typed text as one of the field's constants, a number, or a string. A constant is typed as it is shown.
pub(super) fn parse_typed(row: &Row, text: &str) -> Value {
    let text = text.trim();
    for kind in &row.accepts {
        if let ValueKind::Constant(constant) = kind
            && super::form::shown(constant) == text
        {
            return constant.clone();
        }
    }
    let takes_numbers = row.accepts.iter().any(|kind| matches!(kind, ValueKind::Number(..)));
    if takes_numbers && let Ok(number) = text.parse::<u64>() { number.into() } else { text.into() }
}

/// The objects and lists that the user has edited, which stay among the values of their fields.
#[derive(Debug, Default)]
pub(super) struct CustomValues {
    /// The values of each field, under that field's path, such as `/strategy`.
    by_json_pointer: BTreeMap<String, Vec<Value>>,
}

impl CustomValues {
    /// Saves the row's object or list, in place of any earlier version of it.
    pub(super) fn remember(&mut self, row: &Row) {
        let Some(current @ (Value::Object(_) | Value::Array(_))) = &row.value else { return };
        let saved = self.by_json_pointer.entry(row.pointer.clone()).or_default();
        let kind = first_matching_kind(&row.accepts, current);
        // An earlier version has the same kind, and the same `name` in its JSON, such as "naive-retry-edited". A list
        // has no `name`, so both names are `null` and only the kind counts.
        let earlier_version = saved
            .iter_mut()
            .find(|earlier| earlier["name"] == current["name"] && first_matching_kind(&row.accepts, earlier) == kind);
        match earlier_version {
            Some(earlier) => *earlier = current.clone(),
            None => saved.push(current.clone()),
        }
    }

    /// A copy of `row.accepts`, in which a kind that has saved values is replaced by one `Composite` for each of them.
    ///
    /// For example, `[Constant("naive-retry"), Composite(initial)]` becomes
    /// `[Constant("naive-retry"), Composite(A), Composite(B)]` if the strategies A and B are saved.
    pub(super) fn kinds_with_saved_values(&self, row: &Row) -> Vec<ValueKind> {
        let Some(saved) = self.by_json_pointer.get(&row.pointer) else { return row.accepts.clone() };
        let mut kinds = Vec::new();
        for kind in &row.accepts {
            let saved_of_kind: Vec<Value> = saved.iter().filter(|value| is_of_kind(kind, value)).cloned().collect();
            if saved_of_kind.is_empty() {
                kinds.push(kind.clone());
            } else {
                kinds.extend(saved_of_kind.into_iter().map(ValueKind::Composite));
            }
        }
        kinds
    }
}
