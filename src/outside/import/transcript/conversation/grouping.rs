//! Groups the writes of an agent's conversation by task.
//!
//! Writes are linked by a shared task field or key, or else by their arguments and order. For example, if `pay(5)`
//! times out, the next `pay(5)` joins its task. This file collects the facts for [`history::group_into_tasks`].

use serde_json::Map;

use super::Write;
use crate::evidence::Fingerprint;
use crate::evidence::arguments::Arguments;
use crate::evidence::history::{self, LoggedCall};
use crate::import::access::Access;
use crate::import::task::{CallOutcome, split_into_tasks};

pub(super) fn group_by_task(writes: Vec<Write>) -> Vec<Vec<Write>> {
    let empty_arguments = Arguments::from_payload(Map::new());
    let facts: Vec<_> = writes.iter().map(|write| grouping_facts(write, &empty_arguments)).collect();

    // A membership says to which task a write belongs, and why. `split_into_tasks` stores that reason in `write.call`.
    let memberships = history::group_into_tasks(&facts);
    split_into_tasks(writes, &memberships, |write| &mut write.call)
}

fn grouping_facts<'a>(write: &'a Write, empty_arguments: &'a Arguments) -> LoggedCall<'a> {
    let facts = write.call.grouping_facts(Fingerprint::of(&write.tool_name));

    // If the log shows no arguments, either they were not logged, or the model gave none. The first is normally
    // assumed, so that a write with any arguments can be the retry. A rejection suggests the second: after `pay()` gets
    // "amount is required", `pay(5)` is a new task.
    let was_rejected = write.call.outcome() == Some(CallOutcome::ApparentRejection);
    let model_gave_no_arguments = facts.arguments.is_none() && was_rejected;

    LoggedCall {
        arguments: if model_gave_no_arguments { Some(empty_arguments) } else { facts.arguments },
        // With `--task-field order_id`, the user declares that the value of that argument names the task.
        operation_id: write.task_field_hash,
        repeat_scope: repeat_scope(write),
        ..facts
    }
}

/// Two equal, successful writes are taken for one task if they have the same *repeat scope*, which is a stretch of the
/// conversation. Returns a hash that identifies this write's scope, or `None` if a repeat is presumed to be intended.
fn repeat_scope(write: &Write) -> Option<Fingerprint> {
    // A write that creates nothing, such as `update_status`, is usually repeated on purpose.
    if write.access != Access::Create {
        return None;
    }
    // Two equal calls of `create_order` are one task. But each turn of the user starts a new scope, because the user
    // may have asked for a second order. So does an undo, as in "order, cancel, order".
    Some(Fingerprint::of((write.turn, write.earlier_undo_count)))
}
