//! The room: a small web server on which an audience votes by phone or, in `seats`, plays the challenges.
//!
//! For voting, it serves the open question, the device's own result after the reveal, the lesson's text and code pages, and
//! at the end the whole lesson as a file.
//!
//! A device is identified by a random session cookie and has one vote per round, which it can change until the round
//! closes. Storage is bounded, new voters are rate-limited per IP address, and forwarding headers are ignored.

mod ballot;
mod gate;
pub(crate) mod handout;
mod page;
pub(crate) mod quiz;
pub(crate) mod seats;
mod server;

use std::io;
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::sync::{Arc, LazyLock};
use std::time::Instant;

use hyper::body::Incoming as Body;
use hyper::header::HeaderMap;
use hyper::{Method, Request, StatusCode};
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::lab::api::{BufferedResponse, read_body};
use crate::tui::ballot::{self as tui, Question, Reveal, Slide};

pub use ballot::NEW_OF_ADDRESS;
use ballot::{Ballot, INVALID_VOTE};
use gate::Device;
use page::Page;
use server::{NOT_FOUND, Rejection, Site, UNKNOWN, is_json, message_response, method_not_allowed};

/// The size limit for a request body.
const BODY_BYTES_MAX: usize = 256;

static PAGE: LazyLock<Page> = LazyLock::new(|| {
    let style = include_str!("../assets/room/room.css");
    Page::new(include_str!("../assets/room/room.html"), style, include_str!("../assets/room/room.js"))
});

/// A running voting server. It stops when the program exits.
#[derive(Clone, Debug)]
pub struct Room {
    ballot: Arc<Mutex<Ballot>>,
    address: SocketAddr,
}

impl Room {
    /// Starts the server on its own thread. Port 0 picks a free port.
    pub fn open(address: SocketAddr) -> io::Result<Self> {
        let ballot = Arc::new(Mutex::new(Ballot::default()));
        let address = server::start(address, Arc::clone(&ballot))?;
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

impl Site for Mutex<Ballot> {
    fn page(&self) -> &'static Page {
        &PAGE
    }

    fn cookie_name(&self, _port: u16) -> String {
        "device".to_owned()
    }

    async fn respond(&self, request: Request<Body>, device: Option<Device>, from: IpAddr) -> BufferedResponse {
        let (head, body) = request.into_parts();
        match (&head.method, head.uri.path()) {
            (&Method::GET | &Method::HEAD, "/question") => question_response(&mut self.lock(), device, from),
            (&Method::GET | &Method::HEAD, handout::PATH) => {
                self.lock().handout.response().unwrap_or_else(message_response)
            }
            (&Method::POST, "/vote") => match read_body(body, BODY_BYTES_MAX).await {
                Ok(body) => {
                    let counted = vote(&mut self.lock(), device, from, &head.headers, &body);
                    message_response(counted.err().unwrap_or((StatusCode::OK, "counted")))
                }
                Err(wrong) => message_response((wrong.status, &wrong.message)),
            },
            (_, "/question" | handout::PATH) => method_not_allowed("GET, HEAD"),
            (_, "/vote") => method_not_allowed("POST"),
            _ => message_response(NOT_FOUND),
        }
    }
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
    if !is_json(headers) {
        return Err(INVALID_VOTE);
    }
    let vote: Vote = serde_json::from_slice(body).map_err(|_| INVALID_VOTE)?;
    ballot.vote(device, from, vote.question, vote.option, Instant::now())
}
