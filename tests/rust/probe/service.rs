//! An order service with switchable defects. It keeps its own list of rows, independent of the probe's count.

use std::collections::HashMap;
use std::io::Write as _;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use std::{fs, process, thread};

use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::time::{Instant, sleep};

use crate::probe::connection::{Connection, Request};

/// Numbers the services, the keys and the orders.
static NEXT_NUMBER: AtomicU64 = AtomicU64::new(1);

fn next_number() -> u64 {
    NEXT_NUMBER.fetch_add(1, Ordering::Relaxed)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Quirk {
    // Defects.
    IgnoresKey,
    /// Replays the response, but runs the handler again.
    WritesOnReplay,
    /// The same, 300 ms later.
    WritesLateOnReplay,
    NoLock,
    ForgetsOnHangUp,
    StuckOnHangUp,
    /// Rolls back the row, but keeps the stored response.
    RollsBackOnHangUp,
    /// Shares keys between users, and refuses a repeat by quoting the stored response.
    LeaksInRefusal,
    IgnoresBody,
    BodyInKey,
    /// Keeps keys apart for each spelling of a body.
    BytesInKey,
    /// Writes in the background, and forgets the key once it has done so.
    ForgetsWhenWritten,
    KeyedByPayload,
    FingerprintsTracing,
    SharedByUsers,
    /// Stores every request without a key under the empty key.
    SharesEmptyKey,
    SharedByRoutes,
    StuckOnError,
    WritesBeforeError,
    ShortRetention,
    /// Pauses for 4.5 s before the tenth request with a key, which begins the second burst of a diagnosis.
    Stalls,
    KeysInMemory,
    EmptyReplay,
    /// Keeps keys apart for each MCP session.
    KeyedBySession,
    /// Keeps keys apart for each port.
    KeyedByInstance,
    /// Takes turns among this many workers, each with its own keys.
    Workers(u64),
    /// Remembers only this many of the latest keys.
    KeepsKeys(usize),
    /// Commits half of a body, and replays that success.
    AcceptsHalfBody,
    /// Replays the response that it stored last, whichever key that belongs to.
    ReplaysLatest,
    /// Its handler fails with a message that sounds like a lock.
    FailsAsLocked,
    /// Reads all rows, works, and saves them with the new one, without a lock.
    OverwritesRows,
    // Harmless variations.
    /// Answers a request for a locked key with this success status, and "processing".
    LockIsSuccess(u16),
    LosesLocation,
    RefusesRepeats,
    /// Takes every repeat for a changed payload.
    FingerprintsTime,
    /// Answers every completed repeat with a 409 that has this message.
    Conflict(&'static str),
    /// Answers every repeat with this error, whether or not its body has changed. `$ORIGINAL` quotes the result.
    RefusesUsedKey(u16, &'static str),
    RequiresKey,
    WaitsForLock,
    LockIs500,
    NoReplayMarker,
    ConstantResponse,
    Queued,
    TwoRowsPerOrder,
    UniqueItems,
    /// With `UniqueItems`, answers an existing item with 500 instead of 409.
    UnhandledConflict,
    CountsPerUser,
    KeyInBody,
    EchoesCredentials,
    Gzip,
    /// Compares the bytes of a body, and not its value.
    RawFingerprint,
    /// Replays an error instead of releasing the key.
    StoresErrors,
    /// Replays every stored body with the status 200.
    LosesStatus,
    /// The handler's error has a body that does not look like one.
    ErrorWithoutSign,
    ShortKeys,
    KeyInPath,
    /// Answers every seventh write with 429, and all others until its `Retry-After` has passed.
    RateLimit,
    /// Answers with `status` and a long `Retry-After`, once it has received this many writes.
    Quota {
        writes: u64,
        status: u16,
    },
    /// Answers 503 without `Retry-After`, once it has received this many writes.
    BareLimit(u64),
    /// Wraps each result in an envelope, and names no field like an id.
    OrderNumbers,
    /// Responds with an `authorId` for each operation, and a `commentId` for each row.
    TwoIds,
    /// Responds with this JSON and no replay marker. `$ID` is the id, and `$ROWS` the number of rows for its item.
    Responds(&'static str),
    McpSessions,
    McpStateless,
    ChecksMcpHeaders,
    /// Answers a count only in the media type of its writes.
    VendorType,
    // Unusable counts.
    PageOfFive,
    OtherWriter,
    /// The page is full after the first effect of a failing request.
    PageFullAfterError,
    /// Only the very first effect is prompt.
    SlowWorker,
}

#[derive(Clone)]
struct Response {
    status: u16,
    headers: String,
    body: Value,
}

fn error(status: u16, message: &str) -> Response {
    Response { status, headers: String::new(), body: json!({ "error": message }) }
}

#[derive(Clone)]
struct Entry {
    fingerprint: String,
    created: Instant,
    /// Higher for a later key, even within one instant.
    number: u64,
    /// `None` while the handler runs.
    response: Option<Response>,
}

#[derive(Clone, Default)]
pub(crate) struct Row {
    pub(crate) key: String,
    user: String,
    item: Value,
}

#[derive(Default)]
pub(crate) struct Service {
    pub(crate) url: String,
    /// A directory for this test. Creating the file `restarted` in it simulates a restart.
    pub(crate) dir: PathBuf,
    pub(crate) rows: Mutex<Vec<Row>>,
    pub(crate) connections: Mutex<usize>,
    pub(crate) writes_received: Mutex<u64>,
    /// Requests that came before a `Retry-After` had passed.
    pub(crate) early_requests: Mutex<usize>,
    blocked_until: Mutex<Option<Instant>>,
    quirks: Vec<Quirk>,
    keys: Mutex<HashMap<String, Entry>>,
    requests_by_key: Mutex<HashMap<String, usize>>,
}

impl Service {
    /// A service for the simulated clock. Nothing listens at its URL.
    pub(crate) fn new(quirks: &[Quirk]) -> Arc<Self> {
        Self::at("127.0.0.1:1", quirks)
    }

    /// A service on a loopback port, with the real clock.
    pub(crate) fn start(quirks: &[Quirk]) -> Arc<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
        let service = Self::at(&listener.local_addr().unwrap().to_string(), quirks);

        let weak = Arc::downgrade(&service);
        let accept = async move {
            while let (Ok((stream, _)), Some(service)) = (listener.accept().await, weak.upgrade()) {
                tokio::spawn(service.serve(Connection::new(stream)));
            }
        };
        thread::spawn(move || runtime.block_on(accept));
        service
    }

    fn at(address: &str, quirks: &[Quirk]) -> Arc<Self> {
        let dir = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(format!("probe-{}-{}", process::id(), next_number()));
        _ = fs::remove_dir_all(&dir);
        fs::create_dir_all(&dir).unwrap();
        Arc::new(Self { url: format!("http://{address}/orders"), dir, quirks: quirks.to_vec(), ..Self::default() })
    }

    fn has(&self, quirk: Quirk) -> bool {
        self.quirks.contains(&quirk)
    }

    pub(crate) async fn serve(self: Arc<Self>, mut connection: Connection) {
        *self.connections.lock() += 1;
        let Some(mut request) = connection.read_head().await else { return };
        if !connection.read_body(&mut request).await {
            if !self.has(Quirk::AcceptsHalfBody) {
                return;
            }
            request.body = json!({ "item": "half" });
        }
        if self.has(Quirk::McpSessions) || self.has(Quirk::McpStateless) {
            return self.serve_mcp(request, connection).await;
        }
        let mut response =
            if self.has(Quirk::VendorType) && request.header("content-type") != "application/vnd.shop+json" {
                error(415, "unknown media type")
            } else if request.method == "GET" || request.path == "/count" {
                self.count(&request)
            } else {
                self.post(&request, &mut connection).await
            };
        if self.has(Quirk::OrderNumbers) && response.status == 201 {
            let number = format!("A-{}", response.body["id"]);
            response.body = json!({ "number": number, "generated": *self.connections.lock() });
            response.headers.clear();
        }
        if self.has(Quirk::TwoIds) && response.status == 201 {
            let rows = self.rows.lock().iter().filter(|row| row.item == response.body["item"]).count();
            let id = &response.body["id"];
            response.body = json!({ "authorId": id, "commentId": format!("{id}-{rows}") });
            response.headers.clear();
        }
        if let Some(Quirk::Responds(template)) = self.quirks.iter().find(|quirk| matches!(quirk, Quirk::Responds(_)))
            && response.status == 201
        {
            let rows = self.rows.lock().iter().filter(|row| row.item == response.body["item"]).count();
            let body = template.replace("$ID", &response.body["id"].to_string()).replace("$ROWS", &rows.to_string());
            response.body = serde_json::from_str(&body).unwrap();
            response.headers.clear();
        }
        if self.has(Quirk::EchoesCredentials) && response.body.is_object() {
            response.body["echo"] = json!([request.header("authorization"), request.path, request.body["password"]]);
        }
        let mut body = response.body.to_string().into_bytes();
        if self.has(Quirk::Gzip) {
            let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
            encoder.write_all(&body).unwrap();
            body = encoder.finish().unwrap();
            response.headers += "content-encoding: gzip\r\n";
        }
        let head =
            format!("HTTP/1.1 {} X\r\n{}content-length: {}\r\n\r\n", response.status, response.headers, body.len());
        connection.send(&[head.into_bytes(), body].concat()).await;
    }

    /// Presents `post` as the tool `order`, and answers in an event stream.
    async fn serve_mcp(self: &Arc<Self>, mut request: Request, mut connection: Connection) {
        let message = request.body.take();
        request.body = message["params"]["arguments"].clone();
        let has_sessions = self.has(Quirk::McpSessions);
        let schema = json!({ "properties": { "item": { "x-mcp-header": "Item" }, "idempotencyKey": {} } });
        let lacks_header =
            self.has(Quirk::ChecksMcpHeaders) && request.body["item"] != request.header("mcp-param-item");
        let (member, content) = match (message["method"].as_str().unwrap(), message["params"]["name"].as_str()) {
            ("initialize", _) if has_sessions => ("result", json!({ "protocolVersion": "2025-06-18" })),
            _ if has_sessions && request.header("mcp-session-id").is_empty() => ("error", json!({ "code": -32_600 })),
            ("tools/list", _) => {
                ("result", json!({ "tools": [{ "name": "order", "inputSchema": schema }, { "name": "count" }] }))
            }
            (_, Some("count")) => ("result", json!({ "structuredContent": { "result": self.rows.lock().len() } })),
            (_, Some("order")) if lacks_header => ("error", json!({ "code": -32_020 })),
            (_, Some("order")) => {
                let Response { status, body, .. } = self.post(&request, &mut connection).await;
                let error = body["error"].as_str().or_else(|| body["note"].as_str());
                let text = error.map_or_else(|| format!("created order {}", body["id"]), str::to_owned);
                ("result", json!({ "content": [{ "type": "text", "text": text }], "isError": status >= 400 }))
            }
            _ => ("error", json!({ "code": -32_601 })),
        };
        let event = json!({ "jsonrpc": "2.0", "id": message["id"], member: content });
        let session = *self.connections.lock();
        let head = format!("HTTP/1.1 200 OK\r\ncontent-type: text/event-stream\r\nmcp-session-id: s{session}\r\n\r\n");
        connection.send(format!("{head}: hello\n\ndata: {event}\n\n").as_bytes()).await;
    }

    fn count(&self, request: &Request) -> Response {
        let mut rows = self.rows.lock();
        if self.has(Quirk::OtherWriter) {
            rows.push(Row::default());
        }
        let visible =
            rows.iter().filter(|row| !self.has(Quirk::CountsPerUser) || row.user == request.header("authorization"));
        let page = match rows.iter().position(|row| row.item == "boom") {
            Some(index) if self.has(Quirk::PageFullAfterError) => index + 1,
            _ if self.has(Quirk::PageOfFive) => 5,
            _ => usize::MAX,
        };
        Response { status: 200, headers: String::new(), body: visible.take(page).map(|row| row.item.clone()).collect() }
    }

    fn key<'a>(&self, request: &'a Request) -> &'a str {
        if self.has(Quirk::KeyInBody) {
            request.body["ref"].as_str().unwrap_or_default()
        } else if self.has(Quirk::McpSessions) || self.has(Quirk::McpStateless) {
            request.body["idempotencyKey"].as_str().unwrap_or_default()
        } else if self.has(Quirk::KeyInPath) {
            &request.path
        } else {
            request.header("idempotency-key")
        }
    }

    /// The idempotency layer.
    async fn post(self: &Arc<Self>, request: &Request, connection: &mut Connection) -> Response {
        let turn = {
            let mut received = self.writes_received.lock();
            *received += 1;
            *received
        };
        let worker =
            self.quirks.iter().find_map(|quirk| if let Quirk::Workers(n) = quirk { Some(turn % n) } else { None });
        if self.has(Quirk::KeysInMemory) && fs::remove_file(self.dir.join("restarted")).is_ok() {
            self.keys.lock().clear();
        }
        for quirk in &self.quirks {
            if let Quirk::Quota { writes, status } = *quirk
                && turn > writes
            {
                return Response { headers: "retry-after: 600\r\n".to_owned(), ..error(status, "no quota left") };
            }
            if matches!(*quirk, Quirk::BareLimit(writes) if turn > writes) {
                return error(503, "");
            }
        }
        let key = self.key(request);
        if self.has(Quirk::Stalls) && self.is_tenth_request_with(key) {
            sleep(Duration::from_millis(4_500)).await;
        }
        if self.has(Quirk::RateLimit) && self.is_rate_limited() {
            return Response { headers: "retry-after: 0.3\r\n".to_owned(), ..error(429, "slow down") };
        } else if self.has(Quirk::ShortKeys) && key.len() > 16 {
            return error(400, "the key is too long");
        } else if request.header("authorization") == "Bearer expired" {
            return error(401, "bad token");
        } else if !request.body["item"].is_string() {
            return error(422, "item is required");
        } else if key.is_empty() && self.has(Quirk::RequiresKey) {
            return error(400, "a key is required");
        } else if (key.is_empty() && !self.has(Quirk::SharesEmptyKey)) || self.has(Quirk::IgnoresKey) {
            return self.handle(request).await;
        }
        let body = request.body.to_string();
        let bytes = String::from_utf8_lossy(&request.bytes);
        let slot = [
            if self.has(Quirk::BytesInKey) { &bytes } else { "" },
            if self.has(Quirk::KeyedByPayload) { &body } else { key },
            if self.has(Quirk::BodyInKey) { &body } else { "" },
            if self.has(Quirk::SharedByUsers) || self.has(Quirk::LeaksInRefusal) {
                ""
            } else {
                request.header("authorization")
            },
            if self.has(Quirk::SharedByRoutes) { "" } else { &request.path },
            if self.has(Quirk::KeyedBySession) { request.header("mcp-session-id") } else { "" },
            if self.has(Quirk::KeyedByInstance) { request.header("host") } else { "" },
            &worker.unwrap_or_default().to_string(),
        ]
        .join("|");
        let body = if self.has(Quirk::RawFingerprint) { bytes.into() } else { body };
        let fingerprint = body + if self.has(Quirk::FingerprintsTracing) { request.header("traceparent") } else { "" };
        let entry = Entry { fingerprint, created: Instant::now(), number: next_number(), response: None };
        if let Some(response) = self.claim(&slot, &entry, request).await {
            return response;
        }
        let response = self.handle(request).await;
        let failed = response.status >= 400;
        let hung_up = connection.has_hung_up().await;
        if hung_up && self.has(Quirk::RollsBackOnHangUp) {
            self.rows.lock().retain(|row| row.key != key);
        }
        if (failed && self.has(Quirk::StuckOnError)) || (hung_up && self.has(Quirk::StuckOnHangUp)) {
            // The lock stays.
        } else if (failed && !self.has(Quirk::StoresErrors)) || (hung_up && self.has(Quirk::ForgetsOnHangUp)) {
            self.keys.lock().remove(&slot);
        } else {
            self.keys.lock().insert(slot, Entry { response: Some(response.clone()), ..entry });
        }
        response
    }

    fn is_tenth_request_with(&self, key: &str) -> bool {
        let mut requests = self.requests_by_key.lock();
        *requests.entry(key.to_owned()).and_modify(|count| *count += 1).or_insert(1) == 10
    }

    fn is_rate_limited(&self) -> bool {
        let mut blocked_until = self.blocked_until.lock();
        if blocked_until.is_some_and(|end| Instant::now() < end) {
            *self.early_requests.lock() += 1;
            return true;
        }
        let is_limited = self.writes_received.lock().is_multiple_of(7);
        *blocked_until = is_limited.then(|| Instant::now() + Duration::from_millis(300));
        is_limited
    }

    /// Takes the key, or returns the response for a key that is already taken.
    async fn claim(self: &Arc<Self>, slot: &str, entry: &Entry, request: &Request) -> Option<Response> {
        loop {
            let known = self.find_or_lock(slot, entry)?;
            for quirk in &self.quirks {
                if let (Quirk::RefusesUsedKey(status, message), Some(stored)) = (quirk, &known.response) {
                    let mut refusal = error(*status, message);
                    if *message == "$ORIGINAL" {
                        refusal.body = json!({ "original": stored.body });
                    }
                    return Some(refusal);
                }
            }
            let differs = known.fingerprint != entry.fingerprint || self.has(Quirk::FingerprintsTime);
            if differs && !self.has(Quirk::IgnoresBody) {
                return Some(error(422, "the key was used for another request"));
            }
            match known.response {
                Some(stored) => return Some(self.replay(stored, request)),
                None if self.has(Quirk::WaitsForLock) => sleep(Duration::from_millis(5)).await,
                None if self.has(Quirk::LockIsSuccess(200)) || self.has(Quirk::LockIsSuccess(202)) => {
                    let status = if self.has(Quirk::LockIsSuccess(200)) { 200 } else { 202 };
                    let id = (status == 202).then_some(("id".to_owned(), json!(0)));
                    let body = id.into_iter().chain([("item".to_owned(), json!("still processing"))]).collect();
                    return Some(Response { status, headers: String::new(), body: Value::Object(body) });
                }
                None => return Some(error(if self.has(Quirk::LockIs500) { 500 } else { 409 }, "in progress")),
            }
        }
    }

    /// The entry of a known key. A new key is locked instead.
    fn find_or_lock(&self, slot: &str, entry: &Entry) -> Option<Entry> {
        let mut keys = self.keys.lock();
        keys.retain(|_, known| !self.has(Quirk::ShortRetention) || known.created.elapsed() < Duration::from_secs(4));
        if let Some(known) = keys.get(slot) {
            return Some(known.clone());
        }

        self.evict(&mut keys);
        if !self.has(Quirk::NoLock) {
            keys.insert(slot.to_owned(), entry.clone());
        }
        None
    }

    /// Makes room for a new key among the completed ones.
    fn evict(&self, keys: &mut HashMap<String, Entry>) {
        let mut newest: Vec<u64> = keys.values().map(|entry| entry.number).collect();
        newest.sort_by(|one, other| other.cmp(one));
        keys.retain(|_, entry| {
            let rank = newest.iter().position(|number| *number == entry.number).unwrap();
            !self.quirks.iter().any(|quirk| matches!(quirk, Quirk::KeepsKeys(kept) if rank + 1 >= *kept))
        });
    }

    fn replay(self: &Arc<Self>, mut stored: Response, request: &Request) -> Response {
        for quirk in &self.quirks {
            match quirk {
                Quirk::RefusesRepeats => return error(409, "already done"),
                Quirk::Conflict(message) => return error(409, message),
                Quirk::LeaksInRefusal => {
                    let mut refusal = error(409, "already done");
                    refusal.body["original"] = stored.body;
                    return refusal;
                }
                Quirk::WritesOnReplay => self.write(request),
                Quirk::WritesLateOnReplay => self.write_later(request, Duration::from_millis(300)),
                Quirk::ReplaysLatest => {
                    let keys = self.keys.lock();
                    let latest =
                        keys.values().filter(|entry| entry.response.is_some()).max_by_key(|entry| entry.number);
                    stored = latest.and_then(|entry| entry.response.clone()).unwrap_or(stored);
                }
                Quirk::LosesStatus => stored.status = 200,
                Quirk::LosesLocation => stored.headers.clear(),
                Quirk::EmptyReplay => stored = Response { status: 200, headers: String::new(), body: json!({}) },
                _ => {}
            }
        }
        if !self.has(Quirk::NoReplayMarker) {
            stored.headers += "Idempotent-Replayed: True\r\n";
        }
        stored
    }

    async fn handle(self: &Arc<Self>, request: &Request) -> Response {
        sleep(Duration::from_millis(20)).await;
        let item = &request.body["item"];
        if item == "boom" {
            if self.has(Quirk::WritesBeforeError) {
                self.write(request);
            }
            if self.has(Quirk::ErrorWithoutSign) {
                return Response { status: 500, headers: String::new(), body: json!({ "note": "see the stock" }) };
            }
            let is_locked = self.has(Quirk::FailsAsLocked);
            return if is_locked { error(409, "the database is locked") } else { error(500, "the handler failed") };
        }
        if self.has(Quirk::UniqueItems) && self.rows.lock().iter().any(|row| row.item == *item) {
            let status = if self.has(Quirk::UnhandledConflict) { 500 } else { 409 };
            return error(status, "this item exists");
        }
        let status = if self.has(Quirk::Queued) {
            self.write_later(request, Duration::from_millis(100));
            202
        } else if self.has(Quirk::ForgetsWhenWritten) {
            self.write_later(request, Duration::from_millis(600));
            201
        } else if self.has(Quirk::SlowWorker) && !self.rows.lock().is_empty() {
            self.write_later(request, Duration::from_secs(3));
            201
        } else if self.has(Quirk::OverwritesRows) {
            let mut rows = self.rows.lock().clone();
            sleep(Duration::from_millis(100)).await;
            rows.push(self.row(request));
            *self.rows.lock() = rows;
            201
        } else {
            self.write(request);
            201
        };
        if self.has(Quirk::ConstantResponse) {
            return Response { status, headers: String::new(), body: json!({ "ok": true, "item": item }) };
        }
        let id = next_number();
        Response { status, headers: format!("location: /orders/{id}\r\n"), body: json!({ "id": id, "item": item }) }
    }

    fn row(&self, request: &Request) -> Row {
        Row {
            key: self.key(request).into(),
            user: request.header("authorization").into(),
            item: request.body["item"].clone(),
        }
    }

    fn write(&self, request: &Request) {
        self.rows.lock().extend(vec![self.row(request); if self.has(Quirk::TwoRowsPerOrder) { 2 } else { 1 }]);
    }

    fn write_later(self: &Arc<Self>, request: &Request, delay: Duration) {
        let service = Arc::clone(self);
        let row = self.row(request);
        tokio::spawn(async move {
            sleep(delay).await;
            if service.has(Quirk::ForgetsWhenWritten) {
                service.keys.lock().retain(|slot, _| !slot.contains(&row.key));
            }
            service.rows.lock().push(row);
        });
    }
}
