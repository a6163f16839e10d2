//! Circumstances: things that happen to an agent whatever its strategy, such as a restart or a reworded retry.
//!
//! A circumstance holds for the whole run. It takes effect in one of two ways:
//!
//! - A *setting* changes a field of the `Scenario` before the run. `KeyExpiry` shortens the service's retention.
//! - A *rule* has no such field, so the simulator applies it during the run. `NoResponses` loses each response.
//!
//! Code that must decide something for each circumstance uses a `match` without a wildcard, so that it stops compiling
//! when a circumstance is added.

mod file;
mod kind;
mod restart;
mod rewording;
mod settings;

pub(crate) use file::WhatIfEntry;
pub use kind::CircumstanceKind;
pub use rewording::Rewording;

use super::strategy::Crash;
use super::{SimDuration, Task};

/// Something that happens in a run, with any options that it needs, such as a duration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Circumstance {
    /// Every attempt waits at least this long.
    LongerTimeout(SimDuration),
    /// There is one attempt, and the agent asks a person if it cannot tell whether that attempt took effect.
    NoRetry,
    /// Every call for an operation after its first has other words.
    Rewording(Rewording),
    /// The service does not honour keys.
    IgnoredKeys,
    /// The service keeps a key for at most this long.
    KeyExpiry(SimDuration),
    /// The service takes at least this long for every request.
    SlowService(SimDuration),
    /// Another agent starts the same operation after this time.
    SecondWorker(SimDuration),
    /// Another operation with the same arguments starts after this time.
    SecondOperation(SimDuration),
    /// The first agent crashes and restarts.
    Restart {
        /// When it crashes, and what survives.
        crash: Crash,
        /// Whether the other agents of the run restart too.
        all_agents: bool,
    },
    /// At this time, a step after the tool call fails. The first agent repeats its *turn* (all its steps for one user
    /// message), and runs the operation again without its memory. That never happens before the agent has reported.
    TurnRepeats(SimDuration),
    /// The first request that takes effect gets HTTP 500, which the service stores under its key.
    ErrorAfterEffect,
    /// The service answers every request with HTTP 402, and nothing takes effect.
    Rejected,
    /// Every response to a request or a lookup is lost.
    NoResponses,
    /// This long after a report of unknown, a person reads the ledger and resolves the operation's record.
    PersonDecides(SimDuration),
}

impl Circumstance {
    /// Its kind. A run has at most one circumstance of each kind.
    pub const fn kind(&self) -> CircumstanceKind {
        match self {
            Self::LongerTimeout(_) => CircumstanceKind::LongerTimeout,
            Self::NoRetry => CircumstanceKind::NoRetry,
            Self::Rewording(_) => CircumstanceKind::Rewording,
            Self::IgnoredKeys => CircumstanceKind::IgnoredKeys,
            Self::KeyExpiry(_) => CircumstanceKind::KeyExpiry,
            Self::SlowService(_) => CircumstanceKind::SlowService,
            Self::SecondWorker(_) => CircumstanceKind::SecondWorker,
            Self::SecondOperation(_) => CircumstanceKind::SecondOperation,
            Self::Restart { .. } => CircumstanceKind::Restart,
            Self::TurnRepeats(_) => CircumstanceKind::TurnRepeats,
            Self::ErrorAfterEffect => CircumstanceKind::ErrorAfterEffect,
            Self::Rejected => CircumstanceKind::Rejected,
            Self::NoResponses => CircumstanceKind::NoResponses,
            Self::PersonDecides(_) => CircumstanceKind::PersonDecides,
        }
    }

    /// A clause that names it: `the agent restarts`.
    pub fn describe(&self, task: &Task) -> String {
        match self {
            Self::LongerTimeout(timeout) => format!("we wait {}", timeout.human()),
            Self::KeyExpiry(retention) => format!("keys expire after {}", retention.human()),
            Self::SlowService(processing) => format!("the service takes {}", processing.human()),
            Self::PersonDecides(after) => format!("a person decides after {}", after.human()),
            Self::NoRetry
            | Self::Rewording(_)
            | Self::IgnoredKeys
            | Self::SecondWorker(_)
            | Self::SecondOperation(_)
            | Self::Restart { .. }
            | Self::TurnRepeats(_)
            | Self::ErrorAfterEffect
            | Self::Rejected
            | Self::NoResponses => {
                let [long, _short] = self.kind().long_and_short_clause(task);
                long.to_owned()
            }
        }
    }
}
