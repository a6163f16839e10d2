//! A client that asks again after a warning is taken to want another write, so its request is sent. These tests check
//! which earlier warnings count.
//!
//! In every test, `client()` has made call 7, and a person has cancelled it with the client's Stop button. It may have
//! taken effect, so the guard has answered a later request with a warning. Now a new request arrives.
//!
//! That request should be sent if its client may be the one that was warned. Otherwise it gets a warning itself.
//! Clients have no ID, so the guard guesses from their guard process, working directory and environment variables.

use super::{
    DEFAULT_SAFETY, NOW, OTHER_GUARD, SEND_AS_NEW_WRITE, call_whose_client_lacks_outcome, client, client_of, decide,
    with_record_change,
};
use crate::guard::decision::{EarlierCall, SafetyOptions};
use crate::guard::record::{Client, GuardProcessId, State, Warning};

/// The arguments of call 7. A request with these is a *repeat*.
const SAME_ARGUMENTS: &str = "same";
/// A request with these may be a reworded retry of call 7.
const OTHER_ARGUMENTS: &str = "other";

/// Each client runs its own guard process, which gets a new ID when it restarts. Process 1 made call 7, and
/// `OTHER_GUARD`, process 2, belongs to another client.
const RESTARTED_GUARD: GuardProcessId = 3;
const TWICE_RESTARTED_GUARD: GuardProcessId = 4;

/// Call 7, after `recipient` has made a request with `arguments` and got a warning.
fn after_warning_to(recipient: Client, arguments: &str) -> EarlierCall {
    let warning = Warning {
        process: recipient.process,
        directory: Some(recipient.directory),
        is_repeat: arguments == SAME_ARGUMENTS,
        has_other_environment: recipient.environment != client().environment,
        at: NOW - 1,
        ..Warning::default()
    };
    with_record_change(call_whose_client_lacks_outcome(State::Stopped), |record| record.warnings_given.push(warning))
}

#[test]
fn a_warning_lets_later_calls_through_unless_the_guard_is_strict() {
    let call_7 = after_warning_to(client(), OTHER_ARGUMENTS);
    assert_eq!(decide(OTHER_ARGUMENTS, client(), DEFAULT_SAFETY, &call_7), SEND_AS_NEW_WRITE);

    // With `--strict`, a person must check call 7 first.
    let strict = SafetyOptions { is_strict: true, ..DEFAULT_SAFETY };
    assert_ne!(decide(OTHER_ARGUMENTS, client(), strict, &call_7), SEND_AS_NEW_WRITE);
}

#[test]
fn a_warning_does_not_count_for_a_request_that_arrived_before_it() {
    let call_7 = after_warning_to(client(), OTHER_ARGUMENTS);
    // The new request arrives at `NOW`.
    let warned_after_new_request = with_record_change(call_7, |record| record.warnings_given[0].at = NOW + 1);
    assert_ne!(decide(OTHER_ARGUMENTS, client(), DEFAULT_SAFETY, &warned_after_new_request), SEND_AS_NEW_WRITE);
}

#[test]
fn a_repeat_needs_its_own_warning_which_lets_other_calls_through_too() {
    let call_7 = after_warning_to(client(), OTHER_ARGUMENTS);
    assert_ne!(decide(SAME_ARGUMENTS, client(), DEFAULT_SAFETY, &call_7), SEND_AS_NEW_WRITE);

    let call_7 = after_warning_to(client(), SAME_ARGUMENTS);
    assert_eq!(decide(SAME_ARGUMENTS, client(), DEFAULT_SAFETY, &call_7), SEND_AS_NEW_WRITE);
    assert_eq!(decide(OTHER_ARGUMENTS, client(), DEFAULT_SAFETY, &call_7), SEND_AS_NEW_WRITE);
}

/// The guard knows that `client()` has not restarted, because it still has the process that made call 7.
#[test]
fn a_client_that_has_not_restarted_needs_a_warning_from_its_own_guard() {
    let other_client = Client { process: OTHER_GUARD, ..client() };
    let call_7 = after_warning_to(other_client, OTHER_ARGUMENTS);
    assert_ne!(decide(OTHER_ARGUMENTS, client(), DEFAULT_SAFETY, &call_7), SEND_AS_NEW_WRITE);
}

/// `client()` with a new guard process, but with the same directory and environment variables.
fn restarted_client() -> Client {
    Client { process: RESTARTED_GUARD, ..client() }
}

#[test]
fn a_warning_still_counts_after_its_client_restarts() {
    let call_7 = after_warning_to(client(), OTHER_ARGUMENTS);
    assert_eq!(decide(OTHER_ARGUMENTS, restarted_client(), DEFAULT_SAFETY, &call_7), SEND_AS_NEW_WRITE);
}

#[test]
fn a_restarted_client_cannot_use_a_warning_from_another_directory() {
    let in_other_directory = Client { process: OTHER_GUARD, directory: 2, ..client() };
    let call_7 = after_warning_to(in_other_directory, SAME_ARGUMENTS);
    assert_ne!(decide(SAME_ARGUMENTS, restarted_client(), DEFAULT_SAFETY, &call_7), SEND_AS_NEW_WRITE);
}

#[test]
fn a_restarted_client_with_unchanged_variables_cannot_use_a_warning_from_another_environment() {
    // `client_of` sets the value of an environment variable. For `client()`, that value is "staging".
    let in_production = Client { process: OTHER_GUARD, ..client_of("production") };
    let call_7 = after_warning_to(in_production, SAME_ARGUMENTS);
    assert_ne!(decide(SAME_ARGUMENTS, restarted_client(), DEFAULT_SAFETY, &call_7), SEND_AS_NEW_WRITE);
}

/// Some clients change a variable at each start, and must still be able to get through. So if a client's variables
/// differ from call 7's, the guard accepts a warning from any environment.
#[test]
fn a_warning_still_counts_for_a_client_whose_variables_change_at_each_start() {
    let second_start = Client { process: RESTARTED_GUARD, ..client_of("second start") };
    let call_7 = after_warning_to(second_start, SAME_ARGUMENTS);

    let third_start = Client { process: TWICE_RESTARTED_GUARD, ..client_of("third start") };
    assert_eq!(decide(SAME_ARGUMENTS, third_start, DEFAULT_SAFETY, &call_7), SEND_AS_NEW_WRITE);
}
