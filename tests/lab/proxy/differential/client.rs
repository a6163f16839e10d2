//! The generated client.

use std::fmt::Write as _;

use super::case::{KeyPlacement, KeyPolicy, Protocol};
use super::*;

pub(super) fn run(case: &Case, lab: &Lab, service: &Service) {
    thread::scope(|scope| {
        for task in 0..case.tasks {
            let thread =
                scope.spawn(move || (0..case.attempts).any(|number| attempt(case, lab, service, task, number)));
            if !case.is_concurrent {
                thread.join().expect("no panic");
            }
        }
    });
}

/// Returns whether the client is satisfied.
fn attempt(case: &Case, lab: &Lab, service: &Service, task: usize, number: u32) -> bool {
    let bytes = encode_request(case, task, number);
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
    // Users order the same thing. With --key, each order has its own number, as that option requires.
    let has_same_payload = case.user_header.is_some() && case.key_option.is_none();
    let order = case.base_number + if has_same_payload { 0 } else { task as u64 };
    let mut fields = json!({ "order": order, "item": "book" });
    if let Some(name) = case.changing_field {
        fields[name] = format!("try{attempt}").into();
    }
    let key = match case.key_policy {
        KeyPolicy::None => None,
        KeyPolicy::PerTask => Some(format!("k{}-{task}", case.seed)),
        KeyPolicy::PerAttempt => Some(format!("k{}-{task}-{attempt}", case.seed)),
        KeyPolicy::Constant => Some("k".to_owned()),
    };
    // The service reads the true task and key from this header, which means nothing to the lab.
    let mut headers = format!("x-truth: {task} {}\r\n", key.as_deref().unwrap_or_default());
    let mut path = "/orders".to_owned();
    match (key, case.key_placement) {
        (None, _) => {}
        (Some(key), KeyPlacement::Header(name)) => _ = write!(headers, "{name}: {key}\r\n"),
        (Some(key), KeyPlacement::Body(name)) => fields[name] = key.into(),
        (Some(key), KeyPlacement::Query) => _ = write!(path, "?idempotency_key={key}"),
    }
    if let Some(header) = case.user_header {
        _ = write!(headers, "{header}{task}\r\n");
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
