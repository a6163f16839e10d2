//! The lab: a mock payment API or a reverse proxy that injects the simulator's faults into real clients' requests.
//!
//! [`sim::live`](crate::sim::live) schedules the faults and [`evidence`](crate::evidence) decides the verdict. This
//! module adds the clock, the connections, the client process and the record. Each layer uses only those before it:
//!
//! - `config`: options, faults and the upstream, as plain data.
//! - [`engine`]: the live run, its clock and its verdict.
//! - `report`: results, tables and records.
//! - `error_format`: error responses as problem details, in Stripe's format or in MCP's.
//! - `mock` and `proxy`: the two services. Neither uses the other.
//! - `control`: the API for test suites.
//! - [`server`]: the thread that routes requests to the last three.
//! - [`session`]: runs a client against a lab.

mod config;
mod control;
mod deprecated;
pub mod engine;
mod error_format;
mod mock;
mod paths;
mod proxy;
mod report;
pub mod server;
pub mod session;

#[expect(deprecated, reason = "keeps the released paths")]
pub use self::deprecated::{ask, piped, tell};
pub use self::paths::*;
pub use self::server::Lab;
