//! Counts the deletions that a client made before a call, because a deletion turns a repeat into a new task.
//!
//! After `DELETE /orders/7`, another `POST /orders` is intended. `/orders` is the *collection* of both requests.

use std::collections::HashMap;

use crate::evidence::Fingerprint;
use crate::evidence::access;
use crate::import::spans::calls::CallNode;
use crate::import::spans::request::{Protocol, Request};
use crate::import::spans::span::{Activity, Span};
use crate::import::spans::tree::SpanTree;
use crate::import::task::CallOutcome;

pub(super) struct Deletions<'a> {
    tree: &'a SpanTree,
    /// The sorted times of the successful deletions, by [`collection_id`].
    times: HashMap<Fingerprint, Vec<u64>>,
}

#[derive(Clone, Copy)]
enum Collection<'a> {
    Path(&'a str),
    /// A tool such as `refund` is a deletion too. Its name does not say which tool it undoes, so all tools
    /// count as one collection.
    AllTools,
}

impl<'a> Deletions<'a> {
    pub(super) fn new(tree: &'a SpanTree) -> Self {
        let mut times: HashMap<Fingerprint, Vec<u64>> = HashMap::new();
        for span in &tree.spans {
            let Activity::Client(request) = &span.activity else { continue };
            if let Some(collection) = deletes_from(request)
                && request.outcome.is_some_and(CallOutcome::is_success)
            {
                times.entry(collection_id(span, collection)).or_default().push(span.end_or_start());
            }
        }
        for in_collection in times.values_mut() {
            in_collection.sort_unstable();
        }
        Self { tree, times }
    }

    /// How many deletions from the call's collection the client had made in this trace before it sent the call.
    pub(super) fn count_before(&self, node: &CallNode) -> usize {
        let span = &self.tree.spans[node.span];
        let Some(request) = span.request() else { return 0 };
        if self.times.is_empty() {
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
            collections.filter_map(|collection| self.times.get(&collection_id(span, collection)));
        times_per_collection.map(|times| times.partition_point(|at| *at <= node.call.sent_at)).sum()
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
