//! Attaches database writes and `--effect` spans to the deliveries that caused them.
//!
//! A *delivery* is one arrival of a call at the service. A *handler* is the span that processes a request or a message.
//! Handlers that process the same input in the same way are *runs* of one *job*. For example, two `INSERT` spans below
//! one handler are one effect, but two runs with one `INSERT` each are two.

use std::collections::{BTreeMap, HashMap};

use retryscope_core::model::number::counted;

use super::calls::{Calls, DeliveryRef};
use super::roles::PathRole;
use super::span::{Role, Span};
use super::sql::{self, Durability, Statement, TimedBoundary};
use super::tree::{Nearest, SpanTree};
use crate::evidence::{Fingerprint, Source};
use crate::import::access::Access;
use crate::import::limit::{CALLERS_MAX, Limit};
use crate::import::options::TrackedOptions;
use crate::import::task::Delivery;
use crate::import::write_kind::WriteKind;

struct Write {
    delivery: DeliveryRef,
    /// `None` for a span that is itself an effect.
    kind: Option<WriteKind>,
    at: u64,
    durability: Durability,
    /// The nearest request or message above it.
    handler: Option<usize>,
}

/// Counts each delivery's effects. Returns warnings.
pub(super) fn attach(tree: &SpanTree, roles: &[PathRole], calls: &mut Calls, options: &TrackedOptions) -> Vec<String> {
    let mut attributor = Attributor {
        tree,
        roles,
        owners: tree.nearest(|index| !matches!(roles[index], PathRole::None | PathRole::Proxy)),
        works: tree.nearest(|index| tree.spans[index].kind.receives() || tree.parent(index).is_none()),
        stand_ins: HashMap::new(),
        by_trace: None,
        calls,
    };
    let boundaries = attributor.boundaries();

    let mut writes = Vec::new();
    let mut unattributed = 0_usize;
    for (index, span) in tree.spans.iter().enumerate() {
        let (system, kind) = match span.role {
            Role::Effect { system } => (system, None),
            Role::Database { system, statement: Statement::Write(kind) } => (Some(system), Some(kind)),
            Role::Database { statement: Statement::Read, .. } => {
                attributor.note_read(index);
                continue;
            }
            _ => continue,
        };
        let Some(delivery) = attributor.delivery_of(index) else {
            let owner = attributor.owners.at_or_above(index);
            let is_in_unrelated_request = owner.is_some_and(|owner| roles[owner] == PathRole::Unrelated);
            if !is_in_unrelated_request {
                unattributed += 1;
            }
            continue;
        };
        writes.push(attributor.write(index, delivery, kind, system, &boundaries));
    }

    writes.sort_by_key(|write| write.delivery);
    for writes in writes.chunk_by(|first, second| first.delivery == second.delivery) {
        count(tree, writes, calls.delivery_mut(writes[0].delivery));
    }

    let mut warnings = Vec::new();
    if unattributed > 0 && options.given.selection.calls.is_empty() {
        warnings.push(format!("Not counted: {} outside any imported request.", counted(unattributed, "write")));
    }
    if !options.given.selection.effects.is_empty() {
        if tree.spans.iter().any(|span| matches!(span.role, Role::Effect { .. })) {
            trust_declared_effects(calls, options);
        } else {
            warnings.push("No span matches --effect, so effects are inferred from responses.".to_owned());
        }
    }
    warnings
}

/// With `--effect`, a request without a matching span had no effect. Without `--match`, such a request is taken for a
/// read, so that it is not reported as a missing effect.
fn trust_declared_effects(calls: &mut Calls, options: &TrackedOptions) {
    for node in &mut calls.nodes {
        if options.given.selection.calls.is_empty() && !node.call.deliveries.is_empty() {
            node.access = Access::Read;
        }
        for delivery in &mut node.call.deliveries {
            delivery.source = Some(Source::Observed);
        }
    }
}

