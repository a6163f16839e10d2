//! Names and entry points from earlier releases, re-exported at their original paths.
#![allow(deprecated, reason = "these items refer to each other")]

#[deprecated(note = "use `advise`, which tests a fix under every fault plan")]
pub mod remedy;

#[deprecated(note = "renamed")]
pub use super::alternatives::AlternativesError as Fixed;
use super::{KeyReuse, key_reuse_under};
use crate::model::Contract;
#[deprecated(note = "renamed")]
pub use crate::model::Participants as Prepared;

/// [`key_reuse_under`] the default contract.
#[deprecated(note = "use `key_reuse_under`")]
pub fn key_reuse() -> KeyReuse {
    key_reuse_under(&Contract::default())
}
