//! Which of several failing runs to show.
//!
//! The gravest harm comes first. In a tie, a failure that the client can prevent wins. For example, if the network
//! delivers a request twice to a service without keys, every client charges twice, so that run says little.

use crate::model::fault::{CallFault, MessageDelivery, RequestDelivery, ServiceOutcome};
use crate::model::{Contract, FaultPlan, Scenario, SimDuration};
use crate::search::bounds::Forbid;
use crate::trace::{OutcomeKind, Verdict};

/// From the gravest to the mildest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::search) enum Harm {
    DuplicateOrFalseSuccess,
    FalseFailure,
    /// The user has forbidden an honest report.
    None,
}

impl Harm {
    const fn of(kind: OutcomeKind) -> Self {
        match kind {
            OutcomeKind::QuietDuplicate | OutcomeKind::LoudDuplicate | OutcomeKind::FalseSuccess => {
                Self::DuplicateOrFalseSuccess
            }
            OutcomeKind::FalseFailure => Self::FalseFailure,
            OutcomeKind::Right | OutcomeKind::HonestUnknown | OutcomeKind::HonestFailure => Self::None,
        }
    }
}

/// The failure with the lowest rank is shown: the fields are compared in order, and `false` comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::search) struct FailureRank {
    pub(in crate::search) harm: Harm,
    pub(in crate::search) needs_service_change: bool,
}

impl FailureRank {
    pub(in crate::search) const LOWEST: Self =
        Self { harm: Harm::DuplicateOrFalseSuccess, needs_service_change: false };

    pub(in crate::search) fn of(settings: &Scenario, plan: &FaultPlan, kind: OutcomeKind) -> Self {
        Self { harm: Harm::of(kind), needs_service_change: needs_service_change(settings, plan) }
    }
}

/// Of the results of a run's agents, the gravest that is forbidden, with the rule that forbids it.
pub(in crate::search) fn gravest_forbidden(
    results: impl Iterator<Item = (Verdict, OutcomeKind)>,
    forbid: &[Forbid],
) -> Option<(Forbid, OutcomeKind)> {
    let broken =
        results.filter_map(|(verdict, kind)| Some((*forbid.iter().find(|rule| rule.is(verdict, kind))?, kind)));
    broken.min_by_key(|(_, kind)| Harm::of(*kind))
}

/// Whether only a change to the service can make this run safe, because even a pinned key does not help. A pinned key
/// tolerates delays up to its [margin](crate::recipe#terms).
///
/// The service has to change if any row applies:
///
/// | In the run | And the service |
/// |---|---|
/// | The client times out during the work. | Can work on two requests with one key at the same time |
/// | The service crashes. | (any service) |
/// | The service fails with an error. | Then has the effect without its key, or the key without its effect |
/// | A request is delivered twice. | Stores no keys, has forgotten the key, or can work on both at the same time |
/// | A request or its copy is late by more than the margin. | Keeps keys long enough for a resend, but not forever |
pub(crate) fn needs_service_change(settings: &Scenario, plan: &FaultPlan) -> bool {
    let contract = &settings.contract;
    let retries_during_work = contract.processing > settings.strategy.timeout;
    if retries_during_work && runs_repeats_concurrently(contract) {
        return true;
    }
    // Only the service can keep an effect and its key together through its own crash or error.
    let separates_key_from_effect = |fault: &CallFault| match fault.service {
        ServiceOutcome::Crash => true,
        ServiceOutcome::ErrorAfter => contract.loses_key_on_error(),
        ServiceOutcome::ErrorBefore => contract.keeps_key_on_error(),
        _ => false,
    };
    if plan.calls.iter().any(separates_key_from_effect) {
        return true;
    }

    plan.calls.iter().any(|fault| match fault.request {
        // The network or a queue delivers the request again, so only the service can recognise the repeat.
        RequestDelivery::Copied { apart: delay, .. } | RequestDelivery::Leased { lease: delay, .. } => {
            misses_repeat_after(contract, delay)
                || runs_repeats_concurrently(contract)
                || exceeds_margin(settings, delay)
        }
        RequestDelivery::Once(MessageDelivery::Delayed(delay)) => exceeds_margin(settings, delay),
        RequestDelivery::Once(_) | RequestDelivery::Refused => false,
    })
}

/// Whether the service cannot recognise a repeat that arrives `delay` after the first request.
fn misses_repeat_after(contract: &Contract, delay: SimDuration) -> bool {
    let has_key_expired = !contract.retention.holds(delay);
    !contract.stores_keys() || has_key_expired
}

/// Whether a service with keys can work on two requests with one key at the same time.
pub(crate) fn runs_repeats_concurrently(contract: &Contract) -> bool {
    let is_locked_until_work_ends = contract.locks_keys() && contract.lock.holds(contract.processing);
    let work_takes_time = !contract.processing.is_zero();
    contract.stores_keys() && work_takes_time && !is_locked_until_work_ends
}

/// The margin between the recipe's last resend and the expiry of its key. It is one timeout or a 24th of the retention,
/// whichever is longer.
///
/// `None` if the service has no keys that expire.
pub(crate) fn key_expiry_margin(settings: &Scenario) -> Option<SimDuration> {
    if !settings.contract.stores_keys() {
        return None;
    }
    let fraction_ms = settings.contract.retention.limit()?.as_ms().div_ceil(24);
    // Round a margin of over 1 s up to whole seconds, which are easier to configure.
    let fraction_ms = if fraction_ms > 1_000 { fraction_ms.next_multiple_of(1_000) } else { fraction_ms };
    let timeouts = settings.all_agent_settings().map(|(_, strategy, _)| strategy.timeout);
    Some(timeouts.fold(SimDuration::ms(fraction_ms), SimDuration::max))
}

/// Whether `delay` is longer than a pinned key tolerates. For example, a resend at 23 h that takes over 1 h arrives
/// after the service has forgotten the key.
fn exceeds_margin(settings: &Scenario, delay: SimDuration) -> bool {
    let Some(margin) = key_expiry_margin(settings) else { return false };
    // If the margin takes up the whole retention, the recipe sends only once, and a late request is harmless.
    let recipe_sends_once = !settings.contract.retention.holds(margin);
    !recipe_sends_once && delay > margin
}
