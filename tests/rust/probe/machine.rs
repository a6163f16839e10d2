//! An idempotent service as a state machine whose steps are data, so that a test can mutate one of them.

use std::collections::{HashMap, HashSet};
use std::io::{Read as _, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Duration;

use parking_lot::Mutex;
use serde_json::{Value, json};

use crate::probe::service::{Request, has_hung_up};

/// A list of steps. A request starts in `Main`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum State {
    Main,
    KeyRunning,
    KeyDone,
    KeyMismatch,
    Cancelled,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// Ends the request if its body is incomplete.
    ReadBody,
    ReadAnyBody,
    /// Locks a free key atomically, or moves to the state for a known one.
    Claim,
    /// The same without locking.
    Check,
    Lock,
    /// Checks and locks the key in two steps, and only then reads the body. Between the steps, every other open
    /// connection makes its check.
    ClaimBeforeBody,
    /// The first request with each key to come here pauses, and then starts again. So a later request overtakes it.
    FallBehind,
    /// Stores a 400 and ends, unless the body is JSON.
    Validate,
    Work,
    /// Moves to `Cancelled` if the client has hung up.
    Cancel,
    Commit,
    Store,
    Release,
    EvictOthers,
    /// Sends this request's own result.
    Respond,
    /// Sends the stored result, or refuses, as the style says.
    Repeat,
    SendStored,
    Busy,
    Refuse,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Busy {
    Conflict,
    RetryAfter,
    Wait,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Repeat {
    Marked,
    Unmarked,
    Refused,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Body {
    Id,
    /// The id is nested beside a new `response_id`.
    Envelope,
    /// No field is named like an id, and one changes with every response.
    OrderNumber,
    Constant,
}

/// Choices that make no service right or wrong.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Style {
    pub(crate) busy: Busy,
    pub(crate) repeat: Repeat,
    pub(crate) body: Body,
    /// How long [`Step::Work`] takes.
    pub(crate) work: Duration,
}

impl Style {
    pub(crate) const PLAIN: Self =
        Self { busy: Busy::Conflict, repeat: Repeat::Marked, body: Body::Id, work: Duration::from_millis(50) };
    /// For tests that need a request to arrive during a particular step, even on a busy machine.
    pub(crate) const SLOW: Self = Self { work: Duration::from_millis(200), ..Self::PLAIN };
}

pub(crate) type Program = HashMap<State, Vec<Step>>;

/// Replaces some consecutive steps of a state.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Mutation(pub(crate) State, pub(crate) &'static [Step], pub(crate) &'static [Step]);

impl Mutation {
    pub(crate) fn program(self) -> Program {
        let Self(state, old, new) = self;
        let mut program = correct_program();
        let steps = program.get_mut(&state).unwrap();
        let start = steps.windows(old.len()).position(|window| window == old).unwrap();
        steps.splice(start..start + old.len(), new.iter().copied());
        program
    }
}

fn correct_program() -> Program {
    use Step::{Cancel, Claim, Commit, ReadBody, Respond, Store, Validate, Work};
    Program::from([
        (State::Main, vec![ReadBody, Claim, Validate, Work, Cancel, Commit, Work, Store, Respond]),
        (State::KeyRunning, vec![Step::Busy]),
        (State::KeyDone, vec![Step::Repeat]),
        (State::KeyMismatch, vec![Step::Refuse]),
        (State::Cancelled, vec![Step::Release]),
    ])
}

#[derive(Clone)]
struct Entry {
    /// `None` until the body has been read.
    payload: Option<Value>,
    /// `None` while the key is locked.
    result: Option<u64>,
}

pub(crate) struct Machine {
    pub(crate) url: String,
    /// The key of each effect.
    pub(crate) ledger: Mutex<Vec<String>>,
    program: Program,
    style: Style,
    keys: Mutex<HashMap<String, Entry>>,
    /// The keys of which one request has fallen behind.
    delayed_keys: Mutex<HashSet<String>>,
    next_number: AtomicU64,
    /// Each connection holds a clone from being accepted until it checks its key in `ClaimBeforeBody`, or ends.
    unchecked: Arc<()>,
}

impl Machine {
    pub(crate) fn start(program: Program, style: Style) -> Arc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/orders", listener.local_addr().unwrap());
        let next_number = AtomicU64::new(1);
        let machine = Arc::new(Self {
            url,
            ledger: Mutex::default(),
            program,
            style,
            keys: Mutex::default(),
            delayed_keys: Mutex::default(),
            next_number,
            unchecked: Arc::default(),
        });
        let weak = Arc::downgrade(&machine);
        thread::spawn(move || {
            while let (Ok((stream, _)), Some(machine)) = (listener.accept(), weak.upgrade()) {
                let unchecked = Arc::clone(&machine.unchecked);
                thread::spawn(move || machine.serve(&stream, unchecked));
            }
        });
        machine
    }

    fn serve(&self, stream: &TcpStream, unchecked: Arc<()>) {
        let Some(request) = Request::read_head(stream) else { return };
        let key = request.header("idempotency-key").to_owned();
        let mut run =
            Run { machine: self, stream, key, request, result: self.number(), stored: 0, unchecked: Some(unchecked) };
        if run.request.method == "GET" {
            return run.send(200, "", &json!(self.ledger.lock().len()));
        }
        if run.key.is_empty() {
            run.request.read_body(stream);
            return run.send(400, "", &json!({ "error": "a key is required" }));
        }
        let mut state = Some(State::Main);
        while let Some(current) = state {
            state = self.program[&current].iter().try_for_each(|step| run.step(*step)).err().flatten();
        }
    }

    fn number(&self) -> u64 {
        self.next_number.fetch_add(1, Ordering::Relaxed)
    }
}

/// One request's way through the machine.
struct Run<'a> {
    machine: &'a Machine,
    stream: &'a TcpStream,
    request: Request,
    key: String,
    result: u64,
    /// The result that the key had when it was checked.
    stored: u64,
    unchecked: Option<Arc<()>>,
}

