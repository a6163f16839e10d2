//! The lab in front of another service: a tiny one of this test's own, on this machine.

use std::collections::BTreeMap;
use std::env;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use retryscope::cli::input::record_from;
use retryscope::export::mermaid;
use retryscope::lab::Lab;
use retryscope::lab::child::Output;
use retryscope::lab::engine::{LossMode, Setup};
use retryscope::lab::scale::scaled;
use retryscope::lab::session::{Session, SessionOptions};
use retryscope::lab::upstream::{Count, Pattern, Upstream, address, effect, header};
use retryscope::report::story;
use retryscope::sim::live::FaultSchedule;
use retryscope::trace::{Snapshot, Verdict, record};
use serde_json::{Value, json};

use crate::wire::{self, Answer, PATIENCE, charges, connect, exchange, request, until};

const ORDER: &str = r#"{"customer":"acme","amountCents":4900}"#;

/// A shop: it takes orders, knows keys, and fails where it is asked to.
#[derive(Clone)]
struct Shop {
    address: SocketAddr,
    orders: Arc<Mutex<Vec<Value>>>,
    /// Whether it does not say what it has.
    is_closed: Arc<AtomicBool>,
}

impl Shop {
    fn open() -> Self {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).expect("a free port");
        let shop = Self {
            address: listener.local_addr().expect("its address"),
            orders: Arc::default(),
            is_closed: Arc::default(),
        };
        let own = shop.clone();
        // It serves until the test's process ends.
        thread::spawn(move || {
            for stream in listener.incoming() {
                let own = own.clone();
                thread::spawn(move || stream.map(|stream| own.serve(stream)));
            }
        });
        shop
    }

    fn orders(&self) -> usize {
        self.orders.lock().expect("no panic").len()
    }

    fn serve(&self, stream: TcpStream) -> std::io::Result<()> {
        let mut reader = BufReader::new(stream.try_clone()?);
        let (line, headers) = head(&mut reader)?;
        let mut body = Vec::new();
        match headers.get("content-length") {
            Some(length) => {
                reader.take(length.parse().expect("a length")).read_to_end(&mut body)?;
            }
            None if headers.contains_key("transfer-encoding") => body = chunks(&mut reader)?,
            None => {}
        }
        let mut stream = stream;
        let (status, more, answer) = self.answer(&line, &headers, &body);
        let length = answer.len();
        write!(stream, "HTTP/1.1 {status} X\r\ncontent-length: {length}\r\nkeep-alive: timeout=5\r\n{more}\r\n")?;
        stream.write_all(answer.as_bytes())
    }

    fn answer(&self, line: &str, headers: &BTreeMap<String, String>, body: &[u8]) -> (u16, &'static str, String) {
        let request = line.rsplit_once(' ').map_or(line, |(request, _)| request);
        let request = if request.starts_with("PUT /api/orders/") { "POST /api/orders" } else { request };
        let says_nothing = request == "POST /api/slow-and-silent";
        if request == "POST /api/slow" || says_nothing {
            thread::sleep(Duration::from_millis(300));
        }
        let key = headers.get("idempotency-key");
        let mut orders = self.orders.lock().expect("no panic");
        match request {
            "GET /api/orders" if self.is_closed.load(Ordering::Relaxed) => (503, "", "{}".to_owned()),
            "GET /api/orders" => (200, "", json!({ "data": *orders, "total": orders.len() }).to_string()),
            "GET /api/page" => (200, "", json!(orders.first().as_slice()).to_string()),
            "GET /api/mine" if headers.get("authorization").is_none_or(|who| who != "Bearer a:b") => {
                (401, "", "{}".to_owned())
            }
            "GET /api/mine" => (200, "", orders.len().to_string()),
            "POST /api/orders" | "POST /api/slow" | "POST /api/slow-and-silent" => {
                let known = orders.iter().find(|order| key.is_some_and(|key| order["key"] == **key)).cloned();
                if let Some(known) = known {
                    let says = if says_nothing { "" } else { "idempotent-replayed: true\r\n" };
                    return (201, says, known.to_string());
                }
                let order = json!({ "id": orders.len() + 1, "key": key });
                orders.push(order.clone());
                (201, "x-shop: open\r\n", order.to_string())
            }
            "POST /api/fails-after" => {
                orders.push(json!({}));
                (500, "", "{}".to_owned())
            }
            "POST /api/twice" => {
                orders.extend([json!({}), json!({})]);
                (201, "", "{}".to_owned())
            }
            "POST /api/known" | "POST /api/known-and-said" => {
                let (status, is_new) = if orders.is_empty() { (201, true) } else { (200, false) };
                orders.extend(is_new.then(|| json!({})));
                let says = request.ends_with("said") && !is_new;
                (status, if says { "x-idempotency-replay: 1\r\n" } else { "" }, r#"{"id":1}"#.to_owned())
            }
            "POST /api/soon" => {
                let all = Arc::clone(&self.orders);
                let order = json!({ "id": format!("{:?}", Instant::now()) });
                let answer = order.to_string();
                thread::spawn(move || {
                    thread::sleep(Duration::from_millis(100));
                    all.lock().expect("no panic").push(order);
                });
                (201, "", answer)
            }
            "POST /api/event" => {
                let is_new = orders.is_empty();
                orders.extend(is_new.then(|| json!({})));
                (200, "", json!({ "handled": is_new }).to_string())
            }
            "POST /api/found" => {
                orders.push(json!({}));
                (302, "location: /api/orders\r\n", String::new())
            }
            "POST /api/rpc" => (200, "", rpc(&mut orders, &serde_json::from_slice(body).expect("JSON")).to_string()),
            "POST /api/later" => (202, "", "{}".to_owned()),
            "POST /api/length" => (200, "", body.len().to_string()),
            "POST /api/moved" => (307, "location: /api/orders\r\n", String::new()),
            "POST /api/moved-beside" => (307, "location: orders\r\n", String::new()),
            "POST /api/moved-up" => (307, "location: /orders\r\n", String::new()),
            "POST /api/moved-away" => (308, "location: http://shop.example/api/orders\r\n", String::new()),
            "POST /api/done" => (303, "location: /api/orders?all\r\n", String::new()),
            "GET /api/long" => (200, "", "x".repeat(3_000_000)),
            _ if request.ends_with("/api/echo?a=1") => {
                (200, "connection: x-own\r\nx-own: 1\r\n", json!(headers).to_string())
            }
            _ => (404, "", "{}".to_owned()),
        }
    }
}

