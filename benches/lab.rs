//! Compares the lab's throughput with a bare server on the same stack, and measures the proxy's added latency and the
//! scaling of the evidence ledger and of a fault-free run's summary.
//!
//! `cargo bench --bench lab`

use std::convert::Infallible;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::num::NonZeroU32;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use http_body_util::{BodyExt as _, Full};
use hyper::body::{Bytes, Incoming};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::{TokioIo, TokioTimer};
use retryscope::model::scenario::Network;
use retryscope::model::{Fault, Scenario, SimDuration, Strategy};
use retryscope_tools::evidence::{self, Counting, Identity, Ledger, Outcome};
use retryscope_tools::lab::Lab;
use retryscope_tools::lab::engine::Setup;
use retryscope_tools::lab::options::Options;
use retryscope_tools::lab::upstream::{Pattern, Upstream};

const CLIENTS: usize = 16;
const ROUND: Duration = Duration::from_secs(2);
const ROUNDS: usize = 5;
const BODY: &str = r#"{"customer":"acme","amountCents":4900}"#;
const RESPONSE: &str = r#"{"amountCents":4900,"atMs":1000,"customer":"acme","id":"ch_1000","idempotencyKey":null}"#;

fn main() {
    // `cargo test --benches` only asks whether it builds.
    if !std::env::args().any(|argument| argument == "--bench") {
        return;
    }
    let bare = bare_server();
    let mut of_bare = Vec::new();
    let mut of_lab = Vec::new();
    for _ in 0..ROUNDS {
        // Alternate, so that other load on the machine affects both.
        of_bare.push(throughput(bare));
        of_lab.push(throughput(Lab::open(any_port(), setup(), None, Options::default()).expect("a port").address));
    }
    let bare_rate = median(&mut of_bare);
    let lab_rate = median(&mut of_lab);
    println!("bare server  {bare_rate:>9.0} requests/s");
    println!("the lab      {lab_rate:>9.0} requests/s, {:.0} % of it", 100.0 * lab_rate / bare_rate);
    let upstream = |pattern: &str| {
        let match_patterns = vec![pattern.parse::<Pattern>().expect("a pattern")];
        let address = format!("http://{bare}").parse().expect("an address");
        Lab::open(
            any_port(),
            setup(),
            Some(Upstream { address, match_patterns, count: None, key: None }),
            Options::default(),
        )
        .expect("a port")
    };
    let matched = upstream("POST /charges");
    let passing = upstream("POST /nothing");
    let direct = latency(bare);
    for (name, lab) in [("matched", &matched), ("passing", &passing)] {
        let through = latency(lab.address);
        println!("proxy, {name:<8} adds {:>4} us to {} us", through.saturating_sub(direct), direct);
    }
    let [small, large] = [100_000, 1_000_000].map(ledger_time);
    println!("ledger, 1,000,000 calls: {large:.2?}, {:.1} times that of 100,000", large.div_duration_f64(small));
    let [small, large] = [10_000, 100_000].map(summary_time);
    println!("summary, 100,000 writes: {large:.2?}, {:.1} times that of 10,000", large.div_duration_f64(small));
}

/// Summarises a fault-free run, which includes choosing the writes to test.
fn summary_time(writes: u32) -> Duration {
    let options = Options { expect: NonZeroU32::new(writes), ..Options::default() };
    let lab = Lab::open(any_port(), setup(), None, options).expect("a port");
    let mut client = Client::connect(lab.address);
    (0..writes).for_each(|_| client.pay());

    let started = Instant::now();
    let summary = lab.engine.settle();
    assert_eq!(summary.writes_to_test().expect("one kind").len(), 2);
    started.elapsed()
}

/// Judges a counted run in which every task loses its first response and is replayed.
fn ledger_time(calls: usize) -> Duration {
    let started = Instant::now();
    let mut ledger = Ledger::new(Counting::Total);
    ledger.record_count(0);
    for call in 0..calls {
        let order = call / 2;
        let is_retry = call % 2 == 1;
        let body = serde_json::json!({ "id": order });
        ledger.add_call(&Identity::new("POST /orders", &body).with_key(Some(&order.to_string())));
        let delivery = ledger.start_delivery(call);
        ledger.finish_delivery(
            delivery,
            evidence::Response::new(Outcome::Success).with_body(&body),
            Some(order as u64 + 1),
        );
        ledger.end_call(call, is_retry);
    }
    assert_eq!(ledger.assess().effective, calls / 2);
    started.elapsed()
}

