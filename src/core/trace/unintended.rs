//! Finds an *unintended* charge: one whose arguments differ from its task's in more than
//! [wording](crate::model::wording).
//!
//! For example, a request for $25 is lost, and the retry asks for $99.99. The task then has one charge, but the report
//! "completed" is a false success.

use std::collections::BTreeSet;

use super::world::Charge;
use super::{OutcomeKind, Trace};
use crate::model::wording::{drift_changes_operation, model_changes_operation};

impl Trace {
    /// The first unintended charge. Always `None` for an observed run, which shows what was sent, but not what was
    /// intended.
    pub fn unintended_charge(&self) -> Option<&Charge> {
        self.unintended_charges().next()
    }

    pub(super) fn unintended_charges(&self) -> impl Iterator<Item = &Charge> {
        let charges = if self.observed().is_some() { &[] } else { self.ledger() };
        // A charge without a task was in the ledger before the run.
        charges.iter().filter(|charge| charge.task.is_some() && !self.unintended_arguments(charge).is_empty())
    }

    /// The names of the arguments that make a charge unintended.
    pub(crate) fn unintended_arguments(&self, charge: &Charge) -> Vec<&str> {
        let task = self.task_of(charge.agent);
        let sent = self.args(charge.args);
        if *sent == task.args {
            return Vec::new();
        }

        let material = self.spec().key_source_of(charge.agent).listed_material();
        // Workers that share a record also send each other's arguments, so look at every agent's drift.
        let drifts = || self.agents().filter_map(|agent| self.strategy_of(agent).drift.as_ref());
        let changes_operation = |name: &str| match sent.map().get(name) {
            Some(value) if drifts().any(|drift| drift.args.get(name) == Some(value)) => {
                drift_changes_operation(task, material, name, value)
            }
            value => model_changes_operation(task, name, value),
        };
        let names: BTreeSet<&str> = task.args.map().keys().chain(sent.map().keys()).map(String::as_str).collect();
        names.into_iter().filter(|name| changes_operation(name)).collect()
    }

    /// Like [`Self::kinds`], but "completed" is a false success if the task's only charge is unintended.
    pub(crate) fn kinds_checking_arguments(&self) -> Vec<OutcomeKind> {
        let mut kinds = self.kinds();
        for charge in self.unintended_charges() {
            for (agent, kind) in self.agents().zip(&mut kinds) {
                if *kind == OutcomeKind::Right && charge.task == Some(self.task_id_of(agent)) {
                    *kind = OutcomeKind::FalseSuccess;
                }
            }
        }
        kinds
    }

    /// The worst of [`Self::kinds_checking_arguments`].
    pub(crate) fn worst_checking_arguments(&self) -> OutcomeKind {
        self.kinds_checking_arguments().into_iter().max().unwrap_or(OutcomeKind::HonestUnknown)
    }
}
