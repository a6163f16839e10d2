//! Follows a run and decides which request caused which effect.
//!
//! A *call* is a request that the client sends; calls are indexed from 0 in sending order. A *delivery* is a call, or a
//! copy of one, reaching the service.

mod attribution;
mod judgement;

use std::collections::{BTreeSet, HashMap, HashSet};

use self::attribution::Attribution;
use super::assessment::{Doubt, Remark};
use super::identity::Identity;
use super::payload::Fingerprint;
use super::response::{Outcome, Response};
use super::tasks::Tasks;

/// How effects become known.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Counting {
    /// Each is reported with its call, through [`Ledger::record_effect`].
    #[default]
    PerCall,
    /// The service's total is sampled, through [`Ledger::record_count`] and [`Ledger::finish_delivery`].
    Total,
    /// They are inferred from responses.
    Responses,
}

/// Deliveries are indexed from 0 in the order in which they start.
pub type DeliveryId = usize;

/// An effect that has been attributed to a delivery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Effect {
    pub delivery: DeliveryId,
    /// Whether it happened unseen, before this delivery's replay revealed it.
    pub is_earlier: bool,
}

#[derive(Debug)]
struct Delivery {
    call: usize,
    task: usize,
    /// Ambiguous until the response arrives.
    response: Response,
    relation: Relation,
    has_effect: bool,
    /// Whether another task's delivery ran between the same two idle counts.
    overlaps: bool,
}

/// How a response relates to the earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Relation {
    Unknown,
    /// It repeats an earlier response to its own task.
    Repeat,
    /// It names another object than the earlier responses to its task did.
    NewObject,
    /// It repeats the response to another task.
    Foreign,
}

/// The service's side of one task.
#[derive(Debug, Default)]
struct Account {
    effects: u32,
    deliveries: Vec<DeliveryId>,
    /// The first delivery that succeeded or was accepted.
    first_success: Option<DeliveryId>,
    /// Whether one of its effects could have been another task's.
    is_guessed: bool,
    /// Whether the service reported success when an effect had been counted.
    is_confirmed: bool,
}

/// The tasks and effects of one run. Time and memory are proportional to the number of calls.
#[derive(Debug, Default)]
pub struct Ledger {
    counting: Counting,
    tasks: Tasks,
    accounts: Vec<Account>,
    deliveries: Vec<Delivery>,
    in_flight: usize,
    attribution: Attribution,
    /// The objects that responses have named, per task.
    objects: HashSet<(usize, Fingerprint)>,
    /// The task that first received each response body with an id.
    recipients: HashMap<Fingerprint, usize>,
    /// The keys under which each task has taken effect.
    effective_keys: HashSet<(usize, Fingerprint)>,
    /// The operations known to write.
    writers: HashSet<Fingerprint>,
    /// The key and essence of each task that took effect in an earlier run against the same service.
    earlier: HashSet<Fingerprint>,
    interim_calls: HashSet<usize>,
    is_settled: bool,
    new_effects: Vec<Effect>,
    doubts: BTreeSet<Doubt>,
    remarks: BTreeSet<Remark>,
}

/// How many tasks of earlier runs are remembered.
const EARLIER_MAX: usize = 1_000_000;

impl Ledger {
    pub fn new(counting: Counting) -> Self {
        Self { counting, ..Self::default() }
    }

    /// An empty ledger for the next run against the same service, which still knows this run's keys.
    pub fn next_run(mut self) -> Self {
        let effective = self.tasks.all.iter().zip(&self.accounts).filter(|(_, account)| account.effects > 0);
        let room = EARLIER_MAX.saturating_sub(self.earlier.len());
        self.earlier.extend(effective.take(room).map(|(task, _)| across_runs(&task.identity)));
        Self { earlier: self.earlier, ..Self::new(self.counting) }
    }

    /// Whether any call had the field that the user named.
    pub fn has_named_task(&self) -> bool {
        self.tasks.all.iter().any(|task| task.identity.is_named_by_user())
    }

    /// Adds the next call and returns the index of its task.
    pub fn add_call(&mut self, identity: &Identity) -> usize {
        let task = self.tasks.add_call(identity);
        self.accounts.resize_with(self.tasks.all.len(), Account::default);
        task
    }

    /// Records that the client received a success, or else an error, a timeout or a reset.
    pub fn end_call(&mut self, call: usize, succeeded: bool) {
        self.tasks.end_call(call, succeeded);
    }

    /// Records that a fault touched a call.
    pub fn mark_tested(&mut self, call: usize) {
        // A fault in a round that only asks for input has not tested the write.
        if !self.interim_calls.contains(&call) {
            self.tasks.all[self.tasks.calls[call].task].is_tested = true;
        }
    }

    /// Records that the user's settling time has passed, so that no further effects are expected.
    pub const fn mark_settled(&mut self) {
        self.is_settled = true;
    }

    /// Records an effect that is known to belong to a call.
    pub fn record_effect(&mut self, call: usize) {
        self.accounts[self.tasks.calls[call].task].effects += 1;
    }

    /// Records that a call is about to be sent to the service.
    pub fn start_delivery(&mut self, call: usize) -> DeliveryId {
        let id = self.deliveries.len();
        let task = self.tasks.calls[call].task;
        let response = Response::new(Outcome::Ambiguous);
        self.deliveries.push(Delivery {
            call,
            task,
            response,
            relation: Relation::Unknown,
            has_effect: false,
            overlaps: false,
        });
        self.accounts[task].deliveries.push(id);
        self.join_batch(id);
        self.in_flight += 1;
        id
    }

