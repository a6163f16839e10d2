//! What a client does instead of guessing "completed" or "failed" after an attempt with no clear outcome.
//!
//! It retries if a retry can succeed, and otherwise reports unknown. For example, a service may answer every repeat of
//! a finished request with a conflict (409). A retry would only get another conflict.
//!
//! The choice is made for the `pinned_run`: the user's run after the earlier steps of the fix have pinned its key.
//! Those steps also set the key's *lifetime*, which is how long the harness may resend it.

use crate::model::contract::{InProgress, ReadPath, Repeat, StoredOutcomes};
use crate::model::spec::RunSpec;
use crate::model::strategy::{Reaction, Verify};
use crate::model::{AgentId, SimDuration, Strategy};

/// An event after which a request may have taken effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum UnclearEvent {
    Timeout,
    ServerError,
    BrokenConnection,
    Conflict,
    Unavailable,
}

impl UnclearEvent {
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

    /// Retry if that can succeed for every agent, and otherwise report unknown.
    fn honest_reaction(self, pinned_run: &RunSpec) -> Reaction {
        let can_succeed = pinned_run
            .agent_ids()
            .all(|agent| self.can_send_retry(pinned_run, agent) && self.can_retry_reveal_outcome(pinned_run, agent));
        if can_succeed { Reaction::Retry } else { Reaction::Escalate }
    }

    fn can_send_retry(self, pinned_run: &RunSpec, agent: AgentId) -> bool {
        let (_, strategy, _) = pinned_run.settings().agent_settings(agent.index());

        // The harness does not resend once the key's lifetime has passed. An error can come at once, but a timeout
        // cannot: with a lifetime of 20 s and a timeout of 30 s, only an error leaves time to retry.
        let shortest_attempt = if self == Self::Timeout { strategy.timeout } else { SimDuration::ZERO };
        let earlier_pauses = 0;
        // The closure picks a length from the range that jitter allows.
        let shortest_backoff = strategy.backoff.pause(earlier_pauses, |shortest, _longest| shortest);
        let earliest_retry = shortest_attempt + shortest_backoff;
        let is_in_time =
            pinned_run.key_source_of(agent).pin_options().is_none_or(|pin| earliest_retry < pin.key_lifetime);
        is_in_time && strategy.max_attempts.get() > 1
    }

    fn can_retry_reveal_outcome(self, pinned_run: &RunSpec, agent: AgentId) -> bool {
        let contract = &pinned_run.settings().contract;
        let (_, strategy, _) = pinned_run.settings().agent_settings(agent.index());

        let response_can_change = match self {
            Self::Conflict => {
                // Either of two things lets a later retry get past a conflict.
                //
                // A conflict can mean that the first request is still running. If that request then fails, a later
                // retry can run afresh.
                let may_mean_still_running = contract.in_progress == InProgress::Conflict;
                // If the first request succeeds, a service that replays responses gives a later retry that success.
                let replays_success = contract.repeat == Repeat::Replay;
                may_mean_still_running || replays_success
            }
            // If only successes are stored under the key, the service processes the retry afresh.
            Self::ServerError => contract.stores == StoredOutcomes::Successes,
            Self::Timeout | Self::BrokenConnection | Self::Unavailable => true,
        };
        // A retry begins with the strategy's lookup, which can find the effect.
        let has_lookup =
            strategy.verify == Verify::ByKey && contract.reads.by_key && contract.reads.path == ReadPath::Works;
        response_can_change || has_lookup
    }
}

/// One sentence of advice, such as: after a timeout, retry instead of reporting "completed".
///
/// Suppose that a client without a lookup reports "failed" after a timeout and after a 500, and that the service
/// replays errors:
///
/// | Event | `guess` | `replacement` |
/// |---|---|---|
/// | Timeout | `Fail` | `Retry` |
/// | Server error | `Fail` | `Escalate`, which reports unknown |
///
/// That takes two fixes, because the replacements differ. Events with the same guess and replacement share one fix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct GuessedReportFix {
    guess: Reaction,
    replacement: Reaction,
    /// For each event in [`UnclearEvent::ALL`], whether `replacement` is the honest reaction to it.
    suits_event: [bool; 5],
}

impl GuessedReportFix {
    /// One fix for each pair of a guess and a replacement. `without_no_ops` later drops the fixes that change nothing.
    pub(super) fn all_for(pinned_run: &RunSpec) -> [Self; 4] {
        let honest_reactions = UnclearEvent::ALL.map(|event| event.honest_reaction(pinned_run));
        let fix = |guess, replacement| {
            let suits_event = honest_reactions.map(|honest| honest == replacement);
            Self { guess, replacement, suits_event }
        };
        [
            fix(Reaction::Completed, Reaction::Retry),
            fix(Reaction::Completed, Reaction::Escalate),
            fix(Reaction::Fail, Reaction::Retry),
            fix(Reaction::Fail, Reaction::Escalate),
        ]
    }

    fn applies_to(self, event: UnclearEvent, strategy: &Strategy) -> bool {
        event.reaction(strategy) == self.guess && self.suits_event[event as usize]
    }

    pub(super) fn apply(self, strategy: &mut Strategy) {
        for event in UnclearEvent::ALL {
            if self.applies_to(event, strategy) {
                *event.reaction_mut(strategy) = self.replacement;
            }
        }
    }

    pub(super) fn sentence(self, run: &RunSpec) -> String {
        let mut changed = UnclearEvent::ALL.to_vec();
        changed.retain(|event| {
            run.settings().all_agent_settings().any(|(_, strategy, _)| self.applies_to(*event, strategy))
        });
        let events = changed.iter().map(|event| event.name()).collect::<Vec<_>>().join(" or ");

        let retries = self.replacement == Reaction::Retry;
        let action = if retries { "retry instead of reporting" } else { "report unknown instead of" };
        let report = if self.guess == Reaction::Completed { "completed" } else { "failed" };

        let contract = &run.settings().contract;
        let conflict_may_mean_used_key =
            changed.contains(&UnclearEvent::Conflict) && contract.stores_keys() && contract.repeat == Repeat::Conflict;
        let caveat = if conflict_may_mean_used_key {
            " If the key was already used, only a lookup or a person can settle it."
        } else {
            ""
        };
        format!("After {events}, {action} \"{report}\".{caveat}")
    }
}
