//! Keeps the work for a command line in proportion to its length. Expanding a variable copies text, and a nested `bash
//! -c` reads text again, so a short line could otherwise take very long.

use crate::import::limit::GROWTH_MAX;

/// Lets a short line use a long variable several times.
const BASE_BYTES: usize = 4 << 10;

/// The bytes that may still be copied or read again.
#[derive(Debug)]
pub(super) struct Budget(usize);

impl Budget {
    pub(super) const fn for_source(source: &str) -> Self {
        Self(BASE_BYTES + GROWTH_MAX * source.len())
    }

    /// Returns false, and spends nothing, if fewer bytes are left.
    pub(super) const fn try_spend(&mut self, bytes: usize) -> bool {
        let is_affordable = bytes <= self.0;
        if is_affordable {
            self.0 -= bytes;
        }
        is_affordable
    }
}
