//! Finds the moments at which the service separates a key from its effect.
//!
//! A service that does not save the two in one transaction can crash or fail between them. Such a *split* leaves only
//! one of them. For example, under `"recorded": "after"`, a 500 after the commit leaves a charge without its key.

use super::world::Charge;
use super::{Event, EventKind, MessageId, Payload, Trace};
use crate::model::contract::KeyRecording;

/// A crash or an error that has left a key without its effect, or an effect without its key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Split {
    /// What stopped the service.
    pub interruption: Interruption,
    /// What the service had saved by then.
    pub survivor: Survivor,
}

/// What stops a service in the middle of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Interruption {
    /// The service sends no response.
    Crash,
    /// The service responds with a server error.
    Error,
}

/// The half that a [`Split`] leaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Survivor {
    /// The key, without its effect.
    Key,
    /// The effect, without its key.
    Effect,
}

impl Trace {
    /// The split that this event is, if any. Always `None` if the service's contract is unknown.
    pub fn split_by(&self, event: &Event) -> Option<Split> {
        let contract = &self.scenario().contract;
        let (request, interruption) = match event.what {
            EventKind::ServiceCrashed { request, .. } => (request, Interruption::Crash),
            EventKind::Failed { request, replayed: false } => (request, Interruption::Error),
            _ => return None,
        };
        let has_key = matches!(self.message(request).payload, Payload::Request { key: Some(_), .. });
        if !has_key || !self.knows_contract() || !contract.stores_keys() {
            return None;
        }

        let survivor = if self.has_commit_beside(event, request) { Survivor::Effect } else { Survivor::Key };
        let is_split = match (interruption, survivor) {
            (Interruption::Crash, Survivor::Effect) => contract.recorded == KeyRecording::After,
            (Interruption::Crash, Survivor::Key) => contract.recorded == KeyRecording::Before,
            (Interruption::Error, Survivor::Effect) => contract.loses_key_on_error(),
            (Interruption::Error, Survivor::Key) => contract.keeps_key_on_error(),
        };
        is_split.then_some(Split { interruption, survivor })
    }

    /// What kept the service from saving the key of this charge, if anything did.
    pub fn interruption_after(&self, charge: &Charge) -> Option<Interruption> {
        let mut of_request = self.events_at(charge.at).iter().filter(|event| event.what.message() == charge.request);
        of_request.find_map(|event| self.split_by(event)).map(|split| split.interruption)
    }

    /// The interruption behind the run's splits. `None` if there are none, or if there are both crashes and errors.
    pub(crate) fn only_interruption(&self) -> Option<Interruption> {
        let mut all = self.events().iter().filter_map(|event| self.split_by(event)).map(|split| split.interruption);
        let first = all.next()?;
        all.all(|other| other == first).then_some(first)
    }

    fn has_commit_beside(&self, event: &Event, of_request: MessageId) -> bool {
        let is_commit =
            |other: &Event| matches!(other.what, EventKind::Committed { request, .. } if request == of_request);
        self.events_at(event.at).iter().any(is_commit)
    }
}
