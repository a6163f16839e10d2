//! The lab under load: resources stay bounded and counts stay exact.

use std::io::{BufRead, BufReader, ErrorKind, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::Duration;

use retryscope::model::by_name::Preset;
use retryscope::model::contract::Keys;
use retryscope::model::scenario::Network;
use retryscope::model::task::Args;
use retryscope::model::{Contract, Fault, Scenario, SimDuration, Strategy};
use retryscope::room::Room;
use retryscope::sim::live::{ARGS_BYTES_MAX, FaultSchedule, KEYS_MAX};
use retryscope_tools::lab::Lab;
use retryscope_tools::lab::engine::{CallHooks, Engine, LossMode, Setup};
use retryscope_tools::lab::options::Options;
use retryscope_tools::lab::scale::scaled;

use crate::lab::sockets::open_with;
use crate::support::effort;

/// A timeout that only a failing test reaches.
const PATIENCE: Duration = Duration::from_secs(120);
const ACME: &str = r#"{"customer":"acme","amountCents":4900}"#;

fn setup(fault: &str, contract: Contract) -> Setup {
    let scenario = Scenario::new(Strategy::presets()[0].clone(), Fault::preset(fault).expect("a preset"));
    let scenario = Scenario { network: Network { latency: SimDuration::ZERO }, contract, ..scenario };
    Setup { lost: LossMode::Reset, ..Setup::new(scenario) }
}

fn open(setup: Setup) -> Lab {
    open_with(setup, None, Options::default())
}

fn connect(address: SocketAddr) -> TcpStream {
    let stream = TcpStream::connect(address).expect("a connection");
    stream.set_read_timeout(Some(PATIENCE)).expect("a timeout");
    stream
}

/// Opens connections in batches that fit a listen queue, which macOS limits to 128.
fn connect_many(address: SocketAddr, count: usize) -> Vec<TcpStream> {
    const BATCH_SIZE: usize = 64;

    let mut streams = Vec::new();
    while streams.len() < count {
        streams.push(connect(address));
        if streams.len() % BATCH_SIZE == 0 {
            // Connections are accepted in order, so a response shows that the queue is empty.
            assert_served(address);
        }
    }
    streams
}

fn assert_served(address: SocketAddr) {
    let mut stream = connect(address);
    stream.write_all(b"GET / HTTP/1.1\r\nhost: here\r\n\r\n").expect("the bytes are sent");
    assert_eq!(status(stream), Some(200));
}

/// Pays for one order. Returns the status, or `None` after a reset.
fn pay(lab: &Lab, order: usize, key: Option<&str>) -> Option<u16> {
    pay_as_vendor(lab, order, key, "keyed")
}

/// Like [`pay`], with the key in the header or field from which this contract's vendor reads it.
fn pay_as_vendor(lab: &Lab, order: usize, key: Option<&str>, contract: &str) -> Option<u16> {
    let vendors: serde_json::Value =
        serde_json::from_str(include_str!("../../../src/tools/assets/lab/vendor-keys.json")).expect("JSON");
    let mut body = serde_json::json!({"customer": "acme", "amountCents": 4900, "order": order});
    let header = vendors[contract]["header"].as_str().unwrap_or("idempotency-key");
    let key = match (key, vendors[contract]["fields"][0].as_str()) {
        (Some(key), Some(field)) => {
            body[field] = key.into();
            String::new()
        }
        (Some(key), None) => format!("{header}: {key}\r\n"),
        (None, _) => String::new(),
    };
    let body = body.to_string();
    let head =
        format!("POST /charges HTTP/1.1\r\nhost: lab\r\nconnection: close\r\n{key}content-length: {}", body.len());
    let mut stream = connect(lab.address);
    stream.write_all(format!("{head}\r\n\r\n{body}").as_bytes()).ok()?;
    status(stream)
}

fn status(stream: TcpStream) -> Option<u16> {
    let mut line = String::new();
    BufReader::new(stream).read_line(&mut line).ok()?;
    line.split(' ').nth(1)?.parse().ok()
}

fn charges(lab: &Lab) -> usize {
    lab.engine.inspect(|live, _| live.charges().len())
}

#[test]
fn keyed_clients_are_charged_once_each_despite_lost_responses() {
    let clients = effort::count(100);
    for contract in Contract::all() {
        let lost = Setup { when: FaultSchedule::Every(3), ..setup("lost-ack", contract.clone()) };
        let lost = Setup { scenario: scaled(lost.scenario.clone(), 0.001), ..lost };
        let lab = open(lost);
        let sent = AtomicUsize::new(0);
        thread::scope(|scope| {
            for order in 0..clients {
                let lab = &lab;
                let sent = &sent;
                let vendor = contract.name.as_str();
                scope.spawn(move || {
                    // Retry with the order's key until a response arrives.
                    let asks = || sent.fetch_add(1, Ordering::Relaxed) < 100 * clients;
                    while asks() && pay_as_vendor(lab, order, Some(&format!("order-{order}")), vendor).is_none() {}
                });
            }
        });
        lab.engine.finish(lab.engine.run_number());
        let sent = sent.into_inner();
        let promised = match contract.keys {
            Keys::Stored | Keys::Required => clients,
            Keys::Refused => 0,
            Keys::Ignored => sent,
        };
        assert!(sent > clients, "responses were lost");
        assert_eq!((charges(&lab), lab.engine.inspect(|live, _| live.calls())), (promised, sent), "{}", contract.name);
    }
}

#[test]
#[ignore = "slow: it serves 1,000 clients"]
fn a_thousand_concurrent_clients_are_served() {
    retryscope_platform::net::raise_open_file_limit(16_384);
    let lab = open(setup("none", Contract::default()));
    let head =
        format!("POST /charges HTTP/1.1\r\nhost: lab\r\nconnection: close\r\ncontent-length: {}\r\n\r\n", ACME.len());
    let mut all = connect_many(lab.address, 1_000);
    // Every request is partly sent before any is complete.
    for part in [&head, ACME] {
        for stream in &mut all {
            stream.write_all(part.as_bytes()).expect("the bytes are sent");
        }
    }
    assert!(all.into_iter().all(|stream| status(stream) == Some(201)));
    assert_eq!(charges(&lab), 1_000);
}

/// In the lab and the voting room alike, a new client is served and a waiting one stays connected.
#[test]
#[ignore = "slow: it opens 4,200 connections"]
fn idle_connections_do_not_lock_others_out() {
    // This process holds both ends of each connection.
    retryscope_platform::net::raise_open_file_limit(16_384);
    let lab = open(Setup { lost: LossMode::Hold, ..setup("lost-ack", Contract::default()) });
    let room = Room::open(SocketAddr::from((Ipv4Addr::LOCALHOST, 0))).expect("a free port");
    let mut waits = connect(lab.address);
    write!(waits, "POST /charges HTTP/1.1\r\nhost: lab\r\ncontent-length: {}\r\n\r\n{ACME}", ACME.len())
        .expect("taken");
    while charges(&lab) == 0 {
        thread::yield_now();
    }
    for address in [lab.address, room.address()] {
        let silent = connect_many(address, 2_100);
        assert_served(address);
        assert_eq!((&silent[0]).read(&mut [0]).ok(), Some(0), "the first made room");
    }
    waits.set_nonblocking(true).expect("a socket");
    assert_eq!(waits.read(&mut [0]).map_err(|error| error.kind()), Err(ErrorKind::WouldBlock));
}

#[test]
fn large_heads_from_many_are_refused_and_others_are_served() {
    let lab = open(setup("none", Contract::default()));
    let head = format!("POST /charges HTTP/1.1\r\nhost: lab\r\nx: {}\r\n\r\n", "x".repeat(1_000_000));
    thread::scope(|scope| {
        for _ in 0..50 {
            let lab = &lab;
            let head = &head;
            scope.spawn(move || {
                let mut stream = connect(lab.address);
                // It may be closed before all of it was sent.
                _ = stream.write_all(head.as_bytes());
                assert!(status(stream).is_none_or(|status| status == 431));
            });
        }
        (0..20).for_each(|order| assert_eq!(pay(&lab, order, None), Some(201)));
    });
    assert_eq!(charges(&lab), 20);
}

#[test]
#[ignore = "slow: it stores keys and arguments up to their limits"]
fn distinct_keys_and_arguments_are_bounded() {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let engine = Engine::with_options(setup("none", Contract::default()), Options::default());
    let asked = |n: usize, args: Args| {
        let came = runtime.block_on(engine.charge(Some(&format!("{n:0>250}")), args, CallHooks::default()));
        matches!(came, Ok(Some(_)))
    };
    let acme = || Args::of("acme", 4_900);
    // The runtime has only this thread, so the counter sees all of the engine's memory and none of the other tests'.
    let usage = allocation_counter::measure(|| {
        assert!(KEYS_MAX >= 100_000 && (0..KEYS_MAX).all(|n| asked(n, acme())), "keys up to the limit are accepted");
    });
    assert_eq!(engine.inspect(|live, _| live.charges().len()), KEYS_MAX);
    assert!(!asked(KEYS_MAX, acme()), "one more is refused");
    assert!(asked(0, acme()), "a known key is still accepted");
    let held_mb = usage.bytes_max >> 20;
    assert!((1..500).contains(&held_mb), "{held_mb} MB");
    engine.reset(None);
    let long = "x".repeat(60_000);
    let taken = (0..1_000).take_while(|n| asked(*n, Args::of(&format!("{long}{n}"), 1))).count();
    let most = ARGS_BYTES_MAX / 60_000;
    assert!((most - 10..=most + 10).contains(&taken), "{taken}");
}
