//! Stepping through a field's values: constants, then durations or numbers, then objects.

use retryscope_core::model::SimDuration;
use serde_json::Value;

use super::form::{Row, RowKind, ValueKind};
use crate::keys::step::StepDirection;

/// Round durations, in milliseconds.
const SPANS: [u64; 36] = [
    0, 1, 10, 50, 100, 200, 250, 500, 1_000, 2_000, 3_000, 5_000, 8_000, 10_000, 15_000, 20_000, 30_000, 40_000,
    45_000, 60_000, 90_000, 120_000, 180_000, 300_000, 600_000, 900_000, 1_200_000, 1_800_000, 2_700_000, 3_600_000,
    5_400_000, 7_200_000, 10_800_000, 21_600_000, 43_200_000, 86_400_000,
];
const DAYS: [u64; 5] = [2, 7, 14, 30, 365];

/// The initial value of a duration field.
const FIRST_SPAN: &str = "30s";
/// How many candidates are tried in one direction.
const CANDIDATES_MAX: usize = 12;

/// Remembers the row's custom value, and offers the remembered values instead of the schema's initial one. So a user
/// who steps from an edited strategy to a preset, and back again, finds their edits. `custom` is keyed by JSON pointer.
pub(super) fn keep(custom: &mut Vec<(String, Value)>, row: &mut Row) {
    let kind_of = |value: &Value| row.accepts.iter().position(|kind| is_of_kind(kind, value));
    if let Some(now) = row.value.clone().filter(|now| now.is_object() || now.is_array()) {
        let alike = |saved: &Value| saved["name"] == now["name"] && kind_of(saved) == kind_of(&now);
        match custom.iter_mut().find(|(pointer, saved)| *pointer == row.pointer && alike(saved)) {
            Some((_, saved)) => *saved = now,
            None => custom.push((row.pointer.clone(), now)),
        }
    }

    let mut offered = Vec::new();
    for kind in &row.accepts {
        let remembered: Vec<_> = custom
            .iter()
            .filter(|(pointer, saved)| *pointer == row.pointer && is_of_kind(kind, saved))
            .map(|(_, saved)| ValueKind::Composite(saved.clone()))
            .collect();
        if remembered.is_empty() {
            offered.push(kind.clone());
        } else {
            offered.extend(remembered);
        }
    }
    row.accepts = offered;
}

/// The candidates in one direction, nearest first. `null` removes the field.
pub(super) fn ahead(row: &Row, way: StepDirection) -> Vec<Value> {
    let now = row.value.as_ref().or(row.default.as_ref()).cloned().unwrap_or_default();
    std::iter::successors(next(row, &now, way), |now| next(row, now, way)).take(CANDIDATES_MAX).collect()
}

fn next(row: &Row, now: &Value, way: StepDirection) -> Option<Value> {
    let may_be_absent = row.kind == RowKind::Optional && row.default.is_none();
    // Several remembered objects can be of one kind, so look for the exact value first.
    let is_it = |kind: &ValueKind| matches!(kind, ValueKind::Composite(custom) if custom == now);
    let index =
        row.accepts.iter().position(is_it).or_else(|| row.accepts.iter().position(|kind| is_of_kind(kind, now)));
    if let Some(within) = index.and_then(|index| next_of_kind(&row.accepts[index], now, way)) {
        return Some(within);
    }
    match (index, way) {
        (Some(index), StepDirection::Forward) => row.accepts.get(index + 1).map(initial_value),
        (None, StepDirection::Forward) => row.accepts.first().map(initial_value),
        (Some(index @ 1..), StepDirection::Back) => Some(initial_value(&row.accepts[index - 1])),
        (Some(_) | None, StepDirection::Back) => (may_be_absent && !now.is_null()).then_some(Value::Null),
    }
}

fn is_of_kind(kind: &ValueKind, value: &Value) -> bool {
    match kind {
        ValueKind::Constant(word) => word == value,
        ValueKind::Number(..) => value.is_u64(),
        ValueKind::Span => value.as_str().is_some_and(|text| text.parse::<SimDuration>().is_ok()),
        ValueKind::Text => value.is_string(),
        ValueKind::Composite(sample) => match (sample, value) {
            (Value::Object(sample), Value::Object(value)) => sample.keys().all(|name| value.contains_key(name)),
            (Value::Array(_), Value::Array(_)) => true,
            _ => false,
        },
    }
}

/// The next value of the same kind.
fn next_of_kind(kind: &ValueKind, value: &Value, way: StepDirection) -> Option<Value> {
    match kind {
        ValueKind::Number(least, most) => {
            let now = value.as_u64()?;
            let next = if way == StepDirection::Back { now.checked_sub(1)? } else { now + 1 };
            (*least..=*most).contains(&next).then(|| next.into())
        }
        ValueKind::Span => {
            let now = value.as_str()?.parse::<SimDuration>().ok()?.as_ms();
            let mut spans = SPANS.into_iter().chain(DAYS.map(|days| days * 86_400_000));
            let next = match way {
                StepDirection::Forward => spans.find(|span| *span > now),
                StepDirection::Back => spans.rfind(|span| *span < now),
            };
            next.map(|span| SimDuration::ms(span).to_string().into())
        }
        ValueKind::Constant(_) | ValueKind::Text | ValueKind::Composite(_) => None,
    }
}

/// The initial value of a kind.
fn initial_value(kind: &ValueKind) -> Value {
    match kind {
        ValueKind::Constant(word) => word.clone(),
        ValueKind::Number(least, _) => (*least).into(),
        ValueKind::Span => FIRST_SPAN.into(),
        ValueKind::Text => "".into(),
        ValueKind::Composite(sample) => sample.clone(),
    }
}

/// Parses typed text as one of the field's constants, a number, or a string.
pub(super) fn typed(row: &Row, text: &str) -> Value {
    let text = text.trim();
    let word = row.accepts.iter().find_map(|kind| match kind {
        ValueKind::Constant(word) if super::form::shown(word) == text => Some(word.clone()),
        _ => None,
    });
    let number = row.accepts.iter().any(|kind| matches!(kind, ValueKind::Number(..)));
    match (word, text.parse::<u64>()) {
        (Some(word), _) => word,
        (None, Ok(n)) if number => n.into(),
        _ => text.into(),
    }
}
