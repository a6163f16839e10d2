//! Without a fault, a service behaves behind the lab as it does without it.

use std::sync::mpsc::channel;

use super::*;

fn proxy_for(server: &server::Server) -> Lab {
    open_proxy(&server.url(), None, setup("none"), Options::default())
}

fn read_through(stream: &mut TcpStream, end: &str) -> String {
    let mut text = String::new();
    while !text.ends_with(end) {
        let mut byte = [0];
        stream.read_exact(&mut byte).expect("more bytes");
        text.push(byte[0].into());
    }
    text
}

#[test]
fn a_client_disconnect_reaches_the_service() {
    // POST is intercepted, and PUT passes through.
    for method in ["POST", "PUT"] {
        let (sender, events) = channel();
        let server = serve(move |request, stream| {
            _ = sender.send(Some(request.body.len()));
            _ = sender.send(stream.read(&mut [0]).ok());
        });
        let lab = proxy_for(&server);
        let mut stream = connect(&lab);
        stream.write_all(&request(method, "/orders", "", ORDER)).expect("the request is sent");
        assert_eq!(events.recv_timeout(PATIENCE), Ok(Some(ORDER.len())));
        drop(stream);
        assert_eq!(events.recv_timeout(PATIENCE), Ok(Some(0)), "{method}");
    }
}

#[test]
fn a_service_disconnect_reaches_the_client() {
    let server = serve(|_, _| ());
    let lab = proxy_for(&server);
    assert!(order(&lab, None).is_err());
    assert_eq!(finish(&lab).doubts, [Doubt::Uncounted]);
}

#[test]
fn same_origin_stays_same_origin_and_foreign_stays_foreign() {
    let server = serve(|request, stream| respond(stream, 200, "", json!(request.headers).to_string()));
    let lab = proxy_for(&server);
    let host = server.address;
    for (name, sent, expected) in [
        ("origin", "http://lab", format!("http://{host}")),
        ("referer", "http://lab/cart?a=1", format!("http://{host}/cart?a=1")),
        ("x-forwarded-host", "lab", host.to_string()),
        ("forwarded", "for=a;host=lab", format!("for=a;host=\"{host}\"")),
        ("origin", "http://lab.example", "http://lab.example".to_owned()),
        ("origin", "null", "null".to_owned()),
    ] {
        let echo = exchange(&lab, &request("POST", "/", &format!("{name}: {sent}\r\n"), "")).expect("a response").body;
        assert_eq!((&echo[name], &echo["host"]), (&json!(expected), &json!(host)));
    }
}

#[test]
fn a_websocket_passes_through() {
    let server = serve(|request, stream| {
        assert_eq!(request.headers["upgrade"], "websocket");
        _ = stream.write_all(b"HTTP/1.1 101 X\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\nhello");
        _ = std::io::copy(&mut &*stream, &mut &*stream);
    });
    let lab = proxy_for(&server);
    let mut stream = connect(&lab);
    write!(stream, "GET /ws HTTP/1.1\r\nhost: lab\r\nconnection: Upgrade\r\nupgrade: websocket\r\n\r\n").expect("sent");
    let head = read_through(&mut stream, "hello").to_lowercase();
    assert!(head.starts_with("http/1.1 101") && head.contains("upgrade: websocket"), "{head}");
    stream.write_all(b"ping").expect("sent");
    assert_eq!(read_through(&mut stream, "ping"), "ping");
}

#[test]
fn large_and_streaming_responses_arrive_unchanged_but_prove_nothing() {
    let server = serve(|request, stream| {
        if request.line == "POST /orders" {
            return respond(stream, 200, "", "x".repeat(3_000_000));
        }
        _ = stream.write_all(b"HTTP/1.1 200 X\r\ncontent-type: text/event-stream\r\n\r\ndata: first\n\n");
        _ = stream.read(&mut [0]);
    });
    let lab = proxy_for(&server);
    assert_eq!(order(&lab, None).expect("a response").text.len(), 3_000_000);
    let mut stream = connect(&lab);
    stream.write_all(&request("POST", "/events", "", "")).expect("the request is sent");
    read_through(&mut stream, "data: first\n\n");
    let result = finish(&lab).result;
    assert_eq!((result.verdict, result.charges), (None, 0));
}
