//! Decides whether a client's new request is safe to send, given the earlier calls to the same tool.
//! [`DecisionInput::decide`] implements the table in `docs/reference/guard.md`.
//!
//! For example, call 7 emails "Hello" to Ada, and its client times out. The next request gets this decision:
//!
//! | Call 7 | "Hello" again, a *repeat* | "Hi", which may be a rewording |
//! |---|---|---|
//! | is still running | `Join` | `Wait`, and then `WithholdAndWarn` |
//! | has succeeded, but the client has not seen the result | `Replay` | `WithholdAndWarn` |
//! | has an unknown outcome | `RefuseUntilResolved` | `WithholdAndWarn` |
//! | has succeeded, and a retry has already got the result | `SendAsNewWrite` | `SendAsNewWrite` |
//!
//! Two calls are the *same operation* if their arguments are equal, apart from the idempotency key. With `--identity`,
//! the user names the arguments to compare, and says that each operation may run only once.
//!
//! All guards of a user share one journal of calls, so an earlier call may come from another client. Two clients can
//! differ in two independent ways:
//!
//! - In their working *directory*. A call from another directory may belong to another project.
//! - In their *environment* variables. A call with other variables may be for another account.

mod doubt;
mod forward;
mod repeat;
mod sharing;
#[cfg(test)]
mod tests;

pub(super) use self::doubt::{WithheldUntil, WithholdReason};
pub(super) use self::forward::Predecessors;
pub(super) use self::sharing::AnswerDigests;
use super::record::{CallId, Client, REPLAY_PERIOD, Record, State, Timestamp};

/// A server can respond at once, and do the work in a *background task*. If no client asks for that task's result, the
/// guard assumes that the task takes this long (10 minutes).
const PRESUMED_TASK_DURATION: i64 = REPLAY_PERIOD;

/// What the new request has in common with an earlier call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum RelationToEarlierCall {
    /// The same operation, from the same working directory.
    RepeatInSameDirectory,
    /// The same operation, from another working directory.
    RepeatInOtherDirectory,
    /// Other arguments, which may be a rewording, from the same working directory.
    OtherArguments,
}

impl RelationToEarlierCall {
    pub(super) const fn is_repeat(self) -> bool {
        matches!(self, Self::RepeatInSameDirectory | Self::RepeatInOtherDirectory)
    }

    const fn is_repeat_in_same_directory(self) -> bool {
        matches!(self, Self::RepeatInSameDirectory)
    }
}

/// Whether a repeat may receive the earlier call's result as its own.
///
/// Suppose that `create(a)` times out, and the client then sends `delete(a)` and `create(a)` again. The first call's
/// "created" may no longer be true, so sharing is denied. The guard still finds out how the first call ends, and tells
/// the model in a warning.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum ResultSharing {
    Allowed,
    Denied,
}

impl ResultSharing {
    const fn allowed_if(is_allowed: bool) -> Self {
        if is_allowed { Self::Allowed } else { Self::Denied }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Decision {
    /// Send the request to the server as a write of its own. It may inherit a key or warnings from its
    /// [`Predecessors`], which are identical earlier calls.
    SendAsNewWrite(Predecessors),
    /// Send the earlier call's arguments again, under its key.
    Resend(CallId, ResultSharing),
    /// Wait for the end of a running call.
    Join(CallId, ResultSharing),
    /// Return the stored result.
    Replay(CallId),
    /// Answer that the earlier call has an unknown outcome, and that a person must check whether it took effect.
    RefuseUntilResolved(CallId),
    /// Answer with a warning about these earlier calls.
    WithholdAndWarn(Vec<WithholdReason>),
    /// Decide again later.
    Wait,
}

/// A new request to decide on, with its client and the options that apply.
#[derive(Clone, Copy, Debug)]
pub(super) struct DecisionInput<'a> {
    pub(super) new_request: &'a NewRequest,
    pub(super) client: Client,
    pub(super) safety: SafetyOptions,
    /// Whether there is time to wait for the end of another call.
    pub(super) can_wait: bool,
    /// The call that this request has already waited for, without getting a result that it could use. This is `None`
    /// unless the guard is deciding on the request a second time.
    pub(super) already_awaited_call: Option<CallId>,
}

impl DecisionInput<'_> {
    /// `earlier_calls` must be sorted from the oldest to the latest.
    pub(super) fn decide(&self, earlier_calls: &[EarlierCall]) -> Decision {
        // The order of the three steps matters: a request gets a warning only if no earlier call answers or forbids it,
        // and is a new write only if it needs no warning. First look for a call of the same operation that leads to
        // `Join`, `Replay`, `Resend`, `Wait` or a refusal. Start with the latest.
        let mut same_operation: Vec<_> = earlier_calls
            .iter()
            .rev()
            .filter(|earlier| self.relation(earlier) == Some(RelationToEarlierCall::RepeatInSameDirectory))
            .collect();
        // Move calls from other environments to the end, because their results cannot be shared.
        same_operation.sort_by_key(|earlier| self.is_from_other_environment(&earlier.record));
        if let Some(decision) = same_operation.iter().find_map(|earlier| self.decide_repeat(earlier)) {
            return decision;
        }

        // Otherwise, the new request may still be a retry, perhaps a reworded one. It must then wait, or get a warning.
        let mut reasons = Vec::new();
        for earlier in earlier_calls {
            let Some(reason) = self.reason_to_withhold(earlier) else { continue };
            // It helps to wait for a running call: its result may make the warning unnecessary, or the warning can
            // quote the result. The exception is a call from another directory, whose result is never quoted.
            let is_worth_waiting = earlier.current_state == State::Running
                && reason.relation != RelationToEarlierCall::RepeatInOtherDirectory;
            if self.can_wait && is_worth_waiting {
                return Decision::Wait;
            }
            reasons.push(reason);
        }
        if !reasons.is_empty() {
            return Decision::WithholdAndWarn(reasons);
        }

        self.decide_new_write(&same_operation)
    }

