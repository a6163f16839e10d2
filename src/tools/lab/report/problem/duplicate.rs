//! Finds the likeliest reason why a run had too many effects.
//!
//! Usually, the lab knows the two requests through which a task took effect twice, and compares their keys. For
//! example, the keys `a` and `b` give `NewKey`, and the key `a` both times gives `KeyIgnored`. If the lab knows only
//! the total, such as 3 effects instead of 2, it looks for a cause that fits the whole run.
//!
//! The second request is either a *resend* by the client, or a *copy* that the network made of the first.
//!
//! Three findings take precedence over the keys: the lab may have counted something that is not an effect, the client
//! may have put its key in the wrong place, or its retry may have had other credentials.

use std::collections::BTreeMap;

use retryscope_core::model::contract::Keys;
use retryscope_core::model::fault::ServiceOutcome;
use retryscope_core::sim::live::LiveSimulator;
use retryscope_core::trace::Verdict;

use super::{Problem, fault_of};
use crate::evidence::OperationIdComparison::{Different, Same};
use crate::evidence::Surplus;
use crate::lab::config::options::Options;
use crate::lab::engine::{DefectKind, Judgement, RepeatedEffect, is_mock};

impl Problem {
    pub(super) fn of_duplicate(judgement: &Judgement, simulator: &LiveSimulator, options: &Options) -> Self {
        // If no task was sent twice and there was no fault, the extra effect probably comes from another kind of
        // request, such as `POST /login`.
        let is_fault_free = simulator.faulted_calls().next().is_none();
        if judgement.has_several_request_kinds && !judgement.has_resent_task && is_fault_free {
            return Self::SeveralRequestKinds;
        }
        // A PUT with a query may append instead of overwriting, so the mock counts its repeat as a second effect.
        if judgement.has_repeated_put_with_query {
            return Self::PutWithQuery;
        }

        if let Some((Surplus::AddedWrite { .. }, _)) = judgement.surplus {
            return Self::AddedWrite;
        }

        let problem = match &judgement.repeated_effect {
            Some(pair) if pair.is_next_step => Self::UnexplainedEffects,
            Some(pair) => Self::of_known_request_pair(pair, judgement, simulator, options),
            None => Self::of_unknown_request_pair(judgement, simulator),
        };

        // Without a fault or a retry, no key would have prevented the extra effect. `--expect` may leave out a write.
        if is_fault_free && !judgement.has_possible_retry && matches!(problem, Self::NoKey | Self::NewKey) {
            return Self::UnexplainedEffects;
        }

        // A misplaced key is the better explanation, unless the API has no keys or there is no retry to blame.
        let is_key_misplaced = judgement.key_places.misplacement_warning(judgement.protocol).is_some();
        let could_key_help = !matches!(problem, Self::KeylessApi | Self::CopiedToKeylessApi | Self::UnexplainedEffects);
        if is_key_misplaced && could_key_help { Self::MisplacedKey } else { problem }
    }

    /// If this problem is a defective retry, the reason for a duplicate that would remain after its repair.
    ///
    /// For example, a retry without a key has an empty body, and takes effect too. So would a complete retry.
    pub(in crate::lab::report) fn duplicate_beside_defect(
        self,
        judgement: &Judgement,
        simulator: &LiveSimulator,
        options: &Options,
    ) -> Option<Self> {
        let Self::DefectiveRetry(defect) = self else { return None };
        let pair = judgement.repeated_effect.as_ref();
        if pair.is_none() && judgement.assessment.verdict != Some(Verdict::Duplicate) {
            return None;
        }

        let problem = Self::of_duplicate(judgement, simulator, options);
        let has_lost_key = pair.is_some_and(|pair| pair.first.key.is_some() && pair.second.key.is_none());
        let may_defect_be_cause = match problem {
            Self::NoKey => has_lost_key,
            Self::CallerChanged => defect == DefectKind::MissingHeader,
            // A service may keep separate keys for each path.
            Self::KeyIgnored => defect == DefectKind::RepeatedPathPart,
            Self::AddedWrite | Self::UnexplainedEffects => true,
            _ => false,
        };
        (!may_defect_be_cause).then_some(problem)
    }

