//! Tests what the guard does with a new request, given one earlier call to the same tool: call 7.
//!
//! Call 7 has the operation "same" and the idempotency key "1". The new request has the key "2". It is either a
//! *repeat* of "same", or the operation "other", which could be a reworded retry. *Elsewhere* is another working
//! directory.
//!
//! A result is *seen* once the client has read a reply that says clearly what happened. Until then, it is *unseen*, and
//! the client lacks the outcome.

mod fixtures;
mod warnings;

use self::fixtures::{
    NOW, OTHER_GUARD, call_whose_client_lacks_outcome, call_with_seen_result, client, client_of,
    error_without_cause_in_warning_period, error_without_cause_past_warning_period, running_and_awaited,
    seen_and_in_warning_period, seen_and_past_warning_period, success_delivered_after_timeout,
    unseen_and_possibly_undone, unseen_and_too_old_to_replay, with_record_change,
};
use super::Decision::{Join, JoinAsCopy, RefuseUntilResolved, Replay, Resend, Wait};
use super::ResultSharing::{Allowed, Denied};
use super::earlier_call::PRESUMED_TASK_DURATION;
use super::*;
use crate::guard::record::{SECOND, State};

const SEND_AS_NEW_WRITE: Decision = Decision::SendAsNewWrite(Predecessors {
    continued_call: None,
    previous_poll: None,
    follows_slow_call: false,
    superseded_calls: Vec::new(),
});
const DEFAULT_SAFETY: SafetyOptions = SafetyOptions { trust_keys: false, is_strict: false };
/// `--trust-keys`: the server honours keys, so a call without a result can be resent.
const TRUSTING: SafetyOptions = SafetyOptions { trust_keys: true, ..DEFAULT_SAFETY };

/// The request is not sent, and gets a warning about call 7. `withheld_until` says when asking again will succeed.
fn withhold(relation: RelationToEarlierCall, withheld_until: WithheldUntil) -> Decision {
    Decision::WithholdAndWarn(vec![WithholdReason { earlier_call: 7, relation, withheld_until, is_copy: false }])
}

fn warn_repeat() -> Decision {
    withhold(RelationToEarlierCall::RepeatInSameDirectory, WithheldUntil::ClientWarnedOnce)
}

fn warn_repeatedly() -> Decision {
    withhold(RelationToEarlierCall::RepeatInSameDirectory, WithheldUntil::OtherCallSent)
}

fn warn_other_arguments() -> Decision {
    withhold(RelationToEarlierCall::OtherArguments, WithheldUntil::ClientWarnedOnce)
}

fn warn_other_directory() -> Decision {
    withhold(RelationToEarlierCall::RepeatInOtherDirectory, WithheldUntil::ClientWarnedOnce)
}

fn withhold_until_end() -> Decision {
    withhold(RelationToEarlierCall::RepeatInSameDirectory, WithheldUntil::EarlierCallEnds)
}

fn decide(operation: &str, client: Client, safety: SafetyOptions, earlier: &EarlierCall) -> Decision {
    let request = NewRequest {
        arguments_digest: operation.into(),
        key: Some("2".into()),
        arrived_at: NOW,
        ..NewRequest::default()
    };
    DecisionInput {
        new_request: &request,
        client,
        safety,
        client_timeout_micros: 59 * SECOND,
        has_time_to_wait: true,
        has_time_to_wait_for_failover: true,
        already_awaited_call: None,
        call_awaited_as_copy: None,
    }
    .decide(std::slice::from_ref(earlier))
}

/// The decision on each kind of new request, as in a row of the table in `docs/reference/guard.md`.
struct Expected {
    repeat: Decision,
    repeat_with_trusted_keys: Decision,
    other_arguments: Decision,
    repeat_elsewhere: Decision,
}

impl Expected {
    fn assert_after(&self, earlier: &EarlierCall) {
        let elsewhere = Client { process: OTHER_GUARD, directory: 2, ..client() };
        assert_eq!(decide("same", client(), DEFAULT_SAFETY, earlier), self.repeat, "{earlier:?}");
        assert_eq!(decide("same", client(), TRUSTING, earlier), self.repeat_with_trusted_keys, "{earlier:?}");
        assert_eq!(decide("other", client(), DEFAULT_SAFETY, earlier), self.other_arguments, "{earlier:?}");
        assert_eq!(decide("same", elsewhere, DEFAULT_SAFETY, earlier), self.repeat_elsewhere, "{earlier:?}");
        // Other arguments from another directory are never taken for a retry.
        assert_eq!(decide("other", elsewhere, DEFAULT_SAFETY, earlier), SEND_AS_NEW_WRITE, "{earlier:?}");
    }
}

