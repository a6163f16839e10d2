//! Sends requests with control over their last bytes: whole, simultaneously, or followed by a hang-up.

use std::sync::Arc;
use std::time::{Duration, Instant};

use http_body_util::Empty;
use hyper::Response;
use hyper::body::Bytes;
use hyper::header::LOCATION;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, duplex};
use tokio::sync::Barrier;
use tokio::time::{sleep, timeout};

use super::redact::Redactor;
use super::template::Request;
use super::trial::{Ending, Reply};
use crate::evidence::{self, fields};
use crate::http::client::{self, Client, ClientError, Stream};
use crate::http::encoding;

const RESPONSE_BYTES_MAX: usize = 8 * 1024 * 1024;

#[derive(Clone)]
pub(super) enum Delivery {
    Whole,
    /// Holds back the last byte until every copy has sent the rest, or for at most `patience`: a single-threaded
    /// server cannot accept every copy while the first is incomplete.
    Together {
        barrier: Arc<Barrier>,
        patience: Duration,
    },
    /// Sends the request, waits this long, and closes the connection without reading.
    Abandon(Duration),
    /// The same, after only half of the body.
    Truncate(Duration),
}

/// The raw result of sending a request.
pub(super) struct Transfer {
    pub(super) sent: Instant,
    pub(super) ended: Instant,
    result: Result<Response<Bytes>, Ending>,
}

pub(super) async fn send(request: Request, delivery: Delivery, limit: Duration) -> Transfer {
    let mut sent = Instant::now();
    let result = match timeout(limit, transfer(&request, delivery, &mut sent)).await {
        Ok(Ok(response)) => response.ok_or(Ending::HungUp),
        Ok(Err(error)) if error.may_have_arrived() => Err(Ending::Broken(error.to_string())),
        Ok(Err(error)) => Err(Ending::NotSent(error.to_string())),
        Err(_) => Err(Ending::TimedOut),
    };
    Transfer { sent, ended: Instant::now(), result }
}

async fn transfer(
    request: &Request,
    delivery: Delivery,
    sent: &mut Instant,
) -> Result<Option<Response<Bytes>>, ClientError> {
    let bytes = serialize(&request.http);
    let held_back = match delivery {
        Delivery::Whole | Delivery::Abandon(_) => 0,
        Delivery::Together { .. } => 1,
        Delivery::Truncate(_) => request.http.body().len().div_ceil(2),
    };
    let (start, rest) = bytes.split_at(bytes.len() - held_back);
    let mut stream = connect(&request.client, &delivery).await?;
    // A server may respond and close before it has read everything, so a failed write is still followed by a read.
    let mut write = async |part: &[u8]| {
        *sent = Instant::now();
        _ = stream.write_all(part).await;
        _ = stream.flush().await;
    };
    write(start).await;
    match delivery {
        Delivery::Whole => {}
        Delivery::Together { barrier, patience } => {
            _ = timeout(patience, barrier.wait()).await;
            write(rest).await;
        }
        Delivery::Abandon(wait) | Delivery::Truncate(wait) => {
            sleep(wait).await;
            return Ok(None);
        }
    }
    read_response(request, stream).await.map(Some)
}

/// A copy that finds the listen backlog full reconnects once the others are released. TCP would wait a second.
async fn connect(client: &Client, delivery: &Delivery) -> Result<Box<dyn Stream>, ClientError> {
    if let Delivery::Together { patience, .. } = delivery
        && let Ok(connected) = timeout(*patience * 3 / 2, client.connect()).await
    {
        return connected;
    }
    client.connect().await
}

/// hyper decides for itself when to write, so the probe serialises its own requests.
fn serialize(request: &hyper::Request<String>) -> Vec<u8> {
    let mut bytes = format!("{} {} HTTP/1.1\r\n", request.method(), request.uri()).into_bytes();
    for (name, value) in request.headers() {
        // Title case, as curl and browsers send it, for servers that compare names exactly.
        let name = name.as_str().split('-').map(crate::model::text::capital).collect::<Vec<_>>().join("-");
        bytes.extend([name.as_bytes(), b": ", value.as_bytes(), b"\r\n"].concat());
    }
    bytes.extend(b"\r\n");
    bytes.extend(request.body().as_bytes());
    bytes
}

/// Lets hyper parse the response. It only accepts one after it has written a request, so it writes a placeholder into an
/// in-memory pipe, and the service's bytes are then copied into that pipe.
async fn read_response(request: &Request, mut stream: Box<dyn Stream>) -> Result<Response<Bytes>, ClientError> {
    let (parser_end, mut service_end) = duplex(64 * 1024);
    let copy = async move {
        _ = service_end.read_u8().await;
        _ = tokio::io::copy(&mut stream, &mut service_end).await;
        _ = service_end.shutdown().await;
        std::future::pending().await
    };
    let parse = async {
        let response = request.client.send_on(parser_end, hyper::Request::new(Empty::<Bytes>::new())).await?;
        client::buffer(response, RESPONSE_BYTES_MAX).await
    };
    tokio::select! {
        response = parse => response,
        never = copy => never,
    }
}

impl Transfer {
    /// Classifies and redacts the result.
    pub(super) fn into_ending(self, request: &Request, redactor: &Redactor) -> Ending {
        let response = match self.result {
            Ok(response) => response,
            Err(ending) => return ending,
        };
        let status = response.status().as_u16();
        let decoded = encoding::decode(response.headers(), response.body());
        let body = decoded.as_deref().map(String::from_utf8_lossy);
        let comparable = body.as_deref().map(|body| request.operation.erase(body));
        let headers: Vec<_> = client::header_pairs(response.headers())
            .map(|(name, value)| (name, request.operation.erase(value)))
            .collect();
        let pairs = || headers.iter().map(|(name, value)| (*name, value.as_str()));
        let location = response.headers().get(LOCATION).and_then(|location| location.to_str().ok()?.split('?').next());
        Ending::Reply(Reply {
            status,
            evidence: evidence::Response::http(status, pairs(), comparable.as_deref().map(str::as_bytes)),
            is_marked_replay: pairs().any(|(name, value)| fields::marks_replay(name, value)),
            location: location.map(|location| redactor.text(location)),
            excerpt: redactor.body(body.as_deref().unwrap_or("(undecodable body)")),
        })
    }
}
