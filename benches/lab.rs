//! The lab beside a bare server of the same stack, and what its proxy adds: requests a second and latency, in one run.
//!
//! `cargo bench --bench lab`

use std::convert::Infallible;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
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
use retryscope::lab::Lab;
use retryscope::lab::engine::Setup;
use retryscope::lab::upstream::{Pattern, Upstream};
use retryscope::model::scenario::Network;
use retryscope::model::{Fault, Scenario, Span, Strategy};

const CLIENTS: usize = 16;
const ROUND: Duration = Duration::from_secs(2);
const ROUNDS: usize = 5;
const BODY: &str = r#"{"customer":"acme","amountCents":4900}"#;
const ANSWER: &str = r#"{"amountCents":4900,"atMs":1000,"customer":"acme","id":"ch_1000","idempotencyKey":null}"#;

fn main() {
    // `cargo test --benches` only asks whether it builds.
    if !std::env::args().any(|argument| argument == "--bench") {
        return;
    }
    let bare = bare_server();
    let mut of_bare = Vec::new();
    let mut of_lab = Vec::new();
    for _ in 0..ROUNDS {
        // Side by side in time, so that whatever else the machine does strikes both.
        of_bare.push(requests_a_second(bare));
        of_lab.push(requests_a_second(Lab::open(any_port(), setup(), None).expect("a port").address));
    }
    let bare_rate = median(&mut of_bare);
    let lab_rate = median(&mut of_lab);
    println!("bare server  {bare_rate:>9.0} requests/s");
    println!("the lab      {lab_rate:>9.0} requests/s, {:.0} % of it", 100.0 * lab_rate / bare_rate);
    let upstream = |pattern: &str| {
        let struck = vec![pattern.parse::<Pattern>().expect("a pattern")];
        let address = format!("http://{bare}").parse().expect("an address");
        Lab::open(any_port(), setup(), Some(Upstream { address, struck, count: None, key: None })).expect("a port")
    };
    let struck = upstream("POST /charges");
    let passing = upstream("POST /nothing");
    let direct = latency(bare);
    for (name, lab) in [("struck", &struck), ("passing", &passing)] {
        let through = latency(lab.address);
        println!("proxy, {name:<8} adds {:>4} us to {} us", through.saturating_sub(direct), direct);
    }
}

fn any_port() -> SocketAddr {
    SocketAddr::from((Ipv4Addr::LOCALHOST, 0))
}

fn setup() -> Setup {
    let scenario = Scenario::new(Strategy::presets()[0].clone(), Fault::presets()[0].clone());
    let scenario = Scenario { network: Network { latency: Span::ZERO }, ..scenario };
    Setup::new(scenario)
}

/// Reads the body and answers what the lab does, on the same stack and as many threads.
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
    Ok(answer.body(Full::new(Bytes::from_static(ANSWER.as_bytes()))).expect("an answer"))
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
        self.stream.get_mut().write_all(&self.request).expect("it takes the request");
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

fn requests_a_second(address: SocketAddr) -> f64 {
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