/// What is asked for by JSON-RPC: to list all orders, or to make one, which is known again where it says `once`.
fn rpc(orders: &mut Vec<Value>, asked: &Value) -> Value {
    if let Some(all) = asked.as_array() {
        return all.iter().map(|asked| rpc(orders, asked)).collect();
    }
    let id = &asked["id"];
    let order = &asked["params"];
    if order["fails"] == true {
        return json!({ "jsonrpc": "2.0", "id": id, "error": { "code": -32_000 } });
    }
    if asked["method"] == "list" {
        return json!({ "jsonrpc": "2.0", "id": id, "result": orders });
    }
    if order["once"] != true || !orders.contains(order) {
        orders.push(order.clone());
    }
    json!({ "jsonrpc": "2.0", "id": id, "result": orders.len() })
}

/// The first line of a message, and its headers by their small names.
fn head(reader: &mut impl BufRead) -> std::io::Result<(String, BTreeMap<String, String>)> {
    let mut lines = Vec::new();
    loop {
        let mut line = String::new();
        if reader.read_line(&mut line)? == 0 || line.trim().is_empty() {
            break;
        }
        lines.push(line.trim().to_owned());
    }
    let headers = lines.iter().skip(1).filter_map(|line| line.split_once(':'));
    let headers = headers.map(|(name, value)| (name.to_lowercase(), value.trim().to_owned())).collect();
    Ok((lines.first().cloned().unwrap_or_default(), headers))
}

fn chunks(reader: &mut impl BufRead) -> std::io::Result<Vec<u8>> {
    let mut all = Vec::new();
    loop {
        let mut line = String::new();
        reader.read_line(&mut line)?;
        let length = u64::from_str_radix(line.trim(), 16).expect("a length");
        reader.by_ref().take(length).read_to_end(&mut all)?;
        reader.read_line(&mut line)?;
        if length == 0 {
            return Ok(all);
        }
    }
}

/// So slow a fault that the end of the run comes first, however slow the machine.
fn setup(fault: &str) -> Setup {
    Setup { lost: LossMode::Reset, ..Setup::new(scaled(wire::setup(fault).scenario, 30.0)) }
}

fn in_front_of(shop: SocketAddr, struck: &str, count: Option<Count>, setup: Setup) -> Lab {
    keyed_by(None, shop, struck, count, setup)
}

fn keyed_by(key: Option<&str>, shop: SocketAddr, struck: &str, count: Option<Count>, setup: Setup) -> Lab {
    let address = format!("http://{shop}/api").parse().expect("an address");
    let struck: Vec<Pattern> = vec![struck.parse().expect("a pattern")];
    let upstream = Upstream { address, struck, count, key: key.map(str::to_owned) };
    Lab::open(SocketAddr::from((Ipv4Addr::LOCALHOST, 0)), setup, Some(upstream)).expect("a free port")
}

fn order(lab: &Lab, key: Option<&str>) -> std::io::Result<Answer> {
    let key = key.map_or_else(String::new, |key| format!("idempotency-key: {key}\r\n"));
    exchange(lab, &request("POST", "/orders", &key, ORDER))
}

