//! Finds the write behind a surplus effect, if it is not the write that got the fault.
//!
//! For example, the response to a payment is lost, and the run ends with one effect too many:
//!
//! | The client then | The surplus is |
//! |---|---|
//! | Runs its whole job again, with the mail that it has already sent | A repeated write |
//! | Cancels the order | An added write |

use std::collections::HashMap;

use super::{CallId, Ledger, TaskId};
use crate::evidence::{Fingerprint, Identity};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Surplus {
    /// The two calls through which a write took effect.
    RepeatedWrite([CallId; 2]),
    /// A write that the run without a fault lacked, and that repeats no other exactly.
    AddedWrite {
        call: CallId,
        /// Whether that run had other writes on this endpoint.
        is_on_known_endpoint: bool,
    },
}

impl Surplus {
    pub(crate) const fn call(self) -> CallId {
        let (Self::RepeatedWrite([call, _]) | Self::AddedWrite { call, .. }) = self;
        call
    }
}

/// The effects of one run on each endpoint, with the first request that had one.
#[derive(Clone, Debug, Default)]
pub(crate) struct EffectsByEndpoint(HashMap<Fingerprint, (Identity, usize)>);

impl EffectsByEndpoint {
    fn on(&self, request: &Identity) -> usize {
        self.0.get(&request.endpoint).map_or(0, |(_, effects)| *effects)
    }

    fn add(&mut self, request: &Identity, effects: usize) {
        self.0.entry(request.endpoint).or_insert((*request, 0)).1 += effects;
    }

    /// Whether `other` has effects on all of these endpoints.
    pub(crate) fn are_all_in(&self, other: &Self) -> bool {
        self.0.keys().all(|endpoint| other.0.contains_key(endpoint))
    }
}

impl Ledger {
    pub(crate) fn effects_by_endpoint(&self) -> EffectsByEndpoint {
        let mut effects = EffectsByEndpoint::default();
        for task in self.task_indices().filter(|task| self.has_effect(*task)) {
            effects.add(self.task_identity(task), self.effects_of(task));
        }
        effects
    }

    /// `None` if the lab cannot tell, or if a write that got the fault took effect twice itself.
    pub(crate) fn surplus_beside_fault(&self, fault_free: Option<&EffectsByEndpoint>) -> Option<Surplus> {
        let faulted = || self.task_indices().filter(|task| self.was_faulted(*task));
        if faulted().any(|task| self.task_results[task].is_duplicated) {
            return None;
        }
        let faulted = faulted().next()?;
        let repeated = self.repeated_write(faulted, fault_free).map(Surplus::RepeatedWrite);
        repeated.or_else(|| self.added_write(faulted, fault_free?))
    }

    /// The tasks without a fault whose effects are known to be their own.
    fn other_writes(&self) -> impl Iterator<Item = TaskId> {
        self.task_indices()
            .filter(|task| self.has_effect(*task) && !self.was_faulted(*task) && !self.was_credited_by_guess(*task))
    }

    fn repeated_write(&self, faulted: TaskId, fault_free: Option<&EffectsByEndpoint>) -> Option<[CallId; 2]> {
        let effects = self.effects_by_endpoint();
        let mut first_by_content = HashMap::new();
        for task in self.other_writes() {
            let request = self.task_identity(task);
            let intended = fault_free.map(|fault_free| fault_free.on(request));
            if intended.is_some_and(|intended| effects.on(request) <= intended) {
                continue;
            }
            if self.task_results[task].is_duplicated {
                let mut calls = self.deliveries_of(task).filter(|it| it.effects > 0).map(|it| it.call);
                return Some([calls.next()?, calls.next()?]);
            }

            // A UUID may be all that tells two writes apart, unless the client means to send only one.
            let outline = request.outline;
            let content = if intended == Some(1) { outline.without_uuids } else { outline.without_run_ids };
            let first = *first_by_content.entry((request.endpoint, content)).or_insert(task);
            if first != task && task > faulted {
                return Some([first, task].map(|task| self.first_call_of(task)));
            }
        }
        None
    }

    fn added_write(&self, faulted: TaskId, fault_free: &EffectsByEndpoint) -> Option<Surplus> {
        let effects = self.effects_by_endpoint();
        let lacking: Vec<&Identity> =
            fault_free.0.values().filter(|(request, count)| effects.on(request) < *count).map(|it| &it.0).collect();
        let is_added = |task: &TaskId| {
            let request = self.task_identity(*task);
            // A route can change between runs, through an id without a digit.
            let stands_in = || lacking.iter().any(|other| other.has_route_or_fields_of(request));
            *task > faulted
                && effects.on(request) > fault_free.on(request)
                && !self.resembles_retry([faulted, *task])
                && !stands_in()
        };
        let task = self.other_writes().find(is_added)?;
        let is_on_known_endpoint = fault_free.on(self.task_identity(task)) > 0;
        Some(Surplus::AddedWrite { call: self.first_call_of(task), is_on_known_endpoint })
    }

    /// Whether a likely retry took effect beside its first attempt, on an endpoint that has more effects than it had in
    /// the run without a fault. A write that is then left out can hide that in the total.
    pub(crate) fn has_retry_beyond(&self, fault_free: &EffectsByEndpoint) -> bool {
        let effects = self.effects_by_endpoint();
        self.changed_retries().filter(|retry| retry.have_both_taken_effect).any(|retry| {
            let request = self.task_identity(self.task_of(retry.retry_call));
            (1..effects.on(request)).contains(&fault_free.on(request))
        })
    }

    /// Whether two tasks have an endpoint, a key or an operation ID in common, or their routes end alike, as
    /// `/eu/orders` and `/us/orders` do.
    pub(super) fn resembles_retry(&self, tasks: [TaskId; 2]) -> bool {
        let [first, second] = tasks.map(|task| self.task_identity(task));
        let route_end = |request: &Identity| (request.outline.method_and_last_segment, request.procedure);
        first.endpoint == second.endpoint
            || route_end(first) == route_end(second)
            || (first.key_or_operation_id().is_some() && first.key_or_operation_id() == second.key_or_operation_id())
    }
}
