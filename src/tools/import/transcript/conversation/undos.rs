//! Counts the successful writes that undo something, such as a refund.
//!
//! In "charge, refund, charge", the second charge is probably intended. The two charges see different counts, which
//! keeps them from being reported as a duplicate.

use std::collections::HashMap;
use std::sync::Arc;

use crate::evidence::access;

#[derive(Debug, Default)]
pub(super) struct Undos {
    total: usize,
    by_tool: HashMap<Arc<str>, usize>,
}

impl Undos {
    pub(super) fn count_if_undo(&mut self, tool_name: &Arc<str>) {
        if access::may_undo(tool_name) {
            self.total += 1;
            *self.by_tool.entry(Arc::clone(tool_name)).or_default() += 1;
        }
    }

    /// A tool's own undos are left out, because "refund, refund" is still a duplicate.
    pub(super) fn count_except(&self, tool_name: &str) -> usize {
        self.total - self.by_tool.get(tool_name).unwrap_or(&0)
    }
}
