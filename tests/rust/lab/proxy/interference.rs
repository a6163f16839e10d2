//! The lab's own counting, limits and headers must not be blamed on the client or the service, or hide an effect.

use std::num::NonZeroU32;
use std::sync::atomic::{AtomicBool, AtomicUsize};

use retryscope_tools::lab::time_limits::TimeLimits;

use super::groupings::{Counted, append};
use super::*;
use crate::lab::sockets::{DISTANT_LIMITS, open_with_limits};

fn expecting(effects: u32) -> Options {
    Options { expect: NonZeroU32::new(effects), settle: Some(Duration::ZERO), ..Options::default() }
}

fn cause(summary: &RunSummary) -> String {
    json!(summary)["advice"]["cause"].to_string()
}

#[test]
fn a_slow_count_is_named_as_the_cause_of_a_timeout() {
    const SLOW_COUNT: Duration = Duration::from_millis(50);
    let rows = Arc::new(AtomicUsize::new(0));
    let stored = Arc::clone(&rows);
    let order_sent_at = Arc::new(Mutex::new(Instant::now()));
    let impatient_client = Arc::clone(&order_sent_at);
    let server = serve(move |request, stream| {
        if request.is_get() {
            // The count after the impatient client's order lasts until that client has hung up. It is also slow
            // compared with the order itself, however long that took.
            if stored.load(Ordering::SeqCst) == 2 {
                let order_time = impatient_client.lock().expect("no panic").elapsed();
                thread::sleep(order_time / 4);
            }
            thread::sleep(SLOW_COUNT);
            return respond(stream, 200, "", stored.load(Ordering::SeqCst).to_string());
        }
        respond(stream, 201, "", json!({ "id": stored.fetch_add(1, Ordering::SeqCst) }).to_string());
    });
    for is_patient in [true, false] {
        let options = Options { time_limits: TimeLimits { slow_count: SLOW_COUNT, ..DISTANT_LIMITS }, ..expecting(1) };
        let upstream = upstream("POST /*", &server.url(), Count::new("GET /count", "").ok());
        let lab = open_with_limits(setup("none"), Some(upstream), options);
        if !is_patient {
            let mut sent_at = order_sent_at.lock().expect("no panic");
            *sent_at = Instant::now();
            let mut stream = connect(&lab);
            stream.write_all(&request("POST", "/orders", "", ORDER)).expect("the request is sent");
            until(&lab, |_| rows.load(Ordering::SeqCst) == 2);
            drop(stream);
            until(&lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 0);
        }
        order(&lab, None).expect("a response");
        let summary = finish(&lab);
        assert_eq!(summary.failure(None).is_none(), is_patient);
        assert_eq!(summary.text(None).contains("Counting delayed a response"), !is_patient);
        assert_eq!(cause(&summary).contains("The lab counts"), !is_patient, "{}", summary.text(None));
    }
}

#[test]
fn a_signed_request_needs_its_host() {
    for keep_host in [false, true] {
        let mut options = expecting(1);
        options.keep_host = keep_host;
        let service = Counted::open("none", options, |request, rows| {
            if request.headers["host"] == "lab" { append(request, rows) } else { (403, json!({})) }
        });
        service.post("/orders", "authorization: AWS4-HMAC-SHA256 SignedHeaders=host, Signature=a\r\n", &json!({}));
        let summary = finish(&service.lab);
        assert_eq!(summary.result.verdict, keep_host.then_some(Verdict::ExactlyOnce));
        assert_eq!(cause(&summary).contains("Host header"), !keep_host);
    }
}

#[test]
fn a_redirect_to_the_kept_host_stays_in_the_lab() {
    let server = serve(|request, stream| match request.line.as_str() {
        "POST /orders" => respond(stream, 307, &format!("location: http://{}/new\r\n", request.headers["host"]), ""),
        _ => respond(stream, 201, "", "{}"),
    });
    let options = Options { keep_host: true, ..Options::default() };
    let lab = open_proxy(&server.url(), None, setup("none"), options);
    assert_eq!((order(&lab, None).expect("a response").status, lab.engine.error()), (201, None));
}

