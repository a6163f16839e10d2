//! A run's result, its text and its record.

mod advice;
mod basis;
pub mod event_log;
mod problem;
pub mod result;
pub mod save;
pub(super) mod suite;
pub mod summary;
pub mod table;
