//! An MCP proxy that never silently repeats a write whose outcome the client may not know. See
//! `docs/reference/guard.md`.
//!
//! Start reading at `coordinator`, which follows one call and its retry, and then at `decision`.
//!
//! # Terms
//!
//! - A *guarded* write, such as `send_email`, is checked for repeats. Most other messages, including reads and
//!   idempotent writes, are *relayed*: passed on unchanged, with the client's id.
//! - A *call* is one guarded write. It has a record in the *journal*, which all guards of a user share.
//! - A *request* is one message from the client. A *send* is one message to the server, under an id of the guard's own.
//!   A call can have several of each, because clients retry, and `--trust-keys` lets the guard *resend* a call under
//!   its first idempotency key.
//! - A *repeat* is a request with the same arguments as an earlier call. A *replay* answers it with that call's stored
//!   result.
//! - A stored result is *outdated*, and is not replayed, once another write may have undone it. After `create(a)` and
//!   `delete(a)`, the stored "created" must not answer another `create(a)`.
//! - A *blocking call* is an earlier call that keeps a request from being sent. The request is either *withheld* with a
//!   *warning*, and normally sent if the client asks again, or *refused* until a person *resolves* the blocking call,
//!   by saying whether it took effect.
//! - Code may retry without reading a warning. If that would probably cause a duplicate, a repeat gets the *repeated
//!   warning*: it stays withheld until a different tool call shows that more than a loop is at work, or for 10 minutes.
//!   If a deliberate repeat is about as likely, it gets the *short warning*, which also ends after two repeats.
//! - A *copy* is a repeat that arrives within 1 s of a call whose client still waits, as when a model takes three items
//!   from a queue at once. It is no retry, so it does not share that call's success.
//! - A reply that invites a retry, such as "disk full", starts a *warning period*, in which a repeat needs a warning,
//!   because the call may have taken effect despite the error. A later write that may have fixed the cause ends the
//!   period early, as "create folder" does for "write file".
//! - A *task* is MCP's background job. The server answers a call with the task's id, its *handle*, and the client polls
//!   for the result.
//!
//! # Modules, from the bottom up
//!
//! - `options`, `error`: the command line, and the errors.
//! - `environment`: tells sets of environment variables apart without storing their values.
//! - `tool_kind`: guesses from a tool's name how harmful a repeat is.
//! - `record`: a journalled call and its state changes. Pure.
//! - `clock`: the source of time, which the caller passes in.
//! - `decision`: what to do with a new call, given the earlier ones. `decision::sharing` has the one rule for answering
//!   a call with another call's result, and `decision::warning_table` chooses the warning. Pure.
//! - `store`, `journal`: transactions on records, and their implementation in `SQLite`.
//! - `coordinator`: commits each decision, and tracks the requests that wait. It has no clock and no I/O of its own.
//! - `output_schema`, `result_format`: validate a result, to learn whether the client's SDK may throw on it.
//! - `tools`, `request`, `outcome`, `reply`: translate between MCP messages and the types above.
//! - `proxy`: the pipes, the event loop, and the questions that it puts to a person.
//! - `review`: lets a person list and resolve calls.

mod clock;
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
mod tool_kind;
mod tools;

pub use clock::{Clock, SystemClock};
pub use error::Error;
pub use error::journal_option;
pub use journal::journal_path;
pub use options::Options;
pub(crate) use output_schema::pattern::Pattern;
pub use proxy::serve;
pub use record::Resolution;
pub use review::WAIT_BEFORE_CHECK;
pub use review::{JsonText, UnresolvedCall, resolve_all, unresolved};
