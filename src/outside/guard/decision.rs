//! Decides what to do with a call, from the earlier calls to the same tool. This is the table in `docs/guard.md`.

use std::collections::BTreeMap;

use super::record::{CallId, ProcessId, Record, State, Timestamp};

/// A call to a guarded tool.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Call {
    pub(super) tool: String,
    /// The JSON text that the client sent.
    pub(super) arguments: String,
    /// The digest of each argument, without the idempotency key.
    pub(super) fields: BTreeMap<String, String>,
    /// The digest of `fields`.
    pub(super) operation: String,
    /// The digest of the `--identity` arguments.
    pub(super) identity: Option<String>,
    /// The client's key or a new one, as JSON. `None` if the tool takes no key.
    pub(super) key: Option<String>,
    /// The client made the call without knowing anything that was sent to it later.
    pub(super) arrived_at: Timestamp,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Policy {
    pub(super) trust_keys: bool,
    pub(super) is_strict: bool,
}

/// An earlier call, with the facts that depend on the time and on which processes are alive.
#[derive(Clone, Debug)]
pub(super) struct Earlier {
    pub(super) record: Record,
    pub(super) state: State,
    pub(super) is_awaited: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Decision {
    Forward {
        /// The same operation, which had no effect. The call takes over its record and its key.
        continues: Option<CallId>,
        /// The calls whose invalid arguments this one changes.
        corrects: Vec<CallId>,
    },
    /// Send the earlier call's arguments again, under its key.
    Resend(CallId),
    /// Share the result of a running call.
    Join(CallId),
    /// Return the stored result.
    Replay(CallId),
    /// The outcome of the same operation is unknown.
    Refuse(CallId),
    /// The call may be a reworded retry of these.
    Withhold(Vec<CallId>),
    /// Decide again later.
    Wait,
}

/// `earlier` is in the order of the calls. `process` is the one that received `call`.
pub(super) fn decide(call: &Call, process: ProcessId, earlier: &[Earlier], policy: Policy) -> Decision {
    let (corrected, earlier): (Vec<_>, Vec<_>) =
        earlier.iter().partition(|earlier| !policy.is_strict && is_correction(call, process, earlier));
    let (same, others): (Vec<_>, Vec<_>) =
        earlier.into_iter().partition(|earlier| is_same_operation(call, &earlier.record));
    if let Some(decision) = same.iter().rev().find_map(|earlier| decide_repeat(call, earlier, policy)) {
        return decision;
    }

    let mut doubts = Vec::new();
    for other in others.into_iter().filter(|other| may_be_retry(call, other)) {
        if other.state == State::Running {
            return Decision::Wait;
        }
        let is_blocking = policy.is_strict && other.state != State::Applied;
        if is_blocking || !was_warned(call, process, &other.record) {
            doubts.push(other.record.id);
        }
    }
    if !doubts.is_empty() {
        return Decision::Withhold(doubts);
    }

    let continued = same.iter().rfind(|earlier| matches!(earlier.state, State::NeedsInput | State::NotApplied));
    Decision::Forward {
        continues: continued.map(|earlier| earlier.record.id),
        corrects: corrected.iter().map(|earlier| earlier.record.id).collect(),
    }
}

fn is_same_operation(call: &Call, record: &Record) -> bool {
    // Equal arguments have another identity if `--identity` has changed since.
    call.operation == record.operation || (call.identity.is_some() && call.identity == record.identity)
}

/// Only a client that received an error can correct its call.
fn is_correction(call: &Call, process: ProcessId, earlier: &Earlier) -> bool {
    let is_changed = |(name, sent): (&String, &Option<String>)| call.fields.get(name) != sent.as_ref();
    let has_error = earlier.record.waiter == process && !earlier.record.was_abandoned;
    earlier.state == State::Unknown && has_error && earlier.record.blame.iter().any(is_changed)
}

/// `None` if the earlier call is no obstacle.
fn decide_repeat(call: &Call, earlier: &Earlier, policy: Policy) -> Option<Decision> {
    let record = &earlier.record;
    let can_resend = policy.trust_keys && record.key.is_some() && call.key.is_some();
    let is_deliberate = call.identity.is_none() && precedes(record.seen_at, call);
    Some(match earlier.state {
        State::NeedsInput | State::Rejected | State::NotApplied => return None,
        State::Running if can_resend && !earlier.is_awaited => Decision::Resend(record.id),
        State::Running => Decision::Join(record.id),
        State::Succeeded | State::Applied if is_deliberate => return None,
        // The result is on its way to the client, which may have it already.
        State::Succeeded | State::Applied if earlier.is_awaited => Decision::Wait,
        // The stored response of a task is its handle.
        State::Succeeded | State::Applied | State::Task => Decision::Replay(record.id),
        State::Unknown if can_resend => Decision::Resend(record.id),
        State::Unknown => Decision::Refuse(record.id),
    })
}

/// Whether the client had a reason to retry `other` when it made `call`.
fn may_be_retry(call: &Call, other: &Earlier) -> bool {
    let record = &other.record;
    if call.identity.is_some() && record.identity.is_some() {
        return false;
    }
    let gave_up = record.was_abandoned || (!other.is_awaited && record.seen_at.is_none());
    match other.state {
        State::NeedsInput | State::Rejected | State::NotApplied => false,
        State::Running | State::Task => gave_up,
        State::Succeeded | State::Applied => gave_up && !precedes(record.seen_at, call),
        State::Unknown => true,
    }
}

fn was_warned(call: &Call, process: ProcessId, record: &Record) -> bool {
    precedes(if process == record.waiter { record.waiter_warned_at } else { record.warned_at }, call)
}

fn precedes(event: Option<Timestamp>, call: &Call) -> bool {
    event.is_some_and(|at| at <= call.arrived_at)
}

#[cfg(test)]
mod tests {
    use super::*;

