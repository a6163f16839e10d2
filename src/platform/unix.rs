//! Linux and macOS. `decode` turns the terminal's bytes into events, and `replies` reads its replies to queries.

pub(crate) mod decode;
pub mod files;
pub(crate) mod input;
pub mod ipc;
pub mod net;
pub mod process;
mod replies;
pub mod signals;
pub mod stdin;
pub mod terminal;
