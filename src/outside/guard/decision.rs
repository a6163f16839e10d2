//! Decides what to do with a call, from the earlier calls to the same tool. This is the table in
//! `docs/reference/guard.md`.
//!
//! | An earlier call is | If |
//! |---|---|
//! | awaited | a client still waits for its result |
//! | seen | its result reached the client before the new call arrived |
//! | held | its response left a doubt, so that a repeat within a time limit gets one warning |
//! | foreign | it was made with other environment variables |
//!
//! To *withhold* a call is to answer it with a warning instead of sending it.

mod sharing;
#[cfg(test)]
mod tests;

pub(super) use self::sharing::input_digests;
use self::sharing::may_share;
use super::record::{CallId, Client, REPLAY_PERIOD, Record, State, Timestamp};

/// A call to a guarded tool.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Call {
    pub(super) tool: String,
    /// The JSON text that the client sent.
    pub(super) arguments: String,
    /// The digest of the arguments, without the idempotency key.
    pub(super) operation: String,
    /// The digest of the `--identity` arguments.
    pub(super) identity: Option<String>,
    /// The answers to the server's requests for input. See [`input_digests`].
    pub(super) inputs: Option<String>,
    /// The client's key or else `new_key`, as JSON. `None` if the tool takes no key.
    pub(super) key: Option<String>,
    /// A key that was never used.
    pub(super) new_key: Option<String>,
    /// The client made the call without knowing anything that was sent to it later.
    pub(super) arrived_at: Timestamp,
}

impl Call {
    fn is_same_operation(&self, earlier: &Record) -> bool {
        // Equal arguments have another identity if `--identity` has changed since.
        self.operation == earlier.operation || (self.identity.is_some() && self.identity == earlier.identity)
    }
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

impl Earlier {
    /// The guard only learns from the client's polls that a task has ended. So a task counts as running only while
    /// it is new or the client follows it.
    fn is_running(&self, now: Timestamp) -> bool {
        let is_followed = self.is_awaited || now < self.record.started_at + REPLAY_PERIOD;
        self.state == State::Running || (self.state == State::Task && is_followed && !self.record.has_dead_task(now))
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Decision {
    Forward {
        /// The same operation, which had no effect. The call takes over its key.
        continues: Option<CallId>,
        /// The same operation, which was still going on. The model was warned and went on, so it is polling.
        polls: Option<CallId>,
    },
    /// Send the earlier call's arguments again, under its key.
    Resend(CallId, Sharing),
    /// Wait for the end of a running call.
    Join(CallId, Sharing),
    /// Return the stored result.
    Replay(CallId),
    /// The outcome of the same operation is unknown.
    Refuse(CallId),
    Withhold(Vec<Doubt>),
    /// Decide again later.
    Wait,
}

/// Whether a call may get the result that it waits for. If it may not, a warning shows that result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Sharing {
    Allowed,
    Denied,
}

impl Sharing {
    const fn allowed_if(is_allowed: bool) -> Self {
        if is_allowed { Self::Allowed } else { Self::Denied }
    }
}

/// An earlier call that a new one may repeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Doubt {
    pub(super) call: CallId,
    pub(super) relation: Relation,
    pub(super) release: Release,
}

/// The event after which a withheld call is sent, if the client repeats it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Release {
    /// The client has had one warning.
    Warning,
    /// The client has had another warning, because this one comes after its presumed timeout.
    NextWarning,
    /// The earlier call has ended.
    End,
    /// A person has resolved the earlier call.
    Resolution,
    /// There is none. The operation may run only once, and a person has confirmed that it did.
    Never,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Relation {
    SameOperation,
    /// The same operation, from another working directory.
    OtherDirectory,
    /// Other arguments, which may be a rewording.
    SameTool,
}

/// A new call in its circumstances.
#[derive(Clone, Copy, Debug)]
pub(super) struct Case<'a> {
    pub(super) call: &'a Call,
    pub(super) client: Client,
    pub(super) policy: Policy,
    /// Whether there is time to wait for the end of another call.
    pub(super) can_wait: bool,
    /// The earlier call that this request has been waiting for, if it is decided a second time.
    pub(super) bound_to: Option<CallId>,
}

