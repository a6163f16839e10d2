//! The geometry of the horizontal timeline that earlier releases drew. No screen uses it, but it is released.

pub mod axis;
pub mod band;
mod folds;
mod intervals;
pub mod lanes;
mod messages;
mod scale;
