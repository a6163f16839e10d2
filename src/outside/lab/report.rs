//! Turns a run of the lab into output.
//!
//! - `result`: the run's counts and verdict.
//! - `summary`: the result with its evidence, including the `request_facts`. It decides whether the run passes.
//! - `problem` and `advice`: the likeliest reason for a failure, and the text that says how to fix it.
//! - `table`: several summaries, one for each fault.
//! - `suite`: whether a test suite passes, across all of its runs.
//! - `event_log` and `save`: print and save the events while the run goes on.

mod advice;
pub mod event_log;
mod problem;
mod request_facts;
pub mod result;
pub mod save;
pub(super) mod suite;
pub mod summary;
pub mod table;
