//! Counts the successful writes that undo something, such as a refund.
//!
//! In "charge, refund, charge", the second charge is probably intended. The two charges see different counts, which
//! keeps them from being reported as a duplicate.

use std::collections::HashMap;
use std::sync::Arc;

use crate::import::access;

#[derive(Debug, Default)]
pub(super) struct Undos {
    total: usize,
    by_operation: HashMap<Arc<str>, usize>,
}

impl Undos {
    pub(super) fn count_if_undo(&mut self, operation: &Arc<str>) {
        if access::undoes(operation) {
            self.total += 1;
            *self.by_operation.entry(Arc::clone(operation)).or_default() += 1;
        }
    }

    /// An operation's own undos are left out, because "refund, refund" is still a duplicate.
    pub(super) fn count_except(&self, operation: &str) -> usize {
        self.total - self.by_operation.get(operation).unwrap_or(&0)
    }
}
