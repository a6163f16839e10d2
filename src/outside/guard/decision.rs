//! Decides whether a new tool call is safe to send, given the earlier calls to the same tool. [`Case::decide`]
//! implements the table in `docs/reference/guard.md`.
//!
//! For example, call 7 emails "Hello" to Ada, and its client times out. The next call gets this decision:
//!
//! | Call 7 | "Hello" again, a *repeat* | "Hi", which may be a rewording |
//! |---|---|---|
//! | is still running | `Join` | `Wait`, and then `Withhold` |
//! | has succeeded, but the client has not seen the result | `Replay` | `Withhold` |
//! | has an unknown outcome | `Refuse` | `Withhold` |
//! | has succeeded, and a retry has already got the result | `Forward` | `Forward` |
//!
//! Two calls are the *same operation* if their arguments are equal, apart from the idempotency key. With `--identity`,
//! the user names the arguments that count, and says that each operation may run only once.
//!
//! Several clients share the journal of calls. A call that was made with other environment variables is *foreign*: it
//! may be for another account.

mod doubt;
mod forward;
mod repeat;
mod sharing;
#[cfg(test)]
mod tests;

pub(super) use self::doubt::{WithheldUntil, WithholdReason};
pub(super) use self::sharing::AnswerDigests;
use super::record::{CallId, Client, REPLAY_PERIOD, Record, State, Timestamp};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Decision {
    /// Send the call as a new write. Usually both fields are `None`.
    Forward {
        /// An earlier call of the same operation that had no effect. The new call inherits its key.
        call_without_effect: Option<CallId>,
        /// An earlier call of the same operation that returned a result such as "Still running". The model is polling,
        /// so the new call inherits the record of its warnings, and further polls need none.
        previous_poll: Option<CallId>,
    },
    /// Send the earlier call's arguments again, under its key.
    Resend(CallId, Sharing),
    /// Wait for the end of a running call.
    Join(CallId, Sharing),
    /// Return the stored result.
    Replay(CallId),
    /// Answer that this call of the same operation has an unknown outcome, which a person must resolve.
    Refuse(CallId),
    /// Do not send the call, but answer with a *warning* that describes these earlier calls to the model. Normally the
    /// next try is then sent.
    Withhold(Vec<WithholdReason>),
    /// Decide again later.
    Wait,
}

/// A new call to decide on, with its client and the options that apply.
#[derive(Clone, Copy, Debug)]
pub(super) struct Case<'a> {
    pub(super) call: &'a NewCall,
    pub(super) client: Client,
    pub(super) policy: Policy,
    /// Whether there is time to wait for the end of another call.
    pub(super) can_wait: bool,
    /// The earlier call that this request has been waiting for, if it is decided a second time.
    pub(super) awaited_call: Option<CallId>,
}

impl Case<'_> {
    /// `earlier_calls` must be sorted from the oldest to the latest.
    pub(super) fn decide(&self, earlier_calls: &[EarlierCall]) -> Decision {
        // First, a call of the same operation may have a result to share, or may forbid a repeat. The latest is tried
        // first. Foreign calls go last, because their results cannot be shared.
        let mut same_operation: Vec<_> = earlier_calls
            .iter()
            .rev()
            .filter(|earlier| self.relation(earlier) == Some(Relation::SameOperation))
            .collect();
        same_operation.sort_by_key(|earlier| self.is_foreign(&earlier.record));
        if let Some(decision) = same_operation.iter().find_map(|earlier| self.decide_repeat(earlier)) {
            return decision;
        }

        // Otherwise, any call that this one may be a retry of is a reason to wait or to warn.
        let mut reasons = Vec::new();
        for earlier in earlier_calls {
            let Some(reason) = self.reason_to_withhold(earlier) else { continue };
            // The running call's result may remove the doubt, or the warning can quote it. A result from another
            // directory is never quoted.
            let is_worth_waiting =
                earlier.state == State::Running && reason.relation != Relation::SameOperationElsewhere;
            if self.can_wait && is_worth_waiting {
                return Decision::Wait;
            }
            reasons.push(reason);
        }
        if !reasons.is_empty() {
            return Decision::Withhold(reasons);
        }

        self.forward(&same_operation)
    }

    /// Returns `None` if the new call cannot be a retry of `earlier`.
    fn relation(&self, earlier: &EarlierCall) -> Option<Relation> {
        let record = &earlier.record;
        // If a client in another environment still waits for its call or its background task, the new call is
        // not its retry.
        let is_in_progress = earlier.is_awaited && matches!(earlier.state, State::Running | State::BackgroundTask);
        if is_in_progress && !self.call.may_run_only_once() && self.is_foreign(record) {
            return None;
        }

        let is_same_directory = record.is_from_directory(self.client.directory);
        if self.call.is_same_operation(record) {
            return Some(if is_same_directory { Relation::SameOperation } else { Relation::SameOperationElsewhere });
        }
        // Other arguments may be a rewording, unless `--identity` has told the two calls apart.
        let has_other_identity = self.call.identity.is_some() && record.identity.is_some();
        if is_same_directory && !has_other_identity { Some(Relation::OtherArguments) } else { None }
    }

    /// Whether a request other than this one waits for `earlier`. This request may itself have joined `earlier`, and
    /// must not wait for its own reply.
    fn is_awaited_by_other_request(&self, earlier: &EarlierCall) -> bool {
        earlier.is_awaited && self.awaited_call != Some(earlier.record.id)
    }

    fn is_foreign(&self, record: &Record) -> bool {
        !record.has_environment(&self.client.environment)
    }

    fn saw_result_before_new_call(&self, record: &Record) -> bool {
        record.seen_at.is_some_and(|at| at <= self.call.arrived_at)
    }

    /// Whether the call recently got a reply that invites a retry, such as an error.
    fn is_in_warning_period(&self, record: &Record) -> bool {
        record.warn_until.is_some_and(|until| self.call.arrived_at < until)
    }
}

