//! An idempotent service as a state machine whose steps are data, so that a test can mutate one of them.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::time::sleep;

use crate::probe::connection::{Connection, Request};

/// How long [`Step::Work`] takes.
const WORK: Duration = Duration::from_millis(50);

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
    /// Checks and locks the key in two steps, and only then reads the body. The steps are 1 ms apart.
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
}

impl Style {
    pub(crate) const PLAIN: Self = Self { busy: Busy::Conflict, repeat: Repeat::Marked, body: Body::Id };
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
    /// The key of each effect.
    pub(crate) ledger: Mutex<Vec<String>>,
    program: Program,
    style: Style,
    keys: Mutex<HashMap<String, Entry>>,
    /// The keys of which one request has fallen behind.
    delayed_keys: Mutex<HashSet<String>>,
    next_number: AtomicU64,
}

impl Machine {
    pub(crate) fn new(program: Program, style: Style) -> Arc<Self> {
        Arc::new(Self {
            ledger: Mutex::default(),
            program,
            style,
            keys: Mutex::default(),
            delayed_keys: Mutex::default(),
            next_number: AtomicU64::new(1),
        })
    }

    pub(crate) async fn serve(self: Arc<Self>, mut connection: Connection) {
        let Some(request) = connection.read_head().await else { return };
        let key = request.header("idempotency-key").to_owned();
        let mut run = Run { machine: &self, connection, key, request, result: self.number(), stored: 0 };
        if run.request.method == "GET" {
            let count = self.ledger.lock().len();
            return run.send(200, "", &json!(count)).await;
        }
        if run.key.is_empty() {
            run.read_body().await;
            return run.send(400, "", &json!({ "error": "a key is required" })).await;
        }

        let mut state = Some(State::Main);
        while let Some(current) = state {
            state = run.steps_of(current).await.err().flatten();
        }
    }

    fn number(&self) -> u64 {
        self.next_number.fetch_add(1, Ordering::Relaxed)
    }
}

/// One request's way through the machine.
struct Run<'a> {
    machine: &'a Machine,
    connection: Connection,
    request: Request,
    key: String,
    result: u64,
    /// The result that the key had when it was checked.
    stored: u64,
}

/// `Err` leaves the current state: for another one, or to end the request.
type Flow = Result<(), Option<State>>;

impl Run<'_> {
    async fn steps_of(&mut self, state: State) -> Flow {
        for step in &self.machine.program[&state] {
            self.step(*step).await?;
        }
        Ok(())
    }

    async fn step(&mut self, step: Step) -> Flow {
        let Machine { keys, ledger, style, .. } = self.machine;
        match step {
            Step::ReadBody if !self.read_body().await => return Err(None),
            Step::ReadAnyBody => _ = self.read_body().await,
            Step::Claim | Step::Check => self.check(step == Step::Claim)?,
            Step::Lock => self.write_entry(None),
            Step::ClaimBeforeBody => self.claim_before_body().await?,
            Step::FallBehind => {
                let is_first = self.machine.delayed_keys.lock().insert(self.key.clone());
                if is_first {
                    sleep(WORK).await;
                    return Err(Some(State::Main));
                }
            }
            Step::Validate if self.request.body.is_null() => {
                self.write_entry(Some(0));
                return Err(None);
            }
            Step::Cancel if self.connection.has_hung_up().await => return Err(Some(State::Cancelled)),
            Step::ReadBody | Step::Validate | Step::Cancel => {}
            Step::Work => sleep(WORK).await,
            Step::Commit => ledger.lock().push(self.key.clone()),
            Step::Store => self.write_entry(Some(self.result)),
            Step::Release => _ = keys.lock().remove(&self.key),
            Step::EvictOthers => keys.lock().retain(|key, entry| *key == self.key || entry.result.is_none()),
            Step::Respond => self.send_result("", self.result).await,
            Step::SendStored => self.send_result("", self.stored).await,
            Step::Refuse => self.send(422, "", &json!({ "error": "another payload" })).await,
            Step::Repeat => match style.repeat {
                Repeat::Marked => self.send_result("idempotent-replayed: true\r\n", self.stored).await,
                Repeat::Unmarked => self.send_result("", self.stored).await,
                Repeat::Refused => self.send(409, "", &json!({ "error": "already done" })).await,
            },
            Step::Busy => match style.busy {
                Busy::Conflict => self.send(409, "", &json!({ "error": "request in progress" })).await,
                Busy::RetryAfter => self.send(409, "retry-after: 1\r\n", &json!({ "error": "conflict" })).await,
                Busy::Wait if self.connection.has_hung_up().await => {}
                Busy::Wait => {
                    sleep(WORK / 2).await;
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

    async fn claim_before_body(&mut self) -> Flow {
        let keys = &self.machine.keys;
        let is_free = !keys.lock().contains_key(&self.key);
        if is_free {
            sleep(Duration::from_millis(1)).await;
            keys.lock().insert(self.key.clone(), Entry { payload: None, result: None });
        }
        match (self.read_body().await, is_free) {
            (true, true) => Ok(()),
            (true, false) => self.check(true),
            (false, true) => Err(Some(State::Cancelled)),
            (false, false) => Err(None),
        }
    }

    async fn read_body(&mut self) -> bool {
        self.connection.read_body(&mut self.request).await
    }

    fn write_entry(&self, result: Option<u64>) {
        self.machine.keys.lock().insert(self.key.clone(), Entry { payload: Some(self.request.body.clone()), result });
    }

    async fn send_result(&mut self, headers: &str, id: u64) {
        let body = match self.machine.style.body {
            Body::Id => json!({ "id": id }),
            Body::Envelope => json!({ "response_id": self.machine.number(), "data": { "id": id } }),
            Body::OrderNumber => json!({ "order": format!("A-{id}"), "generated": self.machine.number() }),
            Body::Constant => json!({ "ok": true }),
        };
        self.send(201, headers, &body).await;
    }

    async fn send(&mut self, status: u16, headers: &str, body: &Value) {
        let body = body.to_string();
        let response = format!("HTTP/1.1 {status} X\r\n{headers}content-length: {}\r\n\r\n{body}", body.len());
        self.connection.send(response.as_bytes()).await;
    }
}
