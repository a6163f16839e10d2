//! Compares the body of a failed write with that of a later request to the same target.
//!
//! A client that reads its body from a stream has nothing left to send in a retry. The service then stores an empty or
//! partial upload, and the count of effects is right all the same. A body is *lost* if it is empty, if it is only the
//! start or the end of the first one, or if that is true of a file in it. Any other difference is only reported.

use std::cell::OnceCell;

use hyper::Request;
use hyper::body::Bytes;
use hyper::http::request::Parts;
use serde_json::Value;

use super::call::{Call, decoded, header_action, read_payload};
use crate::evidence::{Fingerprint, Identity, fields, secrets};
use crate::http::multipart::{Multipart, Part};
use crate::model::Text;
use crate::model::number::{counted, thousands};
use crate::model::text::shown;

/// A request with another value in one of these resumes an upload, or asks how much of it has arrived.
const RESUMPTION_HEADERS: [&str; 4] =
    ["content-range", "upload-offset", "x-goog-upload-offset", "x-goog-upload-command"];
/// How many changed fields are named.
const FIELDS_SHOWN: usize = 3;

/// How the body of a retry relates to the first attempt's. A later variant matters more.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum RetryBody {
    /// Apart from its multipart boundary, compression, order of fields and idempotency key.
    Same,
    /// The names of the first fields that differ. There are none if the body has no fields.
    Changed(Vec<String>),
    Lost(Loss),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Loss {
    route: String,
    body: Sizes,
    /// The file in a multipart body that was lost.
    file: Option<Sizes>,
}

/// In bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Sizes {
    first: usize,
    retry: usize,
}

impl Loss {
    /// A clause with both sizes.
    pub(crate) fn reason(&self) -> String {
        let sizes =
            |Sizes { first, retry }| format!("{} instead of {}", counted(retry, "byte"), thousands(first as u64));
        let file = self.file.map(|file| format!(", and its file had {}", sizes(file))).unwrap_or_default();
        format!("a retry of {} lost its body: it had {}{file}", self.route, sizes(self.body))
    }
}

/// A request as the client sent it.
pub(super) struct SentRequest {
    head: Parts,
    /// What a retry has in common with its first attempt, even if it has no body.
    pub target: Fingerprint,
    pub body: Bytes,
    /// Few requests are ever compared, so it is read when it is needed.
    identity: OnceCell<Identity>,
}

/// What the user has said about the tasks.
#[derive(Clone, Copy)]
pub(super) struct TaskHints<'a> {
    pub key_name: Option<&'a str>,
    pub has_one_task: bool,
}

impl SentRequest {
    /// The request before its body has arrived.
    pub(super) fn new(original: &Parts) -> Self {
        // The original's extensions would keep its connection open.
        let (mut head, ()) = Request::new(()).into_parts();
        head.method = original.method.clone();
        head.uri = original.uri.clone();
        head.headers = original.headers.clone();
        Self { target: target(&head), head, body: Bytes::new(), identity: OnceCell::new() }
    }

    /// `None` if `later` is not known to be a retry of this request.
    pub(super) fn compare(&self, later: &Self, hints: TaskHints<'_>) -> Option<RetryBody> {
        let [first, retry] = [self, later].map(|request| request.identity(hints));
        let has_same_name = first.has_same_name(&retry);
        let has_same_key = first.has_same_key(&retry);
        if has_same_name == Some(false) {
            return None;
        }
        if self.body == later.body || first.has_same_payload(&retry) {
            return Some(RetryBody::Same);
        }
        if let Some(loss) = self.find_loss(later, has_same_key == Some(false)) {
            return Some(RetryBody::Lost(loss));
        }

        let is_only_task = hints.has_one_task && first.kind() == retry.kind();
        let is_retry = has_same_name.or(has_same_key).unwrap_or_else(|| first.resembles(&retry)) || is_only_task;
        is_retry.then(|| {
            let [first, retry] = [self, later].map(Self::payload);
            let names = changes("", &first, &retry).into_iter().map(|change| change.name).filter(|it| !it.is_empty());
            RetryBody::Changed(names.take(FIELDS_SHOWN).map(safe).collect())
        })
    }

    /// The loss if a retry announced a body, and stopped after this many bytes.
    pub(super) fn stopped_retry(&self, bytes: usize) -> Option<Loss> {
        (bytes < self.body.len()).then(|| self.loss(Sizes { first: self.body.len(), retry: bytes }, None))
    }

