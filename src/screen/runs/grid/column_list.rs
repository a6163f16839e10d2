//! Chooses the columns of the grid of runs: the preset strategies, and then the user's own.
//!
//! For example, a custom strategy with a timeout of 10 s gives five columns: four presets and the custom one. With a
//! `preset_timeout` of 10 s, the presets wait just as long, so that none looks safe merely because it waits longer.
//!
//! A [`StrategyColumn`] holds a strategy, and how its key is made, such as hashed or pinned. The grid has only one
//! column for each strategy. The preset `pinned-key` and its older form, `pinned-intent-key`, count as one strategy.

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
        // Leave out each strategy that does not say whether a reworded retry carries the old key or a new one. Its
        // outcome would be a guess.
        columns.retain(|column| !column.is_ambiguous_under_rewording());
        // A rewording breaks a hashed key but not a pinned one. To show that, the grid needs a hashed key.
        if !columns.iter().chain(user_columns).chain([selected]).any(StrategyColumn::is_hashed) {
            columns.push(StrategyColumn::hashed().with_timeout(preset_timeout));
        }
    }

    for column in user_columns {
        // The selected strategy is never left out or changed.
        let is_selected = column == selected;
        if !is_selected && model_rewords && column.is_ambiguous_under_rewording() {
            continue;
        }

        // A preset that the user has opened gets the same timeout as the other presets. Otherwise, opening
        // "naive retry" and editing the timeout to 10 s would give two "naive retry" columns, with 30 s and with 10 s.
        let takes_preset_timeout = !is_selected && is_preset(presets, &column.strategy);
        let column = if takes_preset_timeout { column.clone().with_timeout(preset_timeout) } else { column.clone() };
        replace_or_push(&mut columns, column);
    }

    // One cell must reproduce the run on screen exactly. So `selected` overwrites any column with its strategy, because
    // that column may make its key in another way.
    replace_or_push(&mut columns, selected.clone());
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

/// Whether `strategy` is one of the `presets`, with none of its settings changed. Either form of `pinned-key` counts.
fn is_preset(presets: &Sets, strategy: &Strategy) -> bool {
    presets.strategies.iter().any(|preset| Policy::is_same_column(preset, strategy))
}

/// Overwrites the column that has the same strategy, or else adds `column` on the right.
fn replace_or_push(columns: &mut Vec<StrategyColumn>, column: StrategyColumn) {
    match position_of(columns, &column) {
        Some(index) => columns[index] = column,
        None => columns.push(column),
    }
}

/// Finds the column with an equal strategy, or else the other form of `pinned-key` with an equal timeout.
fn position_of(columns: &[StrategyColumn], column: &StrategyColumn) -> Option<usize> {
    let same_strategy = columns.iter().position(|other| other.strategy == column.strategy);
    same_strategy.or_else(|| columns.iter().position(|other| other.is_same_pinned_key_preset(column)))
}
