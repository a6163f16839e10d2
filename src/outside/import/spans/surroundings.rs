//! Finds what the other spans of an OpenTelemetry trace say about a task's calls: lookups, deletions and the reported
//! status.
//!
//! A *lookup* is a read with which the client may have checked on a failed call. A *deletion* turns a repeat into a
//! new task: after `DELETE /orders/7`, another `POST /orders` is intended. `/orders` is the *collection* of both.
//!
//! [`Annotations`] are facts from a span's attributes. These three also apply to every span below that span:
//!
//! | Annotation | Attribute |
//! |---|---|
//! | The operation ID | The task field, such as `order_id`, or else `retryscope.task.id` |
//! | The *conversation*, which is an agent's chat | For example, `gen_ai.conversation.id` |
//! | Whether the trace shows every effect | `retryscope.outcome` |
//!
//! The `retryscope.*` attributes come from an *export*: a trace that retryscope wrote from one of its own runs. An
//! export may have a task that reported "completed" without making any call. This file also words the warning for that.

use std::collections::{BTreeMap, HashMap};

use retryscope_core::model::number::counted;
use retryscope_core::trace::Report;

use super::calls::CallNode;
use super::request::{Protocol, Request};
use super::span::{Activity, Annotations, Span};
use super::tree::{NearestSpans, SpanIndex, SpanTree};
use crate::evidence::Fingerprint;
use crate::import::access::{self, Access};
use crate::import::task::{CallOutcome, Found, Lookup, TimedReport};

/// How many reads during a task are examined.
const READS_MAX: usize = 200;

pub(super) struct Surroundings<'a> {
    tree: &'a SpanTree,
    // Given a span, each of these three finds the nearest span at or above it that has one annotation.
    nearest_with_operation_id: NearestSpans<'a>,
    nearest_with_conversation: NearestSpans<'a>,
    nearest_complete_export: NearestSpans<'a>,

    /// The reads of each trace, in order. A read inside another, such as the `GET` of a search tool, is left out.
    reads: HashMap<&'a str, Vec<SpanIndex>>,
    /// The sorted times of the successful deletions, by [`collection_id`].
    deletions: HashMap<Fingerprint, Vec<u64>>,
}

#[derive(Clone, Copy)]
enum Collection<'a> {
    Path(&'a str),
    /// A tool such as `refund` is a deletion too. Its name does not say which tool it undoes, so all tools
    /// count as one collection.
    AllTools,
}

impl<'a> Surroundings<'a> {
    pub(super) fn new(tree: &'a SpanTree) -> Self {
        let enclosing_reads = tree.nearest_by_span(|index| read_request(&tree.spans[index]).is_some());
        let mut reads: HashMap<&str, Vec<SpanIndex>> = HashMap::new();
        let mut deletions: HashMap<Fingerprint, Vec<u64>> = HashMap::new();
        for (index, span) in tree.spans.iter().enumerate() {
            let Activity::Client(request) = &span.activity else { continue };
            if request.access == Access::Read && enclosing_reads.above(index).is_none() {
                reads.entry(&span.trace_id).or_default().push(index);
            }

            if let Some(collection) = deletes_from(request)
                && request.outcome.is_some_and(CallOutcome::is_success)
            {
                deletions.entry(collection_id(span, collection)).or_default().push(span.end_or_start());
            }
        }
        for times in deletions.values_mut() {
            times.sort_unstable();
        }

        Self {
            tree,
            nearest_with_operation_id: nearest_annotated(tree, |annotations| annotations.operation_id_hash.is_some()),
            nearest_with_conversation: nearest_annotated(tree, |annotations| annotations.conversation.is_some()),
            nearest_complete_export: nearest_annotated(tree, |annotations| annotations.shows_every_effect),
            reads,
            deletions,
        }
    }

    pub(super) fn operation_id_hash(&self, span: SpanIndex) -> Option<Fingerprint> {
        self.tree.spans[self.nearest_with_operation_id.at_or_above(span)?].annotations.as_ref()?.operation_id_hash
    }

