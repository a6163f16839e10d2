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
//! That is the ordinary case. The options in [`SafetyOptions`], `--identity`, and a write in between (see
//! [`ResultSharing`]) each change some cells.
//!
//! All guards of a user share one journal of calls, so an earlier call may come from another client.

mod copies;
mod doubt;
mod earlier_call;
mod predecessors;
mod relation;
mod repeat;
mod sharing;
#[cfg(test)]
mod tests;
mod warning_table;
mod withholding;

pub(super) use self::earlier_call::EarlierCall;
pub(super) use self::predecessors::Predecessors;
pub(super) use self::relation::RelationToEarlierCall;
pub(super) use self::sharing::AnswerDigests;
pub(super) use self::withholding::{WithheldUntil, WithholdReason};
use super::record::{CallId, Client, Record, Timestamp};
use super::tool_kind::ToolKind;

/// A new request to decide on, with its client and the options that apply.
#[derive(Clone, Copy, Debug)]
pub(super) struct DecisionInput<'a> {
    pub(super) new_request: &'a NewRequest,
    pub(super) client: Client,
    pub(super) safety: SafetyOptions,
    pub(super) client_timeout_micros: i64,
    /// Whether there is time to wait for the end of another call.
    pub(super) has_time_to_wait: bool,
    /// The same for the shorter wait for a call on another server.
    pub(super) has_time_to_wait_for_failover: bool,
    /// The call that this request has already waited for, without getting a result that it could use. This is `None`
    /// unless the guard is deciding on the request a second time.
    pub(super) already_awaited_call: Option<CallId>,
    /// The call for which this request has waited [beside its first request](Decision::JoinAsCopy), if any.
    pub(super) call_awaited_as_copy: Option<CallId>,
}

impl DecisionInput<'_> {
    /// `earlier_calls` must be sorted from the oldest to the latest.
    pub(super) fn decide(&self, earlier_calls: &[EarlierCall]) -> Decision {
        // 1. A call that the request repeats may supply the result, or forbid a second write.
        let repeated_calls = self.repeated_calls(earlier_calls);
        if let Some(decision) = repeated_calls.iter().find_map(|earlier| self.decide_repeat(earlier)) {
            return decision;
        }

        // 2. The client may have just cancelled the same call to another server, whose guard has yet to record that.
        if self.has_time_to_wait_for_failover && earlier_calls.iter().any(|earlier| self.may_be_failing_over(earlier)) {
            return Decision::Wait;
        }

        // 3. Withhold any other request that may be a retry, such as "Hi" after a timeout, or "Hello" after "disk
        //    full".
        if let Some(decision) = self.withhold_possible_retry(earlier_calls) {
            return decision;
        }

        // 4. The client wants a new write.
        Decision::SendAsNewWrite(self.predecessors(&repeated_calls))
    }

    /// The calls of the same operation, to this server and from this directory. The most relevant call comes first.
    fn repeated_calls<'c>(&self, earlier_calls: &'c [EarlierCall]) -> Vec<&'c EarlierCall> {
        let latest_first = earlier_calls.iter().rev();
        let mut repeated: Vec<_> = latest_first
            .filter(|earlier| self.relation(earlier) == Some(RelationToEarlierCall::RepeatInSameDirectory))
            .collect();
        // Move calls with other environment variables to the end, because their results may be another account's.
        repeated.sort_by_key(|earlier| self.is_from_other_environment(&earlier.record));
        repeated
    }

    fn is_from_other_environment(&self, record: &Record) -> bool {
        !record.has_environment(&self.client.environment)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Decision {
    /// Send the request to the server as a write of its own. It may inherit a key or warnings from its
    /// [`Predecessors`], which are identical earlier calls. For example, it takes over the key of a call in which a
    /// person found no effect.
    SendAsNewWrite(Predecessors),
    /// Send the earlier call's arguments again, under its key. This happens only with `--trust-keys`.
    Resend(CallId, ResultSharing),
    /// Wait for the end of a running call.
    Join(CallId, ResultSharing),
    /// Wait beside the call's first request, which keeps its place and is the only one to get a success. This is for a
    /// [copy](crate::guard), and for any other repeat that may not share the result.
    JoinAsCopy(CallId, ResultSharing),
    /// Return the stored result.
    Replay(CallId),
    /// Answer that the earlier call has an unknown outcome, and that a person must check whether it took effect.
    RefuseUntilResolved(CallId),
    /// Answer with a warning about these earlier calls.
    WithholdAndWarn(Vec<WithholdReason>),
    /// Decide again later.
    Wait,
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

/// A new request to a guarded tool.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct NewRequest {
    pub(super) tool: String,
    pub(super) tool_kind: ToolKind,
    /// The JSON text that the client sent.
    pub(super) arguments: String,
    /// The digest of the arguments, without the idempotency key.
    pub(super) arguments_digest: String,
    /// With `--identity charge=invoice`, the user says that each invoice may be charged only once. This is the digest
    /// of the arguments that the option names.
    pub(super) identity_digest: Option<String>,
    /// A server can ask the user a question, such as "Confirm the payment?". The client then calls again with the
    /// answer. This field holds any such answers, as encoded [`AnswerDigests`].
    pub(super) answer_digests: Option<String>,
    /// The idempotency key to send, as JSON: the client's own, or else `generated_key`. `None` if the tool takes no
    /// key.
    pub(super) key: Option<String>,
    /// A fresh key that the guard has made. It also replaces a key under which a call has twice had no effect, because
    /// the service may be replaying a stored error.
    pub(super) generated_key: Option<String>,
    pub(super) replay_form: ReplayForm,
    /// Whether the client's SDK often times out after a few seconds, without a cancellation.
    pub(super) may_time_out_early: bool,
    /// When the request reached the guard. A result or a warning delivered after this time cannot have influenced it.
    pub(super) arrived_at: Timestamp,
}

/// Whether a replayed success can reach a request as a success. Otherwise it comes as an error that says "It is done",
/// which a retry loop takes for a failure.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) enum ReplayForm {
    #[default]
    Success,
    /// The tool's output schema requires fields that only the server's own result has.
    SuccessIfStored,
    /// The request accepts only the handle of a [task](crate::guard).
    Error,
}

impl NewRequest {
    /// Whether `--identity` applies to this request.
    pub(super) const fn may_run_only_once(&self) -> bool {
        self.identity_digest.is_some()
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct SafetyOptions {
    /// `--trust-keys`: a retry may be sent under the first call's idempotency key.
    pub(super) trust_keys: bool,
    /// `--strict`: an outcome that is in doubt needs a person, not just a warning.
    pub(super) is_strict: bool,
}
