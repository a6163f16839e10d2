//! The last check before a matching total passes: could a duplicate have made up for a lost task?
//!
//! For example, a client intends two orders, and the service counts two. The client sent three requests. The first timed
//! out, and the third succeeded without changing the count. Either the third was a retry that the service deduplicated,
//! or the second repeated the first and the service dropped the third.
//!
//! Only a key, a name or the service's own response can show that a request was deduplicated. It is not enough that the
//! request resembles another.

use std::collections::HashSet;

use super::judgement::Judge;
use super::{Delivery, Ledger};
use crate::evidence::Doubt;

impl Judge<'_> {
    /// Why the total may be right by coincidence. `may_have_surplus` says whether a task may have taken effect twice.
    pub(super) fn doubt_about_hidden_loss(&self, may_have_surplus: bool) -> Option<Doubt> {
        let may_hide_repeat = self.may_be_misattributed();
        if (may_hide_repeat || self.has_task_served_twice()) && self.has_late_credit() {
            return Some(Doubt::HiddenLoss);
        }
        if !(may_have_surplus || may_hide_repeat) || !self.has_unexplained_success() {
            return None;
        }
        Some(if self.has_named_task { Doubt::HiddenLoss } else { Doubt::IdenticalTasks })
    }

    /// Whether a task succeeded without changing the count, and got its effect only by a later guess, although nothing
    /// else suggests that the service writes after it responds.
    fn has_late_credit(&self) -> bool {
        let Ledger { attribution, accounts, .. } = self.ledger;
        !attribution.is_asynchronous && accounts.iter().any(|account| account.has_empty_success && account.is_guessed)
    }

    /// Whether a write succeeded without an effect, and nothing shows that the service deduplicated it.
    fn has_unexplained_success(&self) -> bool {
        let tasks = &self.ledger.tasks.all;
        let effective = || self.effective_tasks().map(|task| &tasks[task].identity);
        let keys: HashSet<_> = effective().filter_map(|identity| identity.key).collect();
        let names: HashSet<_> = effective().filter(|it| it.is_named_by_user()).map(|identity| identity.name).collect();
        self.unserved_tasks().any(|task| {
            let identity = &tasks[task].identity;
            let is_linked = names.contains(&identity.name) || identity.key.is_some_and(|key| keys.contains(&key));
            !is_linked && self.deliveries(task).any(Delivery::claims_own_effect)
        })
    }
}
