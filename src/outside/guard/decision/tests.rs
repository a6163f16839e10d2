use super::*;
use crate::guard::environment::Environment;
use crate::guard::record::{NEVER, Warning};

const FORWARD: Decision = Decision::Forward { continues: None, polls: None };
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
fn unseen(state: State) -> Earlier {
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
    Earlier { record, state, is_awaited: false }
}

fn seen(state: State, held_until: Option<Timestamp>) -> Earlier {
    let earlier = unseen(state);
    Earlier { record: Record { seen_at: Some(50), held_until, ..earlier.record }, ..earlier }
}

/// An unseen call whose result is too old to replay, or that another write has followed.
fn outdated(state: State, replay_until: Option<Timestamp>) -> Earlier {
    let earlier = unseen(state);
    Earlier { record: Record { replay_until, ..earlier.record }, ..earlier }
}

fn awaited() -> Earlier {
    Earlier { is_awaited: true, ..unseen(State::Running) }
}

fn with(mut earlier: Earlier, change: fn(&mut Record)) -> Earlier {
    change(&mut earlier.record);
    earlier
}

fn until_end() -> Decision {
    Decision::Withhold(vec![Doubt { call: 7, relation: Relation::SameOperation, release: Release::End }])
}

fn withhold(relation: Relation) -> Decision {
    Decision::Withhold(vec![Doubt { call: 7, relation, release: Release::Warning }])
}

fn decide(operation: &str, client: Client, policy: Policy, earlier: &Earlier) -> Decision {
    let call = Call { operation: operation.into(), key: Some("2".into()), arrived_at: NOW, ..Call::default() };
    Case { call: &call, client, policy, can_wait: true, bound_to: None }.decide(std::slice::from_ref(earlier))
}

#[test]
fn decisions_follow_the_published_table() {
    use Decision::{Join, Refuse, Replay, Resend, Wait};
    use Sharing::{Allowed, Denied};
    let [repeat, other, abroad] =
        [Relation::SameOperation, Relation::SameTool, Relation::OtherDirectory].map(|it| move || withhold(it));
    for (earlier, same, trusted, another, from_elsewhere) in [
        (seen(State::Succeeded, None), FORWARD, FORWARD, FORWARD, FORWARD),
        (unseen(State::Rejected), FORWARD, FORWARD, FORWARD, FORWARD),
        (seen(State::Failed, Some(NOW + 1)), repeat(), repeat(), FORWARD, FORWARD),
        (seen(State::Succeeded, Some(NOW + 1)), repeat(), repeat(), FORWARD, FORWARD),
        (seen(State::Accepted, Some(NOW + 1)), repeat(), repeat(), FORWARD, FORWARD),
        (seen(State::Failed, Some(NOW)), FORWARD, FORWARD, FORWARD, FORWARD),
        (seen(State::Failed, None), FORWARD, FORWARD, FORWARD, FORWARD),
        (awaited(), Join(7, Allowed), Join(7, Allowed), FORWARD, FORWARD),
        (unseen(State::Running), Join(7, Allowed), Resend(7, Allowed), Wait, abroad()),
        (outdated(State::Running, Some(NOW)), Join(7, Allowed), Resend(7, Allowed), Wait, abroad()),
        (outdated(State::Running, None), Join(7, Denied), Resend(7, Denied), Wait, abroad()),
        (unseen(State::Succeeded), Replay(7), Replay(7), other(), abroad()),
        (unseen(State::Failed), Replay(7), Replay(7), other(), abroad()),
        (outdated(State::Succeeded, None), repeat(), repeat(), other(), abroad()),
        (outdated(State::Succeeded, Some(NOW)), repeat(), repeat(), other(), abroad()),
        (outdated(State::Failed, None), repeat(), repeat(), other(), abroad()),
        (outdated(State::Applied, None), repeat(), repeat(), other(), abroad()),
        (outdated(State::Task, None), until_end(), until_end(), other(), abroad()),
        (unseen(State::Task), Replay(7), Replay(7), other(), abroad()),
        (with(unseen(State::Task), |it| it.task_expires_at = Some(NOW)), repeat(), repeat(), other(), abroad()),
        (
            with(outdated(State::Task, Some(NOW)), |it| it.started_at = NOW - REPLAY_PERIOD),
            repeat(),
            repeat(),
            other(),
            abroad(),
        ),
        (with(unseen(State::Succeeded), |it| it.was_shown = true), repeat(), repeat(), other(), abroad()),
        (with(unseen(State::Succeeded), |it| it.inputs = Some("yes".into())), Replay(7), Replay(7), other(), abroad()),
        (with(unseen(State::HiddenCause), |it| it.held_until = Some(NOW + 1)), repeat(), repeat(), other(), abroad()),
        (with(unseen(State::HiddenCause), |it| it.held_until = Some(NOW)), repeat(), repeat(), FORWARD, abroad()),
        (unseen(State::HiddenCause), repeat(), repeat(), other(), abroad()),
        (unseen(State::GuessedTimeout), repeat(), repeat(), other(), abroad()),
        (unseen(State::Stopped), repeat(), repeat(), other(), abroad()),
        (unseen(State::Unknown), Refuse(7), Resend(7, Allowed), other(), abroad()),
        (outdated(State::Unknown, None), Refuse(7), Resend(7, Denied), other(), abroad()),
        (outdated(State::Unknown, Some(NOW)), Refuse(7), Resend(7, Denied), other(), abroad()),
        (
            with(outdated(State::Unknown, None), |it| it.key = Some("2".into())),
            Refuse(7),
            Resend(7, Allowed),
            other(),
            abroad(),
        ),
    ] {
        let elsewhere = Client { process: 2, directory: 2, ..client() };
        assert_eq!(decide("same", client(), DEFAULT, &earlier), same, "{earlier:?}");
        assert_eq!(decide("same", client(), TRUSTING, &earlier), trusted, "{earlier:?}");
        assert_eq!(decide("other", client(), DEFAULT, &earlier), another, "{earlier:?}");
        assert_eq!(decide("same", elsewhere, DEFAULT, &earlier), from_elsewhere, "{earlier:?}");
        assert_eq!(decide("other", elsewhere, DEFAULT, &earlier), FORWARD, "{earlier:?}");
    }
}

