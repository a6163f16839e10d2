//! The rules of a challenge: its goal, and the moves that the player has.
//!
//! A *move* is a fault or a circumstance. For example, these rules allow two of three circumstances, and no fault:
//!
//! ```json
//! { "moves": 2, "without": ["faults"], "circumstances": ["model-rewords", "agent-restarts", "second-worker"] }
//! ```

use serde::Deserialize;

use super::trick::Trick;
use crate::model::circumstance::Circumstance;
use crate::model::fault::{MessageDelivery, RequestDelivery};
use crate::model::spec::RunSpec;
use crate::model::{FaultPlan, SimDuration};
use crate::search::bounds::FaultKind;
use crate::search::fix::is_unsafe;
use crate::trace::OutcomeKind;

/// With less latency, a message has no halfway point at which a game could stop.
pub(super) const LATENCY_MIN: SimDuration = SimDuration::ms(2);
/// The most kinds of trick in a level. Each has a button, as does proceeding, so the player sees at most six. A
/// rewording does not count, because the game offers it alone, just before the model's second call.
pub(super) const TRICKS_MAX: usize = 5;

/// A challenge's rules, with their defaults filled in.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ChallengeRules {
    /// The harm that solves a `break` challenge. `None` means either one.
    pub goal: Option<Goal>,
    /// The most faults and circumstances in one run.
    pub moves: u32,
    /// The tricks of a level, which the player makes at any stop. Empty in any other challenge.
    pub tricks: Vec<Trick>,
    /// The par that the file states, which saves the search for it.
    pub par: Option<usize>,
    /// The circumstances that the player can choose, or with which a fix is tested. In a level, they are those of its
    /// tricks, at their usual times.
    pub circumstances: Vec<Circumstance>,
    /// The faults that do not count, and with which a fix is not tested.
    pub without: Vec<Exclusion>,
    /// The faults that count, but not for the best mark.
    pub best_without: Vec<Exclusion>,
    /// The lifetimes that a fix can give its pinned key.
    pub key_lifetimes: Vec<SimDuration>,
    /// Whether the best fix does without a lookup by arguments. Only the reader of earlier files sets this.
    pub(super) best_has_no_lookup: bool,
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

/// A group of faults that a challenge leaves out, because they would bypass the cause that it teaches.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Exclusion {
    /// Every fault, so the network is perfect.
    Faults,
    /// Requests that arrive late.
    LateRequests,
    /// Requests that are delivered more than once.
    Copies,
}

impl ChallengeRules {
    /// Whether the challenge lists its tricks.
    pub const fn is_level(&self) -> bool {
        !self.tricks.is_empty()
    }

    /// Whether a game has this trick. Without a list, it has those for the faults that are not excluded.
    pub fn offers_trick(&self, trick: Trick) -> bool {
        if self.is_level() {
            return self.tricks.contains(&trick);
        }
        let is_excluded = trick == Trick::Copy && self.without.contains(&Exclusion::Copies);
        trick.is_fault() && self.allows_faults() && !is_excluded
    }

    /// The circumstance that one of a level's tricks adds, at its usual time.
    pub fn circumstance_of(&self, trick: Trick) -> Option<&Circumstance> {
        if !self.tricks.contains(&trick) {
            return None;
        }
        let kind = trick.circumstance()?;
        self.circumstances.iter().find(|circumstance| circumstance.kind() == kind)
    }

    /// The number of the tricks that have a button at the same stop.
    pub(super) fn trick_buttons(&self) -> usize {
        self.tricks.iter().filter(|trick| **trick != Trick::Reword).count()
    }

    /// The most messages that the player can hold at once. Each needs a button for its release, so a level with the
    /// full number of trick buttons allows only one.
    pub(super) fn hands(&self) -> usize {
        if self.trick_buttons() < TRICKS_MAX { 2 } else { 1 }
    }

    /// Whether the player may inject any fault.
    pub fn allows_faults(&self) -> bool {
        !self.without.contains(&Exclusion::Faults)
    }

    /// Whether the rules offer circumstances or key lifetimes to choose from.
    pub(super) const fn has_choices(&self) -> bool {
        !self.circumstances.is_empty() || !self.key_lifetimes.is_empty()
    }

    /// The circumstances of a run that are moves of the player.
    pub fn chosen_in<'a>(&'a self, run: &'a RunSpec) -> impl Iterator<Item = &'a Circumstance> {
        run.circumstances().iter().filter(|one| self.offers(one))
    }

    /// The number of faults and chosen circumstances in a run.
    pub fn moves_in(&self, run: &RunSpec) -> usize {
        run.plain().fault.plan.len() + self.chosen_in(run).count()
    }

    /// The same run without the circumstances that the player has chosen.
    pub(super) fn without_choices(&self, run: &RunSpec) -> RunSpec {
        run.with(|parts| parts.circumstances.retain(|one| !self.offers(one)))
    }

    fn offers(&self, circumstance: &Circumstance) -> bool {
        self.circumstances.iter().any(|offered| offered.kind() == circumstance.kind())
    }

    /// The outcomes that solve a `break` challenge.
    pub(super) fn meets_goal(&self) -> fn(OutcomeKind) -> bool {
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

impl Exclusion {
    /// What a solution has to do without: `a late request or a copy`.
    pub fn describe(exclusions: &[Self]) -> String {
        let noun = |exclusion: &Self| match exclusion {
            Self::Faults => "a fault",
            Self::LateRequests => "a late request",
            Self::Copies => "a copy",
        };
        exclusions.iter().map(noun).collect::<Vec<_>>().join(" or ")
    }

    /// Its name in a list of hazards that were not tested.
    pub(super) const fn hazard(self) -> &'static str {
        match self {
            Self::Faults => "faults",
            Self::LateRequests => "late requests",
            Self::Copies => "redelivery",
        }
    }

    pub(super) fn covers(self, kind: FaultKind) -> bool {
        match self {
            Self::Faults => true,
            Self::LateRequests => kind == FaultKind::RequestLate,
            Self::Copies => matches!(kind, FaultKind::Copied | FaultKind::Leased),
        }
    }

    pub(super) fn occurs_in(self, plan: &FaultPlan) -> bool {
        let mut requests = plan.calls.iter().map(|call| call.request);
        match self {
            Self::Faults => !plan.is_empty(),
            Self::LateRequests => requests.any(|request| {
                matches!(request, RequestDelivery::Once(MessageDelivery::Delayed(_) | MessageDelivery::Drawn { .. }))
            }),
            Self::Copies => requests
                .any(|request| matches!(request, RequestDelivery::Copied { .. } | RequestDelivery::Leased { .. })),
        }
    }
}
