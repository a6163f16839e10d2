//! Turns the spans of distributed traces into tasks. The data flows through these modules:
//!
//! 1. [`record`] is a span as its file has it, and [`span`] keeps the part that the analysis needs.
//! 2. [`tree`] links each span to its parent.
//! 3. [`roles`] decides which spans are *calls* of a client, and which are *deliveries* of a call at a service.
//! 4. [`calls`] pairs each call with its deliveries.
//! 5. [`effects`] counts the database writes of each delivery.
//! 6. [`tasks`] groups a call and its retries into one task.

mod calls;
mod effects;
pub(super) mod genai;
mod orphans;
pub(super) mod record;
pub(super) mod request;
mod roles;
pub(super) mod span;
pub(super) mod sql;
mod surroundings;
mod tasks;
mod tree;

use self::calls::CallNode;
pub(super) use self::orphans::Orphan;
use self::span::Span;
use self::tree::SpanTree;
use super::limit::{Limit, LimitHit};
use super::options::TrackedOptions;
use super::task::Task;

/// Passes each task in a set of spans to `emit`, with its effects counted, and adds to `limits` and `orphans`.
/// An orphan is a write at a server whose client span is missing.
///
/// Returns warnings about the whole set.
pub(super) fn analyze(
    spans: Vec<Span>,
    options: &TrackedOptions,
    limits: &mut Vec<LimitHit>,
    orphans: &mut Vec<Orphan>,
    emit: &mut dyn FnMut(Task),
) -> Vec<String> {
    let tree = SpanTree::new(spans);
    let roles = roles::assign(&tree, options);
    let mut calls = calls::collect(&tree, &roles);
    let mut warnings = effects::attach(&tree, &roles, &mut calls, options);

    // An *unsent* task is named in the log, but has no call. With `--match`, the user may have left its calls out.
    if !options.has_match_option() {
        warnings.extend(surroundings::warning_about_unsent_tasks(&tree, &calls.nodes));
    }
    limits.append(&mut calls.limits);
    limits.extend(limits_of_requests(&tree, &calls.nodes));
    orphans.extend(orphans::find(&tree, &calls.nodes));

    tasks::build(&tree, calls.nodes, options, emit);
    warnings
}

/// A span that exceeds a size limit is read only in part. Lists the cases in which that may have hidden a duplicate.
fn limits_of_requests(tree: &SpanTree, nodes: &[CallNode]) -> Vec<LimitHit> {
    let requests = nodes.iter().filter_map(|node| Some((node, tree.spans[node.span].request()?)));
    let has_failed_command = requests
        .clone()
        .any(|(node, request)| request.is_command && node.access.may_duplicate() && !node.call.succeeded());

    let mut reached = Vec::new();
    for (node, request) in requests {
        for &limit in &request.limits {
            let may_hide_duplicate = match limit {
                // Only the first write of a shell line is judged. Lines with two are common, so the second matters
                // only if some command failed, and may have been retried.
                Limit::WritesInSpan => has_failed_command,
                Limit::Attributes => node.access.may_duplicate(),
                _ => true,
            };
            if may_hide_duplicate {
                reached.push(tree.spans[node.span].reached_limit(limit));
            }
        }
    }
    reached
}
