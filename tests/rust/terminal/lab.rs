//! The lab's live view, and the clean-up of its client process.

use std::fs;
use std::io::{Read, Write};

use rustix::process::Signal;

use crate::terminal::process::is_gone;
use crate::terminal::session::{END, SPACE, Session, assert_exits, each_at_once, wait_for};

#[test]
fn the_lab_view_follows_pauses_and_resets() {
    let session = &mut Session::new().arg("lab").arg("--port=0").start();
    let address = session.lab_address();
    create_charge(&address);
    wait_for("the charge", || session.screen().contains("ch_1 "));
    session.send(SPACE);
    wait_for("the view to freeze", || session.screen().contains("frozen"));
    create_charge(&address);
    // The view is paused, but later events are still recorded.
    session.send(END);
    wait_for("the second charge", || session.screen().contains("2 charges, $98.00"));
    session.send(b"w");
    wait_for("the explanation", || session.title_bar().contains("Why") && session.screen().contains("No key was seen"));
    session.send(b"w");
    wait_for("the run again", || session.screen().contains("DUPLICATE"));
    session.send(b"f");
    wait_for("the armed fault", || session.screen().contains("lost-ack"));
    session.send(b"s");
    wait_for("the refusal", || session.screen().contains("Not available in the lab"));
    session.send(b"r");
    wait_for("a fresh ledger", || session.screen().contains("no charge") && !session.screen().contains("ch_1"));
    session.send(b"q");
    session.assert_exit(0);
    assert!(session.screen().contains("Charges: 0"), "{}", session.screen());
}

#[test]
fn a_reset_reruns_the_client() {
    let file = std::env::temp_dir().join(format!("retryscope-runs-{}", std::process::id()));
    let client = format!("echo ran >> '{}'", file.display());
    let arguments = ["lab", "--port=0", "--", "sh", "-c", &client];
    let session = &mut arguments.into_iter().fold(Session::new(), Session::arg).start();
    let runs = || fs::read_to_string(&file).unwrap_or_default().lines().count();
    wait_for("the client's report", || session.screen().contains("Reported: completed"));
    assert_eq!(runs(), 1);
    session.send(b"r");
    wait_for("the client to run again", || runs() == 2);
    wait_for("its report", || session.screen().contains("Reported: completed"));
    session.send(b"q");
    session.assert_exit(1);
    fs::remove_file(&file).expect("to remove the temporary file");
}

#[test]
fn a_terminated_lab_ends_its_client_too() {
    // A client that ignores the signal is ended too.
    let cases = [(Signal::TERM, 143, "TERM"), (Signal::HUP, 129, "USR1"), (Signal::INT, 130, "USR1")];
    each_at_once(cases, |(signal, status, ignored_signal)| {
        let (session, client) = start_with_client(&format!("signal-{status}"), ignored_signal);
        session.signal(signal);
        session.assert_exit(status);
        wait_for("the client to be gone", || is_gone(client));
    });
}

#[test]
fn a_lab_whose_terminal_vanishes_ends_its_client_too() {
    let (mut session, client) = start_with_client("vanished", "USR1");
    let program = session.close_terminal();
    assert_exits(program);
    wait_for("the client to be gone", || is_gone(client));
}

#[test]
fn a_lab_terminated_during_startup_ends_its_client_too() {
    let file = std::env::temp_dir().join(format!("retryscope-client-early-{}", std::process::id()));
    let client = format!("echo $$ > '{}'; kill -TERM $PPID; exec sleep 600", file.display());
    let arguments = ["lab", "--port=0", "--", "sh", "-c", &client];
    let session = arguments.into_iter().fold(Session::new(), Session::arg).spawn();
    session.assert_exit(143);
    let client = fs::read_to_string(&file).expect("the client's process ID").trim().parse().expect("a number");
    wait_for("the client to be gone", || is_gone(client));
    fs::remove_file(&file).expect("to remove the temporary file");
}

/// Starts the lab's TUI with a long-running client, and returns the client's process ID.
fn start_with_client(name: &str, ignored_signal: &str) -> (Session, i32) {
    let file = std::env::temp_dir().join(format!("retryscope-client-{name}-{}", std::process::id()));
    let client = format!("trap '' {ignored_signal}; echo $$ > '{}'; echo hello; exec sleep 600", file.display());
    let arguments = ["lab", "--port=0", "--", "sh", "-c", &client];
    let session = arguments.into_iter().fold(Session::new(), Session::arg).start();
    session.lab_address();
    wait_for("the client's output", || session.screen().contains("client: hello"));
    let client = fs::read_to_string(&file).expect("the client's process ID").trim().parse().expect("a number");
    fs::remove_file(&file).expect("to remove the temporary file");
    (session, client)
}

#[test]
fn upstream_errors_appear_on_screen() {
    // This service creates charges, but fails to list them.
    let upstream = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = format!("http://{}", upstream.local_addr().expect("its address"));
    std::thread::spawn(move || {
        for stream in upstream.incoming().map_while(Result::ok) {
            let mut request = [0; 4_096];
            _ = std::io::Read::read(&mut &stream, &mut request);
            let (status, body) = if request.starts_with(b"GET") { ("500 no", "") } else { ("201 Created", "{}") };
            let head = "content-type: application/json\r\nconnection: close\r\ncontent-length";
            _ = write!(&mut &stream, "HTTP/1.1 {status}\r\n{head}: {}\r\n\r\n{body}", body.len());
        }
    });
    let arguments = [
        "lab",
        "--port=0",
        "--upstream",
        &address,
        "--match",
        "POST /charges",
        "--count",
        "GET /charges",
        "--pointer",
        "/data",
    ];
    let session = &mut arguments.into_iter().fold(Session::new(), Session::arg).start();
    let lab = session.lab_address();
    create_charge(&lab);
    wait_for("the error", || session.screen().contains("GET /charges: "));
    session.send(b"q");
    session.assert_exit(2);
    assert!(session.screen().contains("error: GET /charges: "), "{}", session.screen());
}

#[test]
#[ignore = "slow: the lab waits 5 s for the upstream"]
fn a_terminated_lab_reports_pending_upstream_requests() {
    let upstream = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = format!("http://{}", upstream.local_addr().expect("its address"));
    let session = ["lab", "--port=0", "--upstream", &address].into_iter().fold(Session::new(), Session::arg).start();
    let lab = session.lab_address();
    let _pending = send_charge(&lab);
    wait_for("the request", || session.screen().contains("attempt 1"));
    session.signal(Signal::TERM);
    session.assert_exit(143);
    assert!(session.screen().contains("had not responded to 1 request"), "{}", session.screen());
}

/// Creates a charge and waits for the response.
fn create_charge(address: &str) {
    let mut response = String::new();
    send_charge(address).read_to_string(&mut response).expect("a response");
    assert!(response.starts_with("HTTP/1.1 201"), "{response}");
}

fn send_charge(address: &str) -> std::net::TcpStream {
    let body = r#"{"customer":"acme","amountCents":4900}"#;
    let mut lab = std::net::TcpStream::connect(address).expect("the lab");
    let head = "POST /charges HTTP/1.1\r\nhost: lab\r\nconnection: close\r\ncontent-type: application/json";
    write!(lab, "{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len()).expect("to send the request");
    lab
}
