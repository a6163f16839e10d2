//! Which requests are the same task.

use super::*;

#[test]
fn a_replay_is_no_second_effect() {
    let shop = Shop::open();
    let lab = in_front_of(shop.address, "POST /orders", None, setup("lost-ack"));
    assert!(order(&lab, Some("order-7")).is_err());
    let again = order(&lab, Some("order-7")).expect("a response");
    assert_eq!((again.status, again.head.contains("idempotent-replayed: true")), (201, true));
    lab.engine.finish(lab.engine.run_number());
    assert_eq!((shop.orders(), charges(&lab)), (1, 1));
    assert_eq!(lab.engine.inspect(|live, _| (live.calls(), live.keys(), live.replays())), (2, 1, 1));
}

/// A reset clears the lab's ledger, but not the service's keys.
#[test]
fn a_replay_from_an_earlier_run_counts_as_an_effect() {
    let shop = Shop::open();
    let lab = in_front_of(shop.address, "POST /orders", None, setup("lost-ack"));
    assert!(order(&lab, Some("order-7")).is_err());
    lab.engine.reset(None);
    assert!(order(&lab, Some("order-7")).is_err());
    assert_eq!(order(&lab, Some("order-7")).expect("a response").status, 201);
    assert_eq!((shop.orders(), lab.engine.inspect(|live, _| live.charged_each().to_vec())), (1, vec![1]));
    let trace = lab.engine.inspect(|live, _| live.trace().clone());
    assert!(trace.events().iter().any(|event| matches!(event.what, EventKind::Committed { earlier: true, .. })));
    assert!(!trace.knows_contract());
    assert!(has_remark(&lab.engine.settle(), Remark::EarlierEffect));
    // A new key creates the order again.
    assert_eq!(order(&lab, Some("order-8")).expect("a response").status, 201);
    assert_eq!((shop.orders(), lab.engine.inspect(|live, _| live.charged_each().to_vec())), (2, vec![2]));
    lab.engine.reset(None);
    assert!(order(&lab, Some("order-7")).is_err());
    assert_eq!(order(&lab, Some("order-8")).expect("a response").status, 201);
    assert_eq!((shop.orders(), lab.engine.inspect(|live, _| live.charged_each().to_vec())), (2, vec![2]));
}

