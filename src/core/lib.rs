//! The pure core of retryscope: scenarios, the simulator, traces and searches. Start with [`sim::simulate`].
//!
//! This crate has no terminal, network or clock dependency. It is separate so that the dependency graph enforces that,
//! and so that it can be optimised on its own.

pub mod advise;
pub mod challenge;
#[doc(hidden)]
pub mod internal;
mod judgement;
pub mod lesson;
pub mod model;
mod recipe;
pub mod search;
pub mod sim;
pub mod trace;
mod what_if;
