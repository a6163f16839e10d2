//! The generated client.

use std::fmt::Write as _;
use std::time::SystemTime;

use super::case::{Change, Difference, Habit, KeyPlacement, KeyPolicy, Moment, Protocol, Refresh};
use super::*;
use crate::lab::sockets::connect_to_url;

const USERS: [&str; 3] = ["ann", "bob", "cat"];
/// The attempt number of a step that runs again.
const RERUN: u32 = 9;

pub(super) fn run(case: &Case, lab: &Lab, service: &Service) {
    if case.sides.logs_in {
        log_in(case, lab, 0);
    }
    thread::scope(|scope| {
        for task in 0..case.tasks {
            let thread = scope.spawn(move || {
                if case.habit == Habit::SendsSideRequests {
                    return order_with_side_requests(case, lab, task);
                }
                let has_succeeded = (0..case.attempts).any(|number| attempt(case, lab, service, task, number));
                if has_succeeded && case.habit == Habit::Reruns && task + 1 == case.tasks {
                    attempt(case, lab, service, task, RERUN);
                }
            });
            if !case.is_concurrent {
                thread.join().expect("no panic");
            }
            if case.is_overtaken && task == 0 {
                until(lab, |lab| lab.engine.inspect(|live, _| live.upstream_in_flight()) > 0);
            }
        }
    });
    if case.habit == Habit::Searches {
        search(case, lab, "book");
    }
}

fn search(case: &Case, lab: &Lab, text: &str) {
    send_side_request(case, lab, "/search", &json!({ "text": text }).to_string(), 2);
}

fn log_in(case: &Case, lab: &Lab, worker: usize) {
    send_side_request(case, lab, "/token", &json!({ "client": worker }).to_string(), 2);
}

fn search_and_log(case: &Case, lab: &Lab, task: usize, moment: Moment) {
    if case.sides.searches.contains(&moment) {
        search(case, lab, USERS[task]);
    }
    if case.sides.logs.contains(&moment) {
        let mut line = json!({ "msg": format!("{moment:?}"), "job": task });
        if moment != Moment::AfterTask {
            line["level"] = "debug".into();
        }
        send_side_request(case, lab, "/logs", &line.to_string(), case.sides.log_attempts);
    }
}

fn send_side_request(case: &Case, lab: &Lab, path: &str, body: &str, attempts: u32) {
    let bytes = request("POST", path, "", body);
    if case.sides.has_match_option {
        exchange(lab, &bytes).expect("it passes through");
    } else {
        _ = (0..attempts).any(|_| matches!(send(case, lab, &bytes), Some(200..300)));
    }
}

/// Returns the status. The fault may hit any request, and the client does not outwait a delay.
fn send(case: &Case, lab: &Lab, bytes: &[u8]) -> Option<u16> {
    if case.fault != "late-commit" {
        return exchange(lab, bytes).ok().map(|response| response.status);
    }

    let call = lab.engine.inspect(|live, _| live.calls()) + 1;
    let mut stream = connect_to_url(lab);
    stream.write_all(bytes).expect("the request is sent");
    until(lab, |lab| lab.engine.inspect(|live, _| live.calls()) == call);
    if lab.engine.inspect(|live, _| live.faulted_calls().any(|faulted| faulted as usize == call)) {
        drop(stream);
        until(lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 0);
        return None;
    }
    let mut response = Vec::new();
    stream.read_to_end(&mut response).ok()?;
    String::from_utf8_lossy(&response).split(' ').nth(1)?.parse().ok()
}

fn order_with_side_requests(case: &Case, lab: &Lab, task: usize) {
    search_and_log(case, lab, task, Moment::BeforeTask);
    let is_expired = case.sides.refresh == Refresh::After401 && task == 0;
    let mut token = if is_expired { "expired" } else { "valid" }.to_owned();
    for number in 0..case.attempts {
        let status = send(case, lab, &encode_request(case, task, number, format!("authorization: Bearer {token}\r\n")));
        if matches!(status, Some(200..300)) {
            break;
        }
        search_and_log(case, lab, task, Moment::AfterFailure);
        if status == Some(401) || case.sides.refresh == Refresh::AfterAnyFailure {
            log_in(case, lab, task);
            token = format!("fresh{task}{number}");
        }
    }
    search_and_log(case, lab, task, Moment::AfterTask);
}

/// An order that the service has rejected for its expired token does not count.
pub(super) fn has_fault_hit_order(case: &Case, lab: &Lab) -> bool {
    let is_delivered = !matches!(case.fault, "lost-request" | "error-before" | "rate-limited");
    let rejected = usize::from(case.sides.refresh == Refresh::After401 && is_delivered);
    lab.engine.inspect(|live, _| {
        let orders =
            (1..=live.calls()).filter(|call| live.call_args(*call).map()["tool"].to_string().contains("/orders"));
        orders.skip(rejected).any(|call| live.faulted_calls().any(|faulted| faulted as usize == call))
    })
}

const fn is_oversized(case: &Case, task: usize) -> bool {
    matches!(case.habit, Habit::SendsOversized) && task > 0 && task + 1 == case.tasks
}

