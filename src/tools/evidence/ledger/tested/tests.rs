//! A service queues two orders, and a fault hides its response to the first. The client resends that order with a new
//! access token, so the lab lists a third task. The count rises only at the end, so every credit is a guess.

use retryscope_core::trace::Verdict;
use serde_json::{Value, json};

use crate::evidence::{Assessment, Counting, Expectation, Identity, Ledger, Outcome, Response};

#[derive(Clone, Copy, Debug)]
struct Run {
    has_operation_ids: bool,
    /// Whether the service is still handling the second order when the retry arrives.
    does_retry_overlap: bool,
}

impl Run {
    fn all() -> impl Iterator<Item = Self> {
        [false, true].into_iter().flat_map(|has_operation_ids| {
            [false, true].map(|does_retry_overlap| Self { has_operation_ids, does_retry_overlap })
        })
    }

    fn order(self, item: &str, token: &str) -> Identity {
        Identity::new("POST /orders", &json!({ "item": item }))
            .with_credentials(&[("authorization", token)])
            .with_key(Some(item))
            .with_operation_id(self.has_operation_ids.then_some(item))
    }

    /// `receipts` are the bodies of the responses to the book, the lamp and the third request.
    fn assess(self, third_request: &Identity, receipts: [Value; 3]) -> Assessment {
        let [book_receipt, lamp_receipt, third_receipt] =
            receipts.map(|body| Response::new(Outcome::Accepted).with_body(&body));
        let mut ledger = Ledger::new(Counting::Total);
        ledger.set_expectation(Some(Expectation::FaultFree(2)));
        ledger.record_count(0);

        let [book, lamp] = ["book", "lamp"].map(|item| ledger.add_call(&self.order(item, "Bearer old")));
        let [book_delivery, lamp_delivery] = [book, lamp].map(|call| ledger.start_delivery(call));
        ledger.finish_delivery(book_delivery, book_receipt, Some(0));
        ledger.mark_tested(book);
        ledger.end_call(book, false);

        let finish_lamp = |ledger: &mut Ledger| {
            ledger.finish_delivery(lamp_delivery, lamp_receipt, Some(0));
            ledger.end_call(lamp, true);
        };
        if !self.does_retry_overlap {
            finish_lamp(&mut ledger);
        }
        let third = ledger.add_call(third_request);
        let third_delivery = ledger.start_delivery(third);
        if self.does_retry_overlap {
            finish_lamp(&mut ledger);
        }
        ledger.finish_delivery(third_delivery, third_receipt, Some(0));
        ledger.end_call(third, true);

        ledger.record_count(2);
        ledger.mark_settled();
        ledger.assess()
    }
}

fn jobs(ids: [u32; 3]) -> [Value; 3] {
    ids.map(|id| json!({ "id": id }))
}

fn receipts_without_ids() -> [Value; 3] {
    [(); 3].map(|()| json!({ "ok": true }))
}

fn passes(assessment: &Assessment) -> bool {
    assessment.verdict == Some(Verdict::ExactlyOnce) && assessment.has_fault_hit_task_with_effect
}

#[test]
fn a_replayed_retry_with_a_new_token_passes_whether_or_not_it_overlaps_another_order() {
    for run in Run::all() {
        let assessment = run.assess(&run.order("book", "Bearer new"), jobs([1, 2, 1]));
        assert!(passes(&assessment), "{run:?}: {assessment:?}");
    }
}

/// The service may have ordered two books, and lost the lamp.
#[test]
fn an_overlapping_retry_without_a_replay_does_not_pass() {
    for run in Run::all().filter(|run| run.does_retry_overlap) {
        for receipts in [jobs([1, 2, 3]), receipts_without_ids()] {
            let assessment = run.assess(&run.order("book", "Bearer new"), receipts);
            assert!(!passes(&assessment), "{run:?}: {assessment:?}");
        }
    }
}

/// The effect that was credited to the faulted order may be the pen's.
#[test]
fn another_order_that_may_have_written_does_not_pass() {
    for run in Run::all().filter(|run| run.does_retry_overlap) {
        let assessment = run.assess(&run.order("pen", "Bearer new"), receipts_without_ids());
        assert!(!assessment.has_fault_hit_task_with_effect, "{run:?}: {assessment:?}");
    }
}
