//! The probe makes real writes, so it sends a body as the user wrote it, or refuses it.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;
use std::thread;

use crate::probe::run::{NO_DEADLINES, probe_command, retryscope};
use crate::probe::service::Service;

/// The body of the probe's first request, and its standard error. The request is rejected, which ends the probe.
fn first_body(file: &[u8], options: &[&str]) -> (String, String) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/orders", listener.local_addr().unwrap());
    let receiver = thread::spawn(move || {
        loop {
            let mut stream = BufReader::new(listener.accept().unwrap().0);
            let head: Vec<String> =
                stream.by_ref().lines().map(Result::unwrap).take_while(|line| !line.is_empty()).collect();
            // The probe first connects without a request.
            let Some(length) = head.iter().find_map(|line| line.strip_prefix("Content-Length: ")) else { continue };
            let mut body = vec![0; length.parse().unwrap()];
            stream.read_exact(&mut body).unwrap();
            stream.get_mut().write_all(b"HTTP/1.1 400 Bad Request\r\ncontent-length: 0\r\n\r\n").unwrap();
            return String::from_utf8(body).unwrap();
        }
    });
    let service = Service::start(&[]);
    fs::write(service.dir.join("body"), file).unwrap();
    let run = retryscope(&service, &[&["probe", &url, "-d", "@body"], NO_DEADLINES, options].concat());
    assert!(run.stderr.contains("the first plain request must succeed"), "{run:?}");
    (receiver.join().unwrap(), run.stderr)
}

#[test]
fn only_the_key_changes() {
    for (before, after) in [
        (
            "{ \"z\": 49.50,\r\n \"idempotency_key\": \"",
            "\", \"a\": [1234567890123456789012, 1E400, \"\\u00e9\\ud83d\"] }",
        ),
        (r#"{"a":1,"a":2.0,"meta":{"idempotencyKey":""#, r#""}}"#),
        ("z=49.50&idempotency_key=", "&&a=%20+"),
        (r#"{"params":{"name":"pay","arguments":{"z":1.10,"idempotency_key":""#, r#""}}, "method":"other","id":1}"#),
    ] {
        let (sent, _) = first_body(format!("{before}x{after}").as_bytes(), &[]);
        let key = sent.strip_prefix(before).and_then(|rest| rest.strip_suffix(after));
        assert_eq!(key.map(str::len), Some(36), "{sent}");
    }
}

#[test]
fn a_body_that_need_not_be_parsed_is_sent_unchanged() {
    for (body, options) in [("{\"a\":1}\n{\"a\":2}", &[][..]), ("{a: 1,}", &["-H", "Content-Type: application/json5"])]
    {
        assert_eq!(first_body(body.as_bytes(), options).0, body);
    }
}

#[test]
fn a_body_that_cannot_be_sent_as_meant_is_refused_before_any_write() {
    let service = Service::start(&[]);
    let keyed = br#"{"item":"a","idempotency_key":"x"}"#;
    let cases: [(&[u8], &[&str], &str); 10] = [
        (
            b"{\"n\": {{unique}},\n \"item\": \"{{uuid}}\",}",
            &[],
            "body: --data: invalid JSON: key must be a string at line 2 column 21",
        ),
        (b"{'idempotency_key': 'x'}", &["-H", "Content-Type: text/plain"], "to put the key into it"),
        (b"{\"idempotency_key\":1}\n{\"idempotency_key\":2}", &[], "to put the key into it"),
        (b"// An order\n{\"idempotency_key\":1}", &[], "to put the key into it"),
        (br#"{"meta":"a"}"#, &["--key", "meta.ref"], "JSON field meta.ref"),
        (keyed, &["--other-data", "item=b"], "--other-data: the key belongs in the JSON field idempotency_key"),
        (keyed, &["--failing-data", "{"], "--failing-data: invalid JSON"),
        (b"{\n\"item\": \"caf\xe9\"}", &[], "body: found invalid UTF-8, allowed: text in UTF-8 (line 2, column 13)"),
        (b"a=caf\xe9 caf\xc3\xa9", &[], "invalid UTF-8"),
        (b"\x89PNG\0", &[], "invalid UTF-8"),
    ];
    for (body, options, message) in cases {
        fs::write(service.dir.join("body"), body).unwrap();
        let run = probe_command(&service, &[&["-d", "@body"], options]);
        assert!(run.code == 2 && run.stderr.contains(message), "{run:?}");
    }
    assert_eq!(*service.connections.lock(), 0);
}
