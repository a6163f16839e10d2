//! A client orders a book and a lamp under `retryscope lab --expect 2`, and the service counts two orders. That looks
//! like a pass, but two books and no lamp give the same count. The loss of the lamp can hide in two ways:
//!
//! - The lamp's task seems to have an effect, but that effect came late, and may be a second book.
//! - The lamp's task has no effect, but was taken for a harmless retry of the book. The lab does not understand words,
//!   so it cannot tell the new order "a lamp" from the reworded retry "one book".
//!
//! Either suspicion raises a doubt, which makes the verdict unknown.
//!
//! The count does not show who raised it. So if tasks overlap or an effect comes late, the lab credits the effect by a
//! *guess*, and prefers a task that succeeded and has no effect yet. That is how a second book can go to the lamp.

use std::collections::{HashMap, HashSet};

use super::judge::Judge;
use super::{CallId, Delivery, TaskId};
use crate::evidence::{Doubt, Outcome};

impl Judge<'_> {
    /// `has_suspected_duplicate` says whether the lab has found two effects that may belong to one operation, as when
    /// "a book" timed out, and both it and "one book" took effect. That suspicion alone does not keep a run with the
    /// right total from passing. Some other task must also seem lost.
    pub(super) fn doubt_about_hidden_loss(&self, has_suspected_duplicate: bool) -> Option<Doubt> {
        // A duplicate takes two effects.
        if self.ledger.total_effects < 2 {
            return None;
        }
        if self.late_effect_may_hide_loss() {
            return Some(Doubt::HiddenLoss);
        }
        if self.retry_may_hide_loss(has_suspected_duplicate) {
            // `IdenticalTasks` advises the user to name a task field, such as `order_id`. If the run already has one,
            // that advice would not help.
            return Some(if self.run_has_explicit_operation_ids { Doubt::HiddenLoss } else { Doubt::IdenticalTasks });
        }
        None
    }

    /// Whether an effect that came only after its task's success may really be another task's duplicate.
    ///
    /// The lamp's request succeeds while the count stays at 1. The count later rises to 2, and the lab guesses that
    /// this effect is the lamp. But the service may have dropped the lamp, and ordered the book again.
    fn late_effect_may_hide_loss(&self) -> bool {
        // A late effect is normal for a service that is known to write after it responds.
        if self.ledger.attribution.service_writes_late {
            return false;
        }

        // Look for the lamp: a task that succeeded without raising the count, and was later credited by a guess.
        let mut succeeded_before_effect =
            self.ledger.task_results.iter().filter(|task| task.had_success_without_effect);
        let has_late_effect = succeeded_before_effect.any(|task| task.was_credited_by_guess);
        if !has_late_effect {
            return false;
        }

        // A service that has already duplicated an order may have done so again.
        if self.has_task_that_wrote_twice() {
            return true;
        }
        // A repeat of the book may have caused the effect that the lab credited to the lamp.
        self.may_have_credited_repeat_to_other_task()
    }

    /// Whether a task without an effect may be a lost order, while a retry has made up the total.
    ///
    /// "A book" takes effect but times out. The client then sends "one book" and "a lamp", and only one of them takes
    /// effect. If the task without an effect is "one book", all is well. If it is the lamp, there are two books.
    fn retry_may_hide_loss(&self, has_suspected_duplicate: bool) -> bool {
        // If a second book may have been credited to another task, the lab is unsure which calls took effect. So any
        // suspected loss is enough.
        if self.may_have_credited_repeat_to_other_task() {
            return self.suspected_losses().next().is_some();
        }

        // Otherwise, the lab trusts its credits. They must show both a possible second book and a task that no retry
        // has made up for.
        if !has_suspected_duplicate {
            return false;
        }
        let Some(&last_call_with_effect) = self.ledger.calls_with_effect.iter().max() else { return false };
        self.suspected_losses().any(|task| self.stayed_undone(task, last_call_with_effect))
    }

    /// Whether a task without an effect seems to have stayed undone, because no retry made up for it.
    fn stayed_undone(&self, task: TaskId, last_call_with_effect: CallId) -> bool {
        // After a success, the client believes that the order is placed, and has no reason to retry.
        if self.deliveries(task).any(Delivery::is_success_without_sign_of_replay) {
            return true;
        }

        // Otherwise, the task is lost if the client saw it fail and never succeed, and no later call took effect.
        if !self.ledger.failed_for_client(task) {
            return false;
        }
        let Some(first_possible_retry) = self.ledger.tasks.all[task].first_call_after_failure else { return false };
        last_call_with_effect < first_possible_retry
    }

    /// The tasks that have no effect, and are not clearly retries.
    fn suspected_losses(&self) -> impl Iterator<Item = TaskId> {
        let tasks = &self.ledger.tasks.all;
        // Collect the idempotency keys and the operation IDs under which tasks took effect.
        let mut tasks_with_effect_per_key: HashMap<_, usize> = HashMap::new();
        let mut ids_with_effect = HashSet::new();
        for task in self.tasks_with_effect() {
            let identity = &tasks[task].identity;
            if let Some(key) = identity.key {
                *tasks_with_effect_per_key.entry(key).or_default() += 1;
            }
            if identity.has_explicit_operation_id() {
                ids_with_effect.insert(identity.operation_id);
            }
        }

        // Start from the tasks that have no effect and may have needed one, unlike a login.
        self.possibly_lost_writes().filter(move |&task| {
            let identity = &tasks[task].identity;
            // A key shows a retry only if exactly one task took effect under it. If several did, the client may be
            // using that key for everything.
            let key_took_effect_once = identity.key.is_some_and(|key| tasks_with_effect_per_key.get(&key) == Some(&1));
            let id_took_effect = ids_with_effect.contains(&identity.operation_id);
            let is_replayed = self.has_outcome(task, Outcome::Replay) || self.got_response_of_other_task(task);
            let is_clearly_retry = key_took_effect_once || id_took_effect || is_replayed;
            !is_clearly_retry
        })
    }
}