    /// Under a new key, a shorter request may well be another task, so only an empty body or file counts.
    fn find_loss(&self, later: &Self, has_new_key: bool) -> Option<Loss> {
        let is_cut = |first: &[u8], retry: &[u8]| {
            let is_piece = retry.len() < first.len() && (first.starts_with(retry) || first.ends_with(retry));
            is_piece && (retry.is_empty() || !has_new_key)
        };
        let [first, retry] = [self, later].map(|request| decoded(&request.head.headers, &request.body));
        let body = Sizes { first: first.len(), retry: retry.len() };
        if is_empty(&first) {
            return None;
        }
        if is_empty(&retry) || is_cut(&first, &retry) {
            return Some(self.loss(body, None));
        }
        // A compressed body that is cut short cannot be decoded.
        if is_cut(&self.body, &later.body) {
            return Some(self.loss(Sizes { first: self.body.len(), retry: later.body.len() }, None));
        }

        let multiparts = Multipart::read(&self.head.headers, &first).zip(Multipart::read(&later.head.headers, &retry));
        if let Some((first, retry)) = &multiparts {
            if let Some(file) = cut_file(&first.parts, &retry.parts, is_cut) {
                return Some(self.loss(body, Some(file)));
            }
            let has_file = |body: &Multipart<'_>| body.parts.iter().any(Part::is_file);
            let has_lost_files = has_file(first) && !has_file(retry) && self.differs_only_by(later, Change::is_removal);
            if retry.parts.is_empty() || (first.is_complete && !retry.is_complete) || (has_lost_files && !has_new_key) {
                return Some(self.loss(body, None));
            }
        }
        let may_have_empty_field = !has_new_key && (multiparts.is_some() || body.retry < body.first);
        (may_have_empty_field && self.differs_only_by(later, Change::is_emptying)).then(|| self.loss(body, None))
    }

    /// Whether the payloads differ, and only in this way. Volatile fields do not count.
    fn differs_only_by(&self, later: &Self, is_of_kind: impl Fn(Change<'_>) -> bool) -> bool {
        let [first, retry] = [self, later].map(Self::payload);
        let mut changes = changes("", &first, &retry);
        changes.retain(|change| !fields::is_volatile(change.name));
        !changes.is_empty() && changes.into_iter().all(is_of_kind)
    }

    fn loss(&self, body: Sizes, file: Option<Sizes>) -> Loss {
        Loss { route: safe(&format!("{} {}", self.head.method, self.head.uri.path())), body, file }
    }

    fn identity(&self, hints: TaskHints<'_>) -> Identity {
        *self.identity.get_or_init(|| Call::http(&self.head, &self.body, hints.key_name, None).identity)
    }

    fn payload(&self) -> Value {
        read_payload(&decoded(&self.head.headers, &self.body), &self.head.headers, None)
    }
}

/// The method, path, action and query, without the parameters that a client may sign anew for each attempt.
fn target(head: &Parts) -> Fingerprint {
    let is_stable = |pair: &&str| {
        let name = pair.split('=').next().unwrap_or_default();
        let is_time = ["date", "time", "expires"].iter().any(|ending| name.to_ascii_lowercase().ends_with(ending));
        !(is_time || fields::is_key(name) || fields::is_volatile(name) || secrets::is_secret(name))
    };
    let mut query: Vec<&str> = head.uri.query().into_iter().flat_map(|it| it.split('&')).filter(is_stable).collect();
    query.sort_unstable();
    let resumption = RESUMPTION_HEADERS.map(|name| head.headers.get(name));
    Fingerprint::of((&head.method, head.uri.path(), header_action(&head.headers), query, resumption))
}

fn is_empty(body: &[u8]) -> bool {
    matches!(body.trim_ascii(), b"" | b"{}" | b"[]" | b"null")
}

/// The sizes of the first file that the retry has in the same place and under the same name, but cut short.
fn cut_file(first: &[Part<'_>], retry: &[Part<'_>], is_cut: impl Fn(&[u8], &[u8]) -> bool) -> Option<Sizes> {
    let (first, retry) = first.iter().zip(retry).find(|(first, retry)| {
        let is_same_part = first.name() == retry.name() && first.file_name() == retry.file_name();
        // The parts of `multipart/related` have no names.
        let is_content = first.is_file() || first.name().is_none();
        is_same_part && is_content && is_cut(first.content, retry.content)
    })?;
    Some(Sizes { first: first.content.len(), retry: retry.content.len() })
}

/// A field whose value differs. A missing field is `null`.
#[derive(Clone, Copy)]
struct Change<'a> {
    name: &'a str,
    first: &'a Value,
    retry: &'a Value,
}

impl Change<'_> {
    fn is_removal(change: Change<'_>) -> bool {
        change.retry.is_null()
    }

    /// Whether the field has lost its content, as a file in base64 can. A model may leave a remark blank on purpose.
    fn is_emptying(change: Change<'_>) -> bool {
        let is_blank = change.retry == "" || change.retry.as_array().is_some_and(Vec::is_empty);
        is_blank && !change.first.is_null() && !fields::is_free_text(change.name)
    }
}

fn changes<'a>(name: &'a str, first: &'a Value, retry: &'a Value) -> Vec<Change<'a>> {
    match (first, retry) {
        _ if first == retry || fields::is_key(name) => Vec::new(),
        (Value::Object(old), Value::Object(new)) => {
            let names = old.keys().chain(new.keys().filter(|name| !old.contains_key(*name)));
            names.flat_map(|name| changes(name, &first[name], &retry[name])).collect()
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            old.iter().zip(new).flat_map(|(first, retry)| changes(name, first, retry)).collect()
        }
        _ => vec![Change { name, first, retry }],
    }
}

/// The client's own text, as a report may show it.
fn safe(text: &str) -> String {
    shown(&Text::new(&secrets::mask_text(text)))
}
