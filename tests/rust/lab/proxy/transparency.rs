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

#[test]
fn a_chunked_body_reaches_the_service_with_every_method() {
    let server = serve(|request, stream| respond(stream, 200, "", &request.body));
    let lab = proxy_for(&server);
    for method in ["GET", "DELETE", "OPTIONS", "PUT", "POST"] {
        let head =
            format!("{method} / HTTP/1.1\r\nhost: lab\r\nconnection: close\r\ntransfer-encoding: chunked\r\n\r\n");
        let echo = exchange(&lab, (head + "2\r\nab\r\n1\r\nc\r\n0\r\n\r\n").as_bytes()).expect("a response");
        assert_eq!(echo.text, "abc", "{method}");
    }
}

#[test]
fn the_cookies_of_a_followed_redirect_reach_the_service_and_the_client() {
    let server = serve(|request, stream| match request.line.as_str() {
        "POST /orders" => {
            let cookies = "set-cookie: shard=2\r\nset-cookie: old=; Max-Age=0\r\nset-cookie: far=1; Path=/sh\r\n";
            respond(stream, 307, &format!("location: /shard\r\n{cookies}"), "");
        }
        _ => respond(stream, 201, "set-cookie: last=1\r\n", &request.headers["cookie"]),
    });
    let cookies = "cookie: user=ann; shard=1; old=1\r\n";
    let response = exchange(&proxy_for(&server), &request("POST", "/orders", cookies, ORDER)).expect("a response");
    assert_eq!(response.text, "user=ann; shard=2");
    let received: Vec<_> = response.head.lines().filter_map(|line| line.strip_prefix("set-cookie: ")).collect();
    assert_eq!(received, ["shard=2", "old=; max-age=0", "far=1; path=/sh", "last=1"]);
}

#[test]
fn an_interim_response_arrives_before_the_service_has_finished() {
    for method in ["POST", "PUT"] {
        let (finish, finished) = channel();
        let finished = Mutex::new(finished);
        let server = serve(move |_, stream| {
            _ = stream.write_all(b"HTTP/1.1 103 Early Hints\r\nlink: </a.css>\r\n\r\n");
            _ = finished.lock().expect("no panic").recv_timeout(PATIENCE);
            respond(stream, 201, "", "done");
        });
        let lab = proxy_for(&server);
        let mut stream = connect(&lab);
        stream.write_all(&request(method, "/orders", "", ORDER)).expect("the request is sent");
        assert_eq!(read_through(&mut stream, "\r\n\r\n"), "HTTP/1.1 103 Early Hints\r\nlink: </a.css>\r\n\r\n");
        finish.send(()).expect("the service waits");
        assert!(read_through(&mut stream, "done").starts_with("HTTP/1.1 201"), "{method}");
    }
}

#[test]
fn trailers_reach_a_client_that_accepts_them() {
    let server = serve(|request, stream| {
        let head = "HTTP/1.1 201 X\r\ntransfer-encoding: chunked\r\ntrailer: digest\r\n\r\n";
        _ = write!(stream, "{head}2\r\n{{}}\r\n0\r\ndigest: {}\r\n\r\n", request.headers["te"]);
    });
    let lab = proxy_for(&server);
    for method in ["POST", "PUT"] {
        let response = exchange(&lab, &request(method, "/orders", "te: trailers\r\n", ORDER)).expect("a response");
        assert_eq!(response.text, "2\r\n{}\r\n0\r\ndigest: trailers\r\n\r\n", "{method}");
    }
}

#[test]
fn a_half_closed_client_gets_its_response() {
    let server = serve(|_, stream| {
        thread::sleep(Duration::from_millis(150));
        _ = stream.write_all(b"HTTP/1.1 102 Processing\r\n\r\n");
        respond(stream, 201, "", r#"{"id":1}"#);
    });
    for method in ["POST", "PUT"] {
        let lab = proxy_for(&server);
        let mut stream = connect(&lab);
        stream.write_all(&request(method, "/orders", "", ORDER)).expect("the request is sent");
        stream.shutdown(std::net::Shutdown::Write).expect("a half-close");
        let mut response = String::new();
        stream.read_to_string(&mut response).expect("a response");
        assert!(response.starts_with("HTTP/1.1 102 Processing\r\n\r\nHTTP/1.1 201"), "{method}: {response}");
        assert!(response.ends_with(r#"{"id":1}"#), "{method}: {response}");
    }
}

#[test]
fn a_cookies_path_loses_the_base_path() {
    for (path, on_lab) in [("/", "/"), ("/api", "/"), ("/api/v1", "/"), ("/api/v1/", "/"), ("/api/v1/cart", "/cart")] {
        let server = serve(move |request, stream| match request.line.as_str() {
            "POST /api/v1/orders" => {
                respond(stream, 307, &format!("location: cart\r\nset-cookie: s=1; Path={path}\r\n"), "");
            }
            _ => respond(stream, 201, "", &request.headers["cookie"]),
        });
        let lab = open_proxy(&format!("{}/api/v1", server.url()), None, setup("none"), Options::default());
        let response = exchange(&lab, &request("POST", "/orders", "", ORDER)).expect("a response");
        let received = response.head.lines().find_map(|line| line.strip_prefix("set-cookie: s=1; path="));
        assert_eq!((response.text.as_str(), received), ("s=1", Some(on_lab)), "{path}");
    }
}

#[test]
fn a_redirect_deletes_a_cookie_with_a_past_date() {
    for (expires, expected) in [
        ("Thu, 01 Jan 1970 00:00:00 GMT", "a=1"),
        ("Thursday, 01-Jan-70 00:00:01 GMT", "a=1"),
        ("Thu Jan  1 00:00:00 1970", "a=1"),
        ("Thu, 01 Jan 1970 00:00:00 GMT; Max-Age=60", "a=1; s=2"),
        ("Fri, 01-Jan-2100 00:00:00 GMT", "a=1; s=2"),
        ("never", "a=1; s=2"),
    ] {
        let headers = format!("location: /next\r\nset-cookie: s=2; Expires={expires}\r\n");
        let server = serve(move |request, stream| match request.line.as_str() {
            "POST /orders" => respond(stream, 307, &headers, ""),
            _ => respond(stream, 201, "", &request.headers["cookie"]),
        });
        let response = exchange(&proxy_for(&server), &request("POST", "/orders", "cookie: a=1; s=1\r\n", ORDER));
        assert_eq!(response.expect("a response").text, expected, "{expires}");
    }
}
