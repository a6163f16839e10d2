//! Must the guard *withhold* a new request, and answer it with a warning instead of sending it? The guard asks this
//! only if no earlier call can supply the request's result.
//!
//! Suppose that call 7 emails "Hello" to Ada, and its client times out. The client is now *in doubt*, so its next
//! request may be a retry: either a *repeat* of "Hello", or a rewording such as "Hi". The first matching rule applies:
//!
//! | The request | Is withheld until |
//! |---|---|
//! | 1. repeats an operation that `--identity` allows only once | a person finds that call 7 had no effect |
//! | 2. comes from a client in doubt, under `--strict` | a person has checked call 7 |
//! | 3. repeats work that is still going on | call 7 ends |
//! | 4. repeats a call after which a loop is likely to retry blindly | a different call is sent, or 10 minutes pass |
//! | 5. may be a retry for any other reason | the client has had one warning |
//!
//! A withheld request is answered, and never queued. The last column, [`WithheldUntil`], says when the client can get
//! through by asking again.
//!
//! All guards of a user share one journal, so call 7 may be another client's. The guard tells clients apart by their
//! working directory and environment variables. If call 7 came from `/shop`, a "Hello" from `/blog` may belong to
//! another project, and is less likely to be a retry.

use super::RelationToEarlierCall::{self, RepeatInSameDirectory, RepeatOnOtherServer};
use super::{Decision, DecisionInput, EarlierCall};
use crate::guard::record::{CallId, Record, State};

/// A reason to withhold the new request: it may be a retry of `earlier_call`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) struct WithholdReason {
    pub(in crate::guard) earlier_call: CallId,
    pub(in crate::guard) relation: RelationToEarlierCall,
    pub(in crate::guard) withheld_until: WithheldUntil,
}

/// The event after which a withheld request is sent, if the client repeats it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) enum WithheldUntil {
    /// The client has had one warning.
    ClientWarnedOnce,
    /// The client has had two warnings. The guard announces this instead of `ClientWarnedOnce` if the client has
    /// already timed out, and may never read the first warning.
    ClientWarnedTwice,
    /// The client has had a warning, and a different tool call has been sent, or 10 minutes have passed. Until then,
    /// the client gets the [repeated warning](crate::guard).
    OtherCallSent,
    /// The earlier call has ended.
    EarlierCallEnds,
    /// A person has *resolved* the earlier call, by saying whether it took effect.
    ResolvedByPerson,
    /// The request is never sent. The operation may run only once, and a person has confirmed that it did.
    Forever,
}

/// What the new request may be, which decides on its warning.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Suspicion {
    None,
    /// A retry, for which one warning is enough.
    Retry,
    /// A retry by code that may never read a warning, and would probably cause a duplicate.
    BlindRetry,
}