/// `Err` leaves the current state: for another one, or to end the request.
type Flow = Result<(), Option<State>>;

impl Run<'_> {
    fn step(&mut self, step: Step) -> Flow {
        let Machine { keys, ledger, style, .. } = self.machine;
        match step {
            Step::ReadBody if !self.request.read_body(self.stream) => return Err(None),
            Step::ReadAnyBody => _ = self.request.read_body(self.stream),
            Step::Claim | Step::Check => self.check(step == Step::Claim)?,
            Step::Lock => self.write_entry(None),
            Step::ClaimBeforeBody => self.claim_before_body()?,
            Step::FallBehind => {
                let is_first = self.machine.delayed_keys.lock().insert(self.key.clone());
                if is_first {
                    thread::sleep(style.work);
                    return Err(Some(State::Main));
                }
            }
            Step::Validate if self.request.body.is_null() => {
                self.write_entry(Some(0));
                return Err(None);
            }
            Step::Cancel if has_hung_up(self.stream) => return Err(Some(State::Cancelled)),
            Step::ReadBody | Step::Validate | Step::Cancel => {}
            Step::Work => thread::sleep(style.work),
            Step::Commit => ledger.lock().push(self.key.clone()),
            Step::Store => self.write_entry(Some(self.result)),
            Step::Release => _ = keys.lock().remove(&self.key),
            Step::EvictOthers => keys.lock().retain(|key, entry| *key == self.key || entry.result.is_none()),
            Step::Respond => self.send_result("", self.result),
            Step::SendStored => self.send_result("", self.stored),
            Step::Refuse => self.send(422, "", &json!({ "error": "another payload" })),
            Step::Repeat => match style.repeat {
                Repeat::Marked => self.send_result("idempotent-replayed: true\r\n", self.stored),
                Repeat::Unmarked => self.send_result("", self.stored),
                Repeat::Refused => self.send(409, "", &json!({ "error": "already done" })),
            },
            Step::Busy => match style.busy {
                Busy::Conflict => self.send(409, "", &json!({ "error": "request in progress" })),
                Busy::RetryAfter => self.send(409, "retry-after: 1\r\n", &json!({ "error": "conflict" })),
                Busy::Wait if has_hung_up(self.stream) => {}
                Busy::Wait => {
                    thread::sleep(style.work / 2);
                    return Err(Some(State::Main));
                }
            },
        }
        Ok(())
    }

    fn check(&mut self, locks: bool) -> Flow {
        let mut keys = self.machine.keys.lock();
        let Some(entry) = keys.get(&self.key) else {
            if locks {
                keys.insert(self.key.clone(), Entry { payload: Some(self.request.body.clone()), result: None });
            }
            return Ok(());
        };
        self.stored = entry.result.unwrap_or_default();
        Err(Some(match (&entry.payload, entry.result) {
            (Some(payload), _) if *payload != self.request.body => State::KeyMismatch,
            (_, Some(_)) => State::KeyDone,
            (_, None) => State::KeyRunning,
        }))
    }

    fn claim_before_body(&mut self) -> Flow {
        let keys = &self.machine.keys;
        let is_free = !keys.lock().contains_key(&self.key);
        self.unchecked = None;
        if is_free {
            self.wait_for_other_checks();
            keys.lock().insert(self.key.clone(), Entry { payload: None, result: None });
        }
        match (self.request.read_body(self.stream), is_free) {
            (true, true) => Ok(()),
            (true, false) => self.check(true),
            (false, true) => Err(Some(State::Cancelled)),
            (false, false) => Err(None),
        }
    }

    fn wait_for_other_checks(&self) {
        // Connections are accepted in order, so none is left in the backlog once this empty one has been served.
        let mut last = TcpStream::connect(self.stream.local_addr().unwrap()).unwrap();
        last.shutdown(Shutdown::Write).unwrap();
        _ = last.read(&mut [0]);

        while Arc::strong_count(&self.machine.unchecked) > 1 {
            thread::sleep(Duration::from_millis(1));
        }
    }

    fn write_entry(&self, result: Option<u64>) {
        self.machine.keys.lock().insert(self.key.clone(), Entry { payload: Some(self.request.body.clone()), result });
    }

    fn send_result(&self, headers: &str, id: u64) {
        let body = match self.machine.style.body {
            Body::Id => json!({ "id": id }),
            Body::Envelope => json!({ "response_id": self.machine.number(), "data": { "id": id } }),
            Body::OrderNumber => json!({ "order": format!("A-{id}"), "generated": self.machine.number() }),
            Body::Constant => json!({ "ok": true }),
        };
        self.send(201, headers, &body);
    }

    fn send(&self, status: u16, headers: &str, body: &Value) {
        let body = body.to_string();
        let response = format!("HTTP/1.1 {status} X\r\n{headers}content-length: {}\r\n\r\n{body}", body.len());
        _ = { self.stream }.write_all(response.as_bytes());
    }
}
