//! Counts *unmatched* requests: those that `--match` does not select as writes. Without that option, the lab selects
//! every POST, under `--any-path` also every PATCH, and with a count also every PUT and PATCH. Unmatched requests pass
//! through without a fault, so the user gets a warning if the write that they meant to test may be among them.

use hyper::http::request::Parts;
use retryscope_core::model::number::counted;

use super::Engine;
use super::aim::WriteDetection;
use super::call::action_in_header;
use super::state::EngineState;
use crate::evidence::secrets::mask_text;
use crate::lab::config::options::Options;
use crate::lab::config::upstream::Pattern;

#[derive(Default)]
pub(super) struct UnmatchedRequests {
    pub count: u32,
    /// How many of those were a PUT, PATCH or DELETE that was left out only because the user gave no `--match`.
    pub puts_patches_and_deletes: u32,
}

impl Engine {
    /// The patterns that select a request, which are recorded as used. `body` must already be decompressed.
    pub(crate) fn select<'a>(&self, patterns: &'a [Pattern], head: &Parts, body: &[u8]) -> Vec<&'a Pattern> {
        let selects = |pattern: &&Pattern| {
            pattern.matches_route(&head.method, head.uri.path())
                && pattern.matches_body_or_action(body, action_in_header(&head.headers).as_deref())
        };
        let selecting: Vec<&Pattern> = patterns.iter().filter(selects).collect();
        for pattern in &selecting {
            self.record_used_pattern(pattern.text());
        }
        selecting
    }

    /// Records that a pattern of `--match`, as the user typed it, has selected a request.
    pub(crate) fn record_used_pattern(&self, pattern: &str) {
        let used = &mut self.lock().used_patterns;
        if !used.contains(pattern) {
            used.insert(pattern.to_owned());
        }
    }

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

    /// Such a pattern fails no run by itself, because it may name a route that the client only falls back to.
    pub(super) fn unused_pattern_warnings(&self, options: &Options) -> Vec<String> {
        // A client that sent nothing does not show that a pattern is wrong.
        if self.simulator.calls() == 0 && !self.has_unmatched_request() {
            return Vec::new();
        }
        let unused = options.typed_patterns.iter().filter(|pattern| !self.used_patterns.contains(*pattern));
        let warning = |pattern: &String| {
            format!("--match \"{}\" selected no request. If it has an id, write * in its place.", mask_text(pattern))
        };
        unused.map(warning).collect()
    }

    pub(super) fn nothing_matched_warning(&self) -> Option<String> {
        let unmatched = self.current_run.unmatched_requests.count;
        let has_matched_request = self.simulator.calls() > 0;
        if unmatched == 0 || has_matched_request {
            return None;
        }
        let reason = if !self.is_match_option_omitted {
            "none matched --match"
        } else if self.write_detection() == WriteDetection::Count {
            "none was a POST, a PUT or a PATCH"
        } else if self.is_any_path {
            "none was a POST or a PATCH"
        } else {
            "none was a POST"
        };
        Some(format!("Nothing was tested: {} passed through, and {reason}.", counted(unmatched, "request")))
    }
}
