//! The routes of a room with voting.
//!
//! Phones poll `/question` for the current state, and send `/vote`. `/page` gives a *still*, a picture of the
//! projector's page. `/room` says whether to show the talk or the game, and `/seat` takes the game's inputs. The
//! *handout* is the whole lesson as a download, and the `Ballot` holds the state behind all these routes.

use std::net::IpAddr;
use std::sync::LazyLock;
use std::time::Instant;

use hyper::body::Incoming as Body;
use hyper::header::HeaderMap;
use hyper::{Method, Request, StatusCode};
use parking_lot::Mutex;
use retryscope_outside::internal::http::{self, BufferedResponse, read_body};
use serde::Deserialize;
use serde_json::{Value, json};

use super::ballot::{Ballot, INVALID_VOTE};
use super::gate::Device;
use super::handout;
use super::page::{FOLLOW_SCRIPT, Page};
use super::server::{
    NOT_FOUND, Rejection, SEAT_PAGE, Site, UNKNOWN, is_json, json_response, message_response, method_not_allowed,
};
use crate::export::page::{STAGE_SCRIPT, section_style};
use crate::tui::ballot::{Reveal, Slide};

/// The size limit for a request body.
const BODY_BYTES_MAX: usize = 256;

static PAGE: LazyLock<Page> = LazyLock::new(|| {
    let style = section_style() + include_str!("../../assets/room/room.css");
    let scripts = [
        FOLLOW_SCRIPT,
        STAGE_SCRIPT,
        include_str!("../../assets/room/still.js"),
        include_str!("../../assets/room/vote.js"),
        include_str!("../../assets/room/room.js"),
    ];
    Page::new(include_str!("../../assets/room/room.html"), &style, &scripts.concat())
});

impl Site for Mutex<Ballot> {
    fn page(&self, path: &str) -> &'static Page {
        match self.lock().seats() {
            Some(seats) if path == SEAT_PAGE => seats.page(path),
            _ => &PAGE,
        }
    }

    async fn respond(&self, request: Request<Body>, device: Option<Device>, from: IpAddr) -> BufferedResponse {
        let seats = self.lock().seats();
        if let Some(seats) = seats
            && request.uri().path() == "/seat"
        {
            return seats.respond(request, device, from).await;
        }

        let (head, body) = request.into_parts();
        match (&head.method, head.uri.path()) {
            (&Method::GET | &Method::HEAD, "/question") => question_response(&mut self.lock(), device, from),
            (&Method::GET | &Method::HEAD, handout::PATH) => {
                self.lock().handout.response().unwrap_or_else(message_response)
            }
            (&Method::GET | &Method::HEAD, "/room") => http::json(StatusCode::OK, &directions(&self.lock())),
            (&Method::GET | &Method::HEAD, "/page") => {
                page_response(&self.lock(), device).unwrap_or_else(message_response)
            }
            (&Method::POST, "/vote") => match read_body(body, BODY_BYTES_MAX).await {
                Ok(body) => {
                    let counted = vote(&mut self.lock(), device, from, &head.headers, &body);
                    message_response(counted.err().unwrap_or((StatusCode::OK, "counted")))
                }
                Err(wrong) => message_response((wrong.status, &wrong.message)),
            },
            (_, "/question" | "/room" | "/page" | handout::PATH) => method_not_allowed("GET, HEAD"),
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
    let mut state = asked.unwrap_or_else(|| between_questions(ballot, device));
    if let Some(workshop) = &ballot.workshop {
        state["room"] = directions(ballot);
        state["page"] = json!(workshop.still().map(|(still, _)| still.to_string()));
        state["scores"] = json!(workshop.scores(|round| ballot.vote_of(round, device)));
    }
    http::json(StatusCode::OK, &state)
}

/// The facts by which a phone chooses between the talk and its seat.
fn directions(ballot: &Ballot) -> Value {
    let activity = ballot.workshop.as_ref().map(|workshop| workshop.broadcast.activity).unwrap_or_default();
    json!({ "activity": activity, "hasSeats": ballot.seats().is_some(), "lesson": ballot.handout.offer() })
}

/// The route takes no page number, so nobody can ask for a page that the projector is not showing.
fn page_response(ballot: &Ballot, device: Option<Device>) -> Result<BufferedResponse, Rejection> {
    device.ok_or(UNKNOWN)?;
    let workshop = ballot.workshop.as_ref().ok_or(NOT_FOUND)?;
    Ok(json_response(workshop.still().map_or_else(|| "null".into(), |(_, json)| json)))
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
    // A question can have two rounds of voting. The device's later vote counts.
    let mine = rounds.iter().rev().find_map(|round| ballot.vote_of(*round, device));
    // A device that did not vote gets the explanation of the right answer.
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
