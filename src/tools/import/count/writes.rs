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
//!
//! A delivery lists its certain effects in `effect_times`. It counts those that are only possible in
//! `uncertain_effects`.

use crate::evidence::access::Access;
use crate::import::task::{Delivery, Task};
use crate::import::write_kind::WriteKind;

/// What becomes of an effect that is removed from a delivery's certain effects.
#[derive(Clone, Copy)]
enum Removal {
    /// It becomes an uncertain effect.
    AsUncertain,
    /// It is dropped. If the delivery has no certain effect left, it is marked as a replay.
    AsReplay,
}

/// Revises the effects of each delivery.
pub(super) fn discount_writes_of_replays(task: &mut Task) {
    // Rows 2 and 3 of the table. Writes are ordered by how strongly they suggest an effect:
    // overwrite < increment < insert.
    let strongest_write = task.deliveries().filter_map(|delivery| delivery.write_kind).max();
    clear_effects_of_replays(task, strongest_write);

    // Rows 4 and 5 only make an effect uncertain. The exception is an idempotent request such as `PUT`, which is meant
    // to overwrite the same row again.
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

/// Clears the effects of each delivery that seems to have only replayed the first response.
fn clear_effects_of_replays(task: &mut Task, strongest_write: Option<WriteKind>) {
    for delivery in task.deliveries_mut() {
        let another_has_stronger_write = match (delivery.write_kind, strongest_write) {
            // For example, this delivery only overwrote a row, while another inserted one.
            (Some(write), Some(strongest)) => write < strongest,
            // This delivery wrote nothing to the database, while another did.
            (None, Some(_)) => true,
            // The task has no database writes to compare.
            (_, None) => false,
        };
        if another_has_stronger_write || has_trusted_replay_mark(delivery) {
            delivery.effect_times.clear();
            delivery.uncertain_effects = 0;
            delivery.database_write_count = 0;
        }
    }
}

/// Whether the response has a mark such as `Idempotent-Replayed: true`, and no better evidence contradicts that mark.
fn has_trusted_replay_mark(delivery: &Delivery) -> bool {
    if !delivery.is_replay {
        return false;
    }
    // The user has said which writes are effects, as in `--effect "INSERT charges"`, so those count despite the mark.
    if delivery.has_explicit_effects {
        return false;
    }
    // The mark is a response header, and a queue's consumer sends no response. So it says nothing of a consumer's work.
    let is_message_from_queue = delivery.consumer.is_some();
    if is_message_from_queue {
        return false;
    }

    // The mark outweighs an effect that was only guessed. Suppose that a shop marks its response as a replay:
    // - The shop wrote to its database. That may be an audit entry, so the mark is trusted.
    // - The shop's call to its payment service succeeded. That may be a replay too, so the mark is trusted.
    // - The payment service's own log shows a new charge. That is no guess, so the charge counts.
    delivery.write_kind.is_some() || delivery.is_inferred_from_downstream_call()
}

/// Removes the effects of each delivery that made fewer writes than one effect takes. For example, if an order took
/// three inserts in one delivery, another delivery's single insert may be only an audit entry.
fn remove_effects_with_fewer_writes(task: &mut Task, removal: Removal) {
    let with_one_effect = task.deliveries().filter(|delivery| delivery.effect_times.len() == 1);
    let Some(writes_per_effect) = with_one_effect.map(|delivery| delivery.database_write_count).max() else { return };
    for delivery in deliveries_with_effects(task) {
        if delivery.database_write_count < writes_per_effect {
            truncate_effects(delivery, 0, removal);
        }
    }
}

/// Keeps the task's first effect, and removes all others.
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

/// Keeps the delivery's first `kept_count` effects, and removes the others.
fn truncate_effects(delivery: &mut Delivery, kept_count: usize, removal: Removal) {
    match removal {
        Removal::AsUncertain => delivery.uncertain_effects += delivery.effect_times.len() - kept_count,
        Removal::AsReplay if kept_count == 0 => delivery.is_replay = true,
        Removal::AsReplay => {}
    }
    delivery.effect_times.truncate(kept_count);
}