/// The statements such as `BEGIN` and `COMMIT` in time order, by piece of work and database. A span's *work* is the
/// nearest handler at or above it, or else its topmost ancestor.
type Boundaries = HashMap<(Fingerprint, Fingerprint), Vec<TimedBoundary>>;

struct Attributor<'a> {
    tree: &'a SpanTree,
    roles: &'a [PathRole],
    /// The nearest span that is a call, a wrapper, a delivery or an unrelated request.
    owners: Nearest<'a>,
    /// The nearest request or message, or else the topmost span.
    works: Nearest<'a>,
    calls: &'a mut Calls,
    /// The deliveries that stand in for a missing server span, by node.
    stand_ins: HashMap<usize, DeliveryRef>,
    /// The nodes of each trace in sending order. Built on first use.
    by_trace: Option<HashMap<&'a str, Vec<usize>>>,
}

impl<'a> Attributor<'a> {
    fn work(&self, index: usize) -> &'a Span {
        &self.tree.spans[self.works.at_or_above(index).unwrap_or(index)]
    }

    /// Spans whose common parent is missing are one piece of work.
    fn work_id(&self, index: usize) -> Fingerprint {
        let work = self.work(index);
        if work.kind.receives() { work.id } else { work.parent.unwrap_or(work.id) }
    }

    fn boundaries(&self) -> Boundaries {
        let mut all = Boundaries::new();
        for (index, span) in self.tree.spans.iter().enumerate() {
            if let Role::Database { system, statement: Statement::Transaction(boundary) } = span.role {
                let timed = TimedBoundary { at: span.end_or_start(), boundary };
                all.entry((self.work_id(index), system)).or_default().push(timed);
            }
        }
        for boundaries in all.values_mut() {
            boundaries.sort_by_key(|timed| timed.at);
        }
        all
    }

    fn note_read(&mut self, index: usize) {
        let delivery = self.owners.at_or_above(index).and_then(|owner| self.calls.deliveries.get(&owner));
        if let Some(&delivery) = delivery {
            self.calls.delivery_mut(delivery).has_reads = true;
        }
    }

    fn delivery_of(&mut self, index: usize) -> Option<DeliveryRef> {
        let Some(owner) = self.owners.at_or_above(index) else { return self.delivery_by_trace(index) };
        match self.roles[owner] {
            PathRole::Delivery => self.calls.deliveries.get(&owner).copied(),
            PathRole::Call => Some(self.stand_in(*self.calls.by_span.get(&owner)?, index)),
            _ => None,
        }
    }

    /// A service that is killed never exports its request's span, but the spans of earlier writes may be out.
    fn delivery_by_trace(&mut self, index: usize) -> Option<DeliveryRef> {
        let span = &self.tree.spans[index];
        let lacks_parent = !self.work(index).is_root();
        let nodes = &self.calls.nodes;
        let by_trace = self.by_trace.get_or_insert_with(|| {
            let mut by_trace: HashMap<&str, Vec<usize>> = HashMap::new();
            for (position, node) in nodes.iter().enumerate() {
                by_trace.entry(&self.tree.spans[node.span].trace).or_default().push(position);
            }
            for positions in by_trace.values_mut() {
                positions.sort_by_key(|position| nodes[*position].call.sent_at);
            }
            by_trace
        });

        let in_trace = by_trace.get(&*span.trace)?;
        let sent = &in_trace[..in_trace.partition_point(|node| nodes[*node].call.sent_at <= span.end_or_start())];
        let waiting = sent.iter().rev().take(CALLERS_MAX).find(|node| nodes[**node].server.is_none());
        match (waiting, in_trace.as_slice()) {
            (Some(&node), _) if lacks_parent => Some(self.stand_in(node, index)),
            // The trace has only one delivery that can have made the write.
            (_, &[node]) if nodes[node].server.is_some() && nodes[node].call.deliveries.len() == 1 => {
                Some(DeliveryRef { node, delivery: 0 })
            }
            _ => {
                if lacks_parent && sent.len() > CALLERS_MAX {
                    self.calls.limits.push(span.reached(Limit::Callers));
                }
                None
            }
        }
    }

    /// The delivery that stands in for a call's missing server span. It arrives when its first write starts.
    fn stand_in(&mut self, node: usize, first_write: usize) -> DeliveryRef {
        let delivery = Delivery { arrived_at: self.tree.spans[first_write].start, ..Delivery::default() };
        *self.stand_ins.entry(node).or_insert_with(|| self.calls.add_delivery(node, delivery))
    }

    fn write(
        &self,
        index: usize,
        delivery: DeliveryRef,
        kind: Option<WriteKind>,
        system: Option<Fingerprint>,
        boundaries: &Boundaries,
    ) -> Write {
        let span = &self.tree.spans[index];
        let handler = self.works.at_or_above(index).filter(|work| self.tree.spans[*work].kind.receives());
        // Without a handler or a call above the write, a missing server span is taken for a killed service. `None`
        // means that the log does not say how the work ended.
        let work_failed = match handler {
            Some(handler) => Some(self.tree.spans[handler].failure.is_some()),
            None if self.owners.at_or_above(index).is_none() => Some(self.stand_ins.contains_key(&delivery.node)),
            None => None,
        };

        let at = span.end_or_start();
        // Only a database can roll back.
        let durability = system.map_or(Durability::Committed, |system| {
            let boundaries = boundaries.get(&(self.work_id(index), system)).map_or(&[][..], Vec::as_slice);
            sql::durability(boundaries, at, work_failed)
        });
        // A write that timed out or lost its connection may not have been applied.
        let is_unconfirmed = span.failure.is_some() && durability == Durability::Committed;
        Write { delivery, kind, at, durability: if is_unconfirmed { Durability::Unknown } else { durability }, handler }
    }
}

