//! Windows 10 and later.

pub mod files;
pub mod ipc;
pub mod net;
pub mod process;
pub mod signals;
pub mod stdin;
pub mod terminal;
