//! A request as the client sent it, and whether a later one can be its retry.

use std::borrow::Cow;
use std::cell::OnceCell;
use std::collections::HashMap;

use hyper::body::Bytes;
use hyper::header::{CONTENT_LENGTH, CONTENT_RANGE, CONTENT_TYPE, HeaderMap};
use hyper::http::request::Parts;
use hyper::{Method, Request};
use retryscope_core::model::Contract;

use super::defect::PathChange;
use super::difference::NullMeaning;
use super::headers::RESUMPTION_HEADERS;
use super::repetition::repeats_segments;
use crate::evidence::{Fingerprint, Identity};
use crate::http::client::header_pairs;
use crate::lab::config::options::Options;
use crate::lab::engine::call::{Call, candidate_ids};
use crate::lab::engine::key::{CandidateIds, FoundKey, KeyPlace, KeyRule};

pub(in crate::lab::engine) struct SentRequest {
    head: Parts,
    pub body: Bytes,
    /// Few requests are ever compared, so they are read when it is needed.
    features: OnceCell<Features>,
    candidate_ids: OnceCell<CandidateIds>,
}

struct Features {
    identity: Identity,
    key: Option<FoundKey>,
    action: Option<Fingerprint>,
}

/// What the user has said about the tasks and their keys.
pub(in crate::lab::engine) struct TaskHints<'a> {
    pub options: &'a Options,
    pub contract: &'a Contract,
    pub tasks: TaskCount,
}

/// How many effects the client intends, according to `--expect` or the run without a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::lab::engine) enum TaskCount {
    Unknown,
    One,
    Several,
}

