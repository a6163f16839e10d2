//! Groups calls into tasks, one nesting level at a time.
//!
//! A service that handles a call may make calls of its own, one *level* further down:
//!
//! ```text
//! depth 0    POST /orders, timed out    POST /orders, the retry    the agent's task, which is a *top task*
//! depth 1    └ POST /charges            └ POST /charges            the shop's task
//! ```
//!
//! The shop sends the charge while it handles a delivery of the order, which is the charge's `enclosing_delivery`.
//!
//! Calls are grouped from the top down, because a retry above explains a repeat below. Effects are counted from the
//! bottom up, because an effect below is also an effect of the call above.
//!
//! One duplicate may thus show at several levels. It is reported only at the level with the most severe *finding*: for
//! example, "duplicate" is more severe than "possible duplicate". In a tie, the level nearest the top wins.

mod grouping;
mod reruns;

use std::collections::{BTreeMap, HashMap};

use super::calls::{CallNode, DeliveryRef, NodeIndex};
use super::request::Protocol;
use super::surroundings::Surroundings;
use super::tree::{NearestSpans, SpanTree};
use crate::evidence::Fingerprint;
use crate::evidence::history::TaskMembership;
use crate::import::finding::FindingKind;
use crate::import::format::LogFormat;
use crate::import::options::TrackedOptions;
use crate::import::task::{Call, Task, split_into_tasks};
use crate::import::{count, downstream};

/// The calls at one depth.
#[derive(Default)]
struct Level {
    /// One node for each call, in sending order.
    nodes: Vec<CallNode>,
    /// For each node, its task within this level.
    memberships: Vec<TaskMembership>,
    /// For each node, the top task that it serves.
    top_task_ids: Vec<TopTaskId>,
}

/// Identifies a top task by the index of its first call at depth 0.
type TopTaskId = NodeIndex;

impl Level {
    /// The nodes of each task, with the top task that they serve.
    fn into_task_groups(self) -> impl Iterator<Item = (TopTaskId, Vec<CallNode>)> {
        let nodes_with_id = self.nodes.into_iter().zip(self.top_task_ids).collect();
        // Splitting also records in each call why it belongs to its task, so it needs mutable access to the call.
        let groups = split_into_tasks(nodes_with_id, &self.memberships, |(node, _)| &mut node.call);
        groups.into_iter().map(|group| {
            let (_, top_task_id) = group[0];
            (top_task_id, group.into_iter().map(|(node, _)| node).collect())
        })
    }
}

/// The tasks with the most severe finding so far below one top task. They all have the same depth.
#[derive(Default)]
struct WorstTasks {
    /// A greater value is more severe. `None` means no finding, and is the least.
    severity: Option<FindingKind>,
    depth: usize,
    tasks: Vec<Task>,
}

impl WorstTasks {
    /// Tasks must be added from the bottom up, so that a higher level replaces an equally severe lower one.
    fn add(&mut self, task: Task, depth: usize) {
        let severity = FindingKind::of(&task);
        if severity == self.severity && depth == self.depth {
            self.tasks.push(task);
        } else if severity >= self.severity {
            *self = Self { severity, depth, tasks: vec![task] };
        }
    }
}

/// Groups the calls in `nodes` into tasks, counts their effects, and passes the tasks to report to `emit`.
pub(super) fn build(tree: &SpanTree, nodes: Vec<CallNode>, options: &TrackedOptions, emit: &mut dyn FnMut(Task)) {
    let builder = TaskBuilder {
        tree,
        surroundings: Surroundings::new(tree),
        enclosing_handlers: tree.nearest_by_span(|index| tree.spans[index].kind.is_server_or_consumer()),
        options,
    };

    // From the top down, decide which calls are attempts at the same task.
    let mut levels = into_levels(tree, nodes);
    let mut above = None;
    for level in &mut levels {
        builder.group(level, above);
        above = Some(&*level);
    }

    // From the bottom up, build the tasks. The worst nested ones are kept until their top task is built.
    let mut worst_by_top_task: HashMap<TopTaskId, WorstTasks> = HashMap::new();
    while let Some(level) = levels.pop() {
        let depth = levels.len();
        for (top_task_id, nodes) in level.into_task_groups() {
            let task = builder.build_task(nodes, levels.last_mut());
            if depth == 0 {
                let worst_below = worst_by_top_task.remove(&top_task_id).unwrap_or_default();
                emit_worst(task, worst_below, emit);
            } else if let Some(task) = task {
                worst_by_top_task.entry(top_task_id).or_default().add(task, depth);
            }
        }
    }
}

