//! The columns of a grid: each a strategy with the source of its key.
//!
//! The *recipe* is the pinned key. Its two preset names, `pinned-key` and `pinned-intent-key`, share one column.

use retryscope_core::internal::spec::{KeySource, Parts, Policy, RunSpec};
use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::{SimDuration, Strategy};

use super::Sets;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Column {
    pub(super) strategy: Strategy,
    /// `None` for the recipe, whose material arguments depend on the words that the model changes in each run.
    pub(super) key: Option<KeySource>,
}

impl Column {
    pub(super) fn of_run(run: &RunSpec) -> Self {
        let Policy { strategy, key } = run.policy();
        // The recipe with another timeout is still the recipe. One with other settings for its key is not.
        let with_usual_timeout = Strategy { timeout: Policy::recipe().strategy.timeout, ..strategy.clone() };
        let is_recipe = Policy::stands_for_recipe(&with_usual_timeout) && *run.with(Parts::pin_key).key() == key;
        Self { strategy, key: (!is_recipe).then_some(key) }
    }

    fn of_preset(strategy: &Strategy) -> Self {
        let Policy { strategy, key } = Policy::of_preset(strategy);
        Self { key: (!Policy::stands_for_recipe(&strategy)).then_some(key), strategy }
    }

    /// A strategy with SDK retries keeps its timeout, which has to outlast those.
    fn with_timeout(mut self, timeout: Option<SimDuration>) -> Self {
        if let Some(timeout) = timeout
            && self.strategy.transport.is_none()
        {
            self.strategy.timeout = timeout;
        }
        self
    }

    /// Whether both are the recipe with one timeout, under either of its names.
    fn is_same_recipe(&self, other: &Self) -> bool {
        self.key.is_none() && other.key.is_none() && self.strategy.timeout == other.strategy.timeout
    }

    fn is_hashed(&self) -> bool {
        self.key.as_ref().is_some_and(KeySource::is_hashed)
    }

    /// Whether it is known what this key does if the model rewords a retry.
    fn decides_rewording(&self) -> bool {
        self.key.as_ref().is_none_or(|key| key.decides_rewording(&self.strategy))
    }
}

/// The columns of `sets`, and then the user's `own`. The last of those is the current one, and is always included.
///
/// Under a rewording, a hashed key is added, and a key that could be either pinned or hashed is left out. The
/// presets take the `timeout`, if there is one, so that none looks safe merely because it waits longer.
pub(super) fn list(sets: &Sets, own: &[Column], has_rewording: bool, timeout: Option<SimDuration>) -> Vec<Column> {
    let more = if sets.every_strategy { Strategy::known() } else { &[] };
    let mut columns: Vec<Column> = Vec::new();
    for preset in sets.strategies.iter().chain(more) {
        let column = Column::of_preset(preset).with_timeout(timeout);
        if !columns.iter().any(|other| other.strategy == column.strategy || other.is_same_recipe(&column)) {
            columns.push(column);
        }
    }

    if has_rewording {
        columns.retain(Column::decides_rewording);
        if !columns.iter().chain(own).any(Column::is_hashed) {
            let Policy { strategy, key } = Policy::hashed();
            columns.push(Column { strategy, key: Some(key) }.with_timeout(timeout));
        }
    }

    for column in own {
        let is_current = Some(column) == own.last();
        let is_undecided = has_rewording && !column.decides_rewording();
        if is_undecided && !is_current {
            continue;
        }

        // A preset from which the user's edit started follows that edit's timeout, like the other presets.
        let is_preset =
            !is_current && sets.strategies.iter().any(|preset| Policy::is_same_column(preset, &column.strategy));
        let column = if is_preset { column.clone().with_timeout(timeout) } else { column.clone() };

        // Nobody could tell two columns with one strategy apart, or the recipe's two names. The user's own stays.
        let same_strategy = columns.iter().position(|other| other.strategy == column.strategy);
        match same_strategy.or_else(|| columns.iter().position(|other| other.is_same_recipe(&column))) {
            Some(index) => columns[index] = column,
            None => columns.push(column),
        }
    }
    columns
}
