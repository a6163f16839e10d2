//! Formats advice as text, as JSON, and as a Markdown checklist for an issue.
//!
//! The *answers* are the user's replies to the questions of `retryscope advise` about their client and service.

pub(crate) mod spec;
