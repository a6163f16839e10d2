//! What the requests of a run showed: where the key was, and how a retry differed from the first attempt.

use std::collections::BTreeSet;

use serde::{Serialize, Serializer};

use crate::lab::engine::key::Protocol;
use crate::lab::engine::{DefectKind, Judgement, RetryDefect, RetryDifference};

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct RequestFacts {
    /// Where the requests had their idempotency keys, such as "the Idempotency-Key header".
    key_places: Vec<String>,
    /// Where a retry or a copy without a key repeated an ID, such as `X-Request-Id`, which may be a key.
    repeated_ids: Vec<String>,
    /// `None` if no retry over HTTP was seen.
    #[serde(serialize_with = "serialize_retry_body")]
    retry_body: Option<RetryDifference>,
}

impl RequestFacts {
    pub(super) fn of(judgement: &Judgement) -> Self {
        Self {
            key_places: judgement.key_places.describe(judgement.protocol),
            repeated_ids: judgement.repeated_id_places.iter().map(|place| place.describe(Protocol::Http)).collect(),
            retry_body: judgement.retry_difference.clone(),
        }
    }

    /// Combines several runs: all of their places, and the most serious difference in any retry.
    pub(super) fn of_all<'a>(runs: impl Iterator<Item = &'a Self> + Clone) -> Self {
        let places: BTreeSet<String> = runs.clone().flat_map(|run| run.key_places.clone()).collect();
        let ids: BTreeSet<String> = runs.clone().flat_map(|run| run.repeated_ids.clone()).collect();
        Self {
            repeated_ids: ids.into_iter().collect(),
            key_places: places.into_iter().collect(),
            retry_body: runs.filter_map(|run| run.retry_body.clone()).max(),
        }
    }

    /// The defect of a retry whose body was empty, for example, or that made another payment. It fails the run.
    pub(super) const fn retry_defect(&self) -> Option<&RetryDefect> {
        let Some(RetryDifference::Defective(defect)) = &self.retry_body else { return None };
        Some(defect)
    }

    /// A line about the key or a repeated ID if there was one, and a line about the retries if there were any.
    pub(super) fn lines(&self) -> impl Iterator<Item = String> + use<> {
        let mut lines = Vec::new();
        if !self.key_places.is_empty() {
            lines.push(format!("Key: in {}", self.key_places.join(" and ")));
        }
        if !self.repeated_ids.is_empty() {
            lines.push(format!("Repeated ID, not counted as a key: in {}", self.repeated_ids.join(" and ")));
        }
        if let Some(body) = &self.retry_body {
            let comparison = match body.changed_fields() {
                Some([]) => "differs from the first attempt's",
                Some(fields) => &format!("differs from the first attempt's in {}", fields.join(", ")),
                None if *body == RetryDifference::Same => "the same as in the first attempt",
                None => "not a complete repeat of the first attempt (see the warning)",
            };
            lines.push(format!("Retry body: {comparison}"));
        }
        lines.into_iter()
    }
}

#[expect(clippy::ref_option, reason = "serde passes a reference")]
fn serialize_retry_body<S: Serializer>(body: &Option<RetryDifference>, serializer: S) -> Result<S::Ok, S::Error> {
    let name = body.as_ref().map(|body| match body {
        RetryDifference::Same => "same",
        RetryDifference::Changed(_) => "changed",
        RetryDifference::Defective(defect) if defect.kind() == DefectKind::ChangedPayment => "changed",
        // The retry has lost something that the first attempt had.
        RetryDifference::Defective(_) => "lost",
    });
    name.serialize(serializer)
}
