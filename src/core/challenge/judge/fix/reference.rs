//! Finds the *reference fix*: the retry policy that a player's fix must equal to earn the best mark.
//!
//! The candidates are the *standard policies*, with each usual key, lookup and number of attempts. For example, if a
//! pinned key is correct with both one attempt and two, the version that asks a person less often has the better score.

use std::cmp::Reverse;

use rayon::prelude::*;

use super::{ExtraFailure, ends_by_asking_person, main_extra_failure};
use crate::challenge::judge::Score;
use crate::challenge::spec::ChallengeSpec;
use crate::model::spec::RunSpec;

/// How well one of the standard policies fixes a challenge.
#[derive(Clone, Copy)]
pub(super) struct RatedFix {
    pub(super) score: Score,
    /// Whether it survives everyday faults, such as a reset connection, a 503 or a 429.
    pub(super) survives_ordinary_events: bool,
}

impl ChallengeSpec {
    /// The score of the reference fix. `None` if no standard policy is correct.
    pub fn best_fix_score(&self) -> Option<Score> {
        self.reference_fix().map(|best| best.score)
    }

    /// The best standard policy that is correct. Policies that survive the ordinary events rank first, and then those
    /// with a lower score.
    pub(super) fn reference_fix(&self) -> Option<RatedFix> {
        let policies = self.standard_policies().into_par_iter();
        let mut rated: Vec<(RatedFix, RunSpec)> = policies.filter_map(|spec| Some((self.rate(&spec)?, spec))).collect();
        rated.sort_by_key(|(fix, _)| (Reverse(fix.survives_ordinary_events), fix.score));

        // The full search is slow, so it starts with the best policy and stops at the first correct one.
        for (fix, spec) in rated {
            let extra_runs = self.crash_and_exhaustion_runs(&spec);
            let has_skipped_long_runs = extra_runs.is_partial();
            if has_skipped_long_runs {
                continue;
            }
            let fails_after_crash = matches!(main_extra_failure(&extra_runs), Some(ExtraFailure::Crash(_)));
            if !fails_after_crash && self.is_correct(&spec) {
                return Some(fix);
            }
        }
        None
    }

    /// Rates a standard policy. `None` if a quick check shows that it cannot be the reference fix.
    fn rate(&self, spec: &RunSpec) -> Option<RatedFix> {
        let strategy = &spec.base_scenario().strategy;
        // A lookup by arguments can find another task's charge, so a challenge may bar it from the reference fix.
        let looks_up_by_arguments = strategy.verify.looks_alike();
        let has_excluded_lookup = self.rules.reference_fix_avoids_lookup_by_arguments && looks_up_by_arguments;
        if has_excluded_lookup || !ends_by_asking_person(strategy) {
            return None;
        }
        let resends_too_close_to_key_expiry = self.lacks_margin_by_choice(spec);
        if resends_too_close_to_key_expiry || !self.survives_one_move(spec) {
            return None;
        }
        Some(RatedFix { score: self.score(spec), survives_ordinary_events: self.ordinary_failure(spec).is_none() })
    }
}
