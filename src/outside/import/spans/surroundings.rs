//! What the spans around a task's calls add: lookups, deletions and the reported status.
//!
//! A *lookup* is a read with which the client may have checked on a failed call. A *deletion* makes a repeat a new
//! task: after `DELETE /orders/7`, another `POST /orders` is intended. `/orders` is the *collection* of both.

use std::collections::{BTreeMap, HashMap};

use retryscope_core::model::number::counted;
use retryscope_core::trace::Report;

use super::calls::CallNode;
use super::request::{Protocol, Request};
use super::span::{Annotations, Role, Span};
use super::tree::{Nearest, SpanTree};
use crate::evidence::Fingerprint;
use crate::import::access::{self, Access};
use crate::import::task::{Found, Lookup, Outcome, TimedReport};

/// How many reads during a task are examined.
const READS_MAX: usize = 200;

pub(super) struct Surroundings<'a> {
    tree: &'a SpanTree,
    tasks: Nearest<'a>,
    conversations: Nearest<'a>,
    complete_ledgers: Nearest<'a>,
    /// The outermost reads of each trace, in order.
    reads: HashMap<&'a str, Vec<usize>>,
    /// When each deletion succeeded, by service, trace and collection.
    deletions: HashMap<Fingerprint, Vec<u64>>,
}

fn annotated(tree: &SpanTree, has: fn(&Annotations) -> bool) -> Nearest<'_> {
    tree.nearest(|index| tree.spans[index].annotations.as_deref().is_some_and(has))
}

fn read_request(span: &Span) -> Option<&Request> {
    if let Role::Call(request) = &span.role
        && request.access == Access::Read
    {
        Some(request)
    } else {
        None
    }
}

/// Tools share one collection, because their names do not say what they undo.
fn collection(span: &Span, path: Option<&str>) -> Fingerprint {
    Fingerprint::of((&span.service, &span.trace, path.map(|path| path.trim_end_matches('/'))))
}

impl<'a> Surroundings<'a> {
    pub(super) fn new(tree: &'a SpanTree) -> Self {
        let enclosing_reads = tree.nearest(|index| read_request(&tree.spans[index]).is_some());
        let mut reads: HashMap<&str, Vec<usize>> = HashMap::new();
        let mut deletions: HashMap<Fingerprint, Vec<u64>> = HashMap::new();
        for (index, span) in tree.spans.iter().enumerate() {
            let Role::Call(request) = &span.role else { continue };
            if request.access == Access::Read && enclosing_reads.above(index).is_none() {
                reads.entry(&span.trace).or_default().push(index);
            }

            let deleted_from = match request.target.strip_prefix("DELETE ") {
                Some(path) => path.trim_end_matches('/').rsplit_once('/').map(|(path, _)| collection(span, Some(path))),
                None if request.protocol == Protocol::Tool && access::undoes(&request.operation) => {
                    Some(collection(span, None))
                }
                None => None,
            };
            if let Some(collection) = deleted_from
                && request.outcome.is_some_and(Outcome::is_success)
            {
                deletions.entry(collection).or_default().push(span.end_or_start());
            }
        }
        for times in deletions.values_mut() {
            times.sort_unstable();
        }
        Self {
            tree,
            tasks: annotated(tree, |annotations| annotations.task.is_some()),
            conversations: annotated(tree, |annotations| annotations.conversation.is_some()),
            complete_ledgers: annotated(tree, |annotations| annotations.has_complete_ledger),
            reads,
            deletions,
        }
    }

    pub(super) fn task_name(&self, span: usize) -> Option<Fingerprint> {
        self.tree.spans[self.tasks.at_or_above(span)?].annotations.as_ref()?.task
    }

    pub(super) fn conversation(&self, span: usize) -> Option<Fingerprint> {
        self.tree.spans[self.conversations.at_or_above(span)?].annotations.as_ref()?.conversation
    }

    /// Whether the span is in a run that retryscope exported with all its effects.
    pub(super) fn has_complete_ledger(&self, span: usize) -> bool {
        self.complete_ledgers.at_or_above(span).is_some()
    }

