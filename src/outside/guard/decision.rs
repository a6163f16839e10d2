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
//! A repeat has the same arguments, apart from the idempotency key. With `--identity`, the user names the arguments
//! that count, and says that each operation may run only once. A *task* here is MCP's background job.
//!
//! A *warning* is a reply to the model in place of the tool's result. It describes the earlier call, and normally lets
//! the next try through. Several clients share the journal of calls, so each call records its guard's working
//! *directory* and *environment* variables. A call with other variables is *foreign*: it may be for another account.
//!
//! These fields of call 7's [`Record`] say what its client knows:
//!
//! | Field | Is set when | Decides that a repeat |
//! |---|---|---|
//! | `seen_at` | the result reaches the client | is a new write, if it arrives after that time |
//! | `held_until` | a doubtful reply, such as an error, reaches the client | needs a warning until that time |
//! | `was_abandoned` | the client times out or cancels | may be a retry, unless the result has been seen since |
//! | `overdue_at` | the client shows that it has stopped waiting | no longer joins the unawaited call after that time |

mod sharing;
#[cfg(test)]
mod tests;

pub(super) use self::sharing::input_digests;
use self::sharing::may_share;
use super::record::{CallId, Client, REPLAY_PERIOD, Record, State, Timestamp};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Decision {
    /// Send the call as a new write. Usually both fields are `None`.
    Forward {
        /// An earlier call of the same operation that had no effect. The new call inherits its key.
        continued: Option<CallId>,
        /// An earlier call of the same operation that returned a result such as "Still running". The model has had a
        /// warning and calls again, so it is polling.
        polled: Option<CallId>,
    },
    /// Send the earlier call's arguments again, under its key.
    Resend(CallId, Sharing),
    /// Wait for the end of a running call.
    Join(CallId, Sharing),
    /// Return the stored result.
    Replay(CallId),
    /// Answer that this call of the same operation has an unknown outcome, which a person must resolve.
    Refuse(CallId),
    /// Do not send the call, but answer with a warning about these earlier calls.
    Withhold(Vec<Doubt>),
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
        let mut doubts = Vec::new();
        for earlier in earlier_calls {
            let Some(doubt) = self.reason_to_withhold(earlier) else { continue };
            // The running call's result may remove the doubt, or the warning can quote it. A result from another
            // directory is never quoted.
            let is_worth_waiting =
                earlier.state == State::Running && doubt.relation != Relation::SameOperationElsewhere;
            if self.can_wait && is_worth_waiting {
                return Decision::Wait;
            }
            doubts.push(doubt);
        }
        if !doubts.is_empty() {
            return Decision::Withhold(doubts);
        }

        // Nothing holds the call back.
        let continued = same_operation.iter().find(|earlier| self.continues(earlier));
        let latest = same_operation.iter().max_by_key(|earlier| earlier.record.id);
        let polled = latest.filter(|earlier| earlier.state == State::StillWorking && self.is_on_hold(&earlier.record));
        Decision::Forward {
            continued: continued.map(|earlier| earlier.record.id),
            polled: polled.map(|earlier| earlier.record.id),
        }
    }

    /// Returns `None` if the new call cannot be a retry of `earlier`.
    fn relation(&self, earlier: &EarlierCall) -> Option<Relation> {
        let record = &earlier.record;
        // A client in another environment that still waits for its call is not retrying it here.
        let is_in_progress = earlier.is_awaited && matches!(earlier.state, State::Running | State::Task);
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

    /// Decides on a repeat of `earlier`. Returns `None` if `earlier` neither answers nor forbids the repeat, which may
    /// then still need a warning.
    fn decide_repeat(&self, earlier: &EarlierCall) -> Option<Decision> {
        let record = &earlier.record;
        // A result may not be shared if, for example, a later write may have undone it.
        let may_share = may_share(self.call, &self.client, earlier);
        let is_foreign = self.is_foreign(record);

        // With `--trust-keys`, the server is trusted to recognise a repeat, so a call without a result is sent again.
        let is_unknown = earlier.state == State::Unknown;
        let is_running_unawaited = earlier.state == State::Running && !earlier.is_awaited;
        let can_resend = self.policy.trust_keys && !is_foreign && record.key.is_some() && self.call.key.is_some();
        if can_resend && (is_unknown || is_running_unawaited) {
            // A client that repeats the key itself asks for the first call's result, and would get it without a guard.
            let has_same_key = self.call.key == record.key;
            return Some(Decision::Resend(record.id, Sharing::allowed_if(may_share || has_same_key)));
        }

        // An overdue call still has the state `Running` if its client timed out without cancelling. The repeat shows
        // that this client has given up, so the outcome counts as unknown.
        let is_overdue = is_running_unawaited && self.call.arrived_at >= record.overdue_at;
        if is_unknown || is_overdue {
            return Some(Decision::Refuse(record.id));
        }

        if earlier.state == State::Running && !is_foreign {
            return Some(Decision::Join(record.id, Sharing::allowed_if(may_share)));
        }
        if may_share { self.decide_replay(earlier) } else { None }
    }

    /// Decides on a repeat that may share the response of `earlier`. Returns `None` if no replay is called for.
    fn decide_replay(&self, earlier: &EarlierCall) -> Option<Decision> {
        let record = &earlier.record;
        if earlier.state == State::Task {
            // The stored response is the task's handle, with which the client can poll for the result.
            return Some(Decision::Replay(record.id));
        }

        // A client that has read "sent" and asks again wants a second email, unless `--identity` forbids one.
        let means_new_write = self.had_seen_result(record) && !self.call.may_run_only_once();
        if !earlier.state.has_result() || means_new_write {
            return None;
        }
        if self.is_awaited_by_other_request(earlier) {
            // The result is being delivered, so the journal does not yet show whether the client had seen it.
            return Some(Decision::Wait);
        }
        Some(Decision::Replay(record.id))
    }

    fn reason_to_withhold(&self, earlier: &EarlierCall) -> Option<Doubt> {
        if !earlier.state.may_have_effect() {
            return None;
        }
        let relation = self.relation(earlier)?;
        let withheld_until = self.withheld_until(earlier, relation)?;
        Some(Doubt { call: earlier.record.id, relation, withheld_until })
    }

    /// What must happen before the new call is sent. Returns `None` if `earlier` does not hold it back.
    fn withheld_until(&self, earlier: &EarlierCall, relation: Relation) -> Option<WithheldUntil> {
        let record = &earlier.record;
        // If a person has already confirmed the effect, there is nothing left to resolve.
        let is_confirmed_by_person = earlier.state == State::Applied;
        if relation.is_repeat() && self.call.may_run_only_once() {
            return Some(if is_confirmed_by_person { WithheldUntil::Forever } else { WithheldUntil::Resolved });
        }

        let is_in_doubt = self.is_outcome_in_doubt(earlier, relation);
        if self.policy.is_strict && is_in_doubt && !is_confirmed_by_person {
            return Some(WithheldUntil::Resolved);
        }

        let is_same_operation = relation == Relation::SameOperation;
        if is_same_operation && earlier.is_running(self.call.arrived_at) {
            return Some(WithheldUntil::CallEnds);
        }

        let needs_warning = is_in_doubt || (is_same_operation && self.repeat_needs_warning(record));
        if needs_warning && !record.has_warned(self.client, relation.is_repeat(), self.call.arrived_at) {
            return Some(WithheldUntil::Warned);
        }
        None
    }

    /// Whether the client was left without the outcome of `earlier`, as after a timeout, and so may be retrying it.
    fn is_outcome_in_doubt(&self, earlier: &EarlierCall, relation: Relation) -> bool {
        let record = &earlier.record;
        if matches!(earlier.state, State::Unknown | State::Stopped) {
            return true;
        }
        if earlier.state.may_hide_timeout() {
            // A response such as "Error executing tool send" may hide a timeout. That always matters to a repeat. It
            // matters to other calls until the end of the hold, which starts when the response is delivered.
            let was_delivered = record.held_until.is_some();
            return relation.is_repeat() || !was_delivered || self.is_on_hold(record);
        }

        let stopped_waiting_without_result = !self.is_awaited_by_other_request(earlier) && record.seen_at.is_none();
        let gave_up = record.was_abandoned || stopped_waiting_without_result;
        gave_up && !self.had_seen_result(record)
    }

    /// Whether a repeat needs a warning, even if the earlier call's outcome is not in doubt.
    fn repeat_needs_warning(&self, earlier: &Record) -> bool {
        if self.had_seen_result(earlier) {
            self.is_on_hold(earlier)
        } else {
            // The result was still on its way when the repeat arrived. That matters only in the same environment.
            !self.is_foreign(earlier)
        }
    }

    /// Whether the new call takes over from `earlier`, a call of the same operation that had no effect.
    fn continues(&self, earlier: &EarlierCall) -> bool {
        let record = &earlier.record;
        if !matches!(earlier.state, State::NeedsInput | State::NotApplied) {
            return false;
        }
        if !self.is_foreign(record) {
            return true;
        }

        // A foreign call may really be this client's own, so in two cases the new call still inherits its key.
        // A person found no effect, but the request may only be late.
        let may_still_reach_service = earlier.state == State::NotApplied;
        // Older releases stored no environment, so all their calls count as foreign.
        let may_predate_upgrade = record.environment.is_none();
        record.key.is_some() && (may_still_reach_service || may_predate_upgrade)
    }

    /// The request that is being decided may itself have joined `earlier`. Its own wait does not count, so that it
    /// never waits for its own reply, and gets the same decision as its repeat would.
    fn is_awaited_by_other_request(&self, earlier: &EarlierCall) -> bool {
        earlier.is_awaited && self.awaited_call != Some(earlier.record.id)
    }

    fn is_foreign(&self, record: &Record) -> bool {
        !record.has_environment(&self.client.environment)
    }

    fn had_seen_result(&self, record: &Record) -> bool {
        record.seen_at.is_some_and(|at| at <= self.call.arrived_at)
    }

    /// A response that may cause a retry, like an error, puts its call *on hold*: for a while, repeats get a warning.
    fn is_on_hold(&self, record: &Record) -> bool {
        record.held_until.is_some_and(|until| self.call.arrived_at < until)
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
    /// The answers to the server's requests for input. See [`input_digests`].
    pub(super) inputs: Option<String>,
    /// The client's key or else `new_key`, as JSON. `None` if the tool takes no key.
    pub(super) key: Option<String>,
    /// A fresh key that the guard has generated.
    pub(super) new_key: Option<String>,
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
    fn is_running(&self, now: Timestamp) -> bool {
        match self.state {
            State::Running => true,
            // The guard learns only from the client's polls that a task has ended. So a task counts as running only
            // while the client polls it, or while it is recent.
            State::Task => {
                let is_polled_or_recent = self.is_awaited || now < self.record.started_at + REPLAY_PERIOD;
                is_polled_or_recent && !self.record.has_dead_task(now)
            }
            _ => false,
        }
    }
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

/// An earlier call that holds back the new one, because the new one may be its retry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Doubt {
    pub(super) call: CallId,
    pub(super) relation: Relation,
    pub(super) withheld_until: WithheldUntil,
}

/// The event after which a withheld call is sent, if the client repeats it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum WithheldUntil {
    /// The client has had one warning.
    Warned,
    /// The client has had a second warning. The first comes after the client's presumed timeout, so it may go unread.
    WarnedAgain,
    /// The earlier call has ended.
    CallEnds,
    /// A person has resolved the earlier call.
    Resolved,
    /// The call is never sent. The operation may run only once, and a person has confirmed that it did.
    Forever,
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
