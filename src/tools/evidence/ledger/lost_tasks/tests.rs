//! Runs that have the intended total of two effects, and also a rejected task. The lab cannot tell whether that task is
//! a lost order or a harmless retry, so it gives no verdict, and asks the user for operation IDs.
//!
//! Each run has three requests under one idempotency key: an order for a book, an order for a lamp, and the book's
//! reworded retry, whose text is "one book". The lab does not understand words, so it lists them as three tasks.
//!
//! The tests choose each response themselves, and the lab never learns why a request was rejected. `Ambiguous` stands
//! for a 500, and `Rejected` for a 400.

use retryscope_core::trace::Verdict;
use serde_json::json;

use super::NEEDS_OPERATION_IDS;
use crate::evidence::{Assessment, Counting, Doubt, Expectation, Identity, Ledger, Outcome, Response};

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

/// The network delivers the book's order twice, and the lamp is rejected. So there are two books and no lamp, and the
/// run must not pass.
///
/// ```text
/// book            |-- writes -- 500
/// its copy        |-- writes ---------------------- success
/// lamp            |------------ rejected
/// reworded book                           |-------- success
/// ```
///
/// The last request follows the lamp's failure and succeeds, so the lab could mistake it for the lamp's retry.
#[test]
fn a_rejected_order_is_in_doubt_if_effects_were_guessed() {
    // The ledger numbers the calls in the order in which they are added.
    let [book, lamp, reworded_book] = [0, 1, 2];
    let mut ledger = ledger_expecting_two_orders();

    // Both effects are counted in this step. They are not credited yet, because `book_copy` is still running.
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
    assert_eq!((assessment.verdict, assessment.doubts), (None, [NEEDS_OPERATION_IDS].into()));
}

/// The book and the lamp run side by side, and each takes effect once. The book gets a 500, and the lamp succeeds.
/// The book's reworded retry is rejected, so it looks like a third order that was lost.
///
/// `book_id` and `lamp_id` are optional operation IDs, which `with_name` puts on the requests.
fn assess_rejected_retry([book_id, lamp_id]: [Option<&str>; 2]) -> Assessment {
    let [book, lamp, reworded_book] = [0, 1, 2];
    let mut ledger = ledger_expecting_two_orders();

    ledger.add_call(&order("book").with_operation_id(book_id));
    ledger.add_call(&order("lamp").with_operation_id(lamp_id));
    let [book_delivery, lamp_delivery] = [book, lamp].map(|call| ledger.start_delivery(call));
    ledger.finish_delivery(book_delivery, Response::new(Outcome::Ambiguous), TWO_ORDERS_COUNTED);
    ledger.end_call(book, FAILED);
    ledger.finish_delivery(lamp_delivery, Response::new(Outcome::Success), TWO_ORDERS_COUNTED);
    ledger.end_call(lamp, SUCCEEDED);

    ledger.add_call(&order("one book").with_operation_id(book_id));
    let retry = ledger.start_delivery(reworded_book);
    ledger.finish_delivery(retry, Response::new(Outcome::Rejected), TWO_ORDERS_COUNTED);
    ledger.reject_call(reworded_book);
    ledger.assess()
}

/// A concurrent client need not retry right after a failure. So the rejected task may be the book's retry, although the
/// lamp came between them.
#[test]
fn the_retry_of_a_concurrent_task_is_in_doubt_without_operation_ids() {
    let assessment = assess_rejected_retry([None, None]);
    assert_eq!((assessment.verdict, assessment.doubts), (None, [NEEDS_OPERATION_IDS].into()));

    // Giving each task an operation ID removes the doubt.
    assert_eq!(assess_rejected_retry([Some("1"), Some("2")]).verdict, Some(Verdict::ExactlyOnce));
}

/// The rejected call is the book's retry. Its key does not prove that, because the lamp has the same key.
#[test]
fn a_rejected_retry_is_in_doubt_if_all_orders_share_a_key() {
    let mut ledger = ledger_expecting_two_orders();
    // Each request has its item, its outcome and the service's count afterwards.
    let requests = [("book", Outcome::Ambiguous, 1), ("lamp", Outcome::Success, 2), ("one book", Outcome::Rejected, 2)];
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
    assert_eq!((assessment.verdict, assessment.doubts), (None, [NEEDS_OPERATION_IDS].into()));
}

/// A queue accepts the book, its retry and the lamp, and later writes two orders. The response to the book was lost.
fn assess_queued_retry(retry: &Identity, job_ids: [u32; 3]) -> Assessment {
    let mut ledger = ledger_expecting_two_orders();
    let lamp = order("lamp").with_key(Some("other"));

    for (call, (request, job_id)) in [&order("book"), retry, &lamp].into_iter().zip(job_ids).enumerate() {
        ledger.add_call(request);
        let delivery = ledger.start_delivery(call);
        let body = json!({ "id": job_id }).to_string();
        ledger.finish_delivery(delivery, Response::http(202, [], Some(body.as_bytes())), Some(0));
        ledger.end_call(call, call > 0);
    }
    ledger.mark_tested(0);
    ledger.record_count(2);
    ledger.mark_settled();
    ledger.assess()
}

#[test]
fn a_retry_that_becomes_a_second_job_may_hide_a_loss() {
    let with_new_token = order("book").with_credentials(&[("authorization", "Bearer new")]);

    let second_job = assess_queued_retry(&with_new_token, [1, 2, 3]);
    let replayed_job = assess_queued_retry(&with_new_token, [1, 1, 2]);

    assert_eq!((second_job.verdict, second_job.doubts), (None, [Doubt::HiddenLoss].into()));
    assert_eq!(replayed_job.verdict, Some(Verdict::ExactlyOnce));
}

#[test]
fn no_other_change_in_a_retry_lets_its_second_job_pass() {
    let to_backup = Identity::new("POST /backup/orders", &json!({ "item": "book" })).with_key(Some("k"));
    let with_new_key = order("book").with_key(Some("new"));
    let with_new_key_and_token = with_new_key.with_credentials(&[("authorization", "Bearer new")]);

    for (index, retry) in [order("one book"), to_backup, with_new_key, with_new_key_and_token].iter().enumerate() {
        assert_ne!(assess_queued_retry(retry, [1, 2, 3]).verdict, Some(Verdict::ExactlyOnce), "retry {index}");
    }
}
