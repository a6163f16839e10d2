//! The search that guards the recommended policy in CI.
//!
//! It has to pass today, so it leaves out what only the service can prevent. For example, no client survives a copied
//! request if the service takes no keys.

use super::spec::SpecAdvice;
use crate::model::spec::{Pin, RunSpec};
use crate::recipe::fix::service::ServiceChange;
use crate::search::extra::priority::{margin, runs_repeats_at_once};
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
    has_copies: bool,
}

impl SpecAdvice {
    /// The widest search that the recommended policy passes with today's service. `None` if there is none.
    pub fn ci_search(&self) -> Option<CiSearch> {
        let whole = CiSearch { bounds: self.bounds(), has_copies: true };
        if self.results().is_recommendation_safe() {
            return Some(whole);
        }

        let policy = self.recommended();
        let sends_once = policy.key().pin().is_some_and(Pin::sends_once);
        let forgets_keys = self.changes().is_some_and(|changes| changes.service().contains(&ServiceChange::KeepKeys));
        // The recipe stops resending a `margin` before the key expires, such as 1 h of 24 h. A request that is delayed
        // for longer can outlive its key, so try only that delay. `Critical` tries every delay that reorders events.
        let delays = match margin(policy.settings()) {
            Some(margin) if forgets_keys && !sends_once => Delays::Listed(vec![margin]),
            _ => Delays::Critical,
        };
        let has_copies = !sends_once && !runs_repeats_at_once(&policy.settings().contract);

        let within_recipe = CiSearch { bounds: Bounds { delays, ..self.bounds() }, has_copies };
        let losses_only = CiSearch { bounds: Bounds { kinds: LOSSES.to_vec(), ..self.bounds() }, ..whole };
        [within_recipe, losses_only].into_iter().find(|search| search.passes(&policy))
    }
}

impl CiSearch {
    fn passes(&self, policy: &RunSpec) -> bool {
        let explore = if self.has_copies { RunSpec::exploration } else { RunSpec::exploration_without_copies };
        let mut search = explore(policy, self.bounds.clone(), ANY_HARM.to_vec());
        while search.failure().is_none() && search.advance(CHUNKS, || false) {}
        search.failure().is_none() && search.findings().too_long == 0 && policy.left_out().is_empty()
    }

    /// The options of the command.
    pub fn options(&self) -> String {
        let mut options = vec![self.bounds.options()];
        if !self.has_copies {
            options.push("--no-copies".to_owned());
        }
        if let Delays::Listed(delays) = &self.bounds.delays {
            options.extend(delays.iter().map(|delay| format!("--delays {delay}")));
        }
        format!("{} --forbid {}", options.join(" "), ANY_HARM.map(Forbid::name).join(","))
    }

    /// A sentence that names what it leaves out. `None` if it is the whole check.
    pub fn limits(&self) -> Option<String> {
        if self.bounds.kinds == LOSSES {
            let left_out = "late and copied requests, crashes and the ordinary events";
            return Some(format!(
                "The search leaves out {left_out}, because some of them need a change to the service."
            ));
        }
        let mut left_out = Vec::new();
        if !self.has_copies {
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
