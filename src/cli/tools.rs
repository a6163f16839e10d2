//! The commands of the four tools. The rest of this crate reaches the tools only through this module.

pub(super) mod guard;
pub mod import;
pub mod lab;
pub(super) mod probe;

pub(super) use retryscope_tools::evidence::secrets::mask_text;
pub(super) use retryscope_tools::guard::{Clock, SystemClock};
pub(super) use retryscope_tools::lab::faults::names as lab_fault_names;
