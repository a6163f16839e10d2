//! An MCP server that keeps its own count of orders.

use std::collections::HashMap;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread;
use std::time::Duration;

use crate::lab::sockets::open_with;
use flate2::Compression;
use flate2::write::GzEncoder;
use retryscope_tools::lab::Lab;
use retryscope_tools::lab::engine::Setup;
use retryscope_tools::lab::options::Options;
use retryscope_tools::lab::upstream::Upstream;
use serde_json::{Value, json};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Transport {
    #[default]
    Json,
    Gzip,
    Sse,
    /// With a byte order mark, a comment, CRLF, and JSON that spans several `data` lines.
    MultilineSse,
    /// HTTP+SSE of revision 2024-11-05.
    Legacy,
}

pub(super) const TRANSPORTS: [Transport; 5] =
    [Transport::Json, Transport::Gzip, Transport::Sse, Transport::MultilineSse, Transport::Legacy];

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Deduplication {
    #[default]
    None,
    /// By user and key, with `idempotentReplayed`.
    Marked,
    /// By user and key, without a marker.
    Silent,
    /// A defect: one user can receive another's result.
    AcrossUsers,
    /// A defect: the first order is reported as an error, and is not placed.
    FailsFirst,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum ResultStyle {
    #[default]
    Structured,
    /// "order 2"
    Numbered,
    /// "done"
    Constant,
    /// `input_required` first, then structured.
    AfterConfirmation,
    TaskHandle,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Behaviour {
    pub(super) transport: Transport,
    pub(super) deduplication: Deduplication,
    pub(super) style: ResultStyle,
}

#[derive(Default)]
pub(super) struct State {
    /// "user item" for each order.
    pub(super) orders: Vec<String>,
    pub(super) received: Vec<Value>,
    pub(super) disconnects: usize,
    keys: HashMap<String, usize>,
    legacy_streams: Vec<TcpStream>,
    has_failed: bool,
    is_closed: bool,
}

pub(super) struct Shop {
    address: SocketAddr,
    server: Arc<Server>,
}

struct Server {
    behaviour: Behaviour,
    state: Mutex<State>,
}

const SSE_HEAD: &str = "HTTP/1.1 200 OK\r\ncontent-type: Text/Event-Stream\r\nx-shop: 1\r\n\r\n";
const ACCEPTED: &[u8] = b"HTTP/1.1 202 Accepted\r\ncontent-length: 0\r\n\r\n";

impl Shop {
    pub(super) fn open(behaviour: Behaviour) -> Self {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let server = Arc::new(Server { behaviour, state: Mutex::default() });
        let shop = Self { address: listener.local_addr().unwrap(), server: Arc::clone(&server) };
        thread::spawn(move || {
            for stream in listener.incoming().flatten().take_while(|_| !server.state().is_closed) {
                let server = Arc::clone(&server);
                thread::spawn(move || server.serve(stream));
            }
        });
        shop
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.server.state()
    }

    pub(super) fn behind_lab(&self, setup: Setup, options: Options) -> Lab {
        self.behind_lab_matching("POST /*", setup, options)
    }

    pub(super) fn behind_lab_matching(&self, pattern: &str, setup: Setup, options: Options) -> Lab {
        let address = format!("http://{}", self.address).parse().unwrap();
        let upstream = Upstream { address, match_patterns: vec![pattern.parse().unwrap()], count: None, key: None };
        open_with(setup, Some(upstream), options)
    }
}

impl Drop for Shop {
    fn drop(&mut self) {
        self.state().is_closed = true;
        // Wakes the accept loop.
        _ = TcpStream::connect(self.address);
    }
}

impl Server {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }

    fn serve(&self, mut stream: TcpStream) -> io::Result<()> {
        stream.set_nodelay(true)?;
        let mut reader = BufReader::new(stream.try_clone()?);
        let head: Vec<String> =
            (&mut reader).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
        let field = |prefix: &str| head.iter().find_map(|line| line.strip_prefix(prefix)?.split(' ').next());
        if field("GET ").is_some() {
            let streams = &mut self.state().legacy_streams;
            streams.push(stream.try_clone()?);
            let endpoint = format!("http://{}/mcp?{}", stream.local_addr()?, streams.len() - 1);
            return write!(stream, "{SSE_HEAD}event: endpoint\ndata: {endpoint}\n\n");
        }
        let mut body = vec![0; field("content-length: ").map_or(0, |length| length.parse().unwrap())];
        reader.read_exact(&mut body)?;
        let message: Value = serde_json::from_slice(&body)?;
        self.state().received.push(message.clone());
        if message["id"].is_null() || message["method"].is_null() {
            return stream.write_all(ACCEPTED);
        }
        if message["params"]["name"] == "hang" {
            _ = stream.read(&mut [0]);
            self.state().disconnects += 1;
            return Ok(());
        }
        let asks = message["params"]["arguments"]["ask"] == true;
        if asks {
            self.ask_client(&mut stream)?;
        }
        let result = self.result(&message, field("authorization: ").unwrap_or_default());
        let response = json!({ "jsonrpc": "2.0", "id": message["id"], "result": result });
        if let Some(index) = field("POST /mcp?") {
            stream.write_all(ACCEPTED)?;
            return write!(self.state().legacy_streams[index.parse::<usize>().unwrap()], "data: {response}\n\n");
        }
        if asks { write!(stream, "data: {response}\n\n") } else { stream.write_all(&self.encode(&response)?) }
    }

    /// Sends a request on the response stream, and waits for the client's response.
    fn ask_client(&self, stream: &mut TcpStream) -> io::Result<()> {
        write!(
            stream,
            "{SSE_HEAD}data: {}\n\n",
            json!({ "jsonrpc": "2.0", "id": "q", "method": "elicitation/create" })
        )?;
        while !self.state().received.iter().any(|message| message["id"] == "q") {
            thread::sleep(Duration::from_millis(2));
        }
        Ok(())
    }

    fn encode(&self, response: &Value) -> io::Result<Vec<u8>> {
        let head = "HTTP/1.1 200 OK\r\ncontent-type: application/json\r\n";
        Ok(match self.behaviour.transport {
            Transport::Json | Transport::Legacy => format!("{head}\r\n{response}").into(),
            Transport::Gzip => {
                let mut encoder =
                    GzEncoder::new(format!("{head}content-encoding: gzip\r\n\r\n").into_bytes(), Compression::fast());
                encoder.write_all(response.to_string().as_bytes())?;
                encoder.finish()?
            }
            Transport::Sse => format!("{SSE_HEAD}event: message\ndata: {response}\n\n").into(),
            Transport::MultilineSse => {
                let data = format!("{response:#}").replace('\n', "\r\ndata:");
                format!("{SSE_HEAD}\u{feff}: hello\r\ndata:{data}\r\n\r\n").into()
            }
        })
    }

    fn result(&self, message: &Value, user: &str) -> Value {
        let params = &message["params"];
        let needs_input = self.behaviour.style == ResultStyle::AfterConfirmation && params["inputResponses"].is_null();
        match params["name"].as_str() {
            Some("order") if needs_input => json!({ "resultType": "input_required", "requestState": "s" }),
            Some("order" | "buy") => self.order(params, user),
            Some("reserve") => {
                json!({ "isError": true, "content": [{ "type": "text", "text": "Unknown tool: reserve" }] })
            }
            Some("count") => text(&self.state().orders.len().to_string()),
            _ => {
                json!({ "tools": [{ "name": "order" }, { "name": "count", "annotations": { "readOnlyHint": true } }] })
            }
        }
    }

    fn order(&self, params: &Value, user: &str) -> Value {
        let Behaviour { deduplication, style, .. } = self.behaviour;
        let mut state = self.state();
        if deduplication == Deduplication::FailsFirst && !std::mem::replace(&mut state.has_failed, true) {
            return json!({ "isError": true, "content": [], "ts": u64::MAX });
        }
        let arguments = &params["arguments"];
        let places = [
            &arguments["idempotencyKey"],
            &arguments["options"]["idempotency_key"],
            &params["_meta"]["idempotencyKey"],
        ];
        let next = state.orders.len() + 1;
        let number = match (places.into_iter().find_map(Value::as_str), deduplication) {
            (None, _) | (_, Deduplication::None) => next,
            (Some(key), Deduplication::AcrossUsers) => *state.keys.entry(key.to_owned()).or_insert(next),
            (Some(key), _) => *state.keys.entry(format!("{user} {key}")).or_insert(next),
        };
        let mut result = match style {
            ResultStyle::Numbered => text(&format!("order {number}")),
            ResultStyle::Constant => text("done"),
            ResultStyle::TaskHandle => {
                json!({ "resultType": "task", "taskId": format!("t{number}"), "status": "working" })
            }
            _ => json!({ "content": [], "structuredContent": { "id": u64::MAX - number as u64 } }),
        };
        if number == next {
            state.orders.push(format!("{user} {}", arguments["item"].as_str().unwrap_or_default()));
        } else if deduplication == Deduplication::Marked {
            result["_meta"] = json!({ "idempotentReplayed": true });
        }
        result
    }
}

fn text(text: &str) -> Value {
    json!({ "content": [{ "type": "text", "text": text }] })
}
