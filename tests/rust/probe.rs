//! `retryscope probe` against services with known defects, and the lab's control API.
//!
//! The probe times its requests, so most tests run it with its service on a simulated clock, which moves only while both wait.
//! The tests of the command itself use loopback and the real clock, and only services whose results no delay can change.

mod bodies;
mod causes;
mod checks;
mod command;
mod connection;
mod control;
mod differential;
mod machine;
mod mcp;
mod missing_key;
pub(crate) mod run;
mod service;
