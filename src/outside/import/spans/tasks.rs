//! Groups calls into tasks, one nesting level at a time.
//!
//! A service that handles a call may make calls of its own. These are grouped from the top down, because a retry above
//! explains a repeat below. They are counted from the bottom up, because an effect below is an effect of the call
//! above.

use std::collections::{BTreeMap, HashMap};

use super::calls::{CallNode, DeliveryRef};
use super::effects::job_of;
use super::request::Protocol;
use super::surroundings::Surroundings;
use super::tree::{Nearest, SpanTree};
use crate::evidence::Fingerprint;
use crate::evidence::history::{self, LoggedCall, Membership, Origin};
use crate::import::access::Access;
use crate::import::finding::FindingKind;
use crate::import::format::Format;
use crate::import::input::time::SECOND_NS;
use crate::import::options::TrackedOptions;
use crate::import::task::{Call, Key, Task, split_into_tasks};
use crate::import::{count, downstream};

/// How long after a success an equal request in a HAR file is a repeat. The file may span a whole browser session.
const HAR_REPEAT_WINDOW_NS: u64 = 60 * SECOND_NS;

/// The calls at one depth, in sending order. An agent's `POST /orders` is at depth 0, and the `POST /charges` that the
/// shop makes for it at depth 1. A call's `outer` names the request in the level above for which it was made.
#[derive(Default)]
struct Level {
    nodes: Vec<CallNode>,
    memberships: Vec<Membership>,
    /// For each node, the outermost task that it serves.
    roots: Vec<usize>,
}

/// The worst tasks found so far below an outermost task.
#[derive(Default)]
struct Worst {
    /// `None` is less severe than any finding.
    kind: Option<FindingKind>,
    depth: usize,
    tasks: Vec<Task>,
}

impl Worst {
    /// Levels are added from the bottom up. Of two levels with the same finding, the outer one is kept.
    fn add(&mut self, task: Task, depth: usize) {
        let kind = FindingKind::of(&task);
        if kind > self.kind || (kind == self.kind && depth != self.depth) {
            *self = Self { kind, depth, tasks: vec![task] };
        } else if kind == self.kind {
            self.tasks.push(task);
        }
    }
}

pub(super) fn build(tree: &SpanTree, nodes: Vec<CallNode>, options: &TrackedOptions, emit: &mut dyn FnMut(Task)) {
    let builder = Builder {
        tree,
        surroundings: Surroundings::new(tree),
        handlers: tree.nearest(|index| tree.spans[index].kind.receives()),
        options,
    };
    let mut levels = into_levels(tree, nodes);
    for depth in 0..levels.len() {
        let (above, below) = levels.split_at_mut(depth);
        builder.group(&mut below[0], above.last());
    }

    // One duplicate shows at several levels. It is reported once, at the outermost level that shows it best.
    let mut nested: HashMap<usize, Worst> = HashMap::new();
    while let Some(level) = levels.pop() {
        let depth = levels.len();
        let members = level.nodes.into_iter().zip(level.roots).collect();
        for members in split_into_tasks(members, &level.memberships, |(node, _)| &mut node.call) {
            let (_, root) = members[0];
            let nodes = members.into_iter().map(|(node, _)| node).collect();
            let task = builder.task(nodes, levels.last_mut());
            if depth > 0 {
                if let Some(task) = task {
                    nested.entry(root).or_default().add(task, depth);
                }
                continue;
            }

            let below = nested.remove(&root).unwrap_or_default();
            match task {
                Some(task) if FindingKind::of(&task) >= below.kind => emit(task),
                _ => below.tasks.into_iter().for_each(&mut *emit),
            }
        }
    }
}

fn into_levels(tree: &SpanTree, nodes: Vec<CallNode>) -> Vec<Level> {
    let mut rank = vec![0; tree.spans.len()];
    for (position, span) in tree.top_down.iter().enumerate() {
        rank[*span] = position;
    }
    // An outer call's span is an ancestor, or else the call is outermost.
    let mut order: Vec<usize> = (0..nodes.len()).collect();
    order.sort_unstable_by_key(|node| rank[nodes[*node].outermost]);
    let mut depths = vec![0; nodes.len()];
    for node in order {
        depths[node] = nodes[node].outer.map_or(0, |outer| depths[outer.node] + 1);
    }

    let mut sorted: Vec<(usize, CallNode)> = nodes.into_iter().enumerate().collect();
    sorted.sort_by_cached_key(|(original, node)| (depths[*original], node.span));
    let mut positions = vec![0; sorted.len()];
    let mut levels: Vec<Level> = Vec::new();
    for (original, mut node) in sorted {
        levels.resize_with(depths[original] + 1, Level::default);
        let level = &mut levels[depths[original]];
        positions[original] = level.nodes.len();
        node.outer = node.outer.map(|outer| DeliveryRef { node: positions[outer.node], ..outer });
        level.nodes.push(node);
    }
    levels
}

