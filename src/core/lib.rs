//! What is simulated, what is true, and what is asked about it: the part of retryscope that needs no terminal, no network and
//! no clock.
//!
//! A crate of its own, so that its purity is what it is linked with, and so that it alone is built fast.

pub mod advise;
pub mod challenge;
pub mod lesson;
pub mod model;
pub mod search;
pub mod sim;
pub mod trace;
