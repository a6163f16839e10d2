//! An MCP proxy that never silently repeats a write whose outcome the client may not know. See
//! `docs/reference/guard.md`.
//!
//! From the bottom up:
//!
//! - `environment`: tells sets of environment variables apart without storing their values.
//! - `record`: a journalled call and its state changes. Pure.
//! - `decision`: what to do with a new call, given the earlier ones. `decision::sharing` has the one rule for answering
//!   a call with another call's result. Pure.
//! - `store`, `journal`: transactions on records, and their implementation in `SQLite`.
//! - `coordinator`: commits each decision, and tracks the requests that wait. It has no clock and no I/O of its own.
//! - `output_schema`, `result_format`: validate a result, to learn whether the client's SDK may throw on it.
//! - `tools`, `request`, `outcome`, `reply`: translate between MCP messages and the types above.
//! - `proxy`: the pipes, the event loop, and the questions that it puts to a person.
//! - `review`: lets a person list and resolve calls.

mod coordinator;
mod decision;
mod environment;
mod error;
mod journal;
mod options;
mod outcome;
mod output_schema;
mod proxy;
mod record;
mod reply;
mod request;
mod result_format;
mod review;
mod store;
mod tools;

pub use error::Error;
pub use journal::journal_path;
pub use options::Options;
pub use proxy::serve;
pub use record::Resolution;
pub use review::{UnresolvedCall, resolve, resolve_all, unresolved};
