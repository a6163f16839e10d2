//! The real guard, between a client and a server that the tests play.

mod all_tools;
mod broadcasts;
mod cancellations;
mod copies;
mod directories;
mod environments;
mod errors;
mod harness;
mod imported;
mod journal;
mod keys;
mod kill;
mod lost_writes;
mod names;
mod other_servers;
mod protocol;
mod questions;
mod repeated_warning;
mod resolved_too_early;
mod retries;
mod slow_replies;
mod stopped_clock;
mod tasks;
mod transport;
mod unreadable;
mod warnings;
