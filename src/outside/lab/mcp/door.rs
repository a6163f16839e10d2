//! The door itself: versions are agreed on, messages of a session taken in, tool calls read and carried out.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;

use parking_lot::Mutex;
use serde_json::{Map, Value, json};

use super::rpc::{self, Code, Message, wrong};
use super::sessions::{Session, Sessions, UnderWay};
use super::tools;
use crate::lab::ask::Ask;
use crate::lab::engine::{Engine, OnTheWay};
use crate::model::json::quote;

/// The versions of the protocol that are spoken, the newest first. 2025-03-26 alone has batches, and is left out.
pub const VERSIONS: [&str; 3] = ["2025-11-25", "2025-06-18", "2024-11-05"];

/// All that speaks MCP with this lab. Cloned, it is the same.
#[derive(Clone, Debug)]
pub struct Mcp {
    pub(super) engine: Engine,
    pub(super) sessions: Arc<Mutex<Sessions>>,
}

#[derive(Debug)]
pub(super) struct Call {
    id: Value,
    asked: Ask,
    /// The token under which its progress is told.
    progress: Option<Value>,
    pub(super) under_way: Arc<UnderWay>,
}

#[derive(Debug)]
pub(super) enum Ended {
    Answer(Value),
    /// Nobody waits for it any more.
    Stopped,
    /// Nothing will come; whether a fault has it so, which may end the session, or a fresh ledger.
    Dropped(bool),
}

impl Mcp {
    pub fn new(engine: Engine) -> Self {
        Self { engine, sessions: Arc::default() }
    }

    /// The tool call that a message is; else what is answered, if anything.
    pub(super) fn hear(
        &self,
        session: &Session,
        Message { id, method, params }: Message,
    ) -> Result<Call, Option<Value>> {
        let Some(id) = id else {
            if method == "notifications/cancelled"
                && let Some(id) = params.get("requestId")
            {
                session.cancel(id, &self.engine);
            }
            return Err(None);
        };
        let refuse = |code, message: &str| Err(Some(wrong(code, &id, message)));
        let result = match method.as_str() {
            "ping" => json!({}),
            "initialize" if session.agreed.get().is_some() => {
                return refuse(Code::Request, "this session has been initialized");
            }
            "initialize" => {
                let Some(asked) = params.get("protocolVersion").and_then(Value::as_str) else {
                    return refuse(Code::Params, "initialize takes a protocolVersion, a string such as 2025-06-18");
                };
                _ = session.agreed.set(());
                agreed(asked)
            }
            _ if session.agreed.get().is_none() => return refuse(Code::Request, "initialize comes first"),
            "tools/list" => json!({ "tools": self.tools() }),
            "tools/call" => return self.call(session, &id, params).map_err(Some),
            _ => {
                let allowed = "allowed: initialize, ping, tools/list, tools/call";
                return refuse(Code::Method, &format!("found the method {}; {allowed}", quote(&method)));
            }
        };
        Err(Some(rpc::result(&id, &result)))
    }

    fn tools(&self) -> Vec<Value> {
        let annotations = self.engine.setup().annotations;
        self.engine.see(|live, _| tools::of(&live.trace().scenario().contract, annotations))
    }

    /// Begins a call. Wrong arguments are answered by a result, which a model reads and mends.
    fn call(&self, session: &Session, id: &Value, mut params: Map<String, Value>) -> Result<Call, Value> {
        let refuse = |message: &str| wrong(Code::Params, id, message);
        let progress = params.get("_meta").and_then(|meta| meta.get("progressToken")).cloned();
        if progress.as_ref().is_some_and(|token| !rpc::is_token(token)) {
            return Err(refuse(&format!("progressToken: {}", rpc::TOKEN)));
        }
        let arguments = match params.remove("arguments") {
            None | Some(Value::Null) => Map::new(),
            Some(Value::Object(arguments)) => arguments,
            Some(_) => return Err(refuse("arguments: allowed: an object")),
        };
        let Some(Value::String(name)) = params.get("name") else {
            return Err(refuse("tools/call takes the name of a tool, a string"));
        };
        let tools = self.tools();
        let names: Vec<&str> = tools.iter().filter_map(|tool| tool["name"].as_str()).collect();
        if !names.contains(&name.as_str()) {
            return Err(refuse(&format!("found the tool {}, allowed: {}", quote(name), names.join(", "))));
        }
        let asked = tools::read(name, arguments).map_err(|wrong| {
            self.engine.note_refused(&wrong);
            rpc::result(id, &tools::wrong(&wrong))
        })?;
        let under_way = session.begin_call(id).map_err(|message| wrong(Code::Request, id, message))?;
        Ok(Call { id: id.clone(), asked, progress, under_way })
    }

    /// Carries a call out, unless it is given up before. `tell` sends what is told on the way. The client may come back after
    /// its connection broke where that can be `cut`; without it, the call is over then.
    pub(super) async fn carry_out(
        &self,
        Call { id, asked, progress, under_way }: Call,
        tell: impl Fn(Value) + Send + 'static,
        cut: Option<Box<dyn FnOnce() + Send>>,
    ) -> Ended {
        let in_hand = progress.map(|token| {
            let message = "the service has the request in hand";
            let params = json!({ "progressToken": token, "progress": 1, "total": 2, "message": message });
            let told = json!({ "jsonrpc": "2.0", "method": "notifications/progress", "params": params });
            Box::new(move || tell(told)) as _
        });
        let ticket = Arc::clone(&under_way.ticket);
        let run = self.engine.run();
        let on_the_way = OnTheWay { ticket, in_hand, cut, work: None };
        match unless(under_way.stopped.notified(), asked.carry_out(&self.engine, on_the_way)).await {
            None => Ended::Stopped,
            Some(None) => Ended::Dropped(self.engine.run() == run),
            Some(Some(said)) => Ended::Answer(tools::answer(&id, said, self.engine.setup().errors)),
        }
    }
}

/// The version that is asked for, or else the newest before it, which whoever asks may know as well; and who speaks.
fn agreed(asked: &str) -> Value {
    json!({
        "protocolVersion": VERSIONS.into_iter().find(|version| *version <= asked).unwrap_or(VERSIONS[0]),
        "capabilities": { "tools": { "listChanged": false } },
        "serverInfo": { "name": "payments", "title": "Payments", "version": env!("CARGO_PKG_VERSION") },
    })
}

/// Does the work, unless the other comes first: then none.
pub(in crate::lab) async fn unless<T>(other: impl Future, work: impl Future<Output = T>) -> Option<T> {
    let mut other = pin!(other);
    let mut work = pin!(work);
    poll_fn(|context| match work.as_mut().poll(context) {
        Poll::Ready(done) => Poll::Ready(Some(done)),
        Poll::Pending => other.as_mut().poll(context).map(|_| None),
    })
    .await
}
