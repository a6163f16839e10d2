//! A room of seats on loopback, with the real program in a pseudo-terminal as its host.
//!
//! Run it with `--profile dev`, for the build that `cargo run` gives. With 30 seats, the targets are 100 ms for 95 % of
//! the moves, 2 MB for each seat, and a host whose keys take at most twice as long as in an empty room. The last target
//! also holds for a talk that 200 phones follow, and for a question on which they vote while the workshop is saved.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use portable_pty::{Child, CommandBuilder, MasterPty, PtySize, native_pty_system};
use serde_json::{Value, json};

/// The keys that win the first level and start it again. Each seat presses one a second, for 20 s.
const MOVES: [&str; 4] = ["Enter", "1", "Enter", "Home"];
const SECONDS: u32 = 20;
const HOST_KEY_INTERVAL: Duration = Duration::from_millis(23);

/// Keys that redraw the whole screen, each with a word of the screen that it opens.
type Keys = [(&'static str, &'static str); 2];
const MENU_KEYS: Keys = [("m", "Learn"), ("m", "Playing")];
/// They go to the lesson's last and first page.
const PAGE_KEYS: Keys = [("\u{1b}[F", "redelivery"), ("\u{1b}[H", "start")];
/// They show and hide the votes, which changes the saved state too.
const VOTE_KEYS: Keys = [("v", "hide"), ("v", "show")];
const LEVELS: &[&str] = &["challenge", "--no-save"];

fn main() {
    println!("Times are the median and the 95th percentile.");
    talk();
    levels();
}

fn talk() {
    let mut host = Host::start(&[], PAGE_KEYS);
    host.keyboard.write_all(b" \x1b[F").expect("keys");
    // The exports of the lesson would slow the empty room down.
    host.read_frame_with("offers");
    host.press(PAGE_KEYS[1]);
    let empty = host.time_keys_during(|| thread::sleep(Duration::from_secs(10))).1;

    let mut phones: Vec<Seat> = (0..200).map(|_| Seat::join(&host.address)).collect();
    let (pages, keys) = host.time_keys_during(|| in_parallel(&mut phones, Seat::follow));
    println!("empty talk: host keys {empty}\n200 phones: pages {pages}, host keys {keys} ({})", keys.ratio_to(&empty));

    // These keys open the first quiz.
    host.press(("m\u{1b}[H\r", "voted"));
    host.keys = VOTE_KEYS;
    let empty = host.time_keys_during(|| thread::sleep(Duration::from_secs(10))).1;
    // While the count grows, it shifts the words for which the keys wait.
    for phone in &phones {
        phone.vote_for(0);
    }
    thread::sleep(Duration::from_secs(1));
    let (votes, keys) = host.time_keys_during(|| in_parallel(&mut phones, Seat::vote));
    println!("empty quiz: host keys {empty}\n200 voters: votes {votes}, host keys {keys} ({})", keys.ratio_to(&empty));
}

fn levels() {
    let mut host = Host::start(LEVELS, MENU_KEYS);
    let empty = host.time_keys_during(|| thread::sleep(Duration::from_secs(5))).1;
    let empty_kb = host.memory_kb();
    println!("empty room: host keys {empty}");

    let mut seats: Vec<Seat> = (0..30).map(|_| Seat::take(&host.address)).collect();
    let (moves, keys) = host.time_keys_during(|| in_parallel(&mut seats, Seat::play));
    println!(
        "30 seats: moves {moves}, host keys {keys} ({}), {} kB a seat",
        keys.ratio_to(&empty),
        (host.memory_kb() - empty_kb) / 30
    );

    in_parallel(&mut seats, Seat::prepare_fix);
    let (grades, keys) = host.time_keys_during(|| in_parallel(&mut seats, Seat::submit));
    println!("30 different fixes at once: grades {grades}, host keys {keys} ({})", keys.ratio_to(&empty));
    drop(host);

    let mut host = Host::start(LEVELS, MENU_KEYS);
    let mut seats: Vec<Seat> = (0..200).map(|_| Seat::take(&host.address)).collect();
    let (moves, keys) = host.time_keys_during(|| in_parallel(&mut seats, Seat::play));
    println!(
        "200 seats: moves {moves}, host keys {keys} ({}), {} kB a seat",
        keys.ratio_to(&empty),
        (host.memory_kb() - empty_kb) / 200
    );
}

