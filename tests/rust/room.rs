//! Phone voting: the server's responses, its limits, and the speaker's screen.

pub(crate) mod gate;
mod handout;
mod own_task;
#[cfg(target_os = "linux")]
mod results_file;
#[cfg(target_os = "linux")]
mod resume;
pub(crate) mod seats;
mod stepping;
mod workshop;

use std::cell::RefCell;
use std::io::{Read, Write};
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpStream};
use std::rc::Rc;
use std::sync::{Arc, Barrier};
use std::time::{Duration, Instant};
use std::{fmt, thread};

use clap::ValueEnum as _;
use retryscope::room::Room;
use retryscope_screen::app::{App, Overlay};
use retryscope_screen::keys::Action;
use retryscope_screen::keys::ControlFlow;
use retryscope_screen::lesson::join_address::JoinAddress;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::lesson::voting::{Ballot, Phones, Question};
use retryscope_screen::theme::{Appearance, Theme};
use retryscope_screen::widgets::picture::Picture;

use crate::support::main_lesson;
use crate::tui::paint::act;
use crate::tui::paint::press_unchecked;

/// A test client. Each request uses a new connection.
struct Phone {
    address: SocketAddr,
    cookie: String,
}

struct Response {
    status: u16,
    headers: Vec<String>,
    body: String,
}

impl fmt::Display for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.status, self.body)
    }
}

impl Phone {
    const fn new(address: SocketAddr) -> Self {
        Self { address, cookie: String::new() }
    }

    /// Opens the page, and keeps the cookie.
    fn joined(address: SocketAddr) -> Self {
        let mut phone = Self::new(address);
        let page = phone.ask("GET", "/", "", "");
        let set = page.headers.iter().find_map(|header| header.strip_prefix("set-cookie: ")).expect("a cookie");
        phone.cookie = format!("Cookie: {}\r\n", set.split(';').next().expect("a cookie"));
        phone
    }

    fn ask(&mut self, method: &str, path: &str, headers: &str, body: &str) -> Response {
        let cookie = &self.cookie;
        let long = body.len();
        let request =
            format!("{method} {path} HTTP/1.1\r\nHost: here\r\n{cookie}{headers}Content-Length: {long}\r\n\r\n{body}");
        let mut stream = TcpStream::connect(self.address).expect("a connection");
        // This only turns a hang into a failure.
        stream.set_read_timeout(Some(Duration::from_secs(60))).expect("a socket");
        stream.write_all(request.as_bytes()).expect("a connection");
        let mut answer = String::new();
        stream.read_to_string(&mut answer).expect("a complete response");
        let (head, body) = answer.split_once("\r\n\r\n").expect("a head");
        let mut lines = head.lines();
        let status = lines.next().and_then(|line| line.split(' ').nth(1)?.parse().ok()).expect("a status");
        Response { status, headers: lines.map(str::to_owned).collect(), body: body.to_owned() }
    }

    fn vote(&mut self, question: u32, option: usize) -> u16 {
        let body = format!("{{\"question\":{question},\"option\":{option}}}");
        self.ask("POST", "/vote", "Content-Type: application/json\r\n", &body).status
    }

    fn vote_in_sequence(&mut self, question: u32, option: usize, sequence: u64) -> u16 {
        let body = serde_json::json!({ "question": question, "option": option, "sequence": sequence }).to_string();
        self.ask("POST", "/vote", "Content-Type: application/json\r\n", &body).status
    }
}

fn room() -> Room {
    Room::open(SocketAddr::from((Ipv4Addr::LOCALHOST, 0))).expect("a port")
}

fn asked(number: u32) -> Question {
    Question {
        number,
        ask: "How many charges?".to_owned(),
        options: ["none", "one", "two"].map(str::to_owned).to_vec(),
        is_second: number % 2 == 1,
    }
}

