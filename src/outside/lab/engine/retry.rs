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
//! - `request` decides whether two requests can be attempts at one write.
//! - `content` reads a body or a query as a tree, and `difference` compares two trees.
//! - `body` compares two bodies, first as bytes and then as trees.
//! - `headers` finds a header that the retry has dropped, and `repetition` a value that it repeats.
//! - `defect` describes what was lost, and `certainty` how sure it is that the later request is a retry at all.

mod body;
mod certainty;
mod content;
mod defect;
mod difference;
mod headers;
mod repetition;
mod request;

use self::body::{BodyComparison, compare_bodies};
pub(super) use self::certainty::RetryCertainty;
use self::certainty::RetryClues;
use self::content::{ContentNode, is_blank};
use self::defect::{AttemptSizes, DefectDetail};
pub(crate) use self::defect::{DefectKind, PathChange, RetryDefect};
use self::difference::{FieldDifferences, NullMeaning};
use self::repetition::has_doubled_path_segments;
use self::request::Pairing;
pub(super) use self::request::{SentRequest, TaskCount, TaskHints};

/// How a retry relates to the first attempt. The variants go from least to most serious.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum RetryDifference {
    /// The retry differs at most in its multipart boundary, compression, order of fields and idempotency key.
    Same,
    /// Some values differ. The list names a few of their fields, and is empty if the body has no fields.
    Changed(Vec<String>),
    /// The request lacks something, and the lab has decided that it was a retry rather than another task.
    Defective(RetryDefect),
}

/// What a later request is to a failed one.
pub(super) enum RetryComparison {
    /// A retry that has lost nothing, so it is `Same` or `Changed`, and never `Defective`.
    Complete(RetryDifference),
    /// The request lacks something. It is either a defective retry or another task. `attempts::suspicions` decides
    /// which when the run is judged.
    Incomplete(RetryDefect, RetryCertainty),
}

impl SentRequest {
    /// Compares this failed request with a later one. `None` if `later` seems to be unrelated. `hints` has what the
    /// user said about keys and tasks, as with `--key`.
    pub(super) fn compare(&self, later: &Self, hints: &TaskHints<'_>) -> Option<RetryComparison> {
        let pairing = self.pair_with(later, hints)?;
        let [first_query, later_query] = [self, later].map(|request| ContentNode::of_query(request.query()));
        let query_differences = FieldDifferences::between(&first_query, &later_query, NullMeaning::Absent);
        let body = compare_bodies(self, later);

        // A client may use one key for `POST /orders` and for its next step, `POST /payments`. That step lacks the
        // order's fields, and would look like a defective retry. The lab recognises the step because it adds an
        // *identifying* field: one that can tell tasks apart, such as an amount.
        if pairing == Pairing::SameKeyOnAnotherPath && body.differences.has_new_identifying_field {
            return None;
        }

        if let Some(defect) = self.main_defect(later, &body, &query_differences, hints) {
            let has_other_values =
                query_differences.has_changed_identifying_field || body.differences.has_changed_identifying_field;
            let has_lost_whole_body = later.has_blank_body() && !self.has_blank_body();
            let certainty = RetryClues { pairing, defect: defect.kind(), has_other_values, has_lost_whole_body }
                .certainty(hints.task_count);
            return Some(RetryComparison::Incomplete(RetryDefect::new(&self.route(), defect), certainty));
        }

        if !query_differences.has_change && !body.differences.has_change {
            return Some(RetryComparison::Complete(RetryDifference::Same));
        }
        let is_retry = pairing.is_same_task() || self.is_retry_despite_differences(later, hints);
        if !is_retry {
            return None;
        }
        let changed_names = defect::changed_names(&body.differences, &query_differences);
        Some(RetryComparison::Complete(RetryDifference::Changed(changed_names)))
    }

    /// The defect of `later` that explains any others. For example, an empty body also lacks the key that was in it.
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
        // `DefectDetail` sorts causes before their consequences.
        defects.into_iter().flatten().min()
    }

    /// The defect if a retry announced a body, and stopped after this many bytes.
    pub(super) fn unfinished_body_defect(&self, bytes: usize) -> Option<RetryDefect> {
        if bytes >= self.body.len() {
            return None;
        }
        let sizes = AttemptSizes { first: self.body.len(), retry: bytes };
        Some(RetryDefect::new(&self.route(), DefectDetail::lost_body(sizes)))
    }

    pub(super) fn has_blank_body(&self) -> bool {
        is_blank(&self.body)
    }
}
