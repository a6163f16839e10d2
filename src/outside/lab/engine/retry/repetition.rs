//! Recognises a retry that was built on top of the first attempt, and so has some of its values twice.

use std::collections::{HashMap, HashSet};

use super::content::Node;

/// What clients put between the values in one text, such as a list of recipients.
const SEPARATORS: [&str; 8] = [",", ", ", ";", "; ", " ", "&", "\n", "\r\n"];
/// Without a separator, a shorter text may be repeated by chance, as `1` is in `11`.
const JOINED_BYTES_MIN: usize = 8;

/// Whether the retry's list is longer, and has one of the first list's items more often.
pub(super) fn repeats_item(first: &[Node], retry: &[Node]) -> bool {
    if retry.len() <= first.len() {
        return false;
    }
    let [first, retry] = [first, retry].map(|items| {
        let mut counts: HashMap<Node, usize> = HashMap::new();
        // An XML element that only holds other elements reads as a blank text.
        for item in items.iter().map(Node::without_volatile_fields).filter(|item| !item.is_blank()) {
            *counts.entry(item).or_default() += 1;
        }
        counts
    });
    first.iter().any(|(item, count)| retry.get(item).is_some_and(|in_retry| in_retry > count))
}

/// Whether the retry consists of two or more copies of the first content, as `ann, ann` does.
pub(super) fn repeats_content(first: &[u8], retry: &[u8]) -> bool {
    let Some(rest) = retry.strip_prefix(first) else { return false };
    if first.is_empty() || rest.is_empty() {
        return false;
    }

    let has_only_copies = |separator: &str| {
        let mut copies = rest.chunks(separator.len() + first.len());
        copies.all(|copy| copy.strip_prefix(separator.as_bytes()) == Some(first))
    };
    SEPARATORS.into_iter().any(has_only_copies) || (first.len() >= JOINED_BYTES_MIN && has_only_copies(""))
}

/// Whether the retry's text adds only entries that the first one has, as `ann, bob, bob` does after `ann, bob`.
pub(super) fn repeats_entries(first: &[u8], retry: &[u8]) -> bool {
    fn entries(text: &[u8]) -> impl Iterator<Item = &[u8]> {
        text.split(|byte| b",;".contains(byte)).map(<[u8]>::trim_ascii)
    }
    let Some([b',' | b';', added @ ..]) = retry.strip_prefix(first) else { return false };
    let known: HashSet<&[u8]> = entries(first).collect();
    entries(added).all(|entry| !entry.is_empty() && known.contains(entry))
}

/// Whether the retry's path is the first one with some of its segments repeated, as `/api/api/orders` is.
pub(super) fn repeats_segments(first: &str, retry: &str) -> bool {
    let [first, retry] = [first, retry].map(|path| path.split('/').filter(|it| !it.is_empty()).collect::<Vec<_>>());
    let added = retry.len().saturating_sub(first.len());
    let shared = first.iter().zip(&retry).take_while(|(first, retry)| first == retry).count();
    if added == 0 || first[shared..] != retry[shared + added..] {
        return false;
    }

    // The added segments must be whole copies of the `length` segments before them, for some length.
    let copies_previous = |length: usize| (shared..shared + added).all(|at| retry[at] == retry[at - length]);
    (1..=shared.min(added)).filter(|length| added.is_multiple_of(*length)).any(copies_previous)
}
