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
//! - `defect` describes the result.

mod body;
mod content;
mod defect;
mod difference;
mod headers;
mod repetition;
mod request;

use self::body::{BodyComparison, compare_bodies};
use self::content::{Node, is_blank};
use self::defect::{DefectDetail, Sizes};
pub(crate) use self::defect::{DefectKind, PathChange, RetryDefect};
use self::difference::{Differences, NullMeaning};
use self::repetition::repeats_segments;
use self::request::Pairing;
pub(super) use self::request::{SentRequest, TaskCount, TaskHints};

/// How a retry relates to the first attempt. A later variant matters more.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum RetryBody {
    /// The retry differs at most in its multipart boundary, compression, order of fields and idempotency key.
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
    /// The request also has another value, such as a new amount or key. Its defect fails the run only if nothing else
    /// explains the run's effects.
    OtherTaskPossible,
    /// The request differs only by what it lacks, as an order for a `book` does after one for a `notebook`. It is
    /// treated like `OtherTaskPossible`, but becomes `UnlessResentInFull` if the service refuses it.
    SimilarTaskPossible,
    /// The defect fails the run, unless a complete retry of the failed request follows.
    UnlessResentInFull,
    /// The defect fails the run, unless the response shows that the request may only have fetched a login challenge.
    Certain,
}

impl SentRequest {
    /// Compares this failed request with a later one. `None` if `later` seems to be unrelated.
    pub(super) fn compare(&self, later: &Self, hints: &TaskHints<'_>) -> Option<Comparison> {
        let pairing = self.pair_with(later, hints)?;
        let [first_query, later_query] = [self, later].map(|request| Node::of_query(request.query()));
        let query = Differences::between(&first_query, &later_query, NullMeaning::Absent);
        let body = compare_bodies(self, later);
        // A client may use one key for all steps of a task. So another path with new fields is the next step, and no
        // retry.
        if pairing == Pairing::SameKeyOnAnotherPath && body.differences.has_new_identifying_field {
            return None;
        }

        if let Some(defect) = self.main_defect(later, &body, &query, hints) {
            let certainty = if pairing.has_same_key() {
                Certainty::Certain
            } else if query.has_changed_identifying_field || body.differences.has_changed_identifying_field {
                Certainty::OtherTaskPossible
            } else {
                self.certainty_from_defect(later, &defect, pairing, hints.tasks)
            };
            return Some(Comparison::Incomplete(RetryDefect::new(&self.route(), defect), certainty));
        }

        if !query.has_change && !body.differences.has_change {
            return Some(Comparison::Complete(RetryBody::Same));
        }
        let is_retry = pairing.has_same_key() || self.resembles(later, hints);
        if !is_retry {
            return None;
        }
        Some(Comparison::Complete(RetryBody::Changed(defect::changed_names(&body.differences, &query))))
    }

    /// The defect of `later` that explains any others. For example, an empty body also lacks the key that was in it.
    fn main_defect(
        &self,
        later: &Self,
        body: &BodyComparison,
        query: &Differences,
        hints: &TaskHints<'_>,
    ) -> Option<DefectDetail> {
        let defects = [
            body.defect.clone(),
            self.dropped_key(later, hints).map(DefectDetail::Key),
            if query.missing.is_empty() { None } else { Some(DefectDetail::Query(query.missing.clone())) },
            query.defective.as_ref().map(|field| DefectDetail::Query(vec![field.name.clone()])),
            headers::first_dropped(self.headers(), later.headers()).map(|name| DefectDetail::Header(name.to_string())),
            repeats_segments(self.path(), later.path()).then(|| DefectDetail::Path(later.path().to_owned())),
            body.differences.repeated.clone().map(DefectDetail::RepeatedField),
            query.repeated.clone().map(DefectDetail::RepeatedParameter),
        ];
        // `DefectDetail` sorts causes before their consequences.
        defects.into_iter().flatten().min()
    }

    /// How sure it is that `later` is a retry, if no shared key proves it and no changed value speaks against it. The
    /// question is whether a correct request for another task could have this defect.
    fn certainty_from_defect(
        &self,
        later: &Self,
        defect: &DefectDetail,
        pairing: Pairing,
        tasks: TaskCount,
    ) -> Certainty {
        let has_lost_whole_body = later.has_blank_body() && !self.has_blank_body();

        if pairing == Pairing::NewKeyOnSamePath {
            // A request with a key of its own may well be another task that needs fewer fields or headers.
            let is_empty_or_cut_short = defect.kind() == DefectKind::Content;
            if !is_empty_or_cut_short {
                return Certainty::OtherTaskPossible;
            }
        } else if has_lost_whole_body || !defect.may_be_intended() {
            // Another task would not differ only by an empty or garbled body, or by a dropped key or header.
            return Certainty::Certain;
        }

        match tasks {
            // The client has no other task.
            TaskCount::One => Certainty::Certain,
            TaskCount::Several if !has_lost_whole_body => Certainty::SimilarTaskPossible,
            TaskCount::Several | TaskCount::Unknown => Certainty::UnlessResentInFull,
        }
    }

    /// The defect if a retry announced a body, and stopped after this many bytes.
    pub(super) fn unfinished_body_defect(&self, bytes: usize) -> Option<RetryDefect> {
        if bytes >= self.body.len() {
            return None;
        }
        let sizes = Sizes { first: self.body.len(), retry: bytes };
        Some(RetryDefect::new(&self.route(), DefectDetail::lost_body(sizes)))
    }

    pub(super) fn has_blank_body(&self) -> bool {
        is_blank(&self.body)
    }
}
