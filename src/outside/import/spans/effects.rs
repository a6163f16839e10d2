//! Attaches database writes and `--effect` spans to the deliveries that caused them.
//!
//! ```text
//! POST /charges          the client's span: the call, which is stored in a *node*
//! └ POST /charges        the *handler* of a request or message: one *delivery* of the call to the service
//!   ├ INSERT charges     a write of that delivery
//!   └ COMMIT             a transaction *boundary*, which decides whether the write lasted
//! ```
//!
//! A boundary applies only to writes in the same *unit of work*: below the same handler, or else the same topmost span.
//! If the log has a write but not its handler, the call gets a *stand-in* delivery.
//! A write's *owner* is the nearest request around it: normally a delivery, or the call if the handler is missing.

mod count;
mod durability;

use std::collections::HashMap;

use retryscope_core::model::number::counted;

use self::durability::{Durability, TimedBoundary, WorkOutcome};
use super::calls::{CallNode, Calls, DeliveryRef, NodeIndex};
use super::roles::{self, PathRole};
use super::span::{Activity, Span};
use super::sql::Statement;
use super::tree::{Nearest, SpanIndex, SpanTree};
use crate::evidence::{Fingerprint, Source};
use crate::import::access::Access;
use crate::import::limit::{CALLERS_MAX, Limit};
use crate::import::options::TrackedOptions;
use crate::import::task::Delivery;
use crate::import::write_kind::WriteKind;

struct Write {
    delivery: DeliveryRef,
    span: WriteSpan,
    at: u64,
    durability: Durability,
    /// The nearest handler at or above the write's span.
    handler: Option<SpanIndex>,
}

#[derive(Clone, Copy)]
enum WriteSpan {
    /// A span that is one effect in itself, such as one that `--effect` names.
    Effect,
    /// A database statement. Several of these may make up one effect.
    Statement(WriteKind),
}