/// A `Rejected` call ("invalid arguments") had no effect. A `Failed` call ("disk full") may have had one, so its repeat
/// gets a warning for 10 minutes, the *warning period*.
#[test]
fn a_seen_result_or_a_rejection_withholds_nothing() {
    let expected = Expected {
        repeat: SEND_AS_NEW_WRITE,
        repeat_with_trusted_keys: SEND_AS_NEW_WRITE,
        other_arguments: SEND_AS_NEW_WRITE,
        repeat_elsewhere: SEND_AS_NEW_WRITE,
    };
    expected.assert_after(&call_with_seen_result(State::Succeeded));
    expected.assert_after(&call_whose_client_lacks_outcome(State::Rejected));
    expected.assert_after(&seen_and_past_warning_period(State::Failed));
    // The guard clears `warning_period_ends_at` when a later write succeeds, because that write may have fixed the
    // error's cause.
    let error_with_fixed_cause =
        with_record_change(seen_and_in_warning_period(State::Failed), |it| it.warning_period_ends_at = None);
    expected.assert_after(&error_with_fixed_cause);
}

#[test]
fn only_a_repeat_is_warned_in_the_warning_period() {
    let expected = Expected {
        repeat: warn_repeat(),
        repeat_with_trusted_keys: warn_repeat(),
        other_arguments: SEND_AS_NEW_WRITE,
        repeat_elsewhere: SEND_AS_NEW_WRITE,
    };
    expected.assert_after(&seen_and_in_warning_period(State::Failed));
    // The client may already have reported the timeout to its model, which then retries.
    expected.assert_after(&success_delivered_after_timeout());
    // The tool's own reply was "Still running".
    expected.assert_after(&seen_and_in_warning_period(State::RepliedStillRunning));
}

/// With `Join`, the request is not sent, but waits for call 7 to end. `Allowed` means that it then gets call 7's
/// result.
#[test]
fn a_repeat_joins_a_call_whose_client_still_waits() {
    let expected = Expected {
        repeat: Join(7, Allowed),
        repeat_with_trusted_keys: Join(7, Allowed),
        other_arguments: SEND_AS_NEW_WRITE,
        repeat_elsewhere: SEND_AS_NEW_WRITE,
    };
    expected.assert_after(&running_and_awaited());
}

/// Call 7 has started less than a second ago.
#[test]
fn a_copy_joins_only_as_a_copy() {
    let expected = Expected {
        repeat: JoinAsCopy(7, Allowed),
        repeat_with_trusted_keys: JoinAsCopy(7, Allowed),
        other_arguments: SEND_AS_NEW_WRITE,
        repeat_elsewhere: SEND_AS_NEW_WRITE,
    };
    expected.assert_after(&with_record_change(running_and_awaited(), |it| it.requested_at = NOW - SECOND + 1));
}

/// `Resend` sends the request under call 7's key. `Wait` puts off the decision, because call 7's result may make a
/// warning unnecessary.
#[test]
fn a_repeat_joins_or_resends_a_running_call_whose_client_gave_up() {
    let expected = Expected {
        repeat: Join(7, Allowed),
        repeat_with_trusted_keys: Resend(7, Allowed),
        other_arguments: Wait,
        repeat_elsewhere: warn_other_directory(),
    };
    expected.assert_after(&call_whose_client_lacks_outcome(State::Running));
    // A call is normally too old to share its result after 10 minutes, but not while it is still running.
    expected.assert_after(&unseen_and_too_old_to_replay(State::Running));
}

/// A call is *possibly undone* once another write has followed it, as `delete` may follow `create`. Its success could
/// then mislead, and is `Denied` to the repeat. The guard still joins or resends the call to learn the outcome, which
/// it then quotes in a warning.
#[test]
fn a_repeat_joins_a_possibly_undone_call_but_is_denied_its_result() {
    let expected = Expected {
        repeat: Join(7, Denied),
        repeat_with_trusted_keys: Resend(7, Denied),
        other_arguments: Wait,
        repeat_elsewhere: warn_other_directory(),
    };
    expected.assert_after(&unseen_and_possibly_undone(State::Running));
}

/// `Replay` answers the request with call 7's stored result.
#[test]
fn an_unseen_result_is_replayed() {
    let expected = Expected {
        repeat: Replay(7),
        repeat_with_trusted_keys: Replay(7),
        other_arguments: warn_other_arguments(),
        repeat_elsewhere: warn_other_directory(),
    };
    expected.assert_after(&call_whose_client_lacks_outcome(State::Succeeded));
    expected.assert_after(&call_whose_client_lacks_outcome(State::Failed));
    // The server has started a background job, which MCP calls a task. The result to replay is the job's id.
    expected.assert_after(&call_whose_client_lacks_outcome(State::BackgroundTask));
}

