//! The lab stands between a client and a service, and can itself keep a write from taking effect, as when a body
//! exceeds the lab's size limit. This file remembers that, so that the client is not blamed for the missing effect.
//!
//! The lab *refuses* a write for one of two reasons. A *dropped* write may have been valid, but the lab could not take
//! it. An *invalid* write is the client's own mistake.

use super::Ledger;
use crate::evidence::Doubt;

#[derive(Debug, Default)]
pub(super) struct Interference {
    refused_write: bool,
    malformed_write: bool,
    other: Option<Doubt>,
}

impl Interference {
    /// Called for the client's next valid write, which may be the corrected form of the invalid write.
    pub(super) const fn forget_malformed_write(&mut self) {
        self.malformed_write = false;
    }

    /// Why a missing effect may be the lab's fault. An invalid write is the client's fault, so it does not count.
    pub(super) fn doubt(&self) -> Option<Doubt> {
        self.other.or(self.refused_write.then_some(Doubt::Refused))
    }
}

impl Ledger {
    /// Records that the lab refused a write that may have been valid, such as one over the lab's own size limit.
    pub(crate) const fn record_refused_write(&mut self) {
        self.interference.refused_write = true;
    }

    /// Records that the lab, acting as the mock payment API, refused a write as invalid.
    pub(crate) const fn record_malformed_write(&mut self) {
        self.interference.malformed_write = true;
    }

    /// Records any other interference. For example, the lab held a response back while it counted the service's
    /// effects, and took so long that the client gave up.
    pub(crate) const fn record_interference(&mut self, doubt: Doubt) {
        self.interference.other = Some(doubt);
    }

    /// Whether the lab refused a write for either reason. Such a write never became a task.
    pub(super) const fn lab_refused_write(&self) -> bool {
        self.interference.refused_write || self.interference.malformed_write
    }
}
