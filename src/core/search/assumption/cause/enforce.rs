//! How must a run change so that one of a policy's assumptions holds in it?
//!
//! For example, "every retry arrives while the service still has its key" holds once the service keeps keys forever.
//! If that change makes a duplicate disappear, the report blames the assumption.

use crate::model::circumstance::CircumstanceKind;
use crate::model::contract::{InProgress, KeyRecording, Retention};
use crate::model::fault::{MessageDelivery, RequestDelivery, ServiceOutcome};
use crate::model::spec::PinOptions;
use crate::model::strategy::{Drift, KeySource, OnExhausted, Reaction, SuccessCache, Verify};
use crate::model::{Scenario, Strategy};
use crate::search::assumption::AssumptionKind;

impl AssumptionKind {
    /// Changes a run so that the assumption holds, or so that the client no longer depends on it. The comments quote
    /// what is assumed. The last two arms change nothing, because their assumptions are never blamed in this way.
    ///
    /// The circumstances must already be applied to the scenario, so that `second-worker`, for example, is an agent in
    /// `others`.
    #[expect(clippy::match_same_arms, reason = "each arm has its own reason")]
    pub(super) fn enforce(self, scenario: &mut Scenario) {
        match self {
            // `SameArguments`: "A retry has the first call's arguments."
            // `ChangeIntended`: "If a retry asks for $99 instead of $49, the user really wants $99."
            // Both hold if no retry changes an argument.
            Self::SameArguments | Self::ChangeIntended => {
                remove_circumstance(scenario, CircumstanceKind::Rewording);
                scenario.change_strategies(|strategy| strategy.drift = None);
            }
            // "No other operation has the same arguments." Remove everything that could mistake such an operation for a
            // retry: the lookup, the cache of successes, and a key that hashes only the arguments.
            Self::UniqueArguments => scenario.change_strategies(|strategy| {
                strategy.verify = Verify::None;
                strategy.memo = SuccessCache::None;
                if strategy.key == KeySource::Hashed {
                    strategy.key = KeySource::PerIntent;
                    strategy.drift.get_or_insert_with(Drift::unchanged).key_follows = true;
                }
            }),
            // "If the agent reports completed without having seen a success, the operation has taken effect."
            Self::CompletedIsTrue => {
                scenario.change_strategies(|strategy| report_unknown_instead(strategy, Reaction::Completed));
            }
            // "If the agent reports failed, nothing has taken effect."
            Self::FailedIsTrue => scenario.change_strategies(|strategy| {
                // Leave the reaction to a rejection (`on_refused`) unchanged. If the service rejects a reworded retry,
                // the false "failed" should be blamed only on the rewording (`SameArguments`).
                let on_refused = strategy.on_refused;
                report_unknown_instead(strategy, Reaction::Fail);
                strategy.on_refused = on_refused;
            }),
            // "An SDK's own resend can always connect."
            Self::ResendsConnect => {
                // Suppose that a request charges, its response is lost, and the SDK's resend cannot connect. The
                // harness sees only the last error, and concludes that nothing was charged. A connection that is reset
                // allows no such conclusion, so replace each refused connection with a reset.
                // A harness that sends once draws the same conclusion from a 429, but not from a 503.
                let trusts_429 = scenario
                    .strategies()
                    .any(|strategy| strategy.key.pin_options().is_some_and(PinOptions::sends_once));
                for fault in &mut scenario.fault.plan.calls {
                    if fault.request == RequestDelivery::Refused {
                        fault.request = RequestDelivery::Once(MessageDelivery::Reset);
                    }
                    if trusts_429 && matches!(fault.service, ServiceOutcome::RateLimited { .. }) {
                        fault.service = ServiceOutcome::Unavailable;
                    }
                }
            }
            // "No other worker runs the operation after a report of failed", and "all workers make their keys in the
            // same way". With a single worker, both are true.
            Self::FailedIsFinal | Self::OneKeySource => remove_second_workers(scenario),
            // "Every request ends before a person looks in the ledger."
            Self::PersonWaits => remove_circumstance(scenario, CircumstanceKind::PersonDecides),
            // "A request arrives before its key expires."
            Self::RequestTime | Self::KeyRetention => scenario.contract.retention = Retention::Forever,
            // "Two requests with one key never run at the same time."
            Self::NoOverlap => {
                scenario.contract.in_progress = InProgress::Conflict;
                scenario.contract.lock = Retention::Forever;
            }
            // "The service's work never outlasts its lock on the key."
            Self::LockHolds => scenario.contract.lock = Retention::Forever,
            // "The service never crashes or fails between storing the key and the effect." So store them together.
            Self::NoServiceCrash => scenario.contract.recorded = KeyRecording::WithEffect,
            // `NoHiddenEffect`: "A request without a clear response had no effect."
            // `StartedOnce`: "No restart or second worker starts the operation again."
            // `NoCopies`: "The network never delivers a request twice."
            // These are blamed without changing the run. Its trace already shows whether the request that made the
            // duplicate was a retry, a second start or a copy.
            Self::NoHiddenEffect | Self::StartedOnce | Self::NoCopies => {}
            // "The service accepts this client's requests." A rejected request leaves no harm to explain.
            Self::RequestsAccepted => {}
        }
    }
}

fn remove_circumstance(scenario: &mut Scenario, kind: CircumstanceKind) {
    scenario.circumstances.retain(|circumstance| circumstance.kind() != kind);
}

/// Ensures that no two agents work on the same task.
fn remove_second_workers(scenario: &mut Scenario) {
    let agent_count = 1 + scenario.others.len();
    let agents_share_task = scenario.tasks().len() < agent_count;
    if agents_share_task {
        // This removes the agents with other tasks too.
        scenario.others.clear();
    }
}

/// Makes the strategy report unknown wherever it reacted with `guess`, and also after its last attempt.
fn report_unknown_instead(strategy: &mut Strategy, guess: Reaction) {
    let Strategy {
        on_refused, on_timeout, on_server_error, on_reset, on_conflict, on_unavailable, on_unverified, ..
    } = strategy;
    for reaction in [on_refused, on_timeout, on_server_error, on_reset, on_conflict, on_unavailable, on_unverified] {
        if *reaction == guess {
            *reaction = Reaction::Escalate;
        }
    }
    // After an unsuccessful last attempt, "completed" and "failed" are both guesses, so either is replaced.
    strategy.on_exhausted = OnExhausted::Escalate;
}
