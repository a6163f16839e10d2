//! Names and entry points from earlier releases, re-exported at their original paths.
#![allow(deprecated, reason = "these items refer to each other")]

#[deprecated(note = "use `advise`, which tests a fix under every fault plan")]
pub mod remedy;

// A deprecated type alias would warn, but would break `use Fixed::Variant`, so this is a re-export.
pub use super::alternatives::AlternativesError as Fixed;
use super::{KeyReuse, key_reuse_under};
use crate::model::{Contract, Participants};

/// The earlier name of [`Participants`].
#[deprecated(note = "renamed to `model::Participants`")]
pub type Prepared<'a> = Participants<'a>;

/// [`key_reuse_under`] the default contract.
#[deprecated(note = "use `key_reuse_under`")]
pub fn key_reuse() -> KeyReuse {
    key_reuse_under(&Contract::default())
}
