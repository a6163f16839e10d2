//! The lab as an HTTP proxy for a real MCP server.

use std::io::Write as _;
use std::net::TcpStream;
use std::time::Duration;

use retryscope::trace::Verdict;
use retryscope_tools::lab::Lab;
use retryscope_tools::lab::engine::{LossMode, Setup};
use retryscope_tools::lab::options::Options;
use serde_json::{Value, json};

use super::buyer::Buyer;
use super::shop::{Behaviour, ResultStyle, Shop, TRANSPORTS, Transport};
use crate::lab::sockets::{charges, connect, request, setup, until};

struct Fixture {
    buyer: Buyer,
    lab: Lab,
    shop: Shop,
}

fn start(behaviour: Behaviour, setup: Setup, options: Options) -> Fixture {
    let shop = Shop::open(behaviour);
    let lab = shop.behind_lab(setup, options);
    Fixture { buyer: Buyer::new(&lab, behaviour.transport, "a"), lab, shop }
}

fn over(transport: Transport) -> Behaviour {
    Behaviour { transport, ..Behaviour::default() }
}

fn resetting(fault: &str) -> Setup {
    Setup { lost: LossMode::Reset, ..setup(fault) }
}

fn counting_with(tool: &str) -> Options {
    let mut options = Options::default();
    options.mcp.count_tool = Some(tool.parse().unwrap());
    options.settle = Some(Duration::ZERO);
    options
}

fn verdict(lab: &Lab) -> Option<Verdict> {
    lab.engine.settle().result.verdict
}

fn book() -> Value {
    json!({ "arguments": { "item": "book" } })
}

fn call(tool: &str, arguments: &Value) -> Value {
    json!({ "jsonrpc": "2.0", "id": 77, "method": "tools/call", "params": { "name": tool, "arguments": arguments } })
}

fn cancellation() -> Value {
    json!({ "jsonrpc": "2.0", "method": "notifications/cancelled", "params": { "requestId": 77 } })
}

fn send_without_reading(lab: &Lab, message: &Value) -> TcpStream {
    let mut stream = connect(lab);
    stream.write_all(&request("POST", "/mcp", "authorization: a\r\n", &message.to_string())).unwrap();
    stream
}

#[test]
fn only_writing_tool_calls_meet_the_fault_on_every_transport() {
    for transport in TRANSPORTS {
        let Fixture { mut buyer, lab, shop } = start(over(transport), resetting("lost-ack"), Options::default());
        for method in ["initialize", "server/discover", "tools/list", "tools/call"] {
            assert!(buyer.request(method, &json!({ "name": (method == "tools/call").then_some("count") })).is_some());
        }
        assert_eq!(lab.engine.inspect(|live, _| live.calls()), 0, "{transport:?}");
        assert!(!buyer.order(book()), "{transport:?}: the result escaped the fault");
        assert!(buyer.order(book()), "{transport:?}");
        assert_eq!((verdict(&lab), shop.state().orders.len()), (Some(Verdict::Duplicate), 2), "{transport:?}");
    }
}

#[test]
fn server_requests_reach_the_client_before_the_result() {
    for (fault, http_errors) in [("none", false), ("error-after", false), ("error-after", true)] {
        let mut options = Options::default();
        options.mcp.http_errors = http_errors;
        let Fixture { buyer, lab, shop } = start(over(Transport::Sse), setup(fault), options);
        let mut stream = buyer.post(&call("order", &json!({ "ask": true }))).unwrap();
        assert_eq!(stream.header("x-shop").as_deref(), Some("1"));
        assert_eq!(stream.event().unwrap().unwrap()["method"], "elicitation/create");
        assert_eq!(shop.state().orders.len(), 0);
        assert_eq!(buyer.post(&json!({ "jsonrpc": "2.0", "id": "q", "result": {} })).unwrap().status, 202);
        assert_eq!(stream.event().unwrap().unwrap()["result"]["isError"] == true, fault != "none");
        assert_eq!((charges(&lab), shop.state().orders.len()), (1, 1));
    }
}

#[test]
fn a_reworded_retry_after_a_cancellation_never_passes() {
    for (key, expected) in [(None, None), (Some("reference"), Some(Verdict::Duplicate))] {
        let mut options = counting_with("count");
        options.key = key.map(str::to_owned);
        let Fixture { mut buyer, lab, shop } = start(Behaviour::default(), setup("lost-ack"), options);
        let _still_open = send_without_reading(&lab, &call("order", &json!({ "reference": 7, "text": "first" })));
        until(&lab, |lab| charges(lab) == 1);
        buyer.post(&cancellation()).unwrap();
        until(&lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 0);
        assert!(buyer.order(json!({ "arguments": { "reference": 7, "text": "second" } })));
        assert_eq!((verdict(&lab), shop.state().orders.len()), (expected, 2));
    }
}

