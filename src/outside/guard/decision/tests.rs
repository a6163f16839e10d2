//! Each test has one earlier call, with the id 7, the operation "same" and the key "1". It checks the decision on a new
//! call, which has the key "2", and either repeats the operation "same" or has the operation "other".
//!
//! A *warning* is a reply in place of sending the new call, and lets the next try through. `Allowed` and `Denied` say
//! whether the new call may get the result that it waits for. *Elsewhere* is another working directory.

use super::Decision::{Join, Refuse, Replay, Resend, Wait};
use super::Sharing::{Allowed, Denied};
use super::*;
use crate::guard::environment::Environment;
use crate::guard::record::{NEVER, Warning};

const FORWARD: Decision = Decision::Forward { continued: None, polled: None };
const DEFAULT: Policy = Policy { trust_keys: false, is_strict: false };
const TRUSTING: Policy = Policy { trust_keys: true, ..DEFAULT };
const STRICT: Policy = Policy { is_strict: true, ..DEFAULT };
const NOW: Timestamp = 100;

fn client_of(database: &str) -> Client {
    let salt = 1;
    Client { process: 1, directory: 1, environment: Environment::new([("DSN".into(), database.into())], salt) }
}

fn client() -> Client {
    client_of("staging")
}

/// A call that its client has given up on.
fn unseen(state: State) -> EarlierCall {
    let record = Record {
        id: 7,
        operation: "same".into(),
        key: Some("1".to_owned()),
        directory: Some(client().directory),
        environment: Some(client().environment.fingerprint()),
        state,
        waiter: client().process,
        overdue_at: NEVER,
        replay_until: Some(NOW + 1),
        ..Record::default()
    };
    EarlierCall { record, state, is_awaited: false }
}

/// A call whose result has reached its client.
fn seen(state: State) -> EarlierCall {
    with(unseen(state), |record| record.seen_at = Some(50))
}

/// A seen call whose repeat needs a warning until this time.
fn in_warning_period(state: State, until: Timestamp) -> EarlierCall {
    with(seen(state), |record| record.warn_until = Some(until))
}

/// An unseen call whose result is too old to replay.
fn too_old(state: State) -> EarlierCall {
    with(unseen(state), |record| record.replay_until = Some(NOW))
}

/// An unseen call that another write has followed, and may have undone.
fn outdated(state: State) -> EarlierCall {
    with(unseen(state), |record| record.replay_until = None)
}

fn awaited() -> EarlierCall {
    EarlierCall { is_awaited: true, ..unseen(State::Running) }
}

fn with(mut earlier: EarlierCall, change: impl FnOnce(&mut Record)) -> EarlierCall {
    change(&mut earlier.record);
    earlier
}

fn withhold(relation: Relation, withheld_until: WithheldUntil) -> Decision {
    Decision::Withhold(vec![Doubt { call: 7, relation, withheld_until }])
}

fn withhold_until_end() -> Decision {
    withhold(Relation::SameOperation, WithheldUntil::CallEnds)
}

fn warn_repeat() -> Decision {
    withhold(Relation::SameOperation, WithheldUntil::Warned)
}

fn warn_other() -> Decision {
    withhold(Relation::OtherArguments, WithheldUntil::Warned)
}

fn warn_elsewhere() -> Decision {
    withhold(Relation::SameOperationElsewhere, WithheldUntil::Warned)
}

fn decide(operation: &str, client: Client, policy: Policy, earlier: &EarlierCall) -> Decision {
    let call = NewCall { operation: operation.into(), key: Some("2".into()), arrived_at: NOW, ..NewCall::default() };
    Case { call: &call, client, policy, can_wait: true, awaited_call: None }.decide(std::slice::from_ref(earlier))
}

/// The decision on each kind of new call, as in a row of the table in `docs/reference/guard.md`.
struct Expected {
    repeat: Decision,
    repeat_with_trusted_keys: Decision,
    other_call: Decision,
    repeat_elsewhere: Decision,
}

impl Expected {
    fn assert_after(&self, earlier: &EarlierCall) {
        let elsewhere = Client { process: 2, directory: 2, ..client() };
        assert_eq!(decide("same", client(), DEFAULT, earlier), self.repeat, "{earlier:?}");
        assert_eq!(decide("same", client(), TRUSTING, earlier), self.repeat_with_trusted_keys, "{earlier:?}");
        assert_eq!(decide("other", client(), DEFAULT, earlier), self.other_call, "{earlier:?}");
        assert_eq!(decide("same", elsewhere, DEFAULT, earlier), self.repeat_elsewhere, "{earlier:?}");
        assert_eq!(decide("other", elsewhere, DEFAULT, earlier), FORWARD, "{earlier:?}");
    }
}

