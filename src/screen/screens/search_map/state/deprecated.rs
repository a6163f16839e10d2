//! The state of views that no screen shows any more. Each module is re-exported at its released path, and still
//! computes its results for a program that drives it.

#![expect(deprecated, reason = "these are the deprecated items")]
#![expect(clippy::disallowed_methods, reason = "their released methods start threads")]

#[deprecated(note = "use `search::odds`")]
pub mod chance;
#[deprecated(note = "use `advise::judge`")]
pub mod policy;
#[deprecated(note = "no screen shows the risk along a run")]
pub mod risk;