    /// Explains a duplicate by the two requests that took effect.
    fn of_known_request_pair(
        pair: &RepeatedEffect,
        judgement: &Judgement,
        simulator: &LiveSimulator,
        options: &Options,
    ) -> Self {
        // The simulator stores a request's idempotency key, or its operation ID if it has no key.
        let [first_key_or_id, second_key_or_id] = [pair.first.key, pair.second.key];
        let have_same_key_or_id = first_key_or_id.is_some() && first_key_or_id == second_key_or_id;
        // A real service may keep separate keys for each caller, and so miss a retry that has other credentials.
        if !is_mock(simulator) && have_same_key_or_id && !pair.has_same_caller {
            return Self::CallerChanged;
        }

        // This comparison exists only if both requests have an operation ID, and neither has an idempotency key.
        if let Some(comparison) = pair.operation_id_comparison {
            return match comparison {
                // A new operation ID looks like a new task. But if the run may contain a retry, such as a request after
                // a timeout, the client may have given that retry a new ID.
                Different if judgement.has_possible_retry => Self::NewOperationId,
                Different => Self::UnexplainedEffects,
                // A real service may deduplicate by the operation ID, but miss copies that arrive together.
                Same if are_simultaneous_copies(pair, simulator) && !is_mock(simulator) => Self::KeyNotLocked,
                Same => Self::SameOperationId,
            };
        }

        // Two operation IDs were handled above, so equal values here are idempotency keys.
        if have_same_key_or_id {
            Self::of_repeated_key(pair, simulator, options)
        } else {
            Self::of_missing_or_new_key(pair, simulator)
        }
    }

    /// Both requests had the same key, so the service could have recognised the second one.
    fn of_repeated_key(pair: &RepeatedEffect, simulator: &LiveSimulator, options: &Options) -> Self {
        if is_keyless_mock(simulator) {
            // With `--at-most-once` and no `--contract`, the lab itself turns off the mock's support for keys.
            if options.at_most_once && options.has_default_contract {
                return if pair.is_copy() { Self::CopiedWithKeysTurnedOff } else { Self::KeysTurnedOff };
            }
            return if pair.is_copy() { Self::CopiedToKeylessApi } else { Self::KeylessApi };
        }

        let has_service_failed =
            fault_of(simulator, pair.first.call).is_some_and(|fault| fault.service != ServiceOutcome::Works);
        if are_simultaneous_copies(pair, simulator) {
            // Both copies probably passed the check for the key before either had stored it.
            Self::KeyNotLocked
        } else if is_mock(simulator) && has_service_failed {
            // A fault made the first request fail after its effect, and the mock did not keep the key.
            Self::KeyReleased
        } else {
            Self::KeyIgnored
        }
    }

    /// Without a repeated key, no service could have recognised the second request.
    fn of_missing_or_new_key(pair: &RepeatedEffect, simulator: &LiveSimulator) -> Self {
        // If the API supports no keys, no key would have made a copy or a resend safe.
        if is_keyless_mock(simulator) {
            return if pair.is_copy() { Self::CopiedToKeylessApi } else { Self::KeylessApi };
        }
        match (pair.first.key, pair.second.key) {
            // The advice for this problem covers APIs both with and without keys.
            (None, None) if pair.is_copy() => Self::CopiedWithoutKey,
            (None, _) | (_, None) => Self::NoKey,
            (Some(_), Some(_)) => Self::NewKey,
        }
    }

    /// Explains a duplicate if the events do not show which task took effect twice. A cause then has to hold for every
    /// request that had an effect.
    fn of_unknown_request_pair(judgement: &Judgement, simulator: &LiveSimulator) -> Self {
        // No request repeated a task or followed a failure, so there is no retry to blame.
        if !judgement.has_possible_retry {
            return Self::UnexplainedEffects;
        }
        // The rules below compare the keys that the simulator has stored. If the client sent no keys, the simulator has
        // stored the operation IDs instead, so those rules do not apply.
        if judgement.assessment.has_operation_ids_but_no_keys {
            return Self::UnexplainedEffects;
        }
        if is_keyless_mock(simulator) {
            return Self::KeylessApi;
        }

        let keys_of_calls_with_effect: BTreeMap<_, _> =
            simulator.charges().iter().map(|entry| (entry.call, entry.key)).collect();
        let are_all_effects_keyed = keys_of_calls_with_effect.values().all(Option::is_some);
        let distinct_keys_in_run = simulator.keys();
        let is_no_key_repeated = distinct_keys_in_run == simulator.calls_keyed();
        if keys_of_calls_with_effect.len() < 2 {
            // There is no second call whose key could be compared.
            Self::UnexplainedEffects
        } else if keys_of_calls_with_effect.values().all(Option::is_none) {
            Self::NoKey
        } else if are_all_effects_keyed && is_no_key_repeated {
            Self::NewKey
        } else if are_all_effects_keyed && distinct_keys_in_run == 1 {
            Self::KeyIgnored
        } else {
            Self::UnexplainedEffects
        }
    }
}

/// If no request took longer than the normal latency, both copies arrived together.
fn are_simultaneous_copies(pair: &RepeatedEffect, simulator: &LiveSimulator) -> bool {
    pair.is_copy() && simulator.longest_request_delay() <= simulator.trace().scenario().network.latency
}

/// Whether the service is a mock that does not support idempotency keys.
fn is_keyless_mock(simulator: &LiveSimulator) -> bool {
    is_mock(simulator) && matches!(simulator.trace().scenario().contract.keys, Keys::Ignored | Keys::Refused)
}