#[test]
fn a_cancellation_reaches_the_server_which_need_not_respond() {
    let Fixture { buyer, lab, shop } = start(Behaviour::default(), setup("none"), Options::default());
    let hang = call("hang", &json!({}));
    let _still_open = send_without_reading(&lab, &hang);
    until(&lab, |_| shop.state().received.len() == 1);
    buyer.post(&cancellation()).unwrap();
    assert_eq!(shop.state().received, [hang, cancellation()]);
    lab.engine.finish(lab.engine.run_number());
    assert_eq!((verdict(&lab), lab.engine.error()), (None, None));
}

#[test]
fn a_disconnect_reaches_the_server() {
    let Fixture { lab, shop, .. } = start(Behaviour::default(), setup("none"), Options::default());
    let connection = send_without_reading(&lab, &call("hang", &json!({})));
    until(&lab, |_| shop.state().received.len() == 1);
    drop(connection);
    until(&lab, |_| shop.state().disconnects == 1);
    assert_eq!(verdict(&lab), None);
}

#[test]
fn interim_results_and_task_handles_are_not_effects() {
    for (style, options, expected) in [
        (ResultStyle::AfterConfirmation, Options::default(), Some(Verdict::ExactlyOnce)),
        (ResultStyle::TaskHandle, Options::default(), None),
        (ResultStyle::TaskHandle, counting_with("count"), Some(Verdict::ExactlyOnce)),
    ] {
        let mut fixture = start(Behaviour { style, ..Behaviour::default() }, setup("none"), options);
        assert!(fixture.buyer.order(book()));
        assert_eq!(verdict(&fixture.lab), expected, "{style:?}");
    }
}

#[test]
fn injected_errors_can_be_http_statuses() {
    for (fault, status, orders) in [("error-after", 500, 1), ("unavailable", 503, 0), ("rate-limited", 429, 0)] {
        for http_errors in [false, true] {
            let mut options = Options::default();
            options.mcp.http_errors = http_errors;
            let fixture = start(over(Transport::MultilineSse), setup(fault), options);
            let response = fixture.buyer.post(&call("order", &json!({}))).unwrap();
            assert_eq!(response.status, if http_errors { status } else { 200 }, "{fault}");
            assert_eq!(response.header("retry-after").is_some(), response.status == 429);
            _ = response.json();
            assert_eq!(fixture.shop.state().orders.len(), orders, "{fault}");
        }
    }
}

#[test]
fn a_call_that_cannot_be_intercepted_makes_the_verdict_unknown() {
    let mut notification = call("order", &json!({}));
    notification.as_object_mut().unwrap().remove("id");
    for message in [json!([call("order", &json!({}))]), notification] {
        let mut fixture = start(Behaviour::default(), setup("none"), Options::default());
        assert!(fixture.buyer.order(book()));
        fixture.buyer.post(&message).unwrap();
        assert_eq!(verdict(&fixture.lab), None, "{message}");
    }
}

#[test]
fn a_count_tool_that_returns_no_count_is_an_error() {
    let mut fixture = start(Behaviour::default(), setup("none"), counting_with("other"));
    assert!(fixture.buyer.order(book()));
    assert_eq!(verdict(&fixture.lab), None);
    assert!(fixture.lab.engine.error().unwrap().starts_with("--count-tool other: "));
}

#[test]
fn a_retry_by_an_unselected_tool_is_doubted_unless_it_is_rejected() {
    for transport in TRANSPORTS {
        for (tool, orders, expected) in [("buy", 2, None), ("reserve", 1, Some(Verdict::ExactlyOnce))] {
            let shop = Shop::open(over(transport));
            let lab = shop.behind_lab_matching("POST /* order", resetting("lost-ack"), Options::default());
            let mut buyer = Buyer::new(&lab, transport, "a");

            buyer.order(book());
            buyer.request("tools/call", &json!({ "name": tool, "arguments": { "item": "book" } })).unwrap();

            assert_eq!(shop.state().orders.len(), orders);
            assert_eq!(verdict(&lab), expected, "{tool} over {transport:?}");
        }
    }
}