/// Emits a top task, or the tasks below it if their finding is more severe. `top_task` is `None` if it only reads.
fn emit_worst(top_task: Option<Task>, worst_below: WorstTasks, emit: &mut dyn FnMut(Task)) {
    match top_task {
        Some(task) if FindingKind::of(&task) >= worst_below.severity => emit(task),
        _ => worst_below.tasks.into_iter().for_each(emit),
    }
}

/// Sorts the calls into levels, and renumbers each `enclosing_delivery` to point into the level above.
fn into_levels(tree: &SpanTree, nodes: Vec<CallNode>) -> Vec<Level> {
    let depths = nesting_depths(tree, &nodes);
    let mut sorted: Vec<(NodeIndex, CallNode)> = nodes.into_iter().enumerate().collect();
    sorted.sort_by_cached_key(|(old_index, node)| (depths[*old_index], node.span));

    let mut index_in_level = vec![0; sorted.len()];
    let mut levels: Vec<Level> = Vec::new();
    for (old_index, mut node) in sorted {
        let depth = depths[old_index];
        levels.resize_with(depth + 1, Level::default);
        index_in_level[old_index] = levels[depth].nodes.len();
        if let Some(enclosing) = &mut node.enclosing_delivery {
            enclosing.node = index_in_level[enclosing.node];
        }
        levels[depth].nodes.push(node);
    }
    levels
}

/// For each call, the number of calls that it is nested in.
fn nesting_depths(tree: &SpanTree, nodes: &[CallNode]) -> Vec<usize> {
    // The charge's depth is one more than the order's, so the order's depth must be known first.
    let mut top_down_rank = vec![0; tree.spans.len()];
    for (rank, span) in tree.top_down.iter().enumerate() {
        top_down_rank[*span] = rank;
    }
    let mut ancestors_first: Vec<NodeIndex> = (0..nodes.len()).collect();
    ancestors_first.sort_unstable_by_key(|node| top_down_rank[nodes[*node].outermost_span]);

    let mut depths = vec![0; nodes.len()];
    for node in ancestors_first {
        depths[node] = nodes[node].enclosing_delivery.map_or(0, |enclosing| depths[enclosing.node] + 1);
    }
    depths
}

struct TaskBuilder<'a> {
    tree: &'a SpanTree,
    /// What the other spans say about a task, such as the agent's lookups and the status that it reported.
    surroundings: Surroundings<'a>,
    /// For each span, the nearest span around it in which a service handles a request or a message.
    enclosing_handlers: NearestSpans<'a>,
    options: &'a TrackedOptions,
}

