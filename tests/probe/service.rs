//! An order service with switchable defects. It keeps its own list of rows, independent of the probe's count.

use std::collections::HashMap;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::thread;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use serde_json::{Value, json};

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
    KeyedByPayload,
    FingerprintsTracing,
    SharedByUsers,
    SharedByRoutes,
    StuckOnError,
    WritesBeforeError,
    ShortRetention,
    KeysInMemory,
    EmptyReplay,
    // Harmless variations.
    LosesLocation,
    RefusesRepeats,
    RequiresKey,
    WaitsForLock,
    LockIs500,
    NoReplayMarker,
    ConstantResponse,
    Queued,
    TwoRowsPerOrder,
    UniqueItems,
    CountsPerUser,
    KeyInBody,
    EchoesCredentials,
    Gzip,
    // Unusable counts.
    PageOfFive,
    OtherWriter,
}

struct Request {
    method: String,
    path: String,
    headers: HashMap<String, String>,
    body: Value,
}

impl Request {
    fn read(stream: &TcpStream) -> Option<Self> {
        let mut reader = BufReader::new(stream);
        let head: Vec<_> = reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
        let mut words = head.first()?.split(' ').map(str::to_owned);
        let fields = head.iter().filter_map(|line| line.split_once(": "));
        let headers: HashMap<_, _> = fields.map(|(name, value)| (name.to_lowercase(), value.to_owned())).collect();
        let mut body = vec![0; headers.get("content-length").map_or(0, |length| length.parse().unwrap())];
        reader.read_exact(&mut body).ok()?;
        Some(Self {
            method: words.next()?,
            path: words.next()?,
            headers,
            body: serde_json::from_slice(&body).unwrap_or_default(),
        })
    }

    fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", String::as_str)
    }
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
    quirks: Vec<Quirk>,
    keys: Mutex<HashMap<String, Entry>>,
}

