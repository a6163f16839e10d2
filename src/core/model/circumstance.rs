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
mod restart;
mod rewording;
mod settings;

use strum::{EnumString, IntoStaticStr, VariantArray, VariantNames};

use super::strategy::{Crash, Survival};
use super::{Scenario, SimDuration, Task};
pub(crate) use file::WhatIfEntry;
pub use rewording::Rewording;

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
    /// At this time, a step after the tool call fails. The first agent repeats its [turn](crate::model#terms), and runs
    /// the operation again without its memory. That never happens before the agent has reported.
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

impl Scenario {
    /// Adds a circumstance, which replaces an earlier one of its kind.
    pub fn add_circumstance(&mut self, added: Circumstance) {
        self.circumstances.retain(|other| other.kind() != added.kind());
        self.circumstances.push(added);
    }

    pub(crate) fn rewording(&self) -> Option<&Rewording> {
        self.circumstances.iter().find_map(|circumstance| match circumstance {
            Circumstance::Rewording(rewording) => Some(rewording),
            _ => None,
        })
    }
}

/// A [`Circumstance`] without its *options*, such as the time of a crash or the words of a retry.
///
/// Circumstances are applied to a scenario in this order. For example, `SecondWorker` adds its agent before `Restart`
/// decides which agents crash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, EnumString, IntoStaticStr, VariantArray, VariantNames)]
#[strum(serialize_all = "kebab-case")]
#[expect(missing_docs, reason = "each is described in `Circumstance`")]
pub enum CircumstanceKind {
    LongerTimeout,
    NoRetry,
    #[strum(serialize = "model-rewords")]
    Rewording,
    #[strum(serialize = "keys-ignored")]
    IgnoredKeys,
    #[strum(serialize = "key-expires")]
    KeyExpiry,
    SlowService,
    SecondWorker,
    SecondOperation,
    #[strum(serialize = "agent-restarts")]
    Restart,
    TurnRepeats,
    ErrorAfterEffect,
    Rejected,
    NoResponses,
    PersonDecides,
}

impl CircumstanceKind {
    /// Its name in a scenario file's `whatIf` list.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Whether a file can give it as an object, with options.
    const fn has_options(self) -> bool {
        match self {
            Self::NoRetry | Self::IgnoredKeys | Self::ErrorAfterEffect | Self::Rejected | Self::NoResponses => false,
            Self::LongerTimeout
            | Self::Rewording
            | Self::KeyExpiry
            | Self::SlowService
            | Self::SecondWorker
            | Self::SecondOperation
            | Self::Restart
            | Self::TurnRepeats
            | Self::PersonDecides => true,
        }
    }

    /// The words after "What if", in a long form and in one of at most 24 columns.
    pub fn long_and_short_clause(self, task: &Task) -> [&'static str; 2] {
        let is_payment = task.effect().is_charge();
        match self {
            Self::Restart => ["the agent restarts"; 2],
            Self::IgnoredKeys => ["the service ignores keys"; 2],
            Self::SlowService => ["the service is slow"; 2],
            Self::Rewording => ["the model rewords its retry", "the model rewords"],
            // This says "early", not "before the retry": the key may also expire between the retry and a late request.
            Self::KeyExpiry => ["the key expires early"; 2],
            Self::SecondOperation if is_payment => ["the customer buys it again", "the customer buys again"],
            Self::SecondOperation => ["the user wants the same again", "the user wants another"],
            Self::SecondWorker => ["two workers take the task", "two workers take it"],
            Self::ErrorAfterEffect if is_payment => {
                ["the service charges, then returns 500", "a 500 follows the charge"]
            }
            Self::ErrorAfterEffect => ["the service acts, then returns 500", "a 500 follows the effect"],
            Self::LongerTimeout => ["we wait longer"; 2],
            Self::NoRetry => ["we never retry"; 2],
            Self::NoResponses => ["no response ever comes"; 2],
            Self::PersonDecides => ["a person decides"; 2],
            Self::TurnRepeats => ["a later step fails and the turn repeats", "the turn repeats"],
            Self::Rejected => ["the service rejects every request", "the service rejects it"],
        }
    }

    /// The circumstance with the options that suit this scenario. The comments give them for a timeout of 30 s and a
    /// latency of 2 s.
    pub fn with_default_options(self, scenario: &Scenario) -> Circumstance {
        let timeout = scenario.strategy.timeout;
        // Some times below are multiples of the latency. If that is zero, use the default ratio, 2 s per 30 s timeout.
        let latency = if scenario.network.latency.is_zero() {
            timeout.scaled_and_rounded(1, 15)
        } else {
            scenario.network.latency
        };

        match self {
            Self::Restart => {
                // At 3 s, the first request has arrived and its response has not. The agent is back 5 s later.
                let at = latency.scaled_and_rounded(3, 2);
                let resume_after = latency.scaled_and_rounded(5, 2);
                let crash = Crash { at, resume_after, key: Survival::Lost, progress: Survival::Lost };
                Circumstance::Restart { crash, all_agents: false }
            }
            Self::SlowService => Circumstance::SlowService(timeout.scaled_and_rounded(3, 2)), // 45 s
            Self::KeyExpiry => Circumstance::KeyExpiry(timeout.scaled_and_rounded(2, 3)),     // 20 s
            Self::PersonDecides => Circumstance::PersonDecides(timeout.scaled_and_rounded(1, 3)), // 10 s
            Self::SecondWorker => Circumstance::SecondWorker(latency.scaled_and_rounded(1, 2)), // 1 s
            Self::SecondOperation => Circumstance::SecondOperation(timeout.scaled_and_rounded(4, 1)), // 2 min
            Self::LongerTimeout => Circumstance::LongerTimeout(timeout.scaled_and_rounded(4, 1)), // 2 min
            Self::TurnRepeats => Circumstance::TurnRepeats(timeout.scaled_and_rounded(4, 1)), // 2 min
            Self::Rewording => Circumstance::Rewording(Rewording::default_for(&scenario.task)),
            Self::IgnoredKeys => Circumstance::IgnoredKeys,
            Self::ErrorAfterEffect => Circumstance::ErrorAfterEffect,
            Self::NoRetry => Circumstance::NoRetry,
            Self::NoResponses => Circumstance::NoResponses,
            Self::Rejected => Circumstance::Rejected,
        }
    }
}

impl SimDuration {
    /// This duration times `numerator / denominator`, kept between 1 ms and [`Self::MAX`]. A result of 3 s or more is
    /// rounded down to whole seconds.
    pub(crate) fn scaled_and_rounded(self, numerator: u64, denominator: u64) -> Self {
        let ms = self.as_ms() * numerator / denominator;
        let ms = if ms >= 3_000 { ms - ms % 1_000 } else { ms };
        Self::ms(ms.max(1)).min(Self::MAX)
    }
}
