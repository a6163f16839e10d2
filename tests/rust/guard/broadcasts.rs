//! A client makes one call to two servers, and the second arrives while the first is running. That is either a
//! broadcast, or a failover that has overtaken its cancellation. The second call waits to find out.

use std::io::Write as _;
use std::thread;
use std::time::Duration;

use super::harness::{Guard, ONCE, Setup, assert_error, failure, mail, success};
use super::other_servers::HIDDEN_CAUSE;
use crate::support::effort;

const OPTIONS: [&[&str]; 3] = [&[], &["--strict"], &["--identity", "send=to"]];
const UNAVAILABLE: &str = "503 Service Unavailable";
const OTHER_SERVER: &str = "a server with another command";
const WAIT_FOR_FAILOVER: Duration = Duration::from_secs(1);

/// The client has made the same call to two servers, and the journal shows that it still waits for the first.
struct Overlap {
    first: Guard,
    first_id: u64,
    first_request: serde_json::Value,
    second: Guard,
    second_id: u64,
    setup: Setup,
}

impl Overlap {
    /// Asserts that the second call waits, and that other messages pass it.
    fn new(options: &[&str]) -> Self {
        Self::after(Duration::ZERO, options)
    }

    /// The second call comes this long after the first.
    fn after(delay: Duration, options: &[&str]) -> Self {
        let setup = Setup::new();
        let mut first = setup.start(options);
        let mut second = setup.start_server("second", options);
        let (first_id, first_request) = first.forwarded("send", &mail("hi"));
        setup.pass(delay);
        let second_id = second.call("send", &mail("hi"));
        second.assert_quiet();
        Self { first, first_id, first_request, second, second_id, setup }
    }

    #[track_caller]
    fn assert_second_call_is_sent(&self) {
        let request = self.second.server_receives();
        self.second.respond(&request, &success("sent twice on purpose"));
        assert_eq!(self.second.result_of(self.second_id), success("sent twice on purpose"));
    }
}

#[test]
fn a_failover_that_overtakes_its_cancellation_gets_one_warning() {
    for options in OPTIONS {
        let mut overlap = Overlap::new(options);

        overlap.first.cancel(overlap.first_id);

        assert_error(&overlap.second.result_of(overlap.second_id), &[OTHER_SERVER, ONCE]);
        overlap.second.assert_quiet();
        assert!(overlap.second.forwards("send", &mail("hi")), "{options:?}");
    }
}

#[test]
fn a_failover_after_a_delivered_error_gets_a_warning_however_soon_it_comes() {
    for options in OPTIONS {
        let setup = Setup::new();
        let mut first = setup.start(options);
        let mut second = setup.start_server("second", options);

        first.completes("send", &mail("hi"), &failure(UNAVAILABLE));

        assert_error(&second.intercepted("send", &mail("hi")), &[OTHER_SERVER]);
        second.reads();
        assert!(second.forwards("send", &mail("hi")), "{options:?}");
    }
}

#[test]
fn a_parallel_call_is_sent_after_any_reply_to_the_first() {
    let other_results = [success("sent"), failure("disk full"), failure(HIDDEN_CAUSE)];
    let other_cases = OPTIONS.into_iter().flat_map(|options| other_results.clone().map(|result| (options, result)));
    let outages = OPTIONS.map(|options| (options, failure(UNAVAILABLE)));
    for (options, result) in outages.into_iter().chain(effort::sampled(other_cases, 4)) {
        let overlap = Overlap::new(options);

        overlap.first.respond(&overlap.first_request, &result);

        overlap.assert_second_call_is_sent();
    }
}

#[test]
fn a_call_is_parallel_only_within_a_second_of_the_first() {
    let [soon, late] = [990, 1000].map(|millis| Overlap::after(Duration::from_millis(millis), &[]));

    for overlap in [&soon, &late] {
        overlap.first.respond(&overlap.first_request, &failure(UNAVAILABLE));
    }

    soon.assert_second_call_is_sent();
    assert_error(&late.second.result_of(late.second_id), &[OTHER_SERVER, ONCE]);
}

#[test]
fn a_broadcast_reaches_its_third_server_after_two_have_failed() {
    let overlap = Overlap::new(&[]);
    let mut third = overlap.setup.start_server("third", &[]);
    third.call("send", &mail("hi"));
    third.assert_quiet();

    keep_busy(&mut third, |_| {
        overlap.first.respond(&overlap.first_request, &failure(UNAVAILABLE));
        overlap.second.respond(&overlap.second.server_receives(), &failure(UNAVAILABLE));
        overlap.second.result_of(overlap.second_id);
    });

    assert_eq!(third.server_receives()["params"]["name"], "send");
}