#[cfg(test)]
mod tests {
    use retryscope_core::trace::Verdict;
    use serde_json::json;

    use super::*;
    use crate::evidence::{Assessment, Counting, Expectation, Identity, Ledger, Response};

    const SUCCEEDED: bool = true;
    const FAILED: bool = false;

    /// The service's count, as sampled after a response.
    const TWO_ORDERS_COUNTED: Option<u64> = Some(2);

    fn ledger_expecting_two_orders() -> Ledger {
        let mut ledger = Ledger::new(Counting::Total);
        ledger.set_expectation(Some(Expectation::Stated(2)));
        ledger.record_count(0);
        ledger
    }

    /// Every order has the same idempotency key.
    fn order(item: &str) -> Identity {
        Identity::new("POST /orders", &json!({ "item": item })).with_key(Some("k"))
    }

    #[test]
    fn a_rejected_order_is_in_doubt_if_effects_were_guessed() {
        let [book, lamp, reworded_book] = [0, 1, 2];
        let mut ledger = ledger_expecting_two_orders();

        // The book's request arrives twice, and both copies take effect. The lamp is rejected. `book_copy` is still
        // running at the end of this step, so the ledger has counted two effects, but has not yet credited them.
        ledger.add_call(&order("book"));
        ledger.add_call(&order("lamp"));
        let [book_delivery, book_copy, lamp_delivery] = [book, book, lamp].map(|call| ledger.start_delivery(call));
        ledger.finish_delivery(book_delivery, Response::new(Outcome::Ambiguous), TWO_ORDERS_COUNTED);
        ledger.finish_delivery(lamp_delivery, Response::new(Outcome::Rejected), TWO_ORDERS_COUNTED);
        ledger.end_call(book, FAILED);
        ledger.reject_call(lamp);

        // The service replays its response to the retry, without saying that it is a replay. The retry overlaps with
        // `book_copy`, so the ledger has to guess. It wrongly credits one of those two effects to the retry.
        ledger.add_call(&order("one book"));
        let retry = ledger.start_delivery(reworded_book);
        for delivery in [book_copy, retry] {
            ledger.finish_delivery(delivery, Response::new(Outcome::Success), TWO_ORDERS_COUNTED);
        }
        ledger.end_call(reworded_book, SUCCEEDED);

        let assessment = ledger.assess();
        assert_eq!((assessment.verdict, assessment.doubts), (None, [Doubt::IdenticalTasks].into()));
    }

    /// The book and the lamp run side by side, and each takes effect once. The book gets a 500, and the lamp succeeds.
    /// The book's reworded retry is rejected, so it looks like a third order that was lost.
    ///
    /// The arguments are the operation IDs, which `with_name` puts on the requests.
    fn assess_rejected_retry([book_id, lamp_id]: [Option<&str>; 2]) -> Assessment {
        let [book, lamp, reworded_book] = [0, 1, 2];
        let mut ledger = ledger_expecting_two_orders();

        ledger.add_call(&order("book").with_name(book_id));
        ledger.add_call(&order("lamp").with_name(lamp_id));
        let [book_delivery, lamp_delivery] = [book, lamp].map(|call| ledger.start_delivery(call));
        ledger.finish_delivery(book_delivery, Response::new(Outcome::Ambiguous), TWO_ORDERS_COUNTED);
        ledger.end_call(book, FAILED);
        ledger.finish_delivery(lamp_delivery, Response::new(Outcome::Success), TWO_ORDERS_COUNTED);
        ledger.end_call(lamp, SUCCEEDED);

        ledger.add_call(&order("one book").with_name(book_id));
        let retry = ledger.start_delivery(reworded_book);
        ledger.finish_delivery(retry, Response::new(Outcome::Rejected), TWO_ORDERS_COUNTED);
        ledger.reject_call(reworded_book);
        ledger.assess()
    }

    #[test]
    fn the_retry_of_a_concurrent_task_is_in_doubt_without_operation_ids() {
        let assessment = assess_rejected_retry([None, None]);
        assert_eq!((assessment.verdict, assessment.doubts), (None, [Doubt::IdenticalTasks].into()));

        // Giving each task an operation ID removes the doubt.
        assert_eq!(assess_rejected_retry([Some("1"), Some("2")]).verdict, Some(Verdict::ExactlyOnce));
    }

    /// The rejected call is the book's retry, but the lab cannot tell it from a lost order. So the verdict is unknown.
    #[test]
    fn a_rejected_retry_is_in_doubt_if_all_orders_share_a_key() {
        let mut ledger = ledger_expecting_two_orders();
        let requests =
            [("book", Outcome::Ambiguous, 1), ("lamp", Outcome::Success, 2), ("one book", Outcome::Rejected, 2)];
        for (call, (item, outcome, count)) in requests.into_iter().enumerate() {
            ledger.add_call(&order(item));
            let delivery = ledger.start_delivery(call);
            ledger.finish_delivery(delivery, Response::new(outcome), Some(count));
            if outcome == Outcome::Rejected {
                ledger.reject_call(call);
            } else {
                ledger.end_call(call, outcome == Outcome::Success);
            }
        }
        let assessment = ledger.assess();
        assert_eq!((assessment.verdict, assessment.doubts), (None, [Doubt::IdenticalTasks].into()));
    }
}
