//! The server for seats: its turns and its limits.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::{Duration, Instant};

use retryscope::room::seats::SeatRoom;
use retryscope_screen::screens::challenges::state::Challenges;
use serde_json::{Value, json};

use super::{Phone, Response, room};
use crate::support;

const JSON: &str = "Content-Type: application/json\r\n";

/// A page with its cookie.
pub(crate) struct Browser {
    pub(super) phone: Phone,
    /// The latest reply that reached the page.
    pub(super) reply: Value,
}

impl Browser {
    pub(crate) fn seated(address: SocketAddr) -> Self {
        let mut browser = Self { phone: Phone::joined(address), reply: Value::Null };
        assert_eq!(browser.keys(""), 200);
        browser
    }

    fn turn(&self, keys: &str) -> Value {
        let inputs: Vec<Value> = keys.split_whitespace().map(|key| json!({ "key": key })).collect();
        json!({ "count": self.reply["count"], "frame": self.reply["frame"], "size": [80, 24], "inputs": inputs })
    }

    /// After a slow turn, a seat has used up its share of the server's time. The page then sends the next turn again.
    fn post(&mut self, turn: &Value) -> Response {
        loop {
            let response = self.phone.ask("POST", "/seat", JSON, &turn.to_string());
            if response.status != 429 {
                return response;
            }
            std::thread::sleep(Duration::from_millis(100));
        }
    }

    /// Sends a turn, and returns its status.
    pub(crate) fn keys(&mut self, keys: &str) -> u16 {
        let response = self.post(&self.turn(keys));
        if response.status == 200 {
            self.reply = serde_json::from_str(&response.body).unwrap();
        }
        response.status
    }

    pub(crate) fn reload(&mut self) {
        self.reply = Value::Null;
        assert_eq!(self.keys(""), 200);
    }

    pub(crate) fn spoken(&self, topic: &str) -> &str {
        self.reply["screen"]["announcement"][topic].as_str().unwrap()
    }

    fn reuses_shapes(&self) -> bool {
        self.reply["screen"]["picture"]["shapes"].as_array().unwrap().iter().any(Value::is_number)
    }
}

fn seats() -> SeatRoom {
    SeatRoom::open(SocketAddr::from((Ipv4Addr::LOCALHOST, 0)), &Challenges::default()).unwrap()
}

#[test]
fn a_lost_response_a_late_copy_and_a_reload_neither_lose_nor_repeat_a_move() {
    let room = seats();
    let mut browser = Browser::seated(room.address());
    let deliver = browser.turn("Enter");
    assert_eq!(browser.post(&deliver).status, 200);
    // The response was lost, so the page sends the same turn again.
    browser.keys("Enter");
    assert!(browser.spoken("prompt").contains("What happens to response 1?") && !browser.reuses_shapes());

    browser.keys("1");
    assert!(browser.reuses_shapes());
    let prompt = browser.spoken("prompt").to_owned();
    browser.post(&deliver);
    browser.reload();
    assert_eq!((browser.spoken("prompt"), &browser.reply["count"]), (prompt.as_str(), &json!(2)));
    browser.keys("Enter");
    assert!(browser.spoken("result").starts_with("Solved with 1 trick"));
}

#[test]
fn a_new_seat_sends_a_whole_frame_and_takes_no_input_that_was_meant_for_the_old_one() {
    let (old_room, new_room) = (seats(), seats());
    for keys in ["", "Enter"] {
        let old_seat = Browser::seated(old_room.address()).reply;
        let mut browser = Browser { phone: Phone::joined(new_room.address()), reply: old_seat };

        // The response to the first turn is lost, so the page sends that turn again.
        assert_eq!(browser.post(&browser.turn(keys)).status, 200);
        browser.keys(keys);

        assert!(!browser.reply["screen"].is_null() && !browser.reuses_shapes(), "{keys}");
        assert_eq!(browser.reply["count"], 0, "{keys}");
    }
}