impl DecisionInput<'_> {
    /// Returns `WithholdAndWarn`, or `Wait` if it is too early to decide, or `None` if the request may be sent.
    pub(super) fn withhold_possible_retry(&self, earlier_calls: &[EarlierCall]) -> Option<Decision> {
        let mut reasons = Vec::new();
        // A call without an effect, such as a rejected one, cannot be duplicated.
        for earlier in earlier_calls.iter().filter(|earlier| earlier.current_state.may_have_effect()) {
            // Skip a call that the request cannot be retrying, as when both its arguments and its directory differ.
            let Some(relation) = self.relation(earlier) else { continue };
            let Some(withheld_until) = self.withheld_until(earlier, relation) else { continue };

            // Wait up to 4 s for a running call, so that the warning can quote its result, or is no longer needed. Do
            // not wait for another project's call, whose result is never quoted.
            let is_worth_waiting = earlier.current_state == State::Running && !relation.is_from_elsewhere();
            if self.has_time_to_wait && is_worth_waiting {
                return Some(Decision::Wait);
            }
            reasons.push(WithholdReason { earlier_call: earlier.record.id, relation, withheld_until });
        }
        if reasons.is_empty() { None } else { Some(Decision::WithholdAndWarn(reasons)) }
    }

    /// What must happen before the new request is sent, if anything.
    fn withheld_until(&self, earlier: &EarlierCall, relation: RelationToEarlierCall) -> Option<WithheldUntil> {
        let record = &earlier.record;
        let has_person_confirmed_effect = earlier.current_state == State::Applied;

        // The two servers may have nothing in common but a tool's name, so no option makes this more than a warning.
        if relation == RepeatOnOtherServer {
            let is_unknown = earlier.current_state == State::Unknown;
            return self.warn(earlier, relation, if is_unknown { Suspicion::BlindRetry } else { Suspicion::None });
        }

        // 1. With `--identity`, the user has said that the operation may run only once.
        if relation.is_repeat() && self.new_request.may_run_only_once() {
            return Some(if has_person_confirmed_effect {
                WithheldUntil::Forever
            } else {
                WithheldUntil::ResolvedByPerson
            });
        }

        // 2. With `--strict`, a warning is not enough for a client in doubt. A person must check the call first.
        let is_client_in_doubt = self.is_client_in_doubt(earlier, relation);
        if self.safety.is_strict && is_client_in_doubt && !has_person_confirmed_effect {
            return Some(WithheldUntil::ResolvedByPerson);
        }

        // 3. The work is still going on. For example, a background task on the server is still sending "Hello".
        if relation == RepeatInSameDirectory && earlier.is_running_or_has_active_task(self.new_request.arrived_at) {
            return Some(WithheldUntil::EarlierCallEnds);
        }

        // 4 and 5. Any other possible retry needs a warning. Even a client that is not in doubt may be retrying.
        let is_repeat_here = relation == RepeatInSameDirectory;
        let is_suspicious_repeat = is_repeat_here && (self.is_early_repeat(record) || self.is_invited_repeat(record));
        let suspicion = if !is_client_in_doubt && !is_suspicious_repeat {
            Suspicion::None
        } else if is_repeat_here && self.must_stop_blind_retry(earlier) {
            Suspicion::BlindRetry
        } else {
            Suspicion::Retry
        };
        self.warn(earlier, relation, suspicion)
    }

    /// Chooses the warning, given the ones that the client has had.
    fn warn(
        &self,
        earlier: &EarlierCall,
        relation: RelationToEarlierCall,
        suspicion: Suspicion,
    ) -> Option<WithheldUntil> {
        let record = &earlier.record;
        let arrived_at = self.new_request.arrived_at;
        let was_followed = record.was_followed_by_other_call && record.is_from_directory(self.client.directory);
        let needs_other_call = suspicion == Suspicion::BlindRetry && !was_followed;

        // A second "Hello" needs a warning in reply to "Hello". A warning in reply to "Hi" does not count.
        let Some(first_warning) = record.first_warning_to(self.client, relation.is_repeat(), arrived_at) else {
            return match suspicion {
                Suspicion::None => None,
                Suspicion::BlindRetry if needs_other_call => Some(WithheldUntil::OtherCallSent),
                Suspicion::BlindRetry | Suspicion::Retry => Some(WithheldUntil::ClientWarnedOnce),
            };
        };

        // A repeated warning stays in force even without a suspicion, because the retry of a copy comes after the
        // first request has seen the result. And a single warning becomes a repeated one if an SDK then cancels.
        let has_new_cause = needs_other_call && record.is_from_directory(self.client.directory);
        let is_in_force = first_warning.awaits_other_call || has_new_cause;
        (relation.is_repeat() && is_in_force && arrived_at < first_warning.repeated_until())
            .then_some(WithheldUntil::OtherCallSent)
    }

    /// Whether a suspicious repeat of `earlier` needs the repeated warning. Code retries after an error or its own
    /// timeout, and in these cases the call has quite possibly taken effect.
    fn must_stop_blind_retry(&self, earlier: &EarlierCall) -> bool {
        let record = &earlier.record;
        let is_unseen_effect = earlier.current_state.has_confirmed_effect() && !record.has_client_seen_result();
        earlier.current_state == State::ErrorWithoutCause
            || record.was_cancelled_by_sdk
            || is_unseen_effect
            || self.is_copy_of(earlier)
    }

    /// Whether the client asked again before it had the result, as when it requests "Hello" twice in parallel. A
    /// request with other environment variables is taken for a second client's own write.
    fn is_early_repeat(&self, record: &Record) -> bool {
        !self.client_saw_result_before_request(record) && !self.is_from_other_environment(record)
    }

    /// Whether the client asked again soon after a result that invites a retry. Such a result, like "disk full", starts
    /// a *warning period* of 10 minutes. A timely "sent" starts none, and a client that has gone on after
    /// the warning about one slow "sent" needs none about the next.
    fn is_invited_repeat(&self, record: &Record) -> bool {
        self.client_saw_result_before_request(record)
            && self.is_in_warning_period(record)
            && !record.is_repeat_of_slow_call
    }
}
