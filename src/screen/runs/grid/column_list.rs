//! Chooses the columns of the grid of runs: the preset strategies, and then the user's own.
//!
//! For example, the user's strategy "mine" gives five columns: four presets and "mine". If "mine" times out after 10 s,
//! the presets can be given that timeout too, so that none looks safe by waiting longer. This is the *shared timeout*.

use retryscope_core::internal::spec::Policy;
use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::{SimDuration, Strategy};

use super::Sets as ShownPresets;
use super::column::StrategyColumn;

/// The grid's columns, from left to right.
///
/// - `user_columns` holds two versions of the user's strategy: as opened, and as last edited.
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
    let mut user_columns: Vec<&StrategyColumn> = user_columns.iter().collect();

    if model_rewords {
        // If a `PerIntent` key is neither hashed nor pinned, a reworded retry could carry the old key or a new one.
        // Such a column's outcomes would be guesses, so it is left out.
        columns.retain(|column| !column.is_ambiguous_under_rewording());
        user_columns.retain(|column| *column == chosen || !column.is_ambiguous_under_rewording());

        // A rewording breaks a hashed key but not a pinned one. To show that, the grid needs a hashed key.
        let has_hashed_key =
            columns.iter().chain(user_columns.iter().copied()).chain([chosen]).any(StrategyColumn::is_hashed);
        if !has_hashed_key {
            columns.push(StrategyColumn::hashed().with_timeout(shared_timeout));
        }
    }

    for column in user_columns {
        // A preset gets the shared timeout even if the user opened it. Otherwise, `naive-retry` could appear twice:
        // with the shared 10 s, and with its own 30 s.
        let is_unchosen_preset = column != chosen && is_unchanged_preset(presets, &column.strategy);
        let column = if is_unchosen_preset { column.clone().with_timeout(shared_timeout) } else { column.clone() };
        replace_or_push(&mut columns, column);
    }

    // Add the chosen column last, because the loop may have replaced it. For example, the user has chosen "mine" as it
    // was opened, with a hashed key, and the edited version differs only by a pinned key.
    replace_or_push(&mut columns, chosen.clone());
    columns
}

/// The columns of `presets.strategies`. If the grid shows every built-in strategy, the remaining ones follow.
fn preset_columns(presets: &ShownPresets, timeout: Option<SimDuration>) -> Vec<StrategyColumn> {
    let extra_presets = if presets.every_strategy { Strategy::known() } else { &[] };
    let mut columns = Vec::new();
    for preset in presets.strategies.iter().chain(extra_presets) {
        let column = StrategyColumn::of_preset(preset).with_timeout(timeout);
        if index_of_same_strategy(&columns, &column).is_none() {
            columns.push(column);
        }
    }
    columns
}

fn is_unchanged_preset(presets: &ShownPresets, strategy: &Strategy) -> bool {
    presets.strategies.iter().any(|preset| Policy::is_same_strategy(preset, strategy))
}

/// Replaces the column that has the same strategy, or else adds `column` on the right.
fn replace_or_push(columns: &mut Vec<StrategyColumn>, column: StrategyColumn) {
    match index_of_same_strategy(columns, &column) {
        Some(index) => columns[index] = column,
        None => columns.push(column),
    }
}

/// Finds the column whose strategy has the same name and settings, whether its key is hashed or pinned.
///
/// Failing that, `pinned-key` matches its older form, `pinned-intent-key`, if their timeouts are equal.
/// `Policy::is_same_strategy` would match those two only with their default timeout, and not with a shared one.
fn index_of_same_strategy(columns: &[StrategyColumn], column: &StrategyColumn) -> Option<usize> {
    let exact_match = columns.iter().position(|other| other.strategy == column.strategy);
    exact_match.or_else(|| columns.iter().position(|other| other.is_same_pinned_key_preset(column)))
}