    const PROCESS: ProcessId = 1;
    const FORWARD: Decision = Decision::Forward { continues: None, corrects: Vec::new() };
    const TRUSTING: Policy = Policy { trust_keys: true, is_strict: false };
    const STRICT: Policy = Policy { trust_keys: false, is_strict: true };

    fn earlier(state: State, is_awaited: bool, seen_at: Option<Timestamp>) -> Earlier {
        let key = Some("1".to_owned());
        let record =
            Record { id: 7, operation: "same".into(), key, state, seen_at, waiter: PROCESS, ..Record::default() };
        Earlier { record, state, is_awaited }
    }

    fn call(operation: &str) -> Call {
        Call { operation: operation.into(), key: Some("2".into()), arrived_at: 100, ..Call::default() }
    }

    fn decide_one(call: &Call, earlier: &Earlier, policy: Policy) -> Decision {
        decide(call, PROCESS, std::slice::from_ref(earlier), policy)
    }

    #[test]
    fn decisions_follow_the_published_table() {
        let withhold = || Decision::Withhold(vec![7]);
        for (earlier, same, trusted, other) in [
            (earlier(State::Succeeded, false, Some(50)), FORWARD, FORWARD, FORWARD),
            (earlier(State::Rejected, false, None), FORWARD, FORWARD, FORWARD),
            (earlier(State::Running, true, None), Decision::Join(7), Decision::Join(7), FORWARD),
            (earlier(State::Running, false, None), Decision::Join(7), Decision::Resend(7), Decision::Wait),
            (earlier(State::Succeeded, false, None), Decision::Replay(7), Decision::Replay(7), withhold()),
            (earlier(State::Unknown, false, None), Decision::Refuse(7), Decision::Resend(7), withhold()),
        ] {
            assert_eq!(decide_one(&call("same"), &earlier, Policy::default()), same, "{earlier:?}");
            assert_eq!(decide_one(&call("same"), &earlier, TRUSTING), trusted, "{earlier:?}");
            assert_eq!(decide_one(&call("other"), &earlier, Policy::default()), other, "{earlier:?}");
        }
    }

    #[test]
    fn a_warning_counts_only_for_later_calls_of_the_warned_client() {
        let withhold = Decision::Withhold(vec![7]);
        for (warned_at, waiter_warned_at, policy, expected) in [
            (Some(50), Some(50), Policy::default(), FORWARD),
            (Some(150), Some(150), Policy::default(), withhold.clone()),
            (Some(50), None, Policy::default(), withhold.clone()),
            (Some(50), Some(50), STRICT, withhold.clone()),
        ] {
            let mut unknown = earlier(State::Unknown, false, None);
            unknown.record.warned_at = warned_at;
            unknown.record.waiter_warned_at = waiter_warned_at;
            assert_eq!(decide_one(&call("other"), &unknown, policy), expected, "{unknown:?}");
        }
    }

    #[test]
    fn a_call_sent_without_a_key_is_never_resent() {
        let mut unknown = earlier(State::Unknown, false, None);
        unknown.record.key = None;
        assert_eq!(decide_one(&call("same"), &unknown, TRUSTING), Decision::Refuse(7));
    }
}
