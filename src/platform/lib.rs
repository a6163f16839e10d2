//! Operating-system support for retryscope.
//!
//! The `unix` and `windows` folders implement the same modules, so no other crate needs a `cfg` for the target. Start
//! reading at a module's file in `unix`.
//!
//! - [`input`]: keys, clicks and pasted text.
//! - [`stdin`]: whether standard input can be read.
//! - [`terminal`]: terminal size, output and modes.
//! - [`signals`]: Ctrl-C, termination and job control.
//! - [`process`]: shell commands, and child processes that are stopped together with their descendants.
//! - [`files`]: the state directory, the private runtime directory and inherited outputs.
//! - [`ipc`]: connections between processes of the same user.
//! - [`net`]: options for listening sockets.
//! - [`interfaces`]: this machine's network addresses.

pub mod input;
pub mod interfaces;
#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

#[cfg(unix)]
pub use unix::{decode::decode_input, files, ipc, net, process, signals, stdin, terminal};
#[cfg(windows)]
pub use windows::{files, ipc, net, process, signals, stdin, terminal};

/// The POSIX number of `SIGHUP`. On every system, a closed terminal gives exit status 128 plus this number.
pub const SIGHUP: i32 = 1;

/// A request from the operating system or from another process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signal {
    /// The terminal was resized.
    Resize,
    /// Suspend the process (Ctrl-Z).
    Suspend,
    /// The process was resumed.
    Resume,
    /// Exit. Holds the POSIX signal number.
    Terminate(i32),
}
