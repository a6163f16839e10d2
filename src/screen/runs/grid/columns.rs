//! The columns of a grid: each a strategy with the source of its key.
//!
//! The preset strategies come first, and the user's *own* strategies follow. For example, a custom strategy with a
//! timeout of 10 s gives five columns: the four presets, now also with 10 s, and the custom one.
//!
//! The *recipe* is the preset with the pinned key. Its two names, `pinned-key` and `pinned-intent-key`, share one
//! column. A *rewording* is the circumstance in which the model retries with other words.

use retryscope_core::internal::spec::{KeySource, Parts, Policy, RunSpec};
use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::{SimDuration, Strategy};

use super::Sets;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Column {
    pub(super) strategy: Strategy,
    pub(super) key: ColumnKey,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ColumnKey {
    /// The recipe's key. Each run sets it up anew, because its material arguments depend on what the model rewords.
    PinnedPerRun,
    /// Every run of the column makes its key in this way.
    Given(KeySource),
}

/// The preset columns of `sets`, and then the user's `own`. Those are the columns of the scenario as it was opened,
/// as it was edited, and last of the current run. Each replaces an equivalent column, such as a preset, or is appended.
///
/// The presets take the `timeout`, if there is one, so that none looks safe merely because it waits longer.
pub(super) fn list(sets: &Sets, own: &[Column], has_rewording: bool, timeout: Option<SimDuration>) -> Vec<Column> {
    let extra_presets = if sets.every_strategy { Strategy::known() } else { &[] };
    let mut columns: Vec<Column> = Vec::new();
    for preset in sets.strategies.iter().chain(extra_presets) {
        let column = Column::of_preset(preset).with_timeout(timeout);
        if position_of_equivalent(&columns, &column).is_none() {
            columns.push(column);
        }
    }

    // A rewording is what tells a hashed key from a pinned one, so the grid then needs a column with a hashed key.
    if has_rewording {
        columns.retain(|column| !column.is_ambiguous_under_rewording());
        if !columns.iter().chain(own).any(Column::is_hashed) {
            let Policy { strategy, key } = Policy::hashed();
            columns.push(Column { strategy, key: ColumnKey::Given(key) }.with_timeout(timeout));
        }
    }

    let current_column = own.last();
    for column in own {
        // The current run always gets its column, unchanged.
        if Some(column) == current_column {
            replace_or_push(&mut columns, column.clone());
            continue;
        }
        if has_rewording && column.is_ambiguous_under_rewording() {
            continue;
        }

        // If the user opened a preset and then edited it, the original takes the new timeout like every other preset.
        let is_preset = sets.strategies.iter().any(|preset| Policy::is_same_column(preset, &column.strategy));
        let column = if is_preset { column.clone().with_timeout(timeout) } else { column.clone() };
        replace_or_push(&mut columns, column);
    }
    columns
}

fn replace_or_push(columns: &mut Vec<Column>, column: Column) {
    match position_of_equivalent(columns, &column) {
        Some(index) => columns[index] = column,
        None => columns.push(column),
    }
}

/// Finds a column that would look like `column` on screen: the same strategy, or the recipe under its other name.
fn position_of_equivalent(columns: &[Column], column: &Column) -> Option<usize> {
    let same_strategy = columns.iter().position(|other| other.strategy == column.strategy);
    same_strategy.or_else(|| columns.iter().position(|other| other.is_same_recipe(column)))
}

impl Column {
    pub(super) fn of_run(run: &RunSpec) -> Self {
        let Policy { strategy, key } = run.policy();
        // A strategy counts as the recipe even with another timeout. But its key must be the one that `pin_key` gives,
        // and not, for example, a pinned key with a custom lifetime.
        let with_usual_timeout = Strategy { timeout: Policy::recipe().strategy.timeout, ..strategy.clone() };
        let is_recipe = Policy::stands_for_recipe(&with_usual_timeout) && *run.with(Parts::pin_key).key() == key;
        let key = if is_recipe { ColumnKey::PinnedPerRun } else { ColumnKey::Given(key) };
        Self { strategy, key }
    }

    fn of_preset(strategy: &Strategy) -> Self {
        let Policy { strategy, key } = Policy::of_preset(strategy);
        let key = if Policy::stands_for_recipe(&strategy) { ColumnKey::PinnedPerRun } else { ColumnKey::Given(key) };
        Self { strategy, key }
    }

    /// Replaces the timeout, unless the strategy has SDK retries (`transport`), which its own timeout has to outlast.
    fn with_timeout(mut self, timeout: Option<SimDuration>) -> Self {
        if let Some(timeout) = timeout
            && self.strategy.transport.is_none()
        {
            self.strategy.timeout = timeout;
        }
        self
    }

    /// Whether both columns are the recipe, and have the same timeout.
    fn is_same_recipe(&self, other: &Self) -> bool {
        let both_are_recipe = self.key == ColumnKey::PinnedPerRun && other.key == ColumnKey::PinnedPerRun;
        both_are_recipe && self.strategy.timeout == other.strategy.timeout
    }

    fn is_hashed(&self) -> bool {
        matches!(&self.key, ColumnKey::Given(key) if key.is_hashed())
    }

    /// Whether the strategy leaves open which key a reworded retry carries. With a bare `per-intent` key, the harness
    /// could resend its first key, or compute another from the new words.
    fn is_ambiguous_under_rewording(&self) -> bool {
        matches!(&self.key, ColumnKey::Given(key) if !key.defines_reworded_retry(&self.strategy))
    }
}
