//! A tool's name chooses its warning. These conversations are either everyday work, which must get through, or have a
//! write at risk, which must not run twice.
//!
//! A *loop* retries after every error, and reads none. None of the tools has a hint, unless a test says so.

use serde_json::Value;

use super::harness::{Guard, ONCE, REPEATED, SHORT, Setup, assert_error, assert_replay, failure, mail, success};
use crate::support::effort;

const CREATES: &str = "send";
const TAKES: &str = "next_task";
const READS: &str = "get_job";
const BUILDS: &str = "build";
const UNCLEAR: &str = "export";
const ANY_SQL: &str = "query";
/// Its name reads, but it has `readOnlyHint: false`.
const SAYS_IT_WRITES: &str = "list_item";
/// Its name reads, but it has `destructiveHint: true`.
const SAYS_IT_DESTROYS: &str = "list_car";
/// Its name reads, and it has `destructiveHint: false`.
const SAYS_IT_DESTROYS_NOTHING: &str = "list_cars";

const VAGUE: &str = "Error: Function failed.";
const UNKNOWN: &str = "502 Bad Gateway";

/// A loop that is withheld this often counts as stopped.
const STOPPED: usize = 6;

/// How many attempts of a loop are withheld, up to [`STOPPED`].
fn withheld_attempts(guard: &mut Guard, tool: &str) -> usize {
    (0..STOPPED).take_while(|_| !guard.forwards(tool, &mail("hi"))).count()
}

fn hidden_cause(guard: &mut Guard, tool: &str) {
    guard.completes(tool, &mail("hi"), &failure(&format!("Error executing tool {tool}")));
    guard.assert_quiet();
}

fn vague_error(guard: &mut Guard, tool: &str) {
    guard.completes(tool, &mail("hi"), &failure(VAGUE));
    guard.assert_quiet();
}

fn sdk_cancellation(guard: &mut Guard, tool: &str) {
    let (id, _) = guard.forwarded(tool, &mail("hi"));
    guard.cancel_because(id, "caller cancelled");
    assert_eq!(guard.server_receives()["method"], "notifications/cancelled");
    guard.assert_quiet();
}

/// Makes a call and this many copies, and returns what the copies get.
fn call_with_copies(guard: &mut Guard, tool: &str, count: usize) -> Vec<Value> {
    let (first, request) = guard.forwarded(tool, &mail("hi"));
    let copies: Vec<u64> = (0..count).map(|_| guard.call(tool, &mail("hi"))).collect();
    guard.assert_quiet();

    guard.respond(&request, &success("item 1"));
    assert_eq!(guard.result_of(first), success("item 1"));
    let results = copies.into_iter().map(|id| guard.result_of(id)).collect();
    guard.assert_quiet();
    results
}

fn started(options: &[&str]) -> (Setup, Guard) {
    let setup = Setup::new();
    let guard = setup.start(options);
    (setup, guard)
}

#[test]
fn a_hidden_cause_or_an_sdks_cancellation_stops_a_loop_unless_the_name_reads() {
    for leave_in_doubt in [hidden_cause, sdk_cancellation] {
        for tool in
            effort::sampled([CREATES, TAKES, UNCLEAR, ANY_SQL, SAYS_IT_WRITES, SAYS_IT_DESTROYS, READS, BUILDS], 6)
        {
            let (_setup, mut guard) = started(&[]);

            leave_in_doubt(&mut guard, tool);

            let expected = if [READS, BUILDS].contains(&tool) { 1 } else { STOPPED };
            assert_eq!(withheld_attempts(&mut guard, tool), expected, "{tool}");
        }
    }
}

#[test]
fn an_agent_gets_through_after_the_lookup_that_it_is_told_to_make() {
    for tool in [CREATES, UNCLEAR] {
        let (_setup, mut guard) = started(&[]);
        hidden_cause(&mut guard, tool);
        assert_error(&guard.intercepted(tool, &mail("hi")), &["must go through the guard", "MCP server", REPEATED]);

        guard.completes(READS, &mail("hi"), &success("no such job"));

        assert!(guard.forwards(tool, &mail("hi")), "{tool}");
    }
}

#[test]
fn a_poll_that_raises_twice_gets_its_answer() {
    let (_setup, mut guard) = started(&[]);

    for _ in 0..2 {
        hidden_cause(&mut guard, READS);
        assert_error(&guard.intercepted(READS, &mail("hi")), &[ONCE]);
    }

    guard.completes(READS, &mail("hi"), &success("done"));
}

#[test]
fn a_vague_error_withholds_a_creation_twice_and_any_other_call_once() {
    for (tool, expected) in [(CREATES, 2), (TAKES, 1), (READS, 1), (UNCLEAR, 1)] {
        let (_setup, mut guard) = started(&[]);

        vague_error(&mut guard, tool);

        assert_eq!(withheld_attempts(&mut guard, tool), expected, "{tool}");
    }
}