#[test]
fn seats_are_separate_and_the_host_sees_only_their_standing() {
    let room = seats();
    let mut winner = Browser::seated(room.address());
    let mut other = Browser::seated(room.address());
    winner.keys("Enter 1 Enter →");
    other.keys("");
    assert_eq!(other.reply["screen"], Value::Null, "nothing has changed, so nothing is drawn");

    let mut standings: Vec<_> = room.standings().iter().map(|seat| (seat.open, seat.marks[0])).collect();
    standings.sort_unstable();
    assert_eq!(standings, [(Some(0), None), (Some(1), Some(true))]);
}

#[test]
fn a_submission_is_graded_in_the_background() {
    let room = seats();
    let mut browser = Browser::seated(room.address());
    browser.keys("Esc 4 Enter → Enter");
    let deadline = Instant::now() + Duration::from_secs(120);
    while let Some(wake) = browser.reply["wake"].as_u64() {
        assert!(Instant::now() < deadline, "the grading has not ended: {}", browser.spoken("prompt"));
        std::thread::sleep(Duration::from_millis(wake));
        browser.keys("");
    }
    assert!(browser.spoken("result").contains("Solved"), "{}", browser.reply);
}

#[test]
fn an_invalid_turn_is_refused_with_its_reason_and_changes_nothing() {
    let room = seats();
    let mut browser = Browser::seated(room.address());
    for (field, value, refusal) in [
        ("size", json!([133, 24]), "400 {\"said\":\"A frame has 44 to 132 columns"),
        ("size", json!([80, 0]), "400 {\"said\":\"A frame has"),
        ("inputs", json!(vec![json!({ "key": "Enter" }); 9]), "400 {\"said\":\"A turn can have at most 8 inputs."),
        ("inputs", json!([{ "paste": "x" }]), "400 {\"said\":\"A turn is a JSON object"),
        ("inputs", json!([{ "key": "x".repeat(600) }]), "413 {\"said\":\"the request body has more than 512 bytes"),
        ("seat", json!(1), "400 {\"said\":\"A turn is a JSON object"),
    ] {
        let mut turn = browser.turn("Enter");
        turn[field] = value;
        let response = browser.post(&turn).to_string();
        assert!(response.starts_with(refusal), "{response}");
    }

    let turn = browser.turn("Enter").to_string();
    assert_eq!(browser.phone.ask("POST", "/seat", "Content-Type: text/plain\r\n", &turn).status, 400, "a form");
    assert_eq!(Phone::new(room.address()).ask("POST", "/seat", JSON, &turn).status, 403, "no cookie");
    assert_eq!(browser.phone.ask("GET", "/lesson.html", "", "").status, 404);
    browser.reload();
    assert_eq!((&browser.reply["count"], room.standings().len()), (&json!(0), 1));
}

#[test]
fn without_a_terminal_a_room_is_refused_and_so_is_an_address_without_a_room() {
    let file = support::repository("assets/level-starter.json");
    let file = file.to_str().unwrap();
    for (args, error) in [
        (&["challenge", "--room"][..], "--room needs a terminal"),
        (&["challenge", "--room", file], "--room needs a terminal"),
        (&[file, "--room"], "--room needs a terminal"),
        (&["challenge", "--port", "0"], "--room"),
    ] {
        let output = support::program().args(args).output().unwrap();
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(2) && stderr.contains(error), "{args:?}: {stderr}");
    }
}

#[test]
fn rooms_on_one_computer_have_different_cookies() {
    let (first, second) = (seats(), seats());
    let cookies = [room().address(), first.address(), second.address()].map(|address| Phone::joined(address).cookie);
    let names: std::collections::BTreeSet<_> = cookies.iter().map(|cookie| cookie.split('=').next()).collect();
    assert_eq!(names.len(), 3, "{cookies:?}");
}

#[test]
fn a_page_of_the_other_kind_of_room_gets_the_status_that_makes_it_reload() {
    let mut voter = Phone::joined(room().address());
    let mut seated = Browser::seated(seats().address());
    std::mem::swap(&mut voter.address, &mut seated.phone.address);
    assert_eq!((voter.ask("GET", "/question", "", "").status, seated.keys("")), (403, 404));
}
