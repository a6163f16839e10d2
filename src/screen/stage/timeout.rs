//! The look of a timeout, wherever it is drawn: `◷ timed out`.

use retryscope_core::trace::EventKind;

use crate::theme::{Glyph, StyleRole};

pub(crate) const GLYPH: Glyph = Glyph::TimedOut;
pub(crate) const ROLE: StyleRole = StyleRole::Unknown;
/// It labels a deadline that is still ahead, and is the shortest form in a narrow run.
pub(crate) const NOUN: &str = "timeout";
const TIMED_OUT: &str = "timed out";
const SDK_TIMEOUT: &str = "SDK timeout";

/// The forms for the Agent column, longest first. At a question, "unknown" could give away the answer.
pub(super) const fn forms(timeout: EventKind, is_question: bool) -> &'static [&'static str] {
    match timeout {
        EventKind::LookupTimedOut { .. } => &["lookup timed out", TIMED_OUT],
        // A resend after an error, such as a 500, gets no row, so the cause here is a timeout.
        EventKind::Resending { .. } => &["the SDK times out", SDK_TIMEOUT],
        _ if is_question => &[TIMED_OUT],
        _ => &["timed out: unknown", TIMED_OUT],
    }
}

/// The forms for a narrow run, as in Compare.
pub(super) const fn short_forms(timeout: EventKind) -> &'static [&'static str] {
    if let EventKind::Resending { .. } = timeout { &[SDK_TIMEOUT, NOUN] } else { &[TIMED_OUT, NOUN] }
}
