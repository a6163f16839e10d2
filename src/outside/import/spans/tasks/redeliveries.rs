//! Recognises a message that a queue delivered twice, if the log lacks the message's sender.
//!
//! ```text
//! (span 5, not in the log)    the sender
//! ├ process orders  (A)       the consumer's span, which names span 5 as its parent
//! └ process orders  (B)       the same consumer again
//! ```
//!
//! A consumer's span is normally a delivery of the sender's call. If the log lacks that call, the span counts as a call
//! itself. B repeats A if both have the same message ID or, without such an ID, name the same parent.

use crate::evidence::history::LoggedCall;
use crate::import::spans::calls::CallNode;
use crate::import::spans::tree::SpanTree;

/// Gives A and B the same `rerun_fingerprint`, by which they are later grouped into one task. `nodes` says where
/// each of the `calls` is in the trace.
pub(super) fn mark_redelivered_messages(tree: &SpanTree, nodes: &[CallNode], calls: &mut [LoggedCall<'_>]) {
    for (node, call) in nodes.iter().zip(calls) {
        // If the sender logged the call, both deliveries already belong to that one call.
        if node.call.is_logged_by_client {
            continue;
        }

        let span = &tree.spans[node.span];
        let has_message_id = span.request().is_some_and(|request| request.message_id.is_some());
        let names_parent = span.parent.is_some();
        if span.is_queue_message() && (has_message_id || names_parent) {
            call.rerun_fingerprint = Some(span.handler_and_input_id());
        }
    }
}