fn any_port() -> SocketAddr {
    SocketAddr::from((Ipv4Addr::LOCALHOST, 0))
}

fn setup() -> Setup {
    let scenario = Scenario::new(Strategy::presets()[0].clone(), Fault::presets()[0].clone());
    let scenario = Scenario { network: Network { latency: SimDuration::ZERO }, ..scenario };
    Setup::new(scenario)
}

/// Reads the request and sends a fixed response, on one thread like the lab.
fn bare_server() -> SocketAddr {
    let listener = std::net::TcpListener::bind(any_port()).expect("a port");
    listener.set_nonblocking(true).expect("a listener");
    let address = listener.local_addr().expect("its address");
    thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        runtime.block_on(async move {
            let listener = tokio::net::TcpListener::from_std(listener).expect("a listener");
            while let Ok((stream, _)) = listener.accept().await {
                _ = stream.set_nodelay(true);
                tokio::spawn(async move {
                    let mut settings = http1::Builder::new();
                    settings.timer(TokioTimer::new()).header_read_timeout(Duration::from_secs(20));
                    settings.serve_connection(TokioIo::new(stream), service_fn(answer)).await
                });
            }
        });
    });
    address
}

async fn answer(request: Request<Incoming>) -> Result<Response<Full<Bytes>>, Infallible> {
    _ = request.into_body().collect().await;
    let answer = Response::builder().status(201).header("content-type", "application/json");
    Ok(answer.body(Full::new(Bytes::from_static(RESPONSE.as_bytes()))).expect("a response"))
}

/// A client that keeps its connection.
struct Client {
    stream: BufReader<TcpStream>,
    request: Vec<u8>,
    line: String,
    body: Vec<u8>,
}

impl Client {
    fn connect(address: SocketAddr) -> Self {
        let stream = TcpStream::connect(address).expect("it serves");
        stream.set_nodelay(true).expect("a socket");
        let head = format!("POST /charges HTTP/1.1\r\nhost: lab\r\ncontent-length: {}\r\n\r\n{BODY}", BODY.len());
        Self { stream: BufReader::new(stream), request: head.into_bytes(), line: String::new(), body: Vec::new() }
    }

    fn pay(&mut self) {
        self.stream.get_mut().write_all(&self.request).expect("the request is sent");
        let mut length = 0;
        loop {
            self.line.clear();
            self.stream.read_line(&mut self.line).expect("a line");
            if let Some(value) = self.line.to_ascii_lowercase().strip_prefix("content-length:") {
                length = value.trim().parse().expect("a length");
            }
            if self.line.trim().is_empty() {
                break;
            }
        }
        self.body.resize(length, 0);
        self.stream.read_exact(&mut self.body).expect("the body");
    }
}

fn throughput(address: SocketAddr) -> f64 {
    let over = Arc::new(AtomicBool::new(false));
    let paid = Arc::new(AtomicU64::new(0));
    let mut clients: Vec<Client> = (0..CLIENTS).map(|_| Client::connect(address)).collect();
    clients.iter_mut().for_each(Client::pay);
    let began = Instant::now();
    thread::scope(|scope| {
        for mut client in clients {
            let over = Arc::clone(&over);
            let paid = Arc::clone(&paid);
            scope.spawn(move || {
                while !over.load(Ordering::Relaxed) {
                    client.pay();
                    paid.fetch_add(1, Ordering::Relaxed);
                }
            });
        }
        thread::sleep(ROUND);
        over.store(true, Ordering::Relaxed);
    });
    #[expect(clippy::cast_precision_loss, reason = "far below 2^53")]
    let paid = paid.load(Ordering::Relaxed) as f64;
    paid / began.elapsed().as_secs_f64()
}

/// The median of one client's requests, in microseconds.
fn latency(address: SocketAddr) -> u128 {
    let mut client = Client::connect(address);
    let timed = |client: &mut Client| {
        let began = Instant::now();
        client.pay();
        began.elapsed().as_micros()
    };
    (0..200).for_each(|_| client.pay());
    let mut all: Vec<u128> = (0..2_000).map(|_| timed(&mut client)).collect();
    all.sort_unstable();
    all[all.len() / 2]
}

fn median(all: &mut [f64]) -> f64 {
    all.sort_by(f64::total_cmp);
    all[all.len() / 2]
}