#[test]
fn a_device_has_one_vote_and_can_change_it_while_the_question_is_open() {
    let mut room = room();
    let mut phone = Phone::joined(room.address());
    let waiting = phone.ask("GET", "/question", "", "");
    assert_eq!(waiting.body, "{\"question\":null}");
    assert_eq!(phone.vote(2, 0), 409, "no question is open");
    room.ask(Some(asked(2)));
    assert_eq!((phone.vote(2, 0), phone.vote(2, 2), phone.vote(2, 3)), (200, 200, 400));
    assert_eq!(room.votes(2, 3), [0, 0, 1]);
    let response: serde_json::Value = serde_json::from_str(&phone.ask("GET", "/question", "", "").body).expect("JSON");
    assert_eq!((&response["mine"], &response["second"]), (&2.into(), &false.into()));
    // The same device on another connection, and after the page was opened again.
    let mut again = Phone::new(room.address());
    again.cookie.clone_from(&phone.cookie);
    again.ask("GET", "/", "", "");
    assert_eq!((again.vote(2, 1), room.votes(2, 3), room.joined()), (200, vec![0, 1, 0], 1));
    // The second round has its own number, and the first round's votes are kept.
    room.ask(Some(asked(3)));
    assert_eq!((phone.vote(2, 0), phone.vote(3, 0)), (409, 200));
    room.ask(None);
    assert_eq!(phone.vote(3, 1), 409, "it is closed");
    assert_eq!((room.votes(2, 3), room.votes(3, 3)), (vec![0, 1, 0], vec![1, 0, 0]));
    // A latecomer can vote on the current question.
    room.ask(Some(asked(4)));
    assert_eq!(Phone::joined(room.address()).vote(4, 2), 200);
}

#[test]
fn the_last_tap_counts_once_in_any_order_of_arrival() {
    let mut room = room();
    // Each tap chooses the option with its own number. A number that appears twice is a vote that was resent.
    let arrivals = [[0, 1, 2, 2], [0, 2, 1, 0], [1, 0, 2, 1], [1, 2, 0, 2], [2, 0, 1, 1], [2, 1, 2, 0]];
    for (round, taps) in (0..).zip(arrivals) {
        room.ask(Some(asked(round)));
        let mut phone = Phone::joined(room.address());

        for (index, tap) in taps.into_iter().enumerate() {
            let is_overtaken = taps[..index].iter().any(|earlier| *earlier > tap);
            let status = phone.vote_in_sequence(round, tap, 100 + tap as u64);
            assert_eq!(status, if is_overtaken { 409 } else { 200 }, "{taps:?}");
        }

        assert_eq!(room.votes(round, 3), [0, 0, 1], "{taps:?}");
    }
}

