//! A person resolves a running call as not applied, the guard sends it again, and the first send succeeds after all.

use serde_json::{Value, json};

use super::harness::{Guard, Setup, assert_replay, failure, mail, success};
use crate::import::harness::strict_status;

const OVERRULED: &str = "retryscope guard: call 1 to send succeeded, although it was resolved as not applied";
const BOTH_SUCCEEDED: &str =
    "retryscope guard: both sends of call 1 to send succeeded: look for a duplicate at the service";

/// Returns both sends, neither of which has a response or a waiting client.
fn send_twice(setup: &Setup, guard: &mut Guard) -> [Value; 2] {
    let first = guard.times_out("send", &mail("hi"));
    setup.resolve("--not-applied");
    [first, guard.times_out("send", &mail("hi"))]
}

fn note(result: &Value) -> &str {
    result["content"][1]["text"].as_str().unwrap()
}

#[track_caller]
fn assert_admits_two_sends(result: &Value) {
    assert!(note(result).contains("may have taken effect twice") && !note(result).contains("ran once"), "{result}");
}

#[test]
fn both_successes_are_logged_and_a_replay_admits_them_even_after_a_restart() {
    for (order, log) in [([0, 1], &[OVERRULED, BOTH_SUCCEEDED][..]), ([1, 0], &[BOTH_SUCCEEDED])] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        let sends = send_twice(&setup, &mut guard);

        guard.respond(&sends[order[0]], &success("sent 1"));
        guard.respond(&sends[order[1]], &success("sent 2"));

        assert_eq!(log.iter().map(|_| guard.log_line()).collect::<Vec<_>>(), log);
        guard.close();
        let replay = setup.start(&[]).intercepted("send", &mail("hi"));
        assert_replay(&replay, "sent 1");
        assert_admits_two_sends(&replay);
    }
}

#[test]
fn a_retry_that_joined_is_not_told_that_the_tool_ran_once_while_the_other_send_runs() {
    for first_to_succeed in [0, 1] {
        let setup = Setup::new();
        let mut guard = setup.start(&[]);
        let sends = send_twice(&setup, &mut guard);
        let id = guard.call("send", &mail("hi"));
        guard.assert_quiet();

        guard.respond(&sends[first_to_succeed], &success("sent 1"));

        assert_admits_two_sends(&guard.result_of(id));
    }
}

#[test]
fn the_second_success_is_logged_after_the_record_has_expired() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    let first = guard.times_out("send", &mail("hi"));
    setup.resolve("--not-applied");
    guard.completes("send", &mail("hi"), &success("sent 1"));
    guard.assert_quiet();
    setup.open_journal().execute_batch("DELETE FROM calls").unwrap();

    guard.respond(&first, &success("sent 2"));

    assert_eq!(guard.log_line(), BOTH_SUCCEEDED);
}

#[test]
fn the_successes_may_reach_two_guards() {
    let setup = Setup::new();
    let [mut one, mut another] = [setup.start(&[]), setup.start(&[])];
    let first = one.times_out("send", &mail("hi"));
    setup.resolve("--not-applied");
    let second = another.times_out("send", &mail("hi"));

    another.respond(&second, &success("sent 1"));
    another.assert_quiet();
    one.respond(&first, &success("sent 2"));
    one.assert_quiet();

    assert_eq!(one.log_line(), BOTH_SUCCEEDED);
    assert_admits_two_sends(&another.intercepted("send", &mail("hi")));
}

#[test]
fn a_call_that_was_rightly_resolved_still_ran_once() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    guard.completes("send", &mail("hi"), &failure("502 Bad Gateway"));
    setup.resolve("--not-applied");
    let second = guard.times_out("send", &mail("hi"));

    guard.respond(&second, &success("sent"));
    guard.assert_quiet();

    assert!(note(&guard.intercepted("send", &mail("hi"))).contains("The tool ran once"));
}

#[test]
fn two_successes_under_a_trusted_key_are_one_run() {
    let setup = Setup::new();
    let mut guard = setup.start(&["--trust-keys"]);
    let payment = json!({ "amount": 5 });
    let sends = [guard.times_out("pay", &payment), guard.times_out("pay", &payment)];

    for send in &sends {
        guard.respond(send, &success("paid"));
    }
    guard.assert_quiet();

    assert!(note(&guard.intercepted("pay", &payment)).contains("The tool ran once"));
}

#[test]
fn import_does_not_take_the_replay_of_two_sends_for_a_single_effect() {
    let setup = Setup::new();
    let mut guard = setup.start(&[]);
    for send in send_twice(&setup, &mut guard) {
        guard.respond(&send, &success("sent"));
    }
    guard.assert_quiet();
    let replay = format!("sent\n{}", note(&guard.intercepted("send", &mail("hi"))));

    let messages = ["Error: timed out", "Error: timed out", &replay].into_iter().enumerate().flat_map(|(id, text)| {
        let call = json!({ "type": "tool_use", "id": format!("t{id}"), "name": "send_email", "input": mail("hi") });
        let result = json!({ "type": "tool_result", "tool_use_id": format!("t{id}"), "content": text });
        [json!({ "role": "assistant", "content": [call] }), json!({ "role": "user", "content": [result] })]
    });

    assert_eq!(strict_status(&messages.collect::<Value>().to_string(), &[]), 1);
}

#[test]
fn three_sends_under_a_trusted_key_log_nothing_after_the_record_has_expired() {
    let setup = Setup::new();
    let mut guard = setup.start(&["--trust-keys"]);
    let payment = json!({ "amount": 5 });
    let sends = [(); 3].map(|()| guard.times_out("pay", &payment));
    setup.open_journal().execute_batch("DELETE FROM calls").unwrap();

    for send in &sends {
        guard.respond(send, &success("paid"));
    }
    guard.assert_quiet();

    // A refused batch is logged, so it shows that nothing was logged before.
    guard.client_sends(r#"[{"method":"tools/call","params":{"name":"send"}}]"#);
    assert!(guard.log_line().contains("a message was not sent"));
}

#[test]
fn a_send_after_an_early_finding_is_logged_even_under_a_trusted_key() {
    let setup = Setup::new();
    let mut guard = setup.start(&["--trust-keys"]);
    let payment = json!({ "amount": 5 });
    let [first, _resend] = [(); 2].map(|()| guard.times_out("pay", &payment));
    setup.resolve("--not-applied");
    guard.completes("pay", &payment, &success("paid"));
    guard.assert_quiet();
    setup.open_journal().execute_batch("DELETE FROM calls").unwrap();

    guard.respond(&first, &success("paid"));

    assert!(guard.log_line().contains("both sends of call 1 to pay succeeded"));
}
