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

mod corrections;
mod deletions;
mod grouping;
mod levels;
mod lookups;
mod open_calls;
mod report;
mod reruns;
mod retry_location;

use std::collections::HashMap;

use self::deletions::Deletions;
use self::levels::{Level, TopTaskId};
use self::lookups::Reads;
use self::open_calls::{ActionOrder, CallSpans, WriteOrder};
use super::annotations::InheritedAnnotations;
use super::calls::{CallNode, DeliveryRef};
use super::request::Protocol;
use super::tree::{NearestSpans, SpanTree};
use crate::import::analysis::AnalysisBuilder;
use crate::import::finding::FindingKind;
use crate::import::options::TrackedOptions;
use crate::import::task::Task;
use crate::import::{count, downstream};

/// Groups the calls in `nodes` into tasks, counts their effects, and passes the tasks to report to `analysis`.
pub(super) fn build(tree: &SpanTree, nodes: Vec<CallNode>, options: &TrackedOptions, analysis: &mut AnalysisBuilder) {
    let annotations = InheritedAnnotations::new(tree);
    let builder = TaskBuilder {
        tree,
        write_order: WriteOrder::new(tree, &annotations, &nodes),
        action_order: ActionOrder::new(tree, &annotations, &nodes),
        annotations,
        deletions: Deletions::new(tree),
        reads: Reads::new(tree),
        enclosing_handlers: tree.nearest_by_span(|index| tree.spans[index].kind.is_server_or_consumer()),
        options,
    };
    builder.add_repeated_statements(&mut analysis.open_calls);

    // From the top down, decide which calls are attempts at the same task.
    let mut levels = levels::split_by_depth(tree, nodes);
    let mut above = None;
    for level in &mut levels {
        builder.group(level, above);
        above = Some(&*level);
    }

    // From the bottom up, build the tasks. The worst nested ones are kept until their top task is built.
    let mut worst_by_top_task: HashMap<TopTaskId, WorstTasks> = HashMap::new();
    while let Some(level) = levels.pop() {
        // After the `pop`, `levels` holds only the levels above this one.
        let depth = levels.len();
        for (top_task_id, nodes) in level.into_task_groups() {
            let level_above = levels.last_mut();
            let task = builder.build_task(nodes, level_above);
            // A call can be open at any level, even if its task is not the one that is reported.
            if let Some(task) = &task {
                analysis.open_calls.add_task(task, &options.given);
            }
            if depth == 0 {
                let worst_below = worst_by_top_task.remove(&top_task_id).unwrap_or_default();
                emit_worst(task, worst_below, &mut |task| analysis.add(task));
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

struct TaskBuilder<'a> {
    tree: &'a SpanTree,
    /// The facts that a span takes from its ancestors' attributes, such as its operation ID.
    annotations: InheritedAnnotations<'a>,
    deletions: Deletions<'a>,
    reads: Reads<'a>,
    write_order: WriteOrder,
    action_order: ActionOrder,
    /// For each span, the nearest span around it in which a service handles a request or a message.
    enclosing_handlers: NearestSpans<'a>,
    options: &'a TrackedOptions,
}

impl TaskBuilder<'_> {
    /// Builds a task, counts its effects and credits them to the level above. `None` if the task only reads.
    fn build_task(&self, nodes: Vec<CallNode>, above: Option<&mut Level>) -> Option<Task> {
        let first = &nodes[0];
        let span = &self.tree.spans[first.span];
        let request = span.request()?;
        // `outermost_span` is the tool or SDK span around the call. If there is none, it is the call's own span.
        let trace = &self.tree.spans[first.outermost_span].trace_id;
        let agent_report = report::find(self.tree, &nodes);
        let mut task = Task {
            file_index: span.file_index,
            trace_or_session_id: (!trace.is_empty()).then(|| trace.clone()),
            destination: request.destination(),
            // The call that is most harmful to repeat decides: `Read < Idempotent < MayWrite < Create`.
            access: nodes.iter().map(|node| node.access).max()?,
            lookups: self.reads.lookups(&nodes, agent_report, &self.annotations),
            report: agent_report,
            is_tool: first.is_tool_or_inside_tool,
            is_http: request.protocol == Protocol::Http,
            tool_kind: request.tool_kind,
            notes: self.notes(&nodes),
            ..Task::new(span.format, request.operation.clone(), Vec::new())
        };

        let coverage = count::LogCoverage {
            shows_every_effect: self.annotations.shows_every_effect(first.span),
            // Sampling keeps some traces and drops others. If the calls are in several traces, the service may have
            // kept the delivery of one call, but dropped that of another. A second host may have no spans at all.
            may_have_sampling_gaps: nodes.iter().map(|node| &self.tree.spans[node.span]).any(|other| {
                other.trace_id != span.trace_id
                    || other
                        .request()
                        .and_then(|other| other.host.zip(request.host))
                        .is_some_and(|(host, first_host)| host != first_host)
            }),
        };

        let enclosing_deliveries: Vec<Option<DeliveryRef>> = nodes.iter().map(|node| node.enclosing_delivery).collect();
        let call_spans: Vec<_> = nodes.iter().map(CallSpans::of).collect();
        task.calls = corrections::corrected_calls(self.tree, nodes, span.format, self.options);
        let may_write = count::count_effects_unless_read_only(&mut task, coverage);
        if !may_write {
            return None;
        }
        self.add_contexts(&mut task, &call_spans);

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

    fn notes(&self, nodes: &[CallNode]) -> Vec<String> {
        let mut task_notes = Vec::new();
        // A request that names no parent starts its own trace. The importer attaches it to the tool that was running at
        // the time, so the two trace IDs differ.
        let spans = &self.tree.spans;
        let is_attributed_by_time =
            nodes.iter().any(|node| spans[node.span].trace_id != spans[node.outermost_span].trace_id);
        if is_attributed_by_time {
            task_notes
                .push("The requests have no parent span. Each is attributed to the only tool that was running.".into());
        }
        if let [first, .., last] = nodes
            && self.deletions.count_before(first) != self.deletions.count_before(last)
        {
            task_notes.push("The client deleted something between its calls. That may have undone an effect.".into());
        }
        if nodes[0].enclosing_delivery.is_some() {
            let service = &spans[nodes[0].span].service_name;
            task_notes
                .push(format!("These calls were made by the service '{service}' while it handled another request."));
        }
        task_notes
    }
}
