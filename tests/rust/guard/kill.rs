//! Kills the guard at seeded moments, restarts it and retries, against a server that counts its own effects.
//!
//! `RETRYSCOPE_KILLS=1000 cargo test --test rust guard::kill -- --nocapture` runs the full test.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::sync::mpsc::channel;
use std::time::{Duration, Instant};
use std::{env, mem, thread};

use serde_json::{Value, json};

use crate::guard::harness::{Guard, Setup, TIMEOUT, mail, success, tools};
use crate::support::effort;

/// A number from 0 to 1 that depends only on the seed (`SplitMix64`).
fn fraction(seed: u64) -> f64 {
    let mut bits = seed.wrapping_add(1).wrapping_mul(0x9E37_79B9_7F4A_7C15);
    bits = (bits ^ (bits >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    bits = (bits ^ (bits >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
    f64::from(u32::try_from(bits >> 32).unwrap()) / f64::from(u32::MAX)
}

struct Run {
    effects: usize,
    /// The result that reached the client.
    result: Option<Value>,
    duration: Duration,
}

#[derive(Clone, Copy)]
enum KillAfter {
    Call(Duration),
    Effect(Duration),
    Reply,
}

/// Makes one call, and kills the guard.
fn run(mut guard: Guard, text: &str, moment: KillAfter) -> Run {
    let (report_effect, effect) = channel();
    let requests = mem::replace(&mut guard.server_lines, channel().1);
    let mut socket = guard.socket.try_clone().unwrap();
    // It serves until its input ends, so it also counts a request that it reads after the kill.
    let server = thread::spawn(move || {
        let mut effects = 0;
        for request in requests.iter().filter_map(|line| serde_json::from_str::<Value>(&line).ok()) {
            let is_call = request["method"] == "tools/call";
            effects += usize::from(is_call);
            let result = if is_call { success("sent") } else { tools() };
            _ = socket.write_all(format!("{}\n", json!({ "id": request["id"], "result": result })).as_bytes());
            if is_call {
                _ = report_effect.send(());
            }
        }
        effects
    });
    let started = Instant::now();
    guard.call("send", &mail(text));
    let mut reply = None;
    match moment {
        KillAfter::Call(delay) => thread::sleep(delay),
        KillAfter::Effect(delay) => {
            effect.recv_timeout(TIMEOUT).unwrap();
            thread::sleep(delay);
        }
        KillAfter::Reply => reply = Some(guard.client_line()),
    }
    let duration = started.elapsed();
    guard.process.kill().unwrap();
    guard.process.wait().unwrap();
    let effects = server.join().unwrap();
    guard.socket.shutdown(std::net::Shutdown::Both).unwrap();
    let reply = reply.or_else(|| guard.client_lines.recv_timeout(TIMEOUT).ok());
    let result = reply.and_then(|line| serde_json::from_str::<Value>(&line).ok()).map(|reply| reply["result"].clone());
    Run { effects, result, duration }
}

#[test]
fn no_kill_causes_a_duplicate() {
    let seeds: Vec<u64> = match env::var("RETRYSCOPE_KILLS") {
        Ok(count) => (0..count.parse().unwrap()).collect(),
        // The sample reaches every kind of moment, and both kinds of retry.
        Err(_) => effort::either((0..40).collect(), vec![0, 2, 4, 7]),
    };
    let kills = seeds.len();
    let mut outcomes = BTreeMap::<&str, u64>::new();
    let mut window = Duration::ZERO;
    for seed in seeds {
        let setup = Setup::new();
        if seed % 20 == 0 {
            // The moments are spread over the time that a call takes on this machine.
            let times = (0..3).map(|_| run(Setup::new().start(&[]), "hi", KillAfter::Reply).duration);
            window = times.min().unwrap().mul_f64(1.2);
        }
        let delay = window.mul_f64(fraction(seed));
        let first = match seed % 10 {
            // While the guard starts and creates its journal.
            0 => run(Guard::spawn(setup.program(), &[], "server"), "hi", KillAfter::Call(10 * delay)),
            1..=5 => run(setup.start(&[]), "hi", KillAfter::Call(delay)),
            _ => run(setup.start(&[]), "hi", KillAfter::Effect(delay / 3)),
        };
        if first.result.is_some() {
            assert_eq!(first.effects, 1, "seed {seed}");
            *outcomes.entry("answered before the kill").or_default() += 1;
            continue;
        }
        let retry = run(setup.start(&[]), if seed % 3 == 2 { "reworded" } else { "hi" }, KillAfter::Reply);
        let result = retry.result.unwrap();
        let effects = first.effects + retry.effects;
        assert!(effects <= 1, "seed {seed}: {result}");
        let outcome = if result["isError"] == true {
            assert!(result.to_string().contains("Call "), "seed {seed}: {result}");
            if effects == 1 { "retry held back, one effect" } else { "retry held back, no effect" }
        } else {
            assert_eq!(effects, 1, "seed {seed}: {result}");
            if retry.effects == 1 { "retry sent" } else { "result replayed" }
        };
        *outcomes.entry(outcome).or_default() += 1;
    }
    println!("{kills} kills: {outcomes:#?}");
}
