//! An HTTP request as the client sent it, and whether a later one can be its retry.
//!
//! [`SentRequest::pair_with`] has the rules. After `POST /orders` with the idempotency key `k1` has failed:
//!
//! | The later request | Its [`Pairing`] |
//! |---|---|
//! | `PUT /orders`, or `POST /orders/cancel` with `k1` | None |
//! | `POST /v2/orders` with `k1` | `SameKeyOnAnotherPath` |
//! | `POST /orders` with `k1`, or with the same operation ID | `SamePathAndTask` |
//! | `POST /orders` with `k2` | `NewKeyOnSamePath` |
//! | `POST /orders` without a key | `NoKeyOnSamePath` |
//!
//! An operation ID is the value of the field that the user names with `--key`, such as an order's ID. Despite the
//! option's name, that value need not be an idempotency key.
//!
//! A request that *resumes* an upload is not a retry. For example, an upload of 500 bytes fails, and the client sends
//! the last 400 with `Content-Range: bytes 100-499/500` or `?offset=100`.

use std::borrow::Cow;
use std::cell::OnceCell;
use std::collections::HashMap;

use hyper::body::Bytes;
use hyper::header::{CONTENT_LENGTH, CONTENT_RANGE, CONTENT_TYPE, HeaderMap};
use hyper::http::request::Parts;
use hyper::{Method, Request};
use retryscope_core::model::Contract;

use super::defect::{PathChange, masked};
use super::difference::NullMeaning;
use super::headers::RESUMPTION_HEADERS;
use super::repetition::has_doubled_path_segments;
use crate::evidence::{Fingerprint, Identity, UnmatchedRetry, fields};
use crate::http::client::header_pairs;
use crate::lab::config::options::Options;
use crate::lab::engine::call::{Call, candidate_ids};
use crate::lab::engine::key::{CandidateIds, FoundKey, KeyPlace, KeyRule};

pub(in crate::lab::engine) struct SentRequest {
    head: Parts,
    pub body: Bytes,
    /// Few requests are ever compared, so the body is parsed only on first use.
    features: OnceCell<Features>,
    /// IDs that may be idempotency keys under names that the lab does not know.
    candidate_ids: OnceCell<CandidateIds>,
}

struct Features {
    /// Hashes of the key, the operation ID and the payload.
    identity: Identity,
    key: Option<FoundKey>,
    /// What the request asks for, in a protocol with only one route, such as the method in JSON-RPC.
    procedure: Option<Fingerprint>,
}

/// What the user has said about the tasks and their keys.
pub(in crate::lab::engine) struct TaskHints<'a> {
    pub options: &'a Options,
    pub contract: &'a Contract,
    pub task_count: TaskCount,
}

/// How many effects the client intends, according to `--expect` or the run without a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::lab::engine) enum TaskCount {
    Unknown,
    One,
    Several,
}

/// Why a later request may be the retry of an earlier one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Pairing {
    /// They have the same path, and the same idempotency key or operation ID.
    SamePathAndTask,
    SameKeyOnAnotherPath,
    /// They have the same path, and at least one has no key.
    NoKeyOnSamePath,
    NewKeyOnSamePath,
}

impl Pairing {
    pub(super) const fn is_same_task(self) -> bool {
        matches!(self, Self::SamePathAndTask | Self::SameKeyOnAnotherPath)
    }
}

impl SentRequest {
    /// The request before its body has arrived.
    pub(in crate::lab::engine) fn new(original: &Parts) -> Self {
        // The original's extensions would keep its connection open.
        let (mut head, ()) = Request::new(()).into_parts();
        head.method = original.method.clone();
        head.uri = original.uri.clone();
        head.headers = original.headers.clone();
        Self { head, body: Bytes::new(), features: OnceCell::new(), candidate_ids: OnceCell::new() }
    }

    pub(in crate::lab::engine) const fn headers(&self) -> &HeaderMap {
        &self.head.headers
    }

    pub(super) fn path(&self) -> &str {
        self.head.uri.path()
    }

    pub(super) fn query(&self) -> &str {
        self.head.uri.query().unwrap_or_default()
    }

    pub(super) fn route(&self) -> String {
        format!("{} {}", self.head.method, self.head.uri.path())
    }

    pub(super) fn media_type(&self) -> Option<String> {
        let content_type = self.headers().get(CONTENT_TYPE)?.to_str().ok()?;
        Some(content_type.split(';').next()?.trim().to_ascii_lowercase())
    }

