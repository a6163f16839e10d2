//! The reverse proxy, in front of services that the tests start on loopback.

mod aim;
mod at_most_once;
mod broken;
mod callers;
mod causes;
mod challenges;
mod cli;
mod counting;
mod differential;
mod expectation;
mod faults;
mod groupings;
mod identity;
mod interference;
mod mcp;
mod roles;
pub(super) mod server;
mod shop;
mod side_requests;
mod suites;
mod tls;
mod transparency;
mod unrecognised;
mod verdicts;

use std::collections::BTreeMap;
use std::env;
use std::io::{Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream};
use std::process::Stdio;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use retryscope::cli::input::record_from;
use retryscope::export::mermaid;
use retryscope::sim::live::FaultSchedule;
use retryscope::trace::{EventKind, Snapshot, Verdict, record};
use retryscope_core::report::story;
use retryscope_tools::evidence::{Doubt, Remark};
use retryscope_tools::lab::Lab;
use retryscope_tools::lab::engine::{LossMode, Setup};
use retryscope_tools::lab::options::Options;
use retryscope_tools::lab::scale::scaled;
use retryscope_tools::lab::session::child::Output;
use retryscope_tools::lab::session::{Session, SessionOptions};
use retryscope_tools::lab::summary::RunSummary;
use retryscope_tools::lab::upstream::{Count, Pattern, Upstream, address, effect, header};
use serde_json::{Value, json};

use self::server::{Request, respond, serve};
use self::shop::Shop;
use crate::lab::sockets::{self, Answer, PATIENCE, charges, connect, exchange, in_parallel, open_with, request, until};

const ORDER: &str = r#"{"customer":"acme","amountCents":4900}"#;

/// Stretches delays so that the run ends first, however slow the machine is.
fn setup(fault: &str) -> Setup {
    // A copy follows after only 1 s. The other delays must stay within the scenario's horizon.
    let factor = if fault == "redelivery" { 600.0 } else { 30.0 };
    Setup { lost: LossMode::Reset, ..Setup::new(scaled(sockets::setup(fault).scenario, factor)) }
}

fn in_front_of(shop: SocketAddr, pattern: &str, count: Option<Count>, setup: Setup) -> Lab {
    keyed_by(None, shop, pattern, count, setup)
}

fn keyed_by(key: Option<&str>, shop: SocketAddr, pattern: &str, count: Option<Count>, setup: Setup) -> Lab {
    let address = format!("http://{shop}/api").parse().expect("an address");
    let match_patterns: Vec<Pattern> = vec![pattern.parse().expect("a pattern")];
    let upstream = Upstream { address, match_patterns, count, key: key.map(str::to_owned) };
    // The other patterns of these tests may be the lab's default, but only `--match` selects every method.
    let typed_patterns = if pattern.starts_with('*') { vec![pattern.to_owned()] } else { Vec::new() };
    open_with(setup, Some(upstream), Options { typed_patterns, ..Options::default() })
}

fn order(lab: &Lab, key: Option<&str>) -> std::io::Result<Answer> {
    let key = key.map_or_default(|key| format!("idempotency-key: {key}\r\n"));
    exchange(lab, &request("POST", "/orders", &key, ORDER))
}

/// For a service that writes before it responds, so that the end of a run need not wait.
fn synchronous() -> Options {
    Options { settle: Some(Duration::ZERO), ..Options::default() }
}

/// A lab that treats every POST as a write.
fn open_proxy(url: &str, count: Option<Count>, setup: Setup, options: Options) -> Lab {
    open_matching_proxy("POST /*", url, count, setup, options)
}

fn open_matching_proxy(pattern: &str, url: &str, count: Option<Count>, setup: Setup, options: Options) -> Lab {
    open_with(setup, Some(upstream(pattern, url, count)), options)
}

fn upstream(pattern: &str, url: &str, count: Option<Count>) -> Upstream {
    let match_patterns = vec![pattern.parse().expect("a pattern")];
    Upstream { address: address(url).expect("a URL"), match_patterns, count, key: None }
}

/// Ends the run, and checks that its record gives the same verdict.
fn finish(lab: &Lab) -> RunSummary {
    let (summary, recorded) = finish_and_read_record(lab);
    assert_eq!(recorded, summary.result.verdict, "{}", story_of(lab));
    summary
}

/// Ends a run with an expected total, which can outweigh the events. The record must still not turn it into a pass.
fn finish_expecting(lab: &Lab) -> RunSummary {
    let (summary, recorded) = finish_and_read_record(lab);
    assert!(recorded != Some(Verdict::ExactlyOnce) || recorded == summary.result.verdict, "{}", story_of(lab));
    summary
}

fn finish_and_read_record(lab: &Lab) -> (RunSummary, Option<Verdict>) {
    let result = Session::start(lab, SessionOptions::default(), Output::Kept).expect("no client").end();
    let text = lab.engine.inspect(|live, _| record::to_text(live.trace()));
    let saved = record_from("-".as_ref(), text.as_bytes()).expect("a readable record");
    (RunSummary::new(&lab.engine, result), saved.unknown_verdict_reason().is_none().then(|| saved.tally().verdict()))
}

fn has_remark(summary: &RunSummary, remark: Remark) -> bool {
    summary.result.notes.iter().any(|note| note.as_str() == remark.to_string())
}

fn story_of(lab: &Lab) -> String {
    story::text(&lab.engine.inspect(|live, _| live.trace().clone()))
}