#[test]
fn only_the_question_is_served_and_invalid_requests_are_rejected() {
    let mut room = room();
    room.ask(Some(asked(0)));
    let mut stranger = Phone::new(room.address());
    let page = stranger.ask("GET", "/", "", "");
    let header = |name: &str| page.headers.iter().find(|header| header.starts_with(name)).cloned().unwrap_or_default();
    assert!(header("content-security-policy").contains("default-src 'none'"));
    assert!(header("set-cookie").contains("HttpOnly") && header("set-cookie").contains("SameSite=Lax"));
    assert!(header("cache-control").contains("no-store"));
    assert!(!page.body.contains("http:") && !page.body.contains("https:"), "no external resources");
    // A missing or made-up device ID is rejected.
    assert_eq!((stranger.ask("GET", "/question", "", "").status, stranger.vote(0, 0)), (403, 403));
    stranger.cookie = format!("Cookie: device-{}={:032x}\r\n", room.address().port(), 1);
    assert_eq!(stranger.vote(0, 0), 403);
    for (method, path, headers, body, status) in [
        ("GET", "/votes", "", "", 404),
        ("GET", "/../Cargo.toml", "", "", 404),
        ("POST", "/", "", "", 405),
        ("DELETE", "/vote", "", "", 405),
        ("POST", "/vote", "Content-Type: text/plain\r\n", "{\"question\":0,\"option\":0}", 400),
        ("POST", "/vote", "Content-Type: application/json\r\n", "{\"question\":0,\"option\":-1}", 400),
        ("POST", "/vote", "Content-Type: application/json\r\n", "{\"question\":0,\"option\":0,\"n\":1}", 400),
    ] {
        let mut phone = Phone::joined(room.address());
        assert_eq!(phone.ask(method, path, headers, body).status, status, "{method} {path} {body}");
    }
    let mut phone = Phone::joined(room.address());
    let long = format!("{{\"question\":0,\"option\":0{}}}", " ".repeat(300));
    assert_eq!(phone.ask("POST", "/vote", "Content-Type: application/json\r\n", &long).status, 413);
    assert_eq!(room.votes(0, 3), [0, 0, 0]);
    // An open question includes neither the right answer nor the totals.
    let mut phone = Phone::joined(room.address());
    let response: serde_json::Value = serde_json::from_str(&phone.ask("GET", "/question", "", "").body).expect("JSON");
    let names: Vec<&String> = response.as_object().expect("an object").keys().collect();
    assert_eq!(names, ["ask", "mine", "options", "premise", "question", "quiz", "second", "sequence", "wording"]);
}

#[test]
fn votes_are_rate_limited_per_device() {
    let mut room = room();
    room.ask(Some(asked(0)));
    let mut phone = Phone::joined(room.address());
    let begun = Instant::now();
    let answers: Vec<u16> = (0..40).map(|n| phone.vote(0, n % 3)).collect();
    // A device earns two more votes a second. The unit tests of the ballot check that with their own clock.
    let allowed = 10 + 2 * usize::try_from(begun.elapsed().as_secs() + 1).unwrap();
    assert_eq!(answers[..10], [200; 10]);
    assert!(answers.iter().filter(|status| **status != 429).count() <= allowed, "{answers:?}");
    assert_eq!(room.votes(0, 3).iter().sum::<u16>(), 1);
    // Other devices are not limited.
    assert_eq!(Phone::joined(room.address()).vote(0, 1), 200);
}

#[test]
fn three_hundred_phones_vote_at_once() {
    let mut room = room();
    room.ask(Some(asked(0)));
    let address = room.address();
    let all = 300_usize;
    let start = Arc::new(Barrier::new(all));
    let phones: Vec<_> = (0..all)
        .map(|n| {
            let start = Arc::clone(&start);
            thread::Builder::new()
                .stack_size(128 * 1024)
                .spawn(move || {
                    let mut phone = Phone::joined(address);
                    start.wait();
                    assert_eq!(phone.ask("GET", "/question", "", "").status, 200);
                    assert_eq!(phone.vote(0, n % 3), 200);
                    assert_eq!(phone.vote(0, (n + 1) % 3), 200, "a vote can be changed");
                    assert_eq!(phone.ask("GET", "/question", "", "").status, 200);
                })
                .expect("a thread")
        })
        .collect();
    for phone in phones {
        phone.join().expect("a response");
    }
    assert_eq!((room.votes(0, 3), room.joined()), (vec![100, 100, 100], all));
}

