//! What the workshop's room and the four tools share: serving HTTP, reading text, and writing new files.
//!
//! This crate is not part of the API.

pub mod files;
pub mod http;
pub mod text;
