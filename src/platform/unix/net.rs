//! Options for listening sockets, and the limit on open files.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Whether a listener should set `SO_REUSEADDR`. Unix needs it to rebind a port that was just in use.
pub const REUSE_ADDRESS: bool = true;

/// Raises the limit on open files to `wanted`, or as far as allowed. The default on macOS is only 256.
pub fn raise_open_file_limit(wanted: u64) {
    let limit = getrlimit(Resource::Nofile);
    let wanted = limit.maximum.map_or(wanted, |maximum| wanted.min(maximum));
    if limit.current.is_some_and(|current| current < wanted) {
        _ = setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), ..limit });
    }
}