impl Case<'_> {
    /// `earlier` is in the order of the calls.
    pub(super) fn decide(&self, earlier: &[Earlier]) -> Decision {
        // First, the same operation may have a result to share, or may forbid a repeat.
        let mut same: Vec<_> =
            earlier.iter().rev().filter(|it| self.relation(it) == Some(Relation::SameOperation)).collect();
        // Only a call from this environment can answer the new one, so those come first, from the latest.
        same.sort_by_key(|earlier| self.is_foreign(&earlier.record));
        if let Some(decision) = same.iter().find_map(|earlier| self.decide_repeat(earlier)) {
            return decision;
        }

        // Otherwise, any call that this one may repeat is a reason to wait or to warn.
        let mut doubts = Vec::new();
        for earlier in earlier {
            let Some(doubt) = self.doubt(earlier) else { continue };
            // The running call's result may remove the doubt, or the warning can quote it. A result from another
            // directory is never quoted.
            if self.can_wait && earlier.state == State::Running && doubt.relation != Relation::OtherDirectory {
                return Decision::Wait;
            }
            doubts.push(doubt);
        }
        if !doubts.is_empty() {
            return Decision::Withhold(doubts);
        }

        // Nothing holds the call back.
        let continued = same.iter().find(|earlier| self.continues(earlier));
        let latest = same.iter().max_by_key(|earlier| earlier.record.id);
        let polled = latest.filter(|earlier| earlier.state == State::Accepted && self.is_held(&earlier.record));
        Decision::Forward {
            continues: continued.map(|earlier| earlier.record.id),
            polls: polled.map(|earlier| earlier.record.id),
        }
    }

    /// `None` if the call cannot be a repeat.
    fn relation(&self, earlier: &Earlier) -> Option<Relation> {
        let call = self.call;
        let record = &earlier.record;
        // A client in another environment that still waits for its call is not retrying it here.
        let is_in_progress = earlier.is_awaited && matches!(earlier.state, State::Running | State::Task);
        if is_in_progress && call.identity.is_none() && self.is_foreign(record) {
            return None;
        }
        match (call.is_same_operation(record), record.is_from(self.client.directory)) {
            (true, true) => Some(Relation::SameOperation),
            (true, false) => Some(Relation::OtherDirectory),
            // Other arguments may be a rewording, unless `--identity` has told the two calls apart.
            (false, true) if call.identity.is_none() || record.identity.is_none() => Some(Relation::SameTool),
            (false, _) => None,
        }
    }

    /// `None` if the earlier call has no answer for this one, so that [`Self::doubt`] decides.
    fn decide_repeat(&self, earlier: &Earlier) -> Option<Decision> {
        let record = &earlier.record;
        let may_share = may_share(self.call, &self.client, earlier);
        let is_foreign = self.is_foreign(record);
        let can_resend = self.policy.trust_keys && !is_foreign && record.key.is_some() && self.call.key.is_some();
        // A client that repeats the key itself asks for the first call's result, and would get it without the guard.
        let resend = Decision::Resend(record.id, Sharing::allowed_if(may_share || self.call.key == record.key));
        let if_unknown = if can_resend { resend } else { Decision::Refuse(record.id) };

        // A client that never cancels shows by this call that it no longer waits for an earlier one.
        let is_overdue = self.call.arrived_at >= record.overdue_at;
        // A client that has seen the result wants a new write, unless `--identity` allows only one.
        let needs_result = self.call.identity.is_some() || !self.has_seen(record);
        match earlier.state {
            State::Unknown => Some(if_unknown),
            State::Running if !earlier.is_awaited && (can_resend || is_overdue) => Some(if_unknown),
            State::Running if !is_foreign => Some(Decision::Join(record.id, Sharing::allowed_if(may_share))),
            // The stored response of a task is its handle.
            State::Task if may_share => Some(Decision::Replay(record.id)),
            // While the result is on its way to the client, the client may have it already. But a request must not
            // wait for its own reply.
            state if state.has_result() && may_share && needs_result => {
                let is_being_delivered = earlier.is_awaited && self.bound_to != Some(record.id);
                Some(if is_being_delivered { Decision::Wait } else { Decision::Replay(record.id) })
            }
            _ => None,
        }
    }

    /// The reason, if any, to withhold the call because of an earlier one whose result it cannot share.
    fn doubt(&self, earlier: &Earlier) -> Option<Doubt> {
        let record = &earlier.record;
        if !earlier.state.may_have_effect() {
            return None;
        }
        let relation = self.relation(earlier)?;

        let is_repeat = relation != Relation::SameTool;
        let is_in_doubt = self.is_in_doubt(earlier, is_repeat);
        // With `--identity`, the user has said that this operation may run only once.
        let breaks_identity = is_repeat && self.call.identity.is_some();
        // A result that was on its way to a client in another environment is no concern of this one.
        let is_unseen_or_held = if self.has_seen(record) { self.is_held(record) } else { !self.is_foreign(record) };
        let needs_warning = is_in_doubt || (relation == Relation::SameOperation && is_unseen_or_held);

        // `Applied` means that a person has confirmed the effect, so there is nothing left to resolve.
        let release = if breaks_identity && earlier.state == State::Applied {
            Release::Never
        } else if breaks_identity || (is_in_doubt && self.policy.is_strict && earlier.state != State::Applied) {
            Release::Resolution
        } else if relation == Relation::SameOperation && earlier.is_running(self.call.arrived_at) {
            Release::End
        } else if needs_warning && !record.has_warned(self.client, is_repeat, self.call.arrived_at) {
            Release::Warning
        } else {
            return None;
        };
        Some(Doubt { call: record.id, relation, release })
    }

    /// Whether the call takes over the key of the same operation, which had no effect.
    fn continues(&self, earlier: &Earlier) -> bool {
        let record = &earlier.record;
        match earlier.state {
            State::NeedsInput | State::NotApplied if !self.is_foreign(record) => true,
            // A restart or an upgrade may have changed the environment, and the first request may still arrive.
            State::NotApplied => record.key.is_some(),
            // A record without an environment may come from before an upgrade.
            State::NeedsInput => record.key.is_some() && record.environment.is_none(),
            _ => false,
        }
    }

    /// Whether the call was made in another environment.
    fn is_foreign(&self, record: &Record) -> bool {
        !record.has_environment(&self.client.environment)
    }

    /// Whether the client had a reason to retry `earlier`, other than its result, when it made the call.
    fn is_in_doubt(&self, earlier: &Earlier, is_repeat: bool) -> bool {
        let record = &earlier.record;
        if earlier.state.is_suspect() {
            // The response may hide a timeout, so a repeat is always in doubt. Other calls are until `held_until`.
            // A response that was never delivered has no time limit.
            return is_repeat || record.held_until.is_none() || self.is_held(record);
        }

        // This request may itself be the one that awaits the earlier call. If it is withheld, its wait ends, and its
        // repeat finds nobody waiting. So its own wait does not count, and both are judged alike.
        let is_awaited = earlier.is_awaited && self.bound_to != Some(record.id);
        let gave_up = record.was_abandoned || (!is_awaited && record.seen_at.is_none());
        matches!(earlier.state, State::Unknown | State::Stopped) || (gave_up && !self.has_seen(record))
    }

    fn has_seen(&self, record: &Record) -> bool {
        record.seen_at.is_some_and(|at| at <= self.call.arrived_at)
    }

    fn is_held(&self, record: &Record) -> bool {
        record.held_until.is_some_and(|until| self.call.arrived_at < until)
    }
}
