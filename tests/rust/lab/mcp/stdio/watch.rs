//! `lab --watch` and its Unix socket.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::{Child, Stdio};
use std::sync::mpsc::Receiver;

use serde_json::json;

use super::{Lab, PATIENCE, TempDir, acme, lab, lines_of, start_proxy};

/// A watcher can start a new run while a call is in flight.
#[test]
fn a_reset_keeps_the_session_open() {
    let dir = TempDir::new("fresh");
    let args = ["--fault", "late-commit", "--lost", "reset"];
    for mut lab in [Lab::initialized(&dir, &args), start_proxy(&dir, &args, &[])] {
        lab.call("tools/call", &acme());
        let socket = dir.0.join(format!("retryscope/lab-{}.sock", lab.process.id()));
        let watches = UnixStream::connect(socket).unwrap();
        let mut output = BufReader::new(&watches).lines().map_while(Result::ok);
        assert!(output.any(|line| line.contains("attemptStarted")));
        writeln!(&watches, r#"{{"fresh":true}}"#).unwrap();
        assert!(output.any(|line| line.starts_with(r#"{"run""#)));
        assert_eq!(lab.request("ping", &json!({}))["result"], json!({}));
    }
}

/// Runs a watcher without a terminal.
fn watcher(dir: &TempDir) -> (Child, Receiver<String>) {
    let mut command = lab(dir, &["--watch", "--format", "json"]);
    let mut process = command.stdin(Stdio::null()).stdout(Stdio::piped()).spawn().unwrap();
    let out = process.stdout.take().unwrap();
    (process, lines_of(out))
}

fn mode(path: &Path) -> u32 {
    fs::metadata(path).unwrap().permissions().mode() & 0o777
}

#[test]
fn watching_uses_a_private_socket() {
    let dir = TempDir::new("watched");
    let mut lab = Lab::initialized(&dir, &["--fault", "lost-ack"]);
    let folder = dir.0.join("retryscope");
    let socket = fs::read_dir(&folder).unwrap().next().unwrap().unwrap().path();
    assert_eq!((mode(&folder), mode(&socket)), (0o700, 0o600));
    for _ in 0..20 {
        // Idle watchers that disconnect must free their slots.
        let mut looks = UnixStream::connect(&socket).unwrap();
        assert_eq!(looks.read(&mut [0]).unwrap(), 1);
    }
    let (mut process, lines) = watcher(&dir);
    lab.call("tools/call", &acme());
    while !lines.recv_timeout(PATIENCE).unwrap().contains("ch_1") {}
    drop(lab);
    // A killed lab leaves a stale socket behind.
    let ended = process.wait().unwrap();
    assert!(ended.success());
    let (process, _) = watcher(&dir);
    let output = process.wait_with_output().unwrap();
    let problem = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(!output.status.success() && problem.contains("no lab of this user can be watched"), "{problem}");
    assert!(!socket.exists(), "the stale socket is removed");
    fs::set_permissions(&folder, fs::Permissions::from_mode(0o755)).unwrap();
    let (process, _) = watcher(&dir);
    let output = process.wait_with_output().unwrap();
    let problem = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(!output.status.success() && problem.contains("only this user can open"), "{problem}");
}

/// The official SDKs pass only a few variables to a server, and neither `XDG_RUNTIME_DIR` nor `TMPDIR`.
#[test]
fn the_socket_is_found_without_environment_variables() {
    let dir = TempDir::new("bare");
    let mut command = lab(&dir, &["--mcp-stdio"]);
    command.env_clear().env("TMPDIR", &dir.0).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut process = command.spawn().unwrap();
    let mut output = String::new();
    BufReader::new(process.stderr.take().unwrap()).read_line(&mut output).unwrap();
    let uid = rustix::process::getuid();
    let socket = format!("lab-{}.sock", process.id());
    let places = [format!("/run/user/{uid}/retryscope"), format!("/tmp/retryscope-{uid}")];
    let found = places.iter().any(|place| Path::new(place).join(&socket).exists());
    drop(process.stdin.take());
    assert!(process.wait().unwrap().success() && found, "{output}");
}