/// Keeps the guard busy with a long line from its server. The line exceeds all buffers, so the guard has begun on it
/// before `meanwhile` runs.
fn keep_busy(guard: &mut Guard, meanwhile: impl FnOnce(&mut Guard)) {
    let start = format!(r#"{{"method":"notifications/message","params":{{"data":"{}"#, "x".repeat(2_000_000));
    (&guard.socket).write_all(start.as_bytes()).unwrap();
    meanwhile(guard);
    guard.server_sends(r#""}}"#);
}

fn decide_after(overlap: Overlap, end_first_call: fn(Guard, u64, &serde_json::Value)) -> (Guard, u64, Setup) {
    let Overlap { first, first_id, first_request, mut second, second_id, setup } = overlap;
    keep_busy(&mut second, |_| end_first_call(first, first_id, &first_request));
    second.client_line();
    (second, second_id, setup)
}

#[test]
fn a_parallel_call_is_sent_if_the_first_guard_exits_after_its_reply() {
    let (second, _, _setup) = decide_after(Overlap::new(&[]), |first, id, request| {
        first.respond(request, &failure(UNAVAILABLE));
        first.result_of(id);
        first.close();
    });

    assert_eq!(second.server_receives()["params"]["name"], "send");
}

#[test]
fn a_parallel_call_gets_a_warning_if_the_first_client_gets_no_reply_from_its_server() {
    let endings: [fn(Guard, u64, &serde_json::Value); 3] = [
        |first, _, _| first.kill(),
        |first, id, _| {
            first.socket.shutdown(std::net::Shutdown::Both).unwrap();
            first.result_of(id);
        },
        |mut first, id, request| {
            first.cancel(id);
            first.sync();
            first.respond(request, &failure(UNAVAILABLE));
            first.assert_quiet();
        },
    ];
    for end_first_call in endings {
        let (second, id, _setup) = decide_after(Overlap::new(&[]), end_first_call);

        assert_error(&second.result_of(id), &[OTHER_SERVER]);
    }
}

#[test]
fn a_reply_does_not_overtake_the_stop_that_its_client_has_already_sent() {
    for result in [failure(UNAVAILABLE), success("sent")] {
        let mut overlap = Overlap::new(&[]);

        keep_busy(&mut overlap.first, |first| {
            (0..500).for_each(|_| first.client_sends(r#"{"method":"chatter"}"#));
            first.cancel_because(overlap.first_id, "AbortError");
        });
        overlap.first.respond(&overlap.first_request, &result);

        assert_error(&overlap.second.result_of(overlap.second_id), &[OTHER_SERVER, ONCE]);
    }
}

#[test]
fn a_parallel_call_keeps_its_warning_about_an_earlier_call() {
    let mut overlap = Overlap::new(&[]);
    overlap.first.respond(&overlap.first_request, &failure(UNAVAILABLE));
    let request = overlap.second.server_receives();
    let mut third = overlap.setup.start_server("third", &[]);
    let third_id = third.call("send", &mail("hi"));
    third.assert_quiet();

    overlap.second.respond(&request, &success("sent"));
    overlap.second.sync();

    assert_error(&third.result_of(third_id), &[OTHER_SERVER, ONCE]);
}

#[test]
fn a_parallel_call_is_sent_after_a_second_at_the_latest() {
    for options in OPTIONS {
        let overlap = Overlap::new(options);

        overlap.setup.pass(WAIT_FOR_FAILOVER);

        overlap.assert_second_call_is_sent();
    }
}

#[test]
fn a_waiting_call_delays_no_other_write_and_leaves_the_journal_unlocked() {
    let mut overlap = Overlap::new(&[]);

    overlap.second.completes("send", &mail("another text"), &success("sent"));
    overlap.first.completes("order", &mail("hi"), &success("ordered"));
}

#[test]
fn a_call_that_is_cancelled_while_it_waits_is_never_sent() {
    let mut overlap = Overlap::new(&[]);

    overlap.second.cancel(overlap.second_id);
    overlap.second.sync();
    // A later call waits too, so its arrival at the server shows that the guard has decided again.
    let later_id = overlap.second.call("send", &mail("hi"));
    overlap.second.sync();
    overlap.setup.pass(WAIT_FOR_FAILOVER);

    overlap.second.respond(&overlap.second.server_receives(), &success("sent"));
    assert_eq!(overlap.second.result_of(later_id), success("sent"));
    overlap.second.assert_quiet();
}

#[test]
fn a_cancellation_counts_even_if_the_guard_gets_to_read_it_only_after_the_wait() {
    let mut overlap = Overlap::new(&[]);

    overlap.setup.pause_guards_for(WAIT_FOR_FAILOVER, || {
        for _ in 0..50 {
            overlap.second.client_sends("");
            overlap.second.client_sends(r#"{"method":"chatter"}"#);
        }
        overlap.second.cancel(overlap.second_id);
        // This only makes a faulty guard more likely to look at the journal first.
        thread::sleep(Duration::from_millis(60));
    });

    for _ in 0..50 {
        assert_eq!(overlap.second.server_receives()["method"], "chatter");
    }
    overlap.second.assert_quiet();
}

#[test]
#[ignore = "slow: it writes for two seconds"]
fn a_client_that_keeps_writing_cannot_prolong_the_wait() {
    let setup = Setup::with_system_clock();
    let mut first = setup.start(&[]);
    let mut second = setup.start_server("second", &[]);
    first.forwarded("send", &mail("hi"));

    second.call("send", &mail("hi"));
    let mut input = second.process.stdin.take().unwrap();
    thread::spawn(move || while input.write_all(&[b'\n'; 4096]).is_ok() {});

    assert_eq!(second.server_receives()["params"]["name"], "send");
}

#[test]
fn an_unfinished_message_delays_neither_a_waiting_call_nor_its_reply() {
    let mut overlap = Overlap::new(&[]);
    overlap.second.process.stdin.as_mut().unwrap().write_all(b"{").unwrap();

    overlap.setup.pass(WAIT_FOR_FAILOVER);

    overlap.assert_second_call_is_sent();
}

#[test]
fn a_call_whose_client_leaves_while_it_waits_is_never_sent() {
    let overlap = Overlap::new(&[]);

    assert_eq!(overlap.second.close(), Some(0));
}

#[test]
fn a_tool_whose_name_reads_does_not_wait_for_another_server() {
    let setup = Setup::new();
    let mut first = setup.start(&[]);
    first.forwarded("get_job", &mail("hi"));

    setup.start_server("second", &[]).completes("get_job", &mail("hi"), &success("running"));
}
