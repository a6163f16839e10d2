//! Sends HTTP requests with control over their bytes: whole, simultaneously, or followed by a hang-up.
//!
//! To provoke a race, the probe sends identical *copies* of a request. For example, eight connections each write all
//! but the last byte, wait at a barrier, and then write that byte together. hyper offers no such control, so this
//! module writes requests itself, and uses hyper only to parse the responses.

use std::time::Duration;

use http_body_util::Empty;
use hyper::Response;
use hyper::body::Bytes;
use hyper::header::{CONTENT_LENGTH, CONTENT_TYPE};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, duplex};
use tokio::time::{Instant, sleep, timeout};

use super::{Completion, SendMode, SyncPoint};
use crate::http::client::{self, Client, ClientError, Stream};
use crate::http::sse::EventReader;
use crate::mcp::http::{is_readable_event_stream, next_response};

const RESPONSE_BYTES_MAX: usize = 8 * 1024 * 1024;
const CANCELLATION_TIMEOUT: Duration = Duration::from_secs(10);

pub(in crate::probe) struct PreparedRequest {
    pub(super) client: Client,
    pub(super) http: hyper::Request<String>,
    /// Whether an event stream is read only up to its JSON-RPC response.
    pub(super) is_mcp: bool,
    /// MCP's `notifications/cancelled`, to be sent after a hang-up.
    pub(super) cancellation: Option<hyper::Request<String>>,
}

impl PreparedRequest {
    /// Sends the request, and reads the response unless `send_mode` says to hang up.
    ///
    /// The time of the last write goes into `sent_at`, so that the caller has it even if a timeout drops this future.
    pub(super) async fn send(&self, send_mode: SendMode, sent_at: &mut Instant) -> Result<Completion, ClientError> {
        let bytes = serialize(&self.http);
        let held_back_length = match send_mode {
            SendMode::AwaitResponse | SendMode::InTurn(_) | SendMode::HangUpAfterRequest(_) => 0,
            SendMode::Simultaneous { sync_point: SyncPoint::FirstByte, .. } => bytes.len(),
            SendMode::Simultaneous { sync_point: SyncPoint::LastByte, .. } => 1,
            SendMode::HangUpMidBody(_) => self.http.body().len().div_ceil(2),
        };
        let (first_part, held_back) = bytes.split_at(bytes.len() - held_back_length);

        let mut stream = connect(&self.client, &send_mode).await?;
        *sent_at = write(&mut stream, first_part).await;
        match send_mode {
            SendMode::AwaitResponse | SendMode::InTurn(_) => {}
            SendMode::Simultaneous { barrier, barrier_timeout, .. } => {
                _ = timeout(barrier_timeout, barrier.wait()).await;
                *sent_at = write(&mut stream, held_back).await;
            }
            SendMode::HangUpAfterRequest(wait) | SendMode::HangUpMidBody(wait) => {
                sleep(wait).await;
                drop(stream);
                self.cancel().await;
                return Ok(Completion::NotAwaited);
            }
        }
        self.read_response(stream).await.map(Completion::Response)
    }

    async fn cancel(&self) {
        if let Some(cancellation) = &self.cancellation
            && let Ok(mut stream) = self.client.connect().await
        {
            write(&mut stream, &serialize(cancellation)).await;
            // Waiting for the response would delay the retry, and closing at once could lose the notification.
            tokio::spawn(async move { timeout(CANCELLATION_TIMEOUT, stream.read_u8()).await });
        }
    }

    /// Lets hyper parse the response.
    ///
    /// hyper reads a response only after it has written a request, but the real request has already been sent. So hyper
    /// gets an in-memory pipe, and writes a placeholder request into it. The service's response is then copied into the
    /// pipe.
    async fn read_response(&self, mut stream: Box<dyn Stream>) -> Result<Response<Bytes>, ClientError> {
        let (parser_end, mut service_end) = duplex(64 * 1024);
        let copy = async move {
            // Wait until hyper has begun to write its placeholder request.
            _ = service_end.read_u8().await;
            _ = tokio::io::copy(&mut stream, &mut service_end).await;
            _ = service_end.shutdown().await;
            // Never finish, so that only `parse` can end the `select!` below.
            std::future::pending().await
        };
        let parse = async {
            let response = self.client.send_on(parser_end, hyper::Request::new(Empty::<Bytes>::new())).await?;
            let is_mcp_event_stream = self.is_mcp && is_readable_event_stream(&response);
            if !is_mcp_event_stream {
                return client::buffer(response, RESPONSE_BYTES_MAX).await;
            }
            let (mut head, events) = response.into_parts();
            let message = next_response(&mut EventReader::new(events, RESPONSE_BYTES_MAX)).await?;
            // The body is now one message, and must not be read as an event stream again.
            head.headers.remove(CONTENT_TYPE);
            Ok(Response::from_parts(head, message.text.into()))
        };
        tokio::select! {
            response = parse => response,
            never = copy => never,
        }
    }
}

/// Returns the time at which the write began. A server may respond and close before it has read everything, so errors
/// are left to the read that follows.
async fn write(stream: &mut Box<dyn Stream>, bytes: &[u8]) -> Instant {
    let began = Instant::now();
    _ = stream.write_all(bytes).await;
    _ = stream.flush().await;
    began
}

/// Opens a connection. A simultaneous copy tries again if it has not connected after 1.5 times `barrier_timeout`.
///
/// The copies can overflow the server's listen backlog, and TCP would wait a whole second to try again. But the backlog
/// drains sooner, because the connected copies are sent after `barrier_timeout`.
async fn connect(client: &Client, send_mode: &SendMode) -> Result<Box<dyn Stream>, ClientError> {
    if let SendMode::Simultaneous { barrier_timeout, .. } = send_mode
        && let Ok(connected) = timeout(*barrier_timeout * 3 / 2, client.connect()).await
    {
        return connected;
    }
    // This is the only try of an ordinary request, or the second try of a late copy.
    client.connect().await
}

/// hyper decides for itself when to write, so the probe serialises its own requests.
fn serialize(request: &hyper::Request<String>) -> Vec<u8> {
    let mut bytes = format!("{} {} HTTP/1.1\r\n", request.method(), request.uri()).into_bytes();
    let length = request.body().len().into();
    for (name, value) in request.headers().iter().chain([(&CONTENT_LENGTH, &length)]) {
        // Title case, as curl and browsers send it, for servers that compare names exactly.
        let name = name.as_str().split('-').map(retryscope_core::model::text::capital).collect::<Vec<_>>().join("-");
        bytes.extend([name.as_bytes(), b": ", value.as_bytes(), b"\r\n"].concat());
    }
    bytes.extend(b"\r\n");
    bytes.extend(request.body().as_bytes());
    bytes
}