/// Why a later request may be the retry of an earlier one. A path that only repeats some of its segments counts as the
/// same.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Pairing {
    /// They have the same path, and the same idempotency key or `--key` value.
    Key,
    KeyOnAnotherPath,
    /// They have the same path, and at least one has no key.
    Path,
    PathWithNewKey,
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
    /// drops `"note": null` does something else than the first attempt.
    pub(super) fn null_meaning(&self) -> NullMeaning {
        let is_merge_patch = self.media_type().is_some_and(|media_type| media_type.ends_with("merge-patch+json"));
        if is_merge_patch || self.head.method == Method::PATCH { NullMeaning::Deletion } else { NullMeaning::Absent }
    }

    /// The change, if `later` may be a retry of this request on another path. The body of `later` is not needed.
    pub(in crate::lab::engine) fn path_change(&self, later: &Self, hints: &TaskHints<'_>) -> Option<PathChange> {
        let has_moved = match self.pair_with(later, hints)? {
            Pairing::KeyOnAnotherPath => true,
            Pairing::Key | Pairing::Path => repeats_segments(self.path(), later.path()),
            Pairing::PathWithNewKey => false,
        };
        has_moved.then(|| PathChange::new(&self.route(), later.path()))
    }

    /// Whether the head of `later` alone makes it a possible retry.
    pub(in crate::lab::engine) fn has_same_target(&self, later: &Self) -> bool {
        self.head.method == later.head.method
            && self.head.uri.path() == later.head.uri.path()
            && !self.has_other_range(later)
    }

    /// `None` if `later` is another task, another operation or the rest of this upload.
    pub(super) fn pair_with(&self, later: &Self, hints: &TaskHints<'_>) -> Option<Pairing> {
        if self.head.method != later.head.method || self.has_other_range(later) || self.is_resumed_by(later) {
            return None;
        }
        let [first, retry] = [self, later].map(|request| request.features(hints));
        // The name is the value of `--key`. For names and keys, `None` means that a request has none to compare.
        let has_same_name = first.identity.has_same_name(&retry.identity);
        let has_other_action = first.action.zip(retry.action).is_some_and(|(first, retry)| first != retry);
        if has_same_name == Some(false) || has_other_action {
            return None;
        }

        let has_same_key = first.identity.has_same_key(&retry.identity);
        let [path, later_path] = [self, later].map(|request| request.head.uri.path().trim_end_matches('/'));
        if path != later_path && !repeats_segments(path, later_path) {
            // `/payments/cancel` may name the key of the payment that it cancels.
            let is_next_step = later_path.strip_prefix(path).is_some_and(|rest| rest.starts_with('/'));
            return (has_same_key == Some(true) && !is_next_step).then_some(Pairing::KeyOnAnotherPath);
        }
        Some(match has_same_name.or(has_same_key) {
            Some(true) => Pairing::Key,
            Some(false) => Pairing::PathWithNewKey,
            None => Pairing::Path,
        })
    }

    pub(in crate::lab::engine) fn shares_key(&self, later: &Self, hints: &TaskHints<'_>) -> bool {
        self.features(hints).identity.has_same_key(&later.features(hints).identity) == Some(true)
    }

    /// Whether a request that differs from this one, and shares no key with it, is still its retry.
    pub(super) fn resembles(&self, later: &Self, hints: &TaskHints<'_>) -> bool {
        let [first, retry] = [self, later].map(|request| request.features(hints).identity);
        let is_only_task = hints.tasks == TaskCount::One && first.kind() == retry.kind();
        is_only_task || (first.has_same_key(&retry).is_none() && first.resembles(&retry))
    }

    /// The place of this request's key, if `later` has none there.
    pub(super) fn dropped_key(&self, later: &Self, hints: &TaskHints<'_>) -> Option<KeyPlace> {
        let [place, later_place] = [self, later].map(|it| it.features(hints).key.as_ref().map(|key| &key.place));
        place.filter(|place| later_place != Some(place)).cloned()
    }

    /// The places in which `later` repeats an ID, unless this request has an idempotency key.
    pub(in crate::lab::engine) fn repeated_ids(&self, later: &Self, hints: &TaskHints<'_>) -> Vec<KeyPlace> {
        if self.features(hints).key.is_some() {
            return Vec::new();
        }
        let [first, retry] = [self, later].map(|it| it.candidate_ids.get_or_init(|| candidate_ids(&it.head, &it.body)));
        first.repeated_in(retry)
    }

    /// Whether `later` sends another part of a resumable upload.
    fn has_other_range(&self, later: &Self) -> bool {
        // A real resumption keeps the total size. If the total changes, the client has measured a stream that its first
        // attempt had already consumed, so this is a retry.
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

    /// Whether `later` has the end of this body, and a header or parameter that has grown by the bytes that it skips.
    fn is_resumed_by(&self, later: &Self) -> bool {
        if later.body.len() >= self.body.len() || !self.body.ends_with(&later.body) {
            return false;
        }
        let skipped = self.body.len() - later.body.len();
        let before = self.numbers();
        let is_offset = |(name, number): (&Cow<'_, str>, &usize)| {
            number.checked_sub(before.get(name).copied().unwrap_or(0)) == Some(skipped)
        };
        later.numbers().iter().any(is_offset)
    }

    /// The headers and query parameters whose values are whole numbers, except for `Content-Length`.
    fn numbers(&self) -> HashMap<Cow<'_, str>, usize> {
        let headers = header_pairs(self.headers()).filter(|(name, _)| *name != CONTENT_LENGTH);
        let pairs = headers.map(|(name, value)| (name.into(), value.into()));
        let pairs = pairs.chain(form_urlencoded::parse(self.query().as_bytes()));
        pairs.filter_map(|(name, value)| Some((name, value.parse().ok()?))).collect()
    }

    fn features(&self, hints: &TaskHints<'_>) -> &Features {
        self.features.get_or_init(|| {
            let rule = KeyRule::of(hints.options, hints.contract);
            let call = Call::http(&self.head, &self.body, hints.options.key.as_deref(), &rule);
            Features { identity: call.identity, key: call.found_key, action: call.action }
        })
    }
}
