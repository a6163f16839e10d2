//! Verdicts against `--expect` and the fault-free run, and the advice for a failed run.

use std::num::NonZeroU32;

use super::groupings::{Counted, append};
use super::*;

const PASS: Option<Verdict> = Some(Verdict::ExactlyOnce);
const DUPLICATE: Option<Verdict> = Some(Verdict::Duplicate);
const MISSING: Option<Verdict> = Some(Verdict::Missing);

fn expecting(effects: u32) -> Options {
    Options { expect: NonZeroU32::new(effects), ..Options::default() }
}

/// Each letter is one request for that item. The record must agree with the verdict.
#[test]
fn a_stated_number_decides_in_front_of_a_service_and_in_the_mock() {
    for (fault, items, effects, verdict) in [
        ("none", "aa", 2, PASS),
        ("none", "ab", 2, PASS),
        ("none", "aa", 1, DUPLICATE),
        ("none", "abc", 2, DUPLICATE),
        ("none", "a", 2, MISSING),
        ("lost-ack", "ab", 1, DUPLICATE),
        ("lost-ack", "ab", 2, PASS),
        ("lost-ack", "aab", 2, DUPLICATE),
        ("lost-request", "ab", 1, PASS),
        ("lost-request", "ab", 2, MISSING),
        ("redelivery", "a", 2, DUPLICATE),
    ] {
        let service = Counted::open(fault, expecting(effects), append);
        let mock = open_with(setup(fault), None, expecting(effects));
        for (lab, path) in [(&service.lab, "/orders"), (&mock, "/charges")] {
            for item in items.bytes() {
                let body = json!({ "customer": "acme", "amountCents": 4900, "item": item }).to_string();
                _ = exchange(lab, &request("POST", path, "", &body));
            }
            assert_eq!(finish(lab).result.verdict, verdict, "{path} {fault} {items} {effects}");
        }
    }
}

#[test]
fn a_bulk_request_needs_a_stated_number() {
    for (effects, requests, verdict) in
        [(0, 1, None), (3, 1, PASS), (4, 1, MISSING), (0, 2, DUPLICATE), (3, 2, DUPLICATE)]
    {
        let service = Counted::open("none", expecting(effects), |_, rows| {
            rows.extend(vec![String::new(); 3]);
            (201, json!({ "stored": 3 }))
        });
        for _ in 0..requests {
            service.post("/bulk", "", &json!([1, 2, 3]));
        }
        assert_eq!(finish(&service.lab).result.verdict, verdict, "{effects} {requests}");
    }
}

#[test]
fn a_duplicate_does_not_make_up_for_a_lost_task() {
    for retry in ["book", "a book, please"] {
        let service = Counted::open("lost-ack", expecting(2), |request, rows| {
            if rows.len() < 2 { append(request, rows) } else { (500, json!({})) }
        });
        for item in ["book", retry, "lamp"] {
            service.post("/orders", "", &json!({ "item": item }));
        }
        assert_eq!(service.rows.lock().expect("no panic").len(), 2);
        assert_eq!(finish_expecting(&service.lab).result.verdict, if retry == "book" { DUPLICATE } else { MISSING });
    }
}

#[test]
fn a_reset_restores_the_number_from_the_command_line() {
    let service = Counted::open("none", expecting(1), append);
    for (effects, verdict) in [(NonZeroU32::new(2), PASS), (None, DUPLICATE)] {
        service.lab.engine.reset(None);
        if effects.is_some() {
            service.lab.engine.expect(effects);
        }
        for order in [1, 2] {
            service.post("/orders", "", &json!({ "order": order }));
        }
        assert_eq!(service.lab.engine.settle().result.verdict, verdict);
    }
}

#[test]
fn a_count_that_differs_from_the_fault_free_runs_is_no_pass() {
    for (fault_free, fault, items, verdict) in [
        ("a", "lost-ack", "ab", DUPLICATE),
        ("a", "lost-request", "ab", PASS),
        ("ab", "lost-ack", "a", MISSING),
        // A fault-free run that fails vouches for nothing.
        ("aa", "lost-ack", "aa", DUPLICATE),
        ("aa", "lost-ack", "a", None),
    ] {
        let run = |fault, items: &str, first: Option<&RunSummary>| {
            let service = Counted::open(fault, Options::default(), append);
            first.inspect(|first| service.lab.engine.compare_with(first));
            items.chars().for_each(|item| service.post("/orders", "", &json!({ "item": item })));
            finish(&service.lab)
        };
        let first = run("none", fault_free, None);
        assert_eq!(run(fault, items, Some(&first)).result.verdict, verdict, "{fault_free} {fault} {items}");
    }
}

