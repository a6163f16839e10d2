//! Each test has one earlier call, with the id 7, the operation "same" and the key "1". It checks the decision on a new
//! call, which has the key "2", and either repeats the operation "same" or has the operation "other".

use super::*;
use crate::guard::environment::Environment;
use crate::guard::record::{NEVER, Warning};

const FORWARD: Decision = Decision::Forward { continued: None, polled: None };
const DEFAULT: Policy = Policy { trust_keys: false, is_strict: false };
const TRUSTING: Policy = Policy { trust_keys: true, ..DEFAULT };
const STRICT: Policy = Policy { is_strict: true, ..DEFAULT };
const NOW: Timestamp = 100;

fn client_of(database: &str) -> Client {
    Client { process: 1, directory: 1, environment: Environment::new([("DSN".into(), database.into())], 1) }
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
fn on_hold(state: State, until: Timestamp) -> EarlierCall {
    with(seen(state), |record| record.held_until = Some(until))
}

/// An unseen call whose result is too old to replay.
fn too_old(state: State) -> EarlierCall {
    with(unseen(state), |record| record.replay_until = Some(NOW))
}

/// An unseen call that another write has followed.
fn superseded(state: State) -> EarlierCall {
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

/// The table is in `docs/reference/guard.md`.
#[test]
fn decisions_follow_the_published_table() {
    use Decision::{Join, Refuse, Replay, Resend, Wait};
    use Sharing::{Allowed, Denied};

    let expired_task = with(unseen(State::Task), |it| it.task_expires_at = Some(NOW));
    let old_task = with(too_old(State::Task), |it| it.started_at = NOW - REPLAY_PERIOD);
    let shown_in_warning = with(unseen(State::Succeeded), |it| it.was_shown_in_warning = true);
    let with_inputs = with(unseen(State::Succeeded), |it| it.inputs = Some("yes".into()));
    let hidden_cause_on_hold = with(unseen(State::HiddenCause), |it| it.held_until = Some(NOW + 1));
    let hidden_cause_after_hold = with(unseen(State::HiddenCause), |it| it.held_until = Some(NOW));
    let unknown_with_same_key = with(superseded(State::Unknown), |it| it.key = Some("2".into()));

    for (earlier, for_repeat, for_repeat_with_trusted_keys, for_other_call, for_repeat_elsewhere) in [
        (seen(State::Succeeded), FORWARD, FORWARD, FORWARD, FORWARD),
        (unseen(State::Rejected), FORWARD, FORWARD, FORWARD, FORWARD),
        (on_hold(State::Failed, NOW + 1), warn_repeat(), warn_repeat(), FORWARD, FORWARD),
        (on_hold(State::Succeeded, NOW + 1), warn_repeat(), warn_repeat(), FORWARD, FORWARD),
        (on_hold(State::StillWorking, NOW + 1), warn_repeat(), warn_repeat(), FORWARD, FORWARD),
        (on_hold(State::Failed, NOW), FORWARD, FORWARD, FORWARD, FORWARD),
        (seen(State::Failed), FORWARD, FORWARD, FORWARD, FORWARD),
        (awaited(), Join(7, Allowed), Join(7, Allowed), FORWARD, FORWARD),
        (unseen(State::Running), Join(7, Allowed), Resend(7, Allowed), Wait, warn_elsewhere()),
        (too_old(State::Running), Join(7, Allowed), Resend(7, Allowed), Wait, warn_elsewhere()),
        (superseded(State::Running), Join(7, Denied), Resend(7, Denied), Wait, warn_elsewhere()),
        (unseen(State::Succeeded), Replay(7), Replay(7), warn_other(), warn_elsewhere()),
        (unseen(State::Failed), Replay(7), Replay(7), warn_other(), warn_elsewhere()),
        (superseded(State::Succeeded), warn_repeat(), warn_repeat(), warn_other(), warn_elsewhere()),
        (too_old(State::Succeeded), warn_repeat(), warn_repeat(), warn_other(), warn_elsewhere()),
        (superseded(State::Failed), warn_repeat(), warn_repeat(), warn_other(), warn_elsewhere()),
        (superseded(State::Applied), warn_repeat(), warn_repeat(), warn_other(), warn_elsewhere()),
        (superseded(State::Task), withhold_until_end(), withhold_until_end(), warn_other(), warn_elsewhere()),
        (unseen(State::Task), Replay(7), Replay(7), warn_other(), warn_elsewhere()),
        (expired_task, warn_repeat(), warn_repeat(), warn_other(), warn_elsewhere()),
        (old_task, warn_repeat(), warn_repeat(), warn_other(), warn_elsewhere()),
        (shown_in_warning, warn_repeat(), warn_repeat(), warn_other(), warn_elsewhere()),
        (with_inputs, Replay(7), Replay(7), warn_other(), warn_elsewhere()),
        (hidden_cause_on_hold, warn_repeat(), warn_repeat(), warn_other(), warn_elsewhere()),
        (hidden_cause_after_hold, warn_repeat(), warn_repeat(), FORWARD, warn_elsewhere()),
        (unseen(State::HiddenCause), warn_repeat(), warn_repeat(), warn_other(), warn_elsewhere()),
        (unseen(State::GuessedTimeout), warn_repeat(), warn_repeat(), warn_other(), warn_elsewhere()),
        (unseen(State::Stopped), warn_repeat(), warn_repeat(), warn_other(), warn_elsewhere()),
        (unseen(State::Unknown), Refuse(7), Resend(7, Allowed), warn_other(), warn_elsewhere()),
        (superseded(State::Unknown), Refuse(7), Resend(7, Denied), warn_other(), warn_elsewhere()),
        (too_old(State::Unknown), Refuse(7), Resend(7, Denied), warn_other(), warn_elsewhere()),
        (unknown_with_same_key, Refuse(7), Resend(7, Allowed), warn_other(), warn_elsewhere()),
    ] {
        let elsewhere = Client { process: 2, directory: 2, ..client() };
        assert_eq!(decide("same", client(), DEFAULT, &earlier), for_repeat, "{earlier:?}");
        assert_eq!(decide("same", client(), TRUSTING, &earlier), for_repeat_with_trusted_keys, "{earlier:?}");
        assert_eq!(decide("other", client(), DEFAULT, &earlier), for_other_call, "{earlier:?}");
        assert_eq!(decide("same", elsewhere, DEFAULT, &earlier), for_repeat_elsewhere, "{earlier:?}");
        assert_eq!(decide("other", elsewhere, DEFAULT, &earlier), FORWARD, "{earlier:?}");
    }
}

#[test]
fn another_environment_gets_every_refusal_and_warning_but_no_result() {
    let being_delivered = EarlierCall { is_awaited: true, ..unseen(State::Succeeded) };
    for (earlier, for_repeat, for_other_call) in [
        (seen(State::Succeeded), FORWARD, FORWARD),
        (awaited(), FORWARD, FORWARD),
        (being_delivered, FORWARD, FORWARD),
        (with(seen(State::Succeeded), |it| it.seen_at = Some(NOW + 1)), FORWARD, FORWARD),
        (on_hold(State::Failed, NOW + 1), warn_repeat(), FORWARD),
        (unseen(State::Running), Decision::Wait, Decision::Wait),
        (unseen(State::Task), withhold_until_end(), warn_other()),
        (unseen(State::Succeeded), warn_repeat(), warn_other()),
        (unseen(State::Applied), warn_repeat(), warn_other()),
        (unseen(State::Stopped), warn_repeat(), warn_other()),
        (unseen(State::Unknown), Decision::Refuse(7), warn_other()),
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
        (own, "other", restarted, DEFAULT, true),
        (own, "other", client(), STRICT, false),
        // A foreign warning went to another environment, so a client in the call's own environment has not read it.
        (foreign, "same", restarted, DEFAULT, false),
        (foreign, "same", Client { process: 3, ..client_of("changed again") }, DEFAULT, true),
        // A repeat passes only after a warning about a repeat, which lets other calls pass too.
        (own, "same", client(), DEFAULT, false),
        (Warning { is_repeat: true, ..own }, "same", client(), DEFAULT, true),
        (Warning { is_repeat: true, ..own }, "other", client(), DEFAULT, true),
        // These warnings came after the new call, or went to another client.
        (Warning { at: NOW + 1, ..own }, "other", client(), DEFAULT, false),
        (Warning { process: 2, ..own }, "other", client(), DEFAULT, false),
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
    assert_eq!(decide("same", client(), TRUSTING, &unknown), Decision::Refuse(7));
}
