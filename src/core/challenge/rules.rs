//! The rules of a challenge: what the player has to cause, and what they may add to the run to cause it.
//!
//! For example, these rules ask for a duplicate in at most two [moves](crate::challenge#terms). The player may add a
//! restart, and any fault except a copied request:
//!
//! ```json
//! { "goal": "duplicate", "moves": 2, "circumstances": ["agent-restarts"], "without": ["copies"] }
//! ```
//!
//! Some challenges ask for a fix instead, which survives all the moves that the rules allow.

use serde::Deserialize;

use super::trick::Trick;
use crate::model::circumstance::Circumstance;
use crate::model::fault::{MessageDelivery, RequestDelivery};
use crate::model::spec::RunSpec;
use crate::model::{FaultPlan, SimDuration};
use crate::search::bounds::FaultKind;
use crate::search::fix::is_unsafe;
use crate::trace::OutcomeKind;

/// A challenge's rules, with their defaults filled in.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ChallengeRules {
    /// `None` accepts both a duplicate and a false success.
    pub goal: Option<Goal>,
    /// The most moves in one run.
    pub move_limit: u32,
    /// The only moves allowed, if the file lists them, as in `"tricks": ["lose", "crash"]`. Otherwise empty.
    pub tricks: Vec<Trick>,
    /// The fewest moves that solve the challenge, if the file states it. Otherwise a search finds it.
    pub par: Option<usize>,
    /// The circumstances that a move can add. If the file lists the trick `crash`, this includes `agent-restarts`.
    pub offered_circumstances: Vec<Circumstance>,
    /// The file's `without`. A run that uses one of these faults is no solution, and a fix is not tested with them.
    pub forbidden_faults: Vec<Exclusion>,
    /// The file's `bestWithout`. A run that uses one of these faults can be a solution, but not with the best grade.
    pub discouraged_faults: Vec<Exclusion>,
    /// The lifetimes that a fix can give its pinned key.
    pub key_lifetimes: Vec<SimDuration>,
    /// A player's fix is compared with the [reference fix](crate::challenge#terms). If this is set, the reference fix
    /// may not look up an effect by its arguments. Only one challenge of version 0.1.1 has this rule.
    pub(super) reference_fix_avoids_lookup_by_arguments: bool,
}

/// The harm that the player has to cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Goal {
    /// An operation takes effect twice.
    Duplicate,
    /// An operation is reported as completed, but has no effect.
    FalseSuccess,
}

impl ChallengeRules {
    pub const fn lists_tricks(&self) -> bool {
        !self.tricks.is_empty()
    }

    /// Whether the player may inject any fault.
    pub fn allows_faults(&self) -> bool {
        !self.forbidden_faults.contains(&Exclusion::AllFaults)
    }

    pub(super) const fn offers_circumstances_or_lifetimes(&self) -> bool {
        !self.offered_circumstances.is_empty() || !self.key_lifetimes.is_empty()
    }

    /// The circumstances that the player has added to this run. Any others are a fixed part of the challenge.
    pub fn chosen_circumstances_in<'a>(&'a self, run: &'a RunSpec) -> impl Iterator<Item = &'a Circumstance> {
        run.circumstances().iter().filter(|circumstance| self.offers(circumstance))
    }

    /// The number of faults and chosen circumstances in a run.
    pub fn move_count_in(&self, run: &RunSpec) -> usize {
        run.base_scenario().fault.plan.len() + self.chosen_circumstances_in(run).count()
    }

    pub(super) fn without_offered_circumstances(&self, run: &RunSpec) -> RunSpec {
        run.edited(|scenario| scenario.circumstances.retain(|circumstance| !self.offers(circumstance)))
    }

    pub(super) fn offers(&self, circumstance: &Circumstance) -> bool {
        self.offered_circumstances.iter().any(|offered| offered.kind() == circumstance.kind())
    }

    /// The function that says whether an outcome meets the goal.
    pub(super) fn goal_predicate(&self) -> fn(OutcomeKind) -> bool {
        match self.goal {
            None => is_unsafe,
            Some(Goal::Duplicate) => |kind| matches!(kind, OutcomeKind::QuietDuplicate | OutcomeKind::LoudDuplicate),
            Some(Goal::FalseSuccess) => |kind| kind == OutcomeKind::FalseSuccess,
        }
    }
}

impl Goal {
    /// The goal as the object of "cause".
    pub(super) const fn describe(self) -> &'static str {
        match self {
            Self::Duplicate => "a duplicate",
            Self::FalseSuccess => "a false report of \"completed\"",
        }
    }
}

/// A group of faults that a challenge leaves out, because they would bypass the cause that it teaches.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Exclusion {
    /// Every fault, so the network is perfect.
    #[serde(rename = "faults")]
    AllFaults,
    /// Requests that arrive late.
    LateRequests,
    /// Requests that are delivered more than once.
    Copies,
}

impl Exclusion {
    /// The faults that a solution may not use, in words: `a late request or a copy`.
    pub fn describe(exclusions: &[Self]) -> String {
        let noun = |exclusion: &Self| match exclusion {
            Self::AllFaults => "a fault",
            Self::LateRequests => "a late request",
            Self::Copies => "a copy",
        };
        exclusions.iter().map(noun).collect::<Vec<_>>().join(" or ")
    }

    /// Its name in a sentence such as "Not tested: late requests, redelivery."
    pub(super) const fn name_in_untested_list(self) -> &'static str {
        match self {
            Self::AllFaults => "faults",
            Self::LateRequests => "late requests",
            Self::Copies => "redelivery",
        }
    }

    pub(super) fn covers(self, kind: FaultKind) -> bool {
        match self {
            Self::AllFaults => true,
            Self::LateRequests => kind == FaultKind::RequestLate,
            // `Leased` makes copies too: a queue redelivers the request when its lease expires without a response.
            Self::Copies => matches!(kind, FaultKind::Copied | FaultKind::Leased),
        }
    }

    pub(super) fn occurs_in(self, plan: &FaultPlan) -> bool {
        let mut requests = plan.calls.iter().map(|call| call.request);
        match self {
            Self::AllFaults => !plan.is_empty(),
            // `Delayed` has a fixed delay, and `Drawn` has a random one.
            Self::LateRequests => requests.any(|request| {
                matches!(request, RequestDelivery::Once(MessageDelivery::Delayed(_) | MessageDelivery::Drawn { .. }))
            }),
            Self::Copies => requests
                .any(|request| matches!(request, RequestDelivery::Copied { .. } | RequestDelivery::Leased { .. })),
        }
    }
}
