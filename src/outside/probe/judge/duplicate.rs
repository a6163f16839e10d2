//! `retryscope probe` has sent one order several times under one key. Did the service carry it out more than once?
//!
//! A reliable `--count` answers that. Without one, the probe compares the *results*, which are the successful responses
//! that report a finished order.
//!
//! | Effects counted | First result | Second result | Finding |
//! |---|---|---|---|
//! | 2 | any | any | A duplicate |
//! | 1 | `{"id": 7}` | `{"id": 8}` | No duplicate, but the id has changed |
//! | No count | `{"id": 7}` | `{"id": 8}` | A duplicate |
//! | No count | "Created order 7" | "Created order 8" | A duplicate |
//! | No count | `{"id": 7}` | `{"id": 7}` | None |
//!
//! `self.comparison` says whether two results are the `Same`, `Different` or `Unclear`. It disregards the parts of a
//! response that change on a retry, such as the name of the server. It has learned those parts from the probe's very
//! first request and its retries. The answer is `Unclear` if the remaining parts do not identify an order.

use super::{Defect, Judge, RuleResult, fail};
use crate::evidence;
use crate::probe::comparison::Relation;
use crate::probe::reply::Reply;

impl Judge<'_> {
    /// Returns a failure as `Err`, so that `?` skips the caller's later rules.
    pub(super) fn ensure_no_duplicate(&self) -> RuleResult {
        let requests = self.trial.exchanges.len();
        let Some(effects) = self.counted_effects else {
            if self.has_clearly_different_results() || self.unclear_results_show_two_effects() {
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

    pub(super) fn has_clearly_different_results(&self) -> bool {
        self.any_two_results(|one, other| self.comparison.relation(one, other) == Relation::Different)
    }

    /// Whether the results show a duplicate that the comparison is blind to.
    ///
    /// Suppose that the service ignores keys. The very first request got "Created order 1", and its retry got "Created
    /// order 2". The comparison has thus learned to disregard the order number, and calls all such results `Unclear`.
    /// So those results are compared again, by a fixed rule that has learned nothing.
    fn unclear_results_show_two_effects(&self) -> bool {
        // A response with `Idempotent-Replayed: true` is not a new effect, whatever it says. So first require two
        // different successes without such a mark.
        let responses = self.observations.results(self.trial).map(|reply| &reply.evidence);
        let fewest_possible_effects = evidence::estimate(responses).min;
        if fewest_possible_effects < 2 {
            return false;
        }

        self.any_two_results(|one, other| {
            self.comparison.relation(one, other) == Relation::Unclear && one.has_other_id_or_numbers(other)
        })
    }

    /// Whether two results give different ids for the order.
    fn is_id_changed(&self, one: &Reply, other: &Reply) -> bool {
        // The comparison reads text word by word. It can call "Created order 7" and "We already have order 7"
        // `Different`, only because the 7 has moved from the third word to the fifth. So believe it only in two cases:
        // an id field differs, or the texts line up, as "Created order 7" and "Created order 8" do.
        let id_field_differs = one.has_different_object_id(other);
        let texts_line_up = one.evidence.same_wording(&other.evidence);
        (id_field_differs || texts_line_up) && self.comparison.relation(one, other) == Relation::Different
    }

    fn any_two_results(&self, predicate: impl Fn(&Reply, &Reply) -> bool) -> bool {
        let results = || self.observations.results(self.trial);
        results().enumerate().any(|(index, one)| results().take(index).any(|other| predicate(one, other)))
    }
}
