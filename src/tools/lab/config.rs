//! A lab's settings, as plain data.

pub mod contract;
pub mod faults;
pub(super) mod mcp;
pub mod options;
pub mod scale;
pub(super) mod setup;
pub mod time_limits;
pub mod upstream;
