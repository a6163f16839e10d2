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
//! A number in a response need not be an order number. The probe learns which values identify an order from its first
//! checks: such a value differs between orders, and stays the same on the retries of the `replay` check. Two results
//! then have one of three relations:
//!
//! - `ProbablySame`: such a value agrees, as in "Created order 7" and "Created order 7".
//! - `Different`: such a value differs, as in "Created order 7" and "Created order 8".
//! - `Unclear`: no such value decides, as in `{"ok": true}` and `{"ok": true}`.

use super::{Defect, Judge, RuleResult, fail};
use crate::evidence;
use crate::probe::comparison::ResultRelation;
use crate::probe::reply::Reply;

impl Judge<'_> {
    /// Returns a failure as `Err`, so that a check such as `replay` can stop at it with `?`.
    pub(super) fn ensure_no_duplicate(&self) -> RuleResult {
        let requests = self.trial.exchanges.len();
        match self.counted_effects {
            Some(effects @ 2..) => {
                Err(fail(Defect::Duplicate, format!("{effects} effects from {requests} requests with one key")))
            }
            // There is no duplicate, but a client that gets two ids for one order is still misled.
            Some(0 | 1) if self.any_two_results(|one, other| self.is_id_changed(one, other)) => {
                Err(fail(Defect::OtherResult, "requests with one key got different ids"))
            }
            None if self.has_clearly_different_results() || self.changing_numbers_suggest_duplicate() => {
                Err(fail(Defect::Duplicate, format!("{requests} requests with one key got different results")))
            }
            Some(0 | 1) | None => Ok(()),
        }
    }

    /// Whether two results differ in a value that identifies the order.
    pub(super) fn has_clearly_different_results(&self) -> bool {
        self.any_two_results(|one, other| self.comparison.compare_results(one, other) == ResultRelation::Different)
    }

    /// Catches a service that ignores keys, and answers "Created order 7", "Created order 8" and so on. Its number
    /// never stays the same on a retry, so the probe cannot learn that it identifies an order, and the results are
    /// `Unclear`.
    ///
    /// This function therefore assumes that a changing number is an order number, unless it is a recognised timestamp
    /// or trace id.
    fn changing_numbers_suggest_duplicate(&self) -> bool {
        // `estimate` counts one effect for each different id or number, but none for a later result that is marked with
        // `Idempotent-Replayed: true`.
        let responses = self.observations.final_successes(self.trial).map(|reply| &reply.evidence);
        let fewest_effects = evidence::estimate(responses).min;
        if fewest_effects < 2 {
            return false;
        }

        // The estimate does not say which results differ. Find such a pair, and check that it is `Unclear`. In a pair
        // that is `ProbablySame`, another value shows that there is only one order, so the new number is harmless.
        self.any_two_results(|one, other| {
            self.comparison.compare_results(one, other) == ResultRelation::Unclear
                && one.differs_in_id_or_only_in_numbers(other)
        })
    }

    /// Whether two results give different ids for the order.
    fn is_id_changed(&self, one: &Reply, other: &Reply) -> bool {
        // An id can change in a field, or in a text, as from "Created order 7" to "Created order 8". Texts with
        // different wording do not count, such as "Created order 7" and "Already done 8 s ago".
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
