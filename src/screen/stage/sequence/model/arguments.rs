//! The arguments that a simulated model can change, as text for the stage.
//!
//! Each argument has an original value and a changed one, such as "March invoice" and "Bill for March". A call uses one
//! of the two. The other value is kept too, so that a shortened text can still show where the values differ.

use retryscope_core::internal::circumstance::Rewording;
use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::model::{AgentId, ArgsId, Text};
use retryscope_core::trace::Trace;
use serde_json::{Map, Value};

use crate::stage::sequence::calls::value_text;

pub(super) struct ChangeableArgument {
    pub(super) name: Text,
    /// `None` if this call lacks the argument.
    pub(super) value: Option<String>,
    /// The value that this call does not use. `None` if the model added the argument, so that it has no original value.
    pub(super) contrasting_value: Option<String>,
    /// Whether the value means nothing without its name, as with a bare `2`. Text and money need no name.
    pub(super) needs_name: bool,
}

/// The arguments that the model can change, as they are in a call with these `args`.
pub(super) fn changeable_arguments(
    trace: &Trace,
    agent: AgentId,
    args: ArgsId,
) -> impl Iterator<Item = ChangeableArgument> {
    let original = &trace.task_of(agent).args;
    let args = trace.args(args);
    changed_values(trace, agent).map(move |(name, changed)| {
        let value = args.map().get(name);
        let has_changed_value = value == Some(changed);
        let other = if has_changed_value { original.map().get(name) } else { Some(changed) };
        let is_amount = name == "amountCents";
        ChangeableArgument {
            // An amount is shown as money, and no longer in cents.
            name: Text::new(if is_amount { "amount" } else { name }),
            // `value_text` takes all of a call's arguments to find the currency of an amount.
            value: value.map(|value| value_text(name, &near_difference(value, other), args)),
            contrasting_value: other.map(|other| value_text(name, &near_difference(other, value), original)),
            needs_name: !changed.is_string() && !is_amount,
        }
    })
}

/// The name and the new value of each argument that the model can change.
///
/// The values come from the run's rewording, and then from the strategy's *drift*, which sets other values from a
/// given attempt on. If both set an argument, the rewording wins.
pub(super) fn changed_values(trace: &Trace, agent: AgentId) -> impl Iterator<Item = (&String, &Value)> {
    let reworded: Option<&Map<String, Value>> = trace.spec().rewording().map(Rewording::retry_arguments);
    let drifted = trace.strategy_of(agent).drift.iter().flat_map(|drift| &drift.args);
    let only_drifted = drifted.filter(move |(name, _)| reworded.is_none_or(|reworded| !reworded.contains_key(*name)));
    reworded.into_iter().flatten().chain(only_drifted)
}

/// Cuts a long string to the part around its first difference from `other`. No row can show more, and formatting the
/// whole string in every frame would be slow.
fn near_difference(value: &Value, other: Option<&Value>) -> Value {
    /// A block is far longer than a row. If a block boundary splits a UTF-8 character, the damage is never on screen.
    const BLOCK_BYTES: usize = 512;
    const BLOCKS_BEFORE_DIFFERENCE: usize = 2;
    const BLOCKS_KEPT: usize = 4;

    let Some(text) = value.as_str() else { return value.clone() };
    let other = other.and_then(Value::as_str).unwrap_or_default();
    let blocks = text.as_bytes().chunks(BLOCK_BYTES).zip(other.as_bytes().chunks(BLOCK_BYTES));
    let equal_blocks = blocks.take_while(|(block, other_block)| block == other_block).count();

    let start = equal_blocks.saturating_sub(BLOCKS_BEFORE_DIFFERENCE) * BLOCK_BYTES;
    let end = text.len().min(start + BLOCKS_KEPT * BLOCK_BYTES);
    String::from_utf8_lossy(&text.as_bytes()[start..end]).into()
}
