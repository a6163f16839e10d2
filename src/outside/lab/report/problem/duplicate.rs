//! Finds the likeliest reason why a run had too many effects.
//!
//! Usually, the lab knows the two requests through which a task took effect twice, and compares their keys:
//!
//! | The two requests had | Problem |
//! |---|---|
//! | No idempotency keys | `NoKey` |
//! | The keys `a` and `b` | `NewKey` |
//! | The key `a` both times | `KeyIgnored` |
//! | The key `a`, and arrived together | `KeyNotLocked` |
//! | The key `a`, and the first failed after its effect | `KeyReleased` |
//! | No idempotency keys, but the operation ID 7 both times | `SameOperationId` |
//! | Keys, but the mock's contract takes none | `KeylessApi`, or `CopiedToKeylessApi` if the network made the copy |
//! | No sign of being a retry or a copy | `UnexplainedEffects` |
//!
//! An operation ID is the value of a field that the user has chosen to identify tasks, such as `order_id`.
//!
//! Sometimes the lab knows only the total, such as 3 effects instead of 2. It then compares the keys of all requests
//! that took effect. If none had a key, for example, the problem is `NoKey`.

use std::collections::BTreeMap;

use retryscope_core::model::contract::Keys;
use retryscope_core::model::fault::ServiceOutcome;
use retryscope_core::sim::live::Live;

use super::{Problem, fault_of, is_mock};
use crate::evidence::OperationIdComparison;
use crate::lab::config::options::Options;
use crate::lab::engine::{Judgement, RepeatedEffect};

impl Problem {
    pub(super) fn of_duplicate(judgement: &Judgement, simulator: &Live, options: &Options) -> Self {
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

        let problem = match &judgement.repeated_effect {
            Some(pair) => Self::of_known_request_pair(pair, judgement, simulator, options),
            None => Self::of_unknown_request_pair(judgement, simulator),
        };

        // A key is *misplaced* if the client sent it where the service does not look, such as in the body instead of a
        // header. That is the better explanation, unless the API has no keys or there is no retry to blame.
        let is_key_misplaced = judgement.key_places.misplacement_warning(judgement.protocol).is_some();
        let could_key_help = !matches!(problem, Self::KeylessApi | Self::CopiedToKeylessApi | Self::UnexplainedEffects);
        if is_key_misplaced && could_key_help { Self::MisplacedKey } else { problem }
    }

    /// Explains a duplicate by the keys of the two requests that took effect.
    ///
    /// The `key` of a request without an idempotency key holds its operation ID, if it has one. So the rule for
    /// operation IDs must precede the rules that blame a key. `CallerChanged` applies to both, and comes first.
    fn of_known_request_pair(
        pair: &RepeatedEffect,
        judgement: &Judgement,
        simulator: &Live,
        options: &Options,
    ) -> Self {
        let RepeatedEffect { first, second, operation_id_comparison, has_same_caller } = pair;
        let have_same_key = first.key.is_some() && first.key == second.key;
        // The client sent one request, and the network delivered it twice.
        let are_copies = first.call == second.call;
        // If no request took longer than the normal latency, both copies arrived together.
        let were_simultaneous =
            are_copies && simulator.longest_request_delay() <= simulator.trace().scenario().network.latency;

        // A real service may keep separate keys for each caller, and so miss a retry that has other credentials.
        if !is_mock(simulator) && have_same_key && !has_same_caller {
            return Self::CallerChanged;
        }

        // This is `Some` only if both requests have an operation ID, and neither has an idempotency key.
        if let Some(operation_id_comparison) = operation_id_comparison {
            return match operation_id_comparison {
                // A new operation ID looks like a new task. But if the run may contain a retry, such as a request after
                // a timeout, the client may have given that retry a new ID.
                OperationIdComparison::Different if judgement.has_possible_retry => Self::NewOperationId,
                OperationIdComparison::Different => Self::UnexplainedEffects,
                // A real service may deduplicate by the operation ID, but fail to do so for copies that arrive
                // together.
                OperationIdComparison::Same if were_simultaneous && !is_mock(simulator) => Self::KeyNotLocked,
                OperationIdComparison::Same => Self::SameOperationId,
            };
        }

        if is_keyless_mock(simulator) {
            // The repeated key would have prevented the duplicate. The mock ignored it only because the user passed
            // `--at-most-once`, which tests an API without keys, and did not choose a `--contract`.
            if have_same_key && options.at_most_once && options.has_default_contract {
                return Self::KeysTurnedOff;
            }
            // The client resent its request, which is never safe with an API that has no keys.
            if !are_copies {
                return Self::KeylessApi;
            }
            // The client did all that it could: it sent one request, with a key.
            if have_same_key {
                return Self::CopiedToKeylessApi;
            }
            // That leaves copies without a key, which the next rule handles for every service.
        }

        // Without a repeated key, no service could have recognised the second request.
        if !have_same_key {
            return match (first.key, second.key) {
                (None, None) if are_copies => Self::CopiedWithoutKey,
                (None, _) | (_, None) => Self::NoKey,
                (Some(_), Some(_)) => Self::NewKey,
            };
        }

        // Both requests had the same key, so the service is to blame.
        let has_service_failed =
            fault_of(simulator, first.call).is_some_and(|fault| fault.service != ServiceOutcome::Works);
        if were_simultaneous {
            Self::KeyNotLocked
        } else if is_mock(simulator) && has_service_failed {
            // A fault made the first request fail after its effect, and the mock did not keep the key.
            Self::KeyReleased
        } else {
            Self::KeyIgnored
        }
    }

    /// Explains a duplicate if the events do not show which task took effect twice. A cause then has to hold for every
    /// request that had an effect.
    fn of_unknown_request_pair(judgement: &Judgement, simulator: &Live) -> Self {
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

        let key_by_call: BTreeMap<_, _> = simulator.charges().iter().map(|entry| (entry.call, entry.key)).collect();
        let are_all_keyed = key_by_call.values().all(Option::is_some);
        let distinct_key_count = simulator.keys();
        let keyed_call_count = simulator.calls_keyed();
        let each_call_has_own_key = distinct_key_count == keyed_call_count;
        let calls_with_effect = key_by_call.len();
        if calls_with_effect < 2 {
            // There is no second call whose key could be compared.
            Self::UnexplainedEffects
        } else if key_by_call.values().all(Option::is_none) {
            Self::NoKey
        } else if are_all_keyed && each_call_has_own_key {
            Self::NewKey
        } else if are_all_keyed && distinct_key_count == 1 {
            Self::KeyIgnored
        } else {
            Self::UnexplainedEffects
        }
    }
}

/// Whether the service is a mock that does not support idempotency keys.
fn is_keyless_mock(simulator: &Live) -> bool {
    is_mock(simulator) && matches!(simulator.trace().scenario().contract.keys, Keys::Ignored | Keys::Refused)
}