/// Counts each delivery's effects. Returns warnings.
pub(super) fn attach(tree: &SpanTree, roles: &[PathRole], calls: &mut Calls, options: &TrackedOptions) -> Vec<String> {
    let mut attributor = Attributor {
        tree,
        roles,
        owners: roles::owners(tree, roles),
        units_of_work: tree
            .nearest(|index| tree.spans[index].kind.is_server_or_consumer() || tree.parent(index).is_none()),
        stand_ins: HashMap::new(),
        by_trace: None,
        calls,
    };
    let boundaries = attributor.boundaries();

    let mut writes = Vec::new();
    let mut unattributed = 0_usize;
    for (index, span) in tree.spans.iter().enumerate() {
        let (database, write_span) = match span.activity {
            Activity::Effect { system } => (system, WriteSpan::Effect),
            Activity::Database { system, statement: Statement::Write(kind) } => {
                (Some(system), WriteSpan::Statement(kind))
            }
            Activity::Database { statement: Statement::Read, .. } => {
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
        writes.push(Write {
            delivery,
            span: write_span,
            at: span.end_or_start(),
            durability: attributor.durability(index, delivery, database, &boundaries),
            handler: attributor.handler(index),
        });
    }

    writes.sort_by_key(|write| write.delivery);
    for writes in writes.chunk_by(|first, second| first.delivery == second.delivery) {
        count::add_effects(tree, writes, calls.delivery_mut(writes[0].delivery));
    }

    let mut warnings = Vec::new();
    if unattributed > 0 && !options.has_match_option() {
        warnings.push(format!("Not counted: {} outside any imported request.", counted(unattributed, "write")));
    }
    if options.has_effect_option() {
        if tree.spans.iter().any(|span| matches!(span.activity, Activity::Effect { .. })) {
            trust_declared_effects(calls);
            if !options.has_match_option() {
                hide_calls_without_effect(calls);
            }
        } else {
            warnings.push("No span matches --effect, so effects are inferred from responses.".to_owned());
        }
    }
    warnings
}

/// Marks all effects as observed: with `--effect`, a delivery without a matching span had no effect.
fn trust_declared_effects(calls: &mut Calls) {
    for delivery in calls.nodes.iter_mut().flat_map(|node| &mut node.call.deliveries) {
        delivery.source = Some(Source::Observed);
    }
}

/// With `--effect "INSERT charges"`, `POST /cart` must not be reported as lacking its charge. So every delivered call
/// is marked as a read, because reads are dropped later unless they have an effect.
fn hide_calls_without_effect(calls: &mut Calls) {
    for node in calls.nodes.iter_mut().filter(|node| !node.call.deliveries.is_empty()) {
        node.access = Access::Read;
    }
}

/// The statements such as `BEGIN` and `COMMIT` in time order, by unit of work and database.
type Boundaries = HashMap<(Fingerprint, Fingerprint), Vec<TimedBoundary>>;

struct Attributor<'a> {
    tree: &'a SpanTree,
    roles: &'a [PathRole],
    /// The nearest span that is a call, a tool or SDK span around calls, a delivery, or a request that is not imported.
    owners: Nearest<'a>,
    /// The span at the top of each span's unit of work.
    units_of_work: Nearest<'a>,
    calls: &'a mut Calls,
    stand_ins: HashMap<NodeIndex, DeliveryRef>,
    /// The nodes of each trace in sending order. Built on first use.
    by_trace: Option<HashMap<&'a str, Vec<NodeIndex>>>,
}

impl<'a> Attributor<'a> {
    fn work_top(&self, index: SpanIndex) -> &'a Span {
        &self.tree.spans[self.units_of_work.at_or_above(index).unwrap_or(index)]
    }

    fn handler(&self, index: SpanIndex) -> Option<SpanIndex> {
        self.units_of_work.at_or_above(index).filter(|top| self.tree.spans[*top].kind.is_server_or_consumer())
    }

    /// Identifies a span's unit of work. Topmost spans that name the same missing parent are one unit.
    fn work_id(&self, index: SpanIndex) -> Fingerprint {
        let top = self.work_top(index);
        if top.kind.is_server_or_consumer() { top.id } else { top.parent.unwrap_or(top.id) }
    }

    fn boundaries(&self) -> Boundaries {
        let mut all = Boundaries::new();
        for (index, span) in self.tree.spans.iter().enumerate() {
            if let Activity::Database { system, statement: Statement::Transaction(boundary) } = span.activity {
                let timed = TimedBoundary { at: span.end_or_start(), boundary };
                all.entry((self.work_id(index), system)).or_default().push(timed);
            }
        }
        for boundaries in all.values_mut() {
            boundaries.sort_by_key(|timed| timed.at);
        }
        all
    }

    fn note_read(&mut self, index: SpanIndex) {
        let delivery = self.owners.at_or_above(index).and_then(|owner| self.calls.delivery_by_span.get(&owner));
        if let Some(&delivery) = delivery {
            self.calls.delivery_mut(delivery).has_reads = true;
        }
    }

    fn delivery_of(&mut self, index: SpanIndex) -> Option<DeliveryRef> {
        let Some(owner) = self.owners.at_or_above(index) else { return self.delivery_by_trace(index) };
        match self.roles[owner] {
            PathRole::Delivery => self.calls.delivery_by_span.get(&owner).copied(),
            PathRole::Call => Some(self.stand_in(*self.calls.node_by_span.get(&owner)?, index)),
            _ => None,
        }
    }

    /// Finds the delivery of a write that has no call or delivery above it, among the calls in its trace.
    fn delivery_by_trace(&mut self, index: SpanIndex) -> Option<DeliveryRef> {
        let span = &self.tree.spans[index];
        let has_missing_ancestor = !self.work_top(index).is_root();
        let nodes = &self.calls.nodes;
        let by_trace = self.by_trace.get_or_insert_with(|| nodes_by_trace(self.tree, nodes));
        let in_trace = by_trace.get(&*span.trace)?;
        let sent_count = in_trace.partition_point(|node| nodes[*node].call.sent_at <= span.end_or_start());

        // A service that is killed never exports its handler's span, but may have exported the span of a write. That
        // write belongs to the latest call that has no server span.
        let mut latest_calls = in_trace[..sent_count].iter().rev().take(CALLERS_MAX);
        if has_missing_ancestor && let Some(&node) = latest_calls.find(|node| nodes[**node].server_span.is_none()) {
            return Some(self.stand_in(node, index));
        }

        // If the trace has one call with one delivery, only that delivery can have made the write.
        if let &[node] = in_trace.as_slice()
            && nodes[node].server_span.is_some()
            && nodes[node].call.deliveries.len() == 1
        {
            return Some(DeliveryRef { node, delivery: 0 });
        }

        if has_missing_ancestor && sent_count > CALLERS_MAX {
            self.calls.limits.push(span.reached_limit(Limit::Callers));
        }
        None
    }

    /// The delivery that stands in for a call's missing server span. It arrives when its first write starts.
    fn stand_in(&mut self, node: NodeIndex, first_write: SpanIndex) -> DeliveryRef {
        let delivery = Delivery { arrived_at: self.tree.spans[first_write].start, ..Delivery::default() };
        *self.stand_ins.entry(node).or_insert_with(|| self.calls.add_delivery(node, delivery))
    }

    /// Decides whether the write at `index` lasted.
    fn durability(
        &self,
        index: SpanIndex,
        delivery: DeliveryRef,
        database: Option<Fingerprint>,
        boundaries: &Boundaries,
    ) -> Durability {
        let span = &self.tree.spans[index];
        let by_transaction = match database {
            Some(database) => {
                let in_work = boundaries.get(&(self.work_id(index), database)).map(Vec::as_slice).unwrap_or_default();
                Durability::of_write(in_work, span.end_or_start(), self.work_outcome(index, delivery))
            }
            // Only a database can roll back.
            None => Durability::Committed,
        };

        // A write that timed out or lost its connection may not have been applied.
        let is_unconfirmed = span.failure.is_some() && by_transaction == Durability::Committed;
        if is_unconfirmed { Durability::Unknown } else { by_transaction }
    }

    fn work_outcome(&self, write: SpanIndex, delivery: DeliveryRef) -> WorkOutcome {
        let has_failed = match self.handler(write) {
            Some(handler) => self.tree.spans[handler].failure.is_some(),
            // The write is below the client's span, which does not say how the service's work ended.
            None if self.owners.at_or_above(write).is_some() => return WorkOutcome::NotLogged,
            // The write was matched by its trace. If its server span is missing, the service was probably killed.
            None => self.stand_ins.contains_key(&delivery.node),
        };
        if has_failed { WorkOutcome::Failed } else { WorkOutcome::Succeeded }
    }
}

fn nodes_by_trace<'a>(tree: &'a SpanTree, nodes: &[CallNode]) -> HashMap<&'a str, Vec<NodeIndex>> {
    let mut by_trace: HashMap<&str, Vec<NodeIndex>> = HashMap::new();
    for (node_index, node) in nodes.iter().enumerate() {
        by_trace.entry(&tree.spans[node.span].trace).or_default().push(node_index);
    }
    for in_trace in by_trace.values_mut() {
        in_trace.sort_by_key(|node| nodes[*node].call.sent_at);
    }
    by_trace
}
