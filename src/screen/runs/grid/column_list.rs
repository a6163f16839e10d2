//! Chooses the columns of the grid of runs: the preset strategies, and then the user's own.
//!
//! For example, the user's strategy "mine" gives five columns: four presets and "mine". If "mine" times out after 10 s,
//! the presets can be given that timeout too, so that none looks safe by waiting longer. This is the *shared timeout*.
//!
//! A [`StrategyColumn`] holds a strategy, and the kind of its key, such as hashed or pinned. No strategy is listed
//! twice. If one is added again, the new column *replaces* the existing column, in the same position:
//!
//! | Existing column | New column | Result |
//! |---|---|---|
//! | "mine" with a hashed key | "mine" with a pinned key | Replaced, if the name and all other settings are equal |
//! | `pinned-key` | `hashed-key` | Two columns, because the names differ |
//! | `naive-retry` with 30 s | `naive-retry` with 10 s | Two columns, because the timeouts differ |
//!
//! There is one exception. `pinned-key` and its older form, `pinned-intent-key`, count as one preset despite their
//! names.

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

    // If a `PerIntent` key is neither hashed nor pinned, a reworded retry could carry the old key or a new one. Such a
    // column's outcomes would be guesses, so it is left out if the model rewords.
    let is_left_out = |column: &StrategyColumn| model_rewords && column.is_ambiguous_under_rewording();
    columns.retain(|column| !is_left_out(column));

    if model_rewords {
        // A rewording breaks a hashed key but not a pinned one. To show that, the grid needs a hashed key.
        let has_hashed_key = columns.iter().chain(user_columns).chain([chosen]).any(StrategyColumn::is_hashed);
        if !has_hashed_key {
            columns.push(StrategyColumn::hashed().with_timeout(shared_timeout));
        }
    }

    for column in user_columns {
        if column == chosen {
            // This only reserves the chosen column's position. The column is added again after the loop.
            replace_or_push(&mut columns, column.clone());
        } else if !is_left_out(column) {
            // A preset gets the shared timeout even if the user opened it. Otherwise, `naive-retry` could appear twice:
            // with the shared 10 s, and with its own 30 s.
            let new_timeout = if is_preset(presets, &column.strategy) { shared_timeout } else { None };
            replace_or_push(&mut columns, column.clone().with_timeout(new_timeout));
        }
    }

    // Add the chosen column last, so that no other column can replace it.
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

/// Whether `strategy` is one of the `presets`, with none of its settings changed.
fn is_preset(presets: &ShownPresets, strategy: &Strategy) -> bool {
    // Unlike `==`, this comparison also matches `pinned-key` with `pinned-intent-key`.
    presets.strategies.iter().any(|preset| Policy::is_same_strategy(preset, strategy))
}

/// Replaces the column that has the same strategy, or else adds `column` on the right.
fn replace_or_push(columns: &mut Vec<StrategyColumn>, column: StrategyColumn) {
    match index_of_same_strategy(columns, &column) {
        Some(index) => columns[index] = column,
        None => columns.push(column),
    }
}

/// Finds the column whose strategy has the same name and settings. Failing that, `pinned-key` and `pinned-intent-key`
/// match each other, if their timeouts are equal.
fn index_of_same_strategy(columns: &[StrategyColumn], column: &StrategyColumn) -> Option<usize> {
    let exact_match = columns.iter().position(|other| other.strategy == column.strategy);
    exact_match.or_else(|| columns.iter().position(|other| other.is_same_pinned_key_preset(column)))
}
