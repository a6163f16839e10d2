//! Must the guard *withhold* a new request, and answer it with a warning instead of sending it? The guard asks this
//! only if no earlier call can supply the request's result.
//!
//! Suppose that call 7 emails "Hello" to Ada. A retry is either a *repeat* of "Hello", or a rewording such as "Hi":
//!
//! | The client of call 7 | "Hello" from the same working directory | "Hi", or "Hello" from another directory |
//! |---|---|---|
//! | has timed out, and is *in doubt* | Withheld | Withheld |
//! | has just read "disk full" | Withheld, as the email may have gone out | Sent |
//! | has read "sent" | Sent | Sent |
//!
//! One warning is normally enough, and the client's next try is sent.

use super::RelationToEarlierCall::{self, OtherArguments, RepeatInOtherDirectory, RepeatInSameDirectory};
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
    /// The client has had a second warning, because the first came after its timeout and may never have been read.
    /// This file never returns this variant. It is chosen later, when the guard builds the warning.
    ClientWarnedTwice,
    /// The earlier call has ended.
    EarlierCallEnds,
    /// A person has *resolved* the earlier call, by saying whether it took effect.
    ResolvedByPerson,
    /// The request is never sent. The operation may run only once, and a person has confirmed that it did.
    Forever,
}

impl DecisionInput<'_> {
    /// Returns `Wait` or `WithholdAndWarn`, or `None` if the request may be sent.
    pub(super) fn withhold_possible_retry(&self, earlier_calls: &[EarlierCall]) -> Option<Decision> {
        let mut reasons = Vec::new();
        for earlier in earlier_calls.iter().filter(|earlier| earlier.current_state.may_have_effect()) {
            // Skip a call that the request cannot be retrying, as when both its arguments and its directory differ.
            let Some(relation) = self.relation(earlier) else { continue };
            let Some(withheld_until) = self.withheld_until(earlier, relation) else { continue };

            // It helps to wait for a running call: its result may make the warning unnecessary, or the warning can
            // quote the result. The exception is a call from another directory, whose result is never quoted.
            let is_worth_waiting = earlier.current_state == State::Running && relation != RepeatInOtherDirectory;
            if self.can_wait && is_worth_waiting {
                return Some(Decision::Wait);
            }
            reasons.push(WithholdReason { earlier_call: earlier.record.id, relation, withheld_until });
        }
        if reasons.is_empty() { None } else { Some(Decision::WithholdAndWarn(reasons)) }
    }

    /// What must happen before the new request is sent, if anything. The strictest rule comes first.
    fn withheld_until(&self, earlier: &EarlierCall, relation: RelationToEarlierCall) -> Option<WithheldUntil> {
        let record = &earlier.record;
        let has_person_confirmed_effect = earlier.current_state == State::Applied;

        // With `--identity`, the user has said that each operation may run only once. A repeat is then sent only if a
        // person finds that the earlier call had no effect.
        if relation.is_repeat() && self.new_request.may_run_only_once() {
            return Some(if has_person_confirmed_effect {
                WithheldUntil::Forever
            } else {
                WithheldUntil::ResolvedByPerson
            });
        }

        // With `--strict`, a warning is not enough for a client in doubt. A person must check the call first.
        let is_client_in_doubt = self.is_client_in_doubt(earlier, relation);
        if self.safety.is_strict && is_client_in_doubt && !has_person_confirmed_effect {
            return Some(WithheldUntil::ResolvedByPerson);
        }

        // "Hello" is requested again, while the server is still sending the first "Hello".
        if relation == RepeatInSameDirectory && earlier.is_server_still_working(self.new_request.arrived_at) {
            return Some(WithheldUntil::EarlierCallEnds);
        }

        let needs_warning = match relation {
            RepeatInSameDirectory => is_client_in_doubt || self.is_suspicious_repeat(record),
            // These requests are less likely to be retries.
            OtherArguments | RepeatInOtherDirectory => is_client_in_doubt,
        };
        if !needs_warning {
            return None;
        }

        // One warning is enough, if the client had it before making this request. A repeat needs a warning that
        // answered a repeat: a warning in reply to "Hi" does not let a second "Hello" through.
        let was_warned = record.was_client_warned(self.client, relation.is_repeat(), self.new_request.arrived_at);
        if was_warned { None } else { Some(WithheldUntil::ClientWarnedOnce) }
    }

    /// Whether a repeat may be a retry, although the client was not left without an outcome.
    fn is_suspicious_repeat(&self, earlier: &Record) -> bool {
        if self.client_saw_result_before_request(earlier) {
            // In the warning period after an error such as "disk full", the client is probably retrying. A timely
            // "sent" starts no such period, because a client that asks again then wants a second email.
            return self.is_in_warning_period(earlier);
        }
        // The repeat came before the client had the first result, so it may be an early retry. But if the two calls
        // were made with different environment variables, the guard assumes two clients, each of which wants its own
        // write.
        !self.is_from_other_environment(earlier)
    }
}
