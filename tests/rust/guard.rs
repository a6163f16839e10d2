//! The real guard, between a client and a server that the tests play.

mod all_tools;
mod cancellations;
mod directories;
mod environments;
mod errors;
mod harness;
mod imported;
mod journal;
mod keys;
mod kill;
mod lost_writes;
mod protocol;
mod questions;
mod resolved_too_early;
mod retries;
mod tasks;
mod transport;
mod warnings;
