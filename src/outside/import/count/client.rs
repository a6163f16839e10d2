//! Counts a task's effects if the log has only the client's side.
//!
//! Two successes need not be two effects, because the service may have *replayed* its first response. Two successes
//! prove a duplicate only if they name different objects, such as the charges `ch_1` and `ch_2`.
//!
//! An effect that is possible, but not proven, is *uncertain*.

use crate::evidence::{self, Outcome, Source};
use crate::import::access::Access;
use crate::import::task::{Call, Delivery, Task};

/// The most earlier objects that a response is compared with. Without a limit, the time would be quadratic.
const COMPARED_OBJECTS_MAX: usize = 32;

pub(super) fn count_from_client(task: &mut Task) {
    let responses: Vec<evidence::Response> = task.calls.iter().map(Call::client_view).collect();
    let effect_bounds = evidence::estimate(&responses);

    // `effect_bounds.max` already leaves out the responses that the service marked as replays. But if two successes in
    // a row both name `ch_1`, the second is a replay even without a mark.
    let successes: Vec<&evidence::Response> =
        responses.iter().filter(|response| response.outcome == Outcome::Success).collect();
    let unmarked_replays = successes.windows(2).filter(|pair| pair[0].is_surely_same_object(pair[1])).count();

    // At first, every possible effect is uncertain. `add_effect_per_object` subtracts the effects that it proves.
    task.uncertain_effects = effect_bounds.max as usize - unmarked_replays;

    // An idempotent request, such as a `PUT`, is safe to repeat, whatever its responses name.
    if task.access == Access::Idempotent {
        return;
    }
    let is_duplicate_proven = effect_bounds.min >= 2;
    if is_duplicate_proven {
        add_effect_per_object(task, &responses);
    }
}

/// Records a proven effect for each call whose response names a new object.
///
/// An effect is stored in a `Delivery`. A client's log shows no deliveries, so one is built from the response.
fn add_effect_per_object(task: &mut Task, responses: &[evidence::Response]) {
    let mut distinct: Vec<&evidence::Response> = Vec::new();
    for (call, response) in task.calls.iter_mut().zip(responses) {
        let is_new = distinct
            .iter()
            .rev()
            .take(COMPARED_OBJECTS_MAX)
            .all(|earlier| response.same_object(earlier) == Some(false));
        if response.outcome == Outcome::Success && names_object(response) && is_new {
            distinct.push(response);
            let at = call.ended_at().unwrap_or(call.sent_at);
            let status = call.status();
            call.deliveries.push(Delivery {
                arrived_at: at,
                responded_at: Some(at),
                status,
                effect_times: vec![at],
                is_synthetic: true,
                ..Delivery::default()
            });
        }
    }

    task.uncertain_effects = task.uncertain_effects.saturating_sub(distinct.len());
    task.effect_source = Some(Source::Inferred);
    task.add_note(format!(
        "The same request succeeded {} times, with different ids. Each effect is shown at the time of its response.",
        distinct.len()
    ));
}

/// `same_object` gives `None` unless both sides name an object, so the response is compared with itself.
fn names_object(response: &evidence::Response) -> bool {
    response.same_object(response).is_some()
}