impl TaskBuilder<'_> {
    /// Builds a task, counts its effects and credits them to the level above. `None` if it only reads.
    fn build_task(&self, nodes: Vec<CallNode>, above: Option<&mut Level>) -> Option<Task> {
        let first = &nodes[0];
        let span = &self.tree.spans[first.span];
        let request = span.request()?;
        // `outermost_span` is the tool or SDK span around the call. If there is none, it is the call's own span.
        let trace = &self.tree.spans[first.outermost_span].trace_id;
        let agent_report = self.surroundings.report(&nodes);
        let mut task = Task {
            file_index: span.file_index,
            trace_or_session_id: (!trace.is_empty()).then(|| trace.clone()),
            // The call that is most harmful to repeat decides: `Read < Idempotent < MayWrite < Create`.
            access: nodes.iter().map(|node| node.access).max()?,
            lookups: self.surroundings.lookups(&nodes, agent_report),
            report: agent_report,
            is_tool: first.is_tool_or_inside_tool,
            is_http: request.protocol == Protocol::Http,
            tool_kind: request.tool_kind,
            notes: self.notes(&nodes),
            ..Task::new(span.format, request.operation.clone(), Vec::new())
        };
        // Counting needs to know whether spans may be missing. Sampling keeps or drops each trace as a whole.
        let coverage = count::LogCoverage {
            shows_every_effect: self.surroundings.shows_every_effect(first.span),
            may_have_sampling_gaps: nodes.iter().any(|node| self.tree.spans[node.span].trace_id != span.trace_id),
        };

        let enclosing_deliveries: Vec<Option<DeliveryRef>> = nodes.iter().map(|node| node.enclosing_delivery).collect();
        task.calls = self.calls_for_counting(nodes, span.format);
        let may_write = count::count_effects_unless_read_only(&mut task, coverage);
        if !may_write {
            return None;
        }

        // Pass each call's result up: a charge that took effect counts as an effect of its order.
        if let Some(above) = above {
            for (enclosing, contribution) in enclosing_deliveries.into_iter().zip(downstream::contributions(&task)) {
                if let Some(DeliveryRef { node, delivery }) = enclosing {
                    contribution.add_to(&mut above.nodes[node].call.deliveries[delivery]);
                }
            }
        }
        Some(task)
    }

    /// Takes a task's calls out of their nodes, and corrects the facts that a single span gets wrong.
    fn calls_for_counting(&self, mut nodes: Vec<CallNode>, format: LogFormat) -> Vec<Call> {
        // A call may have had a key that its span omits. That is ruled out in a browser's HAR file, which has all
        // headers. It is also ruled out if the user has said where keys are logged, with `--key-attribute`.
        let logs_every_key = format == LogFormat::Har || self.options.has_key_option();
        if !logs_every_key {
            self.doubt_absent_keys(&mut nodes);
        }
        for CallNode { call, span, .. } in &mut nodes {
            keep_one_consumer(call);
            // A response header marks a replay. The client's span may have that header even if the server's lacks it.
            if let Some(last) = call.deliveries.last_mut() {
                last.is_replay |= self.tree.spans[*span].request().is_some_and(|request| request.is_replay);
            }
        }

        let mut calls: Vec<Call> = nodes.into_iter().map(|node| node.call).collect();
        // A transport retry is an HTTP library's resend of the call before it. The first call has none before it.
        calls[0].is_transport_retry = false;
        // If a call fails with "something went wrong" and is sent again unchanged, the error may hide an effect.
        count::mark_repeated_errors_ambiguous(&mut calls);
        calls
    }

    fn notes(&self, nodes: &[CallNode]) -> Vec<String> {
        let mut task_notes = Vec::new();
        if nodes.iter().any(|node| self.tree.spans[node.span].trace_id != self.tree.spans[node.outermost_span].trace_id)
        {
            task_notes
                .push("The requests have no parent span. Each is attributed to the only tool that was running.".into());
        }
        if let [first, .., last] = nodes
            && self.surroundings.deletions_before(first) != self.surroundings.deletions_before(last)
        {
            task_notes.push("The client deleted something between its calls. That may have undone an effect.".into());
        }
        if nodes[0].enclosing_delivery.is_some() {
            let service = &self.tree.spans[nodes[0].span].service_name;
            task_notes
                .push(format!("These calls were made by the service '{service}' while it handled another request."));
        }
        task_notes
    }

    /// Changes "no key" to "unknown key" for the calls that may have sent a key without logging it.
    ///
    /// Some HTTP libraries log a request's headers only when its response arrives. An order that timed out then shows
    /// no key, although its retry shows one.
    fn doubt_absent_keys(&self, nodes: &mut [CallNode]) {
        let shows_key = |node: &CallNode| node.call.key.text().is_some();
        // Nothing suggests that this client sends keys.
        if !nodes.iter().any(shows_key) {
            return;
        }
        // A call without a response shows its key, so this log does not have the problem.
        if nodes.iter().any(|node| shows_key(node) && node.call.status().is_none()) {
            return;
        }

        let mut received = nodes.iter().filter_map(|node| self.tree.spans[node.server_span?].request());
        let server_logs_keys = received.any(|request| request.key.text().is_some());
        for CallNode { call, .. } in nodes {
            // The call arrived, so the server would have logged its key.
            if server_logs_keys && !call.deliveries.is_empty() {
                continue;
            }
            let got_no_response = call.is_logged_by_client && call.status().is_none();
            if got_no_response {
                call.key.mark_unknown_if_absent();
            }
        }
    }
}

/// If the call is a message, several consumers may each process it once, which is no duplicate. So only the deliveries
/// to one consumer are kept: the consumer with the most effects.
fn keep_one_consumer(call: &mut Call) {
    #[derive(Default)]
    struct Tally {
        effects: usize,
        deliveries: usize,
    }

    if call.deliveries.len() < 2 {
        return;
    }
    let mut by_consumer: BTreeMap<Option<Fingerprint>, Tally> = BTreeMap::new();
    for delivery in &call.deliveries {
        let tally = by_consumer.entry(delivery.consumer).or_default();
        tally.effects += delivery.effect_times.len();
        tally.deliveries += 1;
    }
    if let Some((busiest, _)) = by_consumer.into_iter().max_by_key(|(_, tally)| (tally.effects, tally.deliveries)) {
        call.deliveries.retain(|delivery| delivery.consumer == busiest);
    }
}
