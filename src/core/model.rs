//! The simulator's input, as plain data. A [`Scenario`] combines a [`Task`], a retry [`Strategy`], a [`Fault`] and the
//! service's [`Contract`].
//!
//! Presets are ordinary values of these types. No code branches on a preset's name.
#![warn(missing_docs)]

mod args;
pub mod by_name;
pub(crate) mod circumstance;
pub mod contract;
pub(crate) mod currency;
mod deprecated;
pub mod draw;
pub mod effect;
pub mod fault;
pub mod gallery;
pub mod json;
pub mod key;
pub mod kind;
pub mod number;
pub mod participants;
pub mod scenario;
pub mod schema;
pub(crate) mod spec;
pub mod strategy;
pub mod task;
pub mod text;
pub mod time;
pub(crate) mod wording;

pub use contract::Contract;
#[allow(deprecated, reason = "kept at its released path")]
pub use deprecated::{Span, cast};
pub use effect::Effect;
pub use fault::{Fault, FaultPlan};
pub use participants::{AgentId, ArgsId, Participants, TaskId};
pub use scenario::Scenario;
pub use strategy::Strategy;
pub use task::Task;
pub use text::Text;
pub use time::{SimDuration, TICK, Time};