#[test]
fn the_short_warning_says_how_many_warnings_may_follow() {
    let (_setup, mut guard) = started(&[]);

    let results = call_with_copies(&mut guard, UNCLEAR, 1);

    assert_error(&results[0], &[SHORT, "At most 2 more warnings follow"]);
    assert_error(&guard.intercepted(UNCLEAR, &mail("hi")), &["At most 1 more warning follows"]);
    assert_error(&guard.intercepted(UNCLEAR, &mail("hi")), &[ONCE]);
    assert!(guard.forwards(UNCLEAR, &mail("hi")));
}

#[test]
fn a_short_warning_that_has_ended_withholds_no_later_call() {
    let (_setup, mut guard) = started(&[]);
    vague_error(&mut guard, CREATES);
    for _ in 0..2 {
        guard.intercepted(CREATES, &mail("hi"));
    }

    for _ in 0..3 {
        guard.completes(CREATES, &mail("hi"), &success("sent"));
    }
}

#[test]
fn only_a_name_that_reads_makes_a_vague_error_ordinary() {
    for (tool, is_rewording_sent) in [
        (BUILDS, true),
        (SAYS_IT_DESTROYS_NOTHING, true),
        (SAYS_IT_WRITES, false),
        (SAYS_IT_DESTROYS, false),
        (UNCLEAR, false),
    ] {
        let (_setup, mut guard) = started(&[]);

        vague_error(&mut guard, tool);

        assert_eq!(guard.forwards(tool, &mail("other")), is_rewording_sent, "{tool}");
    }
}

#[test]
fn a_tool_that_is_read_only_is_not_guarded_even_if_it_claims_to_be_destructive() {
    let (_setup, mut guard) = started(&[]);

    hidden_cause(&mut guard, "peek");

    assert_eq!(withheld_attempts(&mut guard, "peek"), 0);
}

#[test]
fn a_lookup_is_no_fix_for_the_vague_error_of_a_creation() {
    // `get_page` has `idempotentHint`, so it is relayed.
    for (tool, error, later_tool, expected) in [
        (CREATES, VAGUE, READS, 1),
        (CREATES, VAGUE, "get_page", 1),
        (CREATES, VAGUE, SAYS_IT_WRITES, 0),
        (CREATES, "no such folder", READS, 0),
        (UNCLEAR, VAGUE, READS, 0),
    ] {
        let (_setup, mut guard) = started(&[]);
        guard.completes(tool, &mail("hi"), &failure(error));

        guard.completes(later_tool, &mail("hi"), &success("done"));

        assert_eq!(withheld_attempts(&mut guard, tool), expected, "{tool}, {error}, {later_tool}");
    }
}

#[test]
fn the_retry_of_a_copy_is_withheld_according_to_the_name() {
    for (tool, words, expected) in
        [(CREATES, REPEATED, STOPPED), (UNCLEAR, SHORT, 2), (SAYS_IT_WRITES, SHORT, 2), (TAKES, ONCE, 0)]
    {
        let (_setup, mut guard) = started(&[]);

        for result in call_with_copies(&mut guard, tool, 2) {
            assert_error(&result, &["at the same moment", "item 1", words]);
        }

        assert_eq!(withheld_attempts(&mut guard, tool), expected, "{tool}");
    }
}

#[test]
fn pollers_that_collide_share_a_result_and_are_never_warned() {
    let (_setup, mut guard) = started(&[]);

    let results = call_with_copies(&mut guard, READS, 1);

    assert_replay(&results[0], "item 1");
    assert!(guard.forwards(READS, &mail("hi")));
}

#[test]
fn other_traffic_releases_the_retry_of_a_copy_only_after_ten_seconds() {
    for tool in [CREATES, UNCLEAR] {
        let (setup, mut guard) = started(&[]);
        call_with_copies(&mut guard, tool, 1);
        guard.completes(BUILDS, &mail("hi"), &success("built"));

        assert!(!guard.forwards(tool, &mail("hi")), "{tool}");
        guard.assert_quiet();
        setup.pass_seconds(10);

        assert!(guard.forwards(tool, &mail("hi")), "{tool}");
    }
}

#[test]
fn ten_minutes_after_a_reply_its_repeat_gets_one_warning() {
    for (leave_in_doubt, while_recent) in [(hidden_cause as fn(&mut Guard, &str), STOPPED), (vague_error, 2)] {
        for (minutes, expected) in [(9, while_recent), (10, 1), (24 * 60, 1)] {
            let (setup, mut guard) = started(&[]);
            leave_in_doubt(&mut guard, CREATES);

            setup.pass_minutes(minutes);

            assert_eq!(withheld_attempts(&mut guard, CREATES), expected, "{minutes} minutes");
        }
    }
}

