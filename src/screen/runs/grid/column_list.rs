//! Chooses the columns of the grid of runs: the preset strategies, and then the user's own.
//!
//! For example, a custom strategy with a timeout of 10 s gives five columns: four presets and the custom one. With a
//! `preset_timeout` of 10 s, the presets wait just as long, so that none looks safe merely because it waits longer.

use retryscope_core::internal::spec::Policy;
use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::{SimDuration, Strategy};

use super::Sets;
use super::column::Column;

/// - `sets` says which presets to show.
/// - `own` has the user's strategy twice: as opened, and as last edited.
/// - `selected` is the strategy of the run on screen, which can be a preset or one of `own`.
/// - `preset_timeout` is the user's latest timeout, or `None` if the presets keep their own.
pub(super) fn list_columns(
    sets: &Sets,
    own: &[Column],
    selected: &Column,
    model_rewords: bool,
    preset_timeout: Option<SimDuration>,
) -> Vec<Column> {
    let mut columns = preset_columns(sets, preset_timeout);

    if model_rewords {
        // After a rewording, a `per-intent` key that is neither hashed nor pinned could stay the same or change. The
        // outcome would be a guess, so leave such a strategy out.
        columns.retain(|column| !column.is_ambiguous_under_rewording());
        // A rewording breaks a hashed key but not a pinned one. To show that, the grid needs a hashed key.
        if !columns.iter().chain(own).chain([selected]).any(Column::is_hashed) {
            columns.push(Column::hashed().with_timeout(preset_timeout));
        }
    }

    // A strategy that is already listed keeps its position, so repeats in this loop add no column.
    for column in own.iter().chain([selected]) {
        // The run on screen needs a cell, so its strategy is never left out or changed.
        if column == selected {
            replace_or_push(&mut columns, column.clone());
            continue;
        }
        if model_rewords && column.is_ambiguous_under_rewording() {
            continue;
        }

        // The user may have opened "naive retry" and then edited the timeout. The unedited version would appear as a
        // second "naive retry" with the old timeout, so it takes the new timeout, and merges with the preset's column.
        let column = if is_preset(sets, &column.strategy) {
            column.clone().with_timeout(preset_timeout)
        } else {
            column.clone()
        };
        replace_or_push(&mut columns, column);
    }
    columns
}

fn preset_columns(sets: &Sets, timeout: Option<SimDuration>) -> Vec<Column> {
    let extra_presets = if sets.every_strategy { Strategy::known() } else { &[] };
    let mut columns = Vec::new();
    for preset in sets.strategies.iter().chain(extra_presets) {
        let column = Column::of_preset(preset).with_timeout(timeout);
        if position_of(&columns, &column).is_none() {
            columns.push(column);
        }
    }
    columns
}

/// `is_same_column` is equality, except that it takes `pinned-key` and `pinned-intent-key` as one strategy.
fn is_preset(sets: &Sets, strategy: &Strategy) -> bool {
    sets.strategies.iter().any(|preset| Policy::is_same_column(preset, strategy))
}

fn replace_or_push(columns: &mut Vec<Column>, column: Column) {
    match position_of(columns, &column) {
        Some(index) => columns[index] = column,
        None => columns.push(column),
    }
}

/// Finds the column with the same strategy. The recipe's two names, `pinned-key` and `pinned-intent-key`, count as one.
fn position_of(columns: &[Column], column: &Column) -> Option<usize> {
    let same_strategy = columns.iter().position(|other| other.strategy == column.strategy);
    same_strategy.or_else(|| columns.iter().position(|other| other.is_same_recipe(column)))
}
