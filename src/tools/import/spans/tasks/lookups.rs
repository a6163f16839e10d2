//! Finds a task's lookups among the spans of its trace: the reads with which the client may have checked on a call.
//!
//! ```text
//! POST /orders  timed out
//! GET /orders/7  404         a lookup that found nothing
//! GET /prices  200           not a lookup, because it reads other data
//! POST /orders  201
//! ```

use std::collections::HashMap;

use crate::evidence::access::Access;
use crate::import::purpose::Purpose;
use crate::import::spans::annotations::InheritedAnnotations;
use crate::import::spans::calls::CallNode;
use crate::import::spans::request::{Protocol, Request};
use crate::import::spans::span::{Activity, Span};
use crate::import::spans::tree::{SpanIndex, SpanTree};
use crate::import::task::{CallOutcome, Found, Lookup, TimedReport};

/// How many reads during a task are examined.
const READS_MAX: usize = 200;

pub(super) struct Reads<'a> {
    tree: &'a SpanTree,
    /// The reads of each trace. They are sorted by their start, because the tree's spans are.
    by_trace: HashMap<&'a str, Vec<SpanIndex>>,
}

impl<'a> Reads<'a> {
    pub(super) fn new(tree: &'a SpanTree) -> Self {
        // A read inside another, such as the `GET` of a search tool, is left out.
        let enclosing_reads = tree.nearest_by_span(|index| read_request(&tree.spans[index]).is_some());
        let mut by_trace: HashMap<&str, Vec<SpanIndex>> = HashMap::new();
        for (index, span) in tree.spans.iter().enumerate() {
            let may_be_lookup = read_request(span).is_some_and(|request| request.purpose != Purpose::Idle);
            if may_be_lookup && enclosing_reads.above(index).is_none() {
                by_trace.entry(&span.trace_id).or_default().push(index);
            }
        }
        Self { tree, by_trace }
    }

    /// The client's reads that may have checked on a task's calls, from the first call until the report.
    /// `nodes` holds those calls, in order.
    pub(super) fn lookups(
        &self,
        nodes: &[CallNode],
        report: Option<TimedReport>,
        annotations: &InheritedAnnotations<'_>,
    ) -> Vec<Lookup> {
        let (Some(first), Some(last)) = (nodes.first(), nodes.last()) else { return Vec::new() };
        // Only a failed call needs a lookup.
        if nodes.iter().all(|node| node.call.succeeded()) {
            return Vec::new();
        }

        // A tool's request may start a trace of its own. The agent's reads are then in the trace of the tool, which is
        // the call's `outermost_span`.
        let trace_id = &*self.tree.spans[first.outermost_span].trace_id;
        let Some(reads) = self.by_trace.get(trace_id) else { return Vec::new() };

        let calls_ended_at = last.call.ended_at().unwrap_or(last.call.sent_at);
        let task_ended_at = report.map_or(calls_ended_at, |report| report.at.max(calls_ended_at));
        let first_read = reads.partition_point(|read| self.tree.spans[*read].start < first.call.sent_at);
        let reads_during_task = reads[first_read..]
            .iter()
            .take(READS_MAX)
            .take_while(|read| self.tree.spans[**read].start <= task_ended_at);

        let call_span = &self.tree.spans[first.span];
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
            if may_read_same_data && annotations.operation_id_hash(*index) == annotations.operation_id_hash(first.span)
            {
                lookups.push(lookup(span, request, nodes));
            }
        }
        lookups
    }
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
