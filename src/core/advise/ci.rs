//! Chooses the options with which `retryscope explore` should check the recommended policy in CI.
//!
//! That command has to pass today, so it leaves out the faults that only a change to the service can make harmless. For
//! example, if the service takes no keys, no client survives a copied request, so the command gets `--no-copies`.

use super::spec::SpecAdvice;
use crate::model::spec::{Pin, RunSpec};
use crate::recipe::fix::service::ServiceChange;
use crate::search::extra::priority::{key_expiry_margin, runs_repeats_concurrently};
use crate::search::safety::assumed::ANY_HARM;
use crate::search::{Bounds, Delays, FaultKind, Forbid};

/// The faults that provoke a retry, but make no two requests overlap.
const LOSSES: [FaultKind; 3] = [FaultKind::RequestLost, FaultKind::ErrorAfter, FaultKind::ResponseLost];

/// How many chunks (units of search work) run before the next check for a failure.
const CHUNKS: usize = 32;

/// A run of `retryscope explore` that the recommended policy passes.
#[derive(Clone, Debug)]
pub struct CiSearch {
    bounds: Bounds,
    /// `false` stands for the option `--no-copies`.
    allows_copies: bool,
}

impl SpecAdvice {
    /// The widest search that the recommended policy passes with today's service. `None` if there is none.
    pub fn ci_search(&self) -> Option<CiSearch> {
        if self.results().is_recommendation_safe() {
            return Some(CiSearch { bounds: self.bounds(), allows_copies: true });
        }

        let policy = self.recommended();
        let widest_first = [
            self.search_avoiding_service_weaknesses(&policy),
            // `LOSSES` has no copies, so this search needs no `--no-copies`.
            CiSearch { bounds: Bounds { kinds: LOSSES.to_vec(), ..self.bounds() }, allows_copies: true },
        ];
        widest_first.into_iter().find(|search| search.is_passed_by(&policy))
    }

    /// The full search, minus any long delays and copies that this service cannot handle.
    fn search_avoiding_service_weaknesses(&self, policy: &RunSpec) -> CiSearch {
        let sends_once = policy.key().pin().is_some_and(Pin::sends_once);
        let forgets_keys = self.changes().is_some_and(|changes| changes.service().contains(&ServiceChange::KeepKeys));

        let delays = match key_expiry_margin(policy.settings()) {
            // If keys are kept for 24 h, the recipe resends for 23 h, which leaves a margin of 1 h. A resend that is
            // delayed for longer can arrive after its key has expired, so the only delay to try is the margin itself.
            Some(margin) if forgets_keys && !sends_once => Delays::Listed(vec![margin]),
            // Try every delay that changes the order of events.
            _ => Delays::Critical,
        };

        // The recipe sends once if the service cannot be relied on to recognise a repeat, and a copy is a repeat too.
        let allows_copies = !sends_once && !runs_repeats_concurrently(&policy.settings().contract);
        CiSearch { bounds: Bounds { delays, ..self.bounds() }, allows_copies }
    }
}

impl CiSearch {
    fn is_passed_by(&self, policy: &RunSpec) -> bool {
        let mut search = if self.allows_copies {
            policy.exploration(self.bounds.clone(), ANY_HARM.to_vec())
        } else {
            policy.exploration_without_copies(self.bounds.clone(), ANY_HARM.to_vec())
        };
        let never_cancelled = || false;
        let mut has_more_work = true;
        while has_more_work && search.failure().is_none() {
            has_more_work = search.advance(CHUNKS, never_cancelled);
        }
        if search.failure().is_some() {
            return false;
        }

        // A pass does not count if a run had too many events, or if a circumstance could not be simulated.
        search.findings().too_long == 0 && policy.unsimulated_circumstances().is_empty()
    }

    /// The options of the command.
    pub fn options(&self) -> String {
        let mut options = vec![self.bounds.options()];
        if !self.allows_copies {
            options.push("--no-copies".to_owned());
        }
        if let Delays::Listed(delays) = &self.bounds.delays {
            options.extend(delays.iter().map(|delay| format!("--delays {delay}")));
        }
        format!("{} --forbid {}", options.join(" "), ANY_HARM.map(Forbid::name).join(","))
    }

    /// A sentence that names the faults that this search leaves out. `None` if it leaves out none.
    pub fn limits(&self) -> Option<String> {
        if self.bounds.kinds == LOSSES {
            let left_out = "late and copied requests, crashes and the ordinary events";
            return Some(format!(
                "The search leaves out {left_out}, because some of them need a change to the service."
            ));
        }
        let mut left_out = Vec::new();
        if !self.allows_copies {
            left_out.push("copied requests".to_owned());
        }
        if let Delays::Listed(delays) = &self.bounds.delays {
            left_out.extend(delays.last().map(|margin| format!("delays beyond the margin of {}", margin.human())));
        }
        if left_out.is_empty() {
            return None;
        }
        let left_out = left_out.join(" and ");
        Some(format!("The search leaves out {left_out}, because only the service can make them harmless."))
    }
}
