//! The arguments that differ between attempts, cut to the part that differs.

use retryscope_core::model::Text;
use retryscope_core::model::json::unquoted_text;
use serde_json::Value;

use super::{ChangedArgument, FindingCall, ITEMS_PER_FINDING_MAX};

/// A shorter value is shown whole.
const WHOLE_VALUE_CHARS_MAX: usize = 80;
/// How much of the common text is shown on each side of a difference.
const CONTEXT_CHARS: usize = 16;
/// A longer excerpt loses its middle.
const EXCERPT_CHARS_MAX: usize = WHOLE_VALUE_CHARS_MAX + 2 * CONTEXT_CHARS;

pub(super) fn between_consecutive(calls: &[FindingCall]) -> Vec<ChangedArgument> {
    let mut changes = Vec::new();
    for pair in calls.windows(2).filter(|pair| pair.iter().all(|call| call.arguments.is_object())) {
        collect_changes("", Some(&pair[0].arguments), Some(&pair[1].arguments), &mut changes);
    }
    changes
}

/// Adds the differences at or below `path`, such as `customer.name`. A value is `None` if its call lacks that argument.
fn collect_changes(path: &str, before: Option<&Value>, after: Option<&Value>, changes: &mut Vec<ChangedArgument>) {
    if before == after || changes.len() >= ITEMS_PER_FINDING_MAX {
        return;
    }
    if let (Some(Value::Object(before)), Some(Value::Object(after))) = (before, after) {
        let names: std::collections::BTreeSet<&String> = before.keys().chain(after.keys()).collect();
        for name in names {
            let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
            collect_changes(&path, before.get(name), after.get(name), changes);
        }
        return;
    }

    let old_text: Vec<char> = before.map_or_default(unquoted_text).chars().collect();
    let new_text: Vec<char> = after.map_or_default(unquoted_text).chars().collect();
    changes.push(ChangedArgument {
        path: Text::new(path),
        before: before.is_some().then(|| differing_part(&old_text, &new_text)),
        after: after.is_some().then(|| differing_part(&new_text, &old_text)),
    });
}

/// The part of `text` from its first to its last difference from `other`, with some context. `...` marks each cut.
fn differing_part(text: &[char], other: &[char]) -> Text {
    let common_prefix_chars = text.iter().zip(other).take_while(|(left, right)| left == right).count();
    let pairs_from_end = text[common_prefix_chars..].iter().rev().zip(other[common_prefix_chars..].iter().rev());
    let common_suffix_chars = pairs_from_end.take_while(|(left, right)| left == right).count();

    let are_both_short = text.len().max(other.len()) <= WHOLE_VALUE_CHARS_MAX;
    let (start, end) = if are_both_short {
        (0, text.len())
    } else {
        (
            common_prefix_chars.saturating_sub(CONTEXT_CHARS),
            text.len() - common_suffix_chars.saturating_sub(CONTEXT_CHARS),
        )
    };
    let part = if end - start <= EXCERPT_CHARS_MAX {
        String::from_iter(&text[start..end])
    } else {
        let half = EXCERPT_CHARS_MAX / 2;
        format!("{}...{}", String::from_iter(&text[start..start + half]), String::from_iter(&text[end - half..end]))
    };

    let ellipsis = |is_cut| if is_cut { "..." } else { "" };
    let part = part.replace('\n', r"\n").replace('\t', r"\t");
    Text::new(&format!("{}{part}{}", ellipsis(start > 0), ellipsis(end < text.len())))
}