/// Returns whether the client is satisfied.
fn attempt(case: &Case, lab: &Lab, service: &Service, task: usize, number: u32) -> bool {
    let bytes = encode_request(case, task, number, String::new());
    if is_oversized(case, task) {
        let refused = lab.engine.refused().requests;
        _ = exchange(lab, &bytes);
        until(lab, |lab| lab.engine.refused().requests > refused);
        return false;
    }
    let is_first = task == 0 && number == 0;
    if !is_first || (case.fault != "late-commit" && case.defect != Defect::ForgetsOnDisconnect) {
        return exchange(lab, &bytes).is_ok_and(|response| (200..300).contains(&response.status));
    }
    // A timeout, without depending on the clock.
    let mut stream = connect_to_url(lab);
    stream.write_all(&bytes).expect("the request is sent");
    until(lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 1);
    until(lab, |_| case.fault == "late-commit" || service.has_written());
    drop(stream);
    until(lab, |lab| lab.engine.inspect(|live, _| live.waiting() + live.upstream_in_flight()) == 0);
    false
}

fn encode_request(case: &Case, task: usize, attempt: u32, mut headers: String) -> Vec<u8> {
    let order = case.base_number + if case.difference == Difference::OrderNumber { task as u64 } else { 0 };
    let mut fields = json!({ "order": order, "item": "book" });
    if case.rows > 1 {
        fields["lines"] = (0..case.rows).collect();
    }
    let mut path = "/orders".to_owned();
    match case.difference {
        Difference::OrderNumber | Difference::Nothing => {}
        Difference::FreeText => fields["description"] = USERS[task].into(),
        Difference::User(header) => _ = write!(headers, "{header}{task}\r\n"),
        Difference::Path => path = format!("/users/{}/orders", USERS[task]),
    }
    let has_credentials = !headers.is_empty();
    match case.change {
        Change::Field(name) => fields[name] = format!("try{attempt}").into(),
        Change::Clock => {
            let now_ms = SystemTime::UNIX_EPOCH.elapsed().expect("after 1970").as_secs() * 1_000;
            fields["when"] = (now_ms + u64::from(attempt)).into();
        }
        Change::Signature if !has_credentials => {
            _ = write!(headers, "authorization: Hawk id=\"shop\", nonce=\"{task}{attempt}\", mac=\"{attempt}\"\r\n");
        }
        Change::SessionCookie if !has_credentials => _ = write!(headers, "cookie: session={task}{attempt}\r\n"),
        Change::Route if (1..RERUN).contains(&attempt) => path.insert_str(0, "/fallback"),
        _ => {}
    }
    if is_oversized(case, task) {
        _ = write!(headers, "x-padding: {}\r\n", "x".repeat(70_000));
    }
    let key = match case.key_policy {
        KeyPolicy::None => None,
        KeyPolicy::PerTask => Some(format!("k{}-{task}", case.seed)),
        KeyPolicy::PerAttempt => Some(format!("k{}-{task}-{attempt}", case.seed)),
        KeyPolicy::Constant => Some("k".to_owned()),
    };
    // The service reads the true task and key from this header, which means nothing to the lab.
    _ = write!(headers, "x-truth: {task} {}\r\n", key.as_deref().unwrap_or_default());
    match (key, case.key_placement) {
        (None, _) => {}
        (Some(key), KeyPlacement::Header(name)) => _ = write!(headers, "{name}: {key}\r\n"),
        (Some(key), KeyPlacement::Body(name)) => fields[name] = key.into(),
        (Some(key), KeyPlacement::Query) => _ = write!(path, "?idempotency_key={key}"),
    }
    let (content_type, body) = encode_body(case.protocol, &fields, attempt);
    let body = server::encode(case.request_coding, body.as_bytes());
    _ = write!(headers, "content-type: {content_type}\r\ncontent-encoding: {}\r\n", case.request_coding);
    let head = format!("POST {path} HTTP/1.1\r\nhost: lab\r\nconnection: close\r\n{headers}");
    [format!("{head}content-length: {}\r\n\r\n", body.len()).into_bytes(), body].concat()
}

/// Returns the content type and the body.
fn encode_body(protocol: Protocol, fields: &Value, attempt: u32) -> (String, String) {
    let pairs =
        fields.as_object().into_iter().flatten().map(|(name, value)| (name, value.to_string().replace('"', "")));
    let as_json = |body: Value| ("application/json".to_owned(), body.to_string());
    match protocol {
        Protocol::Json => as_json(fields.clone()),
        Protocol::JsonRpc => as_json(json!({ "jsonrpc": "2.0", "id": attempt, "method": "create", "params": fields })),
        Protocol::GraphQl => as_json(json!({ "query": "mutation { create { id } }", "variables": fields })),
        Protocol::Form => {
            let pairs: Vec<String> = pairs.map(|(name, value)| format!("{name}={value}")).collect();
            ("application/x-www-form-urlencoded".to_owned(), pairs.join("&"))
        }
        Protocol::Multipart => {
            let mut body = String::new();
            for (name, value) in pairs {
                _ = write!(body, "--b{attempt}\r\ncontent-disposition: form-data; name=\"{name}\"\r\n\r\n{value}\r\n");
            }
            (format!("multipart/form-data; boundary=b{attempt}"), format!("{body}--b{attempt}--\r\n"))
        }
    }
}
