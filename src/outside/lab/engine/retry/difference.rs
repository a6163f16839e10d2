//! Finds what a retry's tree lacks, and what else differs from the first attempt's.
//!
//! A *tree* is a parsed body or query. After `{"to": "ann", "items": [1, 2], "n": 1}`, the retry
//! `{"items": [1], "n": 2}` has `to` missing, `items` defective and `n` changed.

use std::collections::{BTreeMap, HashMap};
use std::slice;

use base64::prelude::{BASE64_STANDARD_NO_PAD, BASE64_URL_SAFE_NO_PAD, Engine as _};
use memchr::memmem;

use super::content::{Node, unquoted};
use super::defect::Sizes;
use super::repetition::{repeats_content, repeats_entries, repeats_item};
use crate::evidence::fields;

/// How many fields of each sort are named.
pub(super) const NAMES_MAX: usize = 3;
/// A shorter text may be a piece of another by chance, as `try1` is of `try10`.
const CUT_TEXT_BYTES_MIN: usize = 8;
/// From this length, a text is taken for content, such as a document, and must not shrink much in a retry. A shorter
/// one may be a remark or a token, whose size varies.
const CONTENT_BYTES_MIN: usize = 256;
/// Content that is generated again, or encrypted again, keeps more than this share of its size.
const KEPT_PERCENT_MIN: usize = 75;

#[derive(Debug, Default)]
pub(super) struct Differences {
    /// The first fields that the retry does not have.
    pub missing: Vec<String>,
    /// The first field that is still there, but without all of its content.
    pub defective: Option<DefectiveField>,
    /// The first field that has a value more often than before. Its name is empty for the whole body.
    pub repeated: Option<String>,
    /// The first fields that have another value, or are new.
    pub changed: Vec<String>,
    pub has_change: bool,
    /// Whether a changed field may tell two tasks apart. An amount may, but a timestamp or a remark does not.
    pub has_other_value: bool,
    /// Whether such a field is new.
    pub has_new_field: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct DefectiveField {
    /// Empty for the whole body.
    pub name: String,
    pub defect: FieldDefect,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum FieldDefect {
    Emptied,
    CutText(Sizes),
    CutFile(Sizes),
    /// A list has lost items. The sizes count them.
    CutList(Sizes),
    /// An object or a list has become a plain value, such as `[object Object]`.
    Flattened,
    EncodedTwice,
}

/// What a member with the value `null` means to the service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NullMeaning {
    /// The same as leaving the member out.
    Absent,
    /// It deletes the stored field, as in a JSON merge patch (RFC 7396).
    Deletion,
}

/// A field's place in the tree.
#[derive(Clone, Copy)]
struct Field<'a> {
    name: &'a str,
    /// Whether it is in JSON that was itself a text. Reading only one such level keeps the time linear.
    is_embedded: bool,
    null: NullMeaning,
}

impl Differences {
    pub(super) fn between(first: &Node, retry: &Node, null: NullMeaning) -> Self {
        let mut differences = Self::default();
        differences.compare(Field { name: "", is_embedded: false, null }, first, retry);
        differences
    }

    fn compare(&mut self, field: Field<'_>, first: &Node, retry: &Node) {
        if first == retry {
            return;
        }
        match (first, retry) {
            (Node::Object(first), Node::Object(retry)) => self.compare_members(field, first, retry),
            (Node::File(first), Node::File(retry)) => self.compare_files(field, first, retry),
            _ if first.is_blank() => self.change(field),
            _ if retry.is_blank() => self.add_defect(field, FieldDefect::Emptied),
            (Node::List(first), Node::List(retry)) => self.compare_items(field, first, retry),
            (Node::Text(first), Node::Text(retry)) => self.compare_texts(field, first, retry),
            (Node::Object(_) | Node::List(_), Node::Text(text)) if Node::of_json(text).is_some() => {
                self.add_defect(field, FieldDefect::EncodedTwice);
            }
            (Node::Object(_) | Node::List(_) | Node::File(_), _) => self.add_defect(field, FieldDefect::Flattened),
            (Node::Scalar(_) | Node::Text(_), Node::List(items)) if repeats_item(slice::from_ref(first), items) => {
                self.repeat(field);
            }
            (Node::Null | Node::Scalar(_) | Node::Text(_), _) => self.change(field),
        }
    }

    fn compare_members(&mut self, outer: Field<'_>, first: &BTreeMap<String, Node>, retry: &BTreeMap<String, Node>) {
        for (name, member) in first {
            let field = Field { name, ..outer };
            match (member, retry.get(name)) {
                (_, Some(retry)) => self.compare(field, member, retry),
                (Node::Null, None) if field.null == NullMeaning::Absent => self.change(field),
                // A multipart file that has disappeared is reported as lost content, and not as a missing field.
                (Node::List(items), None) if matches!(items.first(), Some(Node::File(_))) => {
                    self.add_defect(field, FieldDefect::Emptied);
                }
                (_, None) => add_name(&mut self.missing, name),
            }
        }
        for name in retry.keys().filter(|name| !first.contains_key(*name)) {
            let field = Field { name, ..outer };
            self.has_new_field |= field.may_name_task();
            self.change(field);
        }
    }

