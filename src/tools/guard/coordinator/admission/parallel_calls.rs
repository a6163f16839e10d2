//! Tells a broadcast from a failover. Both send one call to two servers.
//!
//! For example, a client sends an alert to the servers A and B at one moment. B's request waits, because the client may
//! have cancelled A's. Then A answers "503". B's request is older than that error, so it cannot be a retry after it.
//!
//! The journal does not say when an unknown call's reply was delivered. So the waiting request remembers which calls it
//! was *parallel* to.

use crate::guard::decision::{DecisionInput, EarlierCall};
use crate::guard::record::{CallId, Timestamp};
use crate::guard::store::{JournalTable, Result};

/// Each call is listed with its start, because a later write may reuse the record of a call without an effect.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::guard::coordinator) struct ParallelCalls(Vec<(CallId, Timestamp)>);

impl ParallelCalls {
    /// Adds the calls to which the request turns out to be parallel.
    pub(super) fn add_from(&mut self, input: &DecisionInput<'_>, earlier_calls: &[EarlierCall]) {
        for earlier in earlier_calls {
            if input.is_parallel_to(earlier) && !self.contains(earlier) {
                self.0.push((earlier.record.id, earlier.record.started_at));
            }
        }
    }

    /// Leaves out the parallel calls whose client gets its server's response, whatever that response says.
    pub(super) fn remove_answered(
        &self,
        journal: &dyn JournalTable,
        earlier_calls: Vec<EarlierCall>,
    ) -> Result<Vec<EarlierCall>> {
        let mut remaining = Vec::with_capacity(earlier_calls.len());
        for earlier in earlier_calls {
            let is_answered = self.contains(&earlier)
                && earlier.has_ended()
                && !earlier.may_client_have_missed_reply
                && journal.payload(earlier.record.id)?.response.is_some();
            if !is_answered {
                remaining.push(earlier);
            }
        }
        Ok(remaining)
    }

    fn contains(&self, earlier: &EarlierCall) -> bool {
        self.0.contains(&(earlier.record.id, earlier.record.started_at))
    }
}