/// Gives each seat a thread. `work` also gets the seat's index and the number of seats.
fn in_parallel(seats: &mut [Seat], work: fn(&mut Seat, u32, u32) -> Vec<Duration>) -> Times {
    let count = u32::try_from(seats.len()).expect("a few seats");
    thread::scope(|scope| {
        let threads: Vec<_> =
            (0..).zip(seats).map(|(index, seat)| scope.spawn(move || work(seat, index, count))).collect();
        Times::new(threads.into_iter().flat_map(|thread| thread.join().expect("a seat's times")).collect())
    })
}

/// In ascending order.
struct Times(Vec<Duration>);

impl Times {
    fn new(mut times: Vec<Duration>) -> Self {
        times.sort();
        Self(times)
    }

    fn ms(&self, percentile: usize) -> f64 {
        self.0[self.0.len() * percentile / 100].as_secs_f64() * 1_000.0
    }

    fn ratio_to(&self, other: &Self) -> String {
        format!("{:.1} and {:.1} times as long", self.ms(50) / other.ms(50), self.ms(95) / other.ms(95))
    }
}

impl std::fmt::Display for Times {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:.1} and {:.1} ms", self.ms(50), self.ms(95))
    }
}

struct Host {
    program: Box<dyn Child + Send + Sync>,
    _terminal: Box<dyn MasterPty + Send>,
    screen: Box<dyn Read + Send>,
    keyboard: Box<dyn Write + Send>,
    address: String,
    keys: Keys,
}

impl Host {
    fn start(subcommand: &[&str], keys: Keys) -> Self {
        let size = PtySize { rows: 40, cols: 120, pixel_width: 0, pixel_height: 0 };
        let pty = native_pty_system().openpty(size).expect("a pseudo-terminal");
        let mut command = CommandBuilder::new(env!("CARGO_BIN_EXE_retryscope"));
        command.args(subcommand);
        command.args(["--room", "--port", "0"]);
        command.env("TERM", "xterm-256color");
        // The program is killed at the end, and a later run must not resume its workshop.
        let state = concat!(env!("CARGO_TARGET_TMPDIR"), "/seats");
        _ = std::fs::remove_dir_all(state);
        command.env("XDG_STATE_HOME", state);
        let mut host = Self {
            program: pty.slave.spawn_command(command).expect("the program"),
            screen: pty.master.try_clone_reader().expect("its screen"),
            keyboard: pty.master.take_writer().expect("its keyboard"),
            _terminal: pty.master,
            address: String::new(),
            keys,
        };

        let frame = host.read_frame_with("http://");
        let address = frame.split("http://").nth(1).and_then(|rest| rest.split([' ', '\u{1b}']).next());
        address.expect("an address").clone_into(&mut host.address);
        host
    }

    fn read_frame_with(&mut self, text: &str) -> String {
        const END_OF_FRAME: &str = "\u{1b}[?2026l";
        let mut seen = String::new();
        let mut part = [0; 4096];
        while !seen.split_once(text).is_some_and(|(_, rest)| rest.contains(END_OF_FRAME)) {
            let length = self.screen.read(&mut part).expect("a frame");
            assert_ne!(length, 0, "the program has ended: {seen}");
            seen.push_str(&String::from_utf8_lossy(&part[..length]));
        }
        seen
    }

    fn press(&mut self, (key, word): (&str, &str)) {
        self.keyboard.write_all(key.as_bytes()).expect("a key");
        self.read_frame_with(word);
    }

    /// Presses the two keys again and again while `work` runs. Each time is the mean of both.
    fn time_keys_during<T: Send>(&mut self, work: impl FnOnce() -> T + Send) -> (T, Times) {
        let is_done = AtomicBool::new(false);
        thread::scope(|scope| {
            let worker = scope.spawn(|| (work(), is_done.store(true, Ordering::Relaxed)).0);
            let mut times = Vec::new();
            while !is_done.load(Ordering::Relaxed) {
                let began = Instant::now();
                for key in self.keys {
                    self.press(key);
                }
                times.push(began.elapsed() / 2);
                thread::sleep(HOST_KEY_INTERVAL);
            }
            (worker.join().expect("the seats' work"), Times::new(times))
        })
    }

    fn memory_kb(&self) -> u64 {
        let id = self.program.process_id().expect("a process").to_string();
        let output = Command::new("ps").args(["-o", "rss=", "-p", &id]).output().expect("ps");
        String::from_utf8_lossy(&output.stdout).trim().parse().expect("a number of kilobytes")
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        _ = self.program.kill();
        _ = self.program.wait();
    }
}

