//! Counts *unmatched* requests: those that `--match` does not select as writes. Without that option, the lab selects
//! every POST, and with a count or `--any-path` also every PATCH. Unmatched requests pass through without a fault, so
//! the user gets a warning if the write that they meant to test may be among them.

use retryscope_core::model::number::counted;

use super::Engine;
use super::aim::WriteDetection;
use super::state::EngineState;

#[derive(Default)]
pub(super) struct UnmatchedRequests {
    pub count: u32,
    /// How many of those were a PUT, PATCH or DELETE that was left out only because the user gave no `--match`.
    pub puts_patches_and_deletes: u32,
}

impl Engine {
    /// For a PUT, PATCH or DELETE that passes through because the user gave no `--match`. It must also be counted by
    /// `record_unmatched`.
    pub(crate) fn record_unmatched_put_patch_or_delete(&self) {
        let writes = &mut self.lock().current_run.unmatched_requests.puts_patches_and_deletes;
        *writes = writes.saturating_add(1);
    }

    pub(crate) fn record_unmatched(&self) {
        let unmatched = &mut self.lock().current_run.unmatched_requests.count;
        *unmatched = unmatched.saturating_add(1);
    }

    /// A warning if there were requests, but none matched `--match`.
    pub fn unmatched_warning(&self) -> Option<String> {
        self.lock().nothing_matched_warning()
    }
}

impl EngineState {
    pub(super) const fn has_unmatched_request(&self) -> bool {
        self.current_run.unmatched_requests.count > 0
    }

    pub(super) fn unmatched_writes_warning(&self) -> Option<String> {
        let writes = self.current_run.unmatched_requests.puts_patches_and_deletes;
        if writes == 0 {
            return None;
        }
        let requests = counted(writes, "request");
        Some(format!("{requests} with PUT, PATCH or DELETE passed through untested. Select writes with --match."))
    }

    pub(super) fn nothing_matched_warning(&self) -> Option<String> {
        let unmatched = self.current_run.unmatched_requests.count;
        let has_matched_request = self.simulator.calls() > 0;
        if unmatched == 0 || has_matched_request {
            return None;
        }
        let reason = if !self.is_match_option_omitted {
            "none matched --match"
        } else if self.is_any_path || self.write_detection() == WriteDetection::Count {
            "none was a POST or a PATCH"
        } else {
            "none was a POST"
        };
        Some(format!("Nothing was tested: {} passed through, and {reason}.", counted(unmatched, "request")))
    }
}
