//! What a client does instead of guessing "completed" or "failed" after an attempt with no clear outcome.
//!
//! The *honest reaction* is to retry if that can reveal the outcome, and otherwise to report unknown (`Escalate`). For
//! example, if a service stores a 500 under the key and replays it, a resend only gets the same 500 again.
//!
//! The choice is made for the `pinned_run`: the user's run after the earlier steps of the fix have pinned its key.
//! Those steps also set the key's [lifetime](crate::recipe#terms).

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

    /// Retry if every agent can learn the outcome that way, and otherwise report unknown.
    fn honest_reaction(self, pinned_run: &RunSpec) -> Reaction {
        let retry_helps = pinned_run
            .agent_ids()
            .all(|agent| self.can_send_retry(pinned_run, agent) && self.can_retry_reveal_outcome(pinned_run, agent));
        if retry_helps { Reaction::Retry } else { Reaction::Escalate }
    }

    /// Whether the agent has a second attempt, and can start it within the key's lifetime.
    fn can_send_retry(self, pinned_run: &RunSpec, agent: AgentId) -> bool {
        let (_, strategy, _) = pinned_run.settings().agent_settings(agent.index());

        // The harness does not resend once the key's lifetime has passed. An error can come at once, but a timeout
        // cannot: with a lifetime of 20 s and a timeout of 30 s, only an error leaves time to retry.
        let shortest_attempt = if self == Self::Timeout { strategy.timeout } else { SimDuration::ZERO };
        let earliest_retry = shortest_attempt + shortest_first_backoff(strategy);
        let is_in_time =
            pinned_run.key_source_of(agent).pin_options().is_none_or(|pin| earliest_retry < pin.key_lifetime);
        is_in_time && strategy.max_attempts.get() > 1
    }

    fn can_retry_reveal_outcome(self, pinned_run: &RunSpec, agent: AgentId) -> bool {
        let contract = &pinned_run.settings().contract;
        let (_, strategy, _) = pinned_run.settings().agent_settings(agent.index());

        let retry_can_get_result = match self {
            Self::Conflict => {
                // A conflict (409) may mean only that the first request is still running, which is temporary.
                let may_mean_still_running = contract.in_progress == InProgress::Conflict;
                // If the service replays a finished request's response, a later retry can get that response.
                let replays_response = contract.repeat == Repeat::Replay;
                may_mean_still_running || replays_response
            }
            // A service that stores only successes has no error to replay, and processes the retry afresh.
            Self::ServerError => contract.stores == StoredOutcomes::Successes,
            Self::Timeout | Self::BrokenConnection | Self::Unavailable => true,
        };
        // Even if the retry only gets the same error, a lookup before the retry can find the effect.
        let has_lookup =
            strategy.verify == Verify::ByKey && contract.reads.by_key && contract.reads.path == ReadPath::Works;
        retry_can_get_result || has_lookup
    }
}

/// The shortest pause before attempt 2 that jitter allows.
fn shortest_first_backoff(strategy: &Strategy) -> SimDuration {
    let earlier_pauses = 0;
    strategy.backoff.pause(earlier_pauses, |shortest, _longest| shortest)
}

/// One instruction to stop guessing, such as:
///
/// > After a timeout or a broken connection, retry instead of reporting "failed".
///
/// Here, the `guess` is `Fail`, and its `replacement` is `Retry`. This fix covers only the events after which a retry
/// helps. For the other events, a second fix replaces `Fail` with `Escalate`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct GuessedReportFix {
    guess: Reaction,
    replacement: Reaction,
    honest_reactions: [(UnclearEvent, Reaction); 5],
}

impl GuessedReportFix {
    /// All four possible fixes. Those that change nothing in the user's strategy are dropped later.
    pub(super) fn candidates_for(pinned_run: &RunSpec) -> [Self; 4] {
        let honest_reactions = UnclearEvent::ALL.map(|event| (event, event.honest_reaction(pinned_run)));
        let fix = |guess, replacement| Self { guess, replacement, honest_reactions };
        [
            fix(Reaction::Completed, Reaction::Retry),
            fix(Reaction::Completed, Reaction::Escalate),
            fix(Reaction::Fail, Reaction::Retry),
            fix(Reaction::Fail, Reaction::Escalate),
        ]
    }

    fn applies_to(self, event: UnclearEvent, strategy: &Strategy) -> bool {
        let makes_this_guess = event.reaction(strategy) == self.guess;
        let replacement_is_honest = self.honest_reactions.contains(&(event, self.replacement));
        makes_this_guess && replacement_is_honest
    }

    pub(super) fn apply(self, strategy: &mut Strategy) {
        for event in UnclearEvent::ALL {
            if self.applies_to(event, strategy) {
                *event.reaction_mut(strategy) = self.replacement;
            }
        }
    }

    pub(super) fn sentence(self, run: &RunSpec) -> String {
        let mut affected_events = UnclearEvent::ALL.to_vec();
        affected_events.retain(|event| {
            run.settings().all_agent_settings().any(|(_, strategy, _)| self.applies_to(*event, strategy))
        });
        let events = affected_events.iter().map(|event| event.name()).collect::<Vec<_>>().join(" or ");

        let retries = self.replacement == Reaction::Retry;
        let action = if retries { "retry instead of reporting" } else { "report unknown instead of" };
        let report = if self.guess == Reaction::Completed { "completed" } else { "failed" };

        // Some services answer every repeat of a finished request with a conflict, so no resend gets its result.
        let contract = &run.settings().contract;
        let conflict_may_mean_used_key = affected_events.contains(&UnclearEvent::Conflict)
            && contract.stores_keys()
            && contract.repeat == Repeat::Conflict;
        let caveat = if conflict_may_mean_used_key {
            " If the key was already used, only a lookup or a person can settle it."
        } else {
            ""
        };
        format!("After {events}, {action} \"{report}\".{caveat}")
    }
}
