//! Chooses the columns of the grid of runs: the preset strategies, and then the user's own.
//!
//! For example, a custom strategy gives five columns: four presets and the custom one. If the custom strategy times out
//! after 10 s, the grid can *share* that timeout with the presets, so that none looks safe merely by waiting longer.
//!
//! A [`StrategyColumn`] holds a strategy, and the kind of its key, such as hashed or pinned. Two columns are merged if
//! their strategies are equal in every setting, whatever their kinds of key. The timeout is one of those settings, so
//! "naive retry" with 30 s and "naive retry" with 10 s would be two columns.

use retryscope_core::internal::spec::Policy;
use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::{SimDuration, Strategy};

use super::Sets as ShownPresets;
use super::column::StrategyColumn;

/// The grid's columns, from left to right.
///
/// - `user_columns` holds the user's strategy as opened and as last edited. They are merged unless the edit changed it.
/// - `chosen` is the column of the run on screen, which can be a preset or one of `user_columns`. It is always included
///   unchanged, so that one cell reproduces that run exactly.
/// - `shared_timeout` is `None` if the presets keep their own timeouts.
pub(super) fn list_columns(
    presets: &ShownPresets,
    user_columns: &[StrategyColumn],
    chosen: &StrategyColumn,
    model_rewords: bool,
    shared_timeout: Option<SimDuration>,
) -> Vec<StrategyColumn> {
    let mut columns = preset_columns(presets, shared_timeout);

    if model_rewords {
        // Leave out each strategy whose outcome would be a guess. For example, a `PerIntent` key that is neither hashed
        // nor pinned leaves open whether a reworded retry carries the old key or a new one.
        columns.retain(|column| !column.is_ambiguous_under_rewording());
        // A rewording breaks a hashed key but not a pinned one. To show that, the grid needs a hashed key.
        let has_hashed_key = columns.iter().chain(user_columns).chain([chosen]).any(StrategyColumn::is_hashed);
        if !has_hashed_key {
            columns.push(StrategyColumn::hashed().with_timeout(shared_timeout));
        }
    }

    for column in user_columns {
        if column == chosen {
            // Add it unchanged, in its place among the user's columns.
            replace_or_push(&mut columns, column.clone());
            continue;
        }
        if model_rewords && column.is_ambiguous_under_rewording() {
            continue;
        }

        if is_preset(presets, &column.strategy) {
            // Suppose that the user opened "naive retry", and the presets now wait 10 s. The opened copy must wait 10 s
            // too, so that it is merged with the preset's column.
            replace_or_push(&mut columns, column.clone().with_timeout(shared_timeout));
        } else {
            replace_or_push(&mut columns, column.clone());
        }
    }

    // In a merge, the later column wins. So merge the chosen column last, even if it was already added, to keep its
    // kind of key.
    replace_or_push(&mut columns, chosen.clone());
    columns
}

/// The listed presets, followed by all other built-in strategies if `every_strategy` is set.
fn preset_columns(presets: &ShownPresets, timeout: Option<SimDuration>) -> Vec<StrategyColumn> {
    let extra_presets = if presets.every_strategy { Strategy::known() } else { &[] };
    let mut columns = Vec::new();
    for preset in presets.strategies.iter().chain(extra_presets) {
        let column = StrategyColumn::of_preset(preset).with_timeout(timeout);
        if index_to_merge_with(&columns, &column).is_none() {
            columns.push(column);
        }
    }
    columns
}

/// Whether `strategy` is one of the `presets`, with none of its settings changed.
fn is_preset(presets: &ShownPresets, strategy: &Strategy) -> bool {
    // This is `==`, except that `pinned-key` also equals its older form, `pinned-intent-key`.
    presets.strategies.iter().any(|preset| Policy::is_same_column(preset, strategy))
}

/// Merges `column` with an existing column by overwriting it, or else adds `column` on the right.
fn replace_or_push(columns: &mut Vec<StrategyColumn>, column: StrategyColumn) {
    match index_to_merge_with(columns, &column) {
        Some(index) => columns[index] = column,
        None => columns.push(column),
    }
}

/// Finds the column with an equal strategy.
fn index_to_merge_with(columns: &[StrategyColumn], column: &StrategyColumn) -> Option<usize> {
    let same_strategy = columns.iter().position(|other| other.strategy == column.strategy);
    // The preset `pinned-key` is also merged with its older form, if their timeouts are equal.
    same_strategy.or_else(|| columns.iter().position(|other| other.is_same_pinned_key_preset(column)))
}
