//! `retryscope probe` against loopback services with known defects, and the lab's control API.

mod bodies;
mod causes;
mod checks;
mod command;
mod control;
mod differential;
mod machine;
mod mcp;
mod missing_key;
mod run;
mod service;
