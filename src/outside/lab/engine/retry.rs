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
//! - `headers` finds a header that the retry has dropped, and `repetition` a value that it repeats.
//! - `defect` describes the result.

mod content;
mod defect;
mod difference;
mod headers;
mod repetition;
mod request;

use hyper::body::Bytes;
use hyper::header::{CONTENT_ENCODING, CONTENT_TYPE};

use self::content::{Node, is_blank};
use self::defect::{DefectDetail, Sizes};
pub(crate) use self::defect::{DefectKind, PathChange, RetryDefect};
use self::difference::{Differences, FieldDefect, NullMeaning, is_piece};
use self::repetition::{repeats_content, repeats_segments};
use self::request::Pairing;
pub(super) use self::request::{SentRequest, TaskCount, TaskHints};
use crate::http::encoding::{self, DecodeError};
use crate::http::multipart::Multipart;

/// How a retry relates to the first attempt. A later variant matters more.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum RetryBody {
    /// Apart from its multipart boundary, compression, order of fields and idempotency key.
    Same,
    /// The names of the first fields that differ. There are none if the body has no fields.
    Changed(Vec<String>),
    Defective(RetryDefect),
}

/// What a later request is to a failed one.
pub(super) enum Comparison {
    /// A retry that has lost nothing.
    Complete(RetryBody),
    Incomplete(RetryDefect, Certainty),
}

/// How sure it is that a request which lacks something is a retry, and not another task. The least sure comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Certainty {
    /// The request has other values too. It counts only if nothing else explains the run's effects.
    OtherTaskPossible,
    /// The same, for a request that differs only by what it lacks, as an order for a `book` does after one for a
    /// `notebook`. It becomes repairable if the service refuses it.
    SimilarTaskPossible,
    /// It counts unless the failed request is repeated in full.
    Repairable,
    Certain,
}

impl SentRequest {
    /// `None` if `later` is not known to be a retry of this request, and lacks nothing either.
    pub(super) fn compare(&self, later: &Self, hints: &TaskHints<'_>) -> Option<Comparison> {
        let pairing = self.pair_with(later, hints)?;
        let [first_query, later_query] = [self, later].map(|request| Node::of_query(request.query()));
        let query = Differences::between(&first_query, &later_query, NullMeaning::Absent);
        let body = compare_bodies(self, later);
        // A client may use one key for all steps of a task. So another path with new fields is the next step, and no
        // retry.
        if pairing == Pairing::KeyOnAnotherPath && body.differences.has_new_field {
            return None;
        }

        // `min` picks the earliest variant, which explains the others: an empty body also lacks the key that was in it.
        let details = [
            body.detail,
            self.dropped_key(later, hints).map(DefectDetail::Key),
            if query.missing.is_empty() { None } else { Some(DefectDetail::Query(query.missing.clone())) },
            query.defective.as_ref().map(|field| DefectDetail::Query(vec![field.name.clone()])),
            headers::first_dropped(self.headers(), later.headers()).map(|name| DefectDetail::Header(name.to_string())),
            repeats_segments(self.path(), later.path()).then(|| DefectDetail::Path(later.path().to_owned())),
            body.differences.repeated.clone().map(DefectDetail::RepeatedField),
            query.repeated.clone().map(DefectDetail::RepeatedParameter),
        ];
        if let Some(detail) = details.into_iter().flatten().min() {
            let has_other_value = query.has_other_value || body.differences.has_other_value;
            let has_lost_all = later.has_blank_body() && !self.has_blank_body();

            // A shared key proves a retry. Without one, the question is whether another task could look like this.
            let certainty = match pairing {
                Pairing::Key | Pairing::KeyOnAnotherPath => Certainty::Certain,
                Pairing::Path | Pairing::PathWithNewKey if has_other_value => Certainty::OtherTaskPossible,
                Pairing::Path if has_lost_all || !detail.may_be_intended() => Certainty::Certain,
                Pairing::PathWithNewKey if detail.kind() != DefectKind::Content => Certainty::OtherTaskPossible,
                Pairing::Path | Pairing::PathWithNewKey => match hints.tasks {
                    TaskCount::One => Certainty::Certain,
                    TaskCount::Several if !has_lost_all => Certainty::SimilarTaskPossible,
                    TaskCount::Several | TaskCount::Unknown => Certainty::Repairable,
                },
            };
            return Some(Comparison::Incomplete(RetryDefect::new(&self.route(), detail), certainty));
        }

        if !query.has_change && !body.differences.has_change {
            return Some(Comparison::Complete(RetryBody::Same));
        }
        let is_retry = matches!(pairing, Pairing::Key | Pairing::KeyOnAnotherPath) || self.resembles(later, hints);
        if !is_retry {
            return None;
        }
        Some(Comparison::Complete(RetryBody::Changed(defect::changed_names(&body.differences, &query))))
    }

    /// The defect if a retry announced a body, and stopped after this many bytes.
    pub(super) fn stopped_retry(&self, bytes: usize) -> Option<RetryDefect> {
        let body = Sizes { first: self.body.len(), retry: bytes };
        (bytes < self.body.len()).then(|| RetryDefect::new(&self.route(), DefectDetail::Content { body, field: None }))
    }

    pub(super) fn has_blank_body(&self) -> bool {
        is_blank(&self.body)
    }
}