#[test]
fn what_is_said_of_the_service_is_read_strictly() {
    for right in ["http://127.0.0.1:3000/api/", "http://[::1]:8080", "http://localhost"] {
        assert!(address(right).is_ok(), "{right}");
    }
    for wrong in ["", "localhost:3000", "http://", "http://a:b@c", "http://a?b", "ftp://a", "http://a b", "https://a"] {
        assert!(address(wrong).is_err(), "{wrong}");
    }
    let takes = |pattern: &str, method: &str, path: &str| {
        pattern.parse::<Pattern>().expect("a pattern").matches_route(&method.parse().expect("a method"), path)
    };
    assert!(takes("POST /orders", "POST", "/orders") && takes("* /v1/*", "PUT", "/v1/a/b"));
    assert!(takes("POST /orders/*/pay", "POST", "/orders/7/pay") && !takes("POST /orders/*/pay", "POST", "/orders/7"));
    assert!(!takes("POST /orders", "POST", "/orders/1") && !takes("POST /orders", "GET", "/orders"));
    let is_in =
        |pattern: &str, body: &str| pattern.parse::<Pattern>().expect("a pattern").matches_body(body.as_bytes());
    assert!(is_in("POST /rpc", "") && is_in("POST /rpc  a b*d", "a b c d e") && !is_in("POST /rpc a b*d", "a b"));
    for wrong in ["", "POST", "/orders", "post /orders", "POST orders", "POST /a?b", "P\u{e4} /a"] {
        assert!(wrong.parse::<Pattern>().is_err(), "{wrong}");
    }
    let read = |pointer: &str, body: &str| Count::new("GET /orders?all=1", pointer)?.read(body.as_bytes());
    assert_eq!((read("/data", r#"{"data": [1, 2]}"#), read("", "[1, 2, 3]")), (Ok(2), Ok(3)));
    assert_eq!(read("/page/total", r#"{"page": {"total": 7}}"#), Ok(7));
    let found = read("/total", r#"{"data": []}"#).expect_err("nothing is there");
    assert_eq!(found, r#"GET /orders?all=1: found nothing at "/total", allowed: a list, or a whole number from 0"#);
    assert!(read("", "<html>").is_err() && read("", "-1").is_err() && read("", "{}").is_err());
    assert!(Count::new("POST /rpc {}", "").is_ok() && Count::new("GET /orders {}", "").is_err());
    assert!(Count::new("POST /orders", "").is_err() && Count::new("GET /orders", "data").is_err());
}

#[test]
fn each_fault_strikes_what_the_service_does() {
    // The status that the client sees, none where its connection is reset; the orders then, and in the end.
    for (fault, status, then, in_the_end) in [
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
        let answer = order(&lab, None);
        assert_eq!(answer.as_ref().ok().map(|answer| answer.status), status, "{fault}");
        assert_eq!(shop.orders(), then, "{fault}");
        if fault == "none" {
            let answer = answer.expect("an answer");
            assert_eq!((answer.head.contains("x-shop: open"), answer.text.as_str()), (true, r#"{"id":1,"key":null}"#));
        }
        lab.engine.finish(lab.engine.run());
        assert_eq!((shop.orders(), charges(&lab)), (in_the_end, in_the_end), "{fault}: in the end");
        assert_eq!(lab.engine.error(), None, "{fault}");
    }
}

#[test]
fn a_late_request_reaches_the_service_though_its_client_has_gone() {
    let shop = Shop::open();
    let lab = in_front_of(shop.address, "POST /orders", None, setup("late-commit"));
    let mut stream = connect(&lab);
    stream.write_all(&request("POST", "/orders", "", ORDER)).expect("it takes the request");
    until(&lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 1);
    drop(stream);
    until(&lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 0);
    assert_eq!(order(&lab, None).expect("an answer").status, 201);
    assert_eq!(shop.orders(), 1);
    lab.engine.finish(lab.engine.run());
    assert_eq!((shop.orders(), charges(&lab)), (2, 2));
}

#[test]
fn whoever_ends_the_lab_does_not_wait_for_a_service_that_hangs() {
    let hangs = TcpListener::bind("127.0.0.1:0").expect("a port");
    let lab = in_front_of(hangs.local_addr().expect("an address"), "POST /orders", None, setup("none"));
    let mut stream = connect(&lab);
    stream.write_all(&request("POST", "/orders", "", ORDER)).expect("it takes the request");
    until(&lab, |lab| lab.engine.inspect(|live, _| live.upstream_in_flight()) == 1);
    let began = Instant::now();
    lab.engine.hurry();
    lab.engine.finish(lab.engine.run());
    assert!(began.elapsed() < Duration::from_secs(20), "it waits for half a minute else");
    assert_eq!(lab.engine.error().as_deref(), Some("upstream still worked on 1 request 5 s after the end"));
}

#[test]
fn a_key_that_the_service_knows_makes_no_second_charge() {
    let shop = Shop::open();
    let lab = in_front_of(shop.address, "POST /orders", None, setup("lost-ack"));
    assert!(order(&lab, Some("order-7")).is_err());
    let again = order(&lab, Some("order-7")).expect("an answer");
    assert_eq!((again.status, again.head.contains("idempotent-replayed: true")), (201, true));
    lab.engine.finish(lab.engine.run());
    assert_eq!((shop.orders(), charges(&lab)), (1, 1));
    assert_eq!(lab.engine.inspect(|live, _| (live.calls(), live.keys(), live.replays())), (2, 1, 1));
}

fn told(lab: &Lab) -> String {
    story::text(&lab.engine.inspect(|live, _| live.trace().clone()))
}

/// A fresh ledger is the lab's: a real service remembers the runs before.
#[test]
fn what_was_made_before_the_run_counts_as_made() {
    let shop = Shop::open();
    let lab = in_front_of(shop.address, "POST /orders", None, setup("lost-ack"));
    assert!(order(&lab, Some("order-7")).is_err());
    lab.engine.reset(None);
    assert!(order(&lab, Some("order-7")).is_err());
    assert_eq!(order(&lab, Some("order-7")).expect("an answer").status, 201);
    assert_eq!((shop.orders(), lab.engine.inspect(|live, _| live.charged_each().to_vec())), (1, vec![1]));
    let story = told(&lab);
    assert!(story.contains("The service knows request #1 from before: ch_1 had been made already."), "{story}");
    assert!(story.contains("Mind: The service knew a request from before, maybe from another run"), "{story}");
    assert!(story.contains("Service: What it promises is not known."), "{story}");
    // With another key the same order is made again, whenever the first was made.
    assert_eq!(order(&lab, Some("order-8")).expect("an answer").status, 201);
    assert_eq!((shop.orders(), lab.engine.inspect(|live, _| live.charged_each().to_vec())), (2, vec![2]));
    lab.engine.reset(None);
    assert!(order(&lab, Some("order-7")).is_err());
    assert_eq!(order(&lab, Some("order-8")).expect("an answer").status, 201);
    assert_eq!((shop.orders(), lab.engine.inspect(|live, _| live.charged_each().to_vec())), (2, vec![2]));
}

#[test]
fn what_the_service_still_did_for_the_run_before_is_no_charge_of_this_one() {
    let shop = Shop::open();
    let count = Some(Count::new("GET /orders", "/data").expect("a count"));
    let lab = in_front_of(shop.address, "POST /*", count, setup("none"));
    let slow = request("POST", "/slow", "", ORDER);
    let mut stream = connect(&lab);
    stream.write_all(&slow).expect("it takes the request");
    until(&lab, |lab| lab.engine.inspect(|live, _| live.upstream_in_flight()) == 1);
    drop(stream);
    lab.engine.reset(None);
    assert_eq!(exchange(&lab, &slow).expect("an answer").status, 201);
    lab.engine.finish(lab.engine.run());
    assert_eq!((shop.orders(), charges(&lab)), (2, 1), "{}", told(&lab));
}

/// A login is a request as well. It is no failure, and no repeat of an order.
#[test]
fn what_makes_nothing_is_done_all_the_same() {
    let shop = Shop::open();
    let count = || Some(Count::new("GET /orders", "/data").expect("a count"));
    let lab = in_front_of(shop.address, "POST /*", count(), setup("none"));
    for (path, body) in [("/length", "in"), ("/orders", ORDER), ("/length", "out")] {
        assert!(exchange(&lab, &request("POST", path, "", body)).expect("an answer").status < 300);
    }
    lab.engine.finish(lab.engine.run());
    let story = told(&lab);
    assert_eq!(charges(&lab), 1, "{story}");
    assert_eq!(story.matches("is done, and names no charge").count(), 2, "{story}");
    assert!(!story.contains("server error") && !story.contains("again") && !story.contains("Mind"), "{story}");
    let lab = in_front_of(shop.address, "POST /*", count(), setup("none"));
    assert_eq!(exchange(&lab, &request("POST", "/length", "", "")).expect("an answer").status, 200);
    lab.engine.finish(lab.engine.run());
    assert!(told(&lab).contains("Mind: The service may have done what it was asked for, and nothing was counted"));
}

/// The fault strikes what takes effect, and the client stays with the lab.
#[test]
fn a_redirect_is_no_effect_of_its_own() {
    let shop = Shop::open();
    let lab = in_front_of(shop.address, "POST /*", None, setup("lost-ack"));
    let ask = |path: &str| exchange(&lab, &request("POST", path, "", ORDER));
    assert!(ask("/moved").is_err(), "the answer to the order is lost");
    assert_eq!(ask("/moved").expect("an answer").status, 201);
    assert_eq!((shop.orders(), charges(&lab)), (2, 2));
    let done = ask("/done").expect("an answer");
    assert!(done.status == 303 && done.head.contains("\r\nlocation: /orders?all\r\n"), "{}", done.head);
    assert_eq!(ask("/moved-beside").expect("an answer").status, 201);
    assert_eq!((charges(&lab), lab.engine.error()), (4, None));
    // What stands before every path leads there no more.
    let up = ask("/moved-up").expect("an answer");
    assert!(up.head.contains(&format!("\r\nlocation: http://{}/orders\r\n", shop.address)), "{}", up.head);
    assert!(lab.engine.error().is_some_and(|trouble| trouble.contains("on to 127.0.0.1, past the lab")));
    assert_eq!(ask("/moved-away").expect("an answer").status, 308);
    assert!(lab.engine.error().is_some_and(|trouble| trouble.contains("on to shop.example, past the lab")));
}

/// The same request is the same task, and so is the same key: the lab's end, the record and the screen say so alike.
#[test]
fn what_is_asked_for_tells_tasks_apart() {
    let shop = Shop::open();
    let lab = in_front_of(shop.address, "POST /*", None, setup("none"));
    let ask = |path: &str, key: &str, body: &str| {
        let key = if key.is_empty() { String::new() } else { format!("idempotency-key: {key}\r\n") };
        let answer = exchange(&lab, &request("POST", path, &key, body)).expect("an answer");
        assert_eq!(answer.status, 200);
        lab.engine.inspect(|live, _| {
            let trace = record_from("-".as_ref(), record::to_text(live.trace()).as_bytes()).expect("it is read again");
            assert_eq!(&trace, live.trace());
            let most = live.charged_each().iter().max().copied();
            let world = Snapshot::at(&trace, trace.end());
            assert_eq!((world.charged(), world.is_duplicate()), (live.charges().len(), most > Some(1)));
            assert_eq!(trace.half_known().is_some_and(|said| said.starts_with("duplicate; ")), most > Some(1));
            (live.charged_each().len(), most)
        })
    };
    // More tasks than a scenario may have.
    for n in 1..=20 {
        assert_eq!(ask("/length", "", &json!({ "order": n }).to_string()), (n, Some(1)));
    }
    assert_eq!(ask("/echo?a=1", "", r#"{"order":1}"#), (21, Some(1)), "elsewhere it is another");
    // Too long to be shown.
    assert_eq!(ask("/length", "", &"x".repeat(5_000)), (22, Some(1)));
    assert_eq!(ask("/length", "", &"y".repeat(5_000)), (23, Some(1)));
    assert_eq!(ask("/length", "order-7", r#"{"memo":"one"}"#), (24, Some(1)));
    let told = || {
        let run = lab.engine.inspect(|live, _| live.trace().clone());
        (story::text(&run), mermaid::diagram(&run))
    };
    let (text, diagram) = told();
    assert!(text.contains("\nLedger: 24 charges.\n"), "{text}");
    assert!(text.contains("\nVerdict: exactly-once: each task should have taken effect once, and did.\n"), "{text}");
    assert!(diagram.contains("the report is not known"), "{diagram}");
    assert!(diagram.contains("title a client from outside under none"), "{diagram}");
    assert_eq!(ask("/length", "order-8", r#"{ "memo": "one" }"#), (24, Some(2)), "the same arguments are one task");
    let text = told().0;
    assert!(text.contains(": a task should have taken effect once, and took effect 2 times.\n"), "{text}");
    assert_eq!(ask("/length", "order-8", r#"{"memo":"two"}"#), (24, Some(2)), "it may be the same answer again");
    assert!(told().0.contains("Mind: The service succeeded again on one key, and did not say that this was a repeat"));
    let count = Some(Count::new("GET /orders", "/data").expect("a count"));
    let lab = in_front_of(shop.address, "POST /*", count, setup("none"));
    for memo in ["one", "two"] {
        exchange(&lab, &request("POST", "/fails-after", "idempotency-key: a\r\n", memo)).expect("an answer");
    }
    assert_eq!(lab.engine.inspect(|live, _| live.charged_each().to_vec()), [2], "and so is the same key");
    // The second answer to the same form is the same again, or another.
    for (path, charged) in [("/known", [1, 1]), ("/orders", [2, 1])] {
        let lab = in_front_of(shop.address, "POST /*", None, setup("none"));
        for (boundary, part) in [("x7", "book"), ("\"y8\"", "book"), ("x7", "pen")] {
            let kind = format!("content-type: multipart/form-data; boundary={boundary}\r\n");
            let body = format!("--{0}\r\n\r\n{part}\r\n--{0}--", boundary.trim_matches('"'));
            exchange(&lab, &request("POST", path, &kind, &body)).expect("an answer");
        }
        let each = lab.engine.inspect(|live, _| live.charged_each().to_vec());
        assert_eq!(each, charged, "{path}: what parts a form is no part of it");
    }
}

/// Where all is posted to one address, the body says what is meant, and the number of a message is that of the attempt.
#[test]
fn of_what_goes_to_one_address_the_body_tells() {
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
        let say = |said: Value| {
            let said = if in_batch { json!([said]) } else { said };
            exchange(&lab, &request("POST", "/rpc", "", &said.to_string()))
        };
        assert_eq!(say(list.clone()).expect("an answer").status, 200);
        assert!(say(order(1, once)).is_err(), "its answer is lost");
        for said in [order(2, once), list.clone()] {
            assert_eq!(say(said).expect("an answer").status, 200);
        }
        let result = Session::start(&lab, SessionOptions::default(), Output::Kept).expect("no client").end().clone();
        assert_eq!((result.attempts, result.tasks), (2, 1), "{}", result.line());
        assert_eq!((result.charges, result.verdict), (charges, verdict), "{}", result.line());
    }
}

/// Whoever writes the time into each attempt may name what stays the same.
#[test]
fn a_task_is_told_by_what_is_said_to_name_it() {
    for (key, asked) in [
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
        for (headers, body) in asked {
            assert_eq!(exchange(&lab, &request("POST", "/orders", headers, body)).expect("an answer").status, 201);
        }
        assert_eq!(lab.engine.inspect(|live, _| live.charged_each().to_vec()), [2, 1], "{asked:?}");
    }
}

#[test]
fn a_charge_is_told_by_its_request() {
    let shop = Shop::open();
    let mut own = setup("none");
    own.scenario.task.effect = Some(effect("charge"));
    for (body, told) in [
        (r#"{"item":"book","qty":2}"#, r#"POST /length, {"item":"book","qty":2}"#),
        ("item=book", r#"POST /length, {"item":"book"}"#),
        ("[1,2]", "POST /length, [1,2]"),
        ("", "POST /length"),
        ("order", "POST /length, 5 bytes, 3eeb7e96e59c"),
    ] {
        let lab = in_front_of(shop.address, "POST /*", None, own.clone());
        assert_eq!(exchange(&lab, &request("POST", "/length", "", body)).expect("an answer").status, 200);
        let text = story::text(&lab.engine.inspect(|live, _| live.trace().clone()));
        assert!(text.contains(&format!("The service makes a charge ({told}) for request #1: ch_1.")), "{text}");
        assert!(
            text.contains(&format!("Task: a charge ({told}), exactly once (task-42, tool POST /length).")),
            "{text}"
        );
    }
}

#[test]
fn what_the_service_made_is_told_by_its_answers_or_counted() {
    // The status, how many are known then and in the end, and what is then known of them.
    thread::scope(|scope| {
        for (count, path, status, then, in_the_end, verdict) in [
            (None, "/fails-after", 500, 0, 0, None),
            (Some("/data"), "/fails-after", 500, 1, 2, Some(Verdict::Duplicate)),
            (Some("/total"), "/later", 202, 0, 1, Some(Verdict::ExactlyOnce)),
            (Some("/total"), "/length", 200, 0, 1, Some(Verdict::ExactlyOnce)),
        ] {
            scope.spawn(move || {
                let shop = Shop::open();
                shop.orders.lock().expect("no panic").extend([json!({}), json!({})]);
                let count = count.map(|pointer| Count::new("GET /orders", pointer).expect("a count"));
                let lab = in_front_of(shop.address, "POST /*", count, setup("none"));
                let answer = exchange(&lab, &request("POST", path, "", ORDER)).expect("an answer");
                assert_eq!((answer.status, charges(&lab)), (status, then));
                // It works on after its answer, and the client ends before that is done.
                let later = thread::spawn(move || {
                    thread::sleep(Duration::from_millis(300));
                    shop.orders.lock().expect("no panic").push(json!({}));
                });
                let result =
                    Session::start(&lab, SessionOptions::default(), Output::Kept).expect("no client").end().clone();
                assert_eq!((result.charges, result.verdict), (in_the_end, verdict), "{}", result.line());
                assert_eq!(result.failure(None).is_none(), verdict == Some(Verdict::ExactlyOnce));
                assert_eq!(lab.engine.error(), None);
                later.join().expect("no panic");
            });
        }
    });
    let shop = Shop::open();
    let lost = Some(Count::new("GET /orders", "/nowhere").expect("a count"));
    let lab = in_front_of(shop.address, "POST /orders", lost, setup("none"));
    assert_eq!(order(&lab, None).expect("an answer").status, 201);
    lab.engine.finish(lab.engine.run());
    let trouble = lab.engine.error().expect("it says so");
    assert!(trouble.contains("found nothing at \"/nowhere\", allowed: a list"), "{trouble}");
    // Whoever opens the record learns it as well.
    let saved = lab.engine.inspect(|live, _| record::to_text(live.trace()));
    let saved = record_from("-".as_ref(), saved.as_bytes()).expect("a record");
    let story = story::text(&saved);
    assert!(story.contains(&format!("Mind: {trouble}")) && story.contains("Verdict: not known."), "{story}");
    // Whoever counts may have to say who that is.
    for (headers, trouble) in
        [(Vec::new(), true), (vec![header("Authorization: Bearer a:b").expect("a header")], false)]
    {
        let shop = Shop::open();
        let mine = Count { headers, ..Count::new("GET /mine", "").expect("a count") };
        let lab = in_front_of(shop.address, "POST /orders", Some(mine), setup("none"));
        assert_eq!(order(&lab, None).expect("an answer").status, 201);
        lab.engine.finish(lab.engine.run());
        assert_eq!(lab.engine.error().is_some(), trouble);
    }
}

/// Services know a repeat by what it asks for, or by a key wherever it stands, and few say so alike.
#[test]
fn what_an_answer_does_not_tell_is_not_known() {
    let same = || [ORDER.to_owned(), ORDER.to_owned()];
    let own = "x-idempotency-key: order-7\r\n";
    let keyed =
        |pad: usize| ["one", "other"].map(|key| json!({ "idempotency_key": key, "item": "x".repeat(pad) }).to_string());
    for (path, headers, asked, charges, verdict) in [
        ("/known", "", same(), 1, None),
        ("/known-and-said", "", same(), 1, Some(Verdict::ExactlyOnce)),
        ("/found", "", same(), 0, None),
        ("/rpc", "", [1, 2].map(|id| json!({ "id": id, "params": { "fails": true } }).to_string()), 0, None),
        ("/orders", "", same(), 2, Some(Verdict::Duplicate)),
        ("/orders", own, same(), 1, None),
        ("/orders", "", keyed(1), 2, Some(Verdict::Duplicate)),
        ("/orders", "", keyed(9_000), 2, Some(Verdict::Duplicate)),
    ] {
        for count in [None, Some(Count::new("GET /orders", "/data").expect("a count"))] {
            let shop = Shop::open();
            let is_counted = count.is_some();
            let lab = in_front_of(shop.address, "POST /*", count, setup("none"));
            for body in &asked {
                assert!(exchange(&lab, &request("POST", path, headers, body)).expect("an answer").status < 400);
            }
            let result =
                Session::start(&lab, SessionOptions::default(), Output::Kept).expect("no client").end().clone();
            let made = (shop.orders(), Some(Verdict::of(u32::try_from(shop.orders()).expect("a few"))));
            let known = if is_counted { made } else { (charges, verdict) };
            assert_eq!((result.charges, result.verdict), known, "{path}: {}", result.line());
        }
    }
}

/// The key is the same, and the service does not look at it: its second answer names another order, which is still to come.
#[test]
fn what_is_made_after_its_answer_is_no_repeat() {
    thread::scope(|scope| {
        for (fault, asked) in [("none", 2), ("lost-ack", 2), ("redelivery", 1)] {
            scope.spawn(move || {
                let shop = Shop::open();
                let count = Some(Count::new("GET /orders", "/data").expect("a count"));
                let lab = in_front_of(shop.address, "POST /*", count, setup(fault));
                for _ in 0..asked {
                    _ = exchange(&lab, &request("POST", "/soon", "idempotency-key: order-7\r\n", ORDER));
                    until(&lab, |_| shop.orders() > 0);
                }
                let result =
                    Session::start(&lab, SessionOptions::default(), Output::Kept).expect("no client").end().clone();
                assert_eq!(
                    (result.charges, result.verdict),
                    (2, Some(Verdict::Duplicate)),
                    "{fault}: {}",
                    result.line()
                );
                assert_eq!((shop.orders(), result.replays), (2, 0), "{fault}: {}", told(&lab));
            });
        }
    });
}

/// A list of one order only: what is told of in an answer, and never counted, may have been made.
#[test]
fn what_the_count_does_not_see_is_not_known() {
    let own = "x-idempotency-key: order-7\r\n";
    thread::scope(|scope| {
        // How many orders there were, what is asked for twice, with which headers, and what is known then.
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
                    assert!(exchange(&lab, &request("POST", path, headers, ORDER)).expect("an answer").status < 300);
                }
                let result =
                    Session::start(&lab, SessionOptions::default(), Output::Kept).expect("no client").end().clone();
                assert_eq!(result.verdict, verdict, "{before}, {path}, {headers}: {}", result.line());
                assert_eq!(result.notes.is_empty(), verdict.is_some(), "{}", result.line());
            });
        }
    });
}

/// Who writes something new into each attempt cannot be told from who gives up one order and goes on to the next.
#[test]
fn what_follows_a_failure_may_be_a_second_attempt() {
    for (fault, key, asked, verdict) in [
        ("lost-ack", None, &[1, 2][..], None),
        ("error-after", None, &[1, 2], None),
        ("none", None, &[1, 2], Some(Verdict::ExactlyOnce)),
        ("error-before", None, &[1, 2], Some(Verdict::ExactlyOnce)),
        ("lost-ack", None, &[1, 1, 2], Some(Verdict::ExactlyOnce)),
        ("lost-ack", Some("idempotency-key"), &[1, 2], Some(Verdict::ExactlyOnce)),
    ] {
        for count in [None, Some(Count::new("GET /orders", "/data").expect("a count"))] {
            let shop = Shop::open();
            let lab = keyed_by(key, shop.address, "* /*", count.clone(), setup(fault));
            for n in asked {
                let key = format!("idempotency-key: {n}\r\n");
                let body = json!({ "at": n }).to_string();
                let path = if count.is_some() { format!("/orders/{n}") } else { "/orders".to_owned() };
                let method = if count.is_some() { "PUT" } else { "POST" };
                _ = exchange(&lab, &request(method, &path, &key, &body));
            }
            let result =
                Session::start(&lab, SessionOptions::default(), Output::Kept).expect("no client").end().clone();
            assert_eq!(result.verdict, verdict, "{fault}, {key:?}, {asked:?}: {}", result.line());
        }
    }
}

/// What a second charge is of is known only where nobody else may have asked for it: a login may have been an order.
#[test]
fn a_second_charge_is_put_down_to_nobody_who_may_not_have_it() {
    // What is asked for, how many more are made after each order, and what is known then.
    thread::scope(|scope| {
        for (asked, late, verdict) in [
            (["/length", "/orders"], 0, Some(Verdict::ExactlyOnce)),
            (["/length", "/twice"], 0, None),
            (["/twice", "/length"], 0, Some(Verdict::Duplicate)),
            (["/length", "/orders"], 1, None),
            // Or somebody else ordered.
            (["/orders", "/length"], 1, Some(Verdict::Duplicate)),
            (["/length", "/later"], 2, None),
        ] {
            scope.spawn(move || {
                let shop = Shop::open();
                let count = Some(Count::new("GET /orders", "/data").expect("a count"));
                let lab = in_front_of(shop.address, "POST /*", count, setup("none"));
                for path in asked {
                    assert!(exchange(&lab, &request("POST", path, "", path)).expect("an answer").status < 300);
                    if path != "/length" {
                        shop.orders.lock().expect("no panic").extend(vec![json!({}); late]);
                    }
                }
                let result =
                    Session::start(&lab, SessionOptions::default(), Output::Kept).expect("no client").end().clone();
                let known = (result.verdict, lab.engine.error());
                assert_eq!(known, (verdict, None), "{asked:?}, {late}: {}", result.line());
                let others = result.notes.iter().any(|note| note.contains("if anybody else orders"));
                assert_eq!(others, asked == ["/orders", "/length"], "{}", result.line());
            });
        }
    });
}

/// Both orders are made after their answers, and a count that fails in between is made up for by the next.
#[test]
fn what_is_made_late_is_put_down_to_those_who_may_have_asked_for_it() {
    let count = || Some(Count::new("GET /orders", "/data").expect("a count"));
    // What is ordered, how many are made of it in the end, and what is known then.
    for (asked, made, charged, verdict) in [
        (&["book", "pen"][..], 2, &[1, 1][..], Some(Verdict::ExactlyOnce)),
        (&["book", "book", "pen"], 3, &[2, 1], Some(Verdict::Duplicate)),
        (&["book", "book", "pen"], 2, &[1, 1], None),
        (&["book", "book"], 1, &[1], Some(Verdict::ExactlyOnce)),
    ] {
        let shop = Shop::open();
        let lab = in_front_of(shop.address, "POST /*", count(), setup("none"));
        for item in asked {
            let answer = exchange(&lab, &request("POST", "/later", "", &json!({ "item": item }).to_string()));
            assert_eq!(answer.expect("an answer").status, 202);
            shop.is_closed.store(true, Ordering::Relaxed);
        }
        shop.is_closed.store(false, Ordering::Relaxed);
        shop.orders.lock().expect("no panic").extend(vec![json!({}); made]);
        let result = Session::start(&lab, SessionOptions::default(), Output::Kept).expect("no client").end().clone();
        assert_eq!(lab.engine.inspect(|live, _| live.charged_each().to_vec()), charged, "{asked:?}");
        assert_eq!((result.verdict, lab.engine.error()), (verdict, None), "{}", result.line());
    }
}

#[test]
fn what_is_not_struck_passes_as_it_comes() {
    let shop = Shop::open();
    let lab = in_front_of(shop.address, "POST /orders", None, setup("unavailable"));
    let headers = "x-mine: 1\r\nte: trailers\r\nkeep-alive: 5\r\nproxy-authorization: secret\r\n\
                   connection: x-hop\r\nx-hop: 1\r\n";
    let echo = exchange(&lab, &request("PUT", "/echo?a=1", headers, "abc")).expect("an answer");
    let seen: BTreeMap<String, String> = serde_json::from_value(echo.body).expect("JSON");
    assert_eq!((seen["x-mine"].as_str(), seen["host"].as_str()), ("1", shop.address.to_string().as_str()));
    assert_eq!(seen["via"], "1.1 retryscope");
    for hop in ["te", "keep-alive", "proxy-authorization", "connection", "x-hop"] {
        assert!(!seen.contains_key(hop), "{hop}: {seen:?}");
    }
    assert!(!echo.head.contains("x-own") && !echo.head.contains("keep-alive"), "{}", echo.head);
    let long = exchange(&lab, &request("GET", "/long", "", "")).expect("an answer");
    assert_eq!(long.text.len(), 3_000_000);
    let sent = exchange(&lab, &request("POST", "/length", "", &"x".repeat(3_000_000))).expect("an answer");
    assert_eq!(sent.text, "3000000");
    let mut chunked =
        b"POST /length HTTP/1.1\r\nhost: lab\r\nconnection: close\r\ntransfer-encoding: chunked\r\n\r\n".to_vec();
    (0..100).for_each(|_| chunked.extend(format!("3E8\r\n{}\r\n", "x".repeat(1_000)).bytes()));
    chunked.extend(b"0\r\n\r\n");
    assert_eq!(exchange(&lab, &chunked).expect("an answer").text, "100000");
    assert_eq!(lab.engine.inspect(|live, _| live.calls()), 0);
    assert_eq!(order(&lab, None).expect("an answer").status, 503, "what is struck is struck");
    let reported = exchange(&lab, &request("POST", "/retryscope/report", "", "failed")).expect("an answer");
    assert_eq!((reported.status, lab.engine.inspect(|live, _| live.report_so_far().is_some())), (200, true));
}

#[test]
fn what_is_too_much_is_refused_and_what_is_not_there_is_said() {
    let shop = Shop::open();
    let lab = in_front_of(shop.address, "POST /*", None, setup("none"));
    let refused = exchange(&lab, &request("POST", "/orders", "", &"x".repeat(1_100_000)));
    // The lab may close before all of it was sent.
    assert!(refused.as_ref().map_or(true, |answer| answer.status == 413));
    assert_eq!(lab.engine.refused().requests, 1);
    let tunnel = exchange(&lab, b"CONNECT other:443 HTTP/1.1\r\nhost: other\r\nconnection: close\r\n\r\n");
    assert_eq!(tunnel.expect("an answer").status, 501);
    assert_eq!((shop.orders(), lab.engine.inspect(|live, _| live.calls())), (0, 0));
    let closed = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).expect("a port").local_addr().expect("its address");
    let lab = in_front_of(closed, "POST /orders", None, setup("none"));
    let answer = order(&lab, None).expect("an answer");
    assert_eq!(answer.status, 502);
    assert!(answer.text.contains("the service behind the lab cannot be reached"), "{}", answer.text);
    let trouble = lab.engine.error();
    assert_eq!(trouble.as_deref(), Some("the service behind the lab cannot be reached"), "no client is to blame");
    // Others may be meant to find out whether it is there.
    assert_eq!(exchange(&lab, &request("GET", "/orders", "", "")).expect("an answer").status, 502);
    lab.engine.finish(lab.engine.run());
    assert_eq!(charges(&lab), 0);
}

#[test]
fn however_many_ask_at_once_the_ledger_is_what_the_service_did() {
    const CLIENTS: usize = 60;
    for count in [None, Some(Count::new("GET /orders", "/data").expect("a count"))] {
        let shop = Shop::open();
        let every_third = Setup { when: FaultSchedule::Every(3), ..setup("redelivery") };
        let lab = in_front_of(shop.address, "POST /orders", count, every_third);
        thread::scope(|scope| {
            for _ in 0..CLIENTS {
                scope.spawn(|| assert_eq!(order(&lab, None).expect("an answer").status, 201));
            }
        });
        lab.engine.finish(lab.engine.run());
        assert_eq!((shop.orders(), charges(&lab)), (CLIENTS + CLIENTS / 3, CLIENTS + CLIENTS / 3));
    }
}

/// Each request comes twice, and the service knows the key without a word: what others order meanwhile is theirs.
#[test]
fn what_is_made_at_once_is_no_second_charge_of_a_repeat() {
    const CLIENTS: usize = 10;
    let shop = Shop::open();
    let count = Some(Count::new("GET /orders", "/data").expect("a count"));
    let soon = Setup::new(scaled(wire::setup("redelivery").scenario, 0.0001));
    let lab = in_front_of(shop.address, "POST /*", count, Setup { when: FaultSchedule::Every(1), ..soon });
    thread::scope(|scope| {
        for n in 0..CLIENTS {
            let lab = &lab;
            scope.spawn(move || {
                let key = format!("idempotency-key: {n}\r\n");
                let answer = exchange(lab, &request("POST", "/slow-and-silent", &key, &json!({ "n": n }).to_string()));
                assert_eq!(answer.expect("an answer").status, 201);
            });
        }
    });
    let result = Session::start(&lab, SessionOptions::default(), Output::Kept).expect("no client").end().clone();
    assert_eq!((shop.orders(), result.charges), (CLIENTS, CLIENTS));
    assert_eq!((result.tasks, result.verdict), (CLIENTS, Some(Verdict::ExactlyOnce)), "{}", result.line());
}

/// Not a test of its own: the client. It orders twice at most, with a key where it is told to.
#[test]
#[ignore = "the client that another test starts"]
fn client() {
    let Ok(address) = env::var("RETRYSCOPE_URL") else { return };
    let key = env::var_os("RETRYSCOPE_TEST_KEY").map_or("", |_| "idempotency-key: order-7\r\n");
    let address = address.trim_start_matches("http://").to_owned();
    let pays = || {
        let mut stream = TcpStream::connect(&address).expect("the lab serves");
        stream.set_read_timeout(Some(PATIENCE)).expect("a timeout");
        stream.write_all(&request("POST", "/orders", key, ORDER)).expect("it takes the request");
        let mut answer = String::new();
        stream.read_to_string(&mut answer).is_ok() && answer.starts_with("HTTP/1.1 201")
    };
    assert!(pays() || pays(), "out of attempts");
}

#[test]
fn the_table_of_a_client_in_front_of_ones_own_service() {
    let shop = Shop::open();
    let upstream = format!("http://{}/api", shop.address);
    let table = |keyed: bool, more: &[&str]| {
        let mut lab = Command::new(env!("CARGO_BIN_EXE_retryscope"));
        lab.args(["lab", "--port", "0", "--lost", "reset", "--format", "json", "--upstream", &upstream]).args(more);
        lab.args([
            "--match",
            "POST /orders",
            "--faults",
            "none,lost-ack,late-commit,error-before",
            "--time-scale",
            "0.0001",
        ]);
        lab.arg("--").arg(env::current_exe().expect("this program")).args(["--ignored", "--exact", "proxy::client"]);
        if keyed {
            lab.env("RETRYSCOPE_TEST_KEY", "1");
        }
        shop.orders.lock().expect("no panic").clear();
        let ran = lab.stdin(Stdio::null()).output().expect("the lab runs");
        let table: Value = serde_json::from_slice(&ran.stdout).unwrap_or_default();
        let runs = table["runs"].as_array().cloned().unwrap_or_default();
        let charges: Vec<u64> = runs.iter().filter_map(|run| run["charges"].as_u64()).collect();
        (ran.status.code(), charges, String::from_utf8_lossy(&ran.stderr).into_owned())
    };
    let (status, made, said) = table(false, &[]);
    assert_eq!((status, made), (Some(1), vec![1, 2, 1, 1]), "{said}");
    let (status, made, said) = table(false, &["--count", "GET /orders", "--pointer", "/data"]);
    assert_eq!((status, made), (Some(1), vec![1, 2, 1, 1]), "{said}");
    // The shop keeps keys for good: only the first run makes an order, which the others find made.
    let (status, made, said) = table(true, &["--count", "GET /orders", "--pointer", "/data"]);
    assert_eq!((status, made), (Some(0), vec![1, 1, 1, 1]), "{said}");
    for (more, told) in
        [(&[][..], "Charges: at least 0 (not known)."), (&["--faults", "none"], "Duplicates: at least 0 of 1")]
    {
        let mut lab = Command::new(env!("CARGO_BIN_EXE_retryscope"));
        lab.args(["lab", "--port", "0", "--format", "text", "--upstream", &upstream, "--match", "POST /other"]);
        lab.args(more).arg("--").arg(env::current_exe().expect("this program"));
        let said = lab.args(["--ignored", "--exact", "proxy::client"]).stdin(Stdio::null()).output();
        let said = String::from_utf8_lossy(&said.expect("the lab runs").stdout).into_owned();
        assert!(said.contains("Nothing was struck: 1 request passed, and none matched (--match)."), "{said}");
        assert!(said.contains(told), "what passed may have charged: {said}");
    }
    let (status, _, said) = table(false, &["--count", "GET /nowhere"]);
    assert_eq!(status, Some(2), "{said}");
    assert!(said.contains("GET /nowhere: the service answered 404"), "{said}");
    assert!(!said.contains("1 of 4"), "no client was started: {said}");
    let (status, _, said) = table(false, &["--count", "POST /orders"]);
    assert_eq!(status, Some(2), "{said}");
}