    pub(super) fn conversation(&self, span: SpanIndex) -> Option<Fingerprint> {
        self.tree.spans[self.nearest_with_conversation.at_or_above(span)?].annotations.as_ref()?.conversation
    }

    /// Whether the span is in a run that retryscope exported with all its effects.
    pub(super) fn shows_every_effect(&self, span: SpanIndex) -> bool {
        self.nearest_complete_export.at_or_above(span).is_some()
    }

    /// How many deletions from the call's collection the client had made in this trace before it sent the call.
    pub(super) fn deletions_before(&self, node: &CallNode) -> usize {
        let span = &self.tree.spans[node.span];
        let Some(request) = span.request() else { return 0 };
        if self.deletions.is_empty() {
            return 0;
        }

        // If the tool `pay` sends `POST /charges`, both `DELETE /charges/7` and the tool `refund` may undo that call.
        // The node's `span` is then the `POST`, and its `outermost_span` is the tool.
        let path_collection = request.target.strip_prefix("POST ").map(Collection::Path);
        let tool_collection = match self.tree.spans[node.outermost_span].tool_request() {
            // A refund may undo a charge, but not an earlier refund.
            Some(tool) if !access::may_undo(&tool.operation) => Some(Collection::AllTools),
            _ => None,
        };
        let collections = path_collection.into_iter().chain(tool_collection);
        let times_per_collection =
            collections.filter_map(|collection| self.deletions.get(&collection_id(span, collection)));
        times_per_collection.map(|times| times.partition_point(|at| *at <= node.call.sent_at)).sum()
    }

    /// The status that the client reported for a task. It is read from the common parent span of the task's calls.
    pub(super) fn report(&self, nodes: &[CallNode]) -> Option<TimedReport> {
        let parent = self.tree.parent(nodes.first()?.outermost_span)?;
        let share_parent = nodes.iter().all(|node| self.tree.parent(node.outermost_span) == Some(parent));
        let are_logged_by_client = nodes.iter().all(|node| node.call.is_logged_by_client);
        if !share_parent || !are_logged_by_client {
            return None;
        }

        let span = &self.tree.spans[parent];
        let status = if let Some(annotations) = span.annotations.as_deref()
            && is_from_export(annotations)
        {
            // An export states the agent's report, if there was one. For other traces, it is inferred below.
            annotations.report?
        } else if span.failure.is_some() {
            Report::Failed
        } else if nodes.last()?.call.succeeded() {
            Report::Completed
        } else {
            return None;
        };
        Some(TimedReport { at: span.end_or_start(), status })
    }

    /// The client's reads that may have checked on a task's calls, from the first call until the report.
    pub(super) fn lookups(&self, nodes: &[CallNode], report: Option<TimedReport>) -> Vec<Lookup> {
        let (Some(first), Some(last)) = (nodes.first(), nodes.last()) else { return Vec::new() };
        // Only a failed call needs a lookup.
        if nodes.iter().all(|node| node.call.succeeded()) {
            return Vec::new();
        }

        let call_span = &self.tree.spans[first.span];
        let Some(reads) = self.reads.get(&*self.tree.spans[first.outermost_span].trace_id) else { return Vec::new() };
        let calls_ended_at = last.call.ended_at().unwrap_or(last.call.sent_at);
        let task_ended_at = report.map_or(calls_ended_at, |report| report.at.max(calls_ended_at));
        let first_read = reads.partition_point(|read| self.tree.spans[*read].start < first.call.sent_at);
        let reads_during_task = reads[first_read..]
            .iter()
            .take(READS_MAX)
            .take_while(|read| self.tree.spans[**read].start <= task_ended_at);

        let mut lookups = Vec::new();
        for index in reads_during_task {
            let span = &self.tree.spans[*index];
            let Some(request) = read_request(span) else { continue };
            // OpenTelemetry calls any program that logs spans a service, even a client.
            let is_from_same_client = span.service_name == call_span.service_name;
            if !is_from_same_client {
                continue;
            }
            // `GET /orders/7` may check on `POST /orders`. A tool has no path to compare, so any tool that reads may
            // be a lookup.
            let may_read_same_data = first_path_segment(request) == call_span.request().and_then(first_path_segment)
                || request.protocol == Protocol::Tool;
            // The read must also have the call's operation ID, or both must have none.
            if may_read_same_data && self.operation_id_hash(*index) == self.operation_id_hash(first.span) {
                lookups.push(lookup(span, request, nodes));
            }
        }
        lookups
    }
}

