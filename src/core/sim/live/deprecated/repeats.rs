//! Deprecated: guesses which earlier call to a real service a call repeats.
//!
//! For example, call 1 makes a charge under the key `a`, and its response is lost. Call 2 carries the same key, so it
//! repeats call 1, and its response may be a replay of that charge.

use crate::sim::live::{Entry, Live, TaskIdentity, UpstreamOutcome};
use crate::trace::{ChargeId, MessageId};

impl Live {
    /// The latest charge that this call made, or that its response may replay. For example, a retry may replay the
    /// charge of an earlier call with the same key.
    pub(super) fn own_or_replayed_charge(&self, call: u32, outcome: UpstreamOutcome) -> Option<ChargeId> {
        let may_be_replay = outcome == UpstreamOutcome::Replayed || self.sent_call(call).key.is_some();
        let is_match = |entry: &&Entry| entry.call == call || (may_be_replay && self.is_repeat(call, entry.call));
        self.charges().iter().rev().find(is_match).map(|entry| entry.charge)
    }

    /// Guesses whether the original of a replayed call was sent before this run. An original from this run would either
    /// have a charge by now, or still be waiting for the upstream's response.
    pub(super) fn original_predates_run(&self, call: u32) -> bool {
        let original_has_charge = self.charges().iter().any(|entry| self.is_repeat(call, entry.call));
        let original_is_waiting = || self.forwarded_calls().any(|other| self.is_repeat(call, other));
        !original_has_charge && !original_is_waiting()
    }

    /// Whether two calls have the same key. If neither has a key, their arguments are compared instead.
    fn is_repeat(&self, call: u32, other: u32) -> bool {
        let [call, other] = [call, other].map(|call| self.sent_call(call));
        if call.key.is_none() && other.key.is_none() { call.args == other.args } else { call.key == other.key }
    }

    /// Whether a request's key already has a charge.
    #[deprecated(note = "use `evidence::Ledger`")]
    pub fn may_repeat(&self, request: MessageId) -> bool {
        self.forwarded_call(request).is_some_and(|call| self.has_charged_key(call))
    }

    pub(super) fn has_charged_key(&self, call: u32) -> bool {
        self.sent_call(call).key.is_some_and(|key| self.grouping.charged_tasks.contains_key(&TaskIdentity::Key(key)))
    }
}
