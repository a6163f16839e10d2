//! `retryscope probe` has sent one order several times under one key. Did the service carry it out more than once?
//!
//! A reliable `--count` answers that. Without one, the probe compares the *results*, which are the successful responses
//! that report a finished order.
//!
//! | Effects counted | First result | Second result | Finding |
//! |---|---|---|---|
//! | 2 | any | any | A duplicate |
//! | 1 | `{"id": 7}` | `{"id": 8}` | No duplicate, but the id has changed |
//! | 1 | "Created order 7" | "Created order 8" | The id has changed, if ordinary retries keep the number. |
//! | No count | `{"id": 7}` | `{"id": 8}` | A duplicate |
//! | No count | "Created order 7" | "Created order 8" | A duplicate |
//! | No count | `{"id": 7}` | `{"id": 7}` | No duplicate |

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
            None if self.has_clearly_different_results() || self.unclear_results_show_two_effects() => {
                Err(fail(Defect::Duplicate, format!("{requests} requests with one key got different results")))
            }
            Some(0 | 1) | None => Ok(()),
        }
    }

    /// Whether two results differ in a value that identifies the order.
    ///
    /// The probe has learned those values from ordinary retries. If such retries keep the number in "Created order 7",
    /// then "Created order 8" is `Different`. If they change it, its meaning is unknown, and the pair is `Unclear`.
    pub(super) fn has_clearly_different_results(&self) -> bool {
        self.any_two_results(|one, other| self.comparison.compare_results(one, other) == ResultRelation::Different)
    }

    /// Catches a service that makes a new order even for an ordinary retry, so that its order numbers are `Unclear`.
    ///
    /// Recognised timestamps and trace ids are ignored. Any other changing number can be mistaken for an order number.
    fn unclear_results_show_two_effects(&self) -> bool {
        // The results must prove two effects. `estimate` counts one for the first success, and one for each further id
        // or number. It adds none for a later result with `Idempotent-Replayed: true`, even if that has a new number.
        let responses = self.observations.final_successes(self.trial).map(|reply| &reply.evidence);
        let fewest_effects = evidence::estimate(responses).min;
        if fewest_effects < 2 {
            return false;
        }

        // Require `Unclear`, because a new number is harmless if other fields show that the order is `ProbablySame`.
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
