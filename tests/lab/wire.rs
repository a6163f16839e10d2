//! A lab on a free port, and requests to it as bytes.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::thread;
use std::time::{Duration, Instant};

use retryscope::lab::Lab;
use retryscope::lab::engine::Setup;
use retryscope::model::scenario::Network;
use retryscope::model::{Fault, Scenario, Span, Strategy};
use serde_json::Value;

/// Far longer than anything here takes: a test that waits so long has failed.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);

pub(crate) fn setup(fault: &str) -> Setup {
    let scenario = Scenario::new(Strategy::presets()[0].clone(), Fault::preset(fault).expect("a preset"));
    Setup::new(Scenario { network: Network { latency: Span::ZERO }, ..scenario })
}

pub(crate) fn open(setup: Setup) -> Lab {
    Lab::open(SocketAddr::from((Ipv4Addr::LOCALHOST, 0)), setup, None).expect("a free port")
}

pub(crate) fn charges(lab: &Lab) -> usize {
    lab.engine.inspect(|live, _| live.charges().len())
}

/// How many charges each task has.
pub(crate) fn charged_each(lab: &Lab) -> Vec<u32> {
    lab.engine.inspect(|live, _| live.charged_each().to_vec())
}

/// Waits until something is so.
pub(crate) fn until(lab: &Lab, is_so: impl Fn(&Lab) -> bool) {
    let began = Instant::now();
    while !is_so(lab) {
        assert!(began.elapsed() < PATIENCE, "it never came about");
        thread::yield_now();
    }
}

pub(crate) fn connect(lab: &Lab) -> TcpStream {
    let stream = TcpStream::connect(lab.address).expect("the lab serves");
    stream.set_read_timeout(Some(PATIENCE)).expect("a timeout");
    stream
}

/// What an answer says: its status, its head in small letters, and its body, also as JSON where it is some.
#[derive(Debug)]
pub(crate) struct Answer {
    pub(crate) status: u16,
    pub(crate) head: String,
    pub(crate) text: String,
    pub(crate) body: Value,
}

/// Sends bytes and reads the answer to its end.
pub(crate) fn exchange(lab: &Lab, bytes: &[u8]) -> std::io::Result<Answer> {
    let mut stream = connect(lab);
    stream.write_all(bytes)?;
    let mut all = Vec::new();
    stream.read_to_end(&mut all)?;
    let all = String::from_utf8_lossy(&all).into_owned();
    let (head, text) = all.split_once("\r\n\r\n").unwrap_or((&all, ""));
    let status = head.split(' ').nth(1).and_then(|word| word.parse().ok()).unwrap_or(0);
    let body = serde_json::from_str(text).unwrap_or_default();
    Ok(Answer { status, head: head.to_lowercase(), text: text.to_owned(), body })
}

pub(crate) fn request(method: &str, path: &str, headers: &str, body: &str) -> Vec<u8> {
    let length = body.len();
    format!(
        "{method} {path} HTTP/1.1\r\nhost: lab\r\nconnection: close\r\n{headers}content-length: {length}\r\n\r\n{body}"
    )
    .into_bytes()
}
