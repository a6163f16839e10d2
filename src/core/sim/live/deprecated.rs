//! Released API that the lab no longer uses: old names, and the upstream heuristics that `evidence::Ledger` replaces.
//!
//! The heuristics guess which request caused which effect in the [upstream](super). This file holds their state, and
//! each submodule makes one kind of guess.

mod hidden_duplicates;
mod late_effects;
mod responses;

use std::collections::{BTreeSet, VecDeque};

use super::{Live, TaskIdentity};
use crate::trace::MessageId;
use hidden_duplicates::EndedCall;
use late_effects::Candidate;

/// The earlier names of two enums. These are re-exports, which cannot give a deprecation warning. A type alias could,
/// but it would break `use When::Variant`.
pub(super) mod aliases {
    pub use crate::sim::live::{FaultSchedule as When, UpstreamOutcome as Served};
}

#[derive(Debug, Default)]
pub(super) struct Heuristics {
    /// Whether the caller counts the upstream's effects. Otherwise, they are inferred from its responses.
    caller_counts_effects: bool,
    /// Requests that may have an uncounted effect. If the count grows later, they are the first choice for its cause.
    likely_candidates: Vec<Candidate>,
    /// Successes that may be replays. They are the second choice.
    possible_replays: VecDeque<Candidate>,
    /// The last choice: the latest request with a response or, until there is one, the first that was forwarded.
    fallback: Option<Candidate>,
    /// Hashes of the successful responses to each task.
    response_hashes: BTreeSet<(TaskIdentity, u64)>,
    /// Hashes of the object ids returned to each call.
    object_ids: BTreeSet<(u32, u64)>,
    ended_calls: Vec<EndedCall>,
}

impl Live {
    /// Renamed to [`Live::upstream_in_flight`].
    #[deprecated]
    pub fn at_work(&self) -> usize {
        self.upstream_in_flight()
    }

    /// Renamed to [`Live::dropped_events`].
    #[deprecated]
    pub const fn events_let_go(&self) -> u64 {
        self.dropped_events()
    }

    /// Renamed to [`Live::resend_response`].
    #[deprecated]
    pub fn answer_again(&mut self, call: u32) -> bool {
        self.resend_response(call)
    }

    /// Renamed to [`Live::reset_connection`].
    #[deprecated]
    pub fn break_off(&mut self, call: u32) {
        self.reset_connection(call);
    }

    /// Renamed to [`Live::reset_lookup_connection`].
    #[deprecated]
    pub fn break_off_lookup(&mut self, to: MessageId) {
        self.reset_lookup_connection(to);
    }

    /// Replaced by [`Live::warn`] and [`Live::mark_unknown`].
    #[deprecated]
    pub fn mind(&mut self, note: &str, doubts_ledger: bool) {
        self.warn(note);
        if doubts_ledger {
            self.mark_unknown();
        }
    }

    /// Replaced by [`Live::with_upstream`].
    #[deprecated]
    #[must_use]
    pub fn served_elsewhere(mut self, is_counted: bool) -> Self {
        self.heuristics.caller_counts_effects = is_counted;
        self.with_upstream()
    }

    // The submodules share the two helpers below.

    fn commit_new_effect(&mut self, request: MessageId, call: u32) {
        let existed_before_request = false;
        self.commit_upstream(request, call, existed_before_request);
    }

    fn mark_unknown_because(&mut self, warning: &str) {
        self.warn(warning);
        self.mark_unknown();
    }
}