/// Counts the effects in one delivery's writes.
///
/// All writes of one handler are one effect. A handler that ran twice, as for a redelivered message, had two.
fn count(tree: &SpanTree, writes: &[Write], delivery: &mut Delivery) {
    delivery.source = Some(Source::Observed);
    let surviving = writes.iter().filter(|write| write.durability != Durability::RolledBack);
    // Only writes of the strongest kind count. For example, an overwrite next to an `INSERT` is ignored.
    let strongest = surviving.clone().filter_map(|write| write.kind).max();

    let mut jobs: BTreeMap<Option<Fingerprint>, Runs> = BTreeMap::new();
    for write in surviving {
        let is_committed = write.durability == Durability::Committed;
        if write.kind.is_none() {
            // The span is an effect in itself.
            delivery.has_own_effects = true;
            if is_committed {
                delivery.effects.push(write.at);
            } else {
                delivery.uncertain_effects += 1;
            }
        } else if write.kind == strongest {
            delivery.writes += 1;
            let job = write.handler.map(|handler| job_of(&tree.spans[handler]));
            let last_commit = jobs.entry(job).or_default().entry(write.handler).or_default();
            if is_committed && last_commit.is_none_or(|at| at < write.at) {
                *last_commit = Some(write.at);
            }
        }
    }

    // Different jobs are steps of one effect, so only the job that committed most often counts.
    let most_repeated =
        jobs.values().max_by_key(|runs| (committed_count(runs), runs.len(), runs.values().max().copied()));
    if let Some(runs) = most_repeated {
        delivery.write_kind = strongest;
        delivery.effects.extend(runs.values().flatten());
        delivery.uncertain_effects += runs.len() - committed_count(runs);
    }
    delivery.effects.sort_unstable();
}

/// For each handler of one job, the time of its last committed write, if it has one.
type Runs = BTreeMap<Option<usize>, Option<u64>>;

fn committed_count(runs: &Runs) -> usize {
    runs.values().flatten().count()
}

/// Equal for the spans that handle the same request or message in the same way.
pub(super) fn job_of(handler: &Span) -> Fingerprint {
    let request = handler.request();
    let input = request.and_then(|request| request.message_id).or(handler.parent);
    Fingerprint::of((&handler.service, request.map(|request| &request.target), input))
}
