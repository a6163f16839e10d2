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
//! | No count | `{"id": 7}` | `{"id": 7}` | No duplicate |
//!
//! `compare_results` says whether two results describe the same order: `ProbablySame`, `Different` or `Unclear`. It
//! learns from the probe's first retries to ignore values that a retry changes, such as a timestamp. So its answer for
//! "Created order 7" and "Created order 8" depends on the service:
//!
//! - If those first retries kept their order number, the answer is `Different`.
//! - If they made new orders too, it has wrongly learned to ignore the number, and the answer is `Unclear`.

use super::{Defect, Judge, RuleResult, fail};
use crate::evidence;
use crate::probe::comparison::ResultRelation;
use crate::probe::reply::Reply;

impl Judge<'_> {
    /// Returns a failure as `Err`, so that a check such as `replay` can stop at it with `?`.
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
        self.any_two_results(|one, other| self.comparison.compare_results(one, other) == ResultRelation::Different)
    }

    /// Catches a service that makes a new order for every retry. Its results are `Unclear`, so this method compares
    /// their numbers directly.
    fn unclear_results_show_two_effects(&self) -> bool {
        // `estimate` counts the different ids or numbers, so the orders 7, 8 and 8 are at least two effects. It does
        // not add an effect for a marked replay (`Idempotent-Replayed: true`), whatever number that has.
        let responses = self.observations.final_successes(self.trial).map(|reply| &reply.evidence);
        let fewest_effects = evidence::estimate(responses).min;
        if fewest_effects < 2 {
            return false;
        }

        self.any_two_results(|one, other| {
            self.comparison.compare_results(one, other) == ResultRelation::Unclear
                && one.has_different_id_or_number(other)
        })
    }

    /// Whether two results give different ids for the order.
    fn is_id_changed(&self, one: &Reply, other: &Reply) -> bool {
        // The id is either a field, or a number in an otherwise equal text. A mere rewording does not count, such as
        // "Created order 7" and then "We already have order 7".
        let id_field_differs = one.has_different_object_id(other);
        let are_equal_apart_from_numbers = one.evidence.same_wording(&other.evidence);
        (id_field_differs || are_equal_apart_from_numbers)
            && self.comparison.compare_results(one, other) == ResultRelation::Different
    }

    /// Whether any pair of the results under this key satisfies `predicate`.
    fn any_two_results(&self, predicate: impl Fn(&Reply, &Reply) -> bool) -> bool {
        let results = || self.observations.final_successes(self.trial);
        results().enumerate().any(|(index, one)| results().take(index).any(|other| predicate(one, other)))
    }
}
