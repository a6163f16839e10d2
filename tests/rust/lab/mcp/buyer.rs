//! A client of the test shop, for each of its transports.

use std::io;
use std::net::SocketAddr;

use flate2::read::GzDecoder;
use retryscope_tools::lab::Lab;
use serde_json::{Value, json};

use super::client::{Response, send, send_to};
use super::shop::Transport;

pub(super) struct Buyer {
    lab: SocketAddr,
    transport: Transport,
    headers: String,
    last_id: u32,
    endpoint: String,
    legacy_stream: Option<Response>,
}

impl Buyer {
    pub(super) fn new(lab: &Lab, transport: Transport, user: &str) -> Self {
        let headers = format!("content-type: application/json\r\nauthorization: {user}\r\n");
        Self { lab: lab.address, transport, headers, last_id: 0, endpoint: "/mcp".to_owned(), legacy_stream: None }
    }

    pub(super) fn post(&self, message: &Value) -> io::Result<Response> {
        send_to(self.lab, "POST", &self.endpoint, &self.headers, message.to_string().as_bytes())
    }

    /// The result, or `None` if the connection breaks or the response is an HTTP or JSON-RPC error.
    pub(super) fn request(&mut self, method: &str, params: &Value) -> Option<Value> {
        if self.transport == Transport::Legacy && self.legacy_stream.is_none() {
            let mut stream = send(self.lab, "GET", &self.headers, b"").unwrap();
            self.endpoint = stream.event_data().unwrap().unwrap();
            assert!(self.endpoint.starts_with("/mcp?"), "the endpoint bypasses the lab: {}", self.endpoint);
            self.legacy_stream = Some(stream);
        }
        self.last_id += 1;
        let mut response =
            self.post(&json!({ "jsonrpc": "2.0", "id": self.last_id, "method": method, "params": params })).ok()?;
        let message = if let Some(mut stream) = self.legacy_stream.take() {
            let message = stream.event().ok()??;
            self.legacy_stream = Some(stream);
            message
        } else if response.head.contains("text/event-stream") {
            response.event().ok()??
        } else if response.head.contains("gzip") {
            serde_json::from_reader(GzDecoder::new(response)).unwrap()
        } else {
            response.json()
        };
        assert_eq!(message["id"], self.last_id, "{message}");
        message.get("result").cloned()
    }

    /// Calls `order`, confirming if asked to. Returns whether it succeeded.
    pub(super) fn order(&mut self, mut params: Value) -> bool {
        params["name"] = "order".into();
        let Some(result) = self.request("tools/call", &params) else { return false };
        if result["resultType"] == "input_required" {
            params["inputResponses"] = json!({});
            return self.order(params);
        }
        result["isError"] != true
    }
}