    /// How many things the client had deleted in this trace, from where the call posts, before it sent the call.
    pub(super) fn deletions_before(&self, node: &CallNode) -> usize {
        let span = &self.tree.spans[node.span];
        let Some(request) = span.request() else { return 0 };
        if self.deletions.is_empty() {
            return 0;
        }

        let tool = self.tree.spans[node.outermost].request().filter(|tool| tool.protocol == Protocol::Tool);
        let by_path = request.target.strip_prefix("POST ").map(|path| collection(span, Some(path)));
        // A refund may undo a charge, but not an earlier refund.
        let by_tool = tool.filter(|tool| !access::undoes(&tool.operation)).map(|_| collection(span, None));
        let times = [by_path, by_tool].into_iter().flatten().filter_map(|collection| self.deletions.get(&collection));
        times.map(|times| times.partition_point(|at| *at <= node.call.sent_at)).sum()
    }

    /// The status of the span that holds all of a task's calls.
    pub(super) fn report(&self, nodes: &[CallNode]) -> Option<TimedReport> {
        let parent = self.tree.parent(nodes.first()?.outermost)?;
        if nodes.iter().any(|node| self.tree.parent(node.outermost) != Some(parent) || !node.call.has_client) {
            return None;
        }
        let span = &self.tree.spans[parent];
        let status = match span.annotations.as_deref() {
            // An exported task says what was reported, if anything was.
            Some(annotations) if annotations.report.is_some() || annotations.has_complete_ledger => {
                annotations.report?
            }
            _ if span.failure.is_some() => Report::Failed,
            _ if nodes.last()?.call.succeeded() => Report::Completed,
            _ => return None,
        };
        Some(TimedReport { at: span.end_or_start(), status })
    }

    /// The client's reads of the same resource, from its first call until its report.
    pub(super) fn lookups(&self, nodes: &[CallNode], report: Option<TimedReport>) -> Vec<Lookup> {
        let (Some(first), Some(last)) = (nodes.first(), nodes.last()) else { return Vec::new() };
        if nodes.iter().all(|node| node.call.succeeded()) {
            return Vec::new();
        }

        let own = &self.tree.spans[first.span];
        let Some(reads) = self.reads.get(&*self.tree.spans[first.outermost].trace) else { return Vec::new() };
        let until = last.call.ended_at().unwrap_or(last.call.sent_at).max(report.map_or(0, |report| report.at));
        let start = reads.partition_point(|read| self.tree.spans[*read].start < first.call.sent_at);
        let during = reads[start..].iter().take(READS_MAX).take_while(|read| self.tree.spans[**read].start <= until);

        let mut lookups = Vec::new();
        for index in during {
            let span = &self.tree.spans[*index];
            let Some(request) = read_request(span) else { continue };
            // A tool has no path to compare, so any tool that reads may be a lookup.
            let is_related = span.service == own.service
                && (resource(request) == own.request().and_then(resource) || request.protocol == Protocol::Tool)
                && self.task_name(*index) == self.task_name(first.span);
            if is_related {
                lookups.push(lookup(span, request, nodes));
            }
        }
        lookups
    }
}

/// The first segment of a request's path.
fn resource(request: &Request) -> Option<&str> {
    request.path()?.split('/').nth(1)
}

fn lookup(span: &Span, request: &Request, nodes: &[CallNode]) -> Lookup {
    let mut keys = nodes.iter().filter_map(|node| node.call.key.text());
    let by_key = keys.any(|key| request.key.text() == Some(key) || request.target.split('/').any(|part| part == key));
    let found = match request.outcome {
        Some(Outcome::Status(404)) => Found::Nothing,
        Some(Outcome::TimedOut) => Found::Lost,
        Some(Outcome::Status(..400)) | None => Found::Unknown,
        Some(_) => Found::Failed,
    };
    Lookup { at: span.start, operation: request.operation.clone(), by_key, found }
}

/// A warning about the tasks of an exported run for which nothing was sent.
pub(super) fn tasks_without_calls(tree: &SpanTree, nodes: &[CallNode]) -> Option<String> {
    let all_annotations = tree.spans.iter().filter_map(|span| span.annotations.as_deref());
    let reported = all_annotations.filter_map(|annotations| Some((annotations.task?, annotations.report?)));
    let mut idle: BTreeMap<Fingerprint, Report> = reported.collect();
    if idle.is_empty() {
        return None;
    }

    let tasks = annotated(tree, |annotations| annotations.task.is_some());
    for span in nodes.iter().filter_map(|node| tasks.at_or_above(node.span)) {
        if let Some(task) = tree.spans[span].annotations.as_ref().and_then(|annotations| annotations.task) {
            idle.remove(&task);
        }
    }
    if idle.is_empty() {
        return None;
    }

    let completed = idle.values().filter(|report| **report == Report::Completed).count();
    Some(format!("{} made no call; {completed} of them reported success.", counted(idle.len(), "task")))
}