#[test]
fn discarding_cookies_is_rate_limited_and_shown_to_the_speaker() {
    let mut app = App::with_lesson(LessonState::built_in(), Appearance::default()).expect("short runs");
    let room = room();
    app.open_room(Phones::new(room.clone(), "http://192.0.2.1:4243".to_owned(), ""));
    act(&mut app, Action::PageForward);
    while app.lesson().expect("the lesson").beat().question.is_none() {
        act(&mut app, Action::PageForward);
    }
    // Voting opens once the question's run has stopped.
    app.advance(Duration::from_secs(60));
    let number = u32::try_from(app.lesson_state().page().beat * 2).expect("a small number");
    let mut laptop = Phone::new(room.address());
    let begun = Instant::now();
    let mut answers = Vec::new();
    for _ in 0..400 {
        laptop.cookie.clear();
        let page = laptop.ask("GET", "/", "", "");
        let set = page.headers.iter().find_map(|header| header.strip_prefix("set-cookie: ")).expect("a cookie");
        laptop.cookie = format!("Cookie: {}\r\n", set.split(';').next().expect("a cookie"));
        answers.push(laptop.vote(number, 1));
    }
    let counted = answers.iter().filter(|status| **status == 200).count();
    // The limits on new voters from one address.
    let (most, a_second) = (300_u32, 2_u32);
    let later = u64::from(a_second) * (begun.elapsed().as_secs() + 1);
    assert!((u64::from(most)..=u64::from(most) + later).contains(&(counted as u64)), "{counted}");
    assert!(answers.iter().all(|status| [200, 429].contains(status)), "{answers:?}");
    app.advance(Duration::from_millis(250));
    let response = screen(&app, 80, 24);
    assert!(response.contains(&format!("{counted} voted, {counted} from one address; v shows them.")), "{response}");
}

#[test]
fn the_server_listens_on_the_requested_address() {
    assert_eq!(room().address().ip(), IpAddr::V4(Ipv4Addr::LOCALHOST));
}

fn screen(app: &App, columns: u16, rows: u16) -> String {
    Picture::of(app, (columns, rows)).text()
}

/// The totals on screen for option 2, in both rounds.
fn counted(app: &App) -> String {
    let text = app.lesson_state().beat().question.as_ref().expect("a question").options[1].text.clone();
    let all = screen(app, 100, 34);
    let row = all.lines().find(|line| line.contains(&format!("2 {text}"))).expect("the answer");
    let words = row.split_once(text.as_str()).expect("the answer").1.split_whitespace();
    words.filter(|word| word.parse::<u16>().is_ok()).collect::<Vec<_>>().join(" ")
}

