//! Turns bytes into JSON records, holding one record in memory at a time.

pub(super) mod decode;
mod flat_span;
pub(super) mod item;
pub(super) mod kind;
pub(super) mod sink;
mod stream;
pub(super) mod time;
pub(super) mod unsupported;
pub(super) mod walk;
