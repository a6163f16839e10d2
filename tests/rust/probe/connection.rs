//! One HTTP request to a test service, and its response.

use std::collections::HashMap;
use std::time::Duration;

use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, BufReader};
use tokio::time::{sleep, timeout};

/// How long a response travels. On a simulated clock, requests that take no time would all seem to be simultaneous.
const LATENCY: Duration = Duration::from_millis(1);

pub(crate) trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}
impl<T: AsyncRead + AsyncWrite + Unpin + Send> Stream for T {}

pub(crate) struct Request {
    pub(crate) method: String,
    pub(crate) path: String,
    headers: HashMap<String, String>,
    pub(crate) bytes: Vec<u8>,
    pub(crate) body: Value,
}

impl Request {
    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", String::as_str)
    }
}

pub(crate) struct Connection(BufReader<Box<dyn Stream>>);

impl Connection {
    pub(crate) fn new(stream: impl Stream + 'static) -> Self {
        Self(BufReader::new(Box::new(stream)))
    }

    /// `None` if the client hangs up first.
    pub(crate) async fn read_head(&mut self) -> Option<Request> {
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            self.0.read_line(&mut head).await.ok().filter(|length| *length > 0)?;
        }

        let mut words = head.split(' ').map(str::to_owned);
        let fields = head.lines().filter_map(|line| line.split_once(": "));
        let headers = fields.map(|(name, value)| (name.to_lowercase(), value.to_owned())).collect();
        Some(Request { method: words.next()?, path: words.next()?, headers, bytes: Vec::new(), body: Value::Null })
    }

    /// Reads what is left of the body, and returns whether it is complete.
    pub(crate) async fn read_body(&mut self, request: &mut Request) -> bool {
        let length = request.header("content-length").parse().unwrap_or(0);
        _ = (&mut self.0).take((length - request.bytes.len()) as u64).read_to_end(&mut request.bytes).await;
        request.body = serde_json::from_slice(&request.bytes).unwrap_or_default();
        request.bytes.len() == length
    }

    pub(crate) async fn has_hung_up(&mut self) -> bool {
        matches!(timeout(Duration::ZERO, self.0.fill_buf()).await, Ok(Ok([])))
    }

    pub(crate) async fn send(&mut self, response: &[u8]) {
        sleep(LATENCY).await;
        _ = self.0.write_all(response).await;
    }
}
