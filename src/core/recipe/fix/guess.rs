//! What a client does instead of guessing "completed" or "failed" after an attempt with no clear outcome.
//!
//! It retries if a retry can succeed, and otherwise reports unknown. For example, a service may answer every repeat of
//! a finished request with a conflict. A retry after that conflict would only get the same one.

use crate::model::contract::{InProgress, ReadPath, Repeat, StoredOutcomes};
use crate::model::spec::RunSpec;
use crate::model::strategy::{Reaction, Verify};
use crate::model::{AgentId, SimDuration, Strategy};

/// An event after which a request may have taken effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum UnclearResult {
    Timeout,
    ServerError,
    BrokenConnection,
    Conflict,
    Unavailable,
}

impl UnclearResult {
    const ALL: [Self; 5] =
        [Self::Timeout, Self::ServerError, Self::BrokenConnection, Self::Conflict, Self::Unavailable];

    const fn name(self) -> &'static str {
        match self {
            Self::Timeout => "a timeout",
            Self::ServerError => "a server error",
            Self::BrokenConnection => "a broken connection",
            Self::Conflict => "a conflict",
            Self::Unavailable => "a 503 or 429",
        }
    }

    const fn reaction(self, strategy: &Strategy) -> Reaction {
        match self {
            Self::Timeout => strategy.on_timeout,
            Self::ServerError => strategy.on_server_error,
            Self::BrokenConnection => strategy.on_reset,
            Self::Conflict => strategy.on_conflict,
            Self::Unavailable => strategy.on_unavailable,
        }
    }

    const fn reaction_mut(self, strategy: &mut Strategy) -> &mut Reaction {
        match self {
            Self::Timeout => &mut strategy.on_timeout,
            Self::ServerError => &mut strategy.on_server_error,
            Self::BrokenConnection => &mut strategy.on_reset,
            Self::Conflict => &mut strategy.on_conflict,
            Self::Unavailable => &mut strategy.on_unavailable,
        }
    }

    /// Retry if that can succeed for every agent, and otherwise report unknown. `pinned` is the run with pinned keys.
    fn honest_reaction(self, pinned: &RunSpec) -> Reaction {
        let can_succeed = pinned.agents().all(|agent| self.retry_can_succeed(pinned, agent));
        if can_succeed { Reaction::Retry } else { Reaction::Escalate }
    }

    fn retry_can_succeed(self, pinned: &RunSpec, agent: AgentId) -> bool {
        let contract = &pinned.settings().contract;
        let (_, strategy, _) = pinned.settings().agent_settings(agent.index());

        // The harness does not resend once the key's lifetime has passed.
        let waited = if self == Self::Timeout { strategy.timeout } else { SimDuration::ZERO };
        let shortest_backoff = strategy.backoff.pause(0, |shortest, _longest| shortest);
        let earliest_retry = waited + shortest_backoff;
        let is_too_late = pinned.key_of(agent).pin().is_some_and(|pin| earliest_retry >= pin.key_lifetime);
        if is_too_late || strategy.max_attempts.get() == 1 {
            return false;
        }

        let retry_gets_same_response = match self {
            // If a conflict can also mean "still in progress", the first request may yet fail and free the key.
            Self::Conflict => contract.repeat == Repeat::Conflict && contract.in_progress != InProgress::Conflict,
            // A service that stores errors under the key replays the same error to every retry.
            Self::ServerError => contract.stores == StoredOutcomes::Everything,
            Self::Timeout | Self::BrokenConnection | Self::Unavailable => false,
        };
        // A retry begins with the strategy's lookup, which can find the effect.
        let has_lookup =
            strategy.verify == Verify::ByKey && contract.reads.by_key && contract.reads.path == ReadPath::Works;
        !retry_gets_same_response || has_lookup
    }
}

/// One sentence of advice, such as: after a timeout, retry instead of reporting "completed".
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct GuessCorrection {
    guess: Reaction,
    replacement: Reaction,
    /// Indexed by [`UnclearResult`]. An event that needs another reaction than `replacement` gets another sentence.
    honest_reactions: [Reaction; 5],
}

impl GuessCorrection {
    /// All corrections for a run whose keys are pinned with their final lifetime.
    pub(super) fn all_for(pinned: &RunSpec) -> [Self; 4] {
        let honest_reactions = UnclearResult::ALL.map(|event| event.honest_reaction(pinned));
        [
            Self { guess: Reaction::Completed, replacement: Reaction::Retry, honest_reactions },
            Self { guess: Reaction::Completed, replacement: Reaction::Escalate, honest_reactions },
            Self { guess: Reaction::Fail, replacement: Reaction::Retry, honest_reactions },
            Self { guess: Reaction::Fail, replacement: Reaction::Escalate, honest_reactions },
        ]
    }

    fn applies_to(self, event: UnclearResult, strategy: &Strategy) -> bool {
        event.reaction(strategy) == self.guess && self.honest_reactions[event as usize] == self.replacement
    }

    pub(super) fn apply(self, strategy: &mut Strategy) {
        for event in UnclearResult::ALL {
            if self.applies_to(event, strategy) {
                *event.reaction_mut(strategy) = self.replacement;
            }
        }
    }

    pub(super) fn sentence(self, run: &RunSpec) -> String {
        let mut changed = UnclearResult::ALL.to_vec();
        changed.retain(|event| {
            run.settings().all_agent_settings().any(|(_, strategy, _)| self.applies_to(*event, strategy))
        });
        let events = changed.iter().map(|event| event.name()).collect::<Vec<_>>().join(" or ");

        let retries = self.replacement == Reaction::Retry;
        let action = if retries { "retry instead of reporting" } else { "report unknown instead of" };
        let report = if self.guess == Reaction::Completed { "completed" } else { "failed" };

        let contract = &run.settings().contract;
        let meets_used_key =
            changed.contains(&UnclearResult::Conflict) && contract.stores_keys() && contract.repeat == Repeat::Conflict;
        let caveat =
            if meets_used_key { " If the key was already used, only a lookup or a person can settle it." } else { "" };
        format!("After {events}, {action} \"{report}\".{caveat}")
    }
}
