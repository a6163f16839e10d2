//! Looks for a duplicate among requests that share one key.
//!
//! The count of effects decides, if the probe has a reliable one. Otherwise two different *results* show two effects. A
//! result is a success that reports the finished operation, such as "201, order 7".
//!
//! `Comparison::relation` compares two results by the fields that identify an operation at this service. It says `Same`
//! or `Different`, or `Unclear` if it finds no such field that decides.

use super::{Defect, Judge, OrFinding, fail};
use crate::evidence;
use crate::probe::comparison::Relation;
use crate::probe::reply::Reply;

impl Judge<'_> {
    /// Returns a failure as `Err`, so that `?` skips the caller's later rules.
    pub(super) fn ensure_no_duplicate(&self) -> OrFinding {
        let requests = self.trial.exchanges.len();
        let Some(effects) = self.effects else {
            if self.has_different_results() || self.unclear_results_show_two_effects() {
                return Err(fail(Defect::Duplicate, format!("{requests} requests with one key got different results")));
            }
            return Ok(());
        };

        if effects > 1 {
            return Err(fail(Defect::Duplicate, format!("{effects} effects from {requests} requests with one key")));
        }
        // There is no duplicate, but a client that gets two ids for one order is still misled.
        if self.any_two_results(|one, other| self.is_id_changed(one, other)) {
            return Err(fail(Defect::OtherResult, "requests with one key got different ids"));
        }
        Ok(())
    }

    pub(super) fn has_different_results(&self) -> bool {
        self.any_two_results(|one, other| self.comparison.relation(one, other) == Relation::Different)
    }

    /// A service that ignores keys may say "Created order 1", and then "Created order 2" to the retry. The comparison
    /// has learned to disregard whatever changes on a retry, and would miss that duplicate. So fall back on the
    /// heuristic of `evidence`: another id, or the same words with other numbers, means another object.
    fn unclear_results_show_two_effects(&self) -> bool {
        // The estimate leaves out responses that prove no effect of their own, such as a marked replay.
        let responses = self.observations.results(self.trial).map(|reply| &reply.evidence);
        let proven_effects = evidence::estimate(responses).min;
        proven_effects > 1
            && self.any_two_results(|one, other| {
                self.comparison.relation(one, other) == Relation::Unclear
                    && one.evidence.is_distinct_from(&other.evidence)
            })
    }

    /// Text is compared word by word, so "Created order 7" and "Already have order 7" can be `Different` although the
    /// id has only moved. So the difference must be in an id field, or between texts that differ only in their numbers.
    fn is_id_changed(&self, one: &Reply, other: &Reply) -> bool {
        let id_field_differs = one.names_other_object(other);
        let has_same_words = one.evidence.same_wording(&other.evidence);
        (id_field_differs || has_same_words) && self.comparison.relation(one, other) == Relation::Different
    }

    fn any_two_results(&self, predicate: impl Fn(&Reply, &Reply) -> bool) -> bool {
        let results = || self.observations.results(self.trial);
        results().enumerate().any(|(index, one)| results().take(index).any(|other| predicate(one, other)))
    }
}