    /// In a patch, whatever its media type, an omitted field stays unchanged and `null` deletes it. So a retry that
    /// drops `"note": null` does something other than the first attempt.
    pub(super) fn null_meaning(&self) -> NullMeaning {
        let is_merge_patch = self.media_type().is_some_and(|media_type| media_type.ends_with("merge-patch+json"));
        if is_merge_patch || self.head.method == Method::PATCH { NullMeaning::Deletion } else { NullMeaning::Absent }
    }

    /// Says why `later` may be a retry of this request. Returns `None` if it cannot be one, for example because it
    /// names another task or continues an upload.
    pub(super) fn pair_with(&self, later: &Self, hints: &TaskHints<'_>) -> Option<Pairing> {
        if self.head.method != later.head.method
            || self.is_resumed_by_range_header(later)
            || self.is_resumed_by_custom_offset(later)
        {
            return None;
        }
        let [first, retry] = [self, later].map(|request| request.features(hints));
        // For operation IDs and keys, `None` means that one of the requests has none to compare.
        let has_same_operation_id = first.identity.has_same_operation_id(&retry.identity);
        let has_other_procedure = first.procedure.zip(retry.procedure).is_some_and(|(first, retry)| first != retry);
        if has_same_operation_id == Some(false) || has_other_procedure {
            return None;
        }

        let has_same_key = first.identity.has_same_key(&retry.identity);
        let [path, later_path] = [self, later].map(|request| request.head.uri.path().trim_end_matches('/'));
        // A faulty client may add its base path again on each attempt, and send `/api/api/orders` for `/api/orders`.
        let means_same_path = path == later_path || has_doubled_path_segments(path, later_path);
        if !means_same_path {
            // `/payments/cancel` may name the key of the payment that it cancels.
            let is_next_step = later_path.strip_prefix(path).is_some_and(|rest| rest.starts_with('/'));
            return (has_same_key == Some(true) && !is_next_step).then_some(Pairing::SameKeyOnAnotherPath);
        }

        // The same operation ID proves a retry, even if the client has made a new key.
        if has_same_operation_id == Some(true) {
            return Some(Pairing::SamePathAndTask);
        }
        Some(match has_same_key {
            Some(true) => Pairing::SamePathAndTask,
            Some(false) => Pairing::NewKeyOnSamePath,
            None => Pairing::NoKeyOnSamePath,
        })
    }

    /// Describes the mistake of a client that retries this request on a wrong path. The report warns about it.
    ///
    /// Either `later` has the same key on another path, or it has a doubled base path, such as `/api/api/orders` after
    /// `/api/orders`. The body of `later` may still be unread.
    pub(in crate::lab::engine) fn path_change(&self, later: &Self, hints: &TaskHints<'_>) -> Option<PathChange> {
        let has_wrong_path = match self.pair_with(later, hints)? {
            Pairing::SameKeyOnAnotherPath => true,
            // `pair_with` treats a doubled base path as the same path, so check for it here.
            Pairing::SamePathAndTask | Pairing::NoKeyOnSamePath => has_doubled_path_segments(self.path(), later.path()),
            // A new key suggests another task, and not a retry.
            Pairing::NewKeyOnSamePath => false,
        };
        has_wrong_path.then(|| PathChange::new(&self.route(), later.path()))
    }

    /// Checks whether `later` may have repeated this write outside the routes under test (`--match`). The ledger needs
    /// to know, because it could miss the effect of such a retry.
    ///
    /// The proxy does not read the bodies of those requests, so only their lengths are compared.
    pub(in crate::lab::engine) fn retry_outside_tested_routes(
        &self,
        later: &Parts,
        hints: &TaskHints<'_>,
    ) -> Option<UnmatchedRetry> {
        if self.head.method != later.method || self.headers().get(CONTENT_LENGTH) != later.headers.get(CONTENT_LENGTH) {
            return None;
        }

        // For example, `/orders` and `/backup/orders` have the same last segment.
        let has_same_last_segment = last_segment(self.path()) == last_segment(later.uri.path());
        let later = Self::new(later);
        let may_be_retry = has_same_last_segment || self.path_change(&later, hints).is_some();
        if !may_be_retry {
            return None;
        }

        let has_key_header = |request: &Self| request.headers().keys().any(|name| fields::is_key(name.as_str()));
        Some(UnmatchedRetry {
            route: masked(&later.route()),
            may_be_lookup: has_key_header(self) && !has_key_header(&later),
        })
    }

    /// Whether `later` may be a retry, judging only by its method, path and headers.
    pub(in crate::lab::engine) fn may_be_retried_on_same_route(&self, later: &Self) -> bool {
        self.head.method == later.head.method
            && self.head.uri.path() == later.head.uri.path()
            && !self.is_resumed_by_range_header(later)
    }

