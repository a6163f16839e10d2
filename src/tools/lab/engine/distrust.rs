//! Records that a client did not trust the lab's certificate under `--https`.
//!
//! The lab never sees the request of such a connection. That request may have been the write or its retry, so a clear
//! rejection makes the run untested, even if other requests arrived.

use super::Engine;
use super::state::EngineState;

/// The variants go from the weaker evidence to the stronger.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CertificateDistrust {
    /// A client closed a TLS connection without a request. Some clients reject a certificate in that way, but others
    /// open spare connections.
    Suspected,
    /// A client refused the certificate with a TLS alert.
    Shown,
}

impl CertificateDistrust {
    pub(crate) const fn reason(self) -> &'static str {
        match self {
            Self::Suspected => {
                "the client closed its connection without a request, and may have rejected the lab's certificate"
            }
            Self::Shown => "the client rejected the lab's certificate",
        }
    }
}

impl Engine {
    pub(crate) fn record_distrust(&self, distrust: CertificateDistrust) {
        let strongest = &mut self.lock().current_run.certificate_distrust;
        *strongest = (*strongest).max(Some(distrust));
    }

    /// A notice to show while the run goes on. A mere suspicion gets none, because a later request may clear it.
    pub fn certificate_notice(&self) -> Option<&'static str> {
        let is_shown = self.lock().current_run.certificate_distrust == Some(CertificateDistrust::Shown);
        is_shown.then_some("A client rejected the lab's certificate.")
    }
}

impl EngineState {
    /// A suspicion counts only if the run has no write.
    pub(super) fn certificate_distrust(&self) -> Option<CertificateDistrust> {
        match self.current_run.certificate_distrust? {
            CertificateDistrust::Suspected if self.simulator.calls() > 0 => None,
            distrust => Some(distrust),
        }
    }
}
