//! A minimal MCP client over raw TCP, with no retries of its own.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};

use serde_json::{Value, json};

use crate::lab::sockets::PATIENCE;

pub(crate) struct Client {
    pub(crate) address: SocketAddr,
    pub(crate) session: String,
    ids: u32,
}

/// A response whose body is read incrementally.
pub(crate) struct Response {
    pub(crate) status: u16,
    pub(crate) head: String,
    body: BufReader<TcpStream>,
    chunk_left: usize,
    /// The id of the last event.
    pub(crate) last_event: String,
}

/// Sends a request to `/mcp` and reads the response head.
pub(crate) fn send(address: SocketAddr, method: &str, headers: &str, body: &[u8]) -> std::io::Result<Response> {
    send_to(address, method, "/mcp", headers, body)
}

pub(crate) fn send_to(
    address: SocketAddr,
    method: &str,
    path: &str,
    headers: &str,
    body: &[u8],
) -> std::io::Result<Response> {
    let mut stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(PATIENCE))?;
    let length = body.len();
    write!(
        stream,
        "{method} {path} HTTP/1.1\r\nhost: lab\r\nconnection: close\r\n{headers}content-length: {length}\r\n\r\n"
    )?;
    stream.write_all(body)?;
    let mut response = Response {
        status: 0,
        head: String::new(),
        body: BufReader::new(stream),
        chunk_left: 0,
        last_event: String::new(),
    };
    loop {
        let mut line = String::new();
        if response.body.read_line(&mut line)? == 0 {
            return Err(std::io::ErrorKind::UnexpectedEof.into());
        }
        if line == "\r\n" {
            break;
        }
        response.head += &line.to_lowercase();
    }
    response.status = response.head.split(' ').nth(1).and_then(|word| word.parse().ok()).unwrap_or(0);
    Ok(response)
}

impl Response {
    /// The value of a header.
    pub(crate) fn header(&self, name: &str) -> Option<String> {
        let line = self.head.lines().find(|line| line.starts_with(&format!("{name}:")))?;
        Some(line.split_once(':')?.1.trim().to_owned())
    }

    /// The body as JSON, read to its end.
    pub(crate) fn json(mut self) -> Value {
        let mut all = Vec::new();
        self.read_to_end(&mut all).unwrap();
        serde_json::from_slice(&all).unwrap_or_default()
    }

    /// The next JSON-RPC message, or `None` at the end of the stream.
    pub(crate) fn event(&mut self) -> std::io::Result<Option<Value>> {
        Ok(self.event_data()?.map(|data| serde_json::from_str(&data).unwrap()))
    }

    /// The data of the next event that has any.
    pub(crate) fn event_data(&mut self) -> std::io::Result<Option<String>> {
        loop {
            let mut text = Vec::new();
            while !text.ends_with(b"\n\n") && !text.ends_with(b"\r\n\r\n") {
                let mut byte = [0];
                if self.read(&mut byte)? == 0 {
                    return Ok(None);
                }
                text.push(byte[0]);
            }
            let text = String::from_utf8(text).expect("UTF-8");
            if let Some(id) = text.lines().find_map(|line| line.strip_prefix("id: ")) {
                id.clone_into(&mut self.last_event);
            }
            let data: String = text.lines().filter_map(|line| line.strip_prefix("data:")).map(str::trim).collect();
            if !data.is_empty() {
                return Ok(Some(data));
            }
        }
    }
}

impl Read for Response {
    fn read(&mut self, into: &mut [u8]) -> std::io::Result<usize> {
        if !self.head.contains("transfer-encoding: chunked") {
            return self.body.read(into);
        }
        if self.chunk_left == 0 {
            let mut line = String::new();
            while line.trim().is_empty() {
                line.clear();
                if self.body.read_line(&mut line)? == 0 {
                    return Err(std::io::ErrorKind::UnexpectedEof.into());
                }
            }
            self.chunk_left = usize::from_str_radix(line.trim(), 16).expect("the length of a chunk");
            if self.chunk_left == 0 {
                return Ok(0);
            }
        }
        let most = into.len().min(self.chunk_left);
        let n = self.body.read(&mut into[..most])?;
        self.chunk_left -= n;
        Ok(n)
    }
}

impl Client {
    /// A client without a session.
    pub(crate) fn at(address: SocketAddr) -> Self {
        Self { address, session: String::new(), ids: 0 }
    }

    /// Begins a session.
    pub(crate) fn begin(address: SocketAddr) -> Self {
        let mut client = Self::at(address);
        let response = client.post(&Self::initialize("2025-06-18"), "application/json, text/event-stream").unwrap();
        client.session = response.header("mcp-session-id").unwrap();
        client.notify("notifications/initialized", &json!({}));
        client
    }

    pub(crate) fn initialize(version: &str) -> Value {
        let who = json!({ "name": "scripted", "version": "1" });
        let params = json!({ "protocolVersion": version, "capabilities": {}, "clientInfo": who });
        json!({ "jsonrpc": "2.0", "id": "init", "method": "initialize", "params": params })
    }

    pub(crate) fn headers(&self, accept: &str) -> String {
        let session = match self.session.as_str() {
            "" => String::new(),
            id => format!("mcp-session-id: {id}\r\nmcp-protocol-version: 2025-06-18\r\n"),
        };
        format!("content-type: application/json\r\naccept: {accept}\r\n{session}")
    }

    pub(crate) fn post(&self, message: &Value, accept: &str) -> std::io::Result<Response> {
        send(self.address, "POST", &self.headers(accept), message.to_string().as_bytes())
    }

    /// Sends a notification.
    pub(crate) fn notify(&self, method: &str, params: &Value) {
        let message = json!({ "jsonrpc": "2.0", "method": method, "params": params });
        assert_eq!(self.post(&message, "application/json, text/event-stream").unwrap().status, 202);
    }

    /// Sends a request and reads the JSON response.
    pub(crate) fn request(&mut self, method: &str, params: &Value) -> Value {
        self.ids += 1;
        let message = json!({ "jsonrpc": "2.0", "id": self.ids, "method": method, "params": params });
        self.post(&message, "application/json").unwrap().json()
    }

    /// Calls a tool. Returns the request id and the response stream.
    pub(crate) fn call(&mut self, name: &str, arguments: &Value, meta: &Value) -> (u32, Response) {
        self.ids += 1;
        let params = json!({ "name": name, "arguments": arguments, "_meta": meta });
        let message = json!({ "jsonrpc": "2.0", "id": self.ids, "method": "tools/call", "params": params });
        let response = self.post(&message, "application/json, text/event-stream").unwrap();
        assert_eq!((response.status, response.header("content-type").as_deref()), (200, Some("text/event-stream")));
        (self.ids, response)
    }

    pub(crate) fn cancel(&self, id: u32) {
        self.notify("notifications/cancelled", &json!({ "requestId": id, "reason": "timeout" }));
    }
}
