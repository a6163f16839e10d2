//! A client that asks again after a warning is taken to want another write, so its request is sent. These tests check
//! which earlier warnings count.
//!
//! In every test, `client()` has made call 7 to the staging database, and a person has stopped that call. It may have
//! taken effect, so the guard has answered a later request with a warning instead of sending it. Now a new request
//! arrives. It should be sent only if its own client got that warning.
//!
//! A request for the operation "same" is a *repeat* of call 7. The operation "other" may be a reworded retry.

use super::{
    DEFAULT_SAFETY, NOW, OTHER_GUARD, SEND_AS_NEW_WRITE, call_whose_client_lacks_outcome, client, client_of, decide,
    with_record_change,
};
use crate::guard::decision::{EarlierCall, SafetyOptions};
use crate::guard::record::{Client, GuardProcessId, State, Warning};

/// Each client runs its own guard process, which gets a new ID when it restarts.
const RESTARTED_GUARD: GuardProcessId = 3;

/// Call 7, after `recipient` has requested `operation` and got a warning.
fn after_warning_to(recipient: Client, operation: &str) -> EarlierCall {
    let warning = Warning {
        process: recipient.process,
        directory: Some(recipient.directory),
        is_repeat: operation == "same",
        has_other_environment: recipient.environment != client().environment,
        at: 50,
    };
    with_record_change(call_whose_client_lacks_outcome(State::Stopped), |record| record.warnings_given.push(warning))
}

#[test]
fn a_warning_lets_later_calls_through_unless_the_guard_is_strict() {
    let call_7 = after_warning_to(client(), "other");
    assert_eq!(decide("other", client(), DEFAULT_SAFETY, &call_7), SEND_AS_NEW_WRITE);

    // With `--strict`, a person must check call 7 first.
    let strict = SafetyOptions { is_strict: true, ..DEFAULT_SAFETY };
    assert_ne!(decide("other", client(), strict, &call_7), SEND_AS_NEW_WRITE);

    let warned_after_new_request = with_record_change(call_7, |record| record.warnings_given[0].at = NOW + 1);
    assert_ne!(decide("other", client(), DEFAULT_SAFETY, &warned_after_new_request), SEND_AS_NEW_WRITE);
}

#[test]
fn a_repeat_needs_its_own_warning_which_lets_other_calls_through_too() {
    let call_7 = after_warning_to(client(), "other");
    assert_ne!(decide("same", client(), DEFAULT_SAFETY, &call_7), SEND_AS_NEW_WRITE);

    let call_7 = after_warning_to(client(), "same");
    assert_eq!(decide("same", client(), DEFAULT_SAFETY, &call_7), SEND_AS_NEW_WRITE);
    assert_eq!(decide("other", client(), DEFAULT_SAFETY, &call_7), SEND_AS_NEW_WRITE);
}

#[test]
fn a_warned_client_is_recognised_by_its_guard_or_after_a_restart_by_its_directory() {
    // The client still uses the guard that sent call 7, so a warning from another guard went to someone else.
    let other_client = Client { process: OTHER_GUARD, ..client() };
    let call_7 = after_warning_to(other_client, "other");
    assert_ne!(decide("other", client(), DEFAULT_SAFETY, &call_7), SEND_AS_NEW_WRITE);

    // The request comes through a new guard process, so the client may have restarted. A warning in its working
    // directory then counts as its own.
    let restarted = Client { process: RESTARTED_GUARD, ..client() };
    let call_7 = after_warning_to(client(), "other");
    assert_eq!(decide("other", restarted, DEFAULT_SAFETY, &call_7), SEND_AS_NEW_WRITE);

    // A warning in another directory does not count. This case uses "same", because a request with other arguments from
    // another directory is unrelated to call 7, and would have got no warning.
    let in_other_directory = Client { directory: 2, ..other_client };
    let call_7 = after_warning_to(in_other_directory, "same");
    assert_ne!(decide("same", restarted, DEFAULT_SAFETY, &call_7), SEND_AS_NEW_WRITE);
}

/// The database is named in one of the guard's environment variables.
#[test]
fn a_warning_in_another_environment_counts_only_if_the_clients_environment_has_changed() {
    let in_production = Client { process: OTHER_GUARD, ..client_of("production") };
    let call_7 = after_warning_to(in_production, "same");

    // Call 7 and the new request are both for staging, so the warning in production went to someone else.
    let in_staging = Client { process: RESTARTED_GUARD, ..client() };
    assert_ne!(decide("same", in_staging, DEFAULT_SAFETY, &call_7), SEND_AS_NEW_WRITE);

    // Some clients change a variable at each start. Call 7, the warning and the new request then have three different
    // environments. The warning must count, or such a client would never get through.
    let in_third_environment = Client { process: RESTARTED_GUARD, ..client_of("changed again") };
    assert_eq!(decide("same", in_third_environment, DEFAULT_SAFETY, &call_7), SEND_AS_NEW_WRITE);
}
