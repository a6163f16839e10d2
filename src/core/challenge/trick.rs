//! Tricks: the moves of a player that a healthy system would not make. A challenge limits their number.
//!
//! A trick either injects a fault, as `Lose` does, or adds a circumstance, as `Crash` adds a restart. This file also
//! decides which tricks a challenge offers. A level lists them, as in `"tricks": ["lose", "crash"]`.

use serde::Deserialize;

use super::rules::{ChallengeRules, Exclusion};
use crate::model::circumstance::{Circumstance, CircumstanceKind};
use crate::model::{Scenario, SimDuration};
use crate::search::bounds::FaultKind;

/// The most buttons that are shown at once, besides the one that proceeds without a trick.
pub(super) const BUTTONS_MAX: usize = 5;

/// A move that counts towards the par and the limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Trick {
    /// Lose a message.
    Lose,
    /// Hold a message, and release it later.
    Hold,
    /// Deliver a request, and hold a copy of it.
    Copy,
    /// Crash the first agent, which then starts over.
    Crash,
    /// Start another agent on the same operation.
    SecondWorker,
    /// Let the model use other words from its second call on.
    Reword,
    /// Start another operation with the same arguments.
    SecondOperation,
}

impl Trick {
    /// The kind of circumstance that it adds to a run. `None` if it is a fault.
    pub const fn circumstance_kind(self) -> Option<CircumstanceKind> {
        match self {
            Self::Lose | Self::Hold | Self::Copy => None,
            Self::Crash => Some(CircumstanceKind::Restart),
            Self::SecondWorker => Some(CircumstanceKind::SecondWorker),
            Self::Reword => Some(CircumstanceKind::Rewording),
            Self::SecondOperation => Some(CircumstanceKind::SecondOperation),
        }
    }

    pub(super) const fn is_fault(self) -> bool {
        self.circumstance_kind().is_none()
    }

    /// The circumstance of this trick at its default time, which grading uses. In a game, the player picks the time.
    /// `restart_after` overrides how long the agent is down after a crash.
    pub(super) fn default_circumstance(
        self,
        scenario: &Scenario,
        restart_after: Option<SimDuration>,
    ) -> Option<Circumstance> {
        let mut circumstance = self.circumstance_kind()?.with_default_options(scenario);
        if let (Circumstance::Restart { crash, .. }, Some(after)) = (&mut circumstance, restart_after) {
            crash.resume_after = after;
        }
        Some(circumstance)
    }

    /// Whether the search that grades a level tries `fault` in place of this trick. For `Hold`, it tries only late
    /// requests, although a player can also hold a response.
    pub(super) const fn is_graded_with(self, fault: FaultKind) -> bool {
        matches!(
            (self, fault),
            (Self::Lose, FaultKind::RequestLost | FaultKind::ResponseLost)
                | (Self::Hold, FaultKind::RequestLate)
                | (Self::Copy, FaultKind::Copied)
        )
    }
}

impl ChallengeRules {
    /// The most tricks in one game. `move_limit` counts only tricks, because delivering or releasing is free.
    pub(super) const fn trick_limit(&self) -> usize {
        self.move_limit as usize
    }

    /// Whether the player may use this trick while the run goes on.
    ///
    /// A level lists its tricks. Any other challenge offers the faults that it does not forbid. It can forbid all
    /// faults, copies or late requests, but it cannot forbid losses alone.
    pub fn offers_trick(&self, trick: Trick) -> bool {
        if self.lists_tricks() {
            return self.tricks.contains(&trick);
        }
        match trick {
            // If late requests are forbidden, the player can still hold a response.
            Trick::Lose | Trick::Hold => self.allows_faults(),
            Trick::Copy => self.allows_faults() && !self.forbidden_faults.contains(&Exclusion::Copies),
            // These add circumstances, which the player of such a challenge chooses before the run instead.
            Trick::Crash | Trick::SecondWorker | Trick::Reword | Trick::SecondOperation => false,
        }
    }

    /// The circumstance that a listed trick adds, with its default time.
    pub fn circumstance_of(&self, trick: Trick) -> Option<&Circumstance> {
        if !self.tricks.contains(&trick) {
            return None;
        }
        let kind = trick.circumstance_kind()?;
        self.offered_circumstances.iter().find(|circumstance| circumstance.kind() == kind)
    }
}

/// The number of buttons that these tricks need side by side. `Reword` does not count, because the game offers it
/// alone, just before the model's second call.
///
/// Each trick has a button, and each message that the player holds back has a Release button.
pub(super) fn count_buttons(tricks: &[Trick]) -> usize {
    tricks.iter().filter(|trick| **trick != Trick::Reword).count()
}

/// How many messages the player can hold at once: two, if a Release button fits beside all the tricks. Otherwise one,
/// so that Hold disappears while a message is held, and Release takes its place.
pub(super) fn held_messages_max(tricks: &[Trick]) -> usize {
    let has_spare_button = count_buttons(tricks) < BUTTONS_MAX;
    if has_spare_button { 2 } else { 1 }
}
