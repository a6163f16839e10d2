//! The room: a small web server on which an audience votes by phone.
//!
//! It serves the open question, the device's own result after the reveal, the lesson's text and code pages, and at the
//! end the whole lesson as a file.
//!
//! A device is identified by a random session cookie and has one vote per round, which it can change until the round
//! closes. Storage is bounded, new voters are rate-limited per IP address, and forwarding headers are ignored.

mod ballot;
pub(crate) mod handout;
mod page;
pub(crate) mod quiz;

use std::io;
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::sync::Arc;
use std::thread;
use std::time::Instant;

use hyper::body::Incoming as Body;
use hyper::header::{CONTENT_TYPE, COOKIE, HeaderMap, HeaderValue, SET_COOKIE};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, StatusCode};
use hyper_util::rt::TokioTimer;
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio::runtime::Builder;

use crate::lab::api::{BufferedResponse, read_body, set_header};
use crate::lab::server::{HEAD_TIMEOUT, accept, defer_eof, listen};
use crate::tui::ballot::{self as tui, Question, Reveal, Slide};

pub use ballot::NEW_OF_ADDRESS;
use ballot::{Ballot, Device, INVALID_VOTE, RATE_LIMITED, Rejection, UNKNOWN};

/// The size limit for request headers.
const HEAD_BYTES_MAX: usize = 16 * 1024;
/// The size limit for a request body.
const BODY_BYTES_MAX: usize = 256;

/// A running voting server. It stops when the program exits.
#[derive(Clone, Debug)]
pub struct Room {
    ballot: Arc<Mutex<Ballot>>,
    address: SocketAddr,
}

impl Room {
    /// Starts the server on its own thread. Port 0 picks a free port.
    pub fn open(address: SocketAddr) -> io::Result<Self> {
        let listener = listen(address)?;
        let address = listener.local_addr()?;
        let ballot = Arc::new(Mutex::new(Ballot::default()));
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let shared = Arc::clone(&ballot);
        thread::Builder::new().name("room".to_owned()).spawn(move || {
            // At the connection limit the oldest is dropped, so that stalled downloads cannot keep a vote out.
            let serve = move |stream: TcpStream, from: SocketAddr, _| {
                let ballot = Arc::clone(&shared);
                async move { connection(stream, from.ip(), &ballot).await }
            };
            runtime.block_on(accept(listener, serve))
        })?;
        Ok(Self { ballot, address })
    }

    /// The listening address.
    pub const fn address(&self) -> SocketAddr {
        self.address
    }
}

impl tui::Ballot for Room {
    fn ask(&mut self, question: Option<Question>) {
        self.ask_with_premise(question, Vec::new());
    }

    fn ask_with_premise(&mut self, question: Option<Question>, premise: Vec<String>) {
        let mut ballot = self.ballot.lock();
        ballot.open_question = question;
        ballot.premise = premise;
    }

    fn reveal(&mut self, answer: Option<Reveal>) {
        self.ballot.lock().revealed = answer;
    }

    fn show(&mut self, slide: Option<Slide>) {
        self.ballot.lock().slide = slide;
    }

    fn votes(&self, number: u32, options: usize) -> Vec<u16> {
        self.ballot.lock().votes(number, options)
    }

    fn most_of_one_address(&self, number: u32) -> usize {
        self.ballot.lock().most_of_one_address(number)
    }

    fn forget(&mut self) {
        self.ballot.lock().forget();
    }

    fn joined(&self) -> usize {
        self.ballot.lock().visitors.len()
    }
}

/// This machine's address on the local network. Connecting a UDP socket selects a route without sending anything.
pub fn address_here() -> Option<IpAddr> {
    let socket = UdpSocket::bind("0.0.0.0:0").ok()?;
    // Reserved for documentation (RFC 5737).
    socket.connect("192.0.2.1:9").ok()?;
    socket.local_addr().ok().map(|address| address.ip()).filter(|ip| !ip.is_unspecified())
}

async fn connection(stream: TcpStream, from: IpAddr, ballot: &Mutex<Ballot>) {
    _ = stream.set_nodelay(true);
    let service =
        service_fn(|request| async move { Ok::<_, std::convert::Infallible>(handle(request, from, ballot).await) });
    // Phones poll every second. Keep-alive would exhaust the file limit, which is 256 on some systems.
    let mut settings = http1::Builder::new();
    settings.keep_alive(false).timer(TokioTimer::new()).header_read_timeout(HEAD_TIMEOUT).max_buf_size(HEAD_BYTES_MAX);
    _ = settings.serve_connection(defer_eof(stream), service).await;
}

