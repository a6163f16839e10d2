//! Starts labs and sends them raw HTTP requests.

use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::path::Path;
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use retryscope::model::scenario::Network;
use retryscope::model::{Scenario, SimDuration, Strategy};
use retryscope_tools::lab::Lab;
use retryscope_tools::lab::engine::Setup;
use retryscope_tools::lab::options::Options;
use retryscope_tools::lab::time_limits::TimeLimits;
use retryscope_tools::lab::upstream::Upstream;
use serde_json::Value;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};

/// A timeout that only a failing test reaches.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);
pub(crate) const DISTANT_LIMITS: TimeLimits =
    TimeLimits { half_close: PATIENCE, slow_count: PATIENCE, in_flight: PATIENCE, exit: PATIENCE };

pub(crate) fn setup(fault: &str) -> Setup {
    let scenario =
        Scenario::new(Strategy::presets()[0].clone(), retryscope_tools::lab::faults::named(fault).expect("a preset"));
    Setup::new(Scenario { network: Network { latency: SimDuration::ZERO }, ..scenario })
}

pub(crate) fn open(setup: Setup) -> Lab {
    open_with(setup, None, Options::default())
}

/// Opens a lab with time limits that no passing test reaches.
pub(crate) fn open_with(setup: Setup, upstream: Option<Upstream>, options: Options) -> Lab {
    open_with_limits(setup, upstream, Options { time_limits: DISTANT_LIMITS, ..options })
}

/// For a test of one of the limits in `options`.
pub(crate) fn open_with_limits(setup: Setup, upstream: Option<Upstream>, options: Options) -> Lab {
    Lab::open((Ipv4Addr::LOCALHOST, 0).into(), setup, upstream, options).expect("a free port")
}

pub(crate) fn charges(lab: &Lab) -> usize {
    lab.engine.inspect(|live, _| live.charges().len())
}

/// How many charges each task has.
pub(crate) fn charged_each(lab: &Lab) -> Vec<u32> {
    lab.engine.inspect(|live, _| live.charged_each().to_vec())
}

/// Runs all cases at once, since the end of a run mostly waits.
pub(crate) fn in_parallel<T: Send>(cases: impl IntoIterator<Item = T>, test: impl Fn(T) + Sync) {
    thread::scope(|scope| {
        for case in cases {
            scope.spawn(|| test(case));
        }
    });
}

/// Waits until a condition holds.
pub(crate) fn until(lab: &Lab, condition: impl Fn(&Lab) -> bool) {
    let began = Instant::now();
    while !condition(lab) {
        assert!(began.elapsed() < PATIENCE, "timed out");
        thread::sleep(Duration::from_millis(1));
    }
}

pub(crate) fn connect(lab: &Lab) -> TcpStream {
    let stream = TcpStream::connect(lab.address).expect("a connection");
    stream.set_read_timeout(Some(PATIENCE)).expect("a timeout");
    stream
}

pub(crate) type TlsStream = StreamOwned<ClientConnection, TcpStream>;

/// A TLS client that trusts the PEM file `roots`, and expects the server `name`. Its first use starts the handshake.
pub(crate) fn start_tls(tcp: TcpStream, roots: &Path, name: &str) -> TlsStream {
    let mut store = RootCertStore::empty();
    store.add_parsable_certificates(CertificateDer::pem_file_iter(roots).expect("a file").flatten());
    #[expect(deprecated, reason = "the provider that the lab uses")]
    let provider = Arc::new(tokio_rustls::rustls::crypto::ring::default_provider());
    let versions = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let config = versions.expect("TLS versions").with_root_certificates(store).with_no_client_auth();
    let session = ClientConnection::new(Arc::new(config), name.to_owned().try_into().expect("a name"));
    tcp.set_nodelay(true).expect("an option");
    StreamOwned::new(session.expect("a session"), tcp)
}

pub(crate) trait Stream: Read + Write {}
impl<T: Read + Write> Stream for T {}

/// Connects with the scheme of the lab's URL.
pub(crate) fn connect_to_url(lab: &Lab) -> Box<dyn Stream> {
    match lab.root_certificate() {
        Some(root) => Box::new(start_tls(connect(lab), &root, "127.0.0.1")),
        None => Box::new(connect(lab)),
    }
}

/// A response: status, lower-case head, and the body as text and as JSON.
#[derive(Debug)]
pub(crate) struct Answer {
    pub(crate) status: u16,
    pub(crate) head: String,
    pub(crate) text: String,
    pub(crate) body: Value,
}

/// Sends a request and reads the whole response.
pub(crate) fn exchange(lab: &Lab, bytes: &[u8]) -> std::io::Result<Answer> {
    let mut stream = connect_to_url(lab);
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
