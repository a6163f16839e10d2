//! How many effects each task had.

use super::*;

#[test]
fn effects_of_the_previous_run_are_not_counted() {
    let shop = Shop::open();
    let count = Some(Count::new("GET /orders", "/data").expect("a count"));
    let lab = in_front_of(shop.address, "POST /*", count, setup("none"));
    let slow = request("POST", "/slow", "", ORDER);
    let mut stream = connect(&lab);
    stream.write_all(&slow).expect("the request is sent");
    until(&lab, |_| shop.has_slow_request.load(Ordering::Relaxed));
    drop(stream);
    lab.engine.reset(None);
    assert_eq!(exchange(&lab, &slow).expect("a response").status, 201);
    lab.engine.finish(lab.engine.run_number());
    assert_eq!((shop.orders(), charges(&lab)), (2, 1), "{}", story_of(&lab));
}

/// A login is neither a missing task nor a repeat of an order.
#[test]
fn a_request_that_writes_nothing_is_no_task() {
    let shop = Shop::open();
    let count = || Some(Count::new("GET /orders", "/data").expect("a count"));
    let url = format!("http://{}/api", shop.address);
    let lab = open_proxy(&url, count(), setup("none"), synchronous());
    for (path, body) in [("/length", "in"), ("/orders", ORDER), ("/length", "out")] {
        assert!(exchange(&lab, &request("POST", path, "", body)).expect("a response").status < 300);
    }
    let summary = finish(&lab);
    let result = &summary.result;
    assert_eq!((result.verdict, result.charges, result.tasks, result.replays), (Some(Verdict::ExactlyOnce), 1, 1, 0));
    assert!(has_remark(&summary, Remark::ReadOnlyRoute));
    let lab = open_proxy(&url, count(), setup("none"), synchronous());
    assert_eq!(exchange(&lab, &request("POST", "/length", "", "")).expect("a response").status, 200);
    lab.engine.finish(lab.engine.run_number());
    assert_eq!(finish(&lab).doubts, [Doubt::CountIncomplete]);
}

#[test]
fn late_effects_are_counted() {
    // Pointer, path, status, effects after the response, effects at the end, verdict.
    thread::scope(|scope| {
        for (count, path, status, then, final_count, verdict) in [
            (None, "/fails-after", 500, 0, 0, None),
            (Some("/data"), "/fails-after", 500, 1, 2, None),
            (Some("/total"), "/later", 202, 0, 1, Some(Verdict::ExactlyOnce)),
            (Some("/total"), "/length", 200, 0, 1, Some(Verdict::ExactlyOnce)),
        ] {
            scope.spawn(move || {
                let shop = Shop::open();
                shop.orders.lock().expect("no panic").extend([json!({}), json!({})]);
                let count = count.map(|pointer| Count::new("GET /orders", pointer).expect("a count"));
                let lab = in_front_of(shop.address, "POST /*", count, setup("none"));
                let response = exchange(&lab, &request("POST", path, "", ORDER)).expect("a response");
                assert_eq!((response.status, charges(&lab)), (status, then));
                // The service writes after its response, and after the client has finished.
                shop.write_late(1);
                let result = finish(&lab).result;
                assert_eq!((result.charges, result.verdict), (final_count, verdict), "{}", result.line());
                assert_eq!(result.failure(None).is_none(), verdict == Some(Verdict::ExactlyOnce));
                assert_eq!(lab.engine.error(), None);
            });
        }
    });
}

#[test]
fn count_errors_are_reported() {
    let shop = Shop::open();
    let lost = Some(Count::new("GET /orders", "/nowhere").expect("a count"));
    let lab = in_front_of(shop.address, "POST /orders", lost, setup("none"));
    assert_eq!(order(&lab, None).expect("a response").status, 201);
    lab.engine.finish(lab.engine.run_number());
    let error = lab.engine.error().expect("it says so");
    assert!(error.contains("found nothing at \"/nowhere\", expected a list"), "{error}");
    // The record keeps the error.
    let saved = lab.engine.inspect(|live, _| record::to_text(live.trace()));
    let saved = record_from("-".as_ref(), saved.as_bytes()).expect("a record");
    let story = story::text(&saved);
    assert!(story.contains(&error) && saved.unknown_verdict_reason().is_some(), "{story}");
    // The count may need credentials.
    let cases = [(Vec::new(), true), (vec![header("Authorization: Bearer a:b").expect("a header")], false)];
    in_parallel(cases, |(headers, error)| {
        let shop = Shop::open();
        let mine = Count { headers, ..Count::new("GET /mine", "").expect("a count") };
        let lab = in_front_of(shop.address, "POST /orders", Some(mine), setup("none"));
        assert_eq!(order(&lab, None).expect("a response").status, 201);
        lab.engine.finish(lab.engine.run_number());
        assert_eq!(lab.engine.error().is_some(), error);
    });
}

