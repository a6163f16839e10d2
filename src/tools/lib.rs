//! The four tools of retryscope, which deal with real systems.
//!
//! - [`evidence`]: the pure rules that group requests into tasks and count their effects.
//! - `process`, `http` and `mcp`: child processes and the two protocols.
//! - `count`: asks a service for its number of effects.
//! - [`import`]: reads traces, logs and agent transcripts.
//! - [`lab`]: a mock API and a reverse proxy that inject faults into a real client's requests.
//! - [`probe`]: tests how a real service handles idempotency keys.
//! - [`guard`]: an MCP proxy that keeps an agent's retries from repeating a write.
//! - [`parsers`]: entry points to the private parsers, for the fuzz targets.

mod count;
#[cfg(test)]
mod effort;
pub mod evidence;
pub mod guard;
pub mod http;
pub mod import;
pub mod lab;
mod mcp;
pub mod parsers;
pub mod probe;
mod process;
