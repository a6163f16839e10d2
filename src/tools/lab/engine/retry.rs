//! Compares a failed write with a later request, and finds whatever the later one has lost.
//!
//! A client that reads its body from a stream has nothing left to send in a retry. Another one builds its retry anew,
//! and forgets the query. The count of effects is right all the same, but the effect is not the one that the client
//! intended.
//!
//! So a retry must have everything that the first attempt had. A value may change, as a timestamp does, and a field may
//! be added. But if anything is missing, empty or cut short, the retry has *lost* it. Nor may a retry repeat its own
//! values, as `?to=ann&to=ann` does after `?to=ann`.
//!
//! [`SentRequest::compare`] is the entry point.

mod body;
mod certainty;
mod content;
mod defect;
mod difference;
mod headers;
mod pairing;
mod repetition;
mod request;
mod resumption;

use self::body::{BodyComparison, compare_bodies};
pub(super) use self::certainty::RetryCertainty;
use self::certainty::RetryClues;
use self::content::ContentNode;
pub(super) use self::defect::ChangedArgument;
use self::defect::{AttemptSizes, DefectDetail};
pub(crate) use self::defect::{DefectKind, PathChange, RetryDefect};
use self::difference::{FieldDifferences, NullMeaning};
use self::pairing::Pairing;
use self::repetition::has_doubled_path_segments;
pub(super) use self::request::{SentRequest, TaskCount, TaskHints};

/// What a later request is to a failed one. In the examples, `{"to": "ann", "note": "hi"}` has failed.
/// The client sends no key, and its number of tasks is unknown.
pub(super) enum RetryComparison {
    /// Another task, such as `{"to": "bob", "note": "hi"}`.
    Unrelated,
    /// A retry that differs at most in its multipart boundary, compression, order of fields and idempotency key.
    Same,
    /// A retry with other values, such as `{"to": "ann", "note": "hello"}`. The list names a few of the changed fields,
    /// and is empty if the body has no fields.
    Changed(Vec<String>),
    /// A request that lacks something. It is either a defective retry or another task. The certainty that it is a retry
    /// is `Possible` for `{"to": "bob"}`, and `AlmostCertain` for `{"to": "ann"}`.
    Incomplete(RetryDefect, RetryCertainty),
}

impl RetryComparison {
    pub(super) const fn is_complete_retry(&self) -> bool {
        matches!(self, Self::Same | Self::Changed(_))
    }
}

impl SentRequest {
    /// Compares this failed request with a later one. `hints` has what the user said about keys and tasks, as with
    /// `--key`.
    pub(super) fn compare(&self, later: &Self, hints: &TaskHints<'_>) -> RetryComparison {
        // The routes and keys come first. A request with another method, for example, is no retry.
        let Some(pairing) = self.pair_with(later, hints) else { return RetryComparison::Unrelated };
        let [first_query, later_query] = [self, later].map(|request| ContentNode::of_query(request.query()));
        let query_differences = FieldDifferences::between(&first_query, &later_query, NullMeaning::Absent);
        let body = compare_bodies(self, later);

        // A client may use one key for `POST /orders` and for its next step, `POST /payments`. That step lacks the
        // order's fields, and would look like a defective retry. The lab recognises the step because it adds an
        // *identifying* field: one that can tell tasks apart, such as an amount.
        if pairing == Pairing::SameKeyOnAnotherPath && body.differences.has_new_identifying_field {
            return RetryComparison::Unrelated;
        }

        if let Some(defect) = self.main_defect(later, &body, &query_differences, hints) {
            let has_changed_identifying_value =
                query_differences.has_changed_identifying_field || body.differences.has_changed_identifying_field;
            let has_lost_whole_body = later.has_blank_body() && !self.has_blank_body();
            let certainty =
                RetryClues { pairing, defect: defect.kind(), has_changed_identifying_value, has_lost_whole_body }
                    .certainty(hints.task_count);
            return RetryComparison::Incomplete(RetryDefect::new(&self.route(), defect), certainty);
        }

        if !query_differences.has_change && !body.differences.has_change {
            return RetryComparison::Same;
        }

        let is_retry = match pairing {
            Pairing::SamePathAndTask | Pairing::SameKeyOnAnotherPath => true,
            Pairing::NoKeyOnSamePath | Pairing::NewKeyOnSamePath => self.is_retry_despite_differences(later, hints),
        };
        if is_retry {
            RetryComparison::Changed(defect::changed_names(&body.differences, &query_differences))
        } else {
            RetryComparison::Unrelated
        }
    }

    /// Whether a request that differs from this one, and shares no key with it, is still its retry.
    fn is_retry_despite_differences(&self, later: &Self, hints: &TaskHints<'_>) -> bool {
        let [first, retry] = [self, later].map(|request| request.features(hints).identity);
        // If the client has only one task, any request with the same endpoint and field names is its retry.
        let is_only_task = hints.task_count == TaskCount::One && first.request_kind() == retry.request_kind();
        // Two payloads *resemble* each other if they differ only in free text, such as a `note`, or only in a time.
        // That does not count if both have keys, because two different keys suggest two tasks.
        // `has_same_key` is `None` if either request has no key.
        let both_have_keys = first.has_same_key(&retry).is_some();
        is_only_task || (!both_have_keys && first.resembles(&retry))
    }

    /// The most basic defect of `later`. For example, if its body is empty, the key that was in the body is missing
    /// too, but the empty body is reported.
    fn main_defect(
        &self,
        later: &Self,
        body: &BodyComparison,
        query_differences: &FieldDifferences,
        hints: &TaskHints<'_>,
    ) -> Option<DefectDetail> {
        let FieldDifferences { missing_fields, defective_field, .. } = query_differences;
        let missing_parameters =
            if missing_fields.is_empty() { None } else { Some(DefectDetail::IncompleteQuery(missing_fields.clone())) };
        let defective_parameter =
            defective_field.as_ref().map(|field| DefectDetail::IncompleteQuery(vec![field.name.clone()]));

        let defects = [
            body.defect.clone(),
            self.dropped_key(later, hints).map(DefectDetail::MissingKey),
            missing_parameters,
            defective_parameter,
            headers::first_dropped(self.headers(), later.headers())
                .map(|name| DefectDetail::MissingHeader(name.to_string())),
            has_doubled_path_segments(self.path(), later.path())
                .then(|| DefectDetail::RepeatedPathPart(later.path().to_owned())),
            body.differences.repeated_field.clone().map(DefectDetail::RepeatedField),
            query_differences.repeated_field.clone().map(DefectDetail::RepeatedParameter),
        ];
        // The order of this array does not matter. `DefectDetail` sorts causes before their consequences: a lost body
        // before a lost key, and a lost key before a lost field, parameter or header.
        defects.into_iter().flatten().min()
    }

    /// Whether `later`, whose body broke off, may be a retry of this request, judging by its method, path and headers.
    pub(super) fn may_be_retried_on_same_route(&self, later: &Self) -> bool {
        self.method() == later.method() && self.path() == later.path() && !self.is_resumed_by_range_header(later)
    }

    /// The defect if a retry announced a body, and stopped after this many bytes. `None` if it sent at least as
    /// much as this request did, because its size then shows no loss.
    pub(super) fn unfinished_body_defect(&self, bytes: usize) -> Option<RetryDefect> {
        if bytes >= self.body.len() {
            return None;
        }
        let sizes = AttemptSizes { first: self.body.len(), retry: bytes };
        Some(RetryDefect::new(&self.route(), DefectDetail::lost_body(sizes)))
    }
}
