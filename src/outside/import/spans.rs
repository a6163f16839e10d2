//! Turns spans into tasks.
//!
//! ```text
//! record ──▶ span ──▶ tree ──▶ roles ──▶ calls ──▶ effects ──▶ tasks
//! ```

mod calls;
mod effects;
pub(super) mod genai;
pub(super) mod record;
pub(super) mod request;
mod roles;
pub(super) mod span;
pub(super) mod sql;
mod surroundings;
mod tasks;
mod tree;

use self::span::Span;
use self::tree::SpanTree;
use super::options::Options;
use super::task::Task;

/// Passes each task in a set of spans to `emit`, with its effects counted. Returns warnings about the whole set.
pub(super) fn analyze(spans: Vec<Span>, options: &Options, emit: &mut dyn FnMut(Task)) -> Vec<String> {
    let tree = SpanTree::new(spans);
    let roles = roles::assign(&tree, options);
    let mut calls = calls::collect(&tree, &roles);
    let mut warnings = effects::attach(&tree, &roles, &mut calls, options);
    if options.selection.calls.is_empty() {
        warnings.extend(surroundings::tasks_without_calls(&tree, &calls.nodes));
    }
    tasks::build(&tree, calls.nodes, options, emit);
    warnings
}