/// Few services mark their replays.
#[test]
fn ambiguous_responses_are_unknown_without_a_count() {
    let same = || [ORDER.to_owned(), ORDER.to_owned()];
    let own = "x-idempotency-key: order-7\r\n";
    let keyed =
        |pad: usize| ["one", "other"].map(|key| json!({ "idempotency_key": key, "item": "x".repeat(pad) }).to_string());
    let cases = [
        ("/known", "", same(), 1, None),
        ("/known-and-said", "", same(), 1, Some(Verdict::ExactlyOnce)),
        ("/found", "", same(), 0, None),
        ("/rpc", "", [1, 2].map(|id| json!({ "id": id, "params": { "fails": true } }).to_string()), 0, None),
        ("/orders", "", same(), 2, Some(Verdict::Duplicate)),
        ("/orders", own, same(), 1, None),
        ("/orders", "", keyed(1), 2, Some(Verdict::Duplicate)),
        ("/orders", "", keyed(9_000), 2, Some(Verdict::Duplicate)),
    ];
    in_parallel(cases, |(path, headers, requests, charges, verdict)| {
        for count in [None, Some(Count::new("GET /orders", "/data").expect("a count"))] {
            let shop = Shop::open();
            let is_counted = count.is_some();
            let lab = in_front_of(shop.address, "POST /*", count, setup("none"));
            for body in &requests {
                assert!(exchange(&lab, &request("POST", path, headers, body)).expect("a response").status < 400);
            }
            let result = finish(&lab).result;
            let made = (shop.orders(), Some(Verdict::of(u32::try_from(shop.orders()).expect("a few"))));
            let known = if is_counted { made } else { (charges, verdict) };
            assert_eq!((result.charges, result.verdict), known, "{path}: {}", result.line());
        }
    });
}

/// The service ignores the key, and creates each order after responding.
#[test]
fn a_second_effect_after_the_response_is_a_duplicate() {
    thread::scope(|scope| {
        for (fault, requests) in [("none", 2), ("lost-ack", 2), ("redelivery", 1)] {
            scope.spawn(move || {
                let shop = Shop::open();
                let count = Some(Count::new("GET /orders", "/data").expect("a count"));
                let lab = in_front_of(shop.address, "POST /*", count, setup(fault));
                for _ in 0..requests {
                    _ = exchange(&lab, &request("POST", "/soon", "idempotency-key: order-7\r\n", ORDER));
                }
                let result = finish(&lab).result;
                assert_eq!(
                    (result.charges, result.verdict),
                    (2, Some(Verdict::Duplicate)),
                    "{fault}: {}",
                    result.line()
                );
                assert_eq!((shop.orders(), result.replays), (2, 0), "{fault}: {}", story_of(&lab));
            });
        }
    });
}

/// The count sees only the first page, which holds one order.
#[test]
fn an_incomplete_count_is_unknown() {
    let own = "x-idempotency-key: order-7\r\n";
    thread::scope(|scope| {
        // Existing orders, path, headers, verdict after two identical requests.
        for (before, path, headers, verdict) in [
            (0, "/orders", "", None),
            (0, "/orders", own, None),
            (1, "/orders", "", None),
            (0, "/orders", "idempotency-key: order-7\r\n", Some(Verdict::ExactlyOnce)),
            (0, "/known", own, Some(Verdict::ExactlyOnce)),
            (0, "/event", "", Some(Verdict::ExactlyOnce)),
            (0, "/event", own, Some(Verdict::ExactlyOnce)),
        ] {
            scope.spawn(move || {
                let shop = Shop::open();
                shop.orders.lock().expect("no panic").extend(vec![json!({}); before]);
                let page = Some(Count::new("GET /page", "").expect("a count"));
                let lab = in_front_of(shop.address, "POST /*", page, setup("none"));
                for _ in 0..2 {
                    assert!(exchange(&lab, &request("POST", path, headers, ORDER)).expect("a response").status < 300);
                }
                let result = finish(&lab).result;
                assert_eq!(result.verdict, verdict, "{before}, {path}, {headers}: {}", result.line());
                assert_eq!(result.notes.is_empty(), verdict.is_some(), "{}", result.line());
            });
        }
    });
}

