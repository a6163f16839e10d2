//! The option types and entry points of earlier releases, re-exported at their released paths.
//!
//! They remain so that code written for those releases compiles. The types are not `#[non_exhaustive]`, so a new option
//! would be a breaking change. The program does not use them: each entry point converts its options to the command's
//! private type.
#![expect(deprecated, reason = "these items refer to each other")]

pub(super) mod advise;
pub(super) mod challenge;
pub mod evidence;
pub(super) mod export;
pub(super) mod import;
pub(super) mod parser;
pub(super) mod quiz;
