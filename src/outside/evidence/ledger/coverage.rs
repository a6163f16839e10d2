//! Judges operations that succeed without changing the count while others change it.
//!
//! Such an operation may be a login or a query, a write that the count does not cover, or a write that the service
//! lost. It is always listed. Any sign that it was lost or repeated makes the verdict unknown.
//!
//! An *operation* here is a route without its ids, so `PUT /orders/1` and `PUT /orders/2` are one. For example, the
//! count lists orders, so `POST /login` and `POST /emails` never change it. The login is harmless, but an email that
//! was sent twice and got 201 twice may be a duplicate.

use std::collections::HashSet;

use super::{Counting, Delivery, Ledger, Relation};
use crate::evidence::{Fingerprint, Outcome, estimate};

#[derive(Default)]
pub(super) struct Coverage {
    /// The features of the tasks that changed the count.
    counted: HashSet<Feature>,
    /// The operations that behave like writes: they have a key or a name, or they create objects.
    apparent_writers: HashSet<Fingerprint>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Feature {
    Resource(Fingerprint),
    RequestShape(Fingerprint),
    ResponseShape(Fingerprint),
}

impl Coverage {
    pub(super) fn new(ledger: &Ledger) -> Self {
        let mut coverage = Self::default();
        let tasks = 0..ledger.accounts.len();
        if ledger.counting != Counting::Total || tasks.clone().all(|task| ledger.is_writer(task)) {
            return coverage;
        }
        for task in tasks {
            if ledger.accounts[task].effects > 0 {
                coverage.counted.extend(features(ledger, task));
            }
            let has_key = ledger.tasks.all[task].identity.deduplication_key().is_some();
            if has_key || ledger.deliveries_of(task).any(creates_object) {
                coverage.apparent_writers.insert(ledger.operation(task));
            }
        }
        coverage
    }

    /// Whether an uncounted task may be a write that was lost or repeated.
    pub(super) fn is_doubtful(&self, ledger: &Ledger, task: usize) -> bool {
        // It shares at least two of its three features with tasks that did change the count.
        let resembles_counted = features(ledger, task).filter(|feature| self.counted.contains(feature)).count() > 1;
        let may_write = self.apparent_writers.contains(&ledger.operation(task));
        ledger.tasks.all[task].identity.is_declared_write
            || resembles_counted
            || (may_write && !happened_once(ledger, task))
    }
}

fn features(ledger: &Ledger, task: usize) -> impl Iterator<Item = Feature> {
    let outline = ledger.tasks.all[task].identity.outline;
    let response = ledger.accounts[task].first_success.and_then(|id| ledger.deliveries[id].response.shape());
    let resource = Some(Feature::Resource(outline.resource));
    [resource, outline.shape.map(Feature::RequestShape), response.map(Feature::ResponseShape)].into_iter().flatten()
}

pub(super) fn creates_object(delivery: &Delivery) -> bool {
    let has_new_id = delivery.relation == Relation::NewObject && delivery.response.identified_body().is_some();
    has_new_id || delivery.response.status == Some(201) || delivery.response.outcome == Outcome::Accepted
}

/// Whether the responses alone show one effect, of which the client knows.
fn happened_once(ledger: &Ledger, task: usize) -> bool {
    let originals = ledger.deliveries_of(task).filter(|delivery| delivery.relation != Relation::Repeat);
    ledger.tasks.all[task].is_acknowledged() && estimate(originals.map(|delivery| &delivery.response)).max <= 1
}
