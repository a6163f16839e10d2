//! After a duplicate, the events, the list of untested tasks and the cause agree on which request was the retry.

use std::num::NonZeroU32;

use super::groupings::{Counted, append};
use super::*;

/// An order's item, the number of its ID, and its headers.
type Order = (&'static str, u32, &'static str);

/// Sends orders to a service that stores every one. The first response is lost. Returns the summary and the events.
fn run(tasks: u32, orders: &[Order]) -> (serde_json::Value, String) {
    let rows = Mutex::new(0);
    let server = serve(move |request, stream| {
        let mut rows = rows.lock().expect("no panic");
        *rows += u32::from(!request.is_get());
        respond(stream, 200, "", rows.to_string());
    });
    let mut options = synchronous();
    options.expect = NonZeroU32::new(tasks);
    options.key = Some("order_id".to_owned());
    let count = Count::new("GET /orders", "").expect("a count");
    let lab = open_proxy(&server.url(), Some(count), setup("lost-ack"), options);

    for (item, id, headers) in orders {
        let body = json!({ "item": item, "order_id": format!("0b986fcd-627b-439f-96f1-{id:012}") });
        _ = exchange(&lab, &request("POST", "/orders", headers, &body.to_string()));
    }
    (json!(finish_expecting(&lab)), story_of(&lab))
}

#[test]
fn the_service_is_blamed_only_if_one_caller_repeated_a_value() {
    const KEY: &str = "idempotency-key: k\r\n";
    for (first, retry, cause) in [
        (("lamp", 1, ""), ("lamp", 1, ""), "the service does not deduplicate"),
        (("lamp", 1, ""), ("lamp", 2, ""), "The client sends a new value"),
        (("lamp", 1, "authorization: a\r\n"), ("lamp", 1, "authorization: b\r\n"), "other credentials"),
        (("lamp", 1, KEY), ("lamp", 2, KEY), "The key was the same"),
    ] {
        for (summary, _) in [run(1, &[first, retry]), run(2, &[first, retry, ("desk", 3, "")])] {
            assert!(summary["advice"]["cause"].to_string().contains(cause), "{summary}");
        }
    }
}

#[test]
fn a_request_is_either_a_repeat_or_an_untested_task() {
    let [first, retry, other] = [("lamp", 1, ""), ("lamp", 2, ""), ("desk", 3, "")];
    let reworded = ("light", 2, "");
    for (orders, retry_number, other_number) in
        [([first, retry, other], 2, 3), ([first, reworded, other], 2, 3), ([first, other, retry], 3, 2)]
    {
        let (summary, events) = run(2, &orders);
        let untested = summary["untestedTasks"].as_array().expect("a list");
        assert_eq!((&summary["verdict"], untested.len()), (&json!("duplicate"), 1), "{summary}");
        assert!(untested[0].to_string().contains(&format!("request {other_number} ")), "{summary}");

        let is_marked = events.contains(&format!("ch_{retry_number}. This is charge number 2"));
        let is_named =
            summary.to_string().contains(&format!("Request {retry_number} is probably a retry of request 1"));
        assert!(is_marked || is_named, "{events}{summary}");
        assert!(!events.contains(&format!("ch_{other_number}. This is charge number 2")), "{events}");
    }

    // With 0, the number of tasks is not stated.
    for tasks in [0, 1] {
        assert_eq!(run(tasks, &[first, retry]).0["untestedTasks"], json!([]));
    }
}

#[test]
fn the_mock_does_not_call_the_next_task_a_duplicate_either() {
    let lab = crate::lab::any_path::open("gateway-502", |options| options.expect = NonZeroU32::new(2));
    for item in ["lamp", "light", "desk"] {
        _ = exchange(&lab, &request("POST", "/orders", "", &json!({ "item": item }).to_string()));
    }

    let summary = finish_expecting(&lab).json();
    assert!(summary.contains("Request 2 is probably a retry of request 1"), "{summary}");
    assert!(summary.contains("No fault touched 1 task: request 3"), "{summary}");
}

#[test]
fn a_defective_retry_is_no_untested_task_but_the_next_order_is() {
    let service = Counted::open("lost-request", Options::default(), append);
    for order in [json!({ "item": "pen", "size": 1 }), json!({ "item": "pen" }), json!({ "item": "ink", "size": 2 })] {
        service.post("/orders", "", &order);
    }

    let summary = finish_expecting(&service.lab);
    assert_eq!(summary.failure(None).as_deref(), Some("a retry of POST /orders lost size from its body"));
    assert!(summary.json().contains("No fault touched 1 task: request 3"), "{}", summary.json());
    assert_eq!(summary.untested_tasks.len(), 1);
}

#[test]
fn a_request_that_may_write_later_is_untested_and_not_also_uncounted() {
    let options = Options { strict: true, ..Options::default() };
    let service = Counted::open("none", options, |_, _| (200, json!({})));
    // Unlike a named fault, an armed one does not move on to the next kind of request.
    service.lab.engine.arm(&setup("lost-ack").scenario.fault);
    service.post("/orders", "", &json!({ "item": "pen" }));
    service.rows.lock().expect("no panic").push("written in the background".to_owned());
    service.post("/jobs", "", &json!({ "job": "ship" }));

    let summary = finish_expecting(&service.lab);
    assert_eq!(summary.strict_failure().as_deref(), Some("--strict: no fault touched 1 task"));
    assert_eq!(json!(summary)["uncountedTasks"], json!([]));
}