struct Builder<'a> {
    tree: &'a SpanTree,
    surroundings: Surroundings<'a>,
    handlers: Nearest<'a>,
    options: &'a TrackedOptions,
}

impl Builder<'_> {
    fn group(&self, level: &mut Level, above: Option<&Level>) {
        let mut calls: Vec<LoggedCall<'_>> = level.nodes.iter().map(|node| self.logged(node)).collect();
        if let Some(above) = above {
            self.mark_reruns(&level.nodes, &mut calls, above);
        }
        level.memberships = history::group(&calls);

        let roots = level.nodes.iter().zip(&level.memberships).map(|(node, membership)| match (node.outer, above) {
            (Some(outer), Some(above)) => above.roots[outer.node],
            _ => membership.task,
        });
        level.roots = roots.collect();
    }

    /// The facts by which a call is grouped: its own, and those that its place in the tree adds.
    fn logged<'n>(&self, node: &'n CallNode) -> LoggedCall<'n> {
        let span = &self.tree.spans[node.span];
        let request = span.request();
        let trace = Fingerprint::of(&self.tree.spans[node.outermost].trace);
        let conversation = self.surroundings.conversation(node.span);
        let own = node.call.logged(node.route);

        // A redelivered message is recognised by its sender's span or by its id.
        let is_consumer = !node.call.has_client && request.is_some_and(|request| request.protocol == Protocol::Message);
        let is_redeliverable = is_consumer && (!span.is_root() || request.is_some_and(|it| it.message_id.is_some()));

        // Agents repeat harmless tools on purpose, and without a service's spans only the name tells which those are.
        let may_repeat = !node.is_from_tool || node.access == Access::Create || node.server.is_some();
        // An equal call after a success counts as a repeat only within one *turn*. A deletion starts a new turn,
        // because ordering, cancelling and ordering again is intended.
        let turn =
            if may_repeat { Some(Fingerprint::of((trace, self.surroundings.deletions_before(node)))) } else { None };

        LoggedCall {
            route_without_ids: request.and_then(|request| request.route_without_ids),
            host: if node.call.has_client { request.and_then(|request| request.host) } else { None },
            client: node.call.has_client.then(|| Fingerprint::of(&span.service)),
            server: node.server.map(|server| Fingerprint::of(&self.tree.spans[server].service)),
            name: node.task_name.or_else(|| self.task_name(node)),
            rerun: is_redeliverable.then(|| job_of(span)),
            scope: conversation.unwrap_or(trace),
            turn,
            repeat_window: if span.format == Format::Har { HAR_REPEAT_WINDOW_NS } else { u64::MAX },
            origin: if conversation.is_some() { Origin::Contained } else { self.origin(node) },
            ended_at: own.ended_at.min(node.tool_failed_at.unwrap_or(u64::MAX)),
            succeeded: own.succeeded && node.tool_failed_at.is_none(),
            ..own
        }
    }

    fn task_name(&self, node: &CallNode) -> Option<Fingerprint> {
        // The server's span may be the only one with the attribute.
        self.surroundings.task_name(node.span).or_else(|| self.surroundings.task_name(node.server?))
    }

    fn origin(&self, node: &CallNode) -> Origin {
        let span = &self.tree.spans[node.outermost];
        if node.outer.is_some() || span.format == Format::Har {
            return Origin::Contained;
        }
        if !node.call.has_client {
            return Origin::Unknown;
        }
        match self.tree.parent(node.outermost).map(|parent| &self.tree.spans[parent]) {
            Some(job) => Origin::Job { name: job.name, has_failed: job.failure.is_some() && !job.kind.receives() },
            None if span.is_root() => Origin::Root,
            None => Origin::Unknown,
        }
    }

    /// If a task is handled twice and both handlers make the same calls, the n-th of one repeats the n-th of the other.
    fn mark_reruns(&self, nodes: &[CallNode], calls: &mut [LoggedCall<'_>], above: &Level) {
        let mut alike: BTreeMap<(Option<usize>, Fingerprint), Vec<usize>> = BTreeMap::new();
        for (position, (node, call)) in nodes.iter().zip(&*calls).enumerate() {
            let payload = call.arguments.and_then(|arguments| arguments.payload).map(|payload| payload.essential);
            let handler = self.handlers.above(node.outermost);
            alike.entry((handler, Fingerprint::of((call.route, payload)))).or_default().push(position);
        }

        for ((handler, content), positions) in alike {
            let consumer = handler
                .map(|handler| &self.tree.spans[handler])
                .filter(|handler| handler.request().is_some_and(|request| request.protocol == Protocol::Message));
            for (nth, position) in positions.iter().enumerate() {
                let outer_task = nodes[*position].outer.map(|outer| above.memberships[outer.node].part);
                let rerun = (outer_task, consumer.map(job_of), content, nth, positions.len());
                calls[*position].rerun = Some(Fingerprint::of(rerun));
            }
        }
    }

    /// Builds a task, counts its effects and credits them to the level above. `None` if it only reads.
    fn task(&self, mut nodes: Vec<CallNode>, above: Option<&mut Level>) -> Option<Task> {
        let first = &nodes[0];
        let span = &self.tree.spans[first.span];
        let request = span.request()?;
        let trace = &self.tree.spans[first.outermost].trace;
        let report = self.surroundings.report(&nodes);
        let mut task = Task {
            file: span.file,
            trace: (!trace.is_empty()).then(|| trace.clone()),
            access: nodes.iter().map(|node| node.access).max()?,
            lookups: self.surroundings.lookups(&nodes, report),
            report,
            is_tool: first.is_from_tool,
            is_http: request.protocol == Protocol::Http,
            tool_kind: request.tool_kind,
            notes: self.notes(&nodes),
            ..Task::new(span.format, request.operation.clone(), Vec::new())
        };
        let coverage = count::Coverage {
            is_complete: self.surroundings.has_complete_ledger(first.span),
            has_one_trace: nodes.iter().all(|node| self.tree.spans[node.span].trace == span.trace),
        };

        if span.format != Format::Har && self.options.given.selection.key.is_none() {
            self.doubt_absent_keys(&mut nodes);
        }
        let callers: Vec<Option<DeliveryRef>> = nodes.iter().map(|node| node.outer).collect();
        task.calls = nodes.into_iter().map(|node| self.finished_call(node)).collect();
        task.calls[0].is_resend = false;

        count::suspect_repeated_errors(&mut task.calls);
        if !count::count_effects(&mut task, coverage) {
            return None;
        }
        if let Some(above) = above {
            for (outer, contribution) in callers.into_iter().zip(downstream::contributions(&task)) {
                if let Some(DeliveryRef { node, delivery }) = outer {
                    contribution.credit(&mut above.nodes[node].call.deliveries[delivery]);
                }
            }
        }
        Some(task)
    }

    fn finished_call(&self, node: CallNode) -> Call {
        let mut call = node.call;
        keep_one_consumer(&mut call);
        // Only the client may have recorded the header that marks a replay.
        if let Some(last) = call.deliveries.last_mut() {
            last.is_replay |= self.tree.spans[node.span].request().is_some_and(|request| request.is_replay);
        }
        call
    }

    fn notes(&self, nodes: &[CallNode]) -> Vec<String> {
        let mut remarks = Vec::new();
        if nodes.iter().any(|node| self.tree.spans[node.span].trace != self.tree.spans[node.outermost].trace) {
            remarks
                .push("The requests have no parent span. Each is attributed to the only tool that was running.".into());
        }
        if let [first, .., last] = nodes
            && self.surroundings.deletions_before(first) != self.surroundings.deletions_before(last)
        {
            remarks.push("The client deleted something between its calls. That may have undone an effect.".into());
        }
        if nodes[0].outer.is_some() {
            let service = &self.tree.spans[nodes[0].span].service;
            remarks.push(format!("These calls were made by the service '{service}' while it handled another request."));
        }
        remarks
    }

    /// Some libraries record request headers only when a response arrives. A call without one may have had a key.
    fn doubt_absent_keys(&self, nodes: &mut [CallNode]) {
        let keyed = || nodes.iter().filter(|node| node.call.key.text().is_some());
        // There is no doubt if no call has a key, or if a key was recorded even without a response.
        if keyed().next().is_none() || keyed().any(|node| node.call.status().is_none()) {
            return;
        }

        let mut servers = nodes.iter().filter_map(|node| self.tree.spans[node.server?].request());
        let server_records_keys = servers.any(|request| request.key.text().is_some());
        for call in nodes.iter_mut().map(|node| &mut node.call) {
            // If the call reached a server that records keys, that server would have shown its key.
            if call.has_client && call.status().is_none() && (call.deliveries.is_empty() || !server_records_keys) {
                call.key.merge(&Key::Unknown);
            }
        }
    }
}

/// Several consumers may each process a message once. Keeps the deliveries of the one that did the most.
fn keep_one_consumer(call: &mut Call) {
    if call.deliveries.len() < 2 {
        return;
    }
    let mut activity: BTreeMap<Option<Fingerprint>, [usize; 2]> = BTreeMap::new();
    for delivery in &call.deliveries {
        let [effects, deliveries] = activity.entry(delivery.consumer).or_default();
        *effects += delivery.effects.len();
        *deliveries += 1;
    }
    if let Some((busiest, _)) = activity.into_iter().max_by_key(|(_, activity)| *activity) {
        call.deliveries.retain(|delivery| delivery.consumer == busiest);
    }
}
