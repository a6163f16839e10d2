//! A lab run has the expected number of effects. Before it passes: could a duplicate have made up for a lost order?
//!
//! A client intends orders A and B, and the service counts two. A loss can still hide in two ways.
//!
//! **Behind a late effect.** B succeeds while the count stays at 1. The count later rises to 2, and the lab guesses
//! that the effect is B's. But the service may have dropped B, and carried out A twice.
//!
//! **Behind a retry.** A model rewords its retry, so the lab sees three different calls, and lists each as a task:
//!
//! | Call | Response | Count | If all is well | If a loss is hidden |
//! |---|---|---|---|---|
//! | 0 | Timeout | 1 | Order A | Order A |
//! | 1 | Success | 2 | Order B | A's retry, which is a duplicate |
//! | 2 | Success or rejection | 2 | A's retry | Order B, which is lost |
//!
//! Call 2 is an *unexplained write*, unless its key, its response or its *name* shows that it is a retry. The name is
//! the field that `--key` selects, such as an order number.

use std::collections::{HashMap, HashSet};

use super::judge::Judge;
use super::{Delivery, Ledger};
use crate::evidence::{Doubt, Outcome};

impl Judge<'_> {
    /// `may_have_duplicate` says whether two calls with an effect, like 0 and 1 above, may be one order.
    pub(super) fn doubt_about_hidden_loss(&self, may_have_duplicate: bool) -> Option<Doubt> {
        // A duplicate takes two effects.
        if self.ledger.total_effects < 2 {
            return None;
        }
        if self.late_effect_may_hide_loss() {
            return Some(Doubt::HiddenLoss);
        }
        if self.retry_may_hide_loss(may_have_duplicate) {
            // These differ in their advice. `IdenticalTasks` asks for `--key`, which only helps if there are no names.
            return Some(if self.run_has_named_task { Doubt::HiddenLoss } else { Doubt::IdenticalTasks });
        }
        None
    }

    fn late_effect_may_hide_loss(&self) -> bool {
        let Ledger { attribution, accounts, .. } = self.ledger;
        // A late effect is normal for a service that is known to write after it responds.
        if attribution.service_writes_late {
            return false;
        }
        let has_late_effect =
            accounts.iter().any(|account| account.had_success_without_effect && account.has_guessed_effect);
        // There must also be a sign that A was carried out twice. Two effects in one task are only a sign here, because
        // under `--expect 2` they may be two intended orders.
        has_late_effect && (self.has_task_that_wrote_twice() || self.may_be_misattributed())
    }

    fn retry_may_hide_loss(&self, may_have_duplicate: bool) -> bool {
        // If the lab may have credited an effect to the wrong call, it cannot tell which unexplained writes are lost.
        if self.may_be_misattributed() {
            return self.unexplained_writes().next().is_some();
        }
        let last_call_with_effect = self.ledger.calls_with_effect.iter().copied().max();
        may_have_duplicate && self.unexplained_writes().any(|task| self.looks_lost(task, last_call_with_effect))
    }

    /// Whether a task without an effect got a success that is no replay, or failed and had no retry that took effect.
    fn looks_lost(&self, index: usize, last_call_with_effect: Option<usize>) -> bool {
        // The client has no reason to retry after a success.
        if self.deliveries(index).any(Delivery::is_success_without_sign_of_replay) {
            return true;
        }

        // If call 2 is rejected, its retry would be call 3 or later. But only calls 0 and 1 took effect.
        let task = &self.ledger.tasks.all[index];
        // This is `None` if the task has never failed.
        let Some(first_possible_retry) = task.first_possible_retry else { return false };
        let only_earlier_calls_took_effect = last_call_with_effect.is_some_and(|last| last < first_possible_retry);
        self.ledger.failed_for_client(index) && only_earlier_calls_took_effect
    }

    /// The writes without an effect that no key, name or response links to a task with an effect.
    fn unexplained_writes(&self) -> impl Iterator<Item = usize> {
        let tasks = &self.ledger.tasks.all;
        let mut tasks_with_effect_per_key: HashMap<_, usize> = HashMap::new();
        let mut names_with_effect = HashSet::new();
        for task in self.tasks_with_effect() {
            let identity = &tasks[task].identity;
            if let Some(key) = identity.key {
                *tasks_with_effect_per_key.entry(key).or_default() += 1;
            }
            if identity.is_named_by_user() {
                names_with_effect.insert(identity.name);
            }
        }

        self.write_tasks_without_effect().filter(move |&task| {
            let identity = &tasks[task].identity;
            // A key under which several tasks took effect identifies none of them.
            let has_known_key = identity.key.is_some_and(|key| tasks_with_effect_per_key.get(&key) == Some(&1));
            let has_known_name = names_with_effect.contains(&identity.name);
            let is_replayed = self.has_outcome(task, Outcome::Replay) || self.got_other_tasks_response(task);
            !has_known_key && !has_known_name && !is_replayed
        })
    }
}