#[test]
fn votes_stay_hidden_until_shown_and_a_second_round_follows() {
    let room = room();
    let mut app = App::with_lesson(LessonState::built_in(), Appearance::default()).expect("short runs");
    let reach = "Anyone on this network can join. Voting is anonymous.";
    app.open_room(Phones::new(room.clone(), "http://192.168.100.100:4243".to_owned(), reach));
    for size in [(60, 18), (80, 24), (120, 40), (200, 60)] {
        let page = screen(&app, size.0, size.1);
        let words = page.replace(['█', '▀', '▄'], " ").split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(words.contains(reach), "the join screen says who can connect\n{page}");
        assert!(page.contains("http://192.168.100.100:4243"), "the address can be copied\n{page}");
        insta::assert_snapshot!(format!("join-{}x{}", size.0, size.1), page);
    }
    act(&mut app, Action::PageForward);
    assert_eq!(app.overlay(), None, "any key continues");
    while app.lesson().expect("the lesson").beat().question.is_none() {
        act(&mut app, Action::PageForward);
    }
    // Voting opens once the question's run has stopped.
    app.advance(Duration::from_secs(60));
    let mut phone = Phone::joined(room.address());
    let open = |phone: &mut Phone| -> serde_json::Value {
        serde_json::from_str(&phone.ask("GET", "/question", "", "").body).expect("JSON")
    };
    let question = open(&mut phone);
    let number = u32::try_from(question["question"].as_u64().expect("a question")).expect("a small number");
    assert_eq!(question["ask"].as_str(), Some(&*app.lesson_state().beat().question.as_ref().expect("a question").ask));
    assert_eq!(phone.vote(number, 1), 200);
    app.advance(Duration::from_millis(250));
    let hidden = screen(&app, 100, 34);
    assert!(hidden.contains("1 voted; v shows them."), "{hidden}");
    // The speaker's digits choose an answer, and + counts a hand for it; neither is a vote by accident.
    for digit in [1, 1, 0] {
        act(&mut app, Action::Nth(digit));
    }
    assert_eq!(app.lesson_state().poll().turnout_this_round(), 1);
    assert_eq!(counted(&app), "");
    act(&mut app, Action::HandsOrVotes);
    assert_eq!(counted(&app), "1", "there is no second round yet");
    // The second round hides the totals again.
    act(&mut app, Action::SwitchVotingRound);
    let second = open(&mut phone);
    assert_eq!((&second["question"], &second["second"]), (&(number + 1).into(), &true.into()));
    assert_eq!(counted(&app), "");
    assert_eq!(phone.vote(number + 1, 0), 200);
    app.advance(Duration::from_millis(250));
    // The answer is shown, and with it both counts; nobody can vote any more.
    act(&mut app, Action::PageForward);
    assert!(open(&mut phone)["result"].is_null(), "phones wait for the animation");
    while let Some(wait) = app.time_to_next_advance() {
        app.advance(wait);
    }
    let result = &open(&mut phone)["result"];
    assert_eq!((&result["right"], &result["mine"]), (&2.into(), &0.into()), "the second vote counts");
    assert_eq!(phone.vote(number + 1, 1), 409);
    assert_eq!(counted(&app), "1 0");
    // Turning back reopens the same round with its votes, still hidden.
    act(&mut app, Action::PageBack);
    let again = open(&mut phone);
    assert!(again["result"].is_null());
    assert_eq!((&again["question"], &again["mine"]), (&(number + 1).into(), &0.into()));
    assert_eq!(counted(&app), "");
    assert_eq!(phone.vote(number + 1, 1), 200);
    act(&mut app, Action::SwitchVotingRound);
    assert_eq!((open(&mut phone)["question"].clone(), counted(&app)), (number.into(), String::new()));
    // Totals that the speaker has shown stay visible.
    act(&mut app, Action::SwitchVotingRound);
    for action in [Action::HandsOrVotes, Action::PageForward, Action::PageBack] {
        act(&mut app, action);
    }
    assert_eq!(counted(&app), "1 1");
    act(&mut app, Action::ShowJoinAddress);
    assert_eq!(app.overlay(), Some(Overlay::Join), "a key shows how to join");
    // Home clears the votes only on the second press, and its first leaves the vote open.
    act(&mut app, Action::Close);
    let page = app.lesson_state().page();
    act(&mut app, Action::FirstPage);
    assert_eq!((app.lesson_state().page(), room.votes(number, 2)), (page, vec![0, 1]));
    act(&mut app, Action::FirstPage);
    assert_eq!(room.votes(number, 2), [0, 0]);
}

/// A ballot that receives one vote just before each question closes.
#[derive(Debug, Default)]
struct LastMoment {
    asked: Option<u32>,
    voted: Vec<u32>,
}

impl Ballot for LastMoment {
    fn ask(&mut self, question: Option<Question>) {
        self.voted.extend(self.asked);
        self.asked = question.map(|question| question.number);
    }

    fn votes(&self, number: u32, options: usize) -> Vec<u16> {
        let mut votes = vec![0; options];
        votes.iter_mut().take(1).for_each(|first| *first = u16::from(self.voted.contains(&number)));
        votes
    }

    fn most_of_one_address(&self, _: u32) -> usize {
        1
    }

    fn forget(&mut self) {
        self.voted.clear();
    }

    fn joined(&self) -> usize {
        1
    }
}

#[test]
fn a_vote_during_a_page_turn_counts() {
    for lesson in [LessonState::new(main_lesson()), LessonState::quiz(LessonState::built_in().lesson)] {
        let mut app = App::with_lesson(lesson, Appearance::default()).expect("short runs");
        app.open_room(Phones::new(LastMoment::default(), "http://192.168.100.100:4243".to_owned(), "Anyone can join."));
        act(&mut app, Action::PageForward);
        while !app.lesson_state().is_at_end() {
            act(&mut app, Action::PageForward);
        }
        let score = app.lesson_state().score();
        assert_eq!((score.hands[0] as usize, score.skipped), (score.all, 0));
    }
}

