//! Invents the operation that follows a task, for runs and lessons that need a second operation.
//!
//! The next operation has the next ID. Arguments often repeat the ID, so they may have to change with it. After
//! `ship:order-5521` comes `ship:order-5522`, and its arguments change like this:
//!
//! | Argument | Relation to the ID | `next_operation` | `next_operation_updating_id_mentions` |
//! |---|---|---|---|
//! | `5521` | It *is* a tail of the ID. | `5522` | `5522` |
//! | `"/orders/5521/ship"` | It *mentions* that tail. | Unchanged | `"/orders/5522/ship"` |
//! | `"express"` | None | Unchanged | Unchanged |
//!
//! A *tail* consists of whole words: here, `order-5521` or `5521`, but not `521`.
//!
//! If an ID does not end in a number, the next ID ends in an added `-2`.

use std::ops::Range;

use serde_json::Value;

use super::{Args, Name, Task};

/// The shortest tail of an ID that counts, in bytes. A shorter value, such as a quantity, could match by chance.
const TAIL_MIN: usize = 3;

impl Task {
    /// The operation after this one. It has the next ID, also in each argument that is the ID or its tail.
    pub(crate) fn next_operation(&self) -> Self {
        // The next ID may be too long for a name.
        let id =
            Name::new(&next_numbered_name(&self.id)).or_else(|_| Name::new("next-operation")).expect("a short name");
        Self { id, args: with_each_value(&self.args, |value| self.advance_if_id(value)), ..self.clone() }
    }

    /// Like [`Self::next_operation`], but a text that only mentions the ID changes too.
    ///
    /// Finding a mention is a guess, which is good enough for a lesson. The safety check uses `next_operation` instead.
    /// Leaving the arguments equal is the harder test, because a hashed key then merges the two operations.
    pub(crate) fn next_operation_updating_id_mentions(&self) -> Self {
        let next = self.next_operation();
        Self { args: with_each_value(&next.args, |value| self.advance_mention(value)), ..next }
    }

    /// Whether this task repeats the call of `first` under another ID. An ID within the arguments may have advanced.
    pub(crate) fn is_second_operation_of(&self, first: &Self) -> bool {
        let has_same_arguments = self.args == first.args
            || self.args == first.next_operation().args
            || self.args == first.next_operation_updating_id_mentions().args;
        self.id != first.id && self.tool == first.tool && has_same_arguments
    }

    /// Advances a string or a number, if the whole value is the ID or its tail.
    fn advance_if_id(&self, value: &mut Value) {
        if let Value::String(text) = value
            && self.is_id_or_tail(text)
        {
            *text = next_numbered_name(text);
        } else if let Some(number) = value.as_u64()
            && self.is_id_or_tail(&number.to_string())
        {
            *value = number.saturating_add(1).into();
        }
    }

    /// Advances one mention of the ID within a string.
    fn advance_mention(&self, value: &mut Value) {
        if let Value::String(text) = value
            && let Some(mention) = self.mention_in(text)
        {
            let next = next_numbered_name(&text[mention.clone()]);
            text.replace_range(mention, &next);
        }
    }

    /// The byte range at which `text` has the ID or a tail of it as a whole word. The longest tail is tried first.
    fn mention_in(&self, text: &str) -> Option<Range<usize>> {
        let suffixes = self.id.char_indices().map(|(start, _)| &self.id[start..]);
        for tail in suffixes.filter(|suffix| self.is_id_or_tail(suffix)) {
            // A tail without a digit, such as `renewal`, could be an ordinary word of the text.
            if !tail.contains(|c: char| c.is_ascii_digit()) {
                continue;
            }
            for (start, _) in text.match_indices(tail) {
                let end = start + tail.len();
                let is_inside_word =
                    text[..start].ends_with(char::is_alphanumeric) || text[end..].starts_with(char::is_alphanumeric);
                // If the whole text was the ID `q3-report`, `next_operation` has already changed it to `q3-report-2`.
                // The new text still contains the old ID, but must not advance a second time.
                if !is_inside_word && text != next_numbered_name(tail) {
                    return Some(start..end);
                }
            }
        }
        None
    }

    /// For the ID `ship:order-5521`, this accepts the ID itself, `order-5521` and `5521`, but not `521`.
    fn is_id_or_tail(&self, text: &str) -> bool {
        let Some(prefix) = self.id.strip_suffix(text) else { return false };
        if prefix.is_empty() {
            return true;
        }
        text.len() >= TAIL_MIN && !prefix.ends_with(char::is_alphanumeric)
    }
}

/// A copy of `args` in which `change` has edited each value, at any depth, except for the amount.
fn with_each_value(args: &Args, change: impl Fn(&mut Value)) -> Args {
    let mut patch = args.map().clone();
    // An amount of 4900 is not the ID, even in the operation `invoice-4900`.
    patch.remove("amountCents");

    let mut unvisited: Vec<&mut Value> = patch.values_mut().collect();
    while let Some(value) = unvisited.pop() {
        match value {
            Value::Array(items) => unvisited.extend(items),
            Value::Object(fields) => unvisited.extend(fields.values_mut()),
            scalar => change(scalar),
        }
    }
    args.patched(&patch).unwrap_or_else(|_| args.clone())
}

/// The name after this one: `invoice-008` after `invoice-007`, and `renewal-2` after `renewal`.
pub(crate) fn next_numbered_name(name: &str) -> String {
    let stem = name.trim_end_matches(|c: char| c.is_ascii_digit());
    let digits = &name[stem.len()..];
    match digits.parse::<u64>() {
        Ok(number) => format!("{stem}{next:0width$}", next = u128::from(number) + 1, width = digits.len()),
        Err(_) => format!("{name}-2"),
    }
}
