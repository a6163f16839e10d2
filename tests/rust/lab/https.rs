//! `lab --https`: the connection, the certificate, and the files through which a client trusts it.
//!
//! `proxy/differential.rs` compares the verdicts of generated clients over both schemes.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::Shutdown;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::{env, fs, thread};

use retryscope::trace::{Report, Verdict};
use retryscope_tools::http::certificate::certificate_pem;
use retryscope_tools::lab::engine::{LossMode, Setup};
use retryscope_tools::lab::options::Options;
use retryscope_tools::lab::summary::RunSummary;
use retryscope_tools::lab::upstream::{Upstream, address};
use retryscope_tools::lab::{Lab, faults};
use serde_json::{Value, json};
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;

use crate::lab::broken_response::assert_half;
use crate::lab::proxy::server::{Server, respond, serve};
use crate::lab::service::ACME;
use crate::lab::sockets::{TlsStream, charges, connect, exchange, open, open_with, request, setup, start_tls, until};
use crate::support;

const VARIABLES: [&str; 4] = ["SSL_CERT_FILE", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE", "NODE_EXTRA_CA_CERTS"];
/// Names the folder into which the client copies the files of [`VARIABLES`].
const COPIES: &str = "RETRYSCOPE_TEST_COPIES";
/// Set for a client that has to carry out a task.
const PAYS: &str = "RETRYSCOPE_TEST_PAYS";
const REJECTED: &str = "The client rejected the lab's certificate";

fn open_https(setup: Setup, server: Option<&Server>) -> Lab {
    let options = Options { https: true, ..Options::default() };
    let upstream = server.map(|server| Upstream {
        address: address(&server.url()).expect("a URL"),
        match_patterns: vec!["POST /*".parse().expect("a pattern")],
        count: None,
        key: None,
    });
    open_with(setup, upstream, options)
}

fn root(lab: &Lab) -> PathBuf {
    lab.root_certificate().expect("the lab serves HTTPS")
}

fn connect_tls(lab: &Lab) -> TlsStream {
    start_tls(connect(lab), &root(lab), "127.0.0.1")
}

fn payment() -> Vec<u8> {
    request("POST", "/charges", "", ACME)
}

/// Sends a payment from a client that trusts only the root of another lab.
fn pay_without_trust(lab: &Lab) {
    let other = open_https(setup("none"), None);
    let sent = start_tls(connect(lab), &root(&other), "127.0.0.1").write_all(&payment());
    assert!(sent.is_err());
    until(lab, |lab| lab.engine.certificate_notice().is_some());
}

fn summary(lab: &Lab, report: Report) -> RunSummary {
    lab.engine.report(report);
    lab.engine.settle()
}

#[test]
fn every_fault_looks_the_same_to_a_client_over_both_schemes() {
    for fault in faults::names().filter(|fault| *fault != "outage") {
        let scenario = retryscope_tools::lab::scale::scaled(setup(fault).scenario, 0.0001);
        let setup = Setup { lost: LossMode::Reset, ..Setup::new(scenario) };

        let [plain, secure] = [open(setup.clone()), open_https(setup, None)].map(|lab| {
            let response = exchange(&lab, &payment()).map(|response| response.status).map_err(|error| error.kind());
            let result = lab.engine.settle().result;
            (response, result.charges, result.verdict)
        });

        assert_eq!(secure, plain, "{fault}");
    }
}

#[test]
fn a_broken_response_ends_with_a_clean_close_after_half_of_its_body() {
    let lab = open_https(setup("broken-response"), None);

    assert_half(&exchange(&lab, &payment()).expect("the lab sends close_notify"));
}

#[test]
fn a_client_that_hangs_up_is_noticed_with_or_without_close_notify() {
    for sends_close_notify in [true, false] {
        let lab = open_https(setup("lost-ack"), None);
        let mut stream = connect_tls(&lab);
        stream.write_all(&payment()).expect("the request is sent");
        until(&lab, |lab| charges(lab) == 1);

        if sends_close_notify {
            stream.conn.send_close_notify();
            stream.flush().expect("the alert is sent");
        }
        drop(stream);

        until(&lab, |lab| lab.engine.inspect(|live, _| live.waiting()) == 0);
        assert_eq!(lab.engine.refused().requests, 0);
    }
}

#[test]
fn a_request_counts_although_its_client_closes_at_once() {
    let lab = open_https(setup("none"), None);

    for _ in 0..20 {
        connect_tls(&lab).write_all(&payment()).expect("the request is sent");
    }

    until(&lab, |lab| charges(lab) == 20);
}

#[test]
fn a_half_closed_client_gets_an_interim_response_and_a_large_body() {
    const BODY_BYTES: usize = 3_000_000;
    let server = serve(|_, stream| {
        thread::sleep(std::time::Duration::from_millis(150));
        _ = stream.write_all(b"HTTP/1.1 102 Processing\r\n\r\n");
        respond(stream, 201, "", "x".repeat(BODY_BYTES));
    });
    let lab = open_https(setup("none"), Some(&server));
    let mut stream = connect_tls(&lab);
    stream.conn.complete_io(&mut stream.sock).expect("a handshake");

    // The request and `close_notify` go out in one write.
    stream.conn.writer().write_all(&payment()).expect("the request is buffered");
    stream.conn.send_close_notify();
    stream.flush().expect("the request is sent");
    stream.sock.shutdown(Shutdown::Write).expect("a half-close");
    let mut response = String::new();
    stream.read_to_string(&mut response).expect("a response");

    assert!(response.starts_with("HTTP/1.1 102 Processing\r\n\r\nHTTP/1.1 201"), "{response:.80}");
    assert!(response.ends_with(&"x".repeat(BODY_BYTES)));
}

#[test]
fn the_control_api_accepts_only_its_own_origin() {
    let lab = open_https(setup("none"), None);
    for (origin, status) in [("https://localhost", 200), ("http://localhost", 403)] {
        let head = format!("host: localhost\r\norigin: {origin}\r\nconnection: close\r\ncontent-length: 0");

        let response = exchange(&lab, format!("POST /retryscope/reset HTTP/1.1\r\n{head}\r\n\r\n").as_bytes());

        assert_eq!(response.expect("a response").status, status, "{origin}");
    }
}

#[test]
fn the_certificate_is_valid_only_for_the_labs_own_names() {
    let lab = open_https(setup("none"), None);
    for (name, is_valid) in [("127.0.0.1", true), ("localhost", true), ("127.0.0.2", false), ("shop.test", false)] {
        let mut stream = start_tls(connect(&lab), &root(&lab), name);

        let handshake = stream.conn.complete_io(&mut stream.sock);

        assert_eq!(handshake.is_ok(), is_valid, "{name}");
    }
}

#[test]
fn plain_http_is_refused_with_a_readable_error() {
    let lab = open_https(setup("none"), None);
    let mut stream = connect(&lab);
    let mut response = [0; 1024];

    stream.write_all(&payment()).expect("the request is sent");
    let length = stream.read(&mut response).expect("a response");

    assert!(response[..length].starts_with(b"HTTP/1.1 400"));
    assert!(lab.engine.refused().why.contains("starts with https://"));
    assert_eq!(charges(&lab), 0);
}

#[test]
fn a_rejected_certificate_makes_the_run_untested_unless_it_has_a_duplicate() {
    for payments in 0..=2 {
        let lab = open_https(setup("none"), None);
        for _ in 0..payments {
            exchange(&lab, &payment()).expect("a response");
        }

        pay_without_trust(&lab);
        let summary = summary(&lab, Report::Completed);

        let text = summary.text(None);
        let is_duplicate = payments == 2;
        assert!(summary.failure(None).is_some(), "{text}");
        assert!(text.contains(REJECTED), "{text}");
        assert_eq!(summary.result.verdict == Some(Verdict::Duplicate), is_duplicate, "{text}");
        assert_eq!(json!(summary)["untested"], !is_duplicate, "{text}");
        assert_eq!(text.contains("SSL_CERT_FILE"), !is_duplicate, "{text}");
    }
}

/// Node.js rejects a certificate in this way, and a Go client that exits leaves a spare connection in this way.
fn close_after_certificate_without_alert(lab: &Lab) {
    let mut stream = connect_tls(lab);
    stream.conn.write_tls(&mut stream.sock).expect("the hello is sent");
    while stream.conn.is_handshaking() {
        stream.conn.read_tls(&mut stream.sock).expect("the certificate arrives");
        stream.conn.process_new_packets().expect("valid TLS");
    }

    stream.sock.shutdown(Shutdown::Write).expect("a close");
    // The lab closes its end once it has seen that.
    _ = stream.sock.read_to_end(&mut Vec::new());
}

#[test]
fn closing_without_an_alert_leaves_a_run_without_a_write_untested() {
    let lab = open_https(setup("none"), None);

    close_after_certificate_without_alert(&lab);
    let summary = summary(&lab, Report::Failed);

    let text = summary.text(None);
    assert_eq!(json!(summary)["untested"], true, "{text}");
    assert!(text.contains("may have rejected the lab's certificate"), "{text}");
}

#[test]
fn the_advice_for_java_has_the_guides_commands_on_lines_of_their_own() {
    let lab = open_https(setup("none"), None);
    pay_without_trust(&lab);

    let text = summary(&lab, Report::Failed).text(None);

    let (_, commands) = text.split_once("commands:\n").expect("the advice introduces its commands");
    let commands = commands.lines().map(str::trim).collect::<Vec<_>>().join("\n");
    assert!(commands.contains("keytool -importcert"), "{text}");
    assert!(include_str!("../../../docs/guides/lab.md").contains(&commands), "{text}");
}

#[test]
fn spare_connections_do_not_fail_a_run() {
    let lab = open_https(setup("none"), None);
    drop(connect(&lab));
    let mut after_handshake = connect_tls(&lab);
    after_handshake.conn.complete_io(&mut after_handshake.sock).expect("a handshake");
    after_handshake.flush().expect("the handshake is sent");
    let mut before_reading = connect_tls(&lab);
    before_reading.conn.write_tls(&mut before_reading.sock).expect("the hello is sent");
    before_reading.sock.peek(&mut [0]).expect("the certificate arrives");
    drop((after_handshake, before_reading));
    close_after_certificate_without_alert(&lab);

    exchange(&lab, &payment()).expect("a response");
    let summary = summary(&lab, Report::Completed);

    assert_eq!(summary.failure(None), None);
    assert!(!summary.text(None).contains("certificate"), "{}", summary.text(None));
}

#[test]
fn a_reset_forgets_the_rejection() {
    let lab = open_https(setup("none"), None);
    pay_without_trust(&lab);

    lab.engine.reset(None);
    exchange(&lab, &payment()).expect("a response");

    assert_eq!(summary(&lab, Report::Completed).failure(None), None);
}

/// Like an SDK that mounts its retries on `https://`, this client resends only there.
#[test]
#[ignore = "the client that the other tests start"]
fn client() {
    if let Some(copies) = env::var_os(COPIES) {
        for variable in VARIABLES {
            fs::copy(env::var_os(variable).expect("the lab sets it"), Path::new(&copies).join(variable))
                .expect("a copy");
        }
    }
    if env::var_os(PAYS).is_none() {
        return;
    }

    let url = env::var("RETRYSCOPE_URL").expect("the lab's URL");
    let (scheme, authority) = url.split_once("://").expect("a URL");
    let pay = || -> std::io::Result<usize> {
        let mut tcp = std::net::TcpStream::connect(authority)?;
        if scheme == "http" {
            tcp.write_all(&payment())?;
            return tcp.read_to_end(&mut Vec::new());
        }
        let roots = env::var_os("SSL_CERT_FILE").ok_or(ErrorKind::NotFound)?;
        let mut tls = start_tls(tcp, Path::new(&roots), "127.0.0.1");
        tls.write_all(&payment())?;
        tls.read_to_end(&mut Vec::new())
    };
    let has_succeeded = pay().is_ok() || (scheme == "https" && pay().is_ok());
    std::process::exit(i32::from(!has_succeeded));
}

fn run_lab(options: &str, variables: &[(&str, &Path)]) -> Output {
    let mut lab = support::program();
    lab.args(["lab", "--port", "0", "--lost", "reset"]).args(options.split(' '));
    lab.arg("--").arg(env::current_exe().expect("this program")).args(["--ignored", "--exact", "lab::https::client"]);
    for variable in VARIABLES.into_iter().chain(["SSL_CERT_DIR"]) {
        lab.env_remove(variable);
    }
    lab.envs(variables.iter().copied()).stdin(Stdio::null()).output().expect("the lab runs")
}

#[test]
fn the_report_names_the_option_that_reveals_retries_for_https_only() {
    let run = |options| {
        let output = run_lab(options, &[(PAYS, Path::new("yes"))]);
        (output.status.code(), String::from_utf8_lossy(&output.stdout).into_owned())
    };

    let (plain_status, plain) = run("--faults none,lost-ack");
    let (secure_status, secure) = run("--faults none,lost-ack --https");

    assert_eq!(plain_status, Some(1), "{plain}");
    assert!(plain.contains("but took effect") && plain.contains("Duplicates: 0 of 2 runs"), "{plain}");
    assert_eq!(plain.lines().filter(|line| line.contains("--https")).count(), 1, "{plain}");
    assert_eq!(secure_status, Some(1), "{secure}");
    assert!(secure.contains("Duplicates: 1 of 2 runs") && !secure.contains("--https"), "{secure}");
}

#[test]
fn a_client_that_does_not_retry_over_https_is_not_told_to_use_it() {
    let lab = open_https(Setup { lost: LossMode::Reset, ..setup("lost-ack") }, None);

    exchange(&lab, &payment()).expect_err("a reset");

    assert!(!summary(&lab, Report::Failed).text(None).contains("--https"));
}

fn copied_roots(folder: &Path, variable: &str) -> Vec<Vec<u8>> {
    let certificates = CertificateDer::pem_file_iter(folder.join(variable)).expect("the client's copy");
    certificates.map(|certificate| certificate.expect("valid PEM").to_vec()).collect()
}

#[test]
fn a_variable_that_was_not_set_gains_the_roots_of_its_fallbacks() {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("https-fallbacks-{}", std::process::id()));
    let file = folder.join("roots/0123abcd.0");
    let root = b"a private root".to_vec();
    fs::create_dir_all(folder.join("roots")).expect("a folder");
    fs::write(&file, certificate_pem(&root)).expect("a file");
    let folders = PathBuf::from(env::join_paths([folder.join("missing"), folder.join("roots")]).expect("a list"));

    for (given, path, expected) in [
        ("SSL_CERT_FILE", &file, ["SSL_CERT_FILE", "CURL_CA_BUNDLE"]),
        ("SSL_CERT_DIR", &folders, ["SSL_CERT_FILE", "CURL_CA_BUNDLE"]),
        ("CURL_CA_BUNDLE", &file, ["REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"]),
    ] {
        run_lab("--https", &[(given, path), (COPIES, &folder)]);

        for variable in expected {
            assert!(copied_roots(&folder, variable).contains(&root), "{variable} lacks the root of {given}");
        }
        assert!(!copied_roots(&folder, "NODE_EXTRA_CA_CERTS").contains(&root), "{given}");
    }
    fs::remove_dir_all(folder).expect("the folder exists");
}