/// The result, the record and the screen agree on the tasks.
#[test]
fn route_payload_and_key_identify_a_task() {
    let shop = Shop::open();
    let lab = in_front_of(shop.address, "POST /*", None, setup("none"));
    let send = |path: &str, key: &str, body: &str| {
        let key = if key.is_empty() { String::new() } else { format!("idempotency-key: {key}\r\n") };
        let response = exchange(&lab, &request("POST", path, &key, body)).expect("a response");
        assert_eq!(response.status, 200);
        lab.engine.inspect(|live, _| {
            let trace = record_from("-".as_ref(), record::to_text(live.trace()).as_bytes()).expect("it is read again");
            assert_eq!(&trace, live.trace());
            let most = live.charged_each().iter().max().copied();
            let world = Snapshot::at(&trace, trace.end());
            assert_eq!((world.charged(), world.is_duplicate()), (live.charges().len(), most > Some(1)));
            assert_eq!(trace.incomplete_outcome().is_some_and(|text| text.starts_with("duplicate; ")), most > Some(1));
            (live.charged_each().len(), most)
        })
    };
    // More tasks than a scenario may have.
    for n in 1..=20 {
        assert_eq!(send("/length", "", &json!({ "order": n }).to_string()), (n, Some(1)));
    }
    assert_eq!(send("/echo?a=1", "", r#"{"order":1}"#), (21, Some(1)), "another route is another task");
    // Too long to be shown.
    assert_eq!(send("/length", "", &"x".repeat(5_000)), (22, Some(1)));
    assert_eq!(send("/length", "", &"y".repeat(5_000)), (23, Some(1)));
    assert_eq!(send("/length", "order-7", r#"{"memo":"one"}"#), (24, Some(1)));
    let shown = || {
        let run = lab.engine.inspect(|live, _| live.trace().clone());
        (story::text(&run), mermaid::diagram(&run))
    };
    let (text, diagram) = shown();
    assert!(text.contains("\nLedger: 24 charges.\n"), "{text}");
    assert!(text.contains("\nVerdict: exactly-once: each task"), "{text}");
    assert!(diagram.contains("the report is not known"), "{diagram}");
    assert!(diagram.contains("title an external client under none"), "{diagram}");
    assert_eq!(send("/length", "order-8", r#"{ "memo": "one" }"#), (24, Some(2)), "the same arguments are one task");
    let text = shown().0;
    assert!(text.contains("took effect 2 times"), "{text}");
    assert_eq!(send("/length", "order-8", r#"{"memo":"one"}"#), (24, Some(2)), "it may be an unmarked replay");
    assert_eq!(finish(&lab).doubts, [Doubt::Uncounted]);
    let count = Some(Count::new("GET /orders", "/data").expect("a count"));
    let lab = in_front_of(shop.address, "POST /*", count, setup("none"));
    for memo in ["memo=one", "memo=two"] {
        exchange(&lab, &request("POST", "/fails-after", "idempotency-key: a\r\n", memo)).expect("a response");
    }
    assert_eq!(lab.engine.inspect(|live, _| live.charged_each().to_vec()), [2], "and so is the same key");
    // The second response to the same form is the same again, or another.
    for (path, charged) in [("/known", [1, 1]), ("/orders", [2, 1])] {
        let lab = in_front_of(shop.address, "POST /*", None, setup("none"));
        for (boundary, part) in [("x7", "book"), ("\"y8\"", "book"), ("x7", "pen")] {
            let kind = format!("content-type: multipart/form-data; boundary={boundary}\r\n");
            let body = format!("--{0}\r\n\r\n{part}\r\n--{0}--", boundary.trim_matches('"'));
            exchange(&lab, &request("POST", path, &kind, &body)).expect("a response");
        }
        let each = lab.engine.inspect(|live, _| live.charged_each().to_vec());
        assert_eq!(each, charged, "{path}: the boundary is ignored");
    }
}

/// The JSON-RPC id changes with each attempt.
#[test]
fn json_rpc_calls_are_matched_by_body() {
    let list = json!({ "jsonrpc": "2.0", "id": 0, "method": "list" });
    let order =
        |id: u32, once: bool| json!({ "jsonrpc": "2.0", "id": id, "method": "order", "params": { "once": once } });
    for (once, in_batch, is_counted, charges, verdict) in [
        (true, false, false, 1, None),
        (true, true, false, 1, None),
        (true, true, true, 1, Some(Verdict::ExactlyOnce)),
        (false, false, false, 2, Some(Verdict::Duplicate)),
        (false, true, false, 2, Some(Verdict::Duplicate)),
        (false, false, true, 2, Some(Verdict::Duplicate)),
    ] {
        let shop = Shop::open();
        let count = is_counted.then(|| Count::new(&format!("POST /rpc {list}"), "/result").expect("a count"));
        let lab = in_front_of(shop.address, r#"POST /rpc "method":"order""#, count, setup("lost-ack"));
        let send = |text: Value| {
            let text = if in_batch { json!([text]) } else { text };
            exchange(&lab, &request("POST", "/rpc", "", &text.to_string()))
        };
        assert_eq!(send(list.clone()).expect("a response").status, 200);
        assert!(send(order(1, once)).is_err(), "the response is lost");
        for text in [order(2, once), list.clone()] {
            assert_eq!(send(text).expect("a response").status, 200);
        }
        let result = finish(&lab).result;
        assert_eq!((result.attempts, result.tasks), (2, 1), "{}", result.line());
        assert_eq!((result.charges, result.verdict), (charges, verdict), "{}", result.line());
    }
}

#[test]
fn the_key_option_reads_headers_json_forms_and_xml() {
    for (key, requests) in [
        ("Webhook-Id", [("webhook-id: a\r\n", "1"), ("webhook-id: a\r\n", "2"), ("webhook-id: b\r\n", "3")]),
        (
            "id",
            [
                ("", r#"{"at":1,"event":{"id":7}}"#),
                ("", r#"{"at":2,"event":{"id":7}}"#),
                ("", r#"{"at":1,"event":{"id":8}}"#),
            ],
        ),
        ("id", [("", "at=1&id=a"), ("", "at=2&id=a"), ("", "at=1&id=b")]),
        ("id", [("", "<at>1</at><o:id>a</o:id>"), ("", "<at>2</at><o:id>a</o:id>"), ("", "<at>1</at><o:id>b</o:id>")]),
    ] {
        let shop = Shop::open();
        let count = Some(Count::new("GET /orders", "/data").expect("a count"));
        let lab = keyed_by(Some(key), shop.address, "POST /*", count, setup("none"));
        for (headers, body) in requests {
            assert_eq!(exchange(&lab, &request("POST", "/orders", headers, body)).expect("a response").status, 201);
        }
        assert_eq!(lab.engine.inspect(|live, _| live.charged_each().to_vec()), [2, 1], "{requests:?}");
    }
}

#[test]
fn an_effect_is_described_by_its_request() {
    let shop = Shop::open();
    let mut own = setup("none");
    own.scenario.task.effect = Some(effect("charge"));
    for (body, shown) in [
        (r#"{"item":"book","qty":2}"#, r#"POST /length, {"item":"book","qty":2}"#),
        ("item=book", r#"POST /length, {"item":"book"}"#),
        ("[1,2]", "POST /length, [1,2]"),
        ("", "POST /length"),
        ("order", "POST /length, 5 bytes, 3eeb7e96e59c"),
    ] {
        let lab = in_front_of(shop.address, "POST /*", None, own.clone());
        assert_eq!(exchange(&lab, &request("POST", "/length", "", body)).expect("a response").status, 200);
        let text = story::text(&lab.engine.inspect(|live, _| live.trace().clone()));
        assert!(text.contains(&format!("The service makes a charge ({shown}) for request 1: ch_1.")), "{text}");
        assert!(
            text.contains(&format!("Task: a charge ({shown}) (task-42, tool POST /length). Goal: exactly once.")),
            "{text}"
        );
    }
}

/// A retry with a new payload looks the same as giving up and starting the next order.
#[test]
fn a_changed_request_after_a_failure_may_be_a_retry() {
    for (fault, key, requests, verdict) in [
        ("lost-ack", None, &[1, 2][..], None),
        ("error-after", None, &[1, 2], None),
        ("none", None, &[1, 2], Some(Verdict::ExactlyOnce)),
        ("error-before", None, &[1, 2], None),
        ("lost-ack", None, &[1, 1, 2], Some(Verdict::ExactlyOnce)),
        ("lost-ack", Some("idempotency-key"), &[1, 2], Some(Verdict::ExactlyOnce)),
    ] {
        for count in [None, Some(Count::new("GET /orders", "/data").expect("a count"))] {
            let shop = Shop::open();
            let lab = keyed_by(key, shop.address, "* /*", count.clone(), setup(fault));
            for n in requests {
                let headers = format!("idempotency-key: {n}\r\n");
                let body = json!({ "note": format!("text {n}"), "n": key.map(|_| n) }).to_string();
                let path = if count.is_some() { format!("/orders/{n}") } else { "/orders".to_owned() };
                let method = if count.is_some() { "PUT" } else { "POST" };
                _ = exchange(&lab, &request(method, &path, &headers, &body));
            }
            let result = finish(&lab).result;
            assert_eq!(result.verdict, verdict, "{fault}, {key:?}, {requests:?}: {}", result.line());
        }
    }
}

/// The second request may be a retry with a regenerated field, or another order from a client with a constant key.
#[test]
fn a_different_payload_under_the_key_of_a_failed_request_is_unknown() {
    // The first route replays by key, and the second ignores keys.
    for (path, orders) in [("/orders", 1), ("/fails-after", 2)] {
        let shop = Shop::open();
        let lab = in_front_of(shop.address, "POST /*", Count::new("GET /orders", "/data").ok(), setup("lost-ack"));
        for body in ["one", "two"] {
            _ = exchange(&lab, &request("POST", path, "idempotency-key: a\r\n", body));
        }
        let summary = finish(&lab);
        assert_eq!((summary.result.charges, summary.doubts), (orders, vec![Doubt::PossibleRetry]));
    }
}

#[test]
fn a_late_request_that_gets_its_changed_retrys_replay_is_not_missing() {
    let shop = Shop::open();
    let lab = in_front_of(shop.address, "POST /*", Count::new("GET /orders", "/data").ok(), setup("late-commit"));
    let [first, retry] = ["one", "two"].map(|body| request("POST", "/orders", "idempotency-key: a\r\n", body));
    let mut stream = connect(&lab);
    stream.write_all(&first).expect("the request is sent");
    until(&lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 1);
    drop(stream);
    exchange(&lab, &retry).expect("a response");
    assert_eq!(finish(&lab).doubts, [Doubt::PossibleRetry]);
}