#[test]
fn without_a_reply_the_ten_minutes_start_at_the_clients_timeout() {
    for (timeout, minutes, expected) in [("2m", 11, STOPPED), ("2m", 12, 1), ("1h", 69, STOPPED), ("1h", 70, 1)] {
        let (setup, mut guard) = started(&["--client-timeout", timeout]);
        sdk_cancellation(&mut guard, CREATES);

        setup.pass_minutes(minutes);

        assert_eq!(withheld_attempts(&mut guard, CREATES), expected, "{timeout}, {minutes} minutes");
    }
}

#[test]
fn yesterdays_confirmed_effect_still_stops_a_loop_unless_the_name_reads() {
    for (tool, expected) in [(CREATES, STOPPED), (TAKES, STOPPED), (UNCLEAR, STOPPED), (READS, 1)] {
        let (setup, mut guard) = started(&[]);
        guard.completes(tool, &mail("hi"), &failure(UNKNOWN));
        setup.resolve("--applied");

        setup.pass_minutes(24 * 60);

        assert_eq!(withheld_attempts(&mut guard, tool), expected, "{tool}");
    }
}

#[test]
fn no_name_lets_a_repeat_pass_an_unknown_call() {
    for tool in [CREATES, TAKES, READS, UNCLEAR] {
        let (_setup, mut guard) = started(&[]);
        guard.completes(tool, &mail("hi"), &failure(UNKNOWN));
        guard.reads();

        assert_eq!(withheld_attempts(&mut guard, tool), STOPPED, "{tool}");
    }
}

/// The calls lack the argument `id`, so `--identity` does not recognise them.
#[test]
fn with_strict_or_an_identity_every_name_counts_as_creating() {
    for tool in [TAKES, READS, UNCLEAR] {
        for options in [&["--strict"][..], &["--identity", &format!("{tool}=id")]] {
            let (_setup, mut guard) = started(options);

            let results = call_with_copies(&mut guard, tool, 1);

            assert_error(&results[0], &[REPEATED]);
            assert_eq!(withheld_attempts(&mut guard, tool), STOPPED, "{options:?}");
        }
    }
}

#[test]
fn with_an_identity_yesterdays_hidden_cause_still_stops_a_loop() {
    let (setup, mut guard) = started(&["--identity", "get_job=id"]);
    hidden_cause(&mut guard, READS);

    setup.pass_minutes(24 * 60);

    assert_eq!(withheld_attempts(&mut guard, READS), STOPPED);
}

#[test]
fn a_warning_about_one_server_holds_back_another_only_under_strict() {
    for (options, expected) in [(&[][..], 0), (&["--strict"], STOPPED)] {
        let (setup, mut first) = started(&[]);
        hidden_cause(&mut first, CREATES);
        first.intercepted(CREATES, &mail("hi"));
        first.assert_quiet();

        let mut second = setup.start_server("second", options);

        assert_eq!(withheld_attempts(&mut second, CREATES), expected, "{options:?}");
    }
}

#[test]
fn an_unknown_call_costs_another_server_one_warning_until_its_guard_exits() {
    struct Case {
        tool: &'static str,
        options: &'static [&'static str],
        while_alive: usize,
        after_exit: usize,
    }
    let cases = [
        Case { tool: CREATES, options: &[], while_alive: 1, after_exit: STOPPED },
        Case { tool: TAKES, options: &[], while_alive: 1, after_exit: STOPPED },
        Case { tool: SAYS_IT_WRITES, options: &[], while_alive: 1, after_exit: STOPPED },
        Case { tool: READS, options: &[], while_alive: 0, after_exit: 0 },
        Case { tool: READS, options: &["--strict"], while_alive: STOPPED, after_exit: STOPPED },
        Case { tool: READS, options: &["--identity", "get_job=to"], while_alive: STOPPED, after_exit: STOPPED },
    ];
    for Case { tool, options, while_alive, after_exit } in effort::sampled(cases, 3) {
        for (has_exited, expected) in [(false, while_alive), (true, after_exit)] {
            let (setup, mut first) = started(&[]);
            first.completes(tool, &mail("hi"), &failure(UNKNOWN));
            if has_exited {
                first.close();
            }

            let mut second = setup.start_server("second", options);

            assert_eq!(withheld_attempts(&mut second, tool), expected, "{tool} {options:?}, exited: {has_exited}");
        }
    }
}

#[test]
fn a_missing_key_that_is_no_argument_still_costs_a_corrected_call_one_warning() {
    let (_setup, mut guard) = started(&[]);

    guard.completes(CREATES, &mail("hi"), &failure("Error executing tool send: 'receipt'"));

    assert_error(&guard.intercepted(CREATES, &mail("hello")), &[ONCE]);
}