#[test]
fn another_environment_gets_every_refusal_and_warning_but_no_result() {
    let [repeat, other] = [Relation::SameOperation, Relation::SameTool].map(|it| move || withhold(it));
    let is_being_delivered = Earlier { is_awaited: true, ..unseen(State::Succeeded) };
    for (earlier, same, another) in [
        (seen(State::Succeeded, None), FORWARD, FORWARD),
        (awaited(), FORWARD, FORWARD),
        (is_being_delivered, FORWARD, FORWARD),
        (with(seen(State::Succeeded, None), |it| it.seen_at = Some(NOW + 1)), FORWARD, FORWARD),
        (seen(State::Failed, Some(NOW + 1)), repeat(), FORWARD),
        (unseen(State::Running), Decision::Wait, Decision::Wait),
        (unseen(State::Task), until_end(), other()),
        (unseen(State::Succeeded), repeat(), other()),
        (unseen(State::Applied), repeat(), other()),
        (unseen(State::Stopped), repeat(), other()),
        (unseen(State::Unknown), Decision::Refuse(7), other()),
    ] {
        for policy in [DEFAULT, TRUSTING] {
            assert_eq!(decide("same", client_of("production"), policy, &earlier), same, "{earlier:?}");
            assert_eq!(decide("other", client_of("production"), policy, &earlier), another, "{earlier:?}");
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
        (foreign, "same", restarted, DEFAULT, false),
        (foreign, "same", Client { process: 3, ..client_of("changed again") }, DEFAULT, true),
        (own, "same", client(), DEFAULT, false),
        (Warning { is_repeat: true, ..own }, "same", client(), DEFAULT, true),
        (Warning { is_repeat: true, ..own }, "other", client(), DEFAULT, true),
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