    /// Records a delivery's response, and the service's total if it was counted afterwards.
    pub fn finish_delivery(&mut self, id: DeliveryId, response: Response, total: Option<u64>) -> Vec<Effect> {
        self.in_flight -= 1;
        self.deliveries[id].response = response;
        self.deliveries[id].relation = self.relate(id);
        if response.outcome == Outcome::Interim {
            self.interim_calls.insert(self.deliveries[id].call);
        }
        match self.counting {
            Counting::Total => self.attribute_after(id, total),
            Counting::Responses => self.infer_effect(id),
            Counting::PerCall => {}
        }
        self.infer_earlier_effect(id);
        let account = &mut self.accounts[self.deliveries[id].task];
        let is_done = matches!(response.outcome, Outcome::Success | Outcome::Replay) && response.status != Some(202);
        account.is_confirmed |= is_done && account.effects > 0;
        std::mem::take(&mut self.new_effects)
    }

    /// Whether the service is handling no delivery.
    pub const fn is_idle(&self) -> bool {
        self.in_flight == 0
    }

    /// Whether a finished delivery was deduplicated: it repeats its task's result and had no effect of its own.
    pub fn is_replay(&self, id: DeliveryId) -> bool {
        let delivery = &self.deliveries[id];
        let is_shown_by_count = self.counting == Counting::Total && delivery.relation == Relation::Repeat;
        delivery.response.outcome == Outcome::Replay || (is_shown_by_count && !delivery.has_effect)
    }

    fn relate(&mut self, id: DeliveryId) -> Relation {
        let Delivery { task, response, .. } = self.deliveries[id];
        if !matches!(response.outcome, Outcome::Success | Outcome::Replay | Outcome::Accepted) {
            return Relation::Unknown;
        }
        let scope = if self.tasks.shares_key(task) { None } else { Some(self.operation(task)) };
        let recipient = response.identified_body().map(|body| *self.recipients.entry(body).or_insert(task));
        let is_foreign =
            recipient.is_some_and(|other| other != task && scope.is_none_or(|own| own == self.operation(other)));
        let is_unseen = response.object().is_some_and(|object| self.objects.insert((task, object)));
        let first_id = *self.accounts[task].first_success.get_or_insert(id);
        let first = &self.deliveries[first_id].response;
        if is_foreign {
            Relation::Foreign
        } else if response.outcome == Outcome::Replay {
            Relation::Repeat
        } else if first_id == id {
            Relation::Unknown
        } else if is_unseen && response.is_distinct_from(first) {
            Relation::NewObject
        } else if response.same_object(first).is_some() {
            Relation::Repeat
        } else {
            Relation::Unknown
        }
    }

    /// Without a count, a success is an effect if it is the first of its task or describes a new object.
    fn infer_effect(&mut self, id: DeliveryId) {
        let Delivery { call, task, response, relation, .. } = self.deliveries[id];
        if response.outcome != Outcome::Success {
            return;
        }
        if self.accounts[task].effects == 0 {
            let may_be_foreign = self.tasks.shares_key(task) && response.identified_body().is_none();
            if may_be_foreign || (relation == Relation::Foreign && !response.is_execution) {
                self.doubts.insert(Doubt::Uncounted);
            }
            if relation != Relation::Foreign || !self.tasks.shares_key(task) {
                self.commit(id, false);
            }
            return;
        }
        // Few services mark their replays, and some build the response anew, so a known key proves nothing either way.
        let has_known_key = self.tasks.calls[call].key.is_some_and(|key| self.effective_keys.contains(&(task, key)));
        if !has_known_key && (relation == Relation::NewObject || response.is_execution) {
            self.commit(id, false);
        }
    }

    /// A replay under a key that has no effect yet reveals one that nobody saw.
    fn infer_earlier_effect(&mut self, id: DeliveryId) {
        let Delivery { call, task, response, relation, .. } = self.deliveries[id];
        if response.outcome != Outcome::Replay || relation == Relation::Foreign || self.tasks.shares_key(task) {
            return;
        }
        let account = &self.accounts[task];
        let is_first = account.deliveries[0] == id;
        let reveals_effect = if self.counting == Counting::Total {
            account.effects == 0 && self.earlier.contains(&across_runs(&self.tasks.all[task].identity))
        } else if let Some(first) = account.first_success.filter(|first| *first != id && account.effects > 0) {
            let is_new_key = self.tasks.calls[call].key.is_some_and(|key| !self.effective_keys.contains(&(task, key)));
            is_new_key && response.same_object(&self.deliveries[first].response) == Some(false)
        } else {
            // With another delivery in flight, the original response may still arrive.
            account.effects == 0 && response.status != Some(202) && (self.is_idle() || account.deliveries.len() == 1)
        };
        if reveals_effect {
            self.commit(id, true);
            if is_first {
                self.remarks.insert(Remark::EarlierEffect);
            }
        }
    }

    fn commit(&mut self, id: DeliveryId, is_earlier: bool) {
        let Delivery { call, task, .. } = self.deliveries[id];
        self.deliveries[id].has_effect = true;
        self.accounts[task].effects += 1;
        self.effective_keys.extend(self.tasks.calls[call].key.map(|key| (task, key)));
        self.writers.insert(self.operation(task));
        self.new_effects.push(Effect { delivery: id, is_earlier });
    }

    fn operation(&self, task: usize) -> Fingerprint {
        self.tasks.all[task].identity.operation
    }
}

fn across_runs(identity: &Identity) -> Fingerprint {
    Fingerprint::of((identity.caller, identity.deduplication_key(), identity.essence()))
}
