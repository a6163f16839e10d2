//! What the workshop's room and the four tools share: serving HTTP, reading text, and writing new files.

pub mod files;
pub mod http;
pub mod text;
