//! Turns a run of the lab into output.
//!
//! - `result`: the run's counts and verdict.
//! - `summary`: the result with its evidence. It decides whether the run passes, under options such as `--strict`.
//! - `request_facts`: where the key was, and how a retry differed from the first attempt.
//! - `problem` and `advice`: the likeliest reason for a failure, and the text that says how to fix it.
//! - `coverage`: what a pass leaves out.
//! - `table`: several summaries, one for each fault.
//! - `suite`: whether a test suite passes, across all of its runs.
//! - `event_log` and `save`: print and save the events while the run goes on.

mod advice;
mod coverage;
pub mod event_log;
mod problem;
mod request_facts;
pub mod result;
pub mod save;
pub(super) mod suite;
pub mod summary;
pub mod table;
