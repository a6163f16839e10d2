//! The situations in which the tests of the guard's decision start. Each is one earlier call, call 7, together with
//! what its client knows.
//!
//! A [`State`] says only what happened at the server. For example, an email has gone out in both
//! `call_with_seen_result(Succeeded)` and `call_whose_client_lacks_outcome(Succeeded)`, but only the first client has
//! read "sent".

use crate::guard::decision::EarlierCall;
use crate::guard::environment::Environment;
use crate::guard::record::{
    Client, END_OF_TIME, GuardProcessId, Record, RecordedDirectory, RecordedEnvironment, ReplayLimit, SECOND, State,
    Timestamp,
};

/// When the new request arrives, in microseconds. The origin is arbitrary, so earlier times may be negative.
pub(super) const NOW: Timestamp = 100;

// Each client runs its own guard process. The first one sent call 7.
const FIRST_GUARD: GuardProcessId = 1;
pub(super) const OTHER_GUARD: GuardProcessId = 2;

/// A client whose only environment variable names this database.
pub(super) fn client_of(database: &str) -> Client {
    let salt = 1;
    Client {
        process: FIRST_GUARD,
        directory: 1,
        environment: Environment::new([("DSN".into(), database.into())], salt),
    }
}

/// The client that made call 7.
pub(super) fn client() -> Client {
    client_of("staging")
}

/// A call whose client does not know what happened. By default, the client has also stopped waiting for it.
pub(super) fn call_whose_client_lacks_outcome(current_state: State) -> EarlierCall {
    let record = Record {
        id: 7,
        arguments_digest: "same".into(),
        key: Some("1".to_owned()),
        directory: RecordedDirectory::Known(client().directory),
        environment: RecordedEnvironment::Known(client().environment.salted_hash()),
        state: current_state,
        requested_at: NOW - SECOND,
        latest_request_process: client().process,
        response_overdue_at: END_OF_TIME,
        // The result is still recent enough to be replayed.
        replay_limit: ReplayLimit::Until(NOW + 1),
        ..Record::default()
    };
    EarlierCall {
        record,
        current_state,
        is_awaited_by_client: false,
        has_lost_its_request: true,
        is_on_other_server: false,
        is_sender_alive: true,
        may_client_have_missed_reply: true,
    }
}

pub(super) fn running_and_awaited() -> EarlierCall {
    EarlierCall {
        is_awaited_by_client: true,
        has_lost_its_request: false,
        ..call_whose_client_lacks_outcome(State::Running)
    }
}

/// A call whose client has missed the outcome, and which is too old for a replay.
pub(super) fn unseen_and_too_old_to_replay(state: State) -> EarlierCall {
    with_record_change(call_whose_client_lacks_outcome(state), |record| record.replay_limit = ReplayLimit::Until(NOW))
}

/// A call whose client has missed the outcome, and which a later write may have undone, as `delete` undoes `create`.
pub(super) fn unseen_and_possibly_undone(state: State) -> EarlierCall {
    with_record_change(call_whose_client_lacks_outcome(state), Record::mark_result_outdated)
}

/// A call whose client has read only "Error executing tool". Like "disk full", that reply starts a warning period.
/// Unlike "disk full", it may hide a timeout, so the client still does not know what happened. That is why
/// `client_saw_result_at` stays unset.
fn delivered_error_without_cause(warning_period_end: Timestamp) -> EarlierCall {
    with_record_change(call_whose_client_lacks_outcome(State::ErrorWithoutCause), |record| {
        record.warning_period_ends_at = Some(warning_period_end);
    })
}

pub(super) fn error_without_cause_in_warning_period() -> EarlierCall {
    delivered_error_without_cause(NOW + 1)
}

pub(super) fn error_without_cause_past_warning_period() -> EarlierCall {
    delivered_error_without_cause(NOW)
}

/// A call whose client knows what happened, because it has read a clear result.
pub(super) fn call_with_seen_result(state: State) -> EarlierCall {
    with_record_change(call_whose_client_lacks_outcome(state), |record| record.client_saw_result_at = Some(50))
}

/// A call whose client has got the outcome, but may still retry. It got "disk full", or a success so late that it may
/// already have timed out. The *warning period* is the time after a reply in which the guard expects such a retry.
pub(super) fn seen_and_in_warning_period(state: State) -> EarlierCall {
    with_record_change(call_with_seen_result(state), |record| record.warning_period_ends_at = Some(NOW + 1))
}

pub(super) fn success_delivered_after_timeout() -> EarlierCall {
    seen_and_in_warning_period(State::Succeeded)
}

pub(super) fn seen_and_past_warning_period(state: State) -> EarlierCall {
    with_record_change(call_with_seen_result(state), |record| record.warning_period_ends_at = Some(NOW))
}

pub(super) fn with_record_change(mut earlier: EarlierCall, change: impl FnOnce(&mut Record)) -> EarlierCall {
    change(&mut earlier.record);
    earlier
}
