//! Chooses the columns of the grid of runs: the preset strategies, and then the user's own.
//!
//! For example, a custom strategy with a timeout of 10 s gives five columns: four presets and the custom one. With a
//! `preset_timeout` of 10 s, the presets wait just as long, so that none looks safe merely because it waits longer.

use retryscope_core::internal::spec::Policy;
use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::{SimDuration, Strategy};

use super::Sets;
use super::column::StrategyColumn;

/// The grid's columns, from left to right.
///
/// - `user_columns` has the user's strategy twice: as opened, and as last edited.
/// - `selected` is the strategy of the run on screen, which can be a preset or one of `user_columns`.
/// - `preset_timeout` is the user's latest timeout, or `None` if the presets keep their own.
pub(super) fn list_columns(
    presets: &Sets,
    user_columns: &[StrategyColumn],
    selected: &StrategyColumn,
    model_rewords: bool,
    preset_timeout: Option<SimDuration>,
) -> Vec<StrategyColumn> {
    let mut columns = preset_columns(presets, preset_timeout);

    if model_rewords {
        // Some strategies say only that all attempts share a key (`per-intent`), and not whether that key is hashed or
        // pinned. A reworded retry could then carry the old key or a new one. The outcome would be a guess, so leave
        // those strategies out.
        columns.retain(|column| !column.is_ambiguous_under_rewording());
        // A rewording breaks a hashed key but not a pinned one. To show that, the grid needs a hashed key.
        if !columns.iter().chain(user_columns).chain([selected]).any(StrategyColumn::is_hashed) {
            columns.push(StrategyColumn::hashed().with_timeout(preset_timeout));
        }
    }

    // Add the user's strategies. A strategy that already has a column does not get a second one.
    for column in user_columns.iter().chain([selected]) {
        // The run on screen needs a cell, so its strategy is never left out or changed.
        if column == selected {
            replace_or_push(&mut columns, column.clone());
            continue;
        }
        if model_rewords && column.is_ambiguous_under_rewording() {
            continue;
        }

        // If the user's strategy is just a preset, give it the same timeout as the other presets, so that it merges
        // with that preset's column. Otherwise, opening "naive retry" and editing the timeout would give two
        // "naive retry" columns, because the version as opened still has the old timeout.
        let column = if is_preset(presets, &column.strategy) {
            column.clone().with_timeout(preset_timeout)
        } else {
            column.clone()
        };
        replace_or_push(&mut columns, column);
    }
    columns
}

fn preset_columns(presets: &Sets, timeout: Option<SimDuration>) -> Vec<StrategyColumn> {
    let extra_presets = if presets.every_strategy { Strategy::known() } else { &[] };
    let mut columns = Vec::new();
    for preset in presets.strategies.iter().chain(extra_presets) {
        let column = StrategyColumn::of_preset(preset).with_timeout(timeout);
        if position_of(&columns, &column).is_none() {
            columns.push(column);
        }
    }
    columns
}

/// Whether `strategy` is one of the `presets`, with none of its settings changed.
fn is_preset(presets: &Sets, strategy: &Strategy) -> bool {
    presets.strategies.iter().any(|preset| Policy::is_same_column(preset, strategy))
}

fn replace_or_push(columns: &mut Vec<StrategyColumn>, column: StrategyColumn) {
    match position_of(columns, &column) {
        Some(index) => columns[index] = column,
        None => columns.push(column),
    }
}

/// Finds the column with the same strategy. The preset with a pinned key also matches under its other name:
/// `pinned-key` and `pinned-intent-key` share a column if their timeouts are equal.
fn position_of(columns: &[StrategyColumn], column: &StrategyColumn) -> Option<usize> {
    let same_strategy = columns.iter().position(|other| other.strategy == column.strategy);
    same_strategy.or_else(|| columns.iter().position(|other| other.is_same_pinned_key_preset(column)))
}
