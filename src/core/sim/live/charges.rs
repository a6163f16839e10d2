//! The charges of a run with real clients, including those that existed before the run.
//!
//! | Place | Holds | Provides |
//! |---|---|---|
//! | `scenario.contract.ledger` | The earlier charges | Their arguments |
//! | `recorder.ledger` | The run's own charges | Their calls, keys and times |
//! | `simulator.store` | Both | The ids, and the fields that lookups query |
//!
//! The earlier charges get the lowest ids. If the scenario's contract lists two, the run's own first charge has the id
//! with index 2, but is row 0 of [`LiveSimulator::charges`].

use super::{Charge, Entry, LiveSimulator};
use crate::model::contract::PriorCharge;
use crate::model::task::Args;
use crate::model::{AgentId, Time};
use crate::sim::store::LedgerRow;
use crate::trace::{ChargeId, EventKind, Key};

/// The contents of a [`Charge`], without copying them.
pub(super) struct ChargeRef<'a> {
    pub(super) args: &'a Args,
    key: Option<Key>,
    at: Time,
}

impl LiveSimulator {
    /// Stores the charges from before the run, so that lookups can find them.
    pub(super) fn load_existing_charges(&mut self) {
        for n in 0..self.scenario.contract.ledger.len() {
            let PriorCharge(args) = &self.scenario.contract.ledger[n];
            // Charges that a lookup cannot tell apart share this number, such as two charges of $49.00 to `acme`.
            let look_alike_id = Some(self.interner.intern_look_alike(args));
            let charge = self.simulator.store.commit(LedgerRow { look_alike_id, committed_at: None, key: None });
            self.log_event(AgentId(0), EventKind::ChargeExisted { charge });
        }
    }

    /// The rows of the ledger, one for each charge that was made in this run, in order. Charges from before the run
    /// have no row, so use [`LiveSimulator::charge`] to find a charge by its id.
    pub fn charges(&self) -> &[Entry] {
        &self.recorder.ledger
    }

    /// The number of charges per task. After the run ends, tasks that never took effect are included as zeros.
    pub fn charged_each(&self) -> &[u32] {
        &self.recorder.charges_per_task
    }

    /// A charge as a client sees it. Unlike a row of the ledger, it includes the arguments and the key's text.
    pub fn charge(&self, id: ChargeId) -> Option<Charge> {
        let ChargeRef { args, key, at } = self.charge_ref(id)?;
        Some(Charge { id, args: args.clone(), key: key.map(|key| self.recorder.trace.key_text(key)), at })
    }

    pub(super) fn charge_ref(&self, id: ChargeId) -> Option<ChargeRef<'_>> {
        let existing_charges = &self.scenario.contract.ledger;
        if let Some(PriorCharge(args)) = existing_charges.get(id.index()) {
            return Some(ChargeRef { args, key: None, at: Time::ZERO });
        }
        let entry = self.recorder.ledger.get(id.index() - existing_charges.len())?;
        Some(ChargeRef { args: self.call_args(entry.call as usize), key: entry.key, at: entry.at })
    }
}
