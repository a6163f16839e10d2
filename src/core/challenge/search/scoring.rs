//! A player has fixed the retry policy of a challenge, and the fix is correct. How good is it?
//!
//! For example, a policy that sends once and then asks a person never charges twice. But a pinned key with retries is
//! better, because it asks a person less often. This file gives a policy its [`Score`], and lists the *standard
//! policies* that the player's policy is compared with.

use crate::challenge::Score;
use crate::challenge::spec::ChallengeSpec;
use crate::model::SimDuration;
use crate::model::spec::{KeySource, Policy, RunSpec};
use crate::search::bounds::{Bounds, Delays};
use crate::search::fix::{SweepUntil, candidates};

impl ChallengeSpec {
    /// Simulates the candidate under every combination of circumstances and faults that the challenge allows.
    ///
    /// - `escalations` is the number of runs in which the candidate asks a person.
    /// - `cost` is the most calls that it makes in one run. Runs with an added circumstance do not count here.
    pub(in crate::challenge) fn score(&self, candidate: &RunSpec) -> Score {
        let mut score = Score { escalations: 0, cost: 0 };
        for added_circumstances in self.circumstance_sets() {
            let run = self.in_circumstances(candidate, &added_circumstances);
            let allowed_faults = self.bounds_for(&run, &added_circumstances, self.rules.move_limit);
            let bounds = Bounds { delays: self.scoring_delays(), ..allowed_faults };
            let result = self.simulate_plans(&run, &bounds, SweepUntil::LastPlan);

            score.escalations += result.escalations;
            if added_circumstances.is_empty() {
                let most_calls_in_a_run = result.calls;
                score.cost = most_calls_in_a_run;
            }
        }
        score
    }

    /// How long a delayed message takes in the runs that are scored.
    fn scoring_delays(&self) -> Delays {
        if self.rules.offers_circumstances_or_lifetimes() {
            // Every policy gets the same delay, so that their scores are comparable.
            let timeout = self.spec.base_scenario().strategy.timeout;
            let three_timeouts = timeout.scaled_and_rounded(3, /* denominator */ 1);
            Delays::Listed(vec![three_timeouts])
        } else {
            // Try every delay that changes the order of events, as earlier releases did. This is less fair, because a
            // policy with more timers is simulated more often. But existing challenges must keep their grades.
            Delays::Critical
        }
    }

    /// The challenge's own strategy, varied with each usual key, lookup and number of attempts. A variant with a pinned
    /// key is also listed once for each key lifetime that the player can choose.
    pub(in crate::challenge) fn standard_policies(&self) -> Vec<RunSpec> {
        let initial_run = self.initial_run();
        let may_pin_keys = self.may_pin_standard_policies(&initial_run);

        let mut specs = Vec::new();
        for strategy in candidates(initial_run.base_scenario()) {
            let unpinned = initial_run.edited(|parts| parts.set_policy(Policy::from_strategy(strategy)));
            // Pinning affects only a `PerIntent` key. For example, a variant without a key stays as it is.
            let spec = if may_pin_keys { unpinned.with_pinned_key() } else { unpinned };
            specs.extend(self.rules.key_lifetimes.iter().filter_map(|lifetime| with_lifetime(&spec, *lifetime)));
            specs.push(spec);
        }
        specs
    }

    /// Earlier releases could not pin a key, and their challenges must keep their grades. So the standard policies pin
    /// their keys only if the challenge uses a feature that those releases lacked.
    const fn may_pin_standard_policies(&self, initial_run: &RunSpec) -> bool {
        let rules_use_newer_feature = self.rules.offers_circumstances_or_lifetimes();
        // A bare scenario has no circumstance, and no pinned or hashed key.
        let run_uses_newer_feature = !initial_run.is_bare_scenario();
        rules_use_newer_feature || run_uses_newer_feature
    }
}

/// A copy of `spec` that resends its pinned key for at most `key_lifetime`. `None` if the key is not pinned.
fn with_lifetime(spec: &RunSpec, key_lifetime: SimDuration) -> Option<RunSpec> {
    let mut options = spec.key_source().pin_options()?.clone();
    options.key_lifetime = key_lifetime;
    Some(spec.edited(|parts| parts.set_key_source(KeySource::Pinned(options))))
}