/// The server has asked the user "Confirm?", and call 7 carried the answer "yes". The new request carries no answer,
/// because SDKs leave it out of a retry.
#[test]
fn a_retry_gets_a_replay_without_repeating_the_users_confirmation() {
    let expected = Expected {
        repeat: Replay(7),
        repeat_with_trusted_keys: Replay(7),
        other_arguments: warn_other_arguments(),
        repeat_elsewhere: warn_other_directory(),
    };
    expected.assert_after(&with_record_change(call_whose_client_lacks_outcome(State::Succeeded), |it| {
        it.answer_digests = Some("yes".into());
    }));
}

#[test]
fn an_error_that_cannot_be_replayed_causes_one_warning() {
    let expected = Expected {
        repeat: warn_repeat(),
        repeat_with_trusted_keys: warn_repeat(),
        other_arguments: warn_other_arguments(),
        repeat_elsewhere: warn_other_directory(),
    };
    expected.assert_after(&unseen_and_possibly_undone(State::Failed));
}

#[test]
fn a_success_that_cannot_be_replayed_causes_the_repeated_warning() {
    let expected = Expected {
        repeat: warn_repeatedly(),
        repeat_with_trusted_keys: warn_repeatedly(),
        other_arguments: warn_other_arguments(),
        repeat_elsewhere: warn_other_directory(),
    };
    expected.assert_after(&unseen_and_possibly_undone(State::Succeeded));
    expected.assert_after(&unseen_and_too_old_to_replay(State::Succeeded));
    let confirmed_by_person = State::Applied;
    expected.assert_after(&unseen_and_possibly_undone(confirmed_by_person));

    // A result is not replayed once a warning has quoted it. Here that warning never reached the client, which
    // therefore gets another.
    let already_quoted = with_record_change(call_whose_client_lacks_outcome(State::Succeeded), |it| {
        it.was_result_quoted_in_warning = true;
    });
    expected.assert_after(&already_quoted);
}

#[test]
fn a_repeat_of_a_possibly_undone_background_job_is_withheld_until_the_job_ends() {
    let expected = Expected {
        repeat: withhold_until_end(),
        repeat_with_trusted_keys: withhold_until_end(),
        other_arguments: warn_other_arguments(),
        repeat_elsewhere: warn_other_directory(),
    };
    expected.assert_after(&unseen_and_possibly_undone(State::BackgroundTask));
}

#[test]
fn a_background_job_that_has_presumably_ended_causes_only_a_warning() {
    let expected = Expected {
        repeat: warn_repeat(),
        repeat_with_trusted_keys: warn_repeat(),
        other_arguments: warn_other_arguments(),
        repeat_elsewhere: warn_other_directory(),
    };
    let expired_job = with_record_change(call_whose_client_lacks_outcome(State::BackgroundTask), |it| {
        it.background_task_expires_at = Some(NOW);
    });
    expected.assert_after(&expired_job);

    // If no client asks about a job, the guard never sees it end. It presumes the end after 10 minutes.
    let ten_minutes_ago = NOW - PRESUMED_TASK_DURATION;
    let abandoned_job =
        with_record_change(unseen_and_too_old_to_replay(State::BackgroundTask), |it| it.started_at = ten_minutes_ago);
    expected.assert_after(&abandoned_job);
}

#[test]
fn a_possible_timeout_or_a_stop_by_a_person_causes_a_warning() {
    let expected = Expected {
        repeat: warn_repeat(),
        repeat_with_trusted_keys: warn_repeat(),
        other_arguments: warn_other_arguments(),
        repeat_elsewhere: warn_other_directory(),
    };
    // The result says "timed out", but is not marked as an error. The tool may only be quoting a log.
    expected.assert_after(&call_whose_client_lacks_outcome(State::ReadsLikeTimeout));
    expected.assert_after(&call_whose_client_lacks_outcome(State::VagueError));
    // A person has pressed Stop, perhaps after the call took effect.
    expected.assert_after(&call_whose_client_lacks_outcome(State::Stopped));
}

/// "Error executing tool" may hide a timeout, so even a client that has read it lacks the outcome.
#[test]
fn an_error_without_a_cause_leads_to_a_warning_whether_or_not_it_was_delivered() {
    let expected = Expected {
        repeat: warn_repeatedly(),
        repeat_with_trusted_keys: warn_repeatedly(),
        other_arguments: warn_other_arguments(),
        repeat_elsewhere: warn_other_directory(),
    };
    expected.assert_after(&error_without_cause_in_warning_period());
    expected.assert_after(&call_whose_client_lacks_outcome(State::ErrorWithoutCause));
}

