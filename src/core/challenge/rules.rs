//! The rules of a challenge: its goal, and the moves that the player has.
//!
//! A *move* adds one fault (such as a lost message) or one circumstance (such as a restart) to a run. The game offers
//! moves as *tricks*: `Lose`, `Hold` and `Copy` add a fault, and the other tricks add a circumstance. The move limit
//! and the par count both kinds. For example, these rules allow two of three circumstances, and no fault:
//!
//! ```json
//! { "moves": 2, "without": ["faults"], "circumstances": ["model-rewords", "agent-restarts", "second-worker"] }
//! ```
//!
//! A challenge can list its tricks instead, as in `{ "tricks": ["lose", "crash"] }`. The player then chooses when a
//! circumstance happens. Without such a list, the file decides that.
//!
//! In a `break` challenge, the player makes the moves. In a `mend` challenge, the player submits a retry policy, the
//! *fix*, and a search tests it with all the moves.

use serde::Deserialize;

use super::trick::Trick;
use crate::model::circumstance::Circumstance;
use crate::model::fault::{MessageDelivery, RequestDelivery};
use crate::model::spec::RunSpec;
use crate::model::{FaultPlan, SimDuration};
use crate::search::bounds::FaultKind;
use crate::search::fix::is_unsafe;
use crate::trace::OutcomeKind;

/// A game pauses each message halfway. Time passes in whole milliseconds, so a faster message has no halfway point.
pub(super) const LATENCY_MIN: SimDuration = SimDuration::ms(2);
/// The most buttons for tricks that are shown at once. With the button that proceeds, the player sees at most six.
pub(super) const TRICK_BUTTONS_MAX: usize = 5;

/// A challenge's rules, with their defaults filled in.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ChallengeRules {
    /// The harm that solves a `break` challenge. `None` means either one.
    pub goal: Option<Goal>,
    /// The most faults and circumstances in one run.
    pub move_limit: u32,
    /// The tricks that the file lists. If it lists none, [`Self::offers_trick`] applies a default.
    pub tricks: Vec<Trick>,
    /// The *par*, the fewest moves that solve the challenge, if the file states it. Otherwise a search finds it.
    pub par: Option<usize>,
    /// The circumstances that the player can choose, or with which a fix is tested. Listed tricks supply them,
    /// as `crash` supplies `agent-restarts`. They have default times, which a player's move replaces.
    pub circumstances: Vec<Circumstance>,
    /// Forbidden faults. A run that uses one does not solve a `break` challenge, and a fix is not tested with them.
    pub without: Vec<Exclusion>,
    /// Discouraged faults. A run that uses one can solve a `break` challenge, but does not get the best grade.
    pub best_without: Vec<Exclusion>,
    /// The lifetimes that a fix can give its pinned key.
    pub key_lifetimes: Vec<SimDuration>,
    /// Whether the best fix does without a lookup by arguments. Only one challenge of version 0.1.1 has this rule.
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
    pub const fn lists_tricks(&self) -> bool {
        !self.tricks.is_empty()
    }

    /// Whether the player may use this trick. If no tricks are listed, the default is `Lose`, `Hold` and `Copy`.
    ///
    /// Excluding `Faults` removes all three, and excluding `Copies` removes `Copy`. Excluding `LateRequests` leaves
    /// `Hold`, because the player may still hold a response. The game itself then refuses to hold a request.
    pub fn offers_trick(&self, trick: Trick) -> bool {
        if self.lists_tricks() {
            return self.tricks.contains(&trick);
        }
        let is_forbidden_copy = trick == Trick::Copy && self.without.contains(&Exclusion::Copies);
        trick.is_fault() && self.allows_faults() && !is_forbidden_copy
    }

    /// The circumstance that a listed trick adds, with its default time.
    pub fn circumstance_of(&self, trick: Trick) -> Option<&Circumstance> {
        if !self.tricks.contains(&trick) {
            return None;
        }
        let kind = trick.circumstance()?;
        self.circumstances.iter().find(|circumstance| circumstance.kind() == kind)
    }

    /// How many messages the player can hold back at once. The game keeps each in a place that it calls a *hand*.
    ///
    /// A held message adds a button that releases it. With two hands and one message held, every trick can still be on
    /// offer, so five tricks and that button would exceed `TRICK_BUTTONS_MAX`. With one hand, it replaces `Hold`.
    pub(super) fn usable_hands(&self) -> usize {
        if count_buttons(&self.tricks) < TRICK_BUTTONS_MAX { 2 } else { 1 }
    }

    /// Whether the player may inject any fault.
    pub fn allows_faults(&self) -> bool {
        !self.without.contains(&Exclusion::Faults)
    }

    pub(super) const fn offers_circumstances_or_lifetimes(&self) -> bool {
        !self.circumstances.is_empty() || !self.key_lifetimes.is_empty()
    }

    /// The circumstances of a run that are moves of the player.
    pub fn chosen_in<'a>(&'a self, run: &'a RunSpec) -> impl Iterator<Item = &'a Circumstance> {
        run.circumstances().iter().filter(|circumstance| self.offers(circumstance))
    }

    /// The number of faults and chosen circumstances in a run.
    pub fn moves_in(&self, run: &RunSpec) -> usize {
        run.base_scenario().fault.plan.len() + self.chosen_in(run).count()
    }

    /// The same run without the circumstances that the player has chosen.
    pub(super) fn without_chosen_circumstances(&self, run: &RunSpec) -> RunSpec {
        run.with(|parts| parts.circumstances.retain(|circumstance| !self.offers(circumstance)))
    }

    fn offers(&self, circumstance: &Circumstance) -> bool {
        self.circumstances.iter().any(|offered| offered.kind() == circumstance.kind())
    }

    /// The function that says whether an outcome solves a `break` challenge.
    pub(super) fn goal_predicate(&self) -> fn(OutcomeKind) -> bool {
        match self.goal {
            None => is_unsafe,
            Some(Goal::Duplicate) => |kind| matches!(kind, OutcomeKind::QuietDuplicate | OutcomeKind::LoudDuplicate),
            Some(Goal::FalseSuccess) => |kind| kind == OutcomeKind::FalseSuccess,
        }
    }
}

/// The number of buttons that these tricks need side by side. `Reword` does not count, because the game offers it
/// alone, just before the model's second call.
pub(super) fn count_buttons(tricks: &[Trick]) -> usize {
    tricks.iter().filter(|trick| **trick != Trick::Reword).count()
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
            // `Leased` makes copies too: a queue redelivers the request when its lease expires without a response.
            Self::Copies => matches!(kind, FaultKind::Copied | FaultKind::Leased),
        }
    }

    pub(super) fn occurs_in(self, plan: &FaultPlan) -> bool {
        let mut requests = plan.calls.iter().map(|call| call.request);
        match self {
            Self::Faults => !plan.is_empty(),
            // `Delayed` has a fixed delay, and `Drawn` has a random one.
            Self::LateRequests => requests.any(|request| {
                matches!(request, RequestDelivery::Once(MessageDelivery::Delayed(_) | MessageDelivery::Drawn { .. }))
            }),
            Self::Copies => requests
                .any(|request| matches!(request, RequestDelivery::Copied { .. } | RequestDelivery::Leased { .. })),
        }
    }
}
