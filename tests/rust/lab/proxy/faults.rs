//! Fault injection and forwarding.

use retryscope_tools::lab::time_limits::TimeLimits;

use super::*;
use crate::lab::sockets::{DISTANT_LIMITS, open_with_limits};

#[test]
fn upstream_options_are_validated() {
    for right in ["http://127.0.0.1:3000/api/", "http://[::1]:8080", "http://localhost", "https://localhost/api"] {
        assert!(address(right).is_ok(), "{right}");
    }
    for wrong in
        ["", "localhost:3000", "http://", "http://a:b@c", "http://a?b", "ftp://a", "http://a b", "http://a:99999"]
    {
        assert!(address(wrong).is_err(), "{wrong}");
    }
    let matches_route = |pattern: &str, method: &str, path: &str| {
        pattern.parse::<Pattern>().expect("a pattern").matches_route(&method.parse().expect("a method"), path)
    };
    assert!(matches_route("POST /orders", "POST", "/orders") && matches_route("* /v1/*", "PUT", "/v1/a/b"));
    assert!(
        matches_route("POST /orders/*/pay", "POST", "/orders/7/pay")
            && !matches_route("POST /orders/*/pay", "POST", "/orders/7")
    );
    assert!(!matches_route("POST /orders", "POST", "/orders/1") && !matches_route("POST /orders", "GET", "/orders"));
    let matches_body =
        |pattern: &str, body: &str| pattern.parse::<Pattern>().expect("a pattern").matches_body(body.as_bytes());
    assert!(
        matches_body("POST /rpc", "")
            && matches_body("POST /rpc  a b*d", "a b c d e")
            && !matches_body("POST /rpc a b*d", "a b")
    );
    for wrong in ["", "POST", "/orders", "post /orders", "POST orders", "POST /a?b", "P\u{e4} /a"] {
        assert!(wrong.parse::<Pattern>().is_err(), "{wrong}");
    }
    assert!(Count::new("POST /rpc {}", "").is_ok() && Count::new("GET /orders {}", "").is_err());
    assert!(Count::new("POST /orders", "").is_err() && Count::new("GET /orders", "data").is_err());
}