fn nearest_annotated(tree: &SpanTree, has: fn(&Annotations) -> bool) -> NearestSpans<'_> {
    tree.nearest_by_span(|index| tree.spans[index].annotations.as_deref().is_some_and(has))
}

/// Only an export has either of these annotations.
const fn is_from_export(annotations: &Annotations) -> bool {
    annotations.report.is_some() || annotations.shows_every_effect
}

fn read_request(span: &Span) -> Option<&Request> {
    if let Activity::Client(request) = &span.activity
        && request.access == Access::Read
    {
        Some(request)
    } else {
        None
    }
}

/// Identifies a collection within the client and trace of `span`.
fn collection_id(span: &Span, collection: Collection<'_>) -> Fingerprint {
    let path = match collection {
        Collection::Path(path) => Some(path.trim_end_matches('/')),
        Collection::AllTools => None,
    };
    Fingerprint::of((&span.service_name, &span.trace_id, path))
}

/// The collection that a request such as `DELETE /orders/7`, or a tool such as `cancel_order`, deletes from.
fn deletes_from(request: &Request) -> Option<Collection<'_>> {
    if let Some(path) = request.target.strip_prefix("DELETE ") {
        let (collection, _item) = path.trim_end_matches('/').rsplit_once('/')?;
        return Some(Collection::Path(collection));
    }
    let is_undoing_tool = request.protocol == Protocol::Tool && access::may_undo(&request.operation);
    if is_undoing_tool { Some(Collection::AllTools) } else { None }
}

/// For example, `orders` in `/orders/7`.
fn first_path_segment(request: &Request) -> Option<&str> {
    request.path()?.split('/').nth(1)
}

fn lookup(span: &Span, request: &Request, nodes: &[CallNode]) -> Lookup {
    let mut keys = nodes.iter().filter_map(|node| node.call.key.text());
    let is_by_key =
        keys.any(|key| request.key.text() == Some(key) || request.target.split('/').any(|part| part == key));
    let found = match request.outcome {
        Some(CallOutcome::Status(404)) => Found::Nothing,
        Some(CallOutcome::TimedOut) => Found::Lost,
        // A successful response may be an empty list, so it does not show that anything was found.
        Some(CallOutcome::Status(..400)) | None => Found::Unknown,
        Some(_) => Found::Failed,
    };
    Lookup { at: span.start, operation: request.operation.clone(), is_by_key, found }
}

/// A warning about the tasks of an exported run for which nothing was sent.
pub(super) fn warning_about_unsent_tasks(tree: &SpanTree, nodes: &[CallNode]) -> Option<String> {
    // Start with every task that has a report, and then remove each one that made a call.
    let all_annotations = tree.spans.iter().filter_map(|span| span.annotations.as_deref());
    let reported =
        all_annotations.filter_map(|annotations| Some((annotations.operation_id_hash?, annotations.report?)));
    let mut without_calls: BTreeMap<Fingerprint, Report> = reported.collect();
    if without_calls.is_empty() {
        return None;
    }

    let nearest_with_operation_id = nearest_annotated(tree, |annotations| annotations.operation_id_hash.is_some());
    for span in nodes.iter().filter_map(|node| nearest_with_operation_id.at_or_above(node.span)) {
        if let Some(id) = tree.spans[span].annotations.as_ref().and_then(|annotations| annotations.operation_id_hash) {
            without_calls.remove(&id);
        }
    }
    if without_calls.is_empty() {
        return None;
    }

    let completed = without_calls.values().filter(|report| **report == Report::Completed).count();
    Some(format!("{} made no call; {completed} of them reported success.", counted(without_calls.len(), "task")))
}