#[cfg(test)]
mod tests {
    use retryscope_core::trace::Verdict;
    use serde_json::json;

    use super::*;
    use crate::evidence::{Assessment, Counting, Expectation, Identity, Response};

    const SUCCEEDED: bool = true;
    const FAILED: bool = false;

    /// Two orders share a key. Two copies of the first take effect, and its reworded retry gets an unmarked replay. The
    /// second is rejected. All of this overlaps, so the ledger credits one of the effects to the retry.
    #[test]
    fn a_guessed_effect_does_not_explain_a_rejected_write() {
        let mut ledger = Ledger::new(Counting::Total);
        ledger.expect(Some(Expectation::Stated(2)));
        ledger.record_count(0);
        let order = |item| Identity::new("POST /orders", &json!({ "item": item })).with_key(Some("k"));
        ledger.add_call(&order("book"));
        ledger.add_call(&order("lamp"));
        let [first, copy, second] = [0, 0, 1].map(|call| ledger.start_delivery(call));
        ledger.finish_delivery(first, Response::new(Outcome::Ambiguous), Some(2));
        ledger.finish_delivery(second, Response::new(Outcome::Rejected), Some(2));
        ledger.end_call(0, FAILED);
        ledger.reject_call(1);
        ledger.add_call(&order("one book"));
        let retry = ledger.start_delivery(2);
        for delivery in [copy, retry] {
            ledger.finish_delivery(delivery, Response::new(Outcome::Success), Some(2));
        }
        ledger.end_call(2, SUCCEEDED);
        let assessment = ledger.assess();
        assert_eq!((assessment.verdict, assessment.doubts), (None, [Doubt::IdenticalTasks].into()));
    }

    /// Two orders run side by side under one key, and both take effect once. The first gets a 500, and the second then
    /// succeeds. The first one's reworded retry is rejected, which looks like a lost task of its own.
    #[test]
    fn the_retry_of_a_concurrent_task_is_in_doubt_until_tasks_are_named() {
        let assessment = assess_rejected_retry([None, None]);
        assert_eq!((assessment.verdict, assessment.doubts), (None, [Doubt::IdenticalTasks].into()));

        // The doubt asks for `--key`.
        assert_eq!(assess_rejected_retry([Some("1"), Some("2")]).verdict, Some(Verdict::ExactlyOnce));
    }

    /// The same requests, one after the other. The second may as well be the first one's retry, and the third a lost
    /// task.
    #[test]
    fn tasks_that_take_turns_under_one_key_are_not_reported_as_missing() {
        let mut ledger = Ledger::new(Counting::Total);
        ledger.expect(Some(Expectation::Stated(2)));
        ledger.record_count(0);
        let requests =
            [("book", Outcome::Ambiguous, 1), ("lamp", Outcome::Success, 2), ("one book", Outcome::Rejected, 2)];
        for (call, (item, outcome, count)) in requests.into_iter().enumerate() {
            ledger.add_call(&Identity::new("POST /orders", &json!({ "item": item })).with_key(Some("k")));
            let delivery = ledger.start_delivery(call);
            ledger.finish_delivery(delivery, Response::new(outcome), Some(count));
            if outcome == Outcome::Rejected {
                ledger.reject_call(call);
            }
            ledger.end_call(call, outcome == Outcome::Success);
        }
        let assessment = ledger.assess();
        assert_eq!((assessment.verdict, assessment.doubts), (None, [Doubt::IdenticalTasks].into()));
    }

    fn assess_rejected_retry([first_name, second_name]: [Option<&str>; 2]) -> Assessment {
        let mut ledger = Ledger::new(Counting::Total);
        ledger.expect(Some(Expectation::Stated(2)));
        ledger.record_count(0);
        let order =
            |item, name| Identity::new("POST /orders", &json!({ "item": item })).with_key(Some("k")).with_name(name);
        ledger.add_call(&order("book", first_name));
        ledger.add_call(&order("lamp", second_name));
        let [first, second] = [0, 1].map(|call| ledger.start_delivery(call));
        ledger.finish_delivery(first, Response::new(Outcome::Ambiguous), Some(2));
        ledger.end_call(0, FAILED);
        ledger.finish_delivery(second, Response::new(Outcome::Success), Some(2));
        ledger.end_call(1, SUCCEEDED);
        ledger.add_call(&order("one book", first_name));
        let retry = ledger.start_delivery(2);
        ledger.finish_delivery(retry, Response::new(Outcome::Rejected), Some(2));
        ledger.reject_call(2);
        ledger.assess()
    }
}