    /// Returns `None` if the new request cannot be a retry of `earlier`.
    fn relation(&self, earlier: &EarlierCall) -> Option<RelationToEarlierCall> {
        let record = &earlier.record;
        // Two clients may each make the same write, unless `--identity` allows it only once.
        let may_each_client_write = !self.new_request.may_run_only_once();
        if may_each_client_write && self.is_from_someone_else(earlier) {
            return None;
        }

        let is_same_directory = record.is_from_directory(self.client.directory);
        if self.new_request.is_same_operation(record) {
            return Some(if is_same_directory {
                RelationToEarlierCall::RepeatInSameDirectory
            } else {
                RelationToEarlierCall::RepeatInOtherDirectory
            });
        }

        // The arguments differ. If both calls have an `--identity`, such as invoices 1 and 2, they are certainly two
        // operations. Otherwise the new request may be a rewording.
        let both_have_identity = self.new_request.identity_digest.is_some() && record.identity_digest.is_some();
        let may_be_rewording = is_same_directory && !both_have_identity;
        if may_be_rewording { Some(RelationToEarlierCall::OtherArguments) } else { None }
    }

    /// Whether `earlier` is certainly another client's call. Other environment variables alone do not prove that,
    /// because a client may restart with new ones. But a client that still waits for its call has not restarted, so a
    /// request with other variables must come from another client.
    fn is_from_someone_else(&self, earlier: &EarlierCall) -> bool {
        let earlier_client_still_waits =
            earlier.is_awaited_by_client && matches!(earlier.current_state, State::Running | State::BackgroundTask);
        earlier_client_still_waits && self.is_from_other_environment(&earlier.record)
    }

    fn is_from_other_environment(&self, record: &Record) -> bool {
        !record.has_environment(&self.client.environment)
    }
}

// The rules in the child modules share these questions about an earlier call.
impl DecisionInput<'_> {
    /// Whether a request other than the new request waits for the result of `earlier`.
    fn is_earlier_request_waiting(&self, earlier: &EarlierCall) -> bool {
        // After a `Join`, the request that waits for the call is the new request itself, which does not count.
        let is_awaited_by_new_request = self.already_awaited_call == Some(earlier.record.id);
        earlier.is_awaited_by_client && !is_awaited_by_new_request
    }

    fn client_saw_result_before_request(&self, earlier: &Record) -> bool {
        earlier.client_saw_result_at.is_some_and(|at| at <= self.new_request.arrived_at)
    }

    /// Whether `earlier` recently got a reply that invites a retry, such as an error.
    fn is_in_warning_period(&self, earlier: &Record) -> bool {
        earlier.warning_period_ends_at.is_some_and(|until| self.new_request.arrived_at < until)
    }
}

/// A new request to a guarded tool.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct NewRequest {
    pub(super) tool: String,
    /// The JSON text that the client sent.
    pub(super) arguments: String,
    /// The digest of the arguments, without the idempotency key.
    pub(super) arguments_digest: String,
    /// The digest of the `--identity` arguments.
    pub(super) identity_digest: Option<String>,
    /// A server can ask the user a question, such as "Confirm the payment?". The client then calls again with the
    /// answer. This field holds any such answers, as encoded [`AnswerDigests`].
    pub(super) answer_digests: Option<String>,
    /// The idempotency key, as JSON. If the client gave none, this is `generated_key`. `None` if the tool takes no key.
    pub(super) key: Option<String>,
    /// A fresh key that the guard has generated. It also replaces a key under which two sends had no effect.
    pub(super) generated_key: Option<String>,
    /// When the request reached the guard. A result or a warning delivered after this time cannot have influenced it.
    pub(super) arrived_at: Timestamp,
}

impl NewRequest {
    /// Whether `--identity` applies to this request.
    const fn may_run_only_once(&self) -> bool {
        self.identity_digest.is_some()
    }

    fn is_same_operation(&self, earlier: &Record) -> bool {
        let has_same_identity = self.identity_digest.is_some() && self.identity_digest == earlier.identity_digest;
        // Equal arguments always count, because the user may have changed `--identity` between the two calls.
        has_same_identity || self.arguments_digest == earlier.arguments_digest
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct SafetyOptions {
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
    pub(super) current_state: State,
    /// Whether a client still waits for its result.
    pub(super) is_awaited_by_client: bool,
}

impl EarlierCall {
    /// Whether the server is working on the call, either before its response or in a background task.
    fn is_server_still_working(&self, now: Timestamp) -> bool {
        match self.current_state {
            State::Running => true,
            // The guard sees a background task end only if the client keeps asking for its result. So a task that
            // nobody waits for counts as running only while it is recent.
            State::BackgroundTask => {
                let is_recent = now < self.record.started_at + PRESUMED_TASK_DURATION;
                (self.is_awaited_by_client || is_recent) && !self.record.has_dead_background_task(now)
            }
            _ => false,
        }
    }
}
