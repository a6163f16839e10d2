//! Lets Ctrl-C stop a long command early, with partial results.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use retryscope_core::model::text::cause;
use retryscope_platform::signals;

/// The exit status after Ctrl-C: 128 + SIGINT.
pub(super) const INTERRUPTED: u8 = 130;

/// Returns a flag that the first Ctrl-C sets. A second Ctrl-C ends the process.
pub fn flag() -> Result<Arc<AtomicBool>, String> {
    signals::interrupt_flag().map_err(|error| format!("cannot install a Ctrl-C handler: {}", cause(&error)))
}