#[test]
fn a_seen_result_or_a_rejection_withholds_nothing() {
    let expected =
        Expected { repeat: FORWARD, repeat_with_trusted_keys: FORWARD, other_call: FORWARD, repeat_elsewhere: FORWARD };
    expected.assert_after(&seen(State::Succeeded));
    expected.assert_after(&unseen(State::Rejected));
    expected.assert_after(&in_warning_period(State::Failed, NOW));
    expected.assert_after(&seen(State::Failed));
}

/// `StillWorking` is a response such as "Still running".
#[test]
fn only_a_repeat_is_warned_in_the_warning_period() {
    let expected = Expected {
        repeat: warn_repeat(),
        repeat_with_trusted_keys: warn_repeat(),
        other_call: FORWARD,
        repeat_elsewhere: FORWARD,
    };
    expected.assert_after(&in_warning_period(State::Failed, NOW + 1));
    expected.assert_after(&in_warning_period(State::Succeeded, NOW + 1));
    expected.assert_after(&in_warning_period(State::StillWorking, NOW + 1));
}

#[test]
fn a_repeat_joins_a_call_whose_client_still_waits() {
    let expected = Expected {
        repeat: Join(7, Allowed),
        repeat_with_trusted_keys: Join(7, Allowed),
        other_call: FORWARD,
        repeat_elsewhere: FORWARD,
    };
    expected.assert_after(&awaited());
}

#[test]
fn a_repeat_joins_or_resends_a_running_call_whose_client_gave_up() {
    let expected = Expected {
        repeat: Join(7, Allowed),
        repeat_with_trusted_keys: Resend(7, Allowed),
        other_call: Wait,
        repeat_elsewhere: warn_elsewhere(),
    };
    expected.assert_after(&unseen(State::Running));
    expected.assert_after(&too_old(State::Running));
}

#[test]
fn a_repeat_waits_for_an_outdated_call_but_is_denied_its_result() {
    let expected = Expected {
        repeat: Join(7, Denied),
        repeat_with_trusted_keys: Resend(7, Denied),
        other_call: Wait,
        repeat_elsewhere: warn_elsewhere(),
    };
    expected.assert_after(&outdated(State::Running));
}

/// The result of a `Task`, MCP's background job, is its handle. `inputs` are answers to the server's questions, which a
/// retry may omit.
#[test]
fn an_unseen_result_is_replayed() {
    let expected = Expected {
        repeat: Replay(7),
        repeat_with_trusted_keys: Replay(7),
        other_call: warn_other(),
        repeat_elsewhere: warn_elsewhere(),
    };
    expected.assert_after(&unseen(State::Succeeded));
    expected.assert_after(&unseen(State::Failed));
    expected.assert_after(&unseen(State::Task));
    expected.assert_after(&with(unseen(State::Succeeded), |it| it.inputs = Some("yes".into())));
}

/// `Applied` means that a person has confirmed the effect.
#[test]
fn a_result_that_cannot_be_replayed_causes_a_warning() {
    let expected = Expected {
        repeat: warn_repeat(),
        repeat_with_trusted_keys: warn_repeat(),
        other_call: warn_other(),
        repeat_elsewhere: warn_elsewhere(),
    };
    expected.assert_after(&outdated(State::Succeeded));
    expected.assert_after(&too_old(State::Succeeded));
    expected.assert_after(&outdated(State::Failed));
    expected.assert_after(&outdated(State::Applied));
    expected.assert_after(&with(unseen(State::Task), |it| it.task_expires_at = Some(NOW)));
    expected.assert_after(&with(too_old(State::Task), |it| it.started_at = NOW - REPLAY_PERIOD));
    expected.assert_after(&with(unseen(State::Succeeded), |it| it.was_shown_in_warning = true));
}

#[test]
fn a_repeat_of_an_outdated_task_is_withheld_until_the_task_ends() {
    let expected = Expected {
        repeat: withhold_until_end(),
        repeat_with_trusted_keys: withhold_until_end(),
        other_call: warn_other(),
        repeat_elsewhere: warn_elsewhere(),
    };
    expected.assert_after(&outdated(State::Task));
}

/// `HiddenCause` is an error that gives no cause, and `GuessedTimeout` a result that only reads like a timeout.
#[test]
fn a_possible_timeout_or_a_stop_by_a_person_causes_a_warning() {
    let expected = Expected {
        repeat: warn_repeat(),
        repeat_with_trusted_keys: warn_repeat(),
        other_call: warn_other(),
        repeat_elsewhere: warn_elsewhere(),
    };
    expected.assert_after(&with(unseen(State::HiddenCause), |it| it.warn_until = Some(NOW + 1)));
    expected.assert_after(&unseen(State::HiddenCause));
    expected.assert_after(&unseen(State::GuessedTimeout));
    expected.assert_after(&unseen(State::Stopped));
}