impl Service {
    pub(crate) fn start(quirks: &[Quirk]) -> Arc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let dir = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(format!("probe-{}", address.port()));
        _ = std::fs::remove_dir_all(&dir);
        std::fs::create_dir_all(&dir).unwrap();
        let url = format!("http://{address}/orders");
        let service = Arc::new(Self { url, dir, quirks: quirks.to_vec(), ..Self::default() });
        let weak = Arc::downgrade(&service);
        thread::spawn(move || {
            while let (Ok((stream, _)), Some(service)) = (listener.accept(), Weak::upgrade(&weak)) {
                thread::spawn(move || service.serve(stream));
            }
        });
        service
    }

    fn has(&self, quirk: Quirk) -> bool {
        self.quirks.contains(&quirk)
    }

    fn serve(self: Arc<Self>, mut stream: TcpStream) {
        *self.connections.lock() += 1;
        let Some(request) = Request::read(&stream) else { return };
        let mut response = if request.method == "GET" { self.count(&request) } else { self.post(&request, &stream) };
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
        _ = stream.write_all(&[head.into_bytes(), body].concat());
    }

    fn count(&self, request: &Request) -> Response {
        let mut rows = self.rows.lock();
        if self.has(Quirk::OtherWriter) {
            rows.push(Row::default());
        }
        let visible =
            rows.iter().filter(|row| !self.has(Quirk::CountsPerUser) || row.user == request.header("authorization"));
        let page = if self.has(Quirk::PageOfFive) { 5 } else { usize::MAX };
        Response { status: 200, headers: String::new(), body: visible.take(page).map(|row| row.item.clone()).collect() }
    }

    fn key<'a>(&self, request: &'a Request) -> &'a str {
        if self.has(Quirk::KeyInBody) {
            request.body["ref"].as_str().unwrap_or_default()
        } else {
            request.header("idempotency-key")
        }
    }

    /// The idempotency layer.
    fn post(self: &Arc<Self>, request: &Request, stream: &TcpStream) -> Response {
        *self.writes_received.lock() += 1;
        if self.has(Quirk::KeysInMemory) && std::fs::remove_file(self.dir.join("restarted")).is_ok() {
            self.keys.lock().clear();
        }
        let key = self.key(request);
        if request.header("authorization") == "Bearer expired" {
            return error(401, "bad token");
        } else if !request.body["item"].is_string() {
            return error(422, "item is required");
        } else if key.is_empty() && self.has(Quirk::RequiresKey) {
            return error(400, "a key is required");
        } else if key.is_empty() || self.has(Quirk::IgnoresKey) {
            return self.handle(request);
        }
        let body = request.body.to_string();
        let slot = [
            if self.has(Quirk::KeyedByPayload) { &body } else { key },
            if self.has(Quirk::BodyInKey) { &body } else { "" },
            if self.has(Quirk::SharedByUsers) || self.has(Quirk::LeaksInRefusal) {
                ""
            } else {
                request.header("authorization")
            },
            if self.has(Quirk::SharedByRoutes) { "" } else { &request.path },
        ]
        .join("|");
        let fingerprint = body + if self.has(Quirk::FingerprintsTracing) { request.header("traceparent") } else { "" };
        let entry = Entry { fingerprint, created: Instant::now(), response: None };
        if let Some(response) = self.claim(&slot, &entry, request) {
            return response;
        }
        let response = self.handle(request);
        let failed = response.status >= 400;
        let hung_up = has_hung_up(stream);
        if hung_up && self.has(Quirk::RollsBackOnHangUp) {
            self.rows.lock().retain(|row| row.key != key);
        }
        if (failed && self.has(Quirk::StuckOnError)) || (hung_up && self.has(Quirk::StuckOnHangUp)) {
            // The lock stays.
        } else if failed || (hung_up && self.has(Quirk::ForgetsOnHangUp)) {
            self.keys.lock().remove(&slot);
        } else {
            self.keys.lock().insert(slot, Entry { response: Some(response.clone()), ..entry });
        }
        response
    }

    /// Takes the key, or returns the response for a key that is already taken.
    fn claim(self: &Arc<Self>, slot: &str, entry: &Entry, request: &Request) -> Option<Response> {
        loop {
            let mut keys = self.keys.lock();
            keys.retain(|_, known| {
                !self.has(Quirk::ShortRetention) || known.created.elapsed() < Duration::from_secs(4)
            });
            let Some(known) = keys.get(slot).cloned() else {
                if !self.has(Quirk::NoLock) {
                    keys.insert(slot.to_owned(), entry.clone());
                }
                return None;
            };
            drop(keys);
            if known.fingerprint != entry.fingerprint && !self.has(Quirk::IgnoresBody) {
                return Some(error(422, "the key was used for another request"));
            }
            match known.response {
                Some(stored) => return Some(self.replay(stored, request)),
                None if self.has(Quirk::WaitsForLock) => thread::sleep(Duration::from_millis(5)),
                None => return Some(error(if self.has(Quirk::LockIs500) { 500 } else { 409 }, "in progress")),
            }
        }
    }

    fn replay(self: &Arc<Self>, mut stored: Response, request: &Request) -> Response {
        for quirk in &self.quirks {
            match quirk {
                Quirk::RefusesRepeats => return error(409, "already done"),
                Quirk::LeaksInRefusal => {
                    let mut refusal = error(409, "already done");
                    refusal.body["original"] = stored.body;
                    return refusal;
                }
                Quirk::WritesOnReplay => self.write(request),
                Quirk::WritesLateOnReplay => self.write_later(request, Duration::from_millis(300)),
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

    fn handle(self: &Arc<Self>, request: &Request) -> Response {
        static NEXT_ID: AtomicU64 = AtomicU64::new(1);
        // Timing defects get a window that stays open under CPU load.
        let is_timed = [Quirk::NoLock, Quirk::ForgetsOnHangUp, Quirk::StuckOnHangUp, Quirk::RollsBackOnHangUp]
            .iter()
            .any(|quirk| self.has(*quirk));
        thread::sleep(Duration::from_millis(if is_timed { 200 } else { 10 }));
        let item = &request.body["item"];
        if item == "boom" {
            if self.has(Quirk::WritesBeforeError) {
                self.write(request);
            }
            return error(500, "the handler failed");
        }
        if self.has(Quirk::UniqueItems) && self.rows.lock().iter().any(|row| row.item == *item) {
            return error(409, "this item exists");
        }
        let status = if self.has(Quirk::Queued) {
            self.write_later(request, Duration::from_millis(100));
            202
        } else {
            self.write(request);
            201
        };
        if self.has(Quirk::ConstantResponse) {
            return Response { status, headers: String::new(), body: json!({ "ok": true, "item": item }) };
        }
        let id = NEXT_ID.fetch_add(1, Ordering::Relaxed);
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
        thread::spawn(move || {
            thread::sleep(delay);
            service.rows.lock().push(row);
        });
    }
}

fn has_hung_up(stream: &TcpStream) -> bool {
    stream.set_nonblocking(true).unwrap();
    let is_closed = matches!(stream.peek(&mut [0]), Ok(0));
    stream.set_nonblocking(false).unwrap();
    is_closed
}
