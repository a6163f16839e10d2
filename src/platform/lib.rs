//! Operating-system calls for retryscope. This crate is internal: its API can change in any release.

pub mod runtime_dir;
pub mod signals;
