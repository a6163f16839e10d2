//! Names from earlier releases, re-exported at their original paths.

#[deprecated(note = "renamed")]
pub use super::{check::CheckResult as Checked, json::EventJson as EventForm};