/// A new call to a guarded tool.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct NewCall {
    pub(super) tool: String,
    /// The JSON text that the client sent.
    pub(super) arguments: String,
    /// The digest of the arguments, without the idempotency key.
    pub(super) operation: String,
    /// The digest of the `--identity` arguments.
    pub(super) identity: Option<String>,
    /// The answers to the server's requests for input, as encoded [`AnswerDigests`].
    pub(super) inputs: Option<String>,
    /// The client's key or else `generated_key`, as JSON. `None` if the tool takes no key.
    pub(super) key: Option<String>,
    /// A fresh key that the guard has generated.
    pub(super) generated_key: Option<String>,
    /// When the request reached the guard. A result or a warning delivered after this time cannot have influenced it.
    pub(super) arrived_at: Timestamp,
}

impl NewCall {
    const fn may_run_only_once(&self) -> bool {
        self.identity.is_some()
    }

    fn is_same_operation(&self, earlier: &Record) -> bool {
        let has_same_identity = self.identity.is_some() && self.identity == earlier.identity;
        // Equal arguments always count, because the user may have changed `--identity` between the two calls.
        has_same_identity || self.operation == earlier.operation
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Policy {
    /// `--trust-keys`: a retry may be sent under the first call's idempotency key.
    pub(super) trust_keys: bool,
    /// `--strict`: an outcome that is in doubt needs a person, not just a warning.
    pub(super) is_strict: bool,
}

/// An earlier call, with the facts that depend on the time and on which processes are alive.
#[derive(Clone, Debug)]
pub(super) struct EarlierCall {
    pub(super) record: Record,
    /// The current state. Unlike `record.state`, it is `Unknown` for a running call whose guard has died.
    pub(super) state: State,
    /// Whether a client still waits for its result.
    pub(super) is_awaited: bool,
}

impl EarlierCall {
    /// Whether the server is working on the call, either before its response or in a background task.
    fn is_server_still_working(&self, now: Timestamp) -> bool {
        match self.state {
            State::Running => true,
            // The guard learns only from the client's polls that a task has ended. So a task counts as running only
            // while the client polls it, or while it is recent.
            State::BackgroundTask => {
                let is_polled_or_recent = self.is_awaited || now < self.record.started_at + REPLAY_PERIOD;
                is_polled_or_recent && !self.record.has_dead_background_task(now)
            }
            _ => false,
        }
    }
}

/// Whether a call that joins or resends an earlier one may get its result. That is denied if, for example, another
/// write may have undone the earlier call. The new call then still waits, but gets a warning.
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

/// What the new call has in common with an earlier one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Relation {
    /// The same operation, from the same working directory.
    SameOperation,
    /// The same operation, from another working directory.
    SameOperationElsewhere,
    /// Other arguments, which may be a rewording, from the same working directory.
    OtherArguments,
}

impl Relation {
    pub(super) const fn is_repeat(self) -> bool {
        matches!(self, Self::SameOperation | Self::SameOperationElsewhere)
    }
}
