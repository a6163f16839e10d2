//! Paths such as `fault[0].request.delay`, as errors show them.
//!
//! A path shortens long names and escapes unprintable ones, so it cannot be parsed back into names. To follow a path,
//! these functions format each name of an object as a segment, and test whether the path starts with it.

use serde_json::Value;

use super::error::field_segment;

/// The rest of `path` after the whole segments in `start`. Stripping `a` from `a.b[0]` leaves `b[0]`, but stripping it
/// from `ab` fails.
fn strip_segments<'p>(path: &'p str, start: &str) -> Option<&'p str> {
    let rest = path.strip_prefix(start)?;
    let ends_segment = start.is_empty() || rest.is_empty() || rest.starts_with(['.', '[']);
    if !ends_segment {
        return None;
    }
    Some(rest.strip_prefix('.').unwrap_or(rest))
}

/// The rest of `path`, if it starts with the field `name`.
pub(super) fn strip_field<'p>(path: &'p str, name: &str) -> Option<&'p str> {
    strip_segments(path, &field_segment(name))
}

/// The rest of `path`, if it starts with this array index.
pub(super) fn strip_index(path: &str, index: usize) -> Option<&str> {
    strip_segments(path, &format!("[{index}]"))
}

/// Whether `path` names the value at `outer`, or a part of that value.
pub(super) fn starts_with(path: &str, outer: &str) -> bool {
    strip_segments(path, outer).is_some()
}

/// Whether `path` names a part of the value at `outer`, and not that value itself.
pub(super) fn is_strictly_inside(path: &str, outer: &str) -> bool {
    strip_segments(path, outer).is_some_and(|rest| !rest.is_empty())
}

/// Removes the indices at the end: `a.b` for `a.b[0][1]`.
pub(super) fn without_trailing_indices(path: &str) -> &str {
    match path.strip_suffix(']').and_then(|unclosed| unclosed.rsplit_once('[')) {
        Some((array, index)) if index.parse::<usize>().is_ok() => without_trailing_indices(array),
        _ => path,
    }
}

/// The field that encloses another: `a` for `a[0].b`. Empty for a field of the root.
pub(super) fn parent_field(field: &str) -> &str {
    let parent = field.rfind(['.', '[']).map_or("", |end| &field[..end]);
    without_trailing_indices(parent)
}

/// The value at `path`.
pub(super) fn find<'v>(value: &'v Value, path: &str) -> Option<&'v Value> {
    if path.is_empty() {
        return Some(value);
    }
    match value {
        Value::Object(fields) => fields.iter().find_map(|(name, field)| find(field, strip_field(path, name)?)),
        Value::Array(items) => items.iter().enumerate().find_map(|(index, item)| find(item, strip_index(path, index)?)),
        _ => None,
    }
}

/// Removes the field at `path`, and returns whether it existed.
pub(super) fn remove_field(value: &mut Value, path: &str) -> bool {
    match value {
        Value::Object(fields) => {
            let first_step = fields.keys().find_map(|name| strip_field(path, name).map(|rest| (name.clone(), rest)));
            let Some((name, rest)) = first_step else { return false };
            if rest.is_empty() {
                return fields.remove(&name).is_some();
            }
            fields.get_mut(&name).is_some_and(|field| remove_field(field, rest))
        }
        Value::Array(items) => {
            let first_step = (0..items.len()).find_map(|index| strip_index(path, index).map(|rest| (index, rest)));
            let Some((index, rest)) = first_step else { return false };
            remove_field(&mut items[index], rest)
        }
        _ => false,
    }
}
