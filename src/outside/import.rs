//! A run out of what really happened: spans of traces, entries of a browser's log, or lines of events, read as a stream.
//!
//! ```text
//! read ──▶ Item ──▶ forms ──▶ Raw ──▶ Kept ──▶ gather ──▶ Task ──▶ observed ──▶ Trace
//!            └────▶ lines ────────────┘      record ──▶┘  └──▶ propose ──▶ Scenario
//! ```
//!
//! A reader gives one span at a time; only what may matter is kept, so that a file of any length takes bounded memory.
//! What is not in the file is never made up: it is told as not known.

mod clocks;
pub mod conventions;
mod deletions;
mod forms;
mod gather;
mod item;
mod lines;
mod moment;
mod observed;
mod parts;
pub mod pattern;
mod propose;
mod raw;
mod read;
mod record;
mod spans;
mod strikes;
mod task;
mod transaction;

pub use conventions::{Asked, Kept};
pub use gather::gather;
pub use observed::trace;
pub use propose::{Proposal, propose};
pub use read::read;
pub use record::recorded;
pub use task::Form;
pub use task::{Call, Effects, End, Look, Served, Task};