    /// Equal items match in any order. The others are compared in the order in which they come.
    fn compare_items(&mut self, field: Field<'_>, first: &[Node], retry: &[Node]) {
        if retry.len() < first.len() {
            self.add_defect(field, FieldDefect::CutList(Sizes { first: first.len(), retry: retry.len() }));
        }
        if repeats_item(first, retry) {
            self.repeat(field);
        }
        let [first_only, retry_only] = [unmatched(first, retry), unmatched(retry, first)];
        // Items were added or only reordered, which the loop below would not notice.
        if retry.len() > first.len() || (retry.len() == first.len() && first_only.is_empty()) {
            self.change(field);
        }
        for (first, retry) in first_only.into_iter().zip(retry_only) {
            self.compare(field, first, retry);
        }
    }

    fn compare_texts(&mut self, field: Field<'_>, first: &[u8], retry: &[u8]) {
        if unquoted(retry).is_some_and(|inner| inner == first) {
            return self.add_defect(field, FieldDefect::EncodedTwice);
        }
        if repeats_content(first, retry) || repeats_entries(first, retry) {
            return self.repeat(field);
        }
        if !field.is_embedded
            && let (Some(first), Some(retry)) = (Node::of_json(first), Node::of_json(retry))
        {
            return self.compare(Field { is_embedded: true, ..field }, &first, &retry);
        }

        let sizes = Sizes::of(first, retry);
        // A number that is a piece of another, as 1000000 is of 10000000, is just another value.
        let is_number = first.iter().all(|byte| byte.is_ascii_digit() || *byte == b'.');
        let may_be_cut = field.may_name_task() && !is_number && first.len() >= CUT_TEXT_BYTES_MIN;
        if may_be_cut && (is_piece(first, retry) || is_base64_piece(first, retry)) {
            return self.add_defect(field, FieldDefect::CutText(sizes));
        }
        if may_be_cut && first.len() >= CONTENT_BYTES_MIN && has_shrunk(sizes) {
            self.add_defect(field, FieldDefect::CutText(sizes));
        }
        self.change(field);
    }

    fn compare_files(&mut self, field: Field<'_>, first: &[u8], retry: &[u8]) {
        if repeats_content(first, retry) {
            return self.repeat(field);
        }
        let sizes = Sizes::of(first, retry);
        if is_piece(first, retry) {
            return self.add_defect(field, FieldDefect::CutFile(sizes));
        }
        if has_shrunk(sizes) || has_only_deletions(first, retry) {
            self.add_defect(field, FieldDefect::CutFile(sizes));
        }
        self.change(field);
    }

    fn change(&mut self, field: Field<'_>) {
        // Idempotency keys are compared separately, so a new one is no change of content.
        if fields::is_key(field.last_name()) {
            return;
        }
        self.has_change = true;
        self.has_other_value |= field.may_name_task();
        add_name(&mut self.changed, field.name);
    }

    /// A field such as `attempts` may grow with each attempt.
    fn repeat(&mut self, field: Field<'_>) {
        if fields::is_volatile(field.last_name()) {
            return self.change(field);
        }
        self.repeated.get_or_insert_with(|| field.name.to_owned());
    }

    fn add_defect(&mut self, field: Field<'_>, defect: FieldDefect) {
        self.defective.get_or_insert_with(|| DefectiveField { name: field.name.to_owned(), defect });
    }
}

impl Field<'_> {
    /// `timestamp` in a form's `metadata[timestamp]`.
    fn last_name(&self) -> &str {
        self.name.rsplit(['[', ']']).find(|part| !part.is_empty()).unwrap_or_default()
    }

    fn may_name_task(&self) -> bool {
        let name = self.last_name();
        !fields::is_key(name) && !fields::is_volatile(name) && !fields::is_free_text(name)
    }
}

fn add_name(names: &mut Vec<String>, name: &str) {
    if names.len() < NAMES_MAX && !name.is_empty() && !names.iter().any(|known| known == name) {
        names.push(name.to_owned());
    }
}

/// The items that `others` does not have, counting repeats.
fn unmatched<'a>(items: &'a [Node], others: &[Node]) -> Vec<&'a Node> {
    let mut counts: HashMap<&Node, usize> = HashMap::new();
    for other in others {
        *counts.entry(other).or_default() += 1;
    }

    let mut unmatched = Vec::new();
    for item in items {
        match counts.get_mut(item) {
            Some(count @ 1..) => *count -= 1,
            _ => unmatched.push(item),
        }
    }
    unmatched
}

/// Whether the retry has only the start, the middle or the end of the first content.
pub(super) fn is_piece(first: &[u8], retry: &[u8]) -> bool {
    retry.len() < first.len() && memmem::find(first, retry).is_some()
}

/// The same for content in base64, in which a piece is spelled differently.
fn is_base64_piece(first: &[u8], retry: &[u8]) -> bool {
    let decode = |text: &[u8]| {
        // A data URL has its media type before a comma.
        let data = text.rsplit(|byte| *byte == b',').next()?;
        let letters: Vec<u8> = data.iter().copied().filter(|byte| !b"=\r\n".contains(byte)).collect();
        BASE64_STANDARD_NO_PAD.decode(&letters).or_else(|_| BASE64_URL_SAFE_NO_PAD.decode(&letters)).ok()
    };
    retry.len() < first.len() && decode(first).zip(decode(retry)).is_some_and(|(first, retry)| is_piece(&first, &retry))
}

fn has_only_deletions(first: &[u8], retry: &[u8]) -> bool {
    let mut rest = first.iter();
    retry.len() < first.len() && retry.iter().all(|byte| rest.any(|other| other == byte))
}

const fn has_shrunk(sizes: Sizes) -> bool {
    sizes.retry.saturating_mul(100) < sizes.first.saturating_mul(KEPT_PERCENT_MIN)
}