#[test]
fn each_fault_applies_to_the_upstream() {
    // Fault, client status (`None` for a reset), orders after the response, orders at the end.
    for (fault, status, then, final_count) in [
        ("none", Some(201), 1, 1),
        ("lost-ack", None, 1, 1),
        ("redelivery", Some(201), 1, 2),
        ("lost-request", None, 0, 0),
        ("error-before", Some(500), 0, 0),
        ("error-after", Some(500), 1, 1),
        ("unavailable", Some(503), 0, 0),
        ("rate-limited", Some(429), 0, 0),
        ("service-crash", None, 1, 1),
        ("outage", Some(503), 0, 0),
    ] {
        let shop = Shop::open();
        let lab = in_front_of(shop.address, "POST /orders", None, setup(fault));
        let response = order(&lab, None);
        assert_eq!(response.as_ref().ok().map(|response| response.status), status, "{fault}");
        assert_eq!(shop.orders(), then, "{fault}");
        if fault == "none" {
            let response = response.expect("a response");
            assert_eq!(
                (response.head.contains("x-shop: open"), response.text.as_str()),
                (true, r#"{"id":1,"key":null}"#)
            );
        }
        lab.engine.finish(lab.engine.run_number());
        assert_eq!((shop.orders(), charges(&lab)), (final_count, final_count), "{fault}: in the end");
        assert_eq!(lab.engine.error(), None, "{fault}");
    }
}

#[test]
fn a_late_request_arrives_after_its_client_has_gone() {
    let shop = Shop::open();
    let lab = in_front_of(shop.address, "POST /orders", None, setup("late-commit"));
    let mut stream = connect(&lab);
    stream.write_all(&request("POST", "/orders", "", ORDER)).expect("the request is sent");
    until(&lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 1);
    drop(stream);
    until(&lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 0);
    assert_eq!(order(&lab, None).expect("a response").status, 201);
    assert_eq!(shop.orders(), 1);
    lab.engine.finish(lab.engine.run_number());
    assert_eq!((shop.orders(), charges(&lab)), (2, 2));
}

#[test]
#[ignore = "slow: the lab still gives the service 5 s to respond"]
fn an_interrupt_does_not_wait_for_a_hung_service() {
    let hangs = TcpListener::bind("127.0.0.1:0").expect("a port");
    let upstream = upstream("POST /orders", &format!("http://{}", hangs.local_addr().expect("an address")), None);
    let time_limits = TimeLimits { in_flight: Duration::from_hours(1), ..DISTANT_LIMITS };
    let lab = open_with_limits(setup("none"), Some(upstream), Options { time_limits, ..Options::default() });
    let mut stream = connect(&lab);
    stream.write_all(&request("POST", "/orders", "", ORDER)).expect("the request is sent");
    until(&lab, |lab| lab.engine.inspect(|live, _| live.upstream_in_flight()) == 1);

    lab.engine.hurry();
    let engine = lab.engine.clone();
    let ending = thread::spawn(move || engine.finish(engine.run_number()));

    until(&lab, |_| ending.is_finished());
    assert_eq!(lab.engine.error().as_deref(), Some("the service had not responded to 1 request when the run ended"));
}

/// The fault applies to the request that writes, and the client stays with the lab.
#[test]
fn a_redirect_is_followed_and_is_no_effect() {
    let shop = Shop::open();
    let lab = in_front_of(shop.address, "POST /*e*", None, setup("lost-ack"));
    let send = |path: &str| exchange(&lab, &request("POST", path, "", ORDER));
    assert!(send("/moved").is_err(), "the response is lost");
    assert_eq!(send("/moved").expect("a response").status, 201);
    assert_eq!((shop.orders(), charges(&lab)), (2, 2));
    let done = send("/done").expect("a response");
    assert!(done.status == 303 && done.head.contains("\r\nlocation: /orders?all\r\n"), "{}", done.head);
    assert_eq!(send("/moved-beside").expect("a response").status, 201);
    assert_eq!((charges(&lab), lab.engine.error()), (4, None));
    // This target is outside the upstream's base path.
    let up = send("/moved-up").expect("a response");
    assert!(up.head.contains(&format!("\r\nlocation: http://{}/orders\r\n", shop.address)), "{}", up.head);
    assert!(lab.engine.error().is_some_and(|error| error.contains("redirects to 127.0.0.1, bypassing the lab")));
    assert_eq!(send("/moved-away").expect("a response").status, 308);
    assert!(lab.engine.error().is_some_and(|error| error.contains("redirects to shop.example, bypassing the lab")));
}

#[test]
fn unmatched_requests_stream_through() {
    let shop = Shop::open();
    let lab = in_front_of(shop.address, "POST /orders", None, setup("unavailable"));
    let headers = "x-mine: 1\r\nte: gzip\r\nkeep-alive: 5\r\nproxy-authorization: secret\r\n\
                   connection: x-hop\r\nx-hop: 1\r\n";
    let echo = exchange(&lab, &request("PUT", "/echo?a=1", headers, "abc")).expect("a response");
    let seen: BTreeMap<String, String> = serde_json::from_value(echo.body).expect("JSON");
    assert_eq!((seen["x-mine"].as_str(), seen["host"].as_str()), ("1", shop.address.to_string().as_str()));
    assert_eq!(seen["via"], "1.1 retryscope");
    for hop in ["te", "keep-alive", "proxy-authorization", "connection", "x-hop"] {
        assert!(!seen.contains_key(hop), "{hop}: {seen:?}");
    }
    assert!(!echo.head.contains("x-own") && !echo.head.contains("keep-alive"), "{}", echo.head);
    let long = exchange(&lab, &request("GET", "/long", "", "")).expect("a response");
    assert_eq!(long.text.len(), 3_000_000);
    let sent = exchange(&lab, &request("POST", "/length", "", &"x".repeat(3_000_000))).expect("a response");
    assert_eq!(sent.text, "3000000");
    let mut chunked =
        b"POST /length HTTP/1.1\r\nhost: lab\r\nconnection: close\r\ntransfer-encoding: chunked\r\n\r\n".to_vec();
    (0..100).for_each(|_| chunked.extend(format!("3E8\r\n{}\r\n", "x".repeat(1_000)).bytes()));
    chunked.extend(b"0\r\n\r\n");
    assert_eq!(exchange(&lab, &chunked).expect("a response").text, "100000");
    assert_eq!(lab.engine.inspect(|live, _| live.calls()), 0);
    assert_eq!(order(&lab, None).expect("a response").status, 503, "a matching request gets the fault");
    let reported = exchange(&lab, &request("POST", "/retryscope/report", "", "failed")).expect("a response");
    assert_eq!((reported.status, lab.engine.inspect(|live, _| live.report_so_far().is_some())), (200, true));
}

#[test]
fn oversized_requests_and_an_unreachable_service_are_reported() {
    let shop = Shop::open();
    let lab = in_front_of(shop.address, "POST /*", None, setup("none"));
    let refused = exchange(&lab, b"POST /orders HTTP/1.1\r\nhost: lab\r\ncontent-length: 200000000\r\n\r\n");
    assert_eq!(refused.expect("a response").status, 413);
    assert_eq!(lab.engine.refused().requests, 1);
    let tunnel = exchange(&lab, b"CONNECT other:443 HTTP/1.1\r\nhost: other\r\nconnection: close\r\n\r\n");
    assert_eq!(tunnel.expect("a response").status, 501);
    assert_eq!((shop.orders(), lab.engine.inspect(|live, _| live.calls())), (0, 0));
    // Bound but not listening, so that no other test can take the port.
    let closed = tokio::net::TcpSocket::new_v4().expect("a socket");
    closed.bind((Ipv4Addr::LOCALHOST, 0).into()).expect("a port");
    let lab = in_front_of(closed.local_addr().expect("its address"), "POST /orders", None, setup("none"));
    let response = order(&lab, None).expect("a response");
    assert_eq!(response.status, 502);
    assert!(response.text.contains("the service cannot be reached"), "{}", response.text);
    let error = lab.engine.error();
    assert_eq!(error.as_deref(), Some("the service cannot be reached"), "no client is to blame");
    // An unmatched request, such as a health check, gets the same status.
    assert_eq!(exchange(&lab, &request("GET", "/orders", "", "")).expect("a response").status, 502);
    lab.engine.finish(lab.engine.run_number());
    assert_eq!(charges(&lab), 0);
}

#[test]
fn a_copy_that_is_due_after_the_horizon_makes_the_verdict_unknown() {
    for (fault, verdict) in [("none", Some(Verdict::ExactlyOnce)), ("redelivery", None)] {
        let shop = Shop::open();
        let mut setup = setup(fault);
        setup.scenario.horizon = retryscope::model::SimDuration::secs(1);
        let lab = in_front_of(shop.address, "POST /orders", None, setup);
        order(&lab, None).expect("a response");

        assert_eq!((finish(&lab).result.verdict, shop.orders()), (verdict, 1), "{fault}");
    }
}