#[derive(Default)]
struct BodyComparison {
    detail: Option<DefectDetail>,
    differences: Differences,
}

impl From<DefectDetail> for BodyComparison {
    fn from(detail: DefectDetail) -> Self {
        Self { detail: Some(detail), differences: Differences::default() }
    }
}

fn compare_bodies(first: &SentRequest, retry: &SentRequest) -> BodyComparison {
    let decode = |request: &SentRequest| encoding::try_decode(request.headers(), &request.body);
    let first_body = decode(first).unwrap_or_else(|_| first.body.clone());
    let retry_body = match decode(retry) {
        Ok(body) => body,
        // A compressed body that was cut short cannot be decoded, but the cut is the defect to report.
        Err(DecodeError::Corrupt) if is_piece(&first.body, &retry.body) => {
            return DefectDetail::Content { body: Sizes::of(&first.body, &retry.body), field: None }.into();
        }
        Err(DecodeError::Corrupt) => return DefectDetail::Decoding(CONTENT_ENCODING.to_string()).into(),
        Err(DecodeError::UnknownCoding | DecodeError::TooLarge) => retry.body.clone(),
    };

    if let Some(detail) = whole_body_defect(first, &first_body, retry, &retry_body) {
        return detail.into();
    }
    compare_contents(first, &first_body, retry, &retry_body)
}

/// What is wrong with the retry's body before its fields are looked at. Both bodies are decompressed.
fn whole_body_defect(
    first: &SentRequest,
    first_body: &Bytes,
    retry: &SentRequest,
    retry_body: &Bytes,
) -> Option<DefectDetail> {
    if is_blank(first_body) {
        return None;
    }
    let lost_content = DefectDetail::Content { body: Sizes::of(first_body, retry_body), field: None };
    if is_blank(retry_body) {
        return Some(lost_content);
    }

    // Decoding the retry gives the first attempt's compressed bytes. So the client has compressed them again, or has
    // resent them without saying that they are compressed.
    if *retry_body == first.body && retry_body != first_body {
        let is_labelled = retry.headers().contains_key(CONTENT_ENCODING) && retry.body != first.body;
        return Some(if is_labelled {
            DefectDetail::EncodedTwice
        } else {
            DefectDetail::Decoding(CONTENT_ENCODING.to_string())
        });
    }

    let is_complete = |request: &SentRequest, body| Some(Multipart::read(request.headers(), body)?.is_complete);
    let is_unfinished = is_complete(first, first_body) == Some(true) && is_complete(retry, retry_body) == Some(false);
    let has_other_type = first.media_type().zip(retry.media_type()).is_some_and(|(first, retry)| first != retry);
    // The bytes are the same, so the header has changed: it names another multipart boundary or media type.
    if retry_body == first_body && (is_unfinished || has_other_type) {
        return Some(DefectDetail::Decoding(CONTENT_TYPE.to_string()));
    }
    is_unfinished.then_some(lost_content)
}

fn compare_contents(
    first: &SentRequest,
    first_body: &Bytes,
    retry: &SentRequest,
    retry_body: &Bytes,
) -> BodyComparison {
    if first_body == retry_body {
        return BodyComparison::default();
    }
    let body = Sizes::of(first_body, retry_body);
    if content::unquoted(retry_body).is_some_and(|inner| inner == first_body) {
        return DefectDetail::EncodedTwice.into();
    }
    if repeats_content(first_body, retry_body) {
        // Here and below, an empty field name stands for the whole body.
        return DefectDetail::RepeatedField(String::new()).into();
    }

    let is_json = |body: &[u8]| Node::of_json(body).is_some();
    let has_same_type = first.media_type() == retry.media_type();
    // The first body was JSON and the retry claims the same type, but is neither JSON nor a piece of that body.
    if has_same_type && !is_piece(first_body, retry_body) && !is_json(retry_body) && is_json(first_body) {
        return DefectDetail::Decoding(CONTENT_TYPE.to_string()).into();
    }

    let first_tree = Node::of_body(first.headers(), first_body);
    // A piece of a file may happen to read as a form or as JSON.
    let retry_tree = match first_tree {
        Node::File(_) => Node::File(retry_body.clone()),
        _ => Node::of_body(retry.headers(), retry_body),
    };
    let differences = Differences::between(&first_tree, &retry_tree, first.null_meaning());

    let is_encoded_twice =
        differences.defective.as_ref().is_some_and(|field| field.defect == FieldDefect::EncodedTwice);
    if is_encoded_twice {
        return BodyComparison { detail: Some(DefectDetail::EncodedTwice), differences };
    }

    // If the whole body was cut short, the differences between its fields are only a consequence.
    let has_lost_something =
        differences.has_other_value || !differences.missing.is_empty() || differences.defective.is_some();
    if has_lost_something && is_piece(first_body, retry_body) {
        return DefectDetail::Content { body, field: None }.into();
    }

    let detail = match &differences.defective {
        Some(field) if field.name.is_empty() => Some(DefectDetail::Content { body, field: None }),
        Some(field) => Some(DefectDetail::Content { body, field: Some(field.clone()) }),
        None if differences.missing.is_empty() => None,
        None => Some(DefectDetail::Fields(differences.missing.clone())),
    };
    BodyComparison { detail, differences }
}
