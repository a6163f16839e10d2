//! A player has fixed the retry policy of a challenge, and the fix is correct. How good is it?
//!
//! For example, a policy that sends once and then asks a person never charges twice. But a pinned key with retries is
//! better, because it asks a person less often. This file gives a policy its [`Score`], and lists the *standard
//! policies* that the player's policy is compared with. Each policy is held in a `RunSpec`.

use crate::challenge::Score;
use crate::challenge::spec::ChallengeSpec;
use crate::model::SimDuration;
use crate::model::spec::{KeySource, Policy, RunSpec};
use crate::search::bounds::{Bounds, Delays};
use crate::search::fix::{SweepUntil, candidates};

impl ChallengeSpec {
    /// Simulates a policy under every allowed combination of circumstances and faults, and counts the runs in which it
    /// asks a person (`escalations`). Its `cost` is the most calls in any run without an added circumstance.
    pub(in crate::challenge) fn score(&self, policy: &RunSpec) -> Score {
        let mut score = Score { escalations: 0, cost: 0 };
        for added in self.circumstance_sets() {
            let run = self.in_circumstances(policy, &added);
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
    ///
    /// A search normally tries every delay that changes the order of events (`Critical`). A policy with one more timer
    /// has more such delays, so it would get more runs in which to ask a person. One fixed delay is fair to all.
    fn scoring_delays(&self) -> Delays {
        let uses_newer_rules = self.rules.offers_circumstances_or_lifetimes();
        if uses_newer_rules {
            let three_timeouts = self.spec.base_scenario().strategy.timeout.scaled_and_rounded(3, 1);
            Delays::Listed(vec![three_timeouts])
        } else {
            // The challenge may come from an earlier release, and then its grades must not change.
            Delays::Critical
        }
    }

    /// The challenge's own strategy, varied with each usual key, lookup and number of attempts. A variant with a pinned
    /// key is also listed once for each key lifetime that the player can choose.
    pub(in crate::challenge) fn standard_policies(&self) -> Vec<RunSpec> {
        let initial_run = self.initial_run();
        // Some variants have a `PerIntent` key, which has no record. Pinning it lets a policy resend its first
        // arguments after a rewording, and stop when its key expires. Earlier releases could not pin, and their
        // grades must not change, so keys are pinned only if the rules or the run use a newer feature.
        let pins_keys = self.rules.offers_circumstances_or_lifetimes() || !initial_run.is_bare_scenario();

        let mut policies = Vec::new();
        for strategy in candidates(initial_run.base_scenario()) {
            let variant = initial_run.edited(|parts| parts.set_policy(Policy::from_strategy(strategy)));
            let policy = if pins_keys { variant.with_pinned_key() } else { variant };
            policies.extend(self.rules.key_lifetimes.iter().filter_map(|lifetime| with_lifetime(&policy, *lifetime)));
            policies.push(policy);
        }
        policies
    }
}

/// `None` if the policy does not pin its key.
fn with_lifetime(policy: &RunSpec, key_lifetime: SimDuration) -> Option<RunSpec> {
    let mut pin = policy.key_source().pin_options()?.clone();
    pin.key_lifetime = key_lifetime;
    Some(policy.edited(|parts| parts.set_key_source(KeySource::Pinned(pin))))
}
