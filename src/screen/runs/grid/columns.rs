//! The columns of a grid: each a strategy with the source of its key.

use retryscope_core::internal::spec::{KeySource, Parts, Policy, RunSpec};

use super::Sets;
use crate::model::by_name::Preset as _;
use crate::model::{Strategy, number};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Column {
    pub(super) strategy: Strategy,
    /// `None` for the recipe, whose material arguments depend on the words that the model changes in each run.
    pub(super) key: Option<KeySource>,
}

impl Column {
    pub(super) fn of_run(run: &RunSpec) -> Self {
        let Policy { strategy, key } = run.policy();
        let is_recipe = Policy::stands_for_recipe(&strategy) && *run.with(Parts::pin_key).key() == key;
        Self { strategy, key: (!is_recipe).then_some(key) }
    }

    fn of_preset(strategy: &Strategy) -> Self {
        let Policy { strategy, key } = Policy::of_preset(strategy);
        Self { key: (!Policy::stands_for_recipe(&strategy)).then_some(key), strategy }
    }

    const fn is_recipe(&self) -> bool {
        self.key.is_none()
    }

    fn is_hashed(&self) -> bool {
        self.key.as_ref().is_some_and(KeySource::is_hashed)
    }

    fn decides_rewording(&self) -> bool {
        self.key.as_ref().is_none_or(|key| key.decides_rewording(&self.strategy))
    }
}

/// The columns of `sets`, and then the user's `own`. The last of those is the current one, and is always included.
///
/// Under a rewording, a hashed key is added, and a key that could be either pinned or hashed is left out.
pub(super) fn list(sets: &Sets, own: &[Column], has_rewording: bool) -> Vec<Column> {
    let more = if sets.every_strategy { Strategy::known() } else { &[] };
    let mut columns: Vec<Column> = Vec::new();
    for preset in sets.strategies.iter().chain(more) {
        number::place(
            &mut columns,
            |column| Policy::is_same_column(&column.strategy, preset),
            || Column::of_preset(preset),
        );
    }
    if has_rewording {
        columns.retain(Column::decides_rewording);
        if !columns.iter().chain(own).any(Column::is_hashed) {
            let Policy { strategy, key } = Policy::hashed();
            columns.push(Column { strategy, key: Some(key) });
        }
    }

    let is_current = |column: &Column| Some(column) == own.last();
    for column in own.iter().filter(|column| !has_rewording || column.decides_rewording() || is_current(column)) {
        // Nobody could tell two columns with one strategy apart, or the recipe's two names. The user's own stays.
        let same_strategy = columns.iter().position(|other| other.strategy == column.strategy);
        match same_strategy.or_else(|| columns.iter().position(|other| other.is_recipe() && column.is_recipe())) {
            Some(index) => columns[index] = column.clone(),
            None => columns.push(column.clone()),
        }
    }
    columns
}
