//! Chooses the columns of the grid of runs: the preset strategies, and then the user's own.
//!
//! The presets normally wait 30 s. They can get the user's timeout instead, so that none looks safe by waiting longer.
//! This is the *shared timeout*. Suppose that it is 10 s:
//!
//! | The user's strategy | Columns |
//! |---|---|
//! | "mine" | Five: the four presets at 10 s, and "mine" |
//! | `naive-retry` at 10 s | Four, because it equals the first preset |
//! | `naive-retry` at 30 s, not on screen | Four, because it is a preset, and so gets the 10 s too |
//! | `naive-retry` at 30 s, on screen | Five, because the run on screen must not change |

use retryscope_core::internal::spec::Policy;
use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::{SimDuration, Strategy};

use super::Sets as ShownPresets;
use super::column::{ColumnKey, StrategyColumn};

/// The grid's columns, from left to right.
///
/// - `user_columns` holds two versions of the user's strategy: as opened, and as last edited.
/// - `on_screen` is the column of the open run, which can be a preset or one of `user_columns`. It is always included
///   unchanged, so that one cell reproduces that run exactly.
/// - `shared_timeout` is `None` if the presets keep their own timeouts.
pub(super) fn list_columns(
    presets: &ShownPresets,
    user_columns: &[StrategyColumn],
    on_screen: &StrategyColumn,
    model_rewords: bool,
    shared_timeout: Option<SimDuration>,
) -> Vec<StrategyColumn> {
    let mut columns = preset_columns(presets, shared_timeout);
    let mut user_columns: Vec<&StrategyColumn> = user_columns.iter().collect();

    if model_rewords {
        // If a `PerIntent` key is neither hashed nor pinned, a reworded retry could carry the old key or a new one.
        // Such a column's outcomes would be guesses, so it is left out.
        columns.retain(|column| !column.is_ambiguous_under_rewording());
        user_columns.retain(|column| *column == on_screen || !column.is_ambiguous_under_rewording());

        // A rewording breaks a hashed key but not a pinned one. To show that, the grid needs a hashed key.
        let has_hashed_key =
            columns.iter().chain(user_columns.iter().copied()).chain([on_screen]).any(StrategyColumn::is_hashed);
        if !has_hashed_key {
            columns.push(StrategyColumn::hashed().with_timeout(shared_timeout));
        }
    }

    for column in user_columns {
        let takes_shared_timeout = column != on_screen && is_preset_with_default_settings(presets, &column.strategy);
        let column = if takes_shared_timeout { column.clone().with_timeout(shared_timeout) } else { column.clone() };
        replace_or_push(&mut columns, column);
    }

    // This column goes in last, so that no other replaces it. For example, "mine" is on screen as it was opened, with a
    // hashed key. If the edited version differs only by a pinned key, both versions compete for one place.
    replace_or_push(&mut columns, on_screen.clone());
    columns
}

/// The columns of `presets.strategies`. If the grid shows every built-in strategy, the remaining ones follow.
fn preset_columns(presets: &ShownPresets, timeout: Option<SimDuration>) -> Vec<StrategyColumn> {
    let extra_presets = if presets.every_strategy { Strategy::known() } else { &[] };
    let mut columns = Vec::new();
    for preset in presets.strategies.iter().chain(extra_presets) {
        let column = StrategyColumn::of_preset(preset).with_timeout(timeout);
        if existing_place_of(&column, &columns).is_none() {
            columns.push(column);
        }
    }
    columns
}

fn is_preset_with_default_settings(presets: &ShownPresets, strategy: &Strategy) -> bool {
    presets.strategies.iter().any(|preset| Policy::is_same_strategy(preset, strategy))
}

/// Puts `column` in its existing place, or else adds it on the right.
fn replace_or_push(columns: &mut Vec<StrategyColumn>, column: StrategyColumn) {
    match existing_place_of(&column, columns) {
        Some(index) => columns[index] = column,
        None => columns.push(column),
    }
}

/// Two columns take the same place if their strategies have the same name and settings, including the timeout. It does
/// not matter if one key is hashed and the other pinned.
fn existing_place_of(column: &StrategyColumn, columns: &[StrategyColumn]) -> Option<usize> {
    if let Some(index) = columns.iter().position(|other| other.strategy == column.strategy) {
        return Some(index);
    }

    // One preset has two names, `pinned-key` and the older `pinned-intent-key`. Only their timeouts must match.
    if column.key != ColumnKey::PinnedKeyPreset {
        return None;
    }
    columns
        .iter()
        .position(|other| other.key == ColumnKey::PinnedKeyPreset && other.strategy.timeout == column.strategy.timeout)
}
