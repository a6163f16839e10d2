//! The HTTP routes that the audience's phones use to follow the talk and to vote.
//!
//! | Route | Purpose |
//! |---|---|
//! | `GET /question` | The open question, a slide or an answer. Phones poll this once a second |
//! | `POST /vote` | Casts or changes a vote in the open [round](super) |
//! | `GET /page` | The [still](super) of the lesson page that is on the projector |
//! | `GET /room` | What the host is doing (`talk`, `vote`, `review` or `levels`), so that phones can follow |
//! | `POST /seat` | Plays the game |
//! | `GET /lesson.html` | The [`handout`] |

use std::net::IpAddr;
use std::sync::LazyLock;
use std::time::Instant;

use hyper::body::Incoming as Body;
use hyper::header::HeaderMap;
use hyper::{Method, Request, StatusCode};
use parking_lot::Mutex;
use retryscope_io::http::{self, BufferedResponse, read_body};
use retryscope_screen::lesson::voting::{Question, Reveal, Slide};
use serde_json::{Value, json};

use super::RoomState;
use super::ballot::Vote;
use super::gate::DeviceId;
use super::handout;
use super::page::{FOLLOW_SCRIPT, Page};
use super::server::{
    NOT_FOUND, NOT_JOINED, Rejection, SEAT_PAGE_PATH, Site, is_json, json_response, message_response,
    method_not_allowed,
};
use crate::export::page::{STAGE_SCRIPT, section_style};

/// The size limit for a request body.
const BODY_BYTES_MAX: usize = 256;

const INVALID_VOTE: Rejection =
    (StatusCode::BAD_REQUEST, "allowed: {\"question\": n, \"option\": n} as application/json");