#[test]
fn voting_waits_for_the_join_screen_and_quitting_needs_confirmation() {
    let room = room();
    let mut phone = Phone::joined(room.address());
    let mut app =
        App::with_lesson(LessonState::quiz(LessonState::built_in().lesson), Appearance::default()).expect("short runs");
    app.open_room(Phones::new(room, "http://192.168.100.100:4243".to_owned(), "Anyone can join."));
    let mut is_open = || !phone.ask("GET", "/question", "", "").body.contains("null}");
    assert!(!is_open(), "the code is still on the screen");
    act(&mut app, Action::PageForward);
    assert!(is_open());
    act(&mut app, Action::ShowJoinAddress);
    assert!(is_open(), "showing the join screen again keeps it open");
    assert_eq!((act(&mut app, Action::Quit), app.overlay()), (ControlFlow::Continue, None));
    assert!(screen(&app, 80, 24).contains("Press q again to quit"));
    act(&mut app, Action::Nth(0));
    assert_eq!(act(&mut app, Action::Quit), ControlFlow::Continue, "something else was pressed between");
    assert_eq!(act(&mut app, Action::Quit), ControlFlow::Quit(0));
}

#[test]
fn the_qr_code_is_black_on_white_in_every_theme() {
    for theme in Theme::value_variants().iter().copied() {
        for ascii in [false, true] {
            let mut app =
                App::with_lesson(LessonState::built_in(), Appearance { theme, ascii, ..Appearance::default() })
                    .expect("short runs");
            app.open_room(Phones::new(room(), "http://192.168.100.100:4243".to_owned(), "Anyone can join."));
            let code = |size| Picture::of(&app, size).ansi().contains("38;5;16;48;5;231m");
            assert_eq!((code((80, 24)), code((120, 40))), (!ascii, true), "{theme:?}, ASCII: {ascii}");
            if ascii {
                insta::assert_snapshot!("join-80x24-ascii", screen(&app, 80, 24));
            }
        }
    }
}

#[test]
fn the_join_key_explains_how_to_open_a_room() {
    let mut app = App::with_lesson(LessonState::built_in(), Appearance::default()).expect("short runs");
    act(&mut app, Action::ShowJoinAddress);
    assert!(screen(&app, 80, 24).contains("--room"));
}

#[test]
fn the_join_key_looks_for_the_address_again_and_offers_the_others() {
    let hosts = Rc::new(RefCell::new(vec!["192.168.7.20", "10.8.0.6"]));
    let found = Rc::clone(&hosts);
    let address = |host: &&str| JoinAddress { url: format!("http://{host}:4243"), who_can_join: "" };
    let mut app = App::with_lesson(LessonState::built_in(), Appearance::default()).expect("short runs");
    app.open_room(Phones::with_addresses(room(), move || found.borrow().iter().map(address).collect()));
    assert!(screen(&app, 120, 40).contains("If phones cannot connect, k tries http://10.8.0.6:4243"));

    let mut shown_after = |keys: &str| {
        press_unchecked(&mut app, keys);
        assert_eq!(app.overlay(), Some(Overlay::Join));
        app.phones().unwrap().address.clone()
    };
    assert_eq!(shown_after("k"), "http://10.8.0.6:4243");
    hosts.borrow_mut().push("172.17.0.1");
    assert_eq!(shown_after("Enter k"), "http://10.8.0.6:4243", "a new container leaves the choice alone");
    hosts.borrow_mut()[0] = "172.20.10.2";
    assert_eq!(shown_after("Enter k"), "http://172.20.10.2:4243", "the computer has joined a hotspot");
    assert_eq!(shown_after("k k k"), "http://172.20.10.2:4243");
}
