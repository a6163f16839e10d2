//! Formats advice as text, as JSON, and as a Markdown checklist for an issue.
//!
//! The *answers* are the user's replies to the questions of `retryscope advise` about their client and service.
//! Each function converts its [`Advice`] to the more general `SpecAdvice`, which the module `spec` formats.

pub(crate) mod spec;