#[test]
fn a_hidden_cause_affects_only_repeats_after_its_warning_period() {
    let expected = Expected {
        repeat: warn_repeat(),
        repeat_with_trusted_keys: warn_repeat(),
        other_call: FORWARD,
        repeat_elsewhere: warn_elsewhere(),
    };
    expected.assert_after(&with(unseen(State::HiddenCause), |it| it.warn_until = Some(NOW)));
}

/// A client that repeats the key itself may get even an outdated result.
#[test]
fn a_repeat_of_an_unknown_call_is_refused_or_resent() {
    let expected = Expected {
        repeat: Refuse(7),
        repeat_with_trusted_keys: Resend(7, Allowed),
        other_call: warn_other(),
        repeat_elsewhere: warn_elsewhere(),
    };
    expected.assert_after(&unseen(State::Unknown));
    expected.assert_after(&with(outdated(State::Unknown), |it| it.key = Some("2".into())));
}

#[test]
fn the_resend_of_an_outdated_or_old_call_is_denied_its_result() {
    let expected = Expected {
        repeat: Refuse(7),
        repeat_with_trusted_keys: Resend(7, Denied),
        other_call: warn_other(),
        repeat_elsewhere: warn_elsewhere(),
    };
    expected.assert_after(&outdated(State::Unknown));
    expected.assert_after(&too_old(State::Unknown));
}

#[test]
fn another_environment_gets_every_refusal_and_warning_but_no_result() {
    let being_delivered = EarlierCall { is_awaited: true, ..unseen(State::Succeeded) };
    for (earlier, for_repeat, for_other_call) in [
        // Nothing has gone wrong: the first client has its result, still waits, or gets it just after the new call.
        (seen(State::Succeeded), FORWARD, FORWARD),
        (awaited(), FORWARD, FORWARD),
        (being_delivered, FORWARD, FORWARD),
        (with(seen(State::Succeeded), |it| it.seen_at = Some(NOW + 1)), FORWARD, FORWARD),
        // The first client has a reason to retry, and may have restarted with other environment variables.
        (in_warning_period(State::Failed, NOW + 1), warn_repeat(), FORWARD),
        (unseen(State::Running), Wait, Wait),
        (unseen(State::Task), withhold_until_end(), warn_other()),
        (unseen(State::Succeeded), warn_repeat(), warn_other()),
        (unseen(State::Applied), warn_repeat(), warn_other()),
        (unseen(State::Stopped), warn_repeat(), warn_other()),
        (unseen(State::Unknown), Refuse(7), warn_other()),
    ] {
        for policy in [DEFAULT, TRUSTING] {
            assert_eq!(decide("same", client_of("production"), policy, &earlier), for_repeat, "{earlier:?}");
            assert_eq!(decide("other", client_of("production"), policy, &earlier), for_other_call, "{earlier:?}");
        }
    }
}

#[test]
fn a_warning_counts_only_for_later_calls_of_the_warned_client() {
    let Client { process, directory, .. } = client();
    let own = Warning { process, directory: Some(directory), is_repeat: false, is_foreign: false, at: 50 };
    let foreign = Warning { process: 2, is_repeat: true, is_foreign: true, ..own };
    let restarted = Client { process: 3, ..client() };
    for (warning, operation, client, policy, is_forwarded) in [
        (own, "other", client(), DEFAULT, true),
        // A client with a new guard process is recognised by its directory.
        (own, "other", restarted, DEFAULT, true),
        (own, "other", client(), STRICT, false),
        // A foreign warning went to another environment, so a client in the call's own environment has not read it.
        (foreign, "same", restarted, DEFAULT, false),
        // A client whose variables change at each start must get through, so a third environment counts as warned.
        (foreign, "same", Client { process: 3, ..client_of("changed again") }, DEFAULT, true),
        // A repeat passes only after a warning about a repeat, which lets other calls pass too.
        (own, "same", client(), DEFAULT, false),
        (Warning { is_repeat: true, ..own }, "same", client(), DEFAULT, true),
        (Warning { is_repeat: true, ..own }, "other", client(), DEFAULT, true),
        // This warning came after the new call.
        (Warning { at: NOW + 1, ..own }, "other", client(), DEFAULT, false),
        // The client still has process 1, so process 2 served someone else.
        (Warning { process: 2, ..own }, "other", client(), DEFAULT, false),
        // This warning went to another directory.
        (Warning { process: 2, directory: Some(2), is_repeat: true, ..own }, "same", restarted, DEFAULT, false),
    ] {
        let mut stopped = unseen(State::Stopped);
        stopped.record.warnings.push(warning);
        assert_eq!(decide(operation, client, policy, &stopped) == FORWARD, is_forwarded, "{warning:?} {operation}");
    }
}

#[test]
fn a_call_sent_without_a_key_is_never_resent() {
    let mut unknown = unseen(State::Unknown);
    unknown.record.key = None;
    assert_eq!(decide("same", client(), TRUSTING, &unknown), Refuse(7));
}
