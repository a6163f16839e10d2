//! Is a repeat a [copy](crate::guard), and so no retry?

use super::sharing::has_no_conflicting_answers;
use super::{DecisionInput, EarlierCall};
use crate::guard::record::State;
use crate::guard::tool_kind::ToolKind;

impl DecisionInput<'_> {
    /// `earlier` must be a call that the new request repeats in the same directory.
    pub(super) fn is_copy_of(&self, earlier: &EarlierCall) -> bool {
        let record = &earlier.record;
        // Pollers that collide are content with one result.
        if self.new_request.tool_kind == ToolKind::Reads {
            return false;
        }
        // With `--identity` or an equal key, the user or the client says that both requests mean one operation. A key
        // that the guard has generated is never equal.
        let has_same_key = record.key.is_some() && self.new_request.key == record.key;
        if self.new_request.may_run_only_once() || has_same_key {
            return false;
        }
        if self.is_from_other_environment(record) || !has_no_conflicting_answers(self.new_request, record) {
            return false;
        }

        let arrived_at = self.new_request.arrived_at;
        let came_before_reply = match earlier.current_state {
            // The journal does not say when a task's handle was delivered.
            State::BackgroundTask => self.call_awaited_as_copy == Some(record.id),
            _ => record.reply_delivered_at().is_none_or(|delivered_at| arrived_at < delivered_at),
        };
        came_before_reply && record.is_too_early_for_retry(arrived_at) && !earlier.has_lost_its_request
    }
}