/// The client never learns the outcome, so the same arguments may be a retry at any time, even from elsewhere. Other
/// arguments are weaker evidence, and are suspected only during the period.
#[test]
fn after_its_warning_period_an_error_without_a_cause_costs_only_a_repeat_one_warning() {
    let expected = Expected {
        repeat: warn_repeat(),
        repeat_with_trusted_keys: warn_repeat(),
        other_arguments: SEND_AS_NEW_WRITE,
        repeat_elsewhere: warn_other_directory(),
    };
    expected.assert_after(&error_without_cause_past_warning_period());
}

/// The error "timed out" makes call 7 `Unknown`. `RefuseUntilResolved` turns a repeat down until a person has checked
/// that call.
#[test]
fn a_repeat_of_an_unknown_call_is_refused_or_resent() {
    let expected = Expected {
        repeat: RefuseUntilResolved(7),
        repeat_with_trusted_keys: Resend(7, Allowed),
        other_arguments: warn_other_arguments(),
        repeat_elsewhere: warn_other_directory(),
    };
    expected.assert_after(&call_whose_client_lacks_outcome(State::Unknown));
}

/// The resend only finds out call 7's outcome, so that the repeat can get a warning instead of waiting for a person.
#[test]
fn the_resend_of_a_possibly_undone_or_old_call_is_denied_its_result() {
    let expected = Expected {
        repeat: RefuseUntilResolved(7),
        repeat_with_trusted_keys: Resend(7, Denied),
        other_arguments: warn_other_arguments(),
        repeat_elsewhere: warn_other_directory(),
    };
    expected.assert_after(&unseen_and_possibly_undone(State::Unknown));
    expected.assert_after(&unseen_and_too_old_to_replay(State::Unknown));
}

/// A request with call 7's own key is certainly a retry, and not a new write.
#[test]
fn with_trusted_keys_a_client_that_reuses_its_key_gets_even_a_possibly_undone_result() {
    let expected = Expected {
        repeat: RefuseUntilResolved(7),
        repeat_with_trusted_keys: Resend(7, Allowed),
        other_arguments: warn_other_arguments(),
        repeat_elsewhere: warn_other_directory(),
    };
    let with_same_key_as_new_request =
        with_record_change(unseen_and_possibly_undone(State::Unknown), |it| it.key = Some("2".into()));
    expected.assert_after(&with_same_key_as_new_request);
}

/// Call 7 came through a guard whose environment variables name the staging database. The new request is for
/// production.
#[test]
fn a_call_from_another_environment_is_forwarded_if_nothing_has_gone_wrong() {
    let being_delivered =
        EarlierCall { is_awaited_by_client: true, ..call_whose_client_lacks_outcome(State::Succeeded) };
    // Call 7's result was delivered between the arrival of the new request and the decision on it.
    let seen_just_after_new_request =
        with_record_change(call_with_seen_result(State::Succeeded), |it| it.client_saw_result_at = Some(NOW + 1));
    for earlier in
        [call_with_seen_result(State::Succeeded), running_and_awaited(), being_delivered, seen_just_after_new_request]
    {
        for safety in [DEFAULT_SAFETY, TRUSTING] {
            assert_eq!(decide("same", client_of("production"), safety, &earlier), SEND_AS_NEW_WRITE, "{earlier:?}");
            assert_eq!(decide("other", client_of("production"), safety, &earlier), SEND_AS_NEW_WRITE, "{earlier:?}");
        }
    }
}

/// Here call 7's client has a reason to retry, and may have restarted with other environment variables.
#[test]
fn another_environment_gets_every_refusal_and_warning_but_no_result() {
    for (earlier, for_repeat, for_other_arguments) in [
        (seen_and_in_warning_period(State::Failed), warn_repeat(), SEND_AS_NEW_WRITE),
        (call_whose_client_lacks_outcome(State::Running), Wait, Wait),
        (call_whose_client_lacks_outcome(State::BackgroundTask), withhold_until_end(), warn_other_arguments()),
        (call_whose_client_lacks_outcome(State::Succeeded), warn_repeatedly(), warn_other_arguments()),
        (call_whose_client_lacks_outcome(State::Applied), warn_repeatedly(), warn_other_arguments()),
        (call_whose_client_lacks_outcome(State::Stopped), warn_repeat(), warn_other_arguments()),
        (call_whose_client_lacks_outcome(State::Unknown), RefuseUntilResolved(7), warn_other_arguments()),
    ] {
        for safety in [DEFAULT_SAFETY, TRUSTING] {
            assert_eq!(decide("same", client_of("production"), safety, &earlier), for_repeat, "{earlier:?}");
            assert_eq!(decide("other", client_of("production"), safety, &earlier), for_other_arguments, "{earlier:?}");
        }
    }
}

#[test]
fn a_call_sent_without_a_key_is_never_resent() {
    let mut unknown = call_whose_client_lacks_outcome(State::Unknown);
    unknown.record.key = None;
    assert_eq!(decide("same", client(), TRUSTING, &unknown), RefuseUntilResolved(7));
}
