//! The arguments that differ between attempts, cut to the part that differs.

use retryscope_core::model::Text;
use retryscope_core::model::json::plain;
use serde_json::Value;

use super::{ChangedArgument, FindingCall, LISTED_MAX};

/// A shorter value is shown whole.
const VALUE_CHARS: usize = 80;
/// How much of the common text is shown on each side of a difference.
const CONTEXT_CHARS: usize = 16;

pub(super) fn between(calls: &[FindingCall]) -> Vec<ChangedArgument> {
    let mut changes = Vec::new();
    for pair in calls.windows(2).filter(|pair| pair.iter().all(|call| call.arguments.is_object())) {
        compare("", Some(&pair[0].arguments), Some(&pair[1].arguments), &mut changes);
    }
    changes
}

fn compare(path: &str, before: Option<&Value>, after: Option<&Value>, changes: &mut Vec<ChangedArgument>) {
    if before == after || changes.len() >= LISTED_MAX {
        return;
    }
    if let (Some(Value::Object(before)), Some(Value::Object(after))) = (before, after) {
        let names: std::collections::BTreeSet<&String> = before.keys().chain(after.keys()).collect();
        for name in names {
            let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
            compare(&path, before.get(name), after.get(name), changes);
        }
        return;
    }

    let old_text: Vec<char> = before.map(plain).unwrap_or_default().chars().collect();
    let new_text: Vec<char> = after.map(plain).unwrap_or_default().chars().collect();
    changes.push(ChangedArgument {
        path: Text::new(path),
        before: before.is_some().then(|| differing_part(&old_text, &new_text)),
        after: after.is_some().then(|| differing_part(&new_text, &old_text)),
    });
}

/// The part of `text` from its first to its last difference from `other`. If that is long, its two ends.
fn differing_part(text: &[char], other: &[char]) -> Text {
    let common_start = text.iter().zip(other).take_while(|(own, other)| own == other).count();
    let ends = text[common_start..].iter().rev().zip(other[common_start..].iter().rev());
    let common_end = ends.take_while(|(own, other)| own == other).count();

    let context = if text.len().max(other.len()) <= VALUE_CHARS { VALUE_CHARS } else { CONTEXT_CHARS };
    let start = common_start.saturating_sub(context);
    let end = text.len() - common_end.saturating_sub(context);
    let mut part = String::from_iter(&text[start..end]);
    if end - start > VALUE_CHARS + 2 * CONTEXT_CHARS {
        let half = VALUE_CHARS / 2 + CONTEXT_CHARS;
        part = format!(
            "{}...{}",
            String::from_iter(&text[start..start + half]),
            String::from_iter(&text[end - half..end])
        );
    }

    let ellipsis = |is_cut| if is_cut { "..." } else { "" };
    let part = part.replace('\n', r"\n").replace('\t', r"\t");
    Text::new(&format!("{}{part}{}", ellipsis(start > 0), ellipsis(end < text.len())))
}
