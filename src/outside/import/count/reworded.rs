//! Keeps a reworded retry from proving a duplicate, because it may really be another task.
//!
//! If `pay("March invoice")` and `pay("Invoice for March")` each had an effect, the first effect is counted. The second
//! becomes *uncertain*: possible, but not proven.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use crate::import::task::Task;

/// A call and its exact retries share a `certain_part_id`, and a reworded retry starts a new part. Only the part
/// with the most effects is counted.
pub(super) fn doubt_effects_of_reworded_retries(task: &mut Task) {
    if task.calls.iter().all(|call| call.certain_part_id == task.calls[0].certain_part_id) {
        return;
    }

    let mut effects_by_part: BTreeMap<usize, usize> = BTreeMap::new();
    for call in &task.calls {
        *effects_by_part.entry(call.certain_part_id).or_default() += call.effect_count();
    }
    // In a tie, the earliest part is counted.
    let counted_part =
        effects_by_part.into_iter().max_by_key(|&(part, effects)| (effects, Reverse(part))).map(|(part, _)| part);

    let other_calls = task.calls.iter_mut().filter(|call| Some(call.certain_part_id) != counted_part);
    for delivery in other_calls.flat_map(|call| &mut call.deliveries) {
        let doubted_effects = std::mem::take(&mut delivery.effect_times).len();
        delivery.uncertain_effects += doubted_effects;
        // The task's total has already been summed, so it must be kept in step.
        task.uncertain_effects += doubted_effects;
    }
}
