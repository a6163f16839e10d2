//! Options for listening sockets.

/// Whether a listener should set `SO_REUSEADDR`. On Windows it would let two servers bind the same port.
pub const REUSE_ADDRESS: bool = false;

/// Does nothing: Windows has no per-process limit on sockets to raise.
pub fn raise_open_file_limit(_wanted: u64) {}