static VOTING_PAGE: LazyLock<Page> = LazyLock::new(|| {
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

impl Site for Mutex<RoomState> {
    fn page(&self, path: &str) -> &'static Page {
        match self.lock().seats() {
            Some(seats) if path == SEAT_PAGE_PATH => seats.page(path),
            _ => &VOTING_PAGE,
        }
    }

    async fn respond(&self, request: Request<Body>, device: Option<DeviceId>, ip: IpAddr) -> BufferedResponse {
        let seats = self.lock().seats();
        if let Some(seats) = seats
            && request.uri().path() == "/seat"
        {
            // A phone that is in a game when the room restarts asks only for its seat.
            if let Some(device) = device {
                self.lock().ballot.note_visit(device, ip);
            }
            let response = seats.respond(request, device, ip).await;
            if seats.take_has_new_solution() {
                self.lock().note_participation();
            }
            return response;
        }

        let (head, body) = request.into_parts();
        match (&head.method, head.uri.path()) {
            (&Method::GET | &Method::HEAD, "/question") => question_response(&mut self.lock(), device, ip),
            (&Method::GET | &Method::HEAD, handout::PATH) => {
                self.lock().handout.response().unwrap_or_else(message_response)
            }
            (&Method::GET | &Method::HEAD, "/room") => http::json(StatusCode::OK, &activity_json(&self.lock())),
            (&Method::GET | &Method::HEAD, "/page") => {
                still_response(&self.lock(), device).unwrap_or_else(message_response)
            }
            (&Method::POST, "/vote") => match read_body(body, BODY_BYTES_MAX).await {
                Ok(body) => {
                    let result = cast_vote(&mut self.lock(), device, ip, &head.headers, &body);
                    match result {
                        Ok(()) => message_response((StatusCode::OK, "counted")),
                        Err(rejection) => message_response(rejection),
                    }
                }
                Err(error) => message_response((error.status, &error.message)),
            },
            (_, "/question" | "/room" | "/page" | handout::PATH) => method_not_allowed("GET, HEAD"),
            (_, "/vote") => method_not_allowed("POST"),
            _ => message_response(NOT_FOUND),
        }
    }
}

/// Answers `GET /question`, and counts the device as having joined.
fn question_response(room: &mut RoomState, device: Option<DeviceId>, ip: IpAddr) -> BufferedResponse {
    let Some(device) = device else { return message_response(NOT_JOINED) };
    room.ballot.note_visit(device, ip);

    let mut body = match &room.ballot.open_question {
        Some(question) => open_question_json(room, question, device),
        None => between_questions_json(room, device),
    };
    if !room.ballot.epoch.is_empty() {
        // A phone needs it to tell a vote that was voided from one that came too late.
        body["epoch"] = json!(room.ballot.epoch);
    }
    if let Some(workshop) = &room.workshop {
        body["room"] = activity_json(room);
        // When this id changes, a phone fetches `/page` again.
        body["page"] = json!(workshop.current_still().map(|still| still.id.to_string()));
        body["scores"] = json!(workshop.scores(|round| room.ballot.vote_of(round, device)));
    }
    http::json(StatusCode::OK, &body)
}

/// The open question, as a phone receives it. Among the fields of the JSON:
///
/// - `question` is the number of the round.
/// - `wording` [identifies the question](super::ballot::Ballot::wording_of), and a vote sends it back.
/// - `premise` has the sentences that introduce the question.
/// - `mine` is the index of the option that `device` chose.
/// - `sequence` is the [sequence number](super) of its latest vote, above which a reloaded page continues.
/// - `quiz` is the question's position in a quiz.
fn open_question_json(room: &RoomState, question: &Question, device: DeviceId) -> Value {
    json!({
        "question": question.number,
        "wording": room.ballot.wording_of(question),
        "premise": room.premise,
        "ask": question.ask,
        "options": question.options,
        "second": question.is_second,
        "mine": room.ballot.vote_of(question.number, device),
        "sequence": room.ballot.sequence_of(device),
        "quiz": room.quiz_numbering.position(question.number),
    })
}

/// The field `lesson` offers the handout. It appears only between questions, because the handout has the answers.
fn between_questions_json(room: &RoomState, device: DeviceId) -> Value {
    let mut body = json!({ "question": null });
    if let Some(Slide { title, text, link, code, marked, .. }) = &room.slide {
        // `marked` has the indices of the highlighted lines of `code`.
        body["slide"] = json!({ "title": title, "text": text, "link": link, "code": code, "marked": marked });
    } else if let Some(reveal) = &room.revealed {
        body["result"] = answer_json(room, reveal, device);
    }
    if let Some(availability) = room.handout.availability() {
        body["lesson"] = json!(availability);
    }
    body
}

/// The answer that the projector has revealed, with an explanation of the option that `device` chose.
///
/// `mine` is the vote that counts: in a lesson the latest, and in a quiz the first, as in its score. A quiz's second
/// vote is `uncounted`. By the question's `rounds`, a phone tells whether its lost vote was for this question.
fn answer_json(room: &RoomState, reveal: &Reveal, device: DeviceId) -> Value {
    let quiz = room.quiz_numbering.position(reveal.rounds[0]);
    let [first_vote, second_vote] = reveal.rounds.map(|round| room.ballot.vote_of(round, device));
    let (counted, uncounted) =
        if quiz.is_some() { (first_vote, second_vote) } else { (second_vote.or(first_vote), None) };

    // A device that did not vote gets the explanation of the right answer.
    let explained_option = reveal.options.get(counted.unwrap_or(reveal.right));
    let option_texts: Vec<&str> = reveal.options.iter().map(|option| option.text.as_str()).collect();
    json!({
        "premise": reveal.premise,
        "ask": reveal.ask,
        "options": option_texts,
        "right": reveal.right,
        "mine": counted,
        "uncounted": uncounted,
        "why": explained_option.map(|option| &option.why),
        "quiz": quiz,
        "rounds": reveal.rounds,
    })
}

/// The body of `GET /room`.
fn activity_json(room: &RoomState) -> Value {
    let activity = room.workshop.as_ref().map_or_default(|workshop| workshop.broadcast.activity);
    json!({ "activity": activity, "hasSeats": room.seats().is_some(), "lesson": room.handout.availability() })
}

/// `GET /page` takes no page number, so nobody can ask for a page that the projector is not showing.
fn still_response(room: &RoomState, device: Option<DeviceId>) -> Result<BufferedResponse, Rejection> {
    device.ok_or(NOT_JOINED)?;
    let workshop = room.workshop.as_ref().ok_or(NOT_FOUND)?;
    match workshop.current_still() {
        Some(still) => Ok(json_response(still.json)),
        None => Ok(json_response("null".into())),
    }
}

fn cast_vote(
    room: &mut RoomState,
    device: Option<DeviceId>,
    ip: IpAddr,
    headers: &HeaderMap,
    body: &[u8],
) -> Result<(), Rejection> {
    let device = device.ok_or(NOT_JOINED)?;
    if !is_json(headers) {
        return Err(INVALID_VOTE);
    }
    let vote: Vote = serde_json::from_slice(body).map_err(|_| INVALID_VOTE)?;
    room.ballot.vote(device, ip, &vote, Instant::now())?;
    room.note_participation();
    Ok(())
}
