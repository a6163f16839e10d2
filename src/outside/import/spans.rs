//! Turns spans into tasks.
//!
//! ```text
//! record ──▶ span ──▶ tree ──▶ roles ──▶ calls ──▶ effects ──▶ tasks
//! ```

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
use super::access::Access;
use super::limit::{Limit, Reached};
use super::options::TrackedOptions;
use super::task::Task;

/// Passes each task in a set of spans to `emit`, with its effects counted, and adds to `limits` and `orphans`.
///
/// Returns warnings about the whole set.
pub(super) fn analyze(
    spans: Vec<Span>,
    options: &TrackedOptions,
    limits: &mut Vec<Reached>,
    orphans: &mut Vec<Orphan>,
    emit: &mut dyn FnMut(Task),
) -> Vec<String> {
    let tree = SpanTree::new(spans);
    let roles = roles::assign(&tree, options);
    let mut calls = calls::collect(&tree, &roles);
    let mut warnings = effects::attach(&tree, &roles, &mut calls, options);
    if options.given.selection.calls.is_empty() {
        warnings.extend(surroundings::tasks_without_calls(&tree, &calls.nodes));
    }
    limits.append(&mut calls.limits);
    limits.extend(limits_of_requests(&tree, &calls.nodes));
    orphans.extend(orphans::find(&tree, &calls.nodes));
    tasks::build(&tree, calls.nodes, options, emit);
    warnings
}

/// The limits that were reached in reading the spans of calls.
fn limits_of_requests(tree: &SpanTree, nodes: &[CallNode]) -> Vec<Reached> {
    let requests = || nodes.iter().filter_map(|node| Some((node, tree.spans[node.span].request()?)));
    let has_failed_command = requests()
        .any(|(node, request)| request.is_command && node.access >= Access::MayWrite && !node.call.succeeded());
    let mut reached = Vec::new();
    for (node, request) in requests() {
        let matters = |limit: &Limit| match limit {
            // Lines with two writes are common. The second matters only if a command may have been retried.
            Limit::WritesInSpan => has_failed_command,
            Limit::Attributes => node.access >= Access::MayWrite,
            _ => true,
        };
        let limits = request.limits.iter().copied().filter(matters);
        reached.extend(limits.map(|limit| tree.spans[node.span].reached(limit)));
    }
    reached
}
