//! Between a client and a server of its own, over stdio: what is struck is kept, and handed on when and as often as the
//! fault has it arrive; all else passes as it comes, byte for byte.

use std::collections::{HashMap, HashSet};
use std::ffi::OsString;
use std::fmt::Write as _;
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use hyper::header::{ACCEPT, HeaderMap};
use parking_lot::Mutex;
use serde_json::{Map, Value, json};
use tokio::runtime::Handle;
use tokio::sync::mpsc::{Sender, UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::oneshot;
use tokio::task::JoinSet;

use super::door::unless;
use super::rpc::{self, Code};
use super::sessions::{Session, UnderWay};
use super::stdio::{Line, Pipes};
use super::tools;
use crate::lab::ask::{Ask, take_key};
use crate::lab::child::Process;
use crate::lab::engine::{Ends, Engine, OnTheWay, Order};
use crate::model::key::names_key;
use crate::model::number::counted;
use crate::model::task::Args;
use crate::model::text::{cause, fits};
use crate::sim::live::Served;
use crate::trace::Refusal;

pub const MESSAGE_BYTES_MAX: usize = 4 * 1024 * 1024;
/// How long a service or a server behind the lab may take for what is struck.
pub(crate) const ANSWER_WITHIN: Duration = Duration::from_secs(120);
/// How long a client that says no more is still answered.
const READS_ON: Duration = Duration::from_millis(500);
/// How long the server may take to end once its client has gone.
pub const ENDS_WITHIN: Duration = Duration::from_secs(2);
/// The most tools that are known to only read.
const TOOLS_MAX: usize = 10_000;
/// What the ids of the lab's own requests begin with.
const OWN: &str = "retryscope-";

#[derive(Debug)]
pub struct Server {
    process: Process,
    pipes: Pipes,
    /// The names of the tools that are struck; `*` stands for any text. Where there are none, it is every tool that the server
    /// does not call read-only.
    struck: Vec<String>,
}

impl Server {
    /// Starts it, in a group of its own: what it starts ends with it.
    pub fn start(command: &[OsString], struck: Vec<String>) -> Result<Self, String> {
        let mut process = Process::start(command, |process| process.stdin(Stdio::piped()))?;
        let (Some(to), Some(from)) = process.take_pipes() else { return Err("the server has no pipes".to_owned()) };
        let pipes = Pipes::open(from, to, MESSAGE_BYTES_MAX);
        let (pipes, _) = pipes.map_err(|error| format!("the server cannot be followed: {}", cause(&error)))?;
        Ok(Self { process, pipes, struck })
    }
}

#[derive(Debug)]
struct Between {
    engine: Engine,
    struck: Vec<String>,
    server: Sender<String>,
    session: Session,
    shared: Mutex<Shared>,
}

#[derive(Debug)]
struct Shared {
    /// The lab's own requests that the server has not answered; none where it has gone, and answers no more.
    asked: Option<HashMap<String, oneshot::Sender<Value>>>,
    reads: Readers,
    /// The way to the client, until it has gone.
    client: Option<Sender<String>>,
}

/// The tools that only read, as their server says.
#[derive(Debug, Default)]
pub(crate) struct Readers(HashSet<String>);

impl Readers {
    /// Whether it is one of them that is called.
    pub(crate) fn have(&self, params: &Map<String, Value>) -> bool {
        self.0.contains(tool(params))
    }

    /// Takes them out of a message, where that is the list of tools.
    pub(crate) fn learn(&mut self, message: &Value) {
        let Some(tools) = message.pointer("/result/tools").and_then(Value::as_array) else { return };
        let reads = tools.iter().filter(|tool| tool.pointer("/annotations/readOnlyHint") == Some(&Value::Bool(true)));
        let room = TOOLS_MAX.saturating_sub(self.0.len());
        self.0.extend(reads.filter_map(|tool| tool.get("name")?.as_str()).take(room).map(str::to_owned));
    }
}

/// Passes messages between the client and its server until the run has ended. Whoever comes out of `ends` is then told.
pub async fn serve(pipes: Pipes, server: Server, engine: Engine, mut ends: UnboundedReceiver<Ends>) {
    let Pipes { from: mut from_client, to } = pipes;
    let Server { mut process, pipes: Pipes { from: mut from_server, to: server }, struck } = server;
    let shared = Mutex::new(Shared { asked: Some(HashMap::new()), reads: Readers::default(), client: Some(to) });
    let between = Arc::new(Between { engine, struck, server, session: Session::default(), shared });
    let mut passing = JoinSet::new();
    let own = Arc::clone(&between);
    passing.spawn(async move {
        while let Some(line) = from_client.recv().await {
            own.client_says(line).await;
        }
        // What it asked last may still be answered: a client may close its end first, and read on.
        tokio::time::sleep(READS_ON).await;
        own.part();
    });
    let own = Arc::clone(&between);
    passing.spawn(async move {
        while let Some(line) = from_server.recv().await {
            own.server_says(line).await;
        }
        own.engine.note_trouble("the server behind the lab has gone".to_owned(), true);
        own.shared.lock().asked = None;
        own.part();
    });
    // By then all that was under way has landed.
    if let Some(told) = ends.recv().await {
        between.engine.mind_new_words();
        _ = told.send(());
    }
    // Once nobody holds the way to it any more, the server sees its input end, and has a while to end by itself.
    between.part();
    passing.shutdown().await;
    drop(between);
    _ = tokio::task::spawn_blocking(move || process.wait_within(ENDS_WITHIN, &AtomicBool::new(false))).await;
}

impl Between {
    /// The client hears no more, and whatever it waited for it has hung up on. What is under way still lands.
    fn part(&self) {
        self.shared.lock().client = None;
        self.session.end();
    }

    async fn tell(&self, text: String) {
        let client = self.shared.lock().client.clone();
        if let Some(client) = client {
            _ = client.send(text).await;
        }
    }

    async fn client_says(self: &Arc<Self>, line: Line) {
        let line = match line {
            Ok(line) => line,
            Err(answer) => return self.tell(answer.to_string()).await,
        };
        match rpc::read(line.as_bytes()) {
            Ok(rpc::Message { id: Some(id), method, params }) if method == "tools/call" && self.takes(&params) => {
                match self.session.begin_call(&id) {
                    Ok(call) => _ = tokio::spawn(Arc::clone(self).answer(id, params, call)),
                    Err(message) => self.tell(rpc::wrong(Code::Request, &id, message).to_string()).await,
                }
            }
            // What a cancelled call stood for at the server goes on: it may have taken effect.
            Ok(rpc::Message { method, params, .. })
                if method == "notifications/cancelled"
                    && params.get("requestId").is_some_and(|id| self.session.cancel(id, &self.engine)) => {}
            // The server says by itself what is wrong with a message.
            _ => {
                mind_batch(&self.engine, line.as_bytes());
                _ = self.server.send(line).await;
            }
        }
    }

    fn takes(&self, params: &Map<String, Value>) -> bool {
        let is_named = self.struck.iter().any(|pattern| fits(pattern, tool(params)));
        is_named || (self.struck.is_empty() && !self.shared.lock().reads.have(params))
    }

    async fn answer(self: Arc<Self>, id: Value, params: Map<String, Value>, call: Arc<UnderWay>) {
        let run = self.engine.run();
        match unless(call.stopped.notified(), self.strike(params, &call)).await {
            Some(Some(mut answer)) => {
                answer["id"] = id;
                drop(call);
                self.tell(answer.to_string()).await;
            }
            // The session is dropped.
            Some(None) if self.engine.run() == run => self.part(),
            // The client has hung up, or a fresh ledger has begun.
            _ => {}
        }
    }

    /// What the client is answered; none where nothing will come.
    async fn strike(self: &Arc<Self>, params: Map<String, Value>, call: &UnderWay) -> Option<Value> {
        let (key, args) = asked(&params);
        let (reply, mut replies) = unbounded_channel();
        // What is due may be handed out from another thread.
        let own = Arc::clone(self);
        let here = Handle::current();
        let work = move |order| _ = here.spawn(Arc::clone(&own).work(order, params.clone(), reply.clone()));
        let ticket = Arc::clone(&call.ticket);
        let work = Some(Box::new(work) as _);
        let on_the_way = OnTheWay { ticket, work, ..OnTheWay::default() };
        let said = Ask::Charge { key, args }.carry_out(&self.engine, on_the_way).await?;
        let of_fault = |_| tools::answer(&Value::Null, said, self.engine.setup().errors);
        Some(replies.try_recv().unwrap_or_else(of_fault))
    }

    async fn server_says(&self, line: Line) {
        let line = match line {
            Ok(line) => line,
            Err(answer) => {
                let trouble =
                    format!("the server sent a line of more than {MESSAGE_BYTES_MAX} bytes, or one that is no text");
                self.engine.note_trouble(trouble, true);
                // Whoever waits for a struck call hears that no answer came: what the server did is not known.
                let waits = answer["id"].as_str().and_then(|id| self.waits_for(id));
                if waits.is_none() && !answer["id"].is_null() {
                    self.tell(answer.to_string()).await;
                }
                return;
            }
        };
        let value = serde_json::from_str::<Value>(&line).unwrap_or_default();
        self.shared.lock().reads.learn(&value);
        match value.get("id").and_then(Value::as_str).filter(|id| id.starts_with(OWN)) {
            // An answer that came too late is waited for by nobody.
            Some(id) => _ = self.waits_for(id).map(|waits| waits.send(value)),
            None => self.tell(line).await,
        }
    }

    /// Whoever waits for the answer to a request of the lab's own, and no longer will.
    fn waits_for(&self, id: &str) -> Option<oneshot::Sender<Value>> {
        self.shared.lock().asked.as_mut()?.remove(id)
    }

    /// Hands a struck call to the server, and takes down what it did.
    async fn work(self: Arc<Self>, order: Order, params: Map<String, Value>, reply: UnboundedSender<Value>) {
        let (tell, answered) = oneshot::channel();
        let id = format!("{OWN}{}-{}", order.run, order.request.number());
        self.shared.lock().asked.as_mut().map(|asked| asked.insert(id.clone(), tell));
        let asked = json!({ "jsonrpc": "2.0", "id": id, "method": "tools/call", "params": params });
        let answer = match self.server.send(asked.to_string()).await {
            Ok(()) => tokio::time::timeout(ANSWER_WITHIN, answered).await.ok().and_then(Result::ok),
            Err(_) => None,
        };
        self.waits_for(&id);
        let (served, made) = judged(answer.as_ref());
        let none = || rpc::result(&Value::Null, &tools::wrong("no answer came"));
        let made = made.filter(|_| served != Served::Done);
        self.engine.served(order, made, served, || _ = reply.send(answer.unwrap_or_else(none)));
    }
}

/// What a message of an agent's asks for.
#[derive(Debug)]
pub(crate) enum Asks {
    /// A tool is called: the message's id, and the tool's name and arguments.
    Call(Value, Map<String, Value>),
    Tools,
    Other,
}

impl Asks {
    /// None where the request is no agent's. Each that is one takes a stream of events as an answer (MCP 2025-11-25,
    /// Transports), and is a message of JSON-RPC or a list of some.
    pub(crate) fn of(headers: &HeaderMap, body: &[u8]) -> Option<Self> {
        let mut accepted = headers.get_all(ACCEPT).iter().filter_map(|value| value.to_str().ok());
        accepted.find(|value| value.contains("text/event-stream"))?;
        let mut message = serde_json::from_slice::<Value>(body).ok()?;
        message.pointer("/jsonrpc").or_else(|| message.pointer("/0/jsonrpc"))?;
        let [id, params] = ["id", "params"].map(|name| message.get_mut(name).map(Value::take));
        Some(match (message.get("method").and_then(Value::as_str), params) {
            (Some("tools/call"), Some(Value::Object(params))) => Self::Call(id.unwrap_or_default(), params),
            (Some("tools/list"), _) => Self::Tools,
            _ => Self::Other,
        })
    }
}

/// Calls that come as a batch pass, and what they do is not counted: that has to be known.
pub(crate) fn mind_batch(engine: &Engine, message: &[u8]) {
    let messages = if message.starts_with(b"[") { serde_json::from_slice(message) } else { Ok(Vec::<Value>::new()) };
    if messages.is_ok_and(|all| all.iter().any(|one| one["method"] == "tools/call")) {
        engine.mind(
            "Tools were called in a batch of messages, which no fault strikes: what they did is not known.",
            true,
        );
    }
}

/// Where the first event of a stream ends, if it does.
pub(crate) fn event_end(stream: &[u8]) -> Option<usize> {
    let after = |end: &[u8]| Some(stream.windows(end.len()).position(|part| part == end)? + end.len());
    after(b"\n\n").into_iter().chain(after(b"\n\r\n")).min()
}

/// The answer in a body, which is JSON or a stream of events that ends with it.
pub(crate) fn answer_in(body: &[u8]) -> Option<Value> {
    let events = body.split(|byte| *byte == b'\n').filter_map(|line| line.strip_prefix(b"data:"));
    let mut messages = [body].into_iter().chain(events).filter_map(|text| serde_json::from_slice::<Value>(text).ok());
    messages.find(|message| message.get("result").or_else(|| message.get("error")).is_some())
}

/// The name of the tool that is called.
fn tool(params: &Map<String, Value>) -> &str {
    params.get("name").and_then(Value::as_str).unwrap_or_default()
}

/// The key of a call, and what it asks for: the tool, and its arguments without the key.
pub(crate) fn asked(params: &Map<String, Value>) -> (Option<String>, Args) {
    let mut arguments = params.get("arguments").filter(|given| given.is_object()).cloned().unwrap_or_else(|| json!({}));
    let key = take_key(&mut arguments, &names_key);
    let asked = [("tool", params.get("name").cloned().unwrap_or_default()), ("arguments", arguments)];
    let asked = Args::new(asked.map(|(name, value)| (name.to_owned(), value)).into_iter().collect());
    (key, asked.expect("neither a customer nor an amount is among them"))
}

/// How often the server executed what: a line for each tool with its arguments, marked where that was more than once.
pub fn executions(engine: &Engine) -> String {
    let mut all: Vec<(u32, String)> = Vec::new();
    let (struck, at_least, notes) = engine.see(|live, _| {
        let effect = live.trace().scenario().task.effect();
        for made in live.charges() {
            // Tasks are numbered as they are first executed.
            if made.task.index() == all.len()
                && let Some(charge) = live.charge(made.charge)
            {
                all.push((live.charged_each()[all.len()], effect.shown(&charge.args).join(" ")));
            }
        }
        let at_least = if live.trace().knows_ledger() { "" } else { "at least " };
        (live.calls(), at_least, live.trace().observed().map_or_else(Vec::new, |observed| observed.notes.clone()))
    });
    let mut out = String::new();
    for note in notes {
        _ = writeln!(out, "Mind: {note}");
    }
    if struck == 0 {
        return out + "No call was struck. Without --match, tools that only read are not.\n";
    }
    if all.is_empty() {
        return out + &format!("Struck: {}. None was seen to succeed.\n", counted(struck, "call"));
    }
    out += "Executions, by tool and arguments:\n";
    for (times, what) in &all {
        _ = writeln!(out, "{} {times:>3}  {what}", if *times > 1 { "!" } else { " " });
    }
    let repeated = all.iter().filter(|(times, _)| *times > 1).count();
    out + &format!("Executed more than once: {at_least}{repeated} of {}\n", all.len())
}

/// What an answer says, and how many executions that is: a result that is no error is one. An error does not tell, unless it
/// is that of a request that is wrong (JSON-RPC 2.0, section 5.1).
pub(crate) fn judged(answer: Option<&Value>) -> (Served, Option<u32>) {
    let Some(answer) = answer else { return (Served::Failed, None) };
    match answer.get("result") {
        Some(result) if result.get("isError") == Some(&Value::Bool(true)) => (Served::Failed, None),
        Some(result) => {
            let replayed = result.pointer("/_meta/idempotentReplayed") == Some(&Value::Bool(true));
            if replayed { (Served::Replayed, Some(0)) } else { (Served::Done, Some(1)) }
        }
        None => {
            let code = answer.pointer("/error/code").and_then(Value::as_i64);
            let is_wrong = matches!(code, Some(-32_602..=-32_600));
            (Served::Refused(Refusal::Status { status: 400 }), is_wrong.then_some(0))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_an_answer_tells_is_known() {
        for (answer, made) in [
            (json!({ "result": { "content": [] } }), Some(1)),
            (json!({ "result": { "_meta": { "idempotentReplayed": true } } }), Some(0)),
            (json!({ "result": { "isError": true } }), None),
            (json!({ "error": { "code": -32_602 } }), Some(0)),
            (json!({ "error": { "code": -32_603 } }), None),
        ] {
            assert_eq!(judged(Some(&answer)).1, made, "{answer}");
        }
        assert_eq!(judged(None).1, None);
    }
}