#[test]
fn each_variable_keeps_its_own_roots_and_gains_the_labs() {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("https-bundles-{}", std::process::id()));
    fs::create_dir_all(folder.join("roots")).expect("a folder");
    let [in_file, in_folder] = [b"a root".to_vec(), b"another root".to_vec()];
    // The file lacks its last line break.
    fs::write(folder.join("earlier.pem"), certificate_pem(&in_file).trim_end()).expect("a file");
    fs::write(folder.join("roots/0123abcd.0"), certificate_pem(&in_folder)).expect("a file");

    let variables = [
        ("SSL_CERT_FILE", &*folder.join("earlier.pem")),
        ("REQUESTS_CA_BUNDLE", &folder.join("roots")),
        (COPIES, &folder),
    ];
    let output = run_lab("--https --format json", &variables);

    let [openssl, requests, curl, node] = VARIABLES.map(|variable| copied_roots(&folder, variable));
    let [lab_root] = &node[..] else { panic!("Node.js gets only the lab's root") };
    // Java's keytool imports only the first certificate.
    assert_eq!(openssl, [lab_root.clone(), in_file]);
    assert_eq!(requests, [lab_root.clone(), in_folder]);
    assert_eq!(curl, openssl);

    let first_line = output.stdout.split(|byte| *byte == b'\n').next().expect("a line");
    let address: Value = serde_json::from_slice(first_line).expect("JSON");
    let root = Path::new(address["rootCertificate"].as_str().expect("a path"));
    assert!(address["serves"].as_str().is_some_and(|url| url.starts_with("https://127.0.0.1:")));
    assert!(!root.parent().expect("a folder").exists(), "the lab removes its folder");
    fs::remove_dir_all(folder).expect("the folder exists");
}

#[test]
fn the_labs_folder_is_private_and_holds_no_key() {
    let lab = open_https(setup("none"), None);
    let folder = root(&lab).parent().expect("a folder").to_owned();

    for file in support::folders::entries(&folder) {
        assert!(!String::from_utf8_lossy(&fs::read(file).expect("a file")).contains("PRIVATE KEY"));
    }
    #[cfg(unix)]
    assert_eq!(std::os::unix::fs::MetadataExt::mode(&fs::metadata(folder).expect("a folder")) & 0o777, 0o700);
}

#[cfg(unix)]
#[test]
fn only_the_user_can_open_the_folder_of_the_certificates() {
    let script = r#"ls -ld "$(dirname "$SSL_CERT_FILE")""#;

    let output = support::program().args(["lab", "--port", "0", "--https", "--", "sh", "-c", script]).output();

    let listing = String::from_utf8(output.expect("the lab runs").stderr).expect("UTF-8");
    assert!(listing.starts_with("drwx------"), "{listing}");
}
