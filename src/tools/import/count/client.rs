//! Counts a task's effects if the log has only the client's side.
//!
//! Two successes need not be two effects, because the service may have *replayed* its first response. So effects are
//! recorded only if the responses prove a duplicate. Otherwise they all stay [uncertain](super), even
//! that of a lone success. A call that [the guard confirms](crate::import::guard_notes) is the exception: the guard saw
//! its result, and forwarded any later success as a new write.
//!
//! | Responses | Recorded effects | Uncertain effects |
//! |---|--:|--:|
//! | A timeout, then the charge `ch_1` | 0 | 2 |
//! | `ch_1`, then `ch_1` again | 0 | 1 |
//! | A timeout, then `ch_1`, then `ch_2` | 2 | 1 |
//! | A timeout that the guard confirms | 1 | 0 |
//! | The same, and then `ch_2` | 2 | 0 |

use std::collections::{HashMap, HashSet};

use crate::evidence::access::Access;
use crate::evidence::{self, EffectRange, Fingerprint, Outcome, Source};
use crate::import::task::{Call, CallOutcome, Delivery, LoggedKey, Task};

/// The most earlier objects that a response is compared with. Without a limit, the time would be quadratic.
const COMPARED_OBJECTS_MAX: usize = 32;

pub(super) fn count_from_client(task: &mut Task) {
    confirm_redirects_to_different_objects(&mut task.calls);
    let responses: Vec<evidence::Response> = task.calls.iter().map(Call::client_view).collect();
    let EffectRange { min: proven_effects, max: possible_effects } = evidence::estimate(&responses);
    task.uncertain_effects = possible_effects as usize - unmarked_replay_count(&responses);

    // An idempotent request, such as a `PUT`, is safe to repeat, whatever its responses name.
    if task.access == Access::Idempotent {
        return;
    }

    let mut with_effect = if proven_effects >= 2 { calls_with_new_object(&responses) } else { Vec::new() };
    if task.calls.iter().any(|call| call.is_confirmed_by_guard) {
        add_confirmed_calls(&mut with_effect, &task.calls, &responses);
        task.add_note("A warning of the guard says that a call succeeded, although its client got no result.");
    } else if proven_effects >= 2 {
        task.add_note(format!(
            "The same request succeeded {} times, with different ids. Each effect is shown at the time of its response.",
            with_effect.len()
        ));
    } else {
        return;
    }

    task.uncertain_effects = task.uncertain_effects.saturating_sub(with_effect.len());
    task.effect_source = Some(Source::Inferred);
    for index in with_effect {
        record_effect(&mut task.calls[index]);
    }
}

/// Adds the first success, and the calls that the guard confirms. Calls with one key may have shared an effect, so only
/// one of them is added.
fn add_confirmed_calls(with_effect: &mut Vec<usize>, calls: &[Call], responses: &[evidence::Response]) {
    if with_effect.is_empty() {
        with_effect.extend(responses.iter().position(|response| response.outcome == Outcome::Success));
    }
    let key_of = |call: &Call| (call.key != LoggedKey::Absent).then(|| Fingerprint::of(call.key.text()));
    let mut keys: HashSet<_> = with_effect.iter().filter_map(|index| key_of(&calls[*index])).collect();
    for (index, call) in calls.iter().enumerate() {
        if call.is_confirmed_by_guard && key_of(call).is_none_or(|key| keys.insert(key)) {
            with_effect.push(index);
        }
    }
}

/// One 302 proves nothing, because it may lead to a login page or back to the form. But if the same form leads to
/// `/orders/41` and to `/orders/42`, both posts have succeeded.
fn confirm_redirects_to_different_objects(calls: &mut [Call]) {
    let mut objects_by_collection: HashMap<_, HashSet<_>> = HashMap::new();
    for target in calls.iter().filter_map(|call| call.response.as_ref()?.redirect.as_ref()) {
        objects_by_collection.entry(target.collection).or_default().insert(target.objects);
    }

    for response in calls.iter_mut().filter_map(|call| call.response.as_mut()) {
        if response.redirect.as_ref().is_some_and(|target| objects_by_collection[&target.collection].len() > 1) {
            response.evidence.outcome = Outcome::Success;
        }
    }
}

/// How many successes name the same object as the success before them.
///
/// If the service marks a replay, its outcome is `Replay` instead of `Success`. The estimate has already left it out.
fn unmarked_replay_count(responses: &[evidence::Response]) -> usize {
    let successes: Vec<_> = responses.iter().filter(|response| response.outcome == Outcome::Success).collect();
    successes.windows(2).filter(|pair| pair[0].is_surely_same_object(pair[1])).count()
}

/// The indices of the calls whose response names a new object.
fn calls_with_new_object(responses: &[evidence::Response]) -> Vec<usize> {
    let mut distinct: Vec<usize> = Vec::new();
    for (index, response) in responses.iter().enumerate() {
        let mut latest = distinct.iter().rev().take(COMPARED_OBJECTS_MAX);
        let is_new = latest.all(|earlier| response.same_object(&responses[*earlier]) == Some(false));
        if response.outcome == Outcome::Success && names_object(response) && is_new {
            distinct.push(index);
        }
    }
    distinct
}

/// An effect is stored in a `Delivery`. A client's log shows no deliveries, so one is made up.
fn record_effect(call: &mut Call) {
    let ended_at = call.ended_at().unwrap_or(call.sent_at);
    let (at, status) = if call.is_confirmed_by_guard {
        (call.sent_at.midpoint(ended_at), CallOutcome::SUCCESS.status())
    } else {
        (ended_at, call.status())
    };
    call.deliveries.push(Delivery {
        arrived_at: at,
        responded_at: Some(at),
        status,
        effect_times: vec![at],
        is_synthetic: true,
        is_response_lost: call.is_confirmed_by_guard,
        ..Delivery::default()
    });
}

/// `same_object` gives `None` unless both sides name an object, so the response is compared with itself.
fn names_object(response: &evidence::Response) -> bool {
    response.same_object(response).is_some()
}