#[test]
#[ignore = "slow: it uploads 6 MB"]
fn an_upload_is_tested_like_any_write() {
    let service = Counted::open("lost-ack", expecting(1), |request, rows| {
        rows.push(request.body.len().to_string());
        (201, json!({}))
    });
    for boundary in ["one", "two"] {
        let part = "content-disposition: form-data; name=\"file\"; filename=\"a\"";
        let body = format!("--{boundary}\r\n{part}\r\n\r\n{}\r\n--{boundary}--\r\n", "x".repeat(3_000_000));
        let headers = format!("content-type: multipart/form-data; boundary={boundary}\r\n");
        _ = exchange(&service.lab, &request("POST", "/files", &headers, &body));
    }
    let result = finish(&service.lab).result;
    assert_eq!((result.verdict, result.tasks), (Some(Verdict::Duplicate), 1));
}

#[test]
fn a_write_beyond_the_labs_limit_is_unknown() {
    let service = Counted::open("none", expecting(1), append);
    let mut stream = connect(&service.lab);
    write!(stream, "POST /files HTTP/1.1\r\nhost: lab\r\ncontent-length: 200000000\r\n\r\n").expect("the head is sent");
    until(&service.lab, |lab| lab.engine.refused().requests == 1);
    let summary = finish(&service.lab);
    assert_eq!(summary.result.verdict, None);
    assert!(
        cause(&summary).contains("The lab itself") && summary.text(None).contains("128 MiB"),
        "{}",
        summary.text(None)
    );
}

#[test]
fn the_final_count_waits_as_long_as_an_effect_has_lagged() {
    const LAG: Duration = Duration::from_millis(600);
    let accepted = Arc::new(Mutex::new(Vec::<Instant>::new()));
    let queue = Arc::clone(&accepted);
    let follows_write = AtomicBool::new(false);
    let server = serve(move |request, stream| {
        let mut queue = queue.lock().expect("no panic");
        queue.extend((!request.is_get()).then(Instant::now));
        // The count right after a write never shows that write, even if the machine has stalled in between.
        let hidden = usize::from(follows_write.swap(!request.is_get(), Ordering::SeqCst));
        let written = queue.iter().rev().skip(hidden).filter(|at| at.elapsed() >= LAG).count();
        respond(stream, 200, "", if request.is_get() { written.to_string() } else { "{}".to_owned() });
    });
    let lab = open_proxy(&server.url(), Count::new("GET /count", "").ok(), setup("lost-ack"), expecting(1));
    _ = order(&lab, None);
    thread::sleep(LAG);
    _ = order(&lab, None);
    assert_eq!(finish(&lab).result.verdict, Some(Verdict::Duplicate));
}

#[test]
fn new_receipt_ids_do_not_outweigh_the_count_and_the_stated_number() {
    let receipts = AtomicUsize::new(0);
    let mut options = expecting(1);
    options.settle = None;
    let rows = AtomicUsize::new(0);
    let server = serve(move |request, stream| {
        rows.fetch_max(usize::from(!request.is_get()), Ordering::SeqCst);
        let receipt = json!({ "MessageId": receipts.fetch_add(1, Ordering::SeqCst) });
        respond(
            stream,
            200,
            "",
            if request.is_get() { rows.load(Ordering::SeqCst).into() } else { receipt }.to_string(),
        );
    });
    let lab = open_proxy(&server.url(), Count::new("GET /count", "").ok(), setup("lost-ack"), options);
    (0..2).for_each(|_| _ = order(&lab, None));
    let summary = finish(&lab);
    assert!(summary.failure(None).is_none() && has_remark(&summary, Remark::SurplusIds), "{}", summary.text(None));
}
