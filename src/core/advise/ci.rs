//! Chooses the options with which `retryscope explore` should check the recommended policy in CI.
//!
//! `explore` has to pass today, so it leaves out the faults that only a change to the service can make harmless. For
//! example, if the service takes no keys, no client survives a [copy](crate::model#terms) of its request. The command
//! then gets `--no-copies`.

use super::Advice;
use super::limits::with_affordable_pauses;
use crate::model::spec::{PinOptions, RunSpec};
use crate::recipe::fix::service::ServiceChange;
use crate::search::extra::priority::key_expiry_margin;
use crate::search::{Bounds, Delays, FaultKind, Forbid};

/// The faults of the *narrow* search, which is the last resort. They provoke a retry, but make no two requests overlap.
/// `ErrorAfter` is an error after the effect.
const NARROW_SEARCH_FAULTS: [FaultKind; 3] = [FaultKind::RequestLost, FaultKind::ErrorAfter, FaultKind::ResponseLost];

/// A search runs its plans in batches, called chunks. After this many chunks, it stops if it has found a failure.
const CHUNKS_BETWEEN_FAILURE_CHECKS: usize = 32;

/// A `retryscope explore` command that the recommended policy passes.
#[derive(Clone, Debug)]
pub struct CiSearch {
    /// Which faults the search injects, and how many at most.
    bounds: Bounds,
    /// Whether the command has `--no-copies`, which takes copied requests out of `bounds`.
    skips_copies: bool,
    /// Whether this search replaces a wider one that found no failure, but could not finish all its runs.
    replaces_incomplete_search: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum SearchVerdict {
    Pass,
    Fail,
    /// No run has failed, but some had too many events to simulate.
    Incomplete,
}

impl Advice {
    /// The first of these searches that the recommended policy passes with today's service, if any:
    ///
    /// | Search | Faults |
    /// |---|---|
    /// | Full | All that `retryscope advise` has tried |
    /// | Wide | The same, without the copies and long delays that this service cannot handle |
    /// | Narrow | Only a lost request, a lost response, and an error after the effect |
    pub fn ci_search(&self) -> Option<CiSearch> {
        let recommended_run = self.recommended_spec();
        let bounds = with_affordable_pauses(self.bounds(), &recommended_run);

        // If the recommended policy is safe without a change to the service, no fault has to be left out.
        if self.is_recommendation_safe() {
            return Some(CiSearch { bounds, skips_copies: false, replaces_incomplete_search: false });
        }

        let wide_search = self.search_avoiding_service_weaknesses(&recommended_run, bounds.clone());
        let wide_verdict = wide_search.verdict_on(&recommended_run);
        if wide_verdict == SearchVerdict::Pass {
            return Some(wide_search);
        }

        // Fall back to the mildest faults. They include no copies, so `--no-copies` is not needed.
        let narrow_search = CiSearch {
            bounds: Bounds { kinds: NARROW_SEARCH_FAULTS.to_vec(), ..bounds },
            skips_copies: false,
            replaces_incomplete_search: wide_verdict == SearchVerdict::Incomplete,
        };
        (narrow_search.verdict_on(&recommended_run) == SearchVerdict::Pass).then_some(narrow_search)
    }

    /// The full search, minus any long delays and copies that this service cannot handle.
    fn search_avoiding_service_weaknesses(&self, run: &RunSpec, full: Bounds) -> CiSearch {
        let sends_once = run.key_source().pin_options().is_some_and(PinOptions::sends_once);
        let service_changes = self.changes().map_or_default(|changes| changes.service_changes());
        let keys_expire_too_soon = service_changes.contains(&ServiceChange::KeepKeysForever);

        // Leave out the delays that make a resend arrive after its key has expired. The margin in `recipe::lifetime` is
        // the longest safe delay.
        let resend_can_outlive_key = keys_expire_too_soon && !sends_once;
        let delays = match key_expiry_margin(run.settings()) {
            Some(longest_safe_delay) if resend_can_outlive_key => Delays::Listed(vec![longest_safe_delay]),
            // Try every delay that changes the order of events.
            _ => Delays::Critical,
        };

        // A weakness that forbids a resend also lets a copy charge again. A guessed retention is no such weakness.
        let skips_copies = sends_once && !service_changes.is_empty();
        CiSearch { bounds: Bounds { delays, ..full }, skips_copies, replaces_incomplete_search: false }
    }
}

impl CiSearch {
    fn verdict_on(&self, run: &RunSpec) -> SearchVerdict {
        let mut search = if self.skips_copies {
            run.exploration_without_copies(self.bounds.clone(), Forbid::USUAL.to_vec())
        } else {
            run.exploration(self.bounds.clone(), Forbid::USUAL.to_vec())
        };
        let never_cancelled = || false;
        let mut has_more_work = true;
        while has_more_work && search.failure().is_none() {
            has_more_work = search.advance(CHUNKS_BETWEEN_FAILURE_CHECKS, never_cancelled);
        }

        if search.failure().is_some() {
            SearchVerdict::Fail
        } else if search.coverage_gap().is_some() {
            SearchVerdict::Incomplete
        } else {
            SearchVerdict::Pass
        }
    }

    /// The options of the command.
    pub fn command_options(&self) -> String {
        let mut options = vec![self.bounds.options()];
        if self.bounds.pauses != Bounds::default().pauses {
            options.push(format!("--pauses {}", self.bounds.pauses));
        }
        if self.skips_copies {
            options.push("--no-copies".to_owned());
        }
        if let Delays::Listed(delays) = &self.bounds.delays {
            options.extend(delays.iter().map(|delay| format!("--delays {delay}")));
        }
        options.join(" ")
    }

    /// A sentence that names the faults that this search leaves out. `None` if it leaves out none.
    pub fn describe_omitted_faults(&self) -> Option<String> {
        let is_narrow_search = self.bounds.kinds == NARROW_SEARCH_FAULTS;
        if is_narrow_search {
            // A full search adds runs with a crash, and runs with ordinary events. `explore` skips those extra runs if
            // it is restricted to a few kinds of fault, as it is here.
            let left_out = "late and copied requests, crashes and the ordinary events";
            let reason = if self.replaces_incomplete_search {
                "a wider search has runs with too many events to simulate. Allow fewer attempts"
            } else {
                "some of them need a change to the service"
            };
            return Some(format!("The search leaves out {left_out}, because {reason}."));
        }
        if self.skips_copies {
            return Some(
                "The search leaves out copied requests, because only the service can make them harmless.".to_owned(),
            );
        }

        // Only the search for a client that resends limits its delays.
        let Delays::Listed(delays) = &self.bounds.delays else { return None };
        let margin = delays.last()?.in_words();
        Some(format!("The search leaves out delays over {margin}, because such a late resend can outlive its key."))
    }
}
