//! Decides which of the database writes in a service's log are really effects.
//!
//! Before this step, each delivery's writes were taken for effects. But a service that recognises a repeat, and only
//! replays its first response, may still write to an audit log or a table of keys. Counting that would report a false
//! duplicate. So the deliveries of a task are compared:
//!
//! | First delivery | Second delivery | The second has |
//! |---|---|---|
//! | Inserts a row | Inserts a row | An effect |
//! | Inserts a row | Overwrites a row | No effect |
//! | Inserts a row | Inserts a row, but marks its response as a replay | No effect |
//! | Inserts three rows | Inserts one row | An uncertain effect |
//! | Overwrites a row | Overwrites a row | An uncertain effect, or none if the request is idempotent |

use crate::import::access::Access;
use crate::import::task::{Delivery, Task};
use crate::import::write_kind::WriteKind;

/// Revises the effects of each delivery.
pub(super) fn discount_writes_of_replays(task: &mut Task) {
    // Writes are ordered by how strongly they suggest an effect: overwrite < increment < insert.
    let strongest_write = task.deliveries().filter_map(|delivery| delivery.write_kind).max();
    clear_effects_of_replays(task, strongest_write);

    // A repeated `PUT` is meant to overwrite the same row, so its extra writes are no reason for doubt.
    let only_overwrites = strongest_write == Some(WriteKind::Overwrite);
    let removal =
        if only_overwrites && task.access == Access::Idempotent { Removal::AsReplay } else { Removal::AsUncertain };

    let uncertain_before = task.uncertain_effects_of_deliveries();
    remove_effects_with_fewer_writes(task, removal);
    if only_overwrites {
        // An overwrite may store the same values again, so only the first counts as a change.
        remove_effects_after_first(task, removal);
    }
    if task.uncertain_effects_of_deliveries() > uncertain_before {
        task.add_note(
            "A repeated request wrote less than another, or only overwrote rows, so it may have had no effect. Pass \
             --effect to name the write that counts.",
        );
    }
}

/// A delivery is taken for a replay if its response is marked as one, or if another delivery has a stronger write.
///
/// A delivery without a database write has the kind `None`, which is the weakest. That never clears an effect that the
/// user named with `--effect`: with that option, no delivery has a write kind.
fn clear_effects_of_replays(task: &mut Task, strongest_write: Option<WriteKind>) {
    for delivery in task.deliveries_mut() {
        let has_weaker_write_kind = delivery.write_kind < strongest_write;
        if has_weaker_write_kind || replay_mark_overrules_effects(delivery) {
            delivery.effect_times.clear();
            delivery.uncertain_effects = 0;
            delivery.database_write_count = 0;
        }
    }
}

/// A mark such as `Idempotent-Replayed: true` overrules effects that were guessed from database writes or responses.
/// It does not overrule a span that the user named with `--effect`, or the work of a message consumer.
fn replay_mark_overrules_effects(delivery: &Delivery) -> bool {
    let are_effects_guessed = delivery.write_kind.is_some() || delivery.is_inferred_from_downstream_call();
    let is_exempt = delivery.has_explicit_effects || delivery.consumer.is_some();
    delivery.is_replay && are_effects_guessed && !is_exempt
}

/// If an effect took three inserts in one delivery, another delivery's single insert may be only an audit entry.
fn remove_effects_with_fewer_writes(task: &mut Task, removal: Removal) {
    let with_one_effect = task.deliveries().filter(|delivery| delivery.effect_times.len() == 1);
    let Some(writes_per_effect) = with_one_effect.map(|delivery| delivery.database_write_count).max() else { return };
    for delivery in deliveries_with_effects(task) {
        if delivery.database_write_count < writes_per_effect {
            truncate_effects(delivery, 0, removal);
        }
    }
}

fn remove_effects_after_first(task: &mut Task, removal: Removal) {
    let mut deliveries = deliveries_with_effects(task);
    if let Some(first) = deliveries.next() {
        truncate_effects(first, 1, removal);
    }
    for later in deliveries {
        truncate_effects(later, 0, removal);
    }
}

fn deliveries_with_effects(task: &mut Task) -> impl Iterator<Item = &mut Delivery> {
    task.deliveries_mut().filter(|delivery| !delivery.effect_times.is_empty())
}

/// How to account for the effects that are removed from a delivery.
#[derive(Clone, Copy)]
enum Removal {
    /// They may still have happened.
    AsUncertain,
    /// They changed nothing, so a delivery that has no effect left is a replay.
    AsReplay,
}

fn truncate_effects(delivery: &mut Delivery, kept_count: usize, removal: Removal) {
    match removal {
        Removal::AsUncertain => delivery.uncertain_effects += delivery.effect_times.len() - kept_count,
        Removal::AsReplay => delivery.is_replay |= kept_count == 0,
    }
    delivery.effect_times.truncate(kept_count);
}
