//! The answers on the "What if" screen, and the reasons for them.
//!
//! [`answer`] says how a changed run ends, and [`reason`] says why. A reason rests on the [`facts`] of that run.

pub(crate) mod answer;
mod facts;
pub(crate) mod reason;
