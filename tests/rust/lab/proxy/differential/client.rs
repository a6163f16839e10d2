//! The generated client.

use std::fmt::Write as _;
use std::time::SystemTime;

use super::case::{Change, Difference, Habit, KeyPlacement, KeyPolicy, Protocol};
use super::*;

const USERS: [&str; 3] = ["ann", "bob", "cat"];
/// The attempt number of a step that runs again.
const RERUN: u32 = 9;

pub(super) fn run(case: &Case, lab: &Lab, service: &Service) {
    thread::scope(|scope| {
        for task in 0..case.tasks {
            let thread = scope.spawn(move || {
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
        _ = (0..2).any(|_| search(case, lab));
    }
}

/// Returns whether it succeeded. The fault may move on to it, and the client does not outwait a delay.
fn search(case: &Case, lab: &Lab) -> bool {
    let call = lab.engine.inspect(|live, _| live.calls()) + 1;
    let mut stream = connect(lab);
    stream.write_all(&request("POST", "/search", "", r#"{"text":"book"}"#)).expect("the request is sent");
    until(lab, |lab| lab.engine.inspect(|live, _| live.calls()) == call);
    let is_faulted = lab.engine.inspect(|live, _| live.faulted_calls().any(|faulted| faulted as usize == call));
    if is_faulted && case.fault == "late-commit" {
        drop(stream);
        until(lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 0);
        return false;
    }
    let mut response = Vec::new();
    stream.read_to_end(&mut response).is_ok() && response.starts_with(b"HTTP/1.1 200")
}

const fn is_oversized(case: &Case, task: usize) -> bool {
    matches!(case.habit, Habit::SendsOversized) && task > 0 && task + 1 == case.tasks
}

/// Returns whether the client is satisfied.
fn attempt(case: &Case, lab: &Lab, service: &Service, task: usize, number: u32) -> bool {
    let bytes = encode_request(case, task, number);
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
    let mut stream = connect(lab);
    stream.write_all(&bytes).expect("the request is sent");
    until(lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 1);
    until(lab, |_| case.fault == "late-commit" || service.has_written());
    drop(stream);
    until(lab, |lab| lab.engine.inspect(|live, _| live.waiting() + live.upstream_in_flight()) == 0);
    false
}

fn encode_request(case: &Case, task: usize, attempt: u32) -> Vec<u8> {
    let order = case.base_number + if case.difference == Difference::OrderNumber { task as u64 } else { 0 };
    let mut fields = json!({ "order": order, "item": "book" });
    if case.rows > 1 {
        fields["lines"] = (0..case.rows).collect();
    }
    let mut headers = String::new();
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
