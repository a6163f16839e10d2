//! The answers on the "What if" screen, and the reasons for them.

pub(crate) mod answer;
mod counterfactual;
mod facts;
pub(crate) mod reason;