    pub(in crate::lab::engine) fn shares_key(&self, later: &Self, hints: &TaskHints<'_>) -> bool {
        self.features(hints).identity.has_same_key(&later.features(hints).identity) == Some(true)
    }

    /// Whether a request that differs from this one, and shares no key with it, is still its retry.
    pub(super) fn is_retry_despite_differences(&self, later: &Self, hints: &TaskHints<'_>) -> bool {
        let [first, retry] = [self, later].map(|request| request.features(hints).identity);
        // If the client has only one task, any request with the same endpoint and field names is its retry.
        let is_only_task = hints.task_count == TaskCount::One && first.request_kind() == retry.request_kind();
        // Two payloads *resemble* each other if they differ only in free text, such as a `note`, or only in a time.
        // That counts only if a key is missing, because two different keys suggest two tasks.
        let is_key_missing = first.has_same_key(&retry).is_none();
        is_only_task || (is_key_missing && first.resembles(&retry))
    }

    /// The header or field that holds this request's key, if `later` has no key there.
    pub(super) fn dropped_key(&self, later: &Self, hints: &TaskHints<'_>) -> Option<KeyPlace> {
        let [first, retry] = [self, later].map(|request| request.features(hints));
        let place = &first.key.as_ref()?.place;
        let is_kept = retry.key.as_ref().is_some_and(|key| key.place == *place);
        if is_kept { None } else { Some(place.clone()) }
    }

    /// The places in which `later` repeats an ID that may be a vendor's own key. Empty if this request has a known key.
    pub(in crate::lab::engine) fn repeated_id_places(&self, later: &Self, hints: &TaskHints<'_>) -> Vec<KeyPlace> {
        if self.features(hints).key.is_some() {
            return Vec::new();
        }
        let [first, retry] = [self, later]
            .map(|request| request.candidate_ids.get_or_init(|| candidate_ids(&request.head, &request.body)));
        first.repeated_in(retry)
    }

    /// Whether `later` sends another part of a resumable upload.
    fn is_resumed_by_range_header(&self, later: &Self) -> bool {
        // Every part of an upload announces the same total size. A total of 400 bytes after one of 500 means a
        // defective retry, which has lost the start of its body.
        if let (Some(first), Some(retry)) = (self.announced_total(), later.announced_total())
            && first != retry
        {
            return false;
        }
        RESUMPTION_HEADERS.into_iter().any(|name| {
            let value = later.headers().get(name);
            value.is_some() && value != self.headers().get(name)
        })
    }

    /// The size of the whole upload: 500 in `Content-Range: bytes 0-99/500`.
    fn announced_total(&self) -> Option<u64> {
        let range = self.headers().get(CONTENT_RANGE)?.to_str().ok()?;
        range.rsplit('/').next()?.parse().ok()
    }

    /// Whether `later` sends only the end of this body, and states the offset in some header or parameter. For example,
    /// it sends the last 400 of 500 bytes, and `?offset=0` has become `?offset=100`.
    fn is_resumed_by_custom_offset(&self, later: &Self) -> bool {
        if later.body.len() >= self.body.len() || !self.body.ends_with(&later.body) {
            return false;
        }
        let skipped = self.body.len() - later.body.len();
        let earlier_values = self.numeric_values();
        later.numeric_values().iter().any(|(name, value)| {
            let earlier_value = earlier_values.get(name).copied().unwrap_or(0);
            value.checked_sub(earlier_value) == Some(skipped)
        })
    }

    /// The headers and query parameters whose values are whole numbers, except for `Content-Length`.
    fn numeric_values(&self) -> HashMap<Cow<'_, str>, usize> {
        let headers = header_pairs(self.headers()).filter(|(name, _)| *name != CONTENT_LENGTH);
        let pairs = headers.map(|(name, value)| (name.into(), value.into()));
        let pairs = pairs.chain(form_urlencoded::parse(self.query().as_bytes()));
        pairs.filter_map(|(name, value)| Some((name, value.parse().ok()?))).collect()
    }

    fn features(&self, hints: &TaskHints<'_>) -> &Features {
        self.features.get_or_init(|| {
            let rule = KeyRule::for_lab(hints.options, hints.contract);
            let call = Call::http(&self.head, &self.body, hints.options.task_field(), &rule);
            Features { identity: call.identity, key: call.found_key, procedure: call.procedure }
        })
    }
}

fn last_segment(path: &str) -> Option<&str> {
    path.rsplit('/').find(|segment| !segment.is_empty())
}
