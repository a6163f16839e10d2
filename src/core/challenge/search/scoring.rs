//! A player has fixed the retry policy of a challenge, and the fix is correct. How good is it?
//!
//! For example, a policy that sends once and then asks a person never charges twice. But a pinned key with retries is
//! better, because it asks a person less often. This file gives a policy its [`Score`], and lists the *standard
//! policies* that the player's policy is compared with.
//!
//! A challenge that an earlier release could have read must keep its grades, so two rules here have a *legacy* case.

use crate::challenge::Score;
use crate::challenge::spec::ChallengeSpec;
use crate::model::SimDuration;
use crate::model::spec::{KeySource, Policy, RunSpec};
use crate::search::bounds::{Bounds, Delays};
use crate::search::fix::{SweepUntil, candidates};

impl ChallengeSpec {
    /// Simulates the candidate under every allowed combination of circumstances and faults. Counts the runs in
    /// which it asks a person (`escalations`). `cost` is the most calls in a run without an added circumstance.
    pub(in crate::challenge) fn score(&self, candidate: &RunSpec) -> Score {
        let mut score = Score { escalations: 0, cost: 0 };
        for added in self.circumstance_sets() {
            let run = self.in_circumstances(candidate, &added);
            let bounds =
                Bounds { delays: self.scoring_delays(), ..self.bounds_for(&run, &added, self.rules.move_limit) };
            let result = self.simulate_plans(&run, &bounds, SweepUntil::LastPlan);
            score.escalations += result.escalations;
            if added.is_empty() {
                let most_calls_in_a_run = result.calls;
                score.cost = most_calls_in_a_run;
            }
        }
        score
    }

    /// How long a delayed message takes in the runs that are scored.
    fn scoring_delays(&self) -> Delays {
        if self.has_legacy_rules() {
            // Try every delay that changes the order of events.
            return Delays::Critical;
        }
        // One fixed delay is fairer. With `Critical`, a policy with more timers gets more runs to ask a person in.
        let three_timeouts = self.spec.base_scenario().strategy.timeout.scaled_and_rounded(3, 1);
        Delays::Listed(vec![three_timeouts])
    }

    const fn has_legacy_rules(&self) -> bool {
        !self.rules.offers_circumstances_or_lifetimes()
    }

    /// The challenge's own strategy, varied with each usual key, lookup and number of attempts. A variant with a pinned
    /// key is also listed once for each key lifetime that the player can choose.
    pub(in crate::challenge) fn standard_policies(&self) -> Vec<RunSpec> {
        let initial_run = self.initial_run();
        // Earlier releases could not pin a key, so a legacy challenge is compared with unpinned variants. Besides
        // legacy rules, it must have a *bare scenario*, with no circumstance and no pinned or hashed key. A
        // circumstance such as a rewording can make a pinned key necessary.
        let is_legacy_challenge = self.has_legacy_rules() && initial_run.is_bare_scenario();

        let mut specs = Vec::new();
        for strategy in candidates(initial_run.base_scenario()) {
            let unpinned = initial_run.edited(|parts| parts.set_policy(Policy::from_strategy(strategy)));
            // `with_pinned_key` changes only a variant whose key is `PerIntent`.
            let spec = if is_legacy_challenge { unpinned } else { unpinned.with_pinned_key() };
            specs.extend(self.rules.key_lifetimes.iter().filter_map(|lifetime| with_lifetime(&spec, *lifetime)));
            specs.push(spec);
        }
        specs
    }
}

/// `None` if the key is not pinned.
fn with_lifetime(spec: &RunSpec, key_lifetime: SimDuration) -> Option<RunSpec> {
    let mut options = spec.key_source().pin_options()?.clone();
    options.key_lifetime = key_lifetime;
    Some(spec.edited(|parts| parts.set_key_source(KeySource::Pinned(options))))
}