#[test]
fn a_failed_run_ends_with_the_cause_that_its_evidence_shows() {
    for (fault, keys, cause) in [
        ("lost-ack", &["", ""][..], "has no idempotency key"),
        ("lost-ack", &["a", "b"], "Each attempt gets a new idempotency key"),
        ("lost-ack", &["a", "a"], "The key was the same"),
        ("concurrent", &["a"], "stores the key only after the handler"),
        ("lost-request", &["a"], "does not retry this failure"),
    ] {
        let service = Counted::open(fault, Options::default(), append);
        for key in keys {
            service.post("/orders", &format!("idempotency-key: {key}\r\n"), &json!({ "order": 1 }));
        }
        let text = finish(&service.lab).text(None);
        let (_, advice) = text.split_once("\nUsual cause: ").expect("a cause");
        assert!(advice.contains(cause) && advice.contains("\nFix:  "), "{text}");
        assert!(!advice.contains("docs/") && !advice.contains("guard"), "{text}");
    }
    let service = Counted::open("none", Options::default(), append);
    service.post("/orders", "", &json!({ "order": 1 }));
    assert!(!finish(&service.lab).text(None).contains("Usual cause"));
}

#[test]
fn a_duplicate_does_not_make_up_for_a_task_that_a_reused_key_swallowed() {
    for (requests, verdict) in [
        ([("a", "lamp"), ("b", "lamp"), ("a", "desk")], DUPLICATE),
        // A reworded retry, and then an identical purchase.
        ([("a", "lamp"), ("a", "one lamp"), ("b", "lamp")], PASS),
    ] {
        let service = Counted::open("lost-ack", expecting(2), |request, rows| {
            let key = &request.headers["idempotency-key"];
            if !rows.contains(key) {
                rows.push(key.clone());
            }
            (201, json!({ "id": rows.iter().position(|row| row == key) }))
        });
        for (key, item) in requests {
            service.post("/orders", &format!("idempotency-key: {key}\r\n"), &json!({ "item": item }));
        }
        assert_eq!(finish_expecting(&service.lab).result.verdict, verdict, "{requests:?}");
    }
}

#[test]
fn a_resent_request_does_not_make_up_for_an_earlier_rejected_one() {
    let service = Counted::open("none", expecting(2), |request, rows| {
        if request.body.ends_with(br#""lamp"}"#) {
            return (422, json!({}));
        }
        let (status, body) = append(request, rows);
        (if rows.len() == 1 { 504 } else { status }, body)
    });
    for body in
        [json!({ "item": "lamp" }), json!({ "item": "pen", "note": "a" }), json!({ "item": "pen", "note": "b" })]
    {
        service.post("/orders", "", &body);
    }
    assert_eq!(finish_expecting(&service.lab).result.verdict, MISSING);
}

/// A service that deduplicates by order number says nothing about it, and the client rewords each request.
#[test]
fn deduplicated_rewordings_are_no_lost_tasks() {
    let service = Counted::open("lost-ack", expecting(2), |request, rows| {
        let order = serde_json::from_slice::<Value>(&request.body).expect("JSON")["order"].to_string();
        rows.extend((!rows.contains(&order)).then_some(order));
        (201, json!({ "ok": true }))
    });
    for (order, wording) in [(1, "a"), (1, "b"), (2, "a"), (2, "c")] {
        service.post("/orders", "", &json!({ "order": order, "wording": wording }));
    }
    assert_eq!(finish_expecting(&service.lab).result.verdict, PASS);
}

/// The service repeats the first order and drops the last, which differs from the others only in free text.
#[test]
fn a_success_without_an_effect_is_not_taken_for_a_retry_that_it_only_resembles() {
    for (key, verdict) in [(None, None), (Some("description"), DUPLICATE)] {
        let mut options = expecting(3);
        options.key = key.map(str::to_owned);
        let service = Counted::open("lost-ack", options, |_, rows| {
            rows.extend((rows.len() < 3).then(String::new));
            (201, json!({ "ok": true }))
        });
        for (index, name) in ["ann", "ann", "bob", "cat"].into_iter().enumerate() {
            let body = json!({ "item": "book", "description": name, "timestamp": format!("try{index}") });
            service.post("/orders", &format!("idempotency-key: k{index}\r\n"), &body);
        }
        let summary = finish_expecting(&service.lab);
        assert_eq!(summary.result.verdict, verdict, "{}", summary.text(None));
        assert!(key.is_some() || summary.doubts == [Doubt::IdenticalTasks]);
    }
}

