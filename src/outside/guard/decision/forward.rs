//! Finds the earlier calls from which a new write inherits something. Usually there are none.
//!
//! - A call is *continued* if it had no effect and is now made again, as when the server has asked "Confirm?". The new
//!   call inherits its idempotency key.
//! - A call is *polled* if it returned "Still running" and the model soon asks again. The new call inherits its
//!   warnings, so that the model is warned only once.

use super::{Case, Decision, EarlierCall};
use crate::guard::record::State;

impl Case<'_> {
    /// `same_operation` holds the earlier calls that the new one repeats, in order of preference.
    pub(super) fn forward(&self, same_operation: &[&EarlierCall]) -> Decision {
        let continued = same_operation.iter().find(|earlier| self.continues(earlier));
        let latest = same_operation.iter().max_by_key(|earlier| earlier.record.id);
        let polled =
            latest.filter(|earlier| earlier.state == State::StillWorking && self.is_in_warning_period(&earlier.record));
        Decision::Forward {
            continued: continued.map(|earlier| earlier.record.id),
            polled: polled.map(|earlier| earlier.record.id),
        }
    }

    fn continues(&self, earlier: &EarlierCall) -> bool {
        let record = &earlier.record;
        let has_same_environment = record.has_environment(&self.client.environment);
        let has_key = record.key.is_some();
        match earlier.state {
            // A person found no effect, but the request may only be late, and then only its key prevents a duplicate.
            // Some clients change an environment variable at each start, so the key is kept in any environment.
            State::NotApplied => has_same_environment || has_key,
            // Older releases stored no environment. Such a call may be this client's own, so its key is kept too.
            State::NeedsInput => has_same_environment || (has_key && record.environment.is_none()),
            _ => false,
        }
    }
}
