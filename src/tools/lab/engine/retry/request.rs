//! An HTTP request as the client sent it. If `POST /orders` fails, the lab keeps it in this form, in order to compare
//! its URL, headers, body and idempotency key with those of a retry.

use std::cell::OnceCell;

use hyper::body::Bytes;
use hyper::header::{CONTENT_TYPE, HeaderMap};
use hyper::http::request::Parts;
use hyper::{Method, Request};
use retryscope_core::model::Contract;

use super::content::is_blank;
use super::defect::masked;
use super::difference::NullMeaning;
use crate::evidence::{Fingerprint, Identity};
use crate::lab::config::options::Options;
use crate::lab::engine::call::{Call, with_key_sources};
use crate::lab::engine::key::{CandidateIds, FoundKey, KeyPlace, KeyRule};

pub(in crate::lab::engine) struct SentRequest {
    head: Parts,
    /// Empty until the body has arrived. Set it before any comparison, because the fields below are computed only once.
    pub body: Bytes,
    /// Few requests are ever compared, so the body is parsed only on first use.
    features: OnceCell<IdentifyingFeatures>,
    /// IDs that may be idempotency keys under names that the lab does not know.
    candidate_ids: OnceCell<CandidateIds>,
}

pub(super) struct IdentifyingFeatures {
    /// Hashes of the key, the operation ID and the payload.
    pub identity: Identity,
    key: Option<FoundKey>,
    /// What the request asks for, in a protocol with only one route, such as the method in JSON-RPC.
    pub procedure: Option<Fingerprint>,
}

/// What the user has said about the tasks and their keys.
pub(in crate::lab::engine) struct TaskHints<'a> {
    pub options: &'a Options,
    pub contract: &'a Contract,
    pub task_count: TaskCount,
    /// Whether the mock payment API responds, so that the lab knows which arguments define a payment.
    pub is_payment_mock: bool,
}

/// How many effects the client intends, according to `--expect` or the run without a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::lab::engine) enum TaskCount {
    Unknown,
    One,
    Several,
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

    pub(in crate::lab::engine) const fn method(&self) -> &Method {
        &self.head.method
    }

    pub(in crate::lab::engine) fn path(&self) -> &str {
        self.head.uri.path()
    }

    pub(super) fn query(&self) -> &str {
        self.head.uri.query().unwrap_or_default()
    }

    pub(super) fn route(&self) -> String {
        format!("{} {}", self.head.method, self.head.uri.path())
    }

    /// The route without its secrets, as a report may show it.
    pub(in crate::lab::engine) fn masked_route(&self) -> String {
        masked(&self.route())
    }

    pub(in crate::lab::engine) fn has_blank_body(&self) -> bool {
        is_blank(&self.body)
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

    pub(in crate::lab::engine) fn shares_key(&self, later: &Self, hints: &TaskHints<'_>) -> bool {
        self.features(hints).identity.has_same_key(&later.features(hints).identity) == Some(true)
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
        let [first, retry] = [self, later].map(|request| {
            request.candidate_ids.get_or_init(|| with_key_sources(&request.head, &request.body, CandidateIds::of))
        });
        first.repeated_in(retry)
    }

    pub(super) fn features(&self, hints: &TaskHints<'_>) -> &IdentifyingFeatures {
        self.features.get_or_init(|| {
            let rule = KeyRule::for_lab(hints.options, hints.contract);
            let call = Call::http(&self.head, &self.body, hints.options.task_field(), &rule);
            IdentifyingFeatures { identity: call.identity, key: call.found_key, procedure: call.procedure }
        })
    }
}