/// A request that looks like a login may have been a slow order.
#[test]
fn an_effect_with_two_possible_causes_is_unknown() {
    // Paths, extra orders after each write, verdict.
    thread::scope(|scope| {
        for (requests, late, verdict) in [
            (["/length", "/orders"], 0, Some(Verdict::ExactlyOnce)),
            (["/length", "/twice"], 0, None),
            (["/twice", "/length"], 0, None),
            (["/length", "/orders"], 1, None),
            // Another client may have written, which a warning says.
            (["/orders", "/length"], 1, None),
            (["/length", "/later"], 2, None),
        ] {
            scope.spawn(move || {
                let shop = Shop::open();
                let count = Some(Count::new("GET /orders", "/data").expect("a count"));
                let lab = in_front_of(shop.address, "POST /*", count, setup("none"));
                for path in requests {
                    assert!(exchange(&lab, &request("POST", path, "", path)).expect("a response").status < 300);
                    if path != "/length" {
                        shop.orders.lock().expect("no panic").extend(vec![json!({}); late]);
                    }
                }
                let result = finish(&lab).result;
                let known = (result.verdict, lab.engine.error());
                assert_eq!(known, (verdict, None), "{requests:?}, {late}: {}", result.line());
                let others = result.notes.iter().any(|note| note.as_str() == Remark::UnexplainedEffect.to_string());
                assert_eq!(others, requests == ["/orders", "/length"], "{}", result.line());
            });
        }
    });
}

/// The orders are created after their responses, and the counts in between fail.
#[test]
fn late_effects_are_attributed_to_accepted_requests() {
    let count = || Some(Count::new("GET /orders", "/data").expect("a count"));
    // Items, orders created, effects per task, verdict.
    let cases = [
        (&["book", "pen"][..], 2, &[1, 1][..], Some(Verdict::ExactlyOnce)),
        (&["book", "book", "pen"], 3, &[2, 1], Some(Verdict::Duplicate)),
        (&["book", "book", "pen"], 2, &[1, 1], None),
        (&["book", "book"], 1, &[1], Some(Verdict::ExactlyOnce)),
    ];
    in_parallel(cases, |(requests, made, charged, verdict)| {
        let shop = Shop::open();
        let lab = in_front_of(shop.address, "POST /*", count(), setup("none"));
        for item in requests {
            let response = exchange(&lab, &request("POST", "/later", "", &json!({ "item": item }).to_string()));
            assert_eq!(response.expect("a response").status, 202);
            shop.is_closed.store(true, Ordering::Relaxed);
        }
        shop.is_closed.store(false, Ordering::Relaxed);
        shop.orders.lock().expect("no panic").extend(vec![json!({}); made]);
        let result = finish(&lab).result;
        assert_eq!(lab.engine.inspect(|live, _| live.charged_each().to_vec()), charged, "{requests:?}");
        assert_eq!((result.verdict, lab.engine.error()), (verdict, None), "{}", result.line());
    });
}

#[test]
fn the_total_is_exact_under_concurrency() {
    const CLIENTS: usize = 60;
    for count in [None, Some(Count::new("GET /orders", "/data").expect("a count"))] {
        let shop = Shop::open();
        let every_third = Setup { when: FaultSchedule::Every(3), ..setup("redelivery") };
        let lab = in_front_of(shop.address, "POST /orders", count, every_third);
        thread::scope(|scope| {
            for _ in 0..CLIENTS {
                scope.spawn(|| assert_eq!(order(&lab, None).expect("a response").status, 201));
            }
        });
        lab.engine.finish(lab.engine.run_number());
        assert_eq!((shop.orders(), charges(&lab)), (CLIENTS + CLIENTS / 3, CLIENTS + CLIENTS / 3));
    }
}

/// Every request is delivered twice, and the service deduplicates without a replay marker.
#[test]
fn concurrent_tasks_are_not_mistaken_for_duplicates() {
    const CLIENTS: usize = 10;
    let shop = Shop::open();
    let count = Some(Count::new("GET /orders", "/data").expect("a count"));
    let soon = Setup::new(scaled(sockets::setup("redelivery").scenario, 0.0001));
    let lab = in_front_of(shop.address, "POST /*", count, Setup { when: FaultSchedule::Every(1), ..soon });
    thread::scope(|scope| {
        for n in 0..CLIENTS {
            let lab = &lab;
            scope.spawn(move || {
                let key = format!("idempotency-key: {n}\r\n");
                let response =
                    exchange(lab, &request("POST", "/slow-and-silent", &key, &json!({ "n": n }).to_string()));
                assert_eq!(response.expect("a response").status, 201);
            });
        }
    });
    let result = finish(&lab).result;
    assert_eq!((shop.orders(), result.charges), (CLIENTS, CLIENTS));
    assert_eq!((result.tasks, result.verdict), (CLIENTS, Some(Verdict::ExactlyOnce)), "{}", result.line());
}
