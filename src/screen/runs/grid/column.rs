//! The columns of the grid of runs: the preset strategies, and then the user's own.

use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::{Scenario, SimDuration, Strategy};

use super::Sets;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct StrategyColumn {
    pub(super) strategy: Strategy,
    /// Whether this is the preset with a pinned key. Each of its runs chooses its own material arguments. For example,
    /// an e-mail's subject is not material if the model rewords it.
    pub(super) pins_each_run: bool,
}

impl StrategyColumn {
    /// The column of a user's run. It counts as `pinned-key` only if both the strategy and the key match that preset.
    pub(super) fn of_spec(spec: &RunSpec) -> Self {
        let strategy = spec.base_scenario().strategy.clone();
        let pins_each_run = is_pinned_key_preset_apart_from_timeout(&strategy) && has_default_pin_options(spec);
        Self { strategy, pins_each_run }
    }

    fn of_preset(strategy: &Strategy) -> Self {
        Self { strategy: strategy.clone(), pins_each_run: strategy.is_pinned_key_preset() }
    }

    fn is_hashed(&self) -> bool {
        self.strategy.hashes_arguments()
    }

    fn is_ambiguous_under_rewording(&self) -> bool {
        !self.pins_each_run && !self.strategy.is_key_known_after_rewording()
    }

    /// Replaces the strategy's timeout. A strategy that calls through a retrying SDK (`transport`) is left unchanged,
    /// because the harness must wait long enough for all of the SDK's retries.
    fn with_timeout(mut self, timeout: Option<SimDuration>) -> Self {
        if let Some(timeout) = timeout
            && self.strategy.transport.is_none()
        {
            self.strategy.timeout = timeout;
        }
        self
    }
}

/// The timeout is ignored, because a grid can give the user's timeout to all its presets.
fn is_pinned_key_preset_apart_from_timeout(strategy: &Strategy) -> bool {
    Strategy { timeout: Strategy::pinned_key_preset().timeout, ..strategy.clone() }.is_pinned_key_preset()
}

/// Whether the key is pinned, and the user has changed none of its options, such as its lifetime.
fn has_default_pin_options(spec: &RunSpec) -> bool {
    // `pin_key` replaces any existing options with the defaults.
    let copy_pinned_with_defaults = spec.edited(Scenario::pin_key);
    spec.key_source() == copy_pinned_with_defaults.key_source()
}

/// The grid's columns, from left to right.
///
/// - `presets` says which preset strategies the grid shows.
/// - `user_columns` holds two versions of the user's strategy: as opened, and as last edited.
/// - `on_screen` is the column of the open run, which can be a preset or one of `user_columns`. It is always included
///   unchanged, so that one cell reproduces that run exactly.
/// - `shared_timeout` is `None` if the presets keep their own timeouts.
///
/// Each strategy has only one column. If two have an equal strategy but different keys, the one that is added later
/// wins. For example, if the user's strategy is just `naive-retry` at 10 s, and the grid [shares](super::build) that
/// timeout, it equals the first column, so there are only four.
pub(super) fn list_columns(
    presets: &Sets,
    user_columns: &[StrategyColumn],
    on_screen: &StrategyColumn,
    model_rewords: bool,
    shared_timeout: Option<SimDuration>,
) -> Vec<StrategyColumn> {
    let mut columns = preset_columns(presets, shared_timeout);
    let mut user_columns: Vec<&StrategyColumn> = user_columns.iter().collect();

    if model_rewords {
        // Leave out any column that says only `"key": "per-intent"`. Its reworded retry could carry the old key or a
        // new hash, so its outcomes would be guesses.
        columns.retain(|column| !column.is_ambiguous_under_rewording());
        user_columns.retain(|column| *column == on_screen || !column.is_ambiguous_under_rewording());

        // A rewording breaks a hashed key but not a pinned one. To show that, the grid needs a hashed key.
        let has_hashed_key = on_screen.is_hashed()
            || columns.iter().any(StrategyColumn::is_hashed)
            || user_columns.iter().any(|column| column.is_hashed());
        if !has_hashed_key {
            columns.push(StrategyColumn::of_preset(Strategy::hashed_key_preset()).with_timeout(shared_timeout));
        }
    }

    for column in user_columns {
        // An unchanged preset gets the shared timeout even if it came from the user's file, so that it appears only
        // once. For example, the user opens `naive-retry` at 30 s, and edits it into "mine" at 10 s. The opened
        // `naive-retry` gets 10 s too, and so merges with the first column instead of adding a sixth.
        let takes_shared_timeout = column != on_screen && is_unchanged_preset(presets, &column.strategy);
        let column = if takes_shared_timeout { column.clone().with_timeout(shared_timeout) } else { column.clone() };
        replace_or_push(&mut columns, column);
    }

    // Add the column on screen last, so that its key wins. For example, if two versions of "mine" differ only in their
    // key, the grid keeps the version that is on screen.
    replace_or_push(&mut columns, on_screen.clone());
    columns
}

/// The columns of `presets.strategies`. With `every_strategy`, all other built-in strategies follow them.
fn preset_columns(presets: &Sets, timeout: Option<SimDuration>) -> Vec<StrategyColumn> {
    let mut shown: Vec<&Strategy> = presets.strategies.iter().collect();
    if presets.every_strategy {
        shown.extend(Strategy::plain_presets());
    }
    let mut columns = Vec::new();
    for preset in shown {
        let column = StrategyColumn::of_preset(preset).with_timeout(timeout);
        if index_of_equal_strategy(&column, &columns).is_none() {
            columns.push(column);
        }
    }
    columns
}

/// Whether `strategy` is one of `presets.strategies`, and still has all its default settings.
fn is_unchanged_preset(presets: &Sets, strategy: &Strategy) -> bool {
    presets.strategies.iter().any(|preset| preset.shares_column_with(strategy))
}

/// Replaces the column that has an equal strategy. If there is none, adds `column` on the right.
fn replace_or_push(columns: &mut Vec<StrategyColumn>, column: StrategyColumn) {
    match index_of_equal_strategy(&column, columns) {
        Some(index) => columns[index] = column,
        None => columns.push(column),
    }
}

/// Finds the column whose strategy has the same name and settings, including the timeout.
fn index_of_equal_strategy(column: &StrategyColumn, columns: &[StrategyColumn]) -> Option<usize> {
    if let Some(index) = columns.iter().position(|other| other.strategy.is_variant_of(&column.strategy)) {
        return Some(index);
    }

    // `pinned-key` and the older `pinned-intent-key` are one preset. They count as equal if their timeouts are equal.
    if !column.pins_each_run {
        return None;
    }
    columns.iter().position(|other| other.pins_each_run && other.strategy.timeout == column.strategy.timeout)
}