/// The service drops the first order, and repeats the second although its key is the same.
#[test]
fn a_repeats_effect_that_is_credited_to_a_dropped_write_is_no_pass() {
    let service = Counted::open("none", expecting(2), |request, rows| {
        rows.extend((request.headers["idempotency-key"] == "lamp").then(String::new));
        (201, json!({ "ok": true }))
    });
    for item in ["book", "lamp", "lamp"] {
        service.post("/orders", &format!("idempotency-key: {item}\r\n"), &json!({ "item": item }));
    }
    let summary = finish_expecting(&service.lab);
    assert_eq!((summary.result.verdict, summary.doubts), (None, vec![Doubt::HiddenLoss]));
}

#[test]
fn a_dry_run_does_not_take_the_fault_for_the_real_write() {
    for (first, failure) in [
        // A request that only lacks a field is reported as a defective retry, and so is no task.
        (json!({ "item": "pen", "dry_run": true }), Some("a retry of POST /orders lost dry_run from its body")),
        (json!({ "item": "a pen" }), None),
    ] {
        let service = Counted::open("lost-request", expecting(1), append);
        service.post("/orders", "", &first);
        service.post("/orders", "", &json!({ "item": "pen" }));
        let summary = finish_expecting(&service.lab);
        assert_eq!((summary.untested_tasks.len(), summary.failure(None).as_deref()), (0, failure), "{first}");
    }
}

/// The same requests could be a duplicated order, and a fourth that was lost because it reused the third's key.
#[test]
fn a_changed_request_under_a_known_key_beside_identical_ones_is_unknown() {
    let service = Counted::open("none", expecting(3), |request, rows| {
        let key = request.headers["idempotency-key"].clone();
        let is_new = !rows.contains(&key);
        rows.extend(is_new.then(|| key.clone()));
        (if is_new && key == "c" { 504 } else { 201 }, json!({ "id": key }))
    });
    for (key, wording) in [("a", "first"), ("b", "first"), ("c", "first"), ("c", "second")] {
        service.post("/orders", &format!("idempotency-key: {key}\r\n"), &json!({ "item": "pen", "wording": wording }));
    }
    let summary = finish_expecting(&service.lab);
    assert_eq!((summary.result.verdict, summary.doubts), (None, vec![Doubt::IdenticalTasks]));
}

/// Three identical tasks each take effect once. One loses its response, and is retried in other words under its key.
#[test]
fn identical_tasks_beside_a_reworded_retry_pass_in_every_order_if_they_are_named() {
    in_parallel([(0, 1), (0, 2), (0, 3), (1, 2), (1, 3), (2, 3)], |(unlucky, retry_at)| {
        // Without a name, an identical request between a failure and its retry is that task's duplicate, as tested
        // above.
        let is_retried_at_once = retry_at == unlucky + 1;
        for is_named in [true, false].into_iter().filter(|is_named| *is_named || is_retried_at_once) {
            let mut options = expecting(3);
            options.key = is_named.then(|| "x-task".to_owned());
            let service = Counted::open("none", options, |request, rows| {
                let key = &request.headers["idempotency-key"];
                if !rows.contains(key) {
                    rows.push(key.clone());
                }
                (201, json!({ "id": rows.iter().position(|row| row == key) }))
            });
            let mut requests = vec![(0, "first"), (1, "first"), (2, "first")];
            requests.insert(retry_at, (unlucky, "second"));
            for (task, wording) in requests {
                if (task, wording) == (unlucky, "first") {
                    service.lab.engine.arm(&retryscope_tools::lab::faults::named("lost-ack").expect("a fault"));
                }
                let headers = format!("idempotency-key: k{task}\r\nx-task: {task}\r\n");
                service.post("/orders", &headers, &json!({ "item": "pen", "wording": wording }));
            }
            let summary = finish_expecting(&service.lab);
            let needs_key = !is_named && summary.doubts == [Doubt::IdenticalTasks];
            assert!(summary.result.verdict == PASS || needs_key, "{unlucky} {retry_at}: {}", summary.text(None));
        }
    });
}