/// A browser at a laptop's size.
struct Seat {
    address: String,
    cookie: String,
    reply: Value,
}

impl Seat {
    fn join(address: &str) -> Self {
        let page = request(address, "GET /", "", "");
        let cookie = page.split("set-cookie: ").nth(1).and_then(|rest| rest.split(';').next()).expect("a cookie");
        Self { address: address.to_owned(), cookie: cookie.to_owned(), reply: Value::Null }
    }

    fn take(address: &str) -> Self {
        let mut seat = Self::join(address);
        seat.turn(&[]);
        seat
    }

    /// Waits and tries again after a refusal, as the page does.
    fn turn(&mut self, inputs: &[Value]) {
        let turn =
            json!({ "count": self.reply["count"], "frame": self.reply["frame"], "size": [112, 29], "inputs": inputs });
        loop {
            let response = request(&self.address, "POST /seat", &self.cookie, &turn.to_string());
            let (head, body) = response.split_once("\r\n\r\n").expect("a response");
            if head.starts_with("HTTP/1.1 200") {
                self.reply = serde_json::from_str(body).expect("JSON");
                return;
            }
            assert!(head.starts_with("HTTP/1.1 429"), "{response}");
            thread::sleep(Duration::from_millis(500));
        }
    }

    fn play(&mut self, index: u32, seats: u32) -> Vec<Duration> {
        time_each_second(index, seats, |second| self.turn(&[json!({ "key": MOVES[second as usize % MOVES.len()] })]))
    }

    /// Fetches the page at every poll, as if the speaker turned one each second.
    fn follow(&mut self, index: u32, phones: u32) -> Vec<Duration> {
        time_each_second(index, phones, |_| {
            request(&self.address, "GET /question", &self.cookie, "");
            assert!(request(&self.address, "GET /page", &self.cookie, "").contains("<section"));
        })
    }

    /// Changes its vote at every poll.
    fn vote(&mut self, index: u32, phones: u32) -> Vec<Duration> {
        time_each_second(index, phones, |second| self.vote_for((index + second) % 4))
    }

    fn vote_for(&self, option: u32) {
        let response = request(&self.address, "GET /question", &self.cookie, "");
        let (_, body) = response.split_once("\r\n\r\n").expect("a response");
        let state: Value = serde_json::from_str(body).expect("JSON");
        let vote = json!({ "question": state["question"], "option": option });
        assert!(request(&self.address, "POST /vote", &self.cookie, &vote.to_string()).contains("counted"));
    }

    /// Opens the fourth challenge, and chooses settings that no other seat has.
    fn prepare_fix(&mut self, index: u32, _: u32) -> Vec<Duration> {
        self.turn(&["Esc", "4", "Enter"].map(|key| json!({ "key": key })));
        for (row, presses) in [(0, index % 4), (2, index / 4 % 3), (3, index / 12 % 2), (1, index / 24)] {
            self.turn(&vec![json!({ "setting": row }); presses as usize]);
        }
        Vec::new()
    }

    fn submit(&mut self, _: u32, _: u32) -> Vec<Duration> {
        let began = Instant::now();
        self.turn(&[json!({ "key": "Enter" })]);
        while let Some(wake) = self.reply["wake"].as_u64() {
            thread::sleep(Duration::from_millis(wake));
            self.turn(&[]);
        }
        assert_ne!(self.reply["screen"]["announcement"]["result"], "", "{}", self.reply);
        vec![began.elapsed()]
    }
}

/// Does some work once a second. The browser with this index among `count` has its own part of that second.
fn time_each_second(index: u32, count: u32, mut work: impl FnMut(u32)) -> Vec<Duration> {
    let first = Instant::now() + Duration::from_secs(1) * index / count;
    let time = |second: u32| {
        thread::sleep((first + Duration::from_secs(second.into())).saturating_duration_since(Instant::now()));
        let began = Instant::now();
        work(second);
        began.elapsed()
    };
    (0..SECONDS).map(time).collect()
}

fn request(address: &str, line: &str, cookie: &str, body: &str) -> String {
    let mut stream = TcpStream::connect(address).expect("a connection");
    let headers = format!(
        "Host: {address}\r\nCookie: {cookie}\r\nContent-Type: application/json\r\nContent-Length: {}",
        body.len()
    );
    stream.write_all(format!("{line} HTTP/1.1\r\n{headers}\r\n\r\n{body}").as_bytes()).expect("a request");
    let mut response = String::new();
    stream.read_to_string(&mut response).expect("a response");
    response
}