async fn handle(request: Request<Body>, from: IpAddr, ballot: &Mutex<Ballot>) -> BufferedResponse {
    let (head, body) = request.into_parts();
    if !ballot.lock().admit_request(from, Instant::now()) {
        return message_response(RATE_LIMITED);
    }
    let device = device(&head.headers).filter(|device| ballot.lock().is_authentic(*device));
    let mut response = match (&head.method, head.uri.path()) {
        (&Method::GET | &Method::HEAD, "/") => {
            // A missing or invalid cookie gets a new ID.
            let device = device.unwrap_or_else(|| ballot.lock().join());
            let mut page = page::page();
            let cookie = format!("device={device:032x}; Path=/; HttpOnly; SameSite=Strict");
            if let Ok(cookie) = HeaderValue::from_str(&cookie) {
                page.headers_mut().insert(SET_COOKIE, cookie);
            }
            page
        }
        (&Method::GET | &Method::HEAD, "/question") => question_response(&mut ballot.lock(), device, from),
        (&Method::GET | &Method::HEAD, handout::PATH) => {
            ballot.lock().handout.response().unwrap_or_else(message_response)
        }
        (&Method::POST, "/vote") => match read_body(body, BODY_BYTES_MAX).await {
            Ok(body) => {
                let counted = vote(&mut ballot.lock(), device, from, &head.headers, &body);
                message_response(counted.err().unwrap_or((StatusCode::OK, "counted")))
            }
            Err(wrong) => message_response((wrong.status, &wrong.message)),
        },
        (_, "/" | "/question" | handout::PATH) => method_not_allowed("GET, HEAD"),
        (_, "/vote") => method_not_allowed("POST"),
        _ => message_response((StatusCode::NOT_FOUND, "not found")),
    };
    set_header(&mut response, "cache-control", "no-store");
    set_header(&mut response, "x-content-type-options", "nosniff");
    set_header(&mut response, "referrer-policy", "no-referrer");
    response
}

/// The unverified device ID from the cookie.
fn device(headers: &HeaderMap) -> Option<Device> {
    let cookies = headers.get_all(COOKIE).iter().filter_map(|value| value.to_str().ok());
    let mut each = cookies.flat_map(|cookies| cookies.split(';'));
    each.find_map(|cookie| Device::from_str_radix(cookie.trim().strip_prefix("device=")?, 16).ok())
}

fn question_response(ballot: &mut Ballot, device: Option<Device>, from: IpAddr) -> BufferedResponse {
    let Some(device) = device else { return message_response(UNKNOWN) };
    ballot.note_visit(device, from);
    let asked = ballot.open_question.as_ref().map(|asked| {
        let mine = ballot.vote_of(asked.number, device);
        json!({ "question": asked.number, "premise": ballot.premise, "ask": asked.ask, "options": asked.options,
            "second": asked.is_second, "mine": mine, "quiz": ballot.numbering.position(asked.number) })
    });
    crate::lab::api::json(StatusCode::OK, &asked.unwrap_or_else(|| between_questions(ballot, device)))
}

/// The response while no question is open. Only this one offers the handout, which holds the answers.
fn between_questions(ballot: &Ballot, device: Device) -> Value {
    let mut state = result(ballot, device);
    if let Some(offer) = ballot.handout.offer() {
        state["lesson"] = json!(offer);
    }
    state
}

/// The current slide or, after a reveal, the device's result.
fn result(ballot: &Ballot, device: Device) -> Value {
    if let Some(Slide { title, text, link, code, marked, .. }) = &ballot.slide {
        let slide = json!({ "title": title, "text": text, "link": link, "code": code, "marked": marked });
        return json!({ "question": null, "slide": slide });
    }
    let Some(Reveal { rounds, premise, ask, options, right, .. }) = &ballot.revealed else {
        return json!({ "question": null });
    };
    let mine = rounds.iter().rev().find_map(|round| ballot.vote_of(*round, device));
    let why = options.get(mine.unwrap_or(*right)).map(|option| &option.why);
    let options: Vec<&str> = options.iter().map(|option| option.text.as_str()).collect();
    let result = json!({ "premise": premise, "ask": ask, "options": options, "right": right, "mine": mine, "why": why,
        "quiz": ballot.numbering.position(rounds[0]) });
    json!({ "question": null, "result": result })
}

/// The body of `POST /vote`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Vote {
    question: u32,
    option: usize,
}

fn vote(
    ballot: &mut Ballot,
    device: Option<Device>,
    from: IpAddr,
    headers: &HeaderMap,
    body: &[u8],
) -> Result<(), Rejection> {
    let device = device.ok_or(UNKNOWN)?;
    // Requiring JSON prevents CSRF: forms cannot send it, and cross-origin scripts need a preflight.
    let is_json = headers.get(CONTENT_TYPE).is_some_and(|found| found == "application/json");
    if !is_json {
        return Err(INVALID_VOTE);
    }
    let vote: Vote = serde_json::from_slice(body).map_err(|_| INVALID_VOTE)?;
    ballot.vote(device, from, vote.question, vote.option, Instant::now())
}

fn message_response((status, message): (StatusCode, &str)) -> BufferedResponse {
    crate::lab::api::json(status, &json!({ "said": message }))
}

fn method_not_allowed(method: &'static str) -> BufferedResponse {
    let mut response = message_response((StatusCode::METHOD_NOT_ALLOWED, "method not allowed"));
    set_header(&mut response, "allow", method);
    response
}
